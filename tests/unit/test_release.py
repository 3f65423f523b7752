# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""`make release`, against a fake charmcraft."""

import os
import re
import subprocess
import sys
from pathlib import Path
from types import ModuleType

import pytest
import yaml

from scripts.release import ReleaseError, release
from tests.fakes.publishing import install_skopeo, packed_charm

pytestmark = pytest.mark.hooks

ROOT = Path(__file__).parents[2]
WORKFLOW = yaml.safe_load((ROOT / ".github/workflows/release.yaml").read_text())
JOBS = WORKFLOW["jobs"]
RUNNERS = {"ubuntu@26.04:amd64": "ubuntu-26.04", "ubuntu@26.04:arm64": "ubuntu-26.04-arm"}
CHARMCRAFT = """#!/bin/sh
echo "$@" >>"$(dirname "$0")/calls"
[ "$DOCKER_HOST" = unix:///dev/null ] && [ "$1" != "$FAILING" ] || exit 1
case $1 in
    upload) echo '{"revision": 50}' ;;
    upload-resource) echo '{"revision": 7}' ;;
    resource-revisions) echo '[{"revision": 1}, {"revision": 2}]' ;;
esac
"""


@pytest.fixture
def calls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Install the fake charmcraft and skopeo, and return the file that logs the former's calls."""
    (tmp_path / "charmcraft").write_text(CHARMCRAFT)
    (tmp_path / "charmcraft").chmod(0o755)
    install_skopeo(tmp_path)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.chdir(tmp_path)
    (tmp_path / "calls").touch()
    return tmp_path / "calls"


def test_charm_is_released_with_every_resource(calls: Path):
    release("redis-k8s", [packed_charm(Path("a.charm"))], "latest/edge")
    assert calls.read_text().splitlines()[-1] == (
        "release redis-k8s --revision=50 --channel=latest/edge --resource=redis-image:7 "
        "--resource=cert-file:2 --resource=key-file:2 --resource=ca-cert-file:2"
    )


def test_charm_of_another_name_is_released_without_library(calls: Path):
    release("acme-redis", [packed_charm(Path("a.charm"), "acme-redis")], "latest/edge")
    assert calls.read_text().splitlines()[-1].startswith("release acme-redis --revision=50 ")
    assert "publish-lib" not in calls.read_text()


def test_make_release_uploads_only_the_files_of_its_name(calls: Path, tmp_path: Path):
    def make(name: str) -> subprocess.CompletedProcess[str]:
        command = ["make", "release", f"BIN={Path(sys.executable).parent}", f"CHARM_NAME={name}"]
        env = {**os.environ, "MAKEFLAGS": "", "PYTHONPATH": str(ROOT)}
        # make puts BIN first on the PATH, where the real charmcraft is.
        command.append(f"PATH={os.environ['PATH']}")
        return subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True)

    for name in ("Makefile", "metadata.yaml"):
        (tmp_path / name).symlink_to(ROOT / name)
    for name in ("redis-k8s", "acme-redis", "acme-redis-other"):
        packed_charm(tmp_path / f"{name}_a.charm", name)
    assert make("acme-redis").returncode == make("").returncode == 0
    assert re.findall(r"upload (\S+)", calls.read_text()) == [
        "acme-redis_a.charm",
        "redis-k8s_a.charm",
    ]
    assert "run make pack CHARM_NAME=other" in make("other").stderr


def test_workflow_releases_once_on_runner_with_recent_skopeo():
    (job,) = [each for each in JOBS.values() if "make release " in str(each)]
    assert job["runs-on"] == "ubuntu-26.04"
    assert "strategy" not in job


def test_workflow_releases_only_after_the_release_check():
    commands = [JOBS[name]["steps"][-1].get("run", "") for name in JOBS["release"]["needs"]]
    assert any(" make release-check PARTS=${{ matrix.part }}" in each for each in commands)


def test_only_a_tag_publishes():
    # YAML reads the key "on" as true.
    assert WORKFLOW[True] == {"push": {"tags": ["v[0-9]*"]}}
    texts = {path.name: path.read_text() for path in (ROOT / ".github/workflows").iterdir()}
    assert [name for name, text in texts.items() if "secrets" in text] == ["release.yaml"]


def test_workflow_packs_every_platform_on_its_own_system():
    platforms = yaml.safe_load((ROOT / "charmcraft.yaml").read_text())["platforms"]
    assert JOBS["pack"]["strategy"]["matrix"] == {"runner": [RUNNERS[each] for each in platforms]}
    assert JOBS["pack"]["runs-on"] == "${{ matrix.runner }}"


@pytest.mark.parametrize("machine", ["x86_64", "aarch64"])
def test_each_package_has_wheel_for_base(machine: str, packer: ModuleType):
    wheels = re.findall(r"/([^/]+)\.whl", (ROOT / "uv.lock").read_text())
    pins = re.findall(r"(?m)^([\w-]+)==(\S+)", (ROOT / "requirements.txt").read_text())
    assert pins
    for name, version in pins:
        own = " ".join(w for w in wheels if w.startswith(f"{name.replace('-', '_')}-{version}-"))
        needed = re.findall(rf"-(?:cp314|abi3)-\S*manylinux_2_(\d+)_{machine}", own)
        assert "none-any" in own or any(int(each) <= packer.GLIBC for each in needed), name


@pytest.mark.parametrize(
    ("second", "failing", "text"),
    [
        ({"name": "other"}, "", "b.charm has another name"),
        ({"base": "ubuntu@24.04"}, "", "b.charm is for ubuntu@24.04, not ubuntu@26.04"),
        ({"architecture": "s390x"}, "", "lists no image for s390x"),
        ({}, "revisions", "charmcraft revisions redis-k8s failed"),
        ({}, "publish-lib", "charmcraft publish-lib .* failed"),
    ],
)
def test_nothing_is_uploaded_if_a_check_fails(
    calls: Path, monkeypatch: pytest.MonkeyPatch, second: dict, failing: str, text: str
):
    monkeypatch.setenv("FAILING", failing)
    files = [packed_charm(Path("a.charm")), packed_charm(Path("b.charm"), **second)]
    with pytest.raises(ReleaseError, match=text):
        release("redis-k8s", files, "latest/edge")
    assert "upload" not in calls.read_text()


def test_failed_upload_prevents_release(calls: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setenv("FAILING", "upload")
    with pytest.raises(ReleaseError, match=r"charmcraft upload a\.charm --format=json failed"):
        release("redis-k8s", [packed_charm(Path("a.charm"))], "latest/edge")
    assert "release " not in calls.read_text()
