# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses the ``replicate-from`` secret: the source's address and credentials.

No error quotes a value, since a mistyped URL may have its password anywhere.
"""

import ipaddress
import re
from collections.abc import Mapping
from urllib.parse import unquote, urlsplit

import constants as c
import messages
from core.parsers import pem
from core.parsers.options import plain
from core.values.standby import Source
from errors import MaterialError, SecretError

MAX_KIB = 512
MAX_LENGTH = 2048
"""Maximum length of each value, except PEM values."""
MAX_ADDRESSES = 16

_BLANKS = " \t\r\n\u00a0\u200b\ufeff"
_BOOLEANS = {
    **dict.fromkeys(("true", "yes", "on", "1"), True),
    **dict.fromkeys(("false", "no", "off", "0"), False),
}
_TLS_BY_SCHEME = {"redis": False, "rediss": True, "valkey": False, "valkeys": True}
_ONE_URL = re.compile(r"(?!.*@.*[,;].*@)[a-z+-]+://\S*", re.IGNORECASE)
"""Matches a URL with nothing around it. In a list, the first address would pass for a password."""
_PEM_LABELS = {"tls-ca": pem.CERTIFICATE, "tls-cert": pem.CERTIFICATE, "tls-key": pem.KEY}
KEYS = (
    *("url", "address", "replicas", "username", "password"),
    *("sentinels", "primary-name", "sentinel-username", "sentinel-password"),
    *("tls", *_PEM_LABELS),
)
_ADDRESS_KEYS = ("url", "address", "sentinels")
_NEEDS = (
    ("sentinels", "primary-name"),
    ("primary-name", "sentinels"),
    ("sentinel-password", "sentinels"),
    ("sentinel-username", "sentinel-password"),
    ("username", "password"),
    ("tls-cert", "tls-key"),
    ("tls-key", "tls-cert"),
)
_ADDRESS = re.compile(r"(?:\[(?P<ipv6>.+)\]|(?P<name>[^: ]+))(?:(?: ?: ?| )(?P<port>[0-9]{1,5}))?")
_NOT_AN_ADDRESS = re.compile(r"[/@=]|^-|^(?:tls|ssl):?$", re.IGNORECASE)
"""Detects list items such as ``--tls`` that would otherwise parse as hostnames."""
_HOST_NAME = re.compile(r"(?:[\w-]{1,63}\.)*(?![0-9]+\.?$)[\w-]{1,63}\.?", re.ASCII)


def parse(content: Mapping[str, str]) -> Source:
    """Return the source that a secret describes.

    Raises:
        SecretError: with the status to show.
    """
    values = _values(content)
    address_keys = [key for key in _ADDRESS_KEYS if key in values]
    if not address_keys:
        raise SecretError(messages.SOURCE_NO_PLACE)
    if len(address_keys) > 1:
        raise _contradiction(*address_keys[:2])
    if "sentinels" not in values:
        values = _with_url(values, address_keys[0])
    for key, other in _NEEDS:
        if key in values and other not in values:
            raise SecretError(messages.SOURCE_NEEDS.format(key=key, other=other))
    if re.search(r"://|[\s,;?]", plain(values.get("primary-name", ""))):
        raise SecretError(messages.SOURCE_NO_URL_HERE.format(key="primary-name"))
    return Source(
        address=values.get("address", ""),
        sentinels=_addresses(values, "sentinels", c.SENTINEL_PORT),
        primary_name=plain(values.get("primary-name", "")),
        replicas=_addresses(values, "replicas", c.REDIS_PORT),
        user=values.get("username", ""),
        password=values.get("password", ""),
        sentinel_user=values.get("sentinel-username", ""),
        sentinel_password=values.get("sentinel-password", ""),
        tls=_has_tls(values),
        authorities=_pem(values, "tls-ca"),
        cert=_pem(values, "tls-cert"),
        key=_pem(values, "tls-key"),
    )


def _contradiction(key: str, other: str) -> SecretError:
    return SecretError(messages.SOURCE_CONTRADICTS.format(key=key, other=other))


def _values(content: Mapping[str, str]) -> dict[str, str]:
    """Validate the keys and sizes, and return the non-empty values with whitespace stripped."""
    if sum(len(text.encode(errors="replace")) for text in content.values()) > MAX_KIB * 1024:
        raise SecretError(messages.SOURCE_TOO_LARGE.format(most=MAX_KIB))
    values = {key: text.strip(_BLANKS) for key, text in sorted(content.items())}
    for key, text in values.items():
        if key not in KEYS:
            raise SecretError(messages.SOURCE_UNKNOWN_KEY.format(key=key, keys=", ".join(KEYS)))
        if key not in _PEM_LABELS and (len(text) > MAX_LENGTH or "\0" in text):
            raise SecretError(messages.SOURCE_BAD_TEXT.format(key=key, most=MAX_LENGTH))
    # Keep an empty certificate so that it is rejected later; dropping it would disable TLS.
    return {key: text for key, text in values.items() if text or key in _PEM_LABELS}


def _with_url(values: Mapping[str, str], key: str) -> dict[str, str]:
    """Merge the parts of the URL under ``key`` into the values, rejecting conflicts."""
    text = plain(values[key])
    if not _NOT_AN_ADDRESS.search(text):
        return {**values, "address": _address(text, key, c.REDIS_PORT)}
    if not _ONE_URL.fullmatch(text):
        raise SecretError(messages.SOURCE_NOT_ONE_URL.format(key=key))
    # A parameter may ask for TLS, and each client has its own names for that.
    if "?" in text or "#" in text:
        raise SecretError(messages.SOURCE_URL_PARAMETERS.format(key=key))
    try:
        url = urlsplit(text)
        user = unquote(url.username or "", errors="strict")
        password = unquote(url.password or "", errors="strict")
    except ValueError:
        # Do not chain the original error, which contains the password.
        raise SecretError(messages.SOURCE_BAD_ESCAPE.format(key=key)) from None
    if url.scheme not in _TLS_BY_SCHEME:
        raise SecretError(messages.SOURCE_BAD_SCHEME.format(key=key))
    # The path is the number of a database, but a replica copies them all.
    if not re.fullmatch(r"[/\d]*", url.path):
        raise SecretError(messages.SOURCE_NOT_ONE_URL.format(key=key))
    if url.password is None and "password" not in values:
        # Like redis-cli, treat a lone value before the @ as the password.
        user, password = "", user
    merged = {**values, "address": _address(url.netloc.rpartition("@")[2], key, c.REDIS_PORT)}
    for name, part in (("username", user), ("password", password)):
        if part and merged.setdefault(name, part) != part:
            raise _contradiction(key, name)
    if _TLS_BY_SCHEME[url.scheme] and not _boolean(merged.setdefault("tls", "true")):
        raise _contradiction(key, "tls")
    return merged


def _addresses(values: Mapping[str, str], key: str, default_port: int) -> tuple[str, ...]:
    if key not in values:
        return ()
    words = re.findall(r"[^\s,;]+", values[key])
    if any(_NOT_AN_ADDRESS.search(plain(word)) for word in words):
        raise SecretError(messages.SOURCE_NO_URL_HERE.format(key=key))
    if not words:
        raise SecretError(messages.SOURCE_BAD_ADDRESS.format(key=key))
    if len(words) > MAX_ADDRESSES:
        raise SecretError(messages.SOURCE_TOO_MANY.format(key=key, most=MAX_ADDRESSES))
    return tuple(dict.fromkeys(_address(word, key, default_port) for word in words))


def _address(typed: str, key: str, default_port: int) -> str:
    """Validate an address and normalise it to ``host:port``."""
    found = _ADDRESS.fullmatch(plain(typed).lower())
    port = int(found["port"] or default_port) if found else 0
    if found is None or not 0 < port < 2**16:
        raise SecretError(messages.SOURCE_BAD_ADDRESS.format(key=key))
    host = found["ipv6"] or found["name"]
    if _HOST_NAME.fullmatch(host):
        is_local = host == "localhost"
    else:
        try:
            ip = ipaddress.ip_address(host)
        except ValueError:
            raise SecretError(messages.SOURCE_BAD_ADDRESS.format(key=key)) from None
        host = f"[{ip}]" if ip.version == 6 else str(ip)
        is_local = ip.is_loopback or ip.is_unspecified
    if is_local:
        raise SecretError(messages.SOURCE_IS_LOCAL.format(key=key))
    return f"{host}:{port}"


def _boolean(text: str) -> bool:
    value = _BOOLEANS.get(plain(text).lower())
    if value is None:
        raise SecretError(messages.SOURCE_BAD_TLS)
    return value


def _has_tls(values: Mapping[str, str]) -> bool:
    files = [key for key in _PEM_LABELS if key in values]
    if "tls" not in values:
        return bool(files)
    has_tls = _boolean(values["tls"])
    if files and not has_tls:
        raise _contradiction("tls", files[0])
    return has_tls


def _pem(values: Mapping[str, str], key: str) -> str:
    if key not in values:
        return ""
    name = f"replicate-from: {key}"
    try:
        text = "".join(pem.blocks(values[key], _PEM_LABELS[key], name))
    except MaterialError as e:
        raise SecretError(str(e)) from None
    if not text or re.search(r"\bENCRYPTED\b", text):
        message = messages.NOT_A_KEY if key == "tls-key" else messages.NOT_A_CERTIFICATE
        raise SecretError(message.format(name=name))
    return text
