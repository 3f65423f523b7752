# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A promotion reliably fences the source's primary, or reports that it could not."""

import contextlib
import re
import threading
from collections.abc import Callable, Iterator
from unittest.mock import ANY

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl
from core.values.standby import Link, Source, SourceFence, StandbyPromotion
from tests.functional.helpers.addresses import EXTERNAL_HOST
from tests.functional.helpers.real_cluster import (
    NO_RETRY,
    TIMEOUT_S,
    Node,
    wait_until,
)
from tests.functional.helpers.source import (
    REPLICATION_RULES,
    SOURCE,
    Balancer,
    SourceFactory,
    accepts_writes,
    allow,
    assert_replicates,
    counter_writer,
    promote,
    set_epoch,
    source_sentinel,
    wait_for_report,
    write_guard,
)
from trials.redis_server import RedisServer

PROBE_RULES = ("+del", f"~{c.PROBE_KEY}")
FENCED = str(c.START_GUARD)


def follow(node: Node, source: RedisServer, *rights: str, secret: Source = SOURCE) -> None:
    allow(source, *REPLICATION_RULES, *rights)
    set_epoch(node.cluster, 1, secret)
    assert_replicates(node.cluster, source, "first")


def promoted(fence: SourceFence) -> StandbyPromotion:
    return StandbyPromotion(2, fence, skipped="", accepts_writes=True, checked_s=ANY)


def is_old_source_writable(node: Node, secret: Source = SOURCE) -> bool:
    """Start monitoring the former source, and return whether it accepts writes."""
    wanted = set_epoch(node.cluster, 2, secret)
    found = wait_for_report(node, lambda found: found.id == wanted)
    assert not found.problem
    return found.accepts_writes


@contextlib.contextmanager
def repeating(act: Callable[[], object]) -> Iterator[None]:
    ended = threading.Event()

    def repeat() -> None:
        while not ended.wait(0.001):
            with contextlib.suppress(redis.RedisError):
                act()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


# Choice of the fencing method


def test_fencing_by_min_replicas_to_write_is_verified_logged_and_monitored(
    node: Node, source_server: RedisServer
):
    source_server.client.config_set("min-replicas-max-lag", 0)  # Disables min-replicas-to-write.
    follow(node, source_server, "+config", *PROBE_RULES)
    with counter_writer(source_server.client) as last:
        assert promote(node) == promoted(SourceFence.GUARDED)
    assert int(node.client().get("count")) == last[0]
    assert re.findall(r"promotion: (\w+)", node.log("promote")) == [
        *("started", "found", "the", "fenced", "applied", "verified", "the", "finished")
    ]
    assert not is_old_source_writable(node)

    source_server.kill()
    source_server.start()
    allow(source_server, *REPLICATION_RULES, *PROBE_RULES)
    wait_for_report(node, lambda found: found.accepts_writes)
    assert source_server.client.dbsize() == 0
    source_server.kill()
    wait_for_report(node, lambda found: not found.accepts_writes and not found.problem)


@pytest.mark.extended
def test_source_without_sentinels_is_paused(node: Node, source_server: RedisServer):
    follow(node, source_server, "+client|pause", *PROBE_RULES)
    assert promote(node) == promoted(SourceFence.PAUSED)
    with redis.Redis(EXTERNAL_HOST, socket_timeout=1, retry=NO_RETRY) as client:
        with pytest.raises(redis.TimeoutError):
            client.set("late", 1)
    assert not is_old_source_writable(node)
    source_server.client.client_unpause()
    wait_for_report(node, lambda found: found.accepts_writes)


@pytest.mark.extended
@pytest.mark.parametrize("is_promoted", [False, True], ids=["failed", "promoted"])
def test_source_pause_is_extended_only_if_promotion_succeeds(
    node: Node, make_source: SourceFactory, is_promoted: bool
):
    source = make_source("--slowlog-log-slower-than", "0", "--slowlog-max-len", "100000")
    follow(node, source, "+client|pause")
    if is_promoted:
        assert promote(node) == promoted(SourceFence.PAUSED)
    else:
        # Stall the promotion with an AOF rewrite, and pause the standby so that it falls behind.
        own = node.client()
        own.config_set("rdb-key-save-delay", 600_000_000)
        wait_until(own.bgrewriteaof, "an AOF rewrite starts")
        process = node.spawn(c.AGENT, "promote", log="promote")
        wait_until(lambda: "found the primary" in node.log("promote"), "the promotion starts")
        own.client_pause(600_000, all=False)
        source.client.set("last", 1)
        for name, value in (
            ("rdb-key-save-delay", 0),
            ("appendonly", "no"),
            ("appendonly", "yes"),
        ):
            own.config_set(name, value)
        assert process.wait(TIMEOUT_S) and "send its primary CLIENT UNPAUSE" in node.log("promote")
    sent = b" ".join(each["command"] for each in source.client.slowlog_get(100000)[::-1])
    assert re.findall(rb"PAUSE (\d+) WRITE", sent) == [b"30000", b"86400000"][: 1 + is_promoted]


@pytest.mark.extended
def test_read_on_fenced_source_is_not_reported_as_write(node: Node, source_server: RedisServer):
    follow(node, source_server, "+config")
    source_server.client.pfadd("visitors", "a")
    assert promote(node) == promoted(SourceFence.GUARDED)
    assert not is_old_source_writable(node)
    source_server.client.pfcount("visitors")  # Caches its result, which counts as a change.

    def probes() -> int:
        return source_server.client.info("commandstats")["cmdstat_del"]["rejected_calls"]

    before = probes()
    wait_until(lambda: probes() >= before + 2, "a whole check has passed")
    assert "it accepts writes" not in node.log("redis")


@pytest.mark.extended
def test_source_with_sentinel_is_never_paused(node: Node, source_server: RedisServer):
    with source_sentinel(source_server), counter_writer(source_server.client):
        follow(node, source_server, "+client|pause")
        assert promote(node, quiet_s=TIMEOUT_S).endswith(
            "stop its writers, or give its user +config|get +config|set\n"
        )
    assert "cmdstat_client|pause" not in source_server.client.info("commandstats")


@pytest.mark.extended
def test_unfenceable_source_must_be_idle_and_is_monitored_for_writes(
    node: Node, source_server: RedisServer
):
    follow(node, source_server)
    # Each SAVE resets rdb_changes_since_last_save.
    with repeating(lambda: source_server.client.pipeline(False).incr("count").save().execute()):
        assert "still receives writes" in promote(node, quiet_s=TIMEOUT_S)
    # Reads, PUBLISH and key expiry do not count as writes.
    for number in range(20):
        source_server.client.set(f"expires-{number}", 1, px=100 * number + 1)
    with repeating(
        lambda: source_server.client.pipeline(False).get("first").publish("a", "b").execute()
    ):
        result = promote(node)
    assert result == promoted(SourceFence.QUIET) and result.checked_s > 0
    assert not is_old_source_writable(node)
    source_server.client.set("late", 1)
    wait_for_report(node, lambda found: found.accepts_writes)


@pytest.mark.extended
def test_source_write_during_final_catch_up_fails_promotion(
    node: Node, source_server: RedisServer
):
    follow(node, source_server)
    node.set(quietPeriod=3)
    process = node.spawn(c.AGENT, "promote", log="promote")
    wait_until(lambda: "is in sync" in node.log("promote"), "the quiet period starts")
    node.client().client_pause(60_000, all=False)
    source_server.client.publish("a", "byte that the standby lacks")
    wait_until(lambda: "fenced the source" in node.log("promote"), "the source was quiet")
    source_server.client.set("late", 1)
    node.client().client_unpause()
    assert process.wait(TIMEOUT_S) and "still receives writes" in node.log("promote")


@pytest.mark.extended
def test_forced_promotion_reports_externally_lifted_fence(node: Node, source_server: RedisServer):
    follow(node, source_server, "+config")
    wait_until(lambda: not node.client().info()["aof_rewrite_in_progress"], "the AOF rewrite ends")
    node.client().client_pause(60_000, all=False)
    source_server.client.set("last", 1)
    process = node.spawn(c.AGENT, "promote", "force", log="promote")
    wait_until(lambda: write_guard(source_server) == FENCED, "the source is fenced")
    source_server.client.config_set("min-replicas-to-write", 0)
    node.client().client_unpause()
    assert process.wait(TIMEOUT_S) == 0
    assert '"fence":"none"' in node.log("promote") and "whatever manages" in node.log("promote")


@pytest.mark.long
@pytest.mark.parametrize("has_sentinel", [False, True])
def test_scripts_on_redis_6_are_stopped_or_fail_promotion(
    node: Node, make_source: SourceFactory, has_sentinel: bool
):
    source, last = make_source(image="redis-6.2"), [0]
    client = redis.Redis(EXTERNAL_HOST, socket_timeout=5, retry=NO_RETRY)

    def count() -> None:
        last[0] = client.eval("return redis.call('INCR', KEYS[1])", 1, "count")

    with source_sentinel(source) if has_sentinel else contextlib.nullcontext():
        follow(node, source, "+config", "+client")
        with repeating(count):
            result = promote(node)
        if has_sentinel:
            assert "upgrade it to 6.2.7" in result and write_guard(source) == "0"
            assert promote(node) == promoted(SourceFence.PARTLY_GUARDED)
        else:
            assert result == promoted(SourceFence.PAUSED)
    assert int(node.client().get("count")) == last[0]


@pytest.mark.extended
def test_forced_promotion_keeps_partial_fence(node: Node, make_source: SourceFactory):
    source = make_source(image="redis-6.2")
    follow(node, source, "+config")
    with repeating(lambda: source.client.eval("return redis.call('INCR', 'count')", 0)):
        assert "still receives writes" in promote(node, "force", quiet_s=TIMEOUT_S).skipped
    assert write_guard(source) == FENCED


# Choice of the server to fence


@pytest.mark.extended
def test_only_primary_is_fenced_behind_load_balancer(node: Node, make_source: SourceFactory):
    primary, *replicas = servers = [make_source() for _ in range(3)]
    for replica in replicas:
        replica.replicate(primary)
        allow(replica, *REPLICATION_RULES, "+config", *PROBE_RULES)
    with contextlib.closing(Balancer(*servers)) as address, counter_writer(primary.client) as last:
        follow(node, primary, "+config", *PROBE_RULES, secret=address.SOURCE)
        for epoch in (1, 3, 5):
            set_epoch(node.cluster, epoch, address.SOURCE, str(primary.client.info()["run_id"]))
            primary.client.config_set("min-replicas-to-write", 0)
            wait_for_report(
                node, lambda found, epoch=epoch: found.standby_epoch == epoch and found.in_sync_s
            )
            assert promote(node) == replace(promoted(SourceFence.GUARDED), standby_epoch=epoch + 1)
            assert [write_guard(each) for each in servers] == [FENCED, "0", "0"]
            # The writer may not have read its last reply yet.
            count = int(node.client().get("count"))
            wait_until(lambda count=count: last[0] >= count, "the writer has all replies")
            assert last[0] == count


@pytest.mark.extended
def test_replica_only_address_allows_replication_but_not_promotion(
    node: Node, make_source: SourceFactory
):
    replica, primary = make_source(), make_source()
    replica.replicate(primary)
    allow(replica, *REPLICATION_RULES, "+config")
    follow(node, primary)
    assert "reaches only replicas: name its primary" in promote(node)
    assert (write_guard(primary), write_guard(replica)) == ("0", "0")

    assert promote(node, "force").accepts_writes
    wanted = set_epoch(node.cluster, 2)
    assert "only replicas" in wait_for_report(node, lambda found: found.id == wanted).problem


@pytest.mark.extended
def test_sentinel_error_is_reported_while_monitoring_old_source(
    node: Node, source_server: RedisServer
):
    sentinels = (f"{EXTERNAL_HOST}:{c.SENTINEL_PORT}",)
    with source_sentinel(source_server):
        wanted = set_epoch(
            node.cluster, 2, replace(SOURCE, address="", sentinels=sentinels, primary_name="x")
        )
        assert "No such master" in wait_for_report(node, lambda found: found.id == wanted).problem


# Sources deployed with this charm


@pytest.mark.extended
def test_charm_source_is_not_fenced_with_admin_password(node: Node, charm_source: Node):
    set_epoch(
        node.cluster, 1, Source(SOURCE.address, password=charm_source.state.credentials["default"])
    )
    found = wait_for_report(node, lambda found: found.in_sync_s)
    assert "get-follower-credentials" in found.warning
    with counter_writer(charm_source.client()):
        assert "get-follower-credentials" in promote(node, quiet_s=TIMEOUT_S)
    assert accepts_writes(charm_source.client())


@pytest.mark.extended
def test_interrupted_promotion_from_single_unit_source_can_be_retried(
    node: Node, charm_source: Node
):
    secret = Source(SOURCE.address, user=c.STANDBY_USER, password="login")
    rules = ("on", ">login", *acl.STANDBY_RULES.split())
    charm_source.client().execute_command("ACL", "SETUSER", secret.user, *rules)
    set_epoch(node.cluster, 1, secret)
    wait_for_report(node, lambda found: found.in_sync_s)
    charm_source.client().set("last", 1)
    login = redis.Redis(EXTERNAL_HOST, username=secret.user, password="login", protocol=2)
    with login.pubsub() as subscription:
        subscription.subscribe(c.FENCE_CHANNEL)
        wait_until(lambda: not accepts_writes(charm_source.client()), "the source is read-only")
    # Kill the pod that runs the promotion, which also breaks the replication link.
    node.restart_redis()
    wait_until(lambda: node.client().info().get("master_link_status") == "up", "the link is up")
    wait_for_report(node, lambda found: found.link is Link.UP)
    assert promote(node) == promoted(SourceFence.SELF_FENCED)
    assert "last" in node.cluster.keys(node.host)
    assert not is_old_source_writable(node, secret)
    assert promote(charm_source, "force").accepts_writes
    wait_for_report(node, lambda found: found.accepts_writes)
