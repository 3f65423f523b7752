"""Adds the Linux calls that a Python built for an old C library lacks, such as conda-forge's.

The Python of every Juju base has them, and the charm and the lab rely on that. ``install`` copies
this file into an environment, so it must import nothing of the project.
"""

import os
import signal
import sys

# The same numbers on amd64 and arm64.
_PIDFD_SEND_SIGNAL = 424
_PIDFD_OPEN = 434
_MFD_CLOEXEC = 1


def _call(name: str, *arguments: object) -> int:
    import ctypes  # Not at the top, since every hook would pay for it.

    result = getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments)
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def _memfd_create(name: str, flags: int = _MFD_CLOEXEC) -> int:
    return _call("memfd_create", name.encode(), flags)


def _pidfd_open(pid: int, flags: int = 0) -> int:
    return _call("syscall", _PIDFD_OPEN, pid, flags)


def _pidfd_send_signal(pidfd: int, number: int) -> None:
    _call("syscall", _PIDFD_SEND_SIGNAL, pidfd, number, None, 0)


def install(environment: str) -> None:
    """Have the virtual environment in this directory import this file at each start."""
    import pathlib

    (packages,) = pathlib.Path(environment).glob("lib/python*/site-packages")
    (packages / "linux_calls.py").write_bytes(pathlib.Path(__file__).read_bytes())
    (packages / "linux_calls.pth").write_text("import linux_calls\n")


vars(os).setdefault("memfd_create", _memfd_create)
vars(os).setdefault("pidfd_open", _pidfd_open)
vars(signal).setdefault("pidfd_send_signal", _pidfd_send_signal)

if __name__ == "__main__":
    install(sys.prefix)
