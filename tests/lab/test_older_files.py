# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""At default options, a file that is older or damaged replaces no newer copy of the data."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import Cluster
from tests.lab.helpers.outages import (
    HOLD_S,
    STORAGE,
    Orders,
    kill_pods,
    no_failover,
    on_volume,
    reply,
    return_pods,
    stop_pods,
)
from tests.lab.helpers.shared_cluster import FAILED, SharedCluster
from trials.chaos.injector import wait_for_writes
from trials.clients import checker
from trials.writers import Writers

pytestmark = pytest.mark.long

# These faults may lose the writes of the usual background writers, which nothing confirms.
SETTINGS = {"period_s": None, "hook_errors_only": True, "disks": True, "storage_mb": 256}
BLOCK = 4096
FIND_AOF = "part=$(ls -v appendonlydir/*.incr.aof | tail -n 1)"
LASTING_S = 15.0
"""A status that lasts this long after all pods are back is no step of the recovery."""


def of_size(*sizes: int) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("cluster", sizes, indirect=True)


@pytest.fixture
def cluster(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """The shared cluster, with the number of units that ``of_size`` gives."""
    cluster = shared.get(request.param)
    if request.param > 2:
        quorum.wait_until_in_effect(cluster)
    assert cluster.until_idle() == []
    yield cluster
    if request.node.stash.get(FAILED, False):
        shared.drop()


def assert_recovers_with(cluster: Cluster, orders: Orders) -> None:
    """Assert that all units become active by themselves, with every confirmed write."""
    cluster.until_healthy()
    assert orders.missing() == []
    orders.confirm(cluster.primary(), 1, len(cluster.replicas()))
    assert cluster.errors() == []


@contextmanager
def confirming_writers(cluster: Cluster, folder: Path) -> Iterator[Writers]:
    """Run writers that count only what all replicas have confirmed."""
    replicas, prefix = len(cluster.replicas()), f"{folder.name}-"
    writers = Writers(cluster.model, cluster.access, folder, prefix, 0.02, replicas=replicas)
    try:
        for client, log in writers.logs.items():
            wait_for_writes(log, client)
        yield writers
    finally:
        failures = writers.stop()
    assert failures == []


def lost_on(cluster: Cluster, unit: str, writers: Writers) -> list[str]:
    """Describe the writers whose confirmed writes are not all on a unit."""
    found = []
    for client, writes in writers.written().items():
        lines = cluster.ask(unit, "redis", f"LRANGE {writers.keys[client]} 0 -1")
        if lost := checker.lost(writes, [int(line) for line in lines if line]):
            found.append(f"{unit} lacks {len(lost)} confirmed writes of {client}")
    return found


def cut_power_of_all_but(cluster: Cluster, survivor: str, orders: Orders) -> None:
    """Cut the power while the primary has confirmed writes that it has not flushed."""
    primary, replicas = cluster.primary(), cluster.replicas()
    victims = [unit for unit in cluster.alive() if unit != survivor]
    cluster.model.elect(survivor)  # Saves the wait for Juju's lease.
    orders.confirm(primary, 200, len(replicas))
    cluster.model.cut_power(victims, hold_s=HOLD_S)
    cluster.until(lambda: not_flagged_down(cluster, survivor, f"MASTER {cluster.access.name}"))
    return_pods(cluster, *victims)


def not_flagged_down(cluster: Cluster, unit: str, query: str) -> list[str]:
    lines = cluster.ask(unit, "sentinel", f"SENTINEL {query}")
    return [] if any("s_down" in line for line in lines) else [f"{unit} sees no server down"]


@of_size(2)
def test_power_cut_of_primary_loses_no_confirmed_write(cluster: Cluster, tmp_path: Path):
    (survivor,), orders = cluster.replicas(), Orders(cluster)
    with confirming_writers(cluster, tmp_path) as writers:
        cut_power_of_all_but(cluster, survivor, orders)
        assert_recovers_with(cluster, orders)
        cluster.until(writers.silent)
        assert [each for unit in cluster.alive() for each in lost_on(cluster, unit, writers)] == []


@of_size(2)
def test_primary_with_bad_block_takes_the_replicas_data_and_keeps_its_file(cluster: Cluster):
    primary, (replica,), orders = cluster.primary(), cluster.replicas(), Orders(cluster)
    orders.confirm(primary, 1000, 1)
    stop_pods(cluster, replica, primary)
    zero_block = f"""{FIND_AOF}
        at=$(grep -abo {orders.key} $part | sed -n '100s/:.*//p')
        test $((at + 2 * {BLOCK})) -lt $(wc -c <$part) -a -n "$at"
        dd if=/dev/zero of=$part bs=1 seek=$at count={BLOCK} conv=notrunc status=none
        sha256sum <$part"""
    checksum = on_volume(cluster, primary, zero_block).split()[0]
    return_pods(cluster, primary, replica)
    assert_recovers_with(cluster, orders)
    assert checksum in on_volume(cluster, primary, "find damaged-log -type f -exec sha256sum {} +")


@of_size(2, 3)
def test_snapshot_of_running_primary_erases_no_newer_write(cluster: Cluster):
    primary, replicas, orders = cluster.primary(), cluster.replicas(), Orders(cluster)
    orders.confirm(primary, 10, len(replicas))
    snapshot = cluster.model.snapshot_volume(primary, STORAGE)
    orders.confirm(primary, 990, len(replicas))
    with no_failover(cluster, *replicas):
        kill_pods(cluster, primary)
        cluster.model.restore_volume(primary, STORAGE, snapshot)
        return_pods(cluster, primary)
    assert_recovers_with(cluster, orders)


@of_size(3)
def test_only_unit_that_kept_its_power_leads_or_is_kept_for_the_operator(
    cluster: Cluster, tmp_path: Path
):
    survivor, orders = cluster.replicas()[0], Orders(cluster)

    def asks_for_operator() -> bool:
        return "force-failover" in " ".join(cluster.not_active(3))

    def undecided() -> list[str]:
        return [] if asks_for_operator() else cluster.not_active(3) or cluster.problems(3)

    with confirming_writers(cluster, tmp_path) as writers:
        cut_power_of_all_but(cluster, survivor, orders)
        cluster.until(undecided, hold_s=LASTING_S)
        assert orders.missing(survivor) + lost_on(cluster, survivor, writers) == []
        if asks_for_operator():
            cluster.run("force-failover", {"unit": survivor, "confirm": True})
        assert_recovers_with(cluster, orders)
        assert cluster.primary() == survivor
        cluster.until(writers.silent)
        assert [each for unit in cluster.alive() for each in lost_on(cluster, unit, writers)] == []


@of_size(3)
def test_drained_replica_does_not_block_the_failover_when_it_returns(cluster: Cluster):
    primary, (current, drained), orders = cluster.primary(), cluster.replicas(), Orders(cluster)
    cluster.model.elect(current)  # Saves the wait for Juju's lease.
    orders.confirm(primary, 100, 2)
    stop_pods(cluster, drained)
    cluster.until(lambda: not_flagged_down(cluster, current, f"REPLICAS {cluster.access.name}"))
    orders.confirm(primary, 900, 1)
    kill_pods(cluster, primary)
    return_pods(cluster, drained)

    def refusals() -> list[str]:
        replies = [reply(cluster, u, "SET probe 1", "WAIT 1 1000") for u in (current, drained)]
        return [] if "OK\n1" in replies else replies + cluster.not_active(3)

    cluster.until(refusals)
    assert orders.missing(current, drained) == []
    return_pods(cluster, primary)
    assert_recovers_with(cluster, orders)


@of_size(3)
def test_all_pods_restart_although_the_primarys_file_ends_in_zeros(cluster: Cluster):
    primary, replicas, orders = cluster.primary(), cluster.replicas(), Orders(cluster)
    orders.confirm(primary, 1000, 2)
    # Redis postpones writes to the AOF during an fsync.
    cluster.until(
        lambda: [
            f"the AOF of {unit} lacks writes"
            for unit in cluster.alive()
            if "aof_buffer_length:0" not in reply(cluster, unit, "INFO persistence")
        ]
    )
    kill_pods(cluster, *replicas, primary)
    on_volume(cluster, primary, f"{FIND_AOF}; head -c {BLOCK} /dev/zero >>$part")
    return_pods(cluster, primary, *replicas)
    assert_recovers_with(cluster, orders)


@of_size(3, 2)
def test_snapshot_of_stopped_primary_erases_no_newer_write(cluster: Cluster):
    """The snapshot is of a clean exit, and no unit runs on to remember the later writes."""
    primary, replicas, orders = cluster.primary(), cluster.replicas(), Orders(cluster)
    orders.confirm(primary, 10, len(replicas))
    stop_pods(cluster, *replicas, primary)
    snapshot = cluster.model.snapshot_volume(primary, STORAGE)
    return_pods(cluster, primary, *replicas)
    cluster.until_healthy()
    cluster.move_primary(primary)

    orders.confirm(primary, 990, len(replicas))
    # No Sentinel can replace a primary that stops last and starts first.
    stop_pods(cluster, *replicas, primary)
    cluster.model.restore_volume(primary, STORAGE, snapshot)
    return_pods(cluster, primary, *replicas)
    assert_recovers_with(cluster, orders)
