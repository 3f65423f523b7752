# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The stored state of each released version, and the source of the latest."""

import tarfile
from pathlib import Path

HERE = Path(__file__).parent
RELEASES = (
    "2635fe8",
    "07fed81",
    "328af6a",
    "210abee",
    "b74b3d3",
    "edbb934",
    "a0010b2",
    "c2c5acb",
    "76a27f3",
)
"""The commit of each version, from 1 on. It names the directory of that version's records."""
PREVIOUS = RELEASES[-1]
"""The only version that runs beside this one, in a refresh or a rollback."""
ARCHIVE = "charm.tar.xz"


def unpack_previous(folder: Path) -> Path:
    """Extract the source of the latest release into a new directory in ``folder``."""
    with tarfile.open(HERE / PREVIOUS / ARCHIVE) as archive:
        archive.extractall(folder / "charm")
    return folder / "charm"
