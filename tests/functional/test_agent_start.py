# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The guarded start, with real Redis and Sentinel."""

from __future__ import annotations

import contextlib

import pytest
import redis

import constants as c
from tests.functional.helpers.pod_agent import (
    Apart,
    answers,
    asks_for,
    forget_log,
    says,
    serves,
    started_as,
    until_heard,
)
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import (
    CREDENTIALS,
    PATIENCE_S,
    Node,
    RealCluster,
    patiently,
)


def test_the_first_primary_starts_empty_by_permit_and_the_permit_is_used_up(make_cluster: Apart):
    cluster = make_cluster(3)
    cluster.form()
    first = cluster.nodes[cluster.hosts[0]]
    assert cluster.primary == first.host
    assert "primary, the first in this application" in first.log("redis")
    assert not first.inside(c.EMPTY_PRIMARY_PERMIT).exists()


def test_without_a_permit_no_empty_node_becomes_primary(make_cluster: Apart):
    cluster = make_cluster(1)
    (node,) = cluster.nodes.values()
    cluster.start_sentinels()
    node.start_redis()
    says(node, "waiting: this node is empty and must not be primary")
    # A few turns later it still waits.
    with proxy_for(node, cluster.hosts, sentinels_only=True) as proxy:
        patiently(lambda: len(proxy.commands) > 12, "it asks again and again")
    assert not answers(node)
    node.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    patiently(lambda: node.redis.view().is_primary, "the permit is seen")


def test_start_waits_for_a_majority_of_sentinels(make_cluster: Apart):
    cluster = make_cluster(3)
    first, second, _ = cluster.nodes.values()
    first.write_sentinel_conf(first.host)
    first.start_sentinel()
    first.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    second.start_redis()
    says(second, "waiting: no majority of the Sentinels names a primary")
    assert not answers(second)
    cluster.start_sentinels()
    says(second, f"replica primary={first.host}")


def test_waiting_start_rereads_the_list_of_peers(make_cluster: Apart):
    cluster = make_cluster(3)
    first = next(iter(cluster.nodes.values()))
    first.write_sentinel_conf(first.host, planned=(first.host,))
    first.start_sentinel()
    first.start_redis()
    says(first, "waiting: no majority")
    first.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    # Without a majority the permit alone is enough, and the first unit must not wait for others.
    patiently(lambda: first.redis.view().is_primary, "the permit is seen")
    first.kill("redis")
    forget_log(first)
    first.start_redis()
    says(first, "waiting: no majority")
    assert not answers(first)
    first.write_files(planned=(first.host,))
    patiently(lambda: first.redis.view().is_primary, "the smaller application is seen")


def test_partial_reply_of_a_starting_sentinel_names_no_primary(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.replicas[0]]
    node.kill("redis")
    forget_log(node)
    is_up = False

    def rule(command: Command) -> str | None:
        # The port opens after the first of three questions.
        return None if is_up or "REPLICAS" not in command.words else ""

    with proxy_for(node, real_cluster.hosts, rule, sentinels_only=True):
        node.start_redis()
        says(node, "guarded start: ")
        assert started_as(node).startswith("waiting: no majority of the Sentinels")
        assert not answers(node)
        is_up = True
        says(node, f"replica primary={real_cluster.primary}")


@pytest.mark.parametrize(
    ("named", "becomes"),
    [(0, "primary, named by a majority, with its data"), (1, "replica primary=")],
)
def test_remaining_unit_trusts_the_newer_sentinel_of_a_departing_unit(
    make_cluster: Apart, named: int, becomes: str
):
    """Its own Sentinel has been down, and is all that is planned, so a majority."""
    stays, leaves = make_cluster(2).nodes.values()
    stays.write_sentinel_conf(stays.host, planned=(stays.host,))
    stays.start_sentinel()
    stays.write_files(planned=(stays.host,), leaving=frozenset({leaves.host}))
    stays.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    stays.start_redis()
    patiently(lambda: stays.redis.view().is_primary, "it was primary once")
    stays.kill("redis")
    forget_log(stays)
    stays.kill("sentinel")
    stays.write_sentinel_conf((stays, leaves)[named].host, planned=(stays.host,))
    stays.start_sentinel()
    leaves.write_sentinel_conf(leaves.host, planned=(leaves.host,))
    conf = leaves.inside(c.SENTINEL_CONF)
    conf.write_text(f"{conf.read_text()}\nsentinel config-epoch {leaves.state.app} 1\n")
    leaves.start_sentinel()
    patiently(lambda: leaves.sentinel.view().config_epoch == 1, "it knows of a later failover")
    stays.start_redis()
    says(stays, "waiting: a Sentinel knows of a later failover")
    assert not answers(stays)
    leaves.kill("sentinel")
    says(stays, becomes)


def test_a_named_primary_with_data_comes_back_as_primary(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.write(node.host, "kept")
    node.kill("redis")
    left = [node.inside(f"{c.STORAGE_DIR}/{d}temp-1.rdb") for d in ("", "appendonlydir/")]
    for file in left:
        file.write_text("what it was about to write")
    node.start_redis()
    patiently(lambda: node.redis.view().is_primary, "it is primary again")
    assert not any(file.exists() for file in left)
    assert "named by a majority, with its data" in started_as(node)
    assert "kept" in real_cluster.keys(node.host)
    assert real_cluster.primary == node.host
    # A restarted primary may be promoted again later.
    assert node.redis.view(["replica-priority"]).settings == {"replica-priority": str(c.ELIGIBLE)}


@pytest.mark.parametrize("size", [1, 3])
def test_rdb_file_without_an_aof_counts_as_data(make_cluster: Apart, size: int):
    """Redis passes it over where it is to write an append-only file."""
    cluster = make_cluster(size)
    cluster.start_sentinels()
    node = cluster.nodes[cluster.hosts[0]]
    node.inside(c.EMPTY_PRIMARY_PERMIT).touch()
    for each in cluster.nodes.values():
        each.start_redis()
    patiently(lambda: node.redis.view().connected_replicas == size - 1, "all are there")
    patiently(lambda: serves(node), "it takes writes")
    cluster.write(node.host, "restored")
    node.client().save()
    snapshot = node.inside(f"{c.STORAGE_DIR}/dump.rdb").read_bytes()
    for each in cluster.nodes.values():
        each.kill("redis")
        each.wipe()
    for each in list(cluster.nodes.values())[:2]:
        each.inside(f"{c.STORAGE_DIR}/dump.rdb").write_bytes(snapshot)
    for host in cluster.nodes:
        cluster.start(host)
    patiently(lambda: cluster.keys(node.host) == {"restored"}, "the snapshot is loaded")

    def is_written() -> bool:
        cluster.write(node.host, "later")
        return True

    patiently(is_written, "it serves")
    wanted = {"appendonly": "yes", "replica-priority": str(c.ELIGIBLE)}
    for each in cluster.nodes.values():
        patiently(lambda each=each: each.redis.view(wanted).settings == wanted, "it is fit")
    for each in cluster.nodes.values():
        each.kill("redis")
    # It is in the append-only file now, with what came later.
    node.inside(f"{c.STORAGE_DIR}/dump.rdb").unlink(missing_ok=True)
    for host in cluster.nodes:
        cluster.start(host)
    patiently(lambda: cluster.keys(node.host) == {"restored", "later"}, "all is there")


def test_restarted_primary_takes_no_write_before_most_sentinels_reach_it(
    real_cluster: RealCluster,
):
    """Those that do not may count its silence to the end, and fail over from it."""
    node = real_cluster.nodes[real_cluster.primary]
    sentinels = [real_cluster.sentinel(host) for host in real_cluster.hosts]
    before = [sentinel.view().options for sentinel in sentinels]
    deaf = {"ping-period": "60000", "down-after-milliseconds": "60000"}
    for sentinel in sentinels:
        for name, value in deaf.items():
            sentinel.set_option(name, value)
    node.kill("redis")
    node.start_redis()
    patiently(lambda: node.redis.view().is_primary, "it is primary again")
    patiently(lambda: node.redis.view().connected_replicas == 2, "its replicas are back")
    with pytest.raises(redis.ResponseError, match="NOREPLICAS"):
        real_cluster.write(node.host, "early")
    for sentinel, options in zip(sentinels, before, strict=True):
        for name in deaf:
            sentinel.set_option(name, options[name])
    patiently(
        lambda: (
            node.redis.view(["min-replicas-to-write"]).settings["min-replicas-to-write"] == "1"
        ),
        "it is heard",
    )
    real_cluster.write(node.host, "late")


@pytest.mark.real_timing
def test_restarted_primary_takes_no_write_while_a_sentinel_reports_it_down(
    real_cluster: RealCluster,
):
    """That one remembers for a while that the others agreed, and they will vote for it."""
    node = real_cluster.nodes[real_cluster.primary]
    locked_out = real_cluster.sentinel(real_cluster.replicas[0])
    # With nobody to promote, it comes back at once and not by a failover.
    real_cluster.leave_settings()
    for host in real_cluster.replicas:
        real_cluster.redis(host).set({"replica-priority": "0"})
    patiently(
        lambda: all(
            r.priority == 0
            for h in real_cluster.hosts
            for r in real_cluster.sentinel(h).view().replicas
        ),
        "all Sentinels know",
    )
    locked_out.set_option("auth-pass", "wrong")
    patiently(lambda: locked_out.view().primary_down_ms > 0, "it takes it for down")
    node.kill("redis")
    node.start_redis()
    patiently(lambda: node.redis.view().is_primary, "it is primary again")
    patiently(lambda: node.redis.view().connected_replicas == 2, "its replicas are back")
    others = [host for host in real_cluster.hosts if host != locked_out.host]
    until_heard(real_cluster, others)
    node.until_checked()
    with pytest.raises(redis.ResponseError, match="NOREPLICAS"):
        real_cluster.write(node.host, "early")

    locked_out.set_option("auth-pass", node.state.credentials["sentinel"])
    fence = ["min-replicas-to-write"]
    patiently(lambda: node.redis.view(fence).settings[fence[0]] == "1", "it is heard by all")
    real_cluster.write(node.host, "late")


def test_a_named_but_empty_node_has_a_peer_promoted_and_follows_it(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.write(node.host, "precious")
    patiently(
        lambda: all("precious" in real_cluster.keys(h) for h in real_cluster.replicas),
        "it is replicated",
    )
    node.kill("redis")
    node.wipe()
    forget_log(node)
    node.start_redis()
    patiently(lambda: not node.redis.view().is_primary, "it runs")
    says(node, "was asked to fail over")
    assert "guarded start: primary" not in node.log("redis")
    patiently(lambda: node.redis.view().link_up, "it is in sync")
    assert "precious" in real_cluster.keys(node.host)
    patiently(lambda: node.host not in real_cluster.named, "another is primary")
    assert "precious" in real_cluster.keys(real_cluster.primary)


@pytest.mark.parametrize(
    ("setting", "reason"),
    [
        # It would take no write before it has loaded all, and a replica has copied them.
        ({"largeBytes": 1}, "which has a large dataset to load and sync"),
        ({"continuousBackup": True}, "a gap in continuous backup"),
    ],
)
def test_killed_primary_with_much_data_or_continuous_backup_is_replaced_by_a_synced_replica(
    real_cluster: RealCluster, setting: dict[str, object], reason: str
):
    node = real_cluster.primary_node
    real_cluster.write(node.host, "much")
    patiently(
        lambda: all("much" in real_cluster.keys(h) for h in real_cluster.replicas),
        "it is replicated",
    )
    node.kill("redis")
    forget_log(node)
    node.set(**setting)
    try:
        node.start_redis()
        says(node, reason)
        patiently(lambda: not node.redis.view().is_primary, "it runs")
    finally:
        node.write_files()
    assert "guarded start: primary" not in node.log("redis")
    patiently(lambda: node.host not in real_cluster.named, "all name another")
    assert "much" in real_cluster.keys(real_cluster.primary)


def test_primary_that_crashes_at_start_is_replaced_before_down_after_expires(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    real_cluster.write(node.host, "precious")
    patiently(
        lambda: all("precious" in real_cluster.keys(h) for h in real_cluster.replicas),
        "it is replicated",
    )
    node.kill("redis")
    forget_log(node)
    node.set(server="/bin/false")
    try:
        node.start_redis()
        says(node, "whose Redis exited before it was ready")
        patiently(lambda: node.host not in real_cluster.named, "another is primary")
    finally:
        # What it runs now may still have that for its server.
        node.kill("redis")
        node.write_files()
    assert "precious" in real_cluster.keys(real_cluster.primary)


def test_a_sentinel_without_its_state_is_not_asked_to_fail_over(real_cluster: RealCluster):
    """What it numbers from 0 the others take back, with all that was written meanwhile."""
    real_cluster.sentinel(real_cluster.replicas[0]).force_failover()
    real_cluster.settle()
    node = real_cluster.nodes[real_cluster.primary]
    first, second = sorted(real_cluster.replicas)
    # However long the machine takes here, they do not tell the first one of the latest failover.
    for host in (node.host, second):
        greets_every(real_cluster.nodes[host], 600000)
    try:
        node.kill("redis")
        node.wipe()
        forget_log(node)
        real_cluster.kill(first, "sentinel")
        real_cluster.nodes[first].write_sentinel_conf(node.host, initialised=True)
        real_cluster.nodes[first].start_sentinel()
        node.start_redis()
        says(node, f"was asked to fail over sentinel={second} answer=OK")
    finally:
        for host in (node.host, second):
            greets_every(real_cluster.nodes[host], 2000)
    patiently(lambda: node.redis.view().link_up, "it is in sync")
    assert f"fail over sentinel={first} " not in node.log("redis")


def greets_every(node: Node, period_ms: int) -> None:
    """Say how often a Sentinel tells the others what it knows."""
    with node.client(c.SENTINEL_PORT) as sentinel:
        sentinel.execute_command("SENTINEL", "DEBUG", "publish-period", period_ms)


def test_restarted_primary_takes_writes_if_no_replica_can_replace_it(
    real_cluster: RealCluster,
):
    """As when all pods start anew: with much data the others copy for long."""
    node, others = (
        real_cluster.nodes[real_cluster.primary],
        [real_cluster.nodes[host] for host in real_cluster.replicas],
    )
    for each in (node, *others):
        each.kill("redis")
    node.start_redis()

    def writes() -> bool:
        with contextlib.suppress(redis.RedisError):
            real_cluster.write(node.host, "alone")
            return True
        return False

    patiently(writes, "it takes writes")
    assert asks_for(node) == 0
    for each in others:
        each.start_redis()
    real_cluster.settle()
    assert real_cluster.primary == node.host and asks_for(node) == 1
    assert all("alone" in real_cluster.keys(each.host) for each in others)


def test_replica_is_not_eligible_until_it_has_synced_with_the_restarted_primary(
    real_cluster: RealCluster,
):
    """Its offset counts on from the process before, so Sentinel would prefer it."""
    node = real_cluster.primary_node
    prompt, late = real_cluster.replicas
    # Their own agents would make both ineligible after 2 s without a link.
    for host in (prompt, late):
        real_cluster.nodes[host].apply(tend=0)
    real_cluster.redis(late).set({"masterauth": "wrong"})
    try:
        node.kill("redis")
        node.start_redis()
        patiently(lambda: real_cluster.write(node.host, "after") is None, "a write is taken")
        assert real_cluster.redis(late).view().priority == c.NOT_ELIGIBLE
        assert real_cluster.redis(prompt).view().priority == c.ELIGIBLE
    finally:
        real_cluster.redis(late).set({"masterauth": CREDENTIALS["replication"]})
    real_cluster.nodes[late].write_files()
    patiently(
        lambda: real_cluster.redis(late).view().priority == c.ELIGIBLE, "it is eligible again"
    )
    assert "after" in real_cluster.keys(late)


@pytest.mark.real_timing
def test_primary_reported_down_returns_at_once_if_no_replica_can_replace_it(
    real_cluster: RealCluster,
):
    node = real_cluster.nodes[real_cluster.primary]
    real_cluster.leave_settings()
    for host in real_cluster.replicas:
        real_cluster.redis(host).set({"replica-priority": "0"})

    def is_missed() -> bool:
        views = [real_cluster.sentinel(host).view() for host in real_cluster.hosts]
        nobody = all(r.priority == 0 for view in views for r in view.replicas)
        return nobody and all(view.primary_down_ms for view in views)

    node.kill("redis")
    patiently(is_missed, "all Sentinels miss it, and none has anybody to promote")
    node.set(noticed=10**6)
    try:
        node.start_redis()
        patiently(lambda: node.redis.view().is_primary, "it is primary again")
    finally:
        node.write_files()
    assert "named by a majority, with its data" in started_as(node)


@pytest.mark.real_timing
def test_replaced_primary_returns_as_a_replica_and_drops_its_extra_writes(
    real_cluster: RealCluster,
):
    node = real_cluster.nodes[real_cluster.primary]
    node.kill("redis")
    patiently(lambda: node.host not in real_cluster.named, "another is primary")
    node.start_redis()
    patiently(lambda: node.redis.view().link_up, "it is in sync")
    assert started_as(node) == f"replica primary={real_cluster.primary}"


@pytest.mark.real_timing
def test_start_waits_for_a_running_failover_to_end(real_cluster: RealCluster):
    node, (target, other) = real_cluster.nodes[real_cluster.primary], real_cluster.replicas
    real_cluster.leave_settings()
    real_cluster.redis(other).set({"replica-priority": "0"})
    watcher = real_cluster.sentinel(other)

    def only_the_target_is_eligible() -> bool:
        known = {r.host: r.priority for r in watcher.view().replicas}
        return known == {target: c.ELIGIBLE, other: c.NOT_ELIGIBLE}

    patiently(only_the_target_is_eligible, "its Sentinel knows who is eligible")
    # The failover cannot end while its target is frozen, and is not given up.
    watcher.set_option("failover-timeout", str(round(PATIENCE_S * 1000)))
    real_cluster.nodes[target].freeze("redis")
    watcher.force_failover()
    node.kill("redis")
    forget_log(node)
    node.start_redis()
    says(node, "waiting: ")
    assert not answers(node)
    real_cluster.nodes[target].thaw()
    patiently(lambda: not node.redis.view().is_primary, "it follows the new primary")
    assert started_as(node) == f"replica primary={target}"


def kill_until_noticed(real_cluster: RealCluster, node: Node) -> None:
    node.kill("redis")
    patiently(
        lambda: all(real_cluster.sentinel(h).view().primary_down_ms for h in real_cluster.hosts),
        "it is noticed",
    )
    forget_log(node)


@pytest.mark.real_timing
def test_primary_reported_down_waits_until_no_failover_can_start(
    real_cluster: RealCluster,
):
    node = real_cluster.nodes[real_cluster.primary]
    node.set(noticed=5)
    # All notice, and never are they enough to fail over.
    for host in real_cluster.hosts:
        real_cluster.sentinel(host).set_option("quorum", "4")
    kill_until_noticed(real_cluster, node)
    node.start_redis()
    says(node, "waiting: the Sentinels have noticed the absence of this node")
    assert not answers(node)
    patiently(lambda: node.redis.view().is_primary, "when none has come for long it goes on")


@pytest.mark.real_timing
def test_primary_reported_down_resumes_if_no_replica_can_be_promoted(
    real_cluster: RealCluster,
):
    node = real_cluster.nodes[real_cluster.primary]
    real_cluster.hurry()
    real_cluster.leave_settings()
    for host in real_cluster.replicas:
        real_cluster.redis(host).set({"replica-priority": "0"})

    def nobody_is_eligible() -> bool:
        views = [real_cluster.sentinel(h).view() for h in real_cluster.hosts]
        return not any(r.priority for v in views for r in v.replicas)

    patiently(nobody_is_eligible, "the Sentinels know that nobody is eligible")
    kill_until_noticed(real_cluster, node)
    node.start_redis()
    # At once, or after the failover that finds nobody; that one lasts a tenth of a second.
    patiently(lambda: node.redis.view().is_primary, "with nobody to promote it goes on")
    assert "waiting: the Sentinels have noticed" not in node.log("redis")
