# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""When a unit starts a backup, logs the end of a job, runs the archiver, and is woken next.

No event of Juju is a clock, so each hook sets an alarm at which the pod agent wakes the charm.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

import constants as c
import messages
from core import schedule
from core.backups import BackupsView, JobState, Report, RestorePhase, Work, name_at, time_of
from core.state import ClusterState
from core.steps import Step
from decisions import backup_progress, restore_tests

BASE_RETRY_S = 60.0
_STATUS_LIMIT_S = 24 * 3600
"""An older status of a restore is of no interest, and delays no schedule."""
_YOUNG_PAUSE_S, _PAUSE_S = 10, 60
"""Between the hooks that show the progress of a job: in its first minute, and later."""
_SOURCE_PAUSE_S = 30
"""Between the hooks that look for a Redis to back up."""


@dataclass(frozen=True)
class StartBackup(Step):
    leader_only = True
    work: Work = Work.BACKUP
    due_s: float = 0.0
    """A scheduled backup is skipped if the store has one since this time."""


@dataclass(frozen=True)
class EndJob(Step):
    """Log how a job has ended, with the log of its process, and keep that as its report."""

    report: Report = field(repr=False)


@dataclass(frozen=True)
class AwaitRestore(Step):
    """Keep the report of a restore that the pod agent finishes without its process."""

    report: Report = field(repr=False)


@dataclass(frozen=True)
class RemoveFile(Step):
    """Remove a file of the container ``redis``."""

    path: str


@dataclass(frozen=True)
class StartArchiver(Step):
    leader_only = True


@dataclass(frozen=True)
class UpdateArchiver(Step):
    """Give the running archiver the current credentials and keys. It keeps its buffer."""

    leader_only = True


@dataclass(frozen=True)
class StopArchiver(Step):
    pass


@dataclass(frozen=True)
class LogArchiver(Step):
    """Pass the log of the archiver on to Juju."""


@dataclass(frozen=True)
class StartLagMetric(Step):
    """Count the lag from now on, so that it grows even if the archiver never stores anything."""

    leader_only = True


@dataclass(frozen=True)
class SetAlarm(Step):
    time_s: int | None
    """None: no alarm."""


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
    """Whether no job runs on this unit, and the end of each earlier one is logged."""
    view = state.backups
    is_busy = view.job_runs or not all(each.is_logged for each in view.reports)
    # A note that cannot be removed, as on a read-only volume, is no reason to do without backups.
    return not is_busy and all(isinstance(step, RemoveFile) for step in end_steps(view))


# The end of a job


def end_steps(view: BackupsView) -> Iterator[Step]:
    """Log once how each job has ended, even one that was killed or was lost with its pod."""
    if not view.job_runs:
        yield from _end_backup(view)
        yield from _end_restore(view)


def _end_backup(view: BackupsView) -> Iterator[Step]:
    report, noted = view.latest_backup, view.volume.backup if view.volume else ""
    if report is None and (began_s := time_of(noted)) is not None:
        lost = Report(Work.BACKUP, noted, began_s)
        yield EndJob(lost.failed(messages.JOB_UNFINISHED, view.now_s, retry_after_s=0))
    elif report and not report.is_logged:
        yield EndJob(report if report.has_ended else report.failed(messages.JOB_DIED, view.now_s))
    if noted:
        yield RemoveFile(c.BACKUP_STATE)


def _end_restore(view: BackupsView) -> Iterator[Step]:
    """Only the volume shows which data serves: the pod agent may outlive the process or pod."""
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


# Backups that start by themselves


def _leads(state: ClusterState) -> bool:
    return state.is_leader and not state.is_leaving


def _schedule(state: ClusterState) -> str:
    """Return the schedule that this unit keeps; empty: none."""
    return state.config.accepted.get("backup-schedule", "") if _leads(state) else ""


def _next_start_s(state: ClusterState) -> float:
    """Return from when on the schedule starts a job. A new pod or leader has to ask the store."""
    view, latest = state.backups, state.backups.latest_backup
    if view.is_store_awaited:
        return schedule.next_due_s(_schedule(state), view.now_s)
    if latest is None:
        return 0.0
    due_s = schedule.next_due_s(_schedule(state), latest.began_s)
    if latest.retry_s is None or view.problem:
        return due_s
    return min(due_s, latest.retry_s)


def _is_set_up(state: ClusterState) -> bool:
    return state.pod.redis.current and state.pod.sentinel.current


def _has_source(state: ClusterState) -> bool:
    """Whether the pod agent finds a Redis to back up: not yet in a new pod, or in a failover."""
    if not _is_set_up(state) or state.own_sentinel is None:
        return False
    replicas = [each for each in state.redis.values() if not each.is_primary]
    if replicas or any(map(state.is_loading, state.planned)):
        return any(each.link_up for each in replicas)
    return bool(state.redis)


def _scheduled_backup(state: ClusterState) -> Step | None:
    """The job asks the store whether it has a backup since it was due; a hook does not wait."""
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
        # Only a later backup makes up for it.
        due_s = max(due_s, latest.began_s)
    return StartBackup(Work.SCHEDULE, due_s)


def _base_backup(state: ClusterState) -> Step | None:
    """The archiver wakes the charm again and again until its timeline has a base backup."""
    view, latest = state.backups, state.backups.latest_backup
    looked_s = view.archiver.report.lacks_base_s
    if looked_s is None or not (_archives(state) and _has_store(view) and _has_source(state)):
        return None
    if latest:
        has_failed = latest.work is Work.BASE and latest.state is not JobState.DONE
        # The archiver has to look again after each backup.
        if looked_s < latest.ended_s + (BASE_RETRY_S if has_failed else 0):
            return None
    return StartBackup(Work.BASE)


def _restore_test(state: ClusterState) -> Step | None:
    return restore_tests.due_test(state) if _has_source(state) else None


# Continuous backup


def _archives(state: ClusterState) -> bool:
    return _leads(state) and state.config.continuous_backup


def _has_store(view: BackupsView) -> bool:
    return not (view.problem or view.is_store_awaited)


def _archiver_steps(state: ClusterState) -> Iterator[Step]:
    view, archiver, files = state.backups, state.backups.archiver, state.backups.files
    if archiver.has_log:
        yield LogArchiver()
    # While the store is awaited, Juju may only have failed to answer, and the archiver continues.
    if archiver.runs and (view.problem or not _archives(state)):
        yield StopArchiver()
    if not _archives(state):
        if files and files.has_progress:
            yield RemoveFile(c.ARCHIVE_PROGRESS)
        return
    if files and not files.has_progress:
        yield StartLagMetric()
    if not _has_store(view) or archiver.is_current:
        return
    if archiver.runs:
        yield UpdateArchiver()
    elif _is_set_up(state):
        yield StartArchiver()


# The alarm


def _next_hook_s(state: ClusterState) -> int | None:
    """Return when the charm has to run even if nothing else happens; None: never."""
    view = state.backups
    times = [backup_progress.gap_shown_until_s(view)]
    for report in view.reports:
        if report.is_logged:
            times.append(backup_progress.shown_until_s(report))
        else:
            age_s = view.now_s - report.began_s
            pause_s = _YOUNG_PAUSE_S if age_s < _PAUSE_S else _PAUSE_S
            times.append(report.began_s + _next_multiple(age_s, pause_s))
    if all(each.is_logged for each in view.reports):
        backup_s = _next_start_s(state) if _schedule(state) else math.inf
        # A running restore test is still due, so a hook notices if its process dies.
        for start_s in (backup_s, restore_tests.next_start_s(state)):
            is_waiting = start_s <= view.now_s
            times.append(_next_multiple(view.now_s, _SOURCE_PAUSE_S) if is_waiting else start_s)
    return min((math.ceil(each) for each in times if view.now_s < each < math.inf), default=None)


def _next_multiple(seconds: float, period_s: int) -> float:
    """Such a time stays the same from one pass of a hook to the next."""
    return (seconds // period_s + 1) * period_s
