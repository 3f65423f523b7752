# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rollbacks to releases that lack or refuse what is in use, and the documented recovery."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

import constants as c
from lab.waiting import wait_until_clear
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, RELAXED, ROOT, Cluster, cli
from tests.lab.helpers.releases import unpack
from tests.lab.security.helpers.checks import SWITCH_LIMIT_S
from trials.ca import CertificateAuthority
from trials.cluster import FORMING_LIMIT_S, ROLL_LIMIT_S

pytestmark = [pytest.mark.long, pytest.mark.real_processes]

JUJU_4: dict[str, Any] = {"juju_version": "4.0.15"}
OLD = "210abee"
"""A release without the failover-quorum and tls-auth-clients options."""
UNITS = [f"{APP}/{number}" for number in range(3)]


def not_on_latest_revision(cluster: Cluster) -> list[str]:
    status = cluster.model.objects("statefulsets")[APP]["status"]
    is_held = status["currentRevision"] != status["updateRevision"]
    return [str(status)] if is_held else cluster.rolling() + cluster.not_active(len(UNITS))


def test_rollback_with_newer_options_completes_and_refresh_restores_them(tmp_path: Path):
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

        def refresh(charm: Path, config: dict[str, bool]) -> None:
            """Refresh the leader last, so that units run against the other revision's databag."""
            model.elect(UNITS[0])
            model.refresh(APP, charm, config=config)
            wait_until_clear(lambda: not_on_latest_revision(cluster), ROLL_LIMIT_S, hold_s=3.0)

        quorum.wait_until_in_effect(cluster)
        assert "PONG" not in replies("PING")
        assert "OK" in replies(*certificate, "SET", "order", "paid")

        refresh(unpack(OLD, tmp_path), {})
        assert replies("GET", "order") == ["paid"] * len(UNITS)

        refresh(ROOT, {"tls-auth-clients": True})
        wait_until_clear(
            lambda: [each for each in replies("PING") if each == "PONG"], SWITCH_LIMIT_S
        )
        model.config(APP, {"failover-quorum": True})
        quorum.wait_until_in_effect(cluster)
        assert replies(*certificate, "GET", "order") == ["paid"] * len(UNITS)
        assert [hook for hook in model.hooks() if hook.rc > 0 and not hook.cut_off] == []


def test_short_passwords_keep_working_after_rollback_that_refuses_them(tmp_path: Path):
    logins = {"default": "Xk3vB9qLm2", "shop": "eight-88"}
    cluster = Cluster("back-short", tmp_path, period_s=None)
    model, unit = cluster.model, UNITS[0]

    def problems(current: str, text: str) -> list[str]:
        if mismatch := cluster.status_mismatch(APP, current, text):
            return mismatch
        commands = (cli("redis", "--user", u, "--pass", p, "GET", "x") for u, p in logins.items())
        replies = [model.exec(unit, "redis", command).stdout.strip() for command in commands]
        return cluster.rolling() + [f"GET: {each}" for each in replies if each != "kept"]

    try:
        cluster.form(1)
        assert cluster.ask(unit, "redis", "SET x kept") == ["OK"]
        cluster.set_secret("system-users", {"default": logins["default"]})
        cluster.set_secret("users", {"acl": f"user shop on >{logins['shop']} ~* +get"})
        wait_until_clear(lambda: problems("active", ""), LIMIT_S)
        assert model.run(unit, "status").results["short-passwords"].endswith("default, shop")

        model.refresh(APP, unpack("edbb934", tmp_path))
        wait_until_clear(lambda: problems("blocked", "default is shorter than 12"), LIMIT_S)
        model.refresh(APP, ROOT)
        wait_until_clear(lambda: problems("active", ""), LIMIT_S)
        assert model.run(unit, "status").results["short-passwords"].endswith("default, shop")
    finally:
        cluster.destroy()
