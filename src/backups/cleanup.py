# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Deletes expired backups and segments from the store."""

import logging
from collections.abc import Iterable
from concurrent import futures

import messages
from backups import archive
from backups.request import JobRequest
from backups.store import Store, StoreError
from core.backup_format import retention, timelines
from core.backup_format.damage import Mark
from core.backup_format.manifests import MANIFEST
from core.backup_format.timelines import Base, Segment, Timeline
from core.parsers.schedule import Retention
from core.values.base import replace

logger = logging.getLogger(__name__)


def delete_outdated(store: Store, request: JobRequest) -> str:
    """Delete expired backups and segments. Return an error message, or "" on success."""
    if request.retention == Retention():
        return ""
    try:
        backups = archive.own_backups(store, request.origin)
        own = archive.own_timelines(store, request.origin)
        ends = [(each, archive.last_segment(store, each)) for each in own]
        marks = archive.marks(store)
        cleanup = retention.plan(request.retention, request.began_s, backups, ends, marks)
        for timeline, end in cleanup.expired:
            _delete(store, timeline, end, [m for m in marks if m.timeline == timeline.name])
        for timeline, base in cleanup.trimmed:
            _trim(store, timeline, base)
            old = [m for m in marks if m.timeline == timeline.name and m.last <= base.offset]
            _delete_objects(store, (each.path for each in old))
        for name in cleanup.backups:
            store.delete(name)
            store.delete(f"{name}{MANIFEST}")
            logger.info("Deleted backup %s", name)
    except StoreError as e:
        return messages.NOT_DELETED.format(reason=e)
    return ""


def _trim(store: Store, timeline: Timeline, base: Base) -> None:
    # Advance the timeline's start before deleting segments. Otherwise list-backups could show a
    # recovery window whose segments are already gone.
    _move_start(store, timeline.name, base.offset, timeline.first_ms)
    count, kept_ms = _delete_segments(store, timeline, base.offset, base.time_ms)
    if count or kept_ms // timelines.HOUR_MS > timeline.first_ms // timelines.HOUR_MS:
        _move_start(store, timeline.name, base.offset, kept_ms)
        logger.info("Deleted %d segments from before backup %s", count, base.name)


def _delete(store: Store, timeline: Timeline, end: Segment | None, marks: Iterable[Mark]) -> None:
    if end:
        _move_start(store, timeline.name, end.last, timeline.first_ms)
        _delete_segments(store, timeline, None, end.until_ms)
    _delete_objects(store, (each.path for each in marks))
    store.delete(timeline.path)
    logger.info("Deleted timeline %s", timeline.name)


def _move_start(store: Store, name: str, first: int, first_ms: int) -> None:
    # Reread the metadata, which the archiver may have changed.
    timeline = archive.read_timeline(store, name)
    if timeline and (timeline.first, timeline.first_ms) != (first, first_ms):
        changed = replace(timeline, first=first, first_ms=first_ms)
        store.write(changed.path, changed.encode().encode())


def _delete_segments(
    store: Store, timeline: Timeline, offset: int | None, until_ms: int
) -> tuple[int, int]:
    """Delete a timeline's segments up to a replication offset; delete all if ``offset`` is None.

    The store keeps segments in one folder per hour. This function searches the folders up to
    ``until_ms``, one at a time to limit memory use.

    Returns the number of deleted segments and the end time of the oldest remaining segment.
    That time is capped at ``until_ms``.
    """
    count, kept_ms = 0, until_ms
    for folder in timelines.hour_folders(timeline.name, timeline.first_ms, until_ms):
        old = []
        for each in archive.segments_in(store, timeline, folder):
            if offset is None or each.last <= offset:
                old.append(each.path)
            else:
                kept_ms = min(kept_ms, each.until_ms)
        _delete_objects(store, old)
        count += len(old)
    return count, kept_ms


def _delete_objects(store: Store, paths: Iterable[str]) -> None:
    with futures.ThreadPoolExecutor(archive.REQUESTS_AT_ONCE) as pool:
        list(pool.map(store.delete, paths))
