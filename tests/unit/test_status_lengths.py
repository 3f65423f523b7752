# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Every status fits into what ``juju status`` shows, alone and together with others."""

import random
import re
from pathlib import Path
from string import Formatter

import pytest

import messages
from constants import STATUS_WIDTH
from core.parsers import options
from core.status_text import compose, in_full

MIN_DETAIL = 35
"""How much of a text of unknown length has to remain visible."""
APP = "a-name-of-20-letters"
UNIT = f"{APP}/1"
TYPICAL = {
    **dict.fromkeys(("unit", "own", "primary", "other", "named", "recorded", "new"), UNIT),
    **dict.fromkeys(("units", "others", "hosts"), f"{APP}/1, {APP}/2"),
    **dict.fromkeys(("source", "address", "host", "service"), "db.example.com:6379"),
    **dict.fromkeys(("all", "answer", "done", "met", "quorum", "synced", "number"), "3"),
    **dict.fromkeys(("name", "time", "target"), "2026-07-20T12:30:00Z"),
    **dict.fromkeys(("option", "options"), "backup-verify-schedule"),
    "total": "1234567890",
    "needed": "12345",
    "app": APP,
    "apps": "a-client-of-20-chars",
    "pod": f"{APP}-1",
    "change": "Applying volume-size",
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


def defined_between(first: str, last: str) -> list[str]:
    section = Path(messages.__file__).read_text().partition(first)[2].partition(last)[0]
    return re.findall(r"^([A-Z_]+) = ", section, re.MULTILINE)


STATUSES = defined_between("# Blocked statuses", "# Action failures.")
NOT_ACTIVE = defined_between("# Blocked statuses", "# Other notes")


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


TEXTS = {name: filled(getattr(messages, name)) for name in STATUSES}
RISKS = (f"Only {UNIT} has the data", messages.ONE_COPY)


def short(text: str) -> str:
    """Remove unit names, in either spelling."""
    return re.sub(rf"({APP}/\d|units? \d)(, ({APP}/)?\d)*", "", text)


def test_every_status_fits_whole():
    assert len(TEXTS) > 100
    shown = {name: compose([text], APP) for name, text in TEXTS.items()}
    assert {name: text for name, text in shown.items() if len(text) > STATUS_WIDTH} == {}
    assert all(short(shown[name]) == short(text) for name, text in TEXTS.items())


def test_risk_precedes_every_status_and_leaves_room_for_its_cause():
    shown = {name: compose([TEXTS[name]], APP, RISKS) for name in NOT_ACTIVE}
    assert {name: text for name, text in shown.items() if len(text) > STATUS_WIDTH} == {}
    for name, text in shown.items():
        risk, _, rest = text.partition("; ")
        assert short(risk) in map(short, RISKS)
        cause = short(TEXTS[name]).partition(": ")[0]
        assert short(rest).startswith(cause), text


@pytest.mark.parametrize("count", [2, 3, 6])
def test_combined_statuses_are_whole_and_the_action_has_the_rest(count: int):
    draw = random.Random(count)
    for _ in range(300):
        parts = draw.sample(sorted(TEXTS.values()), count)
        shown = compose(parts, APP)
        assert len(shown) <= STATUS_WIDTH
        text, _, more = shown.partition(" (+")
        counts = [count - int(more.split()[0])] if more else range(1, count + 1)
        assert short(text) in [short("; ".join(parts[:kept])) for kept in counts]
        assert all(short(part) in short(in_full(shown, parts, APP)) for part in parts)


def test_unit_names_are_shortened_only_for_room_and_never_in_a_command():
    command = f"juju run {UNIT} resume-refresh"
    assert compose([f"no answer from {UNIT}"], APP) == f"no answer from {UNIT}"
    parts = [f"no answer from {APP}/0, {APP}/12", f"{UNIT} is down", command]
    assert compose(parts, APP) == f"no answer from units 0, 12; unit 1 is down; {command}"


def test_long_error_is_kept_for_the_yaml_format():
    parts = ["Backup failed: " + "x" * 200, "The volume is slow"]
    assert compose(parts, APP) == "; ".join(parts)


@pytest.mark.parametrize("name", [n for n, each in options.OPTIONS.items() if each.valid_values])
def test_valid_values_of_an_option_begin_in_sight_after_a_long_value(name: str):
    text = options._invalid_message(name, "x" * 1000, options.OPTIONS[name].valid_values)
    assert text.index("set it to ") + MIN_DETAIL <= STATUS_WIDTH
