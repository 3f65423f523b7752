# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Validation of the project files with charmcraft's models, without packing."""

import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from charmcraft import const, parts
from charmcraft.models.metadata import CharmMetadataLegacy
from charmcraft.models.project import PlatformCharm

from actions import handling

ROOT = Path(__file__).parents[2]


@pytest.fixture(scope="module")
def project() -> PlatformCharm:
    # Mimic charmcraft's start-up: register its plugins and enter the project directory.
    parts.setup_parts()
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(ROOT)
        return PlatformCharm.from_yaml_file(ROOT / "charmcraft.yaml")


@pytest.fixture(scope="module")
def charm_part(project: PlatformCharm) -> dict:
    return project.parts["charm"]


def test_charmcraft_accepts_project(project: PlatformCharm):
    assert project.type == "charm"
    assert project.name == "redis-k8s"


def test_charmcraft_accepts_metadata():
    metadata = yaml.safe_load((ROOT / "metadata.yaml").read_text())
    assert CharmMetadataLegacy.unmarshal(metadata).name == "redis-k8s"


def test_platforms_cover_each_architecture(project: PlatformCharm):
    wanted = {"ubuntu@26.04:amd64", "ubuntu@26.04:arm64"}
    built = {name: platform.build_for for name, platform in project.platforms.items() if platform}
    assert built == {name: [name] for name in wanted}
    assert project.base is None


def test_storage_matches_published_charm():
    # Juju rejects a refresh if storage differs at all, even in its description.
    metadata = yaml.safe_load((ROOT / "metadata.yaml").read_text())
    published = {"database": {"type": "filesystem", "location": "/var/lib/redis"}}
    assert metadata["storage"] == published


def test_charmcraft_reads_options_and_actions(project: PlatformCharm):
    read: dict[str, Any] = project.marshal()
    options = yaml.safe_load((ROOT / "config.yaml").read_text())["options"]
    actions = yaml.safe_load((ROOT / "actions.yaml").read_text())
    assert set(read["config"]["options"]) == set(options)
    assert set(read["actions"]) == set(actions)
    assert set(actions) >= {
        "check-service",
        "get-initial-admin-password",
        "get-sentinel-password",
    }


def test_each_action_has_one_handler():
    actions = yaml.safe_load((ROOT / "actions.yaml").read_text())
    assert sorted([*handling.ON_LEADER, *handling.ON_ANY_UNIT]) == sorted(actions)


def test_actions_reject_unknown_parameters():
    """Juju 3 allows them by default, so a mistyped switchover target would be ignored."""
    actions = yaml.safe_load((ROOT / "actions.yaml").read_text())
    assert [
        n for n, each in actions.items() if each.get("additionalProperties") is not False
    ] == []


def test_only_charm_files_are_packed(charm_part: dict):
    packed = set(charm_part["prime"])
    assert {"src", "templates", "venv", const.DISPATCH_FILENAME} <= packed
    # With a hooks directory, Juju would run the charm twice for upgrade-charm.
    assert const.HOOKS_DIRNAME not in packed
    assert packed.isdisjoint({"lab", "trials", "tests", "docs", ".venv", "scripts"})
    assert all("*" not in entry and not entry.startswith("-") for entry in packed)
    # craft-parts fails if a primed path is missing.
    made = {const.VENV_DIRNAME, "version", "src.zip"}
    assert [e for e in packed - made if not (ROOT / e).exists()] == []


@pytest.mark.hooks
def test_entry_point_is_executable():
    # dispatch executes the file directly, and packing keeps the mode stored in git.
    entry = "src/charm.py"
    listed = subprocess.run(
        ["git", "ls-files", "--stage", entry], cwd=ROOT, capture_output=True, text=True, check=True
    )
    assert listed.stdout.split()[:1] == ["100755"]
    assert os.access(ROOT / entry, os.X_OK)


def test_requirements_are_pinned():
    lines = (ROOT / "requirements.txt").read_text().splitlines()
    named = [line for line in lines if line.strip() and not line.startswith("#")]
    assert named
    assert [
        line for line in named if not re.match(r"[a-z0-9-]+==[0-9][0-9a-z.]*( ;.*)?$", line)
    ] == []


def test_requirements_have_one_version_of_each_package():
    for name in ("requirements.txt", "requirements-dev.txt"):
        packages = re.findall(r"(?m)^([\w-]+)==", (ROOT / name).read_text())
        assert packages == list(dict.fromkeys(packages))


@pytest.mark.hooks
@pytest.mark.parametrize(
    ("name", "options"), [("requirements.txt", ["--no-dev"]), ("requirements-dev.txt", [])]
)
def test_requirements_match_lock(name: str, options: list[str]):
    """The charm is packed from uv.lock, while the lab and the tests install these files."""
    export = [sys.executable, "-m", "uv", "export", "--frozen", "--offline", "--no-cache"]
    export += ["--no-hashes", "--no-annotate", "--no-header", *options]
    exported = subprocess.check_output(export, cwd=ROOT, text=True)
    assert exported == re.sub(r"(?m)^#.*\n", "", (ROOT / name).read_text())


def test_lock_names_only_pypi():
    hosts = set(re.findall(r"://([^/\"]+)", (ROOT / "uv.lock").read_text()))
    assert hosts == {"pypi.org", "files.pythonhosted.org"}


def test_dev_requirements_include_runtime_pins():
    def pins(path: str) -> set[str]:
        lines = (ROOT / path).read_text().splitlines()
        return {line.split(";")[0].strip() for line in lines if "==" in line}

    assert pins("requirements.txt") <= pins("requirements-dev.txt")
