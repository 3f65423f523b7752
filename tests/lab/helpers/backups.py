# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for tests of backup and restore."""

from __future__ import annotations

import json

from tests.lab.helpers.lab_cluster import Cluster
from trials.clients import checker


def run_action(cluster: Cluster, unit: str, action: str, **params: str) -> dict[str, str]:
    """Run an action, assert that it completed, and return its results."""
    result = cluster.model.run(unit, action, params)
    assert result.status == "completed", result
    return result.results


def backup_ids(cluster: Cluster) -> list[str]:
    found = run_action(cluster, cluster.leader(), "list-backups", output="json")["backups"]
    return [each["backup-id"] for each in json.loads(found)]


def writes_missing_from_backup(cluster: Cluster, backup_s: float) -> dict[str, set[int]]:
    """Return, for each writer, the writes from before the backup that are missing from Redis."""
    written, stored = cluster.writers.written(), cluster.writers.stored(cluster.access)
    found = {
        mode: set(checker.lost(writes, stored[cluster.writers.keys[mode]]))
        - checker.newer_than(writes, stored[cluster.writers.keys[mode]], backup_s)
        for mode, writes in written.items()
    }
    return {mode: numbers for mode, numbers in found.items() if numbers}
