# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A reader that keeps its connection to the primary Service, and records every stale read.

Its writer asks Sentinel for each write and soon gives up, so it finds a new primary first.
"""

import json
import os
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from trials.clients import wire
from trials.clients.process import ClientProcess, Record, run_client
from trials.clients.replies import PERIOD_S, RefusedError, by_sentinel, logged_in

WRITE_TIMEOUT_S = 0.05


@dataclass(frozen=True)
class StaleRead(Record):
    """A read that lacked a write which was acknowledged before it began. Times are monotonic."""

    connected_s: float
    at_s: float


class _Counter:
    def __init__(self, access: wire.Access) -> None:
        self._access = access
        self._key = f"stale-reads:{os.getpid()}"
        self._acknowledged = 0

    def write(self) -> None:
        find = by_sentinel(self._access)
        while True:
            with (
                suppress(OSError, RefusedError),
                logged_in(find(), wire.REDIS_PORT, self._access, WRITE_TIMEOUT_S) as connection,
            ):
                self._acknowledged = int(str(connection.send(("INCR", self._key))[0]))
            time.sleep(PERIOD_S)

    def read(self, service: str) -> Iterator[list[StaleRead]]:
        """Read once for each item, which is empty unless that read was stale."""
        while True:
            with (
                suppress(OSError, RefusedError),
                logged_in(service, wire.REDIS_PORT, self._access) as connection,
            ):
                connected_s = time.monotonic()
                while True:
                    known = self._acknowledged
                    is_stale = int(str(connection.send(("GET", self._key))[0] or 0)) < known
                    yield [StaleRead(connected_s, time.monotonic())] * is_stale
            yield []


class StaleReadsProcess(ClientProcess):
    """Runs the reader and its writer in a subprocess on the model's network."""

    def __init__(
        self, spawn: Callable[..., subprocess.Popen], access: wire.Access, service: str, log: Path
    ):
        super().__init__(spawn, __name__, access, log=log, settings={"service": service})

    def seen(self) -> list[StaleRead]:
        """Return the records so far."""
        *lines, _unfinished = self.log.read_text().split("\n")
        return [StaleRead(**json.loads(line)) for line in lines if line]


def main() -> None:
    """Read settings from stdin, and run the clients until stdin is closed."""
    settings = wire.read_settings()
    counter = _Counter(wire.Access.from_mapping(settings))
    threading.Thread(target=counter.write, daemon=True).start()
    reads = counter.read(settings["service"])
    run_client(lambda: ("".join(each.to_json() for each in next(reads)), PERIOD_S), settings)


if __name__ == "__main__":
    main()
