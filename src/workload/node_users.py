# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The users and passwords on one Redis or Sentinel.

Functions raise UnreachableError without an answer, and RefusedError if that is an error.
"""

from collections.abc import Iterable

import redis

from constants import NODE_PORTS, REDIS
from core.access import Access
from core.acl import AclRule, digest, is_marked, passwords_in
from core.nodes import Logins
from workload.redis_node import ask, connect, flat


def read(host: str, kind: str, access: Access) -> Logins:
    """Return the passwords that a node accepts, and those it logs in with.

    A Sentinel does not show ``auth-pass``; only its file has that.
    """
    with connect(host, NODE_PORTS[kind], access) as client:
        rules = [rule.split() for rule in ask(client, "ACL LIST")]
        if kind == REDIS:
            setting, reply = "masterauth", ask(client, "CONFIG GET", "masterauth")
        else:
            setting = "sentinel-pass"
            reply = ask(client, "SENTINEL", "CONFIG", "GET", setting)
    accepted = {words[1]: passwords_in(words[2:]) for words in rules}
    return Logins(accepted, {setting: digest(flat(reply)[setting])})


def known_commands(host: str, access: Access) -> frozenset[str]:
    """Return the commands and categories that ACL rules can name on a Redis, with its modules."""
    with connect(host, NODE_PORTS[REDIS], access) as client:
        return _known_commands(client)


def _known_commands(client: redis.Redis) -> frozenset[str]:
    categories = (f"@{name}" for name in ("all", *ask(client, "ACL CAT")))
    return frozenset(name.lower() for name in (*ask(client, "COMMAND LIST"), *categories))


def set_users(
    host: str, kind: str, rules: Iterable[AclRule], access: Access, disconnect: bool = False
) -> None:
    """Set users of a node. ``disconnect``: end their connections before they get the rights."""
    with connect(host, NODE_PORTS[kind], access) as client:
        for rule in rules:
            if disconnect:
                ask(client, "ACL SETUSER", rule.name, "reset")
                ask(client, "CLIENT KILL", "USER", rule.name)
            passwords = (f"#{each}" for each in rule.digests)
            rights = rule.rights
            if kind == REDIS and is_marked(rule.digests):
                # This Redis may lack a command of the one that checked them.
                rights = rule.known_part(_known_commands(client)).rights
            ask(client, "ACL SETUSER", rule.name, "reset", "on", *passwords, *rights.split())
        _save(client, kind)


def remove_user(host: str, kind: str, user: str, access: Access) -> None:
    with connect(host, NODE_PORTS[kind], access) as client:
        ask(client, "ACL DELUSER", user)
        _save(client, kind)


def use(host: str, kind: str, setting: str, password: str, access: Access) -> None:
    """Have a node log in elsewhere with another password, from its next connection on."""
    with connect(host, NODE_PORTS[kind], access) as client:
        if kind == REDIS:
            ask(client, "CONFIG SET", setting, password)
        elif setting == "auth-pass":
            ask(client, "SENTINEL", "SET", access.master_name, setting, password)
        else:
            ask(client, "SENTINEL", "CONFIG", "SET", setting, password)
        _save(client, kind)


def _save(client: redis.Redis, kind: str) -> None:
    """Have a Sentinel write its file; the charm writes that of Redis."""
    if kind != REDIS:
        ask(client, "SENTINEL", "FLUSHCONFIG")
