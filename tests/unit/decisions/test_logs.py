# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Where logs go, and what those who keep them are told."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest
import yaml
from ops import pebble, testing

import constants as c
from core.observability import LogsView
from core.pod import ContainerView, PodView
from core.state import ClusterState
from core.steps import PublishAppData, RelationView
from decisions import logs_and_dashboards
from decisions.logs_and_dashboards import SendLogs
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


def seen(urls: Mapping[str, str], targets: Any = NOTHING) -> ClusterState:
    view = LogsView((RelationView(NUMBER),), urls)
    state = at_rest(host=H0, is_leader=True)
    containers = {
        name: replace(each, ready=name in targets, log_targets=targets.get(name, {}))
        for name, each in state.containers.items()
    }
    return replace(state, model="demo", model_uuid=UUID, pod=PodView(**containers), logs=view)


def wanted(state: ClusterState) -> dict[str, dict[str, str]]:
    """Return the targets of each container that differ from what they should be."""
    steps = logs_and_dashboards.unit_steps(state)
    return {step.container: dict(step.targets) for step in steps if isinstance(step, SendLogs)}


def test_logs_are_not_forwarded_before_the_public_cas_are_installed():
    state = seen({"loki/0": URL})
    pod = replace(state.pod, redis=replace(state.pod.redis, lacks_agent=True))
    assert set(wanted(replace(state, pod=pod))) == {c.SENTINEL}


def test_both_containers_send_to_every_unit_that_keeps_logs():
    cluster_state = seen({"loki/0": URL, "loki/1": OTHER})
    steps = list(logs_and_dashboards.unit_steps(cluster_state))
    assert [step.container for step in steps if isinstance(step, SendLogs)] == [
        c.REDIS,
        c.SENTINEL,
    ]
    for step in steps:
        assert isinstance(step, SendLogs)
        targets = pod_files.log_layer(cluster_state, step)["log-targets"]
        assert sorted(t["location"] for t in targets.values()) == [URL, OTHER]
        assert all(t["services"] == ["all"] for t in targets.values())
    assert wanted(seen({"loki/0": URL, "loki/1": OTHER}, wanted(cluster_state))) == {}


def test_a_line_says_whose_it_is():
    cluster_state = seen({"loki/0": URL})
    step = next(iter(logs_and_dashboards.unit_steps(cluster_state)))
    assert isinstance(step, SendLogs)
    (target,) = pod_files.log_layer(cluster_state, step)["log-targets"].values()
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


def test_another_url_has_another_name_and_the_old_one_is_sent_nothing():
    cluster_state = seen({"loki/0": OTHER}, wanted(seen({"loki/0": URL})))
    step = next(iter(logs_and_dashboards.unit_steps(cluster_state)))
    assert isinstance(step, SendLogs)
    targets = pod_files.log_layer(cluster_state, step)["log-targets"]
    assert {t["location"]: t["services"] for t in targets.values()} == {
        URL: ["-all"],
        OTHER: ["all"],
    }


def test_when_nobody_keeps_them_any_more_nothing_is_sent():
    cluster_state = seen({}, wanted(seen({"loki/0": URL})))
    steps = list(logs_and_dashboards.unit_steps(cluster_state))
    assert steps == [SendLogs(c.REDIS, ()), SendLogs(c.SENTINEL, ())]
    for step in steps:
        assert isinstance(step, SendLogs)
        (target,) = pod_files.log_layer(cluster_state, step)["log-targets"].values()
        assert target["services"] == ["-all"]


def test_the_leader_says_whose_logs_they_are_once():
    cluster_state = seen({})
    (step,) = logs_and_dashboards.leader_steps(cluster_state)
    assert isinstance(step, PublishAppData)
    assert json.loads(dict(step.values)["metadata"]) == {
        "model": "demo",
        "model_uuid": UUID,
        "application": APP,
        "charm_name": c.CHARM,
    }
    related = RelationView(NUMBER, app_data=dict(step.values))
    there = replace(cluster_state, logs=LogsView((related,)))
    assert list(logs_and_dashboards.leader_steps(there)) == []
    follower = replace(cluster_state, is_leader=False)
    assert list(logs_and_dashboards.leader_steps(follower)) == []


# With the whole charm


@pytest.fixture
def kept(juju: Juju) -> Juju:
    juju.remembers = True
    return juju


def relation(text: str | None) -> testing.Relation:
    data = {} if text is None else {LOKI_ENDPOINT: text}
    return testing.Relation(
        c.LOGS_RELATION, id=NUMBER, remote_app_name="loki", remote_units_data={0: data}
    )


def changed(on: Any, state: testing.State) -> Any:
    (found,) = state.get_relations(c.LOGS_RELATION)
    return on.relation_changed(found, remote_unit=0)


def broken(on: Any, state: testing.State) -> Any:
    (found,) = state.get_relations(c.LOGS_RELATION)
    return on.relation_broken(found)


def run(juju: Juju, event: Any, keeper: testing.Relation) -> testing.State:
    relations = {*juju.state(0).relations, keeper}
    return juju.run(0, event, relations=relations)


def targets(state: testing.State) -> dict[str, dict[str, list[str]]]:
    """Return, by container, what is sent where."""
    return {
        each.name: {t.location: t.services for t in each.plan.log_targets.values()}
        for each in state.containers
    }


def test_pebble_is_told_and_the_databag_is_written(kept: Juju):
    state = run(kept, changed, relation(json.dumps({"url": URL})))
    assert targets(state) == {c.REDIS: {URL: ["all"]}, c.SENTINEL: {URL: ["all"]}}
    (found,) = state.get_relations(c.LOGS_RELATION)
    metadata = json.loads(found.local_app_data["metadata"])
    assert (metadata["model"], metadata["application"]) == (MODEL, APP)


@pytest.mark.parametrize("text", [None, "", "{", "[]", "{}", '{"url": 3}', '{"url": "file:///x"}'])
def test_a_place_that_makes_no_sense_is_none(kept: Juju, text: str | None):
    assert targets(run(kept, changed, relation(text))) == {c.REDIS: {}, c.SENTINEL: {}}


def test_a_layer_is_one_that_pebble_takes():
    cluster_state = seen({"loki/0": URL})
    step = next(iter(logs_and_dashboards.unit_steps(cluster_state)))
    assert isinstance(step, SendLogs)
    layer = pebble.Layer(yaml.safe_dump(pod_files.log_layer(cluster_state, step)))
    (target,) = layer.log_targets.values()
    assert (target.type, target.override, target.location) == ("loki", "replace", URL)


def test_a_pebble_that_gave_no_answer_is_told_by_the_next_hook(
    kept: Juju, monkeypatch: pytest.MonkeyPatch
):
    place = relation(json.dumps({"url": URL}))
    ask = Workload.view

    def fail(container: Workload, fingerprint: str) -> ContainerView:
        return ContainerView() if container.name == c.SENTINEL else ask(container, fingerprint)

    with monkeypatch.context() as patch:
        patch.setattr(Workload, "view", fail)
        assert targets(run(kept, changed, place)) == {c.REDIS: {URL: ["all"]}, c.SENTINEL: {}}
    after = run(kept, lambda on, _: on.update_status(), place)
    assert targets(after) == {c.REDIS: {URL: ["all"]}, c.SENTINEL: {URL: ["all"]}}
    with monkeypatch.context() as patch:
        patch.setattr(Workload, "view", fail)
        run(kept, broken, place)
    ended = kept.update_status(0)
    assert targets(ended) == {c.REDIS: {URL: ["-all"]}, c.SENTINEL: {URL: ["-all"]}}
