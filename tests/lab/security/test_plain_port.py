# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""``applications-without-tls``: clients with and without TLS write side by side."""

import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

import constants as c
from tests.lab.clients.helpers.shops import BEFORE, PASSWORDLESS_OPTION, Shop, charm
from tests.lab.clients.helpers.tenants import Tenant
from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, RELAXED, ROOT, Cluster
from tests.lab.security.helpers.certificates import (
    certificate_ids,
    enable_tls_with_provider,
    wait_for_renewal,
)
from tests.lab.security.helpers.checks import SWITCH_LIMIT_S, transport_mismatch
from tests.lab.security.helpers.mutual_tls import UNITS_CA

pytestmark = pytest.mark.long

OPTION = "applications-without-tls"
METRICS = """
import ssl, sys, urllib.request
context = ssl._create_unverified_context()
print(urllib.request.urlopen("https://127.0.0.1:9121/metrics", context=context).read().decode())
"""


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    settings = {"period_s": LIGHT_PERIOD_S, "hook_errors_only": True}
    with Cluster("plain-port", tmp_path, RELAXED, **settings) as cluster:
        yield cluster


def switch_tls(cluster: Cluster, is_on: bool, ca: str) -> None:
    cluster.use_tls(ca, either=True)
    cluster.model.config(APP, {"enable-tls": is_on})
    cluster.until(lambda: transport_mismatch(cluster, "tls" if is_on else "plain"), SWITCH_LIMIT_S)
    cluster.use_tls(ca if is_on else "")


def assert_served(cluster: Cluster, *clients: Shop) -> None:
    cluster.settle()
    now_s = time.monotonic()
    cluster.until(lambda: [problem for each in clients for problem in each.not_served(now_s)])
    assert [each.lost() for each in clients] == [[]] * len(clients)


def ports(client: Shop) -> list[int]:
    return [int(each["host"].rpartition(":")[2]) for each in client.updates() if each["host"]]


def listening(cluster: Cluster) -> list[str]:
    """Return the units that answer on the plain port."""
    ping = ["redis-cli", "-p", str(c.PLAIN_PORT), "PING"]
    replies = {unit: cluster.model.exec(unit, "redis", ping) for unit in cluster.units()}
    return [unit for unit, reply in replies.items() if "refused" not in reply.stderr]


def counted_connections(cluster: Cluster) -> list[str]:
    argv = [sys.executable, "-c", METRICS]
    scrape = cluster.model.spawn(argv, beside=cluster.primary(), stdout=subprocess.PIPE, text=True)
    lines = scrape.communicate(timeout=120)[0].splitlines()
    return [line.split()[1] for line in lines if line.startswith("redis_plain_port_connections")]


def test_clients_with_and_without_tls_write_through_routine_operations(cluster: Cluster):
    model = cluster.model
    cluster.form(3)
    plain = Tenant(cluster, "flask", cluster.folder, "v1", reads="with-secret")
    secure = Shop(cluster, "shop", charm(cluster.folder))
    plain.integrate()
    secure.integrate()
    assert_served(cluster, plain, secure)

    model.config(APP, {OPTION: "flask, flasc"})
    enable_tls_with_provider(cluster)
    assert_served(cluster, plain, secure)
    assert secure.connection()["url"].startswith("rediss://")
    cluster.wait_for_status(APP, "active", "Port 6384 is open without TLS for flask")
    results = cluster.run("status")
    assert "flasc" in results["without-tls"] and "6384" in results["advice"]
    assert counted_connections(cluster) == ["1"]

    cluster.switch_to(cluster.replicas()[0])
    assert_served(cluster, plain, secure)
    with cluster.restarting("redis", primary := cluster.primary()):
        model.kill_pod(primary, graceful=True)
    assert_served(cluster, plain, secure)
    for units in (4, 3):
        model.scale_application(APP, units)
        assert_served(cluster, plain, secure)
        assert listening(cluster) == list(cluster.units())
    before = certificate_ids(cluster)
    model.config("ca", {"authority": 2})
    wait_for_renewal(cluster, before, has_new_ca=True)
    assert_served(cluster, plain, secure)
    with cluster.restarting("redis", *cluster.units()):
        model.refresh(APP, ROOT)
    assert_served(cluster, plain, secure)
    assert ports(plain) == [c.REDIS_PORT, c.PLAIN_PORT]

    switch_tls(cluster, False, cluster.access.ca)
    assert_served(cluster, plain, secure)
    assert ports(plain) == [c.REDIS_PORT, c.PLAIN_PORT, c.REDIS_PORT]
    assert listening(cluster) == []


def test_port_opens_and_closes_without_disturbing_other_clients(cluster: Cluster):
    service = f"{APP}.{cluster.model.name}.svc.cluster.local"
    cluster.form(2, UNITS_CA.issue(service).write(cluster.folder))
    switch_tls(cluster, True, UNITS_CA.pem)
    secure = Shop(cluster, "shop", charm(cluster.folder))
    old = Shop(cluster, "forum", charm(cluster.folder, BEFORE))
    secure.integrate()
    assert_served(cluster, secure)
    assert listening(cluster) == []
    since_s, run_ids = time.monotonic(), cluster.run_ids("redis", "sentinel")

    cluster.model.config(APP, {OPTION: "forum", PASSWORDLESS_OPTION: "forum"})
    old.integrate()
    cluster.until(old.not_served)
    cluster.refresh_credentials()
    assert_served(cluster, secure, old)
    assert ports(old) == [c.PLAIN_PORT]

    cluster.model.config(APP, {"tls-auth-clients": True})
    cluster.wait_for_status(APP, "blocked", "tls-auth-clients conflicts")
    cluster.model.config(APP, {"tls-auth-clients": False, OPTION: ""})
    cluster.until(lambda: listening(cluster))
    cluster.wait_for_status(APP, "blocked", "forum uses an old redis library without TLS")
    cluster.model.wait_idle(hold_s=1.0)
    cluster.refresh_credentials()
    clients = cluster.ask(cluster.primary(), "redis", "CLIENT LIST")
    assert clients and not [line for line in clients if f":{c.PLAIN_PORT} fd=" in line]
    assert not [error for error in secure.errors(since_s) if "timed out" not in error]
    assert cluster.run_ids("redis", "sentinel") == run_ids


def test_plain_response_stays_true_through_switchover_with_trust(cluster: Cluster):
    model, domain = cluster.model, f"{cluster.model.name}.svc.cluster.local"
    readers = APP + c.PLAIN_SUFFIX
    cluster.form(2, UNITS_CA.issue(f"{APP}.{domain}").write(cluster.folder))
    model.trust(APP)
    model.config(APP, {OPTION: "flask"})
    switch_tls(cluster, True, UNITS_CA.pem)
    plain = Tenant(cluster, "flask", cluster.folder, "v1", reads="once")
    plain.integrate()
    assert_served(cluster, plain)
    first = plain.response()
    assert first["readers"] == f"{readers}.{domain}:{c.PLAIN_PORT}"

    cluster.switch_to(cluster.replicas()[0])
    assert_served(cluster, plain)
    assert plain.response() == first
    host, _, port = first["readers"].partition(":")
    password = cluster.run("get-initial-admin-password")["redis-password"]
    ask = ["redis-cli", "-h", host, "-p", port, "--no-auth-warning", "-a", password, "ROLE"]
    assert model.exec(cluster.primary(), "redis", ask).stdout.startswith("slave")

    model.config(APP, {OPTION: ""})
    cluster.until(lambda: [name for name in model.objects("services") if name == readers])
