# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A client that reads the tail of the writers' lists from replicas, and records the results.

It discovers replicas through Sentinel, and rotates to the next one periodically or after an error.
"""

import itertools
import subprocess
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import redis
from redis.exceptions import RedisError

from trials.clients import wire
from trials.clients.process import ClientProcess, Record, run_client

TAIL_LENGTH = 5
READS_PER_REPLICA = 25
RETRY_S = 0.1


@dataclass(frozen=True)
class Read(Record):
    """One attempt to read the tail of a list.

    Attributes:
        numbers: the values returned; empty after an error.
        start_s: monotonic time before the request, including any replica discovery.
        end_s: monotonic time of the reply or error.
        host: the replica; empty if none was found.
        error: the exception's class and message; ``None`` on success.
    """

    key: str
    numbers: Sequence[int]
    start_s: float
    end_s: float
    host: str
    error: str | None = None


class Reader:
    """Reads from an application's replicas in rotation."""

    def __init__(self, access: wire.Access, keys: Sequence[str]):
        self._access = access
        self._keys = itertools.cycle(keys)
        self._sentinels = wire.Sentinels(access)
        self._turns = itertools.count()
        self._host = ""
        self._left = 0
        self._connection: redis.Redis | None = None

    def read(self) -> Read:
        """Read once; an error is recorded in the result, not raised."""
        key = next(self._keys)
        start_s = time.monotonic()
        try:
            reply: Any = self._connected().lrange(key, -TAIL_LENGTH, -1)
        except (wire.NoPrimaryError, RedisError, OSError) as e:
            failed = self._host
            self._disconnect()
            error = f"{type(e).__name__}: {e}"
            return Read(key, (), start_s, time.monotonic(), failed, error)
        found = Read(key, [int(n) for n in reply], start_s, time.monotonic(), self._host)
        self._left -= 1
        if self._left == 0:
            self._disconnect()
        return found

    def _connected(self) -> redis.Redis:
        if self._connection is None:
            hosts = sorted(self._sentinels.replica_hosts())
            if not hosts:
                raise wire.NoPrimaryError("There is no replica in sync")
            self._host = hosts[next(self._turns) % len(hosts)]
            self._left = READS_PER_REPLICA
            self._connection = wire.connect(
                self._host, wire.REDIS_PORT, self._access.redis_password, self._access
            )
        return self._connection

    def _disconnect(self) -> None:
        if self._connection is not None:
            with suppress(RedisError, OSError):
                self._connection.close()
        self._connection = None
        self._host = ""


class ReaderProcess(ClientProcess):
    """A `Reader` subprocess that reads one of ``keys`` every ``period_s``."""

    def __init__(
        self,
        spawn: Callable[..., subprocess.Popen],
        access: wire.Access,
        *,
        keys: Sequence[str],
        log: Path,
        period_s: float = 0.02,
    ):
        settings = {"keys": list(keys), "period_s": period_s}
        super().__init__(spawn, "trials.clients.reader", access, log=log, settings=settings)


def main() -> None:
    """Run a reader with the settings on standard input; see `run_client`."""
    settings = wire.read_settings()
    reader = Reader(wire.Access.from_mapping(settings), settings["keys"])

    def read() -> tuple[str, float]:
        result = reader.read()
        return result.to_json(), RETRY_S if result.error else settings["period_s"]

    run_client(read, settings)


if __name__ == "__main__":
    main()
