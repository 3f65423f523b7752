# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Manages the background backup processes and their report files.

Each process holds a file lock while it runs. Hooks test that lock to see whether the process is
alive, so files left by a dead process cannot mislead them.

Requests are passed through a pipe, because they contain secret keys.

A background process cannot call juju-log. It logs to a file, which a later hook copies to Juju's
log.
"""

import contextlib
import errno
import fcntl
import json
import logging
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import NamedTuple

import messages
from core.values.backups import ArchiverReport, Report, Work
from core.values.restore_tests import RestoreTest
from errors import JobError

logger = logging.getLogger(__name__)

FOLDER = pathlib.Path(__file__).parents[2] / "job"
"""The directory for the background processes' locks, logs and reports; lost with the pod."""
_ARCHIVER_REPORT = "archiver.json"
_ARCHIVER_DIGEST = "archiver.digest"
_TEST_RESULT = "tester.json"
_PAUSE_S = 0.1
_LOG_LIMIT = 20_000
"""How many characters from the end of a background process's log are copied to Juju's log."""


class LogEntry(NamedTuple):
    level: int
    text: str


class LogFormatter(logging.Formatter):
    """Formats each log record as one JSON line, which a hook later parses into a LogEntry."""

    def format(self, record: logging.LogRecord) -> str:
        return json.dumps(LogEntry(record.levelno, super().format(record)[-_LOG_LIMIT:]))


class Process:
    """A named background process, of which at most one instance runs per pod."""

    def __init__(self, name: str, module: str):
        self.name, self.module = name, module

    def runs(self) -> bool:
        with contextlib.suppress(FileNotFoundError), self._file("lock").open() as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False

    def start(self, request: str) -> None:
        """Start the process, which outlives the hook. Raises JobError if it is already running."""
        FOLDER.mkdir(mode=0o700, exist_ok=True)
        with self._file("lock").open("a") as lock, self._file("log").open("ab") as log:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise JobError(messages.JOB_RUNS) from None
            lock.truncate(0)
            process = subprocess.Popen(
                [sys.executable, "-m", self.module],
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                env=_environment(),
                # Leave the hook's process group, which Juju kills.
                start_new_session=True,
                # The child inherits the locked file, and so holds the lock until the child exits.
                pass_fds=[lock.fileno()],
            )
            lock.write(str(process.pid))
        assert process.stdin
        # The child blocks until it has read the request. If the hook dies before this write, the
        # child does no work.
        with contextlib.suppress(BrokenPipeError), process.stdin:
            process.stdin.write(request.encode())

    def ask(self, request: str, limit_s: float) -> tuple[str, list[LogEntry]]:
        """Run the process in the foreground, and return its output and log entries.

        This does not take the lock file, so it works while a background instance is running.

        Raises:
            JobError: the process failed or timed out.
        """
        try:
            process = subprocess.run(
                [sys.executable, "-m", self.module],
                input=request,
                capture_output=True,
                text=True,
                timeout=limit_s,
                env=_environment(),
            )
        except subprocess.TimeoutExpired:
            raise JobError(messages.JOB_SLOW.format(seconds=limit_s)) from None
        log = _entries(process.stderr)
        if not process.returncode:
            return process.stdout, log
        text = "\n".join(each.text for each in log)
        before, _, last = text.rpartition("\n")
        if before:
            logger.warning("%s", before)
        raise JobError(last or messages.JOB_DIED)

    def send(self, request: str) -> None:
        """Send a new request to the running process. Raises JobError if it is not listening."""
        try:
            pipe = os.open(self._file("requests"), os.O_WRONLY | os.O_NONBLOCK)
            with open(pipe, "w") as requests:
                # Start with a newline, in case a killed hook left a partial line in the pipe.
                requests.write(f"\n{request}\n")
        except OSError as e:
            if e.errno in (errno.ENOENT, errno.ENXIO):
                raise JobError(f"the {self.name} is starting") from e
            raise JobError(f"the {self.name} cannot be reached: {e}") from e

    def requests(self) -> Iterator[str]:
        """In the background process, yield each request that a hook passes to ``send``."""
        with contextlib.suppress(FileExistsError):
            os.mkfifo(self._file("requests"), 0o600)
        # Open for writing too, so that there is no EOF when a hook closes the pipe.
        with open(os.open(self._file("requests"), os.O_RDWR)) as pipe:
            yield from (line for line in pipe if line.strip())

    def send_signal(self, number: signal.Signals) -> bool:
        """Send a signal to the process; return False if the process is not running."""
        if not self.runs():
            return False
        if process_id := self._file("lock").read_text():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(process_id), number)
        return True

    def wait(self, limit_s: float) -> None:
        """Wait until the process has exited, for at most ``limit_s``."""
        deadline_s = time.monotonic() + limit_s
        while self.runs() and time.monotonic() < deadline_s:
            time.sleep(_PAUSE_S)

    def has_log(self) -> bool:
        return self._file("log").exists() and self._file("log").stat().st_size > 0

    def take_log(self) -> list[LogEntry]:
        """Return the latest entries in the process's log file, and truncate the file."""
        if not self.has_log():
            return []
        with self._file("log").open("r+", errors="replace") as log:
            text = log.read()
            log.truncate(0)
        return _entries(text)

    def _file(self, suffix: str) -> pathlib.Path:
        return FOLDER / f"{self.name}.{suffix}"


JOB = Process("job", "backups.worker")
"""Makes a backup, or restores one."""
TESTER = Process("tester", "backups.tester")
"""Runs a scheduled restore test."""
ARCHIVER = Process("archiver", "backups.archiver")
"""Uploads the segments of continuous backup."""


def _environment() -> dict[str, str]:
    # Do not pass on Juju's environment variables. The background process outlives the hook, so it
    # could not use the hook tools anyway.
    path = os.pathsep.join(os.path.abspath(each) for each in sys.path)
    return {"PYTHONPATH": path, "PATH": os.environ.get("PATH", os.defpath)}


def _entries(text: str) -> list[LogEntry]:
    """Parse the last entries of a background process's log.

    Lines that are not JSON are crash output, and are combined into one error entry.
    """
    entries: list[LogEntry] = []
    unformatted = []
    for line in text.splitlines():
        try:
            level, message = json.loads(line)
            entries.append(LogEntry(int(level), str(message)))
        except ValueError, TypeError:
            unformatted.append(line)
    if crash := "\n".join(unformatted).strip():
        entries.append(LogEntry(logging.ERROR, crash[-_LOG_LIMIT:]))
    room, first = _LOG_LIMIT, len(entries)
    while first and room > 0:
        first -= 1
        room -= len(entries[first].text)
    return entries[first:]


# Reports


def save_report(report: Report) -> None:
    _save(_report_file(report.work), report.encode())


def latest_report(work: Work) -> Report | None:
    """Return the latest restore report if ``work`` is RESTORE, else the latest backup report."""
    text = _load(_report_file(work))
    return None if text is None else Report.decode(text)


def reports() -> tuple[Report, ...]:
    """Return the reports of this pod's latest backup and latest restore, the older first."""
    found = (latest_report(Work.BACKUP), latest_report(Work.RESTORE))
    return tuple(sorted((each for each in found if each), key=lambda each: each.began_s))


def save_restore_test(result: RestoreTest) -> None:
    _save(_TEST_RESULT, result.encode())


def remove_restore_test() -> None:
    (FOLDER / _TEST_RESULT).unlink(missing_ok=True)


def restore_test() -> RestoreTest | None:
    return RestoreTest.decode(_load(_TEST_RESULT) or "")


def save_archiver_report(report: ArchiverReport) -> None:
    _save(_ARCHIVER_REPORT, report.encode())


def archiver_report() -> ArchiverReport:
    return ArchiverReport.decode(_load(_ARCHIVER_REPORT) or "")


def save_archiver_digest(digest: str) -> None:
    """Save the digest of the last request sent to the archiver."""
    _save(_ARCHIVER_DIGEST, digest)


def archiver_digest() -> str:
    return _load(_ARCHIVER_DIGEST) or ""


def _report_file(work: Work) -> str:
    return "restore.json" if work is Work.RESTORE else "backup.json"


def _save(name: str, text: str) -> None:
    FOLDER.mkdir(mode=0o700, exist_ok=True)
    fresh = FOLDER / f"{name}.new"
    fresh.write_text(text)
    fresh.replace(FOLDER / name)


def _load(name: str) -> str | None:
    try:
        return (FOLDER / name).read_text()
    except FileNotFoundError:
        return None
