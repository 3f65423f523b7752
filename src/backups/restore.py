# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Restores a backup or a point in time by streaming it from the store to the pod agent.

The pod agent replays, verifies and loads the data: see ``Restore`` in its ``backup`` package.
"""

import logging
import signal

import messages
from backups import snapshot
from backups.job import Job, Transfer
from backups.restore_plan import RestorePlan
from backups.segment_feed import SegmentFeed
from core.values.backups import JobState
from workload.backup_agent import Replay, RestoreOrder, RestoreResult

logger = logging.getLogger(__name__)

_START_BYTES = 1 << 20
"""How many bytes to read from the start of a backup in order to check its RDB header.

This is enough even if the backup is encrypted and compressed.
"""


def run_plan(job: Job, plan: RestorePlan) -> None:
    """Restore the planned data to the primary; in a dry run, only verify it."""
    request, store, agent, reporter = job
    has_keys = bool(plan.manifest.keys) and not plan.point and not request.is_dry_run
    reporter.update(name=plan.name, warning=plan.warning, restores_keys=has_keys)
    order = _order(job, plan)
    agent.check_restorable(request.keys, order, store.read_start(plan.backup, _START_BYTES))

    segments = SegmentFeed(job, plan.segments)
    with segments.marking_damage(), agent.restore(request.keys, order) as exchange:
        if request.saves and not request.is_dry_run:
            snapshot.create(job)
            reporter.update(text="")
        exchange.send(_backup_blocks(job, plan))
        exchange.send(segments)
        if not request.is_dry_run:
            # Ignore cancel-backup from here on: the pod agent has all the data, and would finish
            # the restore even if this process exited.
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            reporter.update(state=JobState.LOADS, text="")
            agent.notify()
        result = RestoreResult.decode(exchange.result())

    warnings = [plan.warning]
    if result.failed_commands:
        count, first = result.failed_commands, result.first_failure
        warnings.append(messages.COMMANDS_FAILED.format(count=count, first=first))
    warning = "; ".join(filter(None, warnings))
    reporter.update(keys=result.keys, data_bytes=result.bytes, warning=warning)


def _order(job: Job, plan: RestorePlan) -> RestoreOrder:
    request, replay = job.request, None
    if plan.point:
        timeline = plan.point.period.timeline.name
        logger.info("Restoring from base backup %s, in timeline %s", plan.backup, timeline)
        settings = job.agent.redis_conf()
        replay = Replay(timeline, plan.point.time_ms, settings, request.allows_failed_commands)
    size, digest = plan.manifest.bytes or 0, plan.manifest.sha256
    return RestoreOrder(
        plan.name,
        int(request.began_s),
        size,
        digest,
        replay,
        request.is_dry_run,
        request.reserved_bytes,
    )


def _backup_blocks(job: Job, plan: RestorePlan) -> Transfer:
    def show_progress(done_bytes: int, rate: int) -> None:
        percent = 100 * done_bytes // max(plan.manifest.bytes or 0, done_bytes)
        job.reporter.update(text=messages.RESTORE_RUNS.format(percent=percent, rate=rate))

    return Transfer(job.store.stream(plan.backup), show_progress)
