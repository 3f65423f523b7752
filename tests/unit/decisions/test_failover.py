# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Another primary in the place of one that is gone, and by order."""

from __future__ import annotations

from dataclasses import replace

import pytest

import messages
from core.options import Config
from core.state import ClusterState
from core.steps import AllowPromotion, ForceFailover, Handover, SetQuorum
from core.triggers import Departure, Switchover
from decisions.failover import REVIVE_AFTER_MS
from errors import ErrorKind
from tests.unit.support import reference
from tests.unit.support.plans import acting_steps, leaving, low, reasons
from tests.unit.support.states import (
    H0,
    H1,
    H2,
    H3,
    H4,
    all_sentinels,
    at_rest,
    primary,
    replica,
    with_redis,
    with_sentinels,
)

# Revival after all were down


def all_were_down(down_ms: int, priority: int = 0) -> ClusterState:
    """Return a world whose primary did not come back, its replicas never in sync since."""
    state = with_redis(at_rest(host=H1), h0=None)
    views = {
        h: replica(H0, link_up=False, priority=priority, settings=low(priority)) for h in (H1, H2)
    }
    state = replace(state, redis=views, data_times={H1: 10.0, H2: 20.0})
    return all_sentinels(with_sentinels(state, h0=None), primary_down_ms=down_ms)


def test_the_old_primary_is_waited_for_first():
    state = all_were_down(REVIVE_AFTER_MS - 1)
    assert "waiting for the primary to come back, since no replica was in sync" in reasons(state)
    assert acting_steps(state) == ()


def test_then_the_newest_data_goes_on():
    assert acting_steps(all_were_down(REVIVE_AFTER_MS)) == (AllowPromotion(H2),)


def test_of_equally_new_data_that_of_the_first_unit_goes_on():
    state = replace(all_were_down(REVIVE_AFTER_MS), data_times={H1: 10.0, H2: 10.0})
    assert acting_steps(state) == (AllowPromotion(H1),)


def test_without_persistence_the_one_with_most_in_its_memory_goes_on():
    """Whatever their volumes had before."""
    state = replace(all_were_down(REVIVE_AFTER_MS), config=Config(persistence="none"))
    old = replica(H0, link_up=False, priority=0, settings=low(0), has_keys=True)
    assert acting_steps(with_redis(state, h1=old)) == (AllowPromotion(H1),)


def test_an_empty_unit_is_never_freed():
    state = replace(all_were_down(REVIVE_AFTER_MS), data_times={})
    assert acting_steps(state) == ()
    # They followed the primary to its end, or began anew; there is nothing in them.
    assert acting_steps(ran_on(state, h1=("a", 0), h2=("a", 0), has_keys=False)) == ()


def test_nobody_is_freed_before_each_has_loaded_what_it_has():
    """Where much data would be copied anyway the guarded start leaves that at first."""
    unread = replica(H0, link_up=False, priority=0, settings=low(0), has_log=False)
    for each in ("h1", "h2"):
        state = with_redis(all_were_down(REVIVE_AFTER_MS), **{each: unread})
        assert acting_steps(state) == ()
        assert reasons(state)
    loads = with_redis(all_were_down(REVIVE_AFTER_MS), h2=None)
    assert acting_steps(loads) == (AllowPromotion(H1),)
    assert acting_steps(replace(loads, redis_refusals={H2: ErrorKind.LOADING})) == ()


def ran_on(state: ClusterState, has_keys: bool = True, **streams: tuple[str, int]) -> ClusterState:
    """Return the world with replicas that are so far in a stream of a primary that is gone."""
    views = {
        h: replica(
            H0,
            link_up=False,
            priority=0,
            settings=low(0),
            has_keys=has_keys,
            history=history,
            offset_bytes=offset,
        )
        for h, (history, offset) in streams.items()
    }
    return with_redis(state, **views)


@pytest.mark.parametrize("times", [{}, {H2: 20.0}])
def test_of_those_that_never_restarted_the_one_that_is_furthest_goes_on(times):
    """What was on a volume when its Redis started says nothing of what that has copied since."""
    state = replace(all_were_down(REVIVE_AFTER_MS), data_times=times)
    freed = acting_steps(ran_on(state, h1=("a", 101), h2=("a", 100)))
    assert freed == (AllowPromotion(H1),)


def test_offsets_of_different_streams_are_not_compared():
    """One that has not copied the last primary may count further, and lacks what that took."""
    state = all_were_down(REVIVE_AFTER_MS)
    freed = (AllowPromotion(H2),)
    assert acting_steps(ran_on(state, h1=("a", 101), h2=("b", 1))) == freed
    silent = ran_on(replace(state, data_times={}), h1=("a", 101))
    assert acting_steps(with_redis(silent, h2=None)) == ()


def test_who_was_freed_takes_over():
    state = all_were_down(REVIVE_AFTER_MS)
    freed = replica(H0, link_up=False, priority=100)
    assert acting_steps(with_redis(state, h2=freed)) == (ForceFailover(H2),)


def test_a_unit_that_is_alone_may_be_the_one_that_is_cut_off():
    state = all_were_down(REVIVE_AFTER_MS)
    for changes in ({"has_majority": False}, {"primary_down_ms": 0}):
        assert acting_steps(all_sentinels(state, **changes)) == ()


# Replacing a primary that is not to stay, by the leader


def test_the_leader_lets_a_leaving_primary_hand_over_by_itself():
    state = leaving(at_rest(4, host=H1), H0)
    assert not any(isinstance(s, Handover) for s in acting_steps(state))
    assert "redis-k8s/0 is being removed and runs its own switchover" in reasons(state)


def test_told_of_its_departure_the_leader_hands_over():
    state = replace(leaving(at_rest(4, host=H1), H0), trigger=Departure(H0))
    assert Handover(H0, H1) in acting_steps(state)


def gone(state: ClusterState, *hosts: str) -> ClusterState:
    """Return the world in which units are gone without a word; the primary was among them."""
    state = replace(
        state,
        planned=tuple(h for h in state.planned if h not in hosts),
        redis={h: v for h, v in state.redis.items() if h not in hosts},
        sentinels={h: v for h, v in state.sentinels.items() if h not in hosts},
    )
    return all_sentinels(state, primary_down_ms=6000, has_majority=False)


def test_a_primary_that_is_gone_for_good_is_replaced_by_the_best_replica():
    state = gone(at_rest(5, host=H3), H0, H1, H2)
    assert acting_steps(with_redis(state, h4=replica(H0, offset_bytes=101)))[-1] == ForceFailover(
        H4
    )
    assert acting_steps(state)[-1] == ForceFailover(H3)


@pytest.mark.parametrize("leaves", [False, True])
def test_two_that_follow_each_other_are_untied_in_favour_of_the_target(leaves: bool):
    """The target of a handover died before a Sentinel had seen its promotion."""
    state = leaving(at_rest(2, host=H1), H0) if leaves else at_rest(2, host=H1)
    state = all_sentinels(state, primary_down_ms=2000)
    tied = with_redis(
        state,
        h0=replica(H1, link_up=False, has_keys=True),
        h1=replica(H0, link_up=False, priority=0, has_keys=True),
    )
    assert AllowPromotion(H1) in acting_steps(tied)
    freed = with_redis(tied, h1=replica(H0, link_up=False, priority=100, has_keys=True))
    assert ForceFailover(H1) in acting_steps(freed)
    for other in (
        all_sentinels(freed, failing_over=True),
        # It came back empty.
        with_redis(freed, h1=replica(H0, link_up=False)),
        with_redis(freed, h1=primary()),
        with_redis(freed, h1=None),
    ):
        assert ForceFailover(H1) not in acting_steps(other)


def test_data_that_is_on_its_way_out_is_waited_for_before_older_data_go_on():
    state = replace(gone(at_rest(2, host=H1), H0), data_times={H1: 10.0})
    state = with_redis(state, h1=replica(H0, link_up=False, priority=0))
    freed = AllowPromotion(H1)
    assert freed in acting_steps(state)
    # The unit of the old primary is there yet; only its pod is not.
    leaves = replace(state, leaving=frozenset({H0}))
    assert freed not in acting_steps(leaves)
    assert messages.WHY_NO_OTHER in reasons(leaves)
    assert freed in acting_steps(all_sentinels(leaves, primary_down_ms=REVIVE_AFTER_MS))


def test_the_last_unit_that_took_over_unheard_is_named_by_its_sentinel():
    state = with_redis(gone(at_rest(2, host=H1), H0), h1=primary())
    assert acting_steps(state)[-1] == ForceFailover(H1)
    awake = with_sentinels(state, h1=replace(state.sentinels[H1], primary_down_ms=0))
    assert not any(isinstance(s, ForceFailover) for s in acting_steps(awake))


def test_nobody_is_forced_whose_sentinel_has_lost_its_state():
    state = gone(at_rest(5, host=H3), H0, H1, H2)
    blank = replace(state.sentinels[H3], config_epoch=0)
    assert acting_steps(with_sentinels(state, h3=blank))[-1] == ForceFailover(H4)


def test_the_quorum_is_lowered_before():
    steps = acting_steps(gone(at_rest(5, host=H3), H0, H1, H2))
    assert steps.index(SetQuorum(H3, 2)) < steps.index(ForceFailover(H3))


def test_nothing_is_forced_before_every_sentinel_that_stays_thinks_it_down():
    state = gone(at_rest(5, host=H3), H0, H1, H2)
    awake = with_sentinels(state, h4=replace(state.sentinels[H4], primary_down_ms=0))
    assert (
        "some Sentinels have not noticed yet that the primary is down: redis-k8s/4"
    ) in reasons(awake)
    assert not any(isinstance(s, ForceFailover) for s in acting_steps(awake))
    assert not any(
        isinstance(s, ForceFailover) for s in acting_steps(with_sentinels(state, h4=None))
    )


def test_nobody_who_is_not_eligible_is_forced():
    state = gone(at_rest(5, host=H3), H0, H1, H2)
    unfit = replica(H0, link_up=False, priority=0, settings=low(0))
    state = with_redis(state, h3=unfit, h4=unfit)
    state = replace(state, data_times={H3: 5.0, H4: 4.0})
    assert not any(isinstance(s, ForceFailover) for s in acting_steps(state))
    assert AllowPromotion(H3) in acting_steps(state)


def test_nobody_is_freed_before_every_unit_has_said_what_it_has():
    state = gone(at_rest(5, host=H3), H0, H1, H2)
    unfit = replica(H0, link_up=False, priority=0, settings=low(0))
    state = replace(with_redis(state, h3=unfit, h4=None), data_times={H3: 5.0})
    text = "waiting for all units to report their data: no answer from redis-k8s/4"
    assert text in reasons(state)
    assert AllowPromotion(H3) not in acting_steps(state)


def test_an_old_primary_that_follows_already_needs_no_handover():
    state = leaving(at_rest(4, host=H1), H0)
    state = with_redis(state, h0=replica(H1), h1=primary())
    assert not any(isinstance(s, ForceFailover | Handover) for s in acting_steps(state))
    assert any("do not report the new primary" in reason for reason in reasons(state))


# Switchover


def test_a_switchover_makes_the_unit_primary_that_was_asked_for():
    assert acting_steps(replace(at_rest(), trigger=Switchover(H2))) == (Handover(H0, H2),)


def test_a_switchover_to_whichever_takes_the_first_that_is_fit():
    assert acting_steps(replace(at_rest(), trigger=Switchover(None))) == (Handover(H0, H1),)


def test_a_switchover_to_a_unit_that_is_not_in_sync_waits():
    state = replace(at_rest(), trigger=Switchover(H2))
    state = with_redis(state, h2=replica(H0, link_up=False))
    assert acting_steps(state) == ()
    assert reasons(state) == [
        messages.WHY_NOBODY_FIT.format(units="redis-k8s/2 is not in sync yet")
    ]


@pytest.mark.parametrize(
    ("changed", "unfit"),
    [
        ({"h2": None}, "redis-k8s/2 does not answer"),
        ({"h2": primary()}, "redis-k8s/2 is a primary itself"),
        ({"h2": replica(H1)}, "redis-k8s/2 replicates from redis-k8s/1"),
        ({"h2": replica(H0, link_up=False)}, "redis-k8s/2 is not in sync yet"),
        (
            {"h2": replica(H0, rewrites_log=True, priority=0)},
            "redis-k8s/2 has not written all data to its append-only file yet",
        ),
    ],
)
def test_why_a_unit_cannot_take_over_is_told(changed, unfit):
    state = with_redis(replace(at_rest(), trigger=Switchover(H2)), **changed)
    assert messages.WHY_NOBODY_FIT.format(units=unfit) in reasons(state)
    assert reference.has("reason", unfit)


def test_why_a_unit_that_starts_cannot_take_over_is_told():
    state = with_redis(replace(at_rest(), trigger=Switchover(H2)), h2=None)
    loads = replace(state, redis_refusals={H2: ErrorKind.LOADING})
    assert messages.WHY_NOBODY_FIT.format(units="redis-k8s/2 is loading its data") in reasons(
        loads
    )


@pytest.mark.parametrize(
    ("view", "unfit"),
    [
        (None, "Sentinel of redis-k8s/2 does not answer"),
        (
            replace(at_rest().sentinels[H2], config_epoch=0),
            "Sentinel of redis-k8s/2 has not seen the last failover yet",
        ),
    ],
)
def test_what_sentinel_lacks_to_have_its_unit_take_over_is_told(view, unfit):
    state = with_sentinels(replace(at_rest(), trigger=Switchover(H2)), h2=view)
    assert messages.WHY_NOBODY_FIT.format(units=unfit) in reasons(state)
    assert reference.has("reason", unfit)


def test_where_nobody_else_stays_that_is_told():
    state = replace(at_rest(1), trigger=Switchover(None))
    assert reasons(state) == [messages.WHY_NOBODY_FIT.format(units=messages.UNFIT_NOBODY)]


def test_a_switchover_to_the_primary_is_done():
    assert acting_steps(replace(at_rest(), trigger=Switchover(H0))) == ()


def test_a_switchover_is_the_leaders():
    state = replace(at_rest(host=H1, is_leader=False), trigger=Switchover(H1))
    assert acting_steps(state) == ()
