# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Databag keys and client state of the ``redis`` relation.

docs/reference/client-relation.md describes it, and lib/charms/redis_k8s/v0/redis.py reads it.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from core.acl import RELATION_USER_PREFIX
from core.steps import RelationView

CAN = "user-secrets"
"""Set by a client unit that can read credentials from a secret, and by this charm."""
FORM = "1"
TAKEN = "user-version"
"""The credentials version: in use (client unit), or the latest (this application)."""
UNWANTED = "user-unwanted"
"""The credentials version that a client unit wants rotated."""
HOST = "hostname"
PORT = "port"
EPOCH = "epoch"
"""The config epoch in which the host became primary. Omitted if the host is the Service."""
LEADER_HOST = "leader-host"
USER = "user-secret"
TLS = "tls"
CA = "tls-ca"
SENTINELS = "sentinels"
SENTINEL_NAME = "sentinel-name"


@dataclass(frozen=True)
class Client(RelationView):
    app: str
    can: Mapping[str, bool] = field(default_factory=dict)
    """Whether each client unit supports credentials in secrets. Empty until a unit joins."""
    taken: Mapping[str, str] = field(default_factory=dict)
    """The credentials version that each client unit has acknowledged."""
    unwanted: frozenset[str] = frozenset()
    """The credentials versions that some client unit wants rotated."""

    @property
    def user(self) -> str:
        return f"{RELATION_USER_PREFIX}{self.id}"

    @property
    def published_version(self) -> int:
        """The last published credentials version, or 0 if there is none."""
        return int(self.app_data.get(TAKEN, 0))

    @property
    def supports_credentials(self) -> bool:
        """Whether any client unit supports credentials."""
        return any(self.can.values())

    @property
    def is_old(self) -> bool:
        """Whether any client unit uses a library without support for credentials."""
        return not all(self.can.values())

    def has_taken(self, version: int) -> bool:
        return all(self.taken.get(u) == str(version) for u, can in self.can.items() if can)
