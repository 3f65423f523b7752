# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Archiver uploads; tests/functional/test_archiver.py runs the archiver against Redis."""

import threading

import pytest
from msgspec.structs import replace

import constants as c
from backups import archive
from backups.archiver import Buffer, Pending
from backups.store import ProtectedError, StoreError
from backups.uploader import Uploader, find_base
from core.backup_format.timelines import MAX_FLUSHES, Flush
from core.values.backups import Work
from tests.unit.support.archives import (
    ORIGIN,
    A,
    B,
    C,
    Store,
    back_up,
    hour_segment,
    record,
    restorable_hours,
)


def test_full_buffer_blocks_until_segment_is_uploaded():
    buffer, segments = Buffer(2), [Pending(hour_segment(hour), "") for hour in range(3)]
    adding = threading.Thread(target=lambda: [*map(buffer.add, segments)], daemon=True)
    adding.start()
    adding.join(0.2)
    assert adding.is_alive()

    assert buffer.oldest() == segments[0]
    buffer.drop_oldest()
    adding.join(30)
    assert not adding.is_alive()


def test_archiver_resumes_own_timeline():
    store = Store()
    record(store, range(3))
    record(store, range(5), B, replace(ORIGIN, deployment="other"))

    assert Uploader(store, ORIGIN).found == [hour_segment(2).segment]


def test_gap_count_survives_archiver_restarts():
    store = Store()
    for hours, history in ((range(2), A), (range(2, 4), A), (range(5, 6), B), (range(7, 8), C)):
        record(store, hours, history)

    assert [each.gaps for each in archive.read_timelines(store)] == [0, 1, 2]


@pytest.mark.parametrize("hours_before", [0, 1])
def test_protected_store_is_detected_before_first_segment_and_restarts_add_nothing(hours_before):
    store = Store()
    record(store, range(hours_before))
    store.refuses_overwrites = True

    for history in (B, C):
        with pytest.raises(ProtectedError):
            record(store, range(5, 6), history)

    assert store.segment_count == hours_before
    assert len(archive.read_timelines(store)) == hours_before + 1


def test_protection_is_detected_when_timeline_continues_within_its_hour():
    store = Store()
    record(store, range(1))
    store.refuses_overwrites = True
    earlier = hour_segment(0).segment
    later = replace(earlier, first=earlier.last, last=earlier.last + 1)

    with pytest.raises(ProtectedError):
        Uploader(store, ORIGIN).upload(replace(hour_segment(0), segment=later))


def test_retried_upload_records_flush_once():
    store, flush = Store(), Flush("FLUSHALL", 150, 1)
    uploader = record(store, range(1))
    store.writes_left = 1
    with pytest.raises(StoreError):
        uploader.upload(hour_segment(1, A, flush))
    store.writes_left = 9

    uploader.upload(hour_segment(1, A, flush))

    assert archive.read_timelines(store)[0].flushes == (flush,)


def test_frequent_flushes_do_not_evict_rare_ones_from_flush_history():
    store = Store()
    accidents = (Flush("FLUSHDB", 1, 1, database=0), Flush("FLUSHALL", 2, 2))
    routine = [Flush("FLUSHDB", 150, n, database=5) for n in range(2 * MAX_FLUSHES)]
    uploader = record(store, range(0))

    uploader.upload(hour_segment(0, A, *accidents))
    uploader.upload(hour_segment(1, A, *routine))

    assert archive.read_timelines(store)[0].flushes == (*accidents, *routine[2 - MAX_FLUSHES :])


@pytest.mark.parametrize(
    "changes", [{"history": B}, {"deployment": "a standby"}], ids=["stream", "application"]
)
def test_base_backup_must_match_stream_and_application(changes):
    store = Store()
    timeline = record(store, range(3)).timeline
    back_up(store, 1, Work.BACKUP, **changes)
    assert (find_base(store, ORIGIN, timeline, ""), restorable_hours(store)) == (None, [])

    own = back_up(store, 2, Work.BACKUP)
    assert (find_base(store, ORIGIN, timeline, ""), restorable_hours(store)) == (own, [(2, 3)])


@pytest.mark.parametrize("key_id", ["", "old", "new"])
@pytest.mark.parametrize("of_backup", ["", "old", None], ids=["plain", "old key", "unknown key"])
def test_base_backup_must_use_same_encryption_key_as_segments(of_backup, key_id):
    store = Store()
    timeline = record(store, range(3)).timeline
    back_up(store, 1, Work.BASE, key_id=of_backup or "", encrypted=of_backup != "")

    assert (find_base(store, ORIGIN, timeline, key_id) is not None) == (of_backup == key_id)


def test_listing_long_timeline_takes_two_requests():
    store = Store()
    record(store, range(500))
    back_up(store, 0, Work.BASE)
    manifests = archive.read_manifests(store, archive.listed(store))
    store.listings = 0

    assert len(archive.survey(store, manifests).periods) == 1
    assert store.listings == 2


@pytest.mark.parametrize(
    ("history", "jump", "is_gap"),
    [
        (B, c.RESTORE_OFFSET_LEAD + 5000, False),
        (B, c.RESTORE_OFFSET_LEAD - 5000, False),
        (A, c.RESTORE_OFFSET_LEAD, True),
        (B, 5000, True),
        (B, c.RESTORE_OFFSET_LEAD + 100 * 2**20, True),
    ],
    ids=["restore", "writes during it", "overflow", "restart", "outage before a restore"],
)
@pytest.mark.parametrize("restarts", [False, True])
def test_restore_is_not_counted_as_a_gap(history: str, jump: int, is_gap: bool, restarts: bool):
    store = Store()
    record(store, range(1), "0" * 40)
    uploader, last, cut = Uploader(store, ORIGIN), hour_segment(2), hour_segment(3, B)
    uploader.upload(last)
    assert uploader.follows_gap
    first = last.segment.last + jump
    segment = replace(cut.segment, first=first, last=first + 100, history=history)
    uploader = Uploader(store, ORIGIN) if restarts else uploader

    assert uploader.upload(replace(cut, segment=segment)).gaps == 1 + is_gap
    assert uploader.follows_gap == Uploader(store, ORIGIN).follows_gap == is_gap
