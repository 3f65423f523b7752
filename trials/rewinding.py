# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a trial does with continuous backup: it reads the list, and restores to a time."""

import json
import time
from typing import Any

from trials.cluster import Cluster, ClusterError


def listed(cluster: Cluster, result: str) -> list[dict[str, Any]]:
    """Return the ``periods`` or the ``flushes`` that ``list-backups`` shows, the newest first.

    Raises:
        ClusterError: the action has failed.
    """
    action = cluster.model.run(cluster.leader(), "list-backups", {"output": "json"})
    if action.status != "completed":
        raise ClusterError(f"list-backups failed: {action.message}")
    return json.loads(action.results.get(result, "[]"))


def not_recorded(cluster: Cluster, moment: str) -> list[str]:
    """Say that the store cannot restore a time yet, if so. Such times sort as texts."""
    if any(each["restorable"] and each["to"] >= moment for each in listed(cluster, "periods")):
        return []
    return [f"the store does not have {moment} yet"]


def moment_at(monotonic_s: float) -> str:
    """Return a time of the clients' records in the form that ``list-backups`` uses."""
    seconds, milliseconds = divmod(int((time.time() - time.monotonic() + monotonic_s) * 1e3), 1000)
    return f"{time.strftime('%Y-%m-%dT%H:%M:%S', time.gmtime(seconds))}.{milliseconds:03}Z"


def not_restored(cluster: Cluster, leader: str, moment: str) -> list[str]:
    """Say what the leader shows instead of the end of a restore, if so.

    Raises:
        ClusterError: the restore has failed.
    """
    shown = cluster.units()[leader]["workload"]["message"]
    if f"{moment} was not restored" in shown:
        raise ClusterError(shown)
    if f"{moment} was restored" in shown:
        return []
    return [f"{leader}: {shown or 'the restore is not reported yet'}"]
