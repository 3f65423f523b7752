# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Without the Kubernetes API, clients get the primary's address through the relation."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.clients.helpers.relations import client_leftovers, valkey_secrets
from tests.lab.clients.helpers.shops import (
    BEFORE,
    CURRENT,
    NOTIFIED_S,
    PASSWORDLESS_OPTION,
    Shop,
    charm,
    time_limit,
)
from tests.lab.clients.helpers.tenants import FORMS, Tenant
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import checker

SETTINGS = {"kube_api": "forbidden"}
CONFIG = {PASSWORDLESS_OPTION: "forum"}


LONG = [pytest.param(form, marks=pytest.mark.long) for form in (BEFORE, *FORMS)]


@pytest.fixture(params=[CURRENT, *LONG], ids=["current", "old", *FORMS])
def shop(trio: Cluster, folder: Path, request: pytest.FixtureRequest) -> Iterator[Shop]:
    """A related client application of each kind, already writing."""
    if request.param in FORMS:
        client = Tenant(trio, "tenant", folder, request.param)
    else:
        name = "shop" if request.param is CURRENT else "forum"
        client = Shop(trio, name, charm(folder, request.param))
    client.integrate()
    trio.until(client.not_served)
    # Passwordless access changes the name of the admin user.
    trio.refresh_credentials()
    trio.settle()
    trio.until(lambda: url_mismatch(client, trio.primary()))
    yield client
    client.remove()
    trio.until(lambda: client_leftovers(trio) + [*valkey_secrets(trio)] + client.still_exists())


def url_mismatch(shop: Shop, unit: str) -> list[str]:
    host = f"{unit.replace('/', '-')}.{APP}-endpoints."
    return (
        []
        if host in str(shop.connection().get("url"))
        else [f"it has {shop.connection()}, not {host}"]
    )


@pytest.mark.long
@pytest.mark.parametrize("fault", ["switchover", "kill-pod"])
def test_client_is_notified_of_new_primary(trio: Cluster, shop: Shop, fault: str):
    since_s = time.monotonic()
    if fault == "switchover":
        trio.switch_to(trio.replicas()[0])
    else:
        trio.fail_over(outage_s=6)
    trio.settle()
    trio.until(lambda: url_mismatch(shop, trio.primary()))
    trio.until(lambda: shop.not_served(time.monotonic() - 1))
    # Measure from the Sentinel client's first write to the new primary.
    sentinel_writes = [
        w for w in checker.acknowledged(trio.logs["follow"].read()) if w.end_s > since_s
    ]
    host = next(t["host"] for t in reversed(shop.updates())).partition(":")[0]
    switched_s = next(w.end_s for w in sentinel_writes if w.host == host)
    notified_s = next(t["time_s"] for t in shop.updates() if t["time_s"] > since_s)
    print(f"{shop.name} {fault}: notified {notified_s - switched_s:.2f} s after the switch")
    assert notified_s - switched_s < time_limit(NOTIFIED_S)
    assert shop.lost() == []


@pytest.mark.parametrize(
    "mode", ["forbidden", *(pytest.param(m, marks=pytest.mark.long) for m in ("off", "absent"))]
)
@pytest.mark.real_processes
def test_charm_works_without_kubernetes_api(tmp_path: Path, mode: str):
    with Cluster(f"kube-{mode}", tmp_path, kube_api=mode) as cluster:
        cluster.form(1)
        cluster.settle(1)
        logs = ["/charm/bin/pebble", "logs", "-n", "all", "helpers"]
        assert cluster.model.exec(f"{APP}/0", "sentinel", logs).stdout.count("be routed") == 1
        assert "role" not in cluster.model.objects("services")[APP]["spec"]["selector"]
        assert {hook.rc for hook in cluster.model.hooks()} == {0}
