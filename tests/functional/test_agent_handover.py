# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The handover of the primary, ordered or since its pod is stopped."""

from __future__ import annotations

import contextlib
import re
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Iterable, Iterator
from dataclasses import replace

import pytest
import redis

import constants as c
from constants import SENTINEL_PERIODS_MS
from decisions.redis_config import max_lag_s, pause_ms
from errors import RefusedError
from tests.functional.helpers.pod_agent import (
    asks_for,
    claim,
    end,
    hand_over,
    until_alone,
)
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import (
    ACCESS,
    CREDENTIALS,
    DOWN_AFTER_MS,
    PATIENCE_S,
    Node,
    RealCluster,
    patiently,
)
from workload.redis_node import ask, connect

ASKED = "was asked to fail over"


def max_lag(node: Node) -> list[str]:
    return list(node.redis.view([c.MAX_LAG_SETTING]).settings.values())


def settled_on(real_cluster: RealCluster, *left: str) -> str:
    """Return the primary that all name once one is named that was not primary before."""
    patiently(
        lambda: len(real_cluster.named) == 1 and not real_cluster.named & {*left},
        "all name another",
    )
    return real_cluster.primary


@contextlib.contextmanager
def seen_as_stopping(nodes: Iterable[Node]) -> Iterator[None]:
    """Show that pods are stopping, as their agents do a moment after the signal."""
    with contextlib.ExitStack() as stack:
        for node in nodes:
            listener = stack.enter_context(node.client().pubsub())
            listener.subscribe(c.STAY_CHANNEL)
            assert listener.get_message(timeout=PATIENCE_S)
        yield


def test_a_primary_whose_pod_is_stopped_hands_over_and_loses_nothing(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    with real_cluster.writer() as writer:
        assert end(node) == 0
        # The new primary may be the next to die.
        views = [
            real_cluster.redis(host).view() for host in real_cluster.hosts if host != node.host
        ]
        assert {view.priority for view in views if view.primary_host} == {c.ELIGIBLE}
        new = settled_on(real_cluster, node.host)
        writer.go_on()
    assert writer.acknowledged <= real_cluster.keys(new)


def test_a_slow_handover_loses_nothing(real_cluster: RealCluster):
    """The agent stalls for longer than down-after while there are two primaries."""
    node = real_cluster.nodes[real_cluster.primary]
    node.config = replace(node.config, down_after_ms=DOWN_AFTER_MS)
    node.write_files()
    # Neither the lock nor the interrupted request is too old after the stall.
    node.set(claim=PATIENCE_S, answer=PATIENCE_S)
    guard = asks_for(node)
    is_asked, refused = threading.Event(), []
    processes: list[subprocess.Popen[bytes]] = []

    def slow(command: Command) -> str | None:
        if "SENTINEL FAILOVER" in command.words:
            is_asked.set()
        elif command.words.startswith("SENTINEL") and is_asked.is_set() and not refused:
            refused.append(None)
            # A late reply alone is no stall: the agent would time out, and continue.
            processes[0].send_signal(signal.SIGSTOP)
            try:
                node.client(timeout_s=DOWN_AFTER_MS / 1000).set("late", "1")
            except redis.RedisError as e:
                refused.append(type(e))
            finally:
                processes[0].send_signal(signal.SIGCONT)
        return None

    try:
        with proxy_for(node, real_cluster.hosts, slow), real_cluster.writer() as writer:
            processes.append(node.spawn(c.AGENT, "hand-over", node.host, log="hand-over"))
            assert processes[0].wait(timeout=PATIENCE_S) == 0, node.log("hand-over")
            settled_on(real_cluster, node.host)
            writer.go_on()
    finally:
        node.config = replace(node.config, down_after_ms=real_cluster.down_after_ms)
    assert refused == [None, redis.TimeoutError]
    assert writer.lost() == set()
    assert asks_for(node) == guard


def test_aborted_handover_lowers_the_write_guard_again(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    guard = asks_for(node)

    def refuses(command: Command) -> str | None:
        is_order = "SENTINEL FAILOVER" in command.words
        return "-NOGOODSLAVE No suitable replica to promote" if is_order else None

    with proxy_for(node, real_cluster.hosts, refuses) as proxy:
        assert hand_over(node) == 1
    assert f"CONFIG SET min-replicas-to-write {c.START_GUARD}" in proxy.words(node.host)
    assert "NOGOODSLAVE No suitable replica" in node.log("hand-over").splitlines()[-1]
    assert {asks_for(each) for each in real_cluster.nodes.values()} == {guard}
    real_cluster.write_at_once(node.host, "taken at once")
    # Each of them has the data, and this node may go.
    assert {real_cluster.redis(host).view().priority for host in real_cluster.replicas} == {
        c.ELIGIBLE
    }


@pytest.mark.long
@pytest.mark.parametrize("goes", ["target", "executor", "target without a word"])
def test_remaining_replica_takes_over_if_another_pod_stops_too(
    real_cluster: RealCluster, goes: str
):
    """A drain stops one pod a second after the other."""
    node = real_cluster.nodes[real_cluster.primary]
    first, last = sorted(real_cluster.replicas)
    away, left = (last, first) if goes == "executor" else (first, last)
    stop = real_cluster.freeze if goes == "target without a word" else real_cluster.kill
    is_chosen = threading.Event()

    def waits(command: Command) -> str | None:
        if (command.host, command.words) == (last, "CONFIG SET replica-priority 0"):
            if not is_chosen.is_set():
                is_chosen.set()
                stop(away)
        return None

    with proxy_for(node, real_cluster.hosts, waits), real_cluster.writer() as writer:
        begun = time.monotonic()
        assert end(node) == 0
        assert time.monotonic() - begun < c.PEBBLE_KILL_DELAY_S
        assert real_cluster.redis(left).view().is_primary, node.log("redis")
    assert writer.acknowledged <= real_cluster.keys(left)


def test_handover_waits_for_a_replica_that_is_about_to_be_eligible(real_cluster: RealCluster):
    """It has the data before it may be promoted: what it copied goes to its file first."""
    node = real_cluster.nodes[real_cluster.primary]
    real_cluster.leave_settings()
    for host in real_cluster.replicas:
        real_cluster.redis(host).set({"replica-priority": str(c.NOT_ELIGIBLE)})
    process = node.stop()
    patiently(lambda: "waiting for the others" in node.log("redis"), "it waits")
    for host in real_cluster.replicas:
        real_cluster.redis(host).set({"replica-priority": str(c.ELIGIBLE)})
    assert process.wait(timeout=PATIENCE_S) == 0
    settled_on(real_cluster, node.host)
    assert ASKED in node.log("redis")


def test_handover_waits_for_a_simultaneous_claim_of_the_lock(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    node.set(answer=PATIENCE_S)
    is_about, may_claim, has_claimed = (threading.Event() for _ in range(3))

    def waits(command: Command) -> str | None:
        if command.words.lower() == f"subscribe {c.HANDOVER_CHANNEL}":
            is_about.set()
            assert may_claim.wait(PATIENCE_S)
        return None

    def notes(command: Command, answer: bytes) -> bytes:
        if command.words.lower() == f"subscribe {c.HANDOVER_CHANNEL}":
            has_claimed.set()
        return answer

    with proxy_for(node, real_cluster.hosts, waits, notes):
        process = node.stop()
        assert is_about.wait(PATIENCE_S)
        with claim(node):
            may_claim.set()
            assert has_claimed.wait(PATIENCE_S)
            # If it took the lock, it would hold it until after the handover.
            patiently(lambda: node.redis.view().handover_claims == 1, "it gives up its claim")
            assert ASKED not in node.log("redis")
            node.client().replicaof(real_cluster.replicas[0], c.REDIS_PORT)
            assert process.wait(timeout=PATIENCE_S) == 0
    assert ASKED not in node.log("redis")


def test_agent_whose_claim_times_out_does_not_take_another_claim_for_its_own(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    is_about, has_ended = threading.Event(), threading.Event()

    def drops(command: Command) -> str | None:
        if command.words.lower() != f"subscribe {c.HANDOVER_CHANNEL}":
            return None
        is_about.set()
        has_ended.wait(PATIENCE_S)
        return ""

    with proxy_for(node, real_cluster.hosts, drops):
        process = node.spawn(c.AGENT, "hand-over", node.host, log="hand-over")
        assert is_about.wait(PATIENCE_S)
        with claim(node):
            code = process.wait(timeout=PATIENCE_S)
        has_ended.set()

    assert code == 1
    assert node.log("hand-over").startswith("take the handover lock: ")
    assert real_cluster.primary == node.host


def test_handover_uses_no_sentinel_that_has_lost_its_state(real_cluster: RealCluster):
    real_cluster.sentinel(real_cluster.replicas[0]).force_failover()
    real_cluster.settle()
    node = real_cluster.nodes[real_cluster.primary]
    first, last = sorted(real_cluster.replicas)

    def forgets(command: Command, answer: bytes) -> bytes:
        # The others tell such a Sentinel within two seconds; this is the moment before.
        if (command.host, command.port) != (last, c.SENTINEL_PORT):
            return answer
        return re.sub(rb"config-epoch\r\n\$\d+\r\n\d+", rb"config-epoch\r\n$1\r\n0", answer)

    with proxy_for(node, real_cluster.hosts, edit=forgets):
        assert hand_over(node) == 0
    assert f"{ASKED} sentinel={first} target={first} answer=OK" in node.log("hand-over")


def test_a_replica_whose_pod_is_stopped_has_nothing_to_hand_over(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.replicas[0]]
    assert end(node) == 0
    assert real_cluster.primary != node.host
    assert "handover:" not in node.log("redis")


def test_primary_does_not_raise_its_guard_for_replicas_that_stop(real_cluster: RealCluster):
    """The last one lowers the guard as it goes, and is online for a moment longer."""
    primary = real_cluster.nodes[real_cluster.primary]
    with seen_as_stopping(real_cluster.nodes[host] for host in real_cluster.replicas):
        primary.client().config_set("min-replicas-to-write", 0)
        primary.until_checked()
        assert asks_for(primary) == 0
    patiently(lambda: asks_for(primary) == 1, "replicas that stay are counted")


def test_primary_takes_writes_after_its_last_replica_stops(real_cluster: RealCluster):
    """As in the rollout of a revision whose Redis ends at once."""
    primary = real_cluster.primary_node
    last, broken = (real_cluster.nodes[host] for host in real_cluster.replicas)
    with real_cluster.writer() as writer:
        broken.kill("redis")
        last.set(stay=0)
        assert end(last) == 0
        until_alone(primary)
        writer.go_on()
        assert asks_for(primary) == 0, last.log("redis")
        broken.start_redis()
        patiently(lambda: broken.redis.view().priority == c.ELIGIBLE, "it may be promoted")
        # It was counted before it could be promoted.
        assert asks_for(primary) == 1
    assert writer.lost() == set()


def test_primary_takes_writes_after_all_replicas_stop_together(real_cluster: RealCluster):
    """As when two nodes are drained at once, or all pods are deleted."""
    primary = real_cluster.primary_node
    replicas = [real_cluster.nodes[host] for host in real_cluster.replicas]
    with real_cluster.writer() as writer:
        for process in [replica.stop() for replica in replicas]:
            assert process.wait(timeout=PATIENCE_S) == 0
        for replica in replicas:
            replica.kill()
        until_alone(primary)
        writer.go_on()
        assert asks_for(primary) == 0, replicas[0].log("redis")
        # Its Sentinel, which is alone, has no reason to stop the writes.
        assert primary.run(c.AGENT, "+sdown", f"slave {replicas[0].host}:6379") == 0
        writer.go_on()


def test_stopping_primary_serves_until_a_stopped_replica_is_back(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    # However busy the machine is.
    primary.set(stay=PATIENCE_S, stayAsPrimary=PATIENCE_S)
    replicas = [real_cluster.nodes[host] for host in real_cluster.replicas]
    with real_cluster.writer() as writer:
        with seen_as_stopping(replicas):
            processes = [replica.stop() for replica in replicas]
            process = primary.stop()
            for each in processes:
                assert each.wait(timeout=PATIENCE_S) == 0
        until_alone(primary)
        writer.go_on()
        assert primary.redis.view().is_primary
        replicas[0].start_redis()
        # That is later than its link is up: the copy goes to its append-only file first.
        patiently(lambda: replicas[0].redis.view().priority == c.ELIGIBLE, "it may be promoted")
        # The time is over, and the other is not back.
        primary.set(stayAsPrimary=0)
        patiently(lambda: replicas[0].redis.view().is_primary, "the one that is back takes over")
        writer.go_on()
    assert process.wait(timeout=PATIENCE_S) == 0
    assert settled_on(real_cluster, primary.host) == replicas[0].host
    assert writer.lost() == set()


def pubsub_ids(node: Node) -> set[int]:
    """Return the connections that subscribe to something of the users'."""
    with node.client() as client:
        return {int(e["id"]) for e in client.client_list("pubsub") if e["user"] == "default"}


@pytest.mark.parametrize("by", ["agent", "sentinel"])
def test_a_planned_move_closes_the_connections_of_clients(real_cluster: RealCluster, by: str):
    """Who only publishes or subscribes would go on at the old primary, and notice nothing."""
    node, target = real_cluster.nodes[real_cluster.primary], real_cluster.replicas[0]
    with node.client() as publisher, node.client().pubsub() as subscriber:
        subscriber.subscribe("news")
        assert subscriber.get_message(timeout=PATIENCE_S)
        before = {publisher.client_id(), *pubsub_ids(node)}
        if by == "agent":
            assert hand_over(node) == 0
        else:
            real_cluster.sentinel(target).force_failover()
        patiently(lambda: not node.redis.view().is_primary, "it follows")
        patiently(
            lambda: not before & {publisher.client_id(), *pubsub_ids(node)}, "all are closed"
        )


def test_last_replica_withdraws_although_its_wait_overruns(real_cluster: RealCluster):
    """A peer that does not reply delays each check, as when a rollback replaces its pod."""
    primary = real_cluster.primary_node
    last, silent = (real_cluster.nodes[host] for host in real_cluster.replicas)
    real_cluster.leave_settings()
    silent.redis.set({"replica-priority": "0"})
    sentinel = silent.client(c.SENTINEL_PORT)

    def is_seen_ineligible() -> bool:
        seen = {each["ip"]: each for each in sentinel.sentinel_slaves(real_cluster.app)}
        return seen[silent.host]["slave-priority"] == 0

    patiently(is_seen_ineligible, "its Sentinel has read that")
    silent.kill("redis")
    with socket.create_server((silent.host, c.REDIS_PORT)):
        last.set(stay=0)
        assert end(last) == 0
    assert asks_for(primary) == 0, last.log("redis")


def test_write_guard_stays_while_a_replica_could_still_be_promoted(
    real_cluster: RealCluster,
):
    """One that stands still, or is cut off, may be promoted by a majority that it finds."""
    primary = real_cluster.primary_node
    last, still = (real_cluster.nodes[host] for host in real_cluster.replicas)
    still.freeze("redis")
    last.set(stay=0)
    assert end(last) == 0
    assert asks_for(primary) == 1


def test_stopping_primary_keeps_its_role_if_no_replica_is_in_sync(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    real_cluster.hurry()
    for host in real_cluster.replicas:
        real_cluster.kill(host, "redis")
    assert hand_over(node) == 1
    assert "no replica can take over" in node.log("hand-over")
    for host in real_cluster.replicas:
        assert f"{host} does not answer (connection refused)" in node.log("hand-over")
    node.set(stayAsPrimary=0)
    assert end(node) == 0
    assert "still the primary" in node.log("redis")


def test_a_primary_that_refuses_writes_does_not_delay_its_stop(real_cluster: RealCluster):
    node = real_cluster.primary_node
    node.set(stay=2 * PATIENCE_S, stayAsPrimary=2 * PATIENCE_S)
    # They may be behind a cut, so the write guard stays.
    for host in real_cluster.replicas:
        real_cluster.nodes[host].freeze("redis")
    assert end(node) == 0
    assert "still the primary" in node.log("redis")


def test_no_handover_to_a_replica_whose_pod_begins_to_stop_meanwhile(real_cluster: RealCluster):
    source = real_cluster.nodes[real_cluster.primary]
    target, other = (real_cluster.nodes[host] for host in real_cluster.replicas)
    stopping = target.client().pubsub()

    def stops_once_chosen(command: Command) -> None:
        is_chosen = (command.host, command.words) == (other.host, "CONFIG SET replica-priority 0")
        if is_chosen and not stopping.subscribed:
            stopping.subscribe(c.STAY_CHANNEL)
            assert stopping.get_message(timeout=PATIENCE_S)

    with stopping, proxy_for(source, real_cluster.hosts, stops_once_chosen):
        source.set(answer=PATIENCE_S)
        assert hand_over(source, target.host) == 1
    assert f"the pod of {target.host} is stopping" in source.log("hand-over")
    assert real_cluster.primary == source.host


def test_another_handover_is_waited_for_and_not_disturbed(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    with claim(node):
        assert hand_over(node) == 1
        process = node.stop()
        node.client().replicaof(real_cluster.replicas[0], c.REDIS_PORT)
        assert process.wait(timeout=PATIENCE_S) == 0
    assert ASKED not in node.log("redis")


def test_lock_of_a_dead_agent_is_not_waited_for(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    node.set(claim=1)
    with claim(node):
        client = node.client()
        patiently(
            lambda: all(int(each["age"]) > 1 for each in client.client_list("pubsub")),
            "the claim is too old",
        )
        assert hand_over(node) == 0


def test_clients_are_not_paused_for_a_replica_that_is_gone(real_cluster: RealCluster):
    node, (target, gone) = real_cluster.nodes[real_cluster.primary], real_cluster.replicas
    real_cluster.kill(gone, "redis")
    real_cluster.leave_settings()
    with proxy_for(node, real_cluster.hosts) as proxy, real_cluster.writer() as writer:
        assert hand_over(node, target) == 0
        writer.go_on()
    words = [each.words for each in proxy.commands]
    held = words.index(next(each for each in words if "CLIENT PAUSE" in each))
    asked = proxy.commands[held : words.index(f"SENTINEL FAILOVER {real_cluster.app}")]
    assert [each for each in asked if (each.host, each.port) == (gone, c.REDIS_PORT)] == []
    assert settled_on(real_cluster, node.host) == target
    assert writer.lost() == set()


def test_replica_that_becomes_eligible_in_the_pause_is_not_promoted_without_the_data(
    real_cluster: RealCluster,
):
    """It has just started, lacks what the target has, and Sentinel would prefer it."""
    node = real_cluster.nodes[real_cluster.primary]
    lagging, target = sorted(real_cluster.replicas)
    # Its link does not come back, so it has nothing of what is written from now on.
    late = real_cluster.nodes[lagging].client()
    late.config_set("masterauth", "wrong")
    late.client_kill_filter(_type="master")
    patiently(lambda: not real_cluster.redis(lagging).view().link_up, "its link is down")
    watcher = real_cluster.sentinel(target)
    watcher.set_option("info-period", "100")
    is_done = False

    def is_known() -> bool:
        return any(r.host == lagging and r.priority == 1 for r in watcher.view().replicas)

    def interferes(command: Command) -> str | None:
        nonlocal is_done
        if "CLIENT PAUSE" in command.words and not is_done:
            is_done = True
            late.config_set("replica-priority", 1)
            patiently(is_known, "the Sentinel that is to fail over knows")
        return None

    real_cluster.leave_settings()
    node.set(offsets=5)
    try:
        with proxy_for(node, real_cluster.hosts, interferes), real_cluster.writer() as writer:
            node.set(answer=PATIENCE_S)
            assert hand_over(node) == 1
            writer.go_on()
        assert is_done
        assert "reports another state" in node.log("hand-over")
        assert real_cluster.primary != lagging
        assert writer.lost() == set()
    finally:
        late.config_set("masterauth", CREDENTIALS["replication"])
        watcher.set_option("info-period", SENTINEL_PERIODS_MS["info-period"])


@pytest.mark.long
def test_target_with_an_unknown_offset_does_not_count_as_caught_up(real_cluster: RealCluster):
    """Two nodes that do not answer have no offset in common."""
    node = real_cluster.nodes[real_cluster.primary]
    is_paused = False

    def silent(command: Command) -> str | None:
        nonlocal is_paused
        is_paused = is_paused or "CLIENT PAUSE" in command.words
        return "" if is_paused and command.words == "INFO replication" else None

    with proxy_for(node, real_cluster.hosts, silent):
        assert hand_over(node) == 1
    assert "did not catch up" in node.log("hand-over")
    assert ASKED not in node.log("hand-over")
    assert node.redis.view().is_primary
    real_cluster.write(node.host, "taken again")


@pytest.mark.long
def test_replica_that_disconnects_on_replicaof_is_made_eligible_again(
    real_cluster: RealCluster,
):
    node = real_cluster.nodes[real_cluster.primary]
    cut: list[Command] = []

    def cuts(command: Command) -> str | None:
        if command.words == f"CONFIG SET replica-priority {c.ELIGIBLE}" and not cut:
            cut.append(command)
            return ""
        return None

    with proxy_for(node, real_cluster.hosts, cuts):
        assert hand_over(node) == 0
    assert cut
    others = [host for host in real_cluster.hosts if real_cluster.redis(host).view().primary_host]
    assert {real_cluster.redis(h).view().priority for h in others if h != node.host} == {
        c.ELIGIBLE
    }


def copies(real_cluster: RealCluster) -> int:
    """Return how often any Redis has sent all its data to another."""
    return sum(
        int(node.client().info("stats")["sync_full"]) for node in real_cluster.nodes.values()
    )


def test_planned_handover_causes_no_full_sync(real_cluster: RealCluster):
    """A PING of the old primary, after the other is promoted, would be data that this one lacks.

    Here the old one follows a second later, so that there would be one for certain.
    """
    node = real_cluster.nodes[real_cluster.primary]
    before = copies(real_cluster)

    def slow(command: Command) -> str | None:
        if "REPLICAOF" in command.words:
            time.sleep(1.3)
        return None

    with proxy_for(node, real_cluster.hosts, slow):
        node.set(answer=5)
        assert hand_over(node) == 0
    assert node.redis.view([c.PING_SETTING]).settings == {c.PING_SETTING: c.PING_S}
    real_cluster.settle()
    assert real_cluster.primary != node.host
    assert copies(real_cluster) == before


def test_handover_sends_its_commands_in_order(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    target, other = sorted(real_cluster.replicas)
    names = {node.host: "old", target: "new", other: "other"}
    real_cluster.leave_settings()
    with proxy_for(node, real_cluster.hosts) as proxy:
        assert hand_over(node) == 0
    orders = re.compile("PAUSE|REPLICAOF|FAILOVER|CONFIG SET|CLIENT KILL TYPE")
    done: list[str] = []
    for command in proxy.commands:
        step = f"{names[command.host]}: {command.words}"
        for host, name in names.items():
            step = step.replace(host, name)
        if orders.search(step) and step not in done[-3:]:
            done.append(step)
    # The other replica need not wait for the old primary.
    admission = [
        "new: CONFIG SET min-replicas-to-write 1",
        f"other: CONFIG SET replica-priority {c.ELIGIBLE}",
    ]
    assert done.index(admission[0]) < done.index(admission[1])
    done = [step for step in done if step not in admission]
    assert done[: done.index("old: REPLICAOF new 16379") + 1] == [
        "other: CONFIG SET replica-priority 0",
        "new: CONFIG SET min-replicas-to-write 0",
        f"old: CONFIG SET {c.PING_SETTING} {1000000000}",
        f"old: CONFIG SET {c.MAX_LAG_SETTING} 0",
        f"old: CLIENT PAUSE {365 * 86_400_000} WRITE",
        f"old: CONFIG SET min-replicas-to-write {c.START_GUARD}",
        "other: SENTINEL FAILOVER redis-k8s",
        "old: CONFIG SET replica-priority 0",
        f"old: CLIENT PAUSE {pause_ms(node.state)} WRITE",
        "old: CLIENT KILL TYPE normal",
        "old: CLIENT KILL TYPE pubsub",
        "old: REPLICAOF new 16379",
    ]
    assert set(done[done.index("old: REPLICAOF new 16379") :]) >= {
        f"old: CONFIG SET {c.MAX_LAG_SETTING} {max_lag_s(node.state)}",
        "old: CONFIG SET min-replicas-to-write 1",
        "old: CLIENT UNPAUSE",
        f"old: CONFIG SET {c.PING_SETTING} {c.PING_S}",
        f"old: CONFIG SET replica-priority {c.ELIGIBLE}",
    }


def test_a_handover_to_a_named_target_makes_the_other_replica_eligible_again(
    real_cluster: RealCluster,
):
    node, (target, other) = real_cluster.nodes[real_cluster.primary], real_cluster.replicas
    real_cluster.leave_settings()
    assert hand_over(node, target) == 0
    assert real_cluster.redis(other).view().priority == c.ELIGIBLE


@pytest.mark.real_timing
def test_a_sentinel_that_notices_the_promotion_late_leaves_no_replica_ineligible(
    real_cluster: RealCluster,
):
    """The other replica follows the new primary only when that Sentinel tells it to."""
    node = real_cluster.nodes[real_cluster.primary]
    _, other = sorted(real_cluster.replicas)
    executor = real_cluster.nodes[other]
    thaw = threading.Timer(1.3, executor.thaw)

    def delays(command: Command) -> str | None:
        if "SENTINEL FAILOVER" in command.words:
            # Past its next INFO, so that it has not seen the promotion when it is stopped.
            time.sleep(0.4)
        elif "REPLICAOF" in command.words:
            executor.freeze("sentinel")
            thaw.start()
        return None

    real_cluster.leave_settings()
    with proxy_for(node, real_cluster.hosts, delays):
        assert hand_over(node) == 0, node.log("hand-over")
    assert real_cluster.redis(other).view().priority == c.ELIGIBLE, node.log("hand-over")


def test_two_handovers_at_once_move_the_primary_once_and_lose_nothing(real_cluster: RealCluster):
    source, target = real_cluster.primary, real_cluster.replicas[0]
    problems: list[str] = []

    def attempt() -> None:
        try:
            real_cluster.hand_over(source, target)
        except RefusedError as e:
            problems.append(str(e))

    with real_cluster.writer() as writer:
        attempts = [threading.Thread(target=attempt) for _ in range(2)]
        for each in attempts:
            each.start()
        for each in attempts:
            each.join()
        if len(problems) == 2:
            # Both gave way; either may come again.
            real_cluster.hand_over(source, target)
        assert settled_on(real_cluster, source) == target
        writer.go_on()
    assert problems and writer.lost() == set()


@pytest.mark.parametrize("at", ["CLIENT PAUSE", "SENTINEL FAILOVER", "MULTI", "EXEC"])
def test_crash_during_a_handover_leaves_a_primary_that_serves(real_cluster: RealCluster, at: str):
    """In the pause, when a Sentinel has its order, or just before or after the demotion."""
    node = real_cluster.nodes[real_cluster.primary]
    processes: list[subprocess.Popen[bytes]] = []

    def dies(command: Command) -> str | None:
        if at in command.words and processes[0].poll() is None:
            # It must not come to its end before it dies, however busy the machine is.
            processes[0].send_signal(signal.SIGSTOP)
            threading.Timer(0.01, processes[0].kill).start()
        return None

    with proxy_for(node, real_cluster.hosts, dies), real_cluster.writer() as writer:
        processes.append(node.spawn(c.AGENT, "hand-over", node.host, log="hand-over"))
        assert processes[0].wait(timeout=PATIENCE_S) != 0
        patiently(
            lambda: (
                len(real_cluster.named) == 1
                and real_cluster.redis(real_cluster.primary).view().is_primary
            ),
            "all name one",
        )
        writer.go_on()
    assert writer.lost() == set()
    for each in real_cluster.nodes.values():
        patiently(lambda n=each: asks_for(n) == 1, "the write guard is as before")
        patiently(lambda n=each: "0" not in max_lag(n), "the write guard is on")


def test_a_pod_that_is_lost_during_its_handover_does_not_keep_the_lock(real_cluster: RealCluster):
    """Its connections stay open. If it was only frozen, it goes on later."""
    node = real_cluster.nodes[real_cluster.primary]
    node.set(claim=3600)
    processes: list[subprocess.Popen[bytes]] = []
    frozen = threading.Event()

    def freezes(command: Command) -> None:
        if f"min-replicas-to-write {c.START_GUARD}" in command.words and not frozen.is_set():
            processes[0].send_signal(signal.SIGSTOP)
            frozen.set()

    with proxy_for(node, real_cluster.hosts, freezes), real_cluster.writer() as writer:
        processes.append(node.spawn(c.AGENT, "hand-over", node.host, log="hand-over"))
        try:
            assert frozen.wait(PATIENCE_S)
            patiently(lambda: node.redis.view().handover_claims == 0, "the lock is free")
            writer.go_on()
        finally:
            processes[0].send_signal(signal.SIGCONT)
        processes[0].wait(timeout=PATIENCE_S)
        writer.go_on()
    assert writer.lost() == set()


@pytest.mark.real_timing
def test_a_new_primary_that_dies_at_once_is_replaced(real_cluster: RealCluster):
    source, target = real_cluster.primary, real_cluster.replicas[0]
    real_cluster.hand_over(source, target)
    before = {host: len(real_cluster.nodes[host].log("sentinel")) for host in real_cluster.hosts}
    real_cluster.kill(target)
    patiently(lambda: target not in real_cluster.named_by_others(target), "another is primary")
    for host, length in before.items():
        assert (
            "-failover-abort-no-good-slave"
            not in real_cluster.nodes[host].log("sentinel")[length:]
        )


def test_replica_that_has_just_started_is_not_chosen(real_cluster: RealCluster):
    primary = real_cluster.nodes[real_cluster.primary]
    new, older = (real_cluster.nodes[host] for host in real_cluster.replicas)
    patiently(lambda: older.redis.view().uptime_s >= 20, "one has run for a while")
    new.kill("redis")
    real_cluster.settle()
    primary.set(ready=older.redis.view().uptime_s)
    assert hand_over(primary) == 0
    patiently(lambda: real_cluster.primary == older.host, "the older one is primary")


def test_a_handover_whose_outcome_is_open_fails_and_tries_nothing_else(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.leave_settings()
    is_asked = threading.Event()

    def hangs_up(command: Command) -> str | None:
        if "SENTINEL FAILOVER" in command.words:
            is_asked.set()
        return "" if is_asked.is_set() and command.port == c.SENTINEL_PORT else None

    with proxy_for(node, real_cluster.hosts, hangs_up) as proxy:
        assert hand_over(node) == 1
    log = node.log("hand-over")
    assert log.splitlines()[-1].startswith("the outcome of the handover is not known yet")
    assert log.count("handover: started") == 1
    assert 1 <= log.count("does not report the outcome") <= 3
    words = [command.words for command in proxy.commands]
    assert f"CONFIG SET replica-priority {c.ELIGIBLE}" not in words
    assert "CLIENT UNPAUSE" not in words


@contextlib.contextmanager
def tilted(real_cluster: RealCluster, *nodes: Node) -> Iterator[None]:
    """Keep Sentinels in TILT mode, as repeated stalls would."""

    def debug(trigger_ms: int, period_ms: int) -> None:
        settings = ("tilt-trigger", str(trigger_ms), "tilt-period", str(period_ms))
        for node in nodes:
            with connect(node.host, c.SENTINEL_PORT, ACCESS) as client:
                ask(client, "SENTINEL", "DEBUG", *settings)

    debug(trigger_ms=1, period_ms=real_cluster.down_after_ms)
    patiently(lambda: all(node.sentinel.view().in_tilt for node in nodes), "TILT begins")
    yield
    debug(trigger_ms=real_cluster.down_after_ms, period_ms=1)
    patiently(lambda: not any(node.sentinel.view().in_tilt for node in nodes), "TILT ends")
    for node in nodes:
        real_cluster.quicken(node)


@pytest.mark.parametrize("change", ["switchover", "stop"])
def test_handover_avoids_a_sentinel_in_tilt_mode(real_cluster: RealCluster, change: str):
    """In TILT mode, Sentinel accepts SENTINEL FAILOVER but delays the failover."""
    node = real_cluster.primary_node
    first, last = (real_cluster.nodes[host] for host in real_cluster.replicas)
    target, log = (last, "hand-over") if change == "switchover" else (first, "redis")
    with tilted(real_cluster, last), real_cluster.writer() as writer:
        assert (hand_over(node, last.host) if change == "switchover" else end(node)) == 0
        writer.go_on()
    assert f"{ASKED} sentinel={first.host} target={target.host} " in node.log(log)
    assert settled_on(real_cluster, node.host) == target.host
    assert writer.lost() == set()


def test_only_a_stopping_pod_hands_over_while_all_sentinels_are_in_tilt_mode(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    first, last = (real_cluster.nodes[host] for host in real_cluster.replicas)
    real_cluster.leave_settings()
    with real_cluster.writer() as writer:
        with tilted(real_cluster, first, last):
            with proxy_for(node, real_cluster.hosts) as proxy:
                assert hand_over(node) == 1
            assert node.log("hand-over").endswith("is in TILT mode\n")
            changes = ("CONFIG SET", "CLIENT PAUSE", "SENTINEL FAILOVER")
            assert [each for each in proxy.commands if each.words.startswith(changes)] == []

            process = node.stop()
            patiently(lambda: ASKED in node.log("redis"), "it asks a Sentinel in TILT mode")
            assert "the only usable Sentinel is in TILT mode" in node.log("redis")
        assert process.wait(timeout=PATIENCE_S) == 0
        assert settled_on(real_cluster, node.host) == first.host
        writer.go_on()
    assert writer.lost() == set()
