# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Streams the segments of a point-in-time restore, and marks one that turns out to be damaged."""

import array
import collections
import contextlib
import itertools
import logging
import time
import zlib
from collections.abc import Iterable, Iterator, Sequence
from concurrent import futures

import messages
from backups import archive
from backups.job import PROGRESS_PERIOD_S, Job
from backups.store import MissingError, StoreError
from core.backup_format.damage import Mark
from core.backup_format.timelines import Segment
from errors import JobError
from workload.backup_agent import LARGE_SEGMENT_BYTES, damaged_segment, framed

logger = logging.getLogger(__name__)

_READS_AHEAD = 8

type Content = tuple[int, Iterable[bytes]]
"""The size and the blocks of a stored segment."""


class SegmentFeed:
    """The segments of a restore, in the input format of the pod agent."""

    def __init__(self, job: Job, segments: Sequence[Segment]):
        self._store, self._reporter, self._segments = job.store, job.reporter, segments
        self._checksums = array.array("L")
        """The CRC-32 of each segment that was sent completely."""

    def __iter__(self) -> Iterator[bytes]:
        shown_s, segments = time.monotonic(), self._segments
        for segment, (size, blocks) in zip(segments, self._fetched(), strict=True):
            yield from framed(segment, size, self._summed(blocks))
            if time.monotonic() - shown_s >= PROGRESS_PERIOD_S:
                first, last = segments[0].first, segments[-1].last
                percent = 100 * (segment.last - first) // (last - first)
                self._reporter.update(text=messages.RESTORE_REPLAYS.format(percent=percent))
                shown_s = time.monotonic()

    @contextlib.contextmanager
    def marking_damage(self) -> Iterator[None]:
        """Mark a segment in the store if the pod agent rejects it as damaged within the block."""
        try:
            yield
        except JobError as e:
            if path := damaged_segment(e):
                self._mark([each.path for each in self._segments].index(path))
            raise

    def _mark(self, index: int) -> None:
        segment = self._segments[index]
        # Prefer the checksum of what the pod agent received. If only the download was damaged,
        # the mark then does not apply to the stored object.
        if index < len(self._checksums):
            checksum = self._checksums[index]
        else:
            try:
                checksum = archive.checksum(self._store, segment)
            except StoreError as e:
                logger.warning("The damaged segment could not be read again: %s", e)
                return
        archive.write_mark(self._store, Mark.of(segment, checksum))

    def _summed(self, blocks: Iterable[bytes]) -> Iterator[bytes]:
        checksum = 0
        for block in blocks:
            checksum = zlib.crc32(block, checksum)
            yield block
        self._checksums.append(checksum)

    def _fetched(self) -> Iterator[Content]:
        """Yield the content of each segment in order, downloading several segments in parallel.

        Most segments are small, so sequential downloads would be limited by request latency.
        """
        pool = futures.ThreadPoolExecutor(_READS_AHEAD)
        try:
            reads = (pool.submit(self._read, each) for each in self._segments)
            begun = collections.deque(itertools.islice(reads, _READS_AHEAD))
            while begun:
                content = begun.popleft().result()
                begun.extend(itertools.islice(reads, 1))
                yield content
        finally:
            pool.shutdown(wait=False, cancel_futures=True)

    def _read(self, segment: Segment) -> Content:
        try:
            if segment.last - segment.first > LARGE_SEGMENT_BYTES:
                return self._store.size(segment.path), self._store.stream(segment.path)
            content = self._store.read(segment.path)
            return len(content), [content]
        except MissingError as e:
            archive.write_mark(self._store, Mark.of(segment, None))
            raise JobError(messages.SEGMENT_MISSING.format(name=segment.path)) from e
