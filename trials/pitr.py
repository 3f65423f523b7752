# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for point-in-time recovery: list recovery windows and check on a restore."""

import json
import time
from typing import Any

from trials.cluster import Cluster, ClusterError


def listed(cluster: Cluster, result: str) -> list[dict[str, Any]]:
    """Return the recovery windows (``periods``) or ``flushes`` of ``list-backups``, newest first.

    Raises:
        ClusterError: the action has failed.
    """
    action = cluster.model.run(cluster.leader(), "list-backups", {"output": "json"})
    if action.status != "completed":
        raise ClusterError(f"list-backups failed: {action.message}")
    return json.loads(action.results.get(result, "[]"))


def not_recorded(cluster: Cluster, timestamp: str) -> list[str]:
    """Return an error message, in a list, unless writes up to ``timestamp`` are archived.

    Timestamps are compared as strings, so it must be in the format of ``list-backups``.
    """
    if any(each["restorable"] and each["to"] >= timestamp for each in listed(cluster, "periods")):
        return []
    return [f"the store does not have {timestamp} yet"]


def moment_at(monotonic_s: float) -> str:
    """Convert a monotonic time to a timestamp in the format of ``list-backups``."""
    seconds, milliseconds = divmod(int((time.time() - time.monotonic() + monotonic_s) * 1e3), 1000)
    return f"{time.strftime('%Y-%m-%dT%H:%M:%S', time.gmtime(seconds))}.{milliseconds:03}Z"


def not_restored(cluster: Cluster, leader: str, timestamp: str) -> list[str]:
    """Return the leader's status message, in a list, unless it says that the restore is done.

    Raises:
        ClusterError: the restore has failed.
    """
    shown = cluster.units()[leader]["workload"]["message"]
    if f"{timestamp} was not restored" in shown:
        raise ClusterError(shown)
    if f"{timestamp} was restored" in shown:
        return []
    return [f"{leader}: {shown or 'the restore is not reported yet'}"]
