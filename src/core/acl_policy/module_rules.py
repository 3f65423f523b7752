# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Adapts clients' ACL rules to the modules that a Redis has loaded.

Categories such as ``+@all`` include module commands, some of which ignore ACL key patterns. A user
limited to certain keys is therefore denied every module command that is not known to be safe. A
user with access to all keys is also granted the commands that manage search indexes.

The rules are adapted separately for each server, because Redis rejects rules for unknown commands.
"""

from collections.abc import Collection, Iterator, Sequence

import constants as c
import messages
from core.acl_policy import acl, acl_rules
from core.acl_policy.acl import AclRule, Credentials
from core.acl_policy.commands import BUILT_IN, Module, Server
from core.acl_policy.reviewed_modules import reviews_of
from core.values.base import replace

_FIRST_LIMIT = acl.LIMITS[0]


def is_client_rule(rule: AclRule) -> bool:
    """Whether a rule is for a client, as opposed to a system user or the administrator."""
    return _FIRST_LIMIT in rule.rights.split()


def fitted(rule: AclRule, server: Server) -> AclRule:
    """Adapt a user's rule to the commands and modules of a server."""
    if not is_client_rule(rule):
        return rule
    # Drop the commands that this server does not know. The rules may have been validated on
    # another server that has more commands.
    rule = rule.known_part(server.known)
    if not server.modules:
        return rule
    groups = acl_rules.groups(rule.rights)
    text = acl_rules.join(
        [[*words, *_extra_rules(words, server, rule.is_from_operator)] for words in groups]
    )
    # Add a dummy password hash to mark that the user's rules now cover the loaded modules. Do not
    # mark a nopass user, because any hash would make Redis require a password.
    return replace(rule, rights=text, digests=rule.digests and (*rule.digests, acl.FITTED))


def depends_on_server(credentials: Credentials, has_modules: bool) -> bool:
    """Whether the ACL file is complete only if the server's commands are known."""
    rules = credentials.acl(c.REDIS)
    return rules != credentials.acl_file() or (has_modules and any(map(is_client_rule, rules)))


def acl_file(credentials: Credentials, has_modules: bool, server: Server | None) -> list[AclRule]:
    """Return the users for the ACL file. ``server`` describes the Redis to start, if known."""
    if server:
        return [fitted(rule, server) for rule in credentials.acl(c.REDIS)]
    if not has_modules:
        return list(credentials.acl_file())
    return [_locked(rule) if is_client_rule(rule) else rule for rule in credentials.acl_file()]


def _locked(rule: AclRule) -> AclRule:
    """Append ``-@all`` to the root rules and to each selector, unless they allow all keys.

    Module commands may ignore key patterns. So a user that is limited to certain keys stays locked
    out until the charm knows which module commands the server has.
    """
    groups = [
        [*words, acl_rules.NOTHING]
        if _FIRST_LIMIT in words and not acl_rules.has_all_keys(words)
        else words
        for words in acl_rules.groups(rule.rights)
    ]
    return replace(rule, rights=acl_rules.join(groups))


def refusal(rules: str, server: Server, is_from_operator: bool) -> str:
    """Return why custom rules cannot be enforced on this server; empty if they can."""
    for words in acl_rules.groups(rules):
        for name in sorted(_denied_commands(words, server, is_from_operator)):
            if f"+{name}" in words:
                return messages.WHY_NOT_REVIEWED.format(rule=f"+{name}")
    return acl_rules.unknown_rule_error(server.known, rules)


def _extra_rules(words: Sequence[str], server: Server, is_from_operator: bool) -> Iterator[str]:
    """Yield the module rules to append to a user's root rules or to one selector."""
    if _FIRST_LIMIT not in words:
        # This is the selector that the charm added for PSUBSCRIBE. It allows no module command.
        return
    limits_at = max(at for at, word in enumerate(words) if word == _FIRST_LIMIT)
    chosen = words[:limits_at]
    denied = _denied_commands(chosen, server, is_from_operator)
    for module in server.modules:
        for review in reviews_of(module):
            for name, categories in review.beyond_limits.items():
                is_requested = acl_rules.allows(chosen, {name, "@all", *categories.split()})
                if is_requested and name in module.commands - denied:
                    yield f"+{name}"
    # The rule for a command covers its subcommands.
    yield from (f"-{n}" for n in sorted(denied) if "|" not in n or _parent(n) not in denied)


def _denied_commands(words: Collection[str], server: Server, is_from_operator: bool) -> set[str]:
    """Return the module commands to deny to a user with these rules."""
    if acl_rules.has_all_keys(words):
        return set()
    return {
        name
        for module in server.modules
        if module.name not in BUILT_IN
        for name in module.commands - _allowed_commands(words, module, is_from_operator)
    }


def _allowed_commands(words: Collection[str], module: Module, is_from_operator: bool) -> set[str]:
    if reviews := reviews_of(module):
        lists = [review.own_keys for review in reviews]
        if acl_rules.reads_all_keys(words):
            lists += [review.reads_others for review in reviews]
        return {name for each in lists for name in each.split()}
    # This module is not known to respect key patterns. Allow only the commands that the ``users``
    # option names explicitly.
    named = {word[1:] for word in words if is_from_operator and word.startswith("+")}
    subcommands = {name for name in module.commands if _parent(name) in named}
    return named | subcommands | {_parent(name) for name in named}


def _parent(name: str) -> str:
    return name.partition("|")[0]
