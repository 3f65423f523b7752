# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Log forwarding to Loki."""

import json
from collections.abc import Mapping
from typing import Any

import pytest
import yaml
from msgspec.structs import replace
from ops import pebble, testing

import constants as c
from core.state import ClusterState
from core.steps import PublishAppData, RelationView
from core.values.observability import LogsView
from core.values.pod import ContainerView, PodView
from decisions.monitoring import logs_and_dashboards
from decisions.monitoring.logs_and_dashboards import SendLogs
from relations.observability import LOKI_ENDPOINT
from tests.unit.support.juju import APP, MODEL, Juju
from tests.unit.support.states import H0, at_rest
from workload import pod_files
from workload.container import Workload

UUID = "6f0e5c1a-8a2f-4d1f-9a4b-0f6f0b1f4c55"
NUMBER = 31
URL = "http://loki-0.loki:3100/loki/api/v1/push"
OTHER = "http://loki-1.loki:3100/loki/api/v1/push"
NOTHING: dict[str, dict[str, str]] = {c.REDIS: {}, c.SENTINEL: {}}


def make_state(urls: Mapping[str, str], targets: Any = NOTHING) -> ClusterState:
    view = LogsView((RelationView(NUMBER),), urls)
    state = at_rest(host=H0, is_leader=True)
    containers = {
        name: replace(each, ready=name in targets, log_targets=targets.get(name, {}))
        for name, each in state.containers.items()
    }
    return replace(state, model="demo", model_uuid=UUID, pod=PodView(**containers), logs=view)


def wanted(state: ClusterState) -> dict[str, dict[str, str]]:
    """Return the planned log targets, by container."""
    steps = logs_and_dashboards.unit_steps(state)
    return {step.container: dict(step.targets) for step in steps if isinstance(step, SendLogs)}


def log_layers(state: ClusterState) -> dict[str, Any]:
    """Return the planned Pebble layers, by container."""
    steps: list[Any] = list(logs_and_dashboards.unit_steps(state))
    return {step.container: pod_files.log_layer(state, step) for step in steps}


def test_forwarding_waits_for_public_cas():
    state = make_state({"loki/0": URL})
    pod = replace(state.pod, redis=replace(state.pod.redis, lacks_agent=True))
    assert set(wanted(replace(state, pod=pod))) == {c.SENTINEL}


def test_both_containers_forward_to_every_loki_unit():
    cluster_state = make_state({"loki/0": URL, "loki/1": OTHER})
    assert list(log_layers(cluster_state)) == [c.REDIS, c.SENTINEL]
    for layer in log_layers(cluster_state).values():
        targets = layer["log-targets"]
        assert sorted(t["location"] for t in targets.values()) == [URL, OTHER]
        assert all(t["services"] == ["all"] for t in targets.values())
    assert wanted(make_state({"loki/0": URL, "loki/1": OTHER}, wanted(cluster_state))) == {}


def test_logs_carry_juju_topology_labels():
    cluster_state = make_state({"loki/0": URL})
    (target,) = log_layers(cluster_state)[c.REDIS]["log-targets"].values()
    assert target["labels"] == {
        "product": "Juju",
        "charm": c.CHARM,
        "job": f"juju_demo_{UUID[:8]}_{APP}",
        "juju_model": "demo",
        "juju_model_uuid": UUID,
        "juju_application": APP,
        "juju_unit": f"{APP}/0",
        "juju_charm": c.CHARM,
    }


def test_changed_url_disables_old_target():
    cluster_state = make_state({"loki/0": OTHER}, wanted(make_state({"loki/0": URL})))
    targets = log_layers(cluster_state)[c.REDIS]["log-targets"]
    assert {t["location"]: t["services"] for t in targets.values()} == {
        URL: ["-all"],
        OTHER: ["all"],
    }


def test_forwarding_stops_without_endpoints():
    cluster_state = make_state({}, wanted(make_state({"loki/0": URL})))
    steps = list(logs_and_dashboards.unit_steps(cluster_state))
    assert steps == [SendLogs(c.REDIS, ()), SendLogs(c.SENTINEL, ())]
    for layer in log_layers(cluster_state).values():
        (target,) = layer["log-targets"].values()
        assert target["services"] == ["-all"]


def test_leader_publishes_metadata_once():
    cluster_state = make_state({})
    (step,) = logs_and_dashboards.leader_steps(cluster_state)
    assert isinstance(step, PublishAppData)
    assert json.loads(dict(step.values)["metadata"]) == {
        "model": "demo",
        "model_uuid": UUID,
        "application": APP,
        "charm_name": c.CHARM,
    }
    related = RelationView(NUMBER, app_data=dict(step.values))
    published = replace(cluster_state, logs=LogsView((related,)))
    assert list(logs_and_dashboards.leader_steps(published)) == []
    non_leader = replace(cluster_state, is_leader=False)
    assert list(logs_and_dashboards.leader_steps(non_leader)) == []


# The whole charm


@pytest.fixture
def stateful(juju: Juju) -> Juju:
    juju.keeps_stored_state = True
    return juju


def relation(text: str | None) -> testing.Relation:
    data = {} if text is None else {LOKI_ENDPOINT: text}
    return testing.Relation(
        c.LOGS_RELATION, id=NUMBER, remote_app_name="loki", remote_units_data={0: data}
    )


def run(juju: Juju, event: str, loki: testing.Relation) -> testing.State:
    """Run a hook of the relation with Loki on the leader."""
    relations = {*juju.state(0).relations, loki}
    return juju.run(0, lambda on, _: getattr(on, f"relation_{event}")(loki), relations=relations)


def targets(state: testing.State) -> dict[str, dict[str, list[str]]]:
    """Return the forwarded services, by container and URL."""
    return {
        each.name: {t.location: t.services for t in each.plan.log_targets.values()}
        for each in state.containers
    }


def test_relation_configures_pebble_and_publishes_metadata(stateful: Juju):
    state = run(stateful, "changed", relation(json.dumps({"url": URL})))
    assert targets(state) == {c.REDIS: {URL: ["all"]}, c.SENTINEL: {URL: ["all"]}}
    (found,) = state.get_relations(c.LOGS_RELATION)
    metadata = json.loads(found.local_app_data["metadata"])
    assert (metadata["model"], metadata["application"]) == (MODEL, APP)


@pytest.mark.parametrize("text", [None, "", "{", "[]", "{}", '{"url": 3}', '{"url": "file:///x"}'])
def test_invalid_endpoint_is_ignored(stateful: Juju, text: str | None):
    assert targets(run(stateful, "changed", relation(text))) == {c.REDIS: {}, c.SENTINEL: {}}


def test_log_layer_is_valid_pebble_layer():
    cluster_state = make_state({"loki/0": URL})
    layer = pebble.Layer(yaml.safe_dump(log_layers(cluster_state)[c.REDIS]))
    (target,) = layer.log_targets.values()
    assert (target.type, target.override, target.location) == ("loki", "replace", URL)


def test_unreachable_pebble_is_updated_by_next_hook(
    stateful: Juju, monkeypatch: pytest.MonkeyPatch
):
    loki = relation(json.dumps({"url": URL}))
    original = Workload.view

    def fail(container: Workload, fingerprint: str) -> ContainerView:
        return (
            ContainerView() if container.name == c.SENTINEL else original(container, fingerprint)
        )

    with monkeypatch.context() as patch:
        patch.setattr(Workload, "view", fail)
        assert targets(run(stateful, "changed", loki)) == {c.REDIS: {URL: ["all"]}, c.SENTINEL: {}}
    after = stateful.update_status(0, relations={*stateful.state(0).relations, loki})
    assert targets(after) == {c.REDIS: {URL: ["all"]}, c.SENTINEL: {URL: ["all"]}}
    with monkeypatch.context() as patch:
        patch.setattr(Workload, "view", fail)
        run(stateful, "broken", loki)
    ended = stateful.update_status(0)
    assert targets(ended) == {c.REDIS: {URL: ["-all"]}, c.SENTINEL: {URL: ["-all"]}}
