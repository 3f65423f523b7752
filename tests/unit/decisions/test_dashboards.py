# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The dashboards, and what those who show them are told."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest
from cosl import LZMABase64
from ops import testing

import constants as c
from core.observability import DashboardsView
from core.state import ClusterState
from core.steps import PublishAppData, RelationView
from decisions import logs_and_dashboards
from decisions.logs_and_dashboards import DASHBOARDS
from relations.observability import DASHBOARDS_FOLDER, read_dashboards
from tests.unit.support.juju import APP, Juju
from tests.unit.support.states import H0, at_rest

UUID = "6f0e5c1a-8a2f-4d1f-9a4b-0f6f0b1f4c55"
NUMBER = 41
FILES = {path.stem: path.read_text() for path in sorted(DASHBOARDS_FOLDER.glob("*.json"))}


def seen(published: str = "") -> ClusterState:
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


def test_there_is_one_for_the_application_and_one_for_a_node():
    assert set(FILES) == {"redis", "redis-node"}


@pytest.mark.parametrize("stem", FILES)
def test_grafana_knows_all_that_a_dashboard_says(stem: str):
    """What its own models do not know is lost when they read a dashboard and write it again."""
    pytest.importorskip("grafana_foundation_sdk", reason="it needs Python 3.11")
    from grafana_foundation_sdk.cog.encoder import JSONEncoder
    from grafana_foundation_sdk.models.dashboard import Dashboard

    ours = json.loads(FILES[stem])
    theirs = json.loads(JSONEncoder().encode(Dashboard.from_json(ours)))
    assert list(unknown(ours, theirs)) == []


def unknown(ours: Any, theirs: Any, path: str = "") -> Iterator[str]:
    """Yield where one value says what another does not say, or says otherwise."""
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for key, value in ours.items():
            yield from unknown(value, theirs.get(key, "absent"), f"{path}/{key}")
    elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        for number, (one, other) in enumerate(zip(ours, theirs, strict=True)):
            yield from unknown(one, other, f"{path}/{number}")
    elif ours != theirs:
        yield f"{path}: {ours!r}"


def test_each_is_offered_as_the_library_of_grafana_reads_it():
    offered = json.loads(logs_and_dashboards.dashboards(seen()))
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


def test_it_is_published_once_and_again_when_it_differs():
    offered = logs_and_dashboards.dashboards(seen())
    step = PublishAppData(c.DASHBOARDS_RELATION, NUMBER, ((DASHBOARDS, offered),))
    for text in ("", "{", "{}", offered.replace("redis", "other")):
        assert list(logs_and_dashboards.leader_steps(seen(text))) == [step]
        follower = replace(seen(text), is_leader=False)
        assert list(logs_and_dashboards.leader_steps(follower)) == []
    assert list(logs_and_dashboards.leader_steps(seen(offered))) == []


@pytest.mark.parametrize("stem", FILES)
def test_a_dashboard_is_whole(stem: str):
    board = json.loads(FILES[stem])
    ids = [panel["id"] for panel in panels(stem)]
    assert len(ids) == len(set(ids))
    assert board["title"]
    assert board["templating"] == {"list": []}, "the other side adds the choice of a unit"
    for panel in panels(stem):
        if panel["type"] == "row":
            continue
        assert panel["title"]
        assert panel["description"].endswith(".")
        assert panel["datasource"] == {"type": "prometheus", "uid": "${prometheusds}"}
        assert panel["targets"]


@pytest.mark.parametrize("stem", FILES)
def test_no_two_panels_lie_on_each_other(stem: str):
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


def test_the_databag_has_them(juju: Juju):
    viewer = testing.Relation(c.DASHBOARDS_RELATION, id=NUMBER, remote_app_name="grafana")

    def created(on: Any, state: testing.State) -> Any:
        return on.relation_created(state.get_relations(c.DASHBOARDS_RELATION)[0])

    state = juju.run(0, created, relations={*juju.state(0).relations, viewer})
    (found,) = state.get_relations(c.DASHBOARDS_RELATION)
    assert set(json.loads(found.local_app_data[DASHBOARDS])["templates"]) == {
        f"file:{stem}" for stem in FILES
    }
