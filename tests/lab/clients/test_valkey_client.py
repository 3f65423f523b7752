# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ``valkey-client`` relation, with clients that write continuously under a key prefix."""

import hashlib
import json
import time
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import pytest

import constants as c
import messages
from tests.lab.clients.helpers.relations import (
    MANY_LIMIT_S,
    assert_writes_survive,
    change_password,
    client_users,
    cycle_relation_with_failing_tools,
    kill_primary_pod,
    kill_primary_process,
    refresh,
    replace_leader,
    switch_over,
    valkey_leftovers,
    valkey_secrets,
)
from tests.lab.clients.helpers.tenants import FORMS, Tenant
from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.helpers.stub_client import STUB_CLIENT, VALKEY_ENDPOINTS
from tests.lab.security.helpers.certificates import CHARM as CA_CHARM
from tests.lab.security.helpers.checks import enable_tls
from trials.ca import CertificateAuthority

SETTINGS = {"service_delay_s": 0.1}


@pytest.mark.long
def test_password_rotation_revokes_old_password_without_client_errors(
    trio: Cluster, tenant: Tenant
):
    tenant.integrate()
    trio.until(tenant.not_served)
    trio.settle()
    change_password(trio, tenant)
    if tenant.name == "tenant-v1":
        change_password(trio, tenant, by_client=True)
    # No Redis unit tracks the client secrets, and their old revisions have been removed.
    for secret in valkey_secrets(trio).values():
        assert not [unit for unit in secret["consumers"] if unit.startswith(f"{APP}/")]
        assert list(secret["revisions"]) == [str(secret["latest"])]


@pytest.mark.long
@pytest.mark.parametrize("has_new_leader", [False, True])
def test_rotation_ends_after_tls_library_has_read_the_secret(
    trio: Cluster, folder: Path, has_new_leader: bool
):
    tenant = Tenant(trio, "reader", folder, "v1")
    trio.model.deploy(CA_CHARM, app="ca")
    trio.model.integrate(f"{APP}:certificates", "ca:certificates")
    tenant.integrate()
    trio.until(tenant.not_served)
    trio.settle()
    trio.model.remove_application("ca")
    leader = trio.leader()

    def unread() -> list[str]:
        secrets = valkey_secrets(trio).items()
        return [label for label, secret in secrets if leader not in secret["consumers"]]

    trio.until(unread)
    if has_new_leader:
        trio.model.elect(next(unit for unit in trio.units() if unit != leader))
    trio.settle()
    change_password(trio, tenant)
    tenant.remove()
    trio.until(lambda: valkey_leftovers(trio) + tenant.still_exists())


@pytest.mark.long
def test_revoked_password_ends_with_the_action_and_client_gets_a_new_one(
    trio: Cluster, tenant: Tenant
):
    tenant.integrate()
    trio.until(tenant.not_served)
    trio.settle()
    url = urlsplit(tenant.connection()["url"])
    digest = hashlib.sha256(str(url.password).encode()).hexdigest()
    assert all(digest in str(rules) for rules in client_users(trio).values())
    params = {"user": url.username, "revoke": True}
    assert trio.model.run(trio.leader(), "rotate-passwords", params).status == "completed"
    assert digest not in str(client_users(trio))
    since_s = time.monotonic()
    trio.until(lambda: tenant.not_served(since_s))
    trio.settle()
    assert url.password not in tenant.connection()["url"]
    assert digest not in str(client_users(trio)) and tenant.lost() == []


@pytest.mark.long
@pytest.mark.parametrize("fault", [kill_primary_process, switch_over, kill_primary_pod, refresh])
def test_client_keeps_writing_through_primary_change(
    trio: Cluster, tenant: Tenant, fault: Callable[[Cluster], None]
):
    tenant.integrate()
    trio.until(tenant.not_served)
    trio.settle()
    assert_writes_survive(trio, tenant, fault)
    # Without trust no Service follows the replicas.
    assert tenant.response()["readers"] == ""


@pytest.mark.long
def test_first_response_stays_true_through_switchover_with_trust(tmp_path: Path):
    with Cluster("tenants-reads", tmp_path, service_delay_s=0.1) as cluster:
        cluster.form(3)
        cluster.model.trust(APP)
        cluster.until(
            lambda: [] if c.REPLICAS_HOST_KEY in cluster.peer_databags()[APP] else ["no Service"],
            limit_s=MANY_LIMIT_S,
        )
        tenant = Tenant(cluster, "tenant", tmp_path, "v1")
        tenant.integrate()
        cluster.until(tenant.not_served)
        first = tenant.response()
        assert first["readers"] == f"{APP}-replicas.tenants-reads.svc.cluster.local:6379"
        switch_over(cluster)
        cluster.settle()
        assert tenant.response() == first


@pytest.mark.long
@pytest.mark.parametrize("number", [2, 10])
def test_many_relations_are_added_and_removed_while_leader_dies(trio: Cluster, number: int):
    add_and_remove_relations(trio, number)


@pytest.mark.long
def test_invalid_request_shows_in_status_and_keeps_existing_users(trio: Cluster):
    hooks = len(trio.model.hooks())
    trio.model.deploy(STUB_CLIENT, app="stub")
    trio.model.wait_idle()
    trio.model.integrate(f"{APP}:valkey-client", "stub:valkey-1")
    trio.until(
        lambda: [] if len(valkey_secrets(trio)) == 4 else ["the client lacks its two users"]
    )
    trio.settle()
    served = client_users(trio)
    other = [
        {"resource": "other:*", "request-id": "valkey-1-main", "salt": "main"},
        {"resource": "valkey-1:*", "request-id": "valkey-1-cache", "salt": "cache"},
    ]
    for requests, reason in (
        ("[nonsense", messages.WHY_NOT_A_LIST),
        (json.dumps(other), messages.WHY_PREFIX_CHANGED.format(resource="valkey-1:*")),
    ):
        trio.model.config("stub", {"requests": requests})
        trio.wait_for_status(APP, "active", reason)
        assert client_users(trio) == served
    trio.model.remove_application("stub")
    trio.until(lambda: valkey_leftovers(trio))
    trio.wait_for_status(APP, "active", "")
    assert {hook.rc for hook in trio.model.hooks(hooks)} == {0}


@pytest.mark.long
def test_applications_keep_writing_when_tls_is_turned_on(tmp_path: Path):
    ca, domain = CertificateAuthority("tenants"), "tenants-tls.svc.cluster.local"
    names = [f"{APP}-{number}.{APP}-endpoints.{domain}" for number in range(3)]
    with Cluster("tenants-tls", tmp_path, service_delay_s=0.1, hook_errors_only=True) as cluster:
        cluster.form(3, resources=ca.issue(f"{APP}.{domain}", *names).write(tmp_path))
        tenants = [Tenant(cluster, f"tenant-{form}", tmp_path, form) for form in FORMS]
        for each in tenants:
            each.integrate()
            cluster.until(each.not_served)
        cluster.settle()
        enable_tls(cluster, ca.pem)
        for fault in (None, kill_primary_process):
            if fault:
                fault(cluster)
            cluster.settle()
            since_s = time.monotonic()
            for each in tenants:
                cluster.until(lambda each=each, since_s=since_s: each.not_served(since_s))
                assert each.connection()["url"].startswith("rediss://")
                assert each.lost() == []


@pytest.mark.long
@pytest.mark.timeout(1500)
@pytest.mark.very_long
def test_ten_relations_are_added_and_removed_with_tls(tmp_path: Path):
    ca = CertificateAuthority("tenants")
    with Cluster("tenants", tmp_path, service_delay_s=0.1, hook_errors_only=True) as cluster:
        cluster.form(3, resources=ca.issue("redis").write(tmp_path))
        enable_tls(cluster, ca.pem)
        add_and_remove_relations(cluster, 10)


def add_and_remove_relations(cluster: Cluster, number: int) -> None:
    """Add many relations at once, then remove them, killing the leader during both steps."""
    hooks = len(cluster.model.hooks())
    cluster.model.deploy(STUB_CLIENT, app="stub")
    cluster.model.wait_idle()
    for endpoint in VALKEY_ENDPOINTS[:number]:
        cluster.model.integrate(f"{APP}:valkey-client", f"stub:{endpoint}")
    replace_leader(cluster)

    def unserved() -> list[str]:
        found = cluster.model.databags(APP).items()
        bags = [bag for name, bag in found if name.startswith("valkey-client:")]
        answered = [bag for bag in bags if bag[APP].get("requests", "").count("secret-user") == 2]
        return [] if len(answered) == number else [f"{len(answered)} are answered: {bags}"]

    cluster.until(unserved, limit_s=MANY_LIMIT_S)
    cluster.settle(limit_s=MANY_LIMIT_S)
    assert all(len(rules) == 2 * number for rules in client_users(cluster).values())
    assert len(valkey_secrets(cluster)) == 4 * number
    for endpoint in VALKEY_ENDPOINTS[:number]:
        cluster.model.remove_relation(f"{APP}:valkey-client", f"stub:{endpoint}")
    replace_leader(cluster)
    cluster.until(lambda: valkey_leftovers(cluster), MANY_LIMIT_S)
    cluster.settle(limit_s=MANY_LIMIT_S)
    cluster.model.remove_application("stub")
    # Exit code -9: the hook was killed with the leader's pod.
    failed = [hook for hook in cluster.model.hooks(hooks) if hook.rc not in (0, -9)]
    assert [hook for hook in failed if not hook.cut_off] == []


@pytest.mark.long
def test_relation_survives_transient_hook_tool_failures(
    folder: Path, make_cluster: Callable[..., Cluster]
):
    cluster = make_cluster(1)
    cycle_relation_with_failing_tools(
        cluster, Tenant(cluster, "tenant", folder, "v1"), valkey_leftovers
    )
