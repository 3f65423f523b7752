# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Scheduled restore tests (backup-verify-schedule) against a real S3 server."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.golden.backups import download, upload
from tests.lab.helpers.backups import backup_ids, run_action
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import object_store
from trials.cluster import SETTLE_LIMIT_S

pytestmark = pytest.mark.long
LIMIT_S = 60 + SETTLE_LIMIT_S
"""The schedule starts a restore test once a minute."""


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    with Cluster("restore-tests", tmp_path) as cluster:
        cluster.form(1)
        with object_store.related(cluster.model, APP, tmp_path):
            yield cluster


def test_scheduled_restore_test_reports_corrupt_backup(cluster: Cluster, tmp_path: Path):
    model, unit = cluster.model, cluster.leader()

    def passes() -> int:
        return sum("Restore test passed" in line for line in model.log())

    model.config(APP, {"continuous-backup": True, "backup-verify-schedule": "* * * * *"})
    cluster.until(lambda: [] if passes() else ["no test has passed"], LIMIT_S)
    assert ": point in time 20" in run_action(cluster, unit, "status")["restore-test"]
    assert [line for line in model.log() if "WARNING" in line and "Restore test" in line] == []

    backup, file = backup_ids(cluster)[0], tmp_path / "backup"
    download(model, backup, file)
    content = bytearray(file.read_bytes())
    content[-20] ^= 1
    file.write_bytes(content)
    upload(model, backup, file)
    reason = f"object {backup} is corrupt"
    cluster.wait_for_status(APP, "active", reason, LIMIT_S)
    (stored,) = json.loads(
        run_action(cluster, unit, "list-backups", output="json")["restore-tests"]
    )
    assert stored["result"] == "failed"
    assert reason in stored["reason"]

    before = passes()
    run_action(cluster, unit, "create-backup")
    cluster.until(lambda: [] if passes() > before else ["no test has passed again"], LIMIT_S)
    assert run_action(cluster, unit, "status")["restore-test"].startswith("Restore test passed")
    assert "Restore test" not in model.status()["applications"][APP]["status"]["message"]
