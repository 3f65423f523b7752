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
from decisions.health import may_have_data

MIN_UNITS = 3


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
    is_on = view.is_wanted and _obstacle(state) is None
    if is_on != view.recorded.is_on:
        yield SetAppData(c.QUORUM_KEY, Activation(view.recorded.number + is_on, is_on).encode())
    elif is_on and state.initialised and not (_is_in_effect(state) or state.not_joined):
        # Poll, since no event signals that the pod agents have formed the quorum.
        yield Requeue(messages.WHY_QUORUM_STARTS)
    elif is_on and (silent := silent_members(state)):
        yield Requeue(_no_answer(state, silent))


def silent_members(state: ClusterState) -> list[str]:
    """Return the hosts whose Redis answers, but whose pod agent does not vote."""
    report = state.failover_quorum.report
    return [host for host in report.silent if host in state.redis] if report else []


def _no_answer(state: ClusterState, hosts: Iterable[str]) -> str:
    return messages.WHY_NO_VOTE.format(units=state.units(hosts), port=c.QUORUM_PORT)


def _is_in_effect(state: ClusterState) -> bool:
    report = state.failover_quorum.report
    return report is not None and len(report.members) >= MIN_UNITS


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


def _why_not_started(state: ClusterState, report: QuorumReport) -> str:
    if not report.silent:
        return messages.WHY_QUORUM_STARTS
    return messages.WHY_QUORUM_SILENT.format(units=state.units(report.silent), port=c.QUORUM_PORT)


def note(state: ClusterState) -> str | None:
    """Return a note if ``failover-quorum`` is enabled but not confirmed to be in effect."""
    view = state.failover_quorum
    if not view.is_wanted:
        return None
    if reason := _obstacle(state):
        return messages.QUORUM_NOT_IN_EFFECT.format(reason=reason)
    if view.report and not view.report.has_record:
        return messages.QUORUM_NOT_IN_EFFECT.format(reason=_why_not_started(state, view.report))
    if not view.activation:
        return messages.QUORUM_NOT_IN_EFFECT.format(reason=messages.WHY_QUORUM_STARTS)
    if silent := silent_members(state):
        return messages.QUORUM_LACKS_VOTES.format(reason=_no_answer(state, silent))
    return None if _is_in_effect(state) else messages.QUORUM_UNCONFIRMED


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
    text = blocked_status(state) or waiting_status(state) or note(state) or in_effect
    return {"failover-quorum": text}
