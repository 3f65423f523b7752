# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""``backup-retention`` applied to backups and archived segments."""

import itertools
import tracemalloc

import pytest
from msgspec.structs import replace

from backups import archive, cleanup
from backups.request import JobRequest, StoreSettings
from backups.store import StoreError
from core.backup_format import retention
from core.backup_format.timelines import Segment, hour_folder
from core.parsers.schedule import Retention
from core.values.backups import Work, time_of
from tests.unit.support.archives import (
    BEGIN_S,
    HOUR_S,
    ORIGIN,
    A,
    B,
    C,
    Store,
    back_up,
    hour_segment,
    record,
    restorable_hours,
    timeline_of,
)

DAYS = [f"2026-07-{day:02}T02:00:00Z" for day in range(9, 0, -1)]


def retain(store: Store, hour: float, kept: Retention) -> str:
    request = JobRequest(Work.SCHEDULE, StoreSettings("s3", {}, {}), ORIGIN, retention=kept)
    return cleanup.delete_outdated(store, replace(request, began_s=BEGIN_S + hour * HOUR_S))


@pytest.mark.parametrize("made", range(len(DAYS) + 1))
def test_newest_backups_within_both_limits_are_kept(made: int):
    names = DAYS[:made]
    now_s = time_of(DAYS[0]) + 24 * 3600
    for number, days in itertools.product((None, 1, 3, 9, 10), (None, *range(1, 10))):
        since = DAYS[days - 1] if days else None
        gone = retention.outdated(names, Retention(number, days), now_s)
        kept = [name for name in names if name not in gone]
        assert kept == names[: len(kept)]
        assert bool(kept) == bool(names)
        assert len(kept) <= (number or made)
        assert all(name >= (since or "") for name in kept[1:])
        # Only backups beyond a limit are deleted.
        assert all(names.index(n) >= (number or made) or n < (since or "") for n in gone)


@pytest.mark.parametrize(
    ("every_days", "kept"),
    [
        (1, Retention(days=1)),
        pytest.param(1, Retention(days=3), marks=pytest.mark.extended),
        pytest.param(7, Retention(days=7), marks=pytest.mark.extended),
        pytest.param(9, Retention(days=8), marks=pytest.mark.extended),
        (1, Retention(number=2, days=5)),
    ],
)
def test_age_limit_keeps_recovery_window_and_bounds_archive(every_days: int, kept: Retention):
    store, every, window = Store(), 24 * every_days, 24 * kept.days
    for hour in range(0, 3 * (window + every), every):
        record(store, range(max(0, hour - every + 2), hour + 2))
        back_up(store, hour, Work.SCHEDULE)

        assert retain(store, hour + 0.5, kept) == ""

        ((first, _),) = restorable_hours(store)
        # The oldest restorable time must be strictly before the retention window. A backup of
        # exactly the maximum age misses the start of the window by a second.
        assert first == 0 or first < hour - window
        assert store.segment_count <= 2 * window + every + 2
        assert len(archive.listed(store)) <= (kept.number or window // every + 1) + 2


def scheduled_store() -> tuple[Store, list[str]]:
    store = Store()
    record(store, range(80))
    names = [back_up(store, 0, Work.BASE), back_up(store, 5, Work.BACKUP)]
    return store, names + [back_up(store, hour, Work.SCHEDULE) for hour in (24, 48, 72)]


@pytest.mark.parametrize("kept", [Retention(number=2), Retention(days=1)])
def test_segments_expire_with_scheduled_backups_despite_manual_backup(kept):
    store, names = scheduled_store()

    assert retain(store, 80, kept) == ""

    assert sorted(archive.listed(store)) == [names[1], *names[3:]]
    assert restorable_hours(store) == [(48, 80)]
    assert store.segment_count == 32


@pytest.mark.parametrize("changes", [0, 1, 20, 49, 50, 51, 52])
def test_interrupted_cleanup_keeps_windows_valid_and_resumes(changes):
    store, _ = scheduled_store()
    store.writes_left = changes
    assert "store unavailable" in retain(store, 80, Retention(number=2))
    assert restorable_hours(store) in ([(0, 80)], [(48, 80)])

    store.writes_left = 999
    retain(store, 80, Retention(number=2))
    assert store.segment_count == 32


def two_timelines(work: Work, second: int, **of_second) -> tuple[Store, list[str]]:
    store = Store()
    record(store, range(60))
    record(store, range(second, second + 30), B)
    return store, [back_up(store, 0, work), back_up(store, second, work, B, **of_second)]


def test_old_timeline_expires_when_newer_one_covers_recovery_window():
    store, names = two_timelines(Work.SCHEDULE, 61)

    retain(store, 85, Retention(days=1))
    assert restorable_hours(store) == [(0, 60), (61, 91)]

    retain(store, 86, Retention(days=1))
    assert restorable_hours(store) == [(61, 91)]
    assert (archive.listed(store), store.segment_count) == (names[1:], 30)


@pytest.mark.parametrize("kept", [Retention(number=1), Retention(days=1)])
def test_timeline_before_long_outage_is_kept(kept):
    store, _ = two_timelines(Work.BASE, 500)

    retain(store, 501, kept)

    assert restorable_hours(store) == [(0, 60), (500, 530)]


def test_base_backups_do_not_count_towards_limit():
    store, _ = two_timelines(Work.SCHEDULE, 61)
    record(store, range(92, 95), C)
    back_up(store, 92, Work.BASE, C)

    retain(store, 93, Retention(number=2))

    assert restorable_hours(store) == [(0, 60), (61, 91), (92, 95)]


def test_empty_backups_do_not_evict_last_timeline_with_data():
    store, _ = two_timelines(Work.SCHEDULE, 61, keys=0)

    retain(store, 62, Retention(number=1))

    assert restorable_hours(store) == [(0, 60), (61, 91)]


def test_last_timeline_expires_after_continuous_backup_is_disabled():
    store = Store()
    record(store, range(5))
    back_up(store, 0, Work.BASE)
    last = back_up(store, 100, Work.SCHEDULE, B)

    retain(store, 101, Retention(number=1, days=2))

    assert (archive.listed(store), store.segment_count) == ([last], 0)


def test_cleanup_spares_other_applications_and_survives_next_upload():
    store, _ = scheduled_store()
    record(store, range(3), B, replace(ORIGIN, deployment="other"))
    uploader = record(store, range(0))

    retain(store, 80, Retention(number=2))
    uploader.upload(hour_segment(80))

    assert restorable_hours(store) == [(48, 81)]
    assert store.segment_count == 33 + 3


class BusyStore(Store):
    """A store that lists one segment per two seconds, generated on demand."""

    def __init__(self, hours: int):
        super().__init__()
        self.busy = {}
        record(self, range(hours, hours + 2))
        (timeline,) = archive.read_timelines(self)
        histories = (replace(timeline.histories[0], first=0),)
        self.write(
            timeline.path,
            replace(timeline, first=0, first_ms=BEGIN_S * 1000, histories=histories)
            .encode()
            .encode(),
        )
        back_up(self, hours + 1, Work.SCHEDULE)
        starts_s = range(BEGIN_S, BEGIN_S + hours * HOUR_S, HOUR_S)
        self.busy = {hour_folder(timeline.name, each * 1000): each for each in starts_s}

    def names(self, folder: str = "") -> list[str]:
        if (start_s := self.busy.pop(folder, None)) is None:
            return super().names(folder)
        seconds = range(start_s, start_s + HOUR_S, 2)
        paths = (Segment(timeline_of(A), 1, 2, each * 1000, A).path for each in seconds)
        return [path.rpartition("/")[2] for path in paths]


@pytest.mark.parametrize(
    "hours",
    [pytest.param(8, marks=pytest.mark.extended), pytest.param(30 * 24, marks=pytest.mark.long)],
)
@pytest.mark.timeout(3600)
def test_segment_deletion_uses_bounded_memory(hours: int):
    store = BusyStore(hours)
    before = store.writes_left
    tracemalloc.start()
    try:
        assert retain(store, hours + 2, Retention(number=1)) == ""
        peak_mib = tracemalloc.get_traced_memory()[1] / 2**20
    finally:
        tracemalloc.stop()
    print(f"{peak_mib:.1f} MiB for {before - store.writes_left} deletions")
    assert not store.busy and peak_mib < 12


def test_unreadable_manifest_prevents_deletion(monkeypatch):
    store, names = scheduled_store()
    read = store.read

    def refuses_one(path: str) -> bytes:
        if path == f"{names[3]}.json":
            raise StoreError("SlowDown")
        return read(path)

    monkeypatch.setattr(store, "read", refuses_one)

    assert retain(store, 80, Retention(days=1)) == "Old backups were not deleted: SlowDown"
    assert store.segment_count == 80


def test_last_non_empty_backup_is_kept():
    store = Store()
    record(store, range(80))
    with_keys = back_up(store, 0, Work.BASE)
    for hour in (24, 48):
        back_up(store, hour, Work.SCHEDULE, keys=0)

    retain(store, 49, Retention(number=2))

    assert with_keys in archive.listed(store)
