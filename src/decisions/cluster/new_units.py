# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Tells units that are still starting from units that have failed, for the statuses alone.

Sentinel cannot: it reports both as down, or lacks a majority without them.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState, NewUnits
from core.steps import Requeue, SetAppData, Step
from decisions.health import is_serving, knows_all_units

START_LIMIT_S = 180
"""How long new units may take before the statuses give a diagnosis instead of progress."""


def _unrecorded(state: ClusterState) -> set[str]:
    """Return the units that the leader has yet to record. The legacy charm recorded none."""
    is_upgrade = not state.recorded_units and (state.initialised or state.passwords.are_in_databag)
    return set() if is_upgrade else set(state.planned) - set(state.recorded_units)


def _starting(state: ClusterState) -> set[str]:
    """Return the new units, unless they are overdue."""
    is_overdue = state.now_s > state.new_units.since_s + START_LIMIT_S
    recorded = () if is_overdue else state.new_units.hosts
    return _unrecorded(state) | set(state.planned).intersection(recorded)


def record_steps(state: ClusterState) -> Iterator[Step]:
    """Record the new units, in the hook that records the list of units, until they are ready."""
    if state.is_leaving or not (state.is_leader and state.units_known):
        return
    starting = _starting(state)
    if _unrecorded(state):
        record = NewUnits(tuple(sorted(starting)), int(state.now_s))
        yield SetAppData(c.NEW_UNITS_KEY, record.encode())
    elif state.new_units.hosts and all(_is_ready(state, host) for host in starting):
        views = ((host, view) for host, view in state.sentinels.items() if host in state.planned)
        if starting and not all(knows_all_units(state, view, host) for host, view in views):
            yield Requeue(messages.WHY_NOT_COMPLETE)
        else:
            yield SetAppData(c.NEW_UNITS_KEY, "")


def _is_ready(state: ClusterState, host: str) -> bool:
    redis = state.redis.get(host)
    if redis is None or not is_serving(redis) or host not in state.sentinels:
        return False
    return not redis.fails_writes if redis.is_primary else redis.priority != c.NOT_ELIGIBLE


def are_starting(state: ClusterState) -> bool:
    """Whether new units are on their way, and this unit sees no fault of an earlier one."""
    starting = _starting(state)
    asked = {state.host}
    if state.queried_all:
        asked.update(state.planned)
    elif state.pod.redis.running or state.pod.sentinel.running:
        asked.add(state.recorded_primary or state.host)
    known = state.own_sentinel.replicas if state.own_sentinel else ()
    down = {each.host for each in known if each.down and each.host in state.planned}
    unready = {host for host in asked if not _is_ready(state, host)}
    return bool(starting) and starting >= down | unready


def _title(state: ClusterState) -> str:
    return messages.STARTING if _starting(state) >= set(state.planned) else messages.ADDING_UNITS


def app_progress(state: ClusterState) -> str:
    ready = sum(_is_ready(state, host) for host in state.planned)
    return messages.UNITS_READY.format(change=_title(state), done=ready, all=len(state.planned))


def unit_progress(state: ClusterState) -> str:
    return messages.UNITS_AWAITED.format(change=_title(state))
