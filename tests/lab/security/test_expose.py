# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Programs outside the cluster reach the application by ``expose-external``."""

from __future__ import annotations

import dataclasses
import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from lab.timeouts import scaled
from tests.lab.helpers.lab_cluster import APP, LIMIT_S, Cluster
from tests.lab.security.helpers.authority import authorities, go_to_tls
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials import writers
from trials.authority import Authority
from trials.clients import checker
from trials.clients.checker import WriteLog
from trials.clients.writer import WriterProcess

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


def ask(cluster: Cluster, endpoint: str, *command: str, user: str = "", ca: str = "") -> str:
    """Return the answer that a program outside gets. With ``ca`` it checks the address too."""
    host, _, port = endpoint.rpartition(":")
    given: dict[str, object] = {"host": host, "port": int(port), "command": command}
    if user:
        given |= {"username": user, "password": PASSWORDS[user]}
    if ca:
        given |= {"ssl": True, "ssl_ca_data": ca, "ssl_check_hostname": True}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    program = cluster.model.spawn_outside([sys.executable, "-c", PROGRAM], **pipes)
    return program.communicate(json.dumps(given), timeout=LIMIT_S)[0].strip()


def until_answer(cluster: Cluster, question: Callable[[], str], beginning: str) -> None:
    cluster.until(lambda: [] if (answer := question()).startswith(beginning) else [answer])


def endpoints(cluster: Cluster) -> tuple[str, str]:
    """Return the external addresses of the primary and of the replicas, once there are some."""
    results = {}

    def missing() -> list[str]:
        results.update(cluster.model.run(f"{APP}/0", "status").results)
        return [] if "external-endpoints" in results else ["status has no external address"]

    cluster.until(missing)
    return results["external-endpoints"], results.get("external-read-only-endpoints", "")


def external_services(cluster: Cluster) -> dict[str, list[int]]:
    """Return the ports of each Service that leads outside."""
    specs = {name: each["spec"] for name, each in cluster.model.objects("services").items()}
    return {
        name: [port["targetPort"] for port in spec["ports"]]
        for name, spec in specs.items()
        if spec["type"] != "ClusterIP"
    }


@pytest.fixture
def trio_with_tls(tmp_path_factory: pytest.TempPathFactory) -> Iterator[TlsCluster]:
    """Three units, with certificates from an authority that is another application."""
    cluster = TlsCluster("expose", tmp_path_factory.mktemp("expose"))
    try:
        cluster.form(3)
        go_to_tls(cluster)
        yield cluster
    finally:
        cluster.destroy()


@pytest.mark.long
def test_a_program_outside_has_its_own_users_and_follows_the_primary_by_tls(
    trio_with_tls: TlsCluster, tmp_path: Path
):
    cluster, model = trio_with_tls, trio_with_tls.model

    # The operator makes two users, and exposes the application.
    ca = authorities(cluster)
    secret = model.add_secret({"users": USERS})
    model.grant_secret(secret, APP)
    model.trust(APP)
    model.config(APP, {"users": secret, "expose-external": "loadbalancer"})
    cluster.until(lambda: [] if all(endpoints(cluster)) else ["the replicas have no address"])
    primary, replicas = endpoints(cluster)
    assert list(external_services(cluster).values()) == [[6379], [6379]]

    # The program trusts the authority and checks the address. One user writes, the other reads.
    def shop(*command: str) -> str:
        return ask(cluster, primary, *command, user="shop", ca=ca)

    def reports(endpoint: str, *command: str) -> str:
        return ask(cluster, endpoint, *command, user="reports", ca=ca)

    until_answer(cluster, lambda: shop("SET", "shop:motto", "fresh"), "True")
    until_answer(cluster, lambda: reports(replicas, "GET", "shop:motto"), "fresh")
    assert reports(primary, "SET", "shop:motto", "stale").startswith("NoPermissionError")
    assert ask(cluster, primary, "GET", "shop:motto", ca=ca).startswith("AuthenticationError")
    model.wait_idle(LIMIT_S)
    cluster.settle()

    # It writes all the time, and so does the same program inside the cluster.
    access = dataclasses.replace(
        cluster.access, redis_user="shop", redis_password=PASSWORDS["shop"]
    )
    inside = writers.named(model, access, tmp_path, "shop:", cluster.period_s)
    outside = WriterProcess(
        model.spawn_outside,
        dataclasses.replace(access, hosts=(primary.rpartition(":")[0],)),
        key="shop:outside",
        log=tmp_path / "outside",
        mode="stay",
        period_s=cluster.period_s,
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

    def lose_the_primary() -> None:
        model.kill_pod(cluster.primary())

    try:
        for change in (switch_over, lose_the_primary):
            until_both_write()
            since_s = time.monotonic()
            change()
            cluster.settle()
            until_both_write()
            until_s = time.monotonic()
            within_s, without_s = (checker.longest_gap_s(e.read(), since_s, until_s) for e in logs)
            print(f"{change.__name__}: gap inside {within_s:.2f} s, outside {without_s:.2f} s")
            assert without_s <= within_s + 0.5
    finally:
        ended = writers.stop([inside, outside])

    # No acknowledged write is lost, and the addresses are the same.
    assert ended == []
    stored = cluster.writers.stored(cluster.access, [outside.key])[outside.key]
    writes = logs[1].read()
    lost = checker.lost(writes, stored)
    # Redis answers before it replicates, so a pod that goes silent may take the very last one.
    excused = checker.unreplicated([w for w in writes if w.start_s > since_s], lost)
    assert lost == excused[:1]
    assert endpoints(cluster) == (primary, replicas)
    assert reports(replicas, "GET", "shop:motto") == "fresh"


def test_the_status_says_what_exposing_needs_and_it_ends_with_the_option(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(1, load_balancer="pending")
    model = cluster.model

    def until_it_shows(current: str, words: str) -> None:
        cluster.until(lambda: cluster.shows(APP, current, words))

    model.config(APP, {"expose-external": "loadbalancer"})
    until_it_shows("blocked", f"juju trust {APP} --scope=cluster")
    model.trust(APP)
    until_it_shows("waiting", f"external address to the Service {APP}-primary-external")

    model.config(APP, {"expose-external": "nodeport"})
    until_it_shows("active", "without TLS")
    primary, _ = endpoints(cluster)
    until_answer(cluster, lambda: ask(cluster, primary, "PING"), "AuthenticationError")

    model.config(APP, {"expose-external": "false"})
    cluster.until(lambda: list(external_services(cluster)))
    cluster.settle()
    assert "external-endpoints" not in model.run(f"{APP}/0", "status").results


def annotations(cluster: Cluster) -> dict[str, dict[str, str]]:
    """Return the annotations from the options, for each Service that leads outside."""
    services = cluster.model.objects("services").items()
    return {
        name: {k: v for k, v in each["metadata"]["annotations"].items() if k.startswith("a.io/")}
        for name, each in services
        if each["spec"]["type"] != "ClusterIP"
    }


def until_equal(cluster: Cluster, look: Callable[[], object], wanted: object) -> None:
    cluster.until(lambda: [] if (found := look()) == wanted else [f"{found}, not {wanted}"])


@pytest.mark.long
def test_nothing_is_exposed_beyond_what_was_asked_for(tmp_path: Path):
    cluster = TlsCluster("widen", tmp_path)
    model = cluster.model
    primary, internal = f"{APP}-primary-external", {"a.io/internal": "true"}

    def until_blocked_by(words: str) -> None:
        cluster.until(lambda: cluster.shows(APP, "blocked", words))
        model.wait_idle(LIMIT_S)

    try:
        cluster.form(1)
        model.trust(APP)

        # No load balancer without its annotation, nor before TLS is on.
        options = {"expose-external": "loadbalancer", "expose-replicas": False}
        model.config(APP, {**options, "loadbalancer-extra-annotations": "a.io/internal: true"})
        until_blocked_by("loadbalancer-extra-annotations")
        assert annotations(cluster) == {}
        options = {"enable-tls": True, "loadbalancer-primary-annotations": "a.io/name=redis"}
        model.config(APP, {**options, "loadbalancer-extra-annotations": "a.io/internal=true"})
        until_blocked_by("certificate")
        assert annotations(cluster) == {}
        go_to_tls(cluster)
        wanted = {primary: {**internal, "a.io/name": "redis"}}
        until_equal(cluster, lambda: annotations(cluster), wanted)
        address, replicas = endpoints(cluster)
        assert replicas == ""

        def ping(ca: str = "") -> str:
            return ask(cluster, address, "PING", ca=ca)

        ca = authorities(cluster)
        until_answer(cluster, lambda: ping(ca), "AuthenticationError")

        # All is to be undone, with a typo in the option that closes.
        options = {"enable-tls": False, "loadbalancer-extra-annotations": ""}
        model.config(APP, {**options, "expose-external": "fals"})  # codespell:ignore
        until_blocked_by("expose-external")
        assert annotations(cluster) == wanted
        assert ping(ca).startswith("AuthenticationError")

        # With valid options, the operator gets a public load balancer without TLS.
        model.config(APP, {"expose-external": "loadbalancer"})
        until_answer(cluster, ping, "AuthenticationError")
        assert annotations(cluster) == {primary: {"a.io/name": "redis"}}
    finally:
        cluster.destroy()


@pytest.mark.long
@pytest.mark.parametrize("option", ["false", "loadbalancer"])
def test_tls_can_be_turned_off_when_an_expired_certificate_keeps_redis_down(
    tmp_path: Path, option: str
):
    cluster, life_s = TlsCluster("expired", tmp_path), scaled(75)
    model = cluster.model
    issued = Authority("first").issue("redis", days=life_s / 86400)
    expires_s = time.monotonic() + life_s
    try:
        cluster.form(1, resources=issued.write(tmp_path))
        model.trust(APP)
        model.config(APP, {"enable-tls": True, "expose-external": "loadbalancer"})
        address, _ = endpoints(cluster)
        time.sleep(max(0, expires_s - time.monotonic()))
        model.kill_pod(f"{APP}/0")
        cluster.until(lambda: cluster.shows(APP, "blocked", "cert-file expired"))
        model.wait_idle(LIMIT_S)

        model.config(APP, {"enable-tls": False, "expose-external": option})
        if option == "false":
            cluster.until(lambda: cluster.not_active(1))
            assert external_services(cluster) == {}
        else:
            until_answer(cluster, lambda: ask(cluster, address, "PING"), "AuthenticationError")
    finally:
        cluster.destroy()


@pytest.mark.long
def test_services_and_budget_go_with_the_application_after_juju_recreates_the_statefulset(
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

    # An earlier revision has left a load balancer without an owner to a new application.
    metadata = {key: before["metadata"][key] for key in ("name", "labels", "annotations")}
    spec = {key: before["spec"][key] for key in ("type", "selector", "ports")}
    model.create_object("services", {"metadata": metadata, "spec": spec})
    cluster.deploy(1, {}, {})
    until_equal(cluster, lambda: external_services(cluster), {})
