# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charms at the other ends of the relations. They are local, so no test needs Charmhub."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path

from charmcraft.utils import build_zip

from lab import bases, packing
from lab.client import cache
from scripts.pack import ROOT, write_manifest

COUNTER, AUTHORITY, PARTNER = "counter", "authority", "partner"
SOURCES = {
    COUNTER: ROOT / "trials/counter-charm",
    AUTHORITY: ROOT / "tests/lab/security/ca-charm",
    PARTNER: ROOT / "tests/integration/partner-charm",
}
"""By the name of the application."""


def pack_all(folder: Path, base: str) -> None:
    """Write ``APPLICATION.charm`` of each; only the lab deploys what is packed for no base."""
    for app, source in SOURCES.items():
        with tempfile.TemporaryDirectory() as scratch:
            built, prime = Path(scratch, "built"), Path(scratch, "prime")
            packing.pack(source, built, cache(), base)
            # With new times: the lab gives its files one that is too old for an archive.
            ignore = shutil.ignore_patterns("__pycache__")
            shutil.copytree(built, prime, ignore=ignore, copy_function=shutil.copy)
            if base != bases.OWN:
                write_manifest(prime, base)
            build_zip(folder / f"{app}.charm", prime)
