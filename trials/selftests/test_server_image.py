# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The trials run the server that ``IMAGE`` selects, and no other."""

from pathlib import Path
from unittest.mock import Mock

import pytest

from lab import Model
from lab.images import ImageError
from trials import server_image
from trials.cluster import ROOT, Cluster

CHARMHUB_CHARM = ROOT / "tests/lab/charmhub-charm"
SERVER = "usr/local/bin/redis-server"
LOADER = "usr/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2"


def make_root(root: Path) -> Path:
    for name in (SERVER, LOADER, "usr/bin/redis-server"):
        (root / name).parent.mkdir(parents=True)
        (root / name).touch()
    return root


@pytest.mark.parametrize("host", ["host", "missing"])
@pytest.mark.parametrize("name", [SERVER, LOADER, "usr/local"])
@pytest.mark.parametrize("is_absolute", [True, False], ids=["absolute", "relative"])
def test_link_out_of_image_is_refused(tmp_path: Path, name: str, host: str, is_absolute: bool):
    make_root(tmp_path / "host")
    root = make_root(tmp_path / "image")
    link, target = root / name, tmp_path / host / name
    link.rename(tmp_path / "replaced")
    link.symlink_to(target if is_absolute else target.relative_to(link.parent, walk_up=True))
    with pytest.raises(ImageError, match="leads out of its image"):
        server_image.command(image=str(root))


def test_link_within_image_keeps_its_name(tmp_path: Path):
    """The server takes its mode from its name."""
    link = make_root(tmp_path) / "usr/local/bin/redis-sentinel"
    link.symlink_to("redis-server")
    assert server_image.command("redis-sentinel", str(tmp_path))[-1] == str(link)


@pytest.mark.parametrize(
    ("variable", "charm", "image", "expected"),
    [
        ("", CHARMHUB_CHARM, "", {}),
        ("valkey-9", CHARMHUB_CHARM, "", {"redis-image": "valkey-9"}),
        ("redis-7.0", CHARMHUB_CHARM, "", {"redis-image": "redis-7.0"}),
        ("valkey-9", CHARMHUB_CHARM, "redis-8.0", {"redis-image": "redis-8.0"}),
        ("valkey-9", ROOT, "", {}),
    ],
    ids=["unset", "set", "stand-in", "own-image", "replaced-by-lab"],
)
def test_cluster_gives_selected_image_to_any_charm(
    variable: str,
    charm: Path,
    image: str,
    expected: dict[str, str],
    monkeypatch: pytest.MonkeyPatch,
):
    monkeypatch.setenv("IMAGE", variable)
    deploy = Mock()
    monkeypatch.setattr(Cluster, "deploy", deploy)
    monkeypatch.setattr(Cluster, "until_formed", Mock())
    Cluster(Mock(Model), charm, image=image).form(1)
    deploy.assert_called_once_with(1, {}, expected)
