# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Choice of handover candidates, with test cases shared with the pod agent."""

import json
from pathlib import Path
from typing import Any

import pytest

import constants as c
from core.state import ClusterState
from core.values.nodes import RedisView, SentinelView
from decisions.cluster import candidates
from decisions.cluster.candidates import Verdict

TABLE = json.loads((Path(__file__).parents[2] / "contract/take_over.json").read_text())
SOURCE, HOST = TABLE["source"], TABLE["host"]


def state_of(case: dict[str, Any]) -> ClusterState:
    redis = {SOURCE: RedisView("primary")}
    if replica := case["replica"]:
        redis[HOST] = RedisView(
            role=replica["role"],
            primary_host=replica["primary"],
            link_up=replica["link_up"],
            priority=replica["priority"],
            is_stopping=replica["stopping"],
            is_rewriting_aof=replica.get("rewriting", False),
            settings={
                c.LACKS_VOLUME_SETTING: "yes" if replica.get("lacks_volume") else "no",
                c.ROUTINE_REWRITE_SETTING: "no" if replica.get("routine") else "yes",
            },
        )
    sentinels = {
        each["host"]: SentinelView(
            primary_host=each["primary"],
            config_epoch=each["epoch"],
            unusual_flags=frozenset(each["flags"]) - {"master"},
        )
        for each in case["sentinels"]
    }
    planned = (HOST, SOURCE, "host-2")[: case.get("units", 3)]
    return ClusterState("host", SOURCE, planned=planned, redis=redis, sentinels=sentinels)


@pytest.mark.parametrize("case", TABLE["cases"], ids=lambda case: case["name"])
def test_charm_and_pod_agent_agree_on_handover_candidates(case: dict[str, Any]):
    state = state_of(case)
    assert candidates.verdict(state, SOURCE, HOST) is Verdict(case["verdict"])
    reason = candidates.why_not(state, SOURCE, HOST)
    if case["verdict"] == "fit":
        assert (candidates.candidates(state, SOURCE), reason) == ([HOST], "")
    else:
        assert candidates.candidates(state, SOURCE) == []
        assert "host/1" in reason


def test_shared_cases_cover_every_candidate_verdict():
    assert {Verdict(case["verdict"]) for case in TABLE["cases"]} == set(Verdict)
