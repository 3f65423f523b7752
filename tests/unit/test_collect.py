# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a unit reads of the notes of its scripts."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any, cast

import pytest

import collect
import constants as c
from state import UnsupportedData
from tests.unit.states import H1, at_rest


def unreadable(source: str, theirs: str, own: str) -> str:
    return json.dumps({"source": source, "format": "REDIS0012", "theirs": theirs, "own": own})


@pytest.mark.parametrize(
    ("note", "found"),
    [
        ("", None),
        ('{"source": "volume"', None),
        (unreadable("volume", "Redis 8.0.2", "Redis <script>"), None),
        (
            unreadable("volume", "Redis 8.0.2", "Redis 7.0.15"),
            UnsupportedData(None, "Redis 8.0.2", "Redis 7.0.15"),
        ),
        (
            unreadable(H1, "Valkey 9.1.2", "Redis 8.0.2"),
            UnsupportedData(H1, "Valkey 9.1.2", "Redis 8.0.2"),
        ),
    ],
)
def test_whose_data_the_guarded_start_waits_over(note: str, found: UnsupportedData | None):
    """Whoever runs Redis can write there, so nothing but such a note is believed."""
    notes = {c.UNREAD: note}
    hook = SimpleNamespace(redis=SimpleNamespace(report=lambda path: notes.get(path, "")))
    assert collect._with_reasons(cast(Any, hook), at_rest()).own_unsupported_data == found
