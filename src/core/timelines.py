# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What continuous backup stores, as values: timelines, their segments, and what can be restored.

docs/explanation/continuous-backup.md describes the format. Times are milliseconds since 1970.
"""

import collections
import functools
import json
import re
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import asdict, dataclass, replace
from datetime import datetime, timezone
from typing import TypeVar

from core.backups import time_of

FOLDER = "continuous"
DESCRIPTION = ".json"
"""Ends the name of the description of a timeline."""
HOUR_MS = 3_600_000
MOST_FLUSHES = 1000
"""How many a description keeps; see ``thinned``."""
_FORMAT = 1
_OPTIONAL_WITH_DEFAULTS = (("database", None), ("gaps", 0))
_SEGMENT = re.compile(r"(\d{1,19})-(\d{1,19})-(\d{1,14})-([0-9a-f]{40})", re.ASCII)

T = TypeVar("T")


def hour_folder(timeline: str, time_ms: int) -> str:
    """Return the folder of the segments that end in the hour of a time."""
    hour = datetime.fromtimestamp(time_ms // 1000, timezone.utc)
    return f"{FOLDER}/{timeline}/{hour:%Y-%m-%dT%H}"


def hour_folders(timeline: str, from_ms: int, until_ms: int) -> list[str]:
    hours = range(from_ms // HOUR_MS, until_ms // HOUR_MS + 1)
    return [hour_folder(timeline, hour * HOUR_MS) for hour in hours]


@dataclass(frozen=True, slots=True)
class Segment:
    """The stream from the offset ``first`` up to ``last``, as the name of its object says."""

    timeline: str
    first: int
    last: int
    until_ms: int
    history: str
    """The replication ID at its end."""

    @property
    def path(self) -> str:
        name = f"{self.first:016d}-{self.last:016d}-{self.until_ms}-{self.history}"
        return f"{hour_folder(self.timeline, self.until_ms)}/{name}"

    @classmethod
    def named(cls, timeline: str, name: str) -> "Segment | None":
        """Read a name in the folder of an hour; None: it is not that of a segment."""
        found = _SEGMENT.fullmatch(name)
        if found is None or int(found[1]) >= int(found[2]):
            return None
        return cls(timeline, int(found[1]), int(found[2]), int(found[3]), _shared(found[4]))


@functools.lru_cache
def _shared(history: str) -> str:
    """Return one object for equal texts, because a restore can list a million segments."""
    return history


@dataclass(frozen=True)
class Flush:
    """A restore to ``time_ms`` has every write before this command, and not the command."""

    command: str
    offset: int
    time_ms: int
    database: int | None = None
    """Of a ``FLUSHDB``, if it is known."""


def thinned(flushes: Sequence[T], most: int, kind_of: Callable[[T], Hashable]) -> list[T]:
    """Return at most so many of the flushes, which are given oldest first.

    The most frequent kind loses its oldest, so that a routine flush of one database does not push
    out the accident in another.
    """
    counts: collections.Counter[Hashable] = collections.Counter()
    ranks = []
    for position, each in reversed(list(enumerate(flushes))):
        counts[kind_of(each)] += 1
        ranks.append((counts[kind_of(each)], -position))
    return [flushes[at] for at in sorted(-negated for _, negated in sorted(ranks)[:most])]


@dataclass(frozen=True)
class History:
    """From an offset on, the stream has this replication ID. A failover changes it."""

    id: str
    first: int


@dataclass(frozen=True)
class Base:
    """A full backup, and its place in the stream."""

    name: str
    history: str
    offset: int
    time_ms: int
    """It has no write that came later."""
    deployment: str


@dataclass(frozen=True)
class Timeline:
    """The description of a recording without a break."""

    name: str
    application: str
    model: str
    deployment: str
    first: int
    """The offset from which on its segments are kept."""
    first_ms: int
    """No segment ends earlier."""
    last_hour_ms: int
    """No segment ends in a later hour than this time is in."""
    histories: tuple[History, ...] = ()
    flushes: tuple[Flush, ...] = ()
    gaps: int = 0
    """How many gaps the application has had before this timeline."""

    @property
    def path(self) -> str:
        return f"{FOLDER}/{self.name}{DESCRIPTION}"

    @property
    def started_ms(self) -> int:
        """When it started, to the second. Its name begins with that time."""
        return (time_of(self.name.rpartition("-")[0]) or 0) * 1000

    def has(self, base: Base) -> bool:
        """Whether the stream of this timeline continues from a backup."""
        # A standby has the replication ID and the offsets of its source, but not always its data.
        if base.deployment != self.deployment:
            return False
        for history, following in zip(self.histories, [*self.histories[1:], None], strict=True):
            is_before_next = following is None or base.offset <= following.first
            if history.id == base.history and is_before_next:
                return base.offset >= max(self.first, history.first)
        return False

    def with_segment(self, segment: Segment, flushes: Sequence[Flush] = ()) -> "Timeline":
        """Return the description that has to be stored before a segment is."""
        # What was noted past its beginning is noted again, or a failover has undone it.
        histories = [each for each in self.histories if each.first <= segment.first]
        if not histories or histories[-1].id != segment.history:
            histories.append(History(segment.history, segment.first))
        earlier = [each for each in self.flushes if each.offset < segment.first]
        kept = thinned([*earlier, *flushes], MOST_FLUSHES, lambda f: (f.command, f.database))
        return replace(
            self,
            last_hour_ms=max(self.last_hour_ms, segment.until_ms // HOUR_MS * HOUR_MS),
            histories=tuple(histories),
            flushes=tuple(kept),
        )

    def encode(self) -> str:
        fields = asdict(self, dict_factory=_without_defaults)
        return json.dumps({"format": _FORMAT, **fields})

    @classmethod
    def decode(cls, text: str) -> "Timeline | None":
        """Return None for what is damaged, or has the format of a later release."""
        try:
            found = json.loads(text)
            if found["format"] != _FORMAT:
                return None
            return cls(
                str(found["name"]),
                str(found["application"]),
                str(found["model"]),
                str(found["deployment"]),
                int(found["first"]),
                int(found["first_ms"]),
                int(found["last_hour_ms"]),
                tuple(History(str(each["id"]), int(each["first"])) for each in found["histories"]),
                tuple(
                    Flush(
                        str(each["command"]),
                        int(each["offset"]),
                        int(each["time_ms"]),
                        int(each["database"]) if "database" in each else None,
                    )
                    for each in found["flushes"]
                ),
                int(found.get("gaps", 0)),
            )
        except (ValueError, TypeError, KeyError):
            return None


def _without_defaults(fields: list[tuple[str, object]]) -> dict[str, object]:
    return {name: value for name, value in fields if (name, value) not in _OPTIONAL_WITH_DEFAULTS}


@dataclass(frozen=True)
class Period:
    """The times of a timeline that can be restored, both ends included."""

    timeline: Timeline
    bases: tuple[Base, ...]
    """At least one, the oldest first."""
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
        """Return the backup from which a time of this period is restored."""
        usable = [each for each in self.bases if each.time_ms <= time_ms]
        # Whatever the clocks say, a backup from after a flush cannot undo it.
        for flush in self.flushes:
            if flush.time_ms >= time_ms:
                usable = [each for each in usable if each.offset <= flush.offset]
        return usable[-1] if usable else self.bases[0]


def period_of(timeline: Timeline, end: Segment | None, backups: Iterable[Base]) -> Period | None:
    """Return what a timeline with that latest segment can restore; None: nothing."""
    if end is None:
        return None
    bases = [
        each
        for each in backups
        if timeline.has(each) and each.offset < end.last and each.time_ms <= end.until_ms
    ]
    bases.sort(key=lambda each: (each.time_ms, each.offset))
    return Period(timeline, tuple(bases), end) if bases else None


@dataclass(frozen=True)
class Hole:
    """The times between two periods of one application."""

    before: Period
    after: Period

    @property
    def from_ms(self) -> int:
        return self.before.until_ms

    @property
    def until_ms(self) -> int:
        return self.after.from_ms


def holes(periods: Iterable[Period]) -> list[Hole]:
    """Return the holes, the oldest first. A restore leaves a short one too."""
    found: list[Hole] = []
    latest: dict[str, Period] = {}
    for period in sorted(periods, key=lambda each: each.from_ms):
        before = latest.get(period.timeline.deployment)
        if before and before.until_ms < period.from_ms:
            found.append(Hole(before, period))
        if not before or before.until_ms < period.until_ms:
            latest[period.timeline.deployment] = period
    return found


@dataclass(frozen=True)
class Gap:
    """The offsets of a segment that the store lacks, or of several."""

    first: int
    last: int | None
    """None: no later segment is there."""


def chain(segments: Iterable[Segment], offset: int, time_ms: int) -> list[Segment] | Gap:
    """Return the segments that lead from an offset to a time, in order; or what is missing.

    It is followed backwards, which passes over segments that lead nowhere: those of a second
    recorder, and those with writes that a failover has undone.
    """
    later = sorted((each for each in segments if each.last > offset), key=lambda s: s.until_ms)
    by_end = {each.last: each for each in later}
    found = [each for each in later if each.until_ms >= time_ms][:1]
    if not found:
        return Gap(max(by_end, default=offset), None)
    while (first := found[-1].first) > offset:
        if first not in by_end:
            return Gap(max((last for last in by_end if last < first), default=offset), first)
        found.append(by_end[first])
    return found[::-1]
