# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the continuous backup archive directly from the store, on the model's network."""

import gzip
import json
import re
import subprocess
import sys
from dataclasses import asdict, dataclass
from pathlib import Path

from backups import archive
from backups.store import Store
from core.backup_format.timelines import MissingSegments, RecoveryWindow
from lab import Model
from trials import object_store

ROOT = Path(__file__).parents[3]
_PUSH = re.compile(rb"RPUSH\r\n\$6\r\nfollow\r\n\$\d+\r\n(\d+)\r\n", re.IGNORECASE)


@dataclass(frozen=True)
class ArchivedWindow:
    from_ms: int
    until_ms: int
    flushes: list[str]
    times_ms: dict[str, int]
    """Maps the sequence number of each test write to the earliest restore time that includes
    it."""


def read_windows(model: Model) -> list[ArchivedWindow]:
    """Return the recovery windows, oldest first. Fails if a segment is missing."""
    command = ["env", f"PYTHONPATH={ROOT}:{ROOT}/src", sys.executable, "-m", __name__]
    process = model.spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    printed, _ = process.communicate(model.config(object_store.APP)["info"], timeout=120)
    assert process.returncode == 0
    return [ArchivedWindow(**each) for each in json.loads(printed)]


def _read(store: Store, period: RecoveryWindow) -> ArchivedWindow:
    segments = archive.chain(store, period, period.bases[0], period.until_ms)
    assert not isinstance(segments, MissingSegments), segments
    times_ms, end = {}, None
    for segment in segments:
        line, _, commands = gzip.decompress(store.read(segment.path)).partition(b"\n")
        header, begin = json.loads(line), 0
        assert end in (None, header["from"])
        end = header["to"]
        for mark in header["marks"]:
            until = mark["offset"] - segment.first
            for number in _PUSH.findall(commands[begin:until]):
                times_ms[number.decode()] = mark["time-ms"]
            begin = until
    flushes = [each.command for each in period.flushes]
    return ArchivedWindow(period.from_ms, period.until_ms, flushes, times_ms)


if __name__ == "__main__":
    opened = Store("s3", json.load(sys.stdin), {})
    periods = archive.survey(
        opened, archive.read_manifests(opened, archive.listed(opened))
    ).periods
    print(json.dumps([asdict(_read(opened, each)) for each in periods]))
