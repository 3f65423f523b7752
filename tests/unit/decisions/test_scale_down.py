# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a unit that leaves plans: the handover, and when it may go."""

from __future__ import annotations

from dataclasses import replace

import pytest

import messages
from core.nodes import RedisView
from core.pod import ContainerView
from core.state import ClusterState
from core.steps import Handover, Requeue, ShutDown, StartService
from core.triggers import Routine, Stop
from decisions.failover import LEAVE_PATIENCE_S, may_yet_hand_over
from decisions.plan import next_steps
from errors import ErrorKind
from tests.unit.support.plans import READY, RUNNING_REDIS, acting_steps, leaving, reasons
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


def test_a_primary_that_leaves_hands_over_to_the_first_that_is_fit():
    assert Handover(H0, H1) in acting_steps(leaving(at_rest(4, is_leader=False), H0))


def test_a_unit_does_not_retire_while_its_sentinel_fails_over():
    state = replace(leaving(at_rest(4, is_leader=False), H0), trigger=Stop())
    state = with_redis(state, h0=replica(H1), h1=primary())
    busy = replace(state.sentinels[H0], failing_over=True)
    assert ShutDown() not in acting_steps(with_sentinels(state, h0=busy))
    assert ShutDown() in acting_steps(state)


def test_it_waits_while_another_hands_over():
    state = leaving(at_rest(4, is_leader=False), H0)
    claimed = with_redis(state, h0=primary(handover_claims=1))
    assert "another unit is running a switchover" in reasons(claimed)
    assert not any(isinstance(s, Handover) for s in acting_steps(claimed))


def test_a_target_whose_sentinel_has_lost_its_state_is_passed_over():
    """The others take back what it does, with all that was written meanwhile."""
    state = leaving(at_rest(4, is_leader=False), H0)
    blank = replace(state.sentinels[H1], config_epoch=0)
    assert Handover(H0, H2) in acting_steps(with_sentinels(state, h1=blank))


def test_a_target_is_passed_over_until_its_log_has_all():
    """Killed before, it would come back with what was in its log before it copied."""
    state = leaving(at_rest(4, is_leader=False), H0)
    assert Handover(H0, H2) in acting_steps(
        with_redis(state, h1=replica(H0, rewrites_log=True, priority=0))
    )


@pytest.mark.parametrize(
    "unfit",
    [
        None,
        replica(H0, link_up=False),
        replica(H4),
        primary(),
    ],
    ids=["silent", "not in sync", "follows another", "primary"],
)
def test_only_a_replica_in_sync_takes_over(unfit):
    state = with_redis(leaving(at_rest(4, is_leader=False), H0), h1=unfit)
    assert Handover(H0, H2) in acting_steps(state)


def test_a_replica_without_a_sentinel_does_not_take_over():
    state = with_sentinels(leaving(at_rest(4, is_leader=False), H0), h1=None)
    assert Handover(H0, H2) in acting_steps(state)


def test_with_nobody_in_sync_it_waits():
    state = leaving(at_rest(3, is_leader=False), H0)
    down = replica(H0, link_up=False)
    state = with_redis(state, h1=down, h2=down)
    assert reasons(state) == [
        messages.WHY_NOBODY_FIT.format(
            units="redis-k8s/1 is not in sync yet, redis-k8s/2 is not in sync yet"
        )
    ]


def test_a_handover_waits_for_a_failover_to_end():
    state = all_sentinels(leaving(at_rest(3, is_leader=False), H0), failing_over=True)
    assert "a failover is in progress" in reasons(state)
    assert not any(isinstance(s, Handover) for s in acting_steps(state))


def test_the_target_is_never_among_those_that_leave():
    assert Handover(H0, H3) in acting_steps(leaving(at_rest(5, is_leader=False), H0, H1, H2))


def test_a_unit_retires_in_its_stop_hook_only():
    state = leaving(at_rest(4, host=H3, is_leader=False), H3)
    assert ShutDown() not in acting_steps(state)
    assert acting_steps(replace(state, trigger=Stop()))[-1] == ShutDown()


def test_a_unit_that_has_retired_is_done():
    state = leaving(at_rest(4, host=H3, is_leader=False), H3)
    ended = replace(RUNNING_REDIS, running=frozenset())
    state = replace(state, trigger=Stop()).with_pod(redis=ended, sentinel=ended)
    assert acting_steps(with_redis(with_sentinels(state, h3=None), h3=None)) == ()


OUT_OF_SYNC = replica(H0, link_up=False)


def stays_behind(units: int = 3, **views: RedisView | None) -> ClusterState:
    """Return the world in the stop hook of H0, which leaves as primary, with others' views."""
    state = leaving(at_rest(units, is_leader=False), H0)
    return replace(with_redis(state, **views), trigger=Stop())


@pytest.mark.parametrize("silent", [False, True])
def test_a_primary_does_not_retire_before_a_unit_that_stays_has_its_data(silent):
    state = stays_behind(h1=OUT_OF_SYNC, h2=None if silent else OUT_OF_SYNC)
    assert ShutDown() not in acting_steps(state)
    unfit = "does not answer" if silent else "is not in sync yet"
    assert messages.WHY_NOBODY_FIT.format(
        units=f"redis-k8s/1 is not in sync yet, redis-k8s/2 {unfit}"
    ) in reasons(state)
    assert Handover(H0, H1) in acting_steps(with_redis(state, h1=replica(H0)))


def test_it_waits_where_no_sentinel_that_stays_answers():
    state = with_sentinels(stays_behind(2, h1=None), h1=None)
    assert state.agreed_primary is None
    assert ShutDown() not in acting_steps(state)


def test_it_does_not_retire_in_the_turn_of_a_handover():
    assert ShutDown() not in acting_steps(stays_behind())


def test_it_retires_when_another_has_taken_over():
    state = stays_behind(h0=replica(H1), h1=primary())
    assert ShutDown() in acting_steps(all_sentinels(state, primary_host=H1))
    # It has not noticed yet that it was replaced.
    unaware = all_sentinels(stays_behind(h1=primary()), primary_host=H1)
    assert ShutDown() in acting_steps(unaware)


@pytest.mark.parametrize("h1", [None, primary()], ids=["silent", "primary"])
def test_it_does_not_believe_one_that_has_been_down_since_before_the_last_failover(
    h1: RedisView | None,
):
    state = all_sentinels(stays_behind(2, h1=h1), config_epoch=6)
    stale = replace(state.sentinels[H1], primary_host=H1, config_epoch=5)
    assert ShutDown() not in acting_steps(with_sentinels(state, h1=stale))
    # Where the latest is named and gives no answer, there is nobody yet to leave it to.
    informed = with_sentinels(state, h1=replace(stale, config_epoch=6))
    assert (ShutDown() in acting_steps(informed)) is (h1 is not None)


def test_a_replica_does_not_retire_while_the_primary_that_stays_is_down():
    state = replace(leaving(at_rest(3, host=H1, is_leader=False), H1), trigger=Stop())
    assert ShutDown() in acting_steps(state)
    orphaned = with_redis(state, h0=None)
    assert ShutDown() not in acting_steps(orphaned)
    assert "no remaining unit is the primary yet" in reasons(orphaned)
    assert ShutDown() in acting_steps(with_redis(orphaned, h2=primary()))
    # It came back as a replica: its Sentinel has not heard yet that it was made primary.
    assert ShutDown() not in acting_steps(with_redis(orphaned, h0=replica(H1, link_up=False)))
    assert ShutDown() not in acting_steps(
        replace(orphaned, redis_refusals={H0: ErrorKind.LOADING})
    )
    refused = replace(orphaned, redis_refusals={H0: ErrorKind.LOGIN})
    assert ShutDown() in acting_steps(refused)
    # It waits in its last hook only.
    assert not any(
        isinstance(s, Requeue) for s in next_steps(replace(orphaned, trigger=Routine()))
    )


def test_a_replica_does_not_wait_for_a_primary_that_leaves_as_well():
    both = replace(leaving(at_rest(3, host=H1, is_leader=False), H0, H1), trigger=Stop())
    assert ShutDown() in acting_steps(both)


@pytest.mark.parametrize("recorded", [H0, H1])
def test_it_waits_for_its_own_redis_as_long_as_nobody_else_is_primary(recorded: str):
    state = stays_behind(h0=None, h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    # Where the leader has been down the record may name one from before.
    state = replace(state, recorded_primary=recorded, initialised=True)
    silent = with_sentinels(state, h1=None, h2=None)
    for each in (state, silent):
        assert ShutDown() not in acting_steps(each)
    assert ShutDown() in acting_steps(
        all_sentinels(with_redis(state, h1=primary()), primary_host=H1)
    )


def test_one_whose_pod_was_killed_starts_its_redis_again_to_hand_over():
    state = stays_behind(h0=None, h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    state = state.with_pod(redis=READY)
    assert StartService("redis", "redis") in acting_steps(state)
    replaced = all_sentinels(with_redis(state, h1=primary()), primary_host=H1)
    assert StartService("redis", "redis") not in acting_steps(replaced)


def test_a_hook_after_the_last_one_starts_nothing():
    state = replace(stays_behind(2, h0=None, h1=None), trigger=Routine())
    state = (
        with_sentinels(state, h0=None, h1=None)
        .with_pod(
            redis=replace(RUNNING_REDIS, running=frozenset()),
            sentinel=replace(state.pod.sentinel, running=frozenset()),
        )
        .with_volume(has_sentinel_conf=False)
    )
    assert next_steps(state) == ()
    # With the state of its Sentinel it has not retired: both are down for a moment.
    down = state.with_volume(has_sentinel_conf=True)
    assert StartService("redis", "redis") in acting_steps(down)
    # Of a pod that has just begun nothing is known yet.
    begun = state.with_pod(sentinel=ContainerView(), redis=ContainerView())
    assert next_steps(begun) != ()


def test_what_a_unit_that_leaves_waits_for():
    state = stays_behind(2, h1=OUT_OF_SYNC)
    loading = {H0: ErrorKind.LOADING, H1: ErrorKind.LOADING}
    assert may_yet_hand_over(state)
    assert may_yet_hand_over(replace(with_redis(state, h0=None, h1=None), redis_refusals=loading))
    for vain in (
        with_redis(state, h0=None),
        with_redis(state, h0=replica(H1)),
        with_redis(state, h1=None),
        with_sentinels(state, h1=None),
    ):
        assert not may_yet_hand_over(vain)


def test_its_patience_ends_when_it_waits_in_vain():
    state = with_sentinels(stays_behind(2, h1=None), h1=None)
    assert ShutDown() in acting_steps(replace(state, waited_in_vain_s=LEAVE_PATIENCE_S + 1))
    assert ShutDown() not in acting_steps(replace(state, waited_in_vain_s=LEAVE_PATIENCE_S - 1))
    # Its own Redis is waited for as long as the others wait for a primary.
    down = stays_behind(2, h0=None, h1=OUT_OF_SYNC)
    assert ShutDown() in acting_steps(replace(down, waited_in_vain_s=61))
    assert ShutDown() not in acting_steps(replace(down, waited_in_vain_s=59))


def test_a_pod_that_only_restarts_does_not_retire():
    state = replace(at_rest(host=H1, is_leader=False), trigger=Stop())
    assert acting_steps(state) == ()


def test_the_last_units_leave_without_a_handover():
    state = leaving(at_rest(1, is_leader=True), H0)
    assert not any(isinstance(s, Handover) for s in next_steps(state))
    assert ShutDown(keeps_state=True) in acting_steps(replace(state, trigger=Stop()))
