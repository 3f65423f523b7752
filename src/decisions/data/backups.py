# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Plans backup jobs, the logging of their results, continuous backup and timer-driven hooks.

Juju has no timer event. Instead, the charm gives the pod agent a wake-up time (the "alarm"), and
the agent triggers a hook at that time.
"""

import math
from collections.abc import Iterator

import constants as c
import messages
from core.parsers import schedule
from core.state import ClusterState
from core.steps import LeaderStep, Step, WriteFiles
from core.values.backups import BackupsView, JobState, Report, RestorePhase, Work, name_at, time_of
from core.values.base import Hidden, replace
from decisions.cluster import bootstrap
from decisions.data import backup_progress, restore_tests

BASE_RETRY_S = 60.0
_STATUS_LIMIT_S = 24 * 3600
"""A new pod ignores the status file of a restore that began longer ago than this, so that an
abandoned restore cannot delay scheduled backups."""
_INITIAL_PAUSE_S, _PAUSE_S = 10, 60
"""Intervals between progress updates of a job: during its first minute, and afterwards."""
_SOURCE_PAUSE_S = 30
"""Retry interval while no Redis is available to back up."""


class StartBackup(LeaderStep):
    work: Work = Work.BACKUP
    due_s: float = 0.0
    """Unix time at which the backup became due. The job does nothing if the object store already
    has a backup made since that time."""


class EndJob(Step):
    """Log a job's result and output, and save its final report."""

    report: Hidden[Report]


class AwaitRestore(Step):
    """Mark a restore as still loading after the charm's restore process has died.

    The pod agent finishes the restore without that process.
    """

    report: Hidden[Report]


class RemoveFile(Step):
    """Remove a file from the ``redis`` container."""

    path: str


class StartArchiver(LeaderStep):
    pass


class UpdateArchiver(LeaderStep):
    """Send new credentials and keys to the running archiver, without losing buffered writes."""


class StopArchiver(Step):
    pass


class LogArchiver(Step):
    """Forward the archiver's log to Juju."""


class StartLagMetric(LeaderStep):
    """Initialise the continuous backup lag metric, so that lag shows even if no upload works."""


class SetAlarm(Step):
    time_s: int | None
    """The Unix time at which the pod agent should trigger a hook. None cancels the timer."""


def unit_steps(state: ClusterState) -> Iterator[Step]:
    yield from end_steps(state.backups)
    yield from restore_tests.record_steps(state)
    if state.stopping:
        return
    yield from _archiver_steps(state)
    if can_start(state) and not backup_progress.loading(state):
        if step := _scheduled_backup(state) or _base_backup(state) or _restore_test(state):
            yield step
    files = state.backups.files
    if files and files.alarm_s != (alarm_s := _next_hook_s(state)):
        yield SetAlarm(alarm_s)


def can_start(state: ClusterState) -> bool:
    """Whether no job is running on this unit, and all earlier results are logged."""
    view = state.backups
    is_busy = view.job_runs or not all(each.is_logged for each in view.reports)
    # Do not wait for RemoveFile steps. On a read-only volume they would block backups forever.
    return not is_busy and all(isinstance(step, RemoveFile) for step in end_steps(view))


# Finished jobs


def end_steps(view: BackupsView) -> Iterator[Step]:
    """Log each job's result once, even if the job was killed or its pod was lost."""
    if not view.job_runs:
        yield from _end_backup(view)
        yield from _end_restore(view)


def _end_backup(view: BackupsView) -> Iterator[Step]:
    report, noted = view.latest_backup, view.volume.backup if view.volume else ""
    if noted and report is None and (began_s := time_of(noted)) is not None:
        lost = Report(Work.BACKUP, noted, began_s)
        yield EndJob(lost.failed(messages.JOB_UNFINISHED, view.now_s, retry_after_s=0))
    elif report and not report.is_logged:
        yield EndJob(report if report.has_ended else report.failed(messages.JOB_DIED, view.now_s))
    if noted:
        yield RemoveFile(c.BACKUP_STATE)


def _end_restore(view: BackupsView) -> Iterator[Step]:
    """Log a restore's result, using the status file that survives job and pod restarts."""
    if view.volume is None:
        return
    report, status = view.latest_restore, view.volume.restore
    if report is None and status and status.began_s >= view.now_s - _STATUS_LIMIT_S:
        report = Report(Work.RESTORE, status.name, status.began_s)
        if status.phase is RestorePhase.FETCHING:
            report = report.failed(messages.JOB_UNFINISHED, view.now_s)
    if report and not report.is_logged:
        own = status if status and status.began_s == int(report.began_s) else None
        phase = own.phase if own else RestorePhase.FETCHING
        is_received = report.state is JobState.LOADS and view.volume.has_incoming
        if phase is RestorePhase.LOADING or (phase is RestorePhase.FETCHING and is_received):
            if report.state is not JobState.LOADS:
                yield AwaitRestore(replace(report, state=JobState.LOADS, text=""))
            return
        if phase is RestorePhase.RESTORED:
            report = report.done(view.now_s)
        elif not report.has_ended:
            cause = own.cause if own else ""
            report = report.failed(cause or messages.JOB_DIED, view.now_s)
        yield EndJob(report)
    if status:
        yield RemoveFile(c.RESTORE_STATE)


# Automatic backups


def _schedule(state: ClusterState) -> str:
    """Return ``backup-schedule`` if this unit is the leader and not departing; else empty."""
    is_in_charge = state.is_leader and not state.is_leaving
    return state.config.accepted.get("backup-schedule", "") if is_in_charge else ""


def _next_start_s(state: ClusterState) -> float:
    """Return when the next scheduled backup is due.

    If this pod has not run a backup yet, a backup is due immediately. The backup job then checks
    the object store, and does nothing if the latest scheduled backup is already there.
    """
    view, latest = state.backups, state.backups.latest_backup
    if view.is_store_awaited:
        return schedule.next_due_s(_schedule(state), view.now_s)
    if latest is None:
        return 0.0
    due_s = schedule.next_due_s(_schedule(state), latest.began_s)
    if latest.retry_s is None or view.problem:
        return due_s
    return min(due_s, latest.retry_s)


def _has_source(state: ClusterState) -> bool:
    """Whether a Redis is available to back up. False in a new pod and during a failover."""
    if not (state.pod.redis.current and state.pod.sentinel.current) or state.own_sentinel is None:
        return False
    replicas = {host for host, each in state.redis.items() if not each.is_primary}
    if any(state.redis[host].link_up for host in replicas):
        return True
    primary = next((each for each in state.redis.values() if each.is_primary), None)
    if primary is None or any(map(state.is_loading, state.planned)):
        return False
    # A backup of the primary would delay a full sync. Wait for a replica that is catching up or is
    # needed for writes, but not for one that may never connect.
    is_changing = state.failing_over or state.handing_over
    if is_changing or primary.connected_replicas < primary.write_guard:
        return not replicas
    return replicas.isdisjoint(primary.replicas)


def _scheduled_backup(state: ClusterState) -> Step | None:
    """Start a scheduled backup if due. The job itself checks whether the backup already exists."""
    view, latest = state.backups, state.backups.latest_backup
    if not _schedule(state) or view.now_s < _next_start_s(state):
        return None
    if view.problem:
        refused = Report(Work.SCHEDULE, name_at(view.now_s), view.now_s)
        return EndJob(refused.failed(view.problem, view.now_s, retry_after_s=0))
    if not _has_source(state):
        return None
    due_s = schedule.last_due_s(_schedule(state), view.now_s)
    if latest is not None and latest.state is JobState.FAILED:
        # This is a retry. Backups from before the failed attempt must not cause it to be skipped.
        due_s = max(due_s, latest.began_s)
    return StartBackup(Work.SCHEDULE, due_s)


def _base_backup(state: ClusterState) -> Step | None:
    """Start a full backup if continuous backup has no base to replay its archived writes onto."""
    view, latest = state.backups, state.backups.latest_backup
    checked_s = view.archiver.report.lacks_base_s
    if checked_s is None or state.is_leaving:
        return None
    if not (_should_archive(state) and view.is_store_usable and _has_source(state)):
        return None
    if latest:
        has_failed = latest.work is Work.BASE and latest.state is not JobState.DONE
        # Wait until the archiver has rechecked the store after the latest backup.
        if checked_s < latest.ended_s + (BASE_RETRY_S if has_failed else 0):
            return None
    return StartBackup(Work.BASE)


def _restore_test(state: ClusterState) -> Step | None:
    return restore_tests.due_test(state) if _has_source(state) else None


# Continuous backup


def _should_archive(state: ClusterState) -> bool:
    # A departing leader archives too: Juju elects no other leader until the unit is gone.
    return state.is_leader and state.config.continuous_backup


def _archiver_steps(state: ClusterState) -> Iterator[Step]:
    view, archiver, files = state.backups, state.backups.archiver, state.backups.files
    if archiver.has_log:
        yield LogArchiver()
    # Keep archiving while store settings are missing, which may be a transient Juju error.
    if archiver.runs and (backup_progress.problem(state) or not _should_archive(state)):
        yield StopArchiver()
    if not _should_archive(state):
        if files and files.has_progress:
            yield RemoveFile(c.ARCHIVE_PROGRESS)
        return
    if files and not files.has_progress:
        yield StartLagMetric()
    if not view.is_store_usable or archiver.is_current:
        return
    if archiver.runs:
        yield UpdateArchiver()
    elif state.pod.sentinel.current or WriteFiles(c.SENTINEL) in bootstrap.workload_steps(state):
        # Start in the plan that writes the files, since a slow hook has no time for another.
        yield StartArchiver()


# Scheduling of the next timer-driven hook


def _next_hook_s(state: ClusterState) -> int | None:
    """Return the time of the next timer-driven hook, or None if none is needed."""
    view = state.backups
    times = [backup_progress.gap_shown_until_s(view)]
    for report in view.reports:
        if report.is_logged:
            times.append(backup_progress.shown_until_s(report))
        else:
            age_s = view.now_s - report.began_s
            pause_s = _INITIAL_PAUSE_S if age_s < _PAUSE_S else _PAUSE_S
            times.append(report.began_s + _next_multiple(age_s, pause_s))
    if all(each.is_logged for each in view.reports):
        backup_s = _next_start_s(state) if _schedule(state) else math.inf
        # Poll while a backup or restore test is overdue. A running restore test counts as overdue
        # until it has a result, so polling also detects a test process that has died.
        for start_s in (backup_s, restore_tests.next_start_s(state)):
            is_waiting = start_s <= view.now_s
            times.append(_next_multiple(view.now_s, _SOURCE_PAUSE_S) if is_waiting else start_s)
    return min((math.ceil(each) for each in times if view.now_s < each < math.inf), default=None)


def _next_multiple(seconds: float, period_s: int) -> float:
    """Round up to the next multiple of a period, so that repeated calls agree on the result."""
    return (seconds // period_s + 1) * period_s
