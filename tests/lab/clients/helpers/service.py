# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A client of the primary Service, and checks of its routing."""

import time
from collections.abc import Callable
from pathlib import Path

from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import checker
from trials.clients.checker import WriteLog
from trials.clients.writer import WriterProcess
from trials.writers import named

GAP_S = 30.0
"""Maximum write pause; generous, to allow for a busy machine."""


class ServiceWriter:
    """A writer that uses the primary Service and keeps its connection after an error reply."""

    def __init__(self, cluster: Cluster, folder: Path):
        self._cluster = cluster
        self._process: WriterProcess = named(
            cluster.model, cluster.access, folder, f"{folder.name}-", period_s=0.01, client="keep"
        )
        self._log = WriteLog(folder / "keep")
        cluster.until(self.not_served)

    def not_served(self, since_s: float = 0.0) -> list[str]:
        """Return a problem until enough writes started after ``since_s`` have succeeded."""
        acknowledged = [w for w in checker.acknowledged(self._log.read()) if w.start_s > since_s]
        last = self._log.read()[-1:] or ["nothing tried"]
        return [] if len(acknowledged) > 20 else [f"writes through the Service fail: {last[0]}"]

    def gap_s(self, since_s: float) -> float:
        return checker.longest_gap_s(self._log.read(), since_s, time.monotonic())

    def acknowledged(self, since_s: float, until_s: float) -> int:
        writes = checker.acknowledged(self._log.read())
        return sum(since_s < w.start_s and w.end_s < until_s for w in writes)

    def assert_no_write_lost(self) -> None:
        """Assert that no acknowledged write was lost."""
        written = list(self._log.read())
        key = self._process.key
        stored = self._cluster.stored(key)
        assert checker.lost(written, stored[key]) == []

    def stop(self) -> None:
        self._process.stop()


def routing_problems(cluster: Cluster) -> list[str]:
    """Return a problem unless the pods' labels and the Service selector are correct."""
    primary = cluster.primary()
    pods = cluster.model.objects("pods")
    found = {unit: pods[unit.replace("/", "-")] for unit in cluster.units()}
    roles = {unit: pod["metadata"]["labels"].get("role") for unit, pod in found.items()}
    wanted = {unit: "primary" if unit == primary else "replica" for unit in roles}
    selector = cluster.model.objects("services")[APP]["spec"]["selector"]
    stages = {pod["metadata"]["labels"].get("redis-k8s/stage") for pod in found.values()}
    at_rest = {"app.kubernetes.io/name": APP, "role": "primary"}
    is_right = (roles, stages, selector) == (wanted, {"joined"}, at_rest)
    return [] if is_right else [f"{roles} {stages} {selector}"]


def assert_service_follows(
    cluster: Cluster, client: ServiceWriter, fault: Callable[[Cluster], None]
) -> None:
    """Inject a fault, and assert that the Service routes to the primary without write loss."""
    cluster.until(lambda: routing_problems(cluster))
    since_s = time.monotonic()
    fault(cluster)
    cluster.settle()
    cluster.until(lambda: client.not_served(since_s) + routing_problems(cluster))
    print(f"{fault.__name__}: {client.gap_s(since_s):.2f} s without an acknowledged write")
    assert client.gap_s(since_s) < GAP_S
    client.assert_no_write_lost()
