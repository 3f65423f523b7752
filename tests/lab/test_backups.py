# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backups to a real S3 server, under clients that write."""

from __future__ import annotations

import json
import secrets
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone

import pytest

from constants import RESTORE_STATE
from core.backups import name_at
from tests.functional.helpers.restore import KEY, OTHER_KEY
from tests.lab.helpers.backups import done, listed, lost_of_backup
from tests.lab.helpers.damage import SHORT_BASE, sh
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster
from tests.lab.security.helpers.authority import go_to_tls
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials import cluster as trials_cluster
from trials import object_store, rewinding
from trials.authority import Authority
from trials.filling import fill_mb
from trials.waiting import until


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Yield three units with a store behind TLS, whose authority only the relation names."""
    folder = tmp_path_factory.mktemp("backups")
    made = Cluster("backups", folder)
    try:
        made.form(3)
        with object_store.related(made.model, APP, folder, Authority("of the store")):
            made.model.wait_idle(60, hold_s=1.0)
            yield made
    finally:
        made.destroy()


def logged(cluster: Cluster, *words: str) -> list[str]:
    """Return the lines of Juju's log that have all of some words."""
    return [line for line in cluster.model.log() if all(each in line for each in words)]


@pytest.mark.long
def test_a_backup_is_made_on_any_unit(cluster: Cluster):
    primary, replicas = cluster.primary(), cluster.replicas()
    names = []
    for unit in (primary, replicas[0]):
        results = done(cluster, unit, "create-backup")
        assert results["backup-status"] == "finished"
        names.append(results["backup-id"])
    found = json.loads(done(cluster, replicas[1], "list-backups", output="json")["backups"])
    assert [each["backup-id"] for each in found] == names[::-1]
    cluster.settle()


@pytest.mark.long
def test_wrong_keys_fail_the_action_and_are_shown(cluster: Cluster):
    right = cluster.model.config(object_store.APP)["info"]
    unit = cluster.replicas()[0]
    cluster.model.config(
        object_store.APP, {"info": json.dumps({**json.loads(right), "secret-key": "no"})}
    )
    cluster.model.wait_idle(60, hold_s=0.5)
    result = cluster.model.run(unit, "create-backup")
    assert result.status == "failed"
    assert "SignatureDoesNotMatch" in result.message
    cluster.until(lambda: cluster.shows(unit, "active", "SignatureDoesNotMatch"))
    cluster.tick(unit)
    assert len(logged(cluster, "WARNING", result.message)) == 1
    cluster.model.config(object_store.APP, {"info": right})
    cluster.model.wait_idle(60, hold_s=0.5)
    done(cluster, unit, "create-backup")
    cluster.settle()


@pytest.mark.long
def test_a_backup_that_is_cancelled_is_not_listed(cluster: Cluster):
    unit = cluster.replicas()[0]
    cluster.ask(cluster.primary(), "redis", *(f"SET slow:{number} 1" for number in range(30)))
    cluster.ask(unit, "redis", "CONFIG SET rdb-key-save-delay 1000000")
    results = done(cluster, unit, "create-backup")
    assert results["backup-status"] == "running"
    done(cluster, unit, "cancel-backup")
    cluster.ask(unit, "redis", "CONFIG SET rdb-key-save-delay 0")
    cluster.until(lambda: cluster.shows(unit, "active", "it was cancelled"))
    busy = "rdb_bgsave_in_progress:1"
    cluster.until(lambda: [busy] * (busy in cluster.ask(unit, "redis", "INFO persistence")))
    assert results["backup-id"] not in listed(cluster)


@pytest.mark.long
def test_a_killed_backup_is_logged_without_any_event(cluster: Cluster):
    unit = cluster.replicas()[0]
    cluster.ask(cluster.primary(), "redis", *(f"SET slow:{number} 1" for number in range(30)))
    cluster.ask(unit, "redis", "CONFIG SET rdb-key-save-delay 1000000")
    name = done(cluster, unit, "create-backup")["backup-id"]
    cluster.model.exec(unit, "charm", ["sh", "-c", f"kill -KILL $(cat {lock_of(unit)})"])
    cluster.ask(unit, "redis", "CONFIG SET rdb-key-save-delay 0")
    cluster.until(lambda: cluster.shows(unit, "active", "its process was killed"))
    assert len(logged(cluster, "WARNING", f"Backup {name} failed")) == 1
    busy = "rdb_bgsave_in_progress:1"
    cluster.until(lambda: [busy] * (busy in cluster.ask(unit, "redis", "INFO persistence")))


def lock_of(unit: str) -> str:
    return f"/var/lib/juju/agents/unit-{unit.replace('/', '-')}/charm/job/job.lock"


@pytest.mark.long
@pytest.mark.timeout(600)
def test_the_schedule_needs_no_event_of_juju(cluster: Cluster):
    def next_minute() -> None:
        due = name_at(time.time() + 60)[:16]
        cluster.until(lambda: [] if logged(cluster, due, "finished:") else [due], limit_s=150)

    cluster.model.config(APP, {"backup-schedule": "* * * * *"})
    cluster.model.wait_idle(60, hold_s=1.0)
    cluster.model.kill_process(cluster.leader(), "redis", "wake-charm")
    next_minute()
    lost = cluster.leader()
    cluster.model.kill_pod(lost, graceful=True)
    cluster.model.elect(next(unit for unit in cluster.units() if unit != lost))
    cluster.settle()
    next_minute()
    cluster.model.config(APP, {"backup-schedule": ""})
    cluster.settle()


@pytest.mark.long
def test_last_seven_of_a_month_of_nightly_backups_are_kept(cluster: Cluster):
    by_hand = done(cluster, cluster.leader(), "create-backup")["backup-id"]
    cluster.model.config(APP, {"backup-schedule": "0 2 * * *", "backup-retention": "7, 30d"})
    cluster.model.wait_idle(60, hold_s=1.0)
    today, began_s = datetime.now(timezone.utc), time.monotonic()

    def nights(until: int) -> list[str]:
        """Return what is not as it should be after so many nights."""
        days = [f"{today + timedelta(days=day):%Y-%m-%d}" for day in range(until, 0, -1)]
        found = listed(cluster)
        made = [name[:10] for name in found[: found.index(by_hand)]]
        return [] if made == days[:7] else [f"there are backups of {made}"]

    for night in range(1, 31):
        pass_night(cluster, night)
        # Each listing shows all nights since the one before.
        if night % 6 == 0:
            assert nights(night) == []
    print(f"a month took {time.monotonic() - began_s:.0f} s")
    for night in (31, 32, 33):
        # What was lost with the pod is made up for by the next leader.
        lost = cluster.leader()
        cluster.model.settings({"days_ahead": night})
        cluster.tick(lost)
        cluster.model.kill_pod(lost)
        cluster.model.elect(next(unit for unit in cluster.units() if unit != lost))
        cluster.until(lambda until=night: nights(until), tick=True)
        cluster.settle()
    cluster.tick(cluster.leader())
    cluster.until(lambda: nights(33), hold_s=3.0)
    cluster.model.config(APP, {"backup-schedule": "", "backup-retention": ""})
    cluster.model.settings({"days_ahead": 0})
    cluster.settle()


def pass_night(cluster: Cluster, night: int) -> None:
    """Move the clock on, and wait until the work that the leader starts then has ended."""
    leader = cluster.leader()
    cluster.model.settings({"days_ahead": night})
    cluster.tick(leader)
    waits = ["flock", "--shared", lock_of(leader), "true"]
    assert cluster.model.exec(leader, "charm", waits).returncode == 0


def encrypt(cluster: Cluster, name: str, key: str) -> None:
    """Have backups encrypted by a key of age-keygen."""
    secret = cluster.model.add_secret({"key": key}, name)
    cluster.model.grant_secret(secret, APP)
    cluster.model.config(APP, {"backup-key": secret})


def keys(cluster: Cluster, unit: str) -> set[str]:
    return set(filter(None, cluster.ask(unit, "redis", "KEYS order:*")))


def test_restore_brings_back_deleted_data(cluster: Cluster):
    """The story of docs/how-to/back-up.md; late, since clients lose what they wrote.

    Two clients write all the while. They get back what they wrote before the backup.
    """
    primary = cluster.primary()
    encrypt(cluster, "first", KEY)
    orders = {f"order:{number}" for number in range(50)}
    assert cluster.ask(primary, "redis", *(f"SET {each} paid" for each in orders)) == ["OK"] * 50
    asked_s = time.monotonic()
    backup = done(cluster, cluster.replicas()[0], "create-backup")["backup-id"]
    cluster.until(lambda: [] if backup in listed(cluster) else ["it is not listed"])

    assert cluster.ask(primary, "redis", "FLUSHALL", "SET order:new paid") == ["OK", "OK"]

    # With another key nothing moves.
    encrypt(cluster, "second", OTHER_KEY)
    refused = cluster.model.run(cluster.leader(), "restore", {"backup-id": backup})
    assert "the backup-key secret does not decrypt it" in refused.message
    assert cluster.primary() == primary
    cluster.model.update_secret("second", {"key": f"{OTHER_KEY}\n{KEY}"})

    results = done(cluster, cluster.leader(), "restore", **{"backup-id": backup})
    assert results["restore"] == f"initiated for {backup}"
    cluster.until(lambda: cluster.shows(cluster.leader(), "active", f"{backup} was restored"))
    cluster.until(
        lambda: [unit for unit in cluster.units() if keys(cluster, unit) != orders], hold_s=1.0
    )
    assert cluster.primary() == primary
    assert lost_of_backup(cluster, asked_s) == {}
    assert len(logged(cluster, f"Backup {backup} finished")) == 1
    assert len(logged(cluster, f"Backup {backup} was restored")) == 1

    # And back again.
    done(cluster, cluster.leader(), "restore", **{"backup-id": results["saved-as"]})
    cluster.until(
        lambda: [unit for unit in cluster.units() if keys(cluster, unit) != {"order:new"}]
    )


def recorded_now(cluster: trials_cluster.Cluster) -> str:
    """Return a time with all writes so far, when it can be restored."""
    for _ in range(2):
        # The first wait may end with a recovery window that starts later.
        moment = rewinding.moment_at(time.monotonic() + 1)
        waited = until(lambda at=moment: rewinding.not_recorded(cluster, at), LIMIT_S, hold_s=0)
        assert waited.since_s is not None, waited.missing
    return moment


def test_a_point_in_time_is_rehearsed_and_restored(cluster: Cluster):
    """The story of docs/how-to/restore-to-a-time.md."""
    cluster.model.config(APP, {"continuous-backup": True})
    cluster.model.wait_idle(LIMIT_S, hold_s=1.0)
    leader, primary = cluster.leader(), cluster.primary()
    recorded_now(cluster)
    assert cluster.ask(primary, "redis", "FLUSHALL", "SET order:past paid") == ["OK", "OK"]
    params = {"restore-to-time": recorded_now(cluster)}
    assert cluster.ask(primary, "redis", "RENAME order:past order:present") == ["OK"]

    done(cluster, leader, "restore", **params, **{"dry-run": True})
    cluster.until(lambda: cluster.shows(leader, "active", f"{params['restore-to-time']} passed"))
    assert keys(cluster, primary) == {"order:present"}

    done(cluster, leader, "restore", **params)
    cluster.until(lambda: rewinding.not_restored(cluster, leader, params["restore-to-time"]))
    cluster.until(lambda: [u for u in cluster.units() if keys(cluster, u) != {"order:past"}])
    cluster.until(lambda: cluster.shows(APP, "active", "Continuous backup has a gap"))
    cluster.model.config(APP, {"continuous-backup": False})
    cluster.model.wait_idle(LIMIT_S, hold_s=1.0)


@pytest.mark.long
def test_a_full_cache_is_restored_in_place_to_a_point_in_time(tmp_path):
    cluster = Cluster("full-cache", tmp_path, {"maxmemory-policy": "allkeys-lru"}, memory_mb=512)
    try:
        cluster.form(1)
        (unit,) = cluster.alive()
        with object_store.related(cluster.model, APP, tmp_path):
            script = "for n = 1, 2000 do redis.call('SETRANGE', ARGV[1] .. n, 9999, 'x') end"
            cluster.ask(unit, "redis", *(f'EVAL "{script}" 0 page:{n}:' for n in range(18)))
            assert "evicted_keys:0" not in cluster.ask(unit, "redis", "INFO stats")
            cluster.model.config(APP, {"continuous-backup": True})
            cluster.settle(1)
            recorded_now(cluster)
            assert cluster.ask(unit, "redis", "SET order:past paid") == ["OK"]
            moment = recorded_now(cluster)
            assert cluster.ask(unit, "redis", "RENAME order:past order:present") == ["OK"]
            server = cluster.model.pids(unit, "redis", "redis-server")

            done(cluster, unit, "restore", **{"restore-to-time": moment})

            cluster.until(lambda: rewinding.not_restored(cluster, unit, moment))
            assert keys(cluster, unit) == {"order:past"}
            assert server[0] in cluster.model.pids(unit, "redis", "redis-server")
    finally:
        cluster.destroy()


@pytest.mark.long
def test_no_unit_is_active_while_the_primary_loads_a_backup(cluster: Cluster):
    primary, leader = cluster.primary(), cluster.leader()
    # Redis answers after every 1024 bytes that it has loaded, so the values must not compress.
    writes = (f"SET slow:{n} {secrets.token_hex(600)}" for n in range(600))
    cluster.ask(primary, "redis", "FLUSHALL", *writes)
    backup = done(cluster, leader, "create-backup")["backup-id"]
    cluster.until(lambda: [] if backup in listed(cluster) else ["it is not listed"])
    slow = "key-load-delay 80000 loading-process-events-interval-bytes 1024"
    assert cluster.ask(primary, "redis", f"CONFIG SET {slow}") == ["OK"]
    done(cluster, leader, "restore", **{"backup-id": backup})

    def others() -> list[str]:
        units = (APP, *cluster.units())
        return [
            text
            for u in units
            for text in cluster.shows(u, "maintenance", "verifying and loading")
        ]

    cluster.until(others)
    cluster.ask(primary, "redis", "CONFIG SET key-load-delay 0")
    cluster.until(lambda: cluster.shows(leader, "active", f"{backup} was restored"))
    cluster.until(lambda: cluster.wrong(3))


@pytest.mark.long
@pytest.mark.parametrize("noted", [".", "loading", "restored"])
def test_after_a_lost_pod_the_status_says_which_data_serve(cluster: Cluster, noted: str):
    cluster.model.wait_idle(90, hold_s=3.0)
    unit = cluster.leader()
    assert cluster.ask(cluster.primary(), "redis", "FLUSHALL", "SET order:backup 1") == ["OK"] * 2
    backup = done(cluster, unit, "create-backup")["backup-id"]
    assert cluster.ask(cluster.primary(), "redis", "RENAME order:backup order:old") == ["OK"]
    with ThreadPoolExecutor() as pool:
        pool.submit(cluster.model.run, unit, "restore", {"backup-id": backup})
        waits = f"until grep -qs {noted} {RESTORE_STATE}; do sleep 0.02; done"
        cluster.model.exec(unit, "redis", ["sh", "-c", waits], timeout_s=120)
        cluster.model.kill_pod(unit)
    cluster.until(lambda: cluster.shows(unit, "active", f"Backup {backup} was"))
    is_restored = not cluster.shows(unit, "active", "was restored")
    assert is_restored or noted != "restored"
    wanted = {"order:backup" if is_restored else "order:old"}
    cluster.until(lambda: [u for u in cluster.units() if keys(cluster, u) != wanted], hold_s=1.0)


@pytest.mark.long
def test_new_application_with_a_newer_server_restores_a_backup(cluster: Cluster):
    model, unit = cluster.model, "copy/0"
    model.config(APP, {"backup-key": None})
    assert cluster.ask(cluster.primary(), "redis", "SET order:moved paid") == ["OK"]
    backup = done(cluster, cluster.leader(), "create-backup")["backup-id"]
    model.deploy(cluster.charm, app="copy", resources={"redis-image": "valkey-9"})
    model.integrate("copy:s3-credentials", f"{object_store.APP}:s3-credentials")

    def shown(status) -> dict[str, str]:
        return status["applications"]["copy"]["units"][unit]["workload"]

    model.wait(lambda status: shown(status)["current"] == "active", 120, "the new application")
    model.wait_idle(60, hold_s=1.0)
    password = done(cluster, unit, "get-initial-admin-password")["redis-password"]
    assert APP in done(cluster, unit, "restore", **{"backup-id": backup})["warning"]
    model.wait(lambda status: "was restored" in shown(status)["message"], 120, "the restore")
    found = model.exec(unit, "redis", ["valkey-cli", "-a", password, "GET", "order:moved"])
    assert found.stdout.strip() == "paid"


@pytest.mark.long
def test_restore_works_with_tls_and_restarts_no_redis(tmp_path):
    """Each unit has a certificate of its own, and the leader sends the backup to another."""
    cluster = TlsCluster("restore-tls", tmp_path)
    try:
        cluster.form(3)
        with object_store.related(cluster.model, APP, tmp_path):
            fill_mb(cluster, 20)
            go_to_tls(cluster)
            leader, primary = cluster.replicas()[0], cluster.primary()
            cluster.model.elect(leader)
            cluster.settle()

            def runs() -> list[str]:
                infos = (cluster.ask(unit, "redis", "INFO server") for unit in cluster.units())
                return [line for info in infos for line in info if line.startswith("run_id")]

            before = runs()
            backup = done(cluster, leader, "create-backup")["backup-id"]
            cluster.until(lambda: [] if backup in listed(cluster) else ["it is not listed"])
            assert cluster.ask(primary, "redis", "SET order:later 1") == ["OK"]
            done(cluster, leader, "restore", **{"backup-id": backup})
            cluster.until(lambda: cluster.shows(leader, "active", f"{backup} was restored"))
            cluster.until(lambda: cluster.wrong(3))
            assert [unit for unit in cluster.units() if keys(cluster, unit)] == []
            assert (runs(), len(before)) == (before, 3)
    finally:
        cluster.destroy()


@pytest.mark.long
def test_a_single_unit_whose_file_is_unreadable_gets_a_backup_as_the_guide_says(tmp_path):
    cluster, unit = trials_cluster.Cluster("unreadable"), f"{APP}/0"
    try:
        cluster.form(1)
        with object_store.related(cluster.model, APP, tmp_path):
            cluster.model.wait_idle(60, hold_s=1.0)
            cluster.ask(unit, "redis", "SET order:1 paid")
            backup = done(cluster, unit, "create-backup")["backup-id"]

            def shows(words: str) -> None:
                cluster.model.wait(lambda _: words in str(cluster.not_active(1)), 120, words)

            sh(cluster, unit, SHORT_BASE)
            shows(".base.rdb")
            sh(cluster, unit, "mv /var/lib/redis/appendonlydir /var/lib/redis/unreadable")
            cluster.model.kill_pod(unit, graceful=True)
            shows("run start-empty")
            done(cluster, unit, "start-empty", application=APP)
            cluster.restore(1)
            done(cluster, unit, "restore", **{"backup-id": backup})
            assert keys(cluster, unit) == {"order:1"}
    finally:
        cluster.destroy()
