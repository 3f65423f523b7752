# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The context and progress reporting of a backup or restore job."""

import hashlib
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

from backups.request import JobRequest
from backups.store import Store
from core.values.base import replace
from workload import backup_process
from workload.backup_agent import BackupAgent

PROGRESS_PERIOD_S = 3.0


class CancelledError(Exception):
    """The ``cancel-backup`` action has cancelled the job.

    The SIGTERM handler raises this error, so it can interrupt any statement.
    """


class Reporter:
    """Tracks a job's progress. With ``is_shown``, saves each update to a file that hooks read."""

    def __init__(self, request: JobRequest, is_shown: bool = True):
        self.report, self._is_shown = request.first_report, is_shown

    def update(self, **changes: Any) -> None:
        self.report = replace(self.report, **changes)
        if self._is_shown:
            backup_process.save_report(self.report)


class Job(NamedTuple):
    request: JobRequest
    store: Store
    agent: BackupAgent
    reporter: Reporter


class Transfer:
    """Wraps a stream of blocks to track its size, digest and progress.

    Args:
        blocks: the content of a file.
        on_progress: gets the bytes so far and the rate in MB/s, every few seconds.
    """

    def __init__(self, blocks: Iterable[bytes], on_progress: Callable[[int, int], None]):
        self._blocks, self._on_progress = blocks, on_progress
        self.size = 0
        self.digest = hashlib.sha256()

    def __iter__(self) -> Iterator[bytes]:
        began_s = shown_s = time.monotonic()
        for block in self._blocks:
            self.digest.update(block)
            self.size += len(block)
            now_s = time.monotonic()
            if now_s - shown_s >= PROGRESS_PERIOD_S:
                self._on_progress(self.size, round(self.size / 10**6 / (now_s - began_s)))
                shown_s = now_s
            yield block
