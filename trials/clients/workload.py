# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A client that sends random operations from ``operations.py``, skipping unsupported ones.

The same seed gives the same commands for the same server version, except for absolute times.
It keeps no model of the data: compare two servers, or two times, with ``digest.py``.
"""

import enum
import json
import subprocess
import threading
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

import redis

from trials.clients import wire
from trials.clients.operations import DATABASES, OPERATIONS, Randomizer
from trials.clients.process import ClientProcess, Record, run_client
from trials.clients.raw import Connection, Reply, Server

PERIOD_S = 0.003
TIMEOUT_S = 1.0
_REFUSALS = ("NOREPLICAS", "read only replica")
# Data-dependent errors, which real applications also get.
_HARMLESS = ("BUSYGROUP", "no such key", "source and destination objects are the same")


class Outcome(enum.StrEnum):
    DONE = "done"
    REFUSED = "refused"
    """The server is read-only or fenced."""
    UNANSWERED = "unanswered"
    """The server is down, loading or paused. It may have run the operation."""


class WorkloadError(Exception):
    """The server has rejected a command for a reason that the workload does not expect."""


@dataclass(frozen=True)
class Sent(Record):
    operation: str
    outcome: Outcome


class Workload:
    """Sends operations to one address, and reconnects after a failure.

    Args:
        server: must be up, because the constructor queries its supported commands.
        seed: determines all operations.
        without: the names of operations to leave out.

    Attributes:
        outcomes: the number of operations by outcome.
    """

    def __init__(self, server: Server, seed: int, without: Collection[str] = ()):
        with closing(Connection(server)) as connection:
            known = [each for each in OPERATIONS if not each.needs or connection.has(*each.needs)]
        self.operations = [each for each in known if each.name not in without]
        self.outcomes = Counter[Outcome]()
        self._connection = Connection(server, TIMEOUT_S)
        self._dice = Randomizer(seed)

    def close(self) -> None:
        self._connection.close()

    def send(self) -> Sent:
        """Send the next operation; raise ``WorkloadError`` on an unexpected error reply."""
        weights = [each.weight for each in self.operations]
        (operation,) = self._dice.choices(self.operations, weights)
        commands = [("SELECT", self._dice.choice(DATABASES)), *operation.draw(self._dice)]
        try:
            outcome = _classify(operation.name, self._connection.attempt(commands))
        except redis.ConnectionError, redis.TimeoutError:
            outcome = Outcome.UNANSWERED
        self.outcomes[outcome] += 1
        return Sent(operation.name, outcome)

    @contextmanager
    def running(self, period_s: float = PERIOD_S) -> Iterator[None]:
        """Send operations from a thread during the block, then re-raise any error."""
        ended = threading.Event()
        errors: list[Exception] = []

        def run() -> None:
            try:
                while not ended.wait(period_s):
                    self.send()
            except Exception as e:
                errors.append(e)

        thread = threading.Thread(target=run)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()
            if errors:
                raise errors[0]


def _classify(operation: str, replies: Sequence[Reply]) -> Outcome:
    errors = list(_errors(replies))
    if any(words in error for error in errors for words in _REFUSALS):
        return Outcome.REFUSED
    for error in errors:
        if not any(words in error for words in _HARMLESS):
            raise WorkloadError(f"{operation}: {error}")
    return Outcome.DONE


def _errors(reply: Reply) -> Iterator[str]:
    """Yield the errors in a reply, including those of the commands in a transaction."""
    if isinstance(reply, redis.ResponseError):
        yield str(reply)
    elif isinstance(reply, list):
        for each in reply:
            yield from _errors(each)


class WorkloadProcess(ClientProcess):
    """Runs the workload in a subprocess, for a server reachable only from the lab's network."""

    def __init__(
        self,
        spawn: Callable[..., subprocess.Popen],
        server: Server,
        *,
        seed: int,
        log: Path,
        period_s: float = PERIOD_S,
        without: Collection[str] = (),
    ):
        settings = {"port": server.port, "seed": seed, "period_s": period_s, "without": [*without]}
        super().__init__(spawn, __name__, server.access, log=log, settings=settings)

    @property
    def outcomes(self) -> Counter[Outcome]:
        """The number of operations so far, by outcome."""
        *lines, _unfinished = self.log.read_text().split("\n")
        return Counter(Outcome(json.loads(line)["outcome"]) for line in lines)


def main() -> None:
    """Read settings from stdin, and run the workload until stdin is closed."""
    settings = wire.read_settings()
    server = Server.first_of(wire.Access.from_mapping(settings), settings["port"])
    workload = Workload(server, settings["seed"], settings["without"])
    run_client(lambda: (workload.send().to_json(), settings["period_s"]), settings)


if __name__ == "__main__":
    main()
