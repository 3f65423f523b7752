# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A starting replica may skip loading its local data and do a full sync instead."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from redis.exceptions import MasterDownError

import constants as c
from tests.functional.helpers.pod_agent import (
    KEYS,
    delay_next_load,
    fill,
    is_reachable,
    remove_load_delay,
    wait_for_eligibility,
    wait_for_log,
)
from tests.functional.helpers.real_cluster import CREDENTIALS, Node, RealCluster, wait_until

LOADED = "DB loaded from"


@pytest.fixture
def node(real_cluster: RealCluster) -> Iterator[Node]:
    """Yield a killed replica whose pod agent treats the dataset on its volume as large."""
    real_cluster.replicate("precious")
    node = real_cluster.replica_nodes[0]
    node.kill("redis")
    node.set(largeBytes=1, source=0.5)
    yield node
    node.kill("redis")


def test_replica_with_large_dataset_syncs_without_loading_its_own_file(
    real_cluster: RealCluster, node: Node
):
    real_cluster.write(real_cluster.primary, "later")
    node.start_redis()
    wait_for_log(
        node, f"replica, by full sync without loading local data primary={real_cluster.primary}"
    )
    wait_for_eligibility(node)
    assert LOADED not in node.log("redis")
    assert real_cluster.keys(node.host) == real_cluster.keys(real_cluster.primary)
    assert node.redis.view().is_aof_complete
    with node.client() as client:
        assert client.config_get("replica-serve-stale-data")["replica-serve-stale-data"] == "yes"
    # The synced data must now be on the replica's volume.
    real_cluster.primary_node.freeze("redis")
    node.restart_redis()
    wait_until(lambda: {"precious", "later"} <= real_cluster.keys(node.host), "the data is loaded")


@pytest.mark.extended
def test_replica_that_crashed_on_its_data_does_full_sync(real_cluster: RealCluster):
    """The agent must not depend on the error text in the Redis log."""
    primary, node = real_cluster.primary_node, real_cluster.replica_nodes[0]
    real_cluster.replicate("precious")
    node.kill("redis")
    (part,) = node.host_path(f"{c.STORAGE_DIR}/appendonlydir").glob("*.incr.aof")
    part.write_bytes(b"*1\r\n$3\r\nSXT\r\n")
    node.start_redis()
    wait_for_eligibility(node)
    assert real_cluster.keys(node.host) == real_cluster.keys(primary.host)
    assert node.redis.view().is_aof_complete


@pytest.mark.extended
def test_completed_full_sync_is_kept_when_primary_dies(real_cluster: RealCluster):
    primary, node = real_cluster.primary_node, real_cluster.replica_nodes[0]
    fill(primary)
    wait_until(lambda: len(real_cluster.keys(node.host)) == KEYS, "the data is replicated")
    delay_next_load(node)
    node.kill("redis")
    node.clear_logs()
    real_cluster.write(primary.host, "later")
    node.set(largeBytes=1, source=0.5)
    node.start_redis()
    wait_for_log(node, "Loading DB in memory")
    real_cluster.pause_agent_checks()
    for host in real_cluster.replicas:
        if host != node.host:
            real_cluster.redis(host).set({"replica-priority": str(c.NOT_ELIGIBLE)})
    primary.kill("redis")
    remove_load_delay(node)
    wait_until(lambda: node.redis.view().is_aof_complete, "the synced data is persisted")
    assert "later" in real_cluster.keys(node.host)
    assert "; restarting" not in node.log("redis")


def start_with_sync_blocked(node: Node) -> None:
    """Start a replica with a wrong replication password, so that its full sync cannot begin."""
    conf = node.host_path(c.REDIS_CONF)
    conf.write_text(conf.read_text().replace(CREDENTIALS["replication"], "wrong"))
    node.start_redis()
    wait_for_log(node, "by full sync without loading local data")
    wait_until(lambda: is_reachable(node), "Redis is running")


def wait_for_local_data(real_cluster: RealCluster, node: Node) -> None:
    """Wait until the node serves the data from its own volume."""
    wait_until(lambda: "precious" in real_cluster.keys(node.host), "the data is loaded")


@pytest.mark.extended
def test_replica_refuses_reads_until_full_sync_completes(node: Node):
    start_with_sync_blocked(node)
    with node.client() as client, pytest.raises(MasterDownError):
        client.get("precious")
    # Set the timeout for finding a primary to zero. Without a primary, the pod agent would now
    # restart Redis with its local data within two checks. Here one exists, so it must not.
    node.apply(source=0)
    node.wait_for_check()
    node.wait_for_check()
    view = node.redis.view()
    assert (view.aof_enabled, view.has_keys, view.priority) == (False, False, c.NOT_ELIGIBLE)


@pytest.mark.extended
def test_replica_loads_its_own_file_if_no_primary_is_left(real_cluster: RealCluster, node: Node):
    start_with_sync_blocked(node)
    real_cluster.pause_agent_checks()
    for host in real_cluster.hosts:
        if host not in (real_cluster.primary, node.host):
            real_cluster.redis(host).set({"replica-priority": str(c.NOT_ELIGIBLE)})
    real_cluster.primary_node.kill("redis")
    wait_for_log(node, "finds no primary to sync from")
    wait_for_local_data(real_cluster, node)


@pytest.mark.extended
def test_manually_promoted_replica_loads_its_own_file(real_cluster: RealCluster, node: Node):
    start_with_sync_blocked(node)
    with node.client() as client:
        client.replicaof("NO", "ONE")
    wait_for_log(node, "was promoted")
    real_cluster.primary_node.freeze("redis")
    wait_for_local_data(real_cluster, node)
