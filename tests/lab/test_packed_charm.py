# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The output of `make pack` deploys and fails over without the source tree."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import ROOT, Cluster

pytestmark = [pytest.mark.long, pytest.mark.real_processes]


def make_pack(project: Path, *variables: str) -> None:
    # Do not inherit variables from the make that runs these tests.
    env = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "BIN")}
    subprocess.run(["make", "pack", *variables], cwd=project, env=env, check=True)


def fail_over(charm: Path, folder: Path) -> None:
    with Cluster("packed", folder, charm=charm) as cluster:
        cluster.form(3)
        former = cluster.primary()
        cluster.fail_over()
        cluster.until(lambda: ["no failover"] if cluster.recorded_primary() == former else [])
        cluster.settle()
        assert cluster.primary() != former


def test_packed_file_fails_over_under_writes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    empty = tmp_path / "empty"
    make_pack(ROOT, f"BIN={Path(sys.executable).parent}", f"OUTPUT={empty}")
    (charm,) = empty.iterdir()
    monkeypatch.chdir(empty)
    fail_over(charm, tmp_path)


@pytest.mark.very_long
def test_file_packed_in_clone_fails_over_under_writes(tmp_path: Path):
    """A fresh clone has only committed files, and installs its own tools."""
    clone, empty = tmp_path / "clone", tmp_path / "empty"
    subprocess.run(["git", "clone", "--quiet", ROOT.as_uri(), clone], check=True)
    make_pack(clone)
    (packed,) = clone.glob("*.charm")
    empty.mkdir()
    charm = Path(shutil.move(packed, empty))
    shutil.rmtree(clone)
    fail_over(charm, tmp_path)
