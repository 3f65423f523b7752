# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One deployment passes through the routine operations, under client writes.

The other files have the variants and the failures of each operation.
"""

import json
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest

from tests.functional.helpers.restore import KEY, OTHER_KEY
from tests.lab.clients.helpers.relations import (
    client_leftovers,
    client_users,
    passwordless_units,
    switch_over,
)
from tests.lab.clients.helpers.service import ServiceWriter, assert_service_follows
from tests.lab.clients.helpers.shops import FIRST_WRITE_S, Shop, charm, time_limit
from tests.lab.helpers.backups import (
    assert_restore_is_refused,
    create_backup,
    log_lines,
    order_keys,
    run_action,
    wait_for_restore_point,
    writes_missing_from_backup,
)
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, PORTS, Cluster
from tests.lab.helpers.shared_cluster import SharedCluster, healthy_cluster
from tests.lab.security.helpers.rotation import rotate_all_and_check
from trials import object_store, pitr
from trials.bench import idle
from trials.ca import CertificateAuthority

SETTINGS = {"departed": "early", "service_delay_s": 0.1}


@pytest.fixture
def single(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    yield from healthy_cluster(shared, request, 1)


def test_scaling_up_and_down_survives_removal_of_primary_and_leader(single: Cluster):
    single.assert_no_loss_or_error()
    (view,) = single.complete_views().values()
    assert view.redis and view.redis.role == "primary"
    assert view.sentinel and (view.sentinel.quorum, view.sentinel.others) == (1, 0)

    single.model.add_unit(APP, 2)
    single.settle(3)

    single.switch_to(f"{APP}/2")
    single.model.elect(f"{APP}/2")
    assert sorted(single.model.remove_unit(APP, 2)) == [f"{APP}/1", f"{APP}/2"]
    single.settle(1)


def test_check_service_reports_state_and_changes_nothing(pair: Cluster):
    model, primary = pair.model, pair.primary()

    def state() -> tuple[object, ...]:
        statuses = {unit: reported["workload"] for unit, reported in pair.units().items()}
        return statuses, model.databags(APP), pair.complete_views()

    before = state()
    for unit in pair.units():
        results = model.run(unit, "check-service").results
        assert results["result"] == "Service is running"
        assert results["role"] == ("primary" if unit == primary else "replica")
        if unit == primary:
            assert results["replicas-in-sync"] == "1"
        else:
            assert (results["primary"], results["link"]) == (pair.host(primary), "up")
            assert results["primary-unit"] == primary
        expected = {
            "sentinel": "running",
            "sentinel-primary": pair.host(primary),
            "sentinel-primary-unit": primary,
            "sentinel-quorum": "2",
            "sentinel-majority": "yes",
            "sentinel-replicas": "1",
            "sentinel-others": "1",
        }
        assert {name: results[name] for name in expected} == expected
    # Poll, because a Sentinel may briefly report a missed reply.
    pair.until(lambda: [] if state() == before else ["the state has changed"], limit_s=60)


def test_idle_pod_has_five_agent_processes_and_readiness_starts_none(pair: Cluster):
    commands = ["run-helpers", "run-helpers", "run-redis", "run-sentinel", "serve-metrics"]

    def problems() -> list[str]:
        names = [each.name for each in idle.measure_processes(pair, 0.1)]
        found = sorted(name.split()[1] for name in names if name.startswith(idle.AGENT))
        return [] if found == sorted(2 * commands) else [f"the agent runs as {found}"]

    pair.until(problems)
    plan = pair.model.exec(pair.primary(), "redis", ["/charm/bin/pebble", "plan"]).stdout
    assert "/readyz" in plan and "exec:" not in plan


def test_status_action_lists_all_units_from_any_unit(pair: Cluster):
    primary = pair.primary()
    for unit in pair.units():
        results = pair.model.run(unit, "status").results
        rows = json.loads(results["json"])
        assert [row["unit"] for row in rows] == sorted(pair.units())
        assert results["primary"] == primary
        for row in rows:
            assert row["role"] == ("primary" if row["unit"] == primary else "replica")
            assert row["link"] == ("-" if row["unit"] == primary else "up")
            assert (row["sentinel"], row["sentinel-primary"]) == ("ok", primary)
            assert row["memory"] > 0
        assert len(results["table"].splitlines()) == len(rows) + 1


def test_primary_service_follows_switchover(pair: Cluster, tmp_path: Path):
    client = ServiceWriter(pair, tmp_path)
    try:
        assert_service_follows(pair, client, switch_over)
    finally:
        client.stop()


def config_get(cluster: Cluster, unit: str, names: Iterable[str]) -> dict[str, str]:
    lines = cluster.ask(unit, "redis", *(f"CONFIG GET {name}" for name in names))
    return dict(zip(lines[::2], lines[1::2], strict=True))


def test_redis_options_apply_to_all_units_and_survive_restart(pair: Cluster):
    wanted = {
        "maxmemory": "64M",
        "maxmemory-policy": "allkeys-lru",
        "maxclients": 5000,
        "notify-keyspace-events": "Ex",
        "client-output-buffer-limit-pubsub": "64M 16M 30",
        "timeout": 3600,
    }
    reported = {
        "maxmemory": "67108864",
        "maxmemory-policy": "allkeys-lru",
        "maxclients": "6000",
        "notify-keyspace-events": "xE",
        "timeout": "3600",
    }

    def problems() -> list[str]:
        found = {unit: config_get(pair, unit, reported) for unit in pair.alive()}
        return [f"{unit}: {each}" for unit, each in found.items() if each != reported]

    before = pair.run_ids(*PORTS)
    pair.model.config(APP, wanted)
    pair.until(problems)
    assert pair.run_ids(*PORTS) == before
    limits = "client-output-buffer-limit"
    for unit in pair.alive():
        assert config_get(pair, unit, [limits])[limits].endswith(" pubsub 67108864 16777216 30")
    pair.kill_server(pair.replicas()[0], "redis")
    pair.settle()
    assert problems() == []
    # With an invalid option the last valid value stays in effect, even in a new pod.
    pair.model.config(APP, {"maxmemory": "2X", "maxmemory-policy": "lru"})
    pair.wait_for_status(APP, "blocked", 'maxmemory cannot be "2X": set it to ')
    assert problems() == []
    replica = pair.replicas()[0]
    with pair.restarting("redis", replica):
        pair.model.kill_pod(replica)
    pair.until(lambda: pair.problems(2))
    pair.until(problems)
    pair.model.config(APP, dict.fromkeys(wanted))
    pair.until(lambda: [] if problems() else ["the options are still set"])


def test_all_passwords_rotate_and_no_login_is_refused(pair: Cluster, tmp_path: Path):
    rotate_all_and_check(pair, tmp_path, clients=1)


def test_redis_relation_grants_and_revokes_access(pair: Cluster, tmp_path: Path):
    shop = Shop(pair, "shop", charm(tmp_path))
    hooks = len(pair.model.hooks())
    related_s = shop.integrate()
    pair.until(shop.not_served)
    print(f"current library: first write after {shop.first_write_s(related_s):.2f} s")
    assert shop.first_write_s(related_s) < time_limit(FIRST_WRITE_S)
    # The client did not get its credentials before Redis accepted them.
    assert shop.errors() == set()
    url = shop.connection()["url"]
    assert url.startswith("redis://relation-") and f"@{APP}.{pair.model.name}.svc" in url
    assert all(len(rules) == 1 for rules in client_users(pair).values())
    pair.settle()
    shop.remove_relation()
    pair.until(lambda: client_leftovers(pair))
    pair.until(lambda: [] if not shop.connection().get("url") else ["the client still has a URL"])
    assert {hook.rc for hook in pair.model.hooks(hooks)} == {0}
    assert passwordless_units(pair) == []


@pytest.fixture
def cluster(pair: Cluster, tmp_path: Path) -> Iterator[Cluster]:
    """Two units and an object store with TLS, whose CA is known only from the relation."""
    if object_store.APP not in pair.model.status()["applications"]:
        ca = CertificateAuthority("store CA")
        pair.servers.enter_context(object_store.related(pair.model, APP, pair.folder, ca))
        pair.model.wait_idle()
    yield pair
    # A restore discards acknowledged writes.
    pair.start_writers(f"{tmp_path.name}-")


def test_restore_recovers_deleted_data(cluster: Cluster):
    """Follows docs/how-to/back-up.md, under client writes."""
    primary = cluster.primary()
    cluster.set_secret("backup-key", {"key": KEY}, "first")
    orders = {f"order:{number}" for number in range(50)}
    assert cluster.ask(primary, "redis", *(f"SET {each} paid" for each in orders)) == ["OK"] * 50
    backup_s = time.monotonic()
    backup = create_backup(cluster, cluster.replicas()[0])

    assert cluster.ask(primary, "redis", "FLUSHALL", "SET order:new paid") == ["OK", "OK"]

    # A restore with the wrong key is rejected without a switchover.
    cluster.set_secret("backup-key", {"key": OTHER_KEY}, "second")
    reason = "the backup-key secret does not decrypt it"
    assert_restore_is_refused(cluster, cluster.leader(), {"backup-id": backup}, reason)
    assert cluster.primary() == primary
    cluster.model.update_secret("second", {"key": f"{OTHER_KEY}\n{KEY}"})

    results = run_action(cluster, cluster.leader(), "restore", **{"backup-id": backup})
    assert results["restore"] == f"initiated for {backup}"
    cluster.until(
        lambda: cluster.status_mismatch(cluster.leader(), "active", f"{backup} was restored")
    )
    cluster.until(
        lambda: [unit for unit in cluster.units() if order_keys(cluster, unit) != orders],
        hold_s=1.0,
    )
    assert cluster.primary() == primary
    assert writes_missing_from_backup(cluster, backup_s) == {}
    assert len(log_lines(cluster, f"Backup {backup} finished")) == 1
    assert len(log_lines(cluster, f"Backup {backup} was restored")) == 1

    # Undo the restore with the backup that was taken automatically before it.
    run_action(cluster, cluster.leader(), "restore", **{"backup-id": results["saved-as"]})
    cluster.until(
        lambda: [unit for unit in cluster.units() if order_keys(cluster, unit) != {"order:new"}]
    )


def test_point_in_time_dry_run_keeps_data_and_restore_replaces_it(cluster: Cluster):
    """Follows docs/how-to/back-up.md."""
    cluster.model.config(APP, {"continuous-backup": True})
    cluster.model.wait_idle(LIMIT_S, hold_s=1.0)
    leader, primary = cluster.leader(), cluster.primary()
    wait_for_restore_point(cluster)
    assert cluster.ask(primary, "redis", "FLUSHALL", "SET order:past paid") == ["OK", "OK"]
    params = {"restore-to-time": wait_for_restore_point(cluster)}
    assert cluster.ask(primary, "redis", "RENAME order:past order:present") == ["OK"]

    run_action(cluster, leader, "restore", **params, **{"dry-run": True})
    cluster.wait_for_status(leader, "active", f"{params['restore-to-time']} passed")
    assert order_keys(cluster, primary) == {"order:present"}

    run_action(cluster, leader, "restore", **params)
    cluster.until(lambda: pitr.not_restored(cluster, leader, params["restore-to-time"]))
    cluster.until(lambda: [u for u in cluster.units() if order_keys(cluster, u) != {"order:past"}])
    wait_for_restore_point(cluster)
    cluster.tick(leader)
    assert "gap" not in cluster.run("status")["app-status"]
    cluster.model.config(APP, {"continuous-backup": False})
    cluster.model.wait_idle(LIMIT_S, hold_s=1.0)
