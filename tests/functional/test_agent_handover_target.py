# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The target of a handover holds writes until a single fault can no longer lose them."""

import socket
import time

import pytest

import constants as c
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    hand_over,
    no_writes_lost,
    write_guard,
)
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import CREDENTIALS, TIMEOUT_S, RealCluster, wait_until


def test_target_holds_writes_until_a_replica_can_replace_it(real_cluster: RealCluster):
    node, (target, other) = real_cluster.primary_node, real_cluster.replica_nodes
    # The target's agent may interrupt the pause at the promotion, and a write is then refused.
    real_cluster.pause_agent_checks()
    # The other replica keeps its link, but cannot open the next one.
    other.client().config_set("masterauth", "wrong")

    def delay_demotion(command: Command) -> None:
        if command.words == "MULTI":
            wait_until(lambda: write_guard(target) == 1, "the target is released")

    with proxy_for(node, real_cluster.hosts, delay_demotion):
        node.set(replyTimeout=TIMEOUT_S, pauseMS=int(TIMEOUT_S * 1000))
        process = node.spawn(c.AGENT, "hand-over", node.host, target.host, log="hand-over")
        try:
            wait_until(lambda: real_cluster.named == {target.host}, "the Sentinels agree")
            # Sentinel closes the replica's connections with this change.
            wait_until(lambda: other.redis.view().primary_host == target.host, "it is repointed")
            waiting = target.client(timeout_s=TIMEOUT_S).connection_pool.get_connection()
            waiting.send_command("SET", "held", 1)
            assert not waiting.can_read(timeout=0.3)
        finally:
            other.client().config_set("masterauth", CREDENTIALS["replication"])
        assert waiting.read_response() == "OK"
        replica = other.redis.view()
        assert (replica.primary_host, replica.link_up) == (target.host, True)
        assert replica.priority == c.ELIGIBLE
        assert process.wait(TIMEOUT_S) == 0, node.log("hand-over")
    wait_until(lambda: "held" in real_cluster.keys(other.host), "the write is replicated")


def test_target_holds_writes_while_clients_can_read_from_old_primary(real_cluster: RealCluster):
    node, (target, _) = real_cluster.primary_node, real_cluster.replica_nodes
    guards = []

    def delay_disconnection(command: Command) -> None:
        if command.words.startswith("CLIENT KILL ID"):
            time.sleep(0.5)  # The replica attaches meanwhile.
            guards.append(write_guard(target))

    with (
        socket.create_connection((node.host, c.REDIS_PORT), TIMEOUT_S) as client,
        proxy_for(node, real_cluster.hosts, delay_disconnection),
    ):
        node.set(replyTimeout=TIMEOUT_S, pauseMS=int(TIMEOUT_S * 1000))
        assert hand_over(node, target.host) == 0, node.log("hand-over")
        assert client.recv(1) == b""
    assert guards and set(guards) == {int(c.START_GUARD)}


@pytest.mark.extended
def test_target_is_promoted_although_its_pause_blocks_sentinel(real_cluster: RealCluster):
    node, (target, other) = real_cluster.primary_node, real_cluster.replica_nodes

    def is_blocked() -> bool:
        replicas = other.client(c.SENTINEL_PORT).sentinel_slaves(real_cluster.app)
        return any(r["ip"] == target.host and int(r["link-pending-commands"]) for r in replicas)

    def wait_for_hello(command: Command) -> None:
        if command.words.startswith("SENTINEL FAILOVER"):
            wait_until(is_blocked, "the pause blocks the hello of Sentinel")

    with proxy_for(node, real_cluster.hosts, wait_for_hello), no_writes_lost(real_cluster):
        node.set(replyTimeout=TIMEOUT_S)
        assert hand_over(node, target.host) == 0, node.log("hand-over")
    assert "refuses writes" not in node.log("hand-over")
    assert real_cluster.primary == target.host


@pytest.mark.extended
def test_replica_of_two_units_takes_over_while_it_rewrites_a_complete_aof(
    make_cluster: ClusterFactory,
):
    cluster = make_cluster(2).form()
    node, target = cluster.nodes.values()
    cluster.write(node.host, "before")
    wait_until(lambda: "only in a handover" in target.log("redis"), "the replica has an AOF")
    client = target.client()
    client.config_set("rdb-key-save-delay", 60_000_000)
    client.bgrewriteaof()
    flag = {c.ROUTINE_REWRITE_SETTING: "no"}
    wait_until(lambda: client.config_get(*flag) == flag, "the agent has seen the rewrite")
    assert hand_over(node, target.host) == 0
    assert cluster.named == {target.host} and target.client().info()["aof_rewrite_in_progress"]
