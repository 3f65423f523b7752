# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ``force-failover`` action, with unit 0 as a primary that waits or is down."""

import json

import pytest
from ops import testing

from core.values.failover_quorum import ForcedFailover, QuorumReport
from core.values.promotion import PromotionRequest
from tests.unit.support.juju import APP, Juju, host
from workload import agent_reports
from workload.agent import PodAgent

VOTES = [
    {"host": host(0), "generation": 2, "has": "offset", "offset": 70, "atRisk": [host(1)]},
    {"host": host(1), "generation": 2, "has": "unknown", "offset": 0, "atRisk": [host(0)]},
    {"host": host(2), "generation": 0, "has": "unknown", "offset": 0},
]


@pytest.fixture
def promoted(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The hosts that the pod agent was told to promote."""
    found: list[str] = []

    def force(_: PodAgent, primary: str, chosen: str, is_confirmed: bool) -> ForcedFailover:
        found.extend([chosen] * is_confirmed)
        (vote,) = (each for each in VOTES if each["host"] == chosen)
        report = {"atRisk": vote["atRisk"], "isPromoted": is_confirmed, "candidates": VOTES}
        return agent_reports.forced_failover(json.dumps(report))

    monkeypatch.setattr(PodAgent, "force_failover", force)
    monkeypatch.setattr(PodAgent, "show_quorum", lambda _, at: QuorumReport(at, is_waiting=True))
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


def test_newest_replica_replaces_primary_that_is_down(juju: Juju, monkeypatch: pytest.MonkeyPatch):
    calls = []

    def force(_: PodAgent, request: PromotionRequest, is_confirmed: bool) -> ForcedFailover:
        calls.extend([(request["primary"], request["permitted"])] * is_confirmed)
        return ForcedFailover(is_confirmed, chosen=request["permitted"][-1])

    monkeypatch.setattr(PodAgent, "force_promotion", force)
    with pytest.raises(testing.ActionFailed, match="No failover is waiting"):
        juju.action(1, "force-failover", confirm=True)
    cluster = juju.cluster
    cluster.pause_agent_checks()
    for number in (1, 2):
        cluster.redises[host(number)].settings["replica-priority"] = "0"
    cluster.advance(2)
    cluster.kill(host(0))
    cluster.advance(5)

    with pytest.raises(testing.ActionFailed, match=f"Promoting {APP}/2 may lose .* {APP}/0 may"):
        juju.action(1, "force-failover")
    assert calls == []
    results = juju.action(1, "force-failover", unit=f"{APP}/1", confirm=True)
    assert f"{APP}/0, {APP}/2 may have" in results["may-be-lost"]
    assert calls == [(host(0), [host(1)])]

    refused = ForcedFailover(False, chosen=host(1), obstacle="a failover is under way")
    monkeypatch.setattr(PodAgent, "force_promotion", lambda *_, **__: refused)
    with pytest.raises(testing.ActionFailed, match="not become the primary: a failover is under"):
        juju.action(1, "force-failover", confirm=True)


def test_status_warns_after_forced_failover(juju: Juju, promoted: list[str], monkeypatch):
    juju.action(1, "force-failover", unit=f"{APP}/1", confirm=True)
    monkeypatch.setattr(PodAgent, "show_quorum", lambda _, at: QuorumReport(at))
    assert juju.update_status(0).app_status.message.startswith("Writes may be lost")


def test_choice_of_sentinel_is_default_if_other_unit_is_gone(juju: Juju, promoted: list[str]):
    juju.cluster.kill(host(1))
    assert juju.action(0, "force-failover", confirm=True)["chosen"] == f"{APP}/0"
    assert promoted == [host(0)]
