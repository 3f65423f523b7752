# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fills the lab's cache with what ``make test`` would otherwise build or download in a test."""

import tempfile
from pathlib import Path

from lab.client import cache
from lab.images import image
from lab.packing import pack
from tests.golden import unpack_previous
from tests.lab.clients.helpers import shops
from trials import object_store

if __name__ == "__main__":
    image("prometheus", cache())
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        release = unpack_previous(folder)
        for number, charm in enumerate((release, shops.charm(folder), object_store.CHARM)):
            pack(charm, folder / str(number), cache())
