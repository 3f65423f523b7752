# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Work that takes longer than a hook: a process beside the hooks, one at a time on each unit.

It holds a lock as long as it lives. So one that has died, by itself or with its pod, holds up
nothing, whatever files it has left.
"""

import enum
import fcntl
import json
import os
import pathlib
import signal
import subprocess
import sys
from dataclasses import dataclass, field

import tenacity

import messages
from errors import AdapterError

FOLDER = pathlib.Path(__file__).parents[1] / "job"
"""In the charm's directory, which goes with the pod."""
_POLL_S = 0.1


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


def _command(module: str) -> list[str]:
    return [sys.executable, "-m", module]


def _environment() -> dict[str, str]:
    # Nothing of the hook: its tools end with it.
    path = os.pathsep.join(os.path.abspath(each) for each in sys.path)
    return {"PYTHONPATH": path, "PATH": os.environ.get("PATH", os.defpath)}


def ask(module: str, request: object, limit_s: float) -> str:
    """Run a module to its end, as a process that can be ended; return what it prints.

    Raises:
        JobError: it has failed, with the last line that it printed, or it takes too long.
    """
    text = json.dumps(request)
    try:
        done = subprocess.run(
            _command(module),
            input=text,
            capture_output=True,
            text=True,
            timeout=limit_s,
            env=_environment(),
            check=False,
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
    with _lock().open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise JobError(messages.JOB_RUNS) from None
        report(JobState.RUNS)
        with (FOLDER / "log").open("wb") as log:
            process = subprocess.Popen(
                _command(module),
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
    fresh.replace(_report())


def view() -> JobView | None:
    """Return how the latest work goes; None: there was none in this pod."""
    runs = _runs()
    if not _report().exists():
        return None
    found = json.loads(_report().read_text())
    state, text = JobState(found["state"]), found["text"]
    if state is JobState.RUNS and not runs:
        state, text = JobState.FAILED, messages.JOB_DIED
    changed = _report() if state is JobState.FAILED else _lock()
    return JobView(state, text, changed.stat().st_mtime)


def wait(limit_s: float) -> JobView | None:
    """Return how the latest work has ended, or how it goes when the time is over."""
    poll = tenacity.Retrying(
        retry=tenacity.retry_if_result(bool),
        wait=tenacity.wait_fixed(_POLL_S),
        stop=tenacity.stop_after_delay(limit_s),
        retry_error_callback=lambda _: None,
    )
    poll(_runs)
    return view()


def cancel() -> bool:
    """Tell the process to end; False: there is none."""
    if not _runs():
        return False
    process = os.pidfd_open(int(_lock().read_text()))
    try:
        # Still: so it is that process, and not a later one with its number.
        runs = _runs()
        if runs:
            signal.pidfd_send_signal(process, signal.SIGTERM)
        return runs
    finally:
        os.close(process)


def _lock() -> pathlib.Path:
    return FOLDER / "lock"


def _report() -> pathlib.Path:
    return FOLDER / "report.json"


def _runs() -> bool:
    if not _lock().exists():
        return False
    with _lock().open() as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False
