# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An in-memory object store, and helpers that fill it with segments and backups."""

import collections

from msgspec.structs import asdict

from backups import archive
from backups.store import MissingError, ProtectedError, StoreError
from backups.uploader import Uploader
from core.backup_format.manifests import Manifest
from core.backup_format.timelines import Flush, MissingSegments, Segment
from core.values.backups import Origin, Work, name_at
from workload.backup_agent import CutSegment

ORIGIN = Origin("redis", "prod", "redis/0", deployment="prod/1")
A, B, C = "a" * 40, "b" * 40, "c" * 40
HOUR_S, DAY_S = 3600, 24 * 3600
BEGIN_S = 20_000 * DAY_S


class Store:
    """An in-memory object store that fails after ``writes_left`` writes and deletions."""

    def __init__(self):
        self.folders: dict[str, dict[str, bytes]] = collections.defaultdict(dict)
        self.writes_left = 10**9
        self.listings = 0
        self.refuses_overwrites = False

    def names(self, folder: str = "") -> list[str]:
        self.listings += 1
        return list(self.folders[folder])

    def read(self, path: str) -> bytes:
        folder, _, name = path.rpartition("/")
        if name not in self.folders[folder]:
            raise MissingError(path)
        return self.folders[folder][name]

    def stream(self, path: str) -> list[bytes]:
        return [self.read(path)]

    def write(self, path: str, content: bytes) -> None:
        self._change()
        folder, _, name = path.rpartition("/")
        if self.refuses_overwrites and name in self.folders[folder]:
            raise ProtectedError(path)
        self.folders[folder][name] = content

    def delete(self, path: str) -> None:
        self._change()
        folder, _, name = path.rpartition("/")
        self.folders[folder].pop(name, None)

    def _change(self) -> None:
        self.writes_left -= 1
        if self.writes_left < 0:
            raise StoreError("store unavailable")

    @property
    def segment_count(self) -> int:
        return sum(len(names) for folder, names in self.folders.items() if folder.count("/") == 2)


def timeline_of(history: str) -> str:
    """Return a timeline name that sorts in the order of the replication IDs."""
    return f"{name_at(BEGIN_S + ord(history[0]))}-{history[0]}"


def hour_segment(hour: int, history: str = A, *flushes: Flush) -> CutSegment:
    """Return the segment for one hour; its start offset is 100 times the hour."""
    until_ms = (BEGIN_S + (hour + 1) * HOUR_S) * 1000
    segment = Segment(timeline_of(history), 100 * hour, 100 * hour + 100, until_ms, history)
    return CutSegment(segment, flushes, b"x")


def record(store: Store, hours: range, history: str = A, origin: Origin = ORIGIN) -> Uploader:
    uploader = Uploader(store, origin)
    for hour in hours:
        uploader.upload(hour_segment(hour, history))
    return uploader


def back_up(store: Store, hour: int, work: Work, history: str = A, **changes) -> str:
    """Store a backup taken in the middle of an hour, and return its name."""
    time_s = BEGIN_S + hour * HOUR_S + HOUR_S // 2
    name = name_at(time_s)
    place = {"history": history, "offset": 100 * hour + 50, "copied": time_s}
    fields = {**asdict(ORIGIN), "made_by": work.value, "keys": 1, **place, **changes}
    store.write(name, b"")
    store.write(f"{name}.json", Manifest(backup_id=name, **fields).encode().encode())
    return name


def restorable_hours(store: Store) -> list[tuple[int, int]]:
    """Return the recovery windows in hours, asserting that none lacks a segment."""
    periods = archive.survey(store, archive.read_manifests(store, archive.listed(store))).periods
    for each in periods:
        assert not isinstance(
            archive.chain(store, each, each.bases[0], each.until_ms), MissingSegments
        )
    hours = [((p.from_ms // 1000 - BEGIN_S), (p.until_ms // 1000 - BEGIN_S)) for p in periods]
    return [(first // HOUR_S, last // HOUR_S) for first, last in hours]
