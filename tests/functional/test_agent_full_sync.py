# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A starting replica may skip loading its local data and do a full sync instead."""

import os
import re
import signal
from collections.abc import Iterator

import pytest
from redis.exceptions import MasterDownError

import constants as c
from lab import server_image
from tests.functional.helpers.images import selected_and
from tests.functional.helpers.libraries import build_library
from tests.functional.helpers.pod_agent import (
    KEYS,
    ClusterFactory,
    delay_next_load,
    fill,
    has_rewritten,
    is_reachable,
    remove_load_delay,
    wait_for_aof,
    wait_for_eligibility,
    wait_for_log,
    wait_until_fit_for_handover,
)
from tests.functional.helpers.real_cluster import CREDENTIALS, Node, RealCluster, wait_until

LOADED = "DB loaded from"
FROM_SOCKET = "to parser"
SNAPSHOT = f"{c.STORAGE_DIR}/{c.SNAPSHOT}"
ANSWER_OFTEN = "loading-process-events-interval-bytes 1024"


def setting(node: Node, name: str) -> str:
    with node.client() as client:
        return client.config_get(name)[name]


def add_to_conf(node: Node, line: str) -> None:
    with node.host_path(c.REDIS_CONF).open("a") as conf:
        conf.write(f"{line}\n")


def finish_earlier_sync(node: Node) -> None:
    """Leave no rewrite, snapshot or log line of the sync by which a replica has joined."""
    wait_for_aof(node)
    node.host_path(SNAPSHOT).unlink(missing_ok=True)
    node.wait_for_check()
    node.clear_logs()


@pytest.fixture
def node(real_cluster: RealCluster) -> Iterator[Node]:
    """Yield a killed replica whose pod agent treats the dataset on its volume as large."""
    real_cluster.replicate("precious")
    node = real_cluster.replica_nodes[0]
    finish_earlier_sync(node)
    node.kill("redis")
    node.set(largeBytes=1, primaryWait=0.5)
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
    assert FROM_SOCKET in node.log("redis") and not node.host_path(SNAPSHOT).exists()
    assert setting(node, "replica-serve-stale-data") == "yes"
    assert setting(node, "repl-diskless-load") == "disabled"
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
    node.set(largeBytes=1, primaryWait=0.5)
    node.start_redis()
    wait_for_log(node, "Loading DB in memory")
    real_cluster.pause_agent_checks()
    for host in real_cluster.replicas:
        if host != node.host:
            real_cluster.redis(host).set({"replica-priority": str(c.NOT_ELIGIBLE)})
    # The pod agent must never see the link up.
    os.kill(node.agent_pid, signal.SIGSTOP)
    try:
        remove_load_delay(node)
        client = node.client()
        wait_until(lambda: client.info()["master_link_status"] == "up", "the sync is complete")
        primary.kill("redis")
        wait_until(lambda: client.info()["master_link_status"] == "down", "the link is lost")
    finally:
        os.kill(node.agent_pid, signal.SIGCONT)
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
    node.apply(primaryWait=0)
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


def test_later_full_sync_frees_old_data_in_the_background_and_leaves_no_snapshot(
    real_cluster: RealCluster,
):
    primary, node = real_cluster.primary_node, real_cluster.replica_nodes[0]
    real_cluster.replicate("precious")
    finish_earlier_sync(node)
    primary.client().save()
    primary.client().bgrewriteaof()
    client = node.client()
    freed = client.info()["lazyfreed_objects"]
    with client.pipeline() as batch:
        batch.replicaof("NO", "ONE").replicaof(primary.host, c.REDIS_PORT).execute()
    # Valkey 9 makes that file the base of its AOF.
    is_gone = re.compile("dump.rdb is deleted|Reused RDB file from primary sync")
    wait_until(lambda: is_gone.search(node.log("redis")), "the file of the sync is gone")
    assert FROM_SOCKET not in node.log("redis") and not node.host_path(SNAPSHOT).exists()
    wait_until(lambda: client.info()["lazyfreed_objects"] > freed, "the old keys are freed")

    wait_until(lambda: client.info()["uptime_in_seconds"] > 2, "a save differs from the start")
    client.save()
    client.bgrewriteaof()
    wait_until(lambda: node.redis.view().is_aof_complete, "the AOF is newer than the snapshot")
    for each in (primary, node):
        each.wait_for_check()
        each.wait_for_check()
        assert each.host_path(SNAPSHOT).exists(), "an operator has saved it"
        each.host_path(SNAPSHOT).unlink()


def outdated_replica(make_cluster: ClusterFactory, name: str) -> tuple[Node, Node, str]:
    """Return a primary with ``KEYS`` more keys than its killed replica, and their image's root."""
    cluster, root = make_cluster(2), str(server_image.root(name))
    primary, node = cluster.nodes.values()
    cluster.start_sentinels()
    primary.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    for each in (primary, node):
        each.start_redis(root)
    wait_until_fit_for_handover(node)
    wait_until(lambda: primary.client().set("precious", 1), "the primary accepts writes")
    wait_for_local_data(cluster, node)
    node.kill("redis")
    node.clear_logs()
    node.set(largeBytes=1, primaryWait=0.5)
    wait_until(lambda: fill(primary) is None, "the primary accepts writes without its replica")
    return primary, node, root


@pytest.mark.extended
@pytest.mark.parametrize("name", selected_and(extended=("charmed-redis", "redis-8.8", "valkey-9")))
def test_sync_that_breaks_off_leaves_the_old_data(make_cluster: ClusterFactory, name: str):
    primary, node, root = outdated_replica(make_cluster, name)
    primary.client().config_set("rdb-key-save-delay", 5000)
    # Each round trip to a loading Redis takes one interval of the transfer.
    add_to_conf(node, ANSWER_OFTEN)
    node.start_redis(root)
    client = node.client()
    wait_until(lambda: "db0" in client.info(), "a part of the data is loaded")
    info = client.info()
    assert (info["loading"], info["aof_enabled"], info["slave_priority"]) == (1, 0, 0)
    primary.kill("redis")
    wait_for_log(node, "finds no primary to sync from")
    wait_until(lambda: node.cluster.keys(node.host) == {"precious"}, "the old data is loaded")
    assert FROM_SOCKET in node.log("redis")


@pytest.mark.extended
def test_replica_that_dies_in_its_first_rewrite_has_the_old_data(make_cluster: ClusterFactory):
    primary, node, _ = outdated_replica(make_cluster, "")
    add_to_conf(node, "rdb-key-save-delay 100000")
    node.start_redis()
    wait_until(lambda: node.client().info()["aof_rewrite_in_progress"], "the rewrite runs")
    node.wait_for_check()
    assert node.redis.view().priority == c.NOT_ELIGIBLE
    for each in (node, primary):
        each.kill("redis")
    node.start_redis()
    wait_until(lambda: node.cluster.keys(node.host) == {"precious"}, "the old data is loaded")


@pytest.mark.extended
def test_module_without_error_handling_syncs_through_a_file(make_cluster: ClusterFactory):
    primary, node, _ = outdated_replica(make_cluster, "")
    module = f"{c.CONFIG_DIR}/aux.so"
    build_library("auxiliary_module.c", node.host_path(module))
    add_to_conf(node, f"loadmodule {module}")
    primary.client().config_set("rdb-key-save-delay", 300)
    node.start_redis()
    wait_until_fit_for_handover(node)
    assert node.client().dbsize() == KEYS + 1
    assert "Skipping diskless-load" in node.log("redis") and FROM_SOCKET not in node.log("redis")
    wait_until(lambda: not node.host_path(SNAPSHOT).exists(), "the snapshot is deleted")


@pytest.mark.extended
def test_data_that_hardly_compresses_is_synced_uncompressed(make_cluster: ClusterFactory):
    primary, node, _ = outdated_replica(make_cluster, "")
    client, padding = primary.client(), 1 << 20
    client.set("random", os.urandom(4 * padding))
    client.set("padding", bytes(padding))
    client.bgrewriteaof()
    wait_until(lambda: has_rewritten(client.info()), "the AOF is rewritten")
    compressed = client.info()["aof_base_size"]
    primary.set(largeBytes=1)
    wait_until(lambda: setting(primary, "rdbcompression") == "no", "the primary is prepared")
    # The replica's agent decides during the load, which therefore lasts until it has.
    add_to_conf(node, f"key-load-delay 10000\n{ANSWER_OFTEN}")
    node.start_redis()
    wait_until(lambda: setting(node, "rdbcompression") == "no", "the replica is prepared")
    remove_load_delay(node)
    wait_until_fit_for_handover(node)
    info = node.client().info()
    for size in (info["total_net_repl_input_bytes"], info["aof_base_size"]):
        assert size > compressed + padding // 2
    for each in (primary, node):
        wait_until(lambda n=each: setting(n, "rdbcompression") == "yes", "compression is on again")
