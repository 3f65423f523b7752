# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The process that moves backups between Redis and an object store; it reads a ``Request``.

The store has two objects for each backup: an RDB file, named as the backup, and a manifest, which
is written last. Only what has a manifest is listed. A third one, ``NAME.UNIT.unfinished``, marks a
backup in progress. It distinguishes what a killed process has left from an operator's file.

What this process logs, the hook that sees its end passes on to Juju's log.
"""

import contextlib
import hashlib
import json
import logging
import os
import signal
import socket
import sys
import time
import traceback
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent import futures
from dataclasses import asdict, dataclass, replace

from ops import pebble

import constants as c
import messages
from backups import archive, job, point_in_time, timeline_retention
from backups.history import History
from backups.job import JobError
from backups.request import BACKUP_STATE, RESTORE_STATE, Manifest, Origin, Request
from backups.store import MissingError, Store, StoreError
from core.backups import JobState, Report, Work, name_at, time_of
from core.moments import text_of
from core.schedule import Retention
from errors import AdapterError

logger = logging.getLogger(__name__)

MANIFEST = ".json"
"""Ends the name of a manifest."""
UNFINISHED = ".unfinished"
"""Ends the name of the mark."""
NO_DIGEST = "-"
_SOCKET = f"/charm/containers/{c.REDIS}/pebble.socket"
_BLOCK_BYTES = 1 << 20
_START_LIMIT_S = 30.0
"""For the pod agent to begin."""
_PROGRESS_PERIOD_S = 3.0
_READS_AT_ONCE = 32
_LIST_RETRY_S = 5.0
"""An action waits for the list, and has to show the cause before its own time is over."""
_LIST_LIMIT_S = 40.0
"""After that, backups are listed without what their manifests say."""
_DAY_S = 24 * 3600


class CancelledError(JobError):
    """The operator has run ``cancel-backup``."""


# The pod agent


@dataclass(frozen=True)
class Measure:
    bytes: int
    """Of memory that the data take."""
    percent: int
    """Of a copy in progress."""


@contextlib.contextmanager
def _pebble_errors() -> Iterator[None]:
    try:
        yield
    except (pebble.Error, OSError, KeyError) as e:
        raise JobError(messages.JOB_NO_PEBBLE.format(error=e)) from e


class Agent:
    """The pod agent, in the container with Redis; it encrypts and decrypts by ``keys``."""

    def __init__(self, keys: str):
        self._client = pebble.Client(_SOCKET)
        self._keys = keys

    def notify(self) -> None:
        """Wake the charm. If that fails, the alarm of ``backup_jobs`` does it."""
        with contextlib.suppress(pebble.Error, OSError):
            self._client.notify(pebble.NoticeType.CUSTOM, c.NOTICE_KEY)

    def measure(self) -> Measure:
        with _pebble_errors():
            found = json.loads(self._start("measure").wait_output()[0])
        return Measure(found["bytes"], found["percent"])

    def note(self, path: str, line: str) -> None:
        """Write a file on the volume; an empty line removes it."""
        with _pebble_errors():
            if line:
                self._start("write", path, stdin=line.encode()).wait_output()
            else:
                self._client.remove_path(path, recursive=True)

    def publish(self, path: str, text: str) -> None:
        """Write a file that only root may change, and all may read."""
        with _pebble_errors():
            self._client.push(path, text, permissions=0o644)

    def run(
        self, *words: str, stdin: Iterable[bytes] = (), end: Callable[[str], None]
    ) -> Iterator[bytes]:
        """Yield what a command of the agent sends, when it has got its input.

        Args:
            words: the command, but for the port by which both go.
            stdin: its input.
            end: gets what it has printed on the standard error.

        Raises:
            JobError: it has failed, with its reason.
        """
        with _pebble_errors():
            # The containers of a pod share their network.
            with socket.create_server(("127.0.0.1", 0)) as server:
                server.settimeout(_START_LIMIT_S)
                process = self._start(*words, str(server.getsockname()[1]))
                connection = server.accept()[0]
            with connection:
                connection.settimeout(None)
                yield from _exchange(connection, stdin)
            assert process.stderr
            said = b"".join(iter(process.stderr.read, b"")).decode()
            try:
                process.wait()
            except pebble.ExecError:
                raise JobError(said.strip()) from None
            end(said)

    def _start(self, *words: str, stdin: bytes | None = None) -> pebble.ExecProcess[bytes]:
        redis = self._client.get_plan().services[c.REDIS]
        return self._client.exec(
            [c.AGENT, *words],
            stdin=stdin,
            encoding=None,
            environment={"BACKUP_KEYS": self._keys},
            user=redis.user,
            group=redis.group,
            working_dir="/",
        )


def _exchange(connection: socket.socket, blocks: Iterable[bytes]) -> Iterator[bytes]:
    """Send blocks, then yield what comes. Where this is cut off, the other side hears of it."""
    try:
        for block in blocks:
            connection.sendall(block)
        connection.shutdown(socket.SHUT_WR)
    except OSError as e:
        # It has ended, and says why.
        logger.info("The pod agent takes no more: %s", e)
    with contextlib.suppress(ConnectionResetError):
        while block := connection.recv(_BLOCK_BYTES):
            yield block


# Progress


class Reporter:
    """Keeps the report of this process, which hooks read."""

    def __init__(self, request: Request):
        self.report = Report(request.work, request.name, request.began_s)

    def save(self, report: Report) -> None:
        self.report = report
        job.save(report)

    def show(self, text: str) -> None:
        self.save(replace(self.report, text=text))

    def stored(self, manifest: Manifest) -> None:
        size = manifest.bytes or 0
        self.save(replace(self.report, stored=manifest.backup_id, stored_bytes=size))


class Transfer:
    """Passes blocks on, and keeps their size and digest.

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
            if now_s - shown_s >= _PROGRESS_PERIOD_S:
                self._on_progress(self.size, round(self.size / 10**6 / (now_s - began_s)))
                shown_s = now_s
            yield block


def show_dump_progress(agent: Agent, reporter: Reporter, rate: int) -> None:
    try:
        percent = agent.measure().percent
    except CancelledError:
        raise
    except JobError as e:
        logger.info("The progress is not known: %s", e)
        return
    # Redis says 0 until it has a figure, and 100 while the end is on its way to the store.
    if percent:
        reporter.show(messages.BACKUP_RUNS.format(percent=min(percent, 99), rate=rate))


# What the store has


def listed(store: Store) -> list[str]:
    """Return the backups, the newest first."""
    names = set(store.names())
    return sorted((name for name in names if f"{name}{MANIFEST}" in names), reverse=True)


def _read(store: Store, file: str) -> Manifest:
    return Manifest.decode(store.read(file).decode(errors="replace"))


def read_manifests(
    store: Store, names: Sequence[str], limit_s: float | None = None
) -> list[Manifest]:
    """Return a manifest for each backup. One that was not read in time has only its name."""
    pool = futures.ThreadPoolExecutor(_READS_AT_ONCE)
    try:
        reads = {name: pool.submit(_read, store, f"{name}{MANIFEST}") for name in names}
        finished = futures.wait(reads.values(), limit_s).done
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    manifests, problems = [], []
    for name, read in reads.items():
        manifest = Manifest()
        try:
            if read in finished:
                manifest = read.result()
            else:
                problems.append(f"{name}: {messages.JOB_SLOW.format(seconds=limit_s)}")
        except StoreError as e:
            problems.append(f"{name}: {e}")
        manifests.append(replace(manifest, backup_id=name))
    if problems:
        logger.warning("%d manifests were not read, such as of %s", len(problems), problems[0])
    return manifests


def own_backups(store: Store, origin: Origin, since_s: float = 0) -> list[Manifest]:
    """Return the backups of this application since a time, the newest first."""
    since = name_at(since_s)
    names = [name for name in listed(store) if time_of(name) is not None and name >= since]
    return [each for each in read_manifests(store, names) if each.deployment == origin.deployment]


# Retention


def outdated(names: Sequence[str], retention: Retention, now_s: float) -> list[str]:
    """Return what not to keep of backups, the newest first. That one always stays."""
    kept = set(names[: retention.number])
    oldest = name_at(now_s - retention.days * _DAY_S) if retention.days else ""
    return [name for name in names[1:] if name not in kept or name < oldest]


def delete_outdated(store: Store, request: Request) -> str:
    """Delete backups of the schedule, but not the last one with keys; return why that failed."""
    if request.retention == Retention():
        return ""
    try:
        own = own_backups(store, request.origin)
        scheduled = [each for each in own if each.made_by == Work.SCHEDULE.value]
        last_with_keys = next((each.backup_id for each in scheduled if each.keys), None)
        names = [each.backup_id for each in scheduled]
        old = outdated(names, request.retention, request.began_s)
        for name in timeline_retention.apply(store, request, own, old):
            if name != last_with_keys:
                store.delete(name)
                store.delete(f"{name}{MANIFEST}")
                logger.info("Deleted backup %s", name)
    except StoreError as e:
        return messages.NOT_DELETED.format(reason=e)
    return ""


# Backups


def create(store: Store, agent: Agent, request: Request, reporter: Reporter) -> None:
    name, origin = name_at(request.began_s), request.origin
    # A store that refuses does so before Redis is copied.
    marks = [each for each in store.names() if each.endswith(UNFINISHED)]
    own = f".{origin.unit.replace('/', '-')}{UNFINISHED}"
    # A unit makes one backup at a time, so these are leftovers. They may fill the store.
    _remove_unfinished(store, origin, [each for each in marks if each.endswith(own)])
    expected_bytes, mark = agent.measure().bytes, name + own
    # Of two units that begin in the same second, at least one sees the mark of the other.
    store.write(mark, json.dumps(asdict(origin)).encode())
    if any(each.startswith(name) and each != mark for each in store.names()):
        store.delete(mark)
        raise JobError(messages.BACKUP_EXISTS)
    summary: list[str] = []
    dump = agent.run("dump", end=summary.append)
    transfer = Transfer(dump, lambda _, rate: show_dump_progress(agent, reporter, rate))
    try:
        # The store gets the end of the file only when the pod agent has checked it all.
        store.write(name, transfer, expected_bytes)
    except JobError:
        _remove_unfinished(store, origin, [mark])
        raise
    manifest = replace(
        Manifest.decode(summary[0]),
        **asdict(origin),
        backup_id=name,
        made_by=request.work.value,
        bytes=transfer.size,
        sha256=transfer.digest.hexdigest(),
    )
    store.write(f"{name}{MANIFEST}", manifest.encode().encode())
    reporter.stored(manifest)
    _remove_unfinished(store, origin, [mark, *marks])


def _remove_unfinished(store: Store, origin: Origin, marks: Sequence[str]) -> None:
    """Remove the marks of backups of this application, and files and parts without manifest."""
    try:
        names = set(store.names() if marks else ())
        for mark in dict.fromkeys(marks):
            name = mark.partition(".")[0]
            if mark in names and _read(store, mark).deployment == origin.deployment:
                if name in names and f"{name}{MANIFEST}" not in names:
                    store.delete(name)
                store.delete(mark)
                if name not in names:
                    store.abort(name)
    except StoreError as e:
        logger.warning("Not all of an unfinished backup was removed: %s", e)


def _note_backup(agent: Agent, name: str) -> None:
    """A full volume is no reason to do without a backup."""
    try:
        agent.note(BACKUP_STATE, name)
    except CancelledError:
        raise
    except JobError as e:
        logger.warning("%s was not written: %s", BACKUP_STATE, e)


def back_up(store: Store, agent: Agent, request: Request, reporter: Reporter) -> None:
    """Make a backup, unless the schedule finds one; then delete those that are outdated."""
    if request.work is Work.SCHEDULE:
        if found := own_backups(store, request.origin, request.due_s):
            reporter.stored(found[0])
            return
    _note_backup(agent, request.name)
    try:
        create(store, agent, request, reporter)
    except (StoreError, JobError):
        # The store may be full.
        if problem := delete_outdated(store, request):
            logger.warning("%s", problem)
        raise
    _note_backup(agent, "")
    reporter.save(replace(reporter.report, warning=delete_outdated(store, request)))


# Restores


def check(store: Store, agent: Agent, name: str) -> Manifest:
    """Return the manifest of a backup; of a file that somebody put there, its size.

    Raises:
        JobError: the beginning of the file shows that a restore would fail.
    """
    # A bucket that is missing fails here, with its own reason.
    if name not in store.names():
        raise JobError(messages.NO_SUCH_BACKUP)
    list(agent.run("can-restore", stdin=[next(store.stream(name), b"")], end=_log))
    try:
        manifest = _read(store, f"{name}{MANIFEST}")
    except MissingError:
        return Manifest(bytes=store.size(name), sha256=NO_DIGEST)
    if manifest.bytes is None or not manifest.sha256:
        raise JobError(messages.BAD_MANIFEST.format(file=f"{name}{MANIFEST}"))
    return manifest


def restore(store: Store, agent: Agent, request: Request, reporter: Reporter) -> None:
    """Have the primary serve a backup, or the data of a time."""
    name, command, route = request.restores, ["restore"], None
    if request.to_time:
        route = point_in_time.find_route(store, read_manifests(store, listed(store)), request)
        name, time_ms = route.point.base.name, route.point.time_ms
        command = ["restore-to", route.point.period.timeline.name, str(time_ms)]
        logger.info("It begins with backup %s, in timeline %s", name, command[1])
        reporter.save(replace(reporter.report, name=text_of(time_ms)))
    manifest = check(store, agent, name)
    size, warning = manifest.bytes or 0, ""
    if manifest.deployment not in ("", request.origin.deployment):
        warning = messages.FOREIGN_BACKUP.format(app=manifest.application, model=manifest.model)
    if route:
        warning = "; ".join(part for part in (warning, route.warning) if part)
    has_keys = bool(manifest.keys) and not route
    reporter.save(replace(reporter.report, warning=warning, restores_keys=has_keys))
    agent.note(RESTORE_STATE, f"{name_at(request.began_s)} {reporter.report.name}")
    if request.saves:
        create(store, agent, request, reporter)
        reporter.show("")

    def show_progress(done_bytes: int, rate: int) -> None:
        percent = 100 * done_bytes // max(size, done_bytes)
        reporter.show(messages.RESTORE_RUNS.format(percent=percent, rate=rate))

    def blocks() -> Iterator[bytes]:
        yield from Transfer(store.stream(name), show_progress)
        if route:
            yield from point_in_time.segment_blocks(store, route, reporter.show)
        # From now on the pod agent brings it to an end, with this process or without.
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        reporter.save(replace(reporter.report, state=JobState.LOADS, text=""))
        agent.notify()

    list(agent.run(*command, str(size), manifest.sha256, stdin=blocks(), end=_log))


def _log(said: str) -> None:
    if said.strip():
        logger.info("The pod agent: %s", said.strip())


# The process


def cancel(*_: object) -> None:
    raise CancelledError(messages.JOB_CANCELLED)


def _open(request: Request) -> Store:
    return Store(request.store.kind, request.store.info, request.store.proxies)


def _without_secrets(text: str, request: Request) -> str:
    """An error that nobody has foreseen may quote its input."""
    info = request.store.info
    secrets = f"{request.keys} {info.get('secret-key', '')} {info.get('access-key', '')}"
    for word in sorted(secrets.split(), key=len, reverse=True):
        # Short words are those of the JSON around a key.
        if len(word) > 5:
            text = text.replace(word, "***")
    return text


def log_crash(error: BaseException, request: Request) -> str:
    """Log the traceback; return the reason to show."""
    logger.error("%s", _without_secrets("".join(traceback.format_exception(error)), request))
    summary = " ".join(_without_secrets(f"{type(error).__name__}: {error}", request).split())
    return messages.JOB_CRASHED.format(error=summary[:200])


def run(request: Request, agent: Agent) -> None:
    """Make or restore a backup, and report how that ends, whatever happens."""
    reporter = Reporter(request)
    try:
        signal.signal(signal.SIGTERM, cancel)
        if request.work is Work.RESTORE:
            restore(_open(request), agent, request, reporter)
        else:
            back_up(_open(request), agent, request, reporter)
        end = job.done(reporter.report)
    except CancelledError:
        end = job.cancelled(reporter.report)
    except AdapterError as e:
        end = job.failed(reporter.report, e)
    except BaseException as e:  # A panic of a compiled library is no Exception.
        end = job.failed(reporter.report, log_crash(e, request))
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    reporter.save(end)
    agent.notify()


def _history(store: Store, manifests: Sequence[Manifest]) -> History:
    try:
        return History.of(archive.periods(store, manifests))
    except StoreError as e:
        logger.warning("%s", messages.PERIODS_NOT_LISTED.format(reason=e))
        return History()


def print_list(request: Request) -> int:
    """Print a line with all manifests as a JSON list of texts, and one with the ``History``.

    Returns the exit code.
    """
    deadline_s = time.monotonic() + _LIST_LIMIT_S
    try:
        settings = request.store
        store = Store(settings.kind, settings.info, settings.proxies, _LIST_RETRY_S)
        names = listed(store)
        manifests = read_manifests(store, names, max(0.0, deadline_s - time.monotonic()))
        history = _history(store, manifests)
    except AdapterError as e:
        logger.error("%s", e)
        return 1
    except BaseException as e:
        logger.error("%s", log_crash(e, request))
        return 1
    print(json.dumps([each.encode() for each in manifests]))
    print(history.encode(), flush=True)
    return 0


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    request, code = Request.decode(sys.stdin.read()), 0
    if request.work is Work.LIST:
        code = print_list(request)
    else:
        run(request, Agent(request.keys))
    # An ordinary exit would wait for threads that still wait for the store.
    os._exit(code)


if __name__ == "__main__":
    main()
