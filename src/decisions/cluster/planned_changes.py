# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Tells the effects of a planned change from faults, for the statuses alone.

Sentinel cannot: a unit that starts, leaves or restarts is down like one that has failed.

The rule: a change explains the absence of the units that it works on, for a limited time. It goes
well while nothing else is missing, a primary accepts writes and a majority of Sentinels answer.
The statuses then show its progress, and none of its effects.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ChangedUnits, ClusterState
from core.steps import Requeue, SetAppData, Step
from core.values.maintenance import Phase
from decisions.data import backup_progress
from decisions.health import could_take_over, is_serving, knows_all_units
from decisions.security import tls_rollout
from decisions.sizes import sizing
from decisions.upgrades import refresh_hold, upgrade

LIMIT_S = 180
"""How long one step of a change may take before the statuses give a diagnosis instead."""


# The units that a change works on


def _unexpired(state: ClusterState, record: ChangedUnits) -> set[str]:
    """Return the hosts of a record, unless it is overdue. A transfer of data takes its time."""
    is_transferring = any(
        state.is_loading(host)
        or (host in state.redis and state.redis[host].progress.received_bytes is not None)
        for host in record.hosts
    )
    is_overdue = state.now_s > record.since_s + LIMIT_S and not is_transferring
    return set() if is_overdue else set(record.hosts)


def _unrecorded(state: ClusterState) -> set[str]:
    """Return the added and removed units that the leader has yet to record."""
    # The legacy charm recorded no units.
    is_upgrade = not state.recorded_units and (state.initialised or state.passwords.are_in_databag)
    return set() if is_upgrade else set(state.planned) ^ set(state.recorded_units)


def _scaled(state: ClusterState) -> set[str]:
    return _unrecorded(state) | _unexpired(state, state.scaled_units)


def added(state: ClusterState) -> set[str]:
    return _scaled(state).intersection(state.planned)


def _is_deploying(state: ClusterState) -> bool:
    return added(state) >= set(state.planned)


def _in_turn(state: ClusterState) -> tuple[str, ...]:
    """Return the unit that a rolling restart has reached; of a rollout, the last and the next one.

    Kubernetes replaces the pods from the highest number down.
    """
    refresh = state.maintenance.refresh
    if refresh is None:
        outdated = upgrade.hosts_not_refreshed(state)
    elif refresh.phase is Phase.PAUSED:
        return ()
    else:
        refreshed = set(map(state.unit, refresh.refreshed))
        outdated = tuple(host for host in state.planned if state.unit(host) not in refreshed)
    if outdated:
        return state.planned[state.planned.index(outdated[-1]) :][:2]
    return (state.restarting,) if state.restarting in state.planned else ()


def _restarted(state: ClusterState) -> set[str]:
    """Return the units of which one may be restarting.

    Only the record knows of the last pod, since a rollout ends when that has been created.
    """
    in_turn, record = _in_turn(state), state.restarted_units
    if in_turn and in_turn != record.hosts:
        return set(in_turn)
    return _unexpired(state, record).intersection(state.planned)


def record_steps(state: ClusterState) -> Iterator[Step]:
    """Record the units of a change, in the hook that records the list of units, until it ends."""
    if state.is_leaving or not (state.is_leader and state.units_known):
        return
    if _unrecorded(state):
        record = ChangedUnits(tuple(sorted(_scaled(state))), int(state.now_s))
        yield SetAppData(c.SCALED_UNITS_KEY, record.encode())
    elif state.scaled_units.hosts:
        yield from _end_steps(state, c.SCALED_UNITS_KEY, _scaled(state))
    if in_turn := _in_turn(state):
        if in_turn != state.restarted_units.hosts:
            record = ChangedUnits(in_turn, int(state.now_s))
            yield SetAppData(c.RESTARTED_UNITS_KEY, record.encode())
    elif state.restarted_units.hosts:
        yield from _end_steps(state, c.RESTARTED_UNITS_KEY, _restarted(state))


def _end_steps(state: ClusterState, key: str, hosts: set[str]) -> Iterator[Step]:
    """Drop a record once its units are ready and known to all Sentinels, or it is overdue."""
    if hosts and (_awaits_size(state) or _is_deploying(state) and _in_turn(state)):
        return
    if not all(_is_ready(state, host) for host in hosts.intersection(state.planned)):
        return
    views = [(host, view) for host, view in state.sentinels.items() if host in state.planned]
    if hosts and not (views and all(knows_all_units(state, view, host) for host, view in views)):
        yield Requeue(messages.WHY_NOT_COMPLETE)
    else:
        yield SetAppData(key, "")


def _is_ready(state: ClusterState, host: str) -> bool:
    redis = state.redis.get(host)
    if redis is None or not is_serving(redis) or host not in state.sentinels:
        return False
    return not redis.fails_writes if redis.is_primary else could_take_over(state, redis)


def _awaits_size(state: ClusterState) -> bool:
    """Whether a deployment has yet to replace this pod. No first pod can have its size."""
    return _is_deploying(state) and sizing.is_awaited(state)


# Whether a change goes well


def _is_restoring(state: ClusterState) -> bool:
    return backup_progress.loading(state) is not None


def _is_switchover(state: ClusterState) -> bool:
    """Whether a Sentinel moves the role away from a primary that is up, at an agent's request."""
    views = state.sentinels.values()
    is_down = any(view.primary_down_ms for view in views)
    return state.handing_over and state.failing_over and not is_down


def _asked(state: ClusterState) -> set[str]:
    if state.queried_all:
        return set(state.planned)
    is_running = state.pod.redis.running or state.pod.sentinel.running
    return {state.host, *(h for h in state.planned if is_running and h == state.recorded_primary)}


def _flagged_down(state: ClusterState) -> set[str]:
    if state.handing_over or state.failing_over:
        # A Redis closes the Sentinels' connections when it gets a new primary.
        return set()
    known = state.own_sentinel.replicas if state.own_sentinel else ()
    return {each.host for each in known if each.down and each.host in state.planned}


def _missing(state: ClusterState) -> set[str]:
    """Return the units that this one sees without a server, or without the data."""
    asked = _asked(state)
    missing = {h for h in asked if h not in state.redis and not state.is_loading(h)}
    if not tls_rollout.is_switching(state):
        # That restarts every Sentinel, which can reach no Redis before.
        missing |= (asked - state.sentinels.keys()) | (_flagged_down(state) - asked)
    if not _is_restoring(state):
        missing.update(filter(state.is_loading, asked))
    if not (_is_restoring(state) or state.handing_over or state.failing_over):
        views = ((host, state.redis[host]) for host in asked if host in state.redis)
        missing.update(h for h, v in views if not is_serving(v) and v.priority == c.NOT_ELIGIBLE)
    return missing


def _has_primary(state: ClusterState) -> bool:
    """Whether a primary accepts writes, or pauses them on purpose."""
    if not (state.redis or state.sentinels):
        # This unit's pod is new, and has asked nobody.
        return state.recorded_primary != state.host
    if state.handing_over or state.failing_over or _is_restoring(state):
        return True
    return any(view.is_primary and not view.fails_writes for view in state.redis.values())


def _has_majority(state: ClusterState) -> bool:
    """Whether enough Sentinels answer, once those of new units have started."""
    own, others = state.own_sentinel, set(state.planned) - {state.host}
    if own and own.others == others and not (added(state) or tls_rollout.is_switching(state)):
        return own.has_majority
    silent = (_asked(state) & others) - state.sentinels.keys() - added(state)
    return len(state.planned) - len(silent) >= state.quorum


def goes_well(state: ClusterState) -> bool:
    """Whether a planned change is in progress, and explains all that is missing."""
    restarted = _restarted(state)
    is_for_all = tls_rollout.is_switching(state) or _is_restoring(state) or _is_switchover(state)
    if state.shortages or not (_scaled(state) or restarted or is_for_all):
        return False
    if _is_deploying(state):
        return True
    missing = _missing(state) - added(state)
    is_explained = len(missing) <= 1 and missing <= restarted
    return is_explained and _has_primary(state) and _has_majority(state)


# Status messages


def _title(state: ClusterState) -> str:
    if added(state):
        return messages.STARTING if _is_deploying(state) else messages.ADDING_UNITS
    return messages.RESTARTING_UNITS


def app_progress(state: ClusterState) -> tuple[str, ...]:
    """Return the progress of a change of units or pods that goes well."""
    if not (goes_well(state) and (_scaled(state) or _restarted(state))):
        return ()
    if removed := _scaled(state).difference(state.planned):
        return (messages.REMOVING_UNITS.format(units=state.units(removed)),)
    if state.maintenance.refresh:
        return refresh_hold.progress(state)
    if refreshing := upgrade.status(state):
        return (refreshing,)
    ready = sum(_is_ready(state, host) for host in state.planned)
    if ready == len(state.planned) and _awaits_size(state):
        return (messages.SIZE_AWAITED,)
    return (messages.UNITS_READY.format(change=_title(state), done=ready, all=len(state.planned)),)


def unit_progress(state: ClusterState, is_affected: bool) -> str | None:
    """Return the progress of a change that goes well, while it works on this unit.

    ``is_affected`` says whether this unit would otherwise report an effect of the change.
    """
    if not goes_well(state):
        return None
    if is_affected and state.host in added(state) | (_restarted(state) & _missing(state)):
        redis = state.own_redis
        if redis and not is_serving(redis):
            return messages.NO_LINK.format(unit=state.unit(redis.primary_host))
        return messages.UNITS_AWAITED.format(change=_title(state))
    if is_affected and tls_rollout.is_switching(state):
        return tls_rollout.changes(state)
    return messages.SIZE_AWAITED if _awaits_size(state) else None
