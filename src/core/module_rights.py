# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fits the rights of clients to the modules of one Redis.

``+@all`` and other categories include the commands of modules, and ACL rules can only name
commands that the server has. So the secret holds rights for any server, and each Redis gets them
with further rules: without all keys a user loses every command of a module that is not known to
keep to key patterns, and with all keys it gains those that manage search indexes.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

import constants as c
import messages
from core import acl, rights
from core.acl import AclRule, Credentials
from core.commands import BUILT_IN, Module, Server
from core.reviewed_modules import reviews_of

_FIRST_LIMIT = acl.LIMITS[0]


def is_clients(rule: AclRule) -> bool:
    """Whether a user of Redis is a client's, and not the charm's or the administrator."""
    return _FIRST_LIMIT in rule.rights.split()


def fitted(rule: AclRule, server: Server) -> AclRule:
    """Return a user as this Redis is to have it."""
    if not is_clients(rule):
        return rule
    # This Redis may lack a command of the one that checked chosen rights.
    rule = rule.known_part(server.known)
    if not server.modules:
        return rule
    groups = rights.groups(rule.rights)
    text = rights.join([[*words, *_further(words, server, rule.is_operators)] for words in groups])
    # A digest would end the access without a password.
    return replace(rule, rights=text, digests=rule.digests and (*rule.digests, acl.FITTED))


def acl_file(credentials: Credentials, has_modules: bool, server: Server | None) -> list[AclRule]:
    """Return the users with which Redis starts. ``server`` is what it will know; None: unknown."""
    if not has_modules:
        return list(credentials.acl_file())
    if server:
        return [fitted(rule, server) for rule in credentials.acl(c.REDIS)]
    return [_locked(rule) if is_clients(rule) else rule for rule in credentials.acl_file()]


def _locked(rule: AclRule) -> AclRule:
    """Return a user that may use no command of a module on some keys, whichever there are."""
    groups = [
        [*words, rights.NOTHING]
        if _FIRST_LIMIT in words and not rights.has_all_keys(words)
        else words
        for words in rights.groups(rule.rights)
    ]
    return replace(rule, rights=rights.join(groups))


def refusal(rules: str, server: Server, is_operators: bool) -> str:
    """Return why chosen rules cannot have their meaning on this Redis; empty: they can."""
    for words in rights.groups(rules):
        for name in sorted(_closed(words, server, is_operators)):
            if f"+{name}" in words:
                return messages.WHY_NOT_REVIEWED.format(rule=f"+{name}")
    return rights.unknown_to(server.known, rules)


def _further(words: Sequence[str], server: Server, is_operators: bool) -> Iterator[str]:
    """Yield the rules that follow those of a user, or of one of its selectors."""
    if _FIRST_LIMIT not in words:
        # The charm's selector for PSUBSCRIBE.
        return
    limits_at = max(at for at, word in enumerate(words) if word == _FIRST_LIMIT)
    chosen = words[:limits_at]
    closed = _closed(chosen, server, is_operators)
    for module in server.modules:
        for review in reviews_of(module):
            for name, categories in review.beyond_limits.items():
                is_asked = rights.allows(chosen, {name, "@all", *categories.split()})
                if is_asked and name in module.commands - closed:
                    yield f"+{name}"
    # The rule for a command covers its subcommands.
    yield from (f"-{n}" for n in sorted(closed) if "|" not in n or _parent(n) not in closed)


def _closed(words: Collection[str], server: Server, is_operators: bool) -> set[str]:
    """Return the commands of modules that a user with these rules may not have."""
    if rights.has_all_keys(words):
        return set()
    return {
        name
        for module in server.modules
        if module.name not in BUILT_IN
        for name in module.commands - _open(words, module, is_operators)
    }


def _open(words: Collection[str], module: Module, is_operators: bool) -> set[str]:
    if reviews := reviews_of(module):
        lists = [review.own_keys for review in reviews]
        if rights.reads_all_keys(words):
            lists += [review.reads_others for review in reviews]
        return {name for each in lists for name in each.split()}
    # The operator vouches for a command by naming it. An application cannot.
    named = {word[1:] for word in words if is_operators and word.startswith("+")}
    subcommands = {name for name in module.commands if _parent(name) in named}
    return named | subcommands | {_parent(name) for name in named}


def _parent(name: str) -> str:
    return name.partition("|")[0]
