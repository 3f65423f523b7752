# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A cluster to which another application is related, and who may log in while it comes."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from tests.lab.helpers.lab_cluster import APP
from tests.lab.helpers.stub_client import STUB_CLIENT
from tests.lab.security.helpers.leaks import watching_rules
from tests.lab.security.helpers.tls_cluster import TlsCluster
from trials import waiting

Ends = Sequence[tuple[str, str]]
"""Endpoints of ours, each with that of the other application."""
CLIENTS: Ends = (("redis", "redis-1"), ("redis", "old-library"), ("valkey-client", "valkey-1"))
OBSERVABILITY: Ends = (
    ("metrics-endpoint", "metrics"),
    ("grafana-dashboard", "dashboards"),
    ("logging", "logs"),
    ("charm-tracing", "traces"),
    ("receive-ca-cert", "authorities"),
)
REFUSED = "stub uses an old redis library"
GIVEN = ("relation-", "valkey-client.")
"""How the labels of secrets begin that applications get, one for each kind of relation."""


class RelatedCluster(TlsCluster):
    """As `TlsCluster`; of the clients that come, one cannot take a password."""

    refuses = REFUSED
    rules: Mapping[str, set[str]]
    """By node, all rules of users that it had while they came."""

    def form(
        self,
        units: int,
        resources: Mapping[str, str] | None = None,
        tell: Callable[[list[str]], None] = waiting.ignore,
    ) -> None:
        """As before, and let the clients come."""
        super().form(units, resources, tell)
        with watching_rules(self, self._folder) as self.rules:
            self.model.deploy(STUB_CLIENT, app="stub")
            self.relate(CLIENTS)
            self.until(lambda: self.shows(APP, "blocked", REFUSED) + self._not_given())
            self.settle(units)
            # The last of the units says that it knows who has come.
            self.model.wait_idle(60, hold_s=0.3)

    def relate(self, ends: Ends) -> None:
        """Relate the other application, and wait for nothing."""
        for ours, theirs in ends:
            self.model.integrate(f"{APP}:{ours}", f"stub:{theirs}")

    def _not_given(self) -> list[str]:
        labels = [str(secret["label"]) for secret in self.model.secrets(APP).values()]
        return [start for start in GIVEN if not any(each.startswith(start) for each in labels)]
