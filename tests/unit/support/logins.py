# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An in-memory model of the passwords that nodes accept and use."""

from collections.abc import Mapping
from dataclasses import dataclass

import constants as c
from core.acl_policy import acl
from core.acl_policy.acl import Credentials
from core.steps import Step
from core.values.nodes import Logins
from decisions.security.password_rotation import RemoveUsers, SetUsers, UsePassword, expected
from tests.unit.support.juju_state import JujuState

type Required = dict[str, list[tuple[str, str]]]
"""Pairs of user and password digest that nodes must accept, by container."""
KINDS = (c.REDIS, c.SENTINEL)
_SYSTEM_USERS = {user.listed for user in acl.TABLE}
_NODE_LOGINS = (
    (c.REDIS, "masterauth", c.REDIS, c.REPLICATION_USER),
    (c.SENTINEL, "auth-pass", c.REDIS, c.SENTINEL_USER),
    (c.SENTINEL, "sentinel-pass", c.SENTINEL, c.PEERS_USER),
)
"""Logins between nodes: (client, password setting, server, user)."""


@dataclass
class Node:
    """The password digests of one Redis or Sentinel.

    ``accepted`` maps each ACL user to its valid digests. ``used`` maps each setting such as
    ``masterauth`` to the digest with which this node logs in to others.
    """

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


def execute(step: Step, nodes: Mapping[str, Node], credentials: Credentials) -> None:
    """Apply a user or password step to one unit's nodes."""
    match step:
        case SetUsers(kind, users, disconnect):
            known, wanted = nodes[kind].accepted, expected(credentials, kind).accepted
            for user in users:
                assert disconnect == (acl.NO_PASSWORD in known.get(user, set()) - wanted[user])
                known[user] = set(wanted[user])
        case RemoveUsers(kind, users):
            for user in users:
                del nodes[kind].accepted[user]
        case UsePassword(kind, setting):
            value = credentials[acl.logins(kind)[setting]]
            nodes[kind].used[setting] = acl.digest(value)
        case _:
            raise AssertionError(f"step is not simulated: {step}")


def required_by(juju: JujuState) -> Required:
    """Return the logins of system users and clients that anyone could read from Juju."""
    clients = [(user, acl.digest(password)) for user, password in juju.client_logins()]
    rules = {kind: juju.secret.acl(kind) if juju.secret else () for kind in KINDS}
    return {
        kind: clients
        + [(e.name, e.digests[0]) for e in rules[kind] if e.name in _SYSTEM_USERS and e.digests]
        for kind in KINDS
    }


def check(units: Mapping[str, Mapping[str, Node]], required: Required) -> None:
    """Assert that the nodes, by host and container, accept each other and the required logins."""
    for host, own in units.items():
        for kind, setting, target, user in _NODE_LOGINS:
            if kind not in own:
                continue
            password = own[kind].used[setting]
            for other, nodes in units.items():
                if target in nodes:
                    assert password in nodes[target].accepted[user], (host, setting, other)
        for kind, node in own.items():
            for user, password in required[kind]:
                accepted = node.accepted[user]
                assert password in accepted or acl.NO_PASSWORD in accepted, (host, kind, user)
