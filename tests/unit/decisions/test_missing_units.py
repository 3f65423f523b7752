# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The application status when units are unreachable."""

from dataclasses import replace

import ops
import pytest

import messages
from core.state import ClusterState
from core.steps import Requeue
from core.values.pod import PodView
from decisions import missing_units, plan
from errors import ErrorKind
from loop import status
from tests.unit.support.states import (
    APP,
    H1,
    H2,
    H4,
    all_sentinels,
    at_rest,
    with_redis,
    with_sentinels,
)


def lose(size: int, *numbers: int, is_noticed: bool = True) -> ClusterState:
    state = at_rest(size)
    lost = {state.planned[number] for number in numbers}
    known = state.own_sentinel.replicas
    replicas = tuple(replace(each, down=is_noticed and each.host in lost) for each in known)
    silent = {f"h{number}": None for number in numbers}
    return all_sentinels(with_sentinels(with_redis(state, **silent), **silent), replicas=replicas)


@pytest.mark.parametrize(
    ("size", "numbers", "text"),
    [
        (3, [2], messages.NO_REDUNDANCY),
        (4, [1], messages.NO_REDUNDANCY),
        (5, [2], messages.UNITS_MISSING),
        (5, [2, 4], messages.NO_REDUNDANCY),
    ],
)
def test_status_names_missing_units_and_remaining_redundancy(
    size: int, numbers: list[int], text: str
):
    units = ", ".join(f"{APP}/{number}" for number in numbers)
    shown = list(status.app_statuses(lose(size, *numbers)))
    assert shown == [ops.ActiveStatus(text.format(units=units))]


def test_unit_is_not_missing_until_sentinel_reports_it():
    assert missing_units.note(lose(3, 2, is_noticed=False)) is None


def test_reachable_unit_is_not_missing():
    assert missing_units.note(replace(lose(3, 2), redis=at_rest().redis)) is None
    assert missing_units.note(replace(lose(3, 2), redis_refusals={H2: ErrorKind.LOADING})) is None


def test_unit_that_never_started_is_being_added():
    known = tuple(each for each in at_rest().own_sentinel.replicas if each.host == H1)
    state = all_sentinels(with_redis(at_rest(), h2=None), replicas=known)
    adding = f"Adding units: waiting for {APP}/2 to start"
    assert missing_units.note(state) == adding
    assert Requeue(messages.WHY_NOT_COMPLETE) in plan.next_steps(state)
    assert missing_units.note(replace(state, not_joined=frozenset({H2}))) == adding


def test_lost_unit_is_reported_during_scale_up():
    # Sentinels may still list unit 4 from before a scale-down.
    state = replace(lose(5, 2, 4), not_joined=frozenset({H4}))
    assert missing_units.note(state) == (
        f"Degraded, cannot survive another failure: no answer from {APP}/2; "
        f"Adding units: waiting for {APP}/4 to start"
    )


def test_unit_that_only_other_sentinels_know_is_lost():
    state = lose(3, 2)
    new = replace(state.own_sentinel, replicas=state.own_sentinel.replicas[:1])
    assert missing_units.note(with_sentinels(state, h0=new)).startswith("Degraded")


def test_leader_in_new_pod_reports_that_it_waits_for_its_redis():
    new_pod = replace(lose(3), pod=PodView(), queried_all=False, redis={}, sentinels={})
    assert missing_units.note(new_pod) == "Degraded: waiting for Redis to start on redis-k8s/0"
    state = lose(3, 1)
    started = replace(with_sentinels(state, h1=state.own_sentinel), host=H1)
    assert missing_units.note(started) == "Degraded: waiting for Redis to start on redis-k8s/1"
