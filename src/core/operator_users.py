# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the secret of the option ``users``: lines as in an ACL file of Redis."""

import re
import unicodedata
from collections.abc import Mapping, Sequence

import messages
from constants import FOLLOWER_USER
from core import acl, rights
from core.acl import OperatorUser
from core.options import plain
from core.rights import RulesError

LARGEST_KIB = 64
MOST_USERS = 100
_NAME = re.compile(r"[a-z0-9][\w.@-]{0,63}", re.ASCII | re.IGNORECASE)
_DIGEST = re.compile(r"#[0-9a-f]{64}")
_WITHOUT_EFFECT = ("on", "sanitize-payload")
"""``ACL LIST`` shows them."""


def parse(content: Mapping[str, str]) -> tuple[OperatorUser, ...]:
    """Return the users in all values of a secret, by name.

    Raises:
        RulesError: with the status to show.
    """
    if sum(len(text.encode(errors="replace")) for text in content.values()) > LARGEST_KIB * 1024:
        raise RulesError(messages.USERS_TOO_LARGE.format(most=LARGEST_KIB))
    users: dict[str, OperatorUser | None] = {}
    for key, text in sorted(content.items()):
        if not text.strip():
            raise RulesError(messages.USERS_EMPTY.format(key=key))
        if "\0" in text:
            raise RulesError(messages.USERS_NOT_UTF8.format(key=key))
        for number, line in enumerate(text.splitlines(), start=1):
            if not (words := _words(line)):
                continue
            try:
                name = _name(words)
                if name in users:
                    raise RulesError(messages.WHY_USER_TWICE.format(user=name))
                users[name] = _user(name, words[2:])
            except RulesError as e:
                raise RulesError(
                    messages.USERS_BAD_LINE.format(line=number, key=key, why=e)
                ) from e
    if len(users) > MOST_USERS:
        raise RulesError(messages.USERS_TOO_MANY.format(most=MOST_USERS))
    return tuple(user for name in sorted(users) if (user := users[name]))


def _words(line: str) -> list[str]:
    """Return the words of a line, without a comment and invisible marks such as a BOM."""
    words = "".join(each for each in line if unicodedata.category(each) != "Cf").split()
    if words and words[0].startswith("#"):
        return []
    return words[: words.index("#")] if "#" in words else words


def _name(words: Sequence[str]) -> str:
    name = plain(words[1]) if words[1:] else ""
    if plain(words[0]).lower() != "user" or not _NAME.fullmatch(name) or name.lower() == "on":
        raise RulesError(messages.WHY_NO_USER_LINE)
    reserved = (*acl.NAMES, acl.ADMIN_APART, FOLLOWER_USER)
    if name.lower() in reserved or acl.is_relation_user(name.lower()):
        raise RulesError(messages.WHY_RESERVED.format(rule=name))
    return name


def _user(name: str, words: Sequence[str]) -> OperatorUser | None:
    """Return the user of a line; None: it is off."""
    digests, rules, is_off = [], [], False
    for word in words:
        keyword = plain(word).lower()
        if keyword.startswith(">"):
            digests.append(_digest(word))
        elif _DIGEST.fullmatch(keyword):
            digests.append(keyword[1:])
        elif keyword == "off":
            is_off = True
        elif keyword not in _WITHOUT_EFFECT:
            rules.append(word)
    if not digests:
        raise RulesError(messages.WHY_NO_PASSWORD)
    parsed = rights.parse(" ".join(rules))
    return None if is_off else rights.of_operator(name, sorted(set(digests)), parsed)


def _digest(word: str) -> str:
    """A password is taken as it is typed, or not at all."""
    sign, password = word[0], word[1:]
    has_length = acl.SHORTEST <= len(password) <= acl.LONGEST
    if not (sign == ">" and has_length and acl.PASSWORD_FORM.fullmatch(password)):
        raise RulesError(messages.WHY_BAD_PASSWORD.format(least=acl.SHORTEST, most=acl.LONGEST))
    return acl.digest(password)
