# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""When all data count as lost, and how the application begins anew."""

from __future__ import annotations

from dataclasses import replace

import pytest

import constants as c
from core.options import Config
from core.pod import ContainerView
from core.state import ClusterState
from core.steps import AllowEmptyPrimary, AllowPromotion, SetUnitData
from decisions.health import may_be_empty
from decisions.plan import next_steps
from decisions.recovery import START_EMPTY, has_lost_all, what_is_left
from errors import ErrorKind
from tests.unit.support.states import H0, H1, H2, H3, at_rest, lost_all, replica

LOST = lost_all(at_rest())
IN_MEMORY = replica(H0, link_up=False, has_keys=True)
"""As without persistence, when its primary has gone."""
UNREAD = replica(H0, link_up=False, has_log=False)
"""It has not loaded what is on its volume, and copies its primary."""


def test_all_is_lost_when_each_unit_has_said_that_it_has_nothing():
    assert has_lost_all(LOST)
    assert has_lost_all(replace(LOST, redis={H1: replica(H0, link_up=False)}))
    assert START_EMPTY not in next_steps(LOST)


@pytest.mark.parametrize(
    ("state", "reason"),
    [
        (replace(LOST, empty=frozenset({H0, H2})), "no answer from redis-k8s/1"),
        (replace(LOST, leaving=frozenset({H3})), "no answer from redis-k8s/3"),
        (
            replace(LOST, redis={H1: replica(H2)}),
            "data exists, or is about to be synced, on redis-k8s/1",
        ),
        (
            replace(LOST, redis={H1: IN_MEMORY}),
            "data exists, or is about to be synced, on redis-k8s/1",
        ),
        (
            replace(LOST, redis={H1: UNREAD}),
            "data exists, or is about to be synced, on redis-k8s/1",
        ),
        (
            replace(LOST, redis_refusals={H1: ErrorKind.LOADING}),
            "data exists, or is about to be synced, on redis-k8s/1",
        ),
        (replace(LOST, initialised=False), "has not started yet"),
        (replace(LOST, units_known=False), "redis-k8s"),
        (replace(LOST, asked_all=False), "redis-k8s"),
    ],
    ids=[
        "silent",
        "leaves",
        "answers",
        "in memory",
        "on its volume",
        "loads",
        "new",
        "units unknown",
        "others not asked",
    ],
)
def test_as_long_as_there_may_be_data_nothing_begins_anew(state: ClusterState, reason: str):
    asked = replace(state, config=Config(start_empty=True))
    assert not has_lost_all(asked)
    assert START_EMPTY not in next_steps(asked)
    assert reason in what_is_left(asked)


def test_a_cache_begins_anew_by_itself():
    assert START_EMPTY in next_steps(replace(LOST, config=Config(start_empty=True)))
    others = replace(LOST, config=Config(start_empty=True), is_leader=False)
    assert START_EMPTY not in next_steps(others)


def test_without_persistence_a_unit_is_empty_when_its_memory_is():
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


def test_a_unit_that_has_not_loaded_its_data_is_not_empty():
    """Its volume had none when its container came up, but it has copied some since."""
    container = ContainerView(ready=True, running=frozenset({"redis"}))
    state = replace(at_rest(host=H1), data_times={}).with_pod(redis=container)
    assert may_be_empty(replace(state, redis={H1: replica(H0, link_up=False)}))
    assert not may_be_empty(replace(state, redis={H1: UNREAD}))


def test_the_recorded_primary_and_no_other_may_begin_empty():
    begun = replace(LOST, initialised=False)
    assert AllowEmptyPrimary() in next_steps(begun)
    assert AllowEmptyPrimary() not in next_steps(replace(begun, recorded_primary=H1))
    assert AllowEmptyPrimary() not in next_steps(LOST)


def test_a_unit_says_that_it_has_nothing_once_and_takes_it_back_when_it_has():
    state = replace(at_rest(), redis={}).with_volume(is_empty=True)
    assert SetUnitData(c.EMPTY_KEY, "true") in next_steps(state)
    assert SetUnitData(c.EMPTY_KEY, "true") not in next_steps(
        replace(state, empty=frozenset({H0}))
    )
    assert SetUnitData(c.EMPTY_KEY, "") in next_steps(replace(at_rest(), empty=frozenset({H0})))
    assert next_steps(at_rest()) == ()


def test_where_the_sentinels_name_a_unit_that_is_gone_the_first_takes_over():
    """As after scaling to zero and back to one, when another one had been primary."""
    state = replace(
        at_rest(1, of=H1),
        initialised=False,
        redis={H0: replica(H1, link_up=False, priority=0)},
        empty=frozenset({H0}),
    ).with_volume(is_empty=True)
    assert AllowPromotion(H0) in next_steps(state)
    assert AllowPromotion(H0) not in next_steps(replace(state, initialised=True))
