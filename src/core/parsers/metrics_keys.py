# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses the ``metrics-keys`` option: key names such as ``celery, db1=queue:default``."""

import re
from urllib.parse import quote, unquote

from constants import QUOTES
from core.values.base import Value

MAX_KEYS = 100
MAX_NAME_BYTES = 256
VALID_VALUES = (
    "exact key names, such as celery, db1=queue:default; no patterns, and at most "
    f"{MAX_KEYS} names of {MAX_NAME_BYTES} bytes"
)
_ENTRY = re.compile(r"(?:(?:db)?([0-9]{1,5})=)?(.*)", re.IGNORECASE)
_PATTERN = re.compile(r"[*?\[\]]")


class Key(Value):
    database: int
    name: str


def entries(text: str) -> list[str]:
    return re.findall("[^ ,;]+", re.sub(" ?= ?", "=", text))


def parse(text: str) -> tuple[Key, ...] | None:
    """Return the keys without duplicates, or None if the text is invalid."""
    keys: dict[Key, None] = {}
    for word in entries(text):
        entry = _ENTRY.fullmatch(word.strip(QUOTES))
        if entry is None or _PATTERN.search(word):
            return None
        try:
            # Prometheus takes only UTF-8 in a label.
            name = unquote(entry[2].strip(QUOTES), errors="strict")
            size = len(name.encode())
        except UnicodeError:
            return None
        if not 0 < size <= MAX_NAME_BYTES:
            return None
        keys[Key(int(entry[1] or 0), name)] = None
    return tuple(keys) if len(keys) <= MAX_KEYS else None


def normalise(text: str) -> str | None:
    """Return a form that ``parse`` reads as the same keys, or None if the text is invalid."""
    keys = parse(text)
    if keys is None:
        return None
    return ",".join(f"db{key.database}={quote(key.name, safe=':/{}@')}" for key in keys)
