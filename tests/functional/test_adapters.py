# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Contract tests of the adapters, run on real Redis and Sentinel and on the unit tests' fake."""

import os
import signal
from pathlib import Path

import pytest
import redis
from msgspec.structs import replace

from constants import ELIGIBLE, REDIS_PORT, REPLICATION_USER, SENTINEL_PERIODS_MS
from core.parsers import options
from core.state import ClusterState
from core.values.access import Access
from decisions.settings.redis_config import FAILOVER_TIMEOUT_MS, due, wanted
from errors import ErrorKind, RedisClientError, RefusedError, UnreachableError
from sentinel import Sentinel
from tests.fakes import Cluster
from tests.functional.helpers.addresses import EXTERNAL_HOST, UNUSED_HOST
from tests.functional.helpers.charm_options import DEFAULTS
from tests.functional.helpers.pod_agent import handover_lock, no_writes_lost, seen_as_stopping
from tests.functional.helpers.real_cluster import (
    CREDENTIALS,
    DOWN_AFTER_MS,
    TIMEOUT_S,
    RealCluster,
    wait_until,
)
from workload.parallel import query_all
from workload.redis_node import RedisNode

type AnyCluster = Cluster | RealCluster


def move_primary(cluster: AnyCluster, target: str) -> None:
    cluster.hand_over(cluster.primary, target)
    cluster.eventually(lambda: cluster.named == {target}, "all Sentinels name the target")


def make_eligible(cluster: AnyCluster, target: str | None) -> None:
    """Let Sentinel promote only ``target`` (or no replica), and wait until all Sentinels know."""
    cluster.pause_agent_checks()
    wanted = {h: 100 if h == target else 0 for h in cluster.replicas}
    for host, priority in wanted.items():
        cluster.redis(host).set({"replica-priority": str(priority)})

    def is_seen() -> bool:
        views = [cluster.sentinel(h).view() for h in cluster.hosts]
        return all({r.host: r.priority for r in v.replicas} == wanted for v in views)

    cluster.eventually(is_seen, "the Sentinels see the priorities")


# Redis adapter


def test_primary_reports_its_role_and_its_synced_replicas(cluster: AnyCluster):
    if isinstance(cluster, RealCluster):
        # Discard latency events caused by a slow disk on the test machine.
        cluster.primary_node.client().latency_reset()
    view = cluster.redis(cluster.primary).view(["min-replicas-to-write"])
    assert (view.role, view.primary_host, view.link_up) == ("primary", None, False)
    assert view.connected_replicas == 2
    assert view.settings == {"min-replicas-to-write": "1"}
    assert view.persists
    assert view.slow_write_ms == 0
    assert view.version == "7.0.15" or isinstance(cluster, RealCluster)


def test_primary_counts_its_replicas_when_min_replicas_to_write_is_zero(cluster: AnyCluster):
    cluster.pause_agent_checks()
    cluster.redis(cluster.primary).set({"min-replicas-to-write": "0"})
    assert cluster.redis(cluster.primary).view().connected_replicas == 2


def test_replica_reports_its_primary(cluster: AnyCluster):
    view = cluster.redis(cluster.replicas[0]).view()
    assert (view.role, view.primary_host, view.link_up) == ("replica", cluster.primary, True)
    assert view.priority == ELIGIBLE
    assert view.settings == {}


def test_synced_replica_reaches_offset_of_its_primary(cluster: AnyCluster):
    before = cluster.redis(cluster.primary).view().offset_bytes
    cluster.write(cluster.primary, "one-more")
    assert cluster.redis(cluster.primary).view().offset_bytes > before

    def offsets_match() -> bool:
        views = [cluster.redis(h).view() for h in (cluster.primary, cluster.replicas[0])]
        return views[0].offset_bytes == views[1].offset_bytes

    cluster.eventually(offsets_match, "the offsets are equal")
    assert "one-more" in cluster.keys(cluster.replicas[0])


def test_offsets_are_comparable_only_after_sync_with_primary(real_cluster: RealCluster):
    replica, other = real_cluster.replicas
    histories = {real_cluster.redis(host).view().history for host in real_cluster.hosts}
    assert len(histories) == 1 and "" not in histories
    node = real_cluster.nodes[replica]
    with node.client() as client:
        client.config_set("masterauth", "wrong")
    node.client().replicaof(real_cluster.primary, REDIS_PORT)
    assert node.redis.view().history in histories, "the replication ID must be kept"
    # Use a transaction, or the pod agent would demote this primary and close the connection.
    with node.client().pipeline() as both:
        both.replicaof("NO", "ONE").replicaof(real_cluster.primary, REDIS_PORT).execute()
    assert node.redis.view().history not in histories, "a promotion must change the replication ID"
    assert real_cluster.redis(other).view().history in histories


def test_replica_reports_link_down_when_primary_dies(cluster: AnyCluster):
    replica = cluster.replicas[0]
    cluster.kill(cluster.primary, "redis")
    cluster.eventually(lambda: not cluster.redis(replica).view().link_up, "the link is down")


@pytest.mark.extended
def test_replica_reports_failed_aof_rewrite(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.replicas[0]]
    real_cluster.write(real_cluster.primary, "copied")
    wait_until(lambda: "copied" in real_cluster.keys(node.host), "the data is replicated")
    with node.client() as client:
        pid = client.info()["process_id"]

        def kill_rewrite_child() -> bool:
            children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
            for child in children:
                os.kill(int(child), signal.SIGKILL)
            return bool(children)

        client.config_set("rdb-key-save-delay", 60_000_000)
        client.config_set("appendonly", "no")
        client.config_set("appendonly", "yes")
        wait_until(kill_rewrite_child, "an AOF rewrite starts")
        wait_until(lambda: node.redis.view().rewrite_failed, "the rewrite has failed")
        assert node.redis.view().is_rewriting_aof
        client.config_set("rdb-key-save-delay", 0)
        kill_rewrite_child()
        wait_until(lambda: node.redis.view().is_aof_complete, "the retried rewrite succeeds")
    assert not node.redis.view().rewrite_failed


def test_changed_redis_setting_is_reported(cluster: AnyCluster):
    cluster.pause_agent_checks()
    host = cluster.replicas[0]
    cluster.redis(host).set({"replica-priority": "0"})
    assert cluster.redis(host).view(["replica-priority"]).settings == {"replica-priority": "0"}
    assert cluster.redis(host).view().priority == 0


@pytest.mark.parametrize(
    ("name", "value"), [("replica-priority", "high"), ("no-such-setting", "1")]
)
def test_invalid_redis_setting_is_refused(cluster: AnyCluster, name, value):
    with pytest.raises(RefusedError, match=cluster.primary):
        cluster.redis(cluster.primary).set({name: value})


def test_each_option_is_accepted_and_read_back_unchanged(
    cluster: AnyCluster, request: pytest.FixtureRequest
):
    host = cluster.primary
    if isinstance(cluster, RealCluster):
        # An fsync request of the pod agent could overwrite appendfsync.
        agent_pid = cluster.nodes[host].agent_pid
        os.kill(agent_pid, signal.SIGSTOP)
        request.addfinalizer(lambda: os.kill(agent_pid, signal.SIGCONT))
    others = {
        "maxmemory": "64M",
        "maxmemory-policy": "allkeys-lfu",
        "persistence": "durable",
        "maxclients": 2000,
        "notify-keyspace-events": "xEKg$lshzted",
        "client-output-buffer-limit-pubsub": "64M 16M 30",
        "timeout": 3600,
        "tcp-keepalive": 60,
        "slowlog-log-slower-than": -1,
    }
    for changed in (others, {"notify-keyspace-events": "Kx"}, {}):
        accepted, problem = options.accept({**DEFAULTS, **changed})
        assert problem is None
        config = options.config(accepted, None)
        state = ClusterState("redis-k8s", host, config=config)
        cluster.redis(host).set(wanted(state))
        view = cluster.redis(host).view(wanted(state))
        assert due(replace(state, redis={host: view})) == {}
        assert view.settings.keys() == wanted(state).keys()


def test_writes_to_replica_are_refused(cluster: AnyCluster):
    with pytest.raises(redis.ReadOnlyError):
        cluster.write(cluster.replicas[0], "stray")


def test_primary_reports_that_min_replicas_to_write_blocks_writes(cluster: AnyCluster):
    cluster.pause_agent_checks()
    primary = cluster.primary
    cluster.redis(primary).set({"min-replicas-to-write": "3"})
    assert cluster.redis(primary).view(["min-replicas-to-write"]).refuses_writes
    with pytest.raises(redis.ResponseError, match="NOREPLICAS"):
        cluster.write(primary, "fenced")
    cluster.redis(primary).set({"min-replicas-to-write": "1"})
    assert not cluster.redis(primary).view(["min-replicas-to-write"]).refuses_writes


# Errors and unreachable nodes


def test_wrong_password_is_refused(cluster: AnyCluster):
    host = cluster.primary
    with pytest.raises(RefusedError, match=f"{host}:6379 refused") as caught:
        RedisNode(host, Access(cluster.app, "wrong-pw")).view()
    assert "wrong-pw" not in str(caught.value)
    assert caught.value.refusal is ErrorKind.LOGIN
    with pytest.raises(RefusedError, match=f"{host}:26379 refused"):
        Sentinel(host, Access(cluster.app, "wrong-pw")).view()


def test_missing_permission_is_reported_as_login_error(real_cluster: RealCluster):
    replication = Access(real_cluster.app, CREDENTIALS["replication"], user=REPLICATION_USER)
    with pytest.raises(RefusedError) as caught:
        RedisNode(real_cluster.primary, replication).view()
    assert caught.value.refusal is ErrorKind.LOGIN


def test_refused_error_includes_server_reply(real_cluster: RealCluster):
    host = real_cluster.primary
    node = real_cluster.nodes[host].client()
    with pytest.raises(RefusedError) as wrong:
        RedisNode(host, Access(real_cluster.app, "wrong-pw")).view()
    assert wrong.value.reply.startswith("WRONGPASS invalid username-password pair")
    node.config_set("maxclients", 1)
    # Repeat to show that the error reply is never lost to the closing connection.
    for _ in range(20):
        with pytest.raises(RefusedError) as full:
            real_cluster.redis(host).view()
        assert full.value.refusal is ErrorKind.CLIENTS
        assert full.value.reply == "max number of clients reached"
    node.config_set("maxclients", 10000)


def test_redis_running_script_reports_busy(real_cluster: RealCluster):
    host = real_cluster.replicas[0]
    node = real_cluster.nodes[host].client()
    node.config_set("busy-reply-threshold", 50)
    script = real_cluster.nodes[host].client().connection_pool.get_connection()
    script.send_command("EVAL", "while true do end", 0)
    wait_until(lambda: is_busy(node), "the script runs")
    with pytest.raises(RefusedError) as busy:
        real_cluster.redis(host).view()
    assert busy.value.refusal is ErrorKind.OTHER
    assert busy.value.reply.startswith("BUSY ") and "SCRIPT KILL" in str(busy.value)
    node.script_kill()
    wait_until(lambda: not is_busy(node), "the script has ended")
    node.config_set("busy-reply-threshold", 5000)


def is_busy(node: redis.Redis) -> bool:
    try:
        return not node.ping()
    except redis.ResponseError:
        return True


@pytest.mark.parametrize("kind", ["absent", "killed", "unresolved"])
def test_missing_node_is_unreachable(cluster: AnyCluster, kind: str):
    hosts = {"absent": UNUSED_HOST, "unresolved": "redis-k8s-9.invalid"}
    host = hosts.get(kind, cluster.replicas[0])
    if kind == "killed":
        cluster.kill(host)
    with pytest.raises(UnreachableError, match=f"{host}:6379"):
        cluster.redis(host).view()
    with pytest.raises(UnreachableError, match=f"{host}:26379"):
        cluster.sentinel(host).view()


@pytest.mark.extended
@pytest.mark.real_timing
def test_frozen_node_is_unreachable_and_does_not_block_others(cluster: AnyCluster):
    frozen = cluster.replicas[0]
    cluster.freeze(frozen)
    answers = query_all(cluster.hosts, lambda host: cluster.redis(host).view())
    cluster.thaw(frozen)
    assert isinstance(answers[frozen], UnreachableError)
    others = [answers[h] for h in cluster.hosts if h != frozen]
    assert not any(isinstance(answer, RedisClientError) for answer in others)


# Sentinel adapter


def test_sentinel_reports_its_whole_state(cluster: AnyCluster):
    host = cluster.hosts[0]
    view = cluster.sentinel(host).view()
    assert view.primary_host == cluster.primary
    assert view.quorum == 2
    assert view.others == set(cluster.hosts) - {host}
    assert {r.host for r in view.replicas} == set(cluster.replicas)
    assert all((r.priority, r.link_up, r.down) == (ELIGIBLE, True, False) for r in view.replicas)
    assert (view.failing_over, view.primary_down_ms, view.has_majority) == (False, 0, True)
    assert not view.in_tilt
    assert view.options == {
        "down-after-milliseconds": str(cluster.down_after_ms),
        "failover-timeout": FAILOVER_TIMEOUT_MS,
        "parallel-syncs": "9",
        **SENTINEL_PERIODS_MS,
    }


@pytest.mark.parametrize(
    ("name", "value"), [("down-after-milliseconds", "2500"), ("info-period", "900")]
)
def test_changed_sentinel_option_is_reported(cluster: AnyCluster, name, value):
    sentinel = cluster.sentinel(cluster.hosts[0])
    before = sentinel.view().options[name]
    sentinel.set_option(name, value)
    assert sentinel.view().options[name] == value
    sentinel.set_option(name, before)


@pytest.mark.parametrize(("name", "value"), [("quorum", "0"), ("no-such-option", "1")])
def test_invalid_sentinel_option_is_refused(cluster: AnyCluster, name, value):
    with pytest.raises(RefusedError, match=cluster.hosts[0]):
        cluster.sentinel(cluster.hosts[0]).set_option(name, value)


def test_unreachable_quorum_is_reported_as_no_majority(cluster: AnyCluster):
    sentinel = cluster.sentinel(cluster.hosts[0])
    sentinel.set_option("quorum", "4")
    assert sentinel.view().quorum == 4
    assert not sentinel.view().has_majority


def test_sentinel_sees_that_replica_went_down(cluster: AnyCluster):
    replica, sentinel = cluster.replicas[0], cluster.sentinel(cluster.primary)
    cluster.kill(replica, "redis")

    def is_seen() -> bool:
        return [r.host for r in sentinel.view().replicas if r.down] == [replica]

    cluster.eventually(is_seen, "Sentinel reports the replica down")


def leave_one_replica(cluster: AnyCluster) -> str:
    """Kill all nodes but one replica, whose Sentinel then detects failures, and return it."""
    primary, (left, gone) = cluster.primary, cluster.replicas
    cluster.kill(gone)
    cluster.kill(primary)
    cluster.sentinel(left).set_option("down-after-milliseconds", str(DOWN_AFTER_MS))
    return left


@pytest.mark.extended
def test_sentinel_without_majority_reports_downtime_and_does_not_fail_over(cluster: AnyCluster):
    primary = cluster.primary
    left = leave_one_replica(cluster)
    sentinel = cluster.sentinel(left)
    cluster.eventually(lambda: sentinel.view().primary_down_ms > 1000, "the primary is down")
    view = sentinel.view()
    assert (view.primary_host, view.has_majority) == (primary, False)
    assert not cluster.redis(left).view().is_primary


def test_forced_failover_needs_no_majority(cluster: AnyCluster):
    left = leave_one_replica(cluster)
    sentinel = cluster.sentinel(left)
    cluster.eventually(lambda: sentinel.view().primary_down_ms > 0, "the primary is down")

    def force() -> bool:
        """Send SENTINEL FAILOVER; this may need retries.

        Sentinel refuses the command while it is attempting a failover of its own, which stale down
        reports from its peers can trigger.
        """
        sentinel.failover()
        return True

    cluster.eventually(force, "the failover starts")
    cluster.eventually(lambda: cluster.redis(left).view().is_primary, "the replica is promoted")
    cluster.eventually(
        lambda: sentinel.view().primary_host == left, "Sentinel reports the new primary"
    )


def test_failover_without_eligible_replica_is_refused(cluster: AnyCluster):
    make_eligible(cluster, None)
    with pytest.raises(RefusedError, match="NOGOODSLAVE"):
        cluster.sentinel(cluster.hosts[0]).failover()


@pytest.mark.extended
@pytest.mark.real_timing
def test_dead_primary_is_replaced_and_comes_back_as_replica(cluster: AnyCluster):
    old = cluster.primary
    cluster.write(old, "before-the-crash")
    cluster.eventually(
        lambda: all("before-the-crash" in cluster.keys(h) for h in cluster.hosts),
        "the data is replicated",
    )
    cluster.kill(old, "redis")
    cluster.eventually(lambda: old not in cluster.named, "a new primary is reported")
    cluster.start(old)
    cluster.settle()
    assert not cluster.redis(old).view().is_primary
    assert "before-the-crash" in cluster.keys(old)


@pytest.mark.extended
def test_sentinel_remembers_departed_node_until_reset(cluster: AnyCluster):
    cluster.add_external_node(EXTERNAL_HOST)
    sentinel = cluster.sentinel(cluster.primary)

    def is_known() -> bool:
        view = sentinel.view()
        return EXTERNAL_HOST in view.others and EXTERNAL_HOST in {r.host for r in view.replicas}

    cluster.eventually(is_known, "the fourth node is known")
    cluster.remove_external_node(EXTERNAL_HOST)
    with pytest.raises(UnreachableError):
        cluster.redis(EXTERNAL_HOST).view()
    assert is_known()
    sentinel.reset(replicas=2, others=2, budget_s=TIMEOUT_S)
    view = sentinel.view()
    assert view.others == set(cluster.hosts) - {cluster.primary}
    assert {r.host for r in view.replicas} == set(cluster.replicas)


def test_sentinel_reset_reports_nodes_that_are_not_rediscovered(cluster: AnyCluster):
    with pytest.raises(UnreachableError, match="not all nodes are known again"):
        cluster.sentinel(cluster.primary).reset(replicas=3, others=2, budget_s=0.3)


# Handover


def test_handover_loses_no_writes_and_leaves_cluster_healthy(cluster: AnyCluster):
    source, target = cluster.primary, cluster.replicas[0]
    with no_writes_lost(cluster):
        move_primary(cluster, target)
    assert cluster.primary == target
    assert not cluster.redis(source).view().is_primary
    cluster.settle()
    assert cluster.primary == target


@pytest.mark.extended
def test_consecutive_handovers_lose_no_writes(cluster: AnyCluster):
    first = cluster.primary
    with no_writes_lost(cluster):
        move_primary(cluster, cluster.replicas[0])
        cluster.settle()
        move_primary(cluster, first)


def is_writable(cluster: AnyCluster, host: str) -> bool:
    write = cluster.write_unpaused if isinstance(cluster, RealCluster) else cluster.write
    write(host, "is-writable")
    return True


@pytest.mark.extended
def test_handover_without_eligible_replica_changes_nothing(cluster: AnyCluster):
    source, target = cluster.primary, cluster.replicas[0]
    make_eligible(cluster, None)
    with pytest.raises(RefusedError, match="no replica can take over"):
        cluster.hand_over(source, target)
    assert is_writable(cluster, source)
    assert cluster.primary == source
    make_eligible(cluster, target)
    move_primary(cluster, target)


def test_handover_from_node_that_is_not_primary_is_refused(cluster: AnyCluster):
    source, target = cluster.replicas
    with pytest.raises(RefusedError, match="no replica can take over"):
        cluster.hand_over(source, target)
    assert is_writable(cluster, cluster.primary)


@pytest.mark.extended
def test_handover_during_failover_is_refused_and_does_not_disturb_it(cluster: AnyCluster):
    source, target = cluster.primary, cluster.replicas[0]
    make_eligible(cluster, target)
    with cluster.writer() as writer:
        cluster.sentinel(target).failover()
        with pytest.raises(RefusedError):
            cluster.hand_over(source, target)
        cluster.eventually(lambda: cluster.named == {target}, "the failover completes")
        writer.wait_for_writes()


def test_handover_lock_is_reported_while_held(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    assert node.redis.view().handover_locks == 0
    with handover_lock(node):
        assert node.redis.view().handover_locks == 1
    wait_until(lambda: node.redis.view().handover_locks == 0, "the lock is released")


def test_redis_view_reports_stopping_pod(real_cluster: RealCluster):
    node = real_cluster.primary_node
    assert not node.redis.view().is_stopping
    with seen_as_stopping([node]):
        wait_until(lambda: node.redis.view().is_stopping, "the stop is reported")
        assert node.redis.view().handover_locks == 0
    wait_until(lambda: not node.redis.view().is_stopping, "the stop is cleared")
