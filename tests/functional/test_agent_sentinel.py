# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent as Sentinel's notification and client-reconfig script."""

import signal
import time

import pytest
import redis

import constants as c
from errors import RefusedError
from tests.functional.helpers.addresses import UNUSED_HOST
from tests.functional.helpers.pod_agent import (
    NOTICE,
    hand_over,
    last_start_message,
    notice_service,
    wait_for_eligibility,
    wait_for_link,
    wait_for_new_primary,
    write_guard,
)
from tests.functional.helpers.proxy import proxy_for
from tests.functional.helpers.real_cluster import (
    DOWN_AFTER_MS,
    TIMEOUT_S,
    Node,
    RealCluster,
    wait_until,
)

MAX_LOST_WRITES = 100


def run_switch_script(node: Node, old: str, new: str) -> int:
    argv = (c.AGENT, "redis-k8s", "observer", "start", old, "6379", new, "6379")
    return node.run(*argv)


def test_old_primary_is_demoted_by_local_sentinel_script(real_cluster: RealCluster):
    old, target = real_cluster.primary_node, real_cluster.replicas[0]
    real_cluster.make_ineligible(real_cluster.replicas[1])
    with proxy_for(old, real_cluster.hosts) as proxy:
        real_cluster.sentinel(target).failover()
        # The agent must send REPLICAOF; Sentinel would do so only seconds later.
        wait_until(
            lambda: any("REPLICAOF" in each for each in proxy.words(old.host)),
            "the node is demoted",
        )
    wait_until(lambda: not old.redis.view().is_primary, "the node is demoted")
    wait_for_new_primary(real_cluster, old.host)
    wait_until(
        lambda: all(node.notices for node in real_cluster.nodes.values()), "all units are notified"
    )


@pytest.mark.extended
def test_old_primary_is_ineligible_until_synced_with_new_primary(real_cluster: RealCluster):
    """The old primary's offset includes writes that no other node received."""
    old, target = real_cluster.primary_node, real_cluster.replicas[0]
    real_cluster.make_ineligible(real_cluster.replicas[1])
    real_cluster.sentinel(target).failover()
    wait_until(lambda: not old.redis.view().is_primary, "the node is demoted")
    wait_until(lambda: old.redis.view().priority == 0, "the node is ineligible")


@pytest.mark.extended
def test_replica_that_already_follows_new_primary_stays_eligible(real_cluster: RealCluster):
    old, (target, other) = real_cluster.primary_node, real_cluster.replicas
    real_cluster.make_ineligible(other)
    assert hand_over(old, target) == 0
    wait_until(lambda: real_cluster.named == {target}, "all Sentinels name the target")
    assert old.redis.view().priority == c.ELIGIBLE


@pytest.mark.extended
@pytest.mark.real_timing
def test_sentinels_with_fresh_state_replace_dead_primary(real_cluster: RealCluster):
    """With the primary dead, the Sentinels know the replicas only from sentinel.conf."""
    old = real_cluster.primary
    real_cluster.kill(old)
    for host, node in real_cluster.nodes.items():
        node.kill("sentinel")
        node.write_sentinel_conf(old, initialised=True)
        if host != old:
            real_cluster.start(host)
    wait_until(
        lambda: old not in real_cluster.primaries_seen_by_others(old), "a new primary is reported"
    )


@pytest.mark.extended
def test_failover_unpauses_old_primary(real_cluster: RealCluster):
    old, target = real_cluster.primary_node, real_cluster.replicas[0]
    real_cluster.make_ineligible(real_cluster.replicas[1])
    old.client().execute_command("CLIENT", "PAUSE", 600000, "WRITE")
    real_cluster.sentinel(target).failover()
    wait_until(lambda: not old.redis.view().is_primary, "the node is demoted")

    def is_answered() -> bool:
        with pytest.raises(redis.ReadOnlyError):
            old.client().set("k", "v")
        return True

    wait_until(is_answered, "writes are no longer paused")


@pytest.mark.parametrize("is_outdated", [False, True], ids=["about other nodes", "outdated"])
def test_irrelevant_switch_event_demotes_no_node(real_cluster: RealCluster, is_outdated: bool):
    """The local Sentinel still reports this node as primary."""
    node, (new, other) = real_cluster.primary_node, real_cluster.replicas
    assert run_switch_script(node, node.host if is_outdated else other, new) == 0
    assert node.redis.view().is_primary
    assert NOTICE in node.notices


@pytest.mark.extended
@pytest.mark.real_timing
def test_stalled_primary_accepts_no_write_while_it_is_replaced(real_cluster: RealCluster):
    """The usual min-replicas-to-write is not enough to stop these writes.

    Replicas stay connected to the old primary until Sentinel reconfigures them, which happens only
    after the promotion.
    """
    old = real_cluster.primary_node
    # Raise the agent's reply timeout, or it would kill the frozen Redis a second after the
    # Sentinel election.
    old.apply(replyTimeout=TIMEOUT_S)
    with real_cluster.writer() as writer:
        old.freeze("redis")
        # An election can fail, so wait for one that has a winner.
        wait_until(
            lambda: any(
                node.is_handling("+elected-leader") for node in real_cluster.nodes.values()
            ),
            "a Sentinel is elected",
        )
        # Give the pod agent of the elected Sentinel time to send the command that blocks writes on
        # the frozen primary.
        time.sleep(0.2)
        old.thaw()
        wait_until(lambda: real_cluster.named.isdisjoint({old.host}), "a new primary is reported")
        writer.wait_for_writes()
    # A few writes can slip in as Redis resumes. Without the fence, hundreds are lost.
    assert len(writer.lost()) <= MAX_LOST_WRITES
    wait_until(lambda: write_guard(old) == 1, "the write guard is restored")


def test_switch_script_succeeds_if_redis_is_down(new_node: Node):
    # Exit code 1 would make Sentinel repeat the call 30 s later.
    assert run_switch_script(new_node, new_node.host, UNUSED_HOST) == 0
    assert new_node.notices == [NOTICE]


@pytest.mark.parametrize(
    ("event", "is_notified"),
    [
        ("+sdown", True),
        ("-sdown", True),
        ("+odown", True),
        ("+failover-end", True),
        ("-failover-abort-no-good-slave", True),
        ("+reboot", True),
        ("+sentinel", False),
        ("+vote-for-leader", False),
    ],
)
def test_charm_is_notified_of_relevant_sentinel_events(new_node: Node, event, is_notified):
    assert new_node.run(c.AGENT, event, f"master redis-k8s {UNUSED_HOST} 6379") == 0
    assert new_node.notices == ([NOTICE] if is_notified else [])


@pytest.mark.extended
def test_burst_of_events_notifies_charm_once(new_node: Node):
    with notice_service(new_node) as notifier:
        # Freeze the service, so that it receives all events at once.
        notifier.send_signal(signal.SIGSTOP)
        for event in ("+sdown", "+sdown", "-sdown", "-odown"):
            assert new_node.run(c.AGENT, event, f"slave {UNUSED_HOST}:6379") == 0
        notifier.send_signal(signal.SIGCONT)
        wait_until(lambda: new_node.notices == [NOTICE], "the charm is notified")
        # Send one more event, whose notice takes at least 1 s. A second notice that arrives any
        # sooner must be a duplicate from the burst.
        begun_s = time.monotonic()
        assert new_node.run(c.AGENT, "+odown", f"slave {UNUSED_HOST}:6379") == 0
        wait_until(lambda: len(new_node.notices) > 1, "the charm is notified twice")
        assert time.monotonic() - begun_s >= 1
        assert new_node.notices == [NOTICE, NOTICE]


@pytest.mark.real_timing
def test_crashed_primary_is_replaced_and_returns_as_replica(real_cluster: RealCluster):
    """The failover also notifies the charm, is timed by its leader, and causes no ACL denial."""
    nodes = real_cluster.nodes.values()
    for node in nodes:
        node.kill("sentinel")
        node.start_sentinel(c.AGENT, "run-sentinel")
    real_cluster.settle()
    old, witness = real_cluster.primary_node, real_cluster.replica_nodes[0]
    clients = [node.client(port) for node in nodes for port in (c.REDIS_PORT, c.SENTINEL_PORT)]
    for client in clients:
        client.acl_log_reset()
    for node in nodes:
        node.host_path(c.SENTINEL_STATUS).unlink(missing_ok=True)
    began_s = time.time()
    old.kill("redis")
    wait_until(
        lambda: any(node.sentinel_status.led_failover for node in nodes),
        "the duration is recorded",
    )
    (text,) = filter(None, (node.sentinel_status.led_failover for node in nodes))
    ended_s, took_ms = map(int, text.split())
    # The recorded end time has a resolution of whole seconds.
    assert began_s - 2 < ended_s < time.time() + 2
    assert DOWN_AFTER_MS - 500 < took_ms < (time.time() - began_s) * 1000 + 1000

    wait_until(lambda: old.host not in real_cluster.named, "a new primary is reported")
    wait_until(lambda: NOTICE in witness.notices, "the charm is notified")
    old.start_redis()
    wait_for_link(old)
    assert last_start_message(old) == f"replica primary={real_cluster.primary}"
    real_cluster.settle()
    assert [entry for client in clients for entry in client.acl_log()] == []
    for node in nodes:
        node.kill("sentinel")  # Later tests expect Sentinel without its agent.
        real_cluster.start(node.host)


@pytest.mark.extended
@pytest.mark.real_timing
def test_primary_without_replicas_stops_writes_when_it_loses_majority(real_cluster: RealCluster):
    node = real_cluster.primary_node
    for host in real_cluster.replicas:
        real_cluster.kill(host, "redis")
    wait_until(lambda: write_guard(node) == 0, "the write guard is lowered")
    assert node.run(c.AGENT, "+sdown", f"slave {UNUSED_HOST}:6379") == 0
    real_cluster.write(node.host, "is-writable")
    for host in real_cluster.replicas:
        real_cluster.kill(host, "sentinel")
    wait_until(lambda: not node.sentinel.view().has_majority, "Sentinel loses its majority")
    wait_until(lambda: refuses_writes(real_cluster, node), "writes are refused")


@pytest.mark.real_timing
def test_primary_stays_fenced_after_partition_until_sentinel_majority_returns(
    real_cluster: RealCluster,
):
    """The Sentinels may be promoting one replica while the other reconnects to the old primary."""
    node, others = real_cluster.primary_node, real_cluster.replica_nodes
    for other in others:
        other.kill("sentinel")
        other.freeze("redis")
    wait_until(lambda: write_guard(node) == int(c.START_GUARD), "the primary is fenced")
    for other in others:
        other.thaw()
    with node.client() as client:
        wait_until(
            lambda: client.info("replication")["min_slaves_good_slaves"] == 2,
            "the replicas are in sync",
        )
    assert refuses_writes(real_cluster, node)
    real_cluster.start(others[0].host)
    wait_until(lambda: not refuses_writes(real_cluster, node), "writes are accepted again")


@pytest.mark.extended
@pytest.mark.real_timing
def test_replicas_in_silent_pods_are_disconnected(real_cluster: RealCluster):
    """A link stuck in TCP retransmission would count as in sync without carrying writes."""
    node, others = real_cluster.primary_node, real_cluster.replica_nodes
    with node.client() as client:
        # Redis itself must not close the links. Later tests share this node.
        usual = client.config_get("repl-timeout")["repl-timeout"]
        client.config_set("repl-timeout", 3600)
        for other in others:
            other.freeze()  # A replica whose Sentinel answers is only busy, and keeps its link.
        wait_until(lambda: client.info("replication")["connected_slaves"] == 0, "links are closed")
        client.config_set("repl-timeout", usual)
        assert refuses_writes(real_cluster, node)
        full_syncs = client.info("stats")["sync_full"]
        for other in others:
            other.thaw()
        wait_until(lambda: not refuses_writes(real_cluster, node), "writes are accepted again")
        assert client.info("stats")["sync_full"] == full_syncs


@pytest.mark.extended
@pytest.mark.real_timing
def test_primary_stays_writable_if_only_other_sentinels_are_lost(real_cluster: RealCluster):
    node = real_cluster.primary_node
    for host in real_cluster.replicas:
        real_cluster.kill(host, "sentinel")
    wait_until(lambda: not node.sentinel.view().has_majority, "Sentinel loses its majority")
    assert node.run(c.AGENT, "+sdown", f"sentinel {UNUSED_HOST}:26379") == 0
    assert not refuses_writes(real_cluster, node)


def test_primary_lowers_min_replicas_to_write_if_all_replicas_crash(real_cluster: RealCluster):
    node, replicas = real_cluster.primary_node, real_cluster.replica_nodes
    with real_cluster.writer() as writer:
        for replica in replicas:
            replica.kill("redis")
        wait_until(lambda: write_guard(node) == 0, "the write guard is lowered")
        writer.wait_for_writes()
        replicas[0].start_redis()
        wait_for_eligibility(replicas[0])
        assert write_guard(node) == 1
    assert writer.lost() == set()


def refuses_writes(real_cluster: RealCluster, node: Node) -> bool:
    try:
        real_cluster.write(node.host, "is-refused")
    except redis.ResponseError as e:
        return "NOREPLICAS" in str(e)
    return False


@pytest.mark.extended
@pytest.mark.real_timing
def test_replica_with_info_500_ms_late_can_be_promoted(real_cluster: RealCluster):
    """Sentinel ignores a replica whose INFO is older than five times ping-period."""
    old, survivor = real_cluster.primary, real_cluster.replicas[0]
    # An unreachable quorum prevents an automatic failover.
    real_cluster.sentinel(survivor).set_quorum(len(real_cluster.hosts) + 1)
    real_cluster.kill(real_cluster.replicas[1])
    real_cluster.kill(old)
    node = real_cluster.nodes[survivor]
    sentinel = node.client(c.SENTINEL_PORT)

    def info_age_ms() -> int:
        replicas = sentinel.sentinel_slaves(real_cluster.app)
        return next(each["info-refresh"] for each in replicas if each["ip"] == survivor)

    def is_chosen_with_late_info() -> bool:
        """Force a failover while the replica's INFO reply is 500 ms overdue.

        Returns False if the test machine stalled and missed that moment, so the caller can retry.
        """
        node.thaw()
        wait_until(lambda: 700 <= info_age_ms() < 1000, "the next INFO is due")
        node.freeze("redis")
        if not 700 <= info_age_ms() < 1000:
            return False
        wait_until(lambda: info_age_ms() >= 1500, "the INFO is late")
        try:
            node.sentinel.failover()
        except RefusedError as error:
            assert info_age_ms() >= 1700, error
            return False
        return True

    wait_until(
        lambda: sentinel.sentinel_master(real_cluster.app)["is_sdown"], "the primary is sdown"
    )
    wait_until(is_chosen_with_late_info, "Sentinel accepts the failover")
    node.thaw()
    wait_until(lambda: node.sentinel.view().primary_host == survivor, "the replica is promoted")
    node.sentinel.set_quorum(2)
