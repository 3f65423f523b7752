# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A deployment of the charm in its own lab model, under continuous client writes."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import sys
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar

from lab import LabError, sandbox
from lab.waiting import WaitTimeout, wait_until_clear
from trials import cluster
from trials.clients import checker, topology, wire
from trials.clients.checker import WriteLog
from trials.clients.writer import Mode, Write
from trials.cluster import APP, PORTS, ROLL_LIMIT_S, ROOT
from trials.writers import Writers

__all__ = ["APP", "LIMIT_S", "PORTS", "ROOT", "Cluster", "cli"]

LIMIT_S = 400.0
"""Default timeout, sized for a busy machine; an idle one needs less than a quarter of it."""
STABLE_S = 1.5
"""How long a cluster must stay healthy to count as settled."""
TICK_S = 5.0
STALLED_S = 1.0
"""A writer counts as stalled after this long without an acknowledged write."""
PERIOD_S = 0.02
LIGHT_PERIOD_S = 0.1
"""A write interval that saves CPU time, for tests that are not about write loss in a failover."""
LOG_TAIL = 120
RELAXED = {"down-after": 10_000}
"""Config under which a stall of the test machine causes no failover.

A higher value would slow tests down: Sentinel keeps its connection to a killed pod for half of
down-after.
"""


def cli(kind: str, *args: str) -> list[str]:
    """Return the command that runs redis-cli against a pod's ``redis`` or ``sentinel``."""
    return ["sh", "-c", f'exec {wire.CLI} "$@"', "sh", "-p", str(PORTS[kind]), *args]


class Cluster(cluster.Cluster):
    """A deployed application with background writers, and assertions on its health.

    Args:
        name: the model name.
        folder: the directory for the writers' logs.
        config: the application config.
        settings: the lab settings of the model.
    """

    running: ClassVar[list[Cluster]] = []
    """Running clusters, whose diagnostics are attached to a test failure."""
    period_s: float = PERIOD_S
    """Interval between the writes of each client."""
    default_config: ClassVar[Mapping[str, Any]] = {}
    """Config defaults for new clusters, set by ``conftest.py``."""

    def __init__(
        self, name: str, folder: Path, config: Mapping[str, Any] | None = None, **settings: Any
    ):
        super().__init__(name, settings=settings, config={**self.default_config, **(config or {})})
        self.forming_limit_s = LIMIT_S
        self._folder = folder
        self._writers: Writers | None = None

    def form(self, units: int, resources: Mapping[str, str] | None = None) -> None:
        """Deploy, wait until the cluster is healthy, and start the writers."""
        Cluster.running.append(self)
        super().form(units, resources)
        self._writers = Writers(self.model, self.access, self._folder, period_s=self.period_s)
        self.until(self.not_served)

    def destroy(self) -> None:
        """Stop the writers, destroy the model, and assert that it leaked no resources."""
        Cluster.running.remove(self)
        if sys.exc_info()[0]:
            # The test has failed. Print now: the model will be gone when pytest reports it.
            print(self.diagnostics())
        writer_errors = [] if self._writers is None else self._writers.stop()
        super().destroy()
        assert writer_errors == []
        assert sandbox.leftovers(self.model.dir) == []

    @property
    def writers(self) -> Writers:
        assert self._writers is not None, "the cluster has not been formed"
        return self._writers

    @property
    def logs(self) -> Mapping[Mode, WriteLog]:
        """The log of each background writer, keyed by how that writer connects."""
        return self.writers.logs

    def primary(self) -> str:
        """Wait until exactly one unit is the primary, and return it."""
        found: list[str] = []

        def problems() -> list[str]:
            views = self.views()
            roles = {unit: v.redis.role for unit, v in views.items() if v.redis}
            found[:] = [unit for unit, role in roles.items() if role == "primary"]
            return [] if len(found) == 1 else [f"expected exactly one primary: {roles}"]

        self.until(problems)
        return found[0]

    def replicas(self) -> list[str]:
        primary = self.primary()
        return sorted(unit for unit in self.units() if unit != primary)

    def leader(self) -> str:
        return next(name for name, unit in self.units().items() if unit["leader"])

    def pod_ids(self, *numbers: int) -> list[str | None]:
        pods = self.model.objects("pods")
        return [pods.get(f"{APP}-{n}", {}).get("metadata", {}).get("uid") for n in numbers]

    def peer_databags(self) -> dict[str, dict[str, str]]:
        """Return the databags of the peer relation, by application and unit."""
        bags = self.model.databags(APP)
        (found,) = [each for name, each in bags.items() if name.startswith("redis-peers")]
        return found

    def recorded_primary(self) -> str | None:
        """Return the unit that the peer relation names as primary."""
        host = self.peer_databags()[APP].get("leader-host")
        return f"{APP}/{host.split('.')[0].rsplit('-', 1)[1]}" if host else None

    def secret_values(self) -> set[str]:
        """Return the passwords in all revisions of the application's secrets.

        During a rotation, the keys ``next`` and ``previous`` hold more passwords as JSON maps.
        """
        found: set[str] = set()
        for secret in self.model.secrets(APP).values():
            for content in secret["revisions"].values():
                found |= {
                    text
                    for key, text in content.items()
                    if key.endswith("-password") or key == "seal"
                }
                for key in ("next", "previous"):
                    found |= set(json.loads(content.get(key, "{}")).values())
        return found

    def until(
        self,
        problems: Callable[[], list[str]],
        limit_s: float = LIMIT_S,
        hold_s: float = 0.0,
        tick: bool = False,
    ) -> None:
        """Wait until ``problems`` has returned an empty list for ``hold_s`` seconds.

        With ``tick``, run update-status on all units every few seconds while waiting.
        """
        ticked_s = 0.0

        def poll() -> list[str]:
            nonlocal ticked_s
            if tick and time.monotonic() - ticked_s > TICK_S:
                ticked_s = time.monotonic()
                for unit in self.units():
                    self.model.update_status(unit)
            return problems()

        wait_until_clear(poll, limit_s, hold_s=hold_s)

    def refresh_credentials(self) -> None:
        """Fetch the current admin credentials. The writers keep their open connections."""
        access = topology.fetch_access(self.model, APP)
        self.learn(
            redis_user=access.redis_user,
            redis_password=access.redis_password,
            sentinel_password=access.sentinel_password,
        )

    def learn(self, **changes: Any) -> None:
        """Update the connection parameters of the test and of its writers."""
        super().learn(**changes)
        self.writers.reconfigure(**dataclasses.asdict(self.access))

    def settle(
        self, units: int | None = None, tick: bool = False, limit_s: float = LIMIT_S
    ) -> None:
        """Wait until the cluster is healthy, then assert that no write was lost.

        ``units`` defaults to the application's scale. A rollout must finish first, because the
        cluster can look healthy between two pod replacements.
        """
        self.until(self.rolling, limit_s=ROLL_LIMIT_S)
        if units is None:
            units = self.model.status()["applications"][APP]["scale"]
        self.until(
            lambda: self.health_problems(units), hold_s=STABLE_S, tick=tick, limit_s=limit_s
        )
        self.assert_no_loss_or_error()

    def health_problems(self, units: int) -> list[str]:
        """Return all problems with statuses, roles, replication, Sentinels and writers."""
        return self.not_active(units) + self.problems(units) + self.not_served()

    def wait_for_status(
        self,
        unit: str,
        current: str,
        text: str,
        limit_s: float = LIMIT_S,
        hold_s: float = 0.0,
        tick: bool = False,
    ) -> None:
        """Wait until a unit, or ``APP``, has a status whose message contains ``text``."""
        self.until(lambda: self.status_mismatch(unit, current, text), limit_s, hold_s, tick)

    def status_mismatch(self, unit: str, current: str, text: str) -> list[str]:
        """Return a problem unless a unit, or ``APP``, has the expected status and message."""
        app = self.model.status()["applications"][APP]
        status = app["status"] if unit == APP else app["units"][unit]["workload"]
        if status["current"] == current and text in status["message"]:
            return []
        return [f"{unit} is {status['current']}: {status['message']}; not {current}: {text}"]

    def status_never_seen(self, unit: str, current: str, text: str) -> list[str]:
        """Return a problem unless the status is in the history of a unit, even a removed one."""
        history = self.model.status_log(unit)
        if any(each["current"] == current and text in each["message"] for each in history):
            return []
        return [f"{unit} was never {current}: {text}; but {history[-5:]}"]

    def not_served(self) -> list[str]:
        """Return a problem for each writer without a recently acknowledged write."""
        return self.writers.silent(STALLED_S)

    def assert_no_loss_or_error(self) -> None:
        """Assert that no acknowledged write was lost and that no hook has failed."""
        # Read the write logs before the data, or a write in between would appear lost.
        written = self.writers.written()
        stored = self.writers.stored(self.access)
        assert self.writers.ended() == []
        for mode, writes in written.items():
            assert checker.acknowledged(writes), f"nothing was ever acknowledged ({mode})"
            lost = set(checker.lost(writes, stored[self.writers.keys[mode]]))
            lost -= self._unreplicated(writes, lost)
            if lost:
                around = [w for w in writes if {w.number - 1, w.number, w.number + 1} & lost]
                shown = [(w.number, f"{w.end_s:.2f}", w.host, w.error) for w in around]
                raise AssertionError(
                    f"{len(lost)} of {len(writes)} writes lost ({mode}): "
                    f"{shown[:4]} … {shown[-4:]}"
                )
        errors = self.errors()
        assert errors == [], errors

    def _unreplicated(self, writes: Sequence[Write], lost: Collection[int]) -> set[int]:
        """Return the lost writes that asynchronous replication explains.

        Only the last write that a pod acknowledged before the test killed it qualifies.
        """
        silent = [line for line in self.model.log() if "its network silent" in line]
        excused = set(checker.unreplicated(writes, lost))
        return {
            write.number
            for write in writes
            if write.number in excused
            and any(f"unit-{write.host.partition('.')[0]}:" in line for line in silent)
        }

    def errors(self) -> list[str]:
        """Return the ERROR lines of the Juju log."""
        # Match the level column, because a warning may quote an "ERROR" from Juju.
        return [line for line in self.model.log() if line.split()[2:3] == ["ERROR"]]

    def switch_to(self, unit: str) -> None:
        """Make a unit the primary."""
        result = self.model.run(self.leader(), "switchover", {"unit": unit})
        assert result.status == "completed", result
        assert self.primary() == unit

    @contextlib.contextmanager
    def restarting(self, kind: str, *units: str) -> Iterator[None]:
        """After the block, wait until ``redis`` or ``sentinel`` has restarted on each unit."""
        before = {unit: self._run_id(unit, kind) for unit in units}
        yield

        def problems() -> list[str]:
            try:
                same = [unit for unit in units if self._run_id(unit, kind) == before[unit]]
            except (cluster.ClusterError, LabError) as e:
                return [str(e)]
            return [f"{kind} of {unit} was not restarted" for unit in same]

        self.until(problems)

    def _run_id(self, unit: str, kind: str) -> str:
        lines = self.ask(unit, kind, "INFO server")
        found = [line for line in lines if line.startswith("run_id:")]
        if not found:
            raise cluster.ClusterError(f"{kind} of {unit} reports no run_id: {lines}")
        return found[0]

    def kill_server(self, unit: str, kind: str) -> None:
        """Kill a unit's ``redis`` or ``sentinel`` process, and wait until it has restarted."""
        with self.restarting(kind, unit):
            assert self.model.kill_process(unit, kind, wire.SERVER)

    def tick(self, unit: str) -> None:
        """Run update-status on a unit, and wait for the hook to finish."""
        since = len(self.model.hooks())
        self.model.update_status(unit)

        def problems() -> list[str]:
            names = {hook.name for hook in self.model.hooks(since) if hook.unit == unit}
            return [] if "update-status" in names else [f"{unit} ran {names}, no update-status"]

        self.until(problems)

    def diagnostics(self) -> str:
        """Return unit statuses, the state of running hooks, and the tail of each log."""
        parts = [f"--- model {self.model.name} at {time.strftime('%X')}"]
        try:
            units = self.units()
            parts += [f"{unit} {json.dumps(status)}" for unit, status in units.items()]
            # A hung hook logs nothing, but wchan shows where its threads are blocked.
            threads = "cd /proc; for t in [0-9]*/task/*; do echo $t $(cat $t/comm $t/wchan); done"
            busy = [unit for unit in units if units[unit]["agent"]["current"] == "executing"]
            parts += [self._output(unit, "charm", "sh", "-c", threads) for unit in busy]
            parts += self.model.log()[-LOG_TAIL:]
            logs = "/charm/bin/pebble", "logs", "-n", "60"
            parts += [self._output(unit, name, *logs) for unit in units for name in PORTS]
        except LabError as e:
            parts.append(str(e))
        return "\n".join(parts)

    def _output(self, unit: str, container: str, *command: str) -> str:
        try:
            return f"--- {unit} {container}\n{self.model.exec(unit, container, command).stdout}"
        except LabError as e:
            return f"--- {unit} {container}\n{e}"


def wait_with_log(
    deployed: cluster.Cluster,
    problems: Callable[[], list[str]],
    limit_s: float = cluster.SETTLE_LIMIT_S,
    hold_s: float = 0.0,
) -> None:
    """Wait until there are no problems; on a timeout, print the tail of the Juju log."""
    try:
        wait_until_clear(problems, limit_s, hold_s=hold_s)
    except WaitTimeout:
        print(*deployed.model.log()[-LOG_TAIL:], sep="\n")
        raise


def wait_until_active(deployed: cluster.Cluster, limit_s: float = cluster.SETTLE_LIMIT_S) -> None:
    """Wait until a cluster without background writers is healthy and all units are active."""
    units = deployed.model.status()["applications"][APP]["scale"]
    wait_with_log(
        deployed, lambda: deployed.problems(units) + deployed.not_active(units), limit_s, STABLE_S
    )
