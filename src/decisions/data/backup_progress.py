# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Peer data and status messages for backups and restores."""

from collections.abc import Iterator

import constants as c
import messages
from core.parsers import timestamps
from core.state import ClusterState
from core.steps import SetUnitData, Step
from core.values.backups import BackupsView, JobState, Report, Work

RESTORED_SHOWN_S, NOT_RESTORED_SHOWN_S = 120.0, 3600.0
"""How long the status shows the result of a restore. The result also goes to the Juju log."""
GAP_SHOWN_S = 3600.0
UNLIMITED_AFTER_DAYS = 7
"""Warn about missing retention once the object store holds this many days of archived writes."""


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Publish whether this unit is restoring a backup. A restore affects clients on all units."""
    loads = _loads_own_backup(state)
    if loads != (state.host in state.backups.restoring):
        yield SetUnitData(c.RESTORING_KEY, "true" if loads else "")


def _loads_own_backup(state: ClusterState) -> bool:
    return any(each.state is JobState.LOADS for each in state.backups.reports)


def problem(state: ClusterState) -> str | None:
    """Return why the application's backup settings are unusable, if they are."""
    return None if _may_have_left_store(state) else state.backups.problem


def _may_have_left_store(state: ClusterState) -> bool:
    # A departing unit leaves the store's relation, although the application keeps it.
    may_be_leaving = state.is_leaving or (not state.units_known and state.backups.archiver.runs)
    return may_be_leaving and state.backups.problem == messages.NO_STORE


def store_awaited(state: ClusterState) -> str | None:
    return messages.STORE_AWAITED if state.backups.is_store_awaited else None


def store_protected(state: ClusterState) -> str | None:
    return messages.STORE_PROTECTED if state.backups.archiver.report.is_store_protected else None


def archiver_stalled(state: ClusterState) -> str | None:
    reason = state.backups.archiver.report.problem
    is_due = state.is_leader and state.config.continuous_backup
    if is_due and not state.backups.archiver.runs and _may_have_left_store(state):
        reason = messages.WHY_LEADER_DEPARTS
    return messages.ARCHIVER_STALLED.format(reason=reason) if reason else None


def gap_shown_until_s(view: BackupsView) -> float:
    report = view.archiver.report
    return max(report.gap_ms / 1000, report.gap_stored_s) + GAP_SHOWN_S if report.gap_ms else 0.0


def recent_gap(state: ClusterState) -> str | None:
    view = state.backups
    if view.now_s >= gap_shown_until_s(view):
        return None
    return messages.BACKUP_GAP.format(time=timestamps.format_ms(view.archiver.report.gap_ms))


def unlimited_stream(state: ClusterState) -> str | None:
    """Warn if archived writes are never deleted, for lack of a schedule or retention limit."""
    view, oldest_ms = state.backups, state.backups.archiver.report.oldest_ms
    days = int(view.now_s - oldest_ms / 1000) // (24 * 3600) if oldest_ms else 0
    unset = [
        n for n in ("backup-schedule", "backup-retention") if not state.config.accepted.get(n)
    ]
    if days < UNLIMITED_AFTER_DAYS or not unset:
        return None
    return messages.STREAM_UNLIMITED.format(days=days, options=" and ".join(unset))


def loading(state: ClusterState) -> str | None:
    """Return a status message while any unit is loading a backup into Redis."""
    replicas = state.own_sentinel.replicas if state.own_sentinel else ()
    # Ignore units that are down, because they cannot clear their "restoring" flag in the databag.
    others = set(state.planned) - {state.host} - {each.host for each in replicas if each.down}
    is_elsewhere = not others.isdisjoint(state.backups.restoring)
    return messages.RESTORE_LOADS if is_elsewhere or _loads_own_backup(state) else None


def running(state: ClusterState) -> str | None:
    """Return the progress of this unit's running backup or restore."""
    for report in state.backups.reports:
        if report.state is JobState.RUNS and not report.may_be_unneeded:
            return progress(report)
    return None


def progress(report: Report) -> str:
    begins = messages.RESTORE_BEGINS if report.work is Work.RESTORE else messages.BACKUP_BEGINS
    text = report.text or begins
    return messages.DRY_RUN_RUNS.format(progress=text) if report.is_dry_run else text


def shown_until_s(report: Report) -> float:
    """Return when a job's result disappears from the status. Only restore results expire."""
    if report.work is not Work.RESTORE:
        return float("inf")
    is_restored = report.state is JobState.DONE and not report.is_dry_run
    return report.ended_s + (RESTORED_SHOWN_S if is_restored else NOT_RESTORED_SHOWN_S)


def ended(state: ClusterState) -> str | None:
    """Return the status message for the latest finished backup or restore."""
    view = state.backups
    if not view.is_wanted:
        return None
    is_empty = state.own_redis is not None and not state.own_redis.has_keys
    for report in reversed(view.reports):
        is_routine = report.work in (Work.SCHEDULE, Work.BASE) and not report.text
        was_flushed = report.state is JobState.DONE and report.restores_keys and is_empty
        is_current = report.has_ended and view.now_s < shown_until_s(report)
        was_told = report.has_failed_action and report.state is not JobState.DONE
        if is_current and not (is_routine or was_flushed or was_told):
            return report.text or None
    return None
