# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Restores to a time from an encrypted recording in a real S3 server. The stories share it."""

from __future__ import annotations

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

import constants as c
from tests.functional.helpers.restore import KEY, OTHER_KEY
from tests.lab.helpers.backups import done
from trials import object_store, rewinding
from trials.cluster import APP, Cluster
from trials.waiting import until

pytestmark = pytest.mark.long
LIMIT_S = 180.0


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    made = Cluster("rewind")
    try:
        made.form(3)
        with object_store.related(made.model, APP, tmp_path_factory.mktemp("store")):
            made.model.config(APP, {"backup-key": key_for(made, APP), "continuous-backup": True})
            made.model.wait_idle(LIMIT_S)
            yield made
    finally:
        made.destroy()


def key_for(cluster: Cluster, app: str, key: str = KEY) -> str:
    secret = cluster.model.add_secret({"key": key})
    cluster.model.grant_secret(secret, app)
    return secret


def wait(missing) -> None:
    outcome = until(missing, LIMIT_S, hold_s=0.0)
    assert outcome.since_s is not None, outcome.missing


def recorded_now(cluster: Cluster) -> str:
    """Return a time with all writes so far, and a period that goes on, when the store has it."""
    for _ in range(2):
        # The first wait may end with a period that begins later. A time is exact to a second.
        moment = rewinding.moment_at(time.monotonic() + 1)
        wait(lambda moment=moment: rewinding.not_recorded(cluster, moment))
    return moment


def write(cluster: Cluster, *commands: str) -> None:
    assert set(cluster.ask(cluster.primary(), "redis", *commands)) == {"OK"}


def orders(cluster: Cluster) -> set[str]:
    """Return the values of the key on all units."""
    return {"".join(cluster.ask(unit, "redis", "GET order")) for unit in cluster.units()}


def restore(cluster: Cluster, moment: str, **more: str) -> None:
    leader = cluster.leader()
    started = done(cluster, leader, "restore", **{"restore-to-time": moment}, **more)["restore"]
    wait(lambda: rewinding.not_restored(cluster, leader, started.split()[-1]))
    cluster.restore(3)


def test_a_flush_is_undone_and_the_old_timeline_stays(cluster: Cluster):
    recorded_now(cluster)
    write(cluster, "SET order early", "SET order last", "FLUSHDB", "SET order later")
    later = recorded_now(cluster)
    (flush,) = rewinding.listed(cluster, "flushes")
    assert flush["before"] == "FLUSHDB"
    restore(cluster, flush["restore-to-time"])
    assert orders(cluster) == {"last"}
    recorded_now(cluster)
    new, hole, old = rewinding.listed(cluster, "periods")
    assert (old["timeline"], hole["restorable"]) == (flush["timeline"], False)
    assert new["timeline"] != old["timeline"]
    restore(cluster, later.replace("T", " ").removesuffix("Z"))
    assert orders(cluster) == {"later"}


def test_a_restore_that_loses_its_pod_in_the_playback_leaves_the_old_data(cluster: Cluster):
    recorded_now(cluster)
    write(cluster, "SET order past")
    past, leader = recorded_now(cluster), cluster.leader()
    write(cluster, "SET order present")
    # The helper takes the settings of the unit, and so needs minutes for the base.
    slow = f"echo key-load-delay 100000000 >>{c.REDIS_CONF}"
    cluster.model.exec(leader, "redis", ["sh", "-c", slow])
    with ThreadPoolExecutor() as pool:
        pool.submit(cluster.model.run, leader, "restore", {"restore-to-time": past})
        waits = f"until test -e {c.LIVE_DIR}/playback; do sleep 0.02; done"
        cluster.model.exec(leader, "sentinel", ["sh", "-c", waits], timeout_s=120)
        cluster.model.kill_pod(leader)

    def shown(status) -> str:
        return status["applications"][APP]["units"][leader]["workload"]["message"]

    cluster.model.wait(lambda status: f"{past} was not restored" in shown(status), LIMIT_S, "that")
    cluster.restore(3)
    assert orders(cluster) == {"present"}
    assert "restore-" not in cluster.model.exec(leader, "redis", ["ls", c.STORAGE_DIR]).stdout


def test_another_application_with_a_newer_server_restores_a_time(cluster: Cluster):
    model, unit = cluster.model, "copy/0"
    recorded_now(cluster)
    write(cluster, "SET order copied")
    params = {"restore-to-time": recorded_now(cluster)}
    model.deploy(cluster.charm, app="copy", resources={"redis-image": "valkey-9"})
    model.integrate("copy:s3-credentials", f"{object_store.APP}:s3-credentials")

    def shown(status) -> dict[str, str]:
        return status["applications"]["copy"]["units"][unit]["workload"]

    model.wait(lambda status: shown(status)["current"] == "active", LIMIT_S, "the application")
    model.config("copy", {"backup-key": key_for(cluster, "copy", OTHER_KEY)})
    model.wait_idle(60, hold_s=1.0)
    assert "does not decrypt it" in model.run(unit, "restore", params).message
    model.config("copy", {"backup-key": key_for(cluster, "copy")})
    model.wait_idle(60, hold_s=1.0)
    assert APP in done(cluster, unit, "restore", **params)["warning"]
    model.wait(lambda status: "was restored" in shown(status)["message"], LIMIT_S, "the restore")
    password = done(cluster, unit, "get-initial-admin-password")["redis-password"]
    found = model.exec(unit, "redis", ["valkey-cli", "-a", password, "GET", "order"])
    assert found.stdout.strip() == "copied"
    model.remove_application("copy")


def test_after_the_loss_of_all_volumes_latest_has_the_lost_data(cluster: Cluster):
    recorded_now(cluster)
    write(cluster, "SET order lost")
    recorded_now(cluster)
    units = cluster.alive()
    for unit in units:
        cluster.model.kill_pod(unit, hold_s=3.0)
    for unit in units:
        cluster.model.empty_disk(unit, "database")

    def says_so(status) -> bool:
        return "start-empty" in status["applications"][APP]["status"]["message"]

    cluster.model.wait(says_so, LIMIT_S, "the status of the application")
    done(cluster, cluster.leader(), "start-empty", application=APP)
    cluster.restore(3)
    write(cluster, "SET order new")
    recorded_now(cluster)
    restore(cluster, "latest")
    assert orders(cluster) == {"lost"}
