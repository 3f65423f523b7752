# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses the URL of an external Redis, and rejects input that is more than a single URL.

Passwords need not be percent-encoded, so almost any text before an ``@`` could pass as a password.
If that text contained ``rediss://`` or ``--tls``, the charm would silently connect without TLS.
Credentials that look like a URL, command line or connection string are therefore rejected.
Likewise, a query string that mentions TLS must clearly turn TLS on or off.
"""

import enum
import re
from urllib.parse import unquote

import messages
from core.parsers.options import plain
from core.values.base import Hidden, Value
from errors import SecretError

WHITESPACE = " \t\r\n\u00a0\u200b\ufeff"
"""Whitespace and invisible characters that copy and paste leaves around a value."""
BOOLEANS = {
    **dict.fromkeys(("true", "yes", "on", "1"), True),
    **dict.fromkeys(("false", "no", "off", "0"), False),
}
_QUOTES = "\"'`‘’“”<>"  # noqa: RUF001
_TLS_BY_SCHEME = {"redis": False, "rediss": True, "valkey": False, "valkeys": True}
_FLAGS = re.VERBOSE | re.IGNORECASE

_WRAPPED = re.compile(
    r"""
    (?:
        (?:export\s+)?[\w.-]+["']?\ *[=:]\ *    # a variable, or a line of YAML or JSON
      | (?:redis|valkey)-cli\ +-u\ +
    )
    (?=["']?[a-z]+://)
    (?:(?P<quote>["'])(?P<quoted>.*)(?P=quote)[,;]|(?P<rest>.*))
    """,
    _FLAGS,
)
# The parsers of the standard library cut a password at an unencoded "#", "/" or "?".
_URL = re.compile(
    r"""
    (?:(?P<scheme>[a-z+-]+)://)?
    (?:(?P<login>(?:(?![?&]password=).)*)@)?    # up to the last @
    (?P<address>[^/?@]*)
    (?:/\d*/?)?                                 # a replica copies all databases
    (?:\?(?P<query>.*))?
    """,
    _FLAGS,
)
_MISPLACED_PASSWORD = r"[;,]\ ?password="
_FOREIGN_SYNTAX = re.compile(
    rf"""
    (?:redis|valkey|tls|ssl)[\w+-]*://          # another URL
  | \s--[a-z]{{2}} | \s-[a-z]+\s                # an option of a command
  | ["'][,;][\s"']                              # the end of a quoted value
  | \s.*(?<![a-z])(?:tls|ssl)(?![a-z])          # further words, of which one is TLS
  | \s\#\s                                      # a comment
  | [?&;,](?:use|enable)?[_-]?(?:tls|ssl)       # a parameter for TLS
    (?:[\w.-]*\ ?=|[&:]|$)
  | \?\w+=[^&]*&\w+=                            # a query
  | {_MISPLACED_PASSWORD}                       # a connection string
  | @(?:[\w.-]+:\d{{4,5}}|[\w-]+(?:\.[\w-]+)+   # the real address, and text after it
    |\[[\w:]+\](?::\d+)?)(?:/\d*)?["']?[\s?,;]
    """,
    _FLAGS,
)
_NOT_A_BARE_LOGIN = re.compile(
    r"""
    ://
  | (?<![\w-])(?:rediss|valkeys|tls|ssl)(?![\w-]) | (?:tls|ssl)\s
  | ^[^:]*(?:[\s=$"'(\[{][^:]*:|:\s)            # a label or a bracket before the user
    """,
    _FLAGS,
)
"""Detects when the text before ``@`` is probably not ``user:password``. URLs without a scheme need
this check, because no ``://`` marks the start of the credentials."""
_TLS_SWITCH = re.compile(r"(?:use|enable)?[_-]?(?:tls|ssl)(?:[_-]?enabled?)?")
_TLS_WORD = re.compile(r"tls|ssl|rediss|valkeys|cert|secure|verify", re.IGNORECASE)
_LOGIN_PARAMETERS = ("username", "password")


class Tls(enum.Enum):
    """Whether a URL requests TLS."""

    NOT_ASKED = enum.auto()
    UNCLEAR = enum.auto()
    """The URL mentions TLS, but neither enables nor disables it."""
    ASKED = enum.auto()


class Url(Value):
    """The parts of a URL. User and password are percent-decoded, and empty if absent."""

    address: Hidden[str]
    """The host and optional port, not validated yet."""
    user: str
    password: Hidden[str]
    tls: Tls


def has_foreign_syntax(text: str) -> bool:
    """Whether ``text`` looks like part of a URL, command line or connection string."""
    return _FOREIGN_SYNTAX.search(plain(text)) is not None


def parse(text: str, key: str, has_password: bool) -> Url:
    """Return the parts of a URL, or of a bare address.

    Args:
        text: the URL. It may be quoted, or be prefixed with ``NAME=`` or ``redis-cli -u``.
        key: the key of the URL in the Juju secret, for error messages.
        has_password: whether the secret also has a separate key for the password.

    Raises:
        SecretError: with the status to show.
    """
    text = _unwrap(text)
    url = _URL.fullmatch(text)
    if url is None:
        has_more = "://" in text and not re.fullmatch(r"[a-z]+://\S*", text, re.IGNORECASE)
        message = messages.SOURCE_NOT_ONE_URL if has_more else messages.SOURCE_BAD_ADDRESS
        raise SecretError(message.format(key=key))
    scheme, login = (url["scheme"] or "redis").lower(), url["login"] or ""
    if scheme not in _TLS_BY_SCHEME:
        raise SecretError(messages.SOURCE_BAD_SCHEME.format(key=key))
    pairs = (each.partition("=") for each in (url["query"] or "").split("&"))
    parameters = [(name.lower(), value) for name, _, value in pairs]
    logins = (login, *(value for name, value in parameters if name in _LOGIN_PARAMETERS))
    if (
        any(map(has_foreign_syntax, (*logins, url["address"])))
        or (not url["scheme"] and _NOT_A_BARE_LOGIN.search(plain(login)))
        or re.search(_MISPLACED_PASSWORD, url["query"] or "", re.IGNORECASE)
    ):
        raise SecretError(messages.SOURCE_NOT_ONE_URL.format(key=key))
    query = dict(parameters)
    user, colon, password = login.partition(":")
    if not (colon or has_password or "password" in query):
        # Like redis-cli, treat a lone value before the @ as the password.
        user, password = "", user
    return Url(
        address=url["address"],
        user=_decode(user or query.get("username", ""), key),
        password=_decode(password or query.get("password", ""), key),
        tls=Tls.ASKED if _TLS_BY_SCHEME[scheme] else _tls_in_query(parameters),
    )


def _unwrap(text: str) -> str:
    text = text.strip(_QUOTES + WHITESPACE)
    if wrapped := _WRAPPED.fullmatch(text):
        return (wrapped["quoted"] or wrapped["rest"]).strip(_QUOTES + WHITESPACE)
    return text


def _tls_in_query(parameters: list[tuple[str, str]]) -> Tls:
    """Interpret parameters such as ``ssl=true``, using only the first word of each value."""
    switches = {
        BOOLEANS.get(re.split(r"\W", value.lower())[0])
        for name, value in parameters
        if _TLS_SWITCH.fullmatch(name)
    }
    if True in switches:
        return Tls.ASKED
    others = [(name, value) for name, value in parameters if name not in _LOGIN_PARAMETERS]
    # With ssl=false, a parameter such as ssl_cert_reqs has no effect.
    names = [] if switches == {False} else [name for name, _ in others]
    texts = (*names, *(value for _, value in others))
    is_mentioned = any(_TLS_WORD.search(plain(unquote(each))) for each in texts)
    return Tls.UNCLEAR if is_mentioned else Tls.NOT_ASKED


def _decode(text: str, key: str) -> str:
    try:
        return unquote(text, errors="strict")
    except UnicodeDecodeError:
        # Do not chain the original error, which contains the password.
        raise SecretError(messages.SOURCE_BAD_ESCAPE.format(key=key)) from None
