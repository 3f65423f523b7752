# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Safety invariants, which ``conftest`` checks for every plan in every unit test.

Each rule looks only at the state and the steps, independently of the planner's logic.
"""

from collections.abc import Callable, Iterator

from core.state import ClusterState
from core.steps import (
    AllowDepartingPromotion,
    AllowEmptyPrimary,
    AllowPromotion,
    Handover,
    LeaderStep,
    ResetSentinel,
    SentinelFailover,
    SetQuorum,
    ShutDown,
    StartService,
    Step,
)
from decisions.cluster.failover import is_needed
from decisions.health import is_primary, is_serving

type Rule = Callable[[ClusterState, tuple[Step, ...]], Iterator[str]]


def check(state: ClusterState, steps: tuple[Step, ...]) -> None:
    """Raise AssertionError if a plan violates an invariant."""
    for rule in RULES:
        for text in rule(state, steps):
            raise AssertionError(f"{text}\nplan: {steps}\nstate: {state}")


def leader_only(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """Only the leader runs leader-only steps."""
    if not state.is_leader:
        yield from (f"{s} on a non-leader" for s in steps if isinstance(s, LeaderStep))


def no_forced_failover_from_live_primary(
    state: ClusterState, steps: tuple[Step, ...]
) -> Iterator[str]:
    """SENTINEL FAILOVER on a live primary loses up to ten seconds of acknowledged writes."""
    for step in steps:
        if isinstance(step, SentinelFailover):
            primary = state.agreed_primary
            if primary is None or is_primary(state, primary):
                yield f"forced failover from a live or unknown primary: {step}"
            if state.failing_over:
                yield f"forced failover during another failover: {step}"


def one_sentinel_reset_at_a_time(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """A reset Sentinel cannot fail over until it has rediscovered the other nodes."""
    resets = [step for step in steps if isinstance(step, ResetSentinel)]
    if len(resets) > 1:
        yield "more than one Sentinel is reset at once"
    if resets and (state.failing_over or not is_primary(state, state.agreed_primary)):
        yield "Sentinel reset without a stable primary"


def handover_is_possible(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """At most one handover runs, from a primary to an in-sync replica that is not departing."""
    handovers = [step for step in steps if isinstance(step, Handover)]
    if len(handovers) > 1:
        yield "two handovers in one plan"
    for step in handovers:
        source = state.redis.get(step.source)
        if state.failing_over or state.handing_over:
            yield "handover during another handover or a failover"
        if source is None or not source.is_primary:
            yield "handover source is not a primary"
        for target in map(state.redis.get, step.targets):
            if target is None or target.is_primary or not target.link_up or not target.priority:
                yield "handover target is out of sync or ineligible"
        if not step.targets or not {*step.targets} <= {*state.planned}:
            yield "handover target may be departing"


def promotion_is_the_last_resort(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """A replica that never synced may be promoted only if no primary is up."""
    allowed = [s for s in steps if isinstance(s, AllowPromotion | AllowDepartingPromotion)]
    if len(allowed) > 1 or (allowed and is_primary(state, state.agreed_primary)):
        yield f"promotion could create a second primary: {allowed}"


def promotion_restores_writing(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """A promotion erases what only the silent primary has, so some unit must then have room."""
    primary = state.agreed_primary or ""
    may_have_more = state.is_unit(primary) and primary not in {*state.redis, *state.empty}
    has_room = any(not view.lacks_volume for view in state.redis.values())
    is_allowed = any(isinstance(step, AllowPromotion) for step in steps)
    if is_allowed and may_have_more and state.config.persists and not has_room:
        yield "promotion that may lose writes, although every volume is full"


def empty_primary_only_at_bootstrap(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """No empty unit becomes primary of an application that had data."""
    if any(isinstance(step, AllowEmptyPrimary) for step in steps) and (
        state.initialised or state.recorded_primary != state.host
    ):
        yield "empty primary allowed outside bootstrap"


def no_start_on_uncommitted_state(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """Juju discards the databag and secret changes of a hook that fails."""
    starts = [step for step in steps if isinstance(step, StartService)]
    if starts and not (state.record_committed and state.passwords.are_committed):
        yield "a service starts on uncommitted peer data or secret"


def shutdown_only_on_removal(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """Only a departing unit shuts down; before its last hook, only if three others serve."""
    if any(isinstance(step, ShutDown) for step in steps):
        serving = [host for host in state.planned if is_serving(state.redis.get(host))]
        if not state.is_leaving:
            yield "shutdown of a unit that stays"
        if not state.stopping and len(serving) < max(3, len(state.planned)):
            yield "shutdown before the last hook, although too few remaining units serve"
        if is_needed(state):
            yield "shutdown of a unit that may hold the only copy of the data"


def quorum_is_majority(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    """The quorum is a majority of the planned units."""
    for step in steps:
        if isinstance(step, SetQuorum) and step.quorum * 2 <= len(state.planned):
            yield f"both sides of a partition could reach the quorum: {step}"


def no_duplicate_steps(state: ClusterState, steps: tuple[Step, ...]) -> Iterator[str]:
    if len(set(steps)) != len(steps):
        yield "duplicate step"


RULES: tuple[Rule, ...] = (
    leader_only,
    no_forced_failover_from_live_primary,
    one_sentinel_reset_at_a_time,
    handover_is_possible,
    promotion_is_the_last_resort,
    promotion_restores_writing,
    empty_primary_only_at_bootstrap,
    no_start_on_uncommitted_state,
    shutdown_only_on_removal,
    quorum_is_majority,
    no_duplicate_steps,
)
