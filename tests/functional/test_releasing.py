# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""`make release` with the real charmcraft, a fake Charmhub and a stub skopeo."""

import os
import sys
from pathlib import Path

import pytest
from charmcraft.utils import get_lib_info

from scripts.release import release
from tests.fakes.publishing import install_skopeo, packed_charm
from tests.functional.helpers.fake_charmhub import FakeCharmhub

ROOT = Path(__file__).parents[2]


@pytest.mark.long
def test_first_release_can_be_repeated(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(ROOT)
    own = get_lib_info(full_name="charms.redis_k8s.v0.redis")
    names = {"charm-name": "redis-k8s", "library-name": "redis", "library-id": own.lib_id}
    install_skopeo(tmp_path)
    files = [packed_charm(tmp_path / f"{a}.charm", architecture=a) for a in ("amd64", "arm64")]
    monkeypatch.setenv("PATH", f"{tmp_path}:{Path(sys.executable).parent}:{os.environ['PATH']}")
    monkeypatch.setenv("HOME", str(tmp_path))

    with FakeCharmhub({**names, "api": 0, "patch": own.patch - 1, "hash": "old"}) as charmhub:
        for name, value in charmhub.environment().items():
            monkeypatch.setenv(name, value)
        try:
            for _ in range(2):
                release("redis-k8s", files, "latest/edge")
        finally:
            charmhub.shutdown()

    resources = {"redis-image": 1, "cert-file": 1, "key-file": 1, "ca-cert-file": 1}
    assert [
        (each["revision"], each["channel"], {r["name"]: r["revision"] for r in each["resources"]})
        for each in charmhub.releases
    ] == [(1, "latest/edge", resources), (2, "latest/edge", resources)] * 2
    assert not charmhub.was_asked_as_docker
    assert (charmhub.library["patch"], charmhub.library["content"]) == (own.patch, own.content)
