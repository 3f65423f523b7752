# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""From the charm on Charmhub to this one, in place."""

from __future__ import annotations

import contextlib
import dataclasses
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from lab import LabError
from tests.lab.clients.helpers.relations import is_open
from tests.lab.clients.helpers.shops import BEFORE, OPTION, Shop, charm
from tests.lab.helpers.charmhub import CHARMHUB_CHARM, PASSWORDS, ask, bag
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, PERIOD_S, ROOT, Cluster
from trials.authority import Authority
from trials.clients import checker, wire
from trials.clients.checker import WriteLog
from trials.clients.writer import Write, WriterProcess
from trials.writers import Writers

KEYS = 1000
SAVE_US = 20_000_000
"""Longer than Pebble waits for a service that is to end."""
ALL = f"EXISTS {' '.join(f'key-{number}' for number in range(KEYS))}"


OBSERVABILITY = Path(__file__).parent / "observability"
OBSERVERS = {
    "metrics-endpoint": "watcher",
    "grafana-dashboard": "watcher",
    "logging": "watcher",
}
"""Who is related all the while, by endpoint. Juju refuses a refresh that drops one in use."""
TOLD = {
    "metrics-endpoint": "alert_rules",
    "grafana-dashboard": "dashboards",
    "logging": "metadata",
}
"""What the charm on Charmhub tells nobody, or tells otherwise, by endpoint."""


class Refreshed(Cluster):
    """As `Cluster`; but it was deployed with the charm on Charmhub, and has had data since.

    Args:
        primary: the unit that its Sentinels have made the primary since. That charm records it at
            its next hook that does so, which may come before the refresh, meanwhile, or never.
        has_clients: applications use it by the relation ``redis``, for which that charm has opened
            Redis to everybody.
        has_tls: it has had TLS by files. That charm's Sentinels have taken the primary for down
            since then, and have nobody to fail over to, so clients know one address.
        is_killed: each old Redis has so much to save when it is to end that Pebble kills it, and
            the clock of the last unit's node is ahead.
    """

    passwords: Mapping[str, str]
    before: Writers
    alone: WriterProcess
    """With one address; only where it has had TLS."""
    forum: Shop
    """With the library of before."""
    shop: Shop
    """With that of now, which knows the charm on Charmhub too."""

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
        self._moved_to = primary
        self._has_clients = has_clients
        self._is_killed = is_killed
        self._authority = Authority("the authority of before") if has_tls else None

    def deploy(
        self,
        units: int,
        config: Mapping[str, Any],
        resources: Mapping[str, str],
        base: str | None = None,
    ) -> None:
        """Deploy the charm on Charmhub, write all the while, refresh."""
        self.model.deploy(
            CHARMHUB_CHARM, app=APP, units=units, resources=resources, settings=self._settings
        )
        for app in sorted(set(OBSERVERS.values())):
            self.model.deploy(OBSERVABILITY / f"{app}-charm", app=app)
        for endpoint, app in OBSERVERS.items():
            self.model.integrate(f"{APP}:{endpoint}", f"{app}:{endpoint}")
        # It may wait for update-status, see its README.
        self.until(lambda: self.not_active(units), tick=True)
        first = str(self.recorded_primary())
        self.passwords = {kind: bag(self.model)[key] for kind, key in PASSWORDS.items()}
        self._write_keys(first, units)
        if self._moved_to != first:
            self._move(first)
        if self._has_clients:
            self._relate()
        domain = bag(self.model)["leader-host"].partition(".")[2]
        hosts = [f"{APP}-{number}.{domain}" for number in range(units)]
        redis = None if self._has_clients else self.passwords["redis"]
        access = wire.Access(APP, tuple(hosts), redis, self.passwords["sentinel"])
        folder = self._folder / "before"
        folder.mkdir()
        if self._authority:
            self._encrypt(config)
            access = dataclasses.replace(access, ca=self._authority.pem, either=True)
            self._write_to(first, access, folder / "alone")
        self.before = Writers(self.model, access, folder, "before-", period_s=PERIOD_S)
        if not self._authority:
            self.until(self.before.silent)
        if self._is_killed:
            for unit in self.units():
                ask(self.model, unit, "redis", f"CONFIG SET rdb-key-save-delay {SAVE_US // KEYS}")
        self.model.refresh(APP, ROOT)
        self.until(self.not_taken_over, limit_s=2 * LIMIT_S)

    def _encrypt(self, config: Mapping[str, Any]) -> None:
        """Turn TLS on, which starts each Redis anew, and wait until all follow again."""
        self.model.config(APP, config)
        self.until(lambda: self._not_in_sync(tls=True))

    def _not_in_sync(self, tls: bool = False) -> list[str]:
        found = {unit: ask(self.model, unit, "redis", "ROLE", tls=tls) for unit in self.units()}
        up = [role for role in found.values() if "master" in role or "connected" in role]
        return [] if len(up) == len(found) else [f"not all are in sync: {found}"]

    def _write_to(self, unit: str, access: wire.Access, log: Path) -> None:
        """Write to one unit for as long as it is the primary."""
        alone = dataclasses.replace(access, hosts=(self.host(unit),))
        self.alone = WriterProcess(
            self.model.spawn, alone, key="alone", log=log, mode="stay", period_s=PERIOD_S
        )
        self.until(lambda: [] if any(self._taken_alone()) else ["no write so far"])

    def _taken_alone(self) -> list[Write]:
        return [
            write for write in WriteLog(self._folder / "before/alone").read() if not write.error
        ]

    def _relate(self) -> None:
        """Have applications use it; that charm leads them to whom it has recorded."""
        self.until(self._not_recorded, tick=True)
        self.forum = Shop(self, "forum", charm(self._folder, BEFORE))
        self.shop = Shop(self, "shop", charm(self._folder))
        for each in (self.forum, self.shop):
            each.integrate()
        for each in (self.forum, self.shop):
            self.until(each.not_served)
        # Each Redis restarts without its password. The old Sentinels would promote a replica that
        # has not synced since, and lose what the primary has accepted meanwhile.
        self.model.wait_idle(LIMIT_S)
        self.until(self._not_in_sync)

    def _not_recorded(self) -> list[str]:
        recorded = self.recorded_primary()
        return [] if recorded == self._moved_to else [f"{recorded} is recorded"]

    def _write_keys(self, primary: str, units: int) -> None:
        keys = [f"SET key-{number} {number}" for number in range(KEYS)]
        answers = ask(self.model, primary, "redis", *keys, f"WAIT {units - 1} 20000")
        assert answers[-1] == str(units - 1), answers

    def _move(self, primary: str) -> None:
        """Have its Sentinels fail over, of which their charm learns nothing."""
        others = {*self.units(), self._moved_to} - {primary, self._moved_to}
        for unit in others:
            ask(self.model, unit, "redis", "CONFIG SET replica-priority 0")

        def not_moved() -> list[str]:
            said = {unit: self._named(unit) for unit in self.units()}
            return [f"{u} names {who}" for u, who in said.items() if who != self._moved_to]

        def not_done() -> list[str]:
            answer = ask(self.model, primary, "sentinel", f"SENTINEL FAILOVER {APP}")
            return [] if answer == ["OK"] else answer

        def not_seen() -> list[str]:
            words = ask(self.model, primary, "sentinel", f"SENTINEL REPLICAS {APP}")
            pairs = zip(words, words[1:], strict=False)
            seen = [value for name, value in pairs if name == "slave-priority"]
            return [] if seen.count("0") == len(others) else [f"priorities: {seen}"]

        # Its Sentinels ask for them every ten seconds.
        self.until(not_seen)
        self.until(not_done)
        self.until(not_moved)

        def not_followed() -> list[str]:
            lines = ask(self.model, self._moved_to, "redis", "INFO replication")
            found = [line for line in lines if line.startswith("slave") and "state=online" in line]
            return [] if len(found) == len(self.units()) - 1 else [f"only these follow: {found}"]

        self.until(not_followed)
        for unit in others:
            ask(self.model, unit, "redis", "CONFIG SET replica-priority 100")
        for unit in self.units():
            # Else they would not fail over again for six minutes, whatever happens.
            ask(self.model, unit, "sentinel", f"SENTINEL SET {APP} failover-timeout 3000")

    def _named(self, unit: str) -> str:
        host = ask(self.model, unit, "sentinel", f"SENTINEL GET-MASTER-ADDR-BY-NAME {APP}")[0]
        return f"{APP}/{host.split('.')[0].rpartition('-')[2]}"

    def errors(self) -> list[str]:
        """Leave out what that charm itself calls an error in its log, such as a silent Sentinel.

        Of a hook that fails Juju has a line of its own.
        """
        return [line for line in super().errors() if ".juju-log " not in line]

    def untold(self) -> list[str]:
        """Return the endpoints by which this charm has told nothing yet."""
        bags = self.model.databags(APP)
        told = {name.partition(":")[0]: each.get(APP, {}) for name, each in bags.items()}
        return [
            endpoint for endpoint, key in TOLD.items() if told[endpoint].get(key) in (None, "{}")
        ]

    def has_lost_nothing(self) -> None:
        """Look for all that was acknowledged from before the refresh until now."""
        self.until(self.before.silent)
        assert self.before.stop() == []
        written = self.before.written()
        if self._authority:
            self.alone.stop()
        stored = self.before.stored(self.access, ["alone"])
        for mode, key in self.before.keys.items():
            assert checker.lost(written[mode], stored[key]) == [], mode
        if self._authority:
            assert checker.lost(self._taken_alone(), stored["alone"]) == []

    def not_taken_over(self) -> list[str]:
        """Return what of the charm on Charmhub is still in the databag."""
        if self._is_killed:
            # What its Redis wrote last is of later than it was.
            log = "find /var/lib/redis/appendonly* -exec touch -d @$(($(date +%s) + 60)) {} +"
            # Its pod is gone for a while.
            with contextlib.suppress(LabError):
                self.model.exec(max(self.units()), "redis", ["sh", "-c", log])
        return sorted(bag(self.model).keys() & {*PASSWORDS.values(), "enable-password"})


def go_on(cluster: Refreshed) -> None:
    """Applications that were related are served as before, until the operator decides."""
    now_s = time.monotonic()
    for each in (cluster.forum, cluster.shop):
        cluster.until(lambda each=each: each.not_served(now_s))
        assert each.lost() == []
    assert cluster.shop.given()["url"].startswith("redis://relation-")
    words = "still open without a password for forum"
    cluster.until(lambda: cluster.shows(APP, "active", words))
    cluster.model.config(APP, {OPTION: "none"})
    cluster.until(lambda: is_open(cluster))
    cluster.until(lambda: cluster.shows(APP, "blocked", "forum uses an old redis library"))
    now_s = time.monotonic()
    cluster.until(lambda: cluster.shop.not_served(now_s))
    assert cluster.forum.not_served(now_s) != []
    cluster.forum.remove()
    cluster.until(cluster.forum.there)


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
@pytest.mark.timeout(600)
def test_a_refresh_keeps_data_passwords_and_clients(
    units: int, primary: str, has: str, tmp_path: Path
):
    """Somebody writes all the while, and the record of that charm may be wrong."""
    with_it = {f"has_{has}": True} if has else {}
    cluster = Refreshed("refreshed", tmp_path, primary, **with_it, profile="field")
    try:
        cluster.form(units)
        assert {kind: cluster.password(kind) for kind in PASSWORDS} == cluster.passwords
        for unit in cluster.units():
            assert cluster.ask(unit, "redis", ALL) == [str(KEYS)], unit
        assert not [
            value for value in cluster.passwords.values() if value in str(cluster.bags()[APP])
        ]
        cluster.until(cluster.untold)
        cluster.has_lost_nothing()
        if has == "clients":
            go_on(cluster)
        cluster.settle(units)
    finally:
        cluster.destroy()


START_S = 12.0
"""What a pod was seen to take from one that is told to end to the next."""
SLOW: dict[str, Any] = {"profile": "field", "pod_start_s": START_S}


@pytest.mark.long
@pytest.mark.timeout(600)
@pytest.mark.parametrize("is_killed", [False, True])
def test_writes_to_a_primary_promoted_by_the_old_sentinels_are_kept(
    is_killed: bool, tmp_path: Path
):
    """Where pods take long they fail over between two of them, and their charm records nobody."""
    cluster = Refreshed("failed-over", tmp_path, f"{APP}/2", is_killed=is_killed, **SLOW)
    try:
        cluster.form(3)
        cluster.has_lost_nothing()
        for writes in cluster.before.written().values():
            taken = [write for write in writes if not write.error]
            first = [write for write in taken if write.host == taken[0].host]
            second = next(write for write in taken if write.host != taken[0].host)
            # No unit has the new charm before two pods have come.
            assert second.end_s - first[-1].end_s < 2 * START_S
        cluster.settle(3)
    finally:
        cluster.destroy()
