# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ``force-failover`` action, with unit 0 as a primary that waits."""

from __future__ import annotations

import json

import pytest
from ops import testing

from core.values.failover_quorum import ForcedFailover, QuorumReport
from tests.unit.support.juju import APP, Juju, host
from workload import agent_reports
from workload.agent import PodAgent

VOTES = [
    {"host": host(0), "generation": 2, "has": "offset", "offset": 70, "units": [host(1)]},
    {"host": host(1), "generation": 2, "has": "unknown", "offset": 0, "units": [host(0)]},
    {"host": host(2), "generation": 0, "has": "unknown", "offset": 0},
]


@pytest.fixture
def promoted(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The hosts that the pod agent was told to promote."""
    found: list[str] = []

    def force(_: PodAgent, primary: str, chosen: str, is_confirmed: bool) -> ForcedFailover:
        found.extend([chosen] * is_confirmed)
        (vote,) = (each for each in VOTES if each["host"] == chosen)
        report = {"units": vote["units"], "isPromoted": is_confirmed, "candidates": VOTES}
        return agent_reports.forced_failover(json.dumps(report))

    monkeypatch.setattr(PodAgent, "force_failover", force)
    monkeypatch.setattr(PodAgent, "show_quorum", lambda _, at: QuorumReport(at, is_waiting=True))
    juju.config = {"failover-quorum": True}
    for _ in range(2):
        juju.config_changed(0)
    return found


def test_unit_must_be_named_if_another_may_have_more(juju: Juju, promoted: list[str]):
    with pytest.raises(testing.ActionFailed, match=f"{APP}/1 may have confirmed. See the comp"):
        juju.action(0, "force-failover", confirm=True)
    assert promoted == []

    results = juju.action(0, "force-failover", unit=f"{APP}/1", confirm=True)
    assert (results["chosen"], promoted) == (f"{APP}/1", [host(1)])
    rows = [line.split() for line in results["comparison"].splitlines()]
    assert [" ".join(row[:2] + row[4:]) for row in rows] == [
        "unit role generation has may-lose-writes-of",
        f"{APP}/0 primary 2 offset 70 {APP}/1",
        f"{APP}/1 replica 2 unknown {APP}/0",
        f"{APP}/2 replica - no record none",
    ]


def test_choice_of_sentinel_is_default_if_other_unit_is_gone(juju: Juju, promoted: list[str]):
    juju.cluster.kill(host(1))
    assert juju.action(0, "force-failover", confirm=True)["chosen"] == f"{APP}/0"
    assert promoted == [host(0)]
