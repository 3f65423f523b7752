# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A refresh from each released charm, and its backups; ``tests/golden`` has their files."""

from __future__ import annotations

import json
import tarfile
import time
from pathlib import Path

import pytest

from tests.golden import backups
from tests.lab.clients.helpers import shops
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, ROOT, Cluster
from trials import cluster as trials_cluster
from trials import object_store
from trials.clients import topology

CHARMS = {path.parent.name: path for path in sorted(ROOT.glob("tests/golden/*/charm.tar.xz"))}
SUPERSEDED = {"07fed81", "328af6a"}
"""Releases that have a successor. The refresh from them is among the long tests."""
RELEASES = [
    pytest.param(name, marks=pytest.mark.long) if name in SUPERSEDED else name for name in CHARMS
]
UNIT = f"{APP}/0"


@pytest.mark.parametrize("release", RELEASES)
def test_a_refresh_loses_no_write_and_no_password(release: str, tmp_path: Path):
    released = tmp_path / "charm"
    with tarfile.open(CHARMS[release]) as archive:
        archive.extractall(released)
    cluster = Cluster("released", tmp_path)
    cluster.charm = released
    try:
        cluster.form(3)
        shop = shops.Shop(cluster, "shop", shops.charm(tmp_path))
        shop.integrate()
        cluster.until(shop.not_served)
        url, access = shop.given()["url"], topology.ask_access(cluster.model, APP)
        cluster.model.refresh(APP, ROOT)
        cluster.settle(3)
        now_s = time.monotonic()
        cluster.until(lambda: shop.not_served(now_s))
        assert shop.lost() == []
        assert shop.given()["url"] == url
        assert topology.ask_access(cluster.model, APP) == access
    finally:
        cluster.destroy()


def act(cluster: trials_cluster.Cluster, action: str, params: dict[str, str]) -> dict[str, str]:
    done = cluster.model.run(UNIT, action, params)
    assert done.status == "completed", done
    return done.results


def list_and_restore(cluster: trials_cluster.Cluster, file: Path) -> None:
    """Put a recorded backup and its manifest into the store, and use it as an operator does."""
    manifest = file.with_suffix(backups.MANIFEST)
    name = json.loads(manifest.read_text())["backup-id"]
    backups.upload(cluster.model, name, file)
    backups.upload(cluster.model, name + backups.MANIFEST, manifest)
    listed = json.loads(act(cluster, "list-backups", {"output": "json"})["backups"])
    assert name in [each["backup-id"] for each in listed]

    assert cluster.ask(UNIT, "redis", "FLUSHALL") == ["OK"]
    act(cluster, "restore", {"backup-id": name})
    shown = f"{name} was restored"
    cluster.model.wait(
        lambda _: shown in cluster.units()[UNIT]["workload"]["message"], LIMIT_S, shown
    )
    assert cluster.ask(UNIT, "redis", *backups.READS) == list(backups.READS.values())
    cluster.model.wait_idle(LIMIT_S, hold_s=1.0)


def test_the_backups_of_each_release_are_listed_and_restored(tmp_path: Path):
    assert backups.FOLDERS
    cluster = trials_cluster.Cluster("released-backups")
    try:
        cluster.form(1)
        keys = "".join((each / backups.KEY_FILE).read_text() for each in backups.FOLDERS.values())
        secret = cluster.model.add_secret({"key": keys}, "backup-key")
        cluster.model.grant_secret(secret, APP)
        cluster.model.config(APP, {"backup-key": secret})
        with object_store.related(cluster.model, APP, tmp_path):
            cluster.model.wait_idle(LIMIT_S, hold_s=1.0)
            for folder in backups.FOLDERS.values():
                for kind in backups.KINDS:
                    list_and_restore(cluster, folder / kind)
    finally:
        cluster.destroy()
