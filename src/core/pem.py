# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Finds certificates and keys in PEM files, however an editor, a form or a shell has left them."""

import base64
import re

_BLOCK = re.compile(rb"-----BEGIN ([A-Z0-9 ]+)-----((?:(?!-----).)*)-----END \1-----", re.DOTALL)


def blocks(data: bytes, label: bytes) -> str | None:
    """Return the blocks whose labels end with ``label``; None: the data has no block at all.

    A file may have comments in any language, a byte order mark, or a private key beside the
    certificate, which is published.
    """
    # UTF-16 has a zero beside each letter, JSON has its own line ends.
    plain = data.replace(b"\0", b"").replace(b"\\r", b"").replace(b"\\n", b"\n")
    found = _BLOCK.findall(plain)
    if not found:
        return None
    # OpenSSL needs the line ends, which a form or a shell may have turned into spaces.
    wanted = [
        (b"-----BEGIN %b-----" % kind, *content.split(), b"-----END %b-----" % kind)
        for kind, content in found
        if kind.endswith(label)
    ]
    return b"\n".join(line for block in wanted for line in block).decode(errors="replace")


def contents(text: str) -> set[bytes]:
    """Return what the blocks of a text contain, without white space."""
    return {b"".join(content.split()) for _, content in _BLOCK.findall(text.encode())}


def blocks_of_secret(text: str, label: bytes) -> str:
    """Return the blocks in a secret's value, which may be in base64, as Kubernetes shows it."""
    data = text.encode(errors="replace")
    try:
        return blocks(data, label) or blocks(base64.b64decode(data), label) or ""
    except ValueError:
        return ""
