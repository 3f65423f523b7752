# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads backups and timelines from the object store.

Continuous backup uploads the replication stream in pieces called segments. A timeline is a series
of segments without gaps. Reading a timeline takes only a few requests, regardless of its age.
"""

import logging
import zlib
from collections.abc import Iterable, Sequence
from concurrent import futures
from typing import NamedTuple

import messages
from backups.store import MissingError, Store, StoreError
from core.backup_format import damage, timelines
from core.backup_format.damage import Damage, Mark
from core.backup_format.manifests import MANIFEST, Manifest
from core.backup_format.timelines import Base, MissingSegments, RecoveryWindow, Segment, Timeline
from core.values.backups import Origin, name_at, time_of
from core.values.base import replace
from core.values.restore_tests import RestoreTest

logger = logging.getLogger(__name__)

REQUESTS_AT_ONCE = 16
_READS_AT_ONCE = 32
RESTORE_TESTS = "restore-tests"
"""The store folder with each application's latest restore test result."""


# Backups


def listed(store: Store) -> list[str]:
    """Return the backups, the newest first."""
    names = set(store.names())
    return sorted((name for name in names if f"{name}{MANIFEST}" in names), reverse=True)


def read_manifest(store: Store, file: str) -> Manifest:
    return Manifest.decode(store.read(file).decode(errors="replace"))


def read_manifests(
    store: Store, names: Sequence[str], limit_s: float | None = None
) -> list[Manifest]:
    """Return the manifest of each named backup.

    If a manifest cannot be read within ``limit_s``, its entry contains only the backup ID.
    """
    pool = futures.ThreadPoolExecutor(_READS_AT_ONCE)
    try:
        reads = {name: pool.submit(read_manifest, store, f"{name}{MANIFEST}") for name in names}
        finished = futures.wait(reads.values(), limit_s).done
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    manifests, problems = [], []
    for name, read in reads.items():
        manifest = Manifest()
        try:
            if read in finished:
                manifest = read.result()
            else:
                problems.append(f"{name}: {messages.JOB_SLOW.format(seconds=limit_s)}")
        except StoreError as e:
            problems.append(f"{name}: {e}")
        manifests.append(replace(manifest, backup_id=name))
    if problems:
        logger.warning(
            "%d manifests could not be read, such as that of %s", len(problems), problems[0]
        )
    return manifests


def own_backups(store: Store, origin: Origin, since_s: float = 0) -> list[Manifest]:
    """Return this application's backups made since ``since_s``, the newest first.

    Raises StoreError if any manifest is unreadable. Skipping that manifest would make the
    retention policy act as if the backup had been deleted.
    """

    def read(name: str) -> Manifest:
        try:
            return replace(read_manifest(store, f"{name}{MANIFEST}"), backup_id=name)
        except MissingError:
            return Manifest()

    since = name_at(since_s)
    names = [name for name in listed(store) if time_of(name) is not None and name >= since]
    with futures.ThreadPoolExecutor(_READS_AT_ONCE) as pool:
        return [each for each in pool.map(read, names) if each.deployment == origin.deployment]


# Restore tests


def read_restore_tests(store: Store) -> list[RestoreTest]:
    """Return each application's latest restore test result, the newest first."""
    results = []
    for name in store.names(RESTORE_TESTS):
        path = f"{RESTORE_TESTS}/{name}"
        if result := RestoreTest.decode(store.read(path).decode(errors="replace")):
            results.append(result)
        else:
            logger.warning("%s is corrupt, or from a later revision", path)
    return sorted(results, key=lambda each: each.began_s, reverse=True)


# Timelines


def read_timeline(store: Store, name: str) -> Timeline | None:
    """Return a timeline's metadata, or None if it is missing or unusable."""
    path = f"{timelines.FOLDER}/{name}{timelines.DESCRIPTION}"
    try:
        found = Timeline.decode(store.read(path).decode(errors="replace"))
    except MissingError:
        return None
    if found is None or found.name != name:
        logger.warning("%s is corrupt, or from a later revision", path)
        return None
    return found


def read_timelines(store: Store) -> list[Timeline]:
    """Return the timelines of all applications, the oldest first."""
    return _timelines_among(store, store.names(timelines.FOLDER))


def _timelines_among(store: Store, files: Iterable[str]) -> list[Timeline]:
    suffix = timelines.DESCRIPTION
    names = [each.removesuffix(suffix) for each in sorted(files) if each.endswith(suffix)]
    with futures.ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        return [each for each in pool.map(lambda name: read_timeline(store, name), names) if each]


def own_timelines(store: Store, origin: Origin) -> list[Timeline]:
    """Return the timelines of this application, the oldest first."""
    return [each for each in read_timelines(store) if each.deployment == origin.deployment]


def segments_in(store: Store, timeline: Timeline, folder: str) -> list[Segment]:
    """Return the segments in one hourly folder."""
    found = (Segment.named(timeline.name, name) for name in store.names(folder))
    return [each for each in found if each and each.path.startswith(folder)]


def segments(store: Store, timeline: Timeline, from_ms: int, until_ms: int) -> list[Segment]:
    """Return the segments in the hourly folders that cover a time range, oldest first."""
    folders = timelines.hour_folders(timeline.name, from_ms, until_ms)
    with futures.ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        hours = list(pool.map(lambda folder: segments_in(store, timeline, folder), folders))
    return sorted((each for hour in hours for each in hour), key=lambda each: each.until_ms)


def latest_segments(store: Store, timeline: Timeline) -> list[Segment]:
    """Return the segments in the timeline's newest non-empty hourly folder, the oldest first."""
    folders = timelines.hour_folders(timeline.name, timeline.first_ms, timeline.last_hour_ms)
    for folder in reversed(folders):
        if found := segments_in(store, timeline, folder):
            return sorted(found, key=lambda each: each.until_ms)
    return []


def last_segment(store: Store, timeline: Timeline) -> Segment | None:
    latest = latest_segments(store, timeline)
    return latest[-1] if latest else None


class Survey(NamedTuple):
    periods: list[RecoveryWindow]
    """The time ranges that can be restored, oldest first."""
    damages: list[Damage]
    """The segments that are known to be damaged or missing. No recovery window spans one."""


def survey(store: Store, manifests: Iterable[Manifest]) -> Survey:
    """Return what can be restored from the given base backups."""
    bases = [each.base for each in manifests if each.base]

    def recovery_window(timeline: Timeline) -> RecoveryWindow | None:
        return timelines.recovery_window(timeline, last_segment(store, timeline), bases)

    files = store.names(timelines.FOLDER)
    based = [each for each in _timelines_among(store, files) if any(map(each.has, bases))]
    marked = _marks_among(files)
    damages = [each for timeline in based for each in confirm_damage(store, timeline, marked)]
    with futures.ThreadPoolExecutor(REQUESTS_AT_ONCE) as pool:
        whole = [each for each in pool.map(recovery_window, based) if each]
    found = [part for each in whole for part in damage.split(each, damages)]
    return Survey(sorted(found, key=lambda each: each.from_ms), damages)


def chain(
    store: Store, period: RecoveryWindow, base: Base, time_ms: int
) -> list[Segment] | MissingSegments:
    """Return the segments to replay on the backup ``base`` in order to reach ``time_ms``.

    If the store lacks some of those segments, return the missing offset range instead.
    """
    # List from one hour before the base backup. If the backup was taken on a lagging replica, its
    # data is older than its timestamp, so earlier segments are needed too.
    from_ms = max(period.timeline.first_ms, base.time_ms - timelines.HOUR_MS)
    # Listing up to one hour past ``time_ms`` is usually enough. After an outage, the next segment
    # may be later than that. In that case, list again up to the end of the recovery window.
    for until_ms in (min(time_ms + timelines.HOUR_MS, period.until_ms), period.until_ms):
        listed = segments(store, period.timeline, from_ms, until_ms)
        if listed and listed[-1].until_ms >= time_ms:
            break
    return timelines.chain(listed, base.offset, time_ms)


# Damaged segments


def marks(store: Store) -> list[Mark]:
    """Return the marks of damage in all timelines, including those of repaired segments."""
    return _marks_among(store.names(timelines.FOLDER))


def _marks_among(files: Iterable[str]) -> list[Mark]:
    return [mark for each in sorted(files) if (mark := Mark.named(each))]


def write_mark(store: Store, mark: Mark) -> None:
    """Store a mark. A failure is only logged, since a restore may have read-only credentials."""
    try:
        store.write(mark.path, b"")
    except StoreError as e:
        logger.warning("The damage could not be marked in the store: %s", e)


def checksum(store: Store, segment: Segment) -> int | None:
    """Return the CRC-32 of a stored segment; None if it is missing."""
    crc = 0
    try:
        for block in store.stream(segment.path):
            crc = zlib.crc32(block, crc)
    except MissingError:
        return None
    return crc


def confirm_damage(store: Store, timeline: Timeline, marked: Iterable[Mark]) -> list[Damage]:
    """Return the damage to a timeline that is marked, and neither repaired nor expired."""
    found = []
    for mark in marked:
        if mark.timeline != timeline.name or mark.last <= timeline.first:
            continue
        before, listed = _segments_around(store, timeline, mark)
        needed = timelines.chain(listed, mark.first, mark.until_ms)
        if isinstance(needed, MissingSegments):
            found.append(Damage(timeline, mark, before, is_missing=True))
        elif mark.checksum is not None and checksum(store, needed[-1]) == mark.checksum:
            found.append(Damage(timeline, mark, before, is_missing=False))
    return found


def _segments_around(
    store: Store, timeline: Timeline, mark: Mark
) -> tuple[Segment | None, list[Segment]]:
    """Return the last segment before a mark, and all segments in the hours from there to it."""
    listed: list[Segment] = []
    folders = timelines.hour_folders(timeline.name, timeline.first_ms, mark.until_ms)
    for folder in reversed(folders):
        listed += segments_in(store, timeline, folder)
        if earlier := [each for each in listed if each.last <= mark.first]:
            return max(earlier, key=lambda each: (each.last, each.until_ms)), listed
    return None, listed
