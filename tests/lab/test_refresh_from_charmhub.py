# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""In-place refresh from the Charmhub charm."""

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
from tests.lab.helpers import base_change
from tests.lab.helpers.charmhub import CHARMHUB_CHARM, PASSWORD_KEYS, peer_databag, run_commands
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, PERIOD_S, ROOT, Cluster
from trials.ca import CertificateAuthority
from trials.clients import checker, wire
from trials.clients.checker import WriteLog
from trials.clients.writer import WriterProcess
from trials.cluster import FORMING_LIMIT_S, ROLL_LIMIT_S, limit_for
from trials.writers import Writers

pytestmark = pytest.mark.extended


OLD_BASE = "ubuntu@22.04"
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
REFRESH_LIMIT_S = ROLL_LIMIT_S + 60
"""Timeout for the rollout, and for the migration of the passwords that follows it."""


def deploy_previous_charm(
    cluster: Cluster,
    units: int,
    primary: str,
    resources: Mapping[str, str] | None = None,
    base: str | None = None,
) -> wire.Access:
    """Deploy the Charmhub charm, fill it with data, and return its connection settings.

    Args:
        primary: the unit to fail over to. The old charm may record the failover before the
            refresh, during it, or never.
    """
    model = cluster.model
    model.deploy(CHARMHUB_CHARM, APP, units, None, resources, cluster.settings, base)
    for app in sorted(set(OBSERVERS.values())):
        model.deploy(OBSERVABILITY / f"{app}-charm", app=app)
    for endpoint, app in OBSERVERS.items():
        model.integrate(f"{APP}:{endpoint}", f"{app}:{endpoint}")
    # The old charm may need update-status to become active; see charmhub-charm/README.md.
    cluster.until(lambda: cluster.not_active(units), limit_for(units, FORMING_LIMIT_S), tick=True)
    first, databag = str(cluster.recorded_primary()), peer_databag(model)
    write_keys(cluster, first, units)
    if primary != first:
        fail_over(cluster, first, primary)
    domain = databag["leader-host"].partition(".")[2]
    hosts = tuple(f"{APP}-{number}.{domain}" for number in range(units))
    return wire.Access(APP, hosts, databag["redis-password"], databag["sentinel-password"])


def not_in_sync(cluster: Cluster, tls: bool = False) -> list[str]:
    found = {
        unit: run_commands(cluster.model, unit, "redis", "ROLE", tls=tls)
        for unit in cluster.units()
    }
    up = [role for role in found.values() if "master" in role or "connected" in role]
    return [] if len(up) == len(found) else [f"not all are in sync: {found}"]


def write_keys(cluster: Cluster, primary: str, units: int) -> None:
    keys = [f"SET key-{number} {number}" for number in range(KEYS)]
    answers = run_commands(cluster.model, primary, "redis", *keys, f"WAIT {units - 1} 20000")
    assert answers[-1] == str(units - 1), answers


def fail_over(cluster: Cluster, primary: str, target: str) -> None:
    """Fail over through Sentinel, without notifying the old charm."""
    others = {*cluster.units(), target} - {primary, target}
    for unit in others:
        run_commands(cluster.model, unit, "redis", "CONFIG SET replica-priority 0")

    def not_moved() -> list[str]:
        output = {unit: sentinel_primary(cluster, unit) for unit in cluster.units()}
        return [f"{u} names {named}" for u, named in output.items() if named != target]

    def try_failover() -> list[str]:
        answer = run_commands(cluster.model, primary, "sentinel", f"SENTINEL FAILOVER {APP}")
        return [] if answer == ["OK"] else answer

    def not_seen() -> list[str]:
        fields = run_commands(cluster.model, primary, "sentinel", f"SENTINEL REPLICAS {APP}")
        pairs = zip(fields, fields[1:], strict=False)
        seen = [value for name, value in pairs if name == "slave-priority"]
        return [] if seen.count("0") == len(others) else [f"priorities: {seen}"]

    # Sentinel polls the replica priorities every ten seconds.
    cluster.until(not_seen)
    cluster.until(try_failover)
    cluster.until(not_moved)

    def replicas_missing() -> list[str]:
        lines = run_commands(cluster.model, target, "redis", "INFO replication")
        found = [line for line in lines if line.startswith("slave") and "state=online" in line]
        return [] if len(found) == len(cluster.units()) - 1 else [f"online replicas: {found}"]

    cluster.until(replicas_missing)
    for unit in others:
        run_commands(cluster.model, unit, "redis", "CONFIG SET replica-priority 100")
    for unit in cluster.units():
        # With the default timeout, Sentinel would not fail over again for six minutes.
        run_commands(cluster.model, unit, "sentinel", f"SENTINEL SET {APP} failover-timeout 3000")


def sentinel_primary(cluster: Cluster, unit: str) -> str:
    host = run_commands(
        cluster.model, unit, "sentinel", f"SENTINEL GET-MASTER-ADDR-BY-NAME {APP}"
    )[0]
    return f"{APP}/{host.split('.')[0].rpartition('-')[2]}"


def unpublished(cluster: Cluster) -> list[str]:
    """Return the observability endpoints on which the charm has not published yet."""
    bags = cluster.model.databags(APP)
    published = {name.partition(":")[0]: each.get(APP, {}) for name, each in bags.items()}
    return [
        endpoint
        for endpoint, key in PUBLISHED_KEYS.items()
        if published[endpoint].get(key) in (None, "{}")
    ]


def relate_clients(cluster: Cluster, primary: str) -> tuple[Shop, Shop]:
    """Relate clients with the old and the current library. The old charm drops the password."""

    def not_recorded() -> list[str]:
        recorded = cluster.recorded_primary()
        return [] if recorded == primary else [f"{recorded} is recorded"]

    cluster.until(not_recorded, tick=True)
    forum = Shop(cluster, "forum", charm(cluster.folder, BEFORE))
    shop = Shop(cluster, "shop", charm(cluster.folder))
    for each in (forum, shop):
        each.integrate()
    for each in (forum, shop):
        cluster.until(each.not_served)
    # Adding the relation restarts each Redis without a password. Wait for the replicas to sync
    # again, or the old Sentinels could promote a stale one and lose writes.
    cluster.model.wait_idle(LIMIT_S)
    cluster.until(lambda: not_in_sync(cluster))
    return forum, shop


def start_direct_writer(cluster: Cluster, access: wire.Access, unit: str) -> WriterProcess:
    """Start a writer that bypasses Sentinel."""
    direct, log = (
        dataclasses.replace(access, hosts=(cluster.host(unit),)),
        cluster.folder / "alone",
    )
    writer = WriterProcess(
        cluster.model.spawn, direct, key="alone", log=log, mode="stay", period_s=PERIOD_S
    )
    cluster.until(
        lambda: [] if checker.acknowledged(WriteLog(log).read()) else ["no write so far"]
    )
    return writer


def start_early_writers(cluster: Cluster, access: wire.Access) -> Writers:
    """Start the writers that run through the refresh."""
    (folder := cluster.folder / "before").mkdir()
    return Writers(cluster.model, access, folder, "before-", period_s=PERIOD_S)


def refresh(cluster: Cluster, ca: str = "", has_clock_skew: bool = False) -> None:
    """Refresh to this charm, and wait until the cluster has formed again."""
    cluster.model.refresh(APP, ROOT)
    wait_for_migration(cluster, ca, has_clock_skew)


def wait_for_migration(cluster: Cluster, ca: str = "", has_clock_skew: bool = False) -> None:
    units = list(cluster.units())

    def legacy_keys() -> list[str]:
        if has_clock_skew:
            # Date the AOF of the last unit one minute into the future.
            log = "find /var/lib/redis/appendonly* -exec touch -d @$(($(date +%s) + 60)) {} +"
            # exec fails while the pod is being replaced.
            with contextlib.suppress(LabError):
                cluster.model.exec(units[-1], "redis", ["sh", "-c", log])
        legacy = {*PASSWORD_KEYS.values(), "enable-password"}
        return sorted(peer_databag(cluster.model).keys() & legacy)

    cluster.until(legacy_keys, limit_for(len(units), REFRESH_LIMIT_S))
    cluster.until_formed(len(units), lambda: {"ca": ca})


def assert_no_write_lost(cluster: Cluster, writers: Writers) -> None:
    """Stop the writers that ran through the refresh, and assert that no write was lost."""
    cluster.until(writers.silent)
    assert writers.stop() == []
    written, stored = writers.written(), cluster.stored(*writers.keys.values())
    for mode, key in writers.keys.items():
        assert checker.lost(written[mode], stored[key]) == [], mode


def check_related_clients(cluster: Cluster, forum: Shop, shop: Shop) -> None:
    """Check that related clients keep working until passwordless access is turned off."""
    now_s = time.monotonic()
    for each in (forum, shop):
        cluster.until(lambda each=each: each.not_served(now_s))
        assert each.lost() == []
    assert shop.connection()["url"].startswith("redis://relation-")
    text = "still open without a password for forum"
    cluster.wait_for_status(APP, "active", text)
    cluster.model.config(APP, {PASSWORDLESS_OPTION: "none"})
    cluster.until(lambda: passwordless_units(cluster))
    cluster.wait_for_status(APP, "blocked", "forum uses an old redis library")
    now_s = time.monotonic()
    cluster.until(lambda: shop.not_served(now_s))
    assert forum.not_served(now_s) != []
    forum.remove()
    cluster.until(forum.still_exists)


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
    ca = CertificateAuthority("legacy CA") if has == "tls" else None
    # The old charm logs an unreachable Sentinel as an error.
    with Cluster("refreshed", tmp_path, hook_errors_only=True, profile="field") as cluster:
        files = ca.issue("redis").write(tmp_path) if ca else {}
        access = deploy_previous_charm(cluster, units, primary, files)
        passwords = {"redis": access.redis_password, "sentinel": access.sentinel_password}
        clients = direct = None
        if has == "clients":
            clients = relate_clients(cluster, primary)
            access = dataclasses.replace(access, redis_password=None)
        if ca:
            # This restarts every Redis. The old Sentinels then consider the primary down, and
            # cannot fail over.
            cluster.model.config(APP, {**cluster.config, "enable-tls": True})
            cluster.until(lambda: not_in_sync(cluster, tls=True))
            access = dataclasses.replace(access, ca=ca.pem, either=True)
            direct = start_direct_writer(cluster, access, primary)
        writers = start_early_writers(cluster, access)
        if not ca:
            cluster.until(writers.silent)

        refresh(cluster, access.ca)

        assert {kind: cluster.password(kind) for kind in passwords} == passwords
        for unit in cluster.units():
            assert cluster.ask(unit, "redis", COUNT_KEYS) == [str(KEYS)], unit
        databag = str(cluster.peer_databags()[APP])
        assert [each for each in passwords.values() if str(each) in databag] == []
        cluster.until(lambda: unpublished(cluster))
        assert_no_write_lost(cluster, writers)
        if direct:
            direct.stop()
            assert (
                checker.lost(WriteLog(direct.log).read(), cluster.stored("alone")["alone"]) == []
            )
        if clients:
            check_related_clients(cluster, *clients)
        cluster.settle(units)


START_S = 12.0
"""Observed time on a real cluster from a pod's termination to the start of its replacement."""
SLOW: dict[str, Any] = {"profile": "field", "pod_start_s": START_S}


@pytest.mark.long
@pytest.mark.parametrize("fault", ["none", "killed", "missed"])
def test_writes_to_primary_promoted_by_old_sentinels_are_kept(fault: str, tmp_path: Path):
    """With slow pod starts, the old Sentinels fail over mid-refresh without a databag update."""
    with Cluster("failed-over", tmp_path, hook_errors_only=True, **SLOW) as cluster:
        writers = start_early_writers(cluster, deploy_previous_charm(cluster, 3, f"{APP}/2"))
        cluster.until(writers.silent)
        if fault == "missed":
            # Unit 0 never follows the new primary, as when that stops just after its promotion.
            deaf = ("CONFIG SET replica-priority 0", "ACL SETUSER default -slaveof -replicaof")
            assert run_commands(cluster.model, f"{APP}/0", "redis", *deaf) == ["OK", "OK"]
        elif fault == "killed":
            # Each old Redis saves so slowly on shutdown that Pebble kills it.
            for unit in cluster.units():
                delay = f"CONFIG SET rdb-key-save-delay {SAVE_US // KEYS}"
                run_commands(cluster.model, unit, "redis", delay)

        refresh(cluster, has_clock_skew=fault == "killed")

        assert_no_write_lost(cluster, writers)
        for writes in writers.written().values():
            accepted = [write for write in writes if not write.error]
            first = [write for write in accepted if write.host == accepted[0].host]
            second = next(write for write in accepted if write.host != accepted[0].host)
            # Check that the old Sentinels did the failover. The new charm could not have done it
            # before two pods had started.
            assert second.end_s - first[-1].end_s < 2 * START_S
        cluster.settle(3)


@pytest.mark.long
@pytest.mark.real_processes
@pytest.mark.parametrize(
    ("juju", "forgets_base"), [(base_change.JUJU_4, False), (base_change.JUJU_3, True)]
)
def test_refresh_to_packed_file_changes_base(
    juju: str, forgets_base: bool, packed_file: Path, tmp_path: Path
):
    base_change.require_python(OLD_BASE)
    (command,) = base_change.printed(base_change.GUIDE, "Upgrade from the previous charm")
    folder, settings = packed_file.parent, {"profile": "field", "juju_version": juju}
    with Cluster("from-jammy", tmp_path, hook_errors_only=True, **settings) as cluster:
        access = deploy_previous_charm(cluster, 3, f"{APP}/0", base=OLD_BASE)
        assert base_change.pythons(cluster) == {"3.10"}
        writers = start_early_writers(cluster, access)
        cluster.until(writers.silent)

        if forgets_base:
            assert base_change.run(cluster, folder, base_change.without_base(command)) == 0
            command = base_change.command_in_status(cluster, f"{APP}/2", "blocked", "Wrong base: ")
        assert base_change.run(cluster, folder, command) == 0
        wait_for_migration(cluster)

        assert base_change.pythons(cluster) == {"3.14"}
        assert cluster.password("redis") == access.redis_password
        assert cluster.password("sentinel") == access.sentinel_password
        for unit in cluster.units():
            assert cluster.ask(unit, "redis", COUNT_KEYS) == [str(KEYS)], unit
        assert_no_write_lost(cluster, writers)
        cluster.settle(3)
