# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Extracts certificates and keys from PEM text, even if an editor or a shell mangled it."""

import base64
import re

_BLOCK = re.compile(rb"-----BEGIN ([A-Z0-9 ]+)-----((?:(?!-----).)*)-----END \1-----", re.DOTALL)

# The object identifiers of extended key usages, in DER.
SERVER_AUTH = bytes.fromhex("06082b06010505070301")
CLIENT_AUTH = bytes.fromhex("06082b06010505070302")
_ANY_USAGE = bytes.fromhex("0604551d2500")
# DER tags of the trusted and rejected key usages in OpenSSL's TRUSTED CERTIFICATE format.
_TRUSTED, _REJECTED = b"\x30", b"\xa0"


def blocks(data: bytes, label: bytes, usage: bytes = SERVER_AUTH) -> str | None:
    """Return the blocks whose labels end with ``label``, or None if the data is not PEM.

    Everything else is dropped, including comments and byte order marks. This also keeps a private
    key in a certificate file from being published. A CA is dropped too if its OpenSSL trust
    settings do not allow ``usage``.
    """
    # Remove the NUL bytes of UTF-16, and unescape JSON newlines.
    plain = data.replace(b"\0", b"").replace(b"\\r", b"").replace(b"\\n", b"\n")
    found = _BLOCK.findall(plain)
    if not found:
        return None
    found = filter(None, (_standard_block(kind, content, usage) for kind, content in found))
    # OpenSSL needs the newlines, which a web form or a shell may have turned into spaces.
    wanted = [
        (b"-----BEGIN %b-----" % kind, *content.split(), b"-----END %b-----" % kind)
        for kind, content in found
        if kind.endswith(label)
    ]
    return b"\n".join(line for block in wanted for line in block).decode(errors="replace")


def _standard_block(kind: bytes, content: bytes, usage: bytes) -> tuple[bytes, bytes] | None:
    """Convert OpenSSL's own certificate formats, which Go and most clients would skip."""
    if kind == b"X509 CERTIFICATE":
        return b"CERTIFICATE", content
    if kind != b"TRUSTED CERTIFICATE":
        return kind, content
    der = _from_base64(content)
    certificate, trust = _split_der(der)
    settings, _ = _split_der(trust)
    while settings:
        tag, (usages, settings) = settings[:1], _split_der(settings)
        if tag == (_REJECTED if usage in usages or _ANY_USAGE in usages else _TRUSTED):
            return None
    lines = re.findall(rb".{1,64}", base64.b64encode(der.removesuffix(trust)))
    return (b"CERTIFICATE", b"\n".join(lines)) if certificate else None


def _split_der(data: bytes) -> tuple[bytes, bytes]:
    """Return the content of the first DER element, and the bytes after it."""
    start, length = 2, int.from_bytes(data[1:2], "big")
    if length & 0x80:
        start += length & 0x7F
        length = int.from_bytes(data[2:start], "big")
    return data[start : start + length], data[start + length :]


def _from_base64(content: bytes) -> bytes:
    try:
        return base64.b64decode(b"".join(content.split()), validate=True)
    except ValueError:
        return b""


def decode(text: str) -> list[bytes]:
    """Decode each PEM block to DER. A block with invalid base64 yields empty bytes."""
    return [_from_base64(content) for _, content in _BLOCK.findall(text.encode())]


def blocks_of_secret(text: str, label: bytes, usage: bytes = SERVER_AUTH) -> str:
    """Return the PEM blocks in a secret value, which may be plain or base64-encoded PEM."""
    data = text.encode(errors="replace")
    try:
        return blocks(data, label, usage) or blocks(base64.b64decode(data), label, usage) or ""
    except ValueError:
        return ""
