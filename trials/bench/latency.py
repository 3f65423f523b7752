# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Measures how long an operation makes a Redis unresponsive, also under load and a CPU limit."""

import os
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from lab.waiting import wait_until
from trials.redis_server import RedisServer

PING_EVERY_S = 0.005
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


def execute(server: RedisServer, *words: str) -> None:
    """Run a command and discard its reply; raise ``RuntimeError`` if it fails."""
    command = ["redis-cli", "-e", "-s", server.socket, *words]
    done = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    if done.returncode:
        raise RuntimeError(f"{words[0]}: {done.stderr.decode()}")


def rewrite(server: RedisServer) -> None:
    """Run BGREWRITEAOF, which forks, and wait for it to finish."""
    server.client.bgrewriteaof()
    wait_until(
        lambda: not server.client.info("persistence")["aof_rewrite_in_progress"],
        "the AOF rewrite",
        REWRITE_LIMIT_S,
        interval_s=0.1,
    )


@contextmanager
def load(server: RedisServer) -> Iterator[None]:
    """Run redis-benchmark with 50 writing clients during the block."""
    words = ["-s", server.socket, "-c", "50", "-n", "1000000000", "-r", "100000", "-q"]
    clients = subprocess.Popen(["redis-benchmark", *words, "-t", "set"], stdout=subprocess.DEVNULL)
    try:
        yield
    finally:
        clients.kill()
        clients.wait()


@contextmanager
def quota(server: RedisServer, cpus: float) -> Iterator[None]:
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
        (group / "cgroup.procs").write_text(str(server.process.pid))
        yield
    finally:
        for pid in (group / "cgroup.procs").read_text().split():
            with suppress(OSError):
                (group.parent / "cgroup.procs").write_text(pid)
        group.rmdir()


def max_latency(server: RedisServer, act: Callable[[], object]) -> Latency:
    """Return the longest PING latency while ``act`` runs."""
    longest = Latency(0.0, 0.0)
    ended = threading.Event()
    pinger = server.connect()
    pinger.ping()

    def watch() -> None:
        nonlocal longest
        while not ended.wait(PING_EVERY_S):
            sent_s, cpu_s = time.monotonic(), _cpu_s(server)
            pinger.ping()
            found = Latency(time.monotonic() - sent_s, _cpu_s(server) - cpu_s)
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


def _cpu_s(server: RedisServer) -> float:
    """Return the CPU time of Redis' main thread so far."""
    pid = server.process.pid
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
