# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A cluster with related clients, which records its ACLs while the relations are added."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from tests.lab.helpers.lab_cluster import APP, LIGHT_PERIOD_S, PERIOD_S
from tests.lab.helpers.stub_client import STUB_CLIENT
from tests.lab.security.helpers.leaks import recording_acls
from tests.lab.security.helpers.rounds import ROUNDS
from tests.lab.security.helpers.tls_cluster import TlsCluster

EndpointPairs = Sequence[tuple[str, str]]
"""Pairs of (redis-k8s endpoint, stub client endpoint)."""
CLIENTS: EndpointPairs = (
    ("redis", "redis-1"),
    ("redis", "old-library"),
    ("valkey-client", "valkey-1"),
)
OBSERVABILITY: EndpointPairs = (
    ("metrics-endpoint", "metrics"),
    ("grafana-dashboard", "dashboards"),
    ("logging", "logs"),
    ("charm-tracing", "traces"),
    ("receive-ca-cert", "authorities"),
)
REFUSED = "stub uses an old redis library"
SECRET_PREFIXES = ("relation-", "valkey-client.")
"""Label prefixes of client secrets, one per kind of relation."""


class RelatedCluster(TlsCluster):
    """A cluster with three client relations, one of which does not support passwords."""

    period_s = PERIOD_S if ROUNDS > 1 else LIGHT_PERIOD_S
    expected_block = REFUSED
    rules: Mapping[str, set[str]]
    """All ACL rules seen on each node while the relations were being added."""

    def form(self, units: int, resources: Mapping[str, str] | None = None) -> None:
        """Form the cluster, then relate the stub client while recording the ACLs."""
        super().form(units, resources)
        with recording_acls(self, self._folder) as self.rules:
            self.model.deploy(STUB_CLIENT, app="stub")
            self.relate(CLIENTS)
            self.until(
                lambda: self.status_mismatch(APP, "blocked", REFUSED) + self._missing_secrets()
            )
            self.settle(units)
            # Let the last unit publish that it has created the new users.
            self.model.wait_idle(hold_s=0.3)

    def relate(self, endpoints: EndpointPairs) -> None:
        """Add relations to the stub client without waiting for them."""
        for ours, theirs in endpoints:
            self.model.integrate(f"{APP}:{ours}", f"stub:{theirs}")

    def _missing_secrets(self) -> list[str]:
        labels = [str(secret["label"]) for secret in self.model.secrets(APP).values()]
        return [
            start
            for start in SECRET_PREFIXES
            if not any(each.startswith(start) for each in labels)
        ]
