# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses the secret of the ``users`` option, which has the syntax of a Redis ACL file."""

import re
from collections.abc import Callable, Mapping, Sequence

from msgspec import Struct

import messages
from constants import STANDBY_USER
from core.acl_policy import acl, acl_rules
from core.acl_policy.acl import CustomUser
from core.acl_policy.acl_rules import RulesError
from core.parsers.options import plain

MAX_KIB = 64
MAX_USERS = 100
_NAME = re.compile(r"[\w.@:-]{1,64}", re.ASCII)
_DIGEST = re.compile(r"[#!][0-9a-f]{64}")
_IGNORED_FLAGS = ("sanitize-payload", "skip-sanitize-payload")
"""Ignored flags: they only affect ``RESTORE``, which no custom user may run."""


def parse(
    content: Mapping[str, str], refusal: Callable[[str], str] = lambda _: ""
) -> tuple[CustomUser, ...]:
    """Return the users defined in all values of a secret, sorted by name.

    ``refusal`` returns why the running Redis cannot enforce a user's rules, or an empty string.

    Raises:
        RulesError: with the status to show, which names all faulty lines.
    """
    if sum(len(text.encode(errors="replace")) for text in content.values()) > MAX_KIB * 1024:
        raise RulesError(messages.USERS_TOO_LARGE.format(most=MAX_KIB))
    users: dict[str, CustomUser | None] = {}
    faulty: dict[tuple[str, str], list[int]] = {}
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
                users[name] = None  # A second line for this name is a fault, even if this one is.
                users[name] = _user(name, words[2:])
            except RulesError as e:
                faulty.setdefault((key, _reason(e)), []).append(number)
    if len(users) > MAX_USERS:
        raise RulesError(messages.USERS_TOO_MANY.format(most=MAX_USERS))
    found = tuple(user for name in sorted(users) if (user := users[name]))
    faults = [
        *(
            messages.BAD_LINES.format(lines=_lines(n), key=key, why=why)
            for (key, why), n in faulty.items()
        ),
        *(
            messages.BAD_USER.format(user=u.name, why=why)
            for u in found
            if (why := refusal(u.rules))
        ),
    ]
    if faults:
        raise RulesError(messages.USERS_FAULTS.format(faults="; ".join(faults)))
    return found


def _reason(error: RulesError) -> str:
    if isinstance(error, acl_rules.ReservedCommandError):
        return messages.WHY_ADMIN_COMMAND.format(rule=error.rule)
    return str(error)


def _lines(numbers: Sequence[int]) -> str:
    """Return a text such as ``lines 1-3, 7``, which stays short for a file of the wrong kind."""
    runs: list[list[int]] = []
    for number in numbers:
        if runs and runs[-1][-1] == number - 1:
            runs[-1][1:] = [number]
        else:
            runs.append([number])
    shown = ["-".join(map(str, run)) for run in runs[:MAX_USERS]]
    more = " and more" if runs[MAX_USERS:] else ""
    return f"{'lines' if numbers[1:] else 'line'} {', '.join(shown)}{more}"


def _words(line: str) -> list[str]:
    """Split a line into tokens, without a comment or a byte order mark."""
    words = line.removeprefix("\ufeff").split()
    if words and words[0].startswith("#"):
        return []
    return words[: words.index("#")] if "#" in words else words


def _name(words: Sequence[str]) -> str:
    name = plain(words[1]) if words[1:] else ""
    if plain(words[0]).lower() != "user" or not _NAME.fullmatch(name) or name.lower() == "on":
        raise RulesError(messages.WHY_NO_USER_LINE)
    if name.lower() == acl.ADMIN:
        has_password = any(word.startswith((">", "#")) for word in words[2:])
        raise RulesError(messages.WHY_DEFAULT_PASSWORD if has_password else messages.WHY_DEFAULT)
    if name.lower() == acl.ADMIN_ALIAS:
        raise RulesError(messages.WHY_ADMIN.format(name=name))
    if name.lower() in (*acl.NAMES, STANDBY_USER) or acl.is_relation_user(name.lower()):
        raise RulesError(messages.WHY_CHARMS_NAME.format(name=name))
    return name


class _Line(Struct):
    """Parser state for one ACL line, which is read from left to right as in Redis."""

    switches: list[str] = []
    """The ``on`` and ``off`` tokens, in order."""
    is_reset: bool = False
    passwords: dict[str, bool] = {}
    """Maps each password hash to whether the password meets the charm's policy."""
    short: set[str] = set()
    """The hashes of the passwords that are known to be shorter than recommended."""
    has_lost_passwords: bool = False
    needs_no_password: bool = False
    rules: list[str] = []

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
            self.rules = acl_rules.groups(" ".join(self.rules))[0]
        elif keyword not in _IGNORED_FLAGS:
            self.rules.append(word)

    def _read_password(self, word: str, keyword: str) -> None:
        if _DIGEST.fullmatch(keyword):
            digest, is_accepted = keyword[1:], True
        elif keyword.startswith(("#", "!")):
            raise RulesError(messages.WHY_BAD_DIGEST)
        else:
            digest, is_accepted = acl.digest(word[1:]), _is_accepted(word)
            if len(word[1:]) < acl.MIN_LENGTH:
                self.short.add(digest)
        if keyword.startswith((">", "#")):
            self.passwords[digest] = is_accepted
            self.needs_no_password = False
        elif self.passwords.pop(digest, None) is None:
            raise RulesError(messages.WHY_PASSWORD_NOT_ADDED)
        else:
            self.has_lost_passwords = True

    def can_log_in(self) -> bool:
        """Whether the user could authenticate. Raises RulesError if the line is ambiguous."""
        # Two kinds of line are ambiguous: a line with a password but no "on", and a line with
        # "off" before "on". Their author may or may not have meant the user to be
        # enabled. Reject both, because a wrong guess would silently deny or grant access.
        if self.passwords and not (self.switches or self.is_reset):
            raise RulesError(messages.WHY_NOT_ON)
        is_on = self.switches[-1:] == ["on"]
        if is_on and "off" in self.switches:
            raise RulesError(messages.WHY_OFF_AND_ON)
        is_revoked = self.has_lost_passwords and not (self.passwords or self.needs_no_password)
        return is_on and not is_revoked


def _user(name: str, words: Sequence[str]) -> CustomUser | None:
    """Parse the tokens of one user; return None if the user is disabled."""
    line = _Line()
    for word in words:
        if plain(word).lower() == "reset":
            line = _Line(is_reset=True)
        else:
            line.read(word)
    # A line copied from ACL LIST may contain a dummy hash that the charm added as a marker.
    line.passwords.pop(acl.FITTED, None)
    rules = " ".join(line.rules)
    if not line.can_log_in():
        # For a disabled user, check only the syntax of the rules. An error would make the charm
        # keep the previous configuration, in which the user may still be enabled.
        acl_rules.check_form(rules)
        return None
    if not line.passwords:
        raise RulesError(messages.WHY_NO_PASSWORD)
    if not all(line.passwords.values()):
        raise RulesError(
            messages.WHY_BAD_PASSWORD.format(least=acl.MIN_CLIENT_LENGTH, most=acl.MAX_LENGTH)
        )
    is_short = not line.short.isdisjoint(line.passwords)
    return acl_rules.custom_user(name, sorted(line.passwords), acl_rules.parse(rules), is_short)


def _is_accepted(word: str) -> bool:
    """Whether an ACL token has the form ``>password``, with a password that is valid as typed."""
    sign, password = word[0], word[1:]
    has_length = acl.MIN_CLIENT_LENGTH <= len(password) <= acl.MAX_LENGTH
    return sign == ">" and has_length and bool(acl.PASSWORD_FORM.fullmatch(password))
