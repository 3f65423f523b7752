# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Finds the backup and the segments that a restore needs."""

from collections.abc import Sequence

import messages
from backups import archive
from backups.request import JobRequest
from backups.store import MissingError, Store
from core.backup_format import recovery_target, timelines
from core.backup_format.damage import Mark
from core.backup_format.manifests import MANIFEST, Manifest
from core.backup_format.recovery_target import NoPointError, Point, Target
from core.backup_format.timelines import MissingSegments, RecoveryWindow, Segment
from core.parsers import timestamps
from core.values.base import Value
from errors import JobError


class RestorePlan(Value):
    backup: str
    manifest: Manifest
    """The backup's metadata. For a manually uploaded file, only the size is known."""
    point: Point | None
    """The target of a point-in-time restore; None when restoring only a backup."""
    segments: Sequence[Segment]
    warning: str

    @property
    def name(self) -> str:
        """The backup ID or target timestamp that names this restore in the unit status."""
        return timestamps.format_ms(self.point.time_ms) if self.point else self.backup


def make(store: Store, request: JobRequest) -> RestorePlan:
    """Return the plan for a restore. Raises AdapterError if the data is not available."""
    backup, point, segments, warning = request.restores, None, [], ""
    if request.to_time:
        point, warning = _find_point(store, request)
        backup, segments = point.base.name, _find_segments(store, point)
    manifest = _find_manifest(store, backup)
    if manifest.deployment not in ("", request.origin.deployment):
        foreign = messages.FOREIGN_BACKUP.format(app=manifest.application, model=manifest.model)
        warning = "; ".join(filter(None, (foreign, warning)))
    return RestorePlan(backup, manifest, point, segments, warning)


def _find_manifest(store: Store, name: str) -> Manifest:
    # List first, so that a missing bucket is not reported as a missing backup.
    if name not in store.names():
        raise JobError(messages.NO_SUCH_BACKUP)
    try:
        manifest = archive.read_manifest(store, f"{name}{MANIFEST}")
    except MissingError:
        return Manifest(bytes=store.size(name))
    if manifest.bytes is None or not manifest.sha256:
        raise JobError(messages.BAD_MANIFEST.format(file=f"{name}{MANIFEST}"))
    return manifest


def _find_point(store: Store, request: JobRequest) -> tuple[Point, str]:
    """Return the restore point, and a warning if a newer timeline had to be skipped."""
    periods, damages = archive.survey(store, archive.read_manifests(store, archive.listed(store)))
    target = _target(request)
    try:
        point = recovery_target.choose(periods, target, damages)
    except NoPointError as e:
        if unusable := _unusable(store, periods, target, after_ms=0):
            raise JobError(f"{e}; {unusable}") from e
        raise
    is_open = target.time_ms is None and not (target.timeline or target.base)
    return point, _unusable(store, periods, target, point.time_ms) if is_open else ""


def _find_segments(store: Store, point: Point) -> list[Segment]:
    found = archive.chain(store, point.period, point.base, point.time_ms)
    if not isinstance(found, MissingSegments):
        return found
    timeline, last = point.period.timeline.name, None
    if following := found.following:
        last = following.first
        archive.write_mark(store, Mark(timeline, found.first, last, following.until_ms, None))
    name = timelines.segment_pattern(timeline, found.first, last)
    raise JobError(messages.SEGMENT_MISSING.format(name=name))


def _target(request: JobRequest) -> Target:
    lost_ms = request.started_empty_ms
    is_recent = request.began_s * 1000 - lost_ms < recovery_target.AFTER_LOSS_MS
    return Target(
        time_ms=timestamps.parse_ms(request.to_time),
        application=request.origin.application,
        model=request.origin.model,
        timeline=request.timeline,
        base=request.restores,
        lost_ms=lost_ms if is_recent else None,
    )


def _unusable(
    store: Store, periods: Sequence[RecoveryWindow], target: Target, after_ms: int
) -> str:
    """Return a message about a timeline that cannot be restored; empty if none is found.

    Two kinds of timeline are reported:

    - any timeline with unreadable metadata;
    - a timeline of the target application that starts after ``after_ms`` and has no base backup.
    """
    usable = {each.timeline.name for each in periods}
    for file in sorted(store.names(timelines.FOLDER), reverse=True):
        name = file.removesuffix(timelines.DESCRIPTION)
        if name == file or name in usable:
            continue
        found = archive.read_timeline(store, name)
        if found is None:
            return messages.BAD_TIMELINE.format(file=f"{timelines.FOLDER}/{file}")
        is_own = (found.model, found.application) == (target.model, target.application)
        if is_own and found.first_ms > after_ms:
            return messages.NO_BASE.format(name=name)
    return ""
