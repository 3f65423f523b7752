# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A primary that is only busy keeps its role, and is ended before it is replaced."""

import contextlib
import os
import re
import signal
import socket

import pytest
import redis

import constants as c
from tests.functional.helpers.pod_agent import wait_for_log
from tests.functional.helpers.real_cluster import (
    DOWN_AFTER_MS,
    REPLY_TIMEOUT_S,
    TIMEOUT_S,
    Node,
    RealCluster,
    wait_until,
)

pytestmark = pytest.mark.real_timing

BUSY_TIMER_MS = 18_000
SLOW_WRITE = (
    "redis.call('set', KEYS[1], 1) local began = redis.call('time')[1] "
    "repeat until redis.call('time')[1] - began > tonumber(ARGV[1])"
)


def timer_ms(node: Node) -> int:
    return int(node.sentinel.view().options["down-after-milliseconds"])


def wait_for_timers(nodes: list[Node], wanted_ms: int) -> None:
    wait_until(lambda: {timer_ms(node) for node in nodes} == {wanted_ms}, f"timers of {wanted_ms}")


@pytest.fixture(autouse=True)
def _sentinels_under_agents(real_cluster: RealCluster) -> None:
    for node in real_cluster.nodes.values():
        node.kill("sentinel")
        node.start_sentinel(c.AGENT, "run-sentinel")
        real_cluster.tune_sentinel(node)
    real_cluster.settle()
    wait_for_timers([*real_cluster.nodes.values()], DOWN_AFTER_MS)


def test_slow_script_delays_clients_and_loses_no_write(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    full_syncs = primary.client().info()["sync_full"]
    with real_cluster.writer() as writer:
        primary.client(timeout_s=TIMEOUT_S).eval(SLOW_WRITE, 1, "slow", 3)
        writer.wait_for_writes()
    assert (real_cluster.primary, writer.lost()) == (primary.host, set())
    assert primary.client().info()["sync_full"] == full_syncs
    assert "slow" in real_cluster.keys(real_cluster.replicas[0])
    wait_for_timers([*real_cluster.nodes.values()], DOWN_AFTER_MS)
    wait_until(
        lambda: re.search(r"answers again.* stalled=\S+ .*command=eval", primary.log("sentinel")),
        "the stall is logged with its command",
    )


@pytest.mark.extended
def test_primary_with_full_accept_queue_is_still_busy(real_cluster: RealCluster):
    primary, others = real_cluster.primary_node, real_cluster.replica_nodes
    primary.freeze("redis")
    with contextlib.ExitStack() as flood:
        for _ in range(600):
            client = flood.enter_context(socket.socket())
            client.setblocking(False)
            client.connect_ex((primary.host, c.REDIS_PORT))
        with pytest.raises(TimeoutError):
            socket.create_connection((primary.host, c.REDIS_PORT), timeout=DOWN_AFTER_MS / 500)
        assert {timer_ms(node) for node in others} == {BUSY_TIMER_MS}
    primary.thaw()
    assert real_cluster.primary == primary.host


@pytest.mark.extended
def test_busy_primary_that_dies_is_replaced_without_waiting_for_limit(real_cluster: RealCluster):
    primary, others = real_cluster.primary_node, real_cluster.replica_nodes
    primary.freeze()
    wait_for_timers(others, BUSY_TIMER_MS)
    primary.kill()
    wait_until(lambda: all(timer_ms(node) < BUSY_TIMER_MS for node in others), "the timers fall")
    wait_until(lambda: any(node.redis.view().is_primary for node in others), "one is promoted")


@pytest.mark.extended
def test_pod_that_is_frozen_beyond_limit_is_replaced_and_confirms_nothing(
    real_cluster: RealCluster,
):
    old, others = real_cluster.primary_node, real_cluster.replica_nodes
    for node in others:
        node.apply(minStall=3)
    waiting = old.client(timeout_s=TIMEOUT_S).connection_pool.get_connection()
    for group in old.agent_groups:
        os.killpg(group, signal.SIGSTOP)
    try:
        old.freeze()
        waiting.send_command("SET", "queued", 1)
        waiting.send_command("WAIT", 1, 1000)
        wait_for_timers(others, 6000)
        wait_until(lambda: any(node.redis.view().is_primary for node in others), "one is promoted")
        wait_until(
            lambda: all(node.redis.view().primary_host != old.host for node in others),
            "the other replica follows",
        )
    finally:
        old.thaw()
        for group in old.agent_groups:
            os.killpg(group, signal.SIGCONT)
    confirmations = 0
    with contextlib.suppress(redis.RedisError):
        waiting.read_response()
        confirmations = waiting.read_response()
    assert confirmations == 0
    real_cluster.settle()
    assert "queued" not in real_cluster.keys(real_cluster.primary)


@pytest.mark.extended
def test_paused_primary_is_not_busy(real_cluster: RealCluster):
    primary, other = real_cluster.primary_node, real_cluster.replica_nodes[0]
    primary.client().client_pause(int(TIMEOUT_S * 1000), all=False)
    sentinel = other.client(c.SENTINEL_PORT)
    wait_until(
        lambda: sentinel.sentinel_master(real_cluster.app)["last-ping-sent"] > 900,
        "the pause blocks Sentinel's connection",
    )
    assert timer_ms(other) == DOWN_AFTER_MS
    primary.client().client_unpause()


@pytest.mark.extended
@pytest.mark.parametrize(
    ("is_frozen", "cause"),
    [(False, 'cause="a command" command=eval user='), (True, 'cause="its process is stopped"')],
)
def test_primary_beyond_limit_is_killed_before_it_acknowledges(
    real_cluster: RealCluster, is_frozen: bool, cause: str
):
    old = real_cluster.primary_node
    # The agent waits for the crash report, which names the command, as long as for a reply.
    old.apply(minStall=3, replyTimeout=REPLY_TIMEOUT_S)
    client = old.client(timeout_s=TIMEOUT_S)
    client.config_set("busy-reply-threshold", 500)
    if is_frozen:
        old.freeze("redis")
    with pytest.raises(redis.ConnectionError):
        client.eval(SLOW_WRITE, 1, "slow", 3600)
    wait_for_log(old, "this primary is stalled, and is killed")
    assert cause in old.log("redis")
    assert "repeat until" not in old.log("redis")
    real_cluster.settle()
    assert "slow" not in real_cluster.keys(real_cluster.primary)
