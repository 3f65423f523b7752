# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The backups and timelines of each release in ``tests/golden`` are listed and restored."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.waiting import wait_until_clear
from tests.golden import backups
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster
from trials import object_store, pitr, sides

pytestmark = pytest.mark.extended


UNIT = f"{APP}/0"


def list_and_restore(cluster: Cluster, file: Path) -> None:
    """Upload a golden backup and its manifest, then list and restore it through actions."""
    manifest = file.with_suffix(backups.MANIFEST)
    name = json.loads(manifest.read_text())["backup-id"]
    backups.upload(cluster.model, name, file)
    backups.upload(cluster.model, name + backups.MANIFEST, manifest)
    listed = json.loads(cluster.run("list-backups", {"output": "json"})["backups"])
    assert name in [each["backup-id"] for each in listed]

    assert cluster.ask(UNIT, "redis", "FLUSHALL") == ["OK"]
    cluster.run("restore", {"backup-id": name})
    shown = f"{name} was restored"
    cluster.model.wait(
        lambda _: shown in cluster.units()[UNIT]["workload"]["message"], LIMIT_S, shown
    )
    assert cluster.ask(UNIT, "redis", *backups.READS) == list(backups.READS.values())
    cluster.model.wait_idle(LIMIT_S, hold_s=0.3)


@pytest.fixture(scope="module")
def with_store(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """One unit with an object store and the decryption keys of all golden backups."""
    with Cluster("released-backups", tmp_path_factory.mktemp("store"), period_s=None) as cluster:
        cluster.form(1)
        keys = {(each / backups.KEY_FILE).read_text() for each in backups.FOLDERS.values()}
        cluster.set_secret("backup-key", {"key": "".join(keys)})
        with object_store.related(cluster.model, APP, cluster.folder):
            cluster.model.wait_idle(LIMIT_S, hold_s=0.3)
            yield cluster


@pytest.mark.parametrize("release", backups.FOLDERS)
def test_backups_are_listed_and_restored(with_store: Cluster, release: str):
    for kind in backups.KINDS:
        list_and_restore(with_store, backups.FOLDERS[release] / kind)


@pytest.mark.parametrize("release", backups.RESTORE_TESTS)
def test_restore_test_result_is_listed(with_store: Cluster, release: str):
    file = backups.RESTORE_TESTS[release] / "result.json"
    backups.upload(with_store.model, backups.RESTORE_TEST, file)
    stored = json.loads(file.read_text())
    (row,) = pitr.listed(with_store, "restore-tests")
    assert (row["result"], row["target"], row["keys"]) == (
        "passed",
        stored["target"],
        stored["keys"],
    )


def restore_to(cluster: Cluster, moment: str) -> None:
    assert cluster.ask(UNIT, "redis", "FLUSHALL") == ["OK"]
    cluster.run("restore", {"restore-to-time": moment, "skip-backup": True})
    wait_until_clear(lambda: pitr.not_restored(cluster, UNIT, moment), sides.LIMIT_S)
    cluster.model.wait_idle(LIMIT_S, hold_s=0.3)


@pytest.mark.parametrize("release", backups.TIMELINES)
def test_timelines_are_listed_and_restored(with_store: Cluster, release: str):
    cluster = with_store
    for file in (backups.TIMELINES[release] / kind for kind in backups.KINDS):
        recorded = json.loads(file.with_suffix(".json").read_text())
        backups.upload_all(cluster.model, file.with_suffix(backups.ARCHIVE))
        for result in ("periods", "flushes"):
            (before,) = recorded[result]
            listed = pitr.listed(cluster, result)
            assert any(before.items() <= each.items() for each in listed), (before, listed)

        restore_to(cluster, recorded["time"])
        assert cluster.ask(UNIT, "redis", *backups.READS) == list(backups.READS.values())
        restore_to(cluster, recorded["flushes"][0]["restore-to-time"])
        assert cluster.ask(UNIT, "redis", "GET text") == [backups.LAST_TEXT]
