# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The backups and timelines that releases have made, and the data that is in them."""

from __future__ import annotations

import sys
from pathlib import Path

from lab import Model
from trials import object_store

FOLDERS = {path.parent.name: path for path in sorted(Path(__file__).parent.glob("*/backups"))}
"""By release. Each has the files of ``KINDS``, their manifests ``KIND.json``, and ``KEY_FILE``."""
TIMELINES = {path.parent.name: path for path in sorted(Path(__file__).parent.glob("*/timelines"))}
"""By release. ``KIND.tar.xz`` has all objects of a store with one timeline of continuous backup.
``KIND.json`` has what the release listed of it, and a ``time`` at which ``READS`` hold."""
ARCHIVE = ".tar.xz"
KINDS = ("plain", "encrypted")
MANIFEST = ".json"
KEY_FILE = "test-key.txt"
TEST_KEY = "AGE-SECRET-KEY-13WRYN8R0Z9GSEZS3NUJZSYA858RLZC2HV7N6W3U628LJ82V80VMQ4KFPKA"
"""Protects nothing but test data."""
YEAR_2100 = 4102444800
WRITES = (
    "SET text precious",
    f"SET expiring 1 PXAT {YEAR_2100 * 1000}",
    "RPUSH list a b",
    "HSET hash field value",
    "SADD set member",
    "ZADD sorted 1.5 member",
    "XADD stream 1-1 field value",
    "SET moved elsewhere",
    "MOVE moved 3",
)
"""What is written before a backup is recorded."""
IN_BASE = 4
"""So many of ``WRITES`` are in the base backup of a timeline; the others are in its segments."""
LAST_TEXT = "changed"
LATER_WRITES = (f"SET text {LAST_TEXT}", "FLUSHALL", "SET text flushed")
"""What a timeline has after its ``time``."""
READS = {
    "GET text": "precious",
    "EXPIRETIME expiring": str(YEAR_2100),
    "LINDEX list 1": "b",
    "HGET hash field": "value",
    "SRANDMEMBER set": "member",
    "ZSCORE sorted member": "1.5",
    "XLEN stream": "1",
    "DBSIZE": "7",
    "SELECT 3": "OK",
    "GET moved": "elsewhere",
}
"""Commands, in this order, and what redis-cli prints for them once a backup is restored."""
_TRANSFER = """
import io, json, pathlib, sys, tarfile
from obstore.store import S3Store
info, direction, name, file = json.loads(sys.argv[1]), *sys.argv[2:]
store = S3Store(
    info["bucket"], prefix=info["path"], endpoint=info["endpoint"],
    access_key_id=info["access-key"], secret_access_key=info["secret-key"],
    client_options={"allow_http": True},
)
if direction == "up":
    store.put(name, pathlib.Path(file))
elif direction == "down":
    pathlib.Path(file).write_bytes(store.get(name).bytes())
elif direction == "all-up":
    with tarfile.open(file) as archive:
        for member in archive:
            store.put(member.name, archive.extractfile(member).read())
else:
    with tarfile.open(file, "w:xz") as archive:
        for each in store.list().collect():
            member = tarfile.TarInfo(each["path"])
            member.size = each["size"]
            archive.addfile(member, io.BytesIO(store.get(member.name).bytes()))
"""
"""Runs on the network of the model, where the store is."""
_LIMIT_S = 120


def download(model: Model, name: str, file: Path) -> None:
    """Copy an object of the model's store to a file."""
    _transfer(model, "down", name, file)


def upload(model: Model, name: str, file: Path) -> None:
    """Copy a file to an object of the model's store."""
    _transfer(model, "up", name, file)


def download_all(model: Model, archive: Path) -> None:
    """Copy all objects of the model's store to an archive. Their names have colons."""
    _transfer(model, "all-down", "", archive)


def upload_all(model: Model, archive: Path) -> None:
    """Copy all files of an archive to the model's store."""
    _transfer(model, "all-up", "", archive)


def _transfer(model: Model, direction: str, name: str, file: Path) -> None:
    info = model.config(object_store.APP)["info"]
    process = model.spawn([sys.executable, "-c", _TRANSFER, info, direction, name, str(file)])
    assert process.wait(_LIMIT_S) == 0, file
