# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Restoring an uploaded file either loads all of it, or fails and names the file's type."""

import bz2
import gzip
import io
import lzma
import os
import subprocess
import tarfile
import zipfile
from pathlib import Path

import pytest

import constants as c
from lab import server_image
from tests.functional.helpers.pod_agent import KEYS, fill
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node
from tests.functional.helpers.restore import (
    BACKUP,
    can_restore,
    restore_leftovers,
    run_restore,
    start_restore,
    take_backup,
)
from tests.unit.support.states import CREDENTIALS
from workload.agent_commands import NO_ROOM_EXIT_CODE

pytestmark = pytest.mark.extended

COMMANDS = b"*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n"
APPEND_ONLY = "it is an append-only file"


@pytest.fixture(scope="module")
def node(shared_node: Node) -> Node:
    return shared_node


@pytest.fixture(scope="module")
def dump(node: Node) -> bytes:
    """Return an RDB file with ``KEYS`` keys."""
    fill(node)
    take_backup(node)
    return backup(node).read_bytes()


@pytest.fixture(autouse=True)
def _old_data(node: Node, dump: bytes) -> None:
    node.client().flushall()
    node.client().set("old", 1)


def backup(node: Node) -> Path:
    return node.host_path(f"{c.CONFIG_DIR}/{BACKUP}")


def restore_error(node: Node, content: bytes) -> str:
    """Assert that restoring ``content`` fails and keeps the old data; return the error."""
    backup(node).write_bytes(content)
    code, output = run_restore(node)
    assert (code, node.client().keys(), restore_leftovers(node)) == (1, ["old"], set()), output
    return output


def assert_restored(node: Node, content: bytes) -> None:
    backup(node).write_bytes(content)
    assert can_restore(node) == (0, "")
    assert run_restore(node) == (0, "")
    assert (node.client().dbsize(), node.client().exists("old")) == (KEYS, 0)


def tarred(content: bytes) -> bytes:
    packed, member = io.BytesIO(), tarfile.TarInfo("dump.rdb")
    member.size = len(content)
    with tarfile.open(fileobj=packed, mode="w") as archive:
        archive.addfile(member, io.BytesIO(content))
    return packed.getvalue()


def zipped(content: bytes) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        archive.writestr("dump.rdb", content)
    return packed.getvalue()


def test_gzipped_dump_is_restored(node: Node, dump: bytes):
    # Two gzip members, as parallel compressors produce.
    assert_restored(node, gzip.compress(dump[:1000]) + gzip.compress(dump[1000:]))


def test_output_of_redis_cli_rdb_is_restored_despite_its_eof_marker(node: Node):
    node.client().flushall()
    fill(node)
    environment = {**os.environ, "REDISCLI_AUTH": CREDENTIALS["default"]}
    printed = subprocess.check_output(
        [*server_image.command("redis-cli"), "-h", node.host, "--rdb", "-"], env=environment
    )
    assert printed[-40:].isalnum()
    node.client().set("old", 1)
    assert_restored(node, printed)


def test_file_with_trailing_bytes_after_rdb_data_is_refused(node: Node, dump: bytes):
    assert APPEND_ONLY in restore_error(node, dump + COMMANDS)
    assert APPEND_ONLY in restore_error(node, dump + b"#TS:1700000000\r\n" + COMMANDS)
    assert APPEND_ONLY in restore_error(node, gzip.compress(dump + COMMANDS))
    # Without a checksum, as with rdbchecksum no.
    assert APPEND_ONLY in restore_error(node, dump[:-8] + bytes(8) + COMMANDS)
    for rest in (b"?", dump, b"a" * 40 + COMMANDS):
        output = restore_error(node, dump + rest)
        assert f"{len(rest)} bytes follow the end of the data, at byte {len(dump)}" in output


def test_file_of_another_type_is_identified_from_its_header(node: Node, dump: bytes):
    manifest = node.host_path(
        f"{c.STORAGE_DIR}/appendonlydir/appendonly.aof.manifest"
    ).read_bytes()
    for content, name in (
        (COMMANDS, APPEND_ONLY),
        (manifest, "it is the manifest of an append-only file"),
        (b'{"backup-id": "x"}', "it is JSON"),
        (b"", "it is empty"),
        (tarred(dump), "it is a tar archive"),
        (gzip.compress(tarred(dump)), "it is a tar archive"),
        (zipped(dump), "it is a zip archive"),
        (bz2.compress(dump), "it is compressed with bzip2"),
        (lzma.compress(dump), "it is compressed with xz"),
    ):
        output = restore_error(node, content)
        assert output.startswith(name)
        assert can_restore(node) == (1, output)


def test_damaged_gzip_file_is_refused(node: Node, dump: bytes):
    packed = gzip.compress(dump)
    for content in (packed[:5], packed[:-100], packed[:-8] + bytes(8), packed + b"?" * 20):
        assert restore_error(node, content).startswith("it is damaged or incomplete: ")


def test_free_space_is_checked_against_uncompressed_size(node: Node, dump: bytes):
    packed = gzip.compress(dump + bytes(20 << 20), compresslevel=1)
    backup(node).write_bytes(packed)
    # The mount is private to the agent's mount namespace.
    small_volume = f"mount -t tmpfs -o size=80m tmpfs {c.STORAGE_DIR}"
    assert start_restore(node, before=small_volume).wait(timeout=TIMEOUT_S) == NO_ROOM_EXIT_CODE
    cause = "79 MiB free, which is enough for 7 MiB of data; unpacked, it is larger"
    assert cause in node.log("restore")
