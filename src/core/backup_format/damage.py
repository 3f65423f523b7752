# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Damaged and missing segments, and how they split a recovery window.

A restore that finds one leaves a mark in the store. The mark applies only while the segment is as
the restore found it, so a repair needs no further step.
"""

import re
from collections.abc import Iterable
from typing import Self

import messages
from core.backup_format import timelines
from core.backup_format.timelines import RecoveryWindow, Segment, Timeline
from core.values.base import Value

_MISSING = "missing"
_MARK = re.compile(
    rf"(.+)\.(\d{{1,19}})-(\d{{1,19}})-(\d{{1,14}})-([0-9a-f]{{8}}|{_MISSING})\.damaged", re.ASCII
)


class Mark(Value):
    """An empty object whose name says that the stream between two offsets cannot be replayed."""

    timeline: str
    first: int
    last: int
    until_ms: int
    """The end time of the damaged segment, or of the first segment after the missing ones."""
    checksum: int | None
    """The CRC-32 of the damaged object; None for missing segments."""

    @property
    def path(self) -> str:
        content = _MISSING if self.checksum is None else f"{self.checksum:08x}"
        place = f"{self.first:016d}-{self.last:016d}-{self.until_ms}"
        return f"{timelines.FOLDER}/{self.timeline}.{place}-{content}.damaged"

    @classmethod
    def of(cls, segment: Segment, checksum: int | None) -> Self:
        return cls(segment.timeline, segment.first, segment.last, segment.until_ms, checksum)

    @classmethod
    def named(cls, name: str) -> Self | None:
        """Parse an object name; return None if it is not a mark's."""
        found = _MARK.fullmatch(name)
        if found is None:
            return None
        checksum = None if found[5] == _MISSING else int(found[5], 16)
        return cls(found[1], int(found[2]), int(found[3]), int(found[4]), checksum)


class Damage(Value):
    """A mark that still applies."""

    timeline: Timeline
    mark: Mark
    before: Segment | None
    """The last segment before the damage."""
    is_missing: bool

    @property
    def from_ms(self) -> int:
        """Times after this one cannot be restored from an earlier base backup."""
        return self.before.until_ms if self.before else self.timeline.first_ms

    @property
    def text(self) -> str:
        name = timelines.segment_pattern(self.timeline.name, self.mark.first, self.mark.last)
        form = messages.SEGMENT_MISSING if self.is_missing else messages.SEGMENT_DAMAGED
        return form.format(name=name)


def split(window: RecoveryWindow, damages: Iterable[Damage]) -> list[RecoveryWindow]:
    """Return the parts of a recovery window that need no damaged segment, oldest first."""
    timeline, bases, parts = window.timeline, list(window.bases), []
    for each in sorted(damages, key=lambda each: each.mark.first):
        if each.timeline.name == timeline.name:
            parts.append(timelines.recovery_window(timeline, each.before, bases))
            bases = [base for base in bases if base.offset >= each.mark.last]
    parts.append(timelines.recovery_window(timeline, window.end, bases))
    return [each for each in parts if each]
