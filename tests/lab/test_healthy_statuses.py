# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Every status of routine operations is true and whole, with a name of 20 characters.

``observability`` has the same test for the alerts.
"""

import re
from collections.abc import Callable
from itertools import dropwhile
from pathlib import Path

import pytest

from constants import STATUS_WIDTH
from tests.lab.helpers.lab_cluster import RELAXED, ROLL_LIMIT_S, Cluster

pytestmark = pytest.mark.long

NAME = "sessions-of-the-shop"
UNIT = rf"({NAME}/|unit )\d"
README_OPTIONS = {"memory": "1G", "cpu": "500m"}
POD_STARTS = (
    "",
    r"installing charm software|agent initiali[sz]ing|installing agent|waiting for container",
    r"Waiting for Juju to set up the peer relation",
    r"Waiting for Kubernetes to start container .*",
    r"Waiting for Redis\.\.\.",
    r"Redis is loading its data",
    rf"Waiting for the replica to sync with {UNIT}",
)
READY = r"(\d of \d units are ready|waiting for all units to be ready)"
POD_RESTARTS = (*POD_STARTS, r"The pod is stopping", r"The pod of the leader .* is restarting: .*")
DEPLOYMENT = (
    *POD_RESTARTS,
    r"Waiting for the leader to choose a primary|Waiting for the first primary to start",
    rf"(Starting|Restarting units): {READY}|Starting: each pod is replaced once.*",
    r"Applying (memory|cpu), \d of 3 pods: .*",
)
SCALE_UP = (*POD_STARTS, rf"Adding units: {READY}")
SCALE_DOWN = ("", r"Removing unit(: .*)?", rf"Removing {UNIT}, {UNIT}")
REFRESH = (
    *POD_RESTARTS,
    rf"Refresh, \d of 3 pods: .*|Restarting units: {READY}",
    r"Not refreshed yet\. To roll back: juju refresh .*",
)


class History:
    """The statuses of an application and its units, by operation."""

    def __init__(self, cluster: Cluster):
        self._cluster = cluster
        self._seen = dict.fromkeys((NAME, *(f"{NAME}/{number}" for number in range(5))), 0)
        self.unexpected: list[str] = []

    def check(
        self, name: str, operation: Callable[[], object], expected: tuple[str, ...], *serving: int
    ) -> None:
        """Run an operation, during which the units with the numbers ``serving`` stay active."""
        operation()
        self._cluster.settle()
        self._cluster.model.wait_idle(hold_s=1.0)
        for whose, count in self._seen.items():
            log = self._cluster.model.status_log(whose)
            self._seen[whose] = len(log)
            states = [each["current"] for each in log[count:]]
            for each in log[count:]:
                line = f"{name}: {whose} {each['current']}: {each['message']}"
                print(line)
                parts = re.sub(r" \(\+\d more\)$", "", each["message"]).split("; ")
                is_known = all(any(re.fullmatch(e, part) for e in expected) for part in parts)
                is_whole = len(each["message"]) <= STATUS_WIDTH
                if not (is_known and is_whole) or each["current"] in ("blocked", "error"):
                    self.unexpected.append(line)
            if whose in [f"{NAME}/{number}" for number in serving] and set(states) - {"active"}:
                self.unexpected.append(f"{name}: {whose} serves, but was {states}")
            if whose == NAME and "active" in list(dropwhile("active".__eq__, states))[:-1]:
                self.unexpected.append(f"{name}: the application was active too early: {states}")


def test_planned_changes_show_only_their_progress_and_faults_still_show(tmp_path: Path):
    config = RELAXED | README_OPTIONS
    with Cluster("statuses", tmp_path, config, period_s=0.2, nodes=5, lease_s=10) as cluster:
        cluster.app = NAME
        model, history = cluster.model, History(cluster)

        def deploy() -> None:
            cluster.deploy(3, cluster.config, {})
            model.trust(NAME)
            # Each pod has its size once all units are active.
            cluster.until(
                lambda: [e for e in cluster.not_active(3) if e.split()[0] != NAME],
                2 * ROLL_LIMIT_S,
            )
            for pod in model.objects("pods").values():
                (redis,) = (each for each in pod["spec"]["containers"] if each["name"] == "redis")
                assert redis["resources"]["limits"]["memory"] == "1024Mi"
            cluster.until_formed(3)

        def remove_primary() -> None:
            cluster.switch_to(f"{NAME}/4")
            model.remove_unit(NAME, 2)

        def refresh() -> None:
            with cluster.restarting("redis", *cluster.units()):
                model.refresh(NAME, cluster.charm)

        history.check("deployment", deploy, DEPLOYMENT)
        history.check("scale-up", lambda: model.add_unit(NAME, 2), SCALE_UP, 0, 1, 2)
        history.check("scale-down", remove_primary, SCALE_DOWN, 0, 1, 2)
        history.check("refresh", refresh, REFRESH)
        assert history.unexpected == []

        lost = next(unit for unit in cluster.replicas() if unit != cluster.leader())
        model.kill_pod(lost, hold_s=3600)
        model.add_unit(NAME)
        cluster.wait_for_status(NAME, "active", "Degraded, cannot survive another failure")
        model.return_pod(lost)
        cluster.settle()

        seen = len(model.status_log(NAME))
        with cluster.restarting("redis", *cluster.units()):
            for unit in cluster.units():
                model.kill_pod(unit, graceful=True, hold_s=5)
        assert any("is restarting" in each["message"] for each in model.status_log(NAME)[seen:])
        cluster.settle()
