# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backup and restore actions, which run ``backups.worker`` in a separate process."""

import json
import logging
import signal
from collections.abc import Callable, Hashable, Mapping, Sequence

import ops

import constants as c
import messages
from backups.listing import Listing
from backups.request import JobRequest
from context.hook import Hook
from core.backup_format import timelines
from core.backup_format.manifests import Manifest
from core.backup_format.timelines import RecoveryWindow, Timeline
from core.parsers import timestamps
from core.parsers.options import plain
from core.triggers import Routine
from core.values.backups import JobState, Report, Work, name_at, size_text
from core.values.base import replace
from core.values.restore_tests import RestoreTest
from decisions.data import backup_progress, standby
from decisions.upgrades import upgrade
from errors import ActionError, AdapterError, JobError
from loop import backup_steps, collect_backups
from loop.collect import collect
from loop.reconciler import reconcile
from relations import object_stores
from workload import backup_process
from workload.backup_process import JOB

logger = logging.getLogger(__name__)

WAIT_S = 10.0
"""How long an action waits for its job. No hook can run on the unit meanwhile."""
BASE_WAIT_S = 20.0
"""How long an action waits for a running base backup to finish before starting its own job."""
ASK_LIMIT_S = 100.0
"""Timeout for listing backups.

Retries of object store requests end before this timeout. If the store is failing, the action
therefore reports the store's error instead of a timeout.
"""
FINISHED = "finished"
RESULT_LIMIT_BYTES = 130_000
"""The maximum size of an action result. Each result is one argument of action-set, and Linux
limits an argument to 128 KiB."""
MAX_HISTORY_ROWS = 300
"""The maximum number of rows in the ``periods`` and ``flushes`` results of ``list-backups``.

The limit keeps each result below ``RESULT_LIMIT_BYTES``, even with the longest names.
"""

type Row = dict[str, str | int]


def create_backup(hook: Hook, _: ops.ActionEvent) -> dict[str, str]:
    now_s = collect_backups.now_s()

    def request() -> JobRequest:
        return replace(object_stores.request(hook, Work.BACKUP), began_s=now_s)

    report = _run(hook, Report(Work.BACKUP, name_at(now_s), now_s), request)
    status = FINISHED if report.state is JobState.DONE else "running"
    return {"backup-id": report.name, "backup-status": status}


def cancel_backup(hook: Hook, _: ops.ActionEvent) -> dict[str, str]:
    if not JOB.send_signal(signal.SIGTERM):
        raise ActionError(messages.NO_JOB)
    JOB.wait(WAIT_S)
    report = backup_process.reports()[-1]
    is_late = report.state in (JobState.DONE, JobState.LOADS)
    if not is_late:
        # The job may not react to SIGTERM while it is blocked on an unresponsive store.
        JOB.send_signal(signal.SIGKILL)
        JOB.wait(WAIT_S)
        if not report.has_ended:
            backup_process.save_report(report.cancelled(collect_backups.now_s()))
    reconcile(hook, Routine())
    if is_late:
        raise ActionError(messages.TOO_LATE)
    return {}


def list_backups(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    request = object_stores.request(hook, Work.LIST)
    try:
        printed, log = JOB.ask(request.encode(), ASK_LIMIT_S)
    except JobError as e:
        text = messages.NOT_LISTED.format(reason=e)
        logger.warning("%s", text)
        raise ActionError(text) from e
    listing, model = Listing.decode(printed), hook.model.name
    as_json = event.params.get("output") == "json"
    rows = [_row(each, model) for each in listing.manifests]
    text, left_out = _render_within_limit(rows, _json if as_json else _table)
    results, warnings = {"backups": text}, [*(each.text for each in log), left_out]
    periods, flushes = _period_rows(listing.periods, model), _flush_rows(listing.periods, model)
    kept = timelines.thin_flushes(flushes[::-1], MAX_HISTORY_ROWS, _kind_of_flush)[::-1]
    for name, rows, listed, table in (
        ("periods", periods, periods[:MAX_HISTORY_ROWS], _period_table),
        ("flushes", flushes, kept, _flush_table),
    ):
        if listed:
            results[name] = _json(listed) if as_json else table(listed)
        if len(listed) < len(rows):
            cut = messages.HISTORY_CUT.format(all=len(rows), what=name, listed=len(listed))
            warnings.append(cut)
    if listing.tests:
        results["restore-tests"] = _test_results(listing.tests, model, as_json)
    if warning := "; ".join(part for part in warnings if part):
        logger.warning("%s", warning)
        results["warning"] = warning
    return results


def restore(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    name, timeline = (plain(event.params.get(key, "")) for key in ("backup-id", "timeline"))
    to_time = _time_to_restore(event.params.get("restore-to-time"))
    if timeline and not to_time:
        raise ActionError(messages.TIMELINE_ALONE)
    if not (name or to_time):
        raise ActionError(messages.NOTHING_TO_RESTORE)
    is_dry_run, now_s = bool(event.params.get("dry-run")), collect_backups.now_s()
    saves = not (event.params.get("skip-backup") or is_dry_run)

    def request() -> JobRequest:
        state = collect(hook)
        if units := state.units(upgrade.hosts_not_refreshed(state)):
            # Every pod agent takes part in a restore, so all units must run the same charm
            # revision.
            raise JobError(messages.WHY_REFRESHING.format(units=units))
        if standby.is_read_only(state) and not is_dry_run:
            raise JobError(messages.NOT_WHILE_READ_ONLY)
        return replace(
            object_stores.request(hook, Work.RESTORE),
            began_s=now_s,
            restores=name,
            to_time=to_time,
            timeline=timeline,
            started_empty_ms=int(hook.peers.app_data(c.STARTED_EMPTY_KEY) or 0),
            saves=saves,
            is_dry_run=is_dry_run,
            allows_failed_commands=bool(event.params.get("allow-failed-commands")),
        )

    first = Report(Work.RESTORE, to_time or name, now_s, is_dry_run=is_dry_run)
    report = _run(hook, first, request)
    saved_as = name_at(now_s) if saves else "none"
    results = {"restore": f"initiated for {report.name}", "saved-as": saved_as}
    if is_dry_run:
        results = _dry_run_results(report)
    return {**results, "warning": report.warning} if report.warning else results


def _run(hook: Hook, report: Report, make_request: Callable[[], JobRequest]) -> Report:
    """Start a job, wait up to ``WAIT_S`` for it, and return its report.

    Raises:
        AdapterError: the job could not start, or failed.
    """
    latest = backup_process.latest_report(Work.BACKUP)
    if latest and (latest.work is Work.BASE or latest.may_be_unneeded):
        # The operator neither started nor scheduled a base backup, and cannot see a check of
        # the store. Give that job time to finish, so that the action does not fail.
        JOB.wait(BASE_WAIT_S)
    if JOB.runs():
        raise JobError(messages.JOB_RUNS)
    backup_steps.end_jobs(hook)
    try:
        request = make_request()
    except AdapterError as e:
        backup_steps.end_job(report.failed(e, collect_backups.now_s(), retry_after_s=0))
    else:
        backup_steps.start_job(request)
        # Set the status now, since it may still show the previous job's result.
        hook.model.unit.status = ops.MaintenanceStatus(backup_progress.progress(report))
        JOB.wait(WAIT_S)
        backup_steps.end_jobs(hook)
    # Read the report first. Reconciling may start a scheduled job, which overwrites it.
    report = backup_process.latest_report(report.work) or report
    has_failed = report.state in (JobState.FAILED, JobState.CANCELLED)
    if has_failed and report.work is Work.RESTORE:
        backup_process.save_report(replace(report, has_failed_action=True))
    reconcile(hook, Routine())
    if has_failed:
        raise ActionError(report.text)
    return report


def _dry_run_results(report: Report) -> dict[str, str]:
    if report.state is not JobState.DONE:
        return {"dry-run": f"running for {report.name}; the status will show the result"}
    return {
        "dry-run": f"passed for {report.name}",
        "keys": str(report.keys),
        "size": str(report.data_bytes),
        "duration": f"{report.ended_s - report.began_s:.1f}",
    }


def _time_to_restore(typed: object) -> str:
    """Normalise ``restore-to-time`` to ``latest`` or a timestamp; empty if it is not given."""
    if typed is None:
        return ""
    text = plain(typed)
    if text.lower() == timestamps.LATEST:
        return timestamps.LATEST
    time_ms = timestamps.parse_ms(text)
    if time_ms is None:
        raise ActionError(messages.BAD_TIME)
    return timestamps.format_ms(time_ms)


# Output of list-backups


def _bare_row(name: str | int) -> Row:
    return {"backup-id": name, "backup-status": FINISHED}


def _row(manifest: Manifest, own_model: str) -> Row:
    """Return a backup's row, omitting fields that the manifest lacks."""
    details = {
        "application": manifest.application or None,
        "model": manifest.model if manifest.model not in ("", own_model) else None,
        "size": manifest.bytes,
        "keys": manifest.keys,
    }
    known = {key: value for key, value in details.items() if value is not None}
    return {**_bare_row(manifest.backup_id), **known}


def _owner(entry: Timeline | RestoreTest, own_model: str) -> Row:
    model: Row = {} if entry.model == own_model else {"model": entry.model}
    return {"application": entry.application, **model}


def _period_rows(periods: Sequence[RecoveryWindow], own_model: str) -> list[Row]:
    """Return the rows of the recovery windows and of the gaps between them, newest first."""
    spans = [(each, each.timeline, True) for each in periods]
    gaps = [(each, each.after.timeline, False) for each in timelines.holes(periods)]
    rows: list[Row] = [
        {
            "from": timestamps.format_ms(span.from_ms),
            "to": timestamps.format_ms(span.until_ms),
            "restorable": is_restorable,
            **({"timeline": timeline.name} if is_restorable else {}),
            **_owner(timeline, own_model),
        }
        for span, timeline, is_restorable in (*spans, *gaps)
    ]
    return sorted(rows, key=lambda row: (row["from"], row["to"]), reverse=True)


def _flush_rows(periods: Sequence[RecoveryWindow], own_model: str) -> list[Row]:
    """Return the rows of the FLUSHALL and FLUSHDB commands, newest first."""
    rows: list[Row] = [
        {
            "restore-to-time": timestamps.format_ms(flush.time_ms),
            "before": flush.command,
            "timeline": period.timeline.name,
            **_owner(period.timeline, own_model),
            **({} if flush.database is None else {"database": flush.database}),
        }
        for period in periods
        for flush in period.flushes
    ]
    return sorted(rows, key=lambda row: row["restore-to-time"], reverse=True)


def _kind_of_flush(row: Row) -> Hashable:
    return _application(row), row["before"], row.get("database")


def _json(rows: Sequence[Mapping[str, object]]) -> str:
    return json.dumps(rows, separators=(",", ":"))


def _table(rows: Sequence[Row]) -> str:
    if not rows:
        return "No backups found."
    sized = [
        {**row, "size": size_text(int(row["size"]))} if "size" in row else row for row in rows
    ]
    return _columns(["backup-id", "backup-status", "application", "size", "keys"], sized)


def _period_table(rows: Sequence[Row]) -> str:
    named = [{"timeline": "hole", **row} for row in rows]
    return _columns(["from", "to", "timeline", "application"], named)


def _flush_table(rows: Sequence[Row]) -> str:
    last = ["database"] if any("database" in row for row in rows) else []
    return _columns(["restore-to-time", "before", "timeline", "application", *last], rows)


def _test_results(tests: Sequence[RestoreTest], own_model: str, as_json: bool) -> str:
    rows = []
    for test in tests:
        row = {"time": name_at(test.began_s), "result": test.outcome.value, "target": test.target}
        figures = {"keys": test.keys, "size": test.data_bytes, "duration": test.duration_s}
        fields = figures if test.has_passed else {"reason": test.reason}
        details = fields if as_json else {"details": test.details}
        rows.append({**row, **_owner(test, own_model), **details})
    return _json(rows) if as_json else _columns(["time", "result", "application", "details"], rows)


def _columns(head: list[str], rows: Sequence[Mapping[str, object]]) -> str:
    """Format the rows as a text table. A missing value leaves its cell empty."""
    shown = ({**row, "application": _application(row)} for row in rows)
    cells = [head, *([str(row.get(key, "")) for key in head] for row in shown)]
    widths = [max(len(line[column]) for line in cells) for column in range(len(head))]
    lines = [" | ".join(map(str.ljust, line, widths, strict=True)).rstrip(" |") for line in cells]
    return "\n".join([lines[0], "-" * len(lines[0]), *lines[1:]])


def _application(row: Mapping[str, object]) -> str:
    return ".".join(str(row[key]) for key in ("model", "application") if key in row)


def _render_within_limit(
    rows: Sequence[Row], render: Callable[[Sequence[Row]], str]
) -> tuple[str, str]:
    """Render the backup list within ``RESULT_LIMIT_BYTES``; return the text and any warning.

    If the list is too long, backups are reduced to their ID and status, oldest first. If the list
    is still too long, the oldest backups are omitted.
    """
    bare = [_bare_row(row["backup-id"]) for row in rows]
    detailed = listed = len(rows)
    while True:
        text = render([*rows[:detailed], *bare[detailed:listed]])
        if len(text.encode()) <= RESULT_LIMIT_BYTES:
            break
        if detailed:
            detailed = detailed * 9 // 10
        else:
            listed = listed * 49 // 50
    if detailed == len(rows):
        return text, ""
    return text, messages.LIST_CUT.format(all=len(rows), listed=listed, detailed=detailed)
