# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Starts programs that cannot outlive this process, even if that gets SIGKILL.

Each program inherits a reading end of a pipe that only this process can write to. When this
process ends, the kernel signals the owners of the reading ends (``O_ASYNC`` in ``fcntl(2)``).
Unlike ``PR_SET_PDEATHSIG``, this reaches a whole process group, and does not depend on the thread
that started the program.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import signal
import subprocess
from collections.abc import Sequence
from typing import Any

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


def kill(process: subprocess.Popen[Any]) -> None:
    """Kill the process group of a program from ``start``, unless the program has exited."""
    if process.poll() is None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
