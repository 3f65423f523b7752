# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A standby never loses its data to a source that has less, nor hides a command that failed."""

from __future__ import annotations

import contextlib
import json
import shutil
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest
import redis

import constants as c
from core import acl
from core.following import Hold, Link, Promotion
from lab.client import cache
from lab.images import image
from tests.functional.helpers.addresses import OUTSIDER
from tests.functional.helpers.pod_agent import Apart, says, start_alone
from tests.functional.helpers.real_cluster import ROOT, Node, RealCluster, patiently
from tests.functional.helpers.source import (
    SOURCE,
    TO_REPLICATE,
    Balancer,
    Bare,
    accepts_writes,
    has_all,
    promote,
    report,
    sentinel_of,
    tell,
    until_report,
)

MakeBare = Callable[..., Bare]


def standby(make_cluster: Apart, source: Bare, secret=SOURCE) -> tuple[RealCluster, Node]:
    cluster = make_cluster(1)
    node = start_alone(cluster)
    tell(cluster, 1, secret)
    has_all(cluster, source, "first")
    until_report(node, lambda found: found.in_sync_s)
    return cluster, node


def is_refused(node: Node) -> None:
    until_report(node, lambda found: found.is_emptied and not found.may_pass)
    patiently(lambda: not node.redis.view().follows_source, "it has stopped asking for data")
    assert not accepts_writes(node.client())


# The source returns with less data


def test_an_old_dump_with_as_many_keys_is_copied_only_when_confirmed(
    make_cluster: Apart, bare: Bare
):
    cluster, node = standby(make_cluster, bare)
    bare.client.save()
    bare.client.set("first", "newer")
    patiently(lambda: node.client().get("first") == "newer", "it has the write")
    bare.close()
    bare.start()
    is_refused(node)

    # Neither more writes there nor a restart here ends the refusal.
    bare.client.mset({f"new-{number}": "x" * 1000 for number in range(100)})
    node.kill("redis")
    node.start_redis()
    patiently(lambda: node.log("redis").count("source: cannot replicate") >= 2, "it looks again")
    is_refused(node)
    assert node.client().get("first") == "newer"
    assert bare.client.info()["sync_full"] == 0

    tell(cluster, 3, confirmed=report(node).run_id)
    patiently(lambda: node.client().get("first") == "1", "it is copied")


def test_a_source_that_has_saved_before_its_restart_needs_no_operator(
    make_cluster: Apart, bare: Bare
):
    cluster, _ = standby(make_cluster, bare)
    bare.client.shutdown(save=True)
    bare.close()
    bare.start()
    has_all(cluster, bare, "second")


def test_a_confirmation_does_not_cover_what_the_same_process_loses_later(
    make_cluster: Apart, make_bare: MakeBare
):
    source, empty = make_bare(), make_bare()
    cluster = make_cluster(1)
    node = start_alone(cluster)
    node.client().set("own", 1)
    tell(cluster, 1, confirmed=str(source.client.info()["run_id"]))
    has_all(cluster, source, "precious")
    until_report(node, lambda found: found.in_sync_s)
    source.replicate(empty)
    is_refused(node)
    source.client.replicaof("NO", "ONE")
    assert "not in sync with the source" in promote(node, "force").skipped
    assert cluster.keys(node.host) == {"precious"}


@pytest.mark.parametrize("misses_a_write", [False, True], ids=["in-sync", "stale"])
def test_a_failover_needs_the_operator_only_if_it_loses_a_write_that_the_standby_has(
    make_cluster: Apart, make_bare: MakeBare, misses_a_write: bool
):
    old, new = make_bare(), make_bare()
    new.replicate(old)
    with contextlib.closing(Balancer(old)) as address:
        cluster, node = standby(make_cluster, old, address.SOURCE)
        patiently(lambda: new.client.exists("first"), "the replica has the write")
        new.client.replicaof("NO", "ONE")
        # As until Sentinel demotes it, the old primary sends what the new one never gets.
        if misses_a_write:
            has_all(cluster, old, "late")
        old.client.publish("__sentinel__:hello", "text")
        offset = old.client.info()["master_repl_offset"]
        patiently(lambda: node.client().info()["master_repl_offset"] >= offset, "it is ahead")
        address.servers = (new,)
        if misses_a_write:
            is_refused(node)
            assert cluster.keys(node.host) == {"first", "late"}
        else:
            has_all(cluster, new, "second")
            assert "may lack writes" not in node.log("redis")


def test_a_failover_by_sentinel_needs_no_operator(
    make_cluster: Apart, make_bare: MakeBare, tmp_path: Path
):
    old, new = make_bare(), make_bare()
    new.replicate(old)
    sentinels = (f"{OUTSIDER}:{c.SENTINEL_PORT}",)
    secret = replace(SOURCE, address="", sentinels=sentinels, primary_name="old")
    with sentinel_of(old, tmp_path) as sentinel:
        cluster, node = standby(make_cluster, old, secret)
        patiently(lambda: sentinel.execute_command("SENTINEL", "FAILOVER", "old"), "it starts")
        patiently(lambda: new.client.info()["role"] == "master", "the replica is promoted")
        has_all(cluster, new, "second")
        new.allow(*TO_REPLICATE, "+config")
        patiently(lambda: sentinel.sentinel_master("old")["flags"] == "master", "it has ended")
        assert promote(node) == Promotion(2, Hold.GUARDED, skipped="", serves=True)
        assert (old.guard, new.guard) == ("0", str(c.START_GUARD))


def test_a_failover_needs_no_operator_after_a_long_time_without_a_sender(
    make_cluster: Apart, make_bare: MakeBare
):
    old, new, third = servers = [make_bare() for _ in range(3)]
    new.replicate(old)
    # With this user and a write guard, the standby reads only from replicas.
    secret = replace(Balancer.SOURCE, user=c.FOLLOWER_USER)
    rules = ("on", f">{SOURCE.password}", *acl.FOLLOWER_RIGHTS.split())
    for each in servers:
        each.client.execute_command("ACL", "SETUSER", c.FOLLOWER_USER, *rules)
        each.client.config_set("min-replicas-to-write", 1)
    with contextlib.closing(Balancer(old)) as address:
        cluster, node = standby(make_cluster, old, secret)
        node.set(linkDown=1)
        old.close()
        new.client.replicaof("NO", "ONE")
        address.servers = (new,)
        patiently(lambda: node.log("redis").count("there is no link") >= 2, "it gives up twice")
        third.replicate(new)
        patiently(lambda: accepts_writes(new.client), "the source accepts writes")
        has_all(cluster, new, "second")


def test_a_replica_that_lags_replaces_nothing(make_cluster: Apart, make_bare: MakeBare):
    primary, slow = make_bare(), make_bare()
    slow.replicate(primary)
    with contextlib.closing(Balancer(primary)) as address:
        cluster, node = standby(make_cluster, primary, address.SOURCE)
        patiently(lambda: slow.client.exists("first"), "the replica has the write")
        slow.client.client_pause(600_000, all=False)
        has_all(cluster, primary, "precious")
        has_it_s = time.time()
        until_report(node, lambda found: found.in_sync_s > has_it_s)
        # After a restart, Redis has neither the replication ID nor the offset.
        node.stop().wait()
        address.servers = (slow,)
        node.start_redis()
        assert until_report(node, lambda found: "is behind" in found.problem).may_pass
        assert cluster.keys(node.host) == {"first", "precious"}
        slow.client.client_unpause()
        has_all(cluster, primary, "second")


def test_the_volume_of_a_standby_of_210abee_keeps_its_term_and_its_history(
    make_cluster: Apart, bare: Bare
):
    golden = ROOT / "tests/golden/210abee/standby"
    stored = json.loads((golden / "source.json").read_text())
    cluster = make_cluster(1)
    node = start_alone(cluster)
    node.client().set("precious", 1)
    node.stop().wait()
    for name in ("term", "source.json"):
        shutil.copy(golden / name, node.inside(c.STORAGE_DIR))
    assert (report(node).link, report(node).in_sync_s) == (Link.UP, stored["inSync"])
    # Only the stored history tells that the confirmed first sync is over.
    wanted = tell(cluster, 1, confirmed=str(bare.client.info()["run_id"]))
    node.start_redis()
    found = until_report(node, lambda found: found.id == wanted and found.is_emptied)
    assert found.in_sync_s == stored["inSync"]
    assert cluster.keys(node.host) == {"precious"}


# Commands fail on the standby


@pytest.mark.parametrize("in_transaction", [False, True], ids=["plain", "transaction"])
def test_a_write_to_a_database_that_the_standby_lacks_changes_no_other(
    make_cluster: Apart, bare: Bare, in_transaction: bool
):
    bare.allow(*TO_REPLICATE, "+config")
    cluster, node = standby(make_cluster, bare)
    with redis.Redis(OUTSIDER, db=20) as high, high.pipeline(in_transaction) as batch:
        batch.set("first", "of another tenant").set("second", 1).execute()
    found = until_report(node, lambda found: found.failure and "databases to 21" in found.problem)
    assert found.failure == "select: DB index is out of range"
    assert (cluster.keys(node.host), node.client().get("first")) == ({"first"}, "1")
    assert "a replicated command has failed" in promote(node)
    assert bare.guard == "0"

    # Without its cause, the failure stays until the operator begins a new term.
    with redis.Redis(OUTSIDER, db=20) as high:
        high.flushdb()
    assert until_report(node, lambda found: not found.problem).failure
    tell(cluster, 3, confirmed=found.run_id)
    has_all(cluster, bare, "third")
    until_report(node, lambda found: found.term == 3 and found.in_sync_s and not found.failure)
    assert promote(node) == Promotion(4, Hold.GUARDED, skipped="", serves=True)


def test_a_full_sync_that_continues_in_a_database_that_the_standby_lacks_is_refused(
    make_cluster: Apart, make_bare: MakeBare
):
    replica, primary = make_bare("--databases", "300"), make_bare("--databases", "300")
    replica.replicate(primary)
    with redis.Redis(OUTSIDER, primary.port, db=200) as high:
        high.pipeline(False).rpush("queue", 1).lpop("queue").execute_command(
            "WAIT", 1, 0
        ).execute()
    cluster = make_cluster(1)
    node = start_alone(cluster)
    tell(cluster, 1)
    assert not until_report(node, lambda found: "databases to 201" in found.problem).may_pass


def test_a_command_that_the_image_lacks_is_reported_by_each_unit_and_after_a_restart(
    make_cluster: Apart, make_bare: MakeBare
):
    source = make_bare(image="valkey-9")
    source.allow(*TO_REPLICATE, "+config")
    cluster = make_cluster(2)
    first, second = cluster.nodes.values()
    cluster.start_sentinels()
    first.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    tell(cluster, 1)
    for node in (first, second):
        node.set(server="valkey-server")
        node.start_redis(image("valkey-8.1", cache()).root)
    has_all(cluster, source, "balance")
    assert "use the image valkey/valkey:9." in until_report(second, lambda r: r.warning).warning

    with source.client.pipeline() as batch:
        batch.decr("balance").execute_command(*"HSETEX cart EX 600 FIELDS 1 item private".split())
        batch.execute()
    for node in (first, second):
        failure = until_report(node, lambda found: "unknown command" in found.failure).failure
        assert "hsetex" in failure.lower() and "private" not in failure
    says(first, "no longer replicates from it: a replicated command has failed")
    assert "a replicated command has failed" in promote(second)

    source.close()
    first.kill("redis")
    first.start_redis(image("valkey-8.1", cache()).root)
    patiently(lambda: first.client().info()["unexpected_error_replies"] == 0, "it has restarted")
    assert until_report(first, lambda found: found.id and "not answer" in found.problem).failure


def test_a_source_with_a_newer_format_and_modules_names_the_image(
    make_cluster: Apart, make_bare: MakeBare
):
    make_bare(image="redis-8.0")
    cluster = make_cluster(1)
    node = start_alone(cluster)
    tell(cluster, 0)
    problem = until_report(node, lambda found: found.problem).problem
    assert "use the image redis:8.0 or a later one" in problem


def test_a_source_that_cannot_write_an_older_format_names_the_image(
    make_cluster: Apart, make_bare: MakeBare
):
    make_bare(image="valkey-9").client.execute_command(*"HSETEX cart EX 600 FIELDS 1 a 1".split())
    cluster = make_cluster(1)
    node = start_alone(cluster)
    tell(cluster, 0)
    assert "use the image valkey/valkey:9." in until_report(node, lambda r: r.problem).problem
