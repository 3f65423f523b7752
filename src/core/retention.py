# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Which backups and segments ``backup-retention`` deletes. Times are milliseconds since 1970.

The recovery window starts at the *horizon*. To restore that time takes the last base backup before
it, so this backup and all segments after it are kept, whatever their age.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from core import timelines
from core.backups import Work, name_at, time_of
from core.manifests import Manifest
from core.schedule import Retention
from core.timelines import Base, Segment, Timeline

DAY_MS = 24 * timelines.HOUR_MS


@dataclass(frozen=True)
class Cleanup:
    """What to delete."""

    trimmed: tuple[tuple[Timeline, Base], ...]
    """Each of these timelines loses its segments before that base backup."""
    expired: tuple[tuple[Timeline, Segment | None], ...]
    """Whole timelines, each with its last segment."""
    backups: tuple[str, ...]


def plan(
    retention: Retention,
    now_s: float,
    backups: Sequence[Manifest],
    ends: Sequence[tuple[Timeline, Segment | None]],
) -> Cleanup:
    """Return what to delete of one application.

    Args:
        retention: the value of the option.
        now_s: when the latest backup started.
        backups: those of the application, the newest first.
        ends: its timelines, the oldest first, each with its last segment.
    """
    scheduled = [each for each in backups if each.made_by == Work.SCHEDULE.value]
    horizon_ms = _horizon_ms(retention, now_s, scheduled)
    bases = [each.base for each in backups if each.base]
    # After the loss of all data, empty backups must not replace those that can bring it back.
    last_with_keys = next((each.backup_id for each in backups if each.keys), None)
    needed = {last_with_keys, next((each.backup_id for each in scheduled if each.keys), None)}
    covered_ms = max((t for t in map(_time_ms, backups) if t <= horizon_ms), default=0)
    trimmed, expired = [], []
    for timeline, end in ends:
        period = timelines.period_of(timeline, end, bases)
        has_last_keys = period is not None and any(b.name == last_with_keys for b in period.bases)
        # The latest timeline may be in progress, and its segments come later than its backups.
        limit_ms = horizon_ms - DAY_MS if timeline is ends[-1][0] else covered_ms
        end_ms = end.until_ms if end else timeline.first_ms
        if end_ms < limit_ms and not has_last_keys:
            expired.append((timeline, end))
        elif period:
            earlier = [each for each in period.bases if each.time_ms <= horizon_ms]
            # The next one becomes the first some day. Without it, no segment would ever expire.
            later = period.bases[len(earlier) :] if retention.days else ()
            first = earlier[-1] if earlier else period.bases[0]
            needed |= {first.name, *(each.name for each in later[:1])}
            trimmed.append((timeline, first))
    automatic = [each for each in backups[1:] if each.made_by == Work.BASE.value]
    old = outdated([each.backup_id for each in scheduled], retention, now_s)
    old += [each.backup_id for each in automatic if _time_ms(each) < horizon_ms]
    return Cleanup(tuple(trimmed), tuple(expired), tuple(n for n in old if n not in needed))


def outdated(names: Sequence[str], retention: Retention, now_s: float) -> list[str]:
    """Return the backups beyond either limit. They are given newest first, and that one stays."""
    kept = set(names[: retention.number])
    oldest = name_at(now_s - retention.days * DAY_MS / 1000) if retention.days else ""
    return [name for name in names[1:] if name not in kept or name < oldest]


def _horizon_ms(retention: Retention, now_s: float, scheduled: Sequence[Manifest]) -> int:
    """Only scheduled backups count for a number, because each restart can cause another kind."""
    if retention.days:
        return int(now_s * 1000) - retention.days * DAY_MS
    if retention.number and len(scheduled) >= retention.number:
        return _time_ms(scheduled[retention.number - 1])
    return 0


def _time_ms(backup: Manifest) -> int:
    return backup.base.time_ms if backup.base else (time_of(backup.backup_id) or 0) * 1000
