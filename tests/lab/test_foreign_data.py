# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Volumes of a removed application, given to a new one of the same name in the same model."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.sandbox import RUN
from lab.waiting import wait_until
from tests.lab.helpers.lab_cluster import RELAXED, cli, wait_with_log
from trials.cluster import APP, Cluster

pytestmark = pytest.mark.long

LIMIT_S = 120.0
UNITS = [f"{APP}/{number}" for number in range(4)]


class Redeployed(Cluster):
    """Pods start only on request. ``snapshot`` has the volume of the first application."""

    def __init__(self, snapshot: Path):
        super().__init__("test-foreign-data", config=RELAXED)
        self.snapshot = snapshot

    def copy(self, source: Path, target: Path) -> None:
        assert self.model.spawn(["cp", "-a", f"{source}/.", str(target)]).wait(LIMIT_S) == 0

    def deploy_again(self, config: dict[str, bool | str], units: int = 3) -> None:
        self.form(1)
        assert self.query(UNITS[0], "SET", "colour", "blue") == "OK"
        self.copy(RUN / "volumes/database-0", self.snapshot)
        # The term of a standby, which must not make the new application read-only.
        (self.snapshot / "term").write_text("1\n")
        self.close()
        self.model.remove_application(APP)
        wait_with_log(self, lambda: list(self.model.status()["applications"]), LIMIT_S)
        self.model.settings({"pod_start_s": 3600})
        self.deploy(units, {**RELAXED, **config}, {})

    def start(self, number: int, is_restored: bool = False) -> None:
        if is_restored:
            self.model.empty_disk(UNITS[number], "database")  # creates the volume
            self.copy(self.snapshot, RUN / f"volumes/database-{number + 1}")
        self.model.return_pod(UNITS[number])

    def start_two_empty_units(self) -> None:
        def not_serving() -> list[str]:
            messages = (self.units()[unit]["workload"]["message"] for unit in UNITS[:2])
            return [text for text in messages if not text.endswith(f"discovered {UNITS[2]}")]

        self.start(0)
        self.start(1)
        wait_with_log(self, not_serving, LIMIT_S)

    def query(self, unit: str, *words: str) -> str:
        password = self.model.run(unit, "get-initial-admin-password").results["redis-password"]
        return self.model.exec(unit, "redis", cli("redis", "-a", password, *words)).stdout.strip()

    def wait_for_colour(self, colour: str, count: int) -> None:
        wait_with_log(self, lambda: self.not_active(count), LIMIT_S, hold_s=2.0)
        assert [self.query(unit, "GET", "colour") for unit in UNITS[:count]] == [colour] * count
        assert [hook for hook in self.model.hooks() if hook.rc > 0 and not hook.cut_off] == []

    def write_colour(self, colour: str) -> None:
        def refusals() -> list[str]:
            primary = self.model.run(UNITS[0], "status").results.get("primary", "none")
            reply = primary in UNITS and self.query(primary, "SET", "colour", colour)
            return [] if reply == "OK" else [f"{primary}: {reply}"]

        wait_with_log(self, refusals, LIMIT_S)

    def wait_until_blocked(self, unit: str) -> None:
        def others() -> list[str]:
            app = self.model.status()["applications"][APP]
            shown = (app["status"], app["units"][unit]["workload"])
            wanted = f"blocked {unit} has data of another deployment"
            texts = [f"{each['current']} {each['message']}" for each in shown]
            return [text for text in texts if not text.startswith(wanted)]

        wait_with_log(self, others, LIMIT_S)


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Redeployed]:
    cluster = Redeployed(tmp_path / "snapshot")
    try:
        yield cluster
    finally:
        cluster.destroy()


@pytest.mark.parametrize("persistence", ["fast", "none"])
def test_single_unit_starts_with_a_restored_volume(cluster: Redeployed, persistence: str):
    cluster.deploy_again({"persistence": persistence}, units=1)
    cluster.start(0, is_restored=True)
    cluster.wait_for_colour("blue", 1)
    cluster.write_colour("green")


def test_late_volume_without_a_mark_is_adopted_before_the_first_write(cluster: Redeployed):
    cluster.deploy_again({})
    (cluster.snapshot / "sentinel/owner").unlink()
    cluster.start_two_empty_units()
    cluster.start(2, is_restored=True)
    cluster.wait_for_colour("blue", 3)
    cluster.write_colour("green")


def test_write_that_arrives_during_an_adoption_cancels_it(cluster: Redeployed):
    cluster.deploy_again({})
    cluster.start_two_empty_units()
    model, primary = cluster.model, cluster.leader()
    password = model.run(primary, "get-initial-admin-password").results["redis-password"]
    cluster.start(2, is_restored=True)
    wait_until(lambda: any("is_stopping" in line for line in model.log()), "it begins", LIMIT_S)
    # A stopping primary serves for another 15 s, since the third unit lacks its data.
    written = model.exec(primary, "redis", cli("redis", "-a", password, "SET", "colour", "red"))
    assert written.stdout.strip() == "OK"
    cluster.wait_until_blocked(UNITS[2])
    done = model.run(UNITS[2], "choose-data", {"keep": "application", "confirm": True})
    assert done.status == "completed", done.message
    cluster.wait_for_colour("red", 3)


def test_operator_chooses_either_side_after_the_first_write(cluster: Redeployed):
    cluster.deploy_again({"failover-quorum": True})
    model = cluster.model
    for number in range(3):
        cluster.start(number)
    wait_with_log(cluster, lambda: cluster.not_active(3), LIMIT_S)
    cluster.write_colour("red")

    model.kill_pod(UNITS[2], hold_s=3600)
    cluster.start(2, is_restored=True)
    cluster.wait_until_blocked(UNITS[2])
    unconfirmed = model.run(UNITS[2], "choose-data", {"keep": "application"})
    assert unconfirmed.status == "failed"
    assert f"written by {APP} in test-foreign-data" in unconfirmed.message
    done = model.run(UNITS[2], "choose-data", {"keep": "application", "confirm": True})
    assert done.status == "completed", done.message
    cluster.wait_for_colour("red", 3)
    cluster.write_colour("red")

    model.add_unit(APP)
    cluster.start(3, is_restored=True)
    cluster.wait_until_blocked(UNITS[3])
    done = model.run(UNITS[3], "choose-data", {"keep": "volume", "confirm": True})
    assert done.status == "completed", done.message
    cluster.wait_for_colour("blue", 4)
    cluster.write_colour("green")

    def quorum_not_in_effect() -> list[str]:
        text = model.run(UNITS[0], "status").results["failover-quorum"]
        return [] if text.startswith("in effect") else [text]

    wait_with_log(cluster, quorum_not_in_effect, LIMIT_S)
