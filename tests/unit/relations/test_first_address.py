# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The first address that a client gets is final, on both interfaces."""

import json

import pytest
from ops import testing

from core.values.pod import ServiceView
from tests.unit.support.juju import APP, MODEL, WITHOUT_SERVICE, Juju, Related, host
from tests.unit.support.node_users import content, settle
from tests.unit.support.whole_charm import lose_primary

SERVICE = f"{APP}.{MODEL}.svc.cluster.local"
REDIS, VALKEY = 20, 21
SILENT = ServiceView(error="i/o timeout")
REQUEST = {"version": "v1", "requests": json.dumps([{"resource": "*", "request-id": "a"}])}

pytestmark = pytest.mark.usefixtures("nodes")


def relate(juju: Juju) -> testing.State:
    juju.related[REDIS] = Related("forum", {0: {"user-secrets": "1"}})
    juju.related[VALKEY] = Related("shop", {0: {}}, remote_app_data=REQUEST)
    return settle(juju)


def hosts(juju: Juju) -> set[str]:
    """Return the hosts that any databag gives for the primary."""
    redis, valkey = juju.related[REDIS], juju.related[VALKEY]
    answers = json.loads(valkey.local_app_data.get("requests", "[]"))
    found = {each["endpoints"].removesuffix(":6379") for each in answers}
    found |= {bag.get("hostname") for bag in redis.local_unit_data.values()}
    return (found | {redis.local_app_data.get("leader-host")}) - {None}


def secrets(juju: Juju) -> dict[str, dict[str, str]]:
    return {str(each.label): content(each) for each in juju.client_secrets}


def test_clients_wait_for_the_service_and_keep_it_while_kubernetes_is_silent(juju: Juju):
    juju.service = ServiceView()
    relate(juju)
    assert hosts(juju) == set()
    juju.service = SILENT
    assert settle(juju).app_status == testing.WaitingStatus(
        "No address for forum, shop until Kubernetes updates the Service: i/o timeout"
    )
    assert (hosts(juju), secrets(juju)) == (set(), {})

    juju.service = ServiceView(leads_to=host(0))
    assert settle(juju).app_status == testing.ActiveStatus()
    assert hosts(juju) == {SERVICE}
    given = secrets(juju)
    juju.service = ServiceView(leads_to=host(1), error="i/o timeout")
    settle(juju)
    assert (hosts(juju), secrets(juju)) == ({SERVICE}, given)


def test_changed_address_changes_the_tls_secret_but_not_the_password(juju: Juju):
    assert relate(juju).app_status == testing.ActiveStatus(WITHOUT_SERVICE)
    assert hosts(juju) == {host(0)}
    before = secrets(juju)

    juju.service = ServiceView(leads_to=host(0))
    assert settle(juju).app_status == testing.ActiveStatus()
    assert hosts(juju) == {SERVICE}
    changed = {label: now for label, now in secrets(juju).items() if now != before[label]}
    assert changed == {
        f"valkey-client.{VALKEY}.a.tls.secret": {"tls": "false", "address": f"{SERVICE}:6379"}
    }


def test_pod_host_that_was_given_follows_the_primary_while_kubernetes_is_silent(juju: Juju):
    relate(juju)
    juju.service = SILENT
    lose_primary(juju)
    settle(juju)
    assert hosts(juju) == {juju.cluster.primary} != {host(0)}
