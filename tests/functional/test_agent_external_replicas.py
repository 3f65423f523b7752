# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""External Redis servers that replicate from the primary, or that a unit replicates from."""

from collections.abc import Iterator

import pytest
import redis

import constants as c
from tests.functional.helpers.addresses import EXTERNAL_HOST
from tests.functional.helpers.pod_agent import (
    NOTICE,
    no_writes_lost,
    wait_for_eligibility,
    wait_for_link,
    wait_for_log,
)
from tests.functional.helpers.real_cluster import CREDENTIALS, Node, RealCluster, wait_until
from tests.functional.helpers.source import accepts_writes
from trials.redis_server import RedisServer
from workload.redis_node import BACKUP_PORT

pytestmark = pytest.mark.extended


@pytest.fixture
def external() -> Iterator[redis.Redis]:
    """A Redis with the default settings."""
    with RedisServer("--bind-source-addr", EXTERNAL_HOST, host=EXTERNAL_HOST) as server:
        yield server.client


def attach(external: redis.Redis, cluster: RealCluster, priority: int = 100) -> None:
    """Attach the external Redis as a replica, and wait until all Sentinels have discovered it."""
    external.config_set("masterauth", CREDENTIALS["default"], "replica-priority", priority)
    external.replicaof(cluster.primary, c.REDIS_PORT)

    def is_known(host: str) -> bool:
        replicas = cluster.sentinel(host).view().replicas
        return any(each.host == EXTERNAL_HOST and each.link_up for each in replicas)

    wait_until(lambda: all(map(is_known, cluster.hosts)), "the Sentinels discover the replica")


def was_external_promoted(cluster: RealCluster) -> bool:
    logs = "".join(node.log("sentinel") for node in cluster.nodes.values())
    return f"+promoted-slave slave {EXTERNAL_HOST}" in logs


@pytest.mark.real_timing
def test_failover_prefers_units_to_synced_external_replica(
    real_cluster: RealCluster, external: redis.Redis
):
    first = real_cluster.primary_node
    attach(external, real_cluster)
    wait_for_log(first, f"these replicas are not units addresses={EXTERNAL_HOST}:{c.REDIS_PORT}")
    assert first.redis.view().replicas == {EXTERNAL_HOST, *real_cluster.replicas}
    with no_writes_lost(real_cluster):
        target = real_cluster.replicas[0]
        real_cluster.hand_over(first.host, target)
        wait_until(lambda: real_cluster.named == {target}, "a new primary is reported")
        for host in real_cluster.replicas:
            wait_for_eligibility(real_cluster.nodes[host])
        attach(external, real_cluster)
    real_cluster.kill(target)
    others = set(real_cluster.hosts) - {target}
    wait_until(
        lambda: real_cluster.primaries_seen_by_others(target) <= others, "a unit has taken over"
    )
    assert not was_external_promoted(real_cluster)


def test_external_replica_does_not_count_towards_min_replicas_to_write(
    real_cluster: RealCluster, external: redis.Redis
):
    primary = real_cluster.primary_node
    attach(external, real_cluster)
    for host in real_cluster.replicas:
        real_cluster.nodes[host].freeze("redis")
    wait_until(lambda: not accepts_writes(primary.client()), "writes are refused")
    wait_for_log(primary, "external replicas do not count")
    wait_for_log(primary, "units=0 required=1")
    wait_until(
        lambda: external.info()["master_link_status"] == "up", "the external replica is in sync"
    )
    assert not accepts_writes(primary.client())
    real_cluster.thaw(real_cluster.replicas[0])
    wait_until(lambda: accepts_writes(primary.client()), "writes are accepted again")


@pytest.mark.parametrize("can_sync", [True, False], ids=["copied", "refused"])
def test_replicaof_on_primary_is_undone_and_reported(
    real_cluster: RealCluster, external: redis.Redis, can_sync: bool
):
    primary = real_cluster.primary_node
    primary.client().delete("theirs")
    primary.client().set("ours", 1)
    external.set("theirs", 1)
    if can_sync:
        password = CREDENTIALS[c.REPLICATION_USER]
        external.execute_command("ACL SETUSER", c.REPLICATION_USER, "on", f">{password}", "+@all")
    real_cluster.pause_agent_checks()
    primary.client().replicaof(EXTERNAL_HOST, c.REDIS_PORT)
    if can_sync:
        wait_until(lambda: primary.redis.view().link_up, "the external data is synced")
    primary.write_files()
    wait_for_log(
        primary,
        f"REPLICAOF was run on the primary, and is undone address={EXTERNAL_HOST}:{c.REDIS_PORT}",
    )
    wait_until(
        lambda: accepts_writes(primary.client()) and NOTICE in primary.notices,
        "writes are accepted again",
    )
    report = primary.redis_status.undone_replicaof
    assert report
    assert (report.address, report.copied) == (f"{EXTERNAL_HOST}:{c.REDIS_PORT}", can_sync)
    assert real_cluster.keys(primary.host) & {"ours", "theirs"} == {
        "theirs" if can_sync else "ours"
    }


def test_replicaof_to_restore_port_is_not_mistaken_for_restore(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    primary.client().replicaof(EXTERNAL_HOST, BACKUP_PORT)
    wait_for_log(primary, f"and is undone address={EXTERNAL_HOST}:{BACKUP_PORT}")
    wait_until(lambda: accepts_writes(primary.client()), "writes are accepted again")


def test_replica_pointed_at_external_server_returns_to_primary(
    real_cluster: RealCluster, external: redis.Redis
):
    node = real_cluster.replica_nodes[0]
    node.client().replicaof(EXTERNAL_HOST, c.REDIS_PORT)
    primary = real_cluster.primary
    wait_for_log(
        node, f"from the primary again followed={EXTERNAL_HOST}:{c.REDIS_PORT} primary={primary}"
    )
    wait_for_link(node)


@pytest.mark.real_timing
def test_promotion_of_external_replica_is_undone(node: Node, external: redis.Redis):
    """With one unit, Sentinel has no other replica to choose."""
    node.client().set("kept", 1)
    attach(external, node.cluster)
    node.freeze("redis")
    wait_until(lambda: node.cluster.named == {EXTERNAL_HOST}, "the external replica is promoted")
    node.thaw()
    wait_for_log(node, f"the Sentinels have promoted {EXTERNAL_HOST}")
    wait_until(
        lambda: node.cluster.named == {node.host} and accepts_writes(node.client()),
        "the unit is primary again",
    )
    assert node.client().get("kept") == "1"
