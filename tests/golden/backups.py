# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backups and continuous backup archives made by released charms, and the data they contain."""

import sys
from pathlib import Path

from lab import Model
from trials import object_store

FOLDERS = {path.parent.name: path for path in sorted(Path(__file__).parent.glob("*/backups"))}
"""The backup fixture directory of each release. It has a plain and an encrypted backup, a JSON
manifest for each, and the encryption key."""
TIMELINES = {path.parent.name: path for path in sorted(Path(__file__).parent.glob("*/timelines"))}
"""The continuous backup fixture directory of each release. For each of ``KINDS``, ``KIND.tar.xz``
is a dump of the bucket. ``KIND.json`` has the expected ``list-backups`` output, and a ``time`` to
restore to, after which Redis must give the replies in ``READS``."""
RESTORE_TESTS = {
    path.parent.name: path for path in sorted(Path(__file__).parent.glob("*/restore-test"))
}
"""The restore test fixture directory of each release. ``peers.yaml`` is the application's peer
databag, and ``result.json`` the object ``RESTORE_TEST`` of the store."""
RESTORE_TEST = "restore-tests/demo.redis-k8s.json"
ARCHIVE = ".tar.xz"
KINDS = ("plain", "encrypted")
MANIFEST = ".json"
KEY_FILE = "test-key.txt"
TEST_KEY = "AGE-SECRET-KEY-13WRYN8R0Z9GSEZS3NUJZSYA858RLZC2HV7N6W3U628LJ82V80VMQ4KFPKA"
"""The encryption key of the fixtures. It protects only test data."""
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
"""The commands that create the data in each backup fixture."""
IN_BASE = 4
"""How many of ``WRITES`` run before continuous backup takes its base backup. The rest are archived
from the replication stream."""
LAST_TEXT = "changed"
LATER_WRITES = (f"SET text {LAST_TEXT}", "FLUSHALL", "SET text flushed")
"""Commands archived after the fixture's restore time. A restore to that time must omit them."""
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
"""Commands to run in order after a restore, each with its expected redis-cli output."""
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
"""A script that copies objects to or from the store. It runs as a separate process, because the
store is reachable only from the model's network."""
_LIMIT_S = 120


def download(model: Model, name: str, file: Path) -> None:
    """Download an object from the model's object store to a file."""
    _transfer(model, "down", name, file)


def upload(model: Model, name: str, file: Path) -> None:
    """Upload a file to the model's object store."""
    _transfer(model, "up", name, file)


def download_all(model: Model, archive: Path) -> None:
    """Download all objects into a tar archive, which avoids files with colons in their names."""
    _transfer(model, "all-down", "", archive)


def upload_all(model: Model, archive: Path) -> None:
    """Upload all files in a tar archive to the model's object store."""
    _transfer(model, "all-up", "", archive)


def _transfer(model: Model, direction: str, name: str, file: Path) -> None:
    info = model.config(object_store.APP)["info"]
    process = model.spawn([sys.executable, "-c", _TRANSFER, info, direction, name, str(file)])
    assert process.wait(_LIMIT_S) == 0, file
