# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Recovery windows around damaged segments; tests/functional/test_pitr.py finds real damage."""

import zlib

import pytest
from msgspec.structs import replace

from actions.backup_actions import _period_rows
from backups import archive, cleanup, restore_plan, worker
from backups.request import JobRequest, StoreSettings
from backups.uploader import Uploader, after_damage, find_base
from core.backup_format.damage import Mark
from core.parsers.schedule import Retention
from core.parsers.timestamps import format_ms
from core.values.backups import Work
from errors import AdapterError
from tests.unit.support.archives import (
    BEGIN_S,
    HOUR_S,
    ORIGIN,
    A,
    B,
    Store,
    back_up,
    hour_segment,
    record,
    restorable_hours,
    timeline_of,
)

REQUEST = JobRequest(Work.RESTORE, StoreSettings("s3", {}, {}), ORIGIN)


def archived(*base_hours: int, hours: int = 10, work: Work = Work.BACKUP) -> Store:
    store = Store()
    record(store, range(hours))
    for hour in base_hours:
        back_up(store, hour, work, bytes=0, sha256="0")
    return store


def damage(store: Store, hour: int, history: str = A) -> None:
    segment = hour_segment(hour, history).segment
    store.write(segment.path, b"damaged")
    archive.write_mark(store, Mark.of(segment, zlib.crc32(b"damaged")))


def at(hour: float) -> str:
    return format_ms(int(BEGIN_S + hour * HOUR_S) * 1000)


def plan(store: Store, to_time: str, **more) -> restore_plan.RestorePlan:
    return restore_plan.make(store, replace(REQUEST, to_time=to_time, **more))


def retain(store: Store, hour: int, kept: Retention) -> None:
    request = replace(REQUEST, retention=kept, began_s=BEGIN_S + hour * HOUR_S)
    assert cleanup.delete_outdated(store, request) == ""


@pytest.mark.parametrize(
    ("bases", "damaged", "windows"),
    [
        pytest.param([1], [4], [(1, 4)], id="no later base"),
        pytest.param([1, 6], [4], [(1, 4), (6, 10)], id="later base"),
        pytest.param([1, 4, 6], [4], [(1, 4), (6, 10)], id="base within the segment"),
        pytest.param([4], [4], [], id="only base within the segment"),
        pytest.param([6], [4], [(6, 10)], id="before the first base"),
        pytest.param([1, 6], [3, 4], [(1, 3), (6, 10)], id="adjacent"),
        pytest.param([1, 4, 8], [2, 6], [(1, 2), (4, 6), (8, 10)], id="twice"),
        pytest.param([1], [9], [(1, 9)], id="last segment"),
    ],
)
def test_recovery_window_does_not_span_damage(bases, damaged, windows):
    store = archived(*bases)
    for hour in damaged:
        damage(store, hour)
    assert restorable_hours(store) == windows


def test_damage_lasts_until_segment_is_put_back():
    store, path = archived(1, 6), hour_segment(4).segment.path
    damage(store, 4)
    store.delete(path)
    assert restorable_hours(store) == [(1, 4), (6, 10)]
    store.write(path, b"x")
    assert restorable_hours(store) == [(1, 10)]


def test_missing_segments_are_marked_by_restore_until_all_are_put_back():
    store, paths = archived(1, 6), [hour_segment(hour).segment.path for hour in (3, 4)]
    for path in paths:
        store.delete(path)
    with pytest.raises(AdapterError, match="is missing"):
        plan(store, at(6))

    for path in paths:
        assert restorable_hours(store) == [(1, 3), (6, 10)]
        store.write(path, b"x")
    assert restorable_hours(store) == [(1, 10)]


def test_list_shows_gap_and_names_segment(caplog):
    store = archived(1, 6)
    damage(store, 4)
    periods = worker._periods(store, archive.read_manifests(store, archive.listed(store)))
    assert [row["restorable"] for row in _period_rows(periods, "")] == [True, False, True]
    assert "a segment is damaged: " in caplog.text
    assert "/*/0000000000000400-0000000000000500-*" in caplog.text


def test_time_behind_damage_is_refused_with_its_cause_by_any_application():
    store = archived(1, 6)
    damage(store, 4)
    for origin in (ORIGIN, replace(ORIGIN, application="copy", deployment="prod/2")):
        assert [plan(store, t, origin=origin).name for t in (at(4), "latest")] == [at(4), at(10)]
        with pytest.raises(
            AdapterError, match=f"is damaged: .*; that time is in a gap: .*{at(4)}"
        ):
            plan(store, at(5), origin=origin)


def test_latest_does_not_fall_back_to_data_from_before_damage():
    store = archived(1)
    damage(store, 4)
    refusal = f"is damaged: .*; the latest restorable time is {at(4)}"
    with pytest.raises(AdapterError, match=refusal):
        plan(store, "latest")

    record(store, range(11, 14), B)
    back_up(store, 11, Work.BASE, B, bytes=0, sha256="0")
    assert plan(store, "latest").name == at(14)
    with pytest.raises(AdapterError, match=refusal):
        plan(store, "latest", timeline=timeline_of(A))

    damage(store, 11, B)
    with pytest.raises(AdapterError, match=refusal):
        plan(store, "latest")


def test_base_backup_before_damage_does_not_count():
    store = archived(1)
    damage(store, 4)
    uploader = Uploader(store, ORIGIN)
    intact = after_damage(store, uploader.timeline, uploader.marks)
    assert find_base(store, ORIGIN, intact, "") is None
    later = back_up(store, 6, Work.BASE)
    assert find_base(store, ORIGIN, intact, "") == later


def test_retention_keeps_base_after_damage_and_deletes_mark_with_its_segment():
    store = archived(0, 12, 24, 36, 48, hours=50, work=Work.SCHEDULE)
    damage(store, 30)

    retain(store, 49, Retention(number=1, days=3))
    assert restorable_hours(store) == [(0, 30), (36, 50)]

    retain(store, 49, Retention(number=1))
    assert (restorable_hours(store), archive.marks(store)) == ([(48, 50)], [])


def test_expired_timeline_leaves_no_mark():
    store = archived(1, work=Work.BASE)
    damage(store, 4)
    back_up(store, 100, Work.SCHEDULE, B)
    retain(store, 101, Retention(number=1, days=2))
    assert store.names("continuous") == []
