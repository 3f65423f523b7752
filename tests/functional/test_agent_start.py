# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""How the pod agent decides whether, and in which role, to start Redis; on real servers."""

import pytest
import redis

import constants as c
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    is_reachable,
    is_writable_primary,
    last_start_message,
    wait_for_eligibility,
    wait_for_link,
    wait_for_log,
    wait_for_sentinel_pings,
    write_guard,
)
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import (
    CREDENTIALS,
    TIMEOUT_S,
    Node,
    RealCluster,
    wait_until,
)


def test_first_primary_starts_empty_and_deletes_may_start_empty_file(make_cluster: ClusterFactory):
    cluster = make_cluster(3).form()
    first = cluster.nodes[cluster.hosts[0]]
    assert cluster.primary == first.host
    assert "primary, the first in this application" in first.log("redis")
    assert not first.host_path(c.EMPTY_PRIMARY_PERMIT).exists()


def test_empty_node_does_not_become_primary_without_may_start_empty_file(
    make_cluster: ClusterFactory,
):
    cluster = make_cluster(1)
    (node,) = cluster.nodes.values()
    cluster.start_sentinels()
    node.start_redis()
    wait_for_log(node, "waiting: this node is empty and must not be primary")
    # The agent must still be waiting after several more polls.
    with proxy_for(node, cluster.hosts, sentinels_only=True) as proxy:
        wait_until(lambda: len(proxy.commands) > 12, "the agent keeps polling")
    assert not is_reachable(node)
    node.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    wait_until(lambda: node.redis.view().is_primary, "the node starts as primary")


@pytest.mark.extended
def test_unforeseen_failure_to_start_is_reported_until_it_is_gone(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    node.kill("redis")
    obstacle = node.host_path(f"{c.LIVE_DIR}/redis.conf.new")
    obstacle.mkdir()
    node.start_redis()
    wait_until(lambda: bool(node.redis_status.ended), "the agent reports the cause")
    assert node.redis_status.ended == f"open {c.LIVE_DIR}/redis.conf.new: is a directory"
    assert not is_reachable(node)
    obstacle.rmdir()
    wait_until(lambda: is_reachable(node) and not node.redis_status.ended, "Redis starts")


@pytest.mark.extended
def test_unreadable_configuration_is_reported_until_it_is_rewritten(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    node.kill("redis")
    node.host_path(c.CLUSTER_JSON).write_text("{")
    node.start_redis()
    wait_until(lambda: bool(node.redis_status.ended), "the agent reports the cause")
    assert str(node.redis_status.ended).startswith(f"parse {c.CLUSTER_JSON}")
    node.write_files()
    wait_until(lambda: is_reachable(node) and not node.redis_status.ended, "Redis starts")


def test_start_waits_for_majority_of_sentinels(make_cluster: ClusterFactory):
    cluster = make_cluster(3)
    first, second, _ = cluster.nodes.values()
    first.write_sentinel_conf(first.host)
    first.start_sentinel()
    first.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    second.start_redis()
    wait_for_log(second, "waiting: no majority of the Sentinels names a primary")
    assert not is_reachable(second)
    cluster.start_sentinels()
    wait_for_log(second, f"replica primary={first.host}")


@pytest.mark.extended
def test_agent_rereads_peer_list_while_waiting_to_start_redis(make_cluster: ClusterFactory):
    cluster = make_cluster(3)
    first = next(iter(cluster.nodes.values()))
    first.write_sentinel_conf(first.host, planned=(first.host,))
    first.start_sentinel()
    first.start_redis()
    wait_for_log(first, "waiting: no majority")
    first.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    # This file lets Redis start as primary without a Sentinel majority, because the first unit
    # must not wait for its peers.
    wait_until(lambda: first.redis.view().is_primary, "the node starts as primary")
    first.kill("redis")
    first.clear_logs()
    first.start_redis()
    wait_for_log(first, "waiting: no majority")
    assert not is_reachable(first)
    first.write_files(planned=(first.host,))
    wait_until(lambda: first.redis.view().is_primary, "the node starts as primary")


@pytest.mark.extended
def test_partial_reply_of_starting_sentinel_is_ignored(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    node.kill("redis")
    is_up = False

    def rule(command: Command) -> str | None:
        # Drop one of the three queries, as when Sentinel starts listening between them.
        return None if is_up or "REPLICAS" not in command.words else ""

    with proxy_for(node, real_cluster.hosts, rule, sentinels_only=True):
        node.start_redis()
        wait_for_log(node, "guarded start: ")
        assert last_start_message(node).startswith("waiting: no majority of the Sentinels")
        assert not is_reachable(node)
        is_up = True
        wait_for_log(node, f"replica primary={real_cluster.primary}")


@pytest.mark.extended
@pytest.mark.parametrize(
    ("named", "becomes"),
    [(0, "primary, named by a majority, with its data"), (1, "replica primary=")],
)
def test_remaining_unit_trusts_newer_sentinel_of_departing_unit(
    make_cluster: ClusterFactory, named: int, becomes: str
):
    """After a scale-down to one unit, its outdated Sentinel would be a majority by itself."""
    remaining, departing = make_cluster(2).nodes.values()
    remaining.write_sentinel_conf(remaining.host, planned=(remaining.host,))
    remaining.start_sentinel()
    remaining.write_files(planned=(remaining.host,), leaving=frozenset({departing.host}))
    remaining.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    remaining.start_redis()
    wait_until(lambda: remaining.redis.view().is_primary, "the node starts as primary")
    remaining.kill("redis")
    remaining.clear_logs()
    remaining.kill("sentinel")
    remaining.write_sentinel_conf((remaining, departing)[named].host, planned=(remaining.host,))
    remaining.start_sentinel()
    departing.write_sentinel_conf(departing.host, planned=(departing.host,))
    conf = departing.host_path(c.SENTINEL_CONF)
    conf.write_text(f"{conf.read_text()}\nsentinel config-epoch {departing.state.app} 1\n")
    departing.start_sentinel()
    wait_until(lambda: departing.sentinel.view().config_epoch == 1, "Sentinel has the newer epoch")
    remaining.start_redis()
    wait_for_log(remaining, "waiting: a Sentinel knows of a later failover")
    assert not is_reachable(remaining)
    departing.kill("sentinel")
    wait_for_log(remaining, becomes)


def test_restarted_primary_with_data_keeps_its_role(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.write(node.host, "kept")
    node.kill("redis")
    temp_files = [node.host_path(f"{c.STORAGE_DIR}/{d}temp-1.rdb") for d in ("", "appendonlydir/")]
    for file in temp_files:
        file.write_text("partial file")
    node.start_redis()
    wait_until(lambda: node.redis.view().is_primary, "the node is primary again")
    assert not any(file.exists() for file in temp_files)
    wait_for_log(node, "guarded start: primary")
    assert "named by a majority, with its data" in last_start_message(node)
    assert "kept" in real_cluster.keys(node.host)
    assert real_cluster.primary == node.host
    # A restarted primary may be promoted again later.
    assert node.redis.view(["replica-priority"]).settings == {"replica-priority": str(c.ELIGIBLE)}


@pytest.mark.extended
@pytest.mark.parametrize("size", [1, 3])
def test_rdb_file_without_aof_counts_as_data(make_cluster: ClusterFactory, size: int):
    """Redis ignores dump.rdb when appendonly is enabled."""
    cluster = make_cluster(size)
    cluster.start_sentinels()
    node = cluster.nodes[cluster.hosts[0]]
    node.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    for each in cluster.nodes.values():
        each.start_redis()
    wait_until(
        lambda: node.redis.view().connected_replicas == size - 1, "the replicas are connected"
    )
    wait_until(lambda: is_writable_primary(node), "the primary accepts writes")
    cluster.write(node.host, "restored")
    node.client().save()
    snapshot = node.host_path(f"{c.STORAGE_DIR}/dump.rdb").read_bytes()
    for each in cluster.nodes.values():
        each.kill("redis")
        each.wipe()
    for each in list(cluster.nodes.values())[:2]:
        each.host_path(f"{c.STORAGE_DIR}/dump.rdb").write_bytes(snapshot)
    for host in cluster.nodes:
        cluster.start(host)
    wait_until(lambda: cluster.keys(node.host) == {"restored"}, "the snapshot is loaded")
    wait_until(lambda: node.client().set("later", 1), "the primary accepts writes")
    wanted = {"appendonly": "yes", "replica-priority": str(c.ELIGIBLE)}
    for each in cluster.nodes.values():
        wait_until(
            lambda each=each: each.redis.view(wanted).settings == wanted,
            "the node is persistent and eligible",
        )
    for each in cluster.nodes.values():
        each.kill("redis")
    # The AOF must now hold both the snapshot's data and the later write.
    node.host_path(f"{c.STORAGE_DIR}/dump.rdb").unlink(missing_ok=True)
    for host in cluster.nodes:
        cluster.start(host)
    wait_until(lambda: cluster.keys(node.host) == {"restored", "later"}, "the data is loaded")


def test_restarted_primary_accepts_no_write_before_most_sentinels_reach_it(
    real_cluster: RealCluster,
):
    """Sentinels that have not reached the primary yet may still start a failover."""
    node = real_cluster.primary_node
    sentinels = [real_cluster.sentinel(host) for host in real_cluster.hosts]
    before = [sentinel.view().options for sentinel in sentinels]
    slow_pings = {"ping-period": "60000", "down-after-milliseconds": "60000"}
    for sentinel in sentinels:
        for name, value in slow_pings.items():
            sentinel.set_option(name, value)
    node.restart_redis()
    wait_until(lambda: node.redis.view().is_primary, "the node is primary again")
    wait_until(lambda: node.redis.view().connected_replicas == 2, "the replicas are connected")
    with pytest.raises(redis.ResponseError, match="NOREPLICAS"):
        real_cluster.write(node.host, "early")
    for sentinel, options in zip(sentinels, before, strict=True):
        for name in slow_pings:
            sentinel.set_option(name, options[name])
    wait_until(lambda: write_guard(node) == 1, "the fence is lifted")
    real_cluster.write(node.host, "late")


@pytest.mark.extended
@pytest.mark.real_timing
def test_restarted_primary_accepts_no_write_while_sentinel_reports_it_down(
    real_cluster: RealCluster,
):
    """Even one such Sentinel could start a failover, using its peers' cached down reports."""
    node = real_cluster.primary_node
    locked_out = real_cluster.sentinel(real_cluster.replicas[0])
    # With no eligible replica, the primary restarts without a failover.
    real_cluster.make_ineligible(*real_cluster.replicas)
    locked_out.set_option("auth-pass", "wrong")
    wait_until(lambda: locked_out.view().primary_down_ms > 0, "the primary is sdown")
    node.restart_redis()
    wait_until(lambda: node.redis.view().is_primary, "the node is primary again")
    wait_until(lambda: node.redis.view().connected_replicas == 2, "the replicas are connected")
    others = [host for host in real_cluster.hosts if host != locked_out.host]
    wait_for_sentinel_pings(real_cluster, others)
    node.wait_for_check()
    with pytest.raises(redis.ResponseError, match="NOREPLICAS"):
        real_cluster.write(node.host, "early")

    locked_out.set_option("auth-pass", node.state.credentials["sentinel"])
    wait_until(lambda: write_guard(node) == 1, "the fence is lifted")
    real_cluster.write(node.host, "late")


def test_wiped_primary_triggers_failover_and_becomes_replica(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.replicate("precious")
    node.kill("redis")
    node.wipe()
    node.start_redis()
    wait_until(lambda: not node.redis.view().is_primary, "Redis is running")
    wait_for_log(node, "was asked to fail over")
    assert "guarded start: primary" not in node.log("redis")
    wait_for_link(node)
    assert "precious" in real_cluster.keys(node.host)
    wait_until(lambda: node.host not in real_cluster.named, "a new primary is reported")
    assert "precious" in real_cluster.keys(real_cluster.primary)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("setting", "reason"),
    [
        # Writes would be refused until the primary has loaded the data and a replica has synced.
        ({"largeBytes": 1}, "which has a large dataset to load and sync"),
        ({"continuousBackup": True}, "a gap in continuous backup"),
    ],
)
def test_killed_primary_fails_over_with_large_dataset_or_continuous_backup(
    real_cluster: RealCluster, setting: dict[str, object], reason: str
):
    node = real_cluster.primary_node
    real_cluster.replicate("much")
    node.kill("redis")
    node.set(**setting)
    node.start_redis()
    wait_for_log(node, reason)
    wait_until(lambda: not node.redis.view().is_primary, "Redis is running")
    assert "guarded start: primary" not in node.log("redis")
    wait_until(lambda: node.host not in real_cluster.named, "a new primary is reported")
    assert "much" in real_cluster.keys(real_cluster.primary)


@pytest.mark.extended
def test_primary_that_crashes_at_start_is_replaced_before_down_after_expires(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    real_cluster.replicate("precious")
    node.kill("redis")
    node.set(server="/bin/false")
    node.start_redis()
    wait_for_log(node, "whose Redis exited before it was ready")
    wait_until(lambda: node.host not in real_cluster.named, "a new primary is reported")
    # The running agent may still use /bin/false as its server.
    node.kill("redis")
    node.write_files()
    assert "precious" in real_cluster.keys(real_cluster.primary)


@pytest.mark.extended
def test_sentinel_without_its_state_is_not_asked_to_fail_over(real_cluster: RealCluster):
    """A Sentinel that lost its state restarts at epoch 0.

    Its peers have a higher epoch, so they would revert its failover, which would lose writes.
    """
    real_cluster.sentinel(real_cluster.replicas[0]).failover()
    real_cluster.settle()
    node = real_cluster.primary_node
    first, second = sorted(real_cluster.replicas)
    # Suppress hello messages, so that the reset Sentinel does not learn the current epoch.
    for host in (node.host, second):
        set_hello_period(real_cluster.nodes[host], 600000)
    node.kill("redis")
    node.wipe()
    node.clear_logs()
    real_cluster.kill(first, "sentinel")
    real_cluster.nodes[first].write_sentinel_conf(node.host, initialised=True)
    real_cluster.nodes[first].start_sentinel()
    node.start_redis()
    wait_for_log(node, f"was asked to fail over sentinel={second} answer=OK")
    for host in (node.host, second):
        set_hello_period(real_cluster.nodes[host], 2000)
    wait_for_link(node)
    assert f"fail over sentinel={first} " not in node.log("redis")


def set_hello_period(node: Node, period_ms: int) -> None:
    with node.client(c.SENTINEL_PORT) as sentinel:
        sentinel.execute_command("SENTINEL", "DEBUG", "publish-period", period_ms)


@pytest.mark.extended
def test_restarted_primary_accepts_writes_if_no_replica_can_replace_it(real_cluster: RealCluster):
    """When all pods restart with a large dataset, the replicas take long to sync."""
    node, others = real_cluster.primary_node, real_cluster.replica_nodes
    for each in (node, *others):
        each.kill("redis")
    node.start_redis()
    wait_until(lambda: node.client().set("alone", 1), "the primary accepts writes")
    assert write_guard(node) == 0
    for each in others:
        each.start_redis()
    real_cluster.settle()
    assert real_cluster.primary == node.host and write_guard(node) == 1
    assert all("alone" in real_cluster.keys(each.host) for each in others)


def test_replica_is_not_eligible_until_it_has_synced_with_restarted_primary(
    real_cluster: RealCluster,
):
    """An unsynced replica keeps its higher pre-restart offset, so Sentinel would prefer it."""
    node = real_cluster.primary_node
    prompt, late = real_cluster.replicas
    # Pause the checks of the replicas' pod agents, which would set replica-priority to 0 after 2 s
    # without a replication link.
    for host in (prompt, late):
        real_cluster.nodes[host].apply(checkInterval=0)
    real_cluster.redis(late).set({"masterauth": "wrong"})
    node.restart_redis()
    wait_until(
        lambda: real_cluster.write(node.host, "after") is None, "the primary accepts writes"
    )
    assert real_cluster.redis(late).view().priority == c.NOT_ELIGIBLE
    assert real_cluster.redis(prompt).view().priority == c.ELIGIBLE
    real_cluster.redis(late).set({"masterauth": CREDENTIALS["replication"]})
    real_cluster.nodes[late].write_files()
    wait_for_eligibility(real_cluster.nodes[late])
    assert "after" in real_cluster.keys(late)


@pytest.mark.extended
@pytest.mark.real_timing
def test_primary_reported_down_returns_immediately_if_no_replica_can_replace_it(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    real_cluster.make_ineligible(*real_cluster.replicas)
    kill_and_wait_for_sdown(real_cluster, node)
    node.set(failoverWait=10**6)
    node.start_redis()
    wait_until(lambda: node.redis.view().is_primary, "the node is primary again")
    wait_for_log(node, "guarded start: primary")
    assert "named by a majority, with its data" in last_start_message(node)


@pytest.mark.extended
def test_start_waits_for_running_failover_to_end(real_cluster: RealCluster):
    node, (target, other) = real_cluster.primary_node, real_cluster.replicas
    real_cluster.make_ineligible(other)
    sentinel = real_cluster.sentinel(other)
    # Keep the failover running: its target is frozen and its timeout is long.
    sentinel.set_option("failover-timeout", str(round(TIMEOUT_S * 1000)))
    real_cluster.nodes[target].freeze("redis")
    sentinel.failover()
    node.restart_redis()
    wait_for_log(node, "waiting: ")
    assert not is_reachable(node)
    real_cluster.nodes[target].thaw()
    wait_until(lambda: not node.redis.view().is_primary, "the old primary is a replica")
    wait_for_log(node, "guarded start: replica")
    assert last_start_message(node) == f"replica primary={target}"


def kill_and_wait_for_sdown(real_cluster: RealCluster, node: Node) -> None:
    node.kill("redis")
    wait_until(
        lambda: all(real_cluster.sentinel(h).view().primary_down_ms for h in real_cluster.hosts),
        "the primary is sdown",
    )
    node.clear_logs()


@pytest.mark.extended
@pytest.mark.real_timing
def test_primary_reported_down_waits_until_no_failover_can_start(real_cluster: RealCluster):
    node = real_cluster.primary_node
    node.set(failoverWait=5)
    # With an unreachable quorum, the Sentinels report sdown but never fail over.
    for host in real_cluster.hosts:
        real_cluster.sentinel(host).set_option("quorum", "4")
    kill_and_wait_for_sdown(real_cluster, node)
    node.start_redis()
    wait_for_log(node, "waiting: the Sentinels have noticed the absence of this node")
    assert not is_reachable(node)
    wait_until(lambda: node.redis.view().is_primary, "the node is primary again")


@pytest.mark.extended
@pytest.mark.real_timing
def test_primary_reported_down_resumes_if_no_replica_can_be_promoted(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.shorten_failover_timeout()
    real_cluster.make_ineligible(*real_cluster.replicas)
    kill_and_wait_for_sdown(real_cluster, node)
    node.start_redis()
    # The primary starts at once, or after a failover attempt that aborts within 0.1 s.
    wait_until(lambda: node.redis.view().is_primary, "the node is primary again")
    assert "waiting: the Sentinels have noticed" not in node.log("redis")
