# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clients of other languages go on after a failover, by the programs of the documentation."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.lab.clients.helpers import programs
from tests.lab.clients.helpers.programs import LANGUAGES, Program
from tests.lab.clients.helpers.shops import Shop, charm
from tests.lab.helpers.lab_cluster import APP
from tests.lab.security.helpers.checks import turn_on
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.authority import Authority
from trials.clients import checker

pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]

GAP_S = 20.0
"""For a busy machine; alone it is two or three seconds."""
WITHOUT_RETRIES = {"python-sentinel", "java-name", "java-sentinel"}


@pytest.fixture(scope="module")
def authority() -> Authority:
    return Authority("languages")


@pytest.fixture(scope="module")
def shop(authority: Authority, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    """An application that is served, with whose user the programs log in."""
    folder = tmp_path_factory.mktemp("languages")
    domain = "languages.svc.cluster.local"
    names = [f"{APP}-{number}.{APP}-endpoints.{domain}" for number in range(3)]
    cluster = TlsCluster("languages", folder)
    cluster.form(3, resources=authority.issue(f"{APP}.{domain}", *names).write(folder))
    made = Shop(cluster, "shop", charm(folder))
    made.integrate()
    cluster.until(made.not_served)
    cluster.settle()
    yield made
    cluster.destroy()


@pytest.fixture(scope="module", params=["plain", "tls"])
def given(shop: Shop, authority: Authority, request: pytest.FixtureRequest) -> dict[str, Any]:
    """What it was given by the relation, in plain text and with TLS."""
    cluster = shop.cluster
    assert isinstance(cluster, TlsCluster)
    if request.param == "tls":
        turn_on(cluster, authority.pem)
        cluster.until(lambda: [] if shop.given()["ca"] else ["it has no authority"])
    return shop.given()


def test_clients_keep_writing_during_switchovers(
    shop: Shop, given: dict[str, Any], tmp_path: Path
):
    cluster = shop.cluster
    clients = [
        Program(cluster, language, way, given, tmp_path)
        for language in LANGUAGES
        if not programs.missing(language)
        for way in ("name", "sentinel")
    ]

    def wait_until_served() -> None:
        now_s = time.time()
        cluster.until(lambda: [line for each in clients for line in each.not_served(now_s)])

    wait_until_served()
    for _ in range(3):
        cluster.switch_to(cluster.replicas()[0])
        cluster.settle()
        wait_until_served()
    assert [each.key for each in clients if each.stop()] == []
    errors = {each.key: [w.error for w in each.writes() if w.error] for each in clients}
    print(errors)
    assert {key for key in errors if errors[key]} <= WITHOUT_RETRIES


@pytest.mark.parametrize("language", LANGUAGES)
def test_client_keeps_writing_after_the_primary_is_killed(
    shop: Shop, given: dict[str, Any], language: str, tmp_path: Path
):
    if lacks := programs.missing(language):
        pytest.skip(f"this machine has no {', '.join(lacks)}")
    cluster = shop.cluster
    ways = [Program(cluster, language, way, given, tmp_path) for way in ("name", "sentinel")]
    for each in ways:
        cluster.until(lambda each=each: each.not_served(0.0))
    since_s = time.time()
    cluster.model.kill_pod(cluster.primary())
    cluster.settle()
    for each in ways:
        now_s = time.time()
        cluster.until(lambda each=each, now_s=now_s: each.not_served(now_s))
        gap_s = checker.longest_gap_s(each.writes(), since_s, time.time())
        errors = {write.error for write in each.writes() if write.error}
        print(
            f"{each.key}: {gap_s:.2f} s without a write, {len(errors)} kinds of errors: {errors}"
        )
        assert gap_s < GAP_S
        assert each.stop() == []
