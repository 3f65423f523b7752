# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What no plan may ever hold, whatever the world.

``conftest`` has each plan of each test checked. The rules restate what must always hold from the
steps and the world alone: how the plan came to its steps does not matter here.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

from core.state import ClusterState
from core.steps import (
    AllowEmptyPrimary,
    AllowPromotion,
    ForceFailover,
    Handover,
    ResetSentinel,
    SetQuorum,
    ShutDown,
    StartService,
    Step,
)
from decisions.failover import is_needed
from decisions.health import is_primary

Rule = Callable[[ClusterState, tuple[Step, ...]], Iterator[str]]


def check(state: ClusterState, steps: tuple[Step, ...]) -> None:
    """Raise AssertionError when a plan breaks a rule, with the rule, the plan and the world."""
    for rule in RULES:
        for text in rule(state, steps):
            raise AssertionError(f"{text}\nplan: {steps}\nworld: {state}")


def _primary_by(state: ClusterState, executor: str) -> str | None:
    view = state.sentinels.get(executor)
    return None if view is None else view.primary_host


def leader_only(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """The leader alone decides for the application."""
    if not state.is_leader:
        yield from (f"not the leader's to do: {s}" for s in steps if s.leader_only)


def no_forced_failover_from_a_living_primary(
    state: ClusterState, steps: tuple[Step, ...]
) -> Iterator[str]:
    """SENTINEL FAILOVER on a primary that serves loses what it acknowledges for ten seconds."""
    for step in steps:
        if isinstance(step, ForceFailover):
            primary = _primary_by(state, step.host)
            if primary is None or is_primary(state, primary):
                yield f"forced on a primary that answers, or on nobody: {step}"
            if state.failing_over:
                yield f"forced into a failover: {step}"


def one_forgets_at_a_time(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """A Sentinel that has been reset cannot fail over until it knows all again."""
    forgets = [step for step in steps if isinstance(step, ResetSentinel)]
    if len(forgets) > 1:
        yield "more than one Sentinel forgets at once"
    if forgets and (state.failing_over or not is_primary(state, state.agreed_primary)):
        yield "a Sentinel forgets while the primary is in doubt"


def handover_is_possible(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """One at a time, from a primary to a replica that stays and has its data."""
    handovers = [step for step in steps if isinstance(step, Handover)]
    if len(handovers) > 1:
        yield "two handovers in one plan"
    for step in handovers:
        source, target = state.redis.get(step.source), state.redis.get(step.target)
        if state.failing_over or state.handing_over:
            yield "a handover into another, or into a failover"
        if source is None or not source.is_primary:
            yield "a handover from no primary"
        if target is None or target.is_primary or not target.link_up or not target.priority:
            yield "a handover to one that is not in sync, or not eligible"
        if step.target not in state.planned:
            yield "a handover to one that is not to stay"


def promotion_is_the_last_resort(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """One that has not been in sync may be promoted only where no primary serves."""
    allowed = [step for step in steps if isinstance(step, AllowPromotion)]
    if len(allowed) > 1 or (allowed and is_primary(state, state.agreed_primary)):
        yield f"may be promoted beside another: {allowed}"


def birth_is_first(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """No empty unit becomes primary of an application that had data."""
    if any(isinstance(step, AllowEmptyPrimary) for step in steps) and (
        state.initialised or state.recorded_primary != state.host
    ):
        yield "an empty primary of an application that had one"


def nothing_starts_on_what_may_be_taken_back(
    state: ClusterState, steps: tuple[Step, ...]
) -> Iterator[str]:
    """A record and a secret that were made in this hook are void if it fails."""
    starts = [step for step in steps if isinstance(step, StartService)]
    if starts and not (state.record_committed and state.passwords.are_committed):
        yield "a service starts on a record or a secret that a failing hook takes back"


def retires_in_its_last_hook(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """A unit ends its processes for good only where Juju removes it, and at the end."""
    if any(isinstance(step, ShutDown) for step in steps):
        if not (state.is_leaving and state.stopping):
            yield "a unit retires that stays, or too early"
        if is_needed(state):
            yield "a unit retires that may have what nobody else has"


def quorum_is_that_of_the_plan(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """More than half of the units that are to stay."""
    for step in steps:
        if isinstance(step, SetQuorum) and step.quorum * 2 <= len(state.planned):
            yield f"two sides of a cut could each reach it: {step}"


def each_step_once(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """The same order twice in one plan is one too many."""
    if len(set(steps)) != len(steps):
        yield "a step stands twice in a plan"


RULES: tuple[Rule, ...] = (
    leader_only,
    no_forced_failover_from_a_living_primary,
    one_forgets_at_a_time,
    handover_is_possible,
    promotion_is_the_last_resort,
    birth_is_first,
    nothing_starts_on_what_may_be_taken_back,
    retires_in_its_last_hook,
    quorum_is_that_of_the_plan,
    each_step_once,
)
