# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Applications that use Redis by the relation ``redis``, with programs that write all the time.

They know one name, that of the Service, which leads to the primary, whoever that is.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.lab.clients.helpers.relations import (
    change_password,
    comes_and_goes_while_tools_fail,
    end,
    goes_on_through,
    is_open,
    kill,
    left,
    lose,
    move,
    refresh,
    replace_leader,
    users,
)
from tests.lab.clients.helpers.shops import BEFORE, OPTION, SERVED_S, Shop, bar, charm
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from tests.lab.helpers.stub_client import REDIS_ENDPOINTS, STUB_CLIENT
from tests.lab.security.helpers.checks import turn_on
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.authority import Authority
from trials.clients import checker
from trials.clients.checker import WriteLog
from trials.clients.writer import WriterProcess
from trials.writers import named

SETTINGS = {"service_delay_s": 0.1}
GAP_S = 30.0
"""Many times what it takes on a machine that does nothing else."""


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("charms")


@pytest.fixture
def shop(pair_or_trio: Cluster, folder: Path) -> Iterator[Shop]:
    """An application with the library of now, not related yet."""
    made = Shop(pair_or_trio, "shop", charm(folder))
    yield made
    end(pair_or_trio, made)


@pytest.fixture
def old(pair_or_trio: Cluster, folder: Path) -> Iterator[Shop]:
    """An application with the library of before, not related yet."""
    made = Shop(pair_or_trio, "forum", charm(folder, BEFORE))
    yield made
    made.remove()
    pair_or_trio.model.config(APP, {OPTION: ""})
    pair_or_trio.until(lambda: is_open(pair_or_trio) + made.there())


@pytest.mark.long
def test_the_example_charm_counts_before_and_after_a_switchover(pair: Cluster):
    name = "counter"
    pair.model.deploy(ROOT / "trials/counter-charm", app=name)
    pair.model.integrate(f"{APP}:redis", f"{name}:redis")

    def not_active() -> list[str]:
        unit = pair.model.status()["applications"][name]["units"][f"{name}/0"]
        return [] if unit["workload"]["current"] == "active" else [str(unit["workload"])]

    pair.until(not_active)
    assert pair.model.run(f"{name}/0", "count").results["count"] == "1"
    pair.switch_to(pair.replicas()[0])
    assert pair.model.run(f"{name}/0", "count").results["count"] == "2"
    pair.model.remove_application(name)
    pair.until(lambda: left(pair))


def test_application_writes_after_integrate_and_loses_access_with_the_relation(
    pair: Cluster, shop: Shop
):
    hooks = len(pair.model.hooks())
    related_s = shop.integrate()
    pair.until(shop.not_served)
    print(f"library of now: first write after {shop.first_s(related_s):.2f} s")
    assert shop.first_s(related_s) < bar(SERVED_S)
    # It was never told to come before the door was open.
    assert shop.errors() == set()
    url = shop.given()["url"]
    assert url.startswith("redis://relation-") and f"@{APP}.redis-relation.svc" in url
    assert all(len(rules) == 1 for rules in users(pair).values())
    pair.settle()
    shop.part()
    pair.until(lambda: left(pair))
    pair.until(lambda: [] if not shop.given().get("url") else ["it still has a URL"])
    assert {hook.rc for hook in pair.model.hooks(hooks)} == {0}
    assert is_open(pair) == []


@pytest.mark.long
def test_new_password_interrupts_no_client_and_revokes_the_old_one(trio: Cluster, shop: Shop):
    shop.integrate()
    trio.until(shop.not_served)
    trio.settle()
    change_password(trio, shop)
    change_password(trio, shop, by_itself=True)


def delete(cluster: Cluster) -> None:
    cluster.model.kill_pod(cluster.primary(), graceful=True)


@pytest.mark.long
@pytest.mark.parametrize("trouble", [move, kill, lose, delete, refresh])
@pytest.mark.timeout(400)
def test_application_keeps_writing_through_the_primary_service_after_a_switch(
    trio: Cluster, shop: Shop, trouble: Callable[[Cluster], None]
):
    shop.integrate()
    trio.until(shop.not_served)
    trio.settle()
    goes_on_through(trio, shop, trouble)


@pytest.mark.long
def test_an_old_library_is_refused_until_the_operator_lets_it_in(
    trio: Cluster, shop: Shop, old: Shop
):
    shop.integrate()
    trio.until(shop.not_served)
    old.integrate()
    trio.until(lambda: trio.shows(APP, "blocked", "forum uses an old redis library"))
    trio.until(lambda: [] if old.errors() else ["it has not tried"])
    assert all("NOAUTH" in error for error in old.errors())
    assert is_open(trio) == []
    allowed_s = time.monotonic()
    trio.model.config(APP, {OPTION: "forum"})
    trio.until(old.not_served)
    print(f"library of before: first write {old.first_s(allowed_s):.2f} s after the order")
    trio.until(lambda: trio.shows(APP, "active", "open without a password for forum"))
    trio.follow_passwords()
    assert set(is_open(trio)) == set(trio.units())
    # It may do no more than a client that logs in, and the administrator is somebody else.
    host = trio.units()[trio.primary()]["address"]
    for command in ("CONFIG GET masterauth", "FLUSHALL", "ACL LIST"):
        assert "NOPERM" in stranger(trio, host, command)
    admin = trio.model.run(trio.leader(), "get-initial-admin-password").results
    assert admin["username"] == "admin"
    login = f"AUTH {admin['username']} {admin['redis-password']}"
    assert "user operator on" in stranger(trio, host, login, "ACL LIST")
    told_s = time.monotonic()
    trio.model.config(APP, {OPTION: ""})
    trio.until(lambda: is_open(trio))
    trio.until(lambda: [] if any("NOAUTH" in e for e in old.errors(told_s)) else ["it is in"])
    assert "user operator on" in stranger(trio, host, login, "ACL LIST")
    assert old.lost() == []
    old.part()
    trio.settle()
    trio.until(lambda: shop.not_served(told_s))
    assert shop.lost() == []


@pytest.mark.long
@pytest.mark.timeout(400)
def test_an_old_library_that_is_let_in_writes_soon_and_through_a_refresh(trio: Cluster, old: Shop):
    trio.model.config(APP, {OPTION: "forum"})
    trio.settle()
    related_s = old.integrate()
    trio.until(old.not_served)
    print(f"library of before: first write after {old.first_s(related_s):.2f} s")
    trio.follow_passwords()
    assert old.first_s(related_s) < bar(SERVED_S)
    trio.settle()
    goes_on_through(trio, old, refresh)
    old.part()
    trio.until(lambda: is_open(trio))
    trio.until(lambda: trio.shows(APP, "active", ""))


NO_TLS = "forum uses an old redis library without TLS support"


class Encrypted(TlsCluster):
    """As `TlsCluster`; one of its clients is shut out by TLS, and the status says so."""

    refuses = NO_TLS


@pytest.mark.long
@pytest.mark.timeout(900)
def test_tls_ends_access_without_a_password_and_clients_with_a_user_keep_writing(
    folder: Path, tmp_path: Path
):
    authority, domain = Authority("clients"), "clients-tls.svc.cluster.local"
    names = [f"{APP}-{number}.{APP}-endpoints.{domain}" for number in range(3)]
    cluster = Encrypted("clients-tls", tmp_path, {OPTION: "forum"}, **SETTINGS)
    try:
        cluster.form(3, resources=authority.issue(f"{APP}.{domain}", *names).write(tmp_path))
        shop, old = (
            Shop(cluster, "shop", charm(folder)),
            Shop(cluster, "forum", charm(folder, BEFORE)),
        )
        for each in (shop, old):
            each.integrate()
            cluster.until(each.not_served)
        cluster.follow_passwords()
        cluster.settle()
        turn_on(cluster, authority.pem)
        cluster.until(lambda: cluster.shows(APP, "blocked", NO_TLS))
        cluster.until(lambda: is_open(cluster))
        since_s = time.monotonic()
        cluster.until(lambda: shop.not_served(since_s))
        assert shop.given()["url"].startswith("rediss://")
        assert old.not_served(since_s) != []
        assert shop.lost() == old.lost() == []
    finally:
        cluster.destroy()


def stranger(cluster: Cluster, host: str, *commands: str) -> str:
    """Return what a Redis answers to whoever comes without a password."""
    command = ["redis-cli", "-h", host]
    text = "".join(f"{each}\n" for each in commands)
    process = cluster.model.spawn(command, stdin=-1, stdout=-1, text=True)
    return process.communicate(text, timeout=10)[0]


@pytest.mark.long
@pytest.mark.parametrize("number", [3, 10])
@pytest.mark.timeout(600)
def test_many_relations_are_added_and_removed_while_the_leader_dies(trio: Cluster, number: int):
    hooks = len(trio.model.hooks())
    trio.model.deploy(STUB_CLIENT, app="stub")
    trio.model.wait_idle(120)
    for endpoint in REDIS_ENDPOINTS[:number]:
        trio.model.integrate(f"{APP}:redis", f"stub:{endpoint}")
    replace_leader(trio)

    def unserved() -> list[str]:
        bags = [b for name, b in trio.model.databags(APP).items() if name.startswith("redis:")]
        found = [bag for bag in bags if not bag[APP].get("user-secret")]
        return [f"{len(found)} of {len(bags)} have no user"] if found or len(bags) < number else []

    trio.until(unserved, limit_s=200)
    trio.settle(limit_s=200)
    assert all(len(rules) == number for rules in users(trio).values())
    for endpoint in REDIS_ENDPOINTS[:number]:
        trio.model.remove_relation(f"{APP}:redis", f"stub:{endpoint}")
    replace_leader(trio)
    trio.until(lambda: left(trio), limit_s=200)
    trio.settle(limit_s=200)
    trio.model.remove_application("stub")
    # -9: it ended with the leader's pod.
    failed = [hook for hook in trio.model.hooks(hooks) if hook.rc not in (0, -9)]
    assert [hook for hook in failed if not hook.cut_off] == []
    (secret,) = [s for s in trio.model.secrets(APP).values() if s["label"] == "credentials"]
    assert "relation-" not in str(secret["revisions"][str(secret["latest"])])


@pytest.mark.long
@pytest.mark.timeout(600)
def test_hook_tools_that_fail_once_stop_no_relation(
    folder: Path, make_cluster: Callable[..., Cluster]
):
    cluster = make_cluster(1)
    comes_and_goes_while_tools_fail(cluster, Shop(cluster, "shop", charm(folder)), left)


@pytest.mark.long
def test_an_application_is_served_from_its_first_moment(folder: Path, tmp_path: Path):
    """Deployed and related in one breath, as a bundle does it."""
    cluster = Cluster("bundle", tmp_path)
    try:
        cluster.model.deploy(ROOT, app=APP, units=1)
        shop = Shop(cluster, "shop", charm(folder))
        shop.integrate()
        cluster.until(shop.not_served)
        assert shop.errors() == set()
    finally:
        cluster.model.destroy()


@pytest.mark.long
def test_a_relation_that_ends_while_its_user_is_handed_over_ends(
    folder: Path, make_cluster: Callable[..., Cluster]
):
    """Juju refuses what the hook gives then, and repeats that hook before it tells of the end."""
    cluster = make_cluster(1)
    shop = Shop(cluster, "shop", charm(folder))
    # From the moment when the nodes know the user until the hook is over.
    cluster.model.settings({"tool_cost_ms": 150.0})
    shop.integrate()
    cluster.until(lambda: [] if left(cluster) else ["no node knows its user"])
    shop.part()
    cluster.until(lambda: left(cluster) + shop.related(), limit_s=60)
    refused = [line for line in cluster.errors() if "which is not alive" in line]
    assert refused != []
    cluster.model.settings({"tool_cost_ms": 0.0})
    since_s = shop.integrate()
    cluster.until(lambda: shop.not_served(since_s))


class Client:
    """A writer that knows the Service's name, and keeps its connection after an error reply."""

    def __init__(self, cluster: Cluster, folder: Path):
        self._cluster = cluster
        self._process: WriterProcess = named(
            cluster.model, cluster.access, folder, f"{folder.name}-", period_s=0.01, client="keep"
        )
        self._log = WriteLog(folder / "keep")
        cluster.until(self.not_served)

    def not_served(self, since_s: float = 0.0) -> list[str]:
        """Say that nothing was acknowledged since then; a condition for ``until``."""
        good = [w for w in checker.acknowledged(self._log.read()) if w.start_s > since_s]
        last = self._log.read()[-1:] or ["nothing tried"]
        return [] if len(good) > 20 else [f"by its name it is not served: {last[0]}"]

    def gap_s(self, since_s: float) -> float:
        return checker.longest_gap_s(self._log.read(), since_s, time.monotonic())

    def acknowledged(self, since_s: float, until_s: float) -> int:
        writes = checker.acknowledged(self._log.read())
        return sum(since_s < w.start_s and w.end_s < until_s for w in writes)

    def check(self) -> None:
        """Nothing that was acknowledged is lost."""
        written = list(self._log.read())
        key = self._process.key
        stored = checker.stored_numbers(self._cluster.model.spawn, self._cluster.access, [key])
        assert checker.lost(written, stored[key]) == []

    def stop(self) -> None:
        self._process.stop()


@pytest.fixture
def client(pair_or_trio: Cluster, tmp_path: Path) -> Iterator[Client]:
    made = Client(pair_or_trio, tmp_path)
    yield made
    made.stop()


def wrong_roles(cluster: Cluster) -> list[str]:
    """Say what is wrong with the labels of the pods and the selector of the Service."""
    primary = cluster.primary()
    pods = cluster.model.objects("pods")
    found = {unit: pods[unit.replace("/", "-")] for unit in cluster.units()}
    roles = {unit: pod["metadata"]["labels"].get("role") for unit, pod in found.items()}
    wanted = {unit: "primary" if unit == primary else "replica" for unit in roles}
    selector = cluster.model.objects("services")[APP]["spec"]["selector"]
    return [] if (roles, selector.get("role")) == (wanted, "primary") else [f"{roles} {selector}"]


def leads_to_the_primary(
    cluster: Cluster, client: Client, trouble: Callable[[Cluster], None]
) -> None:
    """Move the role of the primary while a client writes by the one name."""
    cluster.until(lambda: wrong_roles(cluster))
    since_s = time.monotonic()
    trouble(cluster)
    cluster.settle()
    cluster.until(lambda: client.not_served(since_s) + wrong_roles(cluster))
    print(f"{trouble.__name__}: {client.gap_s(since_s):.2f} s without an acknowledged write")
    assert client.gap_s(since_s) < GAP_S
    client.check()


def test_primary_service_follows_a_switchover(pair: Cluster, client: Client):
    leads_to_the_primary(pair, client, move)


@pytest.mark.long
@pytest.mark.parametrize("trouble", [delete, kill, lose])
def test_primary_service_leads_to_the_primary_after_each_fault(
    trio: Cluster, client: Client, trouble: Callable[[Cluster], None]
):
    leads_to_the_primary(trio, client, trouble)


def test_the_service_follows_a_switchover_without_the_model_operator(
    pair: Cluster, client: Client
):
    pair.until(lambda: wrong_roles(pair))
    pair.model.settings({"model_operator": "gone"})
    since_s = time.monotonic()
    leads_to_the_primary(pair, client, move)
    pair.model.settings({"model_operator": "ok"})
    # The webhook would hold up each change for 10 s.
    assert client.gap_s(since_s) < 10


def test_hook_of_a_settled_cluster_changes_nothing_in_kubernetes(pair: Cluster):
    pair.until(lambda: wrong_roles(pair))
    pair.model.wait_idle(60, hold_s=0.5)
    before = len(pair.model.api_requests())
    for unit in pair.units():
        pair.tick(unit)
    assert [r for r in pair.model.api_requests(before) if r.startswith("PATCH")] == []


@pytest.mark.long
@pytest.mark.parametrize("outage", ["silent", "off"])
def test_after_an_outage_of_kubernetes_the_service_follows_without_a_hook(
    trio: Cluster, client: Client, outage: str
):
    trio.until(lambda: wrong_roles(trio))
    old = trio.primary()
    hooks = len(trio.model.hooks())
    trio.model.settings({"kube_api": outage})
    # Not frozen: what a primary acknowledges that has stood still no label and no fence undoes.
    trio.switch_to(trio.replicas()[0])
    # It keeps the label, which nobody can move, and is a replica now.
    trio.settle()
    settled_s = time.monotonic()
    trio.until(lambda: trio.shows(old, "active", "may route to a replica"))
    assert role_of(trio, old) == "primary"
    assert client.acknowledged(settled_s, time.monotonic()) == 0
    client.check()
    trio.model.settings({"kube_api": "ok"})
    back_s = time.monotonic()
    trio.until(lambda: client.not_served(settled_s) + wrong_roles(trio))
    print(f"{outage}: {client.gap_s(back_s):.2f} s from the return of the API to the next write")
    assert client.gap_s(back_s) < GAP_S
    client.check()
    assert {hook.rc for hook in trio.model.hooks(hooks)} == {0}


def role_of(cluster: Cluster, unit: str) -> str | None:
    pod = cluster.model.objects("pods")[unit.replace("/", "-")]
    return pod["metadata"]["labels"].get("role")


@pytest.mark.long
def test_with_trust_there_are_services_that_go_with_the_application(trio: Cluster, client: Client):
    trio.model.trust(APP)
    wanted = [APP, f"{APP}-endpoints", f"{APP}-primary", f"{APP}-replicas"]

    def missing() -> list[str]:
        found = sorted(trio.model.objects("services"))
        return [] if found == wanted else [f"there are {found}"]

    trio.until(missing)
    owners = [
        trio.model.objects("services")[name]["metadata"]["ownerReferences"][0]["kind"]
        for name in wanted[2:]
    ]
    assert owners == ["StatefulSet", "StatefulSet"]
    trio.model.trust(APP, False)
    trio.settle()
    client.check()


@pytest.mark.parametrize(
    "mode", ["forbidden", *(pytest.param(m, marks=pytest.mark.long) for m in ("off", "absent"))]
)
def test_without_kubernetes_everything_else_serves_as_before(tmp_path: Path, mode: str):
    cluster = Cluster(f"kube-{mode}", tmp_path, kube_api=mode)
    try:
        cluster.form(1)
        cluster.settle(1)
        logs = ["/charm/bin/pebble", "logs", "-n", "all", "primary-service"]
        assert cluster.model.exec(f"{APP}/0", "sentinel", logs).stdout.count("be routed") == 1
        assert "role" not in cluster.model.objects("services")[APP]["spec"]["selector"]
        assert {hook.rc for hook in cluster.model.hooks()} == {0}
    finally:
        cluster.destroy()
