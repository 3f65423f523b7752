# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent and Sentinel at ``maxmemory``, where Redis refuses SUBSCRIBE from 7.2.14 on."""

from collections.abc import Iterator

import pytest
import redis

import constants as c
from core.acl_policy import acl
from core.values.standby import Source, SourceFence
from tests.functional.helpers.pod_agent import (
    hand_over,
    handover_lock,
    stop_redis,
    wait_for_new_primary,
)
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, RealCluster, wait_until
from tests.functional.helpers.source import SOURCE, promote, set_epoch, wait_for_report

HELLO_CHANNEL = "__sentinel__:hello"


def reach_maxmemory(node: Node) -> None:
    node.client().config_set("maxmemory-policy", "noeviction", "maxmemory", 1)


def is_full(node: Node) -> bool:
    try:
        node.client().set("more", 1)
    except redis.OutOfMemoryError:
        return True
    return False


@pytest.fixture
def full(real_cluster: RealCluster) -> Iterator[RealCluster]:
    """Yield a cluster with the list ``jobs``, whose units have all reached ``maxmemory``."""
    before = real_cluster.primary_node.client().config_get("maxmemory", "maxmemory-policy")
    real_cluster.primary_node.client().rpush("jobs", "first", "second")
    real_cluster.replicate("last")
    for node in real_cluster.nodes.values():
        reach_maxmemory(node)
    assert is_full(real_cluster.primary_node)
    yield real_cluster
    for node in real_cluster.nodes.values():
        if node.is_running("redis"):
            node.client().config_set(*(word for pair in before.items() for word in pair))


def assert_serves_pops(node: Node) -> None:
    wait_until(lambda: node.client().lpop("jobs") == "first", "a job can be taken")
    assert is_full(node)


def test_full_primary_hands_over_on_request(full: RealCluster):
    old = full.primary_node
    assert hand_over(old) == 0, old.log("hand-over")
    assert_serves_pops(full.nodes[wait_for_new_primary(full, old.host)])


def test_full_primary_hands_over_when_its_pod_stops(full: RealCluster):
    old = full.primary_node
    assert stop_redis(old) == 0
    assert "was asked to fail over" in old.log("redis")
    assert "may not see that this pod is stopping" not in old.log("redis")
    assert_serves_pops(full.nodes[wait_for_new_primary(full, old.host)])


def test_lock_of_a_plain_subscriber_excludes_a_handover_from_a_full_primary(
    real_cluster: RealCluster,
):
    """The agent of the previous version takes the lock with nothing but SUBSCRIBE."""
    node = real_cluster.primary_node
    with handover_lock(node):
        reach_maxmemory(node)
        code = hand_over(node)
        node.client().config_set("maxmemory", 0)
    assert code != 0
    assert "another handover" in node.log("hand-over")


def pauses(node: Node) -> int:
    return node.client().info("commandstats").get("cmdstat_client|pause", {}).get("calls", 0)


def test_stopping_pod_subscribes_again_and_pauses_only_a_full_redis(real_cluster: RealCluster):
    node, client = real_cluster.primary_node, real_cluster.primary_node.client()

    def subscribers() -> list[str]:
        listed = client.client_list("pubsub")
        return [each["id"] for each in listed if each["name"] == c.STOPPING_CHANNEL]

    # Without a successor, the primary delays its exit.
    real_cluster.make_ineligible(*real_cluster.replicas)
    client.config_resetstat()
    agent = node.stop()
    wait_until(subscribers, "the agent subscribes")
    assert pauses(node) == 0
    (first,) = subscribers()
    reach_maxmemory(node)
    client.client_kill_filter(_id=first)
    wait_until(lambda: subscribers() not in ([], [first]), "the agent subscribes again")
    node.kill("redis")
    agent.wait(TIMEOUT_S)


def test_sentinel_subscribes_to_a_full_primary_which_then_is_not_paused(node: Node):
    client = node.client()
    client.rpush("jobs", "first")
    node.kill("sentinel")
    wait_until(lambda: client.pubsub_numsub(HELLO_CHANNEL)[0][1] == 0, "Sentinel has left")
    reach_maxmemory(node)
    node.start_sentinel(c.AGENT, "run-sentinel")
    wait_until(lambda: client.pubsub_numsub(HELLO_CHANNEL)[0][1] == 1, "Sentinel subscribes")
    wait_until(lambda: node.sentinel.view().reaches_primary, "Sentinel is connected")

    def has_stopped_pausing() -> bool:
        before = pauses(node)
        node.wait_for_check()
        return pauses(node) == before

    wait_until(has_stopped_pausing, "the agent leaves the writes alone")
    assert_serves_pops(node)


def test_standby_fences_a_full_source(node: Node, charm_source: Node):
    secret = Source(SOURCE.address, user=c.STANDBY_USER, password="login")
    rules = ("on", ">login", *acl.STANDBY_RULES.split())
    charm_source.client().execute_command("ACL", "SETUSER", secret.user, *rules)
    set_epoch(node.cluster, 1, secret)
    wait_for_report(node, lambda found: found.in_sync_s)
    charm_source.client().set("last", 1)
    reach_maxmemory(charm_source)
    result = promote(node)
    assert not isinstance(result, str), result
    assert result.fence is SourceFence.SELF_FENCED
    assert "last" in node.cluster.keys(node.host)
    with pytest.raises(redis.ResponseError, match="NOREPLICAS"):
        charm_source.client().delete("last")
