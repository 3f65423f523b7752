# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A charm that is packed under another name."""

import pytest

import constants as c
from core.state import ClusterState
from core.steps import RelationView
from core.values.base import replace
from decisions import plan
from decisions.monitoring import logs_and_dashboards, metrics
from tests.unit.support.juju import DECLARED, Juju
from tests.unit.support.states import at_rest
from workload import pod_files

LOKI = (("loki", "http://loki.test"),)


def test_state_has_the_name_in_the_metadata(juju: Juju, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setitem(DECLARED["meta"], "name", "acme-redis")
    names, next_steps = set(), plan.next_steps

    def noting(state: ClusterState):
        names.add(state.charm)
        return next_steps(state)

    monkeypatch.setattr(plan, "next_steps", noting)
    juju.update_status(0)
    assert names == {"acme-redis"}


def test_metrics_alerts_dashboards_and_logs_are_labelled_with_it():
    state = replace(at_rest(), charm="acme-redis", app="cache", host="cache-0")
    state = replace(state, planned=(state.host,), model="demo", model_uuid="0123456789")
    state = replace(state, dashboards=replace(state.dashboards, packed={"redis": "content"}))
    published = (
        *metrics.application_data(state, RelationView(1)).items(),
        ("dashboards", logs_and_dashboards.dashboards(state)),
        ("logs", str(pod_files.log_layer(state, logs_and_dashboards.SendLogs(c.REDIS, LOKI)))),
    )
    assert [key for key, text in published if c.CHARM in text] == []
    assert [key for key, text in published if "acme-redis" not in text] == ["scrape_jobs"]
