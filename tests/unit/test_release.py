# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""`make release`, against a fake charmcraft."""

import os
from pathlib import Path

import pytest
import yaml

from scripts.release import ReleaseError, release

CHARMCRAFT = """#!/bin/sh
echo "$@" >>"$(dirname "$0")/calls"
case $1 in
    upload) echo '{"revision": 50}'; exit "${UPLOAD_EXIT:-0}" ;;
    upload-resource) echo '{"revision": 7}' ;;
    resource-revisions) echo "$FILE_REVISIONS" ;;
esac
"""


@pytest.fixture
def calls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Install the fake charmcraft, and return the file that logs its calls."""
    (tmp_path / "charmcraft").write_text(CHARMCRAFT)
    (tmp_path / "charmcraft").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("FILE_REVISIONS", '[{"revision": 1}, {"revision": 2}]')
    return tmp_path / "calls"


def test_charm_is_released_with_every_resource(calls: Path):
    release([Path("a.charm")], "latest/edge")
    assert calls.read_text().splitlines()[-2] == (
        "release redis-k8s --revision=50 --channel=latest/edge --resource=redis-image:7 "
        "--resource=cert-file:2 --resource=key-file:2 --resource=ca-cert-file:2"
    )


def test_library_is_published_after_charm(calls: Path):
    release([Path("a.charm")], "latest/edge")
    assert calls.read_text().splitlines()[-1] == "publish-lib charms.redis_k8s.v0.redis"


def test_workflow_releases_once_on_runner_with_recent_skopeo():
    workflow = Path(__file__).parents[2] / ".github/workflows/release.yaml"
    jobs = yaml.safe_load(workflow.read_text())["jobs"].values()
    (job,) = [each for each in jobs if "make release" in str(each)]
    assert job["runs-on"] == "ubuntu-24.04"
    assert "strategy" not in job


@pytest.mark.parametrize(
    ("variable", "value", "text"),
    [
        ("FILE_REVISIONS", "[]", "Charmhub has no cert-file; upload a placeholder"),
        ("UPLOAD_EXIT", "1", "charmcraft upload a.charm --format=json failed"),
    ],
)
def test_failure_prevents_release(
    calls: Path, monkeypatch: pytest.MonkeyPatch, variable: str, value: str, text: str
):
    monkeypatch.setenv(variable, value)
    with pytest.raises(ReleaseError, match=text):
        release([Path("a.charm")], "latest/edge")
    assert "release " not in calls.read_text()
    assert "publish-lib" not in calls.read_text()
