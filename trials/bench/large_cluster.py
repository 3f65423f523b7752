# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Three trusted units with millions of small keys, and the routine operations on them."""

import json
import re
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from lab import sandbox
from lab.waiting import wait_until
from trials.clients import small_keys
from trials.cluster import SETTLE_LIMIT_S, Cluster, ClusterError
from trials.redis_server import RedisServer

UNITS = 3
SPARE_MIB, MIB_PER_MILLION = 256, 256
"""The memory limit: 4 GiB for 15 million keys, which then take 70% of ``maxmemory``."""
VOLUME_RATIO = 2.4
"""The manual's advice: a volume of four times the default ``maxmemory``."""
LIMIT_S_PER_MILLION = 15.0
"""About twice what a full sync and an AOF rewrite take on a slow machine."""
_MARKER = "written-after-the-backup"


class LargeCluster(Cluster):
    """A cluster whose memory, volumes and timeouts suit ``keys`` keys.

    Attributes:
        limit_s: the timeout for one unit to receive and persist the data.
        backup_began_s: the monotonic time of the latest ``back_up``.
    """

    def __init__(self, name: str, keys: int):
        memory_mb = SPARE_MIB + MIB_PER_MILLION * keys // 1_000_000
        settings = {
            "profile": "field",
            "memory_mb": memory_mb,
            "storage_mb": round(VOLUME_RATIO * memory_mb),
            "disks": True,
            # A drained pod needs a node that is not drained next.
            "nodes": UNITS + 1,
        }
        super().__init__(name, settings=settings)
        self.keys = keys
        self.limit_s = SETTLE_LIMIT_S + LIMIT_S_PER_MILLION * keys / 1_000_000
        self.backup_began_s = 0.0
        self._backup = ""

    def deploy(
        self,
        units: int,
        config: Mapping[str, Any],
        resources: Mapping[str, str],
        base: str | None = None,
    ) -> None:
        # The lab keeps volumes in RAM, where they would count against the containers' memory
        # limits. Put their images on the host's disk instead.
        self.model.start(self.settings)
        (images := self.model.dir / "disks").mkdir()
        mount = ["mount", "--bind", "-o", "X-mount.mkdir", str(images), str(sandbox.RUN / "disks")]
        if self.model.spawn(mount).wait():
            raise ClusterError(f"the volumes cannot be put into {images}")
        self.model.deploy(self.charm, self.app, units, config, resources, base=base, trust=True)

    def the_primary(self) -> str:
        return str(wait_until(self.primary, "exactly one primary", interval_s=1.0))

    def wrong_data(self, other_keys: int) -> list[str]:
        """Check the number of keys and a sample of the values on each unit."""
        sample, found = small_keys.sample(self.keys), []
        for unit in self.alive():
            count, *values = self.ask(unit, "redis", "DBSIZE", f"MGET {' '.join(sample)}")
            if count != str(self.keys + other_keys):
                found.append(f"{unit} has {count} keys, not {self.keys + other_keys}")
            if wrong := len(set(sample.values()) - set(values)):
                found.append(f"{unit} lacks {wrong} of {len(sample)} sampled values")
        return found

    def bare_load(self) -> tuple[float, int]:
        """Return the seconds in which a bare Redis loads the base of an AOF, and its size."""
        init = json.loads((self.model.dir / "controller.json").read_text())["pid"]
        volumes = Path(f"/proc/{init}/root{sandbox.RUN}/volumes")
        base = min(volumes.glob("*/appendonlydir/*.base.rdb"))
        with RedisServer() as bare:
            bare.kill()
            (bare.folder / "dump.rdb").symlink_to(base)
            bare.start(self.limit_s)
            loaded = re.search(r"loaded from disk: ([\d.]+)", (bare.folder / "log").read_text())
            if not loaded or bare.client.dbsize() != self.keys:
                raise ClusterError(f"a bare Redis did not load {self.keys} keys from {base.name}")
        return float(loaded[1]), base.stat().st_size

    # Operations. Each returns, before the recovery, the units whose Redis it replaces.

    def replace_replica(self) -> list[str]:
        primary = self.the_primary()
        unit = max(set(self.alive()) - {primary})
        self.model.kill_pod(unit, graceful=True)
        return [unit]

    def switch_over(self) -> list[str]:
        before = self.the_primary()
        self.run("switchover")
        if self.the_primary() == before:
            raise ClusterError(f"{before} is still the primary")
        return []

    def refresh(self) -> list[str]:
        self.model.refresh(self.app, self.charm)
        return self.alive()

    def drain_in_turn(self) -> list[str]:
        """Drain the nodes of a replica, the primary and the other replica, without a pause."""
        primary, pods = self.the_primary(), self.model.objects("pods")
        first, last = (unit for unit in self.alive() if unit != primary)
        for unit in (first, primary, last):
            node = pods[unit.replace("/", "-")]["spec"]["nodeName"]
            try:
                self.model.drain(node, timeout_s=self.limit_s)
            finally:
                self.model.uncordon(node)
        return [first, primary, last]

    def back_up(self) -> list[str]:
        self.backup_began_s, self._backup = time.monotonic(), ""
        name = self.run("create-backup")["backup-id"]
        self._await_log(f"Backup {name} finished", f"Backup {name} failed", self.limit_s)
        self._backup = name
        return []

    def restore_backup(self) -> list[str]:
        """Change what ``wrong_data`` checks, and restore the backup without saving that."""
        if not (name := self._backup):
            raise ClusterError("there is no backup to restore")
        changes = " ".join(f"{key} changed" for key in (*small_keys.sample(self.keys), _MARKER))
        if (reply := self.ask(self.the_primary(), "redis", f"MSET {changes}")) != ["OK"]:
            raise ClusterError(f"the data cannot be changed: {reply}")
        self.run("restore", {"backup-id": name, "skip-backup": True})
        self._await_log(f"{name} was restored", f"{name} was not restored", 2 * self.limit_s)
        return []

    def _await_log(self, success: str, failure: str, limit_s: float) -> None:
        """Wait for the outcome of a job in the Juju log. An action would add hooks."""
        position = 0

        def has_succeeded() -> bool:
            nonlocal position
            lines, position = self.model.follow_log(position, 0.0)
            if failed := [line for line in lines if failure in line]:
                raise ClusterError(failed[0])
            return any(success in line for line in lines)

        wait_until(has_succeeded, f"the log says '{success}'", limit_s, interval_s=0.5)
