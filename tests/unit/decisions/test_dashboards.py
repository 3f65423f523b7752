# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The Grafana dashboards and their relation data."""

import hashlib
import json
from collections.abc import Iterator
from typing import Any

import pytest
from cosl import LZMABase64
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.models.dashboard import Dashboard
from msgspec.structs import replace
from ops import testing

import constants as c
from core.state import ClusterState
from core.steps import PublishAppData, RelationView
from core.values.observability import DashboardsView
from decisions.monitoring import logs_and_dashboards
from decisions.monitoring.logs_and_dashboards import DASHBOARDS
from relations.observability import DASHBOARDS_FOLDER, read_dashboards
from tests.unit.support.juju import APP, Juju
from tests.unit.support.states import H0, at_rest

UUID = "6f0e5c1a-8a2f-4d1f-9a4b-0f6f0b1f4c55"
NUMBER = 41
FILES = {path.stem: path.read_text() for path in sorted(DASHBOARDS_FOLDER.glob("*.json"))}


def make_state(published: str = "") -> ClusterState:
    related = RelationView(NUMBER, app_data={DASHBOARDS: published})
    state = at_rest(host=H0, is_leader=True)
    return replace(
        state,
        model="demo",
        model_uuid=UUID,
        dashboards=DashboardsView((related,), read_dashboards()),
    )


def panels(stem: str) -> Iterator[dict[str, Any]]:
    yield from json.loads(FILES[stem])["panels"]


def test_application_and_node_dashboards_exist():
    assert set(FILES) == {"redis", "redis-node"}


@pytest.mark.parametrize("stem", FILES)
def test_dashboard_uses_only_known_grafana_fields(stem: str):
    """A round trip through Grafana's SDK drops any field that Grafana does not know."""
    ours = json.loads(FILES[stem])
    theirs = json.loads(JSONEncoder().encode(Dashboard.from_json(ours)))
    assert list(differences(ours, theirs)) == []


def differences(ours: Any, theirs: Any, path: str = "") -> Iterator[str]:
    """Yield the paths in ``ours`` that are missing or different in ``theirs``."""
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for key, value in ours.items():
            yield from differences(value, theirs.get(key, "absent"), f"{path}/{key}")
    elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        for number, (one, other) in enumerate(zip(ours, theirs, strict=True)):
            yield from differences(one, other, f"{path}/{number}")
    elif ours != theirs:
        yield f"{path}: {ours!r}"


def test_dashboards_are_published_in_grafana_library_format():
    offered = json.loads(logs_and_dashboards.dashboards(make_state()))
    assert set(offered) == {"templates", "uuid"}
    for stem, text in FILES.items():
        each = offered["templates"][f"file:{stem}"]
        assert LZMABase64.decompress(each["content"]) == text
        assert each["charm"] == c.CHARM
        assert each["inject_dropdowns"] is True
        assert each["juju_topology"] == {
            "model": "demo",
            "model_uuid": UUID,
            "application": APP,
            "unit": f"{APP}/0",
        }
        uid = hashlib.shake_256(f"{c.CHARM}-file:{stem}".encode()).hexdigest(8)
        assert each["dashboard_alt_uid"] == uid


def test_dashboards_are_republished_only_on_change():
    offered = logs_and_dashboards.dashboards(make_state())
    step = PublishAppData(c.DASHBOARDS_RELATION, NUMBER, ((DASHBOARDS, offered),))
    for text in ("", "{", "{}", offered.replace("redis", "other")):
        assert list(logs_and_dashboards.leader_steps(make_state(text))) == [step]
        non_leader = replace(make_state(text), is_leader=False)
        assert list(logs_and_dashboards.leader_steps(non_leader)) == []
    assert list(logs_and_dashboards.leader_steps(make_state(offered))) == []


@pytest.mark.parametrize("stem", FILES)
def test_panels_have_required_fields(stem: str):
    board = json.loads(FILES[stem])
    ids = [panel["id"] for panel in panels(stem)]
    assert len(ids) == len(set(ids))
    assert board["title"]
    assert board["templating"] == {"list": []}, "Grafana adds the Juju topology variables"
    for panel in panels(stem):
        if panel["type"] == "row":
            continue
        assert panel["title"]
        assert panel["description"].endswith(".")
        assert panel["datasource"] == {"type": "prometheus", "uid": "${prometheusds}"}
        assert panel["targets"]


@pytest.mark.parametrize("stem", FILES)
def test_panels_do_not_overlap(stem: str):
    taken: set[tuple[int, int]] = set()
    for panel in panels(stem):
        at = panel["gridPos"]
        cells = {
            (at["x"] + column, at["y"] + row)
            for column in range(at["w"])
            for row in range(at["h"])
        }
        assert not cells & taken, panel["title"]
        assert max(x for x, _ in cells) < 24
        taken |= cells


def test_relation_created_publishes_dashboards(juju: Juju):
    viewer = testing.Relation(c.DASHBOARDS_RELATION, id=NUMBER, remote_app_name="grafana")
    relations = {*juju.state(0).relations, viewer}
    state = juju.run(0, lambda on, _: on.relation_created(viewer), relations=relations)
    (found,) = state.get_relations(c.DASHBOARDS_RELATION)
    assert set(json.loads(found.local_app_data[DASHBOARDS])["templates"]) == {
        f"file:{stem}" for stem in FILES
    }
