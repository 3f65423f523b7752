# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Detecting the loss of all data, and starting empty afterwards."""

import pytest
from msgspec.structs import replace

import constants as c
from core.parsers.options import Config
from core.state import ClusterState
from core.steps import (
    AllowDepartingPromotion,
    AllowEmptyPrimary,
    AllowPromotion,
    SentinelFailover,
    SetAppData,
    SetUnitData,
    WriteSentinelConf,
)
from core.values.pod import ContainerView, PodView, VolumeView
from decisions.cluster.failover import REVIVE_AFTER_MS, departing_copy_steps
from decisions.data.recovery import START_EMPTY, all_lost, has_lost_all, why_not_all_lost
from decisions.health import may_be_empty
from decisions.plan import next_steps
from errors import ErrorKind
from tests.unit.support.states import H0, H1, H2, H3, H4, at_rest, lost_all, replica

LOST = lost_all(at_rest())
IN_MEMORY = replica(H0, link_up=False, has_keys=True)
"""A replica without persistence that still has its data in memory."""
UNREAD = replica(H0, link_up=False, aof_enabled=False)
"""A replica that skipped loading its AOF because it expects a full sync."""


def test_data_is_lost_when_every_unit_reports_empty():
    assert has_lost_all(LOST)
    assert has_lost_all(replace(LOST, redis={H1: replica(H0, link_up=False)}))
    assert START_EMPTY not in next_steps(LOST)


H1_HAS_DATA = "data exists, or is about to be synced, on redis-k8s/1"
MAY_HAVE_DATA = {
    "silent": (replace(LOST, empty=frozenset({H0, H2})), "no report from redis-k8s/1"),
    "leaves": (replace(LOST, leaving=frozenset({H3})), "no report from redis-k8s/3"),
    "answers": (replace(LOST, redis={H1: replica(H2)}), H1_HAS_DATA),
    "in memory": (replace(LOST, redis={H1: IN_MEMORY}), H1_HAS_DATA),
    "on its volume": (replace(LOST, redis={H1: UNREAD}), H1_HAS_DATA),
    "loads": (replace(LOST, redis_refusals={H1: ErrorKind.LOADING}), H1_HAS_DATA),
    "new": (replace(LOST, initialised=False), "has not started yet"),
    "units unknown": (replace(LOST, units_known=False), "redis-k8s"),
    "others not asked": (replace(LOST, queried_all=False), "redis-k8s"),
}


@pytest.mark.parametrize(("state", "reason"), MAY_HAVE_DATA.values(), ids=MAY_HAVE_DATA)
def test_no_empty_start_while_data_may_exist(state: ClusterState, reason: str):
    asked = replace(state, config=Config(start_empty=True))
    assert not has_lost_all(asked)
    assert START_EMPTY not in next_steps(asked)
    assert reason in why_not_all_lost(asked)


NEW_CONTAINER = ContainerView(ready=True, current=True)
RENUMBERED = replace(
    LOST,
    host=H4,
    planned=(H3, H4),
    removes_lowest_units=True,
    sentinels={},
    pod=PodView(redis=NEW_CONTAINER, sentinel=NEW_CONTAINER),
    volume=VolumeView(is_empty=True),
)
"""Juju 4.1 has scaled to zero and back."""


def test_sentinels_wait_for_new_primary_if_all_units_have_new_numbers():
    assert SetAppData(c.PRIMARY_KEY, H4) in next_steps(RENUMBERED)
    other = replace(RENUMBERED, host=H3, is_leader=False)
    assert WriteSentinelConf(H0) not in next_steps(other)
    recorded = replace(RENUMBERED, recorded_primary=H4, recorded_units=(H3, H4))
    assert WriteSentinelConf(H4) in next_steps(replace(recorded, host=H3, is_leader=False))
    assert not {AllowEmptyPrimary(), START_EMPTY} & set(next_steps(recorded))


@pytest.mark.parametrize(
    "changes",
    [
        {"leaving": frozenset({H1})},
        {"planned": (H2, H3, H4)},
        {"units_known": False},
        {"removes_lowest_units": False},
    ],
    ids=["one is leaving", "one remains", "units unknown", "their numbers return"],
)
def test_recorded_primary_stays_while_a_recorded_unit_may_exist(changes: dict[str, object]):
    assert SetAppData(c.PRIMARY_KEY, H4) not in next_steps(replace(RENUMBERED, **changes))


def test_leader_starts_empty_if_configured():
    assert START_EMPTY in next_steps(replace(LOST, config=Config(start_empty=True)))
    others = replace(LOST, config=Config(start_empty=True), is_leader=False)
    assert START_EMPTY not in next_steps(others)


def test_unit_without_persistence_is_empty_if_it_has_no_keys_in_memory():
    container = ContainerView(ready=True, running=frozenset({"redis"}))
    state = replace(at_rest(host=H1), data_times={H1: 7.0}, config=Config()).with_pod(
        redis=container
    )
    without = replace(state, config=Config(persistence="none"))
    waits = {H1: replica(H0, link_up=False)}
    assert not may_be_empty(replace(state, redis=waits))
    assert may_be_empty(replace(without, redis=waits))
    assert may_be_empty(replace(without, redis={}))
    assert not may_be_empty(replace(without, redis={H1: IN_MEMORY}))


def test_unit_with_unloaded_aof_is_not_empty():
    """The volume was empty when the container started, but the unit has synced since."""
    container = ContainerView(ready=True, running=frozenset({"redis"}))
    state = replace(at_rest(host=H1), data_times={}).with_pod(redis=container)
    assert may_be_empty(replace(state, redis={H1: replica(H0, link_up=False)}))
    assert not may_be_empty(replace(state, redis={H1: UNREAD}))


def test_only_recorded_primary_may_start_empty():
    begun = replace(LOST, initialised=False)
    assert AllowEmptyPrimary() in next_steps(begun)
    assert AllowEmptyPrimary() not in next_steps(replace(begun, recorded_primary=H1))
    assert AllowEmptyPrimary() not in next_steps(LOST)


def test_empty_flag_is_published_once_and_cleared():
    state = replace(at_rest(), redis={}).with_volume(is_empty=True)
    assert SetUnitData(c.EMPTY_KEY, "true") in next_steps(state)
    assert SetUnitData(c.EMPTY_KEY, "true") not in next_steps(
        replace(state, empty=frozenset({H0}))
    )
    assert SetUnitData(c.EMPTY_KEY, "") in next_steps(replace(at_rest(), empty=frozenset({H0})))
    assert next_steps(at_rest()) == ()


def test_first_unit_is_promoted_if_sentinels_report_removed_unit():
    """This happens after scaling to zero and back to one, if another unit was the primary."""
    state = replace(
        at_rest(1, of=H1),
        initialised=False,
        redis={H0: replica(H1, link_up=False, priority=0)},
        empty=frozenset({H0}),
    ).with_volume(is_empty=True)
    assert AllowPromotion((H0,)) in next_steps(state)
    assert AllowPromotion((H0,)) not in next_steps(replace(state, initialised=True))


def test_operator_is_asked_only_if_charm_does_not_start_empty_by_itself():
    assert "run start-empty" in all_lost(LOST)
    assert all_lost(replace(LOST, config=Config(start_empty=True))) is None


DEPARTING = replace(IN_MEMORY, priority=c.NOT_ELIGIBLE, offset_bytes=7)
SCALING_DOWN = replace(
    LOST,
    is_leader=False,
    planned=(H0,),
    leaving=frozenset({H1, H2}),
    empty=frozenset({H0}),
    redis={H1: replace(DEPARTING, offset_bytes=6), H2: DEPARTING},
    sentinels={
        host: replace(view, primary_down_ms=REVIVE_AFTER_MS)
        for host, view in LOST.sentinels.items()
    },
)


def test_departing_replica_is_promoted_if_remaining_units_are_empty():
    assert AllowDepartingPromotion((H1, H2)) in next_steps(SCALING_DOWN)
    allowed = replace(SCALING_DOWN, redis={H2: replace(DEPARTING, priority=1)})
    assert SentinelFailover((H2,)) in next_steps(allowed)


def test_empty_departing_replica_is_promoted_only_without_persistence():
    state = replace(SCALING_DOWN, redis={H2: replace(DEPARTING, has_keys=False)})
    assert not list(departing_copy_steps(state))
    cache = replace(state, config=Config(persistence="none"))
    assert list(departing_copy_steps(cache)) == [AllowDepartingPromotion((H2,))]


@pytest.mark.parametrize(
    "state",
    [
        pytest.param(SCALING_DOWN.with_volume(is_empty=False), id="primary has its volume"),
        pytest.param(replace(SCALING_DOWN, planned=(H0, H1), leaving=frozenset({H2})), id="stays"),
        pytest.param(replace(SCALING_DOWN, redis_refusals={H1: ErrorKind.LOADING}), id="loads"),
        pytest.param(
            replace(SCALING_DOWN, redis={H1: at_rest().redis[H0], H2: DEPARTING}), id="promoted"
        ),
    ],
)
def test_departing_replica_is_not_promoted_over_other_data(state: ClusterState):
    assert not list(departing_copy_steps(state))


H1_SILENT = replace(SCALING_DOWN, redis={H2: DEPARTING})


@pytest.mark.parametrize(
    "state",
    [
        pytest.param(H1_SILENT, id="silent"),
        pytest.param(replace(SCALING_DOWN, redis={H1: UNREAD, H2: DEPARTING}), id="not loaded"),
        pytest.param(
            replace(H1_SILENT, planned=(H0, H1), leaving=frozenset({H2}), empty=LOST.empty),
            id="silent, and reported no data earlier",
        ),
    ],
)
def test_unit_with_unknown_data_is_awaited_for_first_minute(state: ClusterState):
    (wait,) = departing_copy_steps(replace(state, sentinels=at_rest().sentinels))
    assert wait.reason.endswith(f"no report from {state.unit(H1)}")
    assert list(departing_copy_steps(state)) == [AllowDepartingPromotion((H2,))]


def test_leader_promotes_no_empty_replica_beside_departing_copy():
    state = replace(
        SCALING_DOWN,
        is_leader=True,
        config=Config(persistence="none"),
        planned=(H0, H1),
        leaving=frozenset({H2}),
        empty=frozenset({H0, H1}),
        redis={H1: replace(DEPARTING, has_keys=False), H2: DEPARTING},
    )
    assert AllowDepartingPromotion((H2,)) in next_steps(state)
    assert not any(isinstance(step, AllowPromotion) for step in next_steps(state))
    # The pod agent ranks an empty unit last.
    assert AllowPromotion((H1, H2)) in next_steps(replace(state, empty=frozenset({H0})))
    assert AllowPromotion((H1,)) in next_steps(replace(state, redis={H1: state.redis[H1]}))


def test_failure_to_start_is_not_reported_as_lost_data():
    assert all_lost(LOST)
    assert not all_lost(LOST.with_pod(redis=replace(LOST.pod.redis, ended="why")))
    assert not all_lost(replace(LOST, start_failures={H1: "why"}))
