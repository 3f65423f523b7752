# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""`make release` with the real charmcraft, a fake Charmhub and a stub skopeo."""

import os
import sys
import zipfile
from pathlib import Path

import pytest
from charmcraft.utils import get_lib_info

from scripts.release import release
from tests.functional.helpers.fake_charmhub import FakeCharmhub

ROOT = Path(__file__).parents[2]
SKOPEO = """#!/bin/sh
echo '{"Digest": "sha256:0", "Architecture": "amd64"}'
"""


@pytest.mark.long
def test_both_bases_and_library_are_released(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(ROOT)
    own = get_lib_info(full_name="charms.redis_k8s.v0.redis")
    names = {"charm-name": "redis-k8s", "library-name": "redis", "library-id": own.lib_id}
    (tmp_path / "skopeo").write_text(SKOPEO)
    (tmp_path / "skopeo").chmod(0o755)
    files = [tmp_path / "22.04.charm", tmp_path / "24.04.charm"]
    for file in files:
        with zipfile.ZipFile(file, "w") as archive:
            archive.write("metadata.yaml")
    monkeypatch.setenv("PATH", f"{tmp_path}:{Path(sys.executable).parent}:{os.environ['PATH']}")
    monkeypatch.setenv("HOME", str(tmp_path))

    with FakeCharmhub({**names, "api": 0, "patch": own.patch - 1, "hash": "old"}) as charmhub:
        for name, value in charmhub.environment().items():
            monkeypatch.setenv(name, value)
        try:
            release("redis-k8s", files, "latest/edge")
        finally:
            charmhub.shutdown()

    resources = {"redis-image": 3, "cert-file": 1, "key-file": 1, "ca-cert-file": 1}
    assert [
        (each["revision"], each["channel"], {r["name"]: r["revision"] for r in each["resources"]})
        for each in charmhub.releases
    ] == [(1, "latest/edge", resources), (2, "latest/edge", resources)]
    assert (charmhub.library["patch"], charmhub.library["content"]) == (own.patch, own.content)
