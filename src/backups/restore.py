# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Restores a backup or a point in time by streaming it from the store to the pod agent.

The pod agent replays, verifies and loads the data: see ``Restore`` in its ``backup`` package.
"""

import collections
import itertools
import logging
import signal
import time
from collections.abc import Iterator, Sequence
from concurrent import futures

import messages
from backups import restore_plan, snapshot
from backups.job import PROGRESS_PERIOD_S, Job, Transfer
from backups.restore_plan import RestorePlan
from backups.store import MissingError, Store
from core.backup_format.timelines import Segment
from core.values.backups import JobState
from errors import JobError
from workload.backup_agent import LARGE_SEGMENT_BYTES, Replay, RestoreOrder, RestoreResult, framed

logger = logging.getLogger(__name__)

_READS_AHEAD = 8
_START_BYTES = 1 << 20
"""How many bytes to read from the start of a backup in order to check its RDB header.

This is enough even if the backup is encrypted and compressed.
"""


def restore(job: Job) -> None:
    """Restore the requested data to the primary; in a dry run, only verify it."""
    run_plan(job, restore_plan.make(job.store, job.request))


def run_plan(job: Job, plan: RestorePlan) -> None:
    request, store, agent, reporter = job
    has_keys = bool(plan.manifest.keys) and not plan.point and not request.is_dry_run
    reporter.update(name=plan.name, warning=plan.warning, restores_keys=has_keys)
    order = _order(job, plan)
    agent.check_restorable(request.keys, order, store.read_start(plan.backup, _START_BYTES))

    with agent.restore(request.keys, order) as exchange:
        if request.saves and not request.is_dry_run:
            snapshot.create(job)
            reporter.update(text="")
        exchange.send(_backup_blocks(job, plan))
        exchange.send(_segment_blocks(job, plan.segments))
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


def _segment_blocks(job: Job, segments: Sequence[Segment]) -> Iterator[bytes]:
    shown_s = time.monotonic()
    for segment, blocks in zip(segments, _fetched(job.store, segments), strict=True):
        yield from blocks
        if time.monotonic() - shown_s >= PROGRESS_PERIOD_S:
            first, last = segments[0].first, segments[-1].last
            percent = 100 * (segment.last - first) // (last - first)
            job.reporter.update(text=messages.RESTORE_REPLAYS.format(percent=percent))
            shown_s = time.monotonic()


def _fetched(store: Store, segments: Sequence[Segment]) -> Iterator[Iterator[bytes]]:
    """Yield the content of each segment in order, downloading several segments in parallel.

    Most segments are small, so sequential downloads would be limited by request latency.
    """
    pool = futures.ThreadPoolExecutor(_READS_AHEAD)
    try:
        reads = (pool.submit(_read, store, each) for each in segments)
        begun = collections.deque(itertools.islice(reads, _READS_AHEAD))
        while begun:
            content = begun.popleft().result()
            begun.extend(itertools.islice(reads, 1))
            yield content
    finally:
        pool.shutdown(wait=False, cancel_futures=True)


def _read(store: Store, segment: Segment) -> Iterator[bytes]:
    try:
        if segment.last - segment.first > LARGE_SEGMENT_BYTES:
            return framed(segment, store.size(segment.path), store.stream(segment.path))
        content = store.read(segment.path)
        return framed(segment, len(content), [content])
    except MissingError as e:
        raise JobError(messages.SEGMENT_MISSING.format(name=segment.path)) from e
