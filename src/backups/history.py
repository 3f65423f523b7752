# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The point-in-time recovery data for ``list-backups``: recovery windows and flush commands."""

from collections.abc import Sequence

from core.backup_format import timelines
from core.backup_format.timelines import RecoveryWindow
from core.values.base import Record, Value


class Span(Value):
    """A time range that is either a recovery window or a gap between two recovery windows."""

    from_ms: int
    until_ms: int
    timeline: str
    """The name of the window's timeline; empty for a gap."""
    application: str
    model: str


class FlushEntry(Value):
    """A ``FLUSHALL`` or ``FLUSHDB`` command that continuous backup has recorded.

    Restoring to ``time_ms`` recovers the data as it was just before the command.
    """

    time_ms: int
    command: str
    database: int | None
    timeline: str
    application: str
    model: str


class History(Record):
    """The recovery windows and flushes of all applications in a store, newest first."""

    spans: tuple[Span, ...] = ()
    deletions: tuple[FlushEntry, ...] = ()

    @classmethod
    def of(cls, periods: Sequence[RecoveryWindow]) -> "History":
        spans, deletions = [], []
        for period in periods:
            line = period.timeline
            names = (line.name, line.application, line.model)
            spans.append(Span(period.from_ms, period.until_ms, *names))
            for each in period.flushes:
                deletions.append(FlushEntry(each.time_ms, each.command, each.database, *names))
        for hole in timelines.holes(periods):
            line = hole.after.timeline
            spans.append(Span(hole.from_ms, hole.until_ms, "", line.application, line.model))
        return cls(
            tuple(sorted(spans, key=lambda each: (each.from_ms, each.until_ms), reverse=True)),
            tuple(sorted(deletions, key=lambda each: each.time_ms, reverse=True)),
        )
