# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The relation ``metrics-endpoint``: what is scraped, the alert rules, and recorded facts.

The exporter of each pod has its Redis at ``/metrics`` and its Sentinel at ``/scrape``. The jobs
are the same for all units, so with TLS the leader's unit decides when ``https`` begins.
Source: https://charmhub.io/prometheus-k8s/libraries/prometheus_scrape
"""

import functools
import json
import logging
import pathlib
import re
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass, replace
from typing import Any

import yaml

import constants as c
import schedule
from access import PLAIN, Mode, ServedCertificate
from backup_request import time_of
from decisions import tls_rollout
from errors import WorkloadError
from hook import Hook
from job import JobState, Report, Work
from relations.backup_storage import BackupsView
from state import ClusterState
from steps import RelationView, SetAppData, SetUnitData, Step, publish_app_data, publish_unit_data

logger = logging.getLogger(__name__)

RULES_FOLDER = pathlib.Path(__file__).parents[1] / "prometheus_alert_rules"
MANY_CLIENTS = "> 9000"
"""In the rules: nine tenths of the default of ``maxclients``, which no sample has."""
OF_FULL_MEMORY = frozenset({"RedisMemoryNearlyFull", "RedisEvictsKeys"})
"""Alerts that a cache does not need: it is always full in the end."""
KIND_LABEL = "kind"
"""``redis`` or ``sentinel``."""


@dataclass(frozen=True)
class BackupRecord:
    """When the last good and the last failed backup began, in seconds since 1970; 0: none."""

    made_s: int = 0
    size_bytes: int = 0
    failed_s: int = 0

    def encode(self) -> str:
        return json.dumps(asdict(self))

    @classmethod
    def decode(cls, text: str) -> "BackupRecord":
        found = json.loads(text or "{}")
        return cls(found.get("made_s", 0), found.get("size_bytes", 0), found.get("failed_s", 0))

    @classmethod
    def of(cls, report: Report) -> "BackupRecord":
        has_failed = report.state is JobState.FAILED and report.work is not Work.RESTORE
        failed_s = int(report.began_s) if has_failed else 0
        return cls(time_of(report.stored) or 0, report.stored_bytes, failed_s)

    @classmethod
    def latest(cls, records: Iterable["BackupRecord"]) -> "BackupRecord":
        found = [cls(), *records]
        good = max(found, key=lambda each: each.made_s)
        return replace(good, failed_s=max(each.failed_s for each in found))


@dataclass(frozen=True)
class MetricsView:
    collectors: tuple[RelationView, ...] = ()
    led: str = ""
    """The last failover that the Sentinel of this unit has led (``constants.FAILOVER``)."""
    failovers: tuple[str, ...] = ()
    """The same of all units that have published it."""
    last_failover: str = ""
    """The latest that is recorded."""
    backups: tuple[BackupRecord, ...] = ()
    """What the units have published."""
    last_backup: BackupRecord = BackupRecord()
    """What the leader has recorded. It outlives pods and units."""


def collect(hook: Hook, state: ClusterState) -> ClusterState:
    collectors = hook.published(c.METRICS_RELATION)
    if not collectors:
        return state
    peers = hook.peers
    view = MetricsView(
        collectors,
        failovers=tuple(peers.unit_data(c.FAILOVER_KEY).values()),
        last_failover=peers.app_data(c.FAILOVER_KEY),
        backups=tuple(map(BackupRecord.decode, peers.unit_data(c.BACKUP_KEY).values())),
        last_backup=BackupRecord.decode(peers.app_data(c.BACKUP_KEY)),
    )
    return state.having(view)


def collect_failover(hook: Hook, state: ClusterState) -> ClusterState:
    view = state.part(MetricsView)
    if not view.collectors or not state.sentinel_container.ready:
        return state
    try:
        text = hook.sentinel.report(c.FAILOVER)
    except WorkloadError as e:
        logger.warning("%s", e)
        return state
    led = text if re.fullmatch(r"\d{10} \d{1,9}", text) else ""
    return state.having(replace(view, led=led))


def _published_backup(state: ClusterState) -> BackupRecord:
    view = state.part(MetricsView)
    return BackupRecord.latest([view.last_backup, *view.backups])


def _latest_backup(state: ClusterState) -> BackupRecord:
    """Add the jobs of this pod that have ended: each change costs a hook on every unit."""
    own = [BackupRecord.of(each) for each in state.part(BackupsView).reports if each.has_ended]
    return BackupRecord.latest([_published_backup(state), *own])


def unit_steps(state: ClusterState) -> Iterator[Step]:
    if state.is_leaving or state.stopping:
        return
    view = state.part(MetricsView)
    if view.led and view.led not in view.failovers:
        yield SetUnitData(c.FAILOVER_KEY, view.led)
    backup = _latest_backup(state)
    if view.collectors and not state.is_leader and backup != _published_backup(state):
        yield SetUnitData(c.BACKUP_KEY, backup.encode())
    wanted = {
        # Not the address: Juju may still give that of an earlier pod.
        "prometheus_scrape_unit_address": state.host,
        "prometheus_scrape_unit_name": state.unit(state.host),
        "prometheus_scrape_unit_fqdn": state.host,
    }
    for each in view.collectors:
        yield from publish_unit_data(c.METRICS_RELATION, each, wanted)


def leader_steps(state: ClusterState) -> Iterator[Step]:
    view = state.part(MetricsView)
    if not state.is_leader or state.is_leaving or state.stopping or not view.collectors:
        return
    # Each begins with its time, in ten digits.
    latest = max(view.failovers, default="")
    if latest > view.last_failover:
        yield SetAppData(c.FAILOVER_KEY, latest)
    if (backup := _latest_backup(state)) != view.last_backup:
        yield SetAppData(c.BACKUP_KEY, backup.encode())
    wanted = application_data(state)
    for each in view.collectors:
        yield from publish_app_data(c.METRICS_RELATION, each, wanted)


def application_data(state: ClusterState) -> dict[str, str]:
    topology = {**state.topology, "charm_name": c.CHARM, "unit": state.unit(state.host)}
    return {
        "scrape_metadata": json.dumps(topology),
        "scrape_jobs": json.dumps(jobs(state)),
        "alert_rules": json.dumps({"groups": [*alert_groups(state), recorded_facts(state)]}),
    }


def recorded_facts(state: ClusterState) -> dict[str, Any]:
    """Return rules that record as constants what no exporter measures."""
    found: list[tuple[str, str | None, float]] = [
        ("redis_planned_units", None, len(state.planned))
    ]
    if last := state.part(MetricsView).last_failover:
        found.append(("redis_last_failover_seconds", None, int(last.split()[1]) / 1000))
    for host in state.planned:
        record = state.tls.records.get(host)
        if record and record.redis_expires:
            name = "redis_certificate_expiry_timestamp_seconds"
            found.append((name, state.unit(host), int(record.redis_expires)))
    found += [(name, None, value) for name, value in _backup_facts(state)]
    common = {**_labels(state), KIND_LABEL: c.REDIS}
    return {
        "name": _group_name(state, "Facts"),
        "rules": [
            {
                "record": name,
                "expr": f"vector({value})",
                "labels": {**common, "juju_unit": unit} if unit else common,
            }
            for name, unit, value in found
        ],
    }


def _backup_facts(state: ClusterState) -> Iterator[tuple[str, int]]:
    if not state.part(BackupsView).is_wanted:
        return
    backup = _latest_backup(state)
    yield "redis_last_backup_failed", int(backup.failed_s > backup.made_s)
    if backup.made_s:
        yield "redis_last_backup_timestamp_seconds", backup.made_s
        yield "redis_last_backup_size_bytes", backup.size_bytes
    if cron := state.config.accepted.get("backup-schedule"):
        # It passes by itself, so the alert needs no hook. The first backup is due at once.
        due_s = schedule.next_due_s(cron, backup.made_s) if backup.made_s else 0
        yield "redis_next_backup_timestamp_seconds", due_s


def _labels(state: ClusterState) -> dict[str, str]:
    labels = {f"juju_{key}": text for key, text in state.topology.items()}
    return {**labels, "juju_charm": c.CHARM}


def _group_name(state: ClusterState, name: str) -> str:
    return re.sub("[^A-Za-z0-9_:]", "_", f"{state.instance}_{name}_rules")


def jobs(state: ClusterState) -> list[dict[str, Any]]:
    redis_has_tls = _has_tls(tls_rollout.redis_serves(state))
    sentinel_has_tls = _has_tls(tls_rollout.sentinel_serves(state))
    material = state.tls.material
    # A certificate from a file may not have the names of the units.
    is_named = redis_has_tls and material is not None and material.names_hosts
    scheme: dict[str, Any] = {}
    if redis_has_tls:
        ca_file = {"ca_file": tls_rollout.bundle(state)}
        trust = ca_file if is_named else {"insecure_skip_verify": True}
        scheme = {"scheme": "https", "tls_config": trust}
    sentinel: dict[str, Any]
    if sentinel_has_tls and is_named:
        relabel = {
            "source_labels": ["__address__"],
            "regex": f"(.+):{c.EXPORTER_PORT}",
            "replacement": f"rediss://${{1}}:{c.SENTINEL_PORT}",
            "target_label": "__param_target",
        }
        sentinel = {"relabel_configs": [relabel]}
    else:
        protocol = "rediss" if sentinel_has_tls else "redis"
        sentinel = {"params": {"target": [f"{protocol}://127.0.0.1:{c.SENTINEL_PORT}"]}}
    return [
        {
            "job_name": kind,
            "metrics_path": path,
            "static_configs": [
                {"targets": [f"*:{c.EXPORTER_PORT}"], "labels": {KIND_LABEL: kind}}
            ],
            **target,
            **scheme,
        }
        for kind, path, target in ((c.REDIS, "/metrics", {}), (c.SENTINEL, "/scrape", sentinel))
    ]


def _has_tls(serves: ServedCertificate | None) -> bool:
    return (serves or PLAIN).mode is Mode.TLS


@functools.cache
def read_rules() -> str:
    files = [yaml.safe_load(path.read_text()) for path in sorted(RULES_FOLDER.glob("*.rules"))]
    return json.dumps([group for file in files for group in file["groups"]])


def alert_groups(state: ClusterState) -> list[dict[str, Any]]:
    """Return the alert rules. Prometheus limits their expressions to this application."""
    settings = dict(state.config.settings)
    max_clients = int(settings.get("maxclients", "11000")) - c.CLIENTS_ROOM
    is_cache = settings.get("maxmemory-policy", "").startswith("allkeys-")
    left_out = OF_FULL_MEMORY if is_cache else frozenset[str]()
    labels = _labels(state)
    return [
        {
            **group,
            "name": _group_name(state, group["name"]),
            "rules": [
                {**rule, "labels": {**rule["labels"], **labels}}
                for rule in group["rules"]
                if rule["alert"] not in left_out
            ],
        }
        for group in json.loads(read_rules().replace(MANY_CLIENTS, f"> {max_clients * 9 // 10}"))
    ]
