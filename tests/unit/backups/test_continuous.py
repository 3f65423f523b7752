# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the recorder stores, and what retention leaves of it."""

import json
import threading
from dataclasses import asdict, replace

import pytest

from backups import archive, recorder, worker
from backups.recorder import Buffer, Piece, Remark, Uploader
from backups.request import Manifest, Origin, Request, StoreSettings
from backups.store import MissingError, StoreError
from core.backups import Work, name_at
from core.schedule import Retention
from core.timelines import Flush, Gap, Segment

ORIGIN = Origin("redis", "prod", "redis/0", deployment="prod/1")
A, B = "a" * 40, "b" * 40
HOUR_S, DAY_S = 3600, 24 * 3600
BEGIN_S = 20_000 * DAY_S


class Store:
    """In memory; it refuses every change once ``changes`` are used up."""

    def __init__(self):
        self.objects: dict[str, bytes] = {}
        self.changes = 10**6
        self.listings = 0

    def names(self, folder: str = "") -> list[str]:
        self.listings += 1
        paths = [each.rpartition("/") for each in list(self.objects)]
        return [name for parent, _, name in paths if parent == folder]

    def read(self, name: str) -> bytes:
        if name not in self.objects:
            raise MissingError(name)
        return self.objects[name]

    def write(self, name: str, content: bytes) -> None:
        self._change()
        self.objects[name] = content

    def delete(self, name: str) -> None:
        self._change()
        self.objects.pop(name, None)

    def _change(self) -> None:
        self.changes -= 1
        if self.changes < 0:
            raise StoreError("it is away")


def piece(hour: int, history: str = A, *flushes: Flush) -> Piece:
    """Return the segment of an hour; the offset is 100 times the hour."""
    until_ms = (BEGIN_S + (hour + 1) * HOUR_S) * 1000
    return Piece(
        Segment(history[0], 100 * hour, 100 * hour + 100, until_ms, history), flushes, b"x"
    )


def record(store: Store, hours: range, history: str = A, origin: Origin = ORIGIN) -> Uploader:
    uploader = Uploader(store, origin)
    uploader.latest_segments()
    for hour in hours:
        uploader.store(piece(hour, history))
    return uploader


def back_up(store: Store, hour: int, work: Work, history: str = A) -> str:
    time_s = BEGIN_S + hour * HOUR_S + HOUR_S // 2
    name = name_at(time_s)
    place = {"history": history, "offset": 100 * hour + 50, "copied": time_s}
    manifest = Manifest(**asdict(ORIGIN), backup_id=name, made_by=work.value, keys=1, **place)
    store.write(name, b"")
    store.write(f"{name}.json", manifest.encode().encode())
    return name


def restorable_hours(store: Store) -> list[tuple[int, int]]:
    """Return the periods, each of which has all that it needs."""
    periods = archive.periods(store, worker.read_manifests(store, worker.listed(store)))
    for each in periods:
        assert not isinstance(archive.chain(store, each, each.bases[0], each.until_ms), Gap)
    hours = [((p.from_ms // 1000 - BEGIN_S), (p.until_ms // 1000 - BEGIN_S)) for p in periods]
    return [(first // HOUR_S, last // HOUR_S) for first, last in hours]


def retain(store: Store, hour: int, retention: Retention) -> str:
    request = Request(Work.SCHEDULE, StoreSettings("s3", {}, {}), ORIGIN, retention=retention)
    return worker.delete_outdated(store, replace(request, began_s=BEGIN_S + hour * HOUR_S))


def segment_count(store: Store) -> int:
    return sum(name.count("/") == 3 for name in store.objects)


def test_frames_are_read_however_they_are_split():
    to = {"history": A, "offset": 9, "time-ms": 7}
    flush = {"command": "FLUSHDB", "offset": 6, "time-ms": 3}
    header = {"timeline": "t", "from": {"offset": 5}, "to": to, "flushes": [flush]}
    sent = json.dumps({"segment": header, "bytes": 3}).encode() + b'\n\n{\n{"waits": "why"}\n'

    for cut in range(len(sent)):
        assert list(recorder.frames([sent[:cut], sent[cut:]])) == [
            Piece(Segment("t", 5, 9, 7, A), (Flush("FLUSHDB", 6, 3),), b"\n{\n"),
            Remark("why", ""),
        ]


def test_a_full_buffer_takes_no_more_until_a_piece_is_stored():
    buffer = Buffer(2)
    adding = threading.Thread(target=lambda: [buffer.add(piece(n)) for n in range(3)], daemon=True)
    adding.start()
    adding.join(0.2)
    assert adding.is_alive()

    assert buffer.oldest() == piece(0)
    buffer.drop_oldest()
    adding.join(30)
    assert not adding.is_alive()


def test_a_recorder_goes_on_where_its_own_application_has_ended():
    store = Store()
    record(store, range(3))
    record(store, range(5), B, replace(ORIGIN, deployment="other"))

    latest = Uploader(store, ORIGIN).latest_segments()

    position = {"history": A, "offset": 300, "time-ms": piece(2).segment.until_ms}
    assert json.loads(recorder.order(latest)) == {"timeline": "a", "positions": [position]}


def test_a_piece_that_is_sent_again_notes_its_flush_once():
    store, flush = Store(), Flush("FLUSHALL", 150, 1)
    uploader = record(store, range(1))
    store.changes = 1
    with pytest.raises(StoreError):
        uploader.store(piece(1, A, flush))
    store.changes = 9

    uploader.store(piece(1, A, flush))

    assert archive.read_timelines(store)[0].flushes == (flush,)


def test_only_a_backup_of_its_own_stream_is_the_base_of_a_timeline():
    store = Store()
    uploader = record(store, range(3))
    back_up(store, 1, Work.BACKUP, B)
    assert not uploader.has_base()

    back_up(store, 2, Work.BACKUP)
    assert uploader.has_base()


def test_a_long_timeline_is_listed_by_as_few_requests_as_a_short_one():
    store = Store()
    record(store, range(500))
    back_up(store, 0, Work.BASE)
    manifests = worker.read_manifests(store, worker.listed(store))
    store.listings = 0

    assert len(archive.periods(store, manifests)) == 1
    assert store.listings == 2


def scheduled_store() -> tuple[Store, list[str]]:
    store = Store()
    record(store, range(80))
    names = [back_up(store, 0, Work.BASE), back_up(store, 5, Work.BACKUP)]
    return store, names + [back_up(store, hour, Work.SCHEDULE) for hour in (24, 48, 72)]


@pytest.mark.parametrize("retention", [Retention(number=2), Retention(days=2)])
def test_segments_go_with_the_backups_and_one_of_the_operator_keeps_none(retention):
    store, names = scheduled_store()

    assert retain(store, 80, retention) == ""

    assert sorted(worker.listed(store)) == [names[1], *names[3:]]
    assert restorable_hours(store) == [(48, 80)]
    assert segment_count(store) == 32


@pytest.mark.parametrize("changes", [0, 1, 20, 49, 50, 51, 52])
def test_retention_that_is_cut_off_lists_no_broken_period_and_the_next_one_ends_it(changes):
    store, _ = scheduled_store()
    store.changes = changes
    assert "it is away" in retain(store, 80, Retention(number=2))
    assert restorable_hours(store) in ([(0, 80)], [(48, 80)])

    store.changes = 999
    retain(store, 80, Retention(number=2))
    assert segment_count(store) == 32


def test_the_only_base_of_a_kept_timeline_stays_however_old_it_is():
    store = Store()
    record(store, range(60))
    record(store, range(61, 80), B)
    names = [back_up(store, 0, Work.SCHEDULE), back_up(store, 61, Work.SCHEDULE, B)]

    retain(store, 80, Retention(days=1))
    assert restorable_hours(store) == [(0, 60), (61, 80)]

    retain(store, 85, Retention(days=1))
    assert restorable_hours(store) == [(61, 80)]
    assert (worker.listed(store), segment_count(store)) == (names[1:], 19)


def test_retention_leaves_other_applications_alone_and_a_recorder_does_not_undo_it():
    store, _ = scheduled_store()
    record(store, range(3), B, replace(ORIGIN, deployment="other"))
    uploader = record(store, range(0))

    retain(store, 80, Retention(number=2))
    uploader.store(piece(80))

    assert restorable_hours(store) == [(48, 81)]
    assert segment_count(store) == 33 + 3
