# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The users and passwords on one Redis or Sentinel.

Functions raise UnreachableError if there is no reply, and RefusedError for an error reply.
"""

from collections.abc import Iterable

import redis

from constants import NODE_PORTS, REDIS
from core.acl_policy import module_rules
from core.acl_policy.acl import FITTED, AclRule, digest, passwords_in, unmarked
from core.acl_policy.commands import Module, Server
from core.values.access import Access
from core.values.nodes import Logins
from redis_client import ask, connect, flat, pipelined


def read(host: str, kind: str, access: Access) -> Logins:
    """Return hashes of a node's ACL passwords and of its ``masterauth`` or ``sentinel-pass``.

    Sentinel's ``auth-pass`` is omitted, because that password can only be read from sentinel.conf.
    """
    with connect(host, NODE_PORTS[kind], access) as client:
        accepted = _accepted(client)
        if kind == REDIS:
            setting, reply = "masterauth", ask(client, "CONFIG GET", "masterauth")
        else:
            setting = "sentinel-pass"
            reply = ask(client, "SENTINEL", "CONFIG", "GET", setting)
    return Logins(
        accepted={user: digests - {FITTED} for user, digests in accepted.items()},
        used={setting: digest(flat(reply)[setting])},
        fitted=frozenset(user for user, digests in accepted.items() if FITTED in digests),
    )


def _accepted(client: redis.Redis) -> dict[str, frozenset[str]]:
    rules = (rule.split() for rule in ask(client, "ACL LIST"))
    return {words[1]: passwords_in(words[2:]) for words in rules}


def known_commands(host: str, access: Access) -> Server:
    """Return the commands, ACL categories and modules of a Redis server."""
    with connect(host, NODE_PORTS[REDIS], access) as client:
        return _known_commands(client)


def _known_commands(client: redis.Redis) -> Server:
    def module(name: str, version: int) -> Module:
        return Module.of(name, version, ask(client, "COMMAND LIST", "FILTERBY", "MODULE", name))

    # Use INFO, because a replica refuses MODULE LIST during a full sync.
    loaded = ask(client, "INFO", "modules").get("modules", ())
    modules = [module(str(each["name"]), each["ver"]) for each in loaded]
    return Server.of(ask(client, "COMMAND LIST"), ask(client, "ACL CAT"), modules)


def set_users(
    host: str, kind: str, rules: Iterable[AclRule], access: Access, disconnect: bool = False
) -> None:
    """Create or update ACL users. With ``disconnect``, close their connections first.

    A client's connections are also closed if none of its passwords stays valid. If the node
    refuses one user, it still gets the others.
    """
    with connect(host, NODE_PORTS[kind], access) as client:
        rules = list(rules)
        has_clients = any(map(module_rules.is_client_rule, rules))
        before = _accepted(client) if has_clients else {}
        if kind == REDIS and has_clients:
            server = _known_commands(client)
            rules = [module_rules.fitted(rule, server) for rule in rules]
        refusals = []
        for rule in rules:
            try:
                _set_user(client, rule, disconnect or _revokes_all(rule, before.get(rule.name)))
            except redis.ResponseError as e:
                refusals.append(e)
        _save(client, kind)
        if refusals:
            raise refusals[0]


def _set_user(client: redis.Redis, rule: AclRule, disconnect: bool) -> None:
    if disconnect:
        ask(client, "ACL SETUSER", rule.name, "reset")
        ask(client, "CLIENT KILL", "USER", rule.name)
    passwords = (f"#{each}" for each in rule.digests)
    ask(client, "ACL SETUSER", rule.name, "reset", "on", *passwords, *rule.rights.split())


def _revokes_all(rule: AclRule, before: frozenset[str] | None) -> bool:
    if before is None or not (rule.digests and module_rules.is_client_rule(rule)):
        return False
    return unmarked(before).isdisjoint(rule.digests)


def remove_users(host: str, kind: str, users: Iterable[str], access: Access) -> None:
    """Close the connections of ACL users, and delete the users."""
    with connect(host, NODE_PORTS[kind], access) as client:
        for user in users:
            # After ACL DELUSER alone, Redis 7.2 and Valkey can still run a blocked or paused
            # command, as `default`. CLIENT KILL discards it, and fails if the user is gone.
            # Send both in one packet, so that no client logs in between them. A full Redis would
            # refuse MULTI.
            _, deleted = pipelined(client, ("CLIENT KILL", "USER", user), ("ACL DELUSER", user))
            if isinstance(deleted, redis.RedisError):
                raise deleted
        _save(client, kind)


def use(host: str, kind: str, setting: str, password: str, access: Access) -> None:
    """Set the password that a node uses for new outgoing connections."""
    with connect(host, NODE_PORTS[kind], access) as client:
        if kind == REDIS:
            ask(client, "CONFIG SET", setting, password)
        elif setting == "auth-pass":
            ask(client, "SENTINEL", "SET", access.master_name, setting, password)
        else:
            ask(client, "SENTINEL", "CONFIG", "SET", setting, password)
        _save(client, kind)


def _save(client: redis.Redis, kind: str) -> None:
    """Make Sentinel save its configuration. Skip Redis, whose ACL file the charm writes."""
    if kind != REDIS:
        ask(client, "SENTINEL", "FLUSHCONFIG")
