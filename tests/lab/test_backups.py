# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backup and restore with a real S3 server, under client writes.

A restore discards newer writes, so the tests that check for lost writes come first.
"""

import json
import secrets
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest

from constants import RESTORE_STATE
from core.values.backups import name_at
from tests.lab.helpers.aof_damage import TRUNCATE_BASE, sh
from tests.lab.helpers.backups import (
    backup_ids,
    create_backup,
    log_lines,
    newer_server,
    order_keys,
    run_action,
    wait_for_restore_point,
)
from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, Cluster
from tests.lab.security.helpers.certificates import enable_tls_with_provider
from trials import object_store, pitr
from trials.ca import CertificateAuthority
from trials.preload import fill_mb

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three units and an object store with TLS, whose CA is known only from the relation."""
    folder = tmp_path_factory.mktemp("backups")
    with Cluster("backups", folder, period_s=LIGHT_PERIOD_S) as cluster:
        cluster.form(3)
        with object_store.related(cluster.model, APP, folder, CertificateAuthority("store CA")):
            cluster.model.wait_idle()
            yield cluster


def wait_until_name_is_free(cluster: Cluster, backup: str) -> None:
    """Wait for the next second: a restore is refused if the name of its own backup is taken."""
    cluster.until(lambda: [] if name_at(time.time()) > backup else [f"it is still {backup}"])


def test_create_backup_works_on_any_unit(cluster: Cluster):
    primary, replicas = cluster.primary(), cluster.replicas()
    names = []
    for unit in (primary, replicas[0]):
        results = run_action(cluster, unit, "create-backup")
        assert results["backup-status"] == "finished"
        names.append(results["backup-id"])
    found = json.loads(run_action(cluster, replicas[1], "list-backups", output="json")["backups"])
    assert [each["backup-id"] for each in found] == names[::-1]
    cluster.settle()


def test_wrong_s3_credentials_fail_backup_and_show_in_status(cluster: Cluster):
    valid = cluster.model.config(object_store.APP)["info"]
    unit = cluster.replicas()[0]
    cluster.model.config(
        object_store.APP, {"info": json.dumps({**json.loads(valid), "secret-key": "no"})}
    )
    cluster.model.wait_idle(hold_s=0.5)
    result = cluster.model.run(unit, "create-backup")
    assert result.status == "failed"
    assert "SignatureDoesNotMatch" in result.message
    cluster.wait_for_status(unit, "active", "SignatureDoesNotMatch")
    cluster.tick(unit)
    assert len(log_lines(cluster, "WARNING", result.message)) == 1
    cluster.model.config(object_store.APP, {"info": valid})
    cluster.model.wait_idle(hold_s=0.5)
    run_action(cluster, unit, "create-backup")
    cluster.settle()


def test_cancelled_backup_is_not_listed(cluster: Cluster):
    unit = cluster.replicas()[0]
    cluster.ask(cluster.primary(), "redis", *(f"SET slow:{number} 1" for number in range(30)))
    cluster.ask(unit, "redis", "CONFIG SET rdb-key-save-delay 1000000")
    results = run_action(cluster, unit, "create-backup")
    assert results["backup-status"] == "running"
    run_action(cluster, unit, "cancel-backup")
    cluster.ask(unit, "redis", "CONFIG SET rdb-key-save-delay 0")
    cluster.wait_for_status(unit, "active", "it was cancelled")
    busy = "rdb_bgsave_in_progress:1"
    cluster.until(lambda: [busy] * (busy in cluster.ask(unit, "redis", "INFO persistence")))
    assert results["backup-id"] not in backup_ids(cluster)


def test_killed_backup_is_reported_without_juju_event(cluster: Cluster):
    unit = cluster.replicas()[0]
    cluster.ask(cluster.primary(), "redis", *(f"SET slow:{number} 1" for number in range(30)))
    cluster.ask(unit, "redis", "CONFIG SET rdb-key-save-delay 1000000")
    name = run_action(cluster, unit, "create-backup")["backup-id"]
    cluster.model.exec(unit, "charm", ["sh", "-c", f"kill -KILL $(cat {job_lock_path(unit)})"])
    cluster.ask(unit, "redis", "CONFIG SET rdb-key-save-delay 0")
    cluster.wait_for_status(unit, "active", "its process was killed")
    assert len(log_lines(cluster, "WARNING", f"Backup {name} failed")) == 1
    busy = "rdb_bgsave_in_progress:1"
    cluster.until(lambda: [busy] * (busy in cluster.ask(unit, "redis", "INFO persistence")))


def job_lock_path(unit: str) -> str:
    return f"/var/lib/juju/agents/unit-{unit.replace('/', '-')}/charm/job/job.lock"


def test_scheduled_backup_runs_without_juju_event(cluster: Cluster):
    def wait_for_next_backup() -> None:
        due = name_at(time.time() + 60)[:16]
        cluster.until(lambda: [] if log_lines(cluster, due, "finished:") else [due], limit_s=150)

    cluster.model.config(APP, {"backup-schedule": "* * * * *"})
    cluster.model.wait_idle()
    cluster.model.kill_process(cluster.leader(), "redis", "wake-charm")
    wait_for_next_backup()
    lost = cluster.leader()
    cluster.model.kill_pod(lost, graceful=True)
    cluster.model.elect(next(unit for unit in cluster.units() if unit != lost))
    cluster.settle()
    wait_for_next_backup()
    cluster.model.config(APP, {"backup-schedule": ""})
    cluster.settle()


@pytest.mark.very_long
def test_retention_keeps_last_seven_nightly_backups(cluster: Cluster):
    # Start the hooks' clock at noon, so that it passes neither midnight nor 02:00 by itself.
    now, one_day = datetime.now(UTC), timedelta(days=1)
    noon = now.replace(hour=12, minute=0) + one_day
    offset_days = (noon - now) / one_day
    cluster.model.settings({"days_ahead": offset_days})
    manual = run_action(cluster, cluster.leader(), "create-backup")["backup-id"]
    cluster.model.config(APP, {"backup-schedule": "0 2 * * *", "backup-retention": "7, 30d"})
    cluster.model.wait_idle()
    started_s = time.monotonic()

    def retention_problems(until: int) -> list[str]:
        """Return a problem unless exactly the last seven nightly backups exist."""
        days = [f"{noon + timedelta(days=day):%Y-%m-%d}" for day in range(until, 0, -1)]
        found = backup_ids(cluster)
        created = [name[:10] for name in found[: found.index(manual)]]
        return [] if created == days[:7] else [f"there are backups of {created}"]

    for night in range(1, 31):
        run_nightly_backup(cluster, offset_days + night)
        # Checking every sixth night is enough, because each listing covers seven.
        if night % 6 == 0:
            assert retention_problems(night) == []
    print(f"a month took {time.monotonic() - started_s:.0f} s")
    for night in (31, 32, 33):
        # The next leader must redo the backup that the pod kill interrupts.
        lost = cluster.leader()
        cluster.model.settings({"days_ahead": offset_days + night})
        cluster.tick(lost)
        cluster.model.kill_pod(lost)
        cluster.model.elect(next(unit for unit in cluster.units() if unit != lost))
        cluster.until(lambda until=night: retention_problems(until), tick=True)
        cluster.settle()
    cluster.tick(cluster.leader())
    cluster.until(lambda: retention_problems(33), hold_s=3.0)
    cluster.model.config(APP, {"backup-schedule": "", "backup-retention": ""})
    cluster.model.settings({"days_ahead": 0})
    cluster.settle()


def run_nightly_backup(cluster: Cluster, days_ahead: float) -> None:
    """Advance the clock past the next night, and wait for the leader's backup job to finish."""
    leader = cluster.leader()
    cluster.model.settings({"days_ahead": days_ahead})
    cluster.tick(leader)
    wait_command = ["flock", "--shared", job_lock_path(leader), "true"]
    assert cluster.model.exec(leader, "charm", wait_command).returncode == 0


def test_full_cache_is_restored_to_point_in_time_without_restart(tmp_path):
    with Cluster(
        "full-cache", tmp_path, {"maxmemory-policy": "allkeys-lru"}, memory_mb=512
    ) as cluster:
        cluster.form(1)
        (unit,) = cluster.alive()
        with object_store.related(cluster.model, APP, tmp_path):
            cluster.model.wait_idle()
            script = "for n = 1, 2000 do redis.call('SETRANGE', ARGV[1] .. n, 9999, 'x') end"
            fills = [f'EVAL "{script}" 0 page:{n}:' for n in range(18)]
            cluster.ask(unit, "redis", *fills[:10])
            # LRU counts whole seconds. Without older pages, it may evict the writers' keys.
            age = "OBJECT IDLETIME page:9:2000"
            cluster.until(lambda: [] if int(cluster.ask(unit, "redis", age)[0]) > 2 else [age])
            cluster.ask(unit, "redis", *fills[10:])
            assert "evicted_keys:0" not in cluster.ask(unit, "redis", "INFO stats")
            cluster.model.config(APP, {"continuous-backup": True})
            cluster.settle(1)
            wait_for_restore_point(cluster)
            assert cluster.ask(unit, "redis", "SET order:past paid") == ["OK"]
            moment = wait_for_restore_point(cluster)
            assert cluster.ask(unit, "redis", "RENAME order:past order:present") == ["OK"]
            server = cluster.model.pids(unit, "redis", "redis-server")

            run_action(cluster, unit, "restore", **{"restore-to-time": moment})

            cluster.until(lambda: pitr.not_restored(cluster, unit, moment))
            assert order_keys(cluster, unit) == {"order:past"}
            assert server[0] in cluster.model.pids(unit, "redis", "redis-server")


def test_no_unit_is_active_while_primary_loads_backup(cluster: Cluster):
    primary, leader = cluster.primary(), cluster.leader()
    # While loading, Redis serves clients once per 1024 bytes read. Use large random values, so
    # that it does so often.
    writes = (f"SET slow:{n} {secrets.token_hex(600)}" for n in range(600))
    cluster.ask(primary, "redis", "FLUSHALL", *writes)
    backup = create_backup(cluster, leader)
    slow = "key-load-delay 80000 loading-process-events-interval-bytes 1024"
    assert cluster.ask(primary, "redis", f"CONFIG SET {slow}") == ["OK"]
    wait_until_name_is_free(cluster, backup)
    run_action(cluster, leader, "restore", **{"backup-id": backup})

    def not_in_maintenance() -> list[str]:
        units = (APP, *cluster.units())
        return [
            text
            for u in units
            for text in cluster.status_mismatch(u, "maintenance", "verifying and loading")
        ]

    cluster.until(not_in_maintenance)
    cluster.ask(primary, "redis", "CONFIG SET key-load-delay 0")
    cluster.wait_for_status(leader, "active", f"{backup} was restored")
    cluster.until(lambda: cluster.health_problems(3))


@pytest.mark.parametrize("phase", [".", "loading", "restored"])
def test_status_reports_outcome_of_restore_interrupted_by_pod_kill(cluster: Cluster, phase: str):
    cluster.model.wait_idle(hold_s=3.0)
    unit = cluster.leader()
    assert cluster.ask(cluster.primary(), "redis", "FLUSHALL", "SET order:backup 1") == ["OK"] * 2
    backup = run_action(cluster, unit, "create-backup")["backup-id"]
    assert cluster.ask(cluster.primary(), "redis", "RENAME order:backup order:old") == ["OK"]
    wait_until_name_is_free(cluster, backup)
    with ThreadPoolExecutor() as pool:
        pool.submit(cluster.model.run, unit, "restore", {"backup-id": backup})
        wait_command = f"until grep -qs {phase} {RESTORE_STATE}; do sleep 0.02; done"
        cluster.model.exec(unit, "redis", ["sh", "-c", wait_command], timeout_s=120)
        cluster.model.kill_pod(unit)
    cluster.wait_for_status(unit, "active", f"Backup {backup} was")
    is_restored = not cluster.status_mismatch(unit, "active", "was restored")
    assert is_restored or phase != "restored"
    wanted = {"order:backup" if is_restored else "order:old"}
    cluster.until(
        lambda: [u for u in cluster.units() if order_keys(cluster, u) != wanted], hold_s=1.0
    )
    cluster.until(lambda: cluster.health_problems(3))


def test_new_application_with_newer_server_restores_backup(cluster: Cluster):
    model, unit = cluster.model, "copy/0"
    assert cluster.ask(cluster.primary(), "redis", "SET order:moved paid") == ["OK"]
    backup = run_action(cluster, cluster.leader(), "create-backup")["backup-id"]
    model.deploy(cluster.charm, app="copy", resources={"redis-image": newer_server()})
    model.integrate("copy:s3-credentials", f"{object_store.APP}:s3-credentials")

    def workload_status(status) -> dict[str, str]:
        return status["applications"]["copy"]["units"][unit]["workload"]

    model.wait(
        lambda status: workload_status(status)["current"] == "active", 120, "the new application"
    )
    model.wait_idle()
    password = run_action(cluster, unit, "get-initial-admin-password")["redis-password"]
    assert APP in run_action(cluster, unit, "restore", **{"backup-id": backup})["warning"]
    model.wait(
        lambda status: "was restored" in workload_status(status)["message"], 120, "the restore"
    )
    found = model.exec(unit, "redis", ["redis-cli", "-a", password, "GET", "order:moved"])
    assert found.stdout.strip() == "paid"


def test_restore_works_with_tls_without_restarting_redis(tmp_path):
    """The leader sends the backup to another unit, which has a different certificate."""
    with Cluster("restore-tls", tmp_path, hook_errors_only=True) as cluster:
        cluster.form(3)
        with object_store.related(cluster.model, APP, tmp_path):
            fill_mb(cluster, 20)
            enable_tls_with_provider(cluster)
            leader, primary = cluster.replicas()[0], cluster.primary()
            cluster.model.elect(leader)
            cluster.settle()

            before = cluster.run_ids("redis")
            backup = create_backup(cluster, leader)
            assert cluster.ask(primary, "redis", "SET order:later 1") == ["OK"]
            wait_until_name_is_free(cluster, backup)
            run_action(cluster, leader, "restore", **{"backup-id": backup})
            cluster.wait_for_status(leader, "active", f"{backup} was restored")
            cluster.until(lambda: cluster.health_problems(3))
            assert [unit for unit in cluster.units() if order_keys(cluster, unit)] == []
            assert (cluster.run_ids("redis"), len(before)) == (before, 3)


def test_single_unit_with_unreadable_aof_recovers_from_backup(tmp_path):
    unit = f"{APP}/0"
    with Cluster("unreadable", tmp_path, period_s=None) as cluster:
        cluster.form(1)
        with object_store.related(cluster.model, APP, tmp_path):
            cluster.model.wait_idle()
            cluster.ask(unit, "redis", "SET order:1 paid")
            backup = create_backup(cluster, unit)

            def wait_for_message(text: str) -> None:
                cluster.model.wait(lambda _: text in str(cluster.not_active(1)), 120, text)

            sh(cluster, unit, TRUNCATE_BASE)
            wait_for_message(".base.rdb")
            sh(cluster, unit, "mv /var/lib/redis/appendonlydir /var/lib/redis/unreadable")
            cluster.model.kill_pod(unit, graceful=True)
            wait_for_message("run start-empty")
            run_action(cluster, unit, "start-empty", application=APP)
            cluster.restore(1)
            run_action(cluster, unit, "restore", **{"backup-id": backup})
            cluster.wait_for_status(unit, "active", f"{backup} was restored")
            assert order_keys(cluster, unit) == {"order:1"}
