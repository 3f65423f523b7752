# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Makes a full backup.

A backup consists of two objects in the store: an RDB file and a manifest. The manifest is written
last, and only backups with a manifest are listed.

While a backup runs, the store also has a marker object, ``NAME.UNIT.unfinished``. If the job is
killed, a later job finds the marker and deletes the leftover RDB file. An RDB file without a
marker is left alone, because an operator may have uploaded it.
"""

import json
import logging
from collections.abc import Sequence

from msgspec.structs import asdict

import messages
from backups import archive
from backups.job import CancelledError, Job, Transfer
from backups.store import Store, StoreError
from core.backup_format.manifests import MANIFEST, Manifest
from core.values.backups import Origin, name_at
from core.values.base import replace
from errors import AdapterError, DumpAbortedError, JobError, NameTakenError, WorkloadError

logger = logging.getLogger(__name__)

UNFINISHED = ".unfinished"
"""The suffix of the in-progress marker."""
DUMP_TRIES = 3
"""Redis aborts a dump if its fork runs out of memory, or if it changes its role."""


def create(job: Job) -> None:
    """Upload a snapshot, named after the request's start time."""
    request, store = job.request, job.store
    name, origin = name_at(request.began_s), request.origin
    # List the store first, so that an unreachable store fails the job before Redis takes a
    # snapshot.
    marks = [each for each in store.names() if each.endswith(UNFINISHED)]
    own = f".{origin.unit.replace('/', '-')}{UNFINISHED}"
    # A unit makes one backup at a time, so any in-progress marker of this unit was left by an
    # interrupted backup. Delete interrupted backups first, since they may have filled the store.
    _remove_unfinished(store, origin, [each for each in marks if each.endswith(own)])
    expected_bytes, mark = job.agent.measure().bytes, name + own
    # Two backups that start in the same second get the same name. Each unit writes its in-progress
    # marker first and then lists the store. At least one unit therefore sees the other's marker.
    store.write(mark, json.dumps(asdict(origin)).encode())
    if any(each.startswith(name) and each != mark for each in store.names()):
        store.delete(mark)
        raise NameTakenError(messages.BACKUP_EXISTS)
    try:
        summary, transfer = _upload(job, name, expected_bytes)
    except JobError, WorkloadError, CancelledError:
        _remove_unfinished(store, origin, [mark])
        raise
    manifest = replace(
        summary,
        **asdict(origin),
        backup_id=name,
        made_by=request.work.value,
        key_id=request.key_id,
        bytes=transfer.size,
        sha256=transfer.digest.hexdigest(),
    )
    store.write(f"{name}{MANIFEST}", manifest.encode().encode())
    job.reporter.update(stored=name, stored_bytes=transfer.size)
    _remove_unfinished(store, origin, [mark, *marks])


def _upload(
    job: Job, name: str, expected_bytes: int, tries: int = DUMP_TRIES
) -> tuple[Manifest, Transfer]:
    try:
        with job.agent.dump(job.request.keys, is_retry=tries < DUMP_TRIES) as dump:
            transfer = Transfer(dump.receive(), lambda _, rate: show_progress(job, rate))
            # The upload completes only after the pod agent has verified the whole file.
            job.store.write(name, transfer, expected_bytes)
            return Manifest.decode(dump.result()), transfer
    except DumpAbortedError as e:
        if tries == 1:
            raise
        logger.warning("The backup starts over: %s", e)
    return _upload(job, name, expected_bytes, tries - 1)


def show_progress(job: Job, rate: int) -> None:
    try:
        percent = job.agent.measure().percent
    except AdapterError as e:
        logger.info("Cannot read the backup's progress: %s", e)
        return
    # Hide 0%, which means that Redis has no estimate yet. Show at most 99%, because Redis reports
    # 100% before the upload has finished.
    if percent:
        job.reporter.update(text=messages.BACKUP_RUNS.format(percent=min(percent, 99), rate=rate))


def _remove_unfinished(store: Store, origin: Origin, marks: Sequence[str]) -> None:
    """Delete the in-progress markers in ``marks`` that belong to this application.

    If a marked backup has no manifest, it is incomplete, and its upload is deleted too.
    """
    try:
        names = set(store.names() if marks else ())
        for mark in dict.fromkeys(marks):
            name = mark.partition(".")[0]
            owner = archive.read_manifest(store, mark).deployment if mark in names else None
            if owner == origin.deployment:
                if name in names and f"{name}{MANIFEST}" not in names:
                    store.delete(name)
                store.delete(mark)
                if name not in names:
                    store.abort(name)
    except StoreError as e:
        logger.warning("Cannot clean up an unfinished backup: %s", e)
