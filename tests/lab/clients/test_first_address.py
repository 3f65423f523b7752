# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clients that do not follow changes of their address."""

import time
from pathlib import Path

import pytest

from tests.lab.clients.helpers.relations import refresh
from tests.lab.clients.helpers.tenants import Tenant
from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, RELAXED, Cluster

pytestmark = pytest.mark.long


def hosts(client: Tenant) -> list[str]:
    return [each["host"].partition(".")[0] for each in client.updates() if each["host"]]


def assert_served(cluster: Cluster, client: Tenant) -> None:
    cluster.settle()
    now_s = time.monotonic()
    cluster.until(lambda: client.not_served(now_s))
    assert client.lost() == []


def test_client_that_is_related_during_deployment_keeps_its_first_address(tmp_path: Path):
    with Cluster("first-address", tmp_path, RELAXED, period_s=LIGHT_PERIOD_S) as cluster:
        client = Tenant(cluster, "tenant", tmp_path, "v1", reads="once")
        # As on a real cluster, the Service follows the primary seconds after Redis has started.
        cluster.model.settings({"model_operator": "gone"})
        cluster.deploy(3, cluster.config, {})
        client.integrate()
        cluster.until_formed(3)
        cluster.model.settings({"model_operator": "ok"})
        assert_served(cluster, client)
        assert hosts(client) == [APP]

        cluster.switch_to(cluster.replicas()[0])
        assert_served(cluster, client)
        primary = cluster.primary()
        with cluster.restarting("redis", primary):
            cluster.model.kill_pod(primary, graceful=True)
        assert_served(cluster, client)
        with cluster.restarting("redis", *cluster.units()):
            refresh(cluster)
        assert_served(cluster, client)
        assert hosts(client) == [APP]


def test_client_that_reads_with_its_secret_follows_a_changed_address(tmp_path: Path):
    settings = {"period_s": LIGHT_PERIOD_S, "kube_api": "forbidden"}
    with Cluster("changed-address", tmp_path, RELAXED, **settings) as cluster:
        cluster.form(2)
        client = Tenant(cluster, "tenant", tmp_path, "v1", reads="with-secret")
        client.integrate()
        cluster.wait_for_status(APP, "active", "Clients have a pod's address")
        assert_served(cluster, client)

        cluster.switch_to(f"{APP}/1")
        assert_served(cluster, client)
        cluster.model.settings({"kube_api": "ok"})
        cluster.until(lambda: [] if APP in hosts(client) else [str(hosts(client))])
        assert_served(cluster, client)
        assert hosts(client) == [f"{APP}-0", f"{APP}-1", APP]
