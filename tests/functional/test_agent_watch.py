# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What runs beside a Redis that starts."""

from __future__ import annotations

import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import redis

import constants as c
from tests.functional.helpers.pod_agent import (
    KEYS,
    NOTICE,
    Apart,
    asks_for,
    fill,
    forget_log,
    is_up,
    says,
    slow_to_load,
    soon_loaded,
    start_alone,
)
from tests.functional.helpers.real_cluster import PATIENCE_S, REPLY_S, RealCluster, patiently


def test_a_replica_is_eligible_only_after_it_was_in_sync(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    node = real_cluster.nodes[real_cluster.replicas[0]]
    primary.freeze("redis")
    node.kill("redis")
    node.start_redis()
    patiently(lambda: is_up(node), "it runs")
    # Not in sync with a primary that does not answer.
    view = node.redis.view()
    assert (view.link_up, view.priority) == (False, 0)
    primary.thaw()
    patiently(lambda: node.redis.view().link_up, "it is in sync")
    patiently(lambda: node.redis.view().priority == c.ELIGIBLE, "it is eligible")
    patiently(lambda: NOTICE in node.notices, "the charm is told")


def test_after_a_full_sync_a_replica_is_eligible_only_with_the_data_on_its_volume(
    real_cluster: RealCluster,
):
    primary = real_cluster.primary_node
    node = real_cluster.nodes[real_cluster.replicas[0]]
    primary.client().set("copied", 1)
    # Both the copy and the rewrite after it last for several checks of the pod agent.
    delay_us = 1_500_000 // primary.client().dbsize()
    for each in (primary, node):
        each.client().config_set("rdb-key-save-delay", delay_us)
    try:
        # The pod agent makes it an ineligible replica again, which has another history.
        node.client().replicaof("NO", "ONE")
        patiently(lambda: node.redis.view().priority == c.NOT_ELIGIBLE, "it has stepped down")
        patiently(lambda: node.redis.view().priority == c.ELIGIBLE, "it is eligible")
        assert node.redis.view().is_logged
    finally:
        for each in (primary, node):
            each.client().config_set("rdb-key-save-delay", 0)


def test_primary_does_not_wait_for_replicas_that_are_not_in_sync(real_cluster: RealCluster):
    """As after a failover, when they are ahead of it and need a long full sync."""
    primary = real_cluster.primary_node
    replicas = [real_cluster.nodes[host] for host in real_cluster.replicas]
    assert asks_for(primary) == 1
    for node in replicas:
        with node.client() as client:
            client.config_set("masterauth", "wrong")
            client.client_kill_filter(_type="master")
    patiently(lambda: asks_for(primary) == 0, "it takes writes with the only copy")
    assert {node.redis.view().priority for node in replicas} == {c.NOT_ELIGIBLE}


def test_the_charm_is_told_when_a_primary_serves(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.primary]
    node.kill("redis")
    node.start_redis()
    patiently(lambda: NOTICE in node.notices, "the charm is told")


def test_a_replica_takes_over_from_a_primary_that_takes_long_to_load(real_cluster: RealCluster):
    old = real_cluster.nodes[real_cluster.primary]
    forget_log(old)
    fill(old)
    with old.client() as client:
        client.set("last", "acknowledged")
        patiently(lambda: client.wait(2, 100) == 2, "both replicas have it")
    slow_to_load(old)
    old.kill("redis")
    old.start_redis()
    patiently(
        lambda: real_cluster.named_by_others(old.host).isdisjoint({old.host}), "another is named"
    )
    assert "it takes long to load" in old.log("redis")
    # Long before it has loaded data that it would copy all the same.
    says(old, "another node is primary")
    assert "DB loaded from" not in old.log("redis")
    patiently(lambda: len(real_cluster.named) == 1, "all agree")
    new = real_cluster.nodes[real_cluster.primary]
    assert new.host != old.host
    with new.client() as client:
        assert client.get("last") == "acknowledged"
        assert client.dbsize() > KEYS
    says(old, f"replica, by full sync without loading local data primary={new.host}")
    patiently(lambda: soon_loaded(old) is None, "it copies")
    patiently(lambda: old.redis.view().link_up, "it is in sync")


def test_a_primary_that_loads_soon_stays_the_primary(real_cluster: RealCluster):
    old = real_cluster.primary_node
    forget_log(old)
    old.kill("redis")
    old.start_redis()
    patiently(lambda: NOTICE in old.notices, "the charm is told")
    assert real_cluster.primary == old.host
    assert "it takes long to load" not in old.log("redis")


def test_slowly_loading_primary_keeps_its_role_if_no_replica_can_take_over(
    real_cluster: RealCluster,
):
    old = real_cluster.nodes[real_cluster.primary]
    fill(old)
    slow_to_load(old)
    real_cluster.leave_settings()
    for host in real_cluster.replicas:
        real_cluster.redis(host).set({"replica-priority": str(c.NOT_ELIGIBLE)})
    patiently(lambda: all_ineligible(real_cluster), "the Sentinels know")
    forget_log(old)
    old.kill("redis")
    old.start_redis()
    patiently(lambda: "NOGOODSLAVE" in old.log("redis"), "it has asked")
    soon_loaded(old)
    # What the Sentinels saw of its absence is told as well.
    patiently(lambda: old.redis.view().is_primary and asks_for(old) <= 1, "it serves")
    assert real_cluster.primary == old.host
    assert old.redis.view().is_primary


def all_ineligible(real_cluster: RealCluster) -> bool:
    views = [real_cluster.sentinel(host).view() for host in real_cluster.hosts]
    return all(r.priority == c.NOT_ELIGIBLE for view in views for r in view.replicas)


def test_the_backlog_leaves_room_within_maxmemory(real_cluster: RealCluster):
    clients = [node.client() for node in real_cluster.nodes.values()]

    def backlogs() -> set[int]:
        return {int(each.config_get("repl-backlog-size")["repl-backlog-size"]) for each in clients}

    try:
        for each in clients:
            each.config_set("maxmemory", 16 << 20)
        patiently(lambda: backlogs() == {2 << 20}, "each backlog has an eighth")
        with real_cluster.primary_node.client() as primary:
            assert all(primary.set("page", "x" * 100_000) for _ in range(300))
            primary.delete("page")
    finally:
        for each in clients:
            each.config_set("maxmemory", 0)
    patiently(lambda: min(backlogs()) >= 64 << 20, "each backlog has its size again")


def test_returning_replica_resumes_with_a_partial_sync(real_cluster: RealCluster):
    """Three megabytes later; with the usual backlog of one it would copy all anew."""
    away, primary = (
        real_cluster.nodes[real_cluster.replicas[0]],
        real_cluster.nodes[real_cluster.primary],
    )
    with primary.client() as client:
        before = client.info("stats")
        away.freeze("redis")
        client.client_kill_filter(_type="replica")
        # The other one comes back at once, and until then no write is taken.
        patiently(lambda: bool(client.set("meanwhile", "x")), "another replica is in step")
        for number in range(30):
            client.set(f"meanwhile:{number}", "x" * 100_000)
        away.thaw()
        # What it says of its link may be of the time before.
        with away.client() as replica:
            patiently(lambda: replica.get("meanwhile:29") is not None, "it has all")
        after = client.info("stats")
    assert after["sync_full"] == before["sync_full"]
    assert after["sync_partial_ok"] >= before["sync_partial_ok"] + 2


def test_settings_left_by_an_interrupted_handover_are_reverted(real_cluster: RealCluster):
    primary, replica = (
        real_cluster.nodes[real_cluster.primary],
        real_cluster.nodes[real_cluster.replicas[0]],
    )
    replica.redis.set({"replica-priority": "0"})
    primary.redis.set({"min-replicas-to-write": c.START_GUARD, c.PING_SETTING: "1000000000"})
    patiently(lambda: replica.redis.view().priority == c.ELIGIBLE, "it may be promoted again")
    patiently(lambda: asks_for(primary) == 1, "it takes writes again")
    usual = {c.PING_SETTING: c.PING_S}
    patiently(lambda: primary.redis.view(usual).settings == usual, "it pings its replicas")


def test_departing_unit_is_not_promoted_and_the_guard_follows_the_unit_count(
    real_cluster: RealCluster,
):
    primary, leaver = (
        real_cluster.nodes[real_cluster.primary],
        real_cluster.nodes[real_cluster.replicas[0]],
    )
    stay = tuple(host for host in real_cluster.hosts if host != leaver.host)
    for node in real_cluster.nodes.values():
        node.write_files(planned=stay, leaving=frozenset({leaver.host}))
    patiently(lambda: leaver.redis.view().link_up, "it is in sync")
    patiently(lambda: asks_for(primary) == 0, "two need not wait for each other")
    patiently(lambda: leaver.redis.view().priority == c.NOT_ELIGIBLE, "it is not promoted")


def test_second_primary_follows_the_one_that_the_sentinels_name(real_cluster: RealCluster):
    node = real_cluster.nodes[real_cluster.replicas[0]]
    forget_log(node)
    node.client().replicaof("NO", "ONE")
    says(node, f"this Redis replicates from it primary={real_cluster.primary}")
    patiently(lambda: node.redis.view().primary_host == real_cluster.primary, "it follows")


def test_a_primary_that_was_replaced_while_it_refused_writes_follows_too(
    real_cluster: RealCluster,
):
    """As after a standstill; Sentinel itself would demote it 8 s later."""
    node = real_cluster.primary_node
    second = real_cluster.nodes[real_cluster.replicas[0]]
    forget_log(second)
    with second.client().pipeline() as both:
        both.config_set("min-replicas-to-write", c.FAILOVER_GUARD)
        both.replicaof("NO", "ONE")
        both.execute()
    says(second, f"this Redis replicates from it primary={node.host}")
    patiently(lambda: asks_for(second) == 1, "it would take writes if it were promoted")


@pytest.mark.real_timing
def test_a_primary_that_is_replaced_during_a_script_is_killed(real_cluster: RealCluster):
    """It cannot be demoted, and would acknowledge the script and further writes at its end."""
    old = real_cluster.nodes[real_cluster.primary]
    # The agent waits this long for the crash report, which names the command.
    old.apply(answer=REPLY_S)
    client = old.client(timeout_s=PATIENCE_S)
    client.config_set("busy-reply-threshold", 500)
    with pytest.raises(redis.ConnectionError):
        client.eval("redis.call('set', 'in the script', 1) while true do end", 0)
    says(old, "this Redis is stalled, and is killed")
    assert 'cause="a command" command=eval user=' in old.log("redis")
    assert "while true" not in old.log("redis")
    patiently(lambda: old.redis.view().link_up, "it follows the new primary")
    assert "in the script" not in real_cluster.keys(old.host)


@pytest.mark.long
@pytest.mark.real_timing
def test_a_script_that_ends_just_before_the_kill_is_logged(real_cluster: RealCluster):
    """The agent stops while it waits for a reply, and continues when the script has ended."""
    old = real_cluster.nodes[real_cluster.primary]
    script = "local t = redis.call('time')[1] repeat until redis.call('time')[1] - t > 7"
    forget_log(old)
    agent = old.agent_pid
    with old.client(timeout_s=PATIENCE_S) as client, ThreadPoolExecutor(1) as pool:
        client.config_set("busy-reply-threshold", 60_000)
        running = pool.submit(client.eval, script, 0)
        time.sleep(1.5)
        os.kill(agent, signal.SIGSTOP)
        try:
            running.result()
            # A Redis that is just writing to its disk is killed at once, with that as the cause.
            client.ping()
        finally:
            client.connection_pool.disconnect()
            os.kill(agent, signal.SIGCONT)
    says(old, "command=eval")
    patiently(lambda: old.redis.view().link_up, "it replicates from the new primary")
    print(*(line for line in old.log("redis").splitlines() if "command=eval" in line))


@pytest.mark.real_timing
def test_stalled_primary_acknowledges_no_write_once_it_is_replaced(real_cluster: RealCluster):
    old = real_cluster.nodes[real_cluster.primary]
    client = old.client(timeout_s=PATIENCE_S)
    client.ping()
    old.freeze("redis")
    with pytest.raises(redis.ConnectionError):
        client.set("queued", 1)
    patiently(lambda: old.redis.view().link_up, "it follows the new primary")


def test_a_long_script_on_a_replica_runs_to_its_end(real_cluster: RealCluster):
    client = real_cluster.nodes[real_cluster.replicas[0]].client(timeout_s=PATIENCE_S)
    client.config_set("busy-reply-threshold", 50)
    waits = "local began = redis.call('time')[1] while redis.call('time')[1] - began < 2 do end"
    assert client.eval(f"{waits} return 'done'", 0) == "done"
    client.config_set("busy-reply-threshold", 5000)


def test_a_replaced_primary_that_loads_its_copy_slowly_is_not_restarted(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    fill(primary)
    second = real_cluster.nodes[real_cluster.replicas[0]]
    before = second.pid("redis")
    forget_log(second)
    with second.client().pipeline(transaction=False) as at_once:
        at_once.config_set("key-load-delay", 500)
        at_once.config_set("loading-process-events-interval-bytes", 1024)
        at_once.config_set("min-replicas-to-write", 0)
        at_once.replicaof("NO", "ONE")
        # With a write of its own it has to copy all.
        at_once.set("astray", 1)
        at_once.config_set("min-replicas-to-write", c.FAILOVER_GUARD)
        at_once.execute()
    says(second, "MASTER <-> REPLICA sync: Finished with success")
    soon_loaded(second)
    assert "would take long to load" not in second.log("redis")
    assert second.pid("redis") == before


def test_redis_that_refuses_shutdown_during_its_first_aof_write_stops_afterwards(
    make_cluster: Apart,
):
    node = start_alone(make_cluster(1))
    fill(node)
    with node.client().pipeline(transaction=False) as at_once:
        at_once.config_set("rdb-key-save-delay", 1000)
        at_once.config_set("appendonly", "no")
        at_once.config_set("appendonly", "yes")
        at_once.execute()
    assert node.stop().wait(timeout=PATIENCE_S) == 0
    assert "Writing initial AOF, can't exit" in node.log("redis")
    assert "ready to exit" in node.log("redis")
