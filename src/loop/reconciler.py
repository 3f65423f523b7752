# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The reconcile loop: collect, plan and execute, for as long as that makes progress.

``next_decision`` is a pure function that plans one pass, and ``run`` executes the result. The
charm and the simulation in the unit tests share both functions.
"""

import enum
import logging
import time
from collections.abc import Callable, Iterable
from typing import Protocol

import ops
from opentelemetry import trace
from ops import hookcmds

import constants as c
import messages
from context.hook import FailedHandover, Hook
from context.peers import planned_units
from core.state import ClusterState
from core.steps import LOCAL_REASONS, Handover, Requeue, SentinelFailover, SetRedis, Step
from core.triggers import Routine, Switchover, Trigger
from core.values.base import Value, replace
from decisions import plan
from decisions.clients import external_access
from decisions.cluster import redundancy
from decisions.cluster.failover import is_needed, may_yet_hand_over
from decisions.health import needs_all_hosts, primary_of
from decisions.kubernetes import turn
from decisions.settings import redis_config
from errors import (
    AdapterError,
    ErrorKind,
    RefusedError,
    RewriteError,
    SecretRefusedError,
    WorkloadError,
)
from loop import status
from loop.collect import collect, with_current_nodes, with_new_relations
from loop.executor import EXECUTORS

logger = logging.getLogger(__name__)
tracer = trace.get_tracer(c.CHARM)


class LoopState(Value):
    """State carried from one pass of the loop to the next."""

    deadline_s: float
    handover_possible_s: float
    """The last time at which this unit seemed able to hand over the primary role. The timeout of a
    departing unit counts from this time."""
    first: ClusterState | None = None
    before: tuple[Step, ...] = ()
    """The steps of the last pass."""
    was_needed: bool = False
    """Whether the previous pass found that this departing unit may have the only copy of data."""
    pause_s: float = c.PASS_PAUSE_S


class Outcome(enum.Enum):
    """How the loop continues after a decision."""

    CONTINUE = "execute the steps, then collect again"
    END_AFTER_STEPS = "execute the steps, then end the hook"
    END = "end the hook; where there are reasons, another event goes on"
    OVERRUN = "go on past the deadline, since this unit must not leave yet"


class Decision(Value):
    """The result of one planning pass."""

    outcome: Outcome
    state: ClusterState
    loop: LoopState
    act: tuple[Step, ...] = ()
    reasons: tuple[str, ...] = ()
    """Why the work is unfinished and needs another pass or hook."""


def begin(now_s: float) -> LoopState:
    return LoopState(deadline_s=now_s + c.HOOK_BUDGET_S, handover_possible_s=now_s)


def next_decision(loop: LoopState, state: ClusterState, now_s: float) -> Decision:
    """Plan one pass. ``now_s`` uses the same clock as ``LoopState.deadline_s``."""
    is_first, first = loop.first is None, loop.first or state
    if may_yet_hand_over(state):
        loop = replace(loop, handover_possible_s=now_s)
    state = replace(state, stalled_departure_s=now_s - loop.handover_possible_s)
    done = _has_switched_over(state, first)
    # The switchover action keeps polling until the primary has moved and Sentinel has finished the
    # failover.
    action_waits = isinstance(state.trigger, Switchover) and (state.failing_over or not done)
    if done:
        state = replace(state, trigger=Routine())
    steps = plan.next_steps(state)
    act = tuple(step for step in steps if not isinstance(step, Requeue))
    reasons = tuple(step.reason for step in steps if isinstance(step, Requeue))

    needed = is_needed(state)
    if state.stopping and loop.was_needed and not needed:
        # The unit may leave now; extend the deadline for a clean shutdown.
        loop = replace(loop, deadline_s=now_s + c.HOOK_BUDGET_S)
    loop = replace(loop, first=first, was_needed=needed)
    # Execute the first plan even after the deadline, or a slow unit would never make progress.
    must_act = is_first or _need_next_pass(step for step in loop.before if step not in steps)
    is_late = now_s > loop.deadline_s and not must_act
    if is_late and state.stopping and needed:
        loop = replace(loop, deadline_s=now_s + c.HOOK_BUDGET_S, pause_s=c.LEAVE_PAUSE_S)
        return Decision(Outcome.OVERRUN, state, loop, reasons=plan.handover_obstacles(state))
    if is_late:
        unfinished = (*reasons, messages.WHY_OUT_OF_TIME) if steps else ()
        return Decision(Outcome.END, state, loop, reasons=unfinished)

    # If the plan is the same as in the previous pass, its steps have had no effect.
    stuck = bool(act) and steps == loop.before
    if stuck:
        reasons = (*reasons, messages.WHY_STUCK)
    loop = replace(loop, before=steps)
    can_act = bool(act) and not stuck
    waits_here = bool(reasons) and (action_waits or _waits_to_leave(state, needed))
    if not (can_act or waits_here):
        return Decision(Outcome.END, state, loop, reasons=reasons)
    if _application_waits(act, state) and not _need_next_pass(act):
        reasons = (*reasons, messages.WHY_OUT_OF_TIME)
        return Decision(Outcome.END_AFTER_STEPS, state, loop, act=act, reasons=reasons)
    return Decision(Outcome.CONTINUE, state, loop, act=act, reasons=reasons)


def _need_next_pass(steps: Iterable[Step]) -> bool:
    return any(step.needs_next_pass for step in steps)


def _application_waits(act: Iterable[Step], state: ClusterState) -> bool:
    """Whether to end the hook early because a related application waits for these steps.

    The application sees databag changes only when the hook ends. Ending early matters only while
    a unit is unreachable, because each further pass then spends a second on a connection timeout.
    """
    silent = {*state.planned} - state.redis.keys() - state.redis_refusals.keys()
    waits = state.queried_all and silent and isinstance(state.trigger, Routine)
    return bool(waits) and any(step.is_awaited for step in act)


def _has_switched_over(state: ClusterState, first: ClusterState) -> bool:
    """Whether the requested switchover has completed."""
    if not isinstance(state.trigger, Switchover):
        return False
    target = state.trigger.target
    if target is not None:
        return state.agreed_primary == target
    return state.agreed_primary in {*state.planned} - {first.agreed_primary}


def _waits_to_leave(state: ClusterState, needed: bool) -> bool:
    """Whether a departing unit must keep polling now, since this hook may be its last."""
    own = state.own_sentinel
    fails_over = state.is_leaving and own is not None and own.failing_over
    leaves = needed and (state.stopping or state.agreed_primary == state.host)
    return leaves or (state.stopping and fails_over)


class Driver(Protocol):
    """The loop's I/O: ``HookDriver`` in the charm, a simulation in the unit tests."""

    def now_s(self) -> float: ...
    def collect(self, trigger: Trigger) -> ClusterState: ...
    def apply(self, steps: tuple[Step, ...], state: ClusterState) -> bool: ...
    def overrun(self, reasons: tuple[str, ...]) -> None: ...
    def pause(self, seconds: float) -> None: ...


def run(driver: Driver, trigger: Trigger) -> Decision:
    """Run the loop to its end and return the last decision."""
    loop = begin(driver.now_s())
    while True:
        state = driver.collect(trigger)
        with tracer.start_as_current_span("plan"):
            decision = next_decision(loop, state, driver.now_s())
        loop = decision.loop
        if decision.outcome is Outcome.END:
            return decision
        if decision.outcome is Outcome.OVERRUN:
            driver.overrun(decision.reasons)
            continue
        unit_runs = driver.apply(decision.act, decision.state)
        if not unit_runs or decision.outcome is Outcome.END_AFTER_STEPS:
            return decision
        if decision.reasons:
            driver.pause(loop.pause_s)


def execute_all(
    steps: Iterable[Step],
    execute: Callable[[Step], None],
    failed: Callable[[Step, AdapterError], None],
) -> None:
    """Execute steps in order, continuing after a failure unless ``Step.aborts_plan`` is set."""
    for step in steps:
        try:
            execute(step)
        except AdapterError as e:
            failed(step, e)
            if step.aborts_plan:
                return


_UNFINISHED = frozenset({messages.WHY_OUT_OF_TIME, messages.WHY_STUCK})
"""Requeue reasons that mean this unit has work left. The unit must trigger its own next hook."""


class HookDriver:
    """Runs the loop in a hook."""

    def __init__(self, hook: Hook):
        self._hook = hook
        self._logged_reasons: tuple[str, ...] = ()

    def now_s(self) -> float:
        return time.monotonic()

    def pause(self, seconds: float) -> None:
        time.sleep(seconds)

    def collect(self, trigger: Trigger) -> ClusterState:
        with tracer.start_as_current_span("look"):
            return collect(self._hook, trigger)

    def apply(self, steps: tuple[Step, ...], state: ClusterState) -> bool:
        """Execute the steps; return False once this unit has shut down."""

        def failed(step: Step, error: AdapterError) -> None:
            if isinstance(step, Handover | SentinelFailover):
                failure = FailedHandover(state.agreed_primary, str(error))
                if failure == self._hook.failed_handover:
                    return  # A departing unit keeps trying, and has logged this cause.
                self._hook.failed_handover = failure
            logger.warning("%s failed: %s", type(step).__name__, error)
            if isinstance(error, RefusedError) and isinstance(step, SetRedis):
                if error.refusal is ErrorKind.OTHER:
                    self._hook.refused = redis_config.refusal_status(step, error)
            if isinstance(error, RewriteError):
                self._hook.refused = messages.MODULE_STAYS.format(reason=error)
            if isinstance(error, SecretRefusedError):
                self._hook.refused = str(error)

        if steps:
            # Log one line, since each costs a juju-log call. Truncate long certificates.
            logger.info("Steps: %s", "; ".join(f"{step!s:.500}" for step in steps))
        with tracer.start_as_current_span("apply"):
            execute_all(steps, lambda step: execute(self._hook, step, state), failed)
        return not self._hook.has_shut_down

    def overrun(self, reasons: tuple[str, ...]) -> None:
        """Extend the last hook of a unit that must not leave yet.

        Juju has no timeout for this hook. Reread goal-state, because more units, or even all of
        them, may have been removed during the wait.
        """
        hook = self._hook
        if hook.failed_handover and hook.first_state and not reasons:
            cause = hook.first_state.with_unit_names(hook.failed_handover.cause)
            reasons = (messages.WHY_HANDOVER_FAILS.format(reason=cause),)
        if reasons != self._logged_reasons:
            logger.info("This unit may not leave yet: %s", "; ".join(reasons))
            self._logged_reasons = reasons
        try:
            hook.model.unit.status = status.waiting_to_leave(reasons)
            hook.units = planned_units()
        except (ops.ModelError, hookcmds.Error) as e:
            logger.warning("Juju does not answer: %s", e)


def execute(hook: Hook, step: Step, state: ClusterState) -> None:
    """Execute one step.

    Raises:
        AdapterError: a call to Redis, Sentinel, Pebble or Juju failed.
    """
    with tracer.start_as_current_span(type(step).__name__, attributes={"step": str(step)}):
        EXECUTORS[type(step)](step, hook, state)


def reconcile(hook: Hook, trigger: Trigger) -> ClusterState:
    """Run ``collect``, ``plan.DECISIONS`` and ``EXECUTORS`` in a loop; return the last state."""
    decision = run(HookDriver(hook), trigger)
    if turn.is_needed(decision.state) and not hook.has_shut_down:
        decision = _with_kubernetes(hook, decision)
    if decision.reasons and not decision.state.is_pod_stopping:
        schedule_hook(hook, decision.reasons, decision.state)
    hook.memory.given = redis_config.applied(decision.state)
    problem = _handover_problem(hook, decision.state)
    state = replace(decision.state, handover_problem=problem, refused=hook.refused)
    if state.units_known or state.planned:
        # Statuses are computed from ``hook.state``. Set it only if the list of units is known.
        # Otherwise the previous statuses stay in place.
        hook.state = state
        _watch_copies(hook, state)
        hook.sentinel_agent.wake.watch_peers(bool(decision.reasons) or depends_on_peers(state))
    return state


def _with_kubernetes(hook: Hook, decision: Decision) -> Decision:
    """Reconcile the Kubernetes objects, and then take the steps that have waited for them."""
    state, is_unfinished = decision.state, True
    is_awaited = decision.outcome is Outcome.END_AFTER_STEPS
    if not (is_awaited or turn.yields_to_failover(state, hook.first_state or state)):
        # Imported lazily: lightkube takes longer to load than the rest of the charm.
        from loop import kubernetes

        with tracer.start_as_current_span("kubernetes"):
            seen, is_unfinished = kubernetes.reconcile(hook, state)
        if plan.next_steps(seen) == plan.next_steps(state):
            decision = replace(decision, state=seen)
        else:
            decision = run(HookDriver(hook), state.trigger)
            is_unfinished |= external_access.lacks_report(decision.state)
    reasons = (messages.WHY_OBJECTS,) if is_unfinished else ()
    return replace(decision, reasons=decision.reasons + reasons)


def depends_on_peers(state: ClusterState) -> bool:
    """Whether any other unit's replica or Sentinel can change this unit's steps or status."""
    if needs_all_hosts(state) or state.backups.restoring:
        return True
    return not all(isinstance(each, ops.ActiveStatus) for each in status.unit_statuses(state))


def _watch_copies(hook: Hook, state: ClusterState) -> None:
    """Have the pod agent wake the leader when a replica gains or loses the data."""
    found = redundancy.copies(state) if state.is_leader and not state.is_leaving else None
    counts = (len(found.current), len(found.eligible)) if found else None
    hook.sentinel_agent.wake.watch_copies(counts)


def current_statuses(
    hook: Hook, rules: Callable[[ClusterState], Iterable[ops.StatusBase]]
) -> list[ops.StatusBase]:
    """Return the statuses after ``reconcile``, without a problem that has ended since."""
    assert hook.state
    before = list(rules(hook.state))
    is_healthy = before == [ops.ActiveStatus()]
    if is_healthy or hook.state.stopping or hook.state.is_leaving:
        return before
    now = list(rules(with_new_relations(hook, with_current_nodes(hook, hook.state))))
    if now != before:
        schedule_hook(hook, (messages.WHY_CHANGED,), hook.state)
    return now


def _handover_problem(hook: Hook, state: ClusterState) -> str | None:
    """Return why a handover failed in this hook, or None if the primary has changed anyway."""
    failed = hook.failed_handover
    if failed is None or primary_of(state) not in (None, failed.primary):
        return None
    return failed.cause


def schedule_hook(hook: Hook, reasons: tuple[str, ...], state: ClusterState) -> None:
    """Schedule another hook through the pod agent."""
    logger.info("Looking again: %s", "; ".join(reasons))
    units = len(state.planned) if LOCAL_REASONS.issuperset(reasons) else None
    errors: list[str] = []
    for agent in (hook.sentinel_agent, hook.redis_agent):
        try:
            agent.wake.notify_later(units)
        except WorkloadError as e:
            errors.append(str(e))
        else:
            return
    logger.info("The pod agent cannot wake the charm: %s", "; ".join(errors))
    has_service = any(c.HELPERS_SERVICE in each.services for each in state.containers.values())
    if has_service or state.passwords.are_in_databag or _UNFINISHED.intersection(reasons):
        # No service listens yet, and Juju may send no other event. Send the notice directly.
        time.sleep(c.NOTICE_PAUSE_S)
        wake_now(hook, c.SENTINEL if state.pod.sentinel.ready else c.REDIS)


def wake_now(hook: Hook, container: str) -> None:
    """Trigger another hook with a Pebble notice."""
    try:
        hook.container(container).notify()
    except WorkloadError as e:
        logger.warning("No further hook follows until the next event: %s", e)
