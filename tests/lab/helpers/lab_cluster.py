# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A deployment of the charm in its own lab model, under continuous client writes."""

import contextlib
import dataclasses
import json
import sys
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar, Self

from lab import LabError, sandbox
from lab.waiting import wait_until
from trials import cluster
from trials.clients import checker, topology, wire
from trials.clients.checker import WriteLog
from trials.clients.writer import Write
from trials.cluster import APP, FORMING_LIMIT_S, PORTS, ROLL_LIMIT_S, ROOT, limit_for
from trials.writers import Writers

__all__ = ["APP", "LIMIT_S", "PORTS", "ROLL_LIMIT_S", "ROOT", "STABLE_S", "Cluster", "cli"]

LIMIT_S, STABLE_S = cluster.SETTLE_LIMIT_S, cluster.HOLD_S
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
    """Adds background writers and assertions. As a context manager, it destroys its model.

    Args:
        name: the model name.
        folder: the directory for the writers' logs.
        period_s: the interval between the writes of each client; None starts no writers.
        hook_errors_only: let the charm log errors, as ops does for a secret that is not granted.
        expected_block: the text of a blocked status that health checks ignore.
        settings: the lab settings of the model.

    Attributes:
        servers: closed when the cluster is destroyed; for an object store, for example.
    """

    running: ClassVar[list[Cluster]] = []
    """Running clusters, whose diagnostics are attached to a test failure."""
    default_config: ClassVar[Mapping[str, Any]] = {}
    """Config defaults for new clusters, set by ``conftest.py``."""

    def __init__(
        self,
        name: str,
        folder: Path,
        config: Mapping[str, Any] | None = None,
        *,
        charm: Path = ROOT,
        period_s: float | None = PERIOD_S,
        hook_errors_only: bool = False,
        expected_block: str = "",
        **settings: Any,
    ):
        super().__init__(name, charm, settings, {**self.default_config, **(config or {})})
        self.folder = folder
        self.servers = contextlib.ExitStack()
        self._period_s = period_s
        self._hook_errors_only = hook_errors_only
        self._expected_block = expected_block
        self._writers: Writers | None = None
        Cluster.running.append(self)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.destroy()

    def until_formed(
        self,
        units: int,
        tls_settings: Callable[[], Mapping[str, Any]] = dict,
        report: cluster.Reporter | None = None,
    ) -> None:
        """Wait until a new deployment is healthy, and start the writers."""
        super().until_formed(units, tls_settings, report)
        self.start_writers()

    def start_writers(self, prefix: str = "") -> None:
        """Replace the writers, if any. Their records are dropped, as a restore requires."""
        if self._writers is not None:
            assert self._writers.stop() == []
        if self._period_s is not None:
            self._writers = Writers(self.model, self.access, self.folder, prefix, self._period_s)
            self.until(self.not_served)

    def destroy(self) -> None:
        """Stop the writers, destroy the model, and assert that it leaked no resources."""
        Cluster.running.remove(self)
        if sys.exc_info()[0]:
            # The test has failed. Print now: the model will be gone when pytest reports it.
            print(self.diagnostics())
        writer_errors = [] if self._writers is None else self._writers.stop()
        try:
            self.servers.close()
        finally:
            super().destroy()
        assert writer_errors == []
        assert sandbox.leftovers(self.model.dir) == []

    @property
    def writers(self) -> Writers:
        assert self._writers is not None, "the cluster has no writers"
        return self._writers

    @property
    def logs(self) -> Mapping[str, WriteLog]:
        """The log of each background writer, keyed by how that writer connects."""
        return self.writers.logs

    def primary(self) -> str:
        """Wait until exactly one unit is the primary, and return it."""
        return str(wait_until(super().primary, "exactly one primary", LIMIT_S, interval_s=0.2))

    def complete_views(self) -> dict[str, topology.NodeView]:
        """Return views without a missing reply; the probe waits only briefly for each."""

        def query() -> dict[str, topology.NodeView]:
            views = self.views()
            return views if all(each.redis and each.sentinel for each in views.values()) else {}

        return wait_until(query, "all servers reply", LIMIT_S, interval_s=0.2)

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

    def use_tls(self, ca: str, either: bool = False) -> None:
        """Make new client connections use TLS with ``ca``, or plaintext if it is empty.

        With ``either``, clients detect the transport of each node.
        """
        self.learn(ca=ca, either=either)

    def settle(
        self,
        units: int | None = None,
        tick: bool = False,
        limit_s: float = FORMING_LIMIT_S,
        hold_s: float = STABLE_S,
    ) -> None:
        """Wait until the cluster is healthy, then assert that no write was lost.

        ``units`` defaults to the application's scale. A rollout must finish first, because the
        cluster can look healthy between two pod replacements.
        """
        count = self.status()["scale"] if units is None else units
        self.until(self.rolling, limit_for(count, ROLL_LIMIT_S))
        self.until(lambda: self.health_problems(count), limit_for(count, limit_s), hold_s, tick)
        self.assert_no_loss_or_error()

    def not_active(self, units: int) -> list[str]:
        """Return the non-active statuses, except the expected one."""
        expected = self._expected_block
        return [each for each in super().not_active(units) if not (expected and expected in each)]

    def health_problems(self, units: int) -> list[str]:
        """Return the problems with statuses, or else with the topology and the writers."""
        return self.not_active(units) or self.problems(units) + self.not_served()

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
        stored = self.stored(*self.writers.keys.values())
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
        """Return the logged errors that fail a test."""
        lines = self.model.logged_errors()
        return [
            each for each in lines if not self._hook_errors_only or "juju.worker.uniter" in each
        ]

    def switch_to(self, unit: str) -> None:
        """Make a unit the primary."""
        self.run("switchover", {"unit": unit})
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

        self.until(problems, LIMIT_S if len(units) == 1 else ROLL_LIMIT_S)

    def run_ids(self, *kinds: str) -> list[str]:
        """Return the run_id of each unit's ``redis`` or ``sentinel``, to detect restarts."""
        return [self._run_id(unit, kind) for unit in self.units() for kind in kinds]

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

    @contextlib.contextmanager
    def redis_down(self, unit: str) -> Iterator[None]:
        """Kill a unit's Redis, and keep it down during the block. Its Sentinel still votes."""
        self.model.freeze(unit, "redis")  # So the agent does not restart Redis.
        try:
            assert self.model.kill_process(unit, "redis", wire.SERVER)
            yield
        finally:
            self.model.thaw(unit, "redis")

    def fail_over(self, outage_s: float = 0.0) -> None:
        """Kill the primary's pod, for at least ``outage_s`` and until another unit takes over."""
        former = self.primary()
        self.model.kill_pod(former, hold_s=3600)
        time.sleep(outage_s)
        self.until(lambda: ["no failover"] if self.primary() == former else [])
        self.model.return_pod(former)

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
            # The application may not be deployed yet, or already be removed.
            units = self.units() if self.app in self.model.status()["applications"] else {}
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
