# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Growing and shrinking under writes, whatever the Juju version tells and removes."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster

Make = Callable[..., Cluster]


def grow(cluster: Cluster, units: int) -> None:
    cluster.model.add_unit(APP, units - len(cluster.units()))
    cluster.settle(units)


def shrink(cluster: Cluster, units: int) -> list[str]:
    """Remove all but so many units at once, and return which went."""
    leaving = cluster.model.remove_unit(APP, len(cluster.units()) - units)
    cluster.settle(units)
    return sorted(leaving)


def to_zero_and_back(cluster: Cluster, units: int) -> None:
    """Remove every unit, add some again: the data are those of the volumes."""
    cluster.model.remove_unit(APP, len(cluster.units()))
    cluster.until(lambda: list(cluster.units()))
    assert cluster.shows(APP, "waiting", "No units: add some") == []
    cluster.model.add_unit(APP, units)
    cluster.settle(units)


def test_single_unit_serves_and_later_the_primary_and_leader_are_removed(make_cluster: Make):
    cluster = make_cluster(1, departed="early", leavers="highest")
    cluster.check()
    (view,) = cluster.views().values()
    assert view.redis and view.redis.role == "primary"
    assert view.sentinel and (view.sentinel.quorum, view.sentinel.others) == (1, 0)
    grow(cluster, 3)
    cluster.switch_to(f"{APP}/2")
    cluster.model.elect(f"{APP}/2")
    assert shrink(cluster, 1) == [f"{APP}/1", f"{APP}/2"]


@pytest.mark.long
def test_scaling_through_1_3_5_3_1_0_3_units(make_cluster: Make):
    cluster = make_cluster(1, departed="early", leavers="highest")
    grow(cluster, 3)
    grow(cluster, 5)
    cluster.switch_to(f"{APP}/4")
    assert shrink(cluster, 3) == [f"{APP}/3", f"{APP}/4"]
    cluster.switch_to(f"{APP}/2")
    cluster.model.elect(f"{APP}/2")
    assert shrink(cluster, 1) == [f"{APP}/1", f"{APP}/2"]
    to_zero_and_back(cluster, 3)


@pytest.mark.long
@pytest.mark.parametrize("departed", ["late", "never"])
def test_lowest_units_are_removed_including_primary_and_leader(make_cluster: Make, departed: str):
    cluster = make_cluster(3, departed=departed, leavers="lowest")
    assert cluster.primary() == cluster.leader() == f"{APP}/0"
    assert shrink(cluster, 1) == [f"{APP}/0", f"{APP}/1"]
    grow(cluster, 3)


@pytest.mark.long
def test_scaling_from_5_to_1_to_0_and_back_without_departed_events(make_cluster: Make):
    cluster = make_cluster(5, departed="never", leavers="highest")
    cluster.switch_to(f"{APP}/3")
    shrink(cluster, 1)
    to_zero_and_back(cluster, 3)


@pytest.mark.long
@pytest.mark.parametrize("killed", [False, True])
def test_a_primary_leaves_when_a_unit_that_stays_has_its_data(make_cluster: Make, killed: bool):
    cluster = make_cluster(2)
    stays, leaves = f"{APP}/0", f"{APP}/1"
    cluster.switch_to(leaves)
    cluster.model.kill_pod(stays, hold_s=15)
    cluster.model.remove_unit(APP)
    reason = "Removing unit: no replica can take over"
    # The pod that is back may be in sync, and the unit gone, before anybody has looked.
    cluster.until(lambda: cluster.showed(leaves, "waiting", reason))
    if killed:
        cluster.model.kill_pod(leaves)
    cluster.settle(1)


@pytest.mark.long
def test_a_primary_whose_agent_had_started_anew_does_not_leave_with_the_only_copy(
    make_cluster: Make,
):
    """Juju ends the relation of its peers before ``stop``; and here says no more that it goes."""
    cluster = make_cluster(2)
    stays, leaves = f"{APP}/0", f"{APP}/1"
    cluster.model.kill_pod(leaves)
    cluster.settle(2)
    cluster.switch_to(leaves)
    cluster.model.settings({"tool_faults": "goal-state:always"})
    cluster.model.kill_pod(stays, hold_s=30)
    cluster.model.remove_unit(APP)
    reason = "Removing unit: no replica can take over"
    cluster.until(lambda: cluster.showed(leaves, "waiting", reason))
    cluster.model.settings({"tool_faults": ""})
    cluster.settle(1)
    ran = [hook.name for hook in cluster.model.hooks() if hook.unit == leaves]
    # Pebble's events may come between any two hooks.
    ran = [name for name in ran if "pebble" not in name]
    assert ran[-3:] == ["redis-peers-relation-broken", "stop", "remove"]


@pytest.mark.long
def test_two_units_that_replicate_from_each_other_are_repaired(make_cluster: Make):
    """As after a handover whose target dies before any Sentinel has seen its promotion."""
    cluster = make_cluster(2)
    old, target = cluster.primary(), cluster.replicas()[0]
    cluster.ask(target, "redis", "CONFIG SET replica-priority 0")
    cluster.ask(old, "redis", f"REPLICAOF {cluster.host(target)} {PORTS['redis']}")
    cluster.settle(2)
    assert cluster.primary() == target
