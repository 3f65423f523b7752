# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Deploys, inspects and waits for a Redis application in a lab model."""

import dataclasses
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import cached_property
from pathlib import Path
from signal import SIGKILL
from tempfile import TemporaryDirectory
from typing import Any

from lab import LabError, LabTimeout, Model
from lab.packing import read_meta
from lab.waiting import WaitTimeout, wait_until_clear
from trials import server_image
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
# The limits only detect a hang. Each is about four times what three units need on a slow machine.
SETTLE_LIMIT_S = 120.0
"""Timeout for the hooks and the recovery that follow one change or fault."""
FORMING_LIMIT_S = 150.0
"""Timeout for new units to become active."""
IDLE_LIMIT_S = 90.0
"""Timeout for the last hooks of a healthy cluster."""
ROLL_LIMIT_S = 240.0
"""Timeout for all pods to be replaced and ready after a refresh."""
TICK_S = 5.0
KILLED = -SIGKILL


class ClusterError(RuntimeError):
    """The application did not reach the expected state, or an operation on it failed."""


TRIAL_ERRORS = (LabError, RuntimeError, OSError, WaitTimeout)
"""Errors that fail a trial without crashing the run. Clients raise ``RuntimeError``."""
type Reporter = Callable[[list[str]], None]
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


def limit_for(units: int, limit_s: float) -> float:
    """Return a time limit for ``units`` units, given the one for up to three."""
    return limit_s * max(1.0, units / 3)


class Cluster:
    """A Redis application in a lab model.

    Args:
        name: the name of a model of its own, or a model that has other applications too.
        charm: the revision that is deployed first.
        settings: lab settings of the model.
        config: charm config.
        tls: enable TLS, with certificates from file resources.
        image: the workload image; empty for the one that ``$IMAGE`` selects.
        app: the application name.
    """

    def __init__(
        self,
        name: str | Model,
        charm: Path = ROOT,
        settings: Mapping[str, Any] | None = None,
        config: Mapping[str, Any] | None = None,
        tls: bool = False,
        image: str = "",
        app: str = APP,
    ):
        self.model = Model(name) if isinstance(name, str) else name
        self.app = app
        self.charm = charm
        self.config = dict(config or {})
        self.settings = dict(settings or {})
        self._images = read_meta(charm).image_resources(image) if image else {}
        self._authority = CertificateAuthority("Trials CA") if tls else None
        self._probe: topology.Probe | None = None
        self._access: wire.Access | None = None
        self._probe_lock = threading.Lock()

    @cached_property
    def down_after_s(self) -> float:
        """The ``down-after`` option in seconds; 0 if the charm has none."""
        default_ms = read_meta(self.charm).config.get("down-after", {}).get("default")
        return int(self.config.get("down-after", default_ms) or 0) / 1000

    @property
    def access(self) -> wire.Access:
        """Connection settings for clients; the first use runs the actions that return them."""
        self._access = self._access or self._fetch_access()
        return self._access

    def _fetch_access(self) -> wire.Access:
        access, first = topology.fetch_access(self.model, self.app), f"{self.app}-0."
        hosts = (access.hosts[0].replace(first, f"{self.app}-{n}.", 1) for n in range(MAX_UNITS))
        name = self.model.config(self.app).get("primary-name") or self.app
        return dataclasses.replace(access, name=name, hosts=tuple(hosts))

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
        self.close()
        self.model.destroy()
        with TemporaryDirectory() as folder:
            images = self._images or server_image.resources(self.charm)
            config, given = self.config, {**images, **(resources or {})}
            if self._authority is not None:
                config = {**config, "enable-tls": True}
                given |= self._authority.issue("redis").write(Path(folder))
            self.deploy(units, config, given)
        self.until_formed(units, self.tls_settings, report)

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
        self.model.deploy(self.charm, self.app, units, config, resources, self.settings, base)

    def until_formed(
        self,
        units: int,
        tls_settings: Callable[[], Mapping[str, Any]] = dict,
        report: Reporter | None = None,
    ) -> None:
        """Wait until a new deployment is active and healthy, or raise ``ClusterError``.

        Args:
            tls_settings: returns the TLS fields of ``wire.Access``, once the units are active.
        """

        def wait(problems: Callable[[int], list[str]], hold_s: float) -> None:
            limit_s = limit_for(units, FORMING_LIMIT_S)
            outcome = _wait(lambda: problems(units), limit_s, hold_s, report)
            if outcome.since_s is None:
                raise ClusterError(f"the cluster did not form: {'; '.join(outcome.missing)}")

        wait(self.not_active, 0.0)
        self._access = dataclasses.replace(self._fetch_access(), **tls_settings())
        wait(self.problems, HOLD_S)

    def destroy(self) -> None:
        """Destroy the model, if it exists."""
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

    # Inspection

    def status(self) -> dict[str, Any]:
        """Return the application's part of ``Model.status``."""
        return self.model.status()["applications"][self.app]

    def units(self) -> dict[str, dict[str, Any]]:
        """Return each unit's status by name, sorted by unit number."""
        units = self.status()["units"]
        return {name: units[name] for name in sorted(units, key=topology.unit_number)}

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

    def replicas(self) -> list[str]:
        """Return all units but the primary."""
        primary = self.primary()
        return [unit for unit in self.units() if unit != primary]

    def problems(self, units: int) -> list[str]:
        """Return the current problems with the unit count, replication and Sentinel."""
        views, planned, found = self._query()
        if planned != units:
            found.append(f"{planned} units are planned, not {units}")
        return found + topology.problems(views, planned)

    def stored(self, *keys: str) -> dict[str, list[int]]:
        """Read writers' lists from the primary. Writes logged after this call may be missing."""
        with self._probing() as probe:
            return probe.stored(keys)

    def _query(self) -> tuple[dict[str, topology.NodeView], int, list[str]]:
        with self._probing() as probe:
            return probe.query()

    @contextmanager
    def _probing(self) -> Iterator[topology.Probe]:
        # The probe's subprocess handles one request at a time.
        with self._probe_lock:
            self._probe = self._probe or topology.Probe(self.model, self.app, self.access)
            yield self._probe

    def not_active(self, units: int) -> list[str]:
        """Describe each non-active unit or application status, and a wrong unit count."""
        app = self.status()
        shown = {name: unit["workload"] for name, unit in app["units"].items()}
        shown[self.app] = app["status"]
        found = [
            f"{name} is {status['current']}: {status['message']}".removesuffix(": ")
            for name, status in shown.items()
            if status["current"] != "active"
        ]
        if len(app["units"]) != units:
            found.append(f"there are {len(app['units'])} units, not {units}")
        return found

    def not_idle(self) -> list[str]:
        """Describe the units that are busy or not active."""
        return [
            f"{name} stays {unit['workload']['current']}, {unit['agent']['current']}: "
            f"{unit['workload']['message'] or unit['agent']['message']}"
            for name, unit in self.units().items()
            if unit["workload"]["current"] != "active" or unit["agent"]["current"] != "idle"
        ]

    def status_mismatch(self, name: str, current: str, text: str = "") -> list[str]:
        """Describe a unit's or the application's status unless it is ``current`` with ``text``."""
        app = self.status()
        status = app["status"] if name == self.app else app["units"][name]["workload"]
        if status["current"] == current and text in status["message"]:
            return []
        return [f"{name} is {status['current']}: {status['message']}; not {current}: {text}"]

    def rolling(self) -> list[str]:
        """Return a problem message while a rollout is in progress."""
        return ["pods are rolling"] * self.status()["rolling"]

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
            # From Redis 8.12, the certificate would have to name 127.0.0.1.
            program += f" $({wire.CLI} --help 2>&1 | grep -om1 -e --no-verify-hostname)"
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

    def until(
        self,
        problems: Callable[[], list[str]],
        limit_s: float = SETTLE_LIMIT_S,
        hold_s: float = 0.0,
        tick: bool = False,
    ) -> None:
        """Wait until ``problems`` has returned nothing for ``hold_s``, or raise ``WaitTimeout``.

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

    def wait_for_status(
        self,
        name: str,
        current: str,
        text: str = "",
        limit_s: float = SETTLE_LIMIT_S,
        hold_s: float = 0.0,
        tick: bool = False,
    ) -> None:
        """Wait until a unit, or the application, has a status whose message contains ``text``."""
        self.until(lambda: self.status_mismatch(name, current, text), limit_s, hold_s, tick)

    def until_healthy(self, limit_s: float = SETTLE_LIMIT_S) -> None:
        """Wait until all planned units stay active and their topology stays healthy."""
        units = self.status()["scale"]
        self.until(lambda: self.not_active(units) or self.problems(units), limit_s, HOLD_S)

    def until_right(
        self,
        units: int,
        more: Callable[[], list[str]] = list,
        limit_s: float | None = None,
        report: Reporter | None = None,
    ) -> Outcome:
        """Wait until the topology stays healthy and ``more`` reports no further problems."""
        # Units may have been added, or all pods replaced.
        limit_s = limit_for(units, ROLL_LIMIT_S) if limit_s is None else limit_s
        return _wait(lambda: self.problems(units) + more(), limit_s, HOLD_S, report)

    def until_idle(self) -> list[str]:
        """Wait until all units are active and idle; on a timeout, describe those that are not."""
        deadline_s = time.monotonic() + IDLE_LIMIT_S

        def problems() -> list[str]:
            # Check repeatedly: a hook can request a Pebble notice that runs another hook seconds
            # later.
            with suppress(LabTimeout):
                self.model.wait_idle(max(0.1, deadline_s - time.monotonic()), hold_s=0.5)
            return self.not_idle()

        outcome = _wait(problems, IDLE_LIMIT_S, 0.0, None)
        return outcome.missing if outcome.since_s is None else []

    def restore(self, units: int) -> None:
        """Scale to ``units`` and wait until healthy and idle, or raise ``ClusterError``."""
        scale = self.status()["scale"]
        if scale < units:
            self.model.add_unit(self.app, units - scale)
        elif scale > units:
            self.model.remove_unit(self.app, scale - units)
        outcome = self.until_right(units)
        found = outcome.missing if outcome.since_s is None else self.until_idle()
        if found:
            raise ClusterError(f"{units} units did not become healthy: {'; '.join(found)}")

    def run(
        self, action: str, params: Mapping[str, Any] | None = None, unit: str = ""
    ) -> dict[str, Any]:
        """Run an action, by default on the leader; return results or raise ``ClusterError``."""
        if not unit:
            self.until(
                lambda: [] if any(u["leader"] for u in self.units().values()) else ["no leader"]
            )
        result = self.model.run(unit or self.leader(), action, params)
        if result.status != "completed":
            raise ClusterError(f"{action} of {self.app} failed: {result.message}")
        return {key: value for key, value in result.results.items() if key != "return-code"}

    def set_secret(self, option: str, content: Mapping[str, str], name: str = "") -> str:
        """Set an option to a new user secret that the application may read; return its ID."""
        secret = self.model.add_secret(content, name)
        self.model.grant_secret(secret, self.app)
        self.model.config(self.app, {option: secret})
        return secret

    def move_primary(self, unit: str) -> None:
        """Switch over to a unit if needed and wait until healthy, or raise ``ClusterError``."""
        if self.primary() == unit:
            return
        self.run("switchover", {"unit": unit})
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
