# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fault injection primitives, with a timed log of the injected events."""

import dataclasses
import itertools
import math
import threading
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from lab.waiting import wait_until
from trials.clients import checker, wire
from trials.clients.checker import WriteLog
from trials.clients.writer import WriterProcess
from trials.cluster import POLL_S, Cluster
from trials.logs import LogMarks

CLIENT_LIMIT_S = 120.0
CONF = "/etc/redis-k8s/redis.conf"
LIVE_CONF = "/etc/redis-k8s/live/redis.conf"
WARM_UP_WRITES = 20
"""A client is warmed up once it has more acknowledged writes than this."""


class TrialError(RuntimeError):
    """A trial could not be started or completed."""


@dataclass(frozen=True)
class Partition:
    """A network partition of the primary, and the client that was isolated with it."""

    host: str
    process: WriterProcess
    cut_s: float
    healed_s: float
    units: int


class Injector:
    """Injects faults into a cluster during one trial, and logs them.

    Args:
        expects_writes: a partition begins only once the writer in the primary's pod is served.

    Attributes:
        ranked: the units at the start of the trial, the primary first.
        logs: the positions in the logs at the start of the trial.
        has_isolated_primary: a partition or a freeze may have hit the primary.
        primary_exit_s: the monotonic time at which a primary had to exit without a handover.
    """

    def __init__(self, cluster: Cluster, number: int, folder: Path, expects_writes: bool = True):
        self.cluster = cluster
        self.model = cluster.model
        self.number = number
        self.start_s = time.monotonic()
        self.end_s = self.start_s
        self.events: list[str] = []
        self.failures: list[str] = []
        self.skipped: list[str] = []
        self.partitions: list[Partition] = []
        primary = cluster.primary()
        self.ranked = sorted(cluster.alive(), key=lambda unit: unit != primary)
        self.logs = LogMarks.now(cluster.model)
        self.has_isolated_primary = False
        self.primary_exit_s = math.inf
        self._folder = folder
        self._expects_writes = expects_writes
        self._lock = threading.Lock()
        self._numbers = itertools.count()

    def log(self, text: str) -> None:
        """Log an event, and record its time as the end of the fault so far."""
        with self._lock:
            self.end_s = time.monotonic()
            self.events.append(f"{self.end_s - self.start_s:6.2f} s  {text}")

    def skip(self, fault: str, cause: object) -> None:
        """Log a fault that could not be injected."""
        self.skipped.append(f"{fault} was not possible: {cause}")
        self.log(self.skipped[-1])

    def primary(self) -> str:
        """Return the primary's unit; raise ``TrialError`` unless there is exactly one."""
        primary = self.cluster.primary()
        if primary is None:
            raise TrialError("There is no single primary")
        return primary

    def partition(self, unit: str, seconds: float, direction: str | None = None) -> None:
        """Cut a unit off from the network for ``seconds``.

        If it is the primary, a writer in its pod measures how long it keeps accepting writes.
        """
        status = self.cluster.units()[unit]
        members = self._count_members()
        client = self._start_local_writer(unit, status) if self.cluster.primary() == unit else None
        self.log(f"partition {unit} " + (f"one way, {direction}" if direction else "both ways"))
        self.model.cut(unit, direction=direction)
        cut_s = time.monotonic()
        time.sleep(seconds)
        healed_s = time.monotonic()
        self.model.heal(unit)
        self.log(f"heal {unit}")
        if client is not None:
            self.partitions.append(Partition(status["host"], client, cut_s, healed_s, members))

    def cut_links(
        self, unit: str, others: Sequence[str], seconds: float, direction: str | None
    ) -> None:
        """Partition a unit from ``others``, or from all, without a writer in its pod."""
        way = f", {direction}" if direction else ""
        self.log(f"partition {unit} from {', '.join(others) or 'all'}{way}, for {seconds:.1f} s")
        self.model.cut(unit, others, direction)
        time.sleep(seconds)
        self.model.heal(unit)

    def _count_members(self) -> int:
        """Count the units that min-replicas-to-write must reflect: none that joins or departs."""
        return sum(
            name in self.ranked or unit["workload"]["current"] == "active"
            for name, unit in self.cluster.units().items()
            if unit["life"] == "alive"
        )

    def partition_pair(self, unit: str, companion: str, seconds: float) -> None:
        """Partition two units from the rest temporarily; external clients reach both sides."""
        units = self.cluster.units()
        pair = (unit, companion)
        rest = [name for name in units if name not in pair]
        client = self._start_local_writer(unit, units[unit])
        self.log(f"partition {unit} and {companion} from the others")
        cut_s = time.monotonic()
        for each in pair:
            self.model.cut(each, rest)
        time.sleep(seconds)
        healed_s = time.monotonic()
        for each in pair:
            self.model.heal(each)
        self.log(f"heal {unit} and {companion}")
        self.partitions.append(Partition(units[unit]["host"], client, cut_s, healed_s, len(units)))

    def _start_local_writer(self, unit: str, status: Mapping[str, Any]) -> WriterProcess:
        access = dataclasses.replace(self.cluster.access, hosts=(status["host"],))
        key = f"inside-{next(self._numbers)}"
        client = WriterProcess(
            lambda argv, **kwargs: self.model.spawn(argv, beside=unit, **kwargs),
            access,
            key=f"{self._folder.name}-{key}",
            log=self._folder / key,
            mode="stay",
            address=status["address"],
        )
        if self._expects_writes:
            wait_for_writes(WriteLog(client.log), "the writer in the primary's pod")
        return client

    def delete_pods(self, *units: str) -> None:
        """Delete pods gracefully and wait for termination, as they look healthy until then."""

        def addresses() -> set[tuple[str, str]]:
            # Include the unit name, because another pod may reuse the address.
            found = self.cluster.units()
            return {(unit, found[unit]["address"]) for unit in units if unit in found}

        old = addresses()
        for unit in units:
            self.log(f"delete the pod of {unit}")
            self.model.kill_pod(unit, graceful=True)
        wait_until(
            lambda: old.isdisjoint(addresses()),
            "pod termination",
            CLIENT_LIMIT_S,
            interval_s=POLL_S,
        )

    def freeze(self, unit: str, seconds: float) -> None:
        """Stop a unit's Redis with SIGSTOP for a while."""
        self.log(f"freeze Redis of {unit}")
        self.model.freeze(unit, "redis", wire.SERVER)
        time.sleep(seconds)
        self.model.thaw(unit, "redis", wire.SERVER)
        self.log(f"thaw {unit}")

    def freeze_pod(self, unit: str, seconds: float) -> None:
        """Stop all processes of a unit's pod for a while, so that its agent cannot act."""
        self.log(f"freeze all processes of {unit} for {seconds:.1f} s")
        self.model.freeze(unit)
        time.sleep(seconds)
        self.model.thaw(unit)

    def slow_disk(self, unit: str, seconds: float, delay_s: float) -> None:
        """Delay every disk write of a unit's Redis by ``delay_s``, for ``seconds``."""
        self.log(f"each write of {unit} to its disk takes {delay_s:g} s")
        self.model.slow_disk(unit, "redis", wire.SERVER, seconds, delay_s)
        self.log(f"the disk of {unit} is back to normal")

    def kill_on_a_busy_disk(self, unit: str, after_s: float) -> None:
        """Kill a unit's Redis while its fsync hangs."""
        self.log(f"fsync hangs on {unit}; kill Redis in {after_s:.1f} s")
        self.model.kill_on_a_busy_disk(unit, "redis", wire.SERVER, after_s)

    def kill_to_load_slowly(self, unit: str, key_s: float) -> None:
        """Kill a unit's Redis, and make only its next start take ``key_s`` per key."""
        lines = f"key-load-delay {key_s * 1e6:.0f}\nloading-process-events-interval-bytes 1024"
        self.run_shell(unit, f"printf '%s\\n' '{lines}' >>{CONF}")
        self.model.kill_process(unit, "redis", wire.SERVER)
        # The pod agent copies CONF to LIVE_CONF when it starts Redis.
        copied = f"grep -q key-load-delay {LIVE_CONF} && echo yes || true"
        wait_until(
            lambda: "yes" in self.run_shell(unit, copied),
            f"the start of {unit}",
            CLIENT_LIMIT_S,
            interval_s=POLL_S,
        )
        self.run_shell(unit, f"sed -i '/^key-load-delay /d;/^loading-.* 1024$/d' {CONF}")

    def run_shell(self, unit: str, script: str) -> str:
        """Run a script in a unit's Redis container; return stdout, or raise ``TrialError``."""
        result = self.model.exec(unit, "redis", ["sh", "-c", script])
        if result.returncode:
            raise TrialError(f"{unit}: {script}: {result.stderr}")
        return result.stdout

    def wipe_volume(self, unit: str) -> None:
        """Kill a unit's pod and wipe its volume."""
        self.log(f"kill {unit} and empty its volume")
        self.model.kill_pod(unit, hold_s=0.5)
        self.model.empty_disk(unit, "database")


def wait_for_writes(log: WriteLog, description: str) -> None:
    """Wait until a writer has more than ``WARM_UP_WRITES`` acknowledged writes."""
    wait_until(
        lambda: len(checker.acknowledged(log.read())) > WARM_UP_WRITES,
        description,
        CLIENT_LIMIT_S,
        interval_s=POLL_S,
    )
