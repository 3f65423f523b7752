# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The statuses and hooks of an application whose replicas take long to sync."""

from collections import Counter
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import preload

pytestmark = pytest.mark.long

KEYS, LOAD_S = 4000, 45
SLOW_LOADING = (
    f"key-load-delay {LOAD_S * 10**6 // KEYS}\nloading-process-events-interval-bytes 1024"
)
MAX_NOTICES = 8
"""For each unit, from the deletion of the pods until all have the data."""


def test_status_follows_slow_syncs_with_few_hooks(tmp_path: Path):
    with Cluster("copies", tmp_path, {"redis-conf": SLOW_LOADING}, period_s=None) as cluster:
        cluster.form(3)
        preload.fill(cluster, KEYS, 1000)
        primary, replicas = cluster.primary(), cluster.replicas()
        assert primary == cluster.leader()
        since = len(cluster.model.hooks())
        for unit in replicas:
            cluster.model.kill_pod(unit, graceful=True)
        alone = f"only {primary} has the data: waiting for {', '.join(sorted(replicas))} to sync"
        cluster.until(lambda: cluster.status_mismatch(APP, "active", alone))

        def shows_no_progress() -> list[str]:
            found = cluster.run("status").get("sync", "")
            return [] if f"{replicas[0]}: loading the data, " in found else [f"sync: {found}"]

        cluster.until(shows_no_progress)
        cluster.until(lambda: cluster.not_active(3) or cluster.problems(3))
        # No update-status is needed to clear the message.
        cluster.until(lambda: list(filter(None, [cluster.status()["status"]["message"]])))
        notices = Counter(h.unit for h in cluster.model.hooks(since) if "custom-notice" in h.name)
        print(notices)
        assert max(notices.values()) <= MAX_NOTICES
