# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Work that takes longer than a hook: a process beside the hooks, one at a time on each unit.

It holds a lock as long as it lives. So one that has died, by itself or with its pod, holds up
nothing, whatever files it has left.
"""

import contextlib
import enum
import fcntl
import json
import os
import pathlib
import signal
import subprocess
import sys
from dataclasses import dataclass, field

from tenacity import RetryError, Retrying, retry_if_result, stop_after_delay, wait_fixed

import messages
from errors import AdapterError

FOLDER = pathlib.Path(__file__).parents[1] / "job"
"""In the charm's directory, which goes with the pod."""
_PAUSE = wait_fixed(0.1)
_LOCK, _REPORT = "lock", "report.json"


class JobState(enum.Enum):
    RUNS = "runs"
    DONE = "done"
    FAILED = "failed"


@dataclass(frozen=True)
class JobView:
    """How the latest work of this pod goes, or how it has ended."""

    state: JobState
    text: str
    """What it does, or why it has failed; empty: nothing is known."""
    since_s: float = field(default=0.0, compare=False)
    """When it began, or has failed."""


class JobError(AdapterError):
    """It failed, or another one runs; the text says why."""


def _environment() -> dict[str, str]:
    # Nothing of the hook: its tools end with it.
    path = os.pathsep.join(os.path.abspath(each) for each in sys.path)
    return {"PYTHONPATH": path, "PATH": os.environ.get("PATH", os.defpath)}


def ask(module: str, request: object, limit_s: float) -> str:
    """Run a module to its end, as a process that can be ended; return what it prints.

    Raises:
        JobError: it has failed, with the last line that it printed, or it takes too long.
    """
    try:
        done = subprocess.run(
            [sys.executable, "-m", module],
            input=json.dumps(request),
            capture_output=True,
            text=True,
            timeout=limit_s,
            env=_environment(),
        )
    except subprocess.TimeoutExpired:
        raise JobError(messages.JOB_SLOW.format(seconds=limit_s)) from None
    if done.returncode:
        raise JobError((done.stderr.strip().splitlines() or [messages.JOB_DIED])[-1])
    return done.stdout


def start(module: str, request: object) -> None:
    """Start a module as a process that goes on after the hook; it reads the request as JSON.

    Raises:
        JobError: the one before still runs.
    """
    FOLDER.mkdir(mode=0o700, exist_ok=True)
    with (FOLDER / _LOCK).open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise JobError(messages.JOB_RUNS) from None
        report(JobState.RUNS)
        with (FOLDER / "log").open("wb") as log:
            process = subprocess.Popen(
                [sys.executable, "-m", module],
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                env=_environment(),
                # Juju ends the processes of a hook by their group.
                start_new_session=True,
                # The lock lasts as long as anybody has the file open.
                pass_fds=[lock.fileno()],
            )
        lock.truncate(0)
        lock.write(str(process.pid))
    assert process.stdin
    # By a pipe, since there are keys in it.
    process.stdin.write(json.dumps(request).encode())
    process.stdin.close()


def report(state: JobState, text: str = "") -> None:
    """Note how the work of this process goes."""
    fresh = FOLDER / "report.new"
    fresh.write_text(json.dumps({"state": state.value, "text": text}))
    fresh.replace(FOLDER / _REPORT)


def view() -> JobView | None:
    """Return how the latest work goes; None: there was none in this pod."""
    runs = _runs()
    if not (FOLDER / _REPORT).exists():
        return None
    found = json.loads((FOLDER / _REPORT).read_text())
    state, text = JobState(found["state"]), found["text"]
    if state is JobState.RUNS and not runs:
        state, text = JobState.FAILED, messages.JOB_DIED
    changed = (FOLDER / _REPORT) if state is JobState.FAILED else (FOLDER / _LOCK)
    return JobView(state, text, changed.stat().st_mtime)


def wait(limit_s: float) -> JobView | None:
    """Return how the latest work has ended, or how it goes when the time is over."""
    with contextlib.suppress(RetryError):
        Retrying(retry=retry_if_result(bool), wait=_PAUSE, stop=stop_after_delay(limit_s))(_runs)
    return view()


def cancel(by: signal.Signals = signal.SIGTERM) -> bool:
    """Tell the process to end; False: there is none."""
    if not _runs():
        return False
    with contextlib.suppress(ProcessLookupError):
        os.kill(int((FOLDER / _LOCK).read_text()), by)
    return True


def _runs() -> bool:
    if not (FOLDER / _LOCK).exists():
        return False
    with (FOLDER / _LOCK).open() as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False
