# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A standby keeps its data if the source loses writes, and reports commands that fail."""

import contextlib
import json
import shutil
import time
from unittest.mock import ANY

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl
from core.values.standby import Link, SourceFence, StandbyPromotion
from lab.client import cache
from lab.images import image
from tests.functional.helpers.addresses import EXTERNAL_HOST
from tests.functional.helpers.pod_agent import ClusterFactory, wait_for_aof, wait_for_log
from tests.functional.helpers.real_cluster import ROOT, Node, wait_until
from tests.functional.helpers.source import (
    REPLICATION_RULES,
    SOURCE,
    Balancer,
    SourceFactory,
    accepts_writes,
    allow,
    assert_replicates,
    promote,
    read_report,
    set_epoch,
    source_sentinel,
    wait_for_report,
    write_guard,
)
from tests.golden import PREVIOUS
from trials.redis_server import RedisServer


def start_standby(node: Node, source: RedisServer, secret=SOURCE) -> None:
    set_epoch(node.cluster, 1, secret)
    assert_replicates(node.cluster, source, "first")
    wait_for_report(node, lambda found: found.in_sync_s)
    wait_for_aof(node)


def assert_source_refused(node: Node) -> None:
    wait_for_report(node, lambda found: found.has_diverged and not found.is_transient)
    wait_until(lambda: not node.redis.view().follows_source, "replication has stopped")
    assert not accepts_writes(node.client())


# The source returns with less data


def test_source_restarted_from_old_dump_needs_confirmation(node: Node, source_server: RedisServer):
    start_standby(node, source_server)
    source_server.client.save()
    source_server.client.set("first", "newer")
    wait_until(lambda: node.client().get("first") == "newer", "the write is replicated")
    source_server.kill()
    source_server.start()
    assert_source_refused(node)

    # Neither new writes on the source nor a restart of the standby ends the refusal.
    source_server.client.mset({f"new-{number}": "x" * 1000 for number in range(100)})
    node.kill("redis")
    node.clear_logs()
    node.start_redis()
    wait_for_log(node, "source: cannot replicate")
    assert_source_refused(node)
    assert node.client().get("first") == "newer"
    assert source_server.info("sync_full") == 0

    set_epoch(node.cluster, 3, confirmed=read_report(node).run_id)
    wait_until(lambda: node.client().get("first") == "1", "the full sync runs")


@pytest.mark.extended
def test_source_restarted_after_save_needs_no_confirmation(node: Node, source_server: RedisServer):
    start_standby(node, source_server)
    source_server.client.shutdown(save=True)
    source_server.kill()
    source_server.start()
    assert_replicates(node.cluster, source_server, "second")


@pytest.mark.extended
def test_confirmation_does_not_cover_later_data_loss_of_same_source(
    node: Node, make_source: SourceFactory
):
    source, empty = make_source(), make_source()
    node.client().set("own", 1)
    set_epoch(node.cluster, 1, confirmed=str(source.client.info()["run_id"]))
    assert_replicates(node.cluster, source, "precious")
    wait_for_report(node, lambda found: found.in_sync_s)
    source.replicate(empty)
    assert_source_refused(node)
    source.client.replicaof("NO", "ONE")
    assert "not in sync with the source" in promote(node, "force").skipped
    assert node.cluster.keys(node.host) == {"precious"}


@pytest.mark.extended
@pytest.mark.parametrize("misses_a_write", [False, True], ids=["in-sync", "stale"])
def test_source_failover_needs_confirmation_only_if_it_loses_replicated_write(
    node: Node, make_source: SourceFactory, misses_a_write: bool
):
    old, new = make_source(), make_source()
    new.replicate(old)
    with contextlib.closing(Balancer(old)) as address:
        start_standby(node, old, address.SOURCE)
        wait_until(lambda: new.client.exists("first"), "the replica has the write")
        new.client.replicaof("NO", "ONE")
        # Until Sentinel demotes it, the old primary streams data that the new one never gets.
        if misses_a_write:
            assert_replicates(node.cluster, old, "late")
        old.client.publish("__sentinel__:hello", "text")
        offset = old.info("master_repl_offset")
        wait_until(
            lambda: node.client().info()["master_repl_offset"] >= offset, "the standby is ahead"
        )
        address.servers = (new,)
        if misses_a_write:
            assert_source_refused(node)
            assert node.cluster.keys(node.host) == {"first", "late"}
        else:
            assert_replicates(node.cluster, new, "second")
            assert "may lack writes" not in node.log("redis")


@pytest.mark.extended
def test_sentinel_failover_of_source_needs_no_confirmation(node: Node, make_source: SourceFactory):
    old, new = make_source(), make_source()
    new.replicate(old)
    sentinels = (f"{EXTERNAL_HOST}:{c.SENTINEL_PORT}",)
    secret = replace(SOURCE, address="", sentinels=sentinels, primary_name="old")
    with source_sentinel(old) as sentinel:
        start_standby(node, old, secret)
        new.catch_up(old)
        wait_until(
            lambda: sentinel.execute_command("SENTINEL", "FAILOVER", "old"), "the failover starts"
        )
        wait_until(lambda: new.info("role") == "master", "the replica is promoted")
        assert_replicates(node.cluster, new, "second")
        allow(new, *REPLICATION_RULES, "+config")
        wait_until(
            lambda: sentinel.sentinel_master("old")["flags"] == "master", "the failover ends"
        )
        assert promote(node) == StandbyPromotion(
            2, SourceFence.GUARDED, skipped="", accepts_writes=True, checked_s=ANY
        )
        assert (write_guard(old), write_guard(new)) == ("0", str(c.START_GUARD))


@pytest.mark.extended
def test_source_failover_needs_no_confirmation_after_long_link_outage(
    node: Node, make_source: SourceFactory
):
    old, new, third = servers = [make_source() for _ in range(3)]
    new.replicate(old)
    # A standby that logs in as the charm's standby user syncs only from the source's replicas if
    # the source has min-replicas-to-write set.
    secret = replace(Balancer.SOURCE, user=c.STANDBY_USER)
    rules = ("on", f">{SOURCE.password}", *acl.STANDBY_RULES.split())
    for each in servers:
        each.client.execute_command("ACL", "SETUSER", c.STANDBY_USER, *rules)
        each.client.config_set("min-replicas-to-write", 1)
    with contextlib.closing(Balancer(old)) as address:
        start_standby(node, old, secret)
        new.catch_up(old)
        node.set(linkDownTimeout=1)
        old.kill()
        new.client.replicaof("NO", "ONE")
        address.servers = (new,)
        wait_until(
            lambda: node.log("redis").count("there is no link") >= 2, "the link times out twice"
        )
        third.replicate(new)
        assert_replicates(node.cluster, new, "second")


@pytest.mark.extended
def test_standby_does_not_sync_from_lagging_source_replica(node: Node, make_source: SourceFactory):
    primary, slow = make_source(), make_source()
    slow.replicate(primary)
    with contextlib.closing(Balancer(primary)) as address:
        start_standby(node, primary, address.SOURCE)
        wait_until(lambda: slow.client.exists("first"), "the replica has the write")
        slow.client.client_pause(600_000, all=False)
        assert_replicates(node.cluster, primary, "precious")
        replicated_s = time.time()
        wait_for_report(node, lambda found: found.in_sync_s > replicated_s)
        # After a restart, Redis has neither the replication ID nor the offset.
        node.stop().wait()
        address.servers = (slow,)
        node.start_redis()
        assert wait_for_report(node, lambda found: "is behind" in found.problem).is_transient
        assert node.cluster.keys(node.host) == {"first", "precious"}
        slow.client.client_unpause()
        assert_replicates(node.cluster, primary, "second")


@pytest.mark.extended
@pytest.mark.parametrize("release", ["210abee", pytest.param(PREVIOUS, marks=pytest.mark.long)])
def test_standby_state_written_by_release_is_still_honoured(
    node: Node, source_server: RedisServer, release: str
):
    golden = ROOT / "tests/golden" / release / "standby"
    stored = json.loads((golden / "source.json").read_text())
    node.client().set("precious", 1)
    node.stop().wait()
    for name in ("term", "source.json"):
        shutil.copy(golden / name, node.host_path(c.STORAGE_DIR))
    assert (read_report(node).link, read_report(node).in_sync_s) == (Link.UP, stored["inSync"])
    # The operator's confirmation covers only the first sync. The agent must see from the
    # replication history on the volume that this sync is over, and refuse another.
    wanted = set_epoch(node.cluster, 1, confirmed=str(source_server.client.info()["run_id"]))
    node.start_redis()
    found = wait_for_report(node, lambda found: found.id == wanted and found.has_diverged)
    assert found.in_sync_s == stored["inSync"]
    assert node.cluster.keys(node.host) == {"precious"}


# Commands fail on the standby


@pytest.mark.extended
@pytest.mark.parametrize("in_transaction", [False, True], ids=["plain", "transaction"])
def test_write_to_database_missing_on_standby_changes_no_other_database(
    node: Node, source_server: RedisServer, in_transaction: bool
):
    allow(source_server, *REPLICATION_RULES, "+config")
    start_standby(node, source_server)
    with redis.Redis(EXTERNAL_HOST, db=20) as high, high.pipeline(in_transaction) as batch:
        batch.set("first", "of another tenant").set("second", 1).execute()
    # The agent may see the count of failures before it reads the cause from the log of Redis.
    failure = "select: DB index is out of range"
    found = wait_for_report(
        node, lambda found: found.failure == failure and "databases to 21" in found.problem
    )
    assert (node.cluster.keys(node.host), node.client().get("first")) == ({"first"}, "1")
    assert "a replicated command has failed" in promote(node)
    assert write_guard(source_server) == "0"

    # The failure is still reported after its cause is gone, until the operator sets up replication
    # again.
    with redis.Redis(EXTERNAL_HOST, db=20) as high:
        high.flushdb()
    assert wait_for_report(node, lambda found: not found.problem).failure
    set_epoch(node.cluster, 3, confirmed=found.run_id)
    assert_replicates(node.cluster, source_server, "third")
    wait_for_report(
        node, lambda found: found.standby_epoch == 3 and found.in_sync_s and not found.failure
    )
    assert promote(node) == StandbyPromotion(
        4, SourceFence.GUARDED, skipped="", accepts_writes=True, checked_s=ANY
    )


@pytest.mark.extended
def test_full_sync_is_refused_if_stream_selects_missing_database(
    node: Node, make_source: SourceFactory
):
    replica, primary = make_source("--databases", "300"), make_source("--databases", "300")
    replica.replicate(primary)
    with redis.Redis(EXTERNAL_HOST, primary.port, db=200) as high:
        high.pipeline(False).rpush("queue", 1).lpop("queue").execute_command(
            "WAIT", 1, 0
        ).execute()
    set_epoch(node.cluster, 1)
    assert not wait_for_report(
        node, lambda found: "databases to 201" in found.problem
    ).is_transient


@pytest.mark.extended
def test_unknown_replicated_command_is_reported_by_all_units_and_after_restart(
    make_cluster: ClusterFactory, make_source: SourceFactory
):
    source = make_source(image="valkey-9")
    allow(source, *REPLICATION_RULES, "+config")
    cluster = make_cluster(2)
    first, second = cluster.nodes.values()
    cluster.start_sentinels()
    first.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    set_epoch(cluster, 1)
    for node in (first, second):
        node.set(server="valkey-server")
        node.start_redis(image("valkey-8.1", cache()).root)
    assert_replicates(cluster, source, "balance")
    assert "use the image valkey/valkey:9." in wait_for_report(second, lambda r: r.warning).warning

    with source.client.pipeline() as batch:
        batch.decr("balance").execute_command(*"HSETEX cart EX 600 FIELDS 1 item private".split())
        batch.execute()
    for node in (first, second):
        failure = wait_for_report(node, lambda found: "unknown command" in found.failure).failure
        assert "hsetex" in failure.lower() and "private" not in failure
    wait_for_log(first, "no longer replicates from it: a replicated command has failed")
    assert "a replicated command has failed" in promote(second)

    source.kill()
    first.kill("redis")
    first.start_redis(image("valkey-8.1", cache()).root)
    wait_until(
        lambda: first.client().info()["unexpected_error_replies"] == 0, "Redis has restarted"
    )
    assert wait_for_report(first, lambda found: found.id and "not answer" in found.problem).failure


@pytest.mark.extended
def test_check_recommends_image_for_source_with_newer_format_and_modules(
    node: Node, make_source: SourceFactory
):
    make_source(image="redis-8.0")
    assert "use the image redis:8.0 or a later one" in checked_problem(node)


@pytest.mark.extended
def test_check_recommends_image_if_source_cannot_write_older_format(
    node: Node, make_source: SourceFactory
):
    source = make_source(image="valkey-9")
    source.client.execute_command(*"HSETEX cart EX 600 FIELDS 1 a 1".split())
    assert "use the image valkey/valkey:9." in checked_problem(node)


def checked_problem(node: Node) -> str:
    set_epoch(node.cluster, 0)
    return wait_for_report(node, lambda found: found.problem).problem
