# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What ``backup-retention`` means for continuous backup."""

import logging
from collections.abc import Sequence
from concurrent import futures
from dataclasses import replace

from backups import archive
from backups.request import Manifest, Request
from backups.store import Store
from core import timelines
from core.backups import Work, name_at, time_of
from core.timelines import Base, Segment, Timeline

logger = logging.getLogger(__name__)

_DAY_S = 24 * 3600


def apply(
    store: Store, request: Request, own: Sequence[Manifest], outdated: Sequence[str]
) -> list[str]:
    """Delete the segments that no kept period needs, and return the backups to delete.

    Args:
        store: has them.
        request: has the retention.
        own: the backups of this application, the newest first.
        outdated: those of the schedule that are beyond the retention.
    """
    horizon_s = _horizon_s(request, own)
    horizon, horizon_ms = name_at(horizon_s), int(horizon_s * 1000)
    bases = [each.base for each in own if each.base]
    deployment = request.origin.deployment
    lines = [each for each in archive.read_timelines(store) if each.deployment == deployment]
    needed = set()
    for timeline in lines:
        latest = archive.latest_segments(store, timeline)
        end = latest[-1] if latest else None
        # The one in progress is always a little behind.
        grace_ms = _DAY_S * 1000 if timeline is lines[-1] else 0
        if (end.until_ms if end else timeline.first_ms) + grace_ms < horizon_ms:
            _delete(store, timeline, end)
        elif period := timelines.period_of(timeline, end, bases):
            first = next((b for b in period.bases if b.name >= horizon), period.bases[-1])
            needed.add(first.name)
            _trim(store, timeline, first)
    automatic = [each.backup_id for each in own[1:] if each.made_by == Work.BASE.value]
    old = [*outdated, *(name for name in automatic if name < horizon)]
    return [name for name in old if name not in needed]


def _horizon_s(request: Request, own: Sequence[Manifest]) -> float:
    """Return from when on everything is kept. Bases count only where there is no schedule."""
    retention = request.retention
    horizon_s = request.began_s - retention.days * _DAY_S if retention.days else 0
    scheduled = [each for each in own if each.made_by == Work.SCHEDULE.value]
    counted = scheduled or [each for each in own if each.made_by == Work.BASE.value]
    if retention.number and len(counted) >= retention.number:
        horizon_s = max(horizon_s, time_of(counted[retention.number - 1].backup_id) or 0)
    return max(0, horizon_s)


def _trim(store: Store, timeline: Timeline, base: Base) -> None:
    listed = archive.segments(store, timeline, timeline.first_ms, base.time_ms)
    old = [each for each in listed if each.last <= base.offset]
    if not old:
        return
    # First, so that no period is listed that lacks segments.
    _change(store, timeline.name, base.offset, timeline.first_ms)
    _delete_segments(store, old)
    kept_ms = [each.until_ms for each in listed if each.last > base.offset]
    _change(store, timeline.name, base.offset, min(kept_ms, default=base.time_ms))
    logger.info("Deleted %d segments from before backup %s", len(old), base.name)


def _delete(store: Store, timeline: Timeline, end: Segment | None) -> None:
    if end:
        _change(store, timeline.name, end.last, timeline.first_ms)
        _delete_segments(store, archive.segments(store, timeline, timeline.first_ms, end.until_ms))
    store.delete(timeline.path)
    logger.info("Deleted timeline %s", timeline.name)


def _change(store: Store, name: str, first: int, first_ms: int) -> None:
    # The recorder may have changed it meanwhile.
    if timeline := archive.read_timeline(store, name):
        changed = replace(timeline, first=first, first_ms=first_ms)
        store.write(changed.path, changed.encode().encode())


def _delete_segments(store: Store, segments: Sequence[Segment]) -> None:
    pool = futures.ThreadPoolExecutor(archive.REQUESTS_AT_ONCE)
    try:
        list(pool.map(lambda each: store.delete(each.path), segments))
    finally:
        pool.shutdown(cancel_futures=True)
