# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Deploys and inspects ``shop-charm``, a test client of the ``redis`` relation."""

import json
import os
import shutil
import time
from pathlib import Path
from typing import Any

from lab import LabError
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from trials.clients import checker
from trials.clients.writer import Write

HERE = Path(__file__).parents[1]
CURRENT = ROOT / "lib/charms/redis_k8s/v0/redis.py"
BEFORE = HERE / "library-before.py"
"""The old charm library, which supports neither passwords nor TLS."""
HOME = "/srv/shop"
PASSWORDLESS_OPTION = "applications-without-password"
ROUNDS = int(os.environ.get("CLIENT_ROUNDS", "1"))
"""Repetitions. `make bench-clients` sets ten, which also enables the strict time limits."""
FIRST_WRITE_S = 5.0
"""Time limit from `juju integrate` to the first acknowledged write."""
NOTIFIED_S = 2.0
"""Time limit from a primary change until the client charm has the new address."""
EXTRA_GAP_S = 1.0
"""How much longer a related client's writes may pause than those of a client that uses
Sentinel."""
BUSY_FACTOR = 40.0
"""Factor by which time limits are relaxed for a busy machine."""


def time_limit(strict_s: float) -> float:
    """Return the strict limit in a benchmark run, and a relaxed one otherwise."""
    return strict_s if ROUNDS > 1 else BUSY_FACTOR * strict_s


def charm(folder: Path, library: Path = CURRENT) -> Path:
    """Assemble the shop charm with the given redis library in ``folder``; return its path."""
    charm_dir = folder / f"shop-{library.stem}"
    if not charm_dir.exists():
        shutil.copytree(HERE / "shop-charm", charm_dir)
        target = charm_dir / "lib/charms/redis_k8s/v0/redis.py"
        target.parent.mkdir(parents=True)
        shutil.copyfile(library, target)
    return charm_dir


class Shop:
    """A deployed client application whose workload writes to Redis continuously."""

    provider_endpoint, requirer_endpoint = "redis", "redis"

    def __init__(
        self, cluster: Cluster, name: str, charm_dir: Path, units: int = 1, **config: str
    ):
        self.cluster, self.name = cluster, name
        self._model = cluster.model
        self._records: list[Write] = []
        self._offset = 0
        self._model.deploy(charm_dir, app=name, units=units, config=config)
        cluster.until(self._not_up)

    @property
    def unit(self) -> str:
        """The unit that tests inspect."""
        return f"{self.name}/0"

    def _not_up(self) -> list[str]:
        unit = self._model.status()["applications"][self.name]["units"][self.unit]
        at = unit["agent"]["current"], unit["workload"]["current"]
        return [] if at == ("idle", "waiting") else [f"{self.unit} is {at}"]

    def integrate(self) -> float:
        """Add the relation to Redis, and return the monotonic time of the request."""
        now_s = time.monotonic()
        self._model.integrate(
            f"{APP}:{self.provider_endpoint}", f"{self.name}:{self.requirer_endpoint}"
        )
        return now_s

    def remove_relation(self) -> None:
        self._model.remove_relation(
            f"{APP}:{self.provider_endpoint}", f"{self.name}:{self.requirer_endpoint}"
        )

    def still_related(self) -> list[str]:
        """Return a problem while the application still has a relation."""
        found = [each["endpoints"] for each in self._model.status()["relations"]]
        return [f"{ends} are related" for ends in found if any(self.name in end for end in ends)]

    def still_exists(self) -> list[str]:
        """Return a problem while the application or its relation still exists."""
        apps = self._model.status()["applications"]
        return self.still_related() + [
            f"{name} still exists" for name in apps if name == self.name
        ]

    def remove(self) -> None:
        self._model.remove_application(self.name)

    def _read(self, name: str, offset: int = 0) -> str:
        command = ["tail", "-c", f"+{offset + 1}", f"{HOME}/{name}"]
        try:
            return self._model.exec(self.unit, "app", command).stdout
        except LabError:
            return ""

    def connection(self) -> dict[str, Any]:
        """Return the workload's settings: ``url``, ``ca``, ``sentinels`` and ``name``."""
        return json.loads(self._read("redis.json") or "{}")

    def updates(self) -> list[dict[str, Any]]:
        """Return the time (``time_s``) and address (``host``) of each reconfiguration."""
        return [json.loads(line) for line in self._read("updates").splitlines()]

    def writes(self) -> list[Write]:
        """Return the outcome of each write so far."""
        text = self._read("writes", self._offset)
        whole = text[: text.rfind("\n") + 1]
        self._offset += len(whole)
        self._records += [Write(**json.loads(line)) for line in whole.splitlines()]
        return list(self._records)

    def not_served(self, since_s: float = 0.0) -> list[str]:
        """Return a problem until several writes started after ``since_s`` have succeeded."""
        writes = self.writes()
        acknowledged = [w for w in checker.acknowledged(writes) if w.start_s > since_s]
        last = writes[-1] if writes else self.connection()
        return [] if len(acknowledged) > 5 else [f"{self.unit} is not served: {last}"]

    def first_write_s(self, since_s: float) -> float:
        """Return the seconds from ``since_s`` to the first successful write started after it."""
        acknowledged = [
            w.end_s for w in checker.acknowledged(self.writes()) if w.start_s > since_s
        ]
        return acknowledged[0] - since_s

    def gap_s(self, since_s: float) -> float:
        """Return the longest write pause after ``since_s``."""
        return checker.longest_gap_s(self.writes(), since_s, time.monotonic())

    def errors(self, since_s: float = 0.0) -> set[str]:
        """Return the distinct write errors after ``since_s``."""
        return {w.error for w in self.writes() if w.error and w.start_s > since_s}

    def lost(self) -> list[int]:
        """Return the acknowledged writes that Redis has lost."""
        written = self.writes()
        return checker.lost(written, self.cluster.stored(self.unit)[self.unit])
