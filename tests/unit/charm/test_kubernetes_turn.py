# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Which hooks talk to Kubernetes."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from core.state import ClusterState
from core.values.kubernetes import Objects
from core.values.nodes import SentinelView
from decisions.kubernetes import turn
from loop import kubernetes
from sentinel import Sentinel
from tests.unit.support.juju import Juju
from tests.unit.support.states import H0, H1, at_rest
from workload.agent import PodAgent


@pytest.mark.parametrize(
    ("is_trusted", "options", "looks"),
    [
        (False, {}, 0),
        (False, {"memory": "1G"}, 0),
        (False, {"volume-size": "1G"}, 1),
        (True, {}, 1),
    ],
)
def test_only_leader_looks_and_only_with_trust_or_an_option(
    juju: Juju, monkeypatch: pytest.MonkeyPatch, is_trusted: bool, options: dict, looks: int
):
    seen: list[ClusterState] = []
    read = PodAgent.helpers_status

    def helpers_status(agent: PodAgent):
        found = read(agent)
        uid = "uid" if is_trusted else ""
        return replace(found, maintenance=replace(found.maintenance, stateful_set=uid))

    monkeypatch.setattr(PodAgent, "helpers_status", helpers_status)
    monkeypatch.setattr(kubernetes, "converge", lambda _, state: seen.append(state) or Objects())
    juju.config = options
    juju.update_status(0)
    juju.update_status(1)
    assert [state.is_leader for state in seen] == [True] * looks


def test_hook_does_not_look_while_the_primary_moves():
    state = at_rest()
    assert not turn.yields_to_failover(state, state)
    assert turn.yields_to_failover(state, replace(state, recorded_primary=H1))
    moving = replace(state, sentinels={H0: SentinelView(H0, failing_over=True)})
    assert turn.yields_to_failover(moving, moving)


@pytest.mark.parametrize(
    "change", [{}, {"primary_down_ms": 1}, {"failing_over": True}, {"primary_host": H1}]
)
def test_wait_for_kubernetes_ends_when_primary_fails(
    monkeypatch: pytest.MonkeyPatch, change: dict
):
    state = at_rest()
    monkeypatch.setattr(Sentinel, "view", lambda _: replace(state.sentinels[H0], **change))
    assert kubernetes.has_failover_begun(state) == bool(change)
