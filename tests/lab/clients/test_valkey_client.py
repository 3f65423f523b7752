# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Applications that ask for users of their own prefix, with programs that write all the time."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

import messages
from lab import LabError
from tests.lab.clients.helpers.relations import (
    change_password,
    comes_and_goes_while_tools_fail,
    given,
    goes_on_through,
    kill,
    lose,
    move,
    refresh,
    replace_leader,
    users,
)
from tests.lab.clients.helpers.shops import SERVED_S, bar
from tests.lab.clients.helpers.tenants import FORMS, Tenant
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.helpers.stub_client import STUB_CLIENT, VALKEY_ENDPOINTS
from tests.lab.security.helpers.checks import turn_on
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials.authority import Authority
from trials.cluster import ClusterError

SETTINGS = {"service_delay_s": 0.1}


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("charms")


@pytest.fixture(params=["v1", pytest.param("v0", marks=pytest.mark.long)])
def tenant(
    pair_or_trio: Cluster, folder: Path, request: pytest.FixtureRequest
) -> Iterator[Tenant]:
    """An application that asks in one of the forms, not related yet."""
    made = Tenant(pair_or_trio, f"tenant-{request.param}", folder, request.param)
    yield made
    made.remove()
    pair_or_trio.until(lambda: left(pair_or_trio) + made.there())


def left(cluster: Cluster) -> list[str]:
    """Return what of tenants is left on nodes and in Juju, or which node does not say."""
    try:
        present = users(cluster)
    except (ClusterError, LabError) as e:
        return [str(e)]
    return [f"{place}: {rules}" for place, rules in present.items() if rules] + [*given(cluster)]


def test_application_writes_after_integrate_and_loses_access_with_the_relation(
    pair: Cluster, tenant: Tenant
):
    hooks = len(pair.model.hooks())
    related_s = tenant.integrate()
    pair.until(tenant.not_served)
    print(f"{tenant.name}: first write after {tenant.first_s(related_s):.2f} s")
    assert tenant.first_s(related_s) < bar(SERVED_S)
    # It was never told to come before the door was open.
    assert tenant.errors() == set()
    answer = tenant.answer()
    assert answer["url"].startswith("redis://relation-")
    assert f"@{APP}.valkey-client.svc" in answer["url"] and answer["url"].count(":6379") == 1
    assert (answer["readers"].count(":6379"), answer["sentinels"].count(":26379")) == (1, 2)
    for (_, kind), rules in users(pair).items():
        assert len(rules) == 1 and (kind == "sentinel" or f" ~{tenant.name}/* " in rules[0])
    pair.settle()
    tenant.part()
    pair.until(lambda: left(pair))
    pair.until(lambda: [] if not tenant.given().get("url") else ["it still has a URL"])
    assert {hook.rc for hook in pair.model.hooks(hooks)} == {0}


@pytest.mark.long
@pytest.mark.timeout(400)
def test_new_password_interrupts_no_client_and_revokes_the_old_one(trio: Cluster, tenant: Tenant):
    tenant.integrate()
    trio.until(tenant.not_served)
    trio.settle()
    change_password(trio, tenant)
    if tenant.name == "tenant-v1":
        change_password(trio, tenant, by_itself=True)
    # The leader has read none of them, and the old revision has left Juju.
    for secret in given(trio).values():
        assert not [unit for unit in secret["consumers"] if unit.startswith(f"{APP}/")]
        assert list(secret["revisions"]) == [str(secret["latest"])]


@pytest.mark.long
@pytest.mark.parametrize("trouble", [kill, move, lose, refresh])
@pytest.mark.timeout(400)
def test_application_keeps_writing_through_the_primary_service_after_a_switch(
    trio: Cluster, tenant: Tenant, trouble: Callable[[Cluster], None]
):
    tenant.integrate()
    trio.until(tenant.not_served)
    trio.settle()
    goes_on_through(trio, tenant, trouble)
    # Where to read from comes by an event.
    host = f"{trio.primary().replace('/', '-')}."

    def stale() -> list[str]:
        readers = tenant.answer()["readers"]
        return [f"it reads from {readers}"] if host in readers else []

    trio.until(stale)


@pytest.mark.long
@pytest.mark.parametrize("number", [2, 10])
@pytest.mark.timeout(600)
def test_many_relations_are_added_and_removed_while_the_leader_dies(trio: Cluster, number: int):
    come_and_go(trio, number)


@pytest.mark.long
def test_invalid_request_fails_no_hook_and_removes_no_user(trio: Cluster):
    hooks = len(trio.model.hooks())
    trio.model.deploy(STUB_CLIENT, app="stub")
    trio.model.wait_idle(120)
    trio.model.integrate(f"{APP}:valkey-client", "stub:valkey-1")
    trio.until(lambda: [] if len(given(trio)) == 4 else ["it has not got its two users"])
    trio.settle()
    served = users(trio)
    other = [
        {"resource": "other:*", "request-id": "valkey-1-main", "salt": "main"},
        {"resource": "valkey-1:*", "request-id": "valkey-1-cache", "salt": "cache"},
    ]
    for text, words in (
        ("[nonsense", messages.WHY_NOT_A_LIST),
        (json.dumps(other), messages.WHY_CHANGED.format(resource="valkey-1:*")),
    ):
        trio.model.config("stub", {"requests": text})
        trio.until(lambda words=words: trio.shows(APP, "active", words))
        assert users(trio) == served
    trio.model.remove_application("stub")
    trio.until(lambda: left(trio))
    trio.until(lambda: trio.shows(APP, "active", ""))
    assert {hook.rc for hook in trio.model.hooks(hooks)} == {0}


@pytest.mark.long
@pytest.mark.timeout(900)
def test_applications_keep_writing_when_tls_is_turned_on(tmp_path: Path):
    authority, domain = Authority("tenants"), "tenants-tls.svc.cluster.local"
    names = [f"{APP}-{number}.{APP}-endpoints.{domain}" for number in range(3)]
    cluster = TlsCluster("tenants-tls", tmp_path, service_delay_s=0.1)
    try:
        cluster.form(3, resources=authority.issue(f"{APP}.{domain}", *names).write(tmp_path))
        tenants = [Tenant(cluster, f"tenant-{form}", tmp_path, form) for form in FORMS]
        for each in tenants:
            each.integrate()
            cluster.until(each.not_served)
        cluster.settle()
        turn_on(cluster, authority.pem)
        for trouble in (None, kill):
            if trouble:
                trouble(cluster)
            cluster.settle()
            since_s = time.monotonic()
            for each in tenants:
                cluster.until(lambda each=each, since_s=since_s: each.not_served(since_s))
                assert each.given()["url"].startswith("rediss://")
                assert each.lost() == []
    finally:
        cluster.destroy()


@pytest.mark.long
@pytest.mark.timeout(1500)
def test_ten_relations_are_added_and_removed_with_tls(tmp_path: Path):
    authority = Authority("tenants")
    cluster = TlsCluster("tenants", tmp_path, service_delay_s=0.1)
    try:
        cluster.form(3, resources=authority.issue("redis").write(tmp_path))
        turn_on(cluster, authority.pem)
        come_and_go(cluster, 10)
    finally:
        cluster.destroy()


def come_and_go(cluster: Cluster, number: int) -> None:
    """Relate an application many times at once, and end all; each time the leader dies."""
    hooks = len(cluster.model.hooks())
    cluster.model.deploy(STUB_CLIENT, app="stub")
    cluster.model.wait_idle(120)
    for endpoint in VALKEY_ENDPOINTS[:number]:
        cluster.model.integrate(f"{APP}:valkey-client", f"stub:{endpoint}")
    replace_leader(cluster)

    def unserved() -> list[str]:
        found = cluster.model.databags(APP).items()
        bags = [bag for name, bag in found if name.startswith("valkey-client:")]
        answered = [bag for bag in bags if bag[APP].get("requests", "").count("secret-user") == 2]
        return [] if len(answered) == number else [f"{len(answered)} are answered: {bags}"]

    cluster.until(unserved, limit_s=200)
    cluster.settle(limit_s=200)
    assert all(len(rules) == 2 * number for rules in users(cluster).values())
    assert len(given(cluster)) == 4 * number
    for endpoint in VALKEY_ENDPOINTS[:number]:
        cluster.model.remove_relation(f"{APP}:valkey-client", f"stub:{endpoint}")
    replace_leader(cluster)
    cluster.until(lambda: left(cluster))
    cluster.settle(limit_s=200)
    cluster.model.remove_application("stub")
    # -9: it ended with the leader's pod.
    failed = [hook for hook in cluster.model.hooks(hooks) if hook.rc not in (0, -9)]
    assert [hook for hook in failed if not hook.cut_off] == []


@pytest.mark.long
@pytest.mark.timeout(600)
def test_hook_tools_that_fail_once_stop_no_relation(
    folder: Path, make_cluster: Callable[..., Cluster]
):
    cluster = make_cluster(1)
    comes_and_goes_while_tools_fail(cluster, Tenant(cluster, "tenant", folder, "v1"), left)
