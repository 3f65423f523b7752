# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Status messages about replication to or from Redis servers outside this application."""

from datetime import UTC, datetime

import messages
from core.state import ClusterState


def replica_hosts(state: ClusterState) -> frozenset[str]:
    """Return the hosts that replicate from this application's primary but are not units."""
    hosts = (host for view in state.redis.values() if view.is_primary for host in view.replicas)
    return frozenset(host for host in hosts if not state.is_unit(host))


def replicas_note(state: ClusterState) -> str | None:
    hosts = ", ".join(sorted(replica_hosts(state)))
    return messages.OUTSIDE_REPLICA.format(hosts=hosts) if hosts else None


def promoted_status(state: ClusterState) -> str | None:
    sentinel = state.own_sentinel
    named = state.agreed_primary or (sentinel and sentinel.primary_host)
    if not named or state.is_unit(named):
        return None
    return messages.OUTSIDE_PRIMARY.format(host=named)


def replicaof_note(state: ClusterState) -> str | None:
    undone = state.pod.undone_replicaof
    if undone is None:
        return None
    text = messages.REPLICAOF_COPIED if undone.copied else messages.REPLICAOF_UNDONE
    time = datetime.fromtimestamp(undone.time_s, UTC)
    return text.format(address=undone.address, time=f"{time:%H:%M:%S}")
