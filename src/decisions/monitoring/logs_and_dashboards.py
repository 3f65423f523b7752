# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Plans log forwarding and the data of the ``logging`` and ``grafana-dashboard`` relations.

Sources: https://charmhub.io/loki-k8s/libraries/loki_push_api,
https://charmhub.io/grafana-k8s/libraries/grafana_dashboard, and Pebble's log forwarding.
"""

import hashlib
import json
from collections.abc import Iterator

import constants as c
from core.state import ClusterState
from core.steps import Step, publish_app_data

DASHBOARDS = "dashboards"


class SendLogs(Step):
    """Replace the Pebble log targets of a container."""

    container: str
    targets: tuple[tuple[str, str], ...]
    """Pairs of name and URL."""


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Forward logs to all Loki units. A departing unit does too, so its last logs are not lost."""
    view = state.logs
    wanted = {
        # Hash the URL into the name: Pebble ignores a URL change of an existing target.
        f"{unit}-{hashlib.sha256(url.encode()).hexdigest()[:8]}": url
        for unit, url in view.urls.items()
    }
    for name, container in state.containers.items():
        # Wait for the pod agent, whose installation adds the public CAs to the container. Pebble
        # loads CAs only once, at its first TLS handshake.
        if container.ready and not container.lacks_agent and container.log_targets != wanted:
            yield SendLogs(name, tuple(sorted(wanted.items())))


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_active_leader:
        return
    metadata = json.dumps({**state.topology, "charm_name": state.charm})
    wanted = {"metadata": metadata, "alert_rules": "{}"}
    for each in state.logs.related:
        yield from publish_app_data(c.LOGS_RELATION, each, wanted)
    for each in state.dashboards.related:
        published = {DASHBOARDS: dashboards(state)}
        yield from publish_app_data(c.DASHBOARDS_RELATION, each, published)


def _uid(name: str) -> str:
    return hashlib.shake_256(name.encode()).hexdigest(8)


def dashboards(state: ClusterState) -> str:
    templates = {
        f"file:{stem}": {
            "charm": state.charm,
            "content": content,
            "juju_topology": {**state.topology, "unit": state.unit(state.host)},
            "inject_dropdowns": True,
            # All applications of this charm share one dashboard.
            "dashboard_alt_uid": _uid(f"{state.charm}-file:{stem}"),
        }
        for stem, content in state.dashboards.packed.items()
    }
    digest = hashlib.shake_128(json.dumps(templates).encode()).hexdigest(8)
    return json.dumps({"templates": templates, "uuid": digest})
