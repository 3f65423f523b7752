# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Validates custom ACL rules and turns them into a user's effective permissions.

``parse`` accepts only key, channel and command rules, and normalises them.
``effective_rules`` appends the charm's restrictions, which override any earlier rule.
"""

import re
from collections.abc import Collection, Iterator, Sequence

import constants as c
import messages
from core.acl_policy import acl, commands
from core.parsers.options import plain

MAX_LENGTH = 2000
"""Maximum length of one user's rules, since all users must fit into one secret."""
NOTHING = "-@all"


class RulesError(ValueError):
    """Custom rules or users are invalid. The message never quotes a possible password."""


class ReservedCommandError(RulesError):
    """A rule grants a command or category that only the administrator has."""

    def __init__(self, rule: str):
        super().__init__(messages.WHY_RESERVED.format(rule=rule))
        self.rule = rule


_SYNONYMS = {
    "allkeys": "~*",
    "allchannels": "&*",
    "allcommands": "+@all",
    "nocommands": NOTHING,
}
_RESETS = {"resetkeys": ("~", "%"), "resetchannels": ("&",)}
_COMMAND = re.compile(r"[+-](@[\w-]+|[\w.-]+(\|[\w-]+)?)", re.ASCII)
_KEYS = re.compile(r"(?:%(R|W|RW|WR))?~([\w.:/@*?{}\[\]^#$%&+=|!<>~-]+)", re.ASCII | re.I)
_CHANNELS = re.compile(r"&[\w.:/@*?{}\[\]^#$%&+=|!<>-]+", re.ASCII)
_WILDCARD = re.compile(r"[*?\[]")
_SELECTOR = re.compile(r"\(([^()]*)\)")
_PARENTHESIS_IN_PATTERN = re.compile(r"[~&]\S*(\(|\)\S)")
"""Matches a parenthesis inside a key or channel pattern. Redis reads it as part of the pattern,
not as the start or end of a selector."""
_DATABASES = re.compile(r"db[+-]?=.*|resetdbs")

_CONNECTION_COMMANDS = (
    *("+auth", "+hello", "+quit", "+reset", "+ping", "+echo", "+select", "+readonly"),
    *("+readwrite", "+info", "+role", "+command", "+client|id", "+client|info"),
    *("+client|getname", "+client|setname", "+client|setinfo", "+client|capa"),
)
"""The commands with which client libraries set up and check a connection. None shows keys."""
_HARMLESS = {
    "info": "@all @slow @dangerous",
    "role": "@all @admin @fast @dangerous",
    "sort": "@all @write @set @sortedset @list @slow @dangerous",
    "sort_ro": "@all @read @set @sortedset @list @slow @dangerous",
}
"""Commands in ``@dangerous`` that are safe to grant to any user, mapped to their ACL
categories."""
_READ_ANY_KEY = {
    "keys": "@all @keyspace @read @slow @dangerous",
    "randomkey": "@all @keyspace @read @slow",
    "client|list": "@all @admin @slow @dangerous @connection",
}
"""Commands that ignore ACL key patterns. A user needs read access to all keys to get them."""
_WRITE_ANY_KEY = {"flushdb": "@all @keyspace @write @slow @dangerous"}
_FUNCTIONS = {
    "function|delete": "@all @write @slow @scripting",
    "function|list": "@all @slow @scripting",
    "function|load": "@all @write @slow @scripting",
}
"""All users share the functions, so a category grants these only together with all keys."""
_CHANNEL_LISTS = {rule[1:]: "@all @pubsub @slow" for rule in acl.PREFIX_LIMITS}
_QUERY_CATEGORIES = "@all @admin @slow @dangerous"
_LATENCY_QUERIES = {
    f"latency|{name}": _QUERY_CATEGORIES
    for name in ("doctor", "graph", "histogram", "history", "latest")
}
_SLOWLOG_QUERIES = dict.fromkeys(("slowlog|get", "slowlog|len"), _QUERY_CATEGORIES)
"""These show the commands of other clients, so a user needs read access to all keys. Redis leaves
passwords out of them."""
_PSUBSCRIBE = ("psubscribe", "@all", "@pubsub", "@slow")


def parse(text: str, prefix: str | None = None) -> str:
    """Validate and normalise ACL rules.

    ``prefix`` is the key prefix that a related application requested. Key and channel patterns
    must start with it, and default to ``PREFIX*``.

    Raises:
        RulesError: the rules are invalid or grant a reserved permission.
    """
    if len(text) > MAX_LENGTH:
        raise RulesError(messages.WHY_LONG_RULES.format(most=MAX_LENGTH))
    if _PARENTHESIS_IN_PATTERN.search(text):
        raise RulesError(messages.WHY_BAD_KEYS)
    root, *selectors = (_parse_group(words, prefix) for words in groups(text))
    # Only the ``users`` option may define a user with no commands (-@all). A related application
    # may not, because the charm itself uses -@all to lock out clients that request invalid rules.
    is_revoked = prefix is None and NOTHING in root
    if not (is_revoked or any(w.startswith("+") for each in (root, *selectors) for w in each)):
        raise RulesError(messages.WHY_NO_COMMAND)
    return join([root, *selectors])


def check_form(text: str) -> None:
    """Check only the syntax of ACL rules. Raises RulesError."""
    for word in (plain(each).lower() for words in groups(text) for each in words):
        is_keyword = word in (*_SYNONYMS, *_RESETS, "alldbs") or _DATABASES.fullmatch(word)
        if not (is_keyword or word.startswith(("+", "-", "~", "%", "&"))):
            raise RulesError(messages.WHY_NO_RULE)


def groups(text: str) -> list[list[str]]:
    """Split ACL rules into the root tokens, followed by the tokens of each selector."""
    return [each.split() for each in (_SELECTOR.sub(" ", text), *_SELECTOR.findall(text))]


def join(parts: Sequence[Sequence[str]]) -> str:
    """Join root tokens and selectors into ACL rules; the inverse of ``groups``."""
    root, *selectors = parts
    return " ".join([*root, *(f"({' '.join(words)})" for words in selectors)])


def reads_all_keys(words: Collection[str]) -> bool:
    return "~*" in words or "%R~*" in words


def has_all_keys(words: Collection[str]) -> bool:
    return "~*" in words or ("%R~*" in words and "%W~*" in words)


def _parse_group(typed: Sequence[str], prefix: str | None) -> list[str]:
    words: list[str] = []
    for each in map(plain, typed):
        if each.lower() in _RESETS:
            words = [word for word in words if not word.startswith(_RESETS[each.lower()])]
        elif each.lower() != "alldbs":  # Skip Valkey's "alldbs" rule, which is the default.
            words.append(_parse_word(_SYNONYMS.get(each.lower(), each), prefix or ""))
    if prefix is not None and not any("~" in word for word in words):
        words.append(f"~{prefix}*")
    if prefix is not None and not any(word.startswith("&") for word in words):
        words.append(f"&{prefix}*")
    need_all_keys = {*_READ_ANY_KEY, *_WRITE_ANY_KEY} - _exceptions(words).keys()
    if not reads_all_keys(words):
        need_all_keys |= {"slowlog", *_SLOWLOG_QUERIES}
    for word in words:
        if word.startswith("+") and word[1:] in need_all_keys:
            raise RulesError(messages.WHY_NEEDS_ALL_KEYS.format(rule=word))
    return words


def _parse_word(word: str, prefix: str) -> str:
    if _COMMAND.fullmatch(word):
        word = word.lower()
        if word.startswith("+") and word[1:] in (*commands.RESERVED, "@admin", "@dangerous"):
            raise ReservedCommandError(word)
        return word
    if keys := _KEYS.fullmatch(word):
        access = (keys[1] or "").upper()
        return (f"%{access}~" if len(access) == 1 else "~") + _within(keys[2], prefix)
    if _CHANNELS.fullmatch(word):
        return "&" + _within(_channel_pattern(word[1:]), prefix)
    if _DATABASES.fullmatch(word.lower()):
        raise RulesError(messages.WHY_NO_DATABASE_RULES)
    if word.lower() in ("nopass", "reset", "resetpass"):
        raise RulesError(messages.WHY_RESERVED.format(rule=word.lower()))
    raise RulesError(
        messages.WHY_BAD_KEYS if word.startswith(("~", "%", "&")) else messages.WHY_NO_RULE
    )


def _channel_pattern(pattern: str) -> str:
    """Reject a channel pattern that could match the internal channels of Sentinel or the charm.

    A simple ``PREFIX*`` pattern that overlaps them is accepted, because ``_channels`` later
    rewrites the pattern to exclude the internal channels.
    """
    if pattern.startswith(acl.CLUSTER_CHANNELS):
        raise RulesError(messages.WHY_RESERVED.format(rule=f"&{pattern}"))
    start = _WILDCARD.split(pattern)[0]
    is_prefix_or_name = pattern.removesuffix("*") == start
    if not is_prefix_or_name and any(each.startswith(start) for each in acl.CLUSTER_CHANNELS):
        raise RulesError(messages.WHY_BAD_CHANNELS)
    return pattern


def _within(pattern: str, prefix: str) -> str:
    if pattern == "*":
        return f"{prefix}*"
    if not pattern.startswith(prefix):
        raise RulesError(messages.WHY_OUTSIDE_PREFIX.format(pattern=pattern, prefix=prefix))
    return pattern


def unknown_rule_error(known: Collection[str], rules: str) -> str:
    """Return an error if the rules name an unknown command or category; otherwise empty."""
    words = (word for group in groups(rules) for word in group)
    unknown = next((word for word in words if acl.is_unknown(word, known)), None)
    return messages.WHY_UNKNOWN_COMMAND.format(rule=unknown) if unknown else ""


def effective_rules(rules: str, more_limits: Sequence[str] = ()) -> dict[str, str]:
    """Return the effective Redis and Sentinel permissions for rules from ``parse``."""
    root, *selectors = parts = groups(rules)
    # +select allows every database, which would defeat rules such as +select|1.
    names_databases = any(word.startswith("+select|") for words in parts for word in words)
    always = [rule for rule in _CONNECTION_COMMANDS if rule != "+select" or not names_databases]
    limits = (*acl.LIMITS, "-randomkey", *more_limits)
    limited = [_limited(root, always, limits), *(_limited(each, (), limits) for each in selectors)]
    patterns = dict.fromkeys(each for words in parts for each in _narrowed_subscriptions(words))
    if patterns:
        # Redis allows PSUBSCRIBE only if the exact pattern appears in the ACL. The charm has
        # rewritten the user's patterns to exclude internal channels, which would break PSUBSCRIBE.
        # So add a selector that allows PSUBSCRIBE with the original patterns. This is safe,
        # because the internal channels carry no secrets.
        limited.append([*(["&*"] if "&*" in patterns else patterns), "+psubscribe"])
    return {c.REDIS: join(limited), c.SENTINEL: acl.SENTINEL_CLIENT_RULES}


def _narrowed_subscriptions(words: Sequence[str]) -> list[str]:
    """Return the channel patterns that get rewritten to exclude the internal channels.

    The result is empty if the rules do not allow PSUBSCRIBE.
    """
    if not allows(words, _PSUBSCRIBE):
        return []
    return [word for word in words if acl.is_narrowed(word, [*_channels([word])])]


def _limited(words: Sequence[str], always: Sequence[str], limits: Sequence[str]) -> list[str]:
    # Redis rejects further key patterns after ~*.
    keys = ["~*"] if has_all_keys(words) else [w for w in words if w.startswith(("~", "%"))]
    chosen: list[str] = []
    for word in words:
        if word == NOTHING:
            chosen = []
        elif word.startswith(("+", "-")):
            chosen.append(word)
    asked = [*always, *chosen]
    kept = [
        f"+{name}"
        for name, categories in (_exceptions(words) | _named_exceptions(words)).items()
        if allows(asked, {*_names_of(name), *categories.split()})
    ]
    patterns = dict.fromkeys([*keys, *_channels(words)])
    return ["resetchannels", *patterns, NOTHING, *asked, *limits, *kept]


def _named_exceptions(words: Collection[str]) -> dict[str, str]:
    """Return the restricted commands that a user may have because its rules name them."""
    found = _LATENCY_QUERIES | _FUNCTIONS | _CHANNEL_LISTS
    if reads_all_keys(words):
        found |= _SLOWLOG_QUERIES
    return {
        name: categories
        for name, categories in found.items()
        if any(f"+{each}" in words for each in _names_of(name))
    }


def _names_of(command: str) -> tuple[str, str]:
    """Return the names by which a rule can refer to a command: its own, and its parent's."""
    return command, command.partition("|")[0]


def _channels(words: Sequence[str]) -> Iterator[str]:
    for word in words:
        if word.startswith("&") and word.endswith("*"):
            yield from (f"&{pattern}" for pattern in acl.channels(word[1:-1]))
        elif word.startswith("&"):
            yield word


def _exceptions(words: Collection[str]) -> dict[str, str]:
    """Return the ``@dangerous`` and similar commands that are safe with these key patterns."""
    found = dict(_HARMLESS)
    if reads_all_keys(words):
        found |= _READ_ANY_KEY
    if has_all_keys(words):
        found |= _WRITE_ANY_KEY | _FUNCTIONS
    return found


def allows(words: Sequence[str], names: Collection[str]) -> bool:
    """Whether ACL tokens allow a command. The last matching token wins.

    ``names`` contains the command's name and its ACL categories.
    """
    signs = (word[0] for word in reversed(words) if word[0] in "+-" and word[1:] in names)
    return next(signs, "-") == "+"


def request_user(name: str, resource: str, rules: str, version: int) -> acl.User:
    """Build the ACL user for a client's request. Empty ``rules`` select the default rules."""
    if not rules:
        return acl.User(name, "an application", acl.rules(resource), version=version)
    rights = effective_rules(rules, acl.PREFIX_LIMITS if acl.prefix(resource) else ())
    chosen = acl.CustomRules(resource, rules)
    return acl.User(name, "an application", rights, version=version, chosen=chosen)


def custom_user(
    name: str, digests: Sequence[str], rules: str, has_short_password: bool = False
) -> acl.CustomUser:
    return acl.CustomUser(name, tuple(digests), rules, effective_rules(rules), has_short_password)
