# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Whether a pod has the data: its check, and a pod that is stopped while others lack them."""

from __future__ import annotations

import subprocess

import pytest

import constants as c
from tests.functional.agent import claim, forget_log
from tests.functional.real import CREDENTIALS, PATIENCE_S, Node, RealCluster, patiently
from tests.functional.test_agent_handover import end

STAYS = "waiting for the others to have the data"


def is_ready(node: Node) -> bool:
    return node.run(c.AGENT, "is-ready") == 0


def stop_and_stay(node: Node) -> subprocess.Popen[bytes]:
    """Tell the service to end; return its process once it says that it stays."""
    forget_log(node)
    process = node.stop()
    patiently(lambda: STAYS in node.log("redis"), "it stays")
    assert process.poll() is None
    return process


def test_who_has_the_data_is_ready(real: RealCluster):
    assert all(is_ready(node) for node in real.nodes.values())


def test_a_redis_that_is_down_or_loads_is_not_ready(real: RealCluster):
    node = real.nodes[real.replicas[0]]
    filled = node.inside(c.REDIS_CONF)
    real.nodes[real.primary].client().eval(
        "for n = 1, 2000 do redis.call('SET', 'filler:' .. n, n) end", 0
    )
    real.settle()
    node.kill("redis")
    assert not is_ready(node)
    text = filled.read_text()
    filled.write_text(f"{text}\nkey-load-delay 5000\nloading-process-events-interval-bytes 1024\n")
    try:
        real.start(node.host)
        loads = node.client()
        patiently(lambda: loads.info("persistence")["loading"] == 1, "it loads")
        assert not is_ready(node)
        loads.config_set("key-load-delay", 0)
    finally:
        filled.write_text(text)
    patiently(lambda: is_ready(node), "it has the data")


def test_a_replica_that_has_lost_its_primary_is_as_ready_as_before(real: RealCluster):
    first, second = (real.nodes[host] for host in real.replicas)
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
            real.start(second.host)
            patiently(lambda: not second.redis.view().is_primary, "it is a replica")
            assert not is_ready(second)
        finally:
            conf.write_text(text)
    finally:
        for node in (first, second):
            node.client().config_set("masterauth", CREDENTIALS["replication"])
    patiently(lambda: is_ready(first) and is_ready(second), "both are in sync")


def test_a_pod_that_is_stopped_stays_until_the_others_have_the_data(real: RealCluster):
    stopped, coming = (real.nodes[host] for host in real.replicas)
    coming.kill("redis")
    process = stop_and_stay(stopped)
    assert stopped.redis.view().link_up
    real.start(coming.host)
    assert process.wait(timeout=PATIENCE_S) == 0
    assert is_ready(coming)


def test_a_primary_that_is_stopped_moves_to_the_one_that_it_has_waited_for(real: RealCluster):
    node = real.nodes[real.primary]
    for host in real.replicas:
        real.kill(host, "redis")
    process = stop_and_stay(node)
    for host in real.replicas:
        real.start(host)
    assert process.wait(timeout=PATIENCE_S) == 0
    assert any(real.redis(host).view().is_primary for host in real.hosts if host != node.host)


def test_a_pod_stays_no_longer_than_it_may(real: RealCluster):
    stopped, away = (real.nodes[host] for host in real.replicas)
    stopped.set(stay=0.5)
    away.kill("redis")
    assert end(stopped) == 0
    assert "not all others have the data" in stopped.log("redis")


def test_a_unit_that_leaves_waits_for_nobody(real: RealCluster):
    leaving, away = (real.nodes[host] for host in real.replicas)
    away.kill("redis")
    leaving.write_files(planned=tuple(host for host in real.hosts if host != leaving.host))
    forget_log(leaving)
    assert end(leaving) == 0
    assert STAYS not in leaving.log("redis")


@pytest.mark.long
def test_that_a_pod_stays_is_no_claim_on_a_handover(real: RealCluster):
    stopped, coming = (real.nodes[host] for host in real.replicas)
    coming.kill("redis")
    process = stop_and_stay(stopped)
    held = stopped.client()
    patiently(lambda: held.pubsub_numsub(c.STAY_CHANNEL)[0][1] == 1, "it is held")
    with claim(stopped):
        assert stopped.redis.view().handover_claims == 1
    assert stopped.redis.view().handover_claims == 0
    real.start(coming.host)
    assert process.wait(timeout=PATIENCE_S) == 0
