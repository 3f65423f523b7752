# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The job process: it reads a request, then creates, restores or lists backups."""

import logging
import os
import random
import signal
import time
from collections.abc import Sequence

from msgspec.structs import asdict

import messages
from backups import archive, process, restore, restore_plan, snapshot
from backups.archive import listed, read_manifests
from backups.cleanup import delete_outdated
from backups.job import CancelledError, Job, Reporter
from backups.listing import Listing
from backups.request import JobRequest
from backups.store import Store, StoreError
from core.backup_format.manifests import Manifest
from core.backup_format.timelines import RecoveryWindow
from core.values.backups import Work
from core.values.restore_tests import RestoreTest
from errors import AdapterError, NameTakenError
from workload.backup_agent import BackupAgent

logger = logging.getLogger(__name__)

_LIST_RETRY_S = 5.0
"""How long ``list-backups`` retries a failing object store request.

The time is short, so that the action reports the store's error instead of timing out.
"""
_LIST_LIMIT_S = 40.0
"""How long ``list-backups`` may read manifests. It lists the remaining backups by ID only."""
_NAME_RETRY_S = (5.0, 60.0)
"""The range of the random delay after which a scheduled backup whose name was taken is repeated.

Applications that share a store and a schedule start in the same second, again and again.
"""


def run(request: JobRequest, agent: BackupAgent) -> None:
    """Create or restore a backup, and always report the result."""
    reporter = Reporter(request)
    try:
        signal.signal(signal.SIGTERM, cancel)
        job = Job(request, process.open_store(request), agent, reporter)
        if request.work is Work.RESTORE:
            restore.run_plan(job, restore_plan.make(job.store, request))
        else:
            back_up(job)
        end = reporter.report.done(time.time())
    except CancelledError:
        end = reporter.report.cancelled(time.time())
    except NameTakenError as e:
        end = reporter.report.failed(e, time.time(), random.uniform(*_NAME_RETRY_S))
    except AdapterError as e:
        end = reporter.report.failed(e, time.time())
    except BaseException as e:  # A Rust extension's panic is not an Exception.
        end = reporter.report.failed(process.log_crash(e, request), time.time())
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    reporter.update(**asdict(end))
    agent.notify()


def cancel(*_: object) -> None:
    raise CancelledError(messages.JOB_CANCELLED)


def back_up(job: Job) -> None:
    """Create a backup, then delete expired backups.

    A scheduled job does nothing if the store already has a backup from the due time or later.
    """
    request, store, agent, reporter = job
    if request.work is Work.SCHEDULE:
        if found := archive.own_backups(store, request.origin, request.due_s):
            reporter.update(stored=found[0].backup_id, stored_bytes=found[0].bytes or 0)
            return
        reporter.update(text=messages.BACKUP_BEGINS)
        agent.notify()
    _note_backup(agent, request.name)
    try:
        snapshot.create(job)
    except AdapterError:
        # Delete expired backups anyway: this backup may have failed because the store is full.
        if problem := delete_outdated(store, request):
            logger.warning("%s", problem)
        raise
    _note_backup(agent, "")
    reporter.update(warning=delete_outdated(store, request))


def _note_backup(agent: BackupAgent, name: str) -> None:
    """Write the running backup's name to the volume, so that an interruption can be detected.

    Errors are only logged, because a full volume must not prevent a backup.
    """
    try:
        agent.note_backup(name)
    except AdapterError as e:
        logger.warning("Cannot record the backup on the volume: %s", e)


def print_list(request: JobRequest) -> int:
    """Print the ``Listing`` for ``list-backups``, and return the exit code."""
    deadline_s = time.monotonic() + _LIST_LIMIT_S
    try:
        store = process.open_store(request, _LIST_RETRY_S)
        names = listed(store)
        manifests = read_manifests(store, names, max(0.0, deadline_s - time.monotonic()))
        listing = Listing(manifests, _periods(store, manifests), _restore_tests(store))
    except AdapterError as e:
        logger.error("%s", e)
        return 1
    except BaseException as e:
        logger.error("%s", process.log_crash(e, request))
        return 1
    print(listing.encode(), flush=True)
    return 0


def _periods(store: Store, manifests: Sequence[Manifest]) -> list[RecoveryWindow]:
    try:
        periods, damages = archive.survey(store, manifests)
    except StoreError as e:
        logger.warning("%s", messages.PERIODS_NOT_LISTED.format(reason=e))
        return []
    for each in damages:
        logger.warning("%s", each.text)
    return periods


def _restore_tests(store: Store) -> list[RestoreTest]:
    try:
        return archive.read_restore_tests(store)
    except StoreError as e:
        logger.warning("the restore tests could not be listed: %s", e)
        return []


def main() -> None:
    request, code = process.start("%(message)s"), 0
    if request.work is Work.LIST:
        code = print_list(request)
    else:
        run(request, BackupAgent())
    # A normal exit would wait for threads that are blocked on the store.
    os._exit(code)


if __name__ == "__main__":
    main()
