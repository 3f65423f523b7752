# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A replica that copies its primary at once, and leaves what it has itself on the volume."""

from __future__ import annotations

import time
from collections.abc import Iterator

import pytest
from redis.exceptions import MasterDownError

import constants as c
from tests.functional.agent import (
    KEYS,
    answers,
    fill,
    forget_log,
    left_alone,
    says,
    slow_to_load,
    soon_loaded,
)
from tests.functional.real import CREDENTIALS, Node, RealCluster, patiently

LOADED = "DB loaded from"


@pytest.fixture
def node(real: RealCluster) -> Iterator[Node]:
    """Yield a replica that has had data, whose Redis is gone, and whose data count as many."""
    left_alone(real)
    real.write(real.primary, "precious")
    node = real.nodes[real.replicas[0]]
    patiently(lambda: "precious" in real.keys(node.host), "it is replicated")
    node.kill("redis")
    forget_log(node)
    node.set(largeBytes=1, source=0.5)
    yield node
    node.kill("redis")


def test_much_data_are_copied_without_loading_the_old_ones_first(real: RealCluster, node: Node):
    real.write(real.primary, "later")
    node.start_redis()
    says(node, f"replica of {real.primary}, by its copy alone")
    patiently(lambda: node.redis.view().priority == c.ELIGIBLE, "it may take over")
    assert LOADED not in node.log("redis")
    assert real.keys(node.host) == real.keys(real.primary)
    assert node.redis.view().is_logged
    with node.client() as client:
        assert client.config_get("replica-serve-stale-data")["replica-serve-stale-data"] == "yes"
    # What it has copied is on its volume now.
    real.nodes[real.primary].freeze("redis")
    try:
        node.kill("redis")
        node.start_redis()
        patiently(lambda: {"precious", "later"} <= real.keys(node.host), "it has loaded them")
    finally:
        real.nodes[real.primary].thaw()


def test_a_replica_whose_redis_ended_over_its_data_copies_them(real: RealCluster):
    """Whatever Redis said: here nobody can read that."""
    primary, node = left_alone(real), real.nodes[real.replicas[0]]
    real.write(primary.host, "precious")
    patiently(lambda: "precious" in real.keys(node.host), "it is replicated")
    node.kill("redis")
    (part,) = node.inside(f"{c.STORAGE_DIR}/appendonlydir").glob("*.incr.aof")
    part.write_bytes(b"*1\r\n$3\r\nSXT\r\n")
    node.start_redis()
    patiently(lambda: node.redis.view().priority == c.ELIGIBLE, "it may take over")
    assert real.keys(node.host) == real.keys(primary.host)
    assert node.redis.view().is_logged


def test_a_copy_that_is_complete_counts_though_the_primary_has_gone(real: RealCluster):
    primary, node = left_alone(real), real.nodes[real.replicas[0]]
    fill(primary)
    patiently(lambda: len(real.keys(node.host)) > KEYS, "it is replicated")
    slow_to_load(node)
    node.kill("redis")
    forget_log(node)
    real.write(primary.host, "later")
    node.set(largeBytes=1, source=0.5)
    node.start_redis()
    says(node, "Loading DB in memory")
    real.leave_settings()
    for host in real.replicas:
        if host != node.host:
            real.redis(host).set({"replica-priority": str(c.NOT_ELIGIBLE)})
    primary.kill("redis")
    soon_loaded(node)
    patiently(lambda: node.redis.view().is_logged, "what it has copied is on its volume")
    assert "later" in real.keys(node.host)
    assert "starting anew" not in node.log("redis")


def without_copy(node: Node) -> None:
    """Start a Redis that its primary does not let copy anything."""
    conf = node.inside(c.REDIS_CONF)
    conf.write_text(conf.read_text().replace(CREDENTIALS["replication"], "wrong"))
    node.start_redis()
    says(node, "by its copy alone")
    patiently(lambda: answers(node), "it runs")


def has_loaded(real: RealCluster, node: Node) -> None:
    """See that it comes back with the data of its volume."""
    patiently(lambda: "precious" in real.keys(node.host), "it has loaded its own data")


def test_until_it_has_the_copy_it_gives_no_wrong_answer(node: Node):
    without_copy(node)
    with node.client() as client, pytest.raises(MasterDownError):
        client.get("precious")
    # As long as there is a primary it waits for it, however long that takes.
    time.sleep(1.5)
    view = node.redis.view()
    assert (view.has_log, view.has_keys, view.priority) == (False, False, c.NOT_ELIGIBLE)


def test_where_nobody_is_left_to_copy_it_loads_what_it_has(real: RealCluster, node: Node):
    without_copy(node)
    real.leave_settings()
    for host in real.hosts:
        if host not in (real.primary, node.host):
            real.redis(host).set({"replica-priority": str(c.NOT_ELIGIBLE)})
    real.nodes[real.primary].kill("redis")
    says(node, "finds no primary to copy")
    has_loaded(real, node)


def test_one_that_is_promoted_by_hand_loads_what_it_has(real: RealCluster, node: Node):
    without_copy(node)
    with node.client() as client:
        client.replicaof("NO", "ONE")
    says(node, "was promoted")
    real.nodes[real.primary].freeze("redis")
    try:
        has_loaded(real, node)
    finally:
        real.nodes[real.primary].thaw()
