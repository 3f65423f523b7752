# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""The process that moves backups between Redis and an object store; what to do it reads as JSON.

The store has two objects for each backup: an RDB file, named as the backup, and a manifest, which
is written last. Only what has a manifest is listed. A third one, ``NAME.UNIT.unfinished``, marks a
backup in progress. It distinguishes what a killed process has left from an operator's file.
"""

import contextlib
import hashlib
import json
import logging
import re
import signal
import socket
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ops import pebble

import constants as c
import job
import messages
from backup_store import MissingError, Store, StoreError
from errors import AdapterError
from job import JobError, JobState

logger = logging.getLogger(__name__)

MANIFEST = ".json"
"""Ends the name of a manifest."""
UNFINISHED = ".unfinished"
"""Ends the name of the mark."""
_TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")
"""The name of a backup that the charm makes."""
_BLOCK_BYTES = 1 << 20
_START_LIMIT_S = 30.0
"""For the pod agent to begin."""
_FIRST_S, _AGAIN_S = 10.0, 30.0
"""When the status of the unit shows how far the work is: each time costs a hook."""


# The pod agent


@contextlib.contextmanager
def _pebble_errors() -> Iterator[None]:
    try:
        yield
    except (pebble.Error, OSError, KeyError) as e:
        raise JobError(messages.JOB_NO_PEBBLE.format(error=e)) from e


class Agent:
    """The pod agent, in the container with Redis; it encrypts and decrypts by ``keys``."""

    def __init__(self, socket: str, keys: str, restore_state: str):
        self._client = pebble.Client(socket)
        self._keys = keys
        self._restore_state = restore_state

    def notify(self) -> None:
        with contextlib.suppress(pebble.Error, OSError):
            self._client.notify(pebble.NoticeType.CUSTOM, c.NOTICE_KEY)

    def measure(self) -> dict[str, int]:
        """Return the ``bytes`` of memory that the data take, and the ``percent`` of a copy."""
        with _pebble_errors():
            return json.loads(self._start("measure").wait_output()[0])

    def note_restore(self, line: str) -> None:
        """Note on the volume since when which backup is being restored; empty: none is."""
        with _pebble_errors():
            if line:
                self._start("write", self._restore_state, stdin=line.encode()).wait_output()
            else:
                self._client.remove_path(self._restore_state, recursive=True)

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
            said = b"".join(iter(process.stderr.read, b"")).decode()
            try:
                process.wait()
            except pebble.ExecError:
                raise JobError(said.strip()) from None
            end(said)

    def _start(self, *words: str, stdin: bytes | None = None) -> Any:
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


@dataclass
class Counted:
    """Passes blocks on, with their size and digest, and reports the progress."""

    blocks: Iterable[bytes]
    text: str
    notify: Callable[[], None]
    percent: Callable[[int], int]
    """How far the work is after so many bytes."""
    size: int = 0
    digest: Any = field(default_factory=hashlib.sha256)

    def __iter__(self) -> Iterator[bytes]:
        begun_s = time.monotonic()
        due_s = begun_s + _FIRST_S
        for block in self.blocks:
            self.digest.update(block)
            self.size += len(block)
            now_s = time.monotonic()
            if now_s >= due_s:
                rate = round(self.size / 10**6 / (now_s - begun_s))
                text = self.text.format(percent=self.percent(self.size), rate=rate)
                job.report(JobState.RUNS, text)
                self.notify()
                due_s = now_s + _AGAIN_S
            yield block


# Backups


def listed(store: Store) -> list[str]:
    """Return the backups, the newest first."""
    names = set(store.names())
    return sorted((name for name in names if f"{name}{MANIFEST}" in names), reverse=True)


def made(store: Store, about: Mapping[str, str], since: str = "") -> Iterator[dict[str, Any]]:
    """Yield the manifests of the backups of this application since a time, the newest first."""
    for name in listed(store):
        if _TIME.fullmatch(name) and name >= since:
            manifest = _parsed(store.read(f"{name}{MANIFEST}"))
            if _is_own(manifest, about):
                yield {**manifest, "backup-id": name}


def _parsed(content: bytes) -> dict[str, Any]:
    """Return what a manifest or a mark has; empty: it is damaged, or of another program."""
    try:
        return dict(json.loads(content))
    except (ValueError, TypeError):
        return {}


def _is_own(found: Mapping[str, Any], about: Mapping[str, str]) -> bool:
    return found.get("deployment") == about["deployment"]


def outdated(names: Sequence[str], keep: Mapping[str, Any]) -> list[str]:
    """Return what not to keep of backups, the newest first. That one always stays.

    ``keep`` has their ``number``, and ``since`` when; without one of these there is no limit.
    """
    kept = names[: keep.get("number")]
    return [name for name in names[1:] if name not in kept or name < keep.get("since", "")]


def delete_outdated(store: Store, about: Mapping[str, str], keep: Mapping[str, Any]) -> str:
    """Delete backups of the schedule, but not the last one with keys; return why that failed."""
    try:
        found = [each for each in made(store, about) if each.get("made-by") == "schedule"]
        with_keys = [each["backup-id"] for each in found if each.get("keys")]
        for name in {*outdated([each["backup-id"] for each in found], keep)} - {*with_keys[:1]}:
            store.delete(name)
            store.delete(f"{name}{MANIFEST}")
    except StoreError as e:
        return messages.NOT_DELETED.format(reason=e)
    return ""


def create(store: Store, agent: Agent, name: str, about: Mapping[str, str]) -> None:
    # A store that refuses does so before Redis is copied.
    marks = [each for each in store.names() if each.endswith(UNFINISHED)]
    own = f".{about['unit'].replace('/', '-')}{UNFINISHED}"
    # A unit makes one backup at a time, so these are leftovers. They may fill the store.
    _remove_unfinished(store, about, [each for each in marks if each.endswith(own)])
    expected_bytes, mark = agent.measure()["bytes"], name + own
    # Of two units that begin in the same second, at least one sees the mark of the other.
    store.write(mark, json.dumps(dict(about)).encode())
    if any(each.startswith(name) and each != mark for each in store.names()):
        store.delete(mark)
        raise JobError(messages.BACKUP_EXISTS)
    found: dict[str, Any] = {}
    dump = agent.run("dump", end=lambda said: found.update(json.loads(said)))
    counted = Counted(
        dump, messages.BACKUP_RUNS, agent.notify, lambda _: agent.measure()["percent"]
    )
    try:
        # The store gets the end of the file only when the pod agent has checked it all.
        store.write(name, counted, expected_bytes)
    except JobError:
        _remove_unfinished(store, about, [mark])
        raise
    stored = {"bytes": counted.size, "sha256": counted.digest.hexdigest()}
    manifest = {"backup-id": name, **stored, **found, **about}
    store.write(f"{name}{MANIFEST}", json.dumps(manifest, indent=2).encode())
    _remove_unfinished(store, about, [mark, *marks])


def _remove_unfinished(store: Store, about: Mapping[str, str], marks: Sequence[str]) -> None:
    """Remove the marks of backups of this application, and files and parts without manifest."""
    try:
        names = set(store.names() if marks else ())
        for mark in dict.fromkeys(marks):
            name = mark.partition(".")[0]
            if mark in names and _is_own(_parsed(store.read(mark)), about):
                if name in names and f"{name}{MANIFEST}" not in names:
                    store.delete(name)
                store.delete(mark)
                if name not in names:
                    store.abort(name)
    except StoreError as e:
        logger.warning("Not all of an unfinished backup was removed: %s", e)


def restore(store: Store, agent: Agent, name: str, found: Mapping[str, Any]) -> None:
    """Have the primary serve a backup; ``found`` has its size and its digest."""
    size, content = found["bytes"], store.stream(name)
    counted = Counted(content, messages.RESTORE_RUNS, agent.notify, lambda n: 100 * n // size)

    def blocks() -> Iterator[bytes]:
        yield from counted
        # From now on the pod agent brings it to an end, with this process or without.
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        job.report(JobState.RUNS, messages.RESTORE_LOADS)

    list(agent.run("restore", str(size), found["sha256"], stdin=blocks(), end=logger.info))


def read_manifest(store: Store, name: str) -> dict[str, Any]:
    """Return the size and the digest of a backup; of a file that somebody put there its size."""
    try:
        found = _parsed(store.read(f"{name}{MANIFEST}"))
    except MissingError:
        return {"bytes": store.size(name), "sha256": "-"}
    if not (isinstance(found.get("bytes"), int) and isinstance(found.get("sha256"), str)):
        raise JobError(messages.BAD_MANIFEST.format(file=f"{name}{MANIFEST}"))
    return found


def check(store: Store, agent: Agent, name: str) -> dict[str, Any]:
    """Return ``read_manifest``; raise JobError where the beginning shows that a restore fails."""
    # A bucket that is missing fails here, with its own reason.
    if name not in store.names():
        raise JobError(messages.NO_SUCH_BACKUP)
    list(agent.run("can-restore", stdin=[next(store.stream(name), b"")], end=logger.info))
    return read_manifest(store, name)


def cancel(*_: object) -> None:
    raise JobError(messages.JOB_CANCELLED)


def _move(request: Mapping[str, Any]) -> None:
    signal.signal(signal.SIGTERM, cancel)
    agent = Agent(**request["agent"])
    failed = messages.RESTORE_FAILED if request["work"] == "restore" else messages.BACKUP_FAILED
    try:
        job.report(JobState.DONE, moved(Store(**request["store"]), agent, request))
    except AdapterError as e:
        job.report(JobState.FAILED, failed.format(name=request["name"], reason=e))
    finally:
        agent.notify()


def moved(store: Store, agent: Agent, request: Mapping[str, Any]) -> str:
    """Make or restore a backup; return what to know afterwards."""
    name, work = request["name"], request["work"]
    about = {**request["about"], "made-by": work}
    if work == "restore":
        found = check(store, agent, name)
        agent.note_restore(f"{request['saved_as']} {name}")
        if request["saves"]:
            create(store, agent, request["saved_as"], about)
        restore(store, agent, name, found)
        return messages.RESTORED.format(name=name)
    if work == "schedule" and any(made(store, about, request["due"])):
        return ""
    agent.note_restore("")
    try:
        create(store, agent, name, about)
    finally:
        # Also after a failure: the store may be full.
        problem = delete_outdated(store, about, request["keep"]) if request.get("keep") else ""
    return problem


def main(request: Mapping[str, Any]) -> None:
    if request["work"] != "list":
        return _move(request)
    try:
        print(json.dumps(listed(Store(**request["store"]))))
    except AdapterError as e:
        sys.exit(str(e))


if __name__ == "__main__":
    main(json.load(sys.stdin))
