# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Volumes of a removed application, given to a new one of the same name in the same model."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.sandbox import RUN
from lab.waiting import wait_until
from tests.lab.helpers.lab_cluster import LIMIT_S, RELAXED, Cluster, cli
from trials.clients import topology
from trials.cluster import APP

pytestmark = pytest.mark.long

SNAPSHOT = "snapshot"
"""The folder with the volume of the first application."""
UNITS = [f"{APP}/{number}" for number in range(4)]


def copy(cluster: Cluster, source: Path, target: Path) -> None:
    assert cluster.model.spawn(["cp", "-a", f"{source}/.", str(target)]).wait(LIMIT_S) == 0


def deploy_again(cluster: Cluster, config: dict[str, bool | str], units: int = 3) -> None:
    """Keep the volume of a first application, and deploy one whose pods start on request."""
    cluster.form(1)
    assert query(cluster, UNITS[0], "SET", "colour", "blue") == "OK"
    copy(cluster, RUN / "volumes/database-0", cluster.folder / SNAPSHOT)
    # The term of a standby, which must not make the new application read-only.
    (cluster.folder / SNAPSHOT / "term").write_text("1\n")
    cluster.close()
    cluster.model.remove_application(APP)
    cluster.until(lambda: list(cluster.model.status()["applications"]), LIMIT_S)
    cluster.model.settings({"pod_start_s": 3600})
    cluster.deploy(units, {**RELAXED, **config}, {})


def start(cluster: Cluster, number: int, is_restored: bool = False) -> None:
    if is_restored:
        cluster.model.empty_disk(UNITS[number], "database")  # creates the volume
        copy(cluster, cluster.folder / SNAPSHOT, RUN / f"volumes/database-{number + 1}")
    cluster.model.return_pod(UNITS[number])


def start_two_empty_units(cluster: Cluster) -> None:
    """Wait until they serve. Their statuses show only progress while the third is missing."""

    def not_starting() -> list[str]:
        messages = (cluster.units()[unit]["workload"]["message"] for unit in UNITS[:2])
        return [text for text in messages if text != "Starting: waiting for all units to be ready"]

    def not_serving(probe: topology.Probe) -> list[str]:
        views, _, _ = probe.query()
        if found := topology.problems({unit: views[unit] for unit in UNITS[:2]}, 2):
            return found
        return list(filter(None, [cluster.run("status").get("writes-refused")]))

    start(cluster, 0)
    start(cluster, 1)
    cluster.until(not_starting, LIMIT_S)
    # The cluster's own probe has the passwords of the first application.
    with topology.Probe(cluster.model, APP) as probe:
        cluster.until(lambda: not_serving(probe), LIMIT_S)


def query(cluster: Cluster, unit: str, *words: str) -> str:
    password = cluster.model.run(unit, "get-initial-admin-password").results["redis-password"]
    return cluster.model.exec(unit, "redis", cli("redis", "-a", password, *words)).stdout.strip()


def wait_for_colour(cluster: Cluster, colour: str, count: int) -> None:
    cluster.until(lambda: cluster.not_active(count), LIMIT_S, hold_s=2.0)
    assert [query(cluster, unit, "GET", "colour") for unit in UNITS[:count]] == [colour] * count
    assert [hook for hook in cluster.model.hooks() if hook.rc > 0 and not hook.cut_off] == []


def write_colour(cluster: Cluster, colour: str) -> None:
    def refusals() -> list[str]:
        primary = cluster.model.run(UNITS[0], "status").results.get("primary", "none")
        reply = primary in UNITS and query(cluster, primary, "SET", "colour", colour)
        return [] if reply == "OK" else [f"{primary}: {reply}"]

    cluster.until(refusals, LIMIT_S)


def wait_until_blocked(cluster: Cluster, unit: str) -> None:
    def others() -> list[str]:
        app = cluster.model.status()["applications"][APP]
        shown = (app["status"], app["units"][unit]["workload"])
        wanted = f"blocked {unit} has data of another deployment"
        texts = [f"{each['current']} {each['message']}" for each in shown]
        return [text for text in texts if not text.startswith(wanted)]

    cluster.until(others, LIMIT_S)


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    with Cluster("test-foreign-data", tmp_path, RELAXED, period_s=None) as cluster:
        yield cluster


@pytest.mark.parametrize("persistence", ["fast", "none"])
def test_single_unit_starts_with_a_restored_volume(cluster: Cluster, persistence: str):
    deploy_again(cluster, {"persistence": persistence}, units=1)
    start(cluster, 0, is_restored=True)
    wait_for_colour(cluster, "blue", 1)
    write_colour(cluster, "green")


def test_late_volume_without_a_mark_is_adopted_before_the_first_write(cluster: Cluster):
    deploy_again(cluster, {})
    (cluster.folder / SNAPSHOT / "sentinel/owner").unlink()
    start_two_empty_units(cluster)
    start(cluster, 2, is_restored=True)
    wait_for_colour(cluster, "blue", 3)
    write_colour(cluster, "green")


def test_write_that_arrives_during_an_adoption_cancels_it(cluster: Cluster):
    deploy_again(cluster, {})
    start_two_empty_units(cluster)
    model, primary = cluster.model, cluster.leader()
    password = model.run(primary, "get-initial-admin-password").results["redis-password"]
    start(cluster, 2, is_restored=True)
    wait_until(lambda: any("is_stopping" in line for line in model.log()), "it begins", LIMIT_S)
    # A stopping primary serves for another 15 s, since the third unit lacks its data.
    written = model.exec(primary, "redis", cli("redis", "-a", password, "SET", "colour", "red"))
    assert written.stdout.strip() == "OK"
    wait_until_blocked(cluster, UNITS[2])
    done = model.run(UNITS[2], "choose-data", {"keep": "application", "confirm": True})
    assert done.status == "completed", done.message
    wait_for_colour(cluster, "red", 3)


def test_operator_chooses_either_side_after_the_first_write(cluster: Cluster):
    deploy_again(cluster, {"failover-quorum": True})
    model = cluster.model
    for number in range(3):
        start(cluster, number)
    cluster.until(lambda: cluster.not_active(3), LIMIT_S)
    write_colour(cluster, "red")

    model.kill_pod(UNITS[2], hold_s=3600)
    start(cluster, 2, is_restored=True)
    wait_until_blocked(cluster, UNITS[2])
    unconfirmed = model.run(UNITS[2], "choose-data", {"keep": "application"})
    assert unconfirmed.status == "failed"
    assert f"written by {APP} in test-foreign-data" in unconfirmed.message
    done = model.run(UNITS[2], "choose-data", {"keep": "application", "confirm": True})
    assert done.status == "completed", done.message
    wait_for_colour(cluster, "red", 3)
    write_colour(cluster, "red")

    model.add_unit(APP)
    start(cluster, 3, is_restored=True)
    wait_until_blocked(cluster, UNITS[3])
    choice = {"keep": "volume", "confirm": True}
    set_format = "printf REDIS0099 | dd conv=notrunc of=$(ls /var/lib/redis/appendonlydir/*.rdb)"
    model.exec(UNITS[3], "redis", ["sh", "-c", set_format])
    refused = model.run(UNITS[3], "choose-data", choice)
    assert refused.status == "failed" and "version 99" in refused.message
    assert [query(cluster, unit, "GET", "colour") for unit in UNITS[:3]] == ["red"] * 3
    base = f"{RUN}/volumes/database-4/appendonlydir"
    copy(cluster, cluster.folder / SNAPSHOT / "appendonlydir", Path(base))
    done = model.run(UNITS[3], "choose-data", choice)
    assert done.status == "completed", done.message
    wait_for_colour(cluster, "blue", 4)
    write_colour(cluster, "green")

    def quorum_not_in_effect() -> list[str]:
        text = model.run(UNITS[0], "status").results["failover-quorum"]
        return [] if text.startswith("in effect") else [text]

    cluster.until(quorum_not_in_effect, LIMIT_S)
