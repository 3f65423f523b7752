# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The storage format of continuous backup, and the recovery windows derived from it."""

import pytest
from msgspec.structs import replace

from core.backup_format import timelines
from core.backup_format.timelines import Base, Flush, History, MissingSegments, Segment, Timeline

A, B = "a" * 40, "b" * 40
LINE = Timeline("t", "redis", "prod", "uuid/1", 100, 1000, 0, (History(A, 100), History(B, 300)))


def segment(first: int, last: int, history: str = A) -> Segment:
    return Segment("t", first, last, 10 * last, history)


def test_stored_format_is_stable():
    path = f"continuous/t/1970-01-01T00/0000000000000100-0000000000000200-2000-{A}"
    stored = (
        '{"format": 1, "name": "t", "application": "redis", "model": "prod", '
        '"deployment": "uuid/1", "first": 100, "first_ms": 1000, "last_hour_ms": 0, '
        f'"histories": [{{"id": "{A}", "first": 100}}, {{"id": "{B}", "first": 300}}], '
        '"flushes": [{"command": "FLUSHDB", "offset": 150, "time_ms": 1500}]}'
    )
    line = replace(LINE, flushes=(Flush("FLUSHDB", 150, 1500),))

    assert segment(100, 200).path == path
    assert Segment.named("t", path.rpartition("/")[2]) == segment(100, 200)
    assert (line.encode(), Timeline.decode(stored)) == (stored, line)


@pytest.mark.parametrize("text", ["", "[]", "{}", LINE.encode().replace(": 1,", ": 2,", 1)])
def test_corrupt_or_newer_timeline_is_ignored(text):
    assert Timeline.decode(text) is None


@pytest.mark.parametrize(
    ("history", "offset", "is_base"),
    [(A, 99, False), (A, 100, True), (A, 301, False), (B, 301, True), ("c" * 40, 200, False)],
)
def test_base_backup_must_match_replication_id_and_offsets_of_timeline(history, offset, is_base):
    assert LINE.has(Base("name", history, offset, 0, LINE.deployment)) is is_base


def test_segment_from_earlier_offset_drops_later_replication_ids_and_flushes():
    line = replace(LINE, flushes=(Flush("FLUSHDB", 150, 1500), Flush("FLUSHALL", 250, 2500)))

    after = line.with_segment(segment(200, 400, "c" * 40))

    assert after.histories == (History(A, 100), History("c" * 40, 200))
    assert after.flushes == line.flushes[:1]


def test_recovery_windows_start_at_base_backup_and_gaps_are_per_application():
    places = [("1", A, 150, 1500), ("2", A, 250, 2500), ("3", B, 600, 6000)]
    bases = [Base(*each, LINE.deployment) for each in places]
    first = timelines.recovery_window(LINE, segment(300, 400), bases)
    second = timelines.recovery_window(replace(LINE, first=500), segment(600, 700), bases)
    other = replace(second, timeline=replace(LINE, deployment="other"))

    assert (first.from_ms, first.until_ms) == (1500, 4000)
    assert [first.base_for(time_ms).name for time_ms in (2499, 2500)] == ["1", "2"]
    assert [(h.from_ms, h.until_ms) for h in timelines.holes([second, first])] == [(4000, 6000)]
    assert timelines.holes([first, other]) == []
    assert timelines.recovery_window(LINE, segment(100, 140), bases) is None


def test_segment_chain_skips_abandoned_branches_and_reports_missing_segments():
    whole = [segment(100, 200), segment(200, 300), segment(300, 400), segment(400, 500)]

    assert timelines.chain([*whole, segment(200, 320, B)], 250, 3500) == whole[1:3]
    assert timelines.chain([whole[0], *whole[2:]], 150, 4500) == MissingSegments(200, whole[2])
    assert timelines.chain(whole[:2], 150, 4500) == MissingSegments(300, None)
