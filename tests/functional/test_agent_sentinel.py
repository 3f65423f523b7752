# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What Sentinel calls the pod agent for."""

from __future__ import annotations

import signal
import time

import pytest
import redis

import constants as c
from errors import RefusedError
from tests.functional.helpers.addresses import UNUSED_HOST
from tests.functional.helpers.pod_agent import (
    NOTICE,
    Apart,
    asks_for,
    hand_over,
    waking,
)
from tests.functional.helpers.proxy import proxy_for
from tests.functional.helpers.real_cluster import (
    DOWN_AFTER_MS,
    PATIENCE_S,
    Node,
    RealCluster,
    patiently,
)

FEW = 100


def switch(node: Node, old: str, new: str) -> int:
    argv = (c.AGENT, "redis-k8s", "observer", "start", old, "6379", new, "6379")
    return node.run(*argv)


def test_old_primary_is_demoted_by_the_sentinel_of_its_pod(real_cluster: RealCluster):
    old, target = real_cluster.nodes[real_cluster.primary], real_cluster.replicas[0]
    real_cluster.leave_settings()
    real_cluster.redis(real_cluster.replicas[1]).set({"replica-priority": "0"})
    with proxy_for(old, real_cluster.hosts) as proxy:
        real_cluster.sentinel(target).force_failover()
        # Sentinel itself would do it some seconds later.
        patiently(
            lambda: any("REPLICAOF" in each for each in proxy.words(old.host)), "it is demoted"
        )
    patiently(lambda: not old.redis.view().is_primary, "the old primary follows")
    patiently(
        lambda: len(real_cluster.named) == 1 and real_cluster.primary != old.host,
        "all name another",
    )
    patiently(lambda: all(node.notices for node in real_cluster.nodes.values()), "all are told")


def test_an_old_primary_may_not_be_promoted_before_it_has_copied_the_new(
    real_cluster: RealCluster,
):
    """What it took after the others were turned is in its offset, and in nothing else."""
    old, target = real_cluster.nodes[real_cluster.primary], real_cluster.replicas[0]
    real_cluster.leave_settings()
    real_cluster.redis(real_cluster.replicas[1]).set({"replica-priority": "0"})
    real_cluster.sentinel(target).force_failover()
    patiently(lambda: not old.redis.view().is_primary, "the old primary follows")
    patiently(lambda: old.redis.view().priority == 0, "it is not eligible")


def test_replica_that_already_follows_the_new_primary_stays_eligible(real_cluster: RealCluster):
    old, (target, other) = real_cluster.nodes[real_cluster.primary], real_cluster.replicas
    real_cluster.leave_settings()
    real_cluster.redis(other).set({"replica-priority": "0"})
    known = real_cluster.sentinel(target)
    patiently(
        lambda: {r.host: r.priority for r in known.view().replicas}[other] == 0,
        "the Sentinel knows who is eligible",
    )
    assert hand_over(old, target) == 0
    patiently(lambda: real_cluster.named == {target}, "all Sentinels name the target")
    assert old.redis.view().priority == c.ELIGIBLE


@pytest.mark.real_timing
def test_sentinels_that_are_all_new_replace_a_primary_that_is_gone(real_cluster: RealCluster):
    """It can tell them of no replica; only their files do."""
    old = real_cluster.primary
    real_cluster.kill(old)
    for host, node in real_cluster.nodes.items():
        node.kill("sentinel")
        node.write_sentinel_conf(old, initialised=True)
        if host != old:
            real_cluster.start(host)
    patiently(lambda: old not in real_cluster.named_by_others(old), "another is named")


def test_a_switch_lifts_the_pause_of_the_old_primary(real_cluster: RealCluster):
    old, target = real_cluster.nodes[real_cluster.primary], real_cluster.replicas[0]
    real_cluster.leave_settings()
    real_cluster.redis(real_cluster.replicas[1]).set({"replica-priority": "0"})
    old.client().execute_command("CLIENT", "PAUSE", 600000, "WRITE")
    real_cluster.sentinel(target).force_failover()
    patiently(lambda: not old.redis.view().is_primary, "the old primary follows")

    def is_answered() -> bool:
        with pytest.raises(redis.ReadOnlyError):
            old.client().set("k", "v")
        return True

    patiently(is_answered, "a write is refused instead of held")


def test_a_switch_among_others_leaves_this_redis_alone(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    assert switch(node, real_cluster.replicas[0], real_cluster.replicas[1]) == 0
    assert node.redis.view().is_primary
    assert NOTICE in node.notices


def test_outdated_switch_event_demotes_no_node(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    # Its Sentinel still names this node: the news is old.
    assert switch(node, node.host, real_cluster.replicas[0]) == 0
    assert node.redis.view().is_primary


@pytest.mark.real_timing
def test_stalled_primary_takes_no_write_while_it_is_replaced(
    real_cluster: RealCluster,
):
    """Its replicas are turned after the new one is promoted, and would have it go on."""
    old = real_cluster.nodes[real_cluster.primary]
    # Otherwise its agent kills it a second after the election.
    old.apply(answer=PATIENCE_S)
    with real_cluster.writer() as writer:
        old.freeze("redis")
        # An election may end without a winner, and then nothing is replaced.
        patiently(
            lambda: any(node.handles("+elected-leader") for node in real_cluster.nodes.values()),
            "a Sentinel is elected",
        )
        # Its pod agent waits for the answer of the primary by then.
        time.sleep(0.2)
        old.thaw()
        patiently(lambda: real_cluster.named.isdisjoint({old.host}), "all name another")
        writer.go_on()
    # What came in the moment in which it went on; else hundreds are.
    assert len(writer.lost()) <= FEW
    patiently(lambda: asks_for(old) == 1, "it is like any other replica")


def test_a_switch_with_a_dead_redis_is_no_failure(make_cluster: Apart):
    # Exit code 1 would make Sentinel repeat the call 30 s later.
    (node,) = make_cluster(1).nodes.values()
    assert switch(node, node.host, UNUSED_HOST) == 0
    assert node.notices == [NOTICE]


@pytest.mark.parametrize(
    ("event", "is_told"),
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
def test_charm_is_notified_of_relevant_sentinel_events(make_cluster: Apart, event, is_told):
    (node,) = make_cluster(1).nodes.values()
    assert node.run(c.AGENT, event, f"master redis-k8s {UNUSED_HOST} 6379") == 0
    assert node.notices == ([NOTICE] if is_told else [])


def test_burst_of_events_notifies_the_charm_once(make_cluster: Apart):
    (node,) = make_cluster(1).nodes.values()
    with waking(node) as waker:
        # It gets them in one moment, however long each takes to start.
        waker.send_signal(signal.SIGSTOP)
        for event in ("+sdown", "+sdown", "-sdown", "-odown"):
            assert node.run(c.AGENT, event, f"slave {UNUSED_HOST}:6379") == 0
        waker.send_signal(signal.SIGCONT)
        patiently(lambda: node.notices == [NOTICE], "the charm is told")
        # A later event is told a second later, so after any further notice for the burst.
        begun_s = time.monotonic()
        assert node.run(c.AGENT, "+odown", f"slave {UNUSED_HOST}:6379") == 0
        patiently(lambda: len(node.notices) > 1, "the charm is told again")
        assert time.monotonic() - begun_s >= 1
        assert node.notices == [NOTICE, NOTICE]


def test_the_start_of_one_failover_does_not_time_the_next(real_cluster: RealCluster):
    node = real_cluster.primary_node
    note = node.inside(c.FAILOVER)
    for event in ("+try-failover", "+promoted-slave"):
        assert node.run(c.AGENT, event, "of a test") == 0
    note.unlink()

    assert node.run(c.AGENT, "+promoted-slave", "of a test") == 0

    assert not note.exists()
    assert "its duration cannot be recorded" in node.log("run")


@pytest.mark.real_timing
def test_failover_duration_is_recorded_by_the_leading_sentinel(real_cluster: RealCluster):
    old = real_cluster.nodes[real_cluster.primary]
    notes = [node.inside(c.FAILOVER) for node in real_cluster.nodes.values()]
    for note in notes:
        note.unlink(missing_ok=True)
    began_s = time.time()
    old.kill("redis")
    patiently(lambda: any(note.exists() and note.read_text() for note in notes), "it is noted")
    (text,) = [note.read_text() for note in notes if note.exists()]
    ended_s, took_ms = map(int, text.split())
    # Both clocks that it is made of count whole seconds.
    assert began_s - 2 < ended_s < time.time() + 2
    assert DOWN_AFTER_MS - 500 < took_ms < (time.time() - began_s) * 1000 + 1000


@pytest.mark.real_timing
def test_primary_without_replicas_stops_writes_when_it_loses_the_majority(
    real_cluster: RealCluster,
):
    node = real_cluster.nodes[real_cluster.primary]
    for host in real_cluster.replicas:
        real_cluster.kill(host, "redis")
    patiently(lambda: asks_for(node) == 0, "it may go on alone")
    assert node.run(c.AGENT, "+sdown", f"slave {UNUSED_HOST}:6379") == 0
    real_cluster.write(node.host, "is-writable")
    for host in real_cluster.replicas:
        real_cluster.kill(host, "sentinel")
    patiently(lambda: not node.sentinel.view().has_majority, "its Sentinel is alone")
    patiently(lambda: refuses(real_cluster, node), "it takes no write")


@pytest.mark.real_timing
def test_primary_waits_for_the_sentinels_too_after_a_partition(
    real_cluster: RealCluster,
):
    """They may be promoting one replica, while the other connects to this primary again."""
    node, others = (
        real_cluster.nodes[real_cluster.primary],
        [real_cluster.nodes[host] for host in real_cluster.replicas],
    )
    for other in others:
        other.kill("sentinel")
        other.freeze("redis")
    patiently(lambda: asks_for(node) == int(c.START_GUARD), "it notices the cut")
    for other in others:
        other.thaw()
    with node.client() as client:
        patiently(lambda: client.info("replication")["min_slaves_good_slaves"] == 2, "in sync")
    assert refuses(real_cluster, node)
    real_cluster.start(others[0].host)
    patiently(lambda: not refuses(real_cluster, node), "with a majority it accepts writes again")


@pytest.mark.real_timing
def test_silent_replicas_are_disconnected_even_without_a_failover(
    real_cluster: RealCluster,
):
    """A link that waits for a retransmission would count as in sync, and carry no write."""
    node, others = (
        real_cluster.nodes[real_cluster.primary],
        [real_cluster.nodes[host] for host in real_cluster.replicas],
    )
    with node.client() as client:
        # Redis itself must not close the links. Later tests share this node.
        usual = client.config_get("repl-timeout")["repl-timeout"]
        client.config_set("repl-timeout", 3600)
        for other in others:
            other.freeze("redis")
        patiently(lambda: client.info("replication")["connected_slaves"] == 0, "links are closed")
        client.config_set("repl-timeout", usual)
        assert refuses(real_cluster, node)
        full_syncs = client.info("stats")["sync_full"]
        for other in others:
            other.thaw()
        patiently(lambda: not refuses(real_cluster, node), "it accepts writes again")
        assert client.info("stats")["sync_full"] == full_syncs


@pytest.mark.real_timing
def test_a_primary_that_has_lost_only_the_other_sentinels_goes_on(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    for host in real_cluster.replicas:
        real_cluster.kill(host, "sentinel")
    patiently(lambda: not node.sentinel.view().has_majority, "its Sentinel is alone")
    assert node.run(c.AGENT, "+sdown", f"sentinel {UNUSED_HOST}:26379") == 0
    assert not refuses(real_cluster, node)


@pytest.mark.real_timing
def test_a_primary_need_not_wait_for_replicas_whose_redis_is_dead(real_cluster: RealCluster):
    node, replicas = (
        real_cluster.nodes[real_cluster.primary],
        [real_cluster.nodes[host] for host in real_cluster.replicas],
    )
    with real_cluster.writer() as writer:
        for replica in replicas:
            replica.kill("redis")
        patiently(lambda: asks_for(node) == 0, "it may go on alone")
        writer.go_on()
        replicas[0].start_redis()
        patiently(lambda: replicas[0].redis.view().priority == c.ELIGIBLE, "one is back")
        assert asks_for(node) == 1
    assert writer.lost() == set()


def refuses(real_cluster: RealCluster, node: Node) -> bool:
    try:
        real_cluster.write(node.host, "is-refused")
    except redis.ResponseError as e:
        return "NOREPLICAS" in str(e)
    return False


@pytest.mark.real_timing
def test_the_charm_is_told_of_a_crash_and_of_the_failover(real_cluster: RealCluster):
    old = real_cluster.primary
    witness = real_cluster.nodes[real_cluster.replicas[0]]
    real_cluster.kill(old, "redis")
    patiently(lambda: old not in real_cluster.named, "another is primary")
    patiently(lambda: NOTICE in witness.notices, "the charm is told")


@pytest.mark.real_timing
def test_replicas_whose_info_is_half_a_second_late_can_be_promoted(real_cluster: RealCluster):
    """Sentinel ignores a replica whose INFO is older than five times ping-period."""
    old, asked = real_cluster.primary, real_cluster.replicas[0]
    # So it starts no failover by itself.
    real_cluster.sentinel(asked).set_quorum(len(real_cluster.hosts) + 1)
    real_cluster.kill(real_cluster.replicas[1])
    real_cluster.kill(old)
    node = real_cluster.nodes[asked]
    sentinel = node.client(c.SENTINEL_PORT)

    def info_age_ms() -> int:
        replicas = sentinel.sentinel_slaves(real_cluster.app)
        return next(each["info-refresh"] for each in replicas if each["ip"] == asked)

    def is_chosen_with_late_info() -> bool:
        """Return False only if a stall of the machine made the request later than intended."""
        node.thaw()
        patiently(lambda: 700 <= info_age_ms() < 1000, "the next INFO is due")
        node.freeze("redis")
        if not 700 <= info_age_ms() < 1000:
            return False
        patiently(lambda: info_age_ms() >= 1500, "the INFO is late")
        try:
            node.sentinel.force_failover()
        except RefusedError as error:
            assert info_age_ms() >= 1700, error
            return False
        return True

    patiently(lambda: sentinel.sentinel_master(real_cluster.app)["is_sdown"], "it is down")
    patiently(is_chosen_with_late_info, "Sentinel accepts the failover")
    node.thaw()
    patiently(lambda: node.sentinel.view().primary_host == asked, "it is promoted")
    node.sentinel.set_quorum(2)
