# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent's periodic checks of its local Redis."""

import contextlib
import threading

import pytest

import constants as c
from tests.functional.helpers.pod_agent import (
    KEYS,
    NOTICE,
    ClusterFactory,
    delay_next_load,
    fill,
    handover_lock,
    is_reachable,
    remove_load_delay,
    wait_for_eligibility,
    wait_for_link,
    wait_for_log,
    write_guard,
)
from tests.functional.helpers.proxy import Command, proxy_for
from tests.functional.helpers.real_cluster import (
    TIMEOUT_S,
    Node,
    RealCluster,
    wait_until,
)


def test_replica_is_eligible_only_after_it_was_in_sync(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    node = real_cluster.replica_nodes[0]
    primary.freeze("redis")
    node.restart_redis()
    wait_until(lambda: is_reachable(node), "Redis is running")
    # The replica cannot sync while the primary is frozen.
    view = node.redis.view()
    assert (view.link_up, view.priority) == (False, 0)
    primary.thaw()
    wait_for_link(node)
    wait_for_eligibility(node)
    wait_until(lambda: NOTICE in node.notices, "the charm is notified")


@pytest.mark.extended
def test_replica_is_eligible_only_after_full_sync_is_persisted(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    node = real_cluster.replica_nodes[0]
    primary.client().set("copied", 1)
    # Make both the full sync and the AOF rewrite span several checks of the pod agent.
    delay_us = 1_500_000 // primary.client().dbsize()
    for each in (primary, node):
        each.client().config_set("rdb-key-save-delay", delay_us)
    # This changes the replication ID, so the agent's demotion causes a full sync.
    node.client().replicaof("NO", "ONE")
    wait_until(lambda: node.redis.view().priority == c.NOT_ELIGIBLE, "the node is demoted")
    wait_for_eligibility(node)
    assert node.redis.view().is_aof_complete
    for each in (primary, node):
        each.client().config_set("rdb-key-save-delay", 0)


@pytest.mark.extended
def test_eligible_replica_withdraws_while_it_loads_a_full_sync(make_cluster: ClusterFactory):
    cluster = make_cluster(3).form()
    primary, node = cluster.primary_node, cluster.nodes[cluster.replicas[0]]
    fill(primary)
    assert node.redis.view().priority == c.ELIGIBLE
    with node.client().pipeline() as batch:
        batch.config_set("key-load-delay", 5000, "loading-process-events-interval-bytes", 1024)
        # A new replication ID forces a full sync, and the agent sees no change of the role.
        batch.replicaof("NO", "ONE")
        batch.replicaof(primary.host, c.REDIS_PORT)
        batch.execute()
    wait_until(lambda: node.client().info()["slave_priority"] == c.NOT_ELIGIBLE, "it withdraws")
    assert node.client().info()["loading"]
    remove_load_delay(node)
    wait_for_eligibility(node)


@pytest.mark.extended
def test_primary_does_not_wait_for_replicas_that_are_not_in_sync(real_cluster: RealCluster):
    """This happens when replicas are ahead of a new primary and need a long full sync."""
    primary = real_cluster.primary_node
    replicas = real_cluster.replica_nodes
    assert write_guard(primary) == 1
    for node in replicas:
        with node.client() as client:
            client.config_set("masterauth", "wrong")
            client.client_kill_filter(_type="master")
    wait_until(lambda: write_guard(primary) == 0, "the write guard is lowered")
    assert {node.redis.view().priority for node in replicas} == {c.NOT_ELIGIBLE}


@pytest.mark.extended
def test_replica_replaces_slowly_loading_primary(real_cluster: RealCluster):
    old = real_cluster.primary_node
    fill(old)
    with old.client() as client:
        client.set("last", "acknowledged")
        wait_until(lambda: client.wait(2, 100) == 2, "the data is replicated")
    delay_next_load(old)
    old.restart_redis()
    wait_until(
        lambda: real_cluster.primaries_seen_by_others(old.host).isdisjoint({old.host}),
        "a new primary is reported",
    )
    wait_for_log(old, "it takes long to load")
    # The old primary stops loading, because a full sync will replace its data anyway.
    wait_for_log(old, "another node is primary")
    assert "DB loaded from" not in old.log("redis")
    wait_until(lambda: len(real_cluster.named) == 1, "the Sentinels agree")
    new = real_cluster.primary_node
    assert new.host != old.host
    with new.client() as client:
        assert client.get("last") == "acknowledged"
        assert client.dbsize() > KEYS
    wait_for_log(old, f"replica, by full sync without loading local data primary={new.host}")
    wait_until(lambda: remove_load_delay(old) is None, "the full sync runs")
    wait_for_link(old)


@pytest.mark.extended
def test_quickly_loading_primary_keeps_its_role_and_notifies_charm(real_cluster: RealCluster):
    old = real_cluster.primary_node
    old.restart_redis()
    wait_until(lambda: NOTICE in old.notices, "the charm is notified")
    assert real_cluster.primary == old.host
    assert "it takes long to load" not in old.log("redis")


@pytest.mark.extended
def test_slowly_loading_primary_keeps_its_role_if_no_replica_can_take_over(
    real_cluster: RealCluster,
):
    old = real_cluster.primary_node
    fill(old)
    delay_next_load(old)
    real_cluster.make_ineligible(*real_cluster.replicas)
    old.restart_redis()
    wait_for_log(old, "it takes long to load, and no replica can take over")
    remove_load_delay(old)
    # Wait for the role rather than a notice, because Sentinel events send notices too.
    wait_until(
        lambda: old.redis.view().is_primary and write_guard(old) <= 1, "the primary accepts writes"
    )
    assert real_cluster.primary == old.host
    assert old.redis.view().is_primary


@pytest.mark.extended
def test_backlog_leaves_room_within_maxmemory(real_cluster: RealCluster):
    clients = [node.client() for node in real_cluster.nodes.values()]

    def backlogs() -> set[int]:
        return {int(each.config_get("repl-backlog-size")["repl-backlog-size"]) for each in clients}

    for each in clients:
        each.config_set("maxmemory", 16 << 20)
    wait_until(lambda: backlogs() == {2 << 20}, "each backlog is 1/8 of maxmemory")
    with real_cluster.primary_node.client() as primary:
        assert all(primary.set("page", "x" * 100_000) for _ in range(300))
        primary.delete("page")
    for each in clients:
        each.config_set("maxmemory", 0)
    wait_until(lambda: min(backlogs()) >= 64 << 20, "the backlog size is restored")


@pytest.mark.extended
def test_returning_replica_resumes_with_partial_sync(real_cluster: RealCluster):
    """The replica misses 3 MB, which would overflow the default backlog of 1 MB."""
    away, primary = real_cluster.replica_nodes[0], real_cluster.primary_node
    with primary.client() as client:
        before = client.info("stats")
        away.freeze("redis")
        client.client_kill_filter(_type="replica")
        # Writes are refused until the other replica has reconnected.
        wait_until(lambda: bool(client.set("meanwhile", "x")), "writes are accepted again")
        for number in range(30):
            client.set(f"meanwhile:{number}", "x" * 100_000)
        away.thaw()
        # Check the data, because the replica's link status may predate the freeze.
        with away.client() as replica:
            wait_until(lambda: replica.get("meanwhile:29") is not None, "the replica is in sync")
        after = client.info("stats")
    assert after["sync_full"] == before["sync_full"]
    assert after["sync_partial_ok"] >= before["sync_partial_ok"] + 2


def test_settings_left_by_interrupted_handover_are_reverted(real_cluster: RealCluster):
    primary, replica = real_cluster.primary_node, real_cluster.replica_nodes[0]
    replica.redis.set({"replica-priority": "0"})
    primary.redis.set({"min-replicas-to-write": c.START_GUARD, c.PING_SETTING: "1000000000"})
    wait_for_eligibility(replica)
    wait_until(lambda: write_guard(primary) == 1, "writes are accepted again")
    usual = {c.PING_SETTING: c.PING_S}
    wait_until(lambda: primary.redis.view(usual).settings == usual, "the ping period is restored")


@pytest.mark.extended
def test_fence_is_put_back_if_handover_begins_while_it_is_lowered(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    lower, put_back = (f"CONFIG SET min-replicas-to-write {each}" for each in (1, c.START_GUARD))
    has_begun = threading.Event()
    with contextlib.ExitStack() as handover:

        def begin_handover(command: Command) -> None:
            reads_fence = command.words.startswith("CONFIG GET min-replicas-to-write min-replicas")
            if reads_fence and "replica-priority" not in command.words and not has_begun.is_set():
                handover.enter_context(handover_lock(primary))
                primary.redis.set({c.MAX_LAG_SETTING: "0", "min-replicas-to-write": c.START_GUARD})
                has_begun.set()

        with proxy_for(primary, real_cluster.hosts, begin_handover) as proxy:
            primary.wait_for_check()
            primary.redis.set({"min-replicas-to-write": c.START_GUARD})
            wait_until(lambda: lower in proxy.words(primary.host), "the agent lowers the fence")
            primary.wait_for_check()
            assert has_begun.is_set()
            assert put_back in proxy.words(primary.host)
            assert write_guard(primary) == int(c.START_GUARD)
    wait_until(lambda: write_guard(primary) == 1, "writes are accepted again")


def test_departing_unit_is_not_promoted_and_min_replicas_to_write_follows_unit_count(
    real_cluster: RealCluster,
):
    primary, departing = real_cluster.primary_node, real_cluster.replica_nodes[0]
    stay = tuple(host for host in real_cluster.hosts if host != departing.host)
    for node in real_cluster.nodes.values():
        node.write_files(planned=stay, leaving=frozenset({departing.host}))
    wait_for_link(departing)
    wait_until(lambda: write_guard(primary) == 0, "the write guard is lowered")
    wait_until(lambda: departing.redis.view().priority == c.NOT_ELIGIBLE, "the node is ineligible")


def test_rogue_primary_is_demoted_to_replica_of_elected_primary(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    node.client().replicaof("NO", "ONE")
    wait_for_log(node, f"this Redis replicates from it primary={real_cluster.primary}")
    wait_until(
        lambda: node.redis.view().primary_host == real_cluster.primary, "the node is demoted"
    )


@pytest.mark.extended
def test_promoted_replica_does_not_step_down_at_once_while_one_sentinel_is_silent(
    real_cluster: RealCluster,
):
    """The silent Sentinel may be running the failover that promoted the replica."""
    old, (promoted, silent) = real_cluster.primary, real_cluster.replicas
    node = real_cluster.nodes[promoted]
    real_cluster.kill(silent, "sentinel")
    node.wait_for_check()
    node.client().replicaof("NO", "ONE")
    node.wait_for_check()
    assert "this Redis replicates from it" not in node.log("redis")

    def reported_roles(host: str) -> set[str]:
        with real_cluster.nodes[host].client(c.SENTINEL_PORT) as sentinel:
            return {each["role-reported"] for each in sentinel.sentinel_slaves(real_cluster.app)}

    wait_until(lambda: node.redis.view().primary_host == old, "the promotion is undone")
    wait_until(lambda: reported_roles(old) == reported_roles(promoted) == {"slave"}, "all see it")


@pytest.mark.extended
def test_fenced_stale_primary_is_demoted_by_its_agent(real_cluster: RealCluster):
    """A primary that was frozen during a failover resumes as a second, fenced primary.

    Sentinel would take 8 s to demote it.
    """
    node = real_cluster.primary_node
    second = real_cluster.replica_nodes[0]
    with second.client().pipeline() as both:
        both.config_set("min-replicas-to-write", c.FAILOVER_GUARD)
        both.replicaof("NO", "ONE")
        both.execute()
    wait_for_log(second, f"this Redis replicates from it primary={node.host}")
    wait_until(lambda: write_guard(second) == 1, "the write guard is restored")


@pytest.mark.extended
def test_long_script_on_replica_is_not_killed(real_cluster: RealCluster):
    client = real_cluster.replica_nodes[0].client(timeout_s=TIMEOUT_S)
    client.config_set("busy-reply-threshold", 50)
    waits = "local began = redis.call('time')[1] while redis.call('time')[1] - began < 2 do end"
    assert client.eval(f"{waits} return 'done'", 0) == "done"
    client.config_set("busy-reply-threshold", 5000)


@pytest.mark.extended
def test_demoted_primary_is_not_restarted_during_slow_full_sync(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    fill(primary)
    second = real_cluster.replica_nodes[0]
    before = second.pid("redis")
    with second.client().pipeline(transaction=False) as batch:
        batch.config_set("key-load-delay", 500)
        batch.config_set("loading-process-events-interval-bytes", 1024)
        batch.config_set("min-replicas-to-write", 0)
        batch.replicaof("NO", "ONE")
        # A diverging write forces a full sync.
        batch.set("astray", 1)
        batch.config_set("min-replicas-to-write", c.FAILOVER_GUARD)
        batch.execute()
    wait_for_log(second, "MASTER <-> REPLICA sync: Finished with success")
    remove_load_delay(second)
    assert "would take long to load" not in second.log("redis")
    assert second.pid("redis") == before


@pytest.mark.extended
def test_stop_waits_for_initial_aof_rewrite(node: Node):
    fill(node)
    with node.client().pipeline(transaction=False) as batch:
        batch.config_set("rdb-key-save-delay", 1000)
        batch.config_set("appendonly", "no")
        batch.config_set("appendonly", "yes")
        batch.execute()
    assert node.stop().wait(timeout=TIMEOUT_S) == 0
    assert "Writing initial AOF, can't exit" in node.log("redis")
    assert "ready to exit" in node.log("redis")
