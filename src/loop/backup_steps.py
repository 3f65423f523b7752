# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Executes the steps of ``decisions.data.backups``, and starts the jobs of backup actions."""

import logging
import signal
from collections.abc import Callable
from typing import Any

import messages
from backups.request import JobRequest
from context.hook import Hook
from core.parsers import schedule, timestamps
from core.state import ClusterState
from core.steps import Step
from core.values.backups import ArchiverReport, JobState, Report, Work, target_text
from core.values.base import replace
from core.values.restore_tests import Outcome, RestoreTest
from decisions.data import backups, restore_tests
from errors import JobError, WorkloadError
from loop import collect_backups
from relations import object_stores
from workload import backup_process
from workload.backup_process import ARCHIVER, JOB, TESTER

logger = logging.getLogger(__name__)

_EXIT_LIMIT_S = 2.0
"""How long to wait for a killed process to exit."""


def start_job(request: JobRequest) -> None:
    """Start the process of a backup or a restore. Raises JobError if another one runs."""
    if JOB.runs():
        raise JobError(messages.JOB_RUNS)
    _stop_restore_test()
    backup_process.save_report(request.first_report)
    JOB.start(request.encode())
    if request.work is not Work.RESTORE:
        logger.info("Backup %s started by %s", request.name, request.work)
    else:
        kind = "Dry run" if request.is_dry_run else "Restore"
        logger.info("%s of %s started", kind, target_text(request.name))


def end_job(report: Report) -> None:
    entries = JOB.take_log()
    if any(each.level >= logging.ERROR for each in entries):
        # As in hooks, ERROR is reserved for bugs; external failures are warnings.
        level = logging.ERROR
    elif report.state is JobState.FAILED or report.warning:
        level = logging.WARNING
    else:
        level = logging.INFO
    logger.log(level, "%s", "\n".join([_summary(report), *(each.text for each in entries)]))
    backup_process.save_report(replace(report, is_logged=True))


def _summary(report: Report) -> str:
    if report.work is Work.RESTORE:
        saved = f"; the previous data is in backup {report.stored}" if report.stored else ""
        return report.text + saved
    if report.state is not JobState.DONE:
        return report.text
    if report.stored != report.name:
        return f"Backup {report.name} is not needed: the store has {report.stored}"
    finished = f"Backup {report.name} finished: {report.stored_bytes} bytes"
    return f"{finished}. {report.text}" if report.text else finished


def end_jobs(hook: Hook) -> None:
    """Record the results of finished jobs now, so that an action need not run a full reconcile."""
    for step in backups.end_steps(collect_backups.jobs_view(hook)):
        try:
            EXECUTORS[type(step)](step, hook, None)
        except WorkloadError as e:
            logger.debug("The loop repeats %s: %s", step, e)


def kill_archiver() -> None:
    """Kill the archiver of a removed unit, whose pod must not archive beside the next leader."""
    _log_archiver()
    if ARCHIVER.send_signal(signal.SIGKILL):
        logger.info("Continuous backup stopped on this unit")


def log_abandoned() -> None:
    """Log running jobs as failed, since a removed unit gets no later hook."""
    for report in backup_process.reports():
        if report.state is JobState.RUNS:
            ended = report.failed(messages.JOB_UNFINISHED, collect_backups.now_s())
            logger.warning("%s", ended.text)


def _start_backup(step: backups.StartBackup, hook: Hook, state: ClusterState) -> None:
    request = object_stores.request(hook, step.work)
    if step.work is not Work.BACKUP:
        retention = schedule.parse_retention(state.config.accepted["backup-retention"])
        assert retention is not None, "the option is checked"
        request = replace(request, retention=retention)
    start_job(replace(request, began_s=state.backups.now_s, due_s=step.due_s))


def _start_restore_test(
    step: restore_tests.StartRestoreTest, hook: Hook, state: ClusterState
) -> None:
    if JOB.runs():
        # An earlier step of this plan has started a backup.
        return
    request = replace(
        object_stores.request(hook, Work.RESTORE),
        began_s=state.backups.now_s,
        to_time=timestamps.LATEST if state.config.continuous_backup else "",
        is_dry_run=True,
        reserved_bytes=step.reserved_bytes,
    )
    # Save a failed result in advance, in case the test process dies before writing its own result.
    names = request.origin.application, request.origin.model
    died = RestoreTest(*names, request.began_s, Outcome.FAILED, reason=messages.JOB_DIED)
    backup_process.save_restore_test(died)
    TESTER.start(request.encode())
    logger.info("Restore test started")


def _stop_restore_test(*_: object) -> None:
    """Kill a running restore test and discard its result, so that the test runs again later."""
    if TESTER.runs():
        backup_process.remove_restore_test()
        TESTER.send_signal(signal.SIGKILL)
        TESTER.wait(_EXIT_LIMIT_S)
        _log_tester(logging.INFO, "Restore test stopped without a result")


def _log_restore_test(step: restore_tests.LogRestoreTest, *_: object) -> None:
    _log_tester(logging.INFO if step.result.has_passed else logging.WARNING, step.result.text)
    backup_process.remove_restore_test()


def _log_tester(level: int, summary: str) -> None:
    entries = TESTER.take_log()
    level = max([level, *(each.level for each in entries)])
    logger.log(level, "%s", "\n".join([summary, *(each.text for each in entries)]))


def _start_archiver(_: backups.StartArchiver, hook: Hook, __: ClusterState) -> None:
    request = object_stores.request(hook, Work.BASE)
    backup_process.save_archiver_report(ArchiverReport())
    backup_process.save_archiver_digest(request.digest)
    ARCHIVER.start(request.encode())
    logger.info("Continuous backup started on this unit")


def _update_archiver(_: backups.UpdateArchiver, hook: Hook, __: ClusterState) -> None:
    request = object_stores.request(hook, Work.BASE)
    ARCHIVER.send(request.encode())
    backup_process.save_archiver_digest(request.digest)


def _stop_archiver(*_: object) -> None:
    """Kill the archiver. The next one rereads unsent writes if Redis's backlog still has them."""
    ARCHIVER.send_signal(signal.SIGKILL)
    ARCHIVER.wait(_EXIT_LIMIT_S)
    if ARCHIVER.runs():
        raise JobError(f"the archiver has not exited {_EXIT_LIMIT_S:g} s after SIGKILL")
    logger.info("Continuous backup stopped on this unit")


def _log_archiver(*_: object) -> None:
    for level, text in ARCHIVER.take_log():
        logger.log(level, "Continuous backup: %s", text)


EXECUTORS: dict[type[Step], Callable[[Any, Hook, Any], object]] = {
    backups.StartBackup: _start_backup,
    backups.EndJob: lambda step, _, __: end_job(step.report),
    backups.AwaitRestore: lambda step, _, __: backup_process.save_report(step.report),
    backups.RemoveFile: lambda step, hook, _: hook.redis.remove(step.path),
    restore_tests.StartRestoreTest: _start_restore_test,
    restore_tests.StopRestoreTest: _stop_restore_test,
    restore_tests.LogRestoreTest: _log_restore_test,
    backups.StartArchiver: _start_archiver,
    backups.UpdateArchiver: _update_archiver,
    backups.StopArchiver: _stop_archiver,
    backups.LogArchiver: _log_archiver,
    backups.StartLagMetric: lambda _, hook, state: hook.redis_agent.start_lag_metric(
        int(state.backups.now_s * 1000)
    ),
    backups.SetAlarm: lambda step, hook, _: hook.redis_agent.set_alarm(step.time_s),
}
