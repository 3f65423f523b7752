# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Client relations and the primary Service, with clients that write continuously.

test_valkey_client.py has further tests of the ``valkey-client`` relation.
"""

import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.lab.clients.helpers.relations import (
    MANY_LIMIT_S,
    assert_writes_survive,
    change_password,
    client_leftovers,
    client_users,
    cycle_relation_with_failing_tools,
    kill_primary_pod,
    kill_primary_process,
    passwordless_units,
    refresh,
    remove_client,
    replace_leader,
    switch_over,
    valkey_leftovers,
)
from tests.lab.clients.helpers.service import (
    GAP_S,
    ServiceWriter,
    assert_service_follows,
    routing_problems,
)
from tests.lab.clients.helpers.shops import (
    BEFORE,
    FIRST_WRITE_S,
    PASSWORDLESS_OPTION,
    Shop,
    charm,
    time_limit,
)
from tests.lab.clients.helpers.tenants import Tenant
from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster
from tests.lab.helpers.stub_client import REDIS_ENDPOINTS, STUB_CLIENT
from tests.lab.security.helpers.checks import enable_tls
from trials.ca import CertificateAuthority

pytestmark = pytest.mark.extended


SETTINGS: dict[str, Any] = {"service_delay_s": 0.1}


@pytest.fixture
def shop(pair_or_trio: Cluster, folder: Path) -> Iterator[Shop]:
    """A client application with the current library, not yet related."""
    client = Shop(pair_or_trio, "shop", charm(folder))
    yield client
    remove_client(pair_or_trio, client)


@pytest.fixture
def old(pair_or_trio: Cluster, folder: Path) -> Iterator[Shop]:
    """A client application with the old library, not yet related."""
    client = Shop(pair_or_trio, "forum", charm(folder, BEFORE))
    yield client
    client.remove()
    pair_or_trio.model.config(APP, {PASSWORDLESS_OPTION: ""})
    pair_or_trio.until(lambda: passwordless_units(pair_or_trio) + client.still_exists())


@pytest.mark.long
def test_example_charm_works_across_switchover(pair: Cluster):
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
    pair.until(lambda: client_leftovers(pair))


def test_valkey_relation_grants_and_revokes_access(pair: Cluster, tenant: Tenant):
    hooks = len(pair.model.hooks())
    related_s = tenant.integrate()
    pair.until(tenant.not_served)
    print(f"{tenant.name}: first write after {tenant.first_write_s(related_s):.2f} s")
    assert tenant.first_write_s(related_s) < time_limit(FIRST_WRITE_S)
    # The client did not get its credentials before Redis accepted them.
    assert tenant.errors() == set()
    answer = tenant.response()
    assert answer["url"].startswith("redis://relation-")
    assert f"@{APP}.{pair.model.name}.svc" in answer["url"] and answer["url"].count(":6379") == 1
    assert (answer["readers"], answer["sentinels"].count(":26379")) == ("", 2)
    for (_, kind), rules in client_users(pair).items():
        assert len(rules) == 1 and (kind == "sentinel" or f" ~{tenant.name}/* " in rules[0])
    pair.settle()
    tenant.remove_relation()
    pair.until(lambda: valkey_leftovers(pair))
    pair.until(
        lambda: [] if not tenant.connection().get("url") else ["the client still has a URL"]
    )
    assert {hook.rc for hook in pair.model.hooks(hooks)} == {0}


@pytest.mark.long
def test_password_rotation_revokes_old_password_without_client_errors(trio: Cluster, shop: Shop):
    shop.integrate()
    trio.until(shop.not_served)
    trio.settle()
    change_password(trio, shop)
    change_password(trio, shop, by_client=True)


def delete_primary_pod(cluster: Cluster) -> None:
    cluster.model.kill_pod(cluster.primary(), graceful=True)


@pytest.mark.long
@pytest.mark.parametrize(
    "fault", [switch_over, kill_primary_process, kill_primary_pod, delete_primary_pod, refresh]
)
def test_client_keeps_writing_through_primary_change(
    trio: Cluster, shop: Shop, fault: Callable[[Cluster], None]
):
    shop.integrate()
    trio.until(shop.not_served)
    trio.settle()
    assert_writes_survive(trio, shop, fault)


@pytest.mark.long
def test_old_library_is_rejected_until_passwordless_access_is_allowed(
    trio: Cluster, shop: Shop, old: Shop
):
    shop.integrate()
    trio.until(shop.not_served)
    old.integrate()
    trio.wait_for_status(APP, "blocked", "forum uses an old redis library")
    trio.until(lambda: [] if old.errors() else ["the client has not tried to write"])
    assert all("NOAUTH" in error for error in old.errors())
    assert passwordless_units(trio) == []
    allowed_s = time.monotonic()
    trio.model.config(APP, {PASSWORDLESS_OPTION: "forum"})
    trio.until(old.not_served)
    print(f"old library: first write {old.first_write_s(allowed_s):.2f} s after the config change")
    trio.wait_for_status(APP, "active", "open without a password for forum")
    trio.refresh_credentials()
    assert set(passwordless_units(trio)) == set(trio.units())
    # A passwordless client has ordinary client permissions; the admin is a separate user.
    host = trio.units()[trio.primary()]["address"]
    for command in ("CONFIG GET masterauth", "FLUSHALL", "ACL LIST"):
        assert "NOPERM" in run_unauthenticated(trio, host, command)
    admin = trio.model.run(trio.leader(), "get-initial-admin-password").results
    assert admin["username"] == "admin"
    login = f"AUTH {admin['username']} {admin['redis-password']}"
    assert "user operator on" in run_unauthenticated(trio, host, login, "ACL LIST")
    revoked_s = time.monotonic()
    trio.model.config(APP, {PASSWORDLESS_OPTION: ""})
    trio.until(lambda: passwordless_units(trio))
    trio.until(
        lambda: (
            []
            if any("NOAUTH" in e for e in old.errors(revoked_s))
            else ["the client still has access"]
        )
    )
    assert "user operator on" in run_unauthenticated(trio, host, login, "ACL LIST")
    assert old.lost() == []
    old.remove_relation()
    trio.settle()
    trio.until(lambda: shop.not_served(revoked_s))
    assert shop.lost() == []


@pytest.mark.long
def test_allowed_old_library_connects_promptly_and_survives_refresh(trio: Cluster, old: Shop):
    trio.model.config(APP, {PASSWORDLESS_OPTION: "forum"})
    trio.settle()
    related_s = old.integrate()
    trio.until(old.not_served)
    print(f"old library: first write after {old.first_write_s(related_s):.2f} s")
    trio.refresh_credentials()
    assert old.first_write_s(related_s) < time_limit(FIRST_WRITE_S)
    trio.settle()
    assert_writes_survive(trio, old, refresh)
    old.remove_relation()
    trio.until(lambda: passwordless_units(trio))
    trio.wait_for_status(APP, "active", "")


NO_TLS = "forum uses an old redis library without TLS"


@pytest.mark.long
def test_enabling_tls_cuts_off_only_passwordless_clients(folder: Path, tmp_path: Path):
    ca, domain = CertificateAuthority("clients"), "clients-tls.svc.cluster.local"
    names = [f"{APP}-{number}.{APP}-endpoints.{domain}" for number in range(3)]
    with Cluster(
        "clients-tls",
        tmp_path,
        {PASSWORDLESS_OPTION: "forum"},
        expected_block=NO_TLS,
        hook_errors_only=True,
        **SETTINGS,
    ) as cluster:
        cluster.form(3, resources=ca.issue(f"{APP}.{domain}", *names).write(tmp_path))
        shop, old = (
            Shop(cluster, "shop", charm(folder)),
            Shop(cluster, "forum", charm(folder, BEFORE)),
        )
        for each in (shop, old):
            each.integrate()
            cluster.until(each.not_served)
        cluster.refresh_credentials()
        cluster.settle()
        enable_tls(cluster, ca.pem)
        cluster.wait_for_status(APP, "blocked", NO_TLS)
        cluster.until(lambda: passwordless_units(cluster))
        since_s = time.monotonic()
        cluster.until(lambda: shop.not_served(since_s))
        assert shop.connection()["url"].startswith("rediss://")
        assert old.not_served(since_s) != []
        assert shop.lost() == old.lost() == []


def run_unauthenticated(cluster: Cluster, host: str, *commands: str) -> str:
    """Run commands on a new, unauthenticated connection, and return the replies."""
    command = ["redis-cli", "-h", host]
    text = "".join(f"{each}\n" for each in commands)
    process = cluster.model.spawn(command, stdin=-1, stdout=-1, text=True)
    return process.communicate(text, timeout=10)[0]


@pytest.mark.long
@pytest.mark.parametrize("number", [3, 10])
def test_many_relations_are_added_and_removed_while_leader_dies(trio: Cluster, number: int):
    hooks = len(trio.model.hooks())
    trio.model.deploy(STUB_CLIENT, app="stub")
    trio.model.wait_idle()
    for endpoint in REDIS_ENDPOINTS[:number]:
        trio.model.integrate(f"{APP}:redis", f"stub:{endpoint}")
    replace_leader(trio)

    def unserved() -> list[str]:
        bags = [b for name, b in trio.model.databags(APP).items() if name.startswith("redis:")]
        found = [bag for bag in bags if not bag[APP].get("user-secret")]
        return [f"{len(found)} of {len(bags)} have no user"] if found or len(bags) < number else []

    trio.until(unserved, limit_s=MANY_LIMIT_S)
    trio.settle(limit_s=MANY_LIMIT_S)
    assert all(len(rules) == number for rules in client_users(trio).values())
    for endpoint in REDIS_ENDPOINTS[:number]:
        trio.model.remove_relation(f"{APP}:redis", f"stub:{endpoint}")
    replace_leader(trio)
    trio.until(lambda: client_leftovers(trio), limit_s=MANY_LIMIT_S)
    trio.settle(limit_s=MANY_LIMIT_S)
    trio.model.remove_application("stub")
    # Exit code -9: the hook was killed with the leader's pod.
    failed = [hook for hook in trio.model.hooks(hooks) if hook.rc not in (0, -9)]
    assert [hook for hook in failed if not hook.cut_off] == []
    (secret,) = [s for s in trio.model.secrets(APP).values() if s["label"] == "credentials"]
    assert "relation-" not in str(secret["revisions"][str(secret["latest"])])


@pytest.mark.long
def test_relation_survives_transient_hook_tool_failures(
    folder: Path, make_cluster: Callable[..., Cluster]
):
    cluster = make_cluster(1)
    cycle_relation_with_failing_tools(
        cluster, Shop(cluster, "shop", charm(folder)), client_leftovers
    )


@pytest.mark.long
def test_client_related_during_deployment_sees_no_errors(folder: Path, tmp_path: Path):
    """Deploys and relates without waiting for Redis, as a bundle does."""
    with Cluster("bundle", tmp_path) as cluster:
        cluster.model.deploy(ROOT, app=APP, units=1)
        shop = Shop(cluster, "shop", charm(folder))
        shop.integrate()
        cluster.until(shop.not_served)
        assert shop.errors() == set()


@pytest.mark.long
def test_relation_can_be_removed_while_credentials_are_being_granted(
    folder: Path, make_cluster: Callable[..., Cluster]
):
    """Juju rejects the grant on a dying relation, and retries the hook before relation-broken."""
    cluster = make_cluster(1)
    shop = Shop(cluster, "shop", charm(folder))
    # Slow hook tools widen the window between creating the ACL user and the end of the hook.
    cluster.model.settings({"tool_cost_ms": 150.0})
    shop.integrate()
    cluster.until(lambda: [] if client_leftovers(cluster) else ["no node has the client user"])
    shop.remove_relation()
    cluster.until(lambda: client_leftovers(cluster) + shop.still_related(), limit_s=60)
    refused = [line for line in cluster.errors() if "which is not alive" in line]
    assert refused != []
    cluster.model.settings({"tool_cost_ms": 0.0})
    since_s = shop.integrate()
    cluster.until(lambda: shop.not_served(since_s))


@pytest.fixture
def client(pair_or_trio: Cluster, tmp_path: Path) -> Iterator[ServiceWriter]:
    client = ServiceWriter(pair_or_trio, tmp_path)
    yield client
    client.stop()


@pytest.mark.long
@pytest.mark.parametrize("fault", [delete_primary_pod, kill_primary_process, kill_primary_pod])
def test_primary_service_routes_to_primary_after_fault(
    trio: Cluster, client: ServiceWriter, fault: Callable[[Cluster], None]
):
    assert_service_follows(trio, client, fault)


def test_service_follows_switchover_without_model_operator(pair: Cluster, client: ServiceWriter):
    pair.until(lambda: routing_problems(pair))
    pair.model.settings({"model_operator": "gone"})
    since_s = time.monotonic()
    assert_service_follows(pair, client, switch_over)
    pair.model.settings({"model_operator": "ok"})
    # The model operator's unreachable admission webhook would delay each change by 10 s.
    assert client.gap_s(since_s) < 10


def test_hook_on_healthy_cluster_changes_nothing_in_kubernetes(pair: Cluster):
    pair.until(lambda: routing_problems(pair))
    pair.model.wait_idle(hold_s=0.5)
    before = len(pair.model.api_requests())
    for unit in pair.units():
        pair.tick(unit)
    assert [r for r in pair.model.api_requests(before) if r.startswith("PATCH")] == []


@pytest.mark.long
@pytest.mark.parametrize("outage", ["silent", "off"])
def test_primary_service_catches_up_after_kubernetes_api_outage(
    trio: Cluster, client: ServiceWriter, outage: str
):
    trio.until(lambda: routing_problems(trio))
    old = trio.primary()
    hooks = len(trio.model.hooks())
    trio.model.settings({"kube_api": outage})
    # Switch over instead of freezing: a thawed primary can acknowledge writes that are lost.
    trio.switch_to(trio.replicas()[0])
    # The old primary is now a replica, but keeps its label while the API is down.
    trio.settle()
    settled_s = time.monotonic()
    trio.wait_for_status(old, "active", "may route to a replica")
    assert role_label(trio, old) == "primary"
    assert client.acknowledged(settled_s, time.monotonic()) == 0
    client.assert_no_write_lost()
    trio.model.settings({"kube_api": "ok"})
    back_s = time.monotonic()
    trio.until(lambda: client.not_served(settled_s) + routing_problems(trio))
    print(f"{outage}: {client.gap_s(back_s):.2f} s from the return of the API to the next write")
    assert client.gap_s(back_s) < GAP_S
    client.assert_no_write_lost()
    assert {hook.rc for hook in trio.model.hooks(hooks)} == {0}


def role_label(cluster: Cluster, unit: str) -> str | None:
    pod = cluster.model.objects("pods")[unit.replace("/", "-")]
    return pod["metadata"]["labels"].get("role")


@pytest.mark.long
def test_trust_creates_role_services_owned_by_statefulset(trio: Cluster, client: ServiceWriter):
    trio.model.trust(APP)
    wanted = [APP, f"{APP}-endpoints", f"{APP}-primary", f"{APP}-replicas"]

    def problems() -> list[str]:
        found = sorted(trio.model.objects("services"))
        return [] if found == wanted else [f"there are {found}"]

    trio.until(problems)
    owners = [
        trio.model.objects("services")[name]["metadata"]["ownerReferences"][0]["kind"]
        for name in wanted[2:]
    ]
    assert owners == ["StatefulSet", "StatefulSet"]
    trio.model.trust(APP, False)
    trio.settle()
    client.assert_no_write_lost()
