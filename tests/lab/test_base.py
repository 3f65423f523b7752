# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The latest release refreshes to the packed file, which has another base, and rolls back."""

import shutil
from pathlib import Path

import pytest

from lab import bases
from lab.client import cache
from lab.packing import pack
from tests.golden import unpack_previous
from tests.lab.helpers.base_change import (
    BASE,
    CHANGELOG,
    GUIDE,
    JUJU_3,
    JUJU_4,
    command_in_status,
    printed,
    pythons,
    require_python,
    run,
    without_base,
)
from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, Cluster
from tests.lab.helpers.releases import wait_for_end_of_refresh
from trials.clients import topology

pytestmark = [pytest.mark.long, pytest.mark.real_processes]

OLD_BASE = "ubuntu@24.04"
UNITS = [f"{APP}/{number}" for number in range(3)]
PAUSE = "pause-after-unit-refresh"
POD_TERMINATION_S = 35.0
"""Longer than a pod's termination grace period."""


@pytest.fixture
def old_file(packed_file: Path, tmp_path: Path) -> Path:
    """The latest release, packed for its base, in a folder with the file of this version."""
    require_python(OLD_BASE)
    (folder := tmp_path / "files").mkdir()
    shutil.copy(packed_file, folder)
    pack(unpack_previous(tmp_path), tmp_path / "old", cache(), OLD_BASE)
    archive = Path(shutil.make_archive(str(tmp_path / "old"), "zip", tmp_path / "old"))
    return archive.rename(folder / packed_file.name.replace(BASE, OLD_BASE))


def form(cluster: Cluster) -> None:
    cluster.deploy(len(UNITS), cluster.config, {}, OLD_BASE)
    cluster.until_formed(len(UNITS))


def wait_for_base(cluster: Cluster, base: str, version: str) -> None:
    """Wait for the end of a refresh, and assert that no write is lost and no hook has failed."""
    wait_for_end_of_refresh(cluster)
    assert pythons(cluster) == {bases.PYTHONS[base]}
    assert {cluster.run("status", unit=u)["charm-version"].split("+")[0] for u in UNITS} == {
        version
    }


@pytest.mark.parametrize("juju", [JUJU_3, JUJU_4])
def test_release_refreshes_and_rolls_back_under_writes(old_file: Path, tmp_path: Path, juju: str):
    (refresh,) = printed(GUIDE, "Refresh")
    (template,) = printed(GUIDE, "Roll back")
    rollback = template.replace("OLD_FILE", f"./{old_file.name}").replace("OLD_BASE", OLD_BASE)
    assert printed(CHANGELOG, "Refresh from version 9") == [refresh, rollback]
    folder = old_file.parent
    with Cluster("new-base", tmp_path, juju_version=juju) as cluster:
        cluster.charm = old_file
        form(cluster)
        cluster.model.trust(APP)
        access = topology.fetch_access(cluster.model, APP)
        if juju == JUJU_4:
            assert run(cluster, folder, refresh.removesuffix(" --force-base")) == 1
            assert cluster.status()["base"] == OLD_BASE

        assert run(cluster, folder, refresh) == 0
        wait_for_base(cluster, BASE, "10")

        # Begin a rollback, and undo it by the command in this version's status.
        cluster.model.config(APP, {PAUSE: "first"})
        cluster.settle()
        assert run(cluster, folder, rollback) == 0
        cluster.wait_for_status(APP, "blocked", "Refresh paused", ROLL_LIMIT_S)
        undo = command_in_status(cluster, UNITS[0], "active", "To roll back: ")
        undo = undo.replace("OLD_FILE", f"./{old_file.name.replace(OLD_BASE, BASE)}")
        assert undo == refresh
        assert run(cluster, folder, undo) == 0
        cluster.model.config(APP, {PAUSE: "none"})
        wait_for_base(cluster, BASE, "10")

        assert run(cluster, folder, rollback) == 0
        wait_for_base(cluster, OLD_BASE, "9")
        assert topology.fetch_access(cluster.model, APP) == access


def test_forgotten_base_stops_the_refresh_and_the_status_completes_it(
    old_file: Path, tmp_path: Path
):
    """Without trust, Kubernetes takes the first broken pod for ready, and replaces another."""
    (refresh,) = printed(GUIDE, "Refresh")
    with Cluster("forgotten-base", tmp_path, profile="field") as cluster:
        cluster.charm = old_file
        form(cluster)
        kept = cluster.pod_ids(0)

        assert run(cluster, old_file.parent, without_base(refresh)) == 0
        (remedy,) = {command_in_status(cluster, u, "blocked", "Wrong base: ") for u in UNITS[1:]}
        cluster.wait_for_status(UNITS[0], "waiting", "", hold_s=POD_TERMINATION_S)
        assert cluster.pod_ids(0) == kept
        action = cluster.model.run(UNITS[2], "check-service")
        assert (action.status, action.message) == ("failed", f"Wrong base: {remedy}")

        assert remedy == refresh
        assert run(cluster, old_file.parent, remedy) == 0
        wait_for_base(cluster, BASE, "10")


def test_base_forgotten_in_both_directions_is_repaired_on_juju_4(old_file: Path, tmp_path: Path):
    """With trust, the other two units keep serving."""
    refresh, rollback = printed(CHANGELOG, "Refresh from version 9")
    folder = old_file.parent
    with Cluster("forgotten-twice", tmp_path, juju_version=JUJU_4) as cluster:
        cluster.charm = old_file
        form(cluster)
        cluster.model.trust(APP)
        cluster.model.config(APP, {PAUSE: "first"})
        cluster.settle()
        kept = cluster.pod_ids(0, 1)

        assert run(cluster, folder, without_base(refresh)) == 0
        remedy = command_in_status(cluster, UNITS[2], "blocked", "Wrong base: ")
        cluster.until(cluster.not_served)
        assert run(cluster, folder, remedy) == 0
        cluster.wait_for_status(APP, "blocked", "Refresh paused", ROLL_LIMIT_S)
        hint = cluster.run("status", unit=UNITS[2])["rollback"]
        assert hint.startswith(f"A rollback needs --base {OLD_BASE} --force-base")

        outdated = command_in_status(cluster, UNITS[0], "active", "To roll back: ")
        assert run(cluster, folder, outdated.replace("OLD_FILE", f"./{old_file.name}")) == 0
        text = "Packed for Python 3.12, this pod has 3.14"
        cluster.wait_for_status(UNITS[2], "blocked", text, ROLL_LIMIT_S)
        cluster.until(cluster.not_served)
        assert cluster.pod_ids(0, 1) == kept

        assert run(cluster, folder, rollback) == 0
        cluster.model.config(APP, {PAUSE: "none"})
        wait_for_base(cluster, OLD_BASE, "9")
