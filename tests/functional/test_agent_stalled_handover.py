# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""No write is lost if a handover stalls or is abandoned while clients are paused."""

import contextlib
import os
import signal
import threading
import time

import pytest
import redis

import constants as c
from decisions.settings.redis_config import pause_ms
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    hand_over,
    handover_lock,
    wait_for_eligibility,
    write_guard,
)
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import TIMEOUT_S, RealCluster, wait_until

pytestmark = pytest.mark.extended

FROZEN_S = 62
"""How long the pod stays frozen; longer than the lifetime of the handover lock."""


def test_abort_after_long_pause_leaves_unfencing_to_local_agent(real_cluster: RealCluster):
    """A paused Redis may not answer the Sentinels, so a failover may have started."""
    node, target = real_cluster.primary_node, real_cluster.replicas[0]
    long_pause_s = pause_ms(node.state) / 1000

    def refuse_late(command: Command) -> str | None:
        if not command.words.startswith("SENTINEL FAILOVER"):
            return None
        time.sleep(long_pause_s)
        return "-NOGOODSLAVE No suitable replica to promote"

    with proxy_for(node, real_cluster.hosts, refuse_late) as proxy:
        node.set(replyTimeout=TIMEOUT_S)
        assert hand_over(node, target) == 1
        sent = [each.words for each in proxy.commands if each.host == node.host]
    guards = [
        each for each in sent[: sent.index("CLIENT UNPAUSE")] if "SET min-replicas-to" in each
    ]
    assert guards[-1] == f"CONFIG SET min-replicas-to-write {c.START_GUARD}"
    wait_until(lambda: write_guard(node) == 1, "the write guard is restored")
    real_cluster.write(node.host, "taken again")


def test_abort_after_long_pause_unfences_primary_if_its_only_peer_is_lost(
    make_cluster: ClusterFactory,
):
    """The aborted handover must reset min-replicas-to-write itself.

    The primary's pod agent normally does that, but only with a Sentinel majority, which is lost
    when one of two units is down.
    """
    cluster = make_cluster(2).form()
    node, target = cluster.nodes.values()
    wait_until(lambda: write_guard(node) == 0, "two units have no write guard")

    def kill_target(command: Command) -> None:
        if command.words.startswith("CLIENT PAUSE"):
            target.kill()

    with proxy_for(node, cluster.hosts, kill_target):
        node.set(catchUpTimeout=pause_ms(node.state) / 1000)
        assert hand_over(node) == 1
    assert "did not catch up" in node.log("hand-over")
    cluster.write_unpaused(node.host, "taken again")


@pytest.mark.real_timing
def test_abort_acknowledges_no_write_if_sentinels_of_two_units_have_failed_over(
    make_cluster: ClusterFactory,
):
    """The primary stalls during the pause, and resumes before its agent kills it."""
    cluster = make_cluster(2).form()
    node, target = cluster.nodes.values()
    wait_until(lambda: write_guard(node) == 0, "two units have no write guard")
    waiting = node.client(timeout_s=TIMEOUT_S).connection_pool.get_connection()
    has_stalled = threading.Event()

    def stall_primary(command: Command) -> None:
        if command.words.endswith(f"to-write {c.START_GUARD}") and not has_stalled.is_set():
            has_stalled.set()
            waiting.send_command("SET", "sent in the pause", 1)
            node.freeze("redis")
            # By themselves, they replace no stalled primary of two units.
            wait_until(lambda: target.sentinel.failover() is None, "a Sentinel accepts a failover")
            wait_until(lambda: cluster.named == {target.host}, "the Sentinels fail over")
            node.thaw()

    with proxy_for(node, cluster.hosts, stall_primary):
        node.apply(replyTimeout=TIMEOUT_S)
        assert hand_over(node) == 1
    with pytest.raises(redis.RedisError, match="NOREPLICAS|closed"):
        waiting.read_response()
    wait_until(lambda: node.redis.view().link_up, "the node is demoted")
    cluster.write(target.host, "taken again")


def test_old_primary_stays_ineligible_if_it_is_demoted_during_check_by_its_agent(
    real_cluster: RealCluster,
):
    """The demotion races with the pod agent's periodic check.

    The check reads the role before the demotion and the handover lock after it. It therefore sees
    a primary with no handover running, but must still leave replica-priority at 0.
    """
    node, target = real_cluster.primary_node, real_cluster.replica_nodes[0]
    is_checking, is_demoted = threading.Event(), threading.Event()

    def delay_check(command: Command) -> None:
        if command.words.startswith("SENTINEL SENTINELS"):
            is_checking.set()
            is_demoted.wait(TIMEOUT_S)

    # Keep the old primary from syncing with the new one.
    node.client().config_set("masterauth", "wrong")
    target.set(syncTimeout=0)
    with proxy_for(node, real_cluster.hosts, delay_check) as proxy:
        node.set(replyTimeout=TIMEOUT_S)
        assert is_checking.wait(TIMEOUT_S)
        process = target.spawn(c.AGENT, "hand-over", node.host, target.host, log="hand-over")
        code = process.wait(timeout=TIMEOUT_S)
        is_demoted.set()
        node.wait_for_check()
    assert code == 0
    assert f"CONFIG SET replica-priority {c.ELIGIBLE}" not in proxy.words(node.host)


def test_no_replica_becomes_eligible_once_next_handover_has_begun(real_cluster: RealCluster):
    """A second handover can overlap the first if the new primary's pod stops right away."""
    node, target = real_cluster.primary_node, real_cluster.replica_nodes[0]
    with contextlib.ExitStack() as next_handover:

        def begin_next_handover(command: Command) -> None:
            if command.words == "MULTI" and command.host == node.host:
                next_handover.enter_context(handover_lock(target))

        with proxy_for(node, real_cluster.hosts, begin_next_handover):
            node.set(syncTimeout=1)
            assert hand_over(node, target.host) == 0
        assert node.redis.view().priority == c.NOT_ELIGIBLE
    wait_for_eligibility(node)


def test_old_primary_is_ineligible_and_other_replica_eligible_before_demotion(
    real_cluster: RealCluster,
):
    """The old primary lacks the latest writes, so it must not be promoted if the new one dies."""
    node, (target, other) = real_cluster.primary_node, real_cluster.replicas
    priorities: list[str] = []

    def priority(host: str) -> str:
        return real_cluster.nodes[host].client().config_get("replica-priority")["replica-priority"]

    def delay_demotion(command: Command) -> None:
        if command.words == "MULTI" and command.host == node.host:
            with contextlib.suppress(AssertionError):
                wait_until(lambda: priority(other) == "1", "the replica is eligible", timeout_s=5)
            priorities.extend([priority(node.host), priority(other)])

    real_cluster.pause_agent_checks()
    with proxy_for(node, real_cluster.hosts, delay_demotion):
        node.set(replyTimeout=TIMEOUT_S)
        assert hand_over(node, target) == 0
    assert priorities == ["0", "1"]
    assert priority(node.host) == priority(other) == "1"


@pytest.mark.long
def test_handover_that_freezes_in_the_pause_does_not_replace_a_primary_that_has_resumed(
    real_cluster: RealCluster,
):
    node, target = real_cluster.primary_node, real_cluster.replica_nodes[0]
    is_frozen = threading.Event()

    def freeze_in_last_check(command: Command) -> None:
        is_check = command.words.endswith(c.STOPPING_CHANNEL) and not is_frozen.is_set()
        if is_check and any(each.startswith("CLIENT PAUSE") for each in proxy.words(target.host)):
            os.killpg(process.pid, signal.SIGSTOP)
            is_frozen.set()

    with proxy_for(node, real_cluster.hosts, freeze_in_last_check) as proxy:
        process = node.spawn(c.AGENT, "hand-over", node.host, target.host, log="hand-over")
        try:
            assert is_frozen.wait(TIMEOUT_S)
            wait_until(lambda: write_guard(node) == 1, "the primary's agent lowers the fence")
            real_cluster.write(node.host, "taken again")
        finally:
            os.killpg(process.pid, signal.SIGCONT)
        assert process.wait(timeout=TIMEOUT_S) == 1
    assert not [each for each in proxy.commands if each.words.startswith("SENTINEL FAILOVER")]
    assert "its pause has been ended" in node.log("hand-over")
    assert real_cluster.primary == node.host


@pytest.mark.long
def test_pod_that_freezes_after_promotion_acknowledges_no_write(real_cluster: RealCluster):
    node, target = real_cluster.primary_node, real_cluster.replicas[0]
    with node.client(timeout_s=TIMEOUT_S) as client:
        waiting = client.connection_pool.get_connection()
        process = node.spawn(c.AGENT, "hand-over", node.host, target, log="hand-over")
        wait_until(
            lambda: "a replica is promoted" in node.log("hand-over"), "a replica is promoted"
        )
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
    process.wait(timeout=TIMEOUT_S)
    assert real_cluster.primary == target
