# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refreshes from the latest release, and rollbacks to it."""

from pathlib import Path
from typing import Any

import pytest

import constants as c
from lab import Model
from lab.waiting import wait_until_clear
from tests.golden import unpack_previous
from tests.lab.helpers import outages, quorum, releases
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, RELAXED, ROOT, Cluster, cli
from trials import sides
from trials.ca import CertificateAuthority
from trials.cluster import FORMING_LIMIT_S, ROLL_LIMIT_S

pytestmark = [pytest.mark.long, pytest.mark.real_processes]

JUJU_4: dict[str, Any] = {"juju_version": "4.0.18"}
UNITS = [f"{APP}/{number}" for number in range(3)]


def not_on_latest_revision(cluster: Cluster) -> list[str]:
    status = cluster.model.objects("statefulsets")[APP]["status"]
    is_held = status["currentRevision"] != status["updateRevision"]
    return [str(status)] if is_held else cluster.rolling() + cluster.not_active(len(UNITS))


def test_rollback_and_refresh_keep_data_and_safety_options(tmp_path: Path):
    kept = {"tls-auth-clients": True, "failover-quorum": True}
    with Cluster("back-mutual", tmp_path, period_s=None, **JUJU_4) as cluster:
        model = cluster.model
        certificate = ("--cert", c.CLIENT_CERT, "--key", c.CLIENT_CERT)
        files = CertificateAuthority("unit CA").issue("redis").write(tmp_path)
        cluster.deploy(len(UNITS), {**RELAXED, "enable-tls": True, **kept}, files)
        model.trust(APP)
        wait_until_clear(lambda: cluster.not_active(len(UNITS)), FORMING_LIMIT_S)
        model.wait_idle(LIMIT_S, hold_s=3.0)
        password = model.run(UNITS[0], "get-initial-admin-password").results["redis-password"]

        def replies(*args: str) -> list[str]:
            command = cli("redis", "--tls", "--insecure", "-a", password, *args)
            return [model.exec(unit, "redis", command).stdout.strip() for unit in UNITS]

        def refresh(charm: Path) -> None:
            """Refresh the leader last, so that units run against the other revision's databag."""
            model.elect(UNITS[0])
            model.refresh(APP, charm)
            wait_until_clear(lambda: not_on_latest_revision(cluster), ROLL_LIMIT_S, hold_s=3.0)

        quorum.wait_until_in_effect(cluster)
        assert "PONG" not in replies("PING")
        assert "OK" in replies(*certificate, "SET", "order", "paid")

        for charm in (unpack_previous(tmp_path), ROOT):
            refresh(charm)
            quorum.wait_until_in_effect(cluster)
            assert "PONG" not in replies("PING")
            assert replies(*certificate, "GET", "order") == ["paid"] * len(UNITS)
        assert [hook for hook in model.hooks() if hook.rc > 0 and not hook.cut_off] == []


def refresh_under_writes(cluster: Cluster, charm: Path) -> None:
    """Refresh, and assert that no write is lost, and that no status was ever blocked."""
    cluster.model.refresh(APP, charm)
    releases.wait_for_end_of_refresh(cluster)
    histories = [each for name in cluster.units() for each in cluster.model.status_log(name)]
    assert [each for each in histories if each["current"] == "blocked"] == []


@pytest.mark.parametrize("first_primary", UNITS[:2])
def test_two_units_refresh_and_roll_back_under_writes(tmp_path: Path, first_primary: str):
    released = unpack_previous(tmp_path)
    with Cluster("back-pair", tmp_path, charm=released) as cluster:
        cluster.form(2)
        cluster.model.trust(APP)

        def eligible_replica() -> list[str]:
            lines = cluster.ask(cluster.replicas()[0], "redis", "CONFIG GET replica-priority")
            return [] if lines[1:] == [str(c.NOT_ELIGIBLE)] else lines

        for charm in (ROOT, released):
            if cluster.primary() != first_primary:
                cluster.switch_to(first_primary)
            cluster.settle()
            refresh_under_writes(cluster, charm)
            assert cluster.primary() == UNITS[1], "the last pod has handed over"
            cluster.until(eligible_replica)


def test_failover_quorum_stays_in_effect_through_refresh_and_rollback(tmp_path: Path):
    released = unpack_previous(tmp_path)
    with Cluster("back-default", tmp_path, charm=released) as cluster:
        cluster.form(len(UNITS))
        cluster.model.trust(APP)
        cluster.model.elect(UNITS[2])
        quorum.wait_until_in_effect(cluster)
        for charm in (ROOT, released):
            refresh_under_writes(cluster, charm)
            quorum.wait_until_in_effect(cluster)


@pytest.mark.parametrize("units", [2, 3])
def test_all_pods_die_after_refresh_rollback_and_refresh_and_lose_nothing(
    tmp_path: Path, units: int
):
    """The release keeps no position, so those of the first refresh are stale at the second."""
    released = unpack_previous(tmp_path)
    with Cluster("back-and-forth", tmp_path, charm=released) as cluster:
        cluster.form(units)
        cluster.model.trust(APP)
        orders = outages.Orders(cluster)
        for charm in (ROOT, released, ROOT):
            if units > 2:
                quorum.wait_until_in_effect(cluster)
            orders.confirm(cluster.primary(), 1000, units - 1)
            refresh_under_writes(cluster, charm)
            assert orders.missing() == []

        # The primary dies last, so it may have acknowledged writes that only its file has.
        pods = (*cluster.replicas(), cluster.primary())
        with cluster.restarting("redis", *pods):
            outages.kill_pods(cluster, *pods)
            outages.return_pods(cluster, *pods)
        cluster.settle()
        assert orders.missing() == []


def test_standby_replicates_through_refresh_and_is_promoted(tmp_path: Path):
    """Only the standby is refreshed; the source keeps the released charm."""
    released, model = unpack_previous(tmp_path), Model("released-standby")
    writers = sides.SideWriters(model, tmp_path)
    try:
        main = sides.Application(model, "main").deploy(3, charm=released)
        standby = sides.Application(model, "standby").deploy(3, charm=released)

        def until_replicated() -> None:
            writers.until_served("main")
            for unit in standby.units():
                wait_until_clear(
                    lambda unit=unit: writers.lost(standby.redis(unit)), sides.LIMIT_S
                )

        main.until_serving()
        main.service.fill(2)
        writers.start("main", main.service)
        standby.set_source(main.run("get-follower-credentials"))
        until_replicated()
        standby.until_active()
        writers.start("standby", standby.service)

        model.refresh(standby.app, ROOT)
        standby.until_standby()
        until_replicated()
        assert writers.order() == ["main"]

        assert standby.run("promote-to-primary")["lost"] == "nothing"
        writers.until_served("standby")
        standby.until_serving()
        assert writers.lost(standby.service) == []
        assert standby.service.checksum() == main.service.checksum()
        assert writers.order() == ["main", "standby"]
        assert [hook for hook in model.hooks() if hook.rc > 0 and not hook.cut_off] == []
    finally:
        writers.stop()
        model.destroy()
