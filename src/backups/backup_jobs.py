# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What hooks do for backups and restores: start them, log their ends, and keep the schedule.

The process of a job cannot reach Juju, so the first hook after its end writes that to the log.
No event of Juju is a clock: each hook sets an alarm, at which the pod agent wakes the charm.
"""

import logging
import math
from dataclasses import dataclass, replace

import constants as c
import messages
from backups import backup_storage, job
from backups.job import JobError
from backups.request import BACKUP_STATE, RESTORE_STATE, Request
from core import schedule
from core.backups import JobState, Report, Work, name_at, time_of
from core.state import ClusterState
from decisions import backup_progress
from errors import AdapterError, WorkloadError
from model.hook import Hook

logger = logging.getLogger(__name__)

INCOMING = f"{c.STORAGE_DIR}/restore-incoming"
"""Exists while the pod agent works on a restore."""
_NOTE_LIMIT_S = 24 * 3600
"""An older note of a restore is of no interest, and holds up no schedule."""
_LEAST_PAUSE_S, _MOST_PAUSE_S = 10.0, 60.0
"""Between the hooks that show the progress of a job, and notice if it was killed."""
_BASE_WAIT_S = 20.0
"""How long an action waits for a full backup that continuous backup has started."""
_SOURCE_PAUSE_S = 30.0
"""Between the hooks that look for a Redis to copy."""


# The start


def start(hook: Hook, request: Request) -> Report:
    """Start the process of a backup or a restore.

    Raises:
        JobError: another one runs.
    """
    _make_way(hook)
    report = Report(request.work, request.name, request.began_s)
    job.start("backups.worker", request.encode(), report)
    if request.work is Work.RESTORE:
        logger.info("Restore of backup %s started", request.name)
    else:
        logger.info("Backup %s started by %s", request.name, request.work.value)
    return report


def refuse(hook: Hook, report: Report, reason: AdapterError) -> None:
    """Log a job that cannot start as one that has failed.

    Raises:
        JobError: another one runs.
    """
    _make_way(hook)
    _log_end(job.failed(report, reason, retry_after_s=0))


def _make_way(hook: Hook) -> None:
    if (latest := job.latest(Work.BACKUP)) and latest.work is Work.BASE:
        # The operator cannot know that it has begun.
        job.wait(_BASE_WAIT_S)
    if job.runs():
        raise JobError(messages.JOB_RUNS)
    log_ends(hook)


# The end


def log_ends(hook: Hook) -> None:
    """Log once how each job has ended, also one that was killed or was lost with its pod."""
    if job.runs() or not (hook.stores or job.reports()):
        return
    _end_backup(hook)
    try:
        _end_restore(hook)
    except WorkloadError as e:
        # Only the volume shows which data serve. pebble-ready follows.
        logger.debug("%s", e)


def _log_end(report: Report) -> None:
    output = job.take_output(report.work)
    if "Traceback (most recent call last)" in output:
        # As in hooks, an error is a bug. What the world does to a job is a warning.
        level = logging.ERROR
    elif report.state is JobState.FAILED or report.warning:
        level = logging.WARNING
    else:
        level = logging.INFO
    logger.log(level, "%s", f"{_summary(report)}\n{output}".strip())
    job.save(replace(report, is_logged=True))


def _summary(report: Report) -> str:
    if report.work is Work.RESTORE:
        saved = f"; the data before it are in backup {report.stored}" if report.stored else ""
        return report.text + saved
    if report.state is not JobState.DONE:
        return report.text
    if report.stored != report.name:
        return f"Backup {report.name} is not needed: the store has {report.stored}"
    finished = f"Backup {report.name} finished: {report.stored_bytes} bytes"
    return f"{finished}. {report.text}" if report.text else finished


def _end_backup(hook: Hook) -> None:
    report, noted = job.latest(Work.BACKUP), ""
    try:
        noted = hook.redis.report(BACKUP_STATE)
    except WorkloadError as e:
        logger.debug("The note of a backup is read in a later hook: %s", e)
    if report is None:
        if (began_s := time_of(noted)) is not None:
            lost = Report(Work.BACKUP, noted, began_s)
            _log_end(job.failed(lost, messages.JOB_UNFINISHED, retry_after_s=0))
    elif not report.is_logged:
        _log_end(report if report.has_ended else job.failed(report, messages.JOB_DIED))
    if noted:
        try:
            hook.redis.remove(BACKUP_STATE)
        except WorkloadError as e:
            logger.info("The note of a backup is removed in a later hook: %s", e)


@dataclass(frozen=True)
class RestoreNote:
    """The content of RESTORE_STATE."""

    began_s: int
    name: str
    outcome: str
    """``loads``, ``serves`` or an error; empty: the pod agent has not got the whole file."""


def _parse_note(text: str) -> RestoreNote | None:
    line, _, outcome = text[:2000].partition("\n")
    began, _, name = line.partition(" ")
    began_s = time_of(began)
    if began_s is None or began_s < backup_storage.now_s() - _NOTE_LIMIT_S:
        return None
    return RestoreNote(began_s, name, outcome)


def _end_restore(hook: Hook) -> None:
    """The pod agent ends a restore also without our process or its pod, and notes how."""
    report = job.latest(Work.RESTORE)
    # Before the note is read: the pod agent writes that first, and removes its file last.
    agent_works = bool(report and report.state is JobState.LOADS and hook.redis.exists(INCOMING))
    text = hook.redis.report(RESTORE_STATE)
    note = _parse_note(text)
    if report is None and note is not None:
        report = Report(Work.RESTORE, note.name, note.began_s)
        if not note.outcome:
            report = job.failed(report, messages.JOB_UNFINISHED)
    if report is not None and not report.is_logged:
        is_own_note = note is not None and note.began_s == int(report.began_s)
        outcome = note.outcome if note and is_own_note else ""
        if outcome == "loads" or (agent_works and not outcome):
            job.save(replace(report, state=JobState.LOADS, text=""))
            return
        _log_end(_with_outcome(report, outcome))
    if text:
        hook.redis.remove(RESTORE_STATE)


def _with_outcome(report: Report, outcome: str) -> Report:
    if outcome == "serves":
        return job.done(report)
    if report.has_ended:
        return report
    return job.failed(report, outcome or messages.JOB_DIED)


def log_abandoned() -> None:
    """Log the job of a removed unit, which has no later hook."""
    for report in job.reports():
        if report.state is JobState.RUNS:
            logger.warning("%s", job.failed(report, messages.JOB_UNFINISHED).text)


# The schedule


def _schedule(state: ClusterState) -> str:
    """Return the schedule that this unit keeps; empty: none."""
    keeps = state.has_peer_relation and state.is_leader and not state.is_leaving
    return state.config.accepted["backup-schedule"] if keeps else ""


def _next_start_s(state: ClusterState, latest: Report | None) -> float:
    """Return from when on the schedule starts a job. A new pod or leader has to ask the store."""
    view = state.backups
    if view.is_store_awaited:
        return schedule.next_due_s(_schedule(state), view.now_s)
    if latest is None:
        return 0.0
    due_s = schedule.next_due_s(_schedule(state), latest.began_s)
    if latest.retry_s is None or view.problem:
        return due_s
    return min(due_s, latest.retry_s)


def has_source(state: ClusterState) -> bool:
    """Whether the pod agent finds a Redis to copy: not yet in a new pod, or in a failover."""
    if not state.pod.redis.current or state.own_sentinel is None:
        return False
    replicas = [each for each in state.redis.values() if not each.is_primary]
    if replicas or any(map(state.is_loading, state.planned)):
        return any(each.link_up for each in replicas)
    return bool(state.redis)


def start_due(hook: Hook, state: ClusterState) -> bool:
    """Start a job that makes a backup if the store has none since it was due.

    The job asks the store, since a hook does not wait for that. Returns whether there is a new
    report.
    """
    if not _schedule(state):
        return False
    view, latest = state.backups, job.latest(Work.BACKUP)
    is_busy = job.runs() or not all(each.is_logged for each in job.reports())
    if is_busy or backup_progress.loading(state) or view.now_s < _next_start_s(state, latest):
        return False
    if not (view.problem or has_source(state)):
        logger.info("The schedule of backups waits for a Redis that is in sync")
        return False
    now_s = view.now_s
    try:
        request = backup_storage.request(hook, Work.SCHEDULE)
    except AdapterError as e:
        refuse(hook, Report(Work.SCHEDULE, name_at(now_s), now_s), e)
        return True
    due_s = schedule.last_due_s(_schedule(state), now_s)
    if latest is not None and latest.state is JobState.FAILED:
        # Only a later backup makes up for it.
        due_s = max(due_s, latest.began_s)
    retention = schedule.parse_retention(state.config.accepted["backup-retention"])
    assert retention is not None, "the option is checked"
    start(hook, replace(request, began_s=now_s, due_s=due_s, retention=retention))
    return True


# The alarm


def _next_hook_s(state: ClusterState) -> float:
    """Return when the charm has to run though nothing else happens; infinite: never."""
    view = state.backups
    times = [math.inf]
    for report in view.reports:
        if not report.is_logged:
            pause_s = (view.now_s - report.began_s) / 2
            times.append(view.now_s + min(max(pause_s, _LEAST_PAUSE_S), _MOST_PAUSE_S))
        elif backup_progress.shown_until_s(report) > view.now_s:
            times.append(backup_progress.shown_until_s(report))
    if _schedule(state) and all(each.is_logged for each in view.reports):
        latest = next((each for each in view.reports if each.work is not Work.RESTORE), None)
        start_s = _next_start_s(state, latest)
        times.append(start_s if start_s > view.now_s else view.now_s + _SOURCE_PAUSE_S)
    return min(times)


def set_alarm(hook: Hook, state: ClusterState) -> None:
    if not state.pod.redis.services:
        # The hook that gives the container its services sets it.
        return
    time_s = _next_hook_s(state)
    try:
        hook.redis_agent.set_alarm(None if time_s == math.inf else math.ceil(time_s))
    except WorkloadError as e:
        logger.warning("The alarm for backups is not set: %s", e)
