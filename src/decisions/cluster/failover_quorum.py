# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Activation, status messages and action results of ``failover-quorum``.

The pod agents enforce the quorum: see docs/contribute/design/failover-quorum.md.
"""

from collections.abc import Iterable, Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, SetAppData, Step
from core.values.failover_quorum import Activation, QuorumReport
from core.values.guarantees import sends_before_aof_write
from decisions.health import is_persisted, is_serving, may_have_data, primary_of

MIN_UNITS = 3
START_LIMIT_S = 60
"""How long a pod agent may take to vote, after the activation or the start of its Redis."""


def _obstacle(state: ClusterState) -> str | None:
    """Return why ``failover-quorum`` cannot take effect, if anything prevents it."""
    if not state.config.persists:
        return messages.WHY_QUORUM_NEEDS_PERSISTENCE
    if len(state.planned) < MIN_UNITS:
        return messages.WHY_QUORUM_NEEDS_UNITS
    return messages.WHY_QUORUM_READ_ONLY if state.suspends_failover else None


def leader_steps(state: ClusterState) -> Iterator[Step]:
    view = state.failover_quorum
    if not state.is_leader or not state.units_known:
        return
    # A departing leader does one thing: it turns the quorum off if too few units remain. They may
    # be unable to elect a primary, and there is no next leader until this unit has handed over.
    if state.is_leaving and not 0 < len(state.planned) < MIN_UNITS:
        return
    may_be_on = (view.recorded.is_on or _may_start(state)) and not view.unreachable
    is_on = view.is_wanted and may_be_on and _obstacle(state) is None
    if view.is_wanted and view.recorded.is_on and _scale_down_needs_election(state):
        yield Requeue(messages.WHY_QUORUM_AWAITS_DEPARTURE)
    elif is_on != view.recorded.is_on:
        record = Activation(view.recorded.number + is_on, is_on, int(state.now_s) * is_on)
        yield SetAppData(c.QUORUM_KEY, record.encode())
    elif _is_first_election_due(state) and not _is_overdue(state, state.planned):
        # Poll, since no event signals that the pod agents have failed to form the quorum.
        yield Requeue(messages.WHY_QUORUM_STARTS.format(port=c.QUORUM_PORT))
    elif silent := _silent_members(state):
        yield Requeue(_no_answer(state, silent))


def _scale_down_needs_election(state: ClusterState) -> bool:
    """Whether too few units will remain, but a departing one may still have writes that they lack.

    A primary that waits without a successor although all units have voted would never win.
    """
    if len(state.planned) >= MIN_UNITS or not state.leaving:
        return False
    report = _waiting(state)
    return not report or bool(report.successor or report.silent)


def _may_start(state: ClusterState) -> bool:
    """Whether the first election could take place. Until it has, a restarted primary needs votes.

    A refresh restarts the primary, and the units that it has not reached may run no hooks.
    """
    all_answer = primary_of(state) is not None and all(h in state.redis for h in state.planned)
    return not _is_refreshing(state) and (all_answer or not state.initialised)


def hosts_to_probe(state: ClusterState) -> list[str]:
    """Return the hosts whose port for votes a network policy may have closed."""
    is_due = state.failover_quorum.is_wanted and precedes_first_election(state)
    if not (is_due and state.queried_all) or _obstacle(state) or _is_refreshing(state):
        return []
    return [host for host in state.planned if host in state.redis and host != state.host]


def _is_refreshing(state: ClusterState) -> bool:
    view = state.rollout
    return bool(view.own) and any(view.of(host) not in ("", view.own) for host in state.planned)


def precedes_first_election(state: ClusterState) -> bool:
    """Whether the primary still replicates as without the option. This needs no pod agent."""
    redis = state.redis.get(primary_of(state) or "")
    return redis is not None and redis.settings.get(c.LOGIN_SETTING) == c.REPLICATION_USER


def _has_not_begun(state: ClusterState) -> bool:
    report = state.failover_quorum.report
    return (
        not (report.has_record or report.is_waiting) if report else precedes_first_election(state)
    )


def _is_first_election_due(state: ClusterState) -> bool:
    """Whether all units are ready for the first election, which has not taken place."""
    views = [state.redis.get(host) for host in state.planned]
    are_ready = all(view and is_serving(view) and is_persisted(state, view) for view in views)
    is_on = bool(state.failover_quorum.activation) and not _is_refreshing(state)
    return is_on and are_ready and _has_not_begun(state)


def _is_overdue(state: ClusterState, hosts: Iterable[str]) -> bool:
    """Whether the pod agents of these hosts have had the time to find each other."""
    ages_s = [state.redis[host].uptime_s for host in hosts if host in state.redis]
    return min([state.now_s - state.failover_quorum.recorded.since_s, *ages_s]) > START_LIMIT_S


def _silent_members(state: ClusterState) -> list[str]:
    """Return the members whose Redis answers, but whose pod agent does not vote."""
    report = state.failover_quorum.report
    if report is None or not report.has_record or _is_refreshing(state):
        return []
    return [host for host in report.silent if host in state.redis and host in state.planned]


def needs_departing_units(state: ClusterState) -> bool:
    """Whether a failover could still wait for the vote of a unit that is being removed."""
    view = state.failover_quorum
    if not view.activation or _has_not_begun(state):
        return False
    return view.report is None or set(view.report.members) != set(state.planned)


def _no_answer(state: ClusterState, hosts: Iterable[str]) -> str:
    return messages.WHY_NO_VOTE.format(units=state.units(hosts), port=c.QUORUM_PORT)


def _waiting(state: ClusterState) -> QuorumReport | None:
    report = state.failover_quorum.report
    return report if report and report.is_waiting else None


def is_failover_waiting(state: ClusterState) -> bool:
    return _waiting(state) is not None


def has_rival(state: ClusterState, at_risk: Iterable[str]) -> bool:
    """Whether a unit in ``at_risk`` could be promoted instead, so that the operator must choose.

    No rule can make that choice: a unit that has restarted may be ahead, or hours behind.
    """
    return any(
        state.is_loading(host) or (host in state.redis and may_have_data(state, state.redis[host]))
        for host in at_risk
    )


def why_not_force(state: ClusterState, host: str) -> str | None:
    """Return why ``force-failover`` must not promote a host."""
    redis = state.redis.get(host)
    if redis is None:
        return messages.NOT_FORCED.format(reason=messages.WHY_SILENT.format(unit=state.unit(host)))
    if not redis.has_keys and any(view.has_keys for view in state.redis.values()):
        return messages.NOT_FORCED.format(reason=messages.WHY_EMPTY.format(unit=state.unit(host)))
    return None


# Status messages


def blocked_status(state: ClusterState) -> str | None:
    """Return a status if failover is blocked because every unit may lack acknowledged writes.

    Return None while any unit is unreachable, since that unit may come back with all the writes.
    """
    report = _waiting(state)
    if report is None or report.silent or report.successor:
        return None
    return messages.NO_EVIDENCE


def waiting_status(state: ClusterState) -> str | None:
    report = state.failover_quorum.report
    if report is None:
        return None
    silent, primary = state.units(report.silent), state.unit(report.primary)
    if report.is_waiting and report.successor:
        return messages.FAILING_OVER_TO_SUCCESSOR.format(
            unit=state.unit(report.successor), primary=primary
        )
    if report.is_waiting and silent:
        return messages.AWAITS_EVIDENCE.format(units=silent, primary=primary)
    if report.unadmitted and silent:
        return messages.UNADMITTED.format(new=state.units(report.unadmitted), units=silent)
    return None


def unit_status(state: ClusterState) -> str | None:
    """Return the status of a blocked failover, if this unit hosts the primary.

    This repeats the application status, which is not updated while the leader is down.
    """
    report = _waiting(state)
    is_own = report is not None and report.primary == state.host
    return blocked_status(state) or waiting_status(state) if is_own else None


def note(state: ClusterState) -> str | None:
    """Return a note if the election should protect this application, but does so only in part."""
    view = state.failover_quorum
    if view.unreachable:
        return _not_in_effect(state)
    if not view.activation:
        return None
    if _is_first_election_due(state) and _is_overdue(state, state.planned):
        return _not_in_effect(state)
    primary = view.report.primary if view.report else ""
    if silent := [host for host in _silent_members(state) if _is_overdue(state, (host, primary))]:
        return messages.QUORUM_LACKS_VOTES.format(reason=_no_answer(state, silent))
    return _io_threads_warning(state)


def _io_threads_warning(state: ClusterState) -> str | None:
    """Warn of a primary that, after a crash, would claim writes which its volume lacks."""
    views = (view for host, view in state.redis.items() if host in state.planned)
    threads = ((view.settings.get("io-threads", "1"), view.version) for view in views)
    is_early = any(sends_before_aof_write(*each) for each in threads)
    return messages.QUORUM_IO_THREADS if is_early else None


def _not_in_effect(state: ClusterState) -> str | None:
    """Return why ``WAIT`` does not protect a write now, or None if it does."""
    view = state.failover_quorum
    report = view.report
    if obstacle := _obstacle(state):
        reason = obstacle
    elif not view.activation and _is_refreshing(state):
        reason = messages.WHY_QUORUM_AWAITS_REFRESH
    elif view.unreachable:
        reason = _no_answer(state, view.unreachable)
    elif report and report.silent and not report.members:
        reason = _no_answer(state, report.silent)
    elif not view.activation or _has_not_begun(state):
        reason = messages.WHY_QUORUM_STARTS.format(port=c.QUORUM_PORT)
    elif report is None or len(report.members) < MIN_UNITS:
        return messages.QUORUM_UNCONFIRMED
    else:
        return None
    return messages.QUORUM_NOT_IN_EFFECT.format(reason=reason)


def action_results(state: ClusterState) -> dict[str, str]:
    """Return the ``failover-quorum`` result of the ``status`` action."""
    view = state.failover_quorum
    if not view.is_wanted:
        return {}
    # The result tells clients how many replicas to pass to WAIT. Include units that are not quorum
    # members now, so that the number is still high enough when they rejoin.
    members = view.report.members if view.report else ()
    units = len({*state.planned, *members})
    in_effect = messages.QUORUM_IN_EFFECT.format(replicas=units // 2, units=units)
    if joining := state.units([host for host in state.planned if host not in members]):
        in_effect = messages.QUORUM_AWAITS_MEMBERS.format(in_effect=in_effect, units=joining)
    if silent := _silent_members(state):
        in_effect = messages.QUORUM_LACKS_VOTES.format(reason=_no_answer(state, silent))
    elif warning := _io_threads_warning(state):
        in_effect = f"{in_effect}; {warning}"
    text = blocked_status(state) or waiting_status(state) or _not_in_effect(state) or in_effect
    return {"failover-quorum": text}
