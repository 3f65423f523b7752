# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The continuous backup process, which uploads segments of the replication stream.

The process reads a ``JobRequest`` from stdin. It runs until a hook kills it, or until a newly
configured store turns out to have a different stream. Its four threads read segments from the pod
agent, upload them, check that a base backup exists, and receive new credentials and keys.
"""

import collections
import logging
import os
import threading
import time
from typing import Any, NamedTuple

from backups import archive, process
from backups.request import JobRequest
from backups.store import ProtectedError, Store
from backups.uploader import CHECK_PERIOD_S, Uploader, after_damage, find_base, restorable_since_ms
from core.backup_format.damage import Mark
from core.backup_format.timelines import Segment, Timeline
from core.values.backups import ArchiverReport
from core.values.base import replace
from errors import AdapterError
from workload import backup_process
from workload.backup_agent import ArchiveProgress, BackupAgent, CutSegment
from workload.backup_process import ARCHIVER, JOB

logger = logging.getLogger(__name__)

BUFFER_BYTES = 64 << 20
_MAX_POSITIONS = 1000
_RETRY_S = 10.0
"""How long a failing object store request is retried before the unit status shows the error.

The archiver keeps retrying afterwards.
"""
_PAUSE_S = 1.0
_BASE_PAUSE_S = 2.0
_PATIENCE_S = 30.0
"""How long the replication stream may be unavailable before the unit status shows a problem.

Short interruptions are normal, for example during a failover.
"""
_REMINDER_S = 10.0
"""The interval between the Pebble notices that ask the charm to make a base backup."""


class Pending(NamedTuple):
    cut: CutSegment
    key_id: str


class Uploaded(NamedTuple):
    """The store, timeline and encryption key of the most recently uploaded segment.

    The archiver looks for a base backup that matches all three, and follows any marked damage.
    """

    store: Store
    timeline: Timeline
    key_id: str
    marks: tuple[Mark, ...]


class Buffer:
    """A bounded queue of segments to upload. The producer waits while the queue is full."""

    def __init__(self, most_bytes: int):
        self._pending: collections.deque[Pending] = collections.deque()
        self._room = most_bytes
        self._changed = threading.Condition()

    def add(self, pending: Pending) -> None:
        size = len(pending.cut.content)
        with self._changed:
            self._changed.wait_for(lambda: not self._pending or size <= self._room)
            self._pending.append(pending)
            self._room -= size
            self._changed.notify_all()

    def oldest(self) -> Pending:
        with self._changed:
            self._changed.wait_for(lambda: self._pending)
            return self._pending[0]

    def drop_oldest(self) -> None:
        with self._changed:
            self._room += len(self._pending.popleft().cut.content)
            self._changed.notify_all()


class Archiver:
    """Runs the archiver's threads, and maintains the report that hooks read."""

    def __init__(self, request: JobRequest, agent: BackupAgent):
        self.request, self._agent = request, agent
        self._buffer = Buffer(BUFFER_BYTES)
        self._latest: collections.deque[Segment] = collections.deque(maxlen=_MAX_POSITIONS)
        """The segments most recently received from the pod agent, oldest first."""
        self._uploaded: Uploaded | None = None
        self._damage_gap_ms = 0
        """When the gap after the timeline's last damaged segment ended; 0 if it has none."""
        self._report = ArchiverReport()
        self._lock, self._stopped = threading.Lock(), threading.Event()
        self._stalled_since_s: float | None = None

    def run(self) -> None:
        """Upload segments continuously.

        The store settings may change meanwhile. Uploading continues if the newest segment in the
        new store is the one uploaded last. Otherwise this method returns, and the archiver must
        be restarted.
        """
        threading.Thread(target=self._receive_requests, daemon=True).start()
        opened, uploader = self._open()
        self._latest.extend(uploader.found)
        last = uploader.last_found
        if last:
            self._publish(uploader, last)
        threading.Thread(target=self._keep_reading, daemon=True).start()
        threading.Thread(target=self._watch_base, daemon=True).start()
        while not self._stopped.is_set():
            cut, key_id = self._buffer.oldest()
            if self.request.store != opened.store:
                opened, uploader = self._open()
                # Continue only if the store's newest segment is the one uploaded last. Accept the
                # pending segment too: its upload may have succeeded without a response.
                if uploader.last_found not in (last, cut.segment):
                    logger.info("The new store has a different stream; restarting")
                    self.stop()
                    return
            try:
                timeline = uploader.upload(cut)
            except AdapterError as e:
                self._store_failed(e)
                continue
            self._buffer.drop_oldest()
            if last is None or last.timeline != timeline.name:
                self._update(gap_stored_s=time.time())
            last = cut.segment
            self._uploaded = Uploaded(uploader.store, timeline, key_id, uploader.marks)
            self._publish(uploader, last)

    def stop(self) -> None:
        """Signal all threads to exit after their current request."""
        self._stopped.set()

    def _receive_requests(self) -> None:
        for line in ARCHIVER.requests():
            self.request = JobRequest.decode(line)

    # Uploading

    def _open(self) -> tuple[JobRequest, Uploader]:
        """Open the configured store, retrying until it responds."""
        while True:
            request = self.request
            try:
                uploader = Uploader(process.open_store(request, _RETRY_S), request.origin)
            except AdapterError as e:
                self._store_failed(e)
            else:
                self._update(store_problem="", is_store_protected=False)
                return request, uploader

    def _store_failed(self, error: AdapterError) -> None:
        is_protected = isinstance(error, ProtectedError)
        self._update(store_problem=str(error), is_store_protected=is_protected)
        time.sleep(_PAUSE_S)

    def _publish(self, uploader: Uploader, last: Segment) -> None:
        timeline = uploader.timeline
        assert timeline, "it has a segment"
        gap_ms = max(timeline.started_ms if uploader.follows_gap else 0, self._damage_gap_ms)
        self._update(
            store_problem="", is_store_protected=False, gap_ms=gap_ms, oldest_ms=uploader.oldest_ms
        )
        try:
            gaps = timeline.gaps + len(uploader.marks)
            self._agent.publish(ArchiveProgress(last.until_ms, gaps))
        except AdapterError as e:
            # Ignore the error. Only the metrics exporter needs the progress, and the exporter's
            # container is down.
            logger.debug("%s", e)

    def _watch_base(self) -> None:
        """Ask the charm for a base backup whenever the current timeline lacks a usable one."""
        based, base, checked_s, reminded_s, problem = None, None, 0.0, 0.0, ""
        while not self._stopped.wait(_BASE_PAUSE_S):
            if self._uploaded is None or self._report.store_problem or JOB.runs():
                continue
            uploaded, now_s = self._uploaded, time.time()
            store, timeline, key_id, marks = uploaded
            is_known = base and based == (timeline.name, timeline.histories, key_id, marks)
            if is_known and now_s - checked_s < CHECK_PERIOD_S:
                continue
            try:
                if not (is_known and base in archive.listed(store)):
                    base = self._find_base(uploaded)
            except AdapterError as e:
                if str(e) != problem:
                    logger.warning("Cannot check the store for a base backup: %s", e)
                problem = str(e)
                continue
            based = timeline.name, timeline.histories, key_id, marks
            checked_s, problem = now_s, ""
            self._update(lacks_base_s=None if base else now_s)
            if not base and now_s - reminded_s > _REMINDER_S:
                reminded_s = now_s
                self._agent.notify()

    def _find_base(self, uploaded: Uploaded) -> str | None:
        """Return a base backup after any damage, and note the gap that the damage has left."""
        (store, timeline, key_id, marks), origin = uploaded, self.request.origin
        intact = after_damage(store, timeline, marks)
        base = find_base(store, origin, intact, key_id)
        has_gap = base and intact != timeline
        self._damage_gap_ms = restorable_since_ms(store, origin, intact) if has_gap else 0
        return base

    # Reading from the pod agent

    def _keep_reading(self) -> None:
        while not self._stopped.is_set():
            try:
                self._read(self.request)
            except AdapterError as e:
                self._report_stall(str(e))
                time.sleep(_PAUSE_S)

    def _read(self, request: JobRequest) -> None:
        """Buffer segments from the pod agent until the encryption keys change."""
        for frame in self._agent.record(request.keys, self._latest):
            if isinstance(frame, CutSegment):
                self._report_stall("")
                self._latest.append(frame.segment)
                self._buffer.add(Pending(frame, request.key_id))
                if self.request.keys != request.keys:
                    return
            elif frame.waits:
                self._report_stall(frame.waits)
            else:
                logger.info("%s", frame.note)

    def _report_stall(self, reason: str) -> None:
        if not reason:
            self._stalled_since_s = None
            self._update(redis_problem="")
        elif self._stalled_since_s is None:
            self._stalled_since_s = time.monotonic()
        elif time.monotonic() - self._stalled_since_s > _PATIENCE_S:
            self._update(redis_problem=reason)

    # The report

    def _update(self, **changes: Any) -> None:
        """Update the archiver's report file, and trigger a hook if the unit status is affected."""
        with self._lock:
            before = self._report
            self._report = report = replace(before, **changes)
            if report != before:
                backup_process.save_archiver_report(report)
        health_changed = bool(report.problem) != bool(before.problem)
        if health_changed and report.problem:
            logger.warning("Continuous backup is stalled: %s", report.problem)
        elif health_changed:
            logger.info("Continuous backup has resumed")
        protection_changed = report.is_store_protected != before.is_store_protected
        if health_changed or protection_changed or report.gap_ms != before.gap_ms:
            self._agent.notify()


def main() -> None:
    agent = BackupAgent()
    archiver = Archiver(process.start("%(asctime)s %(message)s"), agent)

    def crash(error: BaseException | None) -> None:
        """Log the error and exit.

        The pod agent later notices that uploads have stopped, and triggers a hook.
        """
        process.log_crash(error or RuntimeError(), archiver.request)
        os._exit(1)

    threading.excepthook = lambda failure: crash(failure.exc_value)
    try:
        archiver.run()
    except BaseException as e:  # A Rust extension's panic is not an Exception.
        crash(e)
    agent.notify()
    os._exit(0)


if __name__ == "__main__":
    main()
