# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The released charms in ``tests/golden``."""

import tarfile
from pathlib import Path

from tests.lab.helpers.lab_cluster import ROOT

CHARMS = {path.parent.name: path for path in sorted(ROOT.glob("tests/golden/*/charm.tar.xz"))}
RECENT = ("b74b3d3", "edbb934")
"""The latest releases, oldest first. They support ``failover-quorum`` and a paused refresh."""
PREVIOUS = RECENT[-1]
"""The latest release. Refresh tests for older releases are marked ``long``."""


def unpack(release: str, folder: Path) -> Path:
    with tarfile.open(CHARMS[release]) as archive:
        archive.extractall(folder / "charm")
    return folder / "charm"
