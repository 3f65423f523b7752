# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Failovers without evidence: by ``force-failover``, or with ``failover-quorum=false``."""

from datetime import UTC, datetime

import constants as c
import messages
from core.state import ClusterState
from core.steps import SetUnitData
from core.values.failover_quorum import UnsafeFailover
from decisions import health

SHOWN_S = 3600
"""How long the status reports one. The alert ``RedisWritesMayBeLost`` has the same time."""


def lost_primary(state: ClusterState) -> str | None:
    """Return the primary if it is down, and ``force-failover`` could promote another unit.

    That needs a majority of the Sentinels, except with two units: one Sentinel is never one.
    """
    own = state.own_sentinel
    named_here = own.primary_host if own and len(state.planned) == 2 else None
    primary = state.agreed_primary or named_here
    if primary is None or primary in state.redis or state.is_loading(primary):
        return None
    replicas = [h for h in state.planned if h in state.redis]
    is_replaced = any(health.is_primary(state, host) for host in state.redis)
    return primary if replicas and health.down_ms(state) and not is_replaced else None


def why_none(state: ClusterState) -> str:
    """Return why ``force-failover`` has no primary to replace."""
    if state.agreed_primary is None:
        return messages.NOT_FORCED.format(reason=messages.WHY_NO_MAJORITY)
    return messages.NO_FAILOVER_WAITS


def record_step(state: ClusterState, awaited: str = "") -> SetUnitData:
    return SetUnitData(c.UNSAFE_FAILOVER_KEY, UnsafeFailover(int(state.now_s), awaited).encode())


def is_recorded(state: ClusterState, awaited: str) -> bool:
    """Whether the charm has recently given up on this primary."""
    records = state.failover_quorum.unsafe_failovers
    return any(r.awaited == awaited and state.now_s < r.time_s + SHOWN_S / 2 for r in records)


def latest_s(state: ClusterState) -> int:
    """Return the Unix time of the last failover without evidence, or 0."""
    records = state.failover_quorum.unsafe_failovers
    return max((r.time_s for r in records if r.awaited != state.recorded_primary), default=0)


def note(state: ClusterState) -> str | None:
    time_s = latest_s(state)
    if not time_s or state.now_s > time_s + SHOWN_S:
        return None
    moment = datetime.fromtimestamp(time_s, UTC)
    return messages.WRITES_MAY_BE_LOST.format(time=f"{moment:%H:%M}")
