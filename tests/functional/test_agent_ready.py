# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The readiness check, and how a stopping pod waits for peers that are not in sync."""

import subprocess
from contextlib import closing
from http.client import HTTPConnection

import pytest

import constants as c
from tests.functional.helpers.pod_agent import (
    handover_lock,
    is_writable_primary,
    stop_redis,
    wait_for_log,
    wait_for_no_replicas,
)
from tests.functional.helpers.real_cluster import (
    CREDENTIALS,
    TIMEOUT_S,
    Node,
    RealCluster,
    wait_until,
)
from workload.redis_node import LoadingError

WAITING_FOR_PEERS = "waiting for the others to have the data"


def is_ready(node: Node) -> bool:
    with closing(HTTPConnection(node.host, c.READINESS_PORT, timeout=TIMEOUT_S)) as connection:
        try:
            connection.request("GET", "/readyz")
        except ConnectionRefusedError:
            return False
        return connection.getresponse().status == 200


def begin_delayed_stop(node: Node) -> subprocess.Popen[bytes]:
    """Send SIGTERM, and return the agent's process once it is waiting for its peers."""
    node.clear_logs()
    node.set(shutdownWait=2 * TIMEOUT_S, primaryShutdownWait=2 * TIMEOUT_S)
    process = node.stop()
    wait_for_log(node, WAITING_FOR_PEERS)
    assert process.poll() is None
    return process


def test_unit_is_ready_once_it_has_data(real_cluster: RealCluster):
    assert all(is_ready(node) for node in real_cluster.nodes.values())


@pytest.mark.extended
def test_down_or_loading_redis_is_not_ready(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    conf_file = node.host_path(c.REDIS_CONF)
    real_cluster.primary_node.client().eval(
        "for n = 1, 50000 do redis.call('SET', 'filler:' .. n, n) end", 0
    )
    wait_until(lambda: "filler:50000" in real_cluster.keys(node.host), "the data is replicated")
    node.kill("redis")
    assert not is_ready(node)
    text = conf_file.read_text()
    # While it loads an AOF, Redis answers only after every 1024 commands.
    conf_file.write_text(
        f"{text}\nkey-load-delay 300\nloading-process-events-interval-bytes 1024\n"
    )
    real_cluster.start(node.host)
    loading_client = node.client()
    wait_until(lambda: loading_client.info("persistence")["loading"] == 1, "Redis is loading")
    assert not is_ready(node)
    with pytest.raises(LoadingError) as loading:
        node.redis.view()
    assert 0 <= loading.value.progress.loaded_percent < 100
    loading_client.config_set("key-load-delay", 0)
    conf_file.write_text(text)
    wait_until(lambda: is_ready(node), "the node is ready")


def test_replica_keeps_its_readiness_when_it_loses_its_primary(real_cluster: RealCluster):
    first, second = real_cluster.replica_nodes
    assert is_ready(first)
    for node in (first, second):
        client = node.client()
        client.config_set("masterauth", "wrong")
        client.client_kill_filter(_type="master")
        wait_until(lambda: not node.redis.view().link_up, "the link is down")  # noqa: B023
    assert is_ready(first)
    # A restarted replica is not ready until its first sync.
    second.kill("redis")
    conf = second.host_path(c.REDIS_CONF)
    text = conf.read_text()
    conf.write_text(text.replace(CREDENTIALS["replication"], "wrong"))
    real_cluster.start(second.host)
    wait_until(lambda: not second.redis.view().is_primary, "the node is a replica")
    assert not is_ready(second)
    conf.write_text(text)
    for node in (first, second):
        node.client().config_set("masterauth", CREDENTIALS["replication"])
    wait_until(lambda: is_ready(first) and is_ready(second), "the replicas are in sync")


def test_stopping_pod_waits_until_others_have_data(real_cluster: RealCluster):
    stopped, restarting = real_cluster.replica_nodes
    restarting.kill("redis")
    process = begin_delayed_stop(stopped)
    assert stopped.redis.view().link_up
    real_cluster.start(restarting.host)
    assert process.wait(timeout=TIMEOUT_S) == 0
    assert is_ready(restarting)


@pytest.mark.extended
@pytest.mark.parametrize("reason", ["accepts writes", "has no persistence"])
def test_stopping_primary_hands_over_to_replica_that_it_waited_for(
    real_cluster: RealCluster, reason: str
):
    """A stopping primary waits for a replica if it accepts writes or has no persistence.

    Any other primary waits only 1 s, which may be too short for a replica to start.
    """
    node = real_cluster.primary_node
    first, last = real_cluster.replica_nodes
    first.kill("redis")
    if reason == "accepts writes":
        last.set(shutdownWait=0)
        assert stop_redis(last) == 0
        wait_for_no_replicas(node)
    else:
        # Pause the agent's checks, or it would set min-replicas-to-write to 0 once both replicas
        # are dead.
        node.apply(persistence="none", checkInterval=0)
        last.kill("redis")
        wait_until(lambda: not is_writable_primary(node), "writes are refused")
    process = begin_delayed_stop(node)
    with pytest.raises(subprocess.TimeoutExpired):
        process.wait(timeout=3)
    assert is_writable_primary(node) == (reason == "accepts writes")
    for host in real_cluster.replicas:
        real_cluster.start(host)
    assert process.wait(timeout=TIMEOUT_S) == 0
    # The other replica may still be repointed, or load a full sync. With relaxed timeouts, only
    # the handover can have caused a promotion.
    wait_until(
        lambda: any(each.redis.view().is_primary for each in (first, last)), "one is promoted"
    )


@pytest.mark.extended
def test_stopping_pod_waits_no_longer_than_its_limit(real_cluster: RealCluster):
    stopped, away = real_cluster.replica_nodes
    stopped.set(shutdownWait=0.5)
    away.kill("redis")
    assert stop_redis(stopped) == 0
    assert "not all other units have the data" in stopped.log("redis")


def test_departing_unit_does_not_wait_for_other_pods(real_cluster: RealCluster):
    leaving, away = real_cluster.replica_nodes
    away.kill("redis")
    leaving.write_files(planned=tuple(host for host in real_cluster.hosts if host != leaving.host))
    assert stop_redis(leaving) == 0
    assert WAITING_FOR_PEERS not in leaving.log("redis")


@pytest.mark.long
def test_waiting_pod_does_not_hold_handover_lock(real_cluster: RealCluster):
    stopped, restarting = real_cluster.replica_nodes
    restarting.kill("redis")
    process = begin_delayed_stop(stopped)
    held = stopped.client()
    wait_until(lambda: held.pubsub_numsub(c.STOPPING_CHANNEL)[0][1] == 1, "the stop is announced")
    with handover_lock(stopped):
        assert stopped.redis.view().handover_locks == 1
    assert stopped.redis.view().handover_locks == 0
    real_cluster.start(restarting.host)
    assert process.wait(timeout=TIMEOUT_S) == 0
