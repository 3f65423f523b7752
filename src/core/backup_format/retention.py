# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Decides which backups and replication stream segments ``backup-retention`` deletes.

The *horizon* is the oldest time that must stay restorable. Restoring to that time needs the last
base backup before the horizon and all later segments, so these are kept regardless of their age.
Times are Unix times in milliseconds.
"""

from collections.abc import Sequence

from core.backup_format import timelines
from core.backup_format.damage import Mark
from core.backup_format.manifests import Manifest
from core.backup_format.timelines import Base, Segment, Timeline
from core.parsers.schedule import Retention
from core.values.backups import Work, name_at, time_of
from core.values.base import Value

DAY_MS = 24 * timelines.HOUR_MS


class Cleanup(Value):
    """The segments, timelines and backups to delete."""

    trimmed: tuple[tuple[Timeline, Base], ...]
    """Pairs of a timeline and a base backup. Segments older than the base backup are deleted."""
    expired: tuple[tuple[Timeline, Segment | None], ...]
    """Timelines to delete entirely, each with its last segment."""
    backups: tuple[str, ...]


def plan(
    retention: Retention,
    now_s: float,
    backups: Sequence[Manifest],
    ends: Sequence[tuple[Timeline, Segment | None]],
    marks: Sequence[Mark],
) -> Cleanup:
    """Apply the retention policy to one application's backups and timelines.

    Args:
        retention: the parsed ``backup-retention`` option.
        now_s: when the latest backup started.
        backups: the application's backups, newest first.
        ends: pairs of a timeline and its last segment, oldest first.
        marks: the marks of damaged segments.
    """
    scheduled = [each for each in backups if each.made_by == Work.SCHEDULE]
    horizon_ms = _horizon_ms(retention, now_s, scheduled)
    bases = [each.base for each in backups if each.base]
    # Always keep the newest backups that contain keys. After a total data loss, retention could
    # otherwise leave only backups of the empty dataset.
    last_with_keys = next((each.backup_id for each in backups if each.keys), None)
    needed = {last_with_keys, next((each.backup_id for each in scheduled if each.keys), None)}
    covered_ms = max((t for t in map(_time_ms, backups) if t <= horizon_ms), default=0)
    trimmed, expired = [], []
    for timeline, end in ends:
        period = timelines.recovery_window(timeline, end, bases)
        has_last_keys = period is not None and any(b.name == last_with_keys for b in period.bases)
        # The latest timeline may still be active, and its newest segments may not be uploaded yet.
        # So keep that timeline for one day longer than the retention period.
        limit_ms = horizon_ms - DAY_MS if timeline is ends[-1][0] else covered_ms
        end_ms = end.until_ms if end else timeline.first_ms
        if end_ms < limit_ms and not has_last_keys:
            expired.append((timeline, end))
        elif period:
            earlier = [each for each in period.bases if each.time_ms <= horizon_ms]
            # If retention is by age, also keep the first base backup inside the retention period.
            # Restores will need that backup when the base backup before it expires.
            later = period.bases[len(earlier) :] if retention.days else ()
            first = earlier[-1] if earlier else period.bases[0]
            needed |= {first.name, *(each.name for each in later[:1])}
            # Damage expires nothing, since it may be repaired. But keep the first base backup
            # after it, where the next recovery window starts.
            for mark in marks:
                if mark.timeline == timeline.name and mark.last > first.offset:
                    after = [each.name for each in period.bases if each.offset >= mark.last]
                    needed.update(after[:1])
            trimmed.append((timeline, first))
    automatic = [each for each in backups[1:] if each.made_by == Work.BASE]
    old = outdated([each.backup_id for each in scheduled], retention, now_s)
    old += [each.backup_id for each in automatic if _time_ms(each) < horizon_ms]
    return Cleanup(tuple(trimmed), tuple(expired), tuple(n for n in old if n not in needed))


def outdated(names: Sequence[str], retention: Retention, now_s: float) -> list[str]:
    """Return the backups that exceed the count or age limit.

    The newest backup is never returned. ``names`` must be sorted newest first.
    """
    kept = set(names[: retention.number])
    oldest = name_at(now_s - retention.days * DAY_MS / 1000) if retention.days else ""
    return [name for name in names[1:] if name not in kept or name < oldest]


def _horizon_ms(retention: Retention, now_s: float, scheduled: Sequence[Manifest]) -> int:
    """Return the oldest time that must stay restorable.

    Only scheduled backups count towards ``retention.number``. Automatic base backups do not,
    because any restart can create one.
    """
    if retention.days:
        return int(now_s * 1000) - retention.days * DAY_MS
    if retention.number and len(scheduled) >= retention.number:
        return _time_ms(scheduled[retention.number - 1])
    return 0


def _time_ms(backup: Manifest) -> int:
    return backup.base.time_ms if backup.base else (time_of(backup.backup_id) or 0) * 1000
