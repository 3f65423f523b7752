# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The backup actions, and what a restore may lose."""

from __future__ import annotations

import json

from tests.lab.helpers.lab_cluster import Cluster
from trials.clients import checker


def done(cluster: Cluster, unit: str, action: str, **params: str) -> dict[str, str]:
    """Run an action and return its results."""
    result = cluster.model.run(unit, action, params)
    assert result.status == "completed", result
    return result.results


def listed(cluster: Cluster) -> list[str]:
    found = done(cluster, cluster.leader(), "list-backups", output="json")["backups"]
    return [each["backup-id"] for each in json.loads(found)]


def lost_of_backup(cluster: Cluster, backup_s: float) -> dict[str, set[int]]:
    """Return what the clients have lost but for what is newer than the restored backup."""
    written, stored = cluster.writers.written(), cluster.writers.stored(cluster.access)
    found = {
        mode: set(checker.lost(writes, stored[cluster.writers.keys[mode]]))
        - checker.newer_than(writes, stored[cluster.writers.keys[mode]], backup_s)
        for mode, writes in written.items()
    }
    return {mode: numbers for mode, numbers in found.items() if numbers}
