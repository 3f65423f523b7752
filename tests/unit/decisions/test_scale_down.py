# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A departing unit's handover and shutdown."""

import pytest
from msgspec.structs import replace

import messages
from core.state import ClusterState
from core.steps import Handover, Requeue, ShutDown, StartService
from core.triggers import Routine, Stop
from core.values.failover_quorum import Activation, QuorumReport, QuorumView
from core.values.nodes import RedisView
from core.values.pod import ContainerView
from decisions.cluster.failover import DEPARTURE_TIMEOUT_S, may_yet_hand_over
from decisions.plan import next_steps
from errors import ErrorKind
from tests.unit.support.plans import READY, RUNNING_REDIS, acting_steps, leaving, of_kind, reasons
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

DEPARTING = leaving(at_rest(4, is_leader=False), H0)


def test_departing_primary_hands_over_to_any_candidate():
    assert Handover(H0, (H1, H2, H3)) in acting_steps(DEPARTING)


def test_shutdown_waits_for_local_sentinel_failover():
    state = replace(DEPARTING, trigger=Stop())
    state = with_redis(state, h0=replica(H1), h1=primary())
    busy = replace(state.sentinels[H0], failing_over=True)
    assert ShutDown() not in acting_steps(with_sentinels(state, h0=busy))
    assert ShutDown() in acting_steps(state)


def scaled_down(*hosts: str, guard: int = 1) -> ClusterState:
    """Return the last of five units' state, once the others have adapted to ``hosts`` leaving."""
    state = leaving(at_rest(5, host=H4, is_leader=False), *hosts)
    state = all_sentinels(replace(state, recorded_units=state.planned), quorum=state.quorum)
    settings = {**state.redis[H0].settings, "min-replicas-to-write": str(guard)}
    return with_redis(state, h0=replace(state.redis[H0], settings=settings))


SPARE = scaled_down(H3, H4)


def with_election(report: QuorumReport | None) -> ClusterState:
    return replace(SPARE, failover_quorum=QuorumView(True, Activation(1, True), report))


@pytest.mark.parametrize(
    "report", [QuorumReport(H0, members=(H0, H1, H2)), QuorumReport(H0, has_record=False)]
)
def test_departing_replica_stops_early_once_no_election_needs_it(report: QuorumReport):
    assert ShutDown() in acting_steps(with_election(report))


NOT_SPARE = {
    "two units remain": scaled_down(H2, H3, H4, guard=0),
    "the primary leaves": scaled_down(H0, H4),
    "old write guard": scaled_down(H3, H4, guard=2),
    "old quorum": with_sentinels(SPARE, h1=replace(SPARE.sentinels[H1], quorum=3)),
    "old list of units": replace(SPARE, recorded_units=(H0, H1, H2, H3, H4)),
    "no goal-state": replace(SPARE, units_known=False),
    "leader": replace(SPARE, is_leader=True),
    "silent primary": with_redis(SPARE, h0=None),
    "silent Sentinel": with_sentinels(SPARE, h0=None),
    "ineligible replica": with_redis(SPARE, h1=replica(H0, priority=0)),
    "failover": all_sentinels(SPARE, failing_over=True),
    "handover": with_redis(SPARE, h0=replace(SPARE.redis[H0], handover_locks=1)),
    "unknown members": with_election(None),
    "old members": with_election(QuorumReport(H0, members=(H0, H1, H2, H3))),
}


def test_spare_replica_shuts_down_before_its_last_hook():
    assert ShutDown() in acting_steps(SPARE)


@pytest.mark.parametrize("obstacle", NOT_SPARE)
def test_replica_runs_until_its_last_hook_unless_it_is_spare(obstacle: str):
    assert ShutDown() not in acting_steps(NOT_SPARE[obstacle])


def test_handover_waits_for_other_handover():
    claimed = with_redis(DEPARTING, h0=primary(handover_locks=1))
    assert "another unit is running a switchover" in reasons(claimed)
    assert not of_kind(acting_steps(claimed), Handover)


UNFIT_H1 = {
    "silent": with_redis(DEPARTING, h1=None),
    "not in sync": with_redis(DEPARTING, h1=replica(H0, link_up=False)),
    "follows another": with_redis(DEPARTING, h1=replica(H4)),
    "primary": with_redis(DEPARTING, h1=primary()),
    # If killed now, the target would restart with its data from before the full sync.
    "incomplete AOF": with_redis(DEPARTING, h1=replica(H0, is_rewriting_aof=True, priority=0)),
    "silent Sentinel": with_sentinels(DEPARTING, h1=None),
    # The other Sentinels would revert its failover, losing the writes made since.
    "Sentinel lost its state": with_sentinels(
        DEPARTING, h1=replace(DEPARTING.sentinels[H1], config_epoch=0)
    ),
}


@pytest.mark.parametrize("fault", UNFIT_H1)
def test_unfit_target_is_skipped(fault: str):
    assert Handover(H0, (H2, H3)) in acting_steps(UNFIT_H1[fault])


def test_handover_waits_for_synced_replica():
    state = leaving(at_rest(3, is_leader=False), H0)
    down = replica(H0, link_up=False)
    state = with_redis(state, h1=down, h2=down)
    assert reasons(state) == [
        messages.WHY_NOBODY_FIT.format(
            units="redis-k8s/1 is not in sync yet, redis-k8s/2 is not in sync yet"
        )
    ]


def test_handover_waits_for_failover():
    state = all_sentinels(leaving(at_rest(3, is_leader=False), H0), failing_over=True)
    assert "a failover is in progress" in reasons(state)
    assert not of_kind(acting_steps(state), Handover)


def test_departing_unit_is_never_target():
    assert Handover(H0, (H3, H4)) in acting_steps(leaving(at_rest(5, is_leader=False), H0, H1, H2))


def test_shutdown_happens_only_in_stop_hook():
    state = leaving(at_rest(4, host=H3, is_leader=False), H3)
    assert ShutDown() not in acting_steps(state)
    assert acting_steps(replace(state, trigger=Stop()))[-1] == ShutDown()


def test_no_steps_after_shutdown():
    state = leaving(at_rest(4, host=H3, is_leader=False), H3)
    ended = replace(RUNNING_REDIS, running=frozenset())
    state = replace(state, trigger=Stop()).with_pod(redis=ended, sentinel=ended)
    assert acting_steps(with_redis(with_sentinels(state, h3=None), h3=None)) == ()


OUT_OF_SYNC = replica(H0, link_up=False)


def stopping_primary(units: int = 3, **views: RedisView | None) -> ClusterState:
    """Return the state in the stop hook of the departing primary H0."""
    state = leaving(at_rest(units, is_leader=False), H0)
    return replace(with_redis(state, **views), trigger=Stop())


@pytest.mark.parametrize("silent", [False, True])
def test_primary_stays_until_remaining_unit_has_its_data(silent):
    state = stopping_primary(h1=OUT_OF_SYNC, h2=None if silent else OUT_OF_SYNC)
    assert ShutDown() not in acting_steps(state)
    unfit = "does not answer" if silent else "is not in sync yet"
    assert messages.WHY_NOBODY_FIT.format(
        units=f"redis-k8s/1 is not in sync yet, redis-k8s/2 {unfit}"
    ) in reasons(state)
    assert Handover(H0, (H1,)) in acting_steps(with_redis(state, h1=replica(H0)))


def test_shutdown_waits_for_remaining_sentinel():
    state = with_sentinels(stopping_primary(2, h1=None), h1=None)
    assert state.agreed_primary is None
    assert ShutDown() not in acting_steps(state)


def test_shutdown_is_not_planned_with_handover():
    assert ShutDown() not in acting_steps(stopping_primary())


def test_unit_stays_while_a_failover_promotes_it():
    state = all_sentinels(stopping_primary(4, h1=primary()), primary_host=H1)
    assert ShutDown() in acting_steps(state)
    leader = replace(state.sentinels[H2], failing_over=True)
    assert ShutDown() not in acting_steps(with_sentinels(state, h2=leader))


def test_shutdown_follows_promotion_of_other_unit():
    state = stopping_primary(h0=replica(H1), h1=primary())
    assert ShutDown() in acting_steps(all_sentinels(state, primary_host=H1))
    # The old primary has not been demoted yet.
    unaware = all_sentinels(stopping_primary(h1=primary()), primary_host=H1)
    assert ShutDown() in acting_steps(unaware)


@pytest.mark.parametrize("h1", [None, primary()], ids=["silent", "primary"])
def test_sentinel_with_stale_epoch_is_ignored(
    h1: RedisView | None,
):
    state = all_sentinels(stopping_primary(2, h1=h1), config_epoch=6)
    stale = replace(state.sentinels[H1], primary_host=H1, config_epoch=5)
    assert ShutDown() not in acting_steps(with_sentinels(state, h1=stale))
    # With a current epoch, shutdown still needs the new primary to be reachable.
    informed = with_sentinels(state, h1=replace(stale, config_epoch=6))
    assert (ShutDown() in acting_steps(informed)) is (h1 is not None)


def test_replica_stays_while_remaining_primary_is_down():
    state = replace(leaving(at_rest(3, host=H1, is_leader=False), H1), trigger=Stop())
    assert ShutDown() in acting_steps(state)
    orphaned = with_redis(state, h0=None)
    assert ShutDown() not in acting_steps(orphaned)
    assert "no remaining unit is the primary yet" in reasons(orphaned)
    assert ShutDown() in acting_steps(with_redis(orphaned, h2=primary()))
    # H0 restarted as a replica because its Sentinel missed its promotion.
    assert ShutDown() not in acting_steps(with_redis(orphaned, h0=replica(H1, link_up=False)))
    assert ShutDown() not in acting_steps(
        replace(orphaned, redis_refusals={H0: ErrorKind.LOADING})
    )
    refused = replace(orphaned, redis_refusals={H0: ErrorKind.LOGIN})
    assert ShutDown() in acting_steps(refused)
    # Only the stop hook waits.
    assert not of_kind(next_steps(replace(orphaned, trigger=Routine())), Requeue)


def test_replica_does_not_wait_for_departing_primary():
    both = replace(leaving(at_rest(3, host=H1, is_leader=False), H0, H1), trigger=Stop())
    assert ShutDown() in acting_steps(both)


def test_replica_with_data_stays_while_departing_primary_is_down():
    both = replace(leaving(at_rest(3, host=H1, is_leader=False), H0, H1), trigger=Stop())
    state = with_redis(both, h0=None, h1=replace(OUT_OF_SYNC, has_keys=True), h2=OUT_OF_SYNC)
    assert ShutDown() not in acting_steps(state)
    assert ShutDown() in acting_steps(with_redis(state, h1=OUT_OF_SYNC))
    assert ShutDown() in acting_steps(with_redis(state, h2=primary()))


@pytest.mark.parametrize("recorded", [H0, H1])
def test_shutdown_waits_for_local_redis_to_return_unless_another_unit_is_primary(recorded: str):
    state = stopping_primary(h0=None, h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    # The recorded primary may be stale if the leader was down.
    state = replace(state, recorded_primary=recorded, initialised=True)
    silent = with_sentinels(state, h1=None, h2=None)
    for each in (state, silent):
        assert ShutDown() not in acting_steps(each)
    assert ShutDown() in acting_steps(
        all_sentinels(with_redis(state, h1=primary()), primary_host=H1)
    )


def test_recreated_departing_pod_starts_redis_to_hand_over():
    state = stopping_primary(h0=None, h1=OUT_OF_SYNC, h2=OUT_OF_SYNC)
    state = state.with_pod(redis=READY)
    assert StartService("redis", "redis") in acting_steps(state)
    replaced = all_sentinels(with_redis(state, h1=primary()), primary_host=H1)
    assert StartService("redis", "redis") not in acting_steps(replaced)


def test_hook_after_shutdown_starts_nothing():
    state = replace(stopping_primary(2, h0=None, h1=None), trigger=Routine())
    state = (
        with_sentinels(state, h0=None, h1=None)
        .with_pod(
            redis=replace(RUNNING_REDIS, running=frozenset()),
            sentinel=replace(state.pod.sentinel, running=frozenset()),
        )
        .with_volume(has_sentinel_conf=False)
    )
    assert next_steps(state) == ()
    # If sentinel.conf still exists, the services crashed and were not shut down.
    down = state.with_volume(has_sentinel_conf=True)
    assert StartService("redis", "redis") in acting_steps(down)
    # A pod that has just started does not count as shut down either.
    begun = state.with_pod(sentinel=ContainerView(), redis=ContainerView())
    assert next_steps(begun) != ()


def test_handover_stays_possible_while_both_sides_are_up_or_loading():
    state = stopping_primary(2, h1=OUT_OF_SYNC)
    loading = {H0: ErrorKind.LOADING, H1: ErrorKind.LOADING}
    assert may_yet_hand_over(state)
    assert may_yet_hand_over(replace(with_redis(state, h0=None, h1=None), redis_refusals=loading))
    for hopeless in (
        with_redis(state, h0=None),
        with_redis(state, h0=replica(H1)),
        with_redis(state, h1=None),
        with_sentinels(state, h1=None),
    ):
        assert not may_yet_hand_over(hopeless)


def test_shutdown_proceeds_after_timeout():
    state = with_sentinels(stopping_primary(2, h1=None), h1=None)
    assert ShutDown() in acting_steps(replace(state, stalled_departure_s=DEPARTURE_TIMEOUT_S + 1))
    assert ShutDown() not in acting_steps(
        replace(state, stalled_departure_s=DEPARTURE_TIMEOUT_S - 1)
    )
    # A Redis that is down may yet start, with writes that only its volume has.
    down = stopping_primary(2, h0=None, h1=OUT_OF_SYNC)
    assert ShutDown() not in acting_steps(replace(down, stalled_departure_s=DEPARTURE_TIMEOUT_S))


def test_departing_replica_stays_while_primary_waits_for_its_election():
    state = replace(leaving(at_rest(5, host=H4, is_leader=False), H3, H4), trigger=Stop())
    assert ShutDown() in acting_steps(state)
    report = QuorumReport(H0, is_waiting=True, successor=H4)
    waiting = replace(state, failover_quorum=QuorumView(True, Activation(1, True), report))
    assert ShutDown() not in acting_steps(waiting)
    assert ShutDown() in acting_steps(
        replace(waiting, stalled_departure_s=DEPARTURE_TIMEOUT_S + 1)
    )


def test_pod_restart_does_not_shut_down_unit():
    state = replace(at_rest(host=H1, is_leader=False), trigger=Stop())
    assert acting_steps(state) == ()


def test_last_unit_leaves_without_handover():
    state = leaving(at_rest(1, is_leader=True), H0)
    assert not of_kind(next_steps(state), Handover)
    assert ShutDown(keeps_state=True) in acting_steps(replace(state, trigger=Stop()))
