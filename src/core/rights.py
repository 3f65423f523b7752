# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Chosen rights: from ACL rules that somebody typed to the rights of a user on the nodes.

``parse`` accepts only words for keys, channels and commands, and returns them in one spelling.
``on_nodes`` puts the charm's limits behind them, where they override whatever came before.
"""

import re
from collections.abc import Collection, Iterator, Sequence

import constants as c
import messages
from core import acl, commands
from core.options import plain

LONGEST = 2000
"""Characters in the rules of one user, since one secret has all users."""
NOTHING = "-@all"


class RulesError(ValueError):
    """What is wrong with chosen rights or users. It never shows what may be a password."""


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
"""Redis takes it for a part of the pattern, and not for the limit of a selector."""
_DATABASES = re.compile(r"db[+-]?=.*|resetdbs")

_TO_CONNECT = ("+@connection", "+info", "+role")
"""Libraries send these by themselves."""
_HARMLESS = {
    "info": "@all @slow @dangerous",
    "role": "@all @admin @fast @dangerous",
    "sort": "@all @write @set @sortedset @list @slow @dangerous",
    "sort_ro": "@all @read @set @sortedset @list @slow @dangerous",
}
"""Commands that ``acl.LIMITS`` denies and a user may have: by name, the words that include it."""
_TO_READ_ALL = {
    "keys": "@all @keyspace @read @slow @dangerous",
    "randomkey": "@all @keyspace @read @slow",
    "client|list": "@all @admin @slow @dangerous @connection client",
}
"""The same for commands that ignore key patterns. ``module_rights`` has those of modules."""
_TO_WRITE_ALL = {"flushdb": "@all @keyspace @write @slow @dangerous"}
_PSUBSCRIBE = ("psubscribe", "@all", "@pubsub", "@slow")


def parse(text: str, prefix: str | None = None) -> str:
    """Return rules in one spelling.

    ``prefix`` is that of a request: it limits keys and channels, and is the default for both.

    Raises:
        RulesError: they are not valid, or ask for what no user may have.
    """
    if len(text) > LONGEST:
        raise RulesError(messages.WHY_LONG_RULES.format(most=LONGEST))
    if _PARENTHESIS_IN_PATTERN.search(text):
        raise RulesError(messages.WHY_BAD_KEYS)
    root, *selectors = (_parse_group(words, prefix) for words in groups(text))
    # A request has this rule in the place of refused ones.
    is_revoked = prefix is None and NOTHING in root
    if not (is_revoked or any(w.startswith("+") for each in (root, *selectors) for w in each)):
        raise RulesError(messages.WHY_NO_COMMAND)
    return join([root, *selectors])


def check_form(text: str) -> None:
    """Raise RulesError unless each word looks like an ACL rule, whatever it allows."""
    for word in (plain(each).lower() for words in groups(text) for each in words):
        is_keyword = word in (*_SYNONYMS, *_RESETS, "alldbs") or _DATABASES.fullmatch(word)
        if not (is_keyword or word.startswith(("+", "-", "~", "%", "&"))):
            raise RulesError(messages.WHY_NO_RULE)


def groups(text: str) -> list[list[str]]:
    """Return the words outside parentheses, then those of each selector."""
    return [each.split() for each in (_SELECTOR.sub(" ", text), *_SELECTOR.findall(text))]


def join(parts: Sequence[Sequence[str]]) -> str:
    """Return the rules with these groups of words: the inverse of ``groups``."""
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
        elif each.lower() != "alldbs":  # Valkey lists it, and every user has all databases.
            words.append(_parse_word(_SYNONYMS.get(each.lower(), each), prefix or ""))
    if prefix is not None and not any("~" in word for word in words):
        words.append(f"~{prefix}*")
    if prefix is not None and not any(word.startswith("&") for word in words):
        words.append(f"&{prefix}*")
    need_all_keys = {*_TO_READ_ALL, *_TO_WRITE_ALL} - _exceptions(words).keys()
    for word in words:
        if word.startswith("+") and word[1:] in need_all_keys:
            raise RulesError(messages.WHY_NEEDS_ALL_KEYS.format(rule=word))
    return words


def _parse_word(word: str, prefix: str) -> str:
    if _COMMAND.fullmatch(word):
        word = word.lower()
        if word.startswith("+") and word[1:] in (*commands.RESERVED, "@admin", "@dangerous"):
            raise RulesError(messages.WHY_RESERVED.format(rule=word))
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
    """Return a pattern that cannot match the charm's channels, or a prefix that omits them."""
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


def unknown_to(known: Collection[str], rules: str) -> str:
    """Return why a server with these commands and categories refuses rules; empty: it does not."""
    words = (word for group in groups(rules) for word in group)
    unknown = next((word for word in words if acl.is_unknown(word, known)), None)
    return messages.WHY_UNKNOWN_COMMAND.format(rule=unknown) if unknown else ""


def on_nodes(rules: str) -> dict[str, str]:
    """Return by kind of node the rights of a user with rules from ``parse``."""
    root, *selectors = parts = groups(rules)
    # Rules that name databases would mean nothing beside the SELECT of @connection.
    names_databases = any(word.startswith("+select|") for words in parts for word in words)
    always = (*_TO_CONNECT, "-select") if names_databases else _TO_CONNECT
    limited = [_limited(root, always), *(_limited(words, ()) for words in selectors)]
    patterns = dict.fromkeys(each for words in parts for each in _narrowed_subscriptions(words))
    if patterns:
        # PSUBSCRIBE needs the right to the very pattern. It only listens, and nothing secret is
        # published on the charm's channels.
        limited.append([*(["&*"] if "&*" in patterns else patterns), "+psubscribe"])
    return {c.REDIS: join(limited), c.SENTINEL: acl.ON_SENTINEL}


def _narrowed_subscriptions(words: Sequence[str]) -> list[str]:
    """Return the patterns for PSUBSCRIBE that ``_channels`` replaces with narrower ones."""
    if not allows(words, _PSUBSCRIBE):
        return []
    given = {word: [*_channels([word])] for word in words}
    return [word for word, patterns in given.items() if patterns and word not in patterns]


def _limited(words: Sequence[str], always: Sequence[str]) -> list[str]:
    # Redis takes no other key pattern after the one for all.
    keys = ["~*"] if has_all_keys(words) else [w for w in words if w.startswith(("~", "%"))]
    chosen: list[str] = []
    for word in words:
        if word == NOTHING:
            chosen = []
        elif word.startswith(("+", "-")):
            chosen.append(word)
    # A category that the user has without asking brings no exception.
    asked = [*(word for word in always if "@" not in word), *chosen]
    exceptions = _exceptions(words).items()
    kept = [f"+{name}" for name, by in exceptions if allows(asked, {name, *by.split()})]
    patterns = dict.fromkeys([*keys, *_channels(words)])
    limits = (*acl.LIMITS, "-randomkey")
    return ["resetchannels", *patterns, NOTHING, *always, *chosen, *limits, *kept]


def _channels(words: Sequence[str]) -> Iterator[str]:
    for word in words:
        if word.startswith("&") and word.endswith("*"):
            yield from (f"&{pattern}" for pattern in acl.channels(word[1:-1]))
        elif word.startswith("&"):
            yield word


def _exceptions(words: Collection[str]) -> dict[str, str]:
    """Return the commands beyond ``acl.LIMITS`` that a user with these key patterns may have."""
    found = dict(_HARMLESS)
    if reads_all_keys(words):
        found |= _TO_READ_ALL
    if has_all_keys(words):
        found |= _TO_WRITE_ALL
    return found


def allows(words: Sequence[str], names: Collection[str]) -> bool:
    """Whether the last of the words that names a command or one of its categories allows it."""
    signs = (word[0] for word in reversed(words) if word[0] in "+-" and word[1:] in names)
    return next(signs, "-") == "+"


def of_request(name: str, resource: str, rules: str, version: int) -> acl.User:
    """Return the user of a request; without ``rules`` it has all rights within its prefix."""
    if not rules:
        return acl.User(name, "an application", acl.rules(resource), version=version)
    chosen = acl.Chosen(resource, rules)
    return acl.User(name, "an application", on_nodes(rules), version=version, chosen=chosen)


def of_operator(name: str, digests: Sequence[str], rules: str) -> acl.OperatorUser:
    return acl.OperatorUser(name, tuple(digests), rules, on_nodes(rules))
