# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The launcher of standalone servers leaves no process behind, and explains a failed start."""

import contextlib
import os
import subprocess
import sys
from pathlib import Path

import pytest

from lab.waiting import wait_until
from trials.redis_server import RedisServer
from trials.servers import ServerError

LAUNCHER = """
from trials.redis_server import RedisServer
server = RedisServer("--rdb-key-save-delay", "600000000")
server.client.set("key", 1)
server.client.bgsave()
print(server.process.pid, flush=True)
input()
"""


def is_running(pid: str) -> bool:
    with contextlib.suppress(OSError):
        return ") Z " not in Path(f"/proc/{pid}/stat").read_text()
    return False


def test_server_and_its_fork_die_when_launcher_is_killed(tmp_path: Path):
    with subprocess.Popen(
        [sys.executable, "-c", LAUNCHER],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        cwd=Path(__file__).parents[2],
        env={**os.environ, "TMPDIR": str(tmp_path)},
    ) as launcher:
        server = launcher.stdout.readline().strip()
        (fork,) = Path(f"/proc/{server}/task/{server}/children").read_text().split()
        assert is_running(server) and is_running(fork)
        launcher.kill()
    wait_until(lambda: not any(map(is_running, (server, fork))), "all have exited")


def test_failed_start_reports_the_log():
    with pytest.raises(ServerError, match="no-such-option"):
        RedisServer("--no-such-option", "1")
