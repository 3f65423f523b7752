# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The reports of the pod agent, as values."""

from __future__ import annotations

import json

import pytest

from core.pod import UnsupportedData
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
def test_whose_data_the_guarded_start_waits_over(note: str, found: UnsupportedData | None):
    assert agent_reports.unsupported_data(note) == found


@pytest.mark.parametrize(
    "note", ['{"source": "volume"', unreadable("volume", "Redis 8.0.2", "Redis <script>")]
)
def test_a_report_of_another_form_is_refused(note: str):
    """Whoever runs Redis can write there."""
    with pytest.raises(WorkloadError, match="A report of the pod agent"):
        agent_reports.unsupported_data(note)
