# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Selects the certificates or the key of a PEM file. OpenSSL and ``cryptography`` read them."""

import re

import messages
from errors import MaterialError

_BLOCK = re.compile(r"-----BEGIN ([A-Z0-9 ]+)-----((?:(?!-----).)*)-----END \1-----", re.DOTALL)
CERTIFICATE, KEY = "CERTIFICATE", "PRIVATE KEY"


def blocks(text: str, label: str, name: str) -> list[str]:
    """Return the blocks whose labels end with ``label``. ``name`` is the text's name in errors.

    Everything else is dropped, including comments and byte order marks. This also keeps a private
    key in a certificate file from being published.
    """
    found = []
    for kind, content in _BLOCK.findall(text):
        if not kind.endswith(label):
            continue
        if label == CERTIFICATE and kind != CERTIFICATE:
            # Go and most clients would skip it, and relabelling would drop its trust settings.
            raise MaterialError(messages.PEM_LABEL.format(name=name, label=kind))
        if "\\" in content:
            raise MaterialError(messages.PEM_ESCAPES.format(name=name))
        lines = (f"-----BEGIN {kind}-----", *content.split(), f"-----END {kind}-----\n")
        found.append("\n".join(lines))
    return found
