# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads what continuous backup has in the store, with few requests however long it has run."""

import logging
from collections.abc import Iterable
from concurrent import futures

from backups.request import Manifest
from backups.store import MissingError, Store
from core import timelines
from core.timelines import Base, Gap, Period, Segment, Timeline

logger = logging.getLogger(__name__)

REQUESTS_AT_ONCE = 16


def read_timeline(store: Store, name: str) -> Timeline | None:
    """Return None if it has been deleted, or cannot be used."""
    path = f"{timelines.FOLDER}/{name}{timelines.DESCRIPTION}"
    try:
        found = Timeline.decode(store.read(path).decode(errors="replace"))
    except MissingError:
        return None
    if found is None or found.name != name:
        logger.warning("%s is damaged, or of a later revision", path)
        return None
    return found


def read_timelines(store: Store) -> list[Timeline]:
    """Return the timelines of all applications, the oldest first."""
    files = sorted(store.names(timelines.FOLDER))
    suffix = timelines.DESCRIPTION
    names = [each.removesuffix(suffix) for each in files if each.endswith(suffix)]
    with futures.ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        return [each for each in pool.map(lambda name: read_timeline(store, name), names) if each]


def _segments_in(store: Store, timeline: Timeline, folder: str) -> list[Segment]:
    found = (Segment.named(timeline.name, name) for name in store.names(folder))
    return [each for each in found if each and each.path.startswith(folder)]


def segments(store: Store, timeline: Timeline, from_ms: int, until_ms: int) -> list[Segment]:
    """Return the segments that end in the hours from one time to another, the oldest first."""
    folders = timelines.hour_folders(timeline.name, from_ms, until_ms)
    with futures.ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        hours = list(pool.map(lambda folder: _segments_in(store, timeline, folder), folders))
    return sorted((each for hour in hours for each in hour), key=lambda each: each.until_ms)


def latest_segments(store: Store, timeline: Timeline) -> list[Segment]:
    """Return the segments of the last hour that has any, the oldest first."""
    folders = timelines.hour_folders(timeline.name, timeline.first_ms, timeline.last_hour_ms)
    for folder in reversed(folders):
        if found := _segments_in(store, timeline, folder):
            return sorted(found, key=lambda each: each.until_ms)
    return []


def periods(store: Store, manifests: Iterable[Manifest]) -> list[Period]:
    """Return what can be restored from these backups on, the oldest first."""
    bases = [each.base for each in manifests if each.base]

    def period_of(timeline: Timeline) -> Period | None:
        latest = latest_segments(store, timeline)
        return timelines.period_of(timeline, latest[-1] if latest else None, bases)

    based = [each for each in read_timelines(store) if any(map(each.has, bases))]
    with futures.ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        found = [each for each in pool.map(period_of, based) if each]
    return sorted(found, key=lambda each: each.from_ms)


def chain(store: Store, period: Period, base: Base, time_ms: int) -> list[Segment] | Gap:
    """Return the segments that lead from a base to a time of its period, or what is missing."""
    # The copy of a replica that lags is older than its time says.
    from_ms = max(period.timeline.first_ms, base.time_ms - timelines.HOUR_MS)
    # While no primary serves, no segment ends.
    for until_ms in (min(time_ms + timelines.HOUR_MS, period.until_ms), period.until_ms):
        listed = segments(store, period.timeline, from_ms, until_ms)
        if listed and listed[-1].until_ms >= time_ms:
            break
    return timelines.chain(listed, base.offset, time_ms)
