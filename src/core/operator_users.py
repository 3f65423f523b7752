# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the secret of the option ``users``: lines as in an ACL file of Redis."""

import re
import unicodedata
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

import messages
from constants import FOLLOWER_USER
from core import acl, rights
from core.acl import OperatorUser
from core.options import plain
from core.rights import RulesError

LARGEST_KIB = 64
MOST_USERS = 100
_NAME = re.compile(r"[\w.@:-]{1,64}", re.ASCII)
_DIGEST = re.compile(r"[#!][0-9a-f]{64}")
_WITHOUT_EFFECT = ("sanitize-payload", "skip-sanitize-payload")
"""They concern ``RESTORE``, which no user may run."""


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


@dataclass
class _Line:
    """What the words of a line have said so far. Redis reads them from left to right."""

    switches: list[str] = field(default_factory=list[str])
    """Each ``on`` and ``off``."""
    is_reset: bool = False
    passwords: dict[str, bool] = field(default_factory=dict[str, bool])
    """By digest: whether the charm accepts that password."""
    has_lost_passwords: bool = False
    needs_no_password: bool = False
    rules: list[str] = field(default_factory=list[str])

    def read(self, word: str) -> None:
        keyword = plain(word).lower()
        if keyword in ("on", "off"):
            self.switches.append(keyword)
        elif keyword in (acl.NO_PASSWORD, "resetpass"):
            self.passwords.clear()
            self.needs_no_password = keyword == acl.NO_PASSWORD
            self.has_lost_passwords = True
        elif keyword.startswith((">", "<", "#", "!")):
            self._read_password(word, keyword)
        elif keyword == "clearselectors":
            self.rules = rights.groups(" ".join(self.rules))[0]
        elif keyword not in _WITHOUT_EFFECT:
            self.rules.append(word)

    def _read_password(self, word: str, keyword: str) -> None:
        if _DIGEST.fullmatch(keyword):
            digest, is_accepted = keyword[1:], True
        elif keyword.startswith(("#", "!")):
            raise RulesError(messages.WHY_BAD_DIGEST)
        else:
            digest, is_accepted = acl.digest(word[1:]), _is_accepted(word)
        if keyword.startswith((">", "#")):
            self.passwords[digest] = is_accepted
            self.needs_no_password = False
        elif self.passwords.pop(digest, None) is None:
            raise RulesError(messages.WHY_PASSWORD_NOT_ADDED)
        else:
            self.has_lost_passwords = True

    def can_log_in(self) -> bool:
        """Whether Redis would let the user in. Raises RulesError where the intent is unclear."""
        # Earlier revisions read these two lines the other way round than Redis does. Either
        # reading would silently lock a program out, or let one in.
        if self.passwords and not (self.switches or self.is_reset):
            raise RulesError(messages.WHY_NOT_ON)
        is_on = self.switches[-1:] == ["on"]
        if is_on and "off" in self.switches:
            raise RulesError(messages.WHY_OFF_AND_ON)
        is_revoked = self.has_lost_passwords and not (self.passwords or self.needs_no_password)
        return is_on and not is_revoked


def _user(name: str, words: Sequence[str]) -> OperatorUser | None:
    """Return the user of a line; None: it cannot log in."""
    line = _Line()
    for word in words:
        if plain(word).lower() == "reset":
            line = _Line(is_reset=True)
        else:
            line.read(word)
    # A line from ACL LIST may have it.
    line.passwords.pop(acl.FITTED, None)
    rules = " ".join(line.rules)
    if not line.can_log_in():
        # Its rules and passwords no longer matter, and a refusal would leave the user active.
        rights.check_form(rules)
        return None
    if not line.passwords:
        raise RulesError(messages.WHY_NO_PASSWORD)
    if not all(line.passwords.values()):
        raise RulesError(messages.WHY_BAD_PASSWORD.format(least=acl.SHORTEST, most=acl.LONGEST))
    return rights.of_operator(name, sorted(line.passwords), rights.parse(rules))


def _is_accepted(word: str) -> bool:
    """Whether a word adds a good password. That is taken as it is typed, or not at all."""
    sign, password = word[0], word[1:]
    has_length = acl.SHORTEST <= len(password) <= acl.LONGEST
    return sign == ">" and has_length and bool(acl.PASSWORD_FORM.fullmatch(password))
