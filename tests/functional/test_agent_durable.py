# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A crashed primary with ``persistence=durable`` and a large append-only file."""

import os
import signal

import pytest

from tests.functional.helpers.pod_agent import ClusterFactory, set_persistence, wait_for_log
from tests.functional.helpers.real_cluster import wait_until


@pytest.mark.parametrize("lags", [True, pytest.param(False, marks=pytest.mark.extended)])
def test_primary_yields_only_if_replicas_kept_up(make_cluster: ClusterFactory, lags: bool):
    cluster = make_cluster(3)
    set_persistence(cluster, "durable")
    cluster.form()
    old, replicas = cluster.primary_node, cluster.replica_nodes
    old.apply(largeBytes=1)
    cluster.replicate("first")
    if lags:
        # The replicas keep their links and their priority, and apply nothing.
        old.client().config_set("min-replicas-max-lag", 3600)
        for replica in replicas:
            replica.freeze("redis")
        old.client().set("more than the socket buffers hold", bytes(24 << 20))
        cluster.write(old.host, "last")
    else:
        cluster.replicate("last")
    old.wait_for_check()
    os.kill(old.pid("redis"), signal.SIGKILL)
    for replica in replicas:
        replica.thaw()
    wait_for_log(old, "writes that its replicas may lack" if lags else "was asked to fail over")
    expected = [{node.host} for node in ([old] if lags else replicas)]
    wait_until(lambda: cluster.named in expected, "the Sentinels agree")
    wait_until(lambda: all("last" in cluster.keys(h) for h in cluster.hosts), "no write is lost")
