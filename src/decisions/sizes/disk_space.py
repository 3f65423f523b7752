# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Whether the volume of this unit is large enough for its data."""

import constants as c
import messages
from core.state import ClusterState
from core.values.nodes import RedisView

_COPIES = 3
"""The disk space needed, as a multiple of the dataset. The AOF grows to twice the dataset, and a
rewrite needs room for a third copy."""


def full(state: ClusterState) -> str | None:
    """Report a volume that is too full for the pod agent to let its Redis accept writes."""
    free, size = state.volume.free_bytes, state.volume.size_bytes or 0
    share = min(size // c.FREE_SHARE, c.MAX_FREE_BYTES) if state.config.persists else 0
    is_full = free is not None and free < max(share, c.MIN_FREE_BYTES)
    return messages.VOLUME_FULL if is_full else None


def rewrite_bytes(redis: RedisView) -> int:
    """Estimate the size of the AOF after a rewrite.

    The dataset's size in memory and the current AOF size can both overestimate the result, so use
    the smaller of the two.
    """
    return min(redis.dataset_bytes, redis.aof_bytes)


def is_mostly_history(state: ClusterState, redis: RedisView) -> bool:
    """Whether the AOF takes most of a full volume, and a new one would leave room to spare."""
    takes_most = redis.aof_bytes * 2 > (state.volume.size_bytes or 0)
    return takes_most and 0 < redis.dataset_bytes * 4 < redis.aof_bytes * 3


def may_be_history(state: ClusterState, redis: RedisView) -> bool:
    """Whether the data fits a full volume, and the AOF is suspended, which hides its size."""
    fits = 0 < redis.dataset_bytes * 4 < (state.volume.size_bytes or 0) * 3
    return fits and not redis.aof_enabled


def too_small_for_data(state: ClusterState) -> str | None:
    redis, free = state.own_redis, state.volume.free_bytes
    # Skip the check during an AOF rewrite, which uses extra space only temporarily.
    if redis is None or free is None or not redis.is_aof_complete:
        return None
    needed = _COPIES * rewrite_bytes(redis)
    room = free + redis.aof_bytes
    if room >= needed:
        return None
    return messages.VOLUME_LOW.format(room=room >> 20, needed=needed >> 20)


def needed_for_maxmemory(redis: RedisView) -> int:
    # One more copy for dump.rdb, which holds a full sync until the AOF is rewritten.
    return (_COPIES + 1) * int(redis.settings.get("maxmemory", 0))


def too_small_for_maxmemory(state: ClusterState) -> str | None:
    redis, size = state.own_redis, state.volume.size_bytes
    if redis is None or size is None or not state.config.persists:
        return None
    if state.pod.memory.stops_growth:
        return None  # That maxmemory follows the data, and the option may have none.
    needed = needed_for_maxmemory(redis)
    if size >= needed:
        return None
    return messages.VOLUME_BELOW_MAXMEMORY.format(size=size >> 20, needed=needed >> 20)
