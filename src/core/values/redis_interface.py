# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Databag keys and client state of the ``redis`` relation.

See docs/contribute/design/security.md, and the client library in lib/charms/redis_k8s/v0/redis.py.
"""

from collections.abc import Mapping

from core.acl_policy.acl import RELATION_USER_PREFIX
from core.steps import RelationView

SUPPORTS_SECRETS = "user-secrets"
"""The databag key that announces support for credentials in Juju secrets. Both this charm and
its client units set the key."""
PROTOCOL_VERSION = "1"
USER_VERSION = "user-version"
"""The key for the credentials version. This charm publishes the latest version, and each client
unit publishes the one that it uses."""
ROTATION_REQUEST = "user-unwanted"
"""The databag key for a client's request to rotate its credentials. The value is the version of
the credentials to replace."""
HOST = "hostname"
PORT = "port"
EPOCH = "epoch"
"""The databag key for the Sentinel config epoch in which the primary was elected. The charm omits
this key when it gives clients the hostname of the Kubernetes Service."""
LEADER_HOST = "leader-host"
USER = "user-secret"
TLS = "tls"
CA = "tls-ca"
SENTINELS = "sentinels"
SENTINEL_NAME = "sentinel-name"


class Client(RelationView):
    app: str
    supports_secrets: Mapping[str, bool] = {}
    """Whether each client unit supports credentials in secrets. Empty until a unit joins."""
    taken: Mapping[str, str] = {}
    """The credentials version that each client unit has acknowledged."""
    unwanted: frozenset[str] = frozenset()
    """The credentials versions that some client unit wants rotated."""

    @property
    def user(self) -> str:
        return f"{RELATION_USER_PREFIX}{self.id}"

    @property
    def is_served(self) -> bool:
        """Whether this application or this unit has published an address."""
        return LEADER_HOST in self.app_data or HOST in self.unit_data

    def has_port(self, port: int) -> bool:
        return str(port) in (self.app_data.get(PORT), self.unit_data.get(PORT))

    @property
    def published_version(self) -> int:
        """The last published credentials version, or 0 if there is none."""
        return int(self.app_data.get(USER_VERSION, 0))

    @property
    def supports_credentials(self) -> bool:
        """Whether any client unit supports credentials."""
        return any(self.supports_secrets.values())

    @property
    def has_legacy_units(self) -> bool:
        """Whether any client unit uses a library without support for credentials."""
        return not all(self.supports_secrets.values())

    def has_acknowledged(self, version: int) -> bool:
        return all(
            self.taken.get(u) == str(version)
            for u, supports_secrets in self.supports_secrets.items()
            if supports_secrets
        )
