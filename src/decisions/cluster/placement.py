# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Warns when a majority of the units run on one Kubernetes node."""

import messages
from core.state import ClusterState


def warning(state: ClusterState) -> str | None:
    """Warn if most units share a Kubernetes node, unless that seems to be the only node."""
    node = state.maintenance.shared_node
    return messages.SHARED_NODE.format(node=node.name) if node and not node.is_only_node else None


def note(state: ClusterState) -> str | None:
    """Return a note for the ``status`` action if most units share a Kubernetes node."""
    node = state.maintenance.shared_node
    if node is None:
        return None
    text = messages.ONLY_NODE if node.is_only_node else messages.MAJORITY_ON_NODE
    return text.format(units=state.units(node.pods), node=node.name, app=state.app)
