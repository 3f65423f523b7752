# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A client that puts the primary under memory pressure, and deletes its keys afterwards.

``fill`` writes until ``maxmemory`` refuses more. ``slow-readers`` requests a large value on many
connections, and reads no reply. ``clean`` deletes the keys of both. The values are zeros, which
take memory but hardly any space on the volume.
"""

import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Literal

import redis
from redis.exceptions import OutOfMemoryError, RedisError

from trials.clients import wire

type Task = Literal["fill", "slow-readers", "clean"]
PREFIX = "pressure:"
MAX_KEYS = 1000
KEY_BYTES = 1_000_000
READERS = 60
LARGE_BYTES = 10_000_000
PAUSE_S = 0.05
"""The pause between large requests; a burst of them could stall Redis and cause a failover."""


@contextmanager
def running(
    spawn: Callable[..., subprocess.Popen], access: wire.Access, task: Task
) -> Iterator[str]:
    """Run a task in a subprocess, whose connections stay open during the block.

    Yields:
        The error that ended the task early, or an empty string.
    """
    with spawn(
        [sys.executable, "-m", "trials.clients.memory"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        cwd=Path(__file__).parents[2],
    ) as process:
        assert process.stdin is not None
        assert process.stdout is not None
        print(access.to_json(task=task), file=process.stdin, flush=True)
        if not (line := process.stdout.readline()):
            raise RuntimeError(f"The memory client exited with code {process.wait()}")
        yield line.strip()


def _fill(connect: Callable[[], redis.Redis]) -> None:
    client = connect()
    try:
        for number in range(MAX_KEYS):
            client.setrange(f"{PREFIX}{number}", KEY_BYTES, "x")
            time.sleep(PAUSE_S / 5)
    except OutOfMemoryError:
        return


def _read_slowly(connect: Callable[[], redis.Redis]) -> None:
    connect().setrange(f"{PREFIX}large", LARGE_BYTES, "x")
    for _ in range(READERS):
        reader = connect()
        assert reader.connection is not None
        reader.connection.send_command("GET", f"{PREFIX}large")
        time.sleep(PAUSE_S)


def _clean(connect: Callable[[], redis.Redis]) -> None:
    connect().delete(f"{PREFIX}large", *(f"{PREFIX}{number}" for number in range(MAX_KEYS)))


def main() -> None:
    settings = wire.read_settings()
    access = wire.Access.from_mapping(settings)
    task = {"fill": _fill, "slow-readers": _read_slowly, "clean": _clean}[settings["task"]]
    clients: list[redis.Redis] = []

    def connect() -> redis.Redis:
        clients.append(wire.connect(host, wire.REDIS_PORT, access.redis_password, access))
        return clients[-1]

    try:
        host = wire.Sentinels(access).primary_host()
        task(connect)
        print(flush=True)
    except (wire.NoPrimaryError, RedisError, OSError) as e:
        print(f"{type(e).__name__}: {e}", flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    main()
