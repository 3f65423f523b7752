# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Failovers and switchovers that the leader initiates."""

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.parsers.options import Config
from core.state import ClusterState
from core.steps import AllowPromotion, Handover, SentinelFailover, SetQuorum, SetUnitData
from core.triggers import Departure, Switchover
from core.values.failover_quorum import Activation, QuorumView, UnsafeFailover
from core.values.nodes import RedisView
from decisions.cluster import forced_failover
from decisions.cluster.failover import REVIVE_AFTER_MS, promotion_request
from decisions.monitoring.metrics import recorded_facts
from errors import ErrorKind
from loop.status import app_statuses
from tests.unit.support.plans import acting_steps, leaving, of_kind, reasons, with_priority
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

# Recovery after a full outage


def unsynced(**changes: object) -> RedisView:
    """Return the view of a replica that has not synced, and so may not be promoted."""
    view = replica(H0, link_up=False, priority=0, offset_bytes=1, settings=with_priority(0))
    return replace(view, **changes)


def after_outage(down_ms: int) -> ClusterState:
    """Return a state after a full outage: the primary is down and no replica has synced.

    ``failover-quorum`` is off, and the last resort is on record already.
    """
    quorum = QuorumView(unsafe_failovers=(UnsafeFailover(0, H0),))
    state = with_redis(replace(at_rest(host=H1), failover_quorum=quorum), h0=None)
    state = replace(state, redis={H1: unsynced(), H2: unsynced()}, data_times={H1: 10.0, H2: 20.0})
    return all_sentinels(with_sentinels(state, h0=None), primary_down_ms=down_ms)


def test_recovery_waits_for_old_primary_first():
    state = after_outage(REVIVE_AFTER_MS - 1)
    assert "waiting for the primary to come back, since no replica is eligible" in reasons(state)
    assert acting_steps(state) == ()


def by_default(size: int = 3) -> ClusterState:
    """Return a state an hour after a full outage, in which only the primary's Redis is missing."""
    state = with_redis(at_rest(size, host=H1), h0=None)
    state = replace(state, redis=dict.fromkeys(state.redis, unsynced(has_keys=True)))
    state = replace(state, failover_quorum=QuorumView(True, Activation(1, size > 2)))
    known = tuple(replace(each, priority=0) for each in state.sentinels[H1].replicas)
    return all_sentinels(state, primary_down_ms=3_600_000, replicas=known)


@pytest.mark.parametrize("size", [2, 3, 5])
def test_ineligible_replica_is_not_promoted_while_volume_of_primary_may_return(size: int):
    state = by_default(size)
    for each in (state, with_sentinels(state, h0=None)):
        assert acting_steps(each) == ()
        status = next(app_statuses(each)).message
        assert "redis-k8s/0" in status and status.endswith("; see force-failover")
        assert forced_failover.lost_primary(each) == H0


def test_force_failover_is_not_advised_before_sentinels_have_the_primary_down():
    state = all_sentinels(by_default(), primary_down_ms=0, reaches_primary=False)
    assert forced_failover.lost_primary(state) is None
    assert next(app_statuses(state)).message.endswith("waiting for it to come back")


@pytest.mark.parametrize("size", [2, 3])
def test_ineligible_replica_is_promoted_if_no_volume_can_return(size: int):
    state = by_default(size)
    cache = replace(state, config=Config(persistence="none"))
    for each in (replace(state, empty=frozenset({H0})), cache):
        steps = acting_steps(each)
        assert AllowPromotion(state.planned[1:]) in steps
        assert c.UNSAFE_FAILOVER_KEY not in str(steps)


@pytest.mark.parametrize("size", [2, 3, 5])
def test_lost_primary_is_awaited_until_its_unit_is_removed(size: int):
    departing = leaving(with_sentinels(by_default(size), h0=None), H0)
    assert not any(isinstance(step, AllowPromotion) for step in acting_steps(departing))
    status = next(app_statuses(departing)).message
    assert "redis-k8s/0" in status and status.endswith("; see force-failover")
    assert forced_failover.lost_primary(departing) == H0
    steps = acting_steps(replace(departing, leaving=frozenset()))
    assert AllowPromotion(departing.planned) in steps and c.UNSAFE_FAILOVER_KEY in str(steps)


def test_force_failover_needs_lost_primary_and_majority_of_three_or_more():
    state = by_default()
    for each in (
        at_rest(),
        with_sentinels(state, h0=None, h2=None),
        with_redis(state, h2=primary()),
        all_sentinels(state, primary_down_ms=0),
        replace(state, redis_refusals={H0: ErrorKind.LOADING}),
    ):
        assert forced_failover.lost_primary(each) is None


def test_last_resort_is_reported_for_an_hour_once_primary_is_replaced():
    state = replace(after_outage(REVIVE_AFTER_MS), failover_quorum=QuorumView(), now_s=600)
    record = UnsafeFailover(600, H0)
    assert acting_steps(state) == (
        SetUnitData(c.UNSAFE_FAILOVER_KEY, record.encode()),
        AllowPromotion((H1, H2)),
    )
    state = replace(state, failover_quorum=QuorumView(unsafe_failovers=(record,)))
    assert forced_failover.note(state) is None and "forced" not in str(recorded_facts(state))
    state = replace(state, recorded_primary=H1)
    assert forced_failover.note(state) == "Writes may be lost: a failover was forced at 00:10 UTC"
    assert "failover_timestamp_seconds', 'expr': 'vector(600)" in str(recorded_facts(state))
    assert forced_failover.note(replace(state, now_s=601 + 3600)) is None


def test_units_with_data_are_permitted_after_timeout():
    state = after_outage(REVIVE_AFTER_MS)
    assert acting_steps(state) == (AllowPromotion((H1, H2)),)
    assert promotion_request(state, (H2,)) == {
        "primary": H0,
        "permitted": [H2],
        "redis": [H1, H2],
        "sentinels": [H1, H2],
        "dataTimes": {H1: 10.0, H2: 20.0},
    }


def test_primary_of_two_is_not_replaced_by_adding_a_unit_until_its_pod_answers():
    state = after_outage(REVIVE_AFTER_MS)
    state = with_sentinels(state, h2=replace(state.sentinels[H2], others=frozenset({H1})))
    assert acting_steps(state) == ()
    assert "waiting for the pod of redis-k8s/0, since it may still accept writes" in reasons(state)
    pod_is_back = with_sentinels(
        state, h0=replace(state.sentinels[H1], others=frozenset({H1, H2}))
    )
    assert acting_steps(pod_is_back) == (AllowPromotion((H1, H2)),)


def test_volumes_are_ignored_without_persistence():
    state = replace(after_outage(REVIVE_AFTER_MS), config=Config(persistence="none"))
    assert promotion_request(state, (H1, H2))["dataTimes"] == {}
    assert acting_steps(replace(state, data_times={})) == (AllowPromotion((H1, H2)),)


def test_empty_unit_is_never_promoted():
    state = replace(after_outage(REVIVE_AFTER_MS), data_times={})
    assert acting_steps(state) == ()
    # Replicas with a replication ID but no keys count as empty too.
    assert acting_steps(with_offsets(state, h1=("a", 0), h2=("a", 0), has_keys=False)) == ()


def test_promotion_waits_until_all_units_load_their_data():
    """The pod agent defers loading a large AOF when it expects a full sync."""
    unread = unsynced(aof_enabled=False)
    for each in ("h1", "h2"):
        state = with_redis(after_outage(REVIVE_AFTER_MS), **{each: unread})
        assert acting_steps(state) == ()
        assert reasons(state)
    loads = with_redis(after_outage(REVIVE_AFTER_MS), h2=None)
    assert acting_steps(loads) == (AllowPromotion((H1,)),)
    assert acting_steps(replace(loads, redis_refusals={H2: ErrorKind.LOADING})) == ()


def with_offsets(
    state: ClusterState, has_keys: bool = True, **streams: tuple[str, int]
) -> ClusterState:
    """Give replicas a (replication ID, offset) in the stream of the lost primary."""
    views = {
        h: unsynced(has_keys=has_keys, history=history, offset_bytes=offset)
        for h, (history, offset) in streams.items()
    }
    return with_redis(state, **views)


def test_unit_that_began_empty_is_permitted_once_it_has_keys():
    state = replace(after_outage(REVIVE_AFTER_MS), data_times={H2: 20.0})
    state = with_offsets(state, h1=("a", 1), has_keys=False)
    assert acting_steps(state) == (AllowPromotion((H2,)),)
    assert acting_steps(with_offsets(state, h1=("a", 1))) == (AllowPromotion((H1, H2)),)


def test_replica_whose_queue_has_drained_is_permitted_beside_a_stale_one():
    state = with_offsets(replace(after_outage(REVIVE_AFTER_MS), data_times={}), h2=("b", 1))
    state = with_offsets(state, h1=("a", 900), has_keys=False)
    assert acting_steps(state) == (AllowPromotion((H1, H2)),)


def with_full_volumes(state: ClusterState, *hosts: str) -> ClusterState:
    full = {c.LACKS_VOLUME_SETTING: "yes"}
    views = {
        h: replace(state.redis[h], settings={**state.redis[h].settings, **full}) for h in hosts
    }
    return replace(state, redis={**state.redis, **views})


def test_replicas_with_full_volumes_wait_for_the_primary():
    state = with_full_volumes(after_outage(10 * REVIVE_AFTER_MS), H1, H2)
    known = tuple(replace(each, priority=0) for each in state.sentinels[H1].replicas)
    state = all_sentinels(state, replicas=known)
    assert acting_steps(state) == ()
    assert messages.WHY_NO_ROOM in reasons(state)
    assert next(app_statuses(state)).message.startswith(
        "Primary redis-k8s/0 is down, replica volumes are full: bring it back, or make room"
    )
    assert acting_steps(with_redis(state, h2=unsynced(persists=False))) == ()
    assert acting_steps(with_redis(state, h2=None)) == ()
    eligible = with_redis(state, h2=replica(H0, link_up=False))
    assert acting_steps(with_full_volumes(eligible, H2)) == ()


def test_full_replicas_do_not_replace_a_primary_that_is_being_removed():
    state = with_full_volumes(leaving(after_outage(REVIVE_AFTER_MS), H0), H1, H2)
    assert not of_kind(acting_steps(state), AllowPromotion)
    assert messages.WHY_NO_ROOM in reasons(state)


def test_full_replica_is_permitted_if_writing_can_then_resume():
    allowed = (AllowPromotion((H1, H2)),)
    state = with_full_volumes(after_outage(REVIVE_AFTER_MS), H1)
    assert acting_steps(state) == allowed
    state = with_full_volumes(state, H2)
    assert acting_steps(replace(state, config=Config(persistence="none"))) == allowed
    # The report of an empty volume may be old, unless the pod is back.
    state = replace(state, empty=frozenset({H0}))
    assert acting_steps(state) == ()
    assert acting_steps(with_sentinels(state, h0=state.sentinels[H1])) == allowed


def test_failover_is_forced_once_replica_is_eligible():
    state = after_outage(REVIVE_AFTER_MS)
    promotable = replica(H0, link_up=False, priority=100)
    assert acting_steps(with_redis(state, h2=promotable)) == (SentinelFailover((H2,)),)


def test_promotion_needs_majority_and_primary_down():
    state = after_outage(REVIVE_AFTER_MS)
    for changes in ({"has_majority": False}, {"primary_down_ms": 0}):
        assert acting_steps(all_sentinels(state, **changes)) == ()


# The leader replaces a departing or removed primary


def test_leader_lets_departing_primary_hand_over():
    state = leaving(at_rest(4, host=H1), H0)
    assert not of_kind(acting_steps(state), Handover)
    assert "redis-k8s/0 is being removed and runs its own switchover" in reasons(state)


def test_leader_hands_over_on_departed_event():
    state = replace(leaving(at_rest(4, host=H1), H0), trigger=Departure(H0))
    assert Handover(H0, (H1, H2, H3)) in acting_steps(state)


def without_units(state: ClusterState, *hosts: str) -> ClusterState:
    """Return the state after ``hosts``, including the primary, vanish without running hooks."""
    state = replace(
        state,
        planned=tuple(h for h in state.planned if h not in hosts),
        redis={h: v for h, v in state.redis.items() if h not in hosts},
        sentinels={h: v for h, v in state.sentinels.items() if h not in hosts},
    )
    return all_sentinels(state, primary_down_ms=6000, has_majority=False)


def test_removed_primary_is_replaced_by_eligible_replica():
    state = without_units(at_rest(5, host=H3), H0, H1, H2)
    assert acting_steps(state)[-1] == SentinelFailover((H3, H4))
    assert acting_steps(with_redis(state, h3=unsynced()))[-1] == SentinelFailover((H4,))


def test_departing_replica_with_last_copy_replaces_removed_primary():
    state = leaving(without_units(at_rest(host=H1), H0), H2)
    state = with_redis(state, h1=unsynced(), h2=unsynced(has_keys=True))
    assert acting_steps(state)[-1] == AllowPromotion((H2,))
    allowed = with_redis(state, h2=replica(H0, link_up=False, has_keys=True))
    assert acting_steps(allowed)[-1] == SentinelFailover((H2,))
    assert not of_kind(acting_steps(all_sentinels(allowed, primary_down_ms=0)), SentinelFailover)


@pytest.mark.parametrize(("history", "hosts"), [("a", (H1, H2)), ("b", (H1,))])
def test_replication_cycle_permits_units_with_history_of_target(
    history: str, hosts: tuple[str, ...]
):
    state = with_redis(at_rest(host=H1), h0=replica(H1, link_up=False))
    state = with_offsets(state, h1=("a", 1), h2=(history, 2))
    assert acting_steps(state) == (AllowPromotion(hosts),)


@pytest.mark.parametrize("leaves", [False, True])
def test_replication_cycle_is_resolved_to_handover_target(leaves: bool):
    """The target of a handover died before a Sentinel had seen its promotion."""
    state = leaving(at_rest(2, host=H1), H0) if leaves else at_rest(2, host=H1)
    state = all_sentinels(state, primary_down_ms=2000)
    cycle = with_redis(
        state,
        h0=replica(H1, link_up=False, has_keys=True),
        h1=replica(H0, link_up=False, priority=0, has_keys=True),
    )
    assert AllowPromotion((H1,)) in acting_steps(cycle)
    promotable = with_redis(cycle, h1=replica(H0, link_up=False, priority=100, has_keys=True))
    assert SentinelFailover((H1,)) in acting_steps(promotable)
    for other in (
        all_sentinels(promotable, failing_over=True),
        # The target restarted without data.
        with_redis(promotable, h1=replica(H0, link_up=False)),
        with_redis(promotable, h1=primary()),
        with_redis(promotable, h1=None),
    ):
        assert SentinelFailover((H1,)) not in acting_steps(other)


def test_departing_primary_is_awaited_before_promoting_older_data():
    state = replace(without_units(at_rest(2, host=H1), H0), data_times={H1: 10.0})
    state = with_redis(state, h1=replica(H0, link_up=False, priority=0))
    promotable = AllowPromotion((H1,))
    assert promotable in acting_steps(state)
    # The old primary's unit still exists, although its pod is down.
    leaves = replace(state, leaving=frozenset({H0}))
    assert promotable not in acting_steps(leaves)
    assert messages.WHY_NO_OTHER in reasons(leaves)
    assert promotable in acting_steps(all_sentinels(leaves, primary_down_ms=REVIVE_AFTER_MS))


def test_failover_is_forced_if_sentinel_missed_promotion():
    state = with_redis(without_units(at_rest(2, host=H1), H0), h1=primary())
    assert acting_steps(state)[-1] == SentinelFailover((H1,))
    unaware = with_sentinels(state, h1=replace(state.sentinels[H1], primary_down_ms=0))
    assert not of_kind(acting_steps(unaware), SentinelFailover)


def test_quorum_is_lowered_before_forced_failover():
    steps = acting_steps(without_units(at_rest(5, host=H3), H0, H1, H2))
    assert steps.index(SetQuorum(H3, 2)) < steps.index(SentinelFailover((H3, H4)))


def test_forced_failover_waits_for_all_sentinels_to_report_down():
    state = without_units(at_rest(5, host=H3), H0, H1, H2)
    unaware = with_sentinels(state, h4=replace(state.sentinels[H4], primary_down_ms=0))
    assert (
        "some Sentinels have not noticed yet that the primary is down: redis-k8s/4"
    ) in reasons(unaware)
    assert not of_kind(acting_steps(unaware), SentinelFailover)
    assert not of_kind(acting_steps(with_sentinels(state, h4=None)), SentinelFailover)


def test_failover_is_not_forced_while_all_replicas_have_priority_zero():
    state = without_units(at_rest(5, host=H3), H0, H1, H2)
    state = with_redis(state, h3=unsynced(), h4=unsynced())
    state = replace(state, data_times={H3: 5.0, H4: 4.0})
    assert not of_kind(acting_steps(state), SentinelFailover)
    assert AllowPromotion((H3, H4)) in acting_steps(state)


def test_promotion_waits_for_data_reports_of_all_units():
    state = without_units(at_rest(5, host=H3), H0, H1, H2)
    state = replace(with_redis(state, h3=unsynced(), h4=None), data_times={H3: 5.0})
    text = "waiting for all units to report their data: no report from redis-k8s/4"
    assert text in reasons(state)
    assert not of_kind(acting_steps(state), AllowPromotion)


def test_demoted_primary_needs_no_handover():
    state = leaving(at_rest(4, host=H1), H0)
    state = with_redis(state, h0=replica(H1), h1=primary())
    assert not of_kind(acting_steps(state), SentinelFailover, Handover)
    assert any("do not report the new primary" in reason for reason in reasons(state))


# Switchover


@pytest.mark.parametrize(
    ("target", "steps"),
    [(H2, (Handover(H0, (H2,)),)), (None, (Handover(H0, (H1, H2)),)), (H0, ())],
    ids=["requested unit", "any candidate", "current primary"],
)
def test_switchover_hands_over_to_target(target: str | None, steps: tuple[Handover, ...]):
    assert acting_steps(replace(at_rest(), trigger=Switchover(target))) == steps


def test_switchover_waits_for_target_to_sync():
    state = replace(at_rest(), trigger=Switchover(H2))
    state = with_redis(state, h2=replica(H0, link_up=False))
    assert acting_steps(state) == ()
    assert reasons(state) == [
        messages.WHY_NOBODY_FIT.format(units="redis-k8s/2 is not in sync yet")
    ]


TO_H2 = replace(at_rest(), trigger=Switchover(H2))
UNFIT_TARGETS = {
    "redis-k8s/2 does not answer": with_redis(TO_H2, h2=None),
    "redis-k8s/2 is a primary itself": with_redis(TO_H2, h2=primary()),
    "redis-k8s/2 replicates from redis-k8s/1": with_redis(TO_H2, h2=replica(H1)),
    "redis-k8s/2 has not written all data to its append-only file yet": with_redis(
        TO_H2, h2=replica(H0, is_rewriting_aof=True, priority=0)
    ),
    "redis-k8s/2 is loading its data": replace(
        with_redis(TO_H2, h2=None), redis_refusals={H2: ErrorKind.LOADING}
    ),
    "Sentinel of redis-k8s/2 does not answer": with_sentinels(TO_H2, h2=None),
    "Sentinel of redis-k8s/2 has not seen the last failover yet": with_sentinels(
        TO_H2, h2=replace(TO_H2.sentinels[H2], config_epoch=0)
    ),
}


@pytest.mark.parametrize("unfit", UNFIT_TARGETS)
def test_unsuitable_target_is_reported_with_reason(unfit: str):
    assert messages.WHY_NOBODY_FIT.format(units=unfit) in reasons(UNFIT_TARGETS[unfit])


def test_single_unit_switchover_reports_no_candidate():
    state = replace(at_rest(1), trigger=Switchover(None))
    assert reasons(state) == [messages.WHY_NOBODY_FIT.format(units=messages.UNFIT_NOBODY)]


def test_switchover_requires_leader():
    state = replace(at_rest(host=H1, is_leader=False), trigger=Switchover(H1))
    assert acting_steps(state) == ()
