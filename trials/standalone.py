# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One Redis by itself, and for how long it gives no answer while something is done to it."""

from __future__ import annotations

import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import redis

PING_EVERY_S = 0.005
START_LIMIT_S = 60.0
PERIOD_US = 100_000
"""Of the kernel's quota for processor time."""


@dataclass(frozen=True)
class Silence:
    """For how long a Redis gave no answer to a PING.

    Attributes:
        lasted_s: on the clock.
        ran_s: how much of it the Redis had a processor: what others on the machine take is not in
            it, nor is any time in which it stood still.
    """

    lasted_s: float
    ran_s: float


class Standalone:
    """A Redis with an append-only file, at a socket in a folder of its own.

    Args:
        folder: an empty one, for its files.
        lazy: whether values are freed beside the commands, as with the charm's settings.
    """

    def __init__(self, folder: Path, lazy: bool = True):
        self._socket = folder / "redis.sock"
        place = ["--port", "0", "--unixsocket", str(self._socket), "--dir", str(folder)]
        keeps = ["--save", "", "--appendonly", "yes", "--appendfsync", "no"]
        command = ["redis-server", *place, *keeps, "--enable-debug-command", "local"]
        self._process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        self.client = redis.Redis(unix_socket_path=str(self._socket), decode_responses=True)
        deadline_s = time.monotonic() + START_LIMIT_S
        while not self._answers():
            if time.monotonic() > deadline_s:
                raise RuntimeError("redis-server does not start")
            time.sleep(0.05)
        for name in self.client.config_get("lazyfree-*"):
            self.client.config_set(str(name), "yes" if lazy else "no")

    def _answers(self) -> bool:
        try:
            return bool(self.client.ping())
        except redis.ConnectionError:
            return False

    def end(self) -> None:
        """End it; what it has is lost."""
        self._process.kill()
        self._process.wait()

    def ask(self, *words: str) -> None:
        """Have it do one command, whose answer nobody reads.

        Raises:
            RuntimeError: it did not.
        """
        command = ["redis-cli", "-e", "-s", str(self._socket), *words]
        done = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        if done.returncode:
            raise RuntimeError(f"{words[0]}: {done.stderr.decode()}")

    def rewrite(self) -> None:
        """Have it write its append-only file anew, by a fork, and wait for that."""
        self.client.bgrewriteaof()
        while self.client.info("persistence")["aof_rewrite_in_progress"]:
            time.sleep(0.1)

    def stop_for(self, seconds: float) -> None:
        """Stop the process where it stands for a while."""
        self._process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        self._process.send_signal(signal.SIGCONT)

    @contextmanager
    def load(self) -> Iterator[None]:
        """Have fifty clients write and read without pause meanwhile."""
        words = ["-s", str(self._socket), "-c", "50", "-n", "1000000000", "-r", "100000", "-q"]
        clients = subprocess.Popen(
            ["redis-benchmark", *words, "-t", "set"], stdout=subprocess.DEVNULL
        )
        try:
            yield
        finally:
            clients.kill()
            clients.wait()

    @contextmanager
    def quota(self, processors: float) -> Iterator[None]:
        """Give it no more of the processors meanwhile, as the kubelet does by a limit.

        Raises:
            OSError: this machine has no control groups for that, or does not let us make one.
        """
        group = _processor_groups() / f"stalls-{os.getpid()}"
        group.mkdir()
        try:
            quota_us = round(processors * PERIOD_US)
            if (group / "cpu.max").exists():
                (group / "cpu.max").write_text(f"{quota_us} {PERIOD_US}")
            else:
                (group / "cpu.cfs_period_us").write_text(str(PERIOD_US))
                (group / "cpu.cfs_quota_us").write_text(str(quota_us))
            (group / "cgroup.procs").write_text(str(self._process.pid))
            yield
        finally:
            for pid in (group / "cgroup.procs").read_text().split():
                with suppress(OSError):
                    (group.parent / "cgroup.procs").write_text(pid)
            group.rmdir()

    def silence(self, act: Callable[[], object]) -> Silence:
        """Return the longest time without an answer while something was done."""
        longest = Silence(0.0, 0.0)
        ended = threading.Event()
        asks = redis.Redis(unix_socket_path=str(self._socket))
        asks.ping()

        def watch() -> None:
            nonlocal longest
            while not ended.wait(PING_EVERY_S):
                asked_s, ran_s = time.monotonic(), self._ran_s()
                asks.ping()
                found = Silence(time.monotonic() - asked_s, self._ran_s() - ran_s)
                longest = max(longest, found, key=lambda each: each.lasted_s)

        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            act()
        finally:
            ended.set()
            watcher.join()
            asks.close()
        return longest

    def _ran_s(self) -> float:
        """Return the processor time of the thread that answers, so far."""
        pid = self._process.pid
        ran_ns, _, _ = Path(f"/proc/{pid}/task/{pid}/schedstat").read_text().split()
        return int(ran_ns) / 1e9


def _processor_groups() -> Path:
    """Return where control groups for processor time are made.

    Raises:
        FileNotFoundError: nowhere.
    """
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        before, _, after = line.partition(" - ")
        point = Path(before.split()[4])
        kind, _, options = after.split()
        if kind == "cgroup" and "cpu" in options.split(","):
            return point
        if kind == "cgroup2" and "cpu" in (point / "cgroup.subtree_control").read_text().split():
            return point
    raise FileNotFoundError("no control groups for processor time are mounted")
