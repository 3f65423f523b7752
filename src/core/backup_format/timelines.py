# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The continuous backup format: timelines, segments and recovery windows.

See docs/contribute/design/continuous-backup.md. Times are Unix times in milliseconds.
"""

import collections
import functools
import json
import re
from collections.abc import Callable, Hashable, Iterable, Sequence
from datetime import UTC, datetime
from typing import Self

from msgspec import convert, to_builtins

from core.values.backups import time_of
from core.values.base import Value, replace

FOLDER = "continuous"
DESCRIPTION = ".json"
"""The suffix of a timeline's metadata object."""
HOUR_MS = 3_600_000
MAX_FLUSHES = 1000
"""The maximum number of FLUSHALL and FLUSHDB commands listed in a timeline's metadata."""
_FORMAT = 1
_SEGMENT = re.compile(r"(\d{1,19})-(\d{1,19})-(\d{1,14})-([0-9a-f]{40})", re.ASCII)


def hour_folder(timeline: str, time_ms: int) -> str:
    """Return the hourly folder for segments that end at ``time_ms``."""
    hour = datetime.fromtimestamp(time_ms // 1000, UTC)
    return f"{FOLDER}/{timeline}/{hour:%Y-%m-%dT%H}"


def hour_folders(timeline: str, from_ms: int, until_ms: int) -> list[str]:
    hours = range(from_ms // HOUR_MS, until_ms // HOUR_MS + 1)
    return [hour_folder(timeline, hour * HOUR_MS) for hour in hours]


def segment_pattern(timeline: str, first: int, last: int | None) -> str:
    """Return the path of the segments between two offsets, with ``*`` for what is unknown."""
    end = "*" if last is None else f"{last:016d}"
    return f"{FOLDER}/{timeline}/*/{first:016d}-{end}-*"


class Segment(Value):
    """A stored part of the replication stream, from offset ``first`` to ``last``."""

    timeline: str
    first: int
    last: int
    until_ms: int
    history: str
    """The replication ID at the end of the segment."""

    @property
    def path(self) -> str:
        name = f"{self.first:016d}-{self.last:016d}-{self.until_ms}-{self.history}"
        return f"{hour_folder(self.timeline, self.until_ms)}/{name}"

    @classmethod
    def named(cls, timeline: str, name: str) -> Self | None:
        """Parse an object name; return None if it is not a segment's."""
        found = _SEGMENT.fullmatch(name)
        if found is None or int(found[1]) >= int(found[2]):
            return None
        return cls(timeline, int(found[1]), int(found[2]), int(found[3]), _intern(found[4]))


@functools.lru_cache
def _intern(history: str) -> str:
    """Intern a replication ID to save memory: a restore can list a million segments."""
    return history


class Flush(Value, omit_defaults=True):
    """A FLUSHALL or FLUSHDB. Restoring to ``time_ms`` recovers the data just before it."""

    command: str
    offset: int
    time_ms: int
    database: int | None = None
    """The database of a ``FLUSHDB``, if known."""


def thin_flushes[T](flushes: Sequence[T], most: int, kind_of: Callable[[T], Hashable]) -> list[T]:
    """Shorten a list of FLUSHALL and FLUSHDB commands (oldest first) to ``most`` entries.

    ``kind_of`` groups the entries, for example by database. The largest group loses its oldest
    entries first. That way, routine flushes of one database cannot evict the entry for an
    accidental flush of another database.
    """
    counts: collections.Counter[Hashable] = collections.Counter()
    ranks = []
    for position, each in reversed(list(enumerate(flushes))):
        counts[kind_of(each)] += 1
        ranks.append((counts[kind_of(each)], -position))
    return [flushes[at] for at in sorted(-negated for _, negated in sorted(ranks)[:most])]


class History(Value):
    """A replication ID and the offset at which it starts. Each failover adds one."""

    id: str
    first: int


class Base(Value):
    """A base backup and its position in the replication stream."""

    name: str
    history: str
    offset: int
    time_ms: int
    """The backup contains no write after this time."""
    deployment: str


class Timeline(Value):
    """The metadata of a timeline, which is a gapless archive of the replication stream."""

    name: str
    application: str
    model: str
    deployment: str
    first: int
    """The first offset that is still retained."""
    first_ms: int
    """No segment of this timeline ends before this time."""
    last_hour_ms: int
    """Segments are stored in one folder per hour. This is the start time of the newest folder."""
    histories: tuple[History, ...] = ()
    flushes: tuple[Flush, ...] = ()
    gaps: int = 0
    """The number of gaps in the application's continuous backup before this timeline began,
    without those that restores have left."""

    @property
    def path(self) -> str:
        return f"{FOLDER}/{self.name}{DESCRIPTION}"

    @property
    def started_ms(self) -> int:
        """The start time, parsed from the timeline's name with second precision."""
        return (time_of(self.name.rpartition("-")[0]) or 0) * 1000

    def has(self, base: Base) -> bool:
        """Whether this timeline can be replayed on top of a base backup."""
        # Reject another deployment's backup. A standby shares its source's replication ID and
        # offsets, but its data may differ.
        if base.deployment != self.deployment:
            return False
        for history, successor in zip(self.histories, [*self.histories[1:], None], strict=True):
            is_before_next = successor is None or base.offset <= successor.first
            if history.id == base.history and is_before_next:
                return base.offset >= max(self.first, history.first)
        return False

    def with_segment(self, segment: Segment, flushes: Sequence[Flush] = ()) -> Timeline:
        """Return this timeline's metadata, updated to include a new segment.

        The caller must upload the metadata before the segment.
        """
        # The metadata may already list replication IDs and flushes past the start of this segment.
        # A failover may have invalidated those entries, so replace them with the segment's own.
        histories = [each for each in self.histories if each.first <= segment.first]
        if not histories or histories[-1].id != segment.history:
            histories.append(History(segment.history, segment.first))
        earlier = [each for each in self.flushes if each.offset < segment.first]
        kept = thin_flushes([*earlier, *flushes], MAX_FLUSHES, lambda f: (f.command, f.database))
        return replace(
            self,
            last_hour_ms=max(self.last_hour_ms, segment.until_ms // HOUR_MS * HOUR_MS),
            histories=tuple(histories),
            flushes=tuple(kept),
        )

    def encode(self) -> str:
        fields = to_builtins(self)
        if not self.gaps:
            del fields["gaps"]
        return json.dumps({"format": _FORMAT, **fields})

    @classmethod
    def decode(cls, text: str) -> Self | None:
        """Parse the metadata; return None if it is corrupt or has a newer format."""
        try:
            found = json.loads(text)
            is_complete = "histories" in found and "flushes" in found
            return convert(found, cls) if is_complete and found["format"] == _FORMAT else None
        except ValueError, TypeError, KeyError:
            return None


class RecoveryWindow(Value):
    """A restorable time range of a timeline, including both ends."""

    timeline: Timeline
    bases: tuple[Base, ...]
    """The base backups, oldest first. Never empty."""
    end: Segment

    @property
    def from_ms(self) -> int:
        return self.bases[0].time_ms

    @property
    def until_ms(self) -> int:
        return self.end.until_ms

    @property
    def flushes(self) -> list[Flush]:
        flushes = self.timeline.flushes
        return [each for each in flushes if self.from_ms <= each.time_ms <= self.until_ms]

    def base_for(self, time_ms: int) -> Base:
        """Return the base backup to use for a restore to ``time_ms``."""
        usable = [each for each in self.bases if each.time_ms <= time_ms]
        # If a FLUSHALL or FLUSHDB ran at or after the target time, use only backups from before
        # that command. Compare replication offsets, because clocks may be skewed.
        for flush in self.flushes:
            if flush.time_ms >= time_ms:
                usable = [each for each in usable if each.offset <= flush.offset]
        return usable[-1] if usable else self.bases[0]


def recovery_window(
    timeline: Timeline, end: Segment | None, backups: Iterable[Base]
) -> RecoveryWindow | None:
    """Return the recovery window of a timeline whose last segment is ``end``, if it has one."""
    if end is None:
        return None
    bases = [
        each
        for each in backups
        if timeline.has(each) and each.offset < end.last and each.time_ms <= end.until_ms
    ]
    bases.sort(key=lambda each: (each.time_ms, each.offset))
    return RecoveryWindow(timeline, tuple(bases), end) if bases else None


class WindowGap(Value):
    """The unrestorable time between two recovery windows of one application."""

    from_ms: int
    until_ms: int
    after: RecoveryWindow


def holes(periods: Iterable[RecoveryWindow]) -> list[WindowGap]:
    """Return the gaps between recovery windows, oldest first. Every restore causes a short gap."""
    found: list[WindowGap] = []
    latest: dict[str, RecoveryWindow] = {}
    for period in sorted(periods, key=lambda each: each.from_ms):
        before = latest.get(period.timeline.deployment)
        if before and before.until_ms < period.from_ms:
            found.append(WindowGap(before.until_ms, period.from_ms, period))
        if not before or before.until_ms < period.until_ms:
            latest[period.timeline.deployment] = period
    return found


class MissingSegments(Value):
    """A range of offsets for which the store has no segment."""

    first: int
    following: Segment | None
    """The next stored segment, which starts where the range ends."""


def chain(
    segments: Iterable[Segment], offset: int, time_ms: int
) -> list[Segment] | MissingSegments:
    """Return the consecutive segments from ``offset`` up to ``time_ms``, or the missing range.

    Some stored segments are dead ends, such as duplicates from a second archiver or writes lost in
    a failover. To avoid them, the search runs backwards from ``time_ms``.
    """
    later = sorted((each for each in segments if each.last > offset), key=lambda s: s.until_ms)
    by_end = {each.last: each for each in later}
    found = [each for each in later if each.until_ms >= time_ms][:1]
    if not found:
        return MissingSegments(max(by_end, default=offset), None)
    while (first := found[-1].first) > offset:
        if first not in by_end:
            return MissingSegments(
                max((last for last in by_end if last < first), default=offset), found[-1]
            )
        found.append(by_end[first])
    return found[::-1]
