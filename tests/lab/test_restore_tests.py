# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An operator enables restore tests, and learns of a damaged backup in a real S3 server."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.golden.backups import download, upload
from tests.lab.helpers.backups import done, listed
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import object_store

pytestmark = pytest.mark.long
LIMIT_S = 240.0


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    made = Cluster("restore-tests", tmp_path)
    try:
        made.form(1)
        with object_store.related(made.model, APP, tmp_path):
            yield made
    finally:
        made.destroy()


def test_operator_is_told_of_a_damaged_backup(cluster: Cluster, tmp_path: Path):
    model, unit = cluster.model, cluster.leader()

    def passes() -> int:
        return sum("Restore test passed" in line for line in model.log())

    model.config(APP, {"continuous-backup": True, "backup-verify-schedule": "* * * * *"})
    cluster.until(lambda: [] if passes() else ["no test has passed"], LIMIT_S)
    assert ": point in time 20" in done(cluster, unit, "status")["restore-test"]
    assert [line for line in model.log() if "WARNING" in line and "Restore test" in line] == []

    backup, file = listed(cluster)[0], tmp_path / "backup"
    download(model, backup, file)
    content = bytearray(file.read_bytes())
    content[-20] ^= 1
    file.write_bytes(content)
    upload(model, backup, file)
    reason = f"object {backup} is corrupt"
    cluster.until(lambda: cluster.shows(APP, "active", reason), LIMIT_S)
    (stored,) = json.loads(done(cluster, unit, "list-backups", output="json")["restore-tests"])
    assert stored["result"] == "failed"
    assert reason in stored["reason"]

    before = passes()
    done(cluster, unit, "create-backup")
    cluster.until(lambda: [] if passes() > before else ["no test has passed again"], LIMIT_S)
    assert done(cluster, unit, "status")["restore-test"].startswith("Restore test passed")
    assert "Restore test" not in model.status()["applications"][APP]["status"]["message"]
