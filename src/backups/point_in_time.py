# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The part of ``backups.worker`` that finds and fetches what a restore to a time needs."""

import collections
import itertools
import json
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent import futures
from dataclasses import dataclass

import messages
from backups import archive
from backups.job import JobError
from backups.request import Manifest, Request
from backups.store import MissingError, Store
from core import moments, points, timelines
from core.points import NoPointError, Point, Wish
from core.timelines import Gap, Period, Segment

_READS_AHEAD = 8
_PROGRESS_PERIOD_S = 3.0


@dataclass(frozen=True)
class Route:
    """The way to a point: its full backup, and then these segments."""

    point: Point
    segments: Sequence[Segment]
    warning: str


def find_route(store: Store, manifests: Sequence[Manifest], request: Request) -> Route:
    """Return the way to the time of a request, by the names in the store.

    Raises:
        AdapterError: there is none.
    """
    periods, wish = archive.periods(store, manifests), _wish(request)
    try:
        point = points.choose(periods, wish)
    except NoPointError as e:
        if unusable := _unusable(store, periods, wish, after_ms=0):
            raise JobError(f"{e}; {unusable}") from e
        raise
    found = archive.chain(store, point.period, point.base, point.time_ms)
    if isinstance(found, Gap):
        folder = f"{timelines.FOLDER}/{point.period.timeline.name}"
        last = "*" if found.last is None else f"{found.last:016d}"
        name = f"{folder}/*/{found.first:016d}-{last}-*"
        raise JobError(messages.SEGMENT_MISSING.format(name=name))
    # Else the operator would take an older timeline for the latest.
    is_open = wish.time_ms is None and not (wish.timeline or wish.base)
    return Route(point, found, _unusable(store, periods, wish, point.time_ms) if is_open else "")


def _wish(request: Request) -> Wish:
    lost_ms = request.started_empty_ms
    is_recent = request.began_s * 1000 - lost_ms < points.AFTER_LOSS_MS
    return Wish(
        time_ms=moments.parse_ms(request.to_time),
        application=request.origin.application,
        model=request.origin.model,
        timeline=request.timeline,
        base=request.restores,
        lost_ms=lost_ms if is_recent else None,
    )


def _unusable(store: Store, periods: Sequence[Period], wish: Wish, after_ms: int) -> str:
    """Name a timeline that may have been meant, and has no period; empty: there is none."""
    usable = {each.timeline.name for each in periods}
    for file in sorted(store.names(timelines.FOLDER), reverse=True):
        name = file.removesuffix(timelines.DESCRIPTION)
        if name == file or name in usable:
            continue
        found = archive.read_timeline(store, name)
        if found is None:
            return messages.BAD_TIMELINE.format(file=f"{timelines.FOLDER}/{file}")
        is_own = (found.model, found.application) == (wish.model, wish.application)
        if is_own and found.first_ms > after_ms:
            return messages.NO_BASE.format(name=name)
    return ""


def segment_blocks(store: Store, route: Route, show: Callable[[str], None]) -> Iterator[bytes]:
    """Yield the segments as the pod agent reads them: each after a line that describes it."""
    first, last = route.segments[0].first, route.segments[-1].last
    shown_s = time.monotonic()
    for segment, content in zip(route.segments, _fetched(store, route.segments), strict=True):
        line = {
            "name": segment.path,
            "first": segment.first,
            "last": segment.last,
            "bytes": len(content),
        }
        yield f"{json.dumps(line)}\n".encode() + content
        if time.monotonic() - shown_s >= _PROGRESS_PERIOD_S:
            percent = 100 * (segment.last - first) // (last - first)
            show(messages.RESTORE_PLAYS.format(percent=percent))
            shown_s = time.monotonic()


def _fetched(store: Store, segments: Sequence[Segment]) -> Iterator[bytes]:
    """Read a few ahead: most are small, so the time goes into waiting for the store."""
    pool = futures.ThreadPoolExecutor(_READS_AHEAD)
    try:
        reads = (pool.submit(_read, store, each) for each in segments)
        begun = collections.deque(itertools.islice(reads, _READS_AHEAD))
        while begun:
            content = begun.popleft().result()
            begun.extend(itertools.islice(reads, 1))
            yield content
    finally:
        pool.shutdown(wait=False, cancel_futures=True)


def _read(store: Store, segment: Segment) -> bytes:
    try:
        return store.read(segment.path)
    except MissingError as e:
        raise JobError(messages.SEGMENT_MISSING.format(name=segment.path)) from e
