# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reports a primary that refuses writes because its memory or a volume is full.

It also publishes why the full syncs from that primary start over; ``memory`` has the statuses.

The pod agent wakes only the charm in its own pod. That unit publishes the cause, which gives the
leader a hook in which to set the application's status. The cause counts only while Redis bears it
out, because a unit that is rolled back or runs no hooks cannot withdraw it.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import SetUnitData, Step
from core.values.nodes import RedisView
from decisions.health import could_take_over
from decisions.sizes import disk_space, memory, sizing

MEMORY, VOLUME = "memory", "volume"
CONTAINER = "container"
"""Like MEMORY, at a ``maxmemory`` that the pod agent has lowered."""
FRAGMENTATION = "fragmentation"
"""Like CONTAINER, with fragmentation as a cause."""
GROWTH = "growth"
"""Like MEMORY, at a ``maxmemory`` that the pod agent has lowered for a nearly full volume."""
_NEAR_LIMIT = 0.8
"""A share of ``maxmemory`` below the one at which the pod agent withdraws its report."""


def unit_steps(state: ClusterState) -> Iterator[Step]:
    cause = _own_shortage(state)
    if cause != state.shortages.get(state.host, "") and not (state.is_leaving or state.stopping):
        yield SetUnitData(c.SHORTAGE_KEY, cause)


def _own_shortage(state: ClusterState) -> str:
    redis = state.own_redis
    if redis is None or not redis.is_primary:
        return VOLUME if state.config.persists and disk_space.full(state) else ""
    if redis.fails_writes and state.config.persists and disk_space.full(state):
        return VOLUME
    report = state.pod.memory
    if report.stops_growth:
        return GROWTH
    if redis.is_full or state.pod.has_reached_maxmemory:
        if report.is_fragmented:
            return FRAGMENTATION
        return CONTAINER if report.is_lowered else MEMORY
    return report.delay.value if report.delay else ""


def unstored_deletes_status(state: ClusterState) -> str | None:
    """Report a single unit that has suspended its AOF, so that it can serve deletes."""
    redis = state.own_redis
    is_suspended = redis and redis.is_primary and state.config.persists and not redis.aof_enabled
    if is_suspended and len(state.planned) == 1 and state.pod.memory.stops_growth:
        return messages.DELETES_NOT_STORED.format(unit=state.unit(state.host))
    return None


def memory_status(state: ClusterState) -> str | None:
    redis = state.own_redis
    if redis is None or not redis.is_primary:
        return None
    cause = state.shortages.get(state.host)
    is_reported = cause in (MEMORY, CONTAINER, FRAGMENTATION, GROWTH) and _may_be_full(redis)
    if not (redis.is_full or is_reported):
        return None
    if cause == GROWTH:
        return messages.VOLUME_STOPS_GROWTH.format(unit=state.unit(state.host))
    if cause == FRAGMENTATION and memory.survives_restart(state):
        return messages.FRAGMENTED_FULL.format(unit=state.unit(state.host))
    if cause in (CONTAINER, FRAGMENTATION):
        return messages.CONTAINER_FULL
    return messages.MEMORY_FULL.format(size=int(redis.settings.get("maxmemory", 0)) // 2**20)


def _may_be_full(redis: RedisView) -> bool:
    limit = redis.settings.get("maxmemory")
    return limit is None or 0 < int(limit) * _NEAR_LIMIT <= redis.memory_bytes


def volume_status(state: ClusterState) -> str | None:
    redis = state.own_redis
    is_full = redis and redis.fails_writes and state.shortages.get(state.host) == VOLUME
    if not is_full:
        is_waiting = redis and redis.refuses_writes and not redis.is_guarded
        return _full_replica(state, messages.WRITES_LACK_REPLICAS) if is_waiting else None
    if progress := sizing.volume_progress(state):
        return messages.FULL_VOLUME_GROWS.format(reason=progress)
    text = messages.PRIMARY_VOLUME_FULL
    # Two units recover by themselves, also on a cluster that cannot grow volumes.
    if redis and len(state.planned) < 2:
        if disk_space.is_mostly_history(state, redis):
            text = messages.HISTORY_FILLS_VOLUME
        elif disk_space.may_be_history(state, redis):
            text = messages.HISTORY_MAY_FILL_VOLUME
    return text.format(unit=state.unit(state.host))


def replica_volume_note(state: ClusterState) -> str | None:
    return _full_replica(state, messages.REPLICA_VOLUME_FULL) if state.queried_all else None


def _full_replica(state: ClusterState, text: str) -> str | None:
    for host in state.planned:
        redis = state.redis.get(host)
        is_usable = redis and (redis.is_primary or could_take_over(state, redis))
        if state.shortages.get(host) == VOLUME and not is_usable:
            return text.format(unit=state.unit(host))
    return None
