# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Handles lost data, corrupt data and volume problems."""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import AllowEmptyPrimary, SetAppData, SetUnitData, Step
from decisions.health import is_persisted, may_have_data

START_EMPTY = SetAppData(c.INITIALISED_KEY, "")
"""The step that bootstraps the application again, with an empty primary."""


def has_lost_all(state: ClusterState) -> bool:
    """Whether the application once had data, but every unit now reports an empty volume."""
    # Departing units may have data.
    return not state.leaving and _are_planned_units_empty(state)


def _are_planned_units_empty(state: ClusterState) -> bool:
    # Unreachable units may have data. Also check each live Redis, which may have synced after its
    # unit reported an empty volume.
    views = [view for host, view in state.redis.items() if host not in state.leaving]
    return (
        state.queried_all
        and state.initialised
        and state.units_known
        and bool(state.planned)
        and state.empty.issuperset(state.planned)
        and not state.redis_refusals
        and not any(may_have_data(state, view) for view in views)
    )


def all_lost(state: ClusterState) -> str | None:
    """Return a status if the operator has to decide how to go on without data."""
    if state.config.start_empty or not has_lost_all(state):
        return None
    if state.pod.redis.ended or state.start_failures.keys() & set(state.planned):
        # A Redis without keys that fails to start looks the same. Its own status has the cause.
        return None
    primary = state.unit(state.agreed_primary or state.recorded_primary)
    return messages.ALL_LOST.format(primary=primary)


def why_not_all_lost(state: ClusterState) -> str:
    holding = [host for host, view in state.redis.items() if may_have_data(state, view)]
    answering = state.units([*holding, *state.redis_refusals])
    if answering:
        return messages.WHY_DATA_EXISTS.format(units=answering)
    if not state.initialised:
        return messages.WHY_NEVER_BEGAN
    unknown = {*state.planned, *state.leaving} - state.empty
    return messages.WHY_DATA_UNKNOWN.format(units=state.units(unknown) or state.app)


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if state.config.start_empty and has_lost_all(state):
        yield START_EMPTY


def unit_steps(state: ClusterState) -> Iterator[Step]:
    begins = state.recorded_primary == state.host and not state.initialised
    if begins and state.volume.is_empty and state.own_redis is None:
        # Without this permission, the pod agent does not start a primary that has no data.
        yield AllowEmptyPrimary()
    if state.volume.is_empty != (state.host in state.empty):
        yield SetUnitData(c.EMPTY_KEY, "true" if state.volume.is_empty else "")


def departing_copies(state: ClusterState) -> tuple[str, ...]:
    """Return the departing units that may supply the data, if all remaining units are empty."""
    if not _are_planned_units_empty(state):
        return ()
    hosts = sorted(state.leaving & state.redis.keys())
    # With persistence, only the operator may decide to start empty.
    return tuple(h for h in hosts if state.redis[h].has_keys or not state.config.persists)


def why_no_repair(state: ClusterState, confirmed: int) -> str | None:
    """Return why the corrupt data must not be removed, or None if that is allowed.

    ``confirmed`` is the number of bytes that the operator has agreed to lose.
    """
    found = state.volume.damage
    if found is None:
        return messages.NOT_DAMAGED
    if "databases" in found.reason:
        return damaged(state)
    if found.better_copies:
        return messages.NOT_REPAIRED.format(units=state.units(found.better_copies))
    if confirmed != found.bytes:
        return messages.NOT_CONFIRMED_BYTES.format(bytes=found.bytes, total=found.total)
    return None


# Status messages


def damaged(state: ClusterState) -> str | None:
    found = state.volume.damage
    if found is None:
        return None
    if "databases" in found.reason:
        return messages.TOO_FEW_DATABASES.format(file=found.file, databases=state.config.databases)
    if found.better_copies:
        return None
    text = messages.UNREADABLE if found.is_whole else messages.DAMAGED
    unit = state.unit(state.host)
    return text.format(
        bytes=found.bytes, total=found.total, file=found.file, why=found.reason, unit=unit
    )


def awaits_better_copy(state: ClusterState) -> str | None:
    found = state.volume.damage
    if found is None or not found.better_copies:
        return None
    return messages.BETTER_COPY.format(file=found.file, units=state.units(found.better_copies))


def unusable(state: ClusterState) -> str | None:
    path = state.volume.unusable_path
    return None if path is None else messages.UNUSABLE.format(path=path)


def aof_write_status(state: ClusterState) -> str | None:
    """Return a status if the last AOF write failed."""
    if state.own_redis is None or state.own_redis.persists:
        return None
    return messages.CANNOT_PERSIST.format(pod=state.host.split(".")[0])


def aof_rewrite_status(state: ClusterState) -> str | None:
    """Return a status if the local replica cannot be promoted because its AOF rewrite failed."""
    redis = state.own_redis
    if redis is None or redis.is_primary or redis.priority != c.NOT_ELIGIBLE:
        return None
    if is_persisted(state, redis) or not redis.rewrite_failed:
        return None
    return messages.NOT_REWRITTEN.format(pod=state.host.split(".")[0])


def slow(state: ClusterState) -> str | None:
    redis = state.own_redis
    if redis is None or not redis.slow_write_ms:
        return None
    return messages.SLOW_VOLUME.format(seconds=redis.slow_write_ms / 1000)
