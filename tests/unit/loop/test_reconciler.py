# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The loop as a value: what follows from what was seen so far, the purpose and the time."""

from __future__ import annotations

from dataclasses import replace

import pytest

import constants as c
import messages
from core import redis_interface
from core.redis_interface import Client
from core.state import ClientsView, ClusterState
from core.steps import PublishUnitData, Requeue, SetAppData, SetQuorum, SetRedis, ShutDown, Step
from core.triggers import Departure, Routine, Stop, Switchover, Trigger
from errors import WorkloadError
from loop import reconciler
from loop.reconciler import Decision, LoopState, Outcome, next_decision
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
BEGUN = reconciler.begin(NOW_S)
GOING = replace(BEGUN, first=at_rest())
"""After the first look."""
LATE_S = NOW_S + c.HOOK_BUDGET_S + 0.1
SETTINGS = {**at_rest().redis[H0].settings, "min-replicas-max-lag": "9"}
WRONG = with_redis(at_rest(), h0=replace(at_rest().redis[H0], settings=SETTINGS))
RIGHT = SetRedis(H0, "min-replicas-max-lag", "2")
QUORUM_WRONG = all_sentinels(at_rest(), quorum=3)
OUT_OF_SYNC = replica(H0, link_up=False)


def leaving_primary(trigger: Trigger, **views: object) -> ClusterState:
    """Return what a leaving primary sees, whose replicas are as given."""
    state = replace(at_rest(3, is_leader=False), planned=(H1, H2), leaving=frozenset({H0}))
    return with_redis(replace(state, trigger=trigger), **views)  # type: ignore[arg-type]


def test_at_rest_a_hook_ends_and_asks_for_nothing():
    decision = next_decision(BEGUN, at_rest(), NOW_S)
    assert (decision.outcome, decision.act, decision.reasons) == (Outcome.END, (), ())


def test_what_can_be_done_is_done_without_the_reasons_among_it():
    decision = next_decision(BEGUN, QUORUM_WRONG, NOW_S)
    assert decision.act == tuple(SetQuorum(h, 2) for h in (H0, H1, H2))
    assert decision.outcome is not Outcome.END and not any(
        isinstance(s, Requeue) for s in decision.act
    )


def test_the_same_plan_twice_means_that_it_takes_no_effect():
    first = next_decision(BEGUN, WRONG, NOW_S)
    second = next_decision(first.loop, WRONG, NOW_S + 1)
    assert (second.outcome, second.act, second.reasons) == (Outcome.END, (), (messages.WHY_STUCK,))


def test_another_plan_in_between_is_progress():
    first = next_decision(BEGUN, WRONG, NOW_S)
    other = replace(at_rest(), recorded_primary=H1)
    second = next_decision(first.loop, other, NOW_S + 1)
    assert second.act == (SetAppData(c.PRIMARY_KEY, H0),)
    assert next_decision(second.loop, WRONG, NOW_S + 2).outcome is not Outcome.END


def test_after_its_budget_a_hook_ends_and_another_event_goes_on():
    decision = next_decision(GOING, WRONG, LATE_S)
    assert (decision.outcome, decision.act, decision.reasons) == (
        Outcome.END,
        (),
        (messages.WHY_OUT_OF_TIME,),
    )


def test_a_first_look_that_took_the_whole_budget_is_acted_on():
    assert next_decision(BEGUN, WRONG, LATE_S).act == (RIGHT,)


def test_after_its_budget_a_hook_with_nothing_left_asks_for_nothing():
    assert next_decision(GOING, at_rest(), LATE_S).reasons == ()


def test_what_is_waited_for_is_told_before_the_budget():
    state = with_redis(at_rest(host=H1, is_leader=False), h1=OUT_OF_SYNC)
    early, late = next_decision(BEGUN, state, NOW_S), next_decision(GOING, state, LATE_S)
    assert early.reasons == ("Redis is not ready yet",)
    assert late.reasons == ("Redis is not ready yet",) + (messages.WHY_OUT_OF_TIME,)


# A unit that leaves


@pytest.mark.parametrize("trigger", [Departure(H0), Stop()])
def test_a_leaving_primary_looks_again_though_it_can_do_nothing(trigger: Trigger):
    state = leaving_primary(trigger, h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    state = replace(state, redis={h: v for h, v in state.redis.items() if h == H0 or v})
    own = replace(state.redis[H0], settings={**state.redis[H0].settings, "replica-priority": "0"})
    decision = next_decision(BEGUN, with_redis(state, h0=replace(own, priority=0)), NOW_S)
    assert decision.outcome is not Outcome.END
    unfit = "redis-k8s/1 is not in sync yet, redis-k8s/2 is not in sync yet"
    assert decision.reasons == (messages.WHY_NOBODY_FIT.format(units=unfit),)


def test_in_an_earlier_hook_it_leaves_the_rest_to_the_last():
    state = leaving_primary(Departure(H0), h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    assert next_decision(GOING, state, LATE_S).outcome is Outcome.END


def test_its_last_hook_goes_on_past_the_budget_with_longer_pauses():
    state = leaving_primary(Stop(), h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    decision = next_decision(GOING, state, LATE_S)
    assert decision.outcome is Outcome.OVERRUN and decision.act == ()
    assert decision.loop.pause_s == c.LEAVE_PAUSE_S
    assert decision.loop.deadline_s == LATE_S + c.HOOK_BUDGET_S


def test_it_gets_a_budget_of_its_own_to_leave_in_good_order():
    needed = next_decision(BEGUN, leaving_primary(Stop(), h1=OUT_OF_SYNC), NOW_S)
    assert needed.loop.was_needed
    state = leaving_primary(Stop(), h0=replica(H1), h1=primary())
    replaced = all_sentinels(state, primary_host=H1)
    decision = next_decision(needed.loop, replaced, LATE_S)
    assert decision.outcome is not Outcome.END
    assert decision.act[-1] == ShutDown()


def test_hope_is_counted_from_the_last_look_that_gave_any():
    silent = leaving_primary(Stop(), h1=None, h2=None)
    loop = LoopState(deadline_s=NOW_S + 9000, handover_possible_s=NOW_S)
    assert next_decision(loop, silent, NOW_S + 100).state.waited_in_vain_s == 100
    hopeful = leaving_primary(Stop(), h1=OUT_OF_SYNC, h2=None)
    after = next_decision(loop, hopeful, NOW_S + 100)
    assert after.state.waited_in_vain_s == 0
    assert next_decision(after.loop, silent, NOW_S + 130).state.waited_in_vain_s == 30


# A switchover


def moved_to(host: str, state: ClusterState) -> ClusterState:
    views = {
        f"h{n}": primary() if h == host else replica(host) for n, h in enumerate(state.planned)
    }
    return all_sentinels(with_redis(state, **views), primary_host=host)


@pytest.mark.parametrize("target", [H2, None])
def test_an_order_is_done_once_the_majority_names_another(target: str | None):
    ordered = replace(at_rest(), trigger=Switchover(target))
    begun = next_decision(BEGUN, ordered, NOW_S)
    assert begun.act and begun.state.ordered
    done = next_decision(begun.loop, moved_to(H2, ordered), NOW_S + 1)
    assert done.state.trigger == Routine()


def test_an_order_for_one_unit_is_not_done_by_another():
    ordered = replace(at_rest(), trigger=Switchover(H1))
    begun = next_decision(BEGUN, ordered, NOW_S)
    assert next_decision(begun.loop, moved_to(H2, ordered), NOW_S + 1).state.ordered


def test_an_order_waits_for_a_failover_under_way():
    ordered = replace(at_rest(), trigger=Switchover(H2))
    under_way = all_sentinels(moved_to(H2, ordered), failing_over=True)
    loop = replace(BEGUN, first=ordered)
    decision = next_decision(loop, under_way, NOW_S)
    assert "a failover is in progress" in decision.reasons
    assert next_decision(decision.loop, under_way, NOW_S + 1).outcome is not Outcome.END


def told(host: str, **changes: object) -> ClusterState:
    """Return a world in which an application has to hear that the primary is H0."""
    client = Client(
        1,
        "shop",
        can={"shop/0": False},
        unit_data={redis_interface.HOST: H1, redis_interface.CAN: redis_interface.FORM},
    )
    base = at_rest(host=host, is_leader=False)
    return replace(base, clients=ClientsView((client,)), asked_all=True, **changes)  # type: ignore[arg-type]


def test_a_hook_that_tells_who_is_primary_after_a_loss_ends_with_that():
    """Juju tells nobody before, and each further look would wait for the unit that is lost."""
    state = with_redis(told(H0), h1=None)
    decision = next_decision(BEGUN, state, NOW_S)
    assert any(
        dict(each.values)["hostname"] == H0
        for each in decision.act
        if isinstance(each, PublishUnitData)
    )
    assert (decision.outcome, decision.reasons[-1]) == (
        Outcome.END_AFTER_STEPS,
        messages.WHY_OUT_OF_TIME,
    )
    driver = Recorder(state)
    run(driver)
    assert driver.calls == [decision.act]


@pytest.mark.parametrize("trigger", [Stop(), Routine()])
def test_where_a_look_costs_nothing_or_no_hook_follows_it_goes_on(trigger: Trigger):
    state = told(H0, trigger=trigger)
    lost = with_redis(state, h1=None)
    assert (
        next_decision(BEGUN, state if trigger == Routine() else lost, NOW_S).outcome
        is not Outcome.END_AFTER_STEPS
    )


# The loop that obeys


class Recorder:
    """Hands that show the loop one world after the other, and note what it asks for."""

    def __init__(self, *states: ClusterState, goes_on: bool = True):
        self._worlds = list(states)
        self._goes_on = goes_on
        self.calls: list[object] = []

    def now_s(self) -> float:
        return NOW_S

    def collect(self, trigger: Trigger) -> ClusterState:
        return self._worlds.pop(0)

    def apply(self, steps: tuple[Step, ...], state: ClusterState) -> bool:
        self.calls.append(steps)
        return self._goes_on

    def overrun(self, reasons: tuple[str, ...]) -> None:
        self.calls.append("overrun")

    def pause(self, seconds: float) -> None:
        self.calls.append(seconds)


def run(driver: Recorder) -> Decision:
    return reconciler.run(driver, Routine())


def test_the_loop_acts_and_looks_again_until_nothing_is_left():
    driver = Recorder(WRONG, at_rest())
    assert run(driver).outcome is Outcome.END
    assert driver.calls == [(RIGHT,)]


def test_it_pauses_only_where_something_is_waited_for():
    waits = with_redis(QUORUM_WRONG, h1=OUT_OF_SYNC, h0=replace(primary(), connected_replicas=0))
    driver = Recorder(waits, at_rest())
    run(driver)
    assert driver.calls[-1] == c.PASS_PAUSE_S


def test_nothing_comes_after_what_ends_the_unit():
    driver = Recorder(QUORUM_WRONG, goes_on=False)
    assert run(driver).outcome is not Outcome.END
    assert len(driver.calls) == 1


def test_a_step_that_fails_leaves_the_later_ones_their_chance():
    taken, failed = [], []

    def take(step: Step) -> None:
        taken.append(step)
        if step == SetQuorum(H0, 2):
            raise WorkloadError("no answer")

    steps = [SetQuorum(H0, 2), SetQuorum(H1, 2)]
    reconciler.execute_all(steps, take, lambda step, error: failed.append((step, str(error))))
    assert taken == steps
    assert failed == [(SetQuorum(H0, 2), "no answer")]
