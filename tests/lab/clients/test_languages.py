# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The documented example clients keep writing through switchovers and failovers."""

import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.lab.clients.helpers import programs
from tests.lab.clients.helpers.programs import LANGUAGES, Program
from tests.lab.clients.helpers.shops import Shop, charm
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.security.helpers.checks import enable_tls
from trials.ca import CertificateAuthority
from trials.clients import checker

pytestmark = pytest.mark.long

GAP_S = 20.0
"""Maximum write pause on a busy machine; an idle one needs two or three seconds."""
WITHOUT_RETRIES = {"python-sentinel", "java-name", "java-sentinel"}


@pytest.fixture(scope="module")
def ca() -> CertificateAuthority:
    return CertificateAuthority("languages")


@pytest.fixture(scope="module")
def shop(ca: CertificateAuthority, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    """A related application, whose credentials the example clients use."""
    folder = tmp_path_factory.mktemp("languages")
    domain = "languages.svc.cluster.local"
    names = [f"{APP}-{number}.{APP}-endpoints.{domain}" for number in range(3)]
    cluster = Cluster("languages", folder, hook_errors_only=True)
    cluster.form(3, resources=ca.issue(f"{APP}.{domain}", *names).write(folder))
    client = Shop(cluster, "shop", charm(folder))
    client.integrate()
    cluster.until(client.not_served)
    cluster.settle()
    yield client
    cluster.destroy()


@pytest.fixture(scope="module", params=["plain", "tls"])
def connection(
    shop: Shop, ca: CertificateAuthority, request: pytest.FixtureRequest
) -> dict[str, Any]:
    """The connection settings from the relation, first without TLS and then with it."""
    cluster = shop.cluster
    if request.param == "tls":
        enable_tls(cluster, ca.pem)
        cluster.until(lambda: [] if shop.connection()["ca"] else ["the client has no CA yet"])
    return shop.connection()


def test_clients_keep_writing_during_switchovers(
    shop: Shop, connection: dict[str, Any], tmp_path: Path
):
    cluster = shop.cluster
    clients = [
        Program(cluster, language, way, connection, tmp_path)
        for language in LANGUAGES
        if not programs.missing_tools(language)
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
def test_client_keeps_writing_after_primary_is_killed(
    shop: Shop, connection: dict[str, Any], language: str, tmp_path: Path
):
    if tools := programs.missing_tools(language):
        pytest.skip(f"this machine has no {', '.join(tools)}")
    cluster = shop.cluster
    clients = [
        Program(cluster, language, way, connection, tmp_path) for way in ("name", "sentinel")
    ]
    for each in clients:
        cluster.until(lambda each=each: each.not_served(0.0))
    since_s = time.time()
    cluster.fail_over()
    cluster.settle()
    for each in clients:
        now_s = time.time()
        cluster.until(lambda each=each, now_s=now_s: each.not_served(now_s))
        gap_s = checker.longest_gap_s(each.writes(), since_s, time.time())
        errors = {write.error for write in each.writes() if write.error}
        print(
            f"{each.key}: {gap_s:.2f} s without a write, {len(errors)} kinds of errors: {errors}"
        )
        assert gap_s < GAP_S
        assert each.stop() == []
