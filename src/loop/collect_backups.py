# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects the backup state: store settings, background processes and their reports."""

import logging
import time

import constants as c
from context.hook import Hook
from core.state import ClusterState
from core.values.backups import ArchiverView, BackupFiles, BackupsView, VolumeJobState, Work
from core.values.base import replace
from core.values.restore_tests import RestoreTest, RestoreTestsView
from decisions.data import restore_tests
from errors import AdapterError, WorkloadError
from relations import object_stores
from relations.object_stores import StoreAwaitedError
from workload import backup_process
from workload.backup_process import ARCHIVER, JOB, TESTER

logger = logging.getLogger(__name__)


def now_s() -> float:
    return time.time()


def jobs_view(hook: Hook) -> BackupsView:
    """Return the state of this pod's backup and restore jobs, without the store settings."""
    # Check whether the job is running before reading its report. In the opposite order, a job that
    # finishes in between would appear to have died without a result.
    job_runs, reports = JOB.runs(), backup_process.reports()
    volume = None
    if not job_runs and (hook.stores or reports):
        try:
            # Check for the downloaded backup file first, and read the restore status second. The
            # pod agent updates the status before it removes the file. So if the file is already
            # gone, the status read here includes that update.
            has_incoming = hook.redis.exists(c.RESTORE_INCOMING)
            restore = hook.redis_agent.restore_status()
            volume = VolumeJobState(hook.redis.report(c.BACKUP_STATE), restore, has_incoming)
        except WorkloadError as e:
            logger.debug("Cannot read the backup reports; retrying in a later hook: %s", e)
    return BackupsView(job_runs=job_runs, reports=reports, volume=volume, now_s=now_s())


def backups_view(hook: Hook, state: ClusterState) -> BackupsView:
    is_continuous = state.config.continuous_backup
    is_wanted = bool(hook.stores or state.config.accepted["backup-schedule"] or is_continuous)
    is_wanted = is_wanted or bool(restore_tests.schedule_of(state))
    view = replace(
        jobs_view(hook),
        is_wanted=is_wanted,
        restoring=frozenset(hook.peers.unit_data(c.RESTORING_KEY)),
    )
    digest = None
    # Validate the store settings only on the leader: reading secrets is slow, and no other unit
    # reports invalid settings.
    if is_wanted and state.is_leader:
        try:
            digest = object_stores.request(hook, Work.BASE).digest
        except StoreAwaitedError:
            view = replace(view, is_store_awaited=True)
        except AdapterError as e:
            view = replace(view, problem=str(e))
    archiver = ArchiverView(has_log=ARCHIVER.has_log())
    if ARCHIVER.runs():
        is_current = digest == backup_process.archiver_digest()
        report = backup_process.archiver_report()
        archiver = replace(archiver, runs=True, is_current=is_current, report=report)
    return replace(view, archiver=archiver)


def restore_tests_view(hook: Hook) -> RestoreTestsView:
    runs = TESTER.runs()
    return RestoreTestsView(
        enabled_s=int(hook.peers.app_data(c.RESTORE_TESTS_SINCE_KEY) or 0),
        latest=RestoreTest.decode(hook.peers.app_data(c.RESTORE_TEST_KEY)),
        runs=runs,
        ended=None if runs else backup_process.restore_test(),
    )


def add_files(hook: Hook, state: ClusterState) -> ClusterState:
    if not state.pod.redis.services:
        # The pod agent's directory does not exist until the charm has added its Pebble layer.
        return state
    try:
        files = BackupFiles(hook.redis_agent.alarm(), hook.redis.exists(c.ARCHIVE_PROGRESS))
    except WorkloadError as e:
        logger.debug("Cannot read the backup alarm; retrying in a later hook: %s", e)
        return state
    return replace(state, backups=replace(state.backups, files=files))
