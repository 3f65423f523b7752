# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ``force-failover`` action, for a primary that lacks votes and for one that is down."""

from collections.abc import Callable

import ops

import messages
from actions.overview import comparison_table
from context.hook import Hook
from core.parsers.options import plain
from core.state import ClusterState
from core.triggers import Overview
from core.values.base import replace
from core.values.failover_quorum import ForcedFailover
from decisions.cluster import failover, failover_quorum, forced_failover
from errors import ActionError, RefusedError
from loop.collect import collect
from loop.reconciler import execute, schedule_hook

type Force = Callable[[str, bool], ForcedFailover]
"""Reports what the promotion of a host may lose, and promotes it if the flag is set."""


def force_failover(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    state, named = collect(hook, Overview()), plain(event.params.get("unit", ""))
    if named and named not in map(state.unit, state.planned):
        raise ActionError(
            messages.NO_SUCH_UNIT.format(unit=named, units=state.units(state.planned))
        )
    is_confirmed = event.params.get("confirm", False)
    try:
        preview, force = _preview(hook, state)
        # Juju shows these results also if the action fails.
        event.set_results({"comparison": comparison_table(state, preview.candidates)})
        host = hook.hosts.of(named) if named else preview.chosen
        unit, is_waiting = state.unit(host), failover_quorum.is_failover_waiting(state)
        if not named and is_waiting and failover_quorum.has_rival(state, preview.at_risk):
            raise ActionError(messages.CHOOSE_UNIT.format(unit=unit, risk=_risk(state, preview)))
        if reason := failover_quorum.why_not_force(state, host):
            raise ActionError(reason)
        forced = force(host, is_confirmed)
    except RefusedError as e:
        raise ActionError(messages.NOT_FORCED.format(reason=state.with_unit_names(str(e)))) from e
    risk = _risk(state, forced)
    if not is_confirmed:
        raise ActionError(messages.CONFIRM_FAILOVER.format(unit=unit, risk=risk))
    execute(hook, forced_failover.record_step(state), state)
    schedule_hook(hook, (messages.WHY_FAILING_OVER,), state)
    if not forced.is_promoted:
        cause = state.with_unit_names(forced.obstacle) or messages.WHY_FORCED_IS_LATE
        raise ActionError(messages.FORCED_NOT_SEEN.format(unit=unit, cause=cause, risk=risk))
    return {"chosen": unit, "may-be-lost": risk}


def _preview(hook: Hook, state: ClusterState) -> tuple[ForcedFailover, Force]:
    """Return the unit to promote by default, and the means to promote any."""
    if failover_quorum.is_failover_waiting(state):
        primary = state.agreed_primary or state.host

        def override(host: str, is_confirmed: bool) -> ForcedFailover:
            return hook.redis_agent.force_failover(primary, host, is_confirmed)

        return replace(override(primary, False), chosen=primary), override
    lost = forced_failover.lost_primary(state)
    if lost is None:
        raise ActionError(forced_failover.why_none(state))
    if reason := failover.why_not_ranked(state, state.planned):
        raise ActionError(messages.NOT_FORCED.format(reason=reason))
    request = failover.promotion_request(state, (h for h in state.planned if h in state.redis))
    request["primary"] = lost
    best = hook.any_agent(state).force_promotion(request, is_confirmed=False)

    def promote(host: str, is_confirmed: bool) -> ForcedFailover:
        forced = hook.any_agent(state).force_promotion(
            {**request, "permitted": [host]}, is_confirmed
        )
        return replace(forced, at_risk=tuple({*forced.at_risk, lost, best.chosen} - {host}))

    return best, promote


def _risk(state: ClusterState, forced: ForcedFailover) -> str:
    others = state.units(forced.at_risk)
    return messages.AT_RISK.format(units=others) if others else messages.NO_RISK
