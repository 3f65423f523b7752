# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Access from outside Kubernetes through the ``expose-external`` option."""

import dataclasses
import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from lab.timeouts import scaled
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, PERIOD_S, Cluster
from tests.lab.security.helpers.certificates import ca_bundle, enable_tls_with_provider
from trials import writers
from trials.ca import CertificateAuthority
from trials.clients import checker
from trials.clients.checker import WriteLog
from trials.clients.writer import WriterProcess

pytestmark = pytest.mark.extended


PASSWORDS = {"shop": "password-of-the-shop", "reports": "password-of-the-reports"}
USERS = f"""
user shop on >{PASSWORDS["shop"]} ~shop:* +@read +@write +@connection
user reports on >{PASSWORDS["reports"]} ~shop:* +@read +@connection
"""
PROGRAM = """
import json, sys, redis
given = json.load(sys.stdin)
command = given.pop("command")
try:
    client = redis.Redis(**given, socket_timeout=5, decode_responses=True, retry=None)
    print(client.execute_command(*command))
except redis.RedisError as error:
    print(type(error).__name__, error)
"""


def run_external(
    cluster: Cluster, endpoint: str, *command: str, user: str = "", ca: str = ""
) -> str:
    """Run a command from outside Kubernetes; with ``ca``, use TLS and verify the address."""
    host, _, port = endpoint.rpartition(":")
    params: dict[str, object] = {"host": host, "port": int(port), "command": command}
    if user:
        params |= {"username": user, "password": PASSWORDS[user]}
    if ca:
        params |= {"ssl": True, "ssl_ca_data": ca, "ssl_check_hostname": True}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    program = cluster.model.spawn_outside([sys.executable, "-c", PROGRAM], **pipes)
    return program.communicate(json.dumps(params), timeout=LIMIT_S)[0].strip()


def wait_for_reply(cluster: Cluster, request: Callable[[], str], prefix: str) -> None:
    cluster.until(lambda: [] if (answer := request()).startswith(prefix) else [answer])


def endpoints(cluster: Cluster) -> tuple[str, str]:
    """Wait for external endpoints, and return those of the primary and the replicas."""
    results = {}

    def problems() -> list[str]:
        results.update(cluster.model.run(f"{APP}/0", "status").results)
        return [] if "external-endpoints" in results else ["status has no external address"]

    cluster.until(problems)
    return results["external-endpoints"], results.get("external-read-only-endpoints", "")


def external_services(cluster: Cluster) -> dict[str, list[int]]:
    """Return the target ports of each external Service."""
    specs = {name: each["spec"] for name, each in cluster.model.objects("services").items()}
    return {
        name: [port["targetPort"] for port in spec["ports"]]
        for name, spec in specs.items()
        if spec["type"] != "ClusterIP"
    }


@pytest.fixture
def trio_with_tls(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three units with TLS certificates from a related CA charm."""
    with Cluster("expose", tmp_path_factory.mktemp("expose"), hook_errors_only=True) as cluster:
        cluster.form(3)
        enable_tls_with_provider(cluster)
        yield cluster


@pytest.mark.long
def test_external_tls_client_with_custom_user_follows_primary(
    trio_with_tls: Cluster, tmp_path: Path
):
    cluster, model = trio_with_tls, trio_with_tls.model

    # Create two users and expose the application.
    ca = ca_bundle(cluster)
    secret = model.add_secret({"users": USERS})
    model.grant_secret(secret, APP)
    model.trust(APP)
    model.config(APP, {"users": secret, "expose-external": "loadbalancer"})
    cluster.until(lambda: [] if all(endpoints(cluster)) else ["the replicas have no address"])
    primary, replicas = endpoints(cluster)
    assert list(external_services(cluster).values()) == [[6379], [6379]]

    # External clients verify the certificate. One user can write, the other only read.
    def shop(*command: str) -> str:
        return run_external(cluster, primary, *command, user="shop", ca=ca)

    def reports(endpoint: str, *command: str) -> str:
        return run_external(cluster, endpoint, *command, user="reports", ca=ca)

    wait_for_reply(cluster, lambda: shop("SET", "shop:motto", "fresh"), "True")
    wait_for_reply(cluster, lambda: reports(replicas, "GET", "shop:motto"), "fresh")
    assert reports(primary, "SET", "shop:motto", "stale").startswith("NoPermissionError")
    assert run_external(cluster, primary, "GET", "shop:motto", ca=ca).startswith(
        "AuthenticationError"
    )
    model.wait_idle(LIMIT_S)
    cluster.settle()

    # Compare the write pauses of an external and an in-cluster client.
    access = dataclasses.replace(
        cluster.access, redis_user="shop", redis_password=PASSWORDS["shop"]
    )
    inside = writers.named(model, access, tmp_path, "shop:", PERIOD_S)
    outside = WriterProcess(
        model.spawn_outside,
        dataclasses.replace(access, hosts=(primary.rpartition(":")[0],)),
        key="shop:outside",
        log=tmp_path / "outside",
        mode="stay",
        period_s=PERIOD_S,
    )
    logs = [WriteLog(inside.log), WriteLog(outside.log)]

    def until_both_write() -> None:
        since_s = time.monotonic()
        cluster.until(
            lambda: [
                "a program has no write acknowledged"
                for log in logs
                if all(write.start_s < since_s for write in checker.acknowledged(log.read()))
            ]
        )

    def switch_over() -> None:
        cluster.switch_to(cluster.replicas()[0])

    def kill_primary_pod() -> None:
        model.kill_pod(cluster.primary())

    try:
        for change in (switch_over, kill_primary_pod):
            until_both_write()
            since_s = time.monotonic()
            change()
            cluster.settle()
            until_both_write()
            until_s = time.monotonic()
            inside_s, outside_s = (checker.longest_gap_s(e.read(), since_s, until_s) for e in logs)
            print(f"{change.__name__}: gap inside {inside_s:.2f} s, outside {outside_s:.2f} s")
            assert outside_s <= inside_s + 0.5
    finally:
        ended = writers.stop([inside, outside])

    # No acknowledged write is lost, and the external endpoints are unchanged.
    assert ended == []
    stored = cluster.writers.stored(cluster.access, [outside.key])[outside.key]
    writes = logs[1].read()
    lost = checker.lost(writes, stored)
    # Replication is asynchronous, so a killed pod may lose its last acknowledged write.
    excused = checker.unreplicated([w for w in writes if w.start_s > since_s], lost)
    assert lost == excused[:1]
    assert endpoints(cluster) == (primary, replicas)
    assert reports(replicas, "GET", "shop:motto") == "fresh"


def test_expose_external_reports_prerequisites_and_can_be_turned_off(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(1, load_balancer="pending")
    model = cluster.model

    def wait_for_app_status(current: str, text: str) -> None:
        cluster.wait_for_status(APP, current, text)

    model.config(APP, {"expose-external": "loadbalancer"})
    wait_for_app_status("blocked", f"juju trust {APP} --scope=cluster")
    model.trust(APP)
    wait_for_app_status("waiting", f"external address to the Service {APP}-primary-external")

    model.config(APP, {"expose-external": "nodeport"})
    wait_for_app_status("active", "without TLS")
    primary, _ = endpoints(cluster)
    wait_for_reply(cluster, lambda: run_external(cluster, primary, "PING"), "AuthenticationError")

    model.config(APP, {"expose-external": "false"})
    cluster.until(lambda: list(external_services(cluster)))
    cluster.settle()
    assert "external-endpoints" not in model.run(f"{APP}/0", "status").results


def annotations(cluster: Cluster) -> dict[str, dict[str, str]]:
    """Return the user-configured annotations of each external Service."""
    services = cluster.model.objects("services").items()
    return {
        name: {k: v for k, v in each["metadata"]["annotations"].items() if k.startswith("a.io/")}
        for name, each in services
        if each["spec"]["type"] != "ClusterIP"
    }


def until_equal(cluster: Cluster, read: Callable[[], object], wanted: object) -> None:
    cluster.until(lambda: [] if (found := read()) == wanted else [f"{found}, not {wanted}"])


@pytest.mark.long
def test_invalid_config_never_widens_exposure(tmp_path: Path):
    cluster = Cluster("widen", tmp_path, hook_errors_only=True)
    model = cluster.model
    primary, internal = f"{APP}-primary-external", {"a.io/internal": "true"}

    def until_blocked_by(text: str) -> None:
        cluster.wait_for_status(APP, "blocked", text)
        model.wait_idle(LIMIT_S)

    try:
        cluster.form(1)
        model.trust(APP)

        # No load balancer is created while its annotations are invalid or TLS is pending.
        options = {"expose-external": "loadbalancer", "expose-replicas": False}
        model.config(APP, {**options, "loadbalancer-extra-annotations": "a.io/internal: true"})
        until_blocked_by("loadbalancer-extra-annotations")
        assert annotations(cluster) == {}
        options = {"enable-tls": True, "loadbalancer-primary-annotations": "a.io/name=redis"}
        model.config(APP, {**options, "loadbalancer-extra-annotations": "a.io/internal=true"})
        until_blocked_by("certificate")
        assert annotations(cluster) == {}
        enable_tls_with_provider(cluster)
        wanted = {primary: {**internal, "a.io/name": "redis"}}
        until_equal(cluster, lambda: annotations(cluster), wanted)
        address, replicas = endpoints(cluster)
        assert replicas == ""

        def ping(ca: str = "") -> str:
            return run_external(cluster, address, "PING", ca=ca)

        ca = ca_bundle(cluster)
        wait_for_reply(cluster, lambda: ping(ca), "AuthenticationError")

        # A typo in expose-external must not leave the Service exposed without its protections.
        options = {"enable-tls": False, "loadbalancer-extra-annotations": ""}
        model.config(APP, {**options, "expose-external": "fals"})  # codespell:ignore
        until_blocked_by("expose-external")
        assert annotations(cluster) == wanted
        assert ping(ca).startswith("AuthenticationError")

        # With valid options, the operator gets a public load balancer without TLS.
        model.config(APP, {"expose-external": "loadbalancer"})
        wait_for_reply(cluster, ping, "AuthenticationError")
        assert annotations(cluster) == {primary: {"a.io/name": "redis"}}
    finally:
        cluster.destroy()


@pytest.mark.long
@pytest.mark.parametrize("option", ["false", "loadbalancer"])
def test_tls_can_be_turned_off_when_expired_certificate_keeps_redis_down(
    tmp_path: Path, option: str
):
    cluster, validity_s = Cluster("expired", tmp_path, hook_errors_only=True), scaled(75)
    model = cluster.model
    issued = CertificateAuthority("first").issue("redis", days=validity_s / 86400)
    expires_s = time.monotonic() + validity_s
    try:
        cluster.form(1, resources=issued.write(tmp_path))
        model.trust(APP)
        model.config(APP, {"enable-tls": True, "expose-external": "loadbalancer"})
        address, _ = endpoints(cluster)
        time.sleep(max(0, expires_s - time.monotonic()))
        model.kill_pod(f"{APP}/0")
        cluster.wait_for_status(APP, "blocked", "cert-file expired")
        model.wait_idle(LIMIT_S)

        model.config(APP, {"enable-tls": False, "expose-external": option})
        if option == "false":
            cluster.until(lambda: cluster.not_active(1))
            assert external_services(cluster) == {}
        else:
            wait_for_reply(
                cluster, lambda: run_external(cluster, address, "PING"), "AuthenticationError"
            )
    finally:
        cluster.destroy()


@pytest.mark.long
def test_services_and_pdb_are_adopted_by_recreated_statefulset(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(1)
    model = cluster.model

    def owners() -> dict[str, list[str]]:
        found = model.objects("services") | model.objects("poddisruptionbudgets")
        return {
            name: [owner["uid"] for owner in each["metadata"].get("ownerReferences", [])]
            for name, each in found.items()
            if name not in (APP, f"{APP}-endpoints")
        }

    def until_all_are_owned() -> None:
        uid = model.objects("statefulsets")[APP]["metadata"]["uid"]
        names = ("primary", "replicas", "primary-external", "replicas-external", "majority")
        until_equal(cluster, owners, {f"{APP}-{name}": [uid] for name in names})

    model.trust(APP)
    model.config(APP, {"expose-external": "loadbalancer"})
    until_all_are_owned()
    before = model.objects("services")[f"{APP}-primary-external"]
    model.recreate_statefulset(APP)
    until_all_are_owned()
    after = model.objects("services")[f"{APP}-primary-external"]
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    model.remove_application(APP)
    until_equal(cluster, lambda: list(model.objects("statefulsets")), [])
    assert owners() == {}

    # A new deployment deletes an orphaned load balancer that an earlier revision left behind.
    metadata = {key: before["metadata"][key] for key in ("name", "labels", "annotations")}
    spec = {key: before["spec"][key] for key in ("type", "selector", "ports")}
    model.create_object("services", {"metadata": metadata, "spec": spec})
    cluster.deploy(1, {}, {})
    until_equal(cluster, lambda: external_services(cluster), {})
