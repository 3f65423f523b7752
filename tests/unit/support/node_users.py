# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fake ACL users for tests of the whole charm."""

from collections import defaultdict
from collections.abc import Iterable
from typing import Any

import pytest
from ops import testing

import constants as c
from core.acl_policy import acl
from core.values.nodes import Logins
from tests.unit.support.juju import Juju, host
from workload import node_users

ALL_NODES = {(host(n), kind) for n in range(3) for kind in (c.REDIS, c.SENTINEL)}


class FakeUsers:
    """An in-memory replacement for ``workload.node_users``, keyed by (host, container)."""

    def __init__(self, juju: Juju, monkeypatch: pytest.MonkeyPatch):
        self.users: dict[tuple[str, str], dict[str, set[str]]] = defaultdict(dict)
        self.rights: dict[tuple[str, str], dict[str, str]] = defaultdict(dict)
        self.killed: list[tuple[str, str]] = []
        self._juju = juju
        for name in ("read", "set_users", "remove_users"):
            monkeypatch.setattr(node_users, name, getattr(self, name))
        for number in range(juju.size):
            for kind in (c.REDIS, c.SENTINEL):
                self.users[host(number), kind] |= {
                    user.listed: {acl.digest(juju_password(juju, user.key))}
                    for user in acl.TABLE
                    if kind in user.rights
                }

    def read(self, host: str, kind: str, _: Any) -> Logins:
        accepted = {user: frozenset(each) for user, each in self.users[host, kind].items()}
        passwords = {user.name: juju_password(self._juju, user.key) for user in acl.TABLE}
        used = {s: acl.digest(passwords[user]) for s, user in acl.logins(kind).items()}
        return Logins(accepted, used)

    def set_users(
        self, host: str, kind: str, rules: Iterable[acl.AclRule], _: Any, disconnect: bool = False
    ) -> None:
        for rule in rules:
            words = acl.passwords_in(rule.rights.split())
            self.users[host, kind][rule.name] = set(rule.digests) or set(words)
            self.rights[host, kind][rule.name] = rule.rights

    def remove_users(self, host: str, kind: str, users: Iterable[str], _: Any) -> None:
        for user in users:
            del self.users[host, kind][user]
            self.killed.append((host, user))

    def with_user(self, user: str) -> set[tuple[str, str]]:
        return {place for place, known in self.users.items() if user in known}


def juju_password(juju: Juju, key: str) -> str:
    assert juju.secret is not None
    return (juju.secret.latest_content or juju.secret.tracked_content)[key]


def settle(juju: Juju) -> testing.State:
    """Run the hooks that follow a secret change, and return the leader's last state."""
    after = juju.update_status(0)
    for _ in range(3):
        before = _shared(juju)
        for unit in (1, 2, 0):
            # The peer databag announces a new secret revision before secret-changed fires.
            after = juju.run(unit, lambda on, state: on.relation_changed(juju.peers(state)))
        if _shared(juju) == before:
            break
    return after


def _shared(juju: Juju) -> str:
    """Return a snapshot of all data whose change triggers a hook on other units."""
    return repr((juju.app_data, juju.unit_data, juju.secret, juju.client_secrets, juju.related))


def content(secret: testing.Secret) -> dict[str, str]:
    return dict(secret.latest_content or secret.tracked_content)
