# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for migration tests: the source and the standby (the two "sides"), and their writers."""

import itertools
import os
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from lab import Model
from lab.network import CLIENTS
from lab.waiting import wait_until_clear
from trials import preload, server_image, servers
from trials.clients import checker, checksum, wire
from trials.clients.checksum import Checksum
from trials.clients.writer import WriterProcess
from trials.cluster import (
    HOLD_S,
    POLL_S,
    ROLL_LIMIT_S,
    ROOT,
    SETTLE_LIMIT_S,
    Cluster,
    ClusterError,
)

LIMIT_S = SETTLE_LIMIT_S
BOTH_SIDES_LIMIT_S = ROLL_LIMIT_S
"""Timeout for a side to settle, which may be refreshed, or deployed together with the other."""
BARE_PASSWORD = "of-the-old-server"


def until(
    problems: Callable[[], list[str]], hold_s: float = 0.0, limit_s: float = LIMIT_S
) -> None:
    """Wait until ``problems`` has returned nothing for ``hold_s``."""
    wait_until_clear(problems, limit_s, hold_s=hold_s)


@dataclass(frozen=True)
class Node:
    """Admin access to one Redis or Sentinel from the model's client network."""

    model: Model = field(repr=False)
    host: str
    password: str = field(repr=False)
    port: int = wire.REDIS_PORT
    tls: bool = False
    """Whether ``ask`` uses TLS; it does not verify the certificate."""

    @property
    def access(self) -> wire.Access:
        return wire.Access("", (self.host,), self.password)

    def ask(self, *commands: str, limit_s: float = 10.0) -> list[str]:
        """Run commands with redis-cli and return the output lines; empty if unreachable."""
        where = ["-h", self.host, "-p", str(self.port), *(["--tls", "--insecure"] * self.tls)]
        process = self.model.spawn(
            ["timeout", str(limit_s), "redis-cli", *where],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            env={**os.environ, "REDISCLI_AUTH": self.password},
        )
        return process.communicate("\n".join(commands) + "\n")[0].splitlines()

    def info(self) -> dict[str, str]:
        """Return the fields of ``INFO``; empty if the node is unreachable."""
        pairs = (line.partition(":") for line in self.ask("INFO"))
        return {name: text for name, colon, text in pairs if colon}

    def fill(self, size_mb: int) -> None:
        """Preload ``size_mb`` megabytes."""
        for script in preload.scripts(
            size_mb * 1_000_000 // preload.VALUE_BYTES, preload.VALUE_BYTES
        ):
            if (reply := self.ask(script, limit_s=60)) != [""]:
                raise ClusterError(f"{self.host} was not filled: {reply}")

    def checksum(self) -> Checksum:
        """Return the checksum of the preloaded keys."""
        return checksum.of(self.model.spawn, self.access, "filler-*")


@contextmanager
def bare_redis(model: Model, folder: Path, *options: str, port: int = 6379) -> Iterator[Node]:
    """Run an empty Redis with a password until the block ends."""
    node = Node(model, CLIENTS, BARE_PASSWORD, port)
    folder.mkdir(exist_ok=True)
    command = [
        *server_image.command(),
        "--bind",
        CLIENTS,
        "--port",
        str(port),
        "--dir",
        str(folder),
    ]
    command += ["--save", "", "--repl-diskless-sync-delay", "0", "--requirepass", BARE_PASSWORD]

    def check_ready() -> None:
        if node.ask("PING") != ["PONG"]:
            raise servers.NoAnswerError

    with servers.running(model.spawn, [*command, *options], folder / "log", check_ready):
        yield node


def source_secret(bare: Node) -> dict[str, str]:
    """Return the content of a ``replicate-from`` secret for a bare Redis."""
    return {"url": f"redis://:{bare.password}@{bare.host}:{bare.port}/0"}


class Application(Cluster):
    """A source or a standby, whose nodes are addressed as ``Node``, like a bare Redis."""

    def __init__(self, model: Model, name: str):
        super().__init__(model, app=name)
        self.tls = False

    def deploy(  # pyrefly: ignore[bad-override]
        self, units: int, config: Mapping[str, Any] | None = None, charm: Path = ROOT
    ) -> Application:
        """Deploy the application without waiting."""
        self.charm = charm
        super().deploy(units, config or {}, {})
        return self

    @property
    def service(self) -> Node:
        """The primary Service."""
        domain = self.access.hosts[0].split(".", 2)[2]
        return self._redis_at(f"{self.app}.{domain}")

    def redis(self, unit: str) -> Node:
        return self._redis_at(self.host(unit))

    def _redis_at(self, host: str) -> Node:
        return Node(self.model, host, str(self.access.redis_password), tls=self.tls)

    def sentinel(self, unit: str) -> Node:
        password = str(self.access.sentinel_password)
        return replace(self.redis(unit), password=password, port=wire.SENTINEL_PORT)

    def primary(self) -> str:
        """Wait until all reachable Sentinels agree on the primary, and return its unit.

        The role of a standby's primary is that of a replica, so only Sentinel knows it.
        """
        named: set[str] = set()

        def disagreement() -> list[str]:
            answers = (self.sentinel(u).ask("SENTINEL MASTERS", limit_s=2) for u in self.units())
            named.clear()
            named.update(lines[lines.index("ip") + 1] for lines in answers if "ip" in lines)
            return [] if len(named) == 1 else [f"the Sentinels of {self.app} name {named}"]

        until(disagreement)
        return next(unit for unit in self.units() if self.redis(unit).host in named)

    def shows(self, current: str, text: str = "") -> list[str]:
        """Describe the application status unless it is ``current`` and contains ``text``."""
        return self.status_mismatch(self.app, current, text)

    def _unsettled(self) -> list[str]:
        return self.not_idle() + self.rolling() + self.not_active(self.status()["scale"])

    def set_source(self, content: Mapping[str, str]) -> str:
        """Set ``replicate-from`` to a new secret, and return the secret's ID."""
        return self.set_secret("replicate-from", content)

    def until_active(self) -> None:
        until(self._unsettled, HOLD_S, BOTH_SIDES_LIMIT_S)

    def until_standby(self) -> None:
        """Wait until the application is an active standby with all replication links up."""

        def problems() -> list[str]:
            return self._unsettled() + self.shows("active", "follows ") or [
                f"{unit} has no link"
                for unit in self.units()
                if self.redis(unit).info().get("master_link_status") != "up"
            ]

        until(problems, HOLD_S, BOTH_SIDES_LIMIT_S)

    def until_serving(self) -> None:
        """Wait until the application is active and healthy, and its primary accepts writes."""
        self.until_active()
        with closing(self):
            until(lambda: self.problems(self.status()["scale"]))
        until(
            lambda: [reply for reply in self.service.ask("SET probe 1") or ["–"] if reply != "OK"]
        )


@dataclass(frozen=True)
class WritableInterval:
    """An interval in which only the source, or only the standby, acknowledged writes."""

    side: str
    first_s: float
    last_s: float


class SideWriters:
    """Writes continuously to a source and its standby, to detect both being writable at once."""

    def __init__(self, model: Model, folder: Path):
        self._model = model
        self._folder = folder
        self._processes: dict[str, WriterProcess] = {}
        self._logs: dict[str, checker.WriteLog] = {}

    def start(self, side: str, node: Node) -> None:
        log = self._folder / f"writes-{side}"
        self._processes[side] = WriterProcess(
            self._model.spawn, node.access, key=side, log=log, mode="stay", period_s=0.01
        )
        self._logs[side] = checker.WriteLog(log)

    def stop(self, *sides: str) -> None:
        """Stop the writers of the given sides (default: all), keeping their records."""
        for side in sides or self._processes:
            self._processes[side].stop()

    def acknowledged(self, side: str) -> list[int]:
        return [write.number for write in checker.acknowledged(self._logs[side].read())]

    def until_served(self, side: str) -> None:
        """Wait until the writer named ``side`` gets one more write acknowledged."""
        before, log = len(self.acknowledged(side)), self._logs[side]
        until(lambda: [] if self.acknowledged(side)[before:] else [f"{side}: {log.read()[-1:]}"])

    def turns(self) -> list[WritableInterval]:
        """Return the intervals in which the source or the standby accepted writes, in order."""
        ends = sorted(
            (write.end_s, side)
            for side, log in self._logs.items()
            for write in checker.acknowledged(log.read())
        )
        runs = (list(run) for _, run in itertools.groupby(ends, key=lambda each: each[1]))
        return [WritableInterval(run[0][1], run[0][0], run[-1][0]) for run in runs]

    def order(self) -> list[str]:
        return [turn.side for turn in self.turns()]

    def lost(self, node: Node, *sides: str) -> list[str]:
        """Describe the acknowledged writes of ``sides`` (default: all) missing from ``node``."""
        written = {side: self.acknowledged(side) for side in sides or self._logs}
        # Allow for replication lag.
        time.sleep(POLL_S)
        found = []
        for side, numbers in written.items():
            stored = set(node.ask(f"LRANGE {side} 0 -1"))
            if lacking := [number for number in numbers if str(number) not in stored]:
                found.append(f"{node.host} lacks {len(lacking)} writes of {side}: {lacking[:5]}")
        return found
