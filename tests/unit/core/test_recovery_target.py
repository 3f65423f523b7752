# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Choice of the timeline and base backup for a point-in-time restore."""

import pytest
from msgspec.structs import replace

import messages
from core.backup_format.recovery_target import NoPointError, Target, choose
from core.backup_format.timelines import Base, Flush, RecoveryWindow, Segment, Timeline
from core.parsers.timestamps import format_ms


def period(name: str, *times_ms: int, application: str = "app", flushes=()) -> RecoveryWindow:
    """Return a recovery window: the last time is its end, the others are base backups."""
    *bases_ms, end_ms = times_ms
    timeline = Timeline(name, application, "prod", name, 0, 0, 0, flushes=tuple(flushes))
    bases = tuple(Base(f"{name}-{each}", "id", each, each, name) for each in bases_ms)
    return RecoveryWindow(timeline, bases, Segment(name, 0, end_ms, end_ms, "id"))


OLD, NEW = period("old", 100, 150, 200), period("new", 300, 400)
SHOP = period("shop", 50, 900, application="shop")
ALL = [NEW, SHOP, OLD]


def chosen(periods, time_ms, **selectors) -> tuple[str, int]:
    point = choose(periods, Target(time_ms, "app", "prod", **selectors))
    return point.base.name, point.time_ms


@pytest.mark.parametrize(
    ("time_ms", "selectors", "expected"),
    [
        (100, {}, ("old-100", 100)),
        (149, {}, ("old-100", 149)),
        (200, {}, ("old-150", 200)),
        (300, {}, ("new-300", 300)),
        (None, {}, ("new-300", 400)),
        (None, {"timeline": "OLD"}, ("old-150", 200)),
        (None, {"base": "old-100"}, ("old-100", 200)),
        (250, {"timeline": "shop"}, ("shop-50", 250)),
        (250, {"base": "shop-50"}, ("shop-50", 250)),
    ],
)
def test_newest_base_backup_before_target_time_is_chosen(time_ms, selectors, expected):
    assert chosen(ALL, time_ms, **selectors) == expected


@pytest.mark.parametrize(
    ("time_ms", "selectors", "reason"),
    [
        (99, {}, messages.BEFORE_PERIODS.format(first=format_ms(100))),
        (201, {}, messages.IN_GAP.format(last=format_ms(200), first=format_ms(300))),
        (401, {}, messages.AFTER_PERIODS.format(last=format_ms(400))),
        (350, {"timeline": "old"}, messages.AFTER_PERIODS.format(last=format_ms(200))),
        (120, {"base": "old-150"}, messages.BASE_TOO_NEW.format(name="old-150")),
        (120, {"base": "dump.rdb"}, messages.NOT_A_BASE.format(name="dump.rdb")),
        (120, {"timeline": "other"}, messages.NO_SUCH_TIMELINE),
    ],
)
def test_target_outside_own_recovery_windows_is_rejected(time_ms, selectors, reason):
    with pytest.raises(NoPointError) as refused:
        chosen(ALL, time_ms, **selectors)
    assert str(refused.value) == reason


def test_new_application_uses_archive_of_another_application_if_unambiguous():
    assert chosen([SHOP], None) == ("shop-50", 900)
    with pytest.raises(NoPointError, match=messages.MANY_SOURCES):
        chosen([SHOP, period("blog", 1, 2, application="blog")], None)
    with pytest.raises(NoPointError, match=messages.NO_PERIOD):
        chosen([], None)


def test_latest_selects_timeline_before_data_loss_until_it_is_restored():
    assert chosen([OLD], None, lost_ms=250) == ("old-150", 200)
    assert chosen([OLD, NEW], None, lost_ms=250) == ("old-150", 200)
    assert chosen([OLD, NEW, period("restored", 500, 600)], None, lost_ms=250)[1] == 600
    assert chosen([OLD, NEW], None, lost_ms=250, timeline="new")[1] == 400


def test_restore_to_flush_time_never_uses_later_base_backup():
    flushed = period("old", 100, 150, 200, flushes=[Flush("FLUSHALL", 140, 160)])
    assert chosen([flushed, period("twin", 155, 170)], 160) == ("old-100", 160)
    with pytest.raises(NoPointError, match="is newer than that time"):
        chosen([replace(flushed, bases=flushed.bases[1:])], 160)
