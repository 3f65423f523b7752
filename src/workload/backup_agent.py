# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The backup jobs' interface to the pod agent.

The commands are implemented in agent/backup_commands.go. They run in the ``sentinel`` container,
which has the same image and volume as the ``redis`` container, and normally the same memory limit.
Sentinel needs little memory, so most of that limit is available to the commands.
"""

import contextlib
import json
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import IO

from ops import pebble

import constants as c
from core.backup_format.timelines import Flush, Segment
from core.values.base import Hidden, Record, Value
from errors import WorkloadError
from workload.agent_commands import AgentCommands, Exchange, WakeService
from workload.container import translate_pebble_errors
from workload.spool import Spool

LARGE_SEGMENT_BYTES = 32 << 20
"""The size above which a segment of the replication stream is not held in memory.

Only a huge command or transaction produces such a segment.
"""
_DAMAGE = re.compile(
    r"cannot replay a segment: (?:it is damaged|it belongs to another timeline|its offsets do not "
    r"match).* \((continuous/\S+)\)"
)
"""The errors of ``restore`` that the content of one segment causes, whatever the keys."""


class Measurement(Record):
    bytes: int
    """The size of the Redis dataset in memory."""
    percent: int
    """The progress of the running dump."""


class Replay(Value, rename="kebab"):
    """Parameters for replaying segments on a base backup, up to a point in time."""

    timeline: str
    time_ms: int
    settings: Hidden[str]
    """The ``redis.conf`` of this unit."""
    allows_failures: bool = False


class RestoreOrder(Record, rename="kebab"):
    name: str
    began_s: int
    bytes: int
    digest: str
    """The SHA-256 of the backup; empty if unknown."""
    point: Replay | None = None
    is_dry_run: bool = False
    reserved_bytes: int = 0
    """The disk space that a dry run must leave free for Redis."""


class RestoreResult(Record, rename="kebab"):
    keys: int
    bytes: int
    """The size of the RDB file."""
    failed_commands: int
    first_failure: str


class CutSegment(Value):
    """A completed segment and its content, ready for upload."""

    segment: Segment
    flushes: tuple[Flush, ...]
    content: bytes | Spool


class StreamStatus(Value):
    waits: str
    """Why the pod agent cannot read the replication stream."""
    note: str
    """A message to log."""


class ArchiveProgress(Record, rename="kebab"):
    """The data behind the continuous backup metrics."""

    until_ms: int
    """The time up to which all writes have been uploaded to the object store."""
    gaps: int | None = None
    """The number of gaps in continuous backup; None until the object store has been read."""


def framed(segment: Segment, size: int, content: Iterable[bytes]) -> Iterator[bytes]:
    """Yield a segment in the input format of ``restore``: a JSON header line, then the content."""
    place = {"name": segment.path, "first": segment.first, "last": segment.last}
    yield f"{json.dumps({**place, 'bytes': size})}\n".encode()
    yield from content


def damaged_segment(error: Exception) -> str | None:
    """Return the path of the segment that ``restore`` has rejected as damaged, if it has."""
    found = _DAMAGE.search(str(error))
    return found[1] if found else None


class BackupAgent:
    """Pod agent client for background processes. Methods raise AdapterError."""

    def __init__(self, commands: AgentCommands | None = None):
        self._redis = _pebble_of(c.REDIS)
        self._commands = commands or AgentCommands(c.SENTINEL, _pebble_of(c.SENTINEL))

    # Streaming commands. ``keys`` contains the encryption keys from the ``backup-key`` secret.

    def dump(self, keys: str, is_retry: bool) -> contextlib.AbstractContextManager[Exchange]:
        """Start ``pod-agent dump``, which streams a snapshot and then returns its metadata.

        A retry goes through a file on the volume, so that the fork does not wait for the store.
        """
        environment = {"BACKUP_KEYS": keys, "BACKUP_RETRY": "yes" if is_retry else ""}
        return self._commands.exchange("dump", environment)

    def check_restorable(self, keys: str, order: RestoreOrder, start: bytes) -> None:
        """Check a backup's first bytes (``start``). Raise JobError if it cannot be restored."""
        with self._exchange("can-restore", keys) as exchange:
            exchange.send([f"{order.encode()}\n".encode(), start])
            exchange.result()

    @contextlib.contextmanager
    def restore(self, keys: str, order: RestoreOrder) -> Iterator[Exchange]:
        """Start ``pod-agent restore``.

        The caller must then send the backup, and then any segments. Use ``framed`` to encode each
        segment.
        """
        with self._exchange("restore", keys) as exchange:
            exchange.send([f"{order.encode()}\n".encode()])
            yield exchange

    def record(self, keys: str, latest: Sequence[Segment]) -> Iterator[CutSegment | StreamStatus]:
        """Yield new segments of the replication stream, and status messages from the pod agent.

        ``latest`` lists the segments already received, oldest first. The stream resumes after
        them if possible. Otherwise a new timeline starts.
        """
        with self._exchange("record", keys) as exchange:
            exchange.send([_record_order(latest)])
            with exchange.reader() as output, contextlib.suppress(ConnectionResetError):
                while frame := _read_frame(output):
                    yield frame
            exchange.result()

    def _exchange(self, command: str, keys: str) -> contextlib.AbstractContextManager[Exchange]:
        return self._commands.exchange(command, {"BACKUP_KEYS": keys})

    # Other calls

    def measure(self) -> Measurement:
        return Measurement.decode(self._commands.ask("measure", limit_s=30))

    def redis_conf(self) -> str:
        with translate_pebble_errors(c.REDIS), self._redis.pull(c.REDIS_CONF) as file:
            return file.read()

    def note_backup(self, name: str) -> None:
        """Write the running backup's name to a file on the volume.

        An empty ``name`` deletes the file.
        """
        if name:
            self._commands.write_as_user(c.BACKUP_STATE, name)
            return
        with translate_pebble_errors(c.REDIS):
            self._redis.remove_path(c.BACKUP_STATE, recursive=True)

    def publish(self, progress: ArchiveProgress) -> None:
        with translate_pebble_errors(c.REDIS):
            self._redis.push(c.ARCHIVE_PROGRESS, progress.encode(), permissions=0o644)

    def notify(self) -> None:
        """Trigger a hook. Errors are ignored, because the pod agent's timer also triggers one."""
        try:
            with contextlib.closing(WakeService(c.REDIS)) as wake:
                wake.notify()
        except WorkloadError:
            with contextlib.suppress(pebble.Error, OSError):
                self._redis.notify(pebble.NoticeType.CUSTOM, c.NOTICE_KEY)


def _pebble_of(container: str) -> pebble.Client:
    return pebble.Client(f"/charm/containers/{container}/pebble.socket")


def _record_order(latest: Sequence[Segment]) -> bytes:
    timeline = latest[-1].timeline if latest else ""
    positions = [
        {"history": each.history, "offset": each.last, "time-ms": each.until_ms}
        for each in reversed(latest)
        if each.timeline == timeline
    ]
    return f"{json.dumps({'timeline': timeline, 'positions': positions})}\n".encode()


def _read_frame(output: IO[bytes]) -> CutSegment | StreamStatus | None:
    """Read a JSON header line and its payload; return None if the stream ends early."""
    line = output.readline()
    if not line.endswith(b"\n"):
        return None
    found = json.loads(line)
    size = found.get("bytes", 0)
    content = Spool(output, size) if size > LARGE_SEGMENT_BYTES else output.read(size)
    if len(content) < size:
        return None
    header = found.get("segment")
    if not header:
        return StreamStatus(found.get("waitReason", ""), found.get("note", ""))
    first, to = header["from"]["offset"], header["to"]
    flushes = tuple(
        Flush(each["command"], each["offset"], each["time-ms"], each.get("database"))
        for each in header.get("flushes", ())
    )
    segment = Segment(header["timeline"], first, to["offset"], to["time-ms"], to["history"])
    return CutSegment(segment, flushes, content)
