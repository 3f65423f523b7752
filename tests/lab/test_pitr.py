# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Point-in-time recovery from an encrypted archive in a real S3 server."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

import constants as c
from lab.waiting import wait_until_clear
from tests.functional.helpers.restore import KEY, OTHER_KEY
from tests.lab.helpers.backups import (
    assert_restore_is_refused,
    newer_server,
    run_action,
    wait_for_restore_point,
)
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster
from trials import object_store, pitr

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with Cluster("rewind", tmp_path_factory.mktemp("rewind"), period_s=None) as cluster:
        cluster.form(3)
        # A test slows down the loading of the base backup, which needs a key in it.
        write(cluster, "SET order first")
        with object_store.related(cluster.model, APP, cluster.folder):
            cluster.model.config(
                APP, {"backup-key": grant_backup_key(cluster, APP), "continuous-backup": True}
            )
            cluster.model.wait_idle(LIMIT_S)
            yield cluster


def grant_backup_key(cluster: Cluster, app: str, key: str = KEY) -> str:
    secret = cluster.model.add_secret({"key": key})
    cluster.model.grant_secret(secret, app)
    return secret


def write(cluster: Cluster, *commands: str) -> None:
    assert set(cluster.ask(cluster.primary(), "redis", *commands)) == {"OK"}


def orders(cluster: Cluster) -> set[str]:
    """Return the distinct values of the key ``order`` across all units."""
    return {"".join(cluster.ask(unit, "redis", "GET order")) for unit in cluster.units()}


def restore(cluster: Cluster, moment: str, **more: str) -> None:
    leader = cluster.leader()
    started = run_action(cluster, leader, "restore", **{"restore-to-time": moment}, **more)[
        "restore"
    ]
    wait_until_clear(lambda: pitr.not_restored(cluster, leader, started.split()[-1]), LIMIT_S)
    cluster.restore(3)


def test_restore_undoes_flush_and_keeps_old_timeline(cluster: Cluster):
    wait_for_restore_point(cluster)
    write(cluster, "SET order early", "SET order last", "FLUSHDB", "SET order later")
    later = wait_for_restore_point(cluster)
    (flush,) = pitr.listed(cluster, "flushes")
    assert flush["before"] == "FLUSHDB"
    restore(cluster, flush["restore-to-time"])
    assert orders(cluster) == {"last"}
    wait_for_restore_point(cluster)
    new, gap, old = pitr.listed(cluster, "periods")
    assert (old["timeline"], gap["restorable"]) == (flush["timeline"], False)
    assert new["timeline"] != old["timeline"]
    restore(cluster, later.replace("T", " ").removesuffix("Z"))
    assert orders(cluster) == {"later"}


def test_pod_kill_during_replay_keeps_current_data(cluster: Cluster):
    wait_for_restore_point(cluster)
    write(cluster, "SET order past")
    past, leader = wait_for_restore_point(cluster), cluster.leader()
    write(cluster, "SET order present")
    # The temporary Redis inherits this setting, so loading the base backup takes minutes.
    slow = f"echo key-load-delay 100000000 >>{c.REDIS_CONF}"
    cluster.model.exec(leader, "redis", ["sh", "-c", slow])
    with ThreadPoolExecutor() as pool:
        pool.submit(cluster.model.run, leader, "restore", {"restore-to-time": past})
        wait_command = f"until test -e {c.LIVE_DIR}/playback; do sleep 0.02; done"
        cluster.model.exec(leader, "sentinel", ["sh", "-c", wait_command], timeout_s=120)
        cluster.model.kill_pod(leader)

    def unit_status(status) -> str:
        return status["applications"][APP]["units"][leader]["workload"]["message"]

    cluster.model.wait(
        lambda status: f"{past} was not restored" in unit_status(status),
        LIMIT_S,
        "the failed restore",
    )
    cluster.restore(3)
    assert orders(cluster) == {"present"}
    assert "restore-" not in cluster.model.exec(leader, "redis", ["ls", c.STORAGE_DIR]).stdout


def test_other_application_with_newer_server_restores_point_in_time(cluster: Cluster):
    model, unit = cluster.model, "copy/0"
    wait_for_restore_point(cluster)
    write(cluster, "SET order copied")
    params = {"restore-to-time": wait_for_restore_point(cluster)}
    model.deploy(cluster.charm, app="copy", resources={"redis-image": newer_server()})
    model.integrate("copy:s3-credentials", f"{object_store.APP}:s3-credentials")

    def unit_status(status) -> dict[str, str]:
        return status["applications"]["copy"]["units"][unit]["workload"]

    model.wait(
        lambda status: unit_status(status)["current"] == "active", LIMIT_S, "the application"
    )
    model.config("copy", {"backup-key": grant_backup_key(cluster, "copy", OTHER_KEY)})
    model.wait_idle()
    assert_restore_is_refused(cluster, unit, params, "does not decrypt it")
    model.config("copy", {"backup-key": grant_backup_key(cluster, "copy")})
    model.wait_idle()
    warning = run_action(cluster, unit, "restore", **params).get("warning")
    model.wait(
        lambda status: "was restored" in unit_status(status)["message"], LIMIT_S, "the restore"
    )
    # A warning that comes after the action has returned shows only in the status.
    assert APP in (warning or unit_status(model.status())["message"])
    password = run_action(cluster, unit, "get-initial-admin-password")["redis-password"]
    found = model.exec(unit, "redis", ["redis-cli", "-a", password, "GET", "order"])
    assert found.stdout.strip() == "copied"
    model.remove_application("copy")


def test_restore_to_latest_recovers_from_loss_of_all_volumes(cluster: Cluster):
    wait_for_restore_point(cluster)
    write(cluster, "SET order lost")
    wait_for_restore_point(cluster)
    units = cluster.alive()
    for unit in units:
        cluster.model.kill_pod(unit, hold_s=3.0)
    for unit in units:
        cluster.model.empty_disk(unit, "database")

    def suggests_start_empty(status) -> bool:
        return "start-empty" in status["applications"][APP]["status"]["message"]

    cluster.model.wait(suggests_start_empty, LIMIT_S, "the status of the application")
    run_action(cluster, cluster.leader(), "start-empty", application=APP)
    cluster.restore(3)
    write(cluster, "SET order new")
    wait_for_restore_point(cluster)
    restore(cluster, "latest")
    assert orders(cluster) == {"lost"}
