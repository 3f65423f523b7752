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
from tests.functional.agent import NOTICE, Apart, forget_log, left_alone, says, start_alone
from tests.functional.conftest import STRANGER
from tests.functional.real import CREDENTIALS, ONCE, Node, RealCluster, patiently


@pytest.fixture
def outside(tmp_path: Path) -> Iterator[redis.Redis]:
    """A Redis with the default settings."""
    words = ["--bind", STRANGER, "--bind-source-addr", STRANGER, "--protected-mode", "no"]
    words += ["--dir", str(tmp_path), "--save", "", "--repl-diskless-sync-delay", "0"]
    server = subprocess.Popen(["redis-server", *words], stdout=subprocess.DEVNULL)
    client = redis.Redis(STRANGER, c.REDIS_PORT, decode_responses=True, retry=ONCE)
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
        return any(each.host == STRANGER and each.link_up for each in replicas)

    patiently(lambda: all(map(is_known, cluster.hosts)), "all Sentinels know it")


def promoted(cluster: RealCluster) -> bool:
    logs = "".join(node.log("sentinel") for node in cluster.nodes.values())
    return f"+promoted-slave slave {STRANGER}" in logs


def takes_writes(node: Node) -> bool:
    with contextlib.suppress(redis.ResponseError):
        return bool(node.client().set("probe", 1))
    return False


def test_units_take_over_although_an_outside_replica_has_all_data(
    real: RealCluster, outside: redis.Redis
):
    first = real.nodes[real.primary]
    attach(outside, real)
    says(first, f"these replicas are no units: {STRANGER}:{c.REDIS_PORT}")
    assert first.redis.view().replicas == {STRANGER, *real.replicas}
    with real.writer() as writer:
        target = real.replicas[0]
        real.hand_over(first.host, target)
        patiently(lambda: real.named == {target}, "all name the new primary")
        for host in real.replicas:
            patiently(lambda h=host: real.redis(h).view().priority == c.ELIGIBLE, "it is eligible")
        attach(outside, real)
        writer.go_on()
    assert writer.lost() == set()
    real.kill(target)
    others = set(real.hosts) - {target}
    patiently(lambda: real.named_by_others(target) <= others, "a unit has taken over")
    assert not promoted(real)


def test_an_outside_replica_does_not_satisfy_the_write_guard(
    real: RealCluster, outside: redis.Redis
):
    primary = left_alone(real)
    attach(outside, real)
    for host in real.replicas:
        real.nodes[host].freeze("redis")
    patiently(lambda: not takes_writes(primary), "it refuses writes")
    says(primary, "0 of 1 required units are in sync; outside replicas do not count")
    patiently(lambda: outside.info()["master_link_status"] == "up", "the outsider is in sync")
    assert not takes_writes(primary)
    real.thaw(real.replicas[0])
    patiently(lambda: takes_writes(primary), "one unit is enough")


@pytest.mark.parametrize("copies", [True, False], ids=["copied", "refused"])
def test_replicaof_on_the_primary_is_undone_and_reported(
    real: RealCluster, outside: redis.Redis, copies: bool
):
    primary = left_alone(real)
    forget_log(primary)
    primary.client().delete("theirs")
    primary.client().set("ours", 1)
    outside.set("theirs", 1)
    if copies:
        password = CREDENTIALS[c.REPLICATION_USER]
        outside.execute_command("ACL SETUSER", c.REPLICATION_USER, "on", f">{password}", "+@all")
    real.leave_settings()
    primary.client().replicaof(STRANGER, c.REDIS_PORT)
    if copies:
        patiently(lambda: primary.redis.view().link_up, "it has the other data")
    primary.write_files()
    says(primary, f"REPLICAOF {STRANGER}:{c.REDIS_PORT} was run on the primary, and is undone")
    patiently(lambda: takes_writes(primary) and NOTICE in primary.notices, "it serves again")
    report = json.loads(primary.inside(c.REPLICAOF_REPORT).read_text())
    assert (report["address"], report["copied"]) == (f"{STRANGER}:{c.REDIS_PORT}", copies)
    assert real.keys(primary.host) & {"ours", "theirs"} == {"theirs" if copies else "ours"}


def test_a_replica_that_is_made_to_follow_an_outsider_returns(
    real: RealCluster, outside: redis.Redis
):
    node = real.nodes[real.replicas[0]]
    node.client().replicaof(STRANGER, c.REDIS_PORT)
    says(node, f"this replica followed {STRANGER}:{c.REDIS_PORT}; it follows {real.primary} again")
    patiently(lambda: node.redis.view().link_up, "it is in sync")


def test_the_promotion_of_an_outside_replica_is_undone(apart: Apart, outside: redis.Redis):
    """With one unit, Sentinel has no other replica to choose."""
    cluster = apart(1)
    node = start_alone(cluster)
    node.client().set("kept", 1)
    attach(outside, cluster)
    node.freeze("redis")
    patiently(lambda: cluster.named == {STRANGER}, "Sentinel promotes it")
    node.thaw()
    says(node, f"the Sentinels have promoted {STRANGER}")
    patiently(lambda: cluster.named == {node.host} and takes_writes(node), "the unit is back")
    assert node.client().get("kept") == "1"
