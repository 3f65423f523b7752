# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A client that appends 1, 2, 3, ... to a list and records the result of each write.

Its mode determines how it handles errors:

- ``follow`` rediscovers the primary after any error, as Sentinel's client spec requires.
- ``hold`` reconnects to the same host, until that is unreachable or replies READONLY.
- ``stay`` reconnects to a fixed address after any error: the primary Service, or its own pod.
- ``keep`` also has a fixed address, but keeps its connection after error replies, like redis-py.

If ``replicas`` is set, a write counts as acknowledged only once ``WAIT`` reports that many
replicas.
Source: https://redis.io/docs/latest/develop/reference/sentinel-clients/
"""

import subprocess
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

import redis
from redis.exceptions import ReadOnlyError, RedisError, ResponseError

from trials.clients import wire
from trials.clients.process import ClientProcess, Record, run_client

RETRY_S = 0.05
WAIT_MS = 300
"""The ``WAIT`` timeout; must be shorter than the socket timeout."""
type Mode = Literal["follow", "hold", "stay", "keep"]
_FIXED_ADDRESS_MODES: tuple[Mode, ...] = ("stay", "keep")


@dataclass(frozen=True)
class Write(Record):
    """One write attempt.

    Attributes:
        number: the value; never retried, so that an unanswered write stays identifiable.
        start_s: monotonic time before the request, including any primary discovery.
        end_s: monotonic time of the reply or error.
        host: the target; empty if no primary was found.
        error: the exception's class and message; ``None`` if acknowledged.
    """

    number: int
    start_s: float
    end_s: float
    host: str
    error: str | None = None


class Writer:
    """Appends numbers to the list ``key`` on an application's primary, one at a time.

    Args:
        mode: ``stay`` and ``keep`` always write to the first host of ``access``.
        address: an IP address to use instead of that host's name.

    Attributes:
        replicas: how many replicas must confirm a write; 0 disables ``WAIT``.
    """

    def __init__(self, access: wire.Access, key: str, mode: Mode, address: str = ""):
        self.replicas = 0
        self._access = access
        self._key = key
        self._mode = mode
        self._address = address
        self._sentinels = wire.Sentinels(access)
        self._host = access.hosts[0] if mode in _FIXED_ADDRESS_MODES else ""
        self._connection: redis.Redis | None = None

    def write(self, number: int) -> Write:
        """Write once; an error is recorded in the result, not raised."""
        start_s = time.monotonic()
        try:
            confirming = self._send(number)
        except (wire.NoPrimaryError, RedisError, OSError) as e:
            failed = self._host
            self._handle_error(e)
            error = f"{type(e).__name__}: {e}"
            return Write(number, start_s, time.monotonic(), failed, error)
        error = f"Unconfirmed: WAIT returned {confirming}" if confirming < self.replicas else None
        return Write(number, start_s, time.monotonic(), self._host, error)

    def _send(self, number: int) -> int:
        """Write a number, and return how many replicas are known to have it."""
        if not self.replicas:
            self._connected().rpush(self._key, number)
            return 0
        # WAIT covers only writes made on the same connection.
        batch = self._connected().pipeline(transaction=False)
        batch.rpush(self._key, number)
        batch.wait(self.replicas, WAIT_MS)
        return int(batch.execute()[-1])

    def reconfigure(self, access: wire.Access) -> None:
        """Use new credentials from the next connection on."""
        self._access = access
        self._sentinels = wire.Sentinels(access)

    def _connected(self) -> redis.Redis:
        if self._connection is not None:
            return self._connection
        if not self._host:
            self._host = self._sentinels.primary_host()
        self._connection = wire.connect(
            self._address or self._host,
            wire.REDIS_PORT,
            self._access.redis_password,
            self._access,
        )
        return self._connection

    def _handle_error(self, error: Exception) -> None:
        if self._mode == "keep" and isinstance(error, ResponseError):
            return
        connected = self._connection is not None
        if self._connection is not None:
            with suppress(RedisError, OSError):
                self._connection.close()
            self._connection = None
        if self._mode in _FIXED_ADDRESS_MODES:
            return
        # A "hold" client keeps its host unless that is unreachable or has become a replica.
        if self._mode == "follow" or not connected or isinstance(error, ReadOnlyError):
            self._host = ""


class WriterProcess(ClientProcess):
    """A `Writer` subprocess.

    Args:
        key: the list to append to; must be unique per writer.
        period_s: the minimum interval between writes.
    """

    def __init__(
        self,
        spawn: Callable[..., subprocess.Popen],
        access: wire.Access,
        *,
        key: str,
        log: Path,
        mode: Mode = "follow",
        address: str = "",
        period_s: float = 0.005,
        replicas: int = 0,
    ):
        self.key = key
        settings = {"key": key, "mode": mode, "address": address, "period_s": period_s}
        settings["replicas"] = replicas
        super().__init__(spawn, "trials.clients.writer", access, log=log, settings=settings)


def main() -> None:
    """Run a writer with the settings on standard input; see `run_client`."""
    settings = wire.read_settings()
    access = wire.Access.from_mapping(settings)
    writer = Writer(access, settings["key"], settings["mode"], settings["address"])
    writer.replicas = settings["replicas"]
    number = 0

    def write() -> tuple[str, float]:
        nonlocal number
        number += 1
        result = writer.write(number)
        took_s = result.end_s - result.start_s
        wait_s = RETRY_S if result.error else max(0.0, settings["period_s"] - took_s)
        return result.to_json(), wait_s

    def reconfigure(more: dict[str, Any]) -> None:
        settings.update(more)
        writer.reconfigure(wire.Access.from_mapping(settings))
        writer.replicas = settings["replicas"]

    run_client(write, settings, reconfigure)


if __name__ == "__main__":
    main()
