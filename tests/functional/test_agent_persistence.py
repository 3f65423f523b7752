# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Redis without persistence, and the way there and back, with real Redis and Sentinel."""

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


def begin_again(node: Node) -> None:
    node.kill("redis")
    forget_log(node)
    node.start_redis()


def test_a_primary_that_comes_back_empty_does_not_wipe_its_replicas(make_cluster: Apart):
    cluster = make_cluster(3)
    persist(cluster, "none")
    cluster.form()
    old = cluster.nodes[cluster.primary]
    cluster.write(old.host, "kept")
    patiently(lambda: all("kept" in cluster.keys(h) for h in cluster.replicas), "all have it")
    # As by a hook that looked just before the first start.
    old.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    patiently(lambda: not old.inside(c.EMPTY_PRIMARY_PERMIT).exists(), "the permit is withdrawn")
    assert not list(old.inside(c.STORAGE_DIR).glob("appendonlydir/*"))
    begin_again(old)
    says(old, "guarded start: replica")
    patiently(lambda: old.redis.view().link_up, "it has copied that one")
    assert old.host != cluster.primary
    for host in cluster.nodes:
        assert "kept" in cluster.keys(host)


def test_a_former_replica_whose_redis_dies_does_not_come_back_with_its_first_copy(
    make_cluster: Apart,
):
    cluster = make_cluster(3)
    persist(cluster, "none")
    cluster.form()
    node = cluster.nodes[cluster.replicas[0]]
    cluster.hand_over(cluster.primary, node.host)
    patiently(cluster.is_at_rest, "it has taken over")
    cluster.write(node.host, "kept")
    patiently(lambda: all("kept" in cluster.keys(h) for h in cluster.hosts), "all have it")
    forget_log(node)
    os.kill(node.pid("redis"), signal.SIGKILL)
    says(node, "Ready to accept connections")
    patiently(cluster.is_at_rest, "all are at rest")
    assert all("kept" in cluster.keys(host) for host in cluster.hosts)


def test_stale_files_are_not_loaded_after_running_without_persistence(make_cluster: Apart):
    cluster = make_cluster(1)
    node = start_alone(cluster)

    def is_logged(wanted: bool) -> bool:
        view = node.redis.view()
        return view.is_logged == wanted == (not node.inside(c.OUTDATED).exists())

    cluster.write(node.host, "before")
    persist(cluster, "none")
    patiently(lambda: is_logged(False), "it keeps no file any more")
    cluster.write(node.host, "without")
    begin_again(node)
    says(node, "alone, and without persistence")
    patiently(lambda: serves(node), "it serves")
    assert cluster.keys(node.host) == set()
    cluster.write(node.host, "first")
    persist(cluster, "fast")
    patiently(lambda: is_logged(True), "it keeps a file again")
    cluster.write(node.host, "second")
    begin_again(node)
    patiently(lambda: cluster.keys(node.host) == {"first", "second"}, "all is there")


def test_data_on_the_volume_are_loaded_before_persistence_is_turned_off(make_cluster: Apart):
    """The option has changed while nothing ran."""
    cluster = make_cluster(1)
    node = start_alone(cluster)
    cluster.write(node.host, "before")
    node.kill("redis")
    persist(cluster, "none")
    node.start_redis()
    patiently(lambda: cluster.keys(node.host) == {"before"}, "it is loaded")
    patiently(lambda: not node.redis.view().has_log, "and then the file is given up")
