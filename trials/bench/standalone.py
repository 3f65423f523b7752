# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A standalone Redis, for measuring how long an operation makes it unresponsive."""

from __future__ import annotations

import os
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import redis

from lab.waiting import wait_until

PING_EVERY_S = 0.005
START_LIMIT_S = 60.0
REWRITE_LIMIT_S = 3600.0
PERIOD_US = 100_000
"""The period of the cgroup CPU quota."""


@dataclass(frozen=True)
class Latency:
    """The latency of one PING.

    Attributes:
        wall_s: wall time.
        cpu_s: Redis' CPU time meanwhile, which excludes time descheduled or stopped.
    """

    wall_s: float
    cpu_s: float


class Standalone:
    """A Redis with AOF that listens on a Unix socket.

    Args:
        folder: an empty working directory.
        lazy: enable the ``lazyfree-*`` settings, as the charm does.
    """

    def __init__(self, folder: Path, lazy: bool = True):
        self._socket = folder / "redis.sock"
        place = ["--port", "0", "--unixsocket", str(self._socket), "--dir", str(folder)]
        persistence = ["--save", "", "--appendonly", "yes", "--appendfsync", "no"]
        command = ["redis-server", *place, *persistence, "--enable-debug-command", "local"]
        self._process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        self.client = redis.Redis(unix_socket_path=str(self._socket), decode_responses=True)
        wait_until(self._is_up, "redis-server to start", START_LIMIT_S)
        for name in self.client.config_get("lazyfree-*"):
            self.client.config_set(str(name), "yes" if lazy else "no")

    def _is_up(self) -> bool:
        try:
            return bool(self.client.ping())
        except redis.ConnectionError:
            return False

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def execute(self, *words: str) -> None:
        """Run a command and discard its reply; raise ``RuntimeError`` if it fails."""
        command = ["redis-cli", "-e", "-s", str(self._socket), *words]
        done = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        if done.returncode:
            raise RuntimeError(f"{words[0]}: {done.stderr.decode()}")

    def rewrite(self) -> None:
        """Run BGREWRITEAOF, which forks, and wait for it to finish."""
        self.client.bgrewriteaof()
        wait_until(
            lambda: not self.client.info("persistence")["aof_rewrite_in_progress"],
            "the AOF rewrite",
            REWRITE_LIMIT_S,
            interval_s=0.1,
        )

    @contextmanager
    def load(self) -> Iterator[None]:
        """Run redis-benchmark with 50 writing clients during the block."""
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
    def quota(self, cpus: float) -> Iterator[None]:
        """Limit Redis' CPU during the block, like a Kubernetes CPU limit.

        Raises:
            OSError: the cgroup CPU controller is unavailable or not writable.
        """
        group = _cpu_cgroup_root() / f"stalls-{os.getpid()}"
        group.mkdir()
        try:
            quota_us = round(cpus * PERIOD_US)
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

    def max_latency(self, act: Callable[[], object]) -> Latency:
        """Return the longest PING latency while ``act`` runs."""
        longest = Latency(0.0, 0.0)
        ended = threading.Event()
        pinger = redis.Redis(unix_socket_path=str(self._socket))
        pinger.ping()

        def watch() -> None:
            nonlocal longest
            while not ended.wait(PING_EVERY_S):
                sent_s, cpu_s = time.monotonic(), self._cpu_s()
                pinger.ping()
                found = Latency(time.monotonic() - sent_s, self._cpu_s() - cpu_s)
                longest = max(longest, found, key=lambda each: each.wall_s)

        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            act()
        finally:
            ended.set()
            watcher.join()
            pinger.close()
        return longest

    def _cpu_s(self) -> float:
        """Return the CPU time of Redis' main thread so far."""
        pid = self._process.pid
        ran_ns, _, _ = Path(f"/proc/{pid}/task/{pid}/schedstat").read_text().split()
        return int(ran_ns) / 1e9


def _cpu_cgroup_root() -> Path:
    """Return the mount point of the cgroup CPU controller."""
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        before, _, after = line.partition(" - ")
        point = Path(before.split()[4])
        kind, _, options = after.split()
        if kind == "cgroup" and "cpu" in options.split(","):
            return point
        if kind == "cgroup2" and "cpu" in (point / "cgroup.subtree_control").read_text().split():
            return point
    raise FileNotFoundError("the cgroup CPU controller is not mounted")
