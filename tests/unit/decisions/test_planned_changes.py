# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A planned change shows its progress while it goes well, and any other fault."""

import ops
import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.parsers.options import Config
from core.state import ChangedUnits, ClusterState, RolloutView
from core.steps import Requeue, SetAppData
from core.values.maintenance import MaintenanceView, Phase, Refresh
from decisions.cluster import planned_changes
from decisions.cluster.planned_changes import LIMIT_S
from loop import status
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

SYNCING = replica(H0, link_up=False, priority=0)
LONELY = all_sentinels(at_rest(), has_majority=False, others=frozenset(), replicas=())
"""No Sentinel has discovered anything yet."""
ALONE = with_redis(with_sentinels(LONELY, h1=None, h2=None), h1=None, h2=None)
FENCED = primary(connected_replicas=0)


def new(state: ClusterState, *hosts: str) -> ClusterState:
    return replace(state, now_s=1000, scaled_units=ChangedUnits(hosts or state.planned, 1000))


def overdue(state: ClusterState) -> ClusterState:
    return replace(state, now_s=state.now_s + LIMIT_S + 1)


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


@pytest.mark.parametrize(
    ("host", "hosts", "shown"),
    [
        (H0, (), ops.MaintenanceStatus("Starting: waiting for all units to be ready")),
        (H1, (H1, H2), ops.MaintenanceStatus("Adding units: waiting for all units to be ready")),
        (H0, (H1, H2), ops.ActiveStatus()),
    ],
)
def test_only_a_new_unit_shows_progress_until_it_is_overdue(host: str, hosts, shown):
    state = new(replace(LONELY, host=host, is_leader=False, queried_all=False), *hosts)
    assert list(status.unit_statuses(state)) == [shown]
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
    assert planned_changes.goes_well(state)
    assert not planned_changes.goes_well(state.with_passwords(are_in_databag=True))


@pytest.mark.parametrize(
    ("state", "step"),
    [
        (new(at_rest()), SetAppData(c.SCALED_UNITS_KEY, "")),
        (new(ALONE), None),
        (overdue(new(ALONE)), SetAppData(c.SCALED_UNITS_KEY, "")),
        (new(LONELY), Requeue(messages.WHY_NOT_COMPLETE)),
        (
            replace(new(ALONE, H1), recorded_units=(H0, H1), now_s=1010),
            SetAppData(c.SCALED_UNITS_KEY, f"1010 {H1} {H2}"),
        ),
        (at_rest(), None),
    ],
    ids=["ready", "starting", "overdue", "undiscovered", "one more", "at rest"],
)
def test_leader_records_new_units_until_they_are_ready(state: ClusterState, step):
    assert next(planned_changes.record_steps(state), None) == step


def lose(state: ClusterState, *hosts: str) -> ClusterState:
    """Stop some pods, and let the other Sentinels notice."""
    silent = {f"h{host[-1]}": None for host in hosts}
    known = tuple(replace(each, down=each.host in hosts) for each in state.own_sentinel.replicas)
    return all_sentinels(with_sentinels(with_redis(state, **silent), **silent), replicas=known)


SCALED_DOWN = new(replace(at_rest(5), planned=(H0, H1, H2), recorded_units=(H0, H1, H2)), H3, H4)


@pytest.mark.parametrize("state", [SCALED_DOWN, lose(SCALED_DOWN, H3, H4), new(LONELY, H3, H4)])
def test_remaining_units_stay_active_while_sentinels_forget_the_removed_ones(state):
    assert list(status.unit_statuses(state)) == [ops.ActiveStatus()]
    removing = ops.MaintenanceStatus("Removing redis-k8s/3, redis-k8s/4")
    assert list(status.app_statuses(state)) == [removing]
    assert list(planned_changes.record_steps(state)) == [Requeue(messages.WHY_NOT_COMPLETE)]
    assert next(status.unit_statuses(overdue(state))).name == "waiting"


@pytest.mark.parametrize(
    ("state", "diagnosis"),
    [
        (lose(SCALED_DOWN, H2), "Degraded"),
        (with_redis(SCALED_DOWN, h0=FENCED), "Primary rejects writes"),
        (with_sentinels(SCALED_DOWN, h1=None, h2=None), "Waiting for majority"),
    ],
)
def test_scale_down_hides_no_fault(state: ClusterState, diagnosis: str):
    assert app(state).startswith(diagnosis)


@pytest.mark.parametrize(
    "state", [SCALED_DOWN, with_redis(at_rest(), h0=primary(handover_locks=1))]
)
def test_switchover_is_no_fault_although_it_disconnects_sentinels(state: ClusterState):
    known = tuple(replace(each, down=True) for each in state.own_sentinel.replicas)
    state = all_sentinels(state, failing_over=True, replicas=known)
    follower = replace(state, host=H1, is_leader=False, queried_all=False)
    assert list(status.unit_statuses(follower)) == [ops.ActiveStatus()]
    assert "Failover" not in app(state)
    assert "Failover" in app(all_sentinels(with_redis(state, h0=None), primary_down_ms=5000))


def rolling(state: ClusterState) -> ClusterState:
    """Return a rollout that has replaced the highest pod."""
    refresh = Refresh(Phase.STARTING, state.planned[-1], state.planned[-1:], len(state.planned))
    return replace(state, maintenance=MaintenanceView(refresh=refresh))


def restarted(state: ClusterState, *hosts: str) -> ClusterState:
    return replace(state, now_s=1000, restarted_units=ChangedUnits(hosts, 1000))


WITHOUT_TRUST = replace(at_rest(), rollout=RolloutView("old", "old", {H2: "new"}))


@pytest.mark.parametrize(
    ("state", "hosts", "progress"),
    [
        (rolling(lose(at_rest(), H2)), (H1, H2), "Refresh, 1 of 3 pods"),
        (lose(WITHOUT_TRUST, H1), (H1, H2), "Charm refresh in progress"),
        (replace(lose(at_rest(), H1), restarting=H1), (H1,), "Restarting units: 2 of 3"),
    ],
)
def test_restart_in_turn_shows_progress_until_it_is_overdue(state, hosts, progress: str):
    record = SetAppData(c.RESTARTED_UNITS_KEY, " ".join(("0", *hosts)))
    assert list(planned_changes.record_steps(state)) == [record]
    assert app(state).startswith(progress) and app(restarted(state, *hosts)) == app(state)
    assert app(overdue(restarted(state, *hosts))).startswith("Degraded")


def test_rollout_lasts_until_its_last_pod_is_ready():
    state = restarted(with_redis(at_rest(of=H1), h0=replace(SYNCING, primary_host=H1)), H0, H1)
    assert app(state) == "Restarting units: 2 of 3 units are ready"
    assert list(planned_changes.record_steps(state)) == []
    ended = SetAppData(c.RESTARTED_UNITS_KEY, "")
    assert list(planned_changes.record_steps(restarted(at_rest(), H0, H1))) == [ended]


def test_long_transfer_of_data_is_not_overdue():
    receiving = replace(SYNCING, progress=replace(SYNCING.progress, received_bytes=2**30))
    state = overdue(restarted(rolling(with_redis(at_rest(), h2=receiving)), H1, H2))
    assert app(state).startswith("Refresh, 1 of 3 pods")


@pytest.mark.parametrize("hosts", [(H1,), (H3, H4), (H2, H4)])
def test_rollout_explains_only_the_one_unit_in_turn(hosts: tuple[str, ...]):
    assert app(rolling(lose(at_rest(5), *hosts))).startswith("Degraded")


def test_rollout_of_two_units_waits_for_majority():
    state = rolling(all_sentinels(lose(at_rest(2), H1), has_majority=False))
    assert "Waiting for majority" in app(state)


@pytest.mark.parametrize("config", [Config(memory_bytes=2**30), Config(millicores=500)])
def test_deployment_lasts_until_the_pods_have_their_size(config: Config):
    state = new(replace(at_rest(), config=config, maintenance=MaintenanceView(lacks_cpu=True)))
    awaited = [ops.MaintenanceStatus(messages.SIZE_AWAITED)]
    assert list(status.app_statuses(state)) == list(status.unit_statuses(state)) == awaited
    assert list(planned_changes.record_steps(state)) == []

    untrusted = replace(state, maintenance=MaintenanceView(is_forbidden=True, lacks_cpu=True))
    assert "needs trust" in app(untrusted)
    assert list(status.unit_statuses(untrusted)) == [ops.ActiveStatus()]
