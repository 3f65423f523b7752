# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The primary is down, and no replica is eligible. Sentinel promotes none of them."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from decisions.cluster.failover import REVIVE_AFTER_MS
from lab.waiting import wait_until
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.cluster import FORMING_LIMIT_S

pytestmark = pytest.mark.long

WARNING = "Writes may be lost"


@contextmanager
def lost_primary(folder: Path, units: int, **config: Any) -> Iterator[tuple[Cluster, str, str]]:
    """Yield a cluster, its lost primary, and the leader. Only the former has the key ``late``."""
    with Cluster("lost", folder, config, period_s=None, hook_errors_only=True) as cluster:
        model = cluster.model
        cluster.form(units)
        if units > 2 and not config:
            quorum.wait_until_in_effect(cluster)
        primary, replicas = cluster.primary(), cluster.replicas()
        model.elect(replicas[0])
        cluster.ask(primary, "redis", "SET early 1", f"WAIT {units - 1} 0")
        for unit in reversed(replicas):
            model.kill_pod(unit, graceful=True, hold_s=3600)
            cluster.until(lambda unit=unit: [unit] * answers(cluster, unit))
        cluster.until(
            lambda: [e for e in cluster.ask(primary, "redis", "SET late 1") if e != "OK"]
        )
        model.kill_pod(primary, hold_s=3600)
        for unit in replicas:
            model.return_pod(unit)
        yield cluster, primary, replicas[0]


def answers(cluster: Cluster, unit: str) -> bool:
    view = cluster.views().get(unit)
    return view is not None and view.redis is not None


def until_right(cluster: Cluster, units: int) -> None:
    cluster.until(lambda: cluster.not_active(units) or cluster.problems(units), FORMING_LIMIT_S)


def stored(cluster: Cluster) -> set[tuple[str, ...]]:
    reads = ("EXISTS early", "EXISTS late")
    return {tuple(cluster.ask(unit, "redis", *reads)) for unit in cluster.alive()}


def test_application_waits_for_volume_of_primary(tmp_path: Path):
    with lost_primary(tmp_path, 3) as (cluster, primary, leader):
        cluster.wait_for_status(APP, "waiting", f"{primary} is down, and no replica can take over")

        def is_overdue() -> bool:
            words = cluster.ask(leader, "sentinel", f"SENTINEL MASTER {APP}")
            down_ms = words[words.index("s-down-time") + 1] if "s-down-time" in words else 0
            return int(down_ms) > REVIVE_AFTER_MS + 5000

        wait_until(is_overdue, "a cache would have failed over", FORMING_LIMIT_S, interval_s=2)
        cluster.tick(leader)
        assert cluster.status_mismatch(APP, "waiting", "see force-failover") == []
        cluster.model.return_pod(primary)
        until_right(cluster, 3)
        assert stored(cluster) == {("1", "1")}
        assert WARNING not in cluster.status()["status"]["message"]


def test_force_failover_replaces_primary_that_sentinel_does_not(tmp_path: Path):
    with lost_primary(tmp_path, 3) as (cluster, primary, leader):
        cluster.wait_for_status(APP, "waiting", "see force-failover")
        (other,) = set(cluster.units()) - {primary, leader}
        cluster.until(lambda: [other] * (not answers(cluster, other)))
        preview = cluster.model.run(other, "force-failover")
        assert primary in preview.message and "confirm=true" in preview.message
        results = cluster.run("force-failover", {"unit": other, "confirm": True})
        assert results["chosen"] == other and primary in results["may-be-lost"]
        cluster.until(lambda: [e for e in cluster.ask(other, "redis", "SET new 1") if e != "OK"])
        cluster.model.return_pod(primary)
        until_right(cluster, 3)
        assert (cluster.primary(), stored(cluster)) == (other, {("1", "0")})
        cluster.wait_for_status(APP, "active", WARNING)
        quorum.wait_until_in_effect(cluster)


def test_force_failover_replaces_primary_of_two_units(tmp_path: Path):
    with Cluster("lost-pair", tmp_path, period_s=None, hook_errors_only=True) as cluster:
        cluster.form(2)
        primary, (replica,) = cluster.primary(), cluster.replicas()
        cluster.model.elect(replica)
        cluster.ask(primary, "redis", "SET early 1", "WAIT 1 0")
        cluster.model.kill_pod(primary, hold_s=3600)
        cluster.wait_for_status(APP, "waiting", f"no answer from {primary}; see force-failover")
        assert cluster.run("force-failover", {"confirm": True})["chosen"] == replica
        cluster.until(
            lambda: [e for e in cluster.ask(replica, "redis", "SET late 1") if e != "OK"]
        )
        pod = replica.replace("/", "-")

        def has_role() -> bool:
            return cluster.model.objects("pods")[pod]["metadata"]["labels"]["role"] == "primary"

        wait_until(has_role, "the primary Service routes to the new primary")
        cluster.model.return_pod(primary)
        until_right(cluster, 2)
        assert (cluster.primary(), stored(cluster)) == (replica, {("1", "1")})
        cluster.wait_for_status(APP, "active", WARNING)


def test_last_resort_without_failover_quorum_is_reported(tmp_path: Path):
    with lost_primary(tmp_path, 3, **{"failover-quorum": False}) as (cluster, primary, _):
        cluster.wait_for_status(APP, "active", WARNING, limit_s=FORMING_LIMIT_S)
        cluster.model.return_pod(primary)
        until_right(cluster, 3)
        assert cluster.primary() != primary and stored(cluster) == {("1", "0")}
