# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The cause and the next step of every status fit into what ``juju status`` shows."""

import re
from pathlib import Path
from string import Formatter

import pytest

import messages
from constants import STATUS_WIDTH
from core.parsers import options

MIN_DETAIL = 35
"""How much of a text of unknown length has to remain visible."""
UNIT = "redis-k8s/1"
TYPICAL = {
    **dict.fromkeys(("unit", "own", "primary", "other", "named", "recorded", "new"), UNIT),
    **dict.fromkeys(("units", "others", "hosts"), "redis-k8s/1, redis-k8s/2"),
    **dict.fromkeys(("source", "address", "host", "service"), "db.example.com:6379"),
    **dict.fromkeys(("all", "answer", "done", "met", "quorum", "synced", "number"), "3"),
    **dict.fromkeys(("name", "time", "target"), "2026-07-20T12:30:00Z"),
    **dict.fromkeys(("option", "options"), "backup-verify-schedule"),
    "total": "1234567890",
    "needed": "12345",
    "app": "redis-k8s",
    "pod": "redis-k8s-1",
    "change": "Pod update",
    "theirs": "valkey 9.1",
    "files": "cert-file, key-file, ca-cert-file",
    "file": "appendonly.aof.2.incr.aof",
    "path": "/var/lib/redis/appendonlydir",
}
"""Values of placeholders. Any other stands for a word or a number of eight characters."""
UNBOUNDED = {
    *("reason", "reasons", "cause", "why", "words", "reply", "problem", "warning", "details"),
    *("names", "settings", "subject", "missing", "first", "progress", "command"),
    *("remarks", "valid_values"),
}
_STATUS_PART = Path(messages.__file__).read_text().partition("# Action failures.")[0]
STATUSES = re.findall(r"^([A-Z_]+) = ", _STATUS_PART, re.MULTILINE)


def filled(template: str) -> str:
    """Return a typical message, up to the visible part of a final text of unknown length."""
    text, parts = "", list(Formatter().parse(template))
    for number, (literal, field, _, _) in enumerate(parts):
        rest = "".join(each[0] for each in parts[number + 1 :])
        if field in UNBOUNDED and not re.search(r"\w", rest):
            return text + literal + "x" * MIN_DETAIL
        width = MIN_DETAIL if field in UNBOUNDED else 8
        text += literal + (TYPICAL.get(field, "x" * width) if field else "")
    return text


def test_every_status_fits():
    texts = {name: filled(getattr(messages, name)) for name in STATUSES}
    assert len(texts) > 100
    assert {name: text for name, text in texts.items() if len(text) > STATUS_WIDTH} == {}


@pytest.mark.parametrize("name", [n for n, each in options.OPTIONS.items() if each.valid_values])
def test_valid_values_of_an_option_begin_in_sight_after_a_long_value(name: str):
    text = options._invalid_message(name, "x" * 1000, options.OPTIONS[name].valid_values)
    assert text.index("set it to ") + MIN_DETAIL <= STATUS_WIDTH
