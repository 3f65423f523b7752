# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Warns when a majority of the units run on one Kubernetes node."""

from collections import Counter

import messages
from core.state import ClusterState


def _nodes(state: ClusterState) -> dict[str, str]:
    """Return the node of each planned unit whose pod has one."""
    nodes = {host: state.maintenance.nodes.get(host.partition(".")[0]) for host in state.planned}
    return {host: node for host, node in nodes.items() if node}


def _shared_node(state: ClusterState) -> str | None:
    """Return the node whose failure would leave too few Sentinels for a failover."""
    counts = Counter(_nodes(state).values()).items()
    return next((node for node, count in counts if count > max(1, len(state.planned) // 2)), None)


def sees_one_node(state: ClusterState) -> bool:
    """Whether most units share a node, and only the list of nodes could show another."""
    return _shared_node(state) is not None and not state.maintenance.is_model_spread


def _is_only_node(state: ClusterState) -> bool:
    return sees_one_node(state) and not state.objects.has_other_nodes


def warning(state: ClusterState) -> str | None:
    """Warn if most units share a Kubernetes node, unless that seems to be the only node."""
    node = _shared_node(state)
    return messages.SHARED_NODE.format(node=node) if node and not _is_only_node(state) else None


def note(state: ClusterState) -> str | None:
    """Return a note for the ``status`` action if most units share a Kubernetes node."""
    node = _shared_node(state)
    if node is None:
        return None
    text = messages.ONLY_NODE if _is_only_node(state) else messages.MAJORITY_ON_NODE
    hosts = [host for host, each in _nodes(state).items() if each == node]
    return text.format(units=state.units(hosts), node=node, app=state.app)
