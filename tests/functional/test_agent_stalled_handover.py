# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A handover that stalls during its pause loses no write when it goes on."""

from __future__ import annotations

import os
import signal
import time

import pytest
import redis

import constants as c
from decisions.redis_config import pause_ms
from tests.functional.helpers.pod_agent import asks_for, hand_over
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import PATIENCE_S, RealCluster, patiently

FROZEN_S = 62
"""Longer than the handover lock counts."""


def test_abort_after_a_long_pause_leaves_the_write_guard_to_the_agent_beside_redis(
    real_cluster: RealCluster,
):
    """The Sentinels may be failing over by then, since a paused Redis does not answer them."""
    node, target = real_cluster.primary_node, real_cluster.replicas[0]
    long_pause_s = pause_ms(node.state) / 1000

    def refuses_late(command: Command) -> str | None:
        if not command.words.startswith("SENTINEL FAILOVER"):
            return None
        time.sleep(long_pause_s)
        return "-NOGOODSLAVE No suitable replica to promote"

    with proxy_for(node, real_cluster.hosts, refuses_late) as proxy:
        node.set(answer=PATIENCE_S)
        assert hand_over(node, target) == 1
        sent = [each.words for each in proxy.commands if each.host == node.host]
    guards = [
        each for each in sent[: sent.index("CLIENT UNPAUSE")] if "SET min-replicas-to" in each
    ]
    assert guards[-1] == f"CONFIG SET min-replicas-to-write {c.START_GUARD}"
    patiently(lambda: asks_for(node) == 1, "the write guard is as before")
    real_cluster.write(node.host, "taken again")


@pytest.mark.long
def test_pod_that_freezes_after_the_promotion_acknowledges_no_write(real_cluster: RealCluster):
    node, target = real_cluster.primary_node, real_cluster.replicas[0]
    with node.client(timeout_s=PATIENCE_S) as client:
        waiting = client.connection_pool.get_connection()
        process = node.spawn(c.AGENT, "hand-over", node.host, target, log="hand-over")
        patiently(lambda: "a replica is promoted" in node.log("hand-over"), "the promotion")
        groups = [process.pid, *node.agent_groups]
        try:
            for group in groups:
                os.killpg(group, signal.SIGSTOP)
            node.freeze()
            assert "handover: done" not in node.log("hand-over")
            waiting.send_command("SET", "sent while frozen", 1)
            time.sleep(FROZEN_S)
        finally:
            node.thaw()
            for group in groups:
                os.killpg(group, signal.SIGCONT)
        with pytest.raises(redis.RedisError):
            waiting.read_response()
    process.wait(timeout=PATIENCE_S)
    assert real_cluster.primary == target
