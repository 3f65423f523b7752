# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent's choice of a successor for a lost primary."""

import shutil
import time

import pytest

import constants as c
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    delay_next_load,
    fill,
    is_reachable,
    promotion_request,
    remove_load_delay,
    wait_for_aof,
    wait_for_log,
)
from tests.functional.helpers.real_cluster import Node, wait_until
from workload import agent_reports


def has_data_time(node: Node) -> bool:
    name = "cluster-node-timeout"
    return is_reachable(node) and node.redis.view([name]).settings[name] != "15000"


def is_withdrawal_known(app: str, replica: Node, other: Node) -> bool:
    sentinels = (node.client(c.SENTINEL_PORT) for node in (replica, other))
    seen = (each for sentinel in sentinels for each in sentinel.sentinel_slaves(app))
    priorities = {each["slave-priority"] for each in seen if each["ip"] == replica.host}
    return priorities == {c.NOT_ELIGIBLE}


@pytest.mark.parametrize("restarts", [False, pytest.param(True, marks=pytest.mark.extended)])
def test_current_replica_wins_over_stale_one_that_started_later(
    make_cluster: ClusterFactory, restarts: bool
):
    cluster = make_cluster(3).form()
    old, (stale, current) = cluster.primary_node, cluster.replica_nodes
    for node in cluster.replica_nodes:
        wait_for_aof(node)
    cluster.replicate("early")
    stale.kill("redis")
    current.wait_for_check()
    cluster.write(old.host, "late")
    wait_until(lambda: "late" in cluster.keys(current.host), "the write is replicated")
    assert not has_data_time(current)
    old.kill()
    if restarts:
        current.restart_redis()
    else:
        current.redis.set({"replica-priority": str(c.NOT_ELIGIBLE)})
    stale.start_redis()
    wait_until(lambda: has_data_time(stale) and has_data_time(current), "the times are published")

    request = promotion_request(cluster, old, stale, current)
    assert stale.run(c.AGENT, "prepare-failover", request) == 1
    assert stale.run(c.AGENT, "allow-promotion", request) == 0
    assert "its data is older" in stale.log("run")
    assert stale.redis.view().priority == c.NOT_ELIGIBLE
    if not restarts:
        wait_until(lambda: is_withdrawal_known(cluster.app, stale, current), "its restart is seen")
        # With two eligible replicas, the agent must find the lead in the offsets of a Sentinel.
        stale.redis.set({"replica-priority": str(current.redis.view().priority)})
    wait_until(lambda: stale.run(c.AGENT, "prepare-failover", request) == 0, "a Sentinel is ready")
    cluster.sentinel(agent_reports.ready_sentinel(stale.log("run"))).failover()
    wait_until(lambda: "late" in cluster.keys(stale.host), "the stale replica has synced")
    wait_until(lambda: not any(map(has_data_time, (stale, current))), "the times are withdrawn")


@pytest.mark.extended
@pytest.mark.parametrize("fate", ["runs on", "restarts", "loses its volume"])
def test_replica_without_keys_ranks_last_only_if_it_has_lost_its_data(
    make_cluster: ClusterFactory, fate: str
):
    cluster = make_cluster(3).form()
    old, (stale, drained) = cluster.primary_node, cluster.replica_nodes
    for node in cluster.replica_nodes:
        wait_for_aof(node)
    cluster.replicate("job")
    stale.kill("redis")
    drained.wait_for_check()
    old.client().flushall()
    wait_until(lambda: not cluster.keys(drained.host), "the queue has drained")
    old.kill()
    drained.redis.set({"replica-priority": str(c.NOT_ELIGIBLE)})
    if fate == "loses its volume":
        drained.kill("redis")
        shutil.rmtree(drained.host_path(c.STORAGE_DIR) / "appendonlydir")
        drained.start_redis()
        wait_until(lambda: is_reachable(drained), "Redis has created a file, which is the newest")
    if fate != "runs on":
        drained.restart_redis()
    stale.start_redis()
    wait_until(lambda: has_data_time(stale) and has_data_time(drained), "the times are published")
    assert drained.redis.view().has_synced == (fate == "runs on")

    assert (
        stale.run(c.AGENT, "allow-promotion", promotion_request(cluster, old, stale, drained)) == 0
    )
    eligible = [node for node in (stale, drained) if node.redis.view().priority != c.NOT_ELIGIBLE]
    assert eligible == [stale if fate == "loses its volume" else drained]


@pytest.mark.extended
def test_data_of_a_full_sync_is_as_old_as_its_start_also_after_a_restart(
    make_cluster: ClusterFactory,
):
    cluster = make_cluster(2).form()
    primary, (replica,) = cluster.primary_node, cluster.replica_nodes
    marker = replica.host_path(c.STORAGE_DIR) / "full-sync"
    fill(primary)
    cluster.replicate("last")
    wait_until(lambda: not marker.exists(), "the first sync is over")
    delay_next_load(replica)
    replica.kill("redis")
    replica.clear_logs()
    primary.clear_logs()
    replica.set(largeBytes=1, primaryWait=0.5)
    replica.start_redis()
    wait_for_log(primary, "Background RDB transfer terminated with success")
    primary.freeze("redis")
    wait_until(marker.exists, "the agent has seen the sync")
    loading_at_s = time.time()
    remove_load_delay(replica)
    wait_for_aof(replica)

    replica.restart_redis()
    wait_until(lambda: has_data_time(replica), "the time is published")
    (data_time_ms,) = replica.client().config_get("cluster-node-timeout").values()
    assert int(data_time_ms) / 1000 == pytest.approx(marker.stat().st_mtime, abs=0.002, rel=0)
    assert marker.stat().st_mtime < loading_at_s
    wait_until(lambda: "last" in cluster.keys(replica.host), "the data is loaded")


@pytest.mark.extended
def test_best_replica_is_promoted_although_its_link_broke_long_ago(make_cluster: ClusterFactory):
    cluster = make_cluster(3).form()
    old, (stale, best) = cluster.primary_node, cluster.replica_nodes
    for node in cluster.replica_nodes:
        wait_for_aof(node)
    cluster.replicate("early")
    stale.kill("redis")
    best.wait_for_check()
    cluster.write(old.host, "late")
    wait_until(lambda: "late" in cluster.keys(best.host), "the write is replicated")
    best.client().config_set("masterauth", "wrong")
    best.client().client_kill_filter(_type="master")
    wait_until(
        lambda: best.client().info().get("master_link_down_since_seconds", 0) > 15,
        "the link has been down for well over ten times down-after",
        timeout_s=120,
    )
    old.kill()
    stale.start_redis()
    wait_until(lambda: has_data_time(stale) and has_data_time(best), "the times are published")
    for node in (stale, best):
        node.sentinel.set_option("down-after-milliseconds", "1000")

    request = promotion_request(cluster, old, stale, best)
    wait_until(lambda: stale.run(c.AGENT, "allow-promotion", request) == 0, "one is allowed")
    assert "the age of a broken link is reset" in stale.log("run")
    wait_until(lambda: best.redis.view().is_primary, "Sentinel promotes it", timeout_s=120)
    wait_until(lambda: "late" in cluster.keys(stale.host), "the stale replica has synced")
