# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reads the metrics, logging and dashboard relations, and the alert and dashboard files."""

import base64
import functools
import json
import logging
import lzma
import pathlib
from collections.abc import Mapping

import yaml

import constants as c
from context.hook import Hook
from core.values.observability import (
    AlertGroup,
    BackupRecord,
    DashboardsView,
    LogsView,
    MetricsView,
)

logger = logging.getLogger(__name__)

RULES_FOLDER = pathlib.Path(__file__).parents[2] / "src/prometheus_alert_rules"
LOKI_ENDPOINT = "endpoint"
"""The key under which each Loki unit publishes ``{"url": …}``."""
DASHBOARDS_FOLDER = pathlib.Path(__file__).parents[2] / "src/grafana_dashboards"


def metrics_view(hook: Hook) -> MetricsView:
    collectors = hook.published(c.METRICS_RELATION)
    if not collectors:
        return MetricsView()
    peers = hook.peers
    return MetricsView(
        collectors,
        alert_groups=read_rules() if hook.model.unit.is_leader() else (),
        failovers=tuple(peers.unit_data(c.FAILOVER_KEY).values()),
        last_failover=peers.app_data(c.FAILOVER_KEY),
        backups=tuple(map(BackupRecord.decode, peers.unit_data(c.BACKUP_KEY).values())),
        last_backup=BackupRecord.decode(peers.app_data(c.BACKUP_KEY)),
        rejected_by=_relations_with_errors(hook) if hook.model.unit.is_leader() else frozenset(),
    )


def _relations_with_errors(hook: Hook) -> frozenset[int]:
    return frozenset(
        relation.id
        for relation in hook.relations(c.METRICS_RELATION)
        if relation.app and _reports_invalid_jobs(relation.data[relation.app].get("event", "{}"))
    )


def _reports_invalid_jobs(event: str) -> bool:
    try:
        return bool(json.loads(event).get("scrape_job_errors"))
    except ValueError, AttributeError:
        logger.warning("Invalid event from a metrics collector: %s", event)
        return False


@functools.cache
def read_rules() -> tuple[AlertGroup, ...]:
    texts = [path.read_text() for path in sorted(RULES_FOLDER.glob("*.rules"))]
    return tuple(group for text in texts for group in yaml.load(text, yaml.CSafeLoader)["groups"])


def logs_view(hook: Hook) -> LogsView:
    urls = {
        unit.name: _url(relation.data[unit].get(LOKI_ENDPOINT, ""))
        for relation in hook.relations(c.LOGS_RELATION)
        for unit in relation.units
    }
    valid = {unit: url for unit, url in urls.items() if url}
    return LogsView(hook.published(c.LOGS_RELATION), valid)


def _url(text: str) -> str:
    """Return the URL of a Loki endpoint; empty if it is missing or invalid."""
    try:
        url = str(json.loads(text)["url"]) if text else ""
    except ValueError, LookupError, TypeError:
        logger.warning("Invalid Loki endpoint: %s", text)
        return ""
    return url if url.startswith(("http://", "https://")) else ""


def dashboards_view(hook: Hook) -> DashboardsView:
    related = hook.published(c.DASHBOARDS_RELATION)
    publishes = bool(related) and hook.model.unit.is_leader()
    return DashboardsView(related, read_dashboards() if publishes else {})


@functools.cache
def read_dashboards() -> Mapping[str, str]:
    return {
        path.stem: base64.b64encode(lzma.compress(path.read_bytes(), preset=0)).decode()
        for path in sorted(DASHBOARDS_FOLDER.glob("*.json"))
    }
