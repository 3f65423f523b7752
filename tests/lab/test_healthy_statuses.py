# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Every status of routine operations is true and whole, with a name of 20 characters.

``observability`` has the same test for the alerts.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

import pytest

from constants import STATUS_WIDTH
from tests.lab.helpers.lab_cluster import RELAXED, ROLL_LIMIT_S, Cluster

pytestmark = pytest.mark.long

NAME = "sessions-of-the-shop"
UNIT = rf"({NAME}/|unit )\d"
POD_STARTS = (
    "",
    r"installing charm software|agent initiali[sz]ing|installing agent|waiting for container",
    r"Waiting for Juju to set up the peer relation",
    r"Waiting for Kubernetes to start container .*",
    r"Waiting for Redis\.\.\.",
    r"Redis is loading its data",
    rf"Waiting for the replica to sync with {UNIT}",
)
DEPLOYMENT = (
    *POD_STARTS,
    r"Waiting for the leader to choose a primary|Waiting for the first primary to start",
    r"Starting: (\d of 3 units are ready|waiting for all units to be ready)",
)
SCALE_UP = (*POD_STARTS, r"Adding units: (\d of 5 units are ready|waiting for all units .*)")
SCALE_DOWN = (
    "",
    r"Removing unit(: .*)?",
    r"Sentinel of .* has stale entries for .*",
    r"Sentinel of .* has quorum 3, expected 2",
    # Each Sentinel is then reset, and knows no other unit for a moment.
    r"Sentinel of .* has not discovered .*",
    r"Waiting for majority: Sentinel of .* has discovered 1 of 3, 2 are needed",
)


def rollout(change: str) -> tuple[str, ...]:
    """Return the parts of statuses while one pod at a time is replaced."""
    return (
        *POD_STARTS,
        r"The pod is stopping",
        rf"{change}, \d of 3 pods: .*",
        rf"Failover in progress: another unit is taking over from {UNIT}",
        r"Degraded(, cannot survive another failure)?",
        rf"Degraded: ({UNIT} cannot take over yet|waiting for {UNIT} to sync)",
        rf"Degraded: waiting for Redis to start on {UNIT}",
        r"Not refreshed yet\. To roll back: juju refresh .*|To roll back.*|Rollback: see .*",
    )


class History:
    """The statuses of an application and its units, by operation."""

    def __init__(self, cluster: Cluster):
        self._cluster = cluster
        self._seen = dict.fromkeys((NAME, *(f"{NAME}/{number}" for number in range(5))), 0)
        self.unexpected: list[str] = []

    def check(self, name: str, operation: Callable[[], object], expected: tuple[str, ...]) -> None:
        operation()
        self._cluster.settle()
        self._cluster.model.wait_idle(hold_s=1.0)
        for whose, count in self._seen.items():
            log = self._cluster.model.status_log(whose)
            self._seen[whose] = len(log)
            for each in log[count:]:
                line = f"{name}: {whose} {each['current']}: {each['message']}"
                print(line)
                parts = re.sub(r" \(\+\d more\)$", "", each["message"]).split("; ")
                is_known = all(any(re.fullmatch(e, part) for e in expected) for part in parts)
                is_whole = len(each["message"]) <= STATUS_WIDTH
                if not (is_known and is_whole) or each["current"] in ("blocked", "error"):
                    self.unexpected.append(line)


def test_routine_operations_show_only_true_and_whole_statuses(tmp_path: Path):
    with Cluster("statuses", tmp_path, RELAXED, period_s=0.2, nodes=5, lease_s=10) as cluster:
        cluster.app = NAME
        model, history = cluster.model, History(cluster)

        def deploy() -> None:
            cluster.deploy(3, cluster.config, {})
            model.trust(NAME)
            cluster.until_formed(3)

        def replacing_pods(start: Callable[[], object]) -> None:
            with cluster.restarting("redis", *cluster.units()):
                start()
            cluster.until(cluster.rolling, ROLL_LIMIT_S)

        def resize() -> None:
            replacing_pods(lambda: model.config(NAME, {"memory": "1G"}))

        def refresh() -> None:
            replacing_pods(lambda: model.refresh(NAME, cluster.charm))

        history.check("deployment", deploy, DEPLOYMENT)
        history.check("scale-up", lambda: model.add_unit(NAME, 2), SCALE_UP)
        history.check("scale-down", lambda: model.remove_unit(NAME, 2), SCALE_DOWN)
        history.check("resize", resize, rollout("Applying memory"))
        history.check("refresh", refresh, rollout("Refresh"))
        assert history.unexpected == []
