# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Test access to a deployed application, through Juju and the pods' IP addresses."""

import socket
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

import redis

from lab.waiting import wait_until_clear
from tests.integration.helpers.engines import Engine
from trials.clients import topology, wire

APP = "redis-k8s"
SETTLE_S = 120.0
IDLE_S = 15 * 60.0
POLL_S = 1.0
HOLD_S = 5.0
"""How long units must stay active and idle. Juju starts on a requested change within this time, so
a wait does not end before the change begins."""


class Deployment:
    """The application under test.

    Args:
        kubectl: the kubectl command with its fixed arguments.

    Attributes:
        integrated: the endpoints that have been related so far.
    """

    def __init__(self, engine: Engine, kubectl: Sequence[str]):
        self.engine = engine
        self.integrated: set[str] = set()
        self._kubectl = tuple(kubectl)
        self._access: wire.Access | None = None

    def addresses(self) -> dict[str, str]:
        """Return the addresses of the pods, by unit."""
        return {name: unit.address for name, unit in self.engine.units(APP).items()}

    def leader(self) -> str:
        return next(name for name, unit in self.engine.units(APP).items() if unit.leader)

    def run(self, unit: str, action: str, /, **params: Any) -> Mapping[str, Any]:
        """Return the results of an action that must succeed."""
        return self.engine.run(unit, action, params)

    def delete_pod(self, unit: str) -> None:
        """Delete a unit's pod and wait for it to terminate."""
        args = ["-n", self.engine.namespace, "delete", "pod", unit.replace("/", "-")]
        subprocess.run([*self._kubectl, *args], check=True, timeout=SETTLE_S)

    def own_address(self) -> str:
        """Return the address at which the pods reach this machine."""
        pod = min(self.addresses().values())
        with socket.create_connection((pod, wire.REDIS_PORT), SETTLE_S) as connection:
            return connection.getsockname()[0]

    # Relations

    def relate(self, endpoint: str, app: str) -> None:
        """Relate an endpoint to the same-named endpoint of ``app``, without waiting."""
        self.engine.integrate(f"{APP}:{endpoint}", f"{app}:{endpoint}")
        self.integrated.add(endpoint)

    def integrate(self, endpoint: str, app: str) -> None:
        """Relate as ``relate`` does, and wait until both applications are idle."""
        self.relate(endpoint, app)
        self.wait_for(app)

    @contextmanager
    def related(self, endpoint: str, app: str) -> Iterator[None]:
        """Keep a relation during the block; after a failure it is left for debugging."""
        self.integrate(endpoint, app)
        yield
        self.engine.remove_relation(f"{APP}:{endpoint}", f"{app}:{endpoint}")
        self.wait_for(app)

    # Redis

    def access(self) -> wire.Access:
        """Return the credentials, cached after the first call."""
        if self._access is None:
            unit = min(self.addresses())
            admin = self.run(unit, "get-initial-admin-password")["redis-password"]
            sentinel = self.run(unit, "get-sentinel-password")["sentinel-password"]
            self._access = wire.Access(APP, (), admin, sentinel)
        return self._access

    def forget_passwords(self) -> None:
        """Clear the cached credentials."""
        self._access = None

    def trust(self, ca: str) -> None:
        """Trust a CA certificate (PEM) for the nodes that use TLS."""
        self._access = replace(self.access(), ca=ca, either=True)

    def switch_tls(self, wanted: bool) -> None:
        """Turn TLS on or off, and wait until all ports have switched."""
        self.engine.config(APP, {"enable-tls": wanted})
        self.until(lambda: self.ports_not_using(tls=wanted), limit_s=300)
        self.wait_until_healthy(len(self.addresses()))

    def ports_not_using(self, *, tls: bool) -> list[str]:
        """Return the ports whose TLS mode differs from ``tls``."""
        found = []
        for unit, address in self.addresses().items():
            for port in (wire.REDIS_PORT, wire.SENTINEL_PORT):
                try:
                    if wire.speaks_tls(address, port) != tls:
                        found.append(f"{unit}:{port} speaks {'plain text' if tls else 'TLS'}")
                except OSError as e:
                    found.append(f"{unit}:{port}: {e}")
        return found

    def client(self, unit: str) -> redis.Redis:
        access = self.access()
        address = self.addresses()[unit]
        return wire.connect(address, wire.REDIS_PORT, access.redis_password, access)

    def write(self, key: str, value: str) -> None:
        """Set a key and wait for a replica to acknowledge it, so that it survives a failover."""
        client: Any = self.client(self.primary())
        client.set(key, value)
        assert client.wait(1, 5000) >= 1

    def read_everywhere(self, key: str) -> set[Any]:
        """Return the values of a key on all units."""
        return {self.client(unit).get(key) for unit in self.addresses()}

    def query(self) -> dict[str, topology.NodeView]:
        """Return each unit's view of the topology, with host names shortened to pod names.

        Sentinels report FQDNs, whose domain depends on the Kubernetes cluster.
        """
        addresses = self.addresses()
        hosts = {unit: unit.replace("/", "-") for unit in addresses}
        seen = topology.Reader(self.access()).query(hosts, addresses)
        return {unit: _with_short_names(view) for unit, view in seen.items()}

    def primaries(self) -> list[str]:
        """Return the units whose Redis is a primary: none in the middle of a failover."""
        views = self.query()
        return [unit for unit, v in views.items() if v.redis and v.redis.role == "primary"]

    def primary(self) -> str:
        """Return the one unit whose Redis is the primary."""
        found = self.primaries()
        assert len(found) == 1, f"There should be one primary, not {found}"
        return found[0]

    # Waiting

    def until(
        self, problems: Callable[[], object], limit_s: float = SETTLE_S, hold_s: float = 0.0
    ) -> None:
        """Wait until ``problems`` has returned a false value for ``hold_s``."""

        def poll() -> list[str]:
            # The engine sleeps between polls, to keep its controller connection alive.
            self.engine.sleep(POLL_S)
            found = problems()
            return [str(found)] if found else []

        wait_until_clear(poll, limit_s, hold_s=hold_s, interval_s=0.0)

    def roll_out(self, act: Callable[[], object]) -> None:
        """Trigger a rollout, and wait until all pods are replaced and the cluster is healthy."""
        before = self.addresses()
        act()
        self.until(lambda: sorted(before.items() & self.addresses().items()), IDLE_S)
        self.wait_until_healthy(len(before))

    def wait_for_another_primary(self, former: str) -> None:
        """Wait until exactly one unit other than ``former`` is the primary."""

        def problems() -> str:
            found = self.primaries()
            has_moved = len(found) == 1 and found != [former]
            return "" if has_moved else f"The primary is {found}, it was {former}"

        self.until(problems)

    def wait_for_units(self, units: int) -> None:
        """Wait for the given number of active, idle units."""
        self.until(lambda: self._not_idle(APP, units), IDLE_S, HOLD_S)

    def wait_for(self, app: str) -> None:
        """Wait until the single unit of ``app`` and all Redis units are active and idle."""
        units = len(self.addresses())
        self.until(lambda: self._not_idle(app, 1) + self._not_idle(APP, units), IDLE_S, HOLD_S)

    def _not_idle(self, app: str, units: int) -> list[str]:
        found = self.engine.units(app)
        busy = [f"{n}: {u}" for n, u in found.items() if not _is_active_idle(u.workload, u.agent)]
        return busy + ([] if len(found) == units else [f"{app} has {len(found)} units"])

    def wait_until_healthy(self, units: int) -> None:
        """Wait for active, idle units and a healthy Redis and Sentinel topology."""
        self.wait_for_units(units)
        self.until(lambda: "\n".join(topology.problems(self.query(), units)))


def _is_active_idle(workload: str, agent: str) -> bool:
    return (workload, agent) == ("active", "idle")


def _short(host: str) -> str:
    return host.split(".")[0]


def _with_short_names(view: topology.NodeView) -> topology.NodeView:
    redis_view, sentinel = view.redis, view.sentinel
    if redis_view and redis_view.primary_host:
        redis_view = replace(redis_view, primary_host=_short(redis_view.primary_host))
    if sentinel:
        sentinel = replace(sentinel, primary_host=_short(sentinel.primary_host))
    return replace(view, redis=redis_view, sentinel=sentinel)
