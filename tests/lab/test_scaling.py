# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Scaling under writes, for each removal order and departed-event timing of Juju."""

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from threading import Event

import pytest

from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster
from trials.cluster import FORMING_LIMIT_S, limit_for

pytestmark = pytest.mark.long

type Make = Callable[..., Cluster]


def scale_up(cluster: Cluster, units: int) -> None:
    cluster.model.add_unit(APP, units - len(cluster.units()))
    cluster.settle(units)


def scale_down(cluster: Cluster, units: int) -> list[str]:
    """Scale down to ``units`` in one step, and return the removed units."""
    leaving = cluster.model.remove_unit(APP, len(cluster.units()) - units)
    cluster.settle(units)
    return sorted(leaving)


def scale_to_zero_and_back(cluster: Cluster, units: int) -> None:
    """Scale to zero and up again; the data must survive on the volumes."""
    cluster.model.remove_unit(APP, len(cluster.units()))
    cluster.until(lambda: list(cluster.units()))
    assert cluster.status_mismatch(APP, "waiting", "No units: add some") == []
    cluster.model.add_unit(APP, units)
    cluster.settle(units)


def test_scaling_through_1_3_5_3_1_0_3_units(make_cluster: Make):
    cluster = make_cluster(1, departed="early")
    scale_up(cluster, 3)
    scale_up(cluster, 5)
    cluster.switch_to(f"{APP}/4")
    assert scale_down(cluster, 3) == [f"{APP}/3", f"{APP}/4"]
    cluster.switch_to(f"{APP}/2")
    cluster.model.elect(f"{APP}/2")
    assert scale_down(cluster, 1) == [f"{APP}/1", f"{APP}/2"]
    scale_to_zero_and_back(cluster, 3)


@pytest.mark.parametrize("departed", ["late", "never"])
def test_lowest_units_are_removed_including_primary_and_leader(make_cluster: Make, departed: str):
    cluster = make_cluster(3, departed=departed, juju_version="4.1.0")
    assert cluster.primary() == cluster.leader() == f"{APP}/0"
    assert scale_down(cluster, 1) == [f"{APP}/0", f"{APP}/1"]
    scale_up(cluster, 3)


def test_scaling_from_5_to_1_to_0_and_back_without_departed_events(make_cluster: Make):
    cluster = make_cluster(5, departed="never")
    cluster.switch_to(f"{APP}/3")
    scale_down(cluster, 1)
    scale_to_zero_and_back(cluster, 3)


def test_scale_down_does_not_wait_for_queued_actions_of_the_leader(make_cluster: Make):
    cluster, is_done = make_cluster(4), Event()
    leader = f"{APP}/0"
    cluster.model.elect(leader)
    cluster.model.wait_idle()

    def keep_busy() -> None:
        while not is_done.is_set():
            cluster.run("status", unit=leader)

    with ThreadPoolExecutor() as pool:
        operators = [pool.submit(keep_busy) for _ in range(3)]
        try:
            (removed,) = cluster.model.remove_unit(APP)
            cluster.until(lambda: [removed] * (removed in cluster.units()))
            state = cluster.ask(leader, "sentinel", f"SENTINEL MASTER {APP}")
            assert state[state.index("quorum") + 1] == "2"
            cluster.until(lambda: cluster.problems(3))
        finally:
            is_done.set()
    assert [each.result() for each in operators] == [None] * 3


@pytest.mark.parametrize("killed", [False, True])
def test_removed_primary_waits_until_remaining_unit_has_its_data(make_cluster: Make, killed: bool):
    cluster = make_cluster(2)
    remaining, departing = f"{APP}/0", f"{APP}/1"
    cluster.switch_to(departing)
    cluster.model.kill_pod(remaining, hold_s=15)
    cluster.model.remove_unit(APP)
    reason = "Removing unit: no replica can take over"
    # Use the status history, because the unit may be gone before the first poll.
    cluster.until(lambda: cluster.status_never_seen(departing, "waiting", reason))
    if killed:
        cluster.model.kill_pod(departing)
    cluster.settle(1)


def test_removed_primary_waits_for_replica_after_unit_agent_restart(
    make_cluster: Make,
):
    """Juju breaks the peer relation before ``stop``, and goal-state cannot show the removal."""
    cluster = make_cluster(2)
    remaining, departing = f"{APP}/0", f"{APP}/1"
    cluster.model.kill_pod(departing)
    cluster.settle(2)
    cluster.switch_to(departing)
    cluster.model.settings({"tool_faults": "goal-state:always"})
    cluster.model.kill_pod(remaining, hold_s=30)
    cluster.model.remove_unit(APP)
    reason = "Removing unit: no replica can take over"
    cluster.until(lambda: cluster.status_never_seen(departing, "waiting", reason))
    cluster.model.settings({"tool_faults": ""})
    cluster.settle(1)
    ran = [hook.name for hook in cluster.model.hooks() if hook.unit == departing]
    # Pebble events can occur between any two hooks.
    ran = [name for name in ran if "pebble" not in name]
    assert ran[-3:] == ["redis-peers-relation-broken", "stop", "remove"]


def test_two_units_that_replicate_from_each_other_are_repaired(make_cluster: Make):
    """Simulates a handover whose target dies before any Sentinel sees its promotion."""
    cluster = make_cluster(2)
    old, target = cluster.primary(), cluster.replicas()[0]
    cluster.ask(target, "redis", "CONFIG SET replica-priority 0")
    cluster.ask(old, "redis", f"REPLICAOF {cluster.host(target)} {PORTS['redis']}")
    cluster.settle(2)
    assert cluster.primary() == target


def test_units_added_before_leader_has_recorded_failover_find_new_primary(make_cluster: Make):
    cluster = make_cluster(3)
    old = cluster.primary()
    assert cluster.leader() == old
    cluster.model.kill_pod(old, hold_s=600)
    assert cluster.primary() != old
    assert cluster.recorded_primary() == old
    cluster.model.add_unit(APP, 3)
    cluster.until(
        lambda: ["no repair yet"] * ("RenewSentinel" not in str(cluster.model.log())),
        limit_for(6, FORMING_LIMIT_S),
    )
    cluster.model.return_pod(old)
    cluster.settle(6)
    assert cluster.primary() != old
