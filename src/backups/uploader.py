# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Uploads the segments of continuous backup, and maintains their timeline's metadata."""

import time
from collections.abc import Iterable

import constants as c
from backups import archive
from backups.store import Store
from core.backup_format.damage import Mark
from core.backup_format.manifests import Manifest
from core.backup_format.timelines import Segment, Timeline
from core.values.backups import Origin
from core.values.base import replace
from workload.backup_agent import CutSegment

CHECK_PERIOD_S = 60.0
"""How often to check whether the timeline's metadata or base backup was deleted, or a segment
was found damaged."""
_AROUND_RESTORE_BYTES = 16 << 20
"""How much clients may write around a restore for it to be recognised by its offset."""


class Uploader:
    """Appends segments to an application's latest timeline.

    The constructor queries the object store to find that timeline.
    """

    def __init__(self, store: Store, origin: Origin):
        self.store, self._origin = store, origin
        own = archive.own_timelines(store, origin)
        self.timeline = own[-1] if own else None
        self.oldest_ms = own[0].first_ms if own else 0
        """The approximate end time of the oldest stored segment; 0 if no segment is stored."""
        self.found: list[Segment] = archive.latest_segments(store, own[-1]) if own else []
        """The latest segments that the store had at startup, oldest first."""
        self._last = self.last_found
        self._earlier_gaps = own[-2].gaps if len(own) > 1 else 0
        self._own_names = {each.name for each in own}
        self.marks = self._own_marks()
        """The marks of damaged segments in the application's timelines."""
        self._checked_s = time.monotonic()
        self._overwritten = ""
        """The latest timeline whose metadata the store has let this uploader overwrite."""
        if self.timeline and not self.found:
            # The last archiver may have stopped at a refused overwrite. Test with its metadata,
            # so that no restart adds an object that the store would refuse to delete.
            self._test_overwrite(self.timeline)

    @property
    def last_found(self) -> Segment | None:
        return self.found[-1] if self.found else None

    @property
    def follows_gap(self) -> bool:
        """Whether writes before the current timeline may be missing from the archive."""
        return self.timeline is not None and self.timeline.gaps > self._earlier_gaps

    def upload(self, cut: CutSegment) -> Timeline:
        """Update the timeline's metadata, upload the segment, and return the metadata."""
        segment, origin, known = cut.segment, self._origin, self.timeline
        if known is None or known.name != segment.timeline:
            names = (segment.timeline, origin.application, origin.model, origin.deployment)
            self._earlier_gaps = known.gaps if known else 0
            has_gap = known is not None and not _follows_restore(self._last, segment)
            gaps = self._earlier_gaps + has_gap
            known = Timeline(*names, segment.first, segment.until_ms, last_hour_ms=0, gaps=gaps)
        wanted = known.with_segment(segment, cut.flushes)
        self._own_names.add(wanted.name)
        is_check_due = time.monotonic() - self._checked_s > CHECK_PERIOD_S
        if wanted != self.timeline or is_check_due:
            wanted = self._write_metadata(wanted)
        if is_check_due:
            self.marks, self._checked_s = self._own_marks(), time.monotonic()
        if wanted.name != self._overwritten:
            self._test_overwrite(wanted)
        self.store.write(segment.path, cut.content)
        self._last = segment
        self.oldest_ms = self.oldest_ms or segment.until_ms
        return wanted

    def _own_marks(self) -> tuple[Mark, ...]:
        return tuple(m for m in archive.marks(self.store) if m.timeline in self._own_names)

    def _test_overwrite(self, timeline: Timeline) -> None:
        """Rewrite the metadata unchanged, so that a store that refuses this fails at once.

        Otherwise it would fail when the metadata first changes, up to an hour later.
        """
        stored = archive.read_timeline(self.store, timeline.name) or timeline
        self.store.write(stored.path, stored.encode().encode())
        self._overwritten = stored.name

    def _write_metadata(self, wanted: Timeline) -> Timeline:
        stored = archive.read_timeline(self.store, wanted.name)
        if stored:
            # Do not overwrite the timeline's stored start position. The retention cleanup, which
            # runs in another process, advances that position when it deletes old segments.
            wanted = replace(wanted, first=stored.first, first_ms=stored.first_ms)
        if wanted != stored:
            self.store.write(wanted.path, wanted.encode().encode())
        self.timeline = wanted
        return wanted


def _follows_restore(last: Segment | None, first: Segment) -> bool:
    """Whether only a restore lies between two segments: nothing else jumps that far ahead."""
    if last is None or last.history == first.history:
        return False
    return abs(first.first - last.last - c.RESTORE_OFFSET_LEAD) <= _AROUND_RESTORE_BYTES


def after_damage(store: Store, timeline: Timeline, marks: Iterable[Mark]) -> Timeline:
    """Return the part of a timeline that follows its last damaged segment."""
    ends = [each.mark.last for each in archive.confirm_damage(store, timeline, marks)]
    return replace(timeline, first=max([timeline.first, *ends]))


def restorable_since_ms(store: Store, origin: Origin, timeline: Timeline) -> int:
    """Return the time of the timeline's oldest base backup; 0 if it has none."""
    bases = (each.base for each in _backups_during(store, origin, timeline))
    return min((each.time_ms for each in bases if each and timeline.has(each)), default=0)


def _backups_during(store: Store, origin: Origin, timeline: Timeline) -> list[Manifest]:
    return archive.own_backups(store, origin, timeline.first_ms / 1000 - CHECK_PERIOD_S)


def find_base(store: Store, origin: Origin, timeline: Timeline, key_id: str) -> str | None:
    """Return the timeline's latest base backup that uses the current encryption key.

    Backups with an older key do not count, since the operator may discard that key.
    """
    for each in _backups_during(store, origin, timeline):
        has_key = (each.key_id, each.encrypted) == (key_id, bool(key_id))
        if has_key and each.base and timeline.has(each.base):
            return each.backup_id
    return None
