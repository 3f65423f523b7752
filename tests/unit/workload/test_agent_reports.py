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
    found = {"source": source, "format": "REDIS0012", "theirs": theirs, "own": own}
    return json.dumps({"unreadable": found, "ended": "the\n cause"})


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
    assert agent_reports.redis_status(note).unsupported_data == found


@pytest.mark.parametrize("text", ['{"ended": "x"', "[1]", '{"ended": 1}'])
def test_malformed_status_is_rejected(text: str):
    """Reports are untrusted: the Redis user can write to them."""
    with pytest.raises(WorkloadError, match="A report of the pod agent"):
        agent_reports.redis_status(text)


def test_invalid_part_of_status_is_logged_and_hides_no_other(caplog: pytest.LogCaptureFixture):
    found = agent_reports.redis_status(unreadable("volume", "Redis 8.0.2", "Redis <script>"))
    assert found == agent_reports.RedisStatus(ended="the cause")
    assert "no valid own" in caplog.text
