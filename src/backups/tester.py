# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Runs a scheduled restore test, which is a dry-run restore of this application's newest data.

A hook may kill this process at any time. The pod agent then aborts the dry run and removes its
files.
"""

import hashlib
import logging
import os
import time

import messages
from backups import archive, process, restore, restore_plan
from backups.job import Job, Reporter
from backups.request import JobRequest
from backups.restore_plan import RestorePlan
from backups.store import Store, StoreError
from core.backup_format.manifests import MANIFEST
from core.values.backups import time_of
from core.values.base import replace
from core.values.restore_tests import Outcome, RestoreTest
from errors import AdapterError, JobError, NoRoomError
from workload import backup_process
from workload.backup_agent import BackupAgent

logger = logging.getLogger(__name__)

ARCHIVE_WAIT_S = 60.0
"""How long a restore test waits for continuous backup to upload writes made before the test."""
_ARCHIVE_PAUSE_S = 5.0


class NothingToTestError(JobError):
    """The store has no backup or up-to-date recovery window for the restore test to use."""


def run(request: JobRequest, agent: BackupAgent) -> RestoreTest:
    """Run a test, and write its result to the store."""
    result = _test(request, agent)
    path = f"{archive.RESTORE_TESTS}/{result.model}.{result.application}.json"
    try:
        process.open_store(request).write(path, result.encode().encode())
    except StoreError as e:
        logger.warning("The result could not be written to the store: %s", e)
    return result


def _test(request: JobRequest, agent: BackupAgent) -> RestoreTest:
    reporter, started_s = Reporter(request, is_shown=False), time.monotonic()
    try:
        store = process.open_store(request)
        if request.to_time:
            request = replace(request, timeline=_current_timeline(store, request))
        else:
            request = replace(request, restores=_newest_backup(store, request))
        reporter.update(name=request.name)
        # Restart the timer: a real restore would not wait for continuous backup to catch up.
        started_s = time.monotonic()
        _dry_run(Job(request, store, agent, reporter))
        outcome, reason = Outcome.PASSED, ""
    except (NoRoomError, NothingToTestError) as e:
        outcome, reason = Outcome.SKIPPED, str(e)
    except StoreError as e:
        outcome, reason = Outcome.FAILED, messages.STORE_UNREADABLE.format(reason=e)
    except AdapterError as e:
        outcome, reason = Outcome.FAILED, str(e)
    except BaseException as e:  # A Rust extension's panic is not an Exception.
        outcome, reason = Outcome.FAILED, process.log_crash(e, request)
    return RestoreTest(
        request.origin.application,
        request.origin.model,
        request.began_s,
        outcome,
        target=reporter.report.name,
        duration_s=round(time.monotonic() - started_s, 1),
        keys=reporter.report.keys,
        data_bytes=reporter.report.data_bytes,
        reason=reason,
    )


def _newest_backup(store: Store, request: JobRequest) -> str:
    """Return the newest backup even if it is damaged, so that the test detects the damage."""
    for file in sorted(store.names(), reverse=True):
        name = file.removesuffix(MANIFEST)
        if name == file or time_of(name) is None:
            continue
        if archive.read_manifest(store, file).deployment in ("", request.origin.deployment):
            return name
    raise NothingToTestError(messages.NO_BACKUP_TO_TEST)


def _current_timeline(store: Store, request: JobRequest) -> str:
    """Wait until a recovery window reaches the test's start time; return the window's timeline."""
    deadline_s = time.monotonic() + ARCHIVE_WAIT_S
    backups = archive.own_backups(store, request.origin)
    while True:
        periods, damages = archive.survey(store, backups)
        for period in reversed(periods):
            if period.until_ms >= request.began_s * 1000:
                return period.timeline.name
        if time.monotonic() >= deadline_s:
            end_ms = max((each.until_ms for each in periods), default=0)
            if blocking := [each for each in damages if each.from_ms >= end_ms]:
                raise JobError(blocking[0].text)
            raise NothingToTestError(messages.NO_POINT_TO_TEST)
        time.sleep(_ARCHIVE_PAUSE_S)


def _dry_run(job: Job) -> None:
    plan = restore_plan.make(job.store, job.request)
    try:
        restore.run_plan(job, plan)
    except NoRoomError:
        raise
    except JobError:
        # The pod agent may report a corrupt backup as a wrong encryption key. Check the backup's
        # size and checksum, and raise a more accurate error if they differ from the manifest.
        _check_against_manifest(job.store, plan)
        raise


def _check_against_manifest(store: Store, plan: RestorePlan) -> None:
    name, size, expected = plan.backup, store.size(plan.backup), plan.manifest.bytes or 0
    if size < expected:
        raise JobError(messages.BACKUP_TRUNCATED.format(name=name, size=size, expected=expected))
    digest = hashlib.sha256()
    for block in store.stream(name):
        digest.update(block)
    if digest.hexdigest() != plan.manifest.sha256:
        raise JobError(messages.BACKUP_CORRUPT.format(name=name))


def main() -> None:
    request, agent = process.start("%(message)s"), BackupAgent()
    backup_process.save_restore_test(run(request, agent))
    agent.notify()
    # A normal exit would wait for threads that are blocked on the store.
    os._exit(0)


if __name__ == "__main__":
    main()
