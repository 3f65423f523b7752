# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Statuses for what the pod agent does to keep Redis within its container's memory limit."""

import messages
from core.state import ClusterState
from core.values.pod import SyncDelay
from decisions.health import is_serving

_SYNC_DELAYS: dict[str, str] = {
    SyncDelay.FORK: messages.SYNC_LACKS_MEMORY,
    SyncDelay.BUFFER: messages.SYNC_OVERFLOWS,
}


def sync_status(state: ClusterState) -> str | None:
    """Return why the full sync of the local replica starts over."""
    return _sync_delay(state, state.host)


def sync_note(state: ClusterState) -> str | None:
    """Return why the full sync of any replica starts over."""
    return next(filter(None, (_sync_delay(state, host) for host in state.planned)), None)


def _sync_delay(state: ClusterState, host: str) -> str | None:
    redis = state.redis.get(host)
    # A replica that loads from the socket spends nearly all of each try loading.
    primary = redis.primary_host if redis else state.recorded_primary
    is_waiting = not is_serving(redis) if redis else state.is_loading(host) and host != primary
    text = _SYNC_DELAYS.get(state.shortages.get(primary or "", "")) if is_waiting else None
    return text.format(unit=state.unit(primary)) if text else None


def survives_restart(state: ClusterState) -> bool:
    """Whether the data of the local primary is also on its volume, or on a replica in sync."""
    redis = state.own_redis
    if redis is None:
        return False
    has_spare = redis.connected_replicas > 0 and redis.replicas <= set(state.planned)
    return has_spare or (state.config.persists and redis.is_aof_complete)


def unit_note(state: ClusterState) -> str | None:
    report = state.pod.memory
    if report.delay is SyncDelay.FORK:
        return messages.FORK_ENDED
    if report.is_fragmented and survives_restart(state):
        return messages.FRAGMENTED
    return messages.MAXMEMORY_LOWERED if report.is_lowered else None
