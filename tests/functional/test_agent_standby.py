# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent checks a source, replicates from it, and promotes the standby."""

from pathlib import Path
from unittest.mock import ANY

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.values.standby import Link, Source, SourceFence, SourceReport, StandbyPromotion
from tests.functional.helpers import openssl
from tests.functional.helpers.addresses import EXTERNAL_HOST, HOSTS, UNUSED_HOST
from tests.functional.helpers.pod_agent import ClusterFactory, peak_memory_bytes, wait_for_log
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, wait_until
from tests.functional.helpers.source import (
    REPLICATION_RULES,
    SOURCE,
    SourceFactory,
    accepts_writes,
    allow,
    assert_replicates,
    counter_writer,
    promote,
    set_epoch,
    start_source,
    wait_for_report,
)
from trials.ca import CertificateAuthority
from trials.redis_server import RedisServer


def test_source_check_reports_each_problem_without_syncing(node: Node, source_server: RedisServer):
    node.client().set("own", 1)

    def expect_problem(words: str, source: Source = SOURCE) -> SourceReport:
        wanted = set_epoch(node.cluster, 0, source)
        return wait_for_report(node, lambda found: found.id == wanted and words in found.problem)

    silent = replace(SOURCE, address=f"{UNUSED_HOST}:{c.REDIS_PORT}")
    assert expect_problem("does not answer", silent).is_transient
    assert not expect_problem("authentication failed", replace(SOURCE, password="x")).is_transient
    expect_problem("the TLS handshake failed", replace(SOURCE, tls=True))
    own = Source(f"{node.host}:{c.REDIS_PORT}", password=node.state.credentials["default"])
    expect_problem("this application itself", own)
    allow(source_server, "+ping")
    expect_problem("needs the ACL rules +psync +replconf +ping +info")
    allow(source_server, "+ping", "+info", "+replconf")
    expect_problem("migrate an RDB file with the restore action")
    allow(source_server, *REPLICATION_RULES)
    with redis.Redis(EXTERNAL_HOST, c.REDIS_PORT, db=20) as high:
        high.setrange("large", 20 << 20, "x")
        expect_problem("raise the option databases to 21")
        node.client().config_set("maxmemory", 10 << 20)
        expect_problem("Redis is limited to 10")
        high.flushall()
    wait_for_report(node, lambda found: not found.problem)
    assert source_server.info("sync_full") == 0
    assert node.cluster.keys(node.host) == {"own"}
    assert accepts_writes(node.client())
    assert SOURCE.password not in node.log("redis")


@pytest.mark.extended
@pytest.mark.real_timing
def test_three_unit_standby_survives_handover_and_is_promoted_without_loss(
    make_cluster: ClusterFactory, source_server: RedisServer
):
    cluster = make_cluster().form()
    first, second, third = cluster.nodes.values()
    set_epoch(cluster, 1)
    assert_replicates(cluster, source_server, "first")
    assert not any(accepts_writes(node.client()) for node in cluster.nodes.values())
    assert source_server.info("slave0")["port"] > 2**16, (
        "the source's Sentinels must not find the standby"
    )
    # A hello message from a source Sentinel that uses the same master name.
    hello = f"{HOSTS[0]},26379,{'a' * 40},99,{cluster.app},{EXTERNAL_HOST},6379,99"
    source_server.client.publish("__sentinel__:hello", hello)
    source_server.client.client_kill_filter(_type="replica")
    assert_replicates(cluster, source_server, "second")
    assert (source_server.info("sync_full"), source_server.info("sync_partial_ok")) == (1, 1)
    assert cluster.named == {first.host}
    assert first.sentinel.view().others == {second.host, third.host}

    def is_reported_down(node: Node) -> bool:
        return node.client(c.SENTINEL_PORT).sentinel_master(cluster.app)["is_sdown"]

    wait_until(lambda: all(map(is_reported_down, cluster.nodes.values())), "the primary is sdown")
    wait_until(cluster.is_settled, "the cluster is settled")
    cluster.hand_over(first.host, second.host)
    assert_replicates(cluster, source_server, "third")
    assert not any(accepts_writes(node.client()) for node in cluster.nodes.values())

    with counter_writer(source_server.client) as last:
        assert "still receives writes" in promote(third, quiet_s=TIMEOUT_S)
        allow(source_server, *REPLICATION_RULES, "+config")
        assert promote(third) == StandbyPromotion(
            2, SourceFence.GUARDED, skipped="", accepts_writes=True, checked_s=ANY
        )
    assert int(second.client().get("count")) == last[0] > 0
    assert not accepts_writes(source_server.client)
    assert accepts_writes(second.client())
    # The promotion must survive a restart although cluster.json still describes a standby.
    for node in cluster.nodes.values():
        wait_until(
            lambda n=node: n.host_path(f"{c.STORAGE_DIR}/term").read_text() == "2\n",
            "the standby epoch is stored",
        )
    cluster.close()
    for host in cluster.hosts:
        cluster.start(host)
    wait_until(lambda: accepts_writes(second.client()), "the restarted primary accepts writes")
    assert source_server.info("connected_slaves") == 0


def test_promotion_needs_force_if_source_is_down(node: Node, source_server: RedisServer):
    source_server.client.config_set("repl-diskless-sync", "no")
    set_epoch(node.cluster, 1)
    assert_replicates(node.cluster, source_server, "last")
    node.set(linkDownTimeout=0.5)
    source_server.kill()
    wait_for_log(node, "there is no link")
    assert not node.redis.view().follows_source
    assert not accepts_writes(node.client())
    wait_for_report(node, lambda found: found.link is Link.DOWN and found.is_transient)
    assert "the source cannot be queried" in promote(node)
    forced = promote(node, "force")
    assert (forced.standby_epoch, forced.fence, forced.accepts_writes) == (
        2,
        SourceFence.NONE,
        True,
    )
    assert "does not answer" in forced.skipped
    assert accepts_writes(node.client())
    assert "last" in node.cluster.keys(node.host)


@pytest.mark.extended
@pytest.mark.real_timing
def test_charm_source_is_fenced_permanently_and_only_by_its_standby(make_cluster: ClusterFactory):
    cluster = make_cluster().form()
    first = cluster.primary_node
    rules = ("on", ">login", "+subscribe", f"&{c.FENCE_CHANNEL}")
    first.client().execute_command("ACL", "SETUSER", c.STANDBY_USER, *rules)
    standby = redis.Redis(first.host, username=c.STANDBY_USER, password="login", protocol=2)
    with first.client().pubsub() as other_client, cluster.writer() as writer:
        other_client.subscribe(c.FENCE_CHANNEL)
        writer.wait_for_writes(500)
        with standby.pubsub() as subscription:
            subscription.subscribe(c.FENCE_CHANNEL)
            replies = [subscription.get_message(timeout=TIMEOUT_S)["type"] for _ in range(2)]
            assert replies == ["subscribe", "message"]
        assert not accepts_writes(first.client())
    cluster.kill(first.host)
    others = set(cluster.hosts) - {first.host}
    wait_until(
        lambda: cluster.primaries_seen_by_others(first.host) <= others, "a new primary is reported"
    )
    cluster.start(first.host)
    wait_until(cluster.is_settled, "the replicas are in sync")
    assert not any(accepts_writes(node.client()) for node in cluster.nodes.values())
    assert promote(first, "force").accepts_writes
    assert accepts_writes(cluster.primary_node.client())
    assert writer.lost() == set()


@pytest.mark.extended
def test_standby_replicates_from_tls_source_with_private_ca(node: Node, tmp_path: Path):
    ca = CertificateAuthority("theirs")
    paths = ca.issue("another.name").write(tmp_path / "tls")
    options = ["--tls-port", "6390", "--tls-cert-file", paths["cert-file"]]
    options += ["--tls-key-file", paths["key-file"], "--tls-ca-cert-file", paths["ca-cert-file"]]
    own = ca.issue("follower")
    source = replace(SOURCE, address=f"{EXTERNAL_HOST}:6390", tls=True, cert=own.cert, key=own.key)
    with start_source(*options) as source_server:
        set_epoch(node.cluster, 0, replace(source, authorities=CertificateAuthority("wrong").pem))
        wait_for_report(node, lambda found: "unknown authority" in found.problem)
        set_epoch(node.cluster, 1, replace(source, authorities=ca.pem))
        assert_replicates(node.cluster, source_server, "secret")


@pytest.mark.extended
@pytest.mark.parametrize("recipe", openssl.RECIPES)
def test_standby_accepts_plain_openssl_certificates(node: Node, tmp_path: Path, recipe: str):
    issued = openssl.make(*openssl.RECIPES[recipe])
    options = ["--tls-port", "6390"]
    for name, path in issued.write(tmp_path / "tls").items():
        options += [f"--tls-{name}", path]
    source = replace(SOURCE, address=f"{EXTERNAL_HOST}:6390", tls=True, authorities=issued.ca)
    with start_source(*options) as source_server:
        set_epoch(node.cluster, 1, replace(source, cert=issued.cert, key=issued.key))
        assert_replicates(node.cluster, source_server, "secret")


@pytest.mark.extended
def test_large_value_is_relayed_in_fixed_memory(node: Node, make_source: SourceFactory):
    size = 100 << 20
    # On a busy machine the write can stall the source until the agent drops the link. With this
    # backlog the value still arrives in the replication stream, not in a full sync.
    source_server = make_source("--repl-backlog-size", str(2 * size))
    source_server.client.set("first", 1)
    set_epoch(node.cluster, 1)
    wait_until(lambda: node.client().exists("first"), "the full sync is done")
    full_syncs = source_server.info("sync_full")

    source_server.client.set("large", bytes(size))
    wait_until(lambda: node.client().strlen("large") == size, "the standby has the value")

    print(f"peak memory: {peak_memory_bytes(node.agent_pid) >> 20} MiB")
    assert source_server.info("sync_full") == full_syncs
    assert 0 < peak_memory_bytes(node.agent_pid) < size / 2
