# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for tests of backup and restore."""

import json
import time
from collections.abc import Mapping

from tests.lab.helpers.lab_cluster import Cluster
from trials import pitr, server_image
from trials.clients import checker


def run_action(cluster: Cluster, unit: str, action: str, **params: object) -> dict[str, str]:
    """Run an action that must complete, and return its results."""
    return cluster.run(action, params, unit)


def backup_ids(cluster: Cluster) -> list[str]:
    found = run_action(cluster, cluster.leader(), "list-backups", output="json")["backups"]
    return [each["backup-id"] for each in json.loads(found)]


def create_backup(cluster: Cluster, unit: str) -> str:
    """Create a backup, wait until it is listed, and return its ID."""
    backup = run_action(cluster, unit, "create-backup")["backup-id"]
    cluster.until(lambda: [] if backup in backup_ids(cluster) else ["the backup is not listed"])
    return backup


def assert_restore_is_refused(
    cluster: Cluster, unit: str, params: Mapping[str, str], reason: str
) -> None:
    """Run the restore action on a unit of any application, and assert that it fails."""
    result = cluster.model.run(unit, "restore", params)
    if result.status != "completed":
        assert reason in result.message
        return

    # The action waits only a few seconds for the outcome. A later one shows in the status.
    def problems() -> list[str]:
        units = cluster.model.status()["applications"][unit.partition("/")[0]]["units"]
        status = units[unit]["workload"]
        shown_reason = status["message"].partition("was not restored: ")[2]
        return [] if status["current"] == "active" and reason in shown_reason else [str(status)]

    cluster.until(problems)


def writes_missing_from_backup(cluster: Cluster, backup_s: float) -> dict[str, set[int]]:
    """Return, for each writer, the writes from before the backup that are missing from Redis."""
    written, stored = cluster.writers.written(), cluster.stored(*cluster.writers.keys.values())
    found = {
        mode: set(checker.lost(writes, stored[cluster.writers.keys[mode]]))
        - checker.newer_than(writes, stored[cluster.writers.keys[mode]], backup_s)
        for mode, writes in written.items()
    }
    return {mode: numbers for mode, numbers in found.items() if numbers}


def log_lines(cluster: Cluster, *args: str) -> list[str]:
    """Return the lines of the Juju log that contain all the given strings."""
    return [line for line in cluster.model.log() if all(each in line for each in args)]


def order_keys(cluster: Cluster, unit: str) -> set[str]:
    return set(filter(None, cluster.ask(unit, "redis", "KEYS order:*")))


def wait_for_restore_point(cluster: Cluster) -> str:
    """Wait until all writes so far are archived, and return a restore time that has them."""
    for _ in range(2):
        # Wait twice: the recovery window may start only after the first timestamp, which then
        # cannot be restored. Add a second, because write times are only that accurate.
        moment = pitr.moment_at(time.monotonic() + 1)
        cluster.until(lambda at=moment: pitr.not_recorded(cluster, at))
    return moment


def newer_server() -> str:
    """Return Valkey 9 if it is newer and reads the selected server's data, else that server."""
    return "valkey-9" if server_image.version().number < (7, 4) else server_image.selected()
