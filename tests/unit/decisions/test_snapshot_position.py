# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reading the replication ID and offset from an RDB header."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from loop.collect import snapshot_position

HISTORY = "5b0d3f6b95bd66c72f59888ed9ca299f74131821"


def rdb_string(text: str) -> bytes:
    return bytes([len(text)]) + text.encode()


def rdb_header(offset: bytes, magic: bytes = b"REDIS0010") -> bytes:
    fields = [
        ("redis-ver", rdb_string("7.2.5")),
        ("repl-id", rdb_string(HISTORY)),
        ("repl-offset", offset),
    ]
    return (
        magic
        + b"".join(b"\xfa" + rdb_string(name) + value for name, value in fields)
        + b"\xfe\x00"
    )


@pytest.mark.parametrize(
    ("stored", "offset"),
    [
        (b"\xc0\x07", 7),
        (b"\xc1\xe8\x03", 1000),
        (b"\xc2\x40\x42\x0f\x00", 1_000_000),
        (rdb_string("9876543210"), 9_876_543_210),
        (b"\x40\x0a9876543210", 9_876_543_210),
    ],
)
def test_offset_is_read_in_every_encoding(tmp_path: Path, stored: bytes, offset: int):
    (tmp_path / "dump.rdb").write_bytes(rdb_header(stored))
    assert snapshot_position(tmp_path, 0.0) == (HISTORY, offset)


def test_valkey_magic_is_accepted(tmp_path: Path):
    (tmp_path / "dump.rdb").write_bytes(rdb_header(b"\xc0\x07", b"VALKEY080"))
    assert snapshot_position(tmp_path, 0.0) == (HISTORY, 7)


def test_snapshot_older_than_last_write_is_ignored(tmp_path: Path):
    path = tmp_path / "dump.rdb"
    path.write_bytes(rdb_header(b"\xc0\x07"))
    os.utime(path, (1000, 1000))
    assert snapshot_position(tmp_path, 1001.0) == (HISTORY, 7)
    assert snapshot_position(tmp_path, 1003.0) is None


def test_unreadable_snapshot_is_ignored(tmp_path: Path):
    assert snapshot_position(tmp_path, 0.0) is None
    for text in (
        b"",
        b"REDIS",
        b"REDIS0010\xfa\xc3",
        rdb_header(b"\xc3\x01\x02"),
        rdb_header(rdb_string("-1")),
    ):
        (tmp_path / "dump.rdb").write_bytes(text)
        assert snapshot_position(tmp_path, 0.0) is None
    for length in range(9, len(rdb_header(b"\xc0\x07")) - 4):
        (tmp_path / "dump.rdb").write_bytes(rdb_header(b"\xc0\x07")[:length])
        assert snapshot_position(tmp_path, 0.0) in (None, (HISTORY, 7))
