# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Starts programs that cannot outlive this process, even if that gets SIGKILL.

Each program inherits a reading end of a pipe that only this process can write to. When this
process ends, the kernel signals the owners of the reading ends (``O_ASYNC`` in ``fcntl(2)``).
Unlike ``PR_SET_PDEATHSIG``, this reaches a whole process group, and does not depend on the thread
that started the program.
"""

import contextlib
import fcntl
import os
import signal
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from lab.waiting import wait_until_clear

_READER, _WRITER = os.pipe()


def start(argv: Sequence[str | os.PathLike[str]], **options: Any) -> subprocess.Popen[Any]:
    """Start a program like ``Popen``, in a process group that dies with this process."""
    # Open the pipe anew, because a duplicated descriptor would share its owner with the others.
    reader = os.open(f"/proc/self/fd/{_READER}", os.O_RDONLY)
    try:
        fcntl.fcntl(reader, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(reader, fcntl.F_SETFL, os.O_ASYNC)
        process = subprocess.Popen(argv, pass_fds=[reader], start_new_session=True, **options)
        fcntl.fcntl(reader, fcntl.F_SETOWN, -process.pid)
    finally:
        os.close(reader)
    return process


def has_exited(pid: int) -> bool:
    """Return whether a process is a zombie or gone."""
    process = Path(f"/proc/{pid}")
    with contextlib.suppress(OSError):
        # The main thread is a zombie first, while the others still keep the sockets open.
        return ") Z " in (process / "stat").read_text() and len(os.listdir(process / "task")) == 1
    return True


def kill(process: subprocess.Popen[Any]) -> None:
    """Kill a program from ``start``, unless it has exited, and wait for its whole session.

    A new fork of Redis still has the listening socket, which would fail the next server's start.
    """
    if process.poll() is not None:
        return

    def kill_survivors() -> list[str]:
        found = []
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(ProcessLookupError):
                if os.getsid(pid) == process.pid and not has_exited(pid):
                    os.kill(pid, signal.SIGKILL)
                    found.append(f"process {pid} is running")
        return found

    # The program goes first, so that it cannot react to the death of its children.
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    wait_until_clear(kill_survivors, interval_s=0.01)
    process.wait()
