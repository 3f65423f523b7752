# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Migrates a ``replicate-from`` secret that a standby replicates with, but that is refused now.

The secret is the only place with the source's password, so there is no last accepted value.
"""

import base64
import contextlib
import re
from collections.abc import Mapping
from urllib.parse import quote, unquote

import constants as c

_URL = re.compile(
    r"""(?:(?:(?:export\s+)?[\w.-]+["']?\ *[=:]|\w+-cli\ +-u)\ *["']?(?=[a-z]+://))?
    (?:(?P<scheme>[a-z]+)://)?(?:(?P<login>(?:(?![?&]password=).)*)@)?
    (?P<address>[^/?@\s"']*)(?:/\d*/?)?(?:\?(?P<query>.*?))?(?:["'][,;])?""",
    re.VERBOSE | re.IGNORECASE,
)
_TLS = "(?:tls|ssl|rediss|valkeys)"
_HIDES_TLS = re.compile(rf"://|^{_TLS}:|[\s?&;,]\S*{_TLS}", re.IGNORECASE)
_ASKS_TLS = re.compile(rf"{_TLS}|cert|secure|verify", re.IGNORECASE)
_SWITCH = r"(?:^|&)(?:use|enable)?[_-]?(?:tls|ssl)(?:[_-]?enabled?)?="
_SWITCH_ON = re.compile(rf"{_SWITCH}(?:true|yes|on|1)\b")
_SWITCH_OFF = re.compile(rf"{_SWITCH}(?:false|no|off|0)\b")


def migrate(content: Mapping[str, str]) -> dict[str, str]:
    """Return the secret in the present form. What cannot be converted stays, and is refused."""
    values = dict(content)
    for key, text in content.items():
        if key in ("url", "address"):
            values |= _url_values(key, text.strip(c.QUOTES + "<> \t\r\n"), content)
        elif key.startswith("tls-"):
            with contextlib.suppress(ValueError):
                text = text if "-----" in text else base64.b64decode(text).decode()
            values[key] = text.replace("\\r", "").replace("\\n", "\n")
    return values


def _url_values(key: str, text: str, content: Mapping[str, str]) -> dict[str, str]:
    url = _URL.fullmatch(text)
    if url is None or _HIDES_TLS.search(url["login"] or ""):
        return {}
    pairs = [each.partition("=") for each in (url["query"] or "").split("&")]
    query = {name.lower(): value for name, _, value in pairs}
    values = {name: unquote(query.pop(name)) for name in ("username", "password") if name in query}
    others = unquote("&".join(f"{n}={v}" for n, _, v in pairs if n.lower() in query)).lower()
    scheme = (url["scheme"] or "redis").lower()
    rest, declines = _SWITCH_OFF.subn("", others)
    if _SWITCH_ON.search(others):
        # As a scheme, this contradicts the key ``tls=false``.
        scheme = {"redis": "rediss", "valkey": "valkeys"}.get(scheme, scheme)
    elif re.search(_SWITCH, rest) or (_ASKS_TLS.search(others) and not declines):
        # In doubt, use TLS: a password must never be sent without it by a misreading.
        values["tls"] = "true"
    login = quote(url["login"], safe=":%") + "@" if url["login"] else ""
    values = {name: value for name, value in values.items() if name not in content}
    return values | {key: f"{scheme}://{login}{url['address']}"}
