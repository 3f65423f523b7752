# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Which hooks talk to Kubernetes."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

import constants as c
from core.state import ClusterState
from core.values import kubernetes as k8s
from core.values.kubernetes import Objects
from core.values.nodes import SentinelView
from decisions.kubernetes import plan, services, turn
from errors import RedisClientError
from loop import kubernetes
from sentinel import Sentinel
from tests.unit.support.exposure import CLOSING, exposed
from tests.unit.support.juju import Juju
from tests.unit.support.states import H0, H1, at_rest
from workload.agent import PodAgent
from workload.kubernetes import Kubernetes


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
@pytest.mark.parametrize("host", [H0, H1])
def test_wait_for_kubernetes_ends_when_primary_fails(
    monkeypatch: pytest.MonkeyPatch, change: dict, host: str
):
    state = replace(at_rest(), sentinels={host: SentinelView(H0)})
    monkeypatch.setattr(Sentinel, "view", lambda s: replace(state.sentinels[s.host], **change))
    assert kubernetes.has_failover_begun(state) == bool(change)


def test_wait_for_kubernetes_ends_when_sentinel_falls_silent(monkeypatch: pytest.MonkeyPatch):
    def view(_: Sentinel):
        raise RedisClientError("silent")

    monkeypatch.setattr(Sentinel, "view", view)
    assert kubernetes.has_failover_begun(at_rest())
    assert not kubernetes.has_failover_begun(replace(at_rest(), sentinels={}))


@pytest.mark.parametrize(("down_ms", "yields"), [(1, True), (c.KUBERNETES_YIELD_MS, False)])
def test_hook_yields_to_a_down_primary_for_a_limited_time(down_ms: int, yields: bool):
    state = replace(at_rest(), sentinels={H1: SentinelView(H0, primary_down_ms=down_ms)})
    assert turn.yields_to_failover(state, state) == yields


def test_slow_api_closes_service_first_and_stops_at_deadline(monkeypatch: pytest.MonkeyPatch):
    state, requests = exposed("false", CLOSING), []
    name = f"{state.app}-primary-external"
    found = [k8s.Service(name, annotations={c.OWN_ANNOTATIONS: ""}, type="NodePort")]

    class SlowApi(Kubernetes):
        def read(self, kind, name="", labels=None, limit=None):
            requests.append(kind)
            return tuple(found) if kind is k8s.Service else ()

        def apply(self, step):
            requests.append(step)
            found.clear()

    clock = SimpleNamespace(monotonic=lambda: len(requests) * c.KUBERNETES_BUDGET_S / 3.5)
    monkeypatch.setattr(kubernetes, "time", clock)
    seen = kubernetes.converge(SlowApi(lambda: False), state)
    assert requests == [k8s.Service, k8s.Delete(k8s.Service, name), k8s.Service, k8s.StatefulSet]
    no_nodes = replace(seen, unread={**seen.unread, k8s.Node: seen.unread[k8s.Pod]})
    report = services.report(state, no_nodes)
    assert report and report.is_closed and not report.error and plan.is_unfinished(state, seen)
