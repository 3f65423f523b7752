# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for failover-quorum, including a double fault that promotes a stale replica."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import wire

RECORD = "/var/lib/redis/quorum.json"
KEYS = [f"paid:{number}" for number in range(20)]


def wait_until_in_effect(cluster: Cluster, units: int = 3) -> None:
    def problems() -> list[str]:
        output = cluster.model.run(cluster.leader(), "status").results.get("failover-quorum", "")
        return (
            []
            if output.startswith("in effect") and output.endswith(f"{units} units")
            else [output]
        )

    cluster.until(problems)


def set_enabled(cluster: Cluster, is_on: bool) -> None:
    cluster.model.config(APP, {"failover-quorum": is_on})
    if is_on:
        wait_until_in_effect(cluster)


@contextmanager
def port_blocked(cluster: Cluster, *units: str) -> Iterator[None]:
    """Drop the replies from port 6382 of the units to other pods, like a NetworkPolicy."""

    def change_rule(verb: str) -> None:
        rule = f"ip rule {verb} priority 100 iif lo ipproto tcp sport 6382 blackhole".split()
        for unit in units:
            result = cluster.model.exec(unit, "charm", rule)
            assert result.returncode == 0, result.stderr

    change_rule("add")
    try:
        yield
    finally:
        change_rule("delete")


@dataclass(frozen=True)
class Roles:
    primary: str
    confirming: str
    stale: str


def kill_primary_with_stale_replica(cluster: Cluster) -> Roles:
    """Make Sentinel promote a replica that lacks writes confirmed by ``WAIT``.

    Writes ``KEYS`` to the primary and one replica, then kills the primary's pod and restarts that
    replica's Redis. Sentinel can then promote only the third unit, which lacks the keys.
    """
    roles = Roles(cluster.primary(), *cluster.replicas())
    cluster.ask(roles.primary, "redis", f"DEL {' '.join(KEYS)}", "WAIT 2 0")
    cluster.model.elect(roles.stale)
    # Freeze the pod agent too, or it would make the replica ineligible within seconds.
    cluster.model.freeze(roles.stale, "redis")
    cluster.model.cut(roles.stale, [roles.primary])
    writes = [f"SET {key} 1" for key in KEYS]
    assert cluster.ask(roles.primary, "redis", *writes, "WAIT 1 0")[-1] == "1"
    with cluster.restarting("redis", roles.confirming):
        # Kill both within down-after, or Sentinel promotes the replica that has the keys.
        cluster.model.kill_pod(roles.primary, hold_s=3600)
        assert cluster.model.kill_process(roles.confirming, "redis", wire.SERVER)
    cluster.model.heal(roles.stale)
    cluster.model.thaw(roles.stale, "redis")
    return roles


def count_keys(cluster: Cluster) -> list[int]:
    """Return how many of ``KEYS`` each unit has."""
    exists = f"EXISTS {' '.join(KEYS)}"
    return [int(cluster.ask(unit, "redis", exists)[0]) for unit in cluster.alive()]
