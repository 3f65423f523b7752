# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Refreshes of a whole application."""

import time

from tests.lab.clients.helpers import shops
from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, ROOT, Cluster
from trials.clients import topology


def wait_for_end_of_refresh(cluster: Cluster) -> None:
    def unfinished() -> list[str]:
        status = cluster.model.objects("statefulsets")[APP]["status"]
        return [] if status["currentRevision"] == status["updateRevision"] else [str(status)]

    cluster.until(unfinished, ROLL_LIMIT_S)
    cluster.settle()


def refresh_with_client(cluster: Cluster) -> shops.Shop:
    """Relate a client, refresh to this charm, and assert that writes and passwords are kept."""
    shop = shops.Shop(cluster, "shop", shops.charm(cluster.folder))
    shop.integrate()
    cluster.until(shop.not_served)
    url, access = shop.connection()["url"], topology.fetch_access(cluster.model, APP)
    cluster.model.refresh(APP, ROOT)
    cluster.settle()
    now_s = time.monotonic()
    cluster.until(lambda: shop.not_served(now_s))
    assert shop.lost() == []
    assert shop.connection()["url"] == url
    assert topology.fetch_access(cluster.model, APP) == access
    return shop
