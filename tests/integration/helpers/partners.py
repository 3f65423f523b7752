# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Partner charms for the relation tests. They are local, so no test needs Charmhub."""

import shutil
import tempfile
from pathlib import Path

from charmcraft.utils import build_zip

from lab import packing
from lab.client import cache
from scripts.pack import BASE, ROOT, write_manifest

COUNTER, CA_APP, PARTNER = "counter", "authority", "partner"
SOURCES = {
    COUNTER: ROOT / "trials/counter-charm",
    CA_APP: ROOT / "tests/lab/security/ca-charm",
    PARTNER: ROOT / "tests/integration/partner-charm",
}
"""Source directory by application name."""


def pack_all(folder: Path) -> None:
    """Pack each partner charm as ``APPLICATION.charm``."""
    for app, source in SOURCES.items():
        with tempfile.TemporaryDirectory() as scratch:
            built, prime = Path(scratch, "built"), Path(scratch, "prime")
            packing.pack(source, built, cache(), BASE)
            # Reset the modification times: the lab's are too old for the ZIP format.
            ignore = shutil.ignore_patterns("__pycache__")
            shutil.copytree(built, prime, ignore=ignore, copy_function=shutil.copy)
            write_manifest(prime)
            build_zip(folder / f"{app}.charm", prime)
