# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Deploys, inspects and waits for a Redis application in a lab model."""

from __future__ import annotations

import dataclasses
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from signal import SIGKILL
from tempfile import TemporaryDirectory
from typing import Any

from lab import LabError, LabTimeout, Model
from lab.packing import read_meta
from lab.waiting import WaitTimeout, wait_until_clear
from trials.ca import CertificateAuthority
from trials.clients import topology, wire

ROOT = Path(__file__).parents[1]
APP = "redis-k8s"
PORTS = {"redis": wire.REDIS_PORT, "sentinel": wire.SENTINEL_PORT}
CONTAINERS = tuple(PORTS)
MAX_UNITS = 8
"""The number of unit hosts that clients are given, including units added later."""
POLL_S = 0.2
HOLD_S = 1.5
"""How long a cluster must stay healthy to count as recovered."""
# The timeouts are generous, for busy machines; no measurement depends on them.
FORMING_LIMIT_S = 300.0
SETTLE_LIMIT_S = 300.0
IDLE_LIMIT_S = 180.0
ROLL_LIMIT_S = 300.0
"""Timeout for all pods to be replaced and ready after a refresh."""
KILLED = -SIGKILL


class ClusterError(RuntimeError):
    """The application did not reach the expected state, or an operation on it failed."""


TRIAL_ERRORS = (LabError, RuntimeError, OSError, WaitTimeout)
"""Errors that fail a trial without crashing the run. Clients raise ``RuntimeError``."""
Reporter = Callable[[list[str]], None]
"""Receives the remaining problems after each poll, to display progress."""


@dataclasses.dataclass(frozen=True)
class Outcome:
    """The result of waiting for a healthy cluster.

    Attributes:
        since_s: monotonic time at which it became healthy; ``None`` on a timeout.
        missing: the last problems seen.
    """

    since_s: float | None
    missing: list[str]


class Cluster:
    """A Redis application in its own lab model.

    Args:
        name: the model name.
        settings: lab settings of the model.
        config: charm config.
        tls: enable TLS, with certificates from file resources.
        image: the workload image; empty for the charm's default.

    Attributes:
        forming_limit_s: timeout for active units, and again for a healthy topology.
        down_after_s: the ``down-after`` option in seconds; 0 if the charm has none.
    """

    def __init__(
        self,
        name: str,
        charm: Path = ROOT,
        settings: Mapping[str, Any] | None = None,
        config: Mapping[str, Any] | None = None,
        tls: bool = False,
        image: str = "",
    ):
        self.model = Model(name)
        self.forming_limit_s = FORMING_LIMIT_S
        self.charm = charm
        self._settings = dict(settings or {})
        self._config = dict(config or {})
        meta = read_meta(charm)
        self._images = meta.image_resources(image)
        down_after_ms = self._config.get(
            "down-after", meta.config.get("down-after", {}).get("default")
        )
        self.down_after_s = int(down_after_ms or 0) / 1000
        self._authority = CertificateAuthority("Trials CA") if tls else None
        self._probe: topology.Probe | None = None
        self._access: wire.Access | None = None
        self._probe_lock = threading.Lock()

    @property
    def access(self) -> wire.Access:
        """Connection settings for clients."""
        assert self._access is not None, "nothing is deployed"
        return self._access

    # Lifecycle

    def form(
        self,
        units: int,
        resources: Mapping[str, str] | None = None,
        report: Reporter | None = None,
    ) -> None:
        """Recreate the model, deploy the charm, and wait until the cluster is healthy.

        Args:
            resources: additional resources for ``Model.deploy``.

        Raises:
            ClusterError: the cluster did not become healthy in time.
        """
        self._clear()
        with TemporaryDirectory() as folder:
            config, given = self._config, {**self._images, **(resources or {})}
            if self._authority is not None:
                config = {**config, "enable-tls": True}
                given |= self._authority.issue("redis").write(Path(folder))
            self.deploy(units, config, given)
        self._wait_until_formed(lambda: self.not_active(units), 0.0, report)
        access = topology.fetch_access(self.model, APP)
        first = f"{APP}-0."
        hosts = tuple(access.hosts[0].replace(first, f"{APP}-{n}.", 1) for n in range(MAX_UNITS))
        name = self._config.get("primary-name") or APP
        self._access = dataclasses.replace(access, name=name, hosts=hosts, **self.tls_settings())
        self._probe = topology.Probe(self.model, APP, self._access)
        self._wait_until_formed(lambda: self.problems(units), HOLD_S, report)

    def tls_settings(self) -> dict[str, Any]:
        """Return the TLS fields of ``wire.Access`` for a new deployment."""
        return {"ca": self._authority.pem} if self._authority else {}

    def deploy(
        self,
        units: int,
        config: Mapping[str, Any],
        resources: Mapping[str, str],
        base: str | None = None,
    ) -> None:
        """Deploy the charm without waiting; see ``Model.deploy``."""
        self.model.deploy(
            self.charm,
            app=APP,
            units=units,
            config=config,
            resources=resources,
            settings=self._settings,
            base=base,
        )

    def _wait_until_formed(
        self, problems: Callable[[], list[str]], hold_s: float, report: Reporter | None
    ) -> None:
        outcome = _wait(problems, self.forming_limit_s, hold_s, report)
        if outcome.since_s is None:
            raise ClusterError(f"the cluster did not form: {'; '.join(outcome.missing)}")

    def destroy(self) -> None:
        """Destroy the model, if it exists."""
        self._clear()

    def _clear(self) -> None:
        self.close()
        self.model.destroy()

    def close(self) -> None:
        """Stop the topology probe, and leave the model running."""
        if self._probe is not None:
            self._probe.close()
            self._probe = None

    def learn(self, **changes: Any) -> None:
        """Update fields of the connection settings (``wire.Access``)."""
        with self._probe_lock:
            self._access = dataclasses.replace(self.access, **changes)
            self.close()
            self._probe = topology.Probe(self.model, APP, self._access)

    # Inspection

    def units(self) -> dict[str, dict[str, Any]]:
        """Return each unit's status by name, sorted by unit number."""
        units = self.model.status()["applications"][APP]["units"]
        return {name: units[name] for name in sorted(units, key=_number)}

    def alive(self) -> list[str]:
        """Return the units that are not being removed, sorted by unit number."""
        return [name for name, unit in self.units().items() if unit["life"] == "alive"]

    def leader(self) -> str:
        """Return the leader, or the first unit while there is none."""
        units = self.units()
        return next((name for name, unit in units.items() if unit["leader"]), next(iter(units)))

    def host(self, unit: str) -> str:
        return self.units()[unit]["host"]

    def views(self) -> dict[str, topology.NodeView]:
        """Return the Redis and Sentinel state of each unit that is not being removed."""
        return self._query()[0]

    def primary(self) -> str | None:
        """Return the primary's unit, or None unless there is exactly one."""
        found = [n for n, v in self.views().items() if v.redis and v.redis.role == "primary"]
        return found[0] if len(found) == 1 else None

    def problems(self, units: int) -> list[str]:
        """Return the current problems with the unit count, replication and Sentinel."""
        views, planned, found = self._query()
        if planned != units:
            found.append(f"{planned} units are planned, not {units}")
        return found + topology.problems(views, planned)

    def _query(self) -> tuple[dict[str, topology.NodeView], int, list[str]]:
        # The probe's subprocess handles one query at a time.
        with self._probe_lock:
            assert self._probe is not None, "nothing is deployed"
            return self._probe.query()

    def not_active(self, units: int) -> list[str]:
        """Describe each non-active unit or application status, and a wrong unit count."""
        app = self.model.status()["applications"][APP]
        shown = {name: unit["workload"] for name, unit in app["units"].items()}
        shown[APP] = app["status"]
        found = [
            f"{name} is {status['current']}: {status['message']}".removesuffix(": ")
            for name, status in shown.items()
            if status["current"] != "active"
        ]
        if len(app["units"]) != units:
            found.append(f"there are {len(app['units'])} units, not {units}")
        return found

    def rolling(self) -> list[str]:
        """Return a problem message while a rollout is in progress."""
        return ["pods are rolling"] * self.model.status()["applications"][APP]["rolling"]

    def broken(self) -> set[str]:
        """Describe the units in error state.

        Hooks that were killed with their pod or partitioned from the controller are ignored: they
        also show as failed and are retried, but the charm is not at fault.
        """
        failed = {
            name: unit["agent"]["message"]
            for name, unit in self.units().items()
            if unit["agent"]["current"] == "error"
        }
        if failed:
            last = {record.unit: record for record in self.model.hooks()}
            excused = {n for n, record in last.items() if record.rc == KILLED or record.cut_off}
            failed = {name: message for name, message in failed.items() if name not in excused}
        return {f"{name} was in error: {message}" for name, message in failed.items()}

    def password(self, kind: str) -> str:
        """Return the admin password of ``redis`` or ``sentinel``."""
        access = self.access
        return str({"redis": access.redis_password, "sentinel": access.sentinel_password}[kind])

    def ask(
        self, unit: str, kind: str, *commands: str, user: str = "", password: str = ""
    ) -> list[str]:
        """Run commands with redis-cli in a unit's container, and return the output lines.

        Args:
            kind: ``redis`` or ``sentinel``.
            user: defaults to the admin user.
            password: defaults to the admin password.

        Raises:
            ClusterError: the connection or the authentication failed.
        """
        program = f"exec {wire.CLI} -p {PORTS[kind]}"
        if self.access.ca:
            program += " --tls --cacert $(ls -t /etc/redis-k8s/tls/ca-*.pem | head -n 1)"
            program += " $(find /etc/redis-k8s/tls -name client.pem -printf '--cert %p --key %p')"
        # Authenticate through stdin, to keep the password out of argv.
        user = user or (self.access.redis_user if kind == "redis" else "default")
        text = "\n".join([f"AUTH {user} {password or self.password(kind)}", *commands]) + "\n"
        done = self.model.exec(unit, kind, ["sh", "-c", program], stdin=text)
        lines = done.stdout.splitlines()
        if lines[:1] != ["OK"]:
            raise ClusterError(f"{unit}, {kind}: {done.stdout} {done.stderr}")
        return lines[1:]

    def max_lag_s(self) -> float:
        """Return ``min-replicas-max-lag`` of the first unit's Redis."""
        return float(self.ask(self.alive()[0], "redis", "CONFIG GET min-replicas-max-lag")[-1])

    # Waiting and operations

    def until_right(
        self,
        units: int,
        more: Callable[[], list[str]] = list,
        limit_s: float = SETTLE_LIMIT_S,
        report: Reporter | None = None,
    ) -> Outcome:
        """Wait until the topology stays healthy and ``more`` reports no further problems."""
        return _wait(lambda: self.problems(units) + more(), limit_s, HOLD_S, report)

    def until_idle(self) -> list[str]:
        """Wait until all units are active and idle; on a timeout, describe those that are not."""
        deadline_s = time.monotonic() + IDLE_LIMIT_S

        def problems() -> list[str]:
            # Check repeatedly: a hook can request a Pebble notice that runs another hook seconds
            # later.
            with suppress(LabTimeout):
                self.model.wait_idle(max(0.1, deadline_s - time.monotonic()), hold_s=0.5)
            return [
                f"{name} stays {unit['workload']['current']}, {unit['agent']['current']}: "
                f"{unit['workload']['message'] or unit['agent']['message']}"
                for name, unit in self.units().items()
                if unit["workload"]["current"] != "active" or unit["agent"]["current"] != "idle"
            ]

        outcome = _wait(problems, IDLE_LIMIT_S, 0.0, None)
        return outcome.missing if outcome.since_s is None else []

    def restore(self, units: int) -> None:
        """Scale to ``units`` and wait until healthy and idle, or raise ``ClusterError``."""
        scale = self.model.status()["applications"][APP]["scale"]
        if scale < units:
            self.model.add_unit(APP, units - scale)
        elif scale > units:
            self.model.remove_unit(APP, scale - units)
        outcome = self.until_right(units)
        found = outcome.missing if outcome.since_s is None else self.until_idle()
        if found:
            raise ClusterError(f"{units} units did not become healthy: {'; '.join(found)}")

    def move_primary(self, unit: str) -> None:
        """Switch over to a unit if needed and wait until healthy, or raise ``ClusterError``."""
        if self.primary() == unit:
            return
        result = self.model.run(self.leader(), "switchover", {"unit": unit})
        if result.status != "completed":
            raise ClusterError(f"switchover to {unit} failed: {result.message}")
        self.restore(len(self.alive()))
        if self.primary() != unit:
            raise ClusterError(f"{self.primary()} is primary, not {unit}")


def _wait(
    problems: Callable[[], list[str]], limit_s: float, hold_s: float, report: Reporter | None
) -> Outcome:
    """Call ``wait_until_clear`` with progress reports; return a timeout instead of raising it."""
    last: list[str] = []

    def poll() -> list[str]:
        found = problems()
        last[:] = found or last
        if report:
            report(found)
        return found

    try:
        return Outcome(wait_until_clear(poll, limit_s, hold_s=hold_s), last)
    except WaitTimeout as e:
        return Outcome(None, e.problems)


def _number(unit: str) -> int:
    return int(unit.rpartition("/")[2])
