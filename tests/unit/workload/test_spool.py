# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Spooling of large segments to a file before upload."""

import hashlib
import io
import os
import tempfile
import tracemalloc

import pytest

from workload.spool import Spool


def test_memory_use_is_bounded():
    content, digest = os.urandom(20_000_001), hashlib.sha256()
    source = io.BytesIO(content)
    tracemalloc.start()
    try:
        for block in Spool(source, len(content)):
            digest.update(block)
        peak_bytes = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()

    assert digest.digest() == hashlib.sha256(content).digest()
    assert peak_bytes < len(content) / 4


@pytest.mark.parametrize("is_disk_full", [False, True])
def test_content_can_be_reread_for_retry(is_disk_full, monkeypatch, caplog):
    if is_disk_full:
        monkeypatch.setattr(tempfile, "TemporaryFile", lambda **_: io.FileIO("/dev/full", "w"))
    content = os.urandom(3_000_000)
    source = io.BytesIO(content + b"next")

    spool = Spool(source, len(content))

    assert b"".join(spool) == b"".join(spool) == content
    assert (len(spool), source.read()) == (len(content), b"next")
    assert ("No space left" in caplog.text) == is_disk_full


def test_length_reflects_truncated_source():
    assert len(Spool(io.BytesIO(b"abc"), 10)) == 3
