# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a snapshot says of itself; tests/functional has snapshots of real Redis."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from loop.collect import snapshot_position

HISTORY = "5b0d3f6b95bd66c72f59888ed9ca299f74131821"


def plain(text: str) -> bytes:
    return bytes([len(text)]) + text.encode()


def head(offset: bytes, magic: bytes = b"REDIS0010") -> bytes:
    told = [("redis-ver", plain("7.2.5")), ("repl-id", plain(HISTORY)), ("repl-offset", offset)]
    return magic + b"".join(b"\xfa" + plain(name) + value for name, value in told) + b"\xfe\x00"


@pytest.mark.parametrize(
    ("stored", "offset"),
    [
        (b"\xc0\x07", 7),
        (b"\xc1\xe8\x03", 1000),
        (b"\xc2\x40\x42\x0f\x00", 1_000_000),
        (plain("9876543210"), 9_876_543_210),
        (b"\x40\x0a9876543210", 9_876_543_210),
    ],
)
def test_the_offset_is_read_however_it_is_stored(tmp_path: Path, stored: bytes, offset: int):
    (tmp_path / "dump.rdb").write_bytes(head(stored))
    assert snapshot_position(tmp_path, 0.0) == (HISTORY, offset)


def test_valkey_writes_another_word_of_nine_bytes(tmp_path: Path):
    (tmp_path / "dump.rdb").write_bytes(head(b"\xc0\x07", b"VALKEY080"))
    assert snapshot_position(tmp_path, 0.0) == (HISTORY, 7)


def test_a_snapshot_from_before_the_last_write_says_nothing(tmp_path: Path):
    path = tmp_path / "dump.rdb"
    path.write_bytes(head(b"\xc0\x07"))
    os.utime(path, (1000, 1000))
    assert snapshot_position(tmp_path, 1001.0) == (HISTORY, 7)
    assert snapshot_position(tmp_path, 1003.0) is None


def test_what_cannot_be_read_says_nothing(tmp_path: Path):
    assert snapshot_position(tmp_path, 0.0) is None
    for text in (b"", b"REDIS", b"REDIS0010\xfa\xc3", head(b"\xc3\x01\x02"), head(plain("-1"))):
        (tmp_path / "dump.rdb").write_bytes(text)
        assert snapshot_position(tmp_path, 0.0) is None
    for cut in range(9, len(head(b"\xc0\x07")) - 4):
        (tmp_path / "dump.rdb").write_bytes(head(b"\xc0\x07")[:cut])
        assert snapshot_position(tmp_path, 0.0) in (None, (HISTORY, 7))
