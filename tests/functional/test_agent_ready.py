# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Whether a pod has the data: its check, and a pod that is stopped while others lack them."""

from __future__ import annotations

import subprocess

import pytest

import constants as c
from tests.functional.helpers.pod_agent import claim, end, forget_log, serves, until_alone
from tests.functional.helpers.real_cluster import (
    CREDENTIALS,
    PATIENCE_S,
    Node,
    RealCluster,
    patiently,
)

STAYS = "waiting for the others to have the data"


def is_ready(node: Node) -> bool:
    return node.run(c.AGENT, "is-ready") == 0


def stop_and_stay(node: Node) -> subprocess.Popen[bytes]:
    """Tell the service to end; return its process once it says that it stays."""
    forget_log(node)
    node.set(stay=2 * PATIENCE_S, stayAsPrimary=2 * PATIENCE_S)
    process = node.stop()
    patiently(lambda: STAYS in node.log("redis"), "it stays")
    assert process.poll() is None
    return process


def test_unit_is_ready_once_it_has_the_data(real_cluster: RealCluster):
    assert all(is_ready(node) for node in real_cluster.nodes.values())


def test_a_redis_that_is_down_or_loads_is_not_ready(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.replicas[0]]
    filled = node.inside(c.REDIS_CONF)
    real_cluster.nodes[real_cluster.primary].client().eval(
        "for n = 1, 2000 do redis.call('SET', 'filler:' .. n, n) end", 0
    )
    patiently(lambda: "filler:2000" in real_cluster.keys(node.host), "it is replicated")
    node.kill("redis")
    assert not is_ready(node)
    text = filled.read_text()
    filled.write_text(f"{text}\nkey-load-delay 5000\nloading-process-events-interval-bytes 1024\n")
    try:
        real_cluster.start(node.host)
        loads = node.client()
        patiently(lambda: loads.info("persistence")["loading"] == 1, "it loads")
        assert not is_ready(node)
        loads.config_set("key-load-delay", 0)
    finally:
        filled.write_text(text)
    patiently(lambda: is_ready(node), "it has the data")


def test_replica_keeps_its_readiness_when_it_loses_its_primary(real_cluster: RealCluster):
    first, second = (real_cluster.nodes[host] for host in real_cluster.replicas)
    assert is_ready(first)
    for node in (first, second):
        client = node.client()
        client.config_set("masterauth", "wrong")
        client.client_kill_filter(_type="master")
        patiently(lambda: not node.redis.view().link_up, "its link is down")  # noqa: B023
    try:
        assert is_ready(first)
        # The other has a new Redis since, which has not been in sync.
        second.kill("redis")
        conf = second.inside(c.REDIS_CONF)
        text = conf.read_text()
        conf.write_text(text.replace(CREDENTIALS["replication"], "wrong"))
        try:
            real_cluster.start(second.host)
            patiently(lambda: not second.redis.view().is_primary, "it is a replica")
            assert not is_ready(second)
        finally:
            conf.write_text(text)
    finally:
        for node in (first, second):
            node.client().config_set("masterauth", CREDENTIALS["replication"])
    patiently(lambda: is_ready(first) and is_ready(second), "both are in sync")


def test_stopping_pod_waits_until_the_others_have_the_data(real_cluster: RealCluster):
    stopped, coming = (real_cluster.nodes[host] for host in real_cluster.replicas)
    coming.kill("redis")
    process = stop_and_stay(stopped)
    assert stopped.redis.view().link_up
    real_cluster.start(coming.host)
    assert process.wait(timeout=PATIENCE_S) == 0
    assert is_ready(coming)


@pytest.mark.parametrize("reason", ["accepts writes", "has no persistence"])
def test_stopping_primary_hands_over_to_the_replica_that_it_waited_for(
    real_cluster: RealCluster, reason: str
):
    """Any other primary gives up after a second, which a replica may need to start."""
    node = real_cluster.primary_node
    first, last = (real_cluster.nodes[host] for host in real_cluster.replicas)
    first.kill("redis")
    if reason == "accepts writes":
        last.set(stay=0)
        assert end(last) == 0
        until_alone(node)
    else:
        # Its agent would lower the write guard for two dead replicas.
        node.apply(persistence="none", tend=0)
        last.kill("redis")
        patiently(lambda: not serves(node), "it refuses writes")
    process = stop_and_stay(node)
    with pytest.raises(subprocess.TimeoutExpired):
        process.wait(timeout=3)
    assert serves(node) == (reason == "accepts writes")
    for host in real_cluster.replicas:
        real_cluster.start(host)
    assert process.wait(timeout=PATIENCE_S) == 0
    assert any(
        real_cluster.redis(host).view().is_primary
        for host in real_cluster.hosts
        if host != node.host
    )


def test_stopping_pod_waits_no_longer_than_its_limit(real_cluster: RealCluster):
    stopped, away = (real_cluster.nodes[host] for host in real_cluster.replicas)
    stopped.set(stay=0.5)
    away.kill("redis")
    assert end(stopped) == 0
    assert "not all other units have the data" in stopped.log("redis")


def test_departing_unit_does_not_wait_for_other_pods(real_cluster: RealCluster):
    leaving, away = (real_cluster.nodes[host] for host in real_cluster.replicas)
    away.kill("redis")
    leaving.write_files(planned=tuple(host for host in real_cluster.hosts if host != leaving.host))
    forget_log(leaving)
    assert end(leaving) == 0
    assert STAYS not in leaving.log("redis")


@pytest.mark.long
def test_waiting_pod_does_not_hold_the_handover_lock(real_cluster: RealCluster):
    stopped, coming = (real_cluster.nodes[host] for host in real_cluster.replicas)
    coming.kill("redis")
    process = stop_and_stay(stopped)
    held = stopped.client()
    patiently(lambda: held.pubsub_numsub(c.STAY_CHANNEL)[0][1] == 1, "it is held")
    with claim(stopped):
        assert stopped.redis.view().handover_claims == 1
    assert stopped.redis.view().handover_claims == 0
    real_cluster.start(coming.host)
    assert process.wait(timeout=PATIENCE_S) == 0
