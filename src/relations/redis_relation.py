# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The databags of the relation ``redis``.

docs/reference/client-relation.md describes them, and lib/charms/redis_k8s/v0/redis.py reads them.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

import ops

from acl import RELATION_USER_PREFIX
from relations.valkey_client import ValkeyClient
from steps import RelationView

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
    def given(self) -> int:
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


@dataclass(frozen=True)
class ClientsView:
    related: tuple[Client, ...] = ()
    valkey: tuple[ValkeyClient, ...] = ()
    """Leader only."""
    name: str = ""
    """The host of the Service that leads to every primary; empty: none does."""
    open_to: frozenset[str] = frozenset()
    """Applications that may connect without a password. Empty: the operator has not decided."""
    was_open: bool = False
    """Revision 41 had opened Redis to everybody, and ``kept_open`` is not recorded yet."""
    kept_open: frozenset[int] = frozenset()
    """The relations for which it stays open until the operator decides."""
    taken: frozenset[str] = frozenset()
    """The users whose applications have the latest password. Leader only."""


def read(relation: ops.Relation, unit: ops.Unit, app: ops.Application | None) -> Client:
    """Return what the databags hold. Without ``app`` (not the leader) that is less."""
    if app is None:
        return Client(relation.id, relation.app.name, unit_data=dict(relation.data[unit]))
    bags = {each.name: relation.data[each] for each in relation.units}
    return Client(
        relation.id,
        relation.app.name,
        can={name: bag.get(CAN) == FORM for name, bag in bags.items()},
        taken={name: bag[TAKEN] for name, bag in bags.items() if TAKEN in bag},
        unwanted=frozenset(bag[UNWANTED] for bag in bags.values() if UNWANTED in bag),
        unit_data=dict(relation.data[unit]),
        app_data=dict(relation.data[app]),
    )
