# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of the pod agent's reports."""

from __future__ import annotations

import json

import pytest

from core.values.pod import UnsupportedData
from errors import WorkloadError
from tests.unit.support.states import H1
from workload import agent_reports


def unreadable(source: str, theirs: str, own: str) -> str:
    return json.dumps({"source": source, "format": "REDIS0012", "theirs": theirs, "own": own})


@pytest.mark.parametrize(
    ("note", "found"),
    [
        ("", None),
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
def test_unsupported_data_report_is_parsed(note: str, found: UnsupportedData | None):
    assert agent_reports.unsupported_data(note) == found


@pytest.mark.parametrize(
    "note", ['{"source": "volume"', unreadable("volume", "Redis 8.0.2", "Redis <script>")]
)
def test_malformed_report_is_rejected(note: str):
    """Reports are untrusted: the Redis user can write to them."""
    with pytest.raises(WorkloadError, match="A report of the pod agent"):
        agent_reports.unsupported_data(note)
