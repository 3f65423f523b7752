# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""In-place refresh from the Charmhub charm."""

from __future__ import annotations

import contextlib
import dataclasses
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from lab import LabError
from tests.lab.clients.helpers.relations import passwordless_units
from tests.lab.clients.helpers.shops import BEFORE, PASSWORDLESS_OPTION, Shop, charm
from tests.lab.helpers.charmhub import CHARMHUB_CHARM, PASSWORD_KEYS, peer_databag, run_commands
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, PERIOD_S, ROOT, Cluster
from trials.ca import CertificateAuthority
from trials.clients import checker, wire
from trials.clients.checker import WriteLog
from trials.clients.writer import Write, WriterProcess
from trials.writers import Writers

KEYS = 1000
SAVE_US = 20_000_000
"""RDB save time in microseconds; longer than Pebble's kill delay."""
COUNT_KEYS = f"EXISTS {' '.join(f'key-{number}' for number in range(KEYS))}"


OBSERVABILITY = Path(__file__).parent / "observability"
OBSERVERS = {
    "metrics-endpoint": "watcher",
    "grafana-dashboard": "watcher",
    "logging": "watcher",
}
"""Related applications by endpoint. Juju rejects a refresh that drops an endpoint in use."""
PUBLISHED_KEYS = {
    "metrics-endpoint": "alert_rules",
    "grafana-dashboard": "dashboards",
    "logging": "metadata",
}
"""By endpoint, a databag key that this charm must have published after the refresh."""


class RefreshedCluster(Cluster):
    """A cluster that is deployed with the Charmhub charm, filled with data, then refreshed.

    Args:
        primary: the unit to fail over to before the refresh. The old charm may record the
            failover before the refresh, during it, or never.
        has_clients: relate client applications, which makes the old charm disable the password.
        has_tls: enable TLS from files. The old Sentinels then consider the primary down and
            cannot fail over, so the writer uses a fixed address.
        is_killed: make each old Redis save so slowly on shutdown that Pebble kills it, and
            simulate a clock that is ahead on the last unit's node.
    """

    passwords: Mapping[str, str]
    early_writers: Writers
    direct_writer: WriterProcess
    """A writer that bypasses Sentinel; only set with ``has_tls``."""
    forum: Shop
    """A client application with the old charm library."""
    shop: Shop
    """A client application with the current library, which also supports the old charm."""

    def __init__(
        self,
        name: str,
        folder: Path,
        primary: str,
        has_clients: bool = False,
        has_tls: bool = False,
        is_killed: bool = False,
        **settings: Any,
    ):
        super().__init__(name, folder, **settings)
        self._target_primary = primary
        self._has_clients = has_clients
        self._is_killed = is_killed
        self._authority = CertificateAuthority("legacy CA") if has_tls else None

    def deploy(
        self,
        units: int,
        config: Mapping[str, Any],
        resources: Mapping[str, str],
        base: str | None = None,
    ) -> None:
        """Deploy the Charmhub charm, start writers, and refresh to this charm."""
        self.model.deploy(
            CHARMHUB_CHARM, app=APP, units=units, resources=resources, settings=self._settings
        )
        for app in sorted(set(OBSERVERS.values())):
            self.model.deploy(OBSERVABILITY / f"{app}-charm", app=app)
        for endpoint, app in OBSERVERS.items():
            self.model.integrate(f"{APP}:{endpoint}", f"{app}:{endpoint}")
        # The old charm may need update-status to become active; see charmhub-charm/README.md.
        self.until(lambda: self.not_active(units), tick=True)
        first = str(self.recorded_primary())
        self.passwords = {
            kind: peer_databag(self.model)[key] for kind, key in PASSWORD_KEYS.items()
        }
        self._write_keys(first, units)
        if self._target_primary != first:
            self._fail_over(first)
        if self._has_clients:
            self._relate()
        domain = peer_databag(self.model)["leader-host"].partition(".")[2]
        hosts = [f"{APP}-{number}.{domain}" for number in range(units)]
        redis = None if self._has_clients else self.passwords["redis"]
        access = wire.Access(APP, tuple(hosts), redis, self.passwords["sentinel"])
        folder = self._folder / "before"
        folder.mkdir()
        if self._authority:
            self._enable_tls(config)
            access = dataclasses.replace(access, ca=self._authority.pem, either=True)
            self._write_to(first, access, folder / "alone")
        self.early_writers = Writers(self.model, access, folder, "before-", period_s=PERIOD_S)
        if not self._authority:
            self.until(self.early_writers.silent)
        if self._is_killed:
            for unit in self.units():
                run_commands(
                    self.model, unit, "redis", f"CONFIG SET rdb-key-save-delay {SAVE_US // KEYS}"
                )
        self.model.refresh(APP, ROOT)
        self.until(self.legacy_keys, limit_s=2 * LIMIT_S)

    def _enable_tls(self, config: Mapping[str, Any]) -> None:
        """Enable TLS, which restarts every Redis, and wait until the replicas are in sync."""
        self.model.config(APP, config)
        self.until(lambda: self._not_in_sync(tls=True))

    def _not_in_sync(self, tls: bool = False) -> list[str]:
        found = {
            unit: run_commands(self.model, unit, "redis", "ROLE", tls=tls) for unit in self.units()
        }
        up = [role for role in found.values() if "master" in role or "connected" in role]
        return [] if len(up) == len(found) else [f"not all are in sync: {found}"]

    def _write_to(self, unit: str, access: wire.Access, log: Path) -> None:
        """Start a writer that connects directly to one unit."""
        direct_writer = dataclasses.replace(access, hosts=(self.host(unit),))
        self.direct_writer = WriterProcess(
            self.model.spawn, direct_writer, key="alone", log=log, mode="stay", period_s=PERIOD_S
        )
        self.until(lambda: [] if any(self._direct_writes()) else ["no write so far"])

    def _direct_writes(self) -> list[Write]:
        return [
            write for write in WriteLog(self._folder / "before/alone").read() if not write.error
        ]

    def _relate(self) -> None:
        """Relate both client applications, once the old charm has recorded the right primary."""
        self.until(self._not_recorded, tick=True)
        self.forum = Shop(self, "forum", charm(self._folder, BEFORE))
        self.shop = Shop(self, "shop", charm(self._folder))
        for each in (self.forum, self.shop):
            each.integrate()
        for each in (self.forum, self.shop):
            self.until(each.not_served)
        # Adding the relation restarts each Redis without a password. Wait for the replicas to sync
        # again, or the old Sentinels could promote a stale one and lose writes.
        self.model.wait_idle(LIMIT_S)
        self.until(self._not_in_sync)

    def _not_recorded(self) -> list[str]:
        recorded = self.recorded_primary()
        return [] if recorded == self._target_primary else [f"{recorded} is recorded"]

    def _write_keys(self, primary: str, units: int) -> None:
        keys = [f"SET key-{number} {number}" for number in range(KEYS)]
        answers = run_commands(self.model, primary, "redis", *keys, f"WAIT {units - 1} 20000")
        assert answers[-1] == str(units - 1), answers

    def _fail_over(self, primary: str) -> None:
        """Fail over through Sentinel, without notifying the old charm."""
        others = {*self.units(), self._target_primary} - {primary, self._target_primary}
        for unit in others:
            run_commands(self.model, unit, "redis", "CONFIG SET replica-priority 0")

        def not_moved() -> list[str]:
            output = {unit: self._sentinel_primary(unit) for unit in self.units()}
            return [
                f"{u} names {named}"
                for u, named in output.items()
                if named != self._target_primary
            ]

        def try_failover() -> list[str]:
            answer = run_commands(self.model, primary, "sentinel", f"SENTINEL FAILOVER {APP}")
            return [] if answer == ["OK"] else answer

        def not_seen() -> list[str]:
            fields = run_commands(self.model, primary, "sentinel", f"SENTINEL REPLICAS {APP}")
            pairs = zip(fields, fields[1:], strict=False)
            seen = [value for name, value in pairs if name == "slave-priority"]
            return [] if seen.count("0") == len(others) else [f"priorities: {seen}"]

        # Sentinel polls the replica priorities every ten seconds.
        self.until(not_seen)
        self.until(try_failover)
        self.until(not_moved)

        def replicas_missing() -> list[str]:
            lines = run_commands(self.model, self._target_primary, "redis", "INFO replication")
            found = [line for line in lines if line.startswith("slave") and "state=online" in line]
            return [] if len(found) == len(self.units()) - 1 else [f"online replicas: {found}"]

        self.until(replicas_missing)
        for unit in others:
            run_commands(self.model, unit, "redis", "CONFIG SET replica-priority 100")
        for unit in self.units():
            # With the default timeout, Sentinel would not fail over again for six minutes.
            run_commands(self.model, unit, "sentinel", f"SENTINEL SET {APP} failover-timeout 3000")

    def _sentinel_primary(self, unit: str) -> str:
        host = run_commands(
            self.model, unit, "sentinel", f"SENTINEL GET-MASTER-ADDR-BY-NAME {APP}"
        )[0]
        return f"{APP}/{host.split('.')[0].rpartition('-')[2]}"

    def errors(self) -> list[str]:
        """Ignore errors logged by charm code; the old charm logs an unreachable Sentinel as one.

        Hook failures still count, because Juju itself logs them.
        """
        return [line for line in super().errors() if ".juju-log " not in line]

    def unpublished(self) -> list[str]:
        """Return the observability endpoints on which the charm has not published yet."""
        bags = self.model.databags(APP)
        published = {name.partition(":")[0]: each.get(APP, {}) for name, each in bags.items()}
        return [
            endpoint
            for endpoint, key in PUBLISHED_KEYS.items()
            if published[endpoint].get(key) in (None, "{}")
        ]

    def assert_no_write_lost(self) -> None:
        """Stop the writers that ran through the refresh, and assert that no write was lost."""
        self.until(self.early_writers.silent)
        assert self.early_writers.stop() == []
        written = self.early_writers.written()
        if self._authority:
            self.direct_writer.stop()
        stored = self.early_writers.stored(self.access, ["alone"])
        for mode, key in self.early_writers.keys.items():
            assert checker.lost(written[mode], stored[key]) == [], mode
        if self._authority:
            assert checker.lost(self._direct_writes(), stored["alone"]) == []

    def legacy_keys(self) -> list[str]:
        """Return the old charm's keys that are still in the peer databag."""
        if self._is_killed:
            # Simulate clock skew: date the AOF one minute into the future.
            log = "find /var/lib/redis/appendonly* -exec touch -d @$(($(date +%s) + 60)) {} +"
            # exec fails while the pod is being replaced.
            with contextlib.suppress(LabError):
                self.model.exec(max(self.units()), "redis", ["sh", "-c", log])
        return sorted(
            peer_databag(self.model).keys() & {*PASSWORD_KEYS.values(), "enable-password"}
        )


def check_related_clients(cluster: RefreshedCluster) -> None:
    """Check that related clients keep working until passwordless access is turned off."""
    now_s = time.monotonic()
    for each in (cluster.forum, cluster.shop):
        cluster.until(lambda each=each: each.not_served(now_s))
        assert each.lost() == []
    assert cluster.shop.connection()["url"].startswith("redis://relation-")
    text = "still open without a password for forum"
    cluster.wait_for_status(APP, "active", text)
    cluster.model.config(APP, {PASSWORDLESS_OPTION: "none"})
    cluster.until(lambda: passwordless_units(cluster))
    cluster.wait_for_status(APP, "blocked", "forum uses an old redis library")
    now_s = time.monotonic()
    cluster.until(lambda: cluster.shop.not_served(now_s))
    assert cluster.forum.not_served(now_s) != []
    cluster.forum.remove()
    cluster.until(cluster.forum.still_exists)


@pytest.mark.parametrize(
    ("units", "primary", "has"),
    [
        (2, f"{APP}/1", ""),
        pytest.param(3, f"{APP}/2", "", marks=pytest.mark.long),
        pytest.param(1, f"{APP}/0", "clients", marks=pytest.mark.long),
        pytest.param(3, f"{APP}/2", "clients", marks=pytest.mark.long),
        pytest.param(1, f"{APP}/0", "tls", marks=pytest.mark.long),
        pytest.param(3, f"{APP}/0", "tls", marks=pytest.mark.long),
        pytest.param(3, f"{APP}/0", "", marks=pytest.mark.long),
        pytest.param(3, f"{APP}/1", "", marks=pytest.mark.long),
        pytest.param(1, f"{APP}/0", "", marks=pytest.mark.long),
        pytest.param(5, f"{APP}/3", "", marks=pytest.mark.long),
    ],
)
def test_refresh_keeps_data_passwords_and_clients(
    units: int, primary: str, has: str, tmp_path: Path
):
    """Clients write throughout, and the old charm's recorded primary may be stale."""
    options = {f"has_{has}": True} if has else {}
    cluster = RefreshedCluster("refreshed", tmp_path, primary, **options, profile="field")
    try:
        cluster.form(units)
        assert {kind: cluster.password(kind) for kind in PASSWORD_KEYS} == cluster.passwords
        for unit in cluster.units():
            assert cluster.ask(unit, "redis", COUNT_KEYS) == [str(KEYS)], unit
        assert not [
            value
            for value in cluster.passwords.values()
            if value in str(cluster.peer_databags()[APP])
        ]
        cluster.until(cluster.unpublished)
        cluster.assert_no_write_lost()
        if has == "clients":
            check_related_clients(cluster)
        cluster.settle(units)
    finally:
        cluster.destroy()


START_S = 12.0
"""Observed time on a real cluster from a pod's termination to the start of its replacement."""
SLOW: dict[str, Any] = {"profile": "field", "pod_start_s": START_S}


@pytest.mark.long
@pytest.mark.parametrize("is_killed", [False, True])
def test_writes_to_primary_promoted_by_old_sentinels_are_kept(is_killed: bool, tmp_path: Path):
    """With slow pod starts, the old Sentinels fail over mid-refresh without a databag update."""
    cluster = RefreshedCluster("failed-over", tmp_path, f"{APP}/2", is_killed=is_killed, **SLOW)
    try:
        cluster.form(3)
        cluster.assert_no_write_lost()
        for writes in cluster.early_writers.written().values():
            accepted = [write for write in writes if not write.error]
            first = [write for write in accepted if write.host == accepted[0].host]
            second = next(write for write in accepted if write.host != accepted[0].host)
            # Check that the old Sentinels did the failover. The new charm could not have done it
            # before two pods had started.
            assert second.end_s - first[-1].end_s < 2 * START_S
        cluster.settle(3)
    finally:
        cluster.destroy()
