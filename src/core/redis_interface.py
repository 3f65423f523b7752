# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The relation ``redis``: its keys, and a client as a value.

docs/reference/client-relation.md describes it, and lib/charms/redis_k8s/v0/redis.py reads it.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from core.acl import RELATION_USER_PREFIX
from core.steps import RelationView

CAN = "user-secrets"
"""Of a unit of the client: it reads its user from a secret. The charm publishes the key too."""
FORM = "1"
TAKEN = "user-version"
"""Of a unit of the client: the version of the user that it has. Of ours: the latest version."""
UNWANTED = "user-unwanted"
"""Of a unit of the client: the version whose password it wants to have replaced."""
HOST = "hostname"
PORT = "port"
EPOCH = "epoch"
"""Of the failover that made the host the primary; absent where the Service leads to it."""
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
    """By unit: whether it reads its user from a secret. Empty: no unit has joined yet."""
    taken: Mapping[str, str] = field(default_factory=dict)
    """By unit: the version of the user that it has; absent: none."""
    unwanted: frozenset[str] = frozenset()
    """The versions of its user whose password some unit wants to have replaced."""

    @property
    def user(self) -> str:
        return f"{RELATION_USER_PREFIX}{self.id}"

    @property
    def published_version(self) -> int:
        """The version of its user that was published last; 0: none."""
        return int(self.app_data.get(TAKEN, 0))

    @property
    def is_able(self) -> bool:
        """Whether some unit can log in with a user."""
        return any(self.can.values())

    @property
    def is_old(self) -> bool:
        """Whether some unit cannot."""
        return not all(self.can.values())

    def has_taken(self, version: int) -> bool:
        return all(self.taken.get(u) == str(version) for u, can in self.can.items() if can)
