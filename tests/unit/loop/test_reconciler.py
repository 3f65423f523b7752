# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The reconcile loop: when a hook acts, waits, requeues or ends."""

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.state import ClientsView, ClusterState
from core.steps import (
    InstallAgent,
    PublishUnitData,
    SetAppData,
    SetQuorum,
    SetRedis,
    ShutDown,
    StartService,
    Step,
)
from core.triggers import Departure, Routine, Stop, Switchover, Trigger
from core.values import redis_interface
from core.values.pod import ContainerView, Mark
from core.values.redis_interface import Client
from errors import WorkloadError
from loop import reconciler
from loop.reconciler import Decision, LoopState, Outcome, next_decision
from tests.unit.support.plans import of_kind
from tests.unit.support.states import (
    H0,
    H1,
    H2,
    all_sentinels,
    at_rest,
    primary,
    replica,
    with_redis,
)

NOW_S = 1000.0
INITIAL = reconciler.begin(NOW_S)
RUNNING = replace(INITIAL, first=at_rest())
"""The loop state after the first pass."""
LATE_S = NOW_S + c.HOOK_BUDGET_S + 0.1
SETTINGS = {**at_rest().redis[H0].settings, "min-replicas-max-lag": "9"}
DRIFTED = with_redis(at_rest(), h0=replace(at_rest().redis[H0], settings=SETTINGS))
CORRECTION = SetRedis(H0, "min-replicas-max-lag", "2")
QUORUM_WRONG = all_sentinels(at_rest(), quorum=3)
OUT_OF_SYNC = replica(H0, link_up=False)


def leaving_primary(trigger: Trigger, **views: object) -> ClusterState:
    """Return the state of a departing primary with the given Redis views."""
    state = replace(at_rest(3, is_leader=False), planned=(H1, H2), leaving=frozenset({H0}))
    return with_redis(replace(state, trigger=trigger), **views)  # type: ignore[arg-type]


def assert_ends(decision: Decision, *reasons: str) -> None:
    assert (decision.outcome, decision.act, decision.reasons) == (Outcome.END, (), reasons)


def test_stable_state_ends_hook_without_requeue():
    assert_ends(next_decision(INITIAL, at_rest(), NOW_S))


def test_executed_steps_exclude_requeues():
    decision = next_decision(INITIAL, QUORUM_WRONG, NOW_S)
    assert decision.act == tuple(SetQuorum(h, 2) for h in (H0, H1, H2))
    assert decision.outcome is not Outcome.END


def test_repeated_plan_ends_hook_as_stuck():
    first = next_decision(INITIAL, DRIFTED, NOW_S)
    assert_ends(next_decision(first.loop, DRIFTED, NOW_S + 1), messages.WHY_STUCK)


def test_different_plan_counts_as_progress():
    first = next_decision(INITIAL, DRIFTED, NOW_S)
    other = replace(at_rest(), recorded_primary=H1)
    second = next_decision(first.loop, other, NOW_S + 1)
    assert second.act == (SetAppData(c.PRIMARY_KEY, H0),)
    assert next_decision(second.loop, DRIFTED, NOW_S + 2).outcome is not Outcome.END


def test_exhausted_time_budget_ends_hook_and_requeues():
    assert_ends(next_decision(RUNNING, DRIFTED, LATE_S), messages.WHY_OUT_OF_TIME)


def test_first_pass_runs_steps_even_if_time_budget_is_spent():
    assert next_decision(INITIAL, DRIFTED, LATE_S).act == (CORRECTION,)


def test_stable_state_does_not_requeue_when_time_budget_is_spent():
    assert next_decision(RUNNING, at_rest(), LATE_S).reasons == ()


def test_requeue_reasons_list_timeout_last():
    state = with_redis(at_rest(host=H1, is_leader=False), h1=OUT_OF_SYNC)
    early, late = next_decision(INITIAL, state, NOW_S), next_decision(RUNNING, state, LATE_S)
    assert early.reasons == ("Redis is not ready yet",)
    assert late.reasons == ("Redis is not ready yet",) + (messages.WHY_OUT_OF_TIME,)


# Departing units


@pytest.mark.parametrize("trigger", [Departure(H0), Stop()])
def test_departing_primary_keeps_polling_without_steps(trigger: Trigger):
    state = leaving_primary(trigger, h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    state = replace(state, redis={h: v for h, v in state.redis.items() if h == H0 or v})
    own = replace(state.redis[H0], settings={**state.redis[H0].settings, "replica-priority": "0"})
    decision = next_decision(INITIAL, with_redis(state, h0=replace(own, priority=0)), NOW_S)
    assert decision.outcome is not Outcome.END
    unfit = "redis-k8s/1 is not in sync yet, redis-k8s/2 is not in sync yet"
    assert decision.reasons == (messages.WHY_NOBODY_FIT.format(units=unfit),)


def test_departed_hook_ends_when_time_budget_is_spent():
    state = leaving_primary(Departure(H0), h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    assert next_decision(RUNNING, state, LATE_S).outcome is Outcome.END


def test_stop_hook_keeps_polling_more_slowly_after_time_budget():
    state = leaving_primary(Stop(), h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    decision = next_decision(RUNNING, state, LATE_S)
    assert decision.outcome is Outcome.OVERRUN and decision.act == ()
    assert decision.loop.pause_s == c.LEAVE_PAUSE_S
    assert decision.loop.deadline_s == LATE_S + c.HOOK_BUDGET_S


def test_shutdown_gets_fresh_time_budget():
    needed = next_decision(INITIAL, leaving_primary(Stop(), h1=OUT_OF_SYNC), NOW_S)
    assert needed.loop.was_needed
    state = leaving_primary(Stop(), h0=replica(H1), h1=primary())
    replaced = all_sentinels(state, primary_host=H1)
    decision = next_decision(needed.loop, replaced, LATE_S)
    assert decision.outcome is not Outcome.END
    assert decision.act[-1] == ShutDown()


def test_timeout_counts_from_last_time_handover_was_possible():
    silent = leaving_primary(Stop(), h1=None, h2=None)
    loop = LoopState(deadline_s=NOW_S + 9000, handover_possible_s=NOW_S)
    assert next_decision(loop, silent, NOW_S + 100).state.stalled_departure_s == 100
    hopeful = leaving_primary(Stop(), h1=OUT_OF_SYNC, h2=None)
    after = next_decision(loop, hopeful, NOW_S + 100)
    assert after.state.stalled_departure_s == 0
    assert next_decision(after.loop, silent, NOW_S + 130).state.stalled_departure_s == 30


# Switchover


def moved_to(host: str, state: ClusterState) -> ClusterState:
    views = {
        f"h{n}": primary() if h == host else replica(host) for n, h in enumerate(state.planned)
    }
    return all_sentinels(with_redis(state, **views), primary_host=host)


@pytest.mark.parametrize("target", [H2, None])
def test_switchover_completes_when_majority_reports_new_primary(target: str | None):
    ordered = replace(at_rest(), trigger=Switchover(target))
    begun = next_decision(INITIAL, ordered, NOW_S)
    assert begun.act and begun.state.ordered
    done = next_decision(begun.loop, moved_to(H2, ordered), NOW_S + 1)
    assert done.state.trigger == Routine()


def test_switchover_is_incomplete_if_wrong_unit_is_promoted():
    ordered = replace(at_rest(), trigger=Switchover(H1))
    begun = next_decision(INITIAL, ordered, NOW_S)
    assert next_decision(begun.loop, moved_to(H2, ordered), NOW_S + 1).state.ordered


def test_switchover_waits_for_running_failover():
    ordered = replace(at_rest(), trigger=Switchover(H2))
    in_progress = all_sentinels(moved_to(H2, ordered), failing_over=True)
    loop = replace(INITIAL, first=ordered)
    decision = next_decision(loop, in_progress, NOW_S)
    assert "a failover is in progress" in decision.reasons
    assert next_decision(decision.loop, in_progress, NOW_S + 1).outcome is not Outcome.END


def with_stale_client(host: str, **changes: object) -> ClusterState:
    """Return a state in which a client still has the old primary's address."""
    client = Client(
        1,
        "shop",
        supports_secrets={"shop/0": False},
        unit_data={
            redis_interface.HOST: H1,
            redis_interface.SUPPORTS_SECRETS: redis_interface.PROTOCOL_VERSION,
        },
    )
    base = at_rest(host=host, is_leader=False)
    return replace(base, clients=ClientsView((client,)), queried_all=True, **changes)  # type: ignore[arg-type]


def test_hook_ends_after_publishing_new_primary():
    """Clients see the new address only when the hook ends.

    Another reconcile pass would delay that, because its queries to the lost unit must time out.
    """
    state = with_redis(with_stale_client(H0), h1=None)
    decision = next_decision(INITIAL, state, NOW_S)
    published = of_kind(decision.act, PublishUnitData)
    assert any(dict(each.values)["hostname"] == H0 for each in published)
    assert (decision.outcome, decision.reasons[-1]) == (
        Outcome.END_AFTER_STEPS,
        messages.WHY_OUT_OF_TIME,
    )
    driver = FakeDriver(state)
    run(driver)
    assert driver.calls == [decision.act]


@pytest.mark.parametrize("state", [at_rest(), with_stale_client(H0)], ids=["idle", "client-waits"])
def test_hook_that_installs_agent_starts_redis_even_if_time_budget_is_spent(state: ClusterState):
    state = with_redis(state, h0=None)
    new = state.with_pod(redis=ContainerView(ready=True, lacks_agent=True))
    first = next_decision(INITIAL, new, LATE_S)
    assert (first.outcome, first.act[0]) == (Outcome.CONTINUE, InstallAgent(c.REDIS))
    installed = state.with_pod(redis=ContainerView(ready=True))
    assert StartService(c.REDIS, c.REDIS) in next_decision(first.loop, installed, LATE_S).act
    # An installation that keeps failing does not hold the hook.
    assert next_decision(first.loop, new, LATE_S).outcome is Outcome.END


def test_hook_that_marks_volume_starts_redis_even_if_time_budget_is_spent():
    stopped = ContainerView(ready=True)
    marked = with_redis(at_rest(), h0=None).with_pod(redis=stopped, sentinel=stopped)
    unmarked = marked.with_volume(mark=Mark.OTHER, has_sentinel_conf=False)
    first = next_decision(INITIAL, unmarked, LATE_S)
    assert StartService(c.REDIS, c.REDIS) not in first.act
    assert StartService(c.REDIS, c.REDIS) in next_decision(first.loop, marked, LATE_S).act


@pytest.mark.parametrize("trigger", [Stop(), Routine()])
def test_hook_continues_if_all_units_respond_or_pod_is_stopping(trigger: Trigger):
    state = with_stale_client(H0, trigger=trigger)
    lost = with_redis(state, h1=None)
    assert (
        next_decision(INITIAL, state if trigger == Routine() else lost, NOW_S).outcome
        is not Outcome.END_AFTER_STEPS
    )


# Running the loop


class FakeDriver:
    """A fake driver that replays states and records its calls."""

    def __init__(self, *states: ClusterState, continues: bool = True):
        self._states = list(states)
        self._continues = continues
        self.calls: list[object] = []

    def now_s(self) -> float:
        return NOW_S

    def collect(self, trigger: Trigger) -> ClusterState:
        return self._states.pop(0)

    def apply(self, steps: tuple[Step, ...], state: ClusterState) -> bool:
        self.calls.append(steps)
        return self._continues

    def overrun(self, reasons: tuple[str, ...]) -> None:
        self.calls.append("overrun")

    def pause(self, seconds: float) -> None:
        self.calls.append(seconds)


def run(driver: FakeDriver) -> Decision:
    return reconciler.run(driver, Routine())


def test_loop_repeats_until_no_steps_remain():
    driver = FakeDriver(DRIFTED, at_rest())
    assert run(driver).outcome is Outcome.END
    assert driver.calls == [(CORRECTION,)]


def test_loop_pauses_while_waiting():
    waits = with_redis(QUORUM_WRONG, h1=OUT_OF_SYNC, h0=replace(primary(), connected_replicas=0))
    driver = FakeDriver(waits, at_rest())
    run(driver)
    assert driver.calls[-1] == c.PASS_PAUSE_S


def test_loop_ends_after_shutdown():
    driver = FakeDriver(QUORUM_WRONG, continues=False)
    assert run(driver).outcome is not Outcome.END
    assert len(driver.calls) == 1


def test_failed_step_does_not_skip_later_steps():
    taken, failed = [], []

    def take(step: Step) -> None:
        taken.append(step)
        if step == SetQuorum(H0, 2):
            raise WorkloadError("no answer")

    steps = [SetQuorum(H0, 2), SetQuorum(H1, 2)]
    reconciler.execute_all(steps, take, lambda step, error: failed.append((step, str(error))))
    assert taken == steps
    assert failed == [(SetQuorum(H0, 2), "no answer")]


def test_only_an_active_follower_ignores_its_peers():
    state = at_rest(host=H1, is_leader=False)
    assert not reconciler.depends_on_peers(state)
    for other in (
        replace(state, is_leader=True),
        all_sentinels(state, has_majority=False),
        replace(state, backups=replace(state.backups, restoring=frozenset({H2}))),
    ):
        assert reconciler.depends_on_peers(other)
