# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An in-memory model of the passwords that nodes accept and use."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

import constants as c
from core import acl
from core.acl import Credentials
from core.nodes import Logins
from core.steps import Step
from decisions.password_rotation import RemoveUser, SetUser, UsePassword, expected

KINDS = (c.REDIS, c.SENTINEL)
_LISTED = {user.listed for user in acl.TABLE}
_NODE_LOGINS = (
    (c.REDIS, "masterauth", c.REDIS, c.REPLICATION_USER),
    (c.SENTINEL, "auth-pass", c.REDIS, c.SENTINEL_USER),
    (c.SENTINEL, "sentinel-pass", c.SENTINEL, c.PEERS_USER),
)
"""Logins between nodes: (client, password setting, server, user)."""


@dataclass
class Node:
    """Password digests of one Redis or Sentinel: accepted by user, and used by setting."""

    accepted: dict[str, set[str]]
    used: dict[str, str]

    def logins(self) -> Logins:
        users = {user: frozenset(digests) for user, digests in self.accepted.items()}
        return Logins(users, dict(self.used))


def started(credentials: Credentials, kind: str) -> Node:
    """Return a node that has just started with these credentials."""
    wanted = expected(credentials, kind)
    users = {user: set(digests) for user, digests in wanted.accepted.items()}
    return Node(users, dict(wanted.used))


def take(step: Step, nodes: Mapping[str, Node], credentials: Credentials) -> None:
    """Apply a user or password step to one unit's nodes."""
    match step:
        case SetUser(kind, user, disconnect):
            known, wanted = nodes[kind].accepted, expected(credentials, kind).accepted[user]
            assert disconnect == (acl.NO_PASSWORD in known.get(user, set()) - wanted)
            known[user] = set(wanted)
        case RemoveUser(kind, user):
            del nodes[kind].accepted[user]
        case UsePassword(kind, setting):
            value = credentials[acl.logins(kind)[setting]]
            nodes[kind].used[setting] = acl.digest(value)
        case _:
            raise AssertionError(f"no code takes this step: {step}")


def check(units: Mapping[str, Mapping[str, Node]], secret: Credentials) -> None:
    """Assert that every running node accepts every password in use.

    Args:
        units: the running nodes, by host and container.
        secret: the credentials currently stored in Juju.
    """
    # Skip relation users: they are published only after all nodes have them.
    listed = {kind: [e for e in secret.acl(kind) if e.name in _LISTED] for kind in KINDS}
    for host, own in units.items():
        for kind, setting, target, user in _NODE_LOGINS:
            if kind not in own:
                continue
            password = own[kind].used[setting]
            for other, nodes in units.items():
                if target in nodes:
                    assert password in nodes[target].accepted[user], (host, setting, other)
        for kind, node in own.items():
            for entry in listed[kind]:
                assert entry.digests[0] in node.accepted[entry.name], (host, kind, entry.name)
