# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The sides of a move in one model: bare servers, applications, and a writer for each side."""

from __future__ import annotations

import itertools
import os
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Any

from lab import Model
from lab.network import CLIENTS
from trials import filling, servers, waiting
from trials.clients import checker, checksum, topology, wire
from trials.clients.writer import WriterProcess
from trials.cluster import ROOT, ClusterError

LIMIT_S = 300.0
"""A bound for a busy machine."""
BARE_PASSWORD = "of-the-old-server"


def until(missing: Callable[[], list[str]], hold_s: float = 0.0, limit_s: float = LIMIT_S) -> None:
    """Wait until nothing is missing.

    Raises:
        ClusterError: with what was missing at the limit.
    """
    outcome = waiting.until(missing, limit_s, hold_s)
    if outcome.since_s is None:
        raise ClusterError("; ".join(outcome.missing))


@dataclass(frozen=True)
class Node:
    """One Redis or Sentinel, as its administrator reaches it from the network of the clients."""

    model: Model = field(repr=False)
    host: str
    password: str = field(repr=False)
    port: int = wire.REDIS_PORT
    tls: bool = False
    """For ``ask``, which does not check the certificate."""

    @property
    def access(self) -> wire.Access:
        return wire.Access("", (self.host,), self.password)

    def ask(self, *commands: str, limit_s: float = 10.0) -> list[str]:
        """Return the lines of all replies; none if it does not answer."""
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
        """Return the fields of ``INFO``; none if it does not answer."""
        pairs = (line.partition(":") for line in self.ask("INFO"))
        return {name: text for name, colon, text in pairs if colon}

    def fill(self, size_mb: int) -> None:
        """Give it so many megabytes."""
        for script in filling.scripts(
            size_mb * 1_000_000 // filling.VALUE_BYTES, filling.VALUE_BYTES
        ):
            if (said := self.ask(script, limit_s=60)) != [""]:
                raise ClusterError(f"{self.host} was not filled: {said}")

    def checksum(self) -> checksum.Checksum:
        """Return that of what ``fill`` writes."""
        return checksum.of(self.model.spawn, self.access, "filler-*")


@contextmanager
def bare_redis(model: Model, folder: Path, *options: str, port: int = 6379) -> Iterator[Node]:
    """Run an empty Redis with a password until the block ends."""
    node = Node(model, CLIENTS, BARE_PASSWORD, port)
    folder.mkdir(exist_ok=True)
    command = ["redis-server", "--bind", CLIENTS, "--port", str(port), "--dir", str(folder)]
    command += ["--save", "", "--repl-diskless-sync-delay", "0", "--requirepass", BARE_PASSWORD]

    def look() -> None:
        if node.ask("PING") != ["PONG"]:
            raise servers.NoAnswerError

    with servers.running(model.spawn, [*command, *options], folder / "log", look):
        yield node


def secret_of(bare: Node) -> dict[str, str]:
    """Return the secret by which an application follows a bare Redis."""
    return {"url": f"redis://:{bare.password}@{bare.host}:{bare.port}/0"}


class Application:
    """One of several applications in a model."""

    def __init__(self, model: Model, name: str):
        self.model = model
        self.name = name
        self.tls = False

    def deploy(
        self, units: int, config: Mapping[str, Any] | None = None, charm: Path = ROOT
    ) -> Application:
        """Deploy it, and wait for nothing."""
        self.model.deploy(charm, app=self.name, units=units, config=config)
        return self

    # Looking.

    def _status(self) -> dict[str, Any]:
        return self.model.status()["applications"][self.name]

    def units(self) -> list[str]:
        return sorted(self._status()["units"])

    def leader(self) -> str:
        """Return the leader, once there is one."""
        found: list[str] = []

        def missing() -> list[str]:
            found[:] = [name for name, unit in self._status()["units"].items() if unit["leader"]]
            return [] if found else [f"{self.name} has no leader"]

        until(missing)
        return found[0]

    @cached_property
    def access(self) -> wire.Access:
        name = self.model.config(self.name).get("primary-name") or self.name
        return replace(topology.ask_access(self.model, self.name), name=name)

    @property
    def service(self) -> Node:
        """Its primary Service."""
        domain = self.access.hosts[0].split(".", 2)[2]
        return self._redis_at(f"{self.name}.{domain}")

    def redis(self, unit: str) -> Node:
        return self._redis_at(self._status()["units"][unit]["host"])

    def _redis_at(self, host: str) -> Node:
        return Node(self.model, host, str(self.access.redis_password), tls=self.tls)

    def sentinel(self, unit: str) -> Node:
        password = str(self.access.sentinel_password)
        return replace(self.redis(unit), password=password, port=wire.SENTINEL_PORT)

    def primary(self) -> str:
        """Return the unit that its Sentinels name, once all that answer agree."""
        named: set[str] = set()

        def unclear() -> list[str]:
            answers = (self.sentinel(u).ask("SENTINEL MASTERS", limit_s=2) for u in self.units())
            named.clear()
            named.update(lines[lines.index("ip") + 1] for lines in answers if "ip" in lines)
            return [] if len(named) == 1 else [f"the Sentinels of {self.name} name {named}"]

        until(unclear)
        return next(unit for unit in self.units() if self.redis(unit).host in named)

    def replicas(self) -> list[str]:
        primary = self.primary()
        return [unit for unit in self.units() if unit != primary]

    def shows(self, current: str, words: str = "") -> list[str]:
        """Return the status of the application, unless it is this one."""
        status = self._status()["status"]
        if status["current"] == current and words in status["message"]:
            return []
        return [f"{self.name} is {status['current']}: {status['message']}; not {current}: {words}"]

    def not_at_rest(self) -> list[str]:
        """Return the units that are missing, busy or not active."""
        status = self._status()
        found = [
            f"{name} is {unit['agent']['current']} and {unit['workload']}"
            for name, unit in status["units"].items()
            if (unit["agent"]["current"], unit["workload"]["current"]) != ("idle", "active")
        ]
        if status["rolling"] or len(status["units"]) != status["scale"]:
            found.append(f"pods of {self.name} come or go")
        return found

    # Acting.

    def run(self, action: str, params: Mapping[str, Any] | None = None) -> dict[str, Any]:
        """Run an action on the leader, and return its results.

        Raises:
            ClusterError: it failed.
        """
        result = self.model.run(self.leader(), action, params, timeout_s=LIMIT_S)
        if result.status != "completed":
            raise ClusterError(f"{action} of {self.name} failed: {result.message}")
        return {key: value for key, value in result.results.items() if key != "return-code"}

    def name_source(self, content: Mapping[str, str]) -> str:
        """Set ``replicate-from`` to a new secret, and return that."""
        secret = self.model.add_secret(content)
        self.model.grant_secret(secret, self.name)
        self.model.config(self.name, {"replicate-from": secret})
        return secret

    def until_active(self) -> None:
        until(lambda: self.not_at_rest() + self.shows("active"), waiting.HOLD_S)

    def until_following(self) -> None:
        """Wait until it says that it follows, and each unit has its link."""

        def missing() -> list[str]:
            return self.not_at_rest() + self.shows("active", "follows ") or [
                f"{unit} has no link"
                for unit in self.units()
                if self.redis(unit).info().get("master_link_status") != "up"
            ]

        until(missing, waiting.HOLD_S)

    def until_serving(self) -> None:
        """Wait until it is an ordinary application, with one primary that accepts writes."""
        self.until_active()
        with topology.Probe(self.model, self.name, self.access) as probe:
            until(probe.problems)
        until(lambda: [said for said in self.service.ask("SET probe 1") or ["–"] if said != "OK"])


@dataclass(frozen=True)
class Turn:
    """A time in which one side alone acknowledged writes, on the monotonic clock."""

    side: str
    first_s: float
    last_s: float


class SideWriters:
    """A client for each side. All try to write all the time, so two sides that accept show."""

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
        """End the clients of some sides, or of all; their records stay."""
        for side in sides or self._processes:
            self._processes[side].stop()

    def acknowledged(self, side: str) -> list[int]:
        return [write.number for write in checker.acknowledged(self._logs[side].read())]

    def until_served(self, side: str) -> None:
        """Wait until a side acknowledges another write."""
        before, log = len(self.acknowledged(side)), self._logs[side]
        until(lambda: [] if self.acknowledged(side)[before:] else [f"{side}: {log.read()[-1:]}"])

    def turns(self) -> list[Turn]:
        """Return in order who has acknowledged writes."""
        ends = sorted(
            (write.end_s, side)
            for side, log in self._logs.items()
            for write in checker.acknowledged(log.read())
        )
        runs = (list(run) for _, run in itertools.groupby(ends, key=lambda each: each[1]))
        return [Turn(run[0][1], run[0][0], run[-1][0]) for run in runs]

    def order(self) -> list[str]:
        return [turn.side for turn in self.turns()]

    def lost(self, node: Node, *sides: str) -> list[str]:
        """Return what some sides, or all, have acknowledged and a Redis lacks."""
        written = {side: self.acknowledged(side) for side in sides or self._logs}
        # A replica gets a write a moment after it is acknowledged.
        time.sleep(waiting.LOOK_EVERY_S)
        found = []
        for side, numbers in written.items():
            stored = set(node.ask(f"LRANGE {side} 0 -1"))
            if lacking := [number for number in numbers if str(number) not in stored]:
                found.append(f"{node.host} lacks {len(lacking)} writes of {side}: {lacking[:5]}")
        return found
