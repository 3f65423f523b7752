# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The relations ``logging`` and ``grafana-dashboard``.

Sources: https://charmhub.io/loki-k8s/libraries/loki_push_api,
https://charmhub.io/grafana-k8s/libraries/grafana_dashboard, and Pebble's log forwarding.
"""

import base64
import functools
import hashlib
import json
import logging
import lzma
import pathlib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

import constants as c
from hook import Hook
from state import ClusterState
from steps import RelationView, Step, publish_app_data

logger = logging.getLogger(__name__)

LOKI_ENDPOINT = "endpoint"
"""Of each of Loki's units: ``{"url": …}``."""
DASHBOARDS = "dashboards"
DASHBOARDS_FOLDER = pathlib.Path(__file__).parents[1] / "grafana_dashboards"


@dataclass(frozen=True)
class LogsView:
    related: tuple[RelationView, ...] = ()
    urls: Mapping[str, str] = field(default_factory=dict)
    """By unit of Loki."""


@dataclass(frozen=True)
class DashboardsView:
    related: tuple[RelationView, ...] = ()


@dataclass(frozen=True)
class SendLogs(Step):
    """Have the Pebble of a container send its logs to these targets only."""

    container: str
    targets: tuple[tuple[str, str], ...]
    """Name and URL of each."""


def collect(hook: Hook, state: ClusterState) -> ClusterState:
    urls = {
        unit.name: _url(relation.data[unit].get(LOKI_ENDPOINT, ""))
        for relation in hook.relations(c.LOGS_RELATION)
        for unit in relation.units
    }
    urls = {unit: url for unit, url in urls.items() if url}
    related = hook.published(c.LOGS_RELATION)
    state = state.having(LogsView(related, urls))
    related = hook.published(c.DASHBOARDS_RELATION)
    return state.having(DashboardsView(related))


def _url(text: str) -> str:
    """Return the URL; empty: none yet, or an invalid one."""
    try:
        url = str(json.loads(text)["url"]) if text else ""
    except (ValueError, LookupError, TypeError):
        logger.warning("Not an endpoint for logs: %s", text)
        return ""
    return url if url.startswith(("http://", "https://")) else ""


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Send logs to all units of Loki, also from a unit that leaves: its last lines matter."""
    view = state.part(LogsView)
    wanted = {
        # Pebble takes no other URL for a target that it knows.
        f"{unit}-{hashlib.sha256(url.encode()).hexdigest()[:8]}": url
        for unit, url in view.urls.items()
    }
    for name, container in state.containers.items():
        if container.ready and container.log_targets != wanted:
            yield SendLogs(name, tuple(sorted(wanted.items())))


def log_layer(state: ClusterState, step: SendLogs) -> dict[str, Any]:
    topology = {**state.topology, "unit": state.unit(state.host), "charm": c.CHARM}
    labels = {
        "product": "Juju",
        "charm": c.CHARM,
        "job": f"juju_{state.instance}",
        **{f"juju_{key}": text for key, text in topology.items()},
    }
    common = {"override": "replace", "type": "loki"}
    # A layer cannot remove a target, only leave it without services.
    targets = {
        name: {**common, "location": url, "services": ["-all"]}
        for name, url in state.containers[step.container].log_targets.items()
    }
    for name, url in step.targets:
        targets[name] = {**common, "location": url, "services": ["all"], "labels": labels}
    return {"log-targets": targets}


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_leader or state.is_leaving or state.stopping:
        return
    metadata = json.dumps({**state.topology, "charm_name": c.CHARM})
    wanted = {"metadata": metadata, "alert_rules": "{}"}
    for each in state.part(LogsView).related:
        yield from publish_app_data(c.LOGS_RELATION, each, wanted)
    for each in state.part(DashboardsView).related:
        published = {DASHBOARDS: dashboards(state)}
        yield from publish_app_data(c.DASHBOARDS_RELATION, each, published)


def dashboards(state: ClusterState) -> str:
    templates = {
        f"file:{stem}": {
            "charm": c.CHARM,
            "content": content,
            "juju_topology": {**state.topology, "unit": state.unit(state.host)},
            "inject_dropdowns": True,
            # All applications of this charm share one dashboard.
            "dashboard_alt_uid": hashlib.shake_256(f"{c.CHARM}-file:{stem}".encode()).hexdigest(8),
        }
        for stem, content in _packed_dashboards().items()
    }
    digest = hashlib.shake_128(json.dumps(templates).encode()).hexdigest(8)
    return json.dumps({"templates": templates, "uuid": digest})


@functools.cache
def _packed_dashboards() -> dict[str, str]:
    return {
        path.stem: base64.b64encode(lzma.compress(path.read_bytes())).decode()
        for path in sorted(DASHBOARDS_FOLDER.glob("*.json"))
    }
