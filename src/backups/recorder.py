# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The process of continuous backup: it uploads the segments that the pod agent cuts.

It reads a ``Request``, and runs until a hook ends it. One thread takes segments into a buffer, and
another stores them. What it logs, the next hook passes on to Juju's log.
"""

import collections
import json
import logging
import os
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

import constants as c
from backups import archive, job, recorder_process, worker
from backups.request import Origin, Request
from backups.store import Store
from core.backups import RecorderReport
from core.timelines import Base, Flush, Segment, Timeline
from errors import AdapterError

logger = logging.getLogger(__name__)

BUFFER_BYTES = 64 << 20
_MOST_POSITIONS = 1000
_RETRY_S = 10.0
"""For one request. Then the status shows the cause, and the request is sent again."""
_PAUSE_S = 1.0
_PATIENCE_S = 30.0
"""For how long there may be nothing to read, as in a failover, before the status shows it."""
_CHECK_PERIOD_S = 60.0
_REMINDER_S = 10.0
"""Between the notices that ask for a base."""


# From the pod agent


@dataclass(frozen=True)
class Piece:
    """A segment on its way to the store."""

    segment: Segment
    flushes: tuple[Flush, ...]
    content: bytes


@dataclass(frozen=True)
class Remark:
    waits: str
    """Why the pod agent reads nothing."""
    note: str
    """For the log."""


def frames(blocks: Iterable[bytes]) -> Iterator[Piece | Remark]:
    """Yield what ``pod-agent record`` sends: lines of JSON, some followed by a segment."""
    pending = bytearray()
    for block in blocks:
        pending += block
        while begin := pending.find(b"\n") + 1:
            line = json.loads(pending[:begin])
            end = begin + line.get("bytes", 0)
            if len(pending) < end:
                break
            if header := line.get("segment"):
                first, to = header["from"]["offset"], header["to"]
                segment = Segment(
                    header["timeline"], first, to["offset"], to["time-ms"], to["history"]
                )
                flushes = header.get("flushes", ())
                yield Piece(
                    segment,
                    tuple(Flush(f["command"], f["offset"], f["time-ms"]) for f in flushes),
                    bytes(pending[begin:end]),
                )
            else:
                yield Remark(line.get("waits", ""), line.get("note", ""))
            del pending[:end]


def order(latest: Sequence[Segment]) -> bytes:
    """Return the input of ``pod-agent record``; the segments are the oldest first."""
    timeline = latest[-1].timeline if latest else ""
    positions = [
        {"history": each.history, "offset": each.last, "time-ms": each.until_ms}
        for each in reversed(latest)
        if each.timeline == timeline
    ]
    return json.dumps({"timeline": timeline, "positions": positions}).encode()


class Buffer:
    """The pieces that the store does not have yet. Who adds to a full one waits."""

    def __init__(self, most_bytes: int):
        self._pieces: collections.deque[Piece] = collections.deque()
        self._room = most_bytes
        self._changed = threading.Condition()

    def add(self, piece: Piece) -> None:
        with self._changed:
            self._changed.wait_for(lambda: not self._pieces or len(piece.content) <= self._room)
            self._pieces.append(piece)
            self._room -= len(piece.content)
            self._changed.notify_all()

    def oldest(self) -> Piece:
        with self._changed:
            self._changed.wait_for(lambda: self._pieces)
            return self._pieces[0]

    def drop_oldest(self) -> None:
        with self._changed:
            self._room += len(self._pieces.popleft().content)
            self._changed.notify_all()


# To the store


class Uploader:
    """Stores pieces, keeps the description of their timeline, and finds its base."""

    def __init__(self, store: Store, origin: Origin):
        self._store, self._origin = store, origin
        self._timeline: Timeline | None = None
        self._base: Base | None = None
        self._checked_s = 0.0

    def latest_segments(self) -> list[Segment]:
        """Return where the recording of this application ends, the oldest first."""
        for timeline in reversed(archive.read_timelines(self._store)):
            if timeline.deployment == self._origin.deployment:
                self._timeline = timeline
                return archive.latest_segments(self._store, timeline)
        return []

    def store(self, piece: Piece) -> None:
        segment, origin, known = piece.segment, self._origin, self._timeline
        if known is None or known.name != segment.timeline:
            names = (segment.timeline, origin.application, origin.model, origin.deployment)
            known = Timeline(*names, segment.first, segment.until_ms, last_hour_ms=0)
        wanted = known.with_segment(segment, piece.flushes)
        if wanted != self._timeline:
            self._describe(wanted)
        self._store.write(segment.path, piece.content)

    def has_base(self) -> bool:
        """Whether the timeline has one. Now and then this checks that nothing was deleted."""
        assert self._timeline, "a piece is stored"
        if self._base and time.monotonic() - self._checked_s > _CHECK_PERIOD_S:
            self._describe(self._timeline)
            if self._base.name not in worker.listed(self._store):
                self._base = None
            self._checked_s = time.monotonic()
        timeline = self._timeline
        if not (self._base and timeline.has(self._base)):
            since_s = timeline.first_ms / 1000 - _CHECK_PERIOD_S
            bases = (each.base for each in worker.own_backups(self._store, self._origin, since_s))
            self._base = next((each for each in bases if each and timeline.has(each)), None)
            self._checked_s = time.monotonic()
        return self._base is not None

    def _describe(self, wanted: Timeline) -> None:
        stored = archive.read_timeline(self._store, wanted.name)
        if stored:
            # Retention moves these.
            wanted = replace(wanted, first=stored.first, first_ms=stored.first_ms)
        if wanted != stored:
            self._store.write(wanted.path, wanted.encode().encode())
        self._timeline = wanted


# The process


class Recorder:
    """Runs both threads, and keeps the report that hooks read."""

    def __init__(self, request: Request, agent: worker.Agent):
        self._request, self._agent = request, agent
        self._buffer = Buffer(BUFFER_BYTES)
        self._latest: collections.deque[Segment] = collections.deque(maxlen=_MOST_POSITIONS)
        self._report = RecorderReport()
        self._lock = threading.Lock()
        self._waits_since_s: float | None = None
        self._reminded_s = 0.0

    def run(self) -> None:
        """Record for ever. A failure that nobody has foreseen is raised."""
        settings = self._request.store
        while True:
            try:
                store = Store(settings.kind, settings.info, settings.proxies, _RETRY_S)
                uploader = Uploader(store, self._request.origin)
                self._latest.extend(uploader.latest_segments())
                break
            except AdapterError as e:
                self._store_failed(e)
        self._update(lambda report: replace(report, store_problem=""))
        if self._latest:
            self._stored(self._latest[-1])
        threading.Thread(target=self._read_for_ever, daemon=True).start()
        while True:
            try:
                self._upload(uploader)
            except AdapterError as e:
                self._store_failed(e)

    def _upload(self, uploader: Uploader) -> None:
        piece = self._buffer.oldest()
        uploader.store(piece)
        self._buffer.drop_oldest()
        self._stored(piece.segment)
        looked_s = time.time()
        lacks_base_s = None if uploader.has_base() else looked_s
        self._update(lambda report: replace(report, store_problem="", lacks_base_s=lacks_base_s))
        if lacks_base_s and not job.runs() and looked_s - self._reminded_s > _REMINDER_S:
            self._reminded_s = looked_s
            self._agent.notify()

    def _stored(self, segment: Segment) -> None:
        try:
            self._agent.publish(c.STORED_UNTIL, str(segment.until_ms))
        except AdapterError as e:
            # The exporter is in the same container, and is away too.
            logger.debug("%s", e)

    def _store_failed(self, error: AdapterError) -> None:
        self._update(lambda report: replace(report, store_problem=str(error)))
        time.sleep(_PAUSE_S)

    def _read_for_ever(self) -> None:
        while True:
            try:
                self._read()
            except AdapterError as e:
                self._waits(str(e) or "the pod agent has ended")
            time.sleep(_PAUSE_S)

    def _read(self) -> None:
        blocks = self._agent.run("record", stdin=[order(self._latest)], end=lambda _: None)
        for frame in frames(blocks):
            if isinstance(frame, Piece):
                self._waits("")
                self._latest.append(frame.segment)
                self._buffer.add(frame)
            elif frame.waits:
                self._waits(frame.waits)
            else:
                logger.info("%s", frame.note)

    def _waits(self, reason: str) -> None:
        if not reason:
            self._waits_since_s = None
            self._update(lambda report: replace(report, redis_problem=""))
        elif self._waits_since_s is None:
            self._waits_since_s = time.monotonic()
        elif time.monotonic() - self._waits_since_s > _PATIENCE_S:
            self._update(lambda report: replace(report, redis_problem=reason))

    def _update(self, change: Callable[[RecorderReport], RecorderReport]) -> None:
        """Save the report if it changes, and wake the charm when a problem begins or ends."""
        with self._lock:
            before, report = self._report, change(self._report)
            self._report = report
            if report != before:
                recorder_process.save(report)
        if bool(report.problem) != bool(before.problem):
            if report.problem:
                logger.warning("Nothing is stored: %s", report.problem)
            else:
                logger.info("Writes are stored again")
            self._agent.notify()


def main() -> None:
    logging.Formatter.converter = time.gmtime
    logging.basicConfig(
        level=logging.INFO, format="%(levelname)s %(asctime)s %(message)s", datefmt="%H:%M:%S"
    )
    request = Request.decode(sys.stdin.read())

    def crash(error: BaseException | None) -> None:
        """End the process; the pod agent sees that nothing is stored, and asks for a hook."""
        worker.log_crash(error or RuntimeError(), request)
        os._exit(1)

    threading.excepthook = lambda failure: crash(failure.exc_value)
    try:
        Recorder(request, worker.Agent(request.keys)).run()
    except BaseException as e:  # A panic of a compiled library is no Exception.
        crash(e)


if __name__ == "__main__":
    main()
