# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A Redis that is no unit replicates from the primary, or is made its primary by hand."""

from __future__ import annotations

import contextlib
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import redis

import constants as c
from tests.functional.helpers.addresses import OUTSIDER
from tests.functional.helpers.pod_agent import (
    NOTICE,
    Apart,
    forget_log,
    says,
    start_alone,
)
from tests.functional.helpers.real_cluster import CREDENTIALS, ONCE, Node, RealCluster, patiently
from workload.redis_node import BACKUP_PORT


@pytest.fixture
def outside(tmp_path: Path) -> Iterator[redis.Redis]:
    """A Redis with the default settings."""
    words = ["--bind", OUTSIDER, "--bind-source-addr", OUTSIDER, "--protected-mode", "no"]
    words += ["--dir", str(tmp_path), "--save", "", "--repl-diskless-sync-delay", "0"]
    server = subprocess.Popen(["redis-server", *words], stdout=subprocess.DEVNULL)
    client = redis.Redis(OUTSIDER, c.REDIS_PORT, decode_responses=True, retry=ONCE)
    patiently(client.ping, "it answers")
    yield client
    server.kill()
    server.wait()


def attach(outside: redis.Redis, cluster: RealCluster, priority: int = 100) -> None:
    """Have it replicate from the primary as the administrator, until all Sentinels know it."""
    outside.config_set("masterauth", CREDENTIALS["default"], "replica-priority", priority)
    outside.replicaof(cluster.primary, c.REDIS_PORT)

    def is_known(host: str) -> bool:
        replicas = cluster.sentinel(host).view().replicas
        return any(each.host == OUTSIDER and each.link_up for each in replicas)

    patiently(lambda: all(map(is_known, cluster.hosts)), "all Sentinels know it")


def promoted(cluster: RealCluster) -> bool:
    logs = "".join(node.log("sentinel") for node in cluster.nodes.values())
    return f"+promoted-slave slave {OUTSIDER}" in logs


def takes_writes(node: Node) -> bool:
    with contextlib.suppress(redis.ResponseError):
        return bool(node.client().set("probe", 1))
    return False


@pytest.mark.real_timing
def test_units_take_over_although_an_outside_replica_has_all_data(
    real_cluster: RealCluster, outside: redis.Redis
):
    first = real_cluster.nodes[real_cluster.primary]
    attach(outside, real_cluster)
    says(first, f"these replicas are not units addresses={OUTSIDER}:{c.REDIS_PORT}")
    assert first.redis.view().replicas == {OUTSIDER, *real_cluster.replicas}
    with real_cluster.writer() as writer:
        target = real_cluster.replicas[0]
        real_cluster.hand_over(first.host, target)
        patiently(lambda: real_cluster.named == {target}, "all name the new primary")
        for host in real_cluster.replicas:
            patiently(
                lambda h=host: real_cluster.redis(h).view().priority == c.ELIGIBLE,
                "it is eligible",
            )
        attach(outside, real_cluster)
        writer.go_on()
    assert writer.lost() == set()
    real_cluster.kill(target)
    others = set(real_cluster.hosts) - {target}
    patiently(lambda: real_cluster.named_by_others(target) <= others, "a unit has taken over")
    assert not promoted(real_cluster)


def test_an_outside_replica_does_not_satisfy_the_write_guard(
    real_cluster: RealCluster, outside: redis.Redis
):
    primary = real_cluster.primary_node
    attach(outside, real_cluster)
    for host in real_cluster.replicas:
        real_cluster.nodes[host].freeze("redis")
    patiently(lambda: not takes_writes(primary), "it refuses writes")
    says(primary, "external replicas do not count")
    says(primary, "units=0 required=1")
    patiently(lambda: outside.info()["master_link_status"] == "up", "the outsider is in sync")
    assert not takes_writes(primary)
    real_cluster.thaw(real_cluster.replicas[0])
    patiently(lambda: takes_writes(primary), "one unit is enough")


@pytest.mark.parametrize("copies", [True, False], ids=["copied", "refused"])
def test_replicaof_on_the_primary_is_undone_and_reported(
    real_cluster: RealCluster, outside: redis.Redis, copies: bool
):
    primary = real_cluster.primary_node
    forget_log(primary)
    primary.client().delete("theirs")
    primary.client().set("ours", 1)
    outside.set("theirs", 1)
    if copies:
        password = CREDENTIALS[c.REPLICATION_USER]
        outside.execute_command("ACL SETUSER", c.REPLICATION_USER, "on", f">{password}", "+@all")
    real_cluster.leave_settings()
    primary.client().replicaof(OUTSIDER, c.REDIS_PORT)
    if copies:
        patiently(lambda: primary.redis.view().link_up, "it has the other data")
    primary.write_files()
    says(
        primary,
        f"REPLICAOF was run on the primary, and is undone address={OUTSIDER}:{c.REDIS_PORT}",
    )
    patiently(lambda: takes_writes(primary) and NOTICE in primary.notices, "it serves again")
    report = json.loads(primary.inside(c.REPLICAOF_REPORT).read_text())
    assert (report["address"], report["copied"]) == (f"{OUTSIDER}:{c.REDIS_PORT}", copies)
    assert real_cluster.keys(primary.host) & {"ours", "theirs"} == {"theirs" if copies else "ours"}


def test_replicaof_to_the_port_of_restores_is_not_taken_for_a_restore(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    primary.client().replicaof(OUTSIDER, BACKUP_PORT)
    says(primary, f"and is undone address={OUTSIDER}:{BACKUP_PORT}")
    patiently(lambda: takes_writes(primary), "it serves again")


def test_replica_pointed_at_an_outside_server_returns_to_the_primary(
    real_cluster: RealCluster, outside: redis.Redis
):
    node = real_cluster.nodes[real_cluster.replicas[0]]
    node.client().replicaof(OUTSIDER, c.REDIS_PORT)
    primary = real_cluster.primary
    says(node, f"from the primary again followed={OUTSIDER}:{c.REDIS_PORT} primary={primary}")
    patiently(lambda: node.redis.view().link_up, "it is in sync")


@pytest.mark.real_timing
def test_the_promotion_of_an_outside_replica_is_undone(make_cluster: Apart, outside: redis.Redis):
    """With one unit, Sentinel has no other replica to choose."""
    cluster = make_cluster(1)
    node = start_alone(cluster)
    node.client().set("kept", 1)
    attach(outside, cluster)
    node.freeze("redis")
    patiently(lambda: cluster.named == {OUTSIDER}, "Sentinel promotes it")
    node.thaw()
    says(node, f"the Sentinels have promoted {OUTSIDER}")
    patiently(lambda: cluster.named == {node.host} and takes_writes(node), "the unit is back")
    assert node.client().get("kept") == "1"
