# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A client that puts the primary under memory pressure, or deletes the keys of that.

``fill`` writes until ``maxmemory`` refuses more. ``slow-readers`` requests a large value on many
connections, and reads no reply. ``clean`` deletes the keys of both. The values are zeros, which
take memory but hardly any space on the volume.
"""

import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Literal

import redis
from redis.exceptions import OutOfMemoryError, RedisError

from trials.clients import wire

Task = Literal["fill", "slow-readers", "clean"]
PREFIX = "pressure:"
MAX_KEYS = 1000
KEY_BYTES = 1_000_000
READERS = 60
LARGE_BYTES = 10_000_000
PAUSE_S = 0.05
"""The pause between large requests; a burst of them could stall Redis and cause a failover."""
LIMIT_S = 300


def run(spawn: Callable[..., subprocess.Popen], access: wire.Access, task: Task) -> str:
    """Run a task in a subprocess; return the error that ended it early, or an empty string."""
    process = spawn(
        [sys.executable, "-m", "trials.clients.memory"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        cwd=Path(__file__).parents[2],
    )
    error, _ = process.communicate(access.to_json(task=task) + "\n", timeout=LIMIT_S)
    if process.returncode:
        raise RuntimeError(f"The memory client exited with code {process.returncode}")
    return error.strip()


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
    readers = []
    for _ in range(READERS):
        reader = connect()
        assert reader.connection is not None
        reader.connection.send_command("GET", f"{PREFIX}large")
        readers.append(reader)
        time.sleep(PAUSE_S)


def _clean(connect: Callable[[], redis.Redis]) -> None:
    connect().delete(f"{PREFIX}large", *(f"{PREFIX}{number}" for number in range(MAX_KEYS)))


def main() -> None:
    settings = wire.read_settings()
    access = wire.Access.from_mapping(settings)
    task = {"fill": _fill, "slow-readers": _read_slowly, "clean": _clean}[settings["task"]]
    try:
        host = wire.Sentinels(access).primary_host()
        task(lambda: wire.connect(host, wire.REDIS_PORT, access.redis_password, access))
    except (wire.NoPrimaryError, RedisError, OSError) as e:
        print(f"{type(e).__name__}: {e}")


if __name__ == "__main__":
    main()
