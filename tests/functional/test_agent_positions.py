# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A returning primary leads unless another unit shows writes that its file may lack."""

import contextlib
import json
import shutil
import time
from pathlib import Path

import pytest

import constants as c
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    is_writable_primary,
    stop_redis,
    wait_for_log,
    wait_for_position,
)
from tests.functional.helpers.real_cluster import Node, RealCluster, wait_until
from trials.clients.raw import Server
from trials.clients.workload import Workload

YIELDS = "may lack writes of"


def aof_folder(node: Node) -> Path:
    return node.host_path(f"{c.STORAGE_DIR}/appendonlydir")


def position_file(node: Node) -> Path:
    return node.host_path(c.POSITION_FILE)


def push(primary: Node, count: int) -> None:
    """Append to a list, and wait until the replica has that."""
    client = primary.client()
    for number in range(count):
        client.rpush("orders", number)
    assert client.wait(1, 10_000) == 1


def wait_for_positions(primary: Node, replica: Node) -> None:
    """Wait until the replica has stored the position of the primary that includes all writes."""
    wait_until(
        lambda: (
            wait_for_position(replica)["Data"].get("Stamp") == wait_for_position(primary)["Stamp"]
        ),
        "the replica has heard of the last write",
    )


@pytest.fixture
def pair(make_cluster: ClusterFactory) -> RealCluster:
    cluster = make_cluster(2).form()
    push(cluster.primary_node, 10)
    wait_for_positions(*cluster.nodes.values())
    return cluster


def assert_replica_leads(primary: Node, replica: Node, orders: int) -> None:
    wait_until(lambda: is_writable_primary(replica), "the replica takes over")
    wait_until(primary.has_stream, "the former primary replicates")
    assert [each.client().llen("orders") for each in (primary, replica)] == [orders, orders]


@pytest.mark.parametrize(
    "replica_has", ["run on", pytest.param("crashed", marks=pytest.mark.extended)]
)
def test_snapshot_of_primary_erases_no_newer_write(
    pair: RealCluster, tmp_path: Path, replica_has: str
):
    primary, replica = pair.nodes.values()
    snapshot = shutil.copytree(aof_folder(primary), tmp_path / "snapshot")
    push(primary, 20)
    if replica_has == "crashed":
        wait_for_positions(primary, replica)
        replica.kill("redis")
    primary.kill("redis")
    shutil.rmtree(aof_folder(primary))
    shutil.copytree(snapshot, aof_folder(primary))
    primary.start_redis()
    replica.start_redis()
    assert_replica_leads(primary, replica, 30)


@pytest.mark.extended
def test_damaged_primary_is_not_repaired_beside_a_better_copy(pair: RealCluster):
    primary, replica = pair.nodes.values()
    replica.kill("redis")
    primary.kill("redis")
    (path,) = aof_folder(primary).glob("*.incr.aof")
    damaged = path.read_bytes().replace(b"*3", b"?3", 6).replace(b"?3", b"*3", 5)
    path.write_bytes(damaged)
    primary.start_redis()
    wait_until(lambda: primary.redis_status.damage, "the damage is found")
    # No failover can end the wait while one of the two Sentinels is down.
    primary.kill("sentinel")
    replica.start_redis()
    wait_until(
        lambda: (found := primary.redis_status.damage) and found.better_copies, "it compares"
    )
    damage = primary.redis_status.damage
    assert damage and damage.better_copies == (replica.host,)
    permit = primary.host_path(c.REPAIR_PERMIT)
    permit.with_suffix(".new").write_text(str(damage.bytes))
    permit.with_suffix(".new").rename(permit)
    wait_for_log(primary, "the file is not repaired")
    pair.start(primary.host)
    assert_replica_leads(primary, replica, 10)
    (kept,) = primary.host_path(c.STORAGE_DIR).glob("damaged-log/appendonlydir/*.incr.aof")
    assert kept.read_bytes() == damaged


@pytest.mark.extended
def test_primary_that_is_killed_under_all_kinds_of_writes_restarts_in_place(pair: RealCluster):
    primary, replica = pair.nodes.values()
    server = Server(primary.host, primary.state.credentials["default"])
    for seed in range(3):
        with contextlib.closing(Workload(server, seed, ())) as workload:
            wait_for_positions(primary, replica)
            for _ in range(1500):
                workload.send()
        primary.restart_redis()
        wait_until(
            lambda: is_writable_primary(primary) or YIELDS in primary.log("redis"), "it starts"
        )
        assert YIELDS not in primary.log("redis")
        wait_until(replica.has_stream, "the replica has synced")


@pytest.mark.extended
def test_idle_units_store_no_position(pair: RealCluster):
    paths = [position_file(node) for node in pair.nodes.values()]
    client = pair.primary_node.client()
    before = [path.stat().st_mtime_ns for path in paths]
    for _ in range(30):
        client.publish("channel", "no write")
        time.sleep(0.1)
    assert [path.stat().st_mtime_ns for path in paths] == before


@pytest.mark.extended
def test_replica_that_stops_under_writes_knows_its_exact_position(pair: RealCluster):
    _, replica = pair.nodes.values()
    with pair.writer() as writer:
        writer.wait_for_writes()
        assert stop_redis(replica) == 0
    stored = json.loads(position_file(replica).read_text())
    size = sum(path.stat().st_size for path in aof_folder(replica).glob("appendonly.aof.*.*.*"))
    assert (stored["Boot"], stored["AOF"]["Bytes"]) == ("", size)
