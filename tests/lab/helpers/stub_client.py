# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A stub client charm with many relation endpoints."""

from collections.abc import Iterable

from tests.lab.helpers.lab_cluster import APP, ROOT, Cluster

STUB_CLIENT = ROOT / "trials/stub-client-charm"
REDIS_ENDPOINTS = [f"redis-{number}" for number in range(1, 11)]
VALKEY_ENDPOINTS = [f"valkey-{number}" for number in range(1, 11)]
CLIENTS = (("redis", "redis-1"), ("valkey-client", "valkey-1"))
COS = (("metrics-endpoint", "metrics"), ("grafana-dashboard", "dashboards"), ("logging", "logs"))
TRACING = (("charm-tracing", "traces"), ("receive-ca-cert", "authorities"))
"""With tracing the charm skips no hook, and each takes longer."""


def relate_stub(cluster: Cluster, endpoints: Iterable[tuple[str, str]]) -> None:
    """Relate pairs of the charm's and the stub's endpoints, without waiting."""
    for ours, theirs in endpoints:
        cluster.model.integrate(f"{APP}:{ours}", f"stub:{theirs}")
