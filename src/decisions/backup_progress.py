# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a unit publishes and shows of backups and restores."""

from collections.abc import Iterator

import constants as c
import messages
from core.backups import JobState, Report, Work
from core.state import ClusterState
from core.steps import SetUnitData, Step

RESTORED_SHOWN_S, NOT_RESTORED_SHOWN_S = 120.0, 3600.0
"""For how long the status shows how a restore has ended. The data move on; the log keeps it."""


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Tell the other units that Redis loads a backup: clients are refused there too."""
    loads = _loads_own_backup(state)
    if loads != (state.host in state.backups.restoring):
        yield SetUnitData(c.RESTORING_KEY, "true" if loads else "")


def _loads_own_backup(state: ClusterState) -> bool:
    return any(each.state is JobState.LOADS for each in state.backups.reports)


def problem(state: ClusterState) -> str | None:
    return state.backups.problem


def store_awaited(state: ClusterState) -> str | None:
    return messages.STORE_AWAITED if state.backups.is_store_awaited else None


def recorder_stalled(state: ClusterState) -> str | None:
    reason = state.backups.recorder.problem
    return messages.RECORDER_STALLED.format(reason=reason) if reason else None


def loading(state: ClusterState) -> str | None:
    """Show a restore of any unit, from when it concerns clients."""
    replicas = state.own_sentinel.replicas if state.own_sentinel else ()
    # A unit that is down cannot publish that its restore has ended.
    others = set(state.planned) - {state.host} - {each.host for each in replicas if each.down}
    is_elsewhere = not others.isdisjoint(state.backups.restoring)
    return messages.RESTORE_LOADS if is_elsewhere or _loads_own_backup(state) else None


def running(state: ClusterState) -> str | None:
    """Show what this unit stores or fetches."""
    for report in state.backups.reports:
        if report.state is JobState.RUNS:
            return progress(report)
    return None


def progress(report: Report) -> str:
    begins = messages.RESTORE_BEGINS if report.work is Work.RESTORE else messages.BACKUP_BEGINS
    return report.text or begins


def shown_until_s(report: Report) -> float:
    """Return until when the status shows the end of a job. That of a backup stays."""
    if report.work is not Work.RESTORE:
        return float("inf")
    is_restored = report.state is JobState.DONE
    return report.ended_s + (RESTORED_SHOWN_S if is_restored else NOT_RESTORED_SHOWN_S)


def ended(state: ClusterState) -> str | None:
    """Show why the latest backup or restore has failed, or what was just restored."""
    view = state.backups
    if not view.is_wanted:
        return None
    is_empty = state.own_redis is not None and not state.own_redis.has_keys
    for report in reversed(view.reports):
        is_routine = report.work in (Work.SCHEDULE, Work.BASE) and not report.text
        was_flushed = report.state is JobState.DONE and report.restores_keys and is_empty
        is_current = report.has_ended and view.now_s < shown_until_s(report)
        if is_current and not (is_routine or was_flushed):
            return report.text or None
    return None
