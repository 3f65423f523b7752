# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Running without persistence, and turning persistence off and on."""

import os
import signal

import pytest

import constants as c
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    is_writable_primary,
    set_persistence,
    wait_for_link,
    wait_for_log,
)
from tests.functional.helpers.real_cluster import Node, wait_until


def restart_redis(node: Node) -> None:
    node.kill("redis")
    node.clear_logs()
    node.start_redis()


def test_primary_that_comes_back_empty_does_not_wipe_its_replicas(make_cluster: ClusterFactory):
    cluster = make_cluster(3)
    set_persistence(cluster, "none")
    cluster.form()
    old = cluster.primary_node
    cluster.replicate("kept")
    # Imitate a hook that acts on outdated state and recreates the file that allows an empty Redis
    # to start as primary.
    old.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    wait_until(
        lambda: not old.host_path(c.EMPTY_PRIMARY_PERMIT).exists(), "the permit is withdrawn"
    )
    assert not list(old.host_path(c.STORAGE_DIR).glob("appendonlydir/*"))
    restart_redis(old)
    wait_for_log(old, "guarded start: replica")
    wait_for_link(old)
    assert old.host != cluster.primary
    # Sentinel may still be repointing the other replica, which closes its connections.
    wait_until(lambda: all("kept" in cluster.keys(h) for h in cluster.hosts), "all have the data")


@pytest.mark.extended
def test_promoted_replica_does_not_reload_stale_sync_file_after_crash(
    make_cluster: ClusterFactory,
):
    cluster = make_cluster(3)
    set_persistence(cluster, "none")
    cluster.form()
    node = cluster.nodes[cluster.replicas[0]]
    cluster.hand_over(cluster.primary, node.host)
    wait_until(cluster.is_settled, "the handover has settled")
    cluster.replicate("kept")
    node.clear_logs()
    os.kill(node.pid("redis"), signal.SIGKILL)
    wait_for_log(node, "Ready to accept connections")
    wait_until(cluster.is_settled, "the cluster is settled")
    assert all("kept" in cluster.keys(host) for host in cluster.hosts)


def test_stale_files_are_not_loaded_after_running_without_persistence(
    node: Node,
):

    def is_aof_complete(wanted: bool) -> bool:
        view = node.redis.view()
        return view.is_aof_complete == wanted == (not node.host_path(c.OUTDATED).exists())

    node.cluster.write(node.host, "before")
    set_persistence(node.cluster, "none")
    wait_until(lambda: is_aof_complete(False), "the AOF is disabled")
    node.cluster.write(node.host, "without")
    restart_redis(node)
    wait_for_log(node, "alone, and without persistence")
    wait_until(lambda: is_writable_primary(node), "the primary accepts writes")
    assert node.cluster.keys(node.host) == set()
    node.cluster.write(node.host, "first")
    set_persistence(node.cluster, "fast")
    wait_until(lambda: is_aof_complete(True), "the AOF is enabled")
    node.cluster.write(node.host, "second")
    restart_redis(node)
    wait_until(lambda: node.cluster.keys(node.host) == {"first", "second"}, "the data is loaded")


@pytest.mark.extended
def test_redis_does_not_start_while_marker_of_outdated_files_cannot_be_removed(node: Node):
    """The next start would delete whatever Redis had written."""
    node.kill("redis")
    obstacle = node.host_path(c.OUTDATED) / "obstacle"
    obstacle.mkdir(parents=True)
    node.clear_logs()
    node.start_redis()
    wait_for_log(node, "the marker of outdated files cannot be removed")
    obstacle.rmdir()
    wait_until(lambda: not obstacle.parent.exists(), "the agent tries again")


@pytest.mark.extended
def test_existing_aof_is_loaded_before_persistence_is_disabled(node: Node):
    """The persistence option changes while Redis is down."""
    node.cluster.write(node.host, "before")
    node.kill("redis")
    set_persistence(node.cluster, "none")
    node.start_redis()
    wait_until(lambda: node.cluster.keys(node.host) == {"before"}, "the data is loaded")
    wait_until(lambda: not node.redis.view().aof_enabled, "the AOF is disabled")
