# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Starts and ends the process ``backups.recorder``, and keeps its files.

As a job does, it holds a lock as long as it lives; but one of its own, so jobs run beside it.
"""

import contextlib
import fcntl
import hashlib
import json
import os
import pathlib
import signal
import subprocess
import sys
from dataclasses import asdict

from backups import job
from core.backups import RecorderReport

_OUTPUT_LIMIT = 20_000


def _file(suffix: str) -> pathlib.Path:
    return job.FOLDER / f"recorder.{suffix}"


def was_wanted() -> bool:
    """Whether this pod was to record, and has not yet cleared up after that."""
    return _file("wanted").exists()


def mark_wanted(is_wanted: bool) -> None:
    if is_wanted:
        job.FOLDER.mkdir(mode=0o700, exist_ok=True)
        _file("wanted").touch()
    else:
        _file("wanted").unlink(missing_ok=True)


def _running() -> tuple[int, str] | None:
    """Return the ID of the process, and the digest of its request."""
    with contextlib.suppress(FileNotFoundError), _file("lock").open() as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            if words := lock.read().split():
                return int(words[0]), words[1]
    return None


def keep(request: str) -> bool:
    """Have a process run with this request; return whether it had to be started."""
    # The settings of the store come in another order in each hook.
    ordered = json.dumps(json.loads(request), sort_keys=True)
    digest, running = hashlib.sha256(ordered.encode()).hexdigest(), _running()
    if running and running[1] == digest:
        return False
    stop()
    job.FOLDER.mkdir(mode=0o700, exist_ok=True)
    with _file("lock").open("w") as lock, _file("log").open("ab") as log:
        fcntl.flock(lock, fcntl.LOCK_EX)
        process = subprocess.Popen(
            [sys.executable, "-m", "backups.recorder"],
            stdin=subprocess.PIPE,
            stdout=log,
            stderr=log,
            env=job.environment(),
            start_new_session=True,
            pass_fds=[lock.fileno()],
        )
        lock.write(f"{process.pid} {digest}")
    assert process.stdin
    # Only now does it begin: one whose hook was cut off before it wrote the ID gets no request.
    with contextlib.suppress(BrokenPipeError), process.stdin:
        process.stdin.write(request.encode())
    return True


def stop() -> None:
    """End it at once. The next one reads again what this one has not stored."""
    if running := _running():
        with contextlib.suppress(ProcessLookupError):
            os.kill(running[0], signal.SIGKILL)
    for suffix in ("lock", "json"):
        _file(suffix).unlink(missing_ok=True)


def save(report: RecorderReport) -> None:
    _file("new").write_text(json.dumps(asdict(report)))
    _file("new").replace(_file("json"))


def report() -> RecorderReport:
    try:
        return RecorderReport(**json.loads(_file("json").read_text()))
    except FileNotFoundError:
        return RecorderReport()


def take_output() -> str:
    """Return the end of what it has printed, and forget it."""
    with contextlib.suppress(FileNotFoundError), _file("log").open("r+", errors="replace") as log:
        if text := log.read():
            log.truncate(0)
        return text.strip()[-_OUTPUT_LIMIT:]
    return ""
