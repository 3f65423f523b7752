# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Records the state of each Redis, and the memory and disk space that the pods use.

It runs in the model's namespaces, and starts no process in a pod. It connects by address, because
cached DNS answers would hide the first seconds of a new pod.
"""

import os
import re
import threading
import time
from collections import Counter
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Self

import redis

from lab import LabError, Model, sandbox
from trials.clients import raw, wire
from trials.clients.checker import RecordLog
from trials.clients.process import ClientProcess, Record, run_client

STATE_PERIOD_S = 0.1
USAGE_PERIOD_S = 0.5
REPLY_LIMIT_S = 1.0
VOLUMES = sandbox.RUN / "volumes"
_CGROUPS = Path("/sys/fs/cgroup")
_PAGE_BYTES = os.sysconf("SC_PAGE_SIZE")


@dataclass(frozen=True)
class State(Record):
    """One reply of a unit's Redis to ``INFO``.

    Attributes:
        is_replacing: it receives or loads a dataset.
        is_current: it is the primary, or its replication link is up.
        has_aof: its AOF is on, and no rewrite is running, due or failed.
        is_eligible: Sentinel may promote it, or it is the primary.
    """

    at_s: float
    unit: str
    run_id: str
    keys: int
    is_replacing: bool
    is_current: bool
    has_aof: bool
    is_eligible: bool

    @classmethod
    def parse(cls, at_s: float, unit: str, info: Mapping[str, str]) -> Self:
        is_primary = info["role"] == "master"
        rewrite = info["aof_rewrite_in_progress"], info["aof_rewrite_scheduled"]
        is_written = rewrite == ("0", "0") and info["aof_last_bgrewrite_status"] == "ok"
        return cls(
            at_s,
            unit,
            info["run_id"],
            keys=int(info.get("db0", "keys=0").partition(",")[0].removeprefix("keys=")),
            is_replacing="1" in (info["loading"], info.get("master_sync_in_progress")),
            is_current=is_primary or info["master_link_status"] == "up",
            has_aof=info["aof_enabled"] == "1" and is_written,
            is_eligible=is_primary or info["slave_priority"] != "0",
        )

    def is_in_sync(self, keys: int) -> bool:
        """Whether it has at least ``keys`` keys, and takes part in replication."""
        return self.keys >= keys and self.is_current and not self.is_replacing


@dataclass(frozen=True)
class Usage(Record):
    """The bytes that the largest container of each kind, and the fullest volume, use."""

    at_s: float
    redis: int
    sentinel: int
    charm: int
    volume: int


class Sampler(ClientProcess):
    """A subprocess that samples an application without TLS, with a memory limit and sized volumes.

    Args:
        folder: receives the logs.
    """

    def __init__(self, model: Model, app: str, access: wire.Access, folder: Path):
        states, usage = folder / "states", folder / "usage"
        states.write_text("")
        settings = {"model": model.name, "app": app, "states": str(states.resolve())}
        super().__init__(
            model.spawn, "trials.clients.sampler", access, log=usage, settings=settings
        )
        self.states, self.usage = RecordLog(states, State), RecordLog(usage, Usage)


def without_page_cache(stat: str) -> int:
    """Return the anonymous and shared memory in a ``memory.stat`` of cgroup v1 or v2."""
    fields = dict(line.split() for line in stat.splitlines())
    return int(fields.get("anon") or fields["rss"]) + int(fields["shmem"])


def _memory_cgroup(process: Path) -> Path:
    entries = (line.split(":", 2) for line in (process / "cgroup").read_text().splitlines())
    paths = {controllers: path.lstrip("/") for _, controllers, path in entries}
    return _CGROUPS / "memory" / paths["memory"] if "memory" in paths else _CGROUPS / paths[""]


def _usage(app: str) -> Usage:
    own_namespace = os.readlink("/proc/self/ns/pid")
    workloads: dict[Path, str] = {}
    charms: Counter[str] = Counter()
    # Processes and containers may end at any time.
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if (namespace := os.readlink(process / "ns/pid")) == own_namespace:
                continue
            cgroup = _memory_cgroup(process)
            if match := re.match(rf"{app}-\d+-(redis|sentinel)-", cgroup.name):
                workloads[cgroup] = match[1]
            else:
                # A charm container has no cgroup in the lab, so add up its processes.
                _, resident, shared, *_ = map(int, (process / "statm").read_text().split())
                charms[namespace] += (resident - shared) * _PAGE_BYTES
    largest = {"redis": 0, "sentinel": 0, "charm": max(charms.values(), default=0)}
    for cgroup, kind in workloads.items():
        with suppress(OSError):
            used = without_page_cache((cgroup / "memory.stat").read_text())
            largest[kind] = max(largest[kind], used)
    volumes = map(os.statvfs, VOLUMES.iterdir())
    fullest = max((each.f_blocks - each.f_bfree) * each.f_frsize for each in volumes)
    return Usage(time.monotonic(), volume=fullest, **largest)


def _watch(model: Model, app: str, unit: str, password: str | None, log: int) -> None:
    """Append a unit's states to a file for ever. A Redis that does not reply leaves no record."""
    while True:
        with suppress(LabError, redis.RedisError):
            if address := model.status()["applications"][app]["units"][unit]["address"]:
                connection = raw.Connection(raw.Server(address, password), REPLY_LIMIT_S)
                while True:
                    info = connection.info("default")
                    line = State.parse(time.monotonic(), unit, info).to_json()
                    os.write(log, f"{line}\n".encode())
                    time.sleep(STATE_PERIOD_S)
        time.sleep(STATE_PERIOD_S)


def main() -> None:
    settings = wire.read_settings()
    model, app = Model(settings["model"]), settings["app"]
    log = os.open(settings["states"], os.O_WRONLY | os.O_APPEND)
    # One thread for each unit, so that a stalled Redis does not delay the others' records.
    for unit in model.status()["applications"][app]["units"]:
        arguments = model, app, unit, settings["redis_password"], log
        threading.Thread(target=_watch, args=arguments, daemon=True).start()
    run_client(lambda: (_usage(app).to_json(), USAGE_PERIOD_S), settings)


if __name__ == "__main__":
    main()
