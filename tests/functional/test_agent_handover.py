# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Handovers of the primary role, on request or when the primary's pod stops."""

import contextlib
import re
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
import redis
from msgspec.structs import replace

import constants as c
from constants import SENTINEL_PERIODS_MS
from decisions.settings.redis_config import max_lag_s, pause_ms
from errors import RefusedError
from lab.timeouts import scaled
from redis_client import ask, connect
from tests.functional.helpers.pod_agent import (
    hand_over,
    handover_lock,
    no_writes_lost,
    notice_service,
    seen_as_stopping,
    stop_redis,
    wait_for_eligibility,
    wait_for_log,
    wait_for_new_primary,
    wait_for_no_replicas,
    write_guard,
)
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import (
    ACCESS,
    CREDENTIALS,
    DOWN_AFTER_MS,
    TIMEOUT_S,
    Node,
    RealCluster,
    login,
    wait_until,
)

FAILOVER_REQUESTED = "was asked to fail over"


def max_lag(node: Node) -> list[str]:
    return list(node.redis.view([c.MAX_LAG_SETTING]).settings.values())


def test_stopping_primary_hands_over_without_losing_writes(real_cluster: RealCluster):
    node = real_cluster.primary_node
    with real_cluster.writer() as writer:
        assert stop_redis(node) == 0
        # Sentinel must already be able to promote the remaining replica, in case the new primary
        # dies next.
        views = [
            real_cluster.redis(host).view() for host in real_cluster.hosts if host != node.host
        ]
        assert {view.priority for view in views if view.primary_host} == {c.ELIGIBLE}
        new = wait_for_new_primary(real_cluster, node.host)
        writer.wait_for_writes()
    assert writer.acknowledged <= real_cluster.keys(new)


def test_worker_keeps_the_timeout_of_its_pop_through_a_handover(real_cluster: RealCluster):
    """Redis 7.2 forgets the timeout of a pop that arrives while it is paused."""
    old, new = real_cluster.primary_node, real_cluster.replica_nodes[0]
    with (
        login(old.host, "default", CREDENTIALS["default"]) as before,
        login(new.host, "default", CREDENTIALS["default"]) as after,
        ThreadPoolExecutor() as pool,
    ):

        def work() -> object:
            with pytest.raises(redis.ConnectionError):
                before.blpop("jobs", TIMEOUT_S)
            return after.blpop("jobs", 0.1)

        worker = pool.submit(work)
        wait_until(lambda: old.client().info("clients")["blocked_clients"], "the worker waits")
        assert hand_over(old, new.host) == 0
        assert worker.result() is None


@pytest.mark.extended
def test_primary_that_stalls_as_its_pod_stops_still_hands_over(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.write(node.host, "before")
    node.freeze("redis")
    agent = node.stop()
    wait_for_log(node, "shutdown: Redis does not answer")
    node.thaw()
    assert agent.wait(TIMEOUT_S) == 0
    assert FAILOVER_REQUESTED in node.log("redis")
    assert "before" in real_cluster.keys(wait_for_new_primary(real_cluster, node.host))


@pytest.mark.extended
def test_slow_handover_loses_no_writes(real_cluster: RealCluster):
    """The agent stalls for longer than down-after while there are two primaries."""
    node = real_cluster.primary_node
    node.config = replace(node.config, down_after_ms=DOWN_AFTER_MS)
    node.write_files()
    # Keep the lock and the interrupted request from timing out during the stall.
    node.set(lockTTL=TIMEOUT_S, replyTimeout=TIMEOUT_S)
    guard = write_guard(node)
    is_requested, refused = threading.Event(), []
    processes: list[subprocess.Popen[bytes]] = []

    def stall(command: Command) -> None:
        if "SENTINEL FAILOVER" in command.words:
            is_requested.set()
        elif command.words.startswith("SENTINEL") and is_requested.is_set() and not refused:
            refused.append(None)
            # Freeze the agent; with only a delayed reply it would time out and continue.
            processes[0].send_signal(signal.SIGSTOP)
            try:
                node.client(timeout_s=DOWN_AFTER_MS / 1000).set("late", "1")
            except redis.RedisError as e:
                refused.append(type(e))
            finally:
                processes[0].send_signal(signal.SIGCONT)

    with proxy_for(node, real_cluster.hosts, stall), real_cluster.writer() as writer:
        processes.append(node.spawn(c.AGENT, "hand-over", node.host, log="hand-over"))
        assert processes[0].wait(timeout=TIMEOUT_S) == 0, node.log("hand-over")
        wait_for_new_primary(real_cluster, node.host)
        writer.wait_for_writes()
    node.config = replace(node.config, down_after_ms=real_cluster.down_after_ms)
    assert refused == [None, redis.TimeoutError]
    assert writer.lost() == set()
    assert write_guard(node) == guard


def test_aborted_handover_restores_min_replicas_to_write(real_cluster: RealCluster):
    node = real_cluster.primary_node
    guard = write_guard(node)

    def refuse_failover(command: Command) -> str | None:
        is_failover = "SENTINEL FAILOVER" in command.words
        return "-NOGOODSLAVE No suitable replica to promote" if is_failover else None

    with proxy_for(node, real_cluster.hosts, refuse_failover) as proxy:
        assert hand_over(node) == 1
    assert f"CONFIG SET min-replicas-to-write {c.START_GUARD}" in proxy.words(node.host)
    assert "NOGOODSLAVE No suitable replica" in node.log("hand-over").splitlines()[-1]
    assert {write_guard(each) for each in real_cluster.nodes.values()} == {guard}
    real_cluster.write_unpaused(node.host, "taken at once")
    # Both replicas must be promotable again, in case the primary stops next.
    assert {real_cluster.redis(host).view().priority for host in real_cluster.replicas} == {
        c.ELIGIBLE
    }


@pytest.mark.long
@pytest.mark.parametrize("victim", ["target", "executor", "frozen target"])
def test_remaining_replica_takes_over_if_another_pod_stops_too(
    real_cluster: RealCluster, victim: str
):
    """A node drain stops pods about a second apart."""
    node = real_cluster.primary_node
    first, last = sorted(real_cluster.replicas)
    away, left = (last, first) if victim == "executor" else (first, last)
    stop = real_cluster.freeze if victim == "frozen target" else real_cluster.kill
    is_chosen = threading.Event()

    def intercept(command: Command) -> None:
        if (command.host, command.words) == (last, "CONFIG SET replica-priority 0"):
            if not is_chosen.is_set():
                is_chosen.set()
                stop(away)

    with proxy_for(node, real_cluster.hosts, intercept), real_cluster.writer() as writer:
        begun = time.monotonic()
        assert stop_redis(node) == 0
        assert time.monotonic() - begun < c.PEBBLE_KILL_DELAY_S
        assert real_cluster.redis(left).view().is_primary, node.log("redis")
    assert writer.acknowledged <= real_cluster.keys(left)


@pytest.mark.extended
def test_handover_waits_for_replica_that_is_about_to_be_eligible(real_cluster: RealCluster):
    """After a full sync, a replica keeps replica-priority 0 until its AOF rewrite ends."""
    node = real_cluster.primary_node
    real_cluster.make_ineligible(*real_cluster.replicas)
    process = node.stop()
    wait_for_log(node, "waiting for the others")
    for host in real_cluster.replicas:
        real_cluster.redis(host).set({"replica-priority": str(c.ELIGIBLE)})
    assert process.wait(timeout=TIMEOUT_S) == 0
    wait_for_new_primary(real_cluster, node.host)
    assert FAILOVER_REQUESTED in node.log("redis")


@pytest.mark.extended
def test_handover_backs_off_if_lock_is_claimed_concurrently(real_cluster: RealCluster):
    node = real_cluster.primary_node
    node.set(replyTimeout=TIMEOUT_S)
    is_claiming, may_claim, has_claimed = (threading.Event() for _ in range(3))

    def intercept(command: Command) -> None:
        if command.words.lower() == f"subscribe {c.HANDOVER_CHANNEL}":
            is_claiming.set()
            assert may_claim.wait(TIMEOUT_S)

    def record_claim(command: Command, answer: bytes) -> bytes:
        if command.words.lower() == f"subscribe {c.HANDOVER_CHANNEL}":
            has_claimed.set()
        return answer

    with proxy_for(node, real_cluster.hosts, intercept, record_claim):
        process = node.stop()
        assert is_claiming.wait(TIMEOUT_S)
        with handover_lock(node):
            may_claim.set()
            assert has_claimed.wait(TIMEOUT_S)
            # The count drops to the test's own lock only if the agent backs off. Otherwise the
            # agent would keep its lock until the end of the handover.
            wait_until(lambda: node.redis.view().handover_locks == 1, "the agent backs off")
            assert FAILOVER_REQUESTED not in node.log("redis")
            node.client().replicaof(real_cluster.replicas[0], c.REDIS_PORT)
            assert process.wait(timeout=TIMEOUT_S) == 0
    assert FAILOVER_REQUESTED not in node.log("redis")


@pytest.mark.extended
def test_agent_whose_lock_request_times_out_does_not_use_lock_of_another_handover(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    is_claiming, has_ended = threading.Event(), threading.Event()

    def drop_claim(command: Command) -> str | None:
        if command.words.lower() != f"subscribe {c.HANDOVER_CHANNEL}":
            return None
        is_claiming.set()
        has_ended.wait(TIMEOUT_S)
        return ""

    with proxy_for(node, real_cluster.hosts, drop_claim):
        process = node.spawn(c.AGENT, "hand-over", node.host, log="hand-over")
        assert is_claiming.wait(TIMEOUT_S)
        with handover_lock(node):
            code = process.wait(timeout=TIMEOUT_S)
        has_ended.set()

    assert code == 1
    assert node.log("hand-over").startswith("take the handover lock: ")
    assert real_cluster.primary == node.host


@pytest.mark.extended
def test_handover_skips_sentinel_with_stale_epoch(real_cluster: RealCluster):
    real_cluster.sentinel(real_cluster.replicas[0]).failover()
    real_cluster.settle()
    node = real_cluster.primary_node
    first, last = sorted(real_cluster.replicas)

    def reset_epoch(command: Command, answer: bytes) -> bytes:
        # Imitate a Sentinel that lost its state; its peers would update it within 2 s.
        if (command.host, command.port) != (last, c.SENTINEL_PORT):
            return answer
        return re.sub(rb"config-epoch\r\n\$\d+\r\n\d+", rb"config-epoch\r\n$1\r\n0", answer)

    with proxy_for(node, real_cluster.hosts, edit=reset_epoch):
        assert hand_over(node) == 0
    assert f"{FAILOVER_REQUESTED} sentinel={first} target={first} answer=OK" in node.log(
        "hand-over"
    )


def test_stopping_replica_starts_no_handover(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    assert stop_redis(node) == 0
    assert real_cluster.primary != node.host
    assert "handover:" not in node.log("redis")


@pytest.mark.extended
def test_primary_does_not_raise_min_replicas_to_write_for_stopping_replicas(
    real_cluster: RealCluster,
):
    """The last replica to stop withdraws, and sets the primary's min-replicas-to-write to 0.

    That replica stays connected briefly afterwards, which must not make the primary's pod agent
    raise the setting again.
    """
    primary = real_cluster.primary_node
    with seen_as_stopping(real_cluster.replica_nodes):
        with handover_lock(primary):
            primary.client().config_set("min-replicas-to-write", 0)
            for replica in real_cluster.replica_nodes:
                replica.client().config_set("replica-priority", 0)
        primary.wait_for_check()
        assert write_guard(primary) == 0
    wait_until(lambda: write_guard(primary) == 1, "the write guard is raised")


def test_primary_accepts_writes_after_its_last_replica_stops(real_cluster: RealCluster):
    """This happens in a rollout of a revision whose Redis crashes at start."""
    primary = real_cluster.primary_node
    last, broken = real_cluster.replica_nodes
    with real_cluster.writer() as writer:
        broken.kill("redis")
        last.set(shutdownWait=0)
        assert stop_redis(last) == 0
        wait_for_no_replicas(primary)
        writer.wait_for_writes()
        assert write_guard(primary) == 0, last.log("redis")
        broken.start_redis()
        wait_for_eligibility(broken)
        # min-replicas-to-write must be back at 1 by the time the replica can be promoted.
        assert write_guard(primary) == 1
    assert writer.lost() == set()


@pytest.mark.extended
def test_primary_accepts_writes_after_all_replicas_stop_together(real_cluster: RealCluster):
    """This happens when two nodes are drained at once, or all pods are deleted."""
    primary = real_cluster.primary_node
    replicas = real_cluster.replica_nodes
    with real_cluster.writer() as writer:
        for process in [replica.stop() for replica in replicas]:
            assert process.wait(timeout=TIMEOUT_S) == 0
        for replica in replicas:
            replica.kill()
        wait_for_no_replicas(primary)
        writer.wait_for_writes()
        assert write_guard(primary) == 0, replicas[0].log("redis")
        # An sdown event from the only remaining Sentinel must not fence the primary.
        assert primary.run(c.AGENT, "+sdown", f"slave {replicas[0].host}:6379") == 0
        writer.wait_for_writes()


@pytest.mark.extended
def test_stopping_primary_serves_until_stopped_replica_is_back(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    # Keep the primary waiting even on a slow machine.
    primary.set(shutdownWait=TIMEOUT_S, primaryShutdownWait=TIMEOUT_S)
    replicas = real_cluster.replica_nodes
    with real_cluster.writer() as writer:
        with seen_as_stopping(replicas):
            processes = [replica.stop() for replica in replicas]
            process = primary.stop()
            for each in processes:
                assert each.wait(timeout=TIMEOUT_S) == 0
        wait_for_no_replicas(primary)
        writer.wait_for_writes()
        assert primary.redis.view().is_primary
        replicas[0].start_redis()
        # The replica becomes promotable some time after its link is up, because it rewrites its
        # AOF first.
        wait_for_eligibility(replicas[0])
        # Make the stopping primary give up waiting while the second replica is still down.
        primary.set(primaryShutdownWait=0)
        wait_until(
            lambda: replicas[0].redis.view().is_primary, "the restarted replica is promoted"
        )
        writer.wait_for_writes()
    assert process.wait(timeout=TIMEOUT_S) == 0
    assert wait_for_new_primary(real_cluster, primary.host) == replicas[0].host
    assert writer.lost() == set()


def pubsub_ids(node: Node) -> set[int]:
    """Return the client IDs of the default user's pub/sub connections."""
    with node.client() as client:
        return {int(e["id"]) for e in client.client_list("pubsub") if e["user"] == "default"}


@pytest.mark.extended
@pytest.mark.parametrize("by", ["agent", "sentinel"])
def test_planned_failover_closes_client_connections(real_cluster: RealCluster, by: str):
    """Pub/sub clients would otherwise stay on the old primary without noticing the change."""
    node, target = real_cluster.primary_node, real_cluster.replicas[0]
    with node.client() as publisher, node.client().pubsub() as subscriber:
        subscriber.subscribe("news")
        assert subscriber.get_message(timeout=TIMEOUT_S)
        before = {publisher.client_id(), *pubsub_ids(node)}
        if by == "agent":
            assert hand_over(node) == 0
        else:
            real_cluster.sentinel(target).failover()
        wait_until(lambda: not node.redis.view().is_primary, "the node is demoted")
        wait_until(
            lambda: not before & {publisher.client_id(), *pubsub_ids(node)},
            "the clients are disconnected",
        )


@pytest.mark.extended
def test_last_stopping_replica_lowers_min_replicas_to_write_despite_unresponsive_peer(
    real_cluster: RealCluster,
):
    """Each query to the peer times out, as happens while a rollback replaces the peer's pod."""
    primary = real_cluster.primary_node
    last, silent = real_cluster.replica_nodes
    real_cluster.make_ineligible(silent.host)
    silent.kill("redis")
    with socket.create_server((silent.host, c.REDIS_PORT)):
        last.set(shutdownWait=0)
        assert stop_redis(last) == 0
    assert write_guard(primary) == 0, last.log("redis")


@pytest.mark.extended
def test_min_replicas_to_write_is_kept_while_replica_could_still_be_promoted(
    real_cluster: RealCluster,
):
    """A frozen or partitioned replica could still be promoted by a Sentinel majority."""
    primary = real_cluster.primary_node
    last, frozen = real_cluster.replica_nodes
    frozen.freeze("redis")
    last.set(shutdownWait=0)
    assert stop_redis(last) == 0
    assert write_guard(primary) == 1


def test_stopping_primary_keeps_its_role_if_no_replica_is_in_sync(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.shorten_failover_timeout()
    for host in real_cluster.replicas:
        real_cluster.kill(host, "redis")
    assert hand_over(node) == 1
    assert "no replica can take over" in node.log("hand-over")
    for host in real_cluster.replicas:
        assert f"{host} does not answer (connection refused)" in node.log("hand-over")
    node.set(primaryShutdownWait=0)
    assert stop_redis(node) == 0
    assert "still the primary" in node.log("redis")


@pytest.mark.extended
def test_primary_that_refuses_writes_does_not_delay_its_stop(real_cluster: RealCluster):
    node = real_cluster.primary_node
    node.set(shutdownWait=2 * TIMEOUT_S, primaryShutdownWait=2 * TIMEOUT_S)
    # Frozen replicas look like a network partition, so the primary keeps its min-replicas-to-write
    # and refuses writes.
    for host in real_cluster.replicas:
        real_cluster.nodes[host].freeze("redis")
    assert stop_redis(node) == 0
    assert "still the primary" in node.log("redis")


@pytest.mark.extended
def test_handover_aborts_if_target_pod_starts_stopping(real_cluster: RealCluster):
    source = real_cluster.primary_node
    target, other = real_cluster.replica_nodes
    stopping = target.client().pubsub()

    def stop_chosen_target(command: Command) -> None:
        is_chosen = (command.host, command.words) == (other.host, "CONFIG SET replica-priority 0")
        if is_chosen and not stopping.subscribed:
            stopping.subscribe(c.STOPPING_CHANNEL)
            assert stopping.get_message(timeout=TIMEOUT_S)

    with stopping, proxy_for(source, real_cluster.hosts, stop_chosen_target):
        source.set(replyTimeout=TIMEOUT_S)
        assert hand_over(source, target.host) == 1
    assert f"the pod of {target.host} is stopping" in source.log("hand-over")
    assert real_cluster.primary == source.host


def test_stopping_primary_waits_for_concurrent_handover(real_cluster: RealCluster):
    node = real_cluster.primary_node
    with handover_lock(node):
        assert hand_over(node) == 1
        process = node.stop()
        node.client().replicaof(real_cluster.replicas[0], c.REDIS_PORT)
        assert process.wait(timeout=TIMEOUT_S) == 0
    assert FAILOVER_REQUESTED not in node.log("redis")


@pytest.mark.extended
def test_expired_handover_lock_is_ignored(real_cluster: RealCluster):
    node = real_cluster.primary_node
    node.set(lockTTL=1)
    with handover_lock(node):
        client = node.client()
        wait_until(
            lambda: all(int(each["age"]) > 1 for each in client.client_list("pubsub")),
            "the lock has expired",
        )
        assert hand_over(node) == 0


@pytest.mark.extended
def test_clients_are_not_paused_for_replica_that_is_gone(real_cluster: RealCluster):
    node, (target, gone) = real_cluster.primary_node, real_cluster.replicas
    real_cluster.lose_replica(gone)
    real_cluster.pause_agent_checks()
    with proxy_for(node, real_cluster.hosts) as proxy, real_cluster.writer() as writer:
        assert hand_over(node, target) == 0
        writer.wait_for_writes()
    words = [each.words for each in proxy.commands]
    pause_index = words.index(next(each for each in words if "CLIENT PAUSE" in each))
    during_pause = proxy.commands[
        pause_index : words.index(f"SENTINEL FAILOVER {real_cluster.app}")
    ]
    assert [each for each in during_pause if (each.host, each.port) == (gone, c.REDIS_PORT)] == []
    assert wait_for_new_primary(real_cluster, node.host) == target
    assert writer.lost() == set()


@pytest.mark.extended
def test_stale_replica_that_becomes_eligible_during_pause_is_not_promoted(
    real_cluster: RealCluster,
):
    """Sentinel could prefer a just-started replica that lacks writes which the target has."""
    node = real_cluster.primary_node
    lagging, target = sorted(real_cluster.replicas)
    # Break the replica's link permanently, so that it misses all later writes.
    late = real_cluster.nodes[lagging].client()
    late.config_set("masterauth", "wrong")
    late.client_kill_filter(_type="master")
    wait_until(lambda: not real_cluster.redis(lagging).view().link_up, "the link is down")
    sentinel = real_cluster.sentinel(target)
    sentinel.set_option("info-period", "100")
    is_done = False

    def is_known() -> bool:
        return any(r.host == lagging and r.priority == 1 for r in sentinel.view().replicas)

    def make_eligible_in_pause(command: Command) -> None:
        nonlocal is_done
        if "CLIENT PAUSE" in command.words and not is_done:
            is_done = True
            late.config_set("replica-priority", 1)
            wait_until(is_known, "Sentinel sees the priority")

    real_cluster.pause_agent_checks()
    node.set(catchUpTimeout=5)
    with (
        proxy_for(node, real_cluster.hosts, make_eligible_in_pause),
        real_cluster.writer() as writer,
    ):
        node.set(replyTimeout=TIMEOUT_S)
        assert hand_over(node) == 1
        writer.wait_for_writes()
    assert is_done
    assert "reports another state" in node.log("hand-over")
    assert real_cluster.primary != lagging
    assert writer.lost() == set()
    late.config_set("masterauth", CREDENTIALS["replication"])
    sentinel.set_option("info-period", SENTINEL_PERIODS_MS["info-period"])


@pytest.mark.long
def test_target_with_unknown_offset_does_not_count_as_caught_up(real_cluster: RealCluster):
    """Two failed offset queries must not compare as equal offsets."""
    node = real_cluster.primary_node
    is_paused = False

    def silent(command: Command) -> str | None:
        nonlocal is_paused
        is_paused = is_paused or "CLIENT PAUSE" in command.words
        return "" if is_paused and command.words == "INFO replication" else None

    with proxy_for(node, real_cluster.hosts, silent):
        assert hand_over(node) == 1
    assert "did not catch up" in node.log("hand-over")
    assert FAILOVER_REQUESTED not in node.log("hand-over")
    assert node.redis.view().is_primary
    real_cluster.write(node.host, "taken again")


@pytest.mark.long
def test_replica_that_disconnects_on_replicaof_is_made_eligible_again(real_cluster: RealCluster):
    node = real_cluster.primary_node
    dropped: list[Command] = []

    def disconnect_once(command: Command) -> str | None:
        if command.words == f"CONFIG SET replica-priority {c.ELIGIBLE}" and not dropped:
            dropped.append(command)
            return ""
        return None

    with proxy_for(node, real_cluster.hosts, disconnect_once):
        assert hand_over(node) == 0
    assert dropped
    others = [host for host in real_cluster.hosts if real_cluster.redis(host).view().primary_host]
    assert {real_cluster.redis(h).view().priority for h in others if h != node.host} == {
        c.ELIGIBLE
    }


def full_sync_count(real_cluster: RealCluster) -> int:
    """Return the number of full syncs that all nodes have served."""
    return sum(
        int(node.client().info("stats")["sync_full"]) for node in real_cluster.nodes.values()
    )


@pytest.mark.extended
def test_planned_handover_causes_no_full_sync(real_cluster: RealCluster):
    """A replication PING after the promotion would put the old primary ahead of the new one.

    The demotion is delayed by more than the ping period, so that a PING would be due.
    """
    node = real_cluster.primary_node
    before = full_sync_count(real_cluster)

    def stall(command: Command) -> None:
        if "REPLICAOF" in command.words:
            time.sleep(1.3)

    with proxy_for(node, real_cluster.hosts, stall):
        node.set(replyTimeout=5)
        assert hand_over(node) == 0
    assert node.redis.view([c.PING_SETTING]).settings == {c.PING_SETTING: c.PING_S}
    real_cluster.settle()
    assert real_cluster.primary != node.host
    assert full_sync_count(real_cluster) == before


def test_handover_sends_its_commands_in_order(real_cluster: RealCluster):
    node = real_cluster.primary_node
    target, other = sorted(real_cluster.replicas)
    names = {node.host: "old", target: "new", other: "other"}
    real_cluster.pause_agent_checks()
    with proxy_for(node, real_cluster.hosts) as proxy:
        assert hand_over(node) == 0
    mutations = re.compile("PAUSE|REPLICAOF|FAILOVER|CONFIG SET|CLIENT KILL TYPE")
    sent: list[str] = []
    done: list[str] = []
    for command in proxy.commands:
        step = f"{names[command.host]}: {command.words}"
        for host, name in names.items():
            step = step.replace(host, name)
        if mutations.search(step):
            sent.append(step)
            if step not in done[-4:]:  # The pause is renewed.
                done.append(step)
    # The target is released concurrently with the demotion, and its pause may be interrupted for
    # Sentinel. So check those commands separately.
    requested = done.index("other: SENTINEL FAILOVER redis-k8s") + 1
    assert [step for step in sent if not step.startswith("old")][-5:-1] == [
        f"other: CONFIG SET replica-priority {c.ELIGIBLE}",
        "new: CONFIG SET min-replicas-to-write 1",
        f"new: CONFIG SET {c.MAX_LAG_SETTING} {max_lag_s(node.state)}",
        "new: CLIENT UNPAUSE",
    ]
    done[requested:] = [step for step in done[requested:] if step.startswith("old")]
    assert done[: done.index("old: REPLICAOF new 16379") + 1] == [
        "other: CONFIG SET replica-priority 0",
        f"old: CONFIG SET {c.PING_SETTING} {1000000000}",
        f"old: CONFIG SET {c.MAX_LAG_SETTING} 0",
        f"old: CLIENT PAUSE {365 * 86_400_000} WRITE",
        f"old: CONFIG SET min-replicas-to-write {c.START_GUARD}",
        f"new: CONFIG SET {c.MAX_LAG_SETTING} 0",
        f"new: CLIENT PAUSE {365 * 86_400_000} WRITE",
        f"new: CONFIG SET min-replicas-to-write {c.START_GUARD}",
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


@pytest.mark.extended
@pytest.mark.real_timing
def test_replica_becomes_promotable_even_if_sentinel_sees_promotion_late(
    real_cluster: RealCluster,
):
    """The other replica follows the new primary only when the leading Sentinel reconfigures it."""
    node = real_cluster.primary_node
    _, other = sorted(real_cluster.replicas)
    executor = real_cluster.nodes[other]
    thaw = threading.Timer(1.3, executor.thaw)

    def delay_sentinel(command: Command) -> None:
        if "SENTINEL FAILOVER" in command.words:
            # Wait past Sentinel's next INFO, so that it is frozen before it sees the promotion.
            time.sleep(0.4)
        elif "REPLICAOF" in command.words:
            executor.freeze("sentinel")
            thaw.start()

    real_cluster.pause_agent_checks()
    with proxy_for(node, real_cluster.hosts, delay_sentinel):
        assert hand_over(node) == 0, node.log("hand-over")
    assert real_cluster.redis(other).view().priority == c.ELIGIBLE, node.log("hand-over")


@pytest.mark.extended
def test_concurrent_handovers_move_primary_once_and_lose_no_writes(real_cluster: RealCluster):
    source, target = real_cluster.primary, real_cluster.replicas[0]
    problems: list[str] = []

    def attempt() -> None:
        try:
            real_cluster.hand_over(source, target)
        except RefusedError as e:
            problems.append(str(e))

    with no_writes_lost(real_cluster):
        attempts = [threading.Thread(target=attempt) for _ in range(2)]
        for each in attempts:
            each.start()
        for each in attempts:
            each.join()
        if len(problems) == 2:
            # Both attempts backed off, so retry one.
            real_cluster.hand_over(source, target)
        assert wait_for_new_primary(real_cluster, source) == target
    assert problems


@pytest.mark.extended
@pytest.mark.parametrize("at", ["CLIENT PAUSE", "SENTINEL FAILOVER", "MULTI", "EXEC"])
def test_agent_crash_during_handover_leaves_writable_primary(real_cluster: RealCluster, at: str):
    """The agent dies during CLIENT PAUSE, after SENTINEL FAILOVER, or around the demotion."""
    node = real_cluster.primary_node
    processes: list[subprocess.Popen[bytes]] = []

    def kill_agent(command: Command) -> None:
        if at in command.words and processes[0].poll() is None:
            # Freeze the agent first, so that it cannot finish before it is killed.
            processes[0].send_signal(signal.SIGSTOP)
            threading.Timer(0.01, processes[0].kill).start()

    with proxy_for(node, real_cluster.hosts, kill_agent), no_writes_lost(real_cluster):
        processes.append(node.spawn(c.AGENT, "hand-over", node.host, log="hand-over"))
        assert processes[0].wait(timeout=TIMEOUT_S) != 0
        wait_until(lambda: real_cluster.primary_node.redis.view().is_primary, "there is a primary")
    for each in real_cluster.nodes.values():
        wait_until(lambda n=each: write_guard(n) == 1, "the write guard is restored")
        wait_until(lambda n=each: "0" not in max_lag(n), "the write guard is on")


@pytest.mark.extended
def test_handover_lock_is_released_if_its_pod_is_lost(real_cluster: RealCluster):
    """The agent is frozen, so its connections stay open like a lost pod's. It resumes later."""
    node = real_cluster.primary_node
    node.set(lockTTL=3600)
    processes: list[subprocess.Popen[bytes]] = []
    frozen = threading.Event()

    def freeze_agent(command: Command) -> None:
        if f"min-replicas-to-write {c.START_GUARD}" in command.words and not frozen.is_set():
            processes[0].send_signal(signal.SIGSTOP)
            frozen.set()

    with proxy_for(node, real_cluster.hosts, freeze_agent), no_writes_lost(real_cluster) as writer:
        processes.append(node.spawn(c.AGENT, "hand-over", node.host, log="hand-over"))
        try:
            assert frozen.wait(TIMEOUT_S)
            wait_until(lambda: node.redis.view().handover_locks == 0, "the lock is free")
            writer.wait_for_writes()
        finally:
            processes[0].send_signal(signal.SIGCONT)
        processes[0].wait(timeout=TIMEOUT_S)


@pytest.mark.extended
@pytest.mark.real_timing
def test_new_primary_that_dies_immediately_is_replaced(real_cluster: RealCluster):
    source, target = real_cluster.primary, real_cluster.replicas[0]
    real_cluster.hand_over(source, target)
    before = {host: len(real_cluster.nodes[host].log("sentinel")) for host in real_cluster.hosts}
    real_cluster.kill(target)
    wait_until(
        lambda: target not in real_cluster.primaries_seen_by_others(target),
        "a new primary is reported",
    )
    for host, length in before.items():
        assert (
            "-failover-abort-no-good-slave"
            not in real_cluster.nodes[host].log("sentinel")[length:]
        )


@pytest.mark.extended
def test_replica_that_has_just_started_is_not_chosen(real_cluster: RealCluster):
    primary, older = real_cluster.primary_node, real_cluster.replica_nodes[-1]
    primary.set(readinessDelay=3600)

    def add_uptime(command: Command, answer: bytes) -> bytes:
        if command.host != older.host or b"uptime_in_seconds:" not in answer:
            return answer
        text = answer.partition(b"\r\n")[2].removesuffix(b"\r\n")
        text = re.sub(rb"uptime_in_seconds:\d+", b"uptime_in_seconds:3600", text)
        return b"$%d\r\n%b\r\n" % (len(text), text)

    with proxy_for(primary, real_cluster.hosts, edit=add_uptime):
        assert hand_over(primary) == 0
    wait_until(lambda: real_cluster.primary == older.host, "the older replica is primary")


@pytest.mark.extended
def test_handover_with_unknown_outcome_fails_without_retry_or_rollback(real_cluster: RealCluster):
    node = real_cluster.primary_node
    real_cluster.pause_agent_checks()
    is_requested = threading.Event()

    def disconnect_sentinels(command: Command) -> str | None:
        if "SENTINEL FAILOVER" in command.words:
            is_requested.set()
        return "" if is_requested.is_set() and command.port == c.SENTINEL_PORT else None

    with proxy_for(node, real_cluster.hosts, disconnect_sentinels) as proxy:
        assert hand_over(node) == 1
    log = node.log("hand-over")
    assert log.splitlines()[-1].startswith("the outcome of the handover is not known yet")
    assert log.count("handover: started") == 1
    assert 1 <= log.count("does not report the outcome") <= 3
    words = [command.words for command in proxy.commands]
    assert f"CONFIG SET replica-priority {c.ELIGIBLE}" not in words
    assert "CLIENT UNPAUSE" not in proxy.words(node.host)


@contextlib.contextmanager
def tilted(real_cluster: RealCluster, *nodes: Node) -> Iterator[None]:
    """Keep Sentinels in TILT mode, as repeated stalls would."""

    def debug(trigger_ms: int, period_ms: int) -> None:
        settings = ("tilt-trigger", str(trigger_ms), "tilt-period", str(period_ms))
        for node in nodes:
            with connect(node.host, c.SENTINEL_PORT, ACCESS) as client:
                ask(client, "SENTINEL", "DEBUG", *settings)

    debug(trigger_ms=1, period_ms=real_cluster.down_after_ms)
    wait_until(lambda: all(node.sentinel.view().in_tilt for node in nodes), "TILT begins")
    yield
    debug(trigger_ms=real_cluster.down_after_ms, period_ms=1)
    wait_until(lambda: not any(node.sentinel.view().in_tilt for node in nodes), "TILT ends")
    for node in nodes:
        real_cluster.tune_sentinel(node)


@pytest.mark.extended
@pytest.mark.parametrize("change", ["switchover", "stop"])
def test_handover_avoids_sentinel_in_tilt_mode(real_cluster: RealCluster, change: str):
    """In TILT mode, Sentinel accepts SENTINEL FAILOVER but delays the failover."""
    node = real_cluster.primary_node
    first, last = real_cluster.replica_nodes
    target, log = (last, "hand-over") if change == "switchover" else (first, "redis")
    with tilted(real_cluster, last), real_cluster.writer() as writer:
        assert (hand_over(node, last.host) if change == "switchover" else stop_redis(node)) == 0
        writer.wait_for_writes()
    assert f"{FAILOVER_REQUESTED} sentinel={first.host} target={target.host} " in node.log(log)
    assert wait_for_new_primary(real_cluster, node.host) == target.host
    assert writer.lost() == set()


@pytest.mark.extended
def test_only_stopping_pod_hands_over_while_all_sentinels_are_in_tilt_mode(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    first, last = real_cluster.replica_nodes
    real_cluster.pause_agent_checks()
    with no_writes_lost(real_cluster):
        with tilted(real_cluster, first, last):
            with proxy_for(node, real_cluster.hosts) as proxy:
                assert hand_over(node) == 1
            assert node.log("hand-over").endswith("is in TILT mode\n")
            changes = ("CONFIG SET", "CLIENT PAUSE", "SENTINEL FAILOVER")
            assert [each for each in proxy.commands if each.words.startswith(changes)] == []

            process = node.stop()
            wait_for_log(node, FAILOVER_REQUESTED)
            assert "the only usable Sentinel is in TILT mode" in node.log("redis")
        assert process.wait(timeout=TIMEOUT_S) == 0
        assert wait_for_new_primary(real_cluster, node.host) == first.host


@pytest.mark.extended
def test_sentinels_learn_of_promotion_although_their_hellos_are_lost(real_cluster: RealCluster):
    """Sentinel's own hello can come 2 s late, when the new primary is already refusing writes."""
    node = real_cluster.primary_node
    target = min(real_cluster.replicas)

    def set_rule(rule: str) -> None:
        for each in real_cluster.nodes.values():
            each.client().execute_command("ACL", "SETUSER", c.SENTINEL_USER, rule)
            each.client(c.SENTINEL_PORT).execute_command("ACL", "SETUSER", c.PEERS_USER, rule)

    set_rule("-publish")
    with no_writes_lost(real_cluster):
        assert hand_over(node, target) == 0
    assert "refuses writes" not in node.log("hand-over")
    for host in real_cluster.hosts:
        view = real_cluster.sentinel(host).view()
        assert (view.primary_host, view.others) == (target, set(real_cluster.hosts) - {host})
    set_rule("+publish")


@pytest.mark.extended
def test_new_primary_accepts_writes_if_old_one_exits_before_replica_follows(
    real_cluster: RealCluster,
):
    node = real_cluster.primary_node
    target, slow = (real_cluster.nodes[host] for host in sorted(real_cluster.replicas))
    # The pause of the target must end after its usual time.
    node.config = replace(node.config, down_after_ms=DOWN_AFTER_MS)
    node.write_files()

    def freeze_replica(command: Command) -> None:
        if "SENTINEL FAILOVER" in command.words:
            slow.freeze("redis")

    with proxy_for(node, real_cluster.hosts, freeze_replica):
        node.set(replyTimeout=scaled(1), syncTimeout=1)
        assert stop_redis(node) == 0
    node.config = replace(node.config, down_after_ms=real_cluster.down_after_ms)
    wait_until(lambda: target.redis.view().connected_replicas == 0, "no replica is left")
    wait_until(lambda: target.client().set("key", 1), "the new primary accepts writes")
    assert write_guard(target) == 0


@pytest.mark.extended
def test_stopping_primary_waits_until_another_replica_could_follow(real_cluster: RealCluster):
    node, late = real_cluster.primary_node, real_cluster.replicas[0]
    node.set(shutdownWait=TIMEOUT_S, primaryShutdownWait=TIMEOUT_S)
    real_cluster.make_ineligible(late)
    process = node.stop()
    wait_for_log(node, "too few replicas could follow")
    assert "handover: started" not in node.log("redis")
    real_cluster.redis(late).set({"replica-priority": str(c.ELIGIBLE)})
    assert process.wait(timeout=TIMEOUT_S) == 0
    assert write_guard(real_cluster.nodes[wait_for_new_primary(real_cluster, node.host)]) == 1


@pytest.mark.extended
def test_charm_is_not_woken_during_pause(real_cluster: RealCluster):
    node = real_cluster.primary_node
    in_pause = []

    def report_event(command: Command) -> None:
        if "SENTINEL FAILOVER" in command.words:
            assert node.run(c.AGENT, "+reboot", f"slave {node.host}:6379") == 0
        elif command.words == "CLIENT LIST TYPE normal":  # The clients are about to be closed.
            in_pause.append(node.notices)

    with notice_service(node), proxy_for(node, real_cluster.hosts, report_event):
        assert hand_over(node) == 0
        wait_until(lambda: node.notices, "the charm is notified")
    assert in_pause[:1] == [[]]  # The clients are listed again if one had not logged in yet.
