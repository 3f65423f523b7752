# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Work that takes longer than a hook: a process beside the hooks, one at a time on each unit.

It holds a lock as long as it lives. So one that has died, by itself or with its pod, holds up
nothing, whatever files it has left. The latest backup and the latest restore each have a report,
and a file with what their process has printed.
"""

import contextlib
import fcntl
import json
import logging
import os
import pathlib
import signal
import subprocess
import sys
import time
from dataclasses import asdict, replace

import messages
from core.backups import JobState, Report, Work
from errors import AdapterError

logger = logging.getLogger(__name__)

FOLDER = pathlib.Path(__file__).parents[2] / "job"
"""In the charm's directory, which goes with the pod."""
RETRY_S = 3600.0
"""After a backup that failed the schedule tries again this much later, or at its next time."""
_PAUSE_S = 0.1
_OUTPUT_LIMIT = 20_000
_LOCK = "lock"


class JobError(AdapterError):
    """It failed, or another one runs; the text says why."""


def done(report: Report) -> Report:
    """Return the report of a job that has succeeded just now."""
    restored = messages.RESTORED.format(name=report.name) if report.work is Work.RESTORE else ""
    text = "; ".join(part for part in (restored, report.warning) if part)
    return replace(report, state=JobState.DONE, text=text, ended_s=time.time())


def failed(report: Report, reason: object, retry_after_s: float = RETRY_S) -> Report:
    form = messages.RESTORE_FAILED if report.work is Work.RESTORE else messages.BACKUP_FAILED
    text, now_s = form.format(name=report.name, reason=reason), time.time()
    return replace(
        report, state=JobState.FAILED, text=text, ended_s=now_s, retry_s=now_s + retry_after_s
    )


def cancelled(report: Report) -> Report:
    return replace(failed(report, messages.JOB_CANCELLED), state=JobState.CANCELLED)


def environment() -> dict[str, str]:
    # Nothing of the hook: its tools end with it.
    path = os.pathsep.join(os.path.abspath(each) for each in sys.path)
    return {"PYTHONPATH": path, "PATH": os.environ.get("PATH", os.defpath)}


def ask(module: str, request: str, limit_s: float) -> tuple[str, str]:
    """Run a module to its end, as a process that can be ended; return its result and its log.

    Raises:
        JobError: it has failed, with the last line that it printed, or it takes too long.
    """
    try:
        process = subprocess.run(
            [sys.executable, "-m", module],
            input=request,
            capture_output=True,
            text=True,
            timeout=limit_s,
            env=environment(),
        )
    except subprocess.TimeoutExpired:
        raise JobError(messages.JOB_SLOW.format(seconds=limit_s)) from None
    if process.returncode:
        before, _, last = process.stderr.strip().rpartition("\n")
        if before:
            logger.warning("%s", before[-_OUTPUT_LIMIT:])
        raise JobError(last or messages.JOB_DIED)
    return process.stdout, process.stderr.strip()[-_OUTPUT_LIMIT:]


def start(module: str, request: str, report: Report) -> None:
    """Start a module as a process that goes on after the hook; it reads the request as input.

    Raises:
        JobError: the one before still runs.
    """
    FOLDER.mkdir(mode=0o700, exist_ok=True)
    with (FOLDER / _LOCK).open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise JobError(messages.JOB_RUNS) from None
        save(report)
        with _file(report.work, ".log").open("wb") as log:
            process = subprocess.Popen(
                [sys.executable, "-m", module],
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                env=environment(),
                # Juju ends the processes of a hook by their group.
                start_new_session=True,
                # The lock lasts as long as anybody has the file open.
                pass_fds=[lock.fileno()],
            )
        lock.truncate(0)
        lock.write(str(process.pid))
    assert process.stdin
    # By a pipe, since there are keys in it. If the process has died, its output says why.
    with contextlib.suppress(BrokenPipeError), process.stdin:
        process.stdin.write(request.encode())


def _file(work: Work, suffix: str) -> pathlib.Path:
    return FOLDER / f"{'restore' if work is Work.RESTORE else 'backup'}{suffix}"


def save(report: Report) -> None:
    FOLDER.mkdir(mode=0o700, exist_ok=True)
    fresh = _file(report.work, ".new")
    fresh.write_text(json.dumps(asdict(report)))
    fresh.replace(_file(report.work, ".json"))


def latest(work: Work) -> Report | None:
    """Return the report of the latest restore, or of the latest backup by whomever."""
    try:
        found = json.loads(_file(work, ".json").read_text())
    except FileNotFoundError:
        return None
    return Report(work=Work(found.pop("work")), state=JobState(found.pop("state")), **found)


def reports() -> tuple[Report, ...]:
    """Return the reports of this pod, the oldest first."""
    found = (latest(Work.BACKUP), latest(Work.RESTORE))
    return tuple(sorted((each for each in found if each), key=lambda each: each.began_s))


def take_output(work: Work) -> str:
    """Return the end of what a process that is gone has printed, and forget it."""
    file = _file(work, ".log")
    if not file.exists():
        return ""
    text = file.read_text(errors="replace")
    file.unlink()
    return text.strip()[-_OUTPUT_LIMIT:]


def wait(limit_s: float) -> None:
    """Return when the process has ended, or the time is over."""
    deadline_s = time.monotonic() + limit_s
    while runs() and time.monotonic() < deadline_s:
        time.sleep(_PAUSE_S)


def cancel(by: signal.Signals = signal.SIGTERM) -> bool:
    """Tell the process to end; False: there is none."""
    if not runs():
        return False
    with contextlib.suppress(ProcessLookupError):
        os.kill(int((FOLDER / _LOCK).read_text()), by)
    return True


def runs() -> bool:
    if not (FOLDER / _LOCK).exists():
        return False
    with (FOLDER / _LOCK).open() as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False
