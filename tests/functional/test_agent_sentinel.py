# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What Sentinel calls the pod agent for."""

from __future__ import annotations

import signal
import time

import pytest
import redis

import constants as c
from tests.functional.agent import NOTICE, Apart, asks_for, hand_over, left_alone, waking
from tests.functional.between import between
from tests.functional.conftest import NOBODY
from tests.functional.real import (
    CREDENTIALS,
    DOWN_AFTER_MS,
    Node,
    RealCluster,
    patiently,
)

FEW = 100


def switch(node: Node, old: str, new: str) -> int:
    argv = (c.AGENT, "redis-k8s", "observer", "start", old, "6379", new, "6379")
    return node.run(*argv)


def test_the_old_primary_is_demoted_by_the_sentinel_beside_it(real: RealCluster):
    old, target = real.nodes[real.primary], real.replicas[0]
    real.leave_settings()
    real.redis(real.replicas[1]).set({"replica-priority": "0"})
    with between(old, real.hosts) as proxy:
        real.sentinel(target).force_failover()
        # Sentinel itself would do it some seconds later.
        patiently(
            lambda: any("REPLICAOF" in each for each in proxy.words(old.host)), "it is demoted"
        )
    patiently(lambda: not old.redis.view().is_primary, "the old primary follows")
    patiently(lambda: len(real.named) == 1 and real.primary != old.host, "all name another")
    patiently(lambda: all(node.notices for node in real.nodes.values()), "all are told")


def test_an_old_primary_may_not_be_promoted_before_it_has_copied_the_new(real: RealCluster):
    """What it took after the others were turned is in its offset, and in nothing else."""
    old, target = real.nodes[real.primary], real.replicas[0]
    real.leave_settings()
    real.redis(real.replicas[1]).set({"replica-priority": "0"})
    real.sentinel(target).force_failover()
    patiently(lambda: not old.redis.view().is_primary, "the old primary follows")
    patiently(lambda: old.redis.view().priority == 0, "it is not eligible")


def test_who_follows_already_stays_eligible(real: RealCluster):
    old, (target, other) = real.nodes[real.primary], real.replicas
    real.leave_settings()
    real.redis(other).set({"replica-priority": "0"})
    known = real.sentinel(target)
    patiently(
        lambda: {r.host: r.priority for r in known.view().replicas}[other] == 0,
        "the Sentinel knows who is eligible",
    )
    assert hand_over(old, target) == 0
    patiently(lambda: real.named == {target}, "all Sentinels name the target")
    assert old.redis.view().priority == c.ELIGIBLE


def test_sentinels_that_are_all_new_replace_a_primary_that_is_gone(real: RealCluster):
    """It can tell them of no replica; only their files do."""
    old = real.primary
    real.kill(old)
    for host, node in real.nodes.items():
        node.kill("sentinel")
        node.write_sentinel_conf(old, initialised=True)
        if host != old:
            real.start(host)
    patiently(lambda: old not in real.named_by_others(old), "another is named")


def test_a_switch_lifts_the_pause_of_the_old_primary(real: RealCluster):
    old, target = real.nodes[real.primary], real.replicas[0]
    real.leave_settings()
    real.redis(real.replicas[1]).set({"replica-priority": "0"})
    old.client().execute_command("CLIENT", "PAUSE", 600000, "WRITE")
    real.sentinel(target).force_failover()
    patiently(lambda: not old.redis.view().is_primary, "the old primary follows")

    def is_answered() -> bool:
        with pytest.raises(redis.ReadOnlyError):
            old.client().set("k", "v")
        return True

    patiently(is_answered, "a write is refused instead of held")


def test_a_switch_among_others_leaves_this_redis_alone(real: RealCluster):
    node = real.nodes[real.primary]
    assert switch(node, real.replicas[0], real.replicas[1]) == 0
    assert node.redis.view().is_primary
    assert NOTICE in node.notices


def test_a_switch_that_is_no_longer_true_demotes_nobody(real: RealCluster):
    node = real.nodes[real.primary]
    # Its Sentinel still names this node: the news is old.
    assert switch(node, node.host, real.replicas[0]) == 0
    assert node.redis.view().is_primary


def test_a_primary_that_only_stood_still_takes_no_write_while_it_is_replaced(real: RealCluster):
    """Its replicas are turned after the new one is promoted, and would have it go on."""
    old = real.nodes[real.primary]
    with real.writer() as writer:
        old.freeze("redis")
        # An election may end without a winner, and then nothing is replaced.
        patiently(
            lambda: any(node.handles("+elected-leader") for node in real.nodes.values()),
            "a Sentinel is elected",
        )
        # Its pod agent waits for the answer of the primary by then.
        time.sleep(0.2)
        old.thaw()
        patiently(lambda: real.named.isdisjoint({old.host}), "all name another")
        writer.go_on()
    # What came in the moment in which it went on; else hundreds are.
    assert len(writer.lost()) <= FEW
    patiently(lambda: asks_for(old) == 1, "it is like any other replica")


def test_a_new_primary_need_not_wait_for_replicas_that_copy_all_anew(real: RealCluster):
    """They have more than it has, and what they have may be much."""
    primary = left_alone(real)
    for host in real.replicas:
        with real.nodes[host].client() as replica:
            replica.config_set("masterauth", "wrong")
            replica.client_kill_filter(_type="master")
        patiently(lambda h=host: not real.redis(h).view().link_up, "its link is down")
    assert asks_for(primary) == 1
    for host in real.replicas:
        assert switch(real.nodes[host], NOBODY, primary.host) == 0
    patiently(lambda: asks_for(primary) == 0, "it takes writes with the only copy")
    assert {real.redis(host).view().priority for host in real.replicas} == {c.NOT_ELIGIBLE}
    for host in real.replicas:
        real.nodes[host].client().config_set("masterauth", CREDENTIALS["replication"])


def test_a_switch_with_a_dead_redis_is_no_failure(apart: Apart):
    # Exit code 1 would make Sentinel repeat the call 30 s later.
    (node,) = apart(1).nodes.values()
    assert switch(node, node.host, NOBODY) == 0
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
def test_the_charm_hears_of_events_that_may_give_it_work(apart: Apart, event, is_told):
    (node,) = apart(1).nodes.values()
    assert node.run(c.AGENT, event, f"master redis-k8s {NOBODY} 6379") == 0
    assert node.notices == ([NOTICE] if is_told else [])


def test_what_happens_in_a_burst_is_told_once(apart: Apart):
    (node,) = apart(1).nodes.values()
    with waking(node) as waker:
        # It gets them in one moment, however long each takes to start.
        waker.send_signal(signal.SIGSTOP)
        for event in ("+sdown", "+sdown", "-sdown", "-odown"):
            assert node.run(c.AGENT, event, f"slave {NOBODY}:6379") == 0
        waker.send_signal(signal.SIGCONT)
        patiently(lambda: node.notices == [NOTICE], "the charm is told")
        time.sleep(1.5)
        assert node.notices == [NOTICE]


def test_how_long_a_failover_took_is_noted_where_it_was_led(real: RealCluster):
    old = real.nodes[real.primary]
    notes = [node.inside(c.FAILOVER) for node in real.nodes.values()]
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


def test_a_primary_that_takes_writes_alone_stops_without_a_majority(real: RealCluster):
    node = real.nodes[real.primary]
    for host in real.replicas:
        real.kill(host, "redis")
    patiently(lambda: asks_for(node) == 0, "it may go on alone")
    assert node.run(c.AGENT, "+sdown", f"slave {NOBODY}:6379") == 0
    real.write(node.host, "is-writable")
    for host in real.replicas:
        real.kill(host, "sentinel")
    patiently(lambda: not node.sentinel.view().has_majority, "its Sentinel is alone")
    patiently(lambda: refuses(real, node), "it takes no write")


def test_after_a_cut_a_primary_waits_for_the_sentinels_not_only_for_replicas(real: RealCluster):
    """They may be promoting one replica, while the other connects to this primary again."""
    node, others = real.nodes[real.primary], [real.nodes[host] for host in real.replicas]
    for other in others:
        other.kill("sentinel")
        other.freeze("redis")
    patiently(lambda: asks_for(node) == int(c.START_GUARD), "it notices the cut")
    for other in others:
        other.thaw()
    with node.client() as client:
        patiently(lambda: client.info("replication")["min_slaves_good_slaves"] == 2, "in sync")
    assert refuses(real, node)
    real.start(others[0].host)
    patiently(lambda: not refuses(real, node), "with a majority it accepts writes again")


def test_silent_replicas_lose_their_links_even_if_no_failover_is_in_sight(real: RealCluster):
    """A link that waits for a retransmission would count as in sync, and carry no write."""
    node, others = real.nodes[real.primary], [real.nodes[host] for host in real.replicas]
    with node.client() as client:
        # Redis itself must not close the links. Later tests share this node.
        usual = client.config_get("repl-timeout")["repl-timeout"]
        client.config_set("repl-timeout", 3600)
        for other in others:
            other.freeze("redis")
        patiently(lambda: client.info("replication")["connected_slaves"] == 0, "links are closed")
        client.config_set("repl-timeout", usual)
        assert refuses(real, node)
        full_syncs = client.info("stats")["sync_full"]
        for other in others:
            other.thaw()
        patiently(lambda: not refuses(real, node), "it accepts writes again")
        assert client.info("stats")["sync_full"] == full_syncs


def test_a_primary_that_has_lost_only_the_other_sentinels_goes_on(real: RealCluster):
    node = real.nodes[real.primary]
    for host in real.replicas:
        real.kill(host, "sentinel")
    patiently(lambda: not node.sentinel.view().has_majority, "its Sentinel is alone")
    assert node.run(c.AGENT, "+sdown", f"sentinel {NOBODY}:26379") == 0
    assert not refuses(real, node)


def test_a_primary_need_not_wait_for_replicas_whose_redis_is_dead(real: RealCluster):
    node, replicas = real.nodes[real.primary], [real.nodes[host] for host in real.replicas]
    with real.writer() as writer:
        for replica in replicas:
            replica.kill("redis")
        patiently(lambda: asks_for(node) == 0, "it may go on alone")
        writer.go_on()
        replicas[0].start_redis()
        patiently(lambda: replicas[0].redis.view().priority == c.ELIGIBLE, "one is back")
        assert asks_for(node) == 1
    assert writer.lost() == set()


def refuses(real: RealCluster, node: Node) -> bool:
    try:
        real.write(node.host, "is-refused")
    except redis.ResponseError as e:
        return "NOREPLICAS" in str(e)
    return False


def test_the_charm_is_told_of_a_crash_and_of_the_failover(real: RealCluster):
    old = real.primary
    witness = real.nodes[real.replicas[0]]
    real.kill(old, "redis")
    patiently(lambda: old not in real.named, "another is primary")
    patiently(lambda: NOTICE in witness.notices, "the charm is told")
