# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Keeps pods down, changes their volumes meanwhile, and counts confirmed writes."""

import subprocess
import uuid
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from lab import LabError
from tests.lab.helpers.lab_cluster import LIMIT_S, Cluster
from trials.cluster import ClusterError

STORAGE = "database"
HOLD_S = 3600
"""Keeps a pod down until the test returns it."""


class Orders:
    """A new counter, whose every increment is confirmed with ``WAIT``.

    Attributes:
        total: the number of confirmed increments.
    """

    def __init__(self, cluster: Cluster):
        self._cluster = cluster
        self.key = f"orders-{uuid.uuid4().hex[:8]}"
        self.total = 0

    def confirm(self, primary: str, count: int, replicas: int) -> None:
        commands = [*[f"INCR {self.key}"] * count, f"WAIT {replicas} 10000"]
        *_, total, confirming = self._cluster.ask(primary, "redis", *commands)
        assert (total, confirming) == (str(self.total + count), str(replicas))
        self.total += count

    def missing(self, *units: str) -> list[str]:
        """Describe the units, by default of all, whose counter is not the confirmed one."""
        cluster = self._cluster
        found = {u: reply(cluster, u, f"GET {self.key}") for u in units or cluster.alive()}
        return [
            f"{unit} has {value!r} of {self.total} confirmed writes"
            for unit, value in found.items()
            if value != str(self.total)
        ]


def reply(cluster: Cluster, unit: str, *commands: str) -> str:
    """Return the replies of a unit's Redis, or why there are none."""
    try:
        return "\n".join(cluster.ask(unit, "redis", *commands))
    except (ClusterError, LabError) as e:
        return str(e)


def stop_pods(cluster: Cluster, *units: str) -> None:
    """Evict pods in turn, and keep them down. A primary that stops last cannot hand over."""
    for unit in units:
        cluster.model.kill_pod(unit, graceful=True, hold_s=HOLD_S)
        cluster.until(lambda u=unit: [f"{u} runs"] * bool(cluster.units()[u]["address"]))


def kill_pods(cluster: Cluster, *units: str) -> None:
    """Kill pods, and keep them down."""
    for unit in units:
        cluster.model.kill_pod(unit, hold_s=HOLD_S)


def return_pods(cluster: Cluster, *units: str) -> None:
    """Start pods at once, and wait until each runs its Sentinel and the agent of its Redis."""
    for unit in units:
        cluster.model.return_pod(unit)

    def not_started(unit: str, service: str) -> bool:
        with suppress(LabError):
            done = cluster.model.exec(unit, service, ["/charm/bin/pebble", "services", service])
            return not {"active", "backoff"} & set(done.stdout.split())
        return True

    cluster.until(
        lambda: [
            f"{service} of {unit} has not started"
            for unit in units
            for service in ("redis", "sentinel")
            if not_started(unit, service)
        ]
    )


@contextmanager
def no_failover(cluster: Cluster, *replicas: str) -> Iterator[None]:
    """Freeze the replicas' Sentinels, so that no pod is too slow to return within down-after."""
    for unit in replicas:
        cluster.model.freeze(unit, "sentinel")
    try:
        yield
    finally:
        for unit in replicas:
            cluster.model.thaw(unit, "sentinel")


def on_volume(cluster: Cluster, unit: str, script: str) -> str:
    """Run a script in a unit's volume, even while its pod is down, and return the output."""
    path = cluster.model.volume_path(unit, STORAGE)
    argv = ["sh", "-ec", f'cd "$0"; {script}', path]
    process = cluster.model.spawn(argv, stdout=subprocess.PIPE, text=True)
    output, _ = process.communicate(timeout=LIMIT_S)
    assert process.returncode == 0, script
    return output
