# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The application status when units are unreachable or lack the data."""

import ops
import pytest
from msgspec.structs import replace

import messages
from actions import overview
from constants import STATUS_WIDTH
from core.state import ChangedUnits, ClusterState
from core.steps import Requeue
from core.values.failover_quorum import QuorumReport
from core.values.maintenance import MaintenanceView, Phase, Refresh
from core.values.nodes import Progress
from core.values.pod import PodView
from decisions import plan
from decisions.cluster import redundancy
from errors import ErrorKind
from loop import status
from tests.unit.support.states import (
    APP,
    H0,
    H1,
    H2,
    H4,
    all_sentinels,
    at_rest,
    replica,
    with_redis,
    with_sentinels,
)


def note(state: ClusterState) -> str | None:
    return "; ".join(redundancy.note(state)) or None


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
        (5, [2], messages.DEGRADED),
        (5, [2, 4], messages.NO_REDUNDANCY),
    ],
)
def test_status_names_missing_units_and_remaining_redundancy(
    size: int, numbers: list[int], text: str
):
    units = ", ".join(f"{APP}/{number}" for number in numbers)
    shown = list(status.app_statuses(lose(size, *numbers)))
    assert shown == [ops.ActiveStatus(f"{text}: no answer from {units}")]


def test_unit_is_not_missing_until_sentinel_reports_it():
    assert note(lose(3, 2, is_noticed=False)) is None


def test_reachable_unit_is_not_missing():
    assert note(replace(lose(3, 2), redis=at_rest().redis)) is None
    loading = replace(lose(3, 2), redis_refusals={H2: ErrorKind.LOADING})
    assert note(loading) == f"Degraded: waiting for {APP}/2 to sync"


SYNCING = replica(H0, link_up=False, priority=0)
WRITING_AOF = replica(H0, priority=0, is_rewriting_aof=True)
RECONNECTING = replica(H0, link_up=False)
ROLLBACK = f"To roll back: juju refresh {APP} --path OLD_FILE"
ALONE = f"Degraded, only {APP}/0 has the data"


@pytest.mark.parametrize(
    ("state", "text", "is_syncing"),
    [
        (at_rest(1), "", False),
        (with_redis(at_rest(), h1=RECONNECTING, h2=RECONNECTING), "", False),
        (with_redis(at_rest(), h2=SYNCING), f"Degraded: waiting for {APP}/2 to sync", True),
        (with_redis(at_rest(), h2=WRITING_AOF), f"Degraded: {APP}/2 cannot take over yet", True),
        (
            with_redis(at_rest(), h2=replica(H0, priority=0)),
            f"Degraded: {APP}/2 cannot take over yet",
            False,
        ),
        (
            with_redis(at_rest(), h1=SYNCING, h2=SYNCING),
            f"{ALONE}: waiting for {APP}/1, {APP}/2 to sync",
            True,
        ),
        (
            with_redis(lose(3, 1), h2=SYNCING),
            f"{ALONE}: no answer from {APP}/1; waiting for {APP}/2 to sync",
            True,
        ),
        (with_redis(at_rest(2), h1=SYNCING), f"{ALONE}: waiting for {APP}/1 to sync", True),
    ],
)
def test_status_names_units_that_lack_the_data(state: ClusterState, text: str, is_syncing: bool):
    assert list(status.app_statuses(state)) == [ops.ActiveStatus(text)]
    assert len(text) <= 120
    assert redundancy.is_syncing(state) == is_syncing


def test_other_status_also_says_that_only_one_unit_has_the_data():
    state = with_redis(at_rest(), h1=SYNCING, h2=SYNCING)
    state = replace(state, config=replace(state.config, problem="Invalid option"))
    expected = ops.BlockedStatus(f"Only {APP}/0 has the data; Invalid option")
    assert list(status.app_statuses(state)) == [expected]

    state = replace(state, config=replace(state.config, problem="x" * 100))
    assert next(status.app_statuses(state)).message.startswith("One copy left; x")


def refreshing(state: ClusterState, phase: Phase, keeps_charm: bool = False) -> ClusterState:
    last, pods = state.planned[-1], len(state.planned)
    refresh = Refresh(phase, last, (last,), pods, keeps_charm=keeps_charm)
    return replace(state, maintenance=MaintenanceView(refresh=refresh))


@pytest.mark.parametrize("keeps_charm", [False, True])
@pytest.mark.parametrize(
    ("state", "phase"),
    [
        (lose(3, 2), Phase.STARTING),
        (lose(5, 4), Phase.REPLACING),
        (with_redis(at_rest(), h2=SYNCING), Phase.COPYING),
    ],
)
def test_refresh_shows_its_progress_and_an_old_unit_shows_the_rollback(
    state: ClusterState, phase: Phase, keeps_charm: bool
):
    state = refreshing(state, phase, keeps_charm)
    (shown,), (own,) = status.app_statuses(state), status.unit_statuses(state)
    assert shown.name == "maintenance" and ";" not in shown.message
    assert shown.message.startswith("Pod update, 1 of" if keeps_charm else "Refresh, 1 of")
    assert own.message == shown.message if keeps_charm else ROLLBACK in own.message
    assert max(len(shown.message), len(own.message)) <= STATUS_WIDTH


@pytest.mark.parametrize("state", [lose(5, 2, 4), with_redis(at_rest(2), h1=SYNCING)])
def test_refresh_hides_neither_second_missing_unit_nor_only_copy(state: ClusterState):
    state = refreshing(state, Phase.STARTING)
    (shown,) = status.app_statuses(state)
    assert shown.message.startswith(("Degraded, ", f"Only {APP}/0 has the data"))
    (own,) = status.unit_statuses(state)
    assert ROLLBACK in own.message[:STATUS_WIDTH]


def test_primary_that_may_lack_confirmed_writes_is_not_called_the_only_copy():
    state = with_redis(at_rest(), h1=SYNCING, h2=SYNCING)
    assert redundancy.only_copy_warning(state)
    waiting = replace(state.failover_quorum, report=QuorumReport(is_waiting=True))
    assert redundancy.only_copy_warning(replace(state, failover_quorum=waiting)) is None


def test_no_unit_is_called_the_only_copy_without_a_primary():
    assert redundancy.only_copy_warning(with_redis(at_rest(), h0=None, h1=SYNCING)) is None


@pytest.mark.parametrize(
    ("view", "loading", "text"),
    [
        (SYNCING, None, f"waiting for {APP}/0 to send the data"),
        (
            replace(SYNCING, progress=Progress(received_bytes=5 * 2**20)),
            None,
            "receiving the data, 5 MiB so far",
        ),
        (None, Progress(keys=1200), "loading the data, 1,200 of 5,000 keys"),
        (None, Progress(keys=1200, loaded_percent=24), "loading the data, 24%"),
        (
            replace(WRITING_AOF, progress=Progress(fork_percent=40)),
            None,
            "in sync, writing its append-only file, 40%",
        ),
    ],
)
def test_status_action_shows_progress_of_a_sync(view, loading, text):
    assert overview.sync_results(at_rest()) == {}
    state = with_redis(
        at_rest(), h0=replace(at_rest().redis[H0], progress=Progress(keys=5000)), h2=view
    )
    state = replace(state, loading={H2: loading} if loading else {})
    assert overview.sync_results(state) == {"sync": f"{APP}/2: {text}"}


def test_unit_that_never_started_is_being_added():
    known = tuple(each for each in at_rest().own_sentinel.replicas if each.host == H1)
    state = all_sentinels(with_redis(at_rest(), h2=None), replicas=known)
    adding = f"Adding units: waiting for {APP}/2 to start"
    assert note(state) == adding
    assert Requeue(messages.WHY_NOT_COMPLETE) in plan.next_steps(state)
    assert note(replace(state, not_joined=frozenset({H2}))) == adding


def test_lost_unit_is_reported_during_scale_up():
    # Sentinels may still list unit 4 from before a scale-down.
    state = replace(lose(5, 2, 4), not_joined=frozenset({H4}))
    assert note(state) == (
        f"Degraded, cannot survive another failure: no answer from {APP}/2; "
        f"Adding units: waiting for {APP}/4 to start"
    )


def test_unit_that_only_other_sentinels_know_is_lost():
    state = lose(3, 2)
    new = replace(state.own_sentinel, replicas=state.own_sentinel.replicas[:1])
    assert note(with_sentinels(state, h0=new)).startswith("Degraded")


def test_leader_in_new_pod_reports_that_it_waits_for_its_redis():
    new_pod = replace(lose(3), pod=PodView(), queried_all=False, redis={}, sentinels={})
    assert note(new_pod) == "Degraded: waiting for Redis to start on redis-k8s/0"
    state = lose(3, 1)
    started = replace(with_sentinels(state, h1=state.own_sentinel), host=H1)
    assert note(started) == "Degraded: waiting for Redis to start on redis-k8s/1"


@pytest.mark.parametrize("option", ["", "memory", "volume-size"])
@pytest.mark.parametrize("phase", [Phase.REPLACING, Phase.STARTING, Phase.COPYING])
def test_overdue_rollout_shows_risk_and_cause_with_a_long_name(option, phase, monkeypatch):
    name = "a-name-of-20-letters"
    monkeypatch.setattr(ClusterState, "unit", lambda _, host: f"{name}/{host[-1]}")
    refresh = Refresh(phase, H2, (H2,), 3, keeps_charm=bool(option), option=option)
    state = replace(lose(3, 2), app=name, maintenance=MaintenanceView(refresh=refresh))
    state = replace(state, restarted_units=ChangedUnits((H1, H2)), now_s=1000)
    (shown,) = status.app_statuses(state)
    assert shown.message.startswith(f"{messages.NO_REDUNDANCY}; ")
    assert "1 of 3 pods: " in shown.message and option in shown.message
    assert len(shown.message) <= STATUS_WIDTH
