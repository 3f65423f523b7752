# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Statuses while units are deployed or added."""

import ops
import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.state import ClusterState, NewUnits
from core.steps import Requeue, SetAppData
from decisions.cluster import new_units
from decisions.cluster.new_units import START_LIMIT_S
from loop import status
from tests.unit.support.states import (
    H0,
    H1,
    H2,
    all_sentinels,
    at_rest,
    primary,
    replica,
    with_redis,
    with_sentinels,
)

SYNCING = replica(H0, link_up=False, priority=0)
LONELY = all_sentinels(at_rest(), has_majority=False, others=frozenset(), replicas=())
"""No Sentinel has discovered anything yet."""
ALONE = with_redis(with_sentinels(LONELY, h1=None, h2=None), h1=None, h2=None)
FENCED = primary(connected_replicas=0)


def new(state: ClusterState, *hosts: str) -> ClusterState:
    return replace(state, now_s=1000, new_units=NewUnits(hosts or state.planned, 1000))


def overdue(state: ClusterState) -> ClusterState:
    return replace(state, now_s=state.now_s + START_LIMIT_S + 1)


def app(state: ClusterState) -> str:
    return next(status.app_statuses(state)).message


@pytest.mark.parametrize(
    ("state", "ready", "diagnosis"),
    [
        (ALONE, 1, "Waiting for majority"),
        (with_redis(at_rest(), h0=None, h1=SYNCING, h2=SYNCING), 0, "The primary"),
        (with_redis(at_rest(), h0=FENCED, h1=SYNCING, h2=SYNCING), 0, "rejects writes"),
        (with_redis(at_rest(), h2=SYNCING), 2, "Degraded"),
    ],
)
def test_deployment_shows_progress_until_it_is_overdue(state, ready: int, diagnosis: str):
    assert app(new(state)) == f"Starting: {ready} of 3 units are ready"
    assert diagnosis in app(overdue(new(state)))


@pytest.mark.parametrize(("hosts", "change"), [((), "Starting"), ((H1, H2), "Adding units")])
@pytest.mark.parametrize("host", [H0, H1])
def test_unit_shows_progress_until_it_is_overdue(host: str, hosts, change: str):
    state = new(replace(LONELY, host=host, is_leader=False, queried_all=False), *hosts)
    progress = ops.WaitingStatus(f"{change}: waiting for all units to be ready")
    assert all(each == progress for each in status.unit_statuses(state))
    assert next(status.unit_statuses(overdue(state))).message.startswith("Waiting for majority")


def test_units_are_new_before_the_leader_has_recorded_them():
    assert app(replace(ALONE, recorded_units=(H0,))) == "Adding units: 1 of 3 units are ready"


@pytest.mark.parametrize(
    ("state", "diagnosis"),
    [
        (with_redis(at_rest(), h0=None, h2=SYNCING), "The primary"),
        (with_redis(at_rest(), h0=FENCED, h2=SYNCING), "rejects writes"),
        (with_redis(at_rest(), h1=SYNCING, h2=SYNCING), "Degraded, only"),
    ],
)
def test_new_unit_hides_no_fault_of_an_earlier_one(state: ClusterState, diagnosis: str):
    assert diagnosis in app(new(state, H2))


def test_units_of_the_legacy_charm_are_not_new():
    state = replace(ALONE, recorded_units=(), initialised=False)
    assert new_units.are_starting(state)
    assert not new_units.are_starting(state.with_passwords(are_in_databag=True))


@pytest.mark.parametrize(
    ("state", "step"),
    [
        (new(at_rest()), SetAppData(c.NEW_UNITS_KEY, "")),
        (new(ALONE), None),
        (overdue(new(ALONE)), SetAppData(c.NEW_UNITS_KEY, "")),
        (new(LONELY), Requeue(messages.WHY_NOT_COMPLETE)),
        (
            replace(new(ALONE, H1), recorded_units=(H0, H1), now_s=1010),
            SetAppData(c.NEW_UNITS_KEY, f"1010 {H1} {H2}"),
        ),
        (at_rest(), None),
    ],
    ids=["ready", "starting", "overdue", "undiscovered", "one more", "at rest"],
)
def test_leader_records_new_units_until_they_are_ready(state: ClusterState, step):
    assert next(new_units.record_steps(state), None) == step
