"""Helpers for inspecting and signalling processes."""

import os
import pwd
import select
import signal
from collections.abc import Sequence
from pathlib import Path


def identity(user: str | int | None) -> tuple[int | None, int | None, list[int] | None]:
    """Look up a user's uid, gid and groups in the current mount namespace."""
    if not user:
        return None, None, None
    if isinstance(user, int):
        return user, user, [user]
    entry = pwd.getpwnam(user)
    return entry.pw_uid, entry.pw_gid, os.getgrouplist(user, entry.pw_gid)


def ends_within(pid: int, timeout_s: float | None) -> bool:
    """Return whether a process exits within the timeout. ``None`` waits forever."""
    handle = os.pidfd_open(pid)
    try:
        poll = select.poll()
        poll.register(handle, select.POLLIN)
        return bool(poll.poll(None if timeout_s is None else timeout_s * 1000))
    finally:
        os.close(handle)


def state(pid: int) -> str:
    """Return a process's state letter from /proc, or Z if it no longer exists."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except FileNotFoundError, ProcessLookupError:
        return "Z"


def parent(pid: int) -> int | None:
    """Return the parent PID, or None if the process no longer exists."""
    try:
        return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])
    except FileNotFoundError, ProcessLookupError:
        return None


def signal_all(pids: Sequence[int], number: signal.Signals) -> None:
    """Signal the processes, ignoring those that have exited."""
    for pid in pids:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            continue
