# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Running without persistence, and turning persistence off and on."""

from __future__ import annotations

import os
import signal

import constants as c
from tests.functional.helpers.pod_agent import (
    Apart,
    forget_log,
    persist,
    says,
    serves,
    start_alone,
)
from tests.functional.helpers.real_cluster import Node, patiently


def restart_redis(node: Node) -> None:
    node.kill("redis")
    forget_log(node)
    node.start_redis()


def test_primary_that_comes_back_empty_does_not_wipe_its_replicas(make_cluster: Apart):
    cluster = make_cluster(3)
    persist(cluster, "none")
    cluster.form()
    old = cluster.nodes[cluster.primary]
    cluster.write(old.host, "kept")
    patiently(
        lambda: all("kept" in cluster.keys(h) for h in cluster.replicas), "the data is replicated"
    )
    # Imitate a hook that grants the permit based on state from before the first start.
    old.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    patiently(lambda: not old.inside(c.EMPTY_PRIMARY_PERMIT).exists(), "the permit is withdrawn")
    assert not list(old.inside(c.STORAGE_DIR).glob("appendonlydir/*"))
    restart_redis(old)
    says(old, "guarded start: replica")
    patiently(lambda: old.redis.view().link_up, "the replica is in sync")
    assert old.host != cluster.primary
    for host in cluster.nodes:
        assert "kept" in cluster.keys(host)


def test_promoted_replica_does_not_reload_stale_sync_file_after_crash(
    make_cluster: Apart,
):
    cluster = make_cluster(3)
    persist(cluster, "none")
    cluster.form()
    node = cluster.nodes[cluster.replicas[0]]
    cluster.hand_over(cluster.primary, node.host)
    patiently(cluster.is_at_rest, "the handover has settled")
    cluster.write(node.host, "kept")
    patiently(
        lambda: all("kept" in cluster.keys(h) for h in cluster.hosts), "the data is replicated"
    )
    forget_log(node)
    os.kill(node.pid("redis"), signal.SIGKILL)
    says(node, "Ready to accept connections")
    patiently(cluster.is_at_rest, "the cluster is settled")
    assert all("kept" in cluster.keys(host) for host in cluster.hosts)


def test_stale_files_are_not_loaded_after_running_without_persistence(make_cluster: Apart):
    cluster = make_cluster(1)
    node = start_alone(cluster)

    def is_logged(wanted: bool) -> bool:
        view = node.redis.view()
        return view.is_logged == wanted == (not node.inside(c.OUTDATED).exists())

    cluster.write(node.host, "before")
    persist(cluster, "none")
    patiently(lambda: is_logged(False), "the AOF is disabled")
    cluster.write(node.host, "without")
    restart_redis(node)
    says(node, "alone, and without persistence")
    patiently(lambda: serves(node), "the primary accepts writes")
    assert cluster.keys(node.host) == set()
    cluster.write(node.host, "first")
    persist(cluster, "fast")
    patiently(lambda: is_logged(True), "the AOF is enabled")
    cluster.write(node.host, "second")
    restart_redis(node)
    patiently(lambda: cluster.keys(node.host) == {"first", "second"}, "the data is loaded")


def test_data_on_volume_are_loaded_before_persistence_is_turned_off(make_cluster: Apart):
    """The persistence option changes while Redis is down."""
    cluster = make_cluster(1)
    node = start_alone(cluster)
    cluster.write(node.host, "before")
    node.kill("redis")
    persist(cluster, "none")
    node.start_redis()
    patiently(lambda: cluster.keys(node.host) == {"before"}, "the data is loaded")
    patiently(lambda: not node.redis.view().has_log, "the AOF is disabled")
