# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A scale-down during which the remaining unit loses its data."""

from collections.abc import Callable

import pytest

import constants as c
from lab.waiting import wait_until
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, Cluster

pytestmark = pytest.mark.extended


OUTAGE_S = 10.0
LIMIT_S = 180.0


@pytest.mark.parametrize(
    ("persistence", "leader"), [("none", 0), pytest.param("fast", 1, marks=pytest.mark.long)]
)
def test_departing_replica_gives_its_data_to_empty_primary(
    make_cluster: Callable[..., Cluster], persistence: str, leader: int
):
    cluster = make_cluster(2, config={"persistence": persistence})
    staying, departing = cluster.alive()
    assert cluster.primary() == staying
    cluster.model.elect(f"{APP}/{leader}")
    cluster.model.kill_pod(staying, hold_s=OUTAGE_S)
    if persistence != "none":
        cluster.model.empty_disk(staying, "database")
    # The pod agent does this if the removal begins just before the primary is lost.
    assert cluster.ask(departing, "redis", "CONFIG SET replica-priority 0") == ["OK"]
    cluster.model.remove_unit(APP, 1)
    cluster.settle(1)
    assert any("AllowDepartingPromotion" in line for line in cluster.model.log())


@pytest.mark.long
def test_departing_leader_with_only_copy_is_not_held_up_by_quorum(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(3)
    quorum.wait_until_in_effect(cluster, 3)
    staying, departing, third = cluster.alive()
    assert cluster.primary() == staying
    cluster.model.elect(departing)
    for unit in (staying, third):
        cluster.model.kill_pod(unit, hold_s=OUTAGE_S)
        cluster.model.empty_disk(unit, "database")
    assert cluster.ask(departing, "redis", "CONFIG SET replica-priority 0") == ["OK"]
    cluster.model.remove_unit(APP, 2)
    cluster.settle(1)


@pytest.mark.long
def test_departing_replica_replaces_departing_primary_that_lost_its_data(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(3)
    staying, departing, primary = cluster.alive()
    cluster.switch_to(primary)
    cluster.settle(3)
    for unit in (staying, primary):
        cluster.model.kill_pod(unit, hold_s=OUTAGE_S)
        cluster.model.empty_disk(unit, "database")
    assert cluster.ask(departing, "redis", "CONFIG SET replica-priority 0") == ["OK"]
    cluster.model.remove_unit(APP, 2)
    cluster.settle(1)
    assert any("promotion: the best candidate" in line for line in cluster.model.log())


@pytest.mark.long
def test_cache_starts_empty_if_its_sentinel_names_a_removed_primary(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(2, config={"persistence": "none"})
    model, (staying, departing) = cluster.model, cluster.alive()
    cluster.switch_to(departing)
    cluster.settle(2)
    saved = f"{c.SENTINEL_CONF}.saved"
    model.exec(staying, "sentinel", ["cp", "-p", c.SENTINEL_CONF, saved]).check_returncode()
    model.remove_unit(APP, 1)
    cluster.settle(1)

    # As if a failover had promoted the departing unit just before all pods stopped.
    model.exec(staying, "sentinel", ["mv", saved, c.SENTINEL_CONF]).check_returncode()
    before = cluster.pod_ids(0)
    model.kill_pod(staying)
    wait_until(lambda: cluster.pod_ids(0) != before, "the pod is replaced", LIMIT_S)
    cluster.until(lambda: cluster.health_problems(1), LIMIT_S)
    assert any("AllowPromotion" in line for line in model.log())
