# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The scrape jobs, alert rules and recording rules of the ``metrics-endpoint`` relation.

Each pod's exporter serves Redis metrics at ``/metrics`` and Sentinel metrics at ``/scrape``. All
units share the same scrape jobs, which use ``https`` once the leader's Redis uses TLS. Source:
https://charmhub.io/prometheus-k8s/libraries/prometheus_scrape
"""

import json
import re
from collections.abc import Iterator

import constants as c
from core import steps as s
from core.parsers import schedule
from core.state import ClusterState
from core.values.access import PLAIN
from core.values.observability import AlertGroup, AlertRule, BackupRecord, ScrapeJob, ScrapeTrust
from decisions.cluster import forced_failover
from decisions.data import restore_tests
from decisions.security import tls_rollout

MANY_CLIENTS = "> 9000"
"""Placeholder in the alert rules. The charm replaces the number with 90% of the client limit,
because no metric exposes that limit."""
FULL_MEMORY_ALERTS = frozenset({"RedisMemoryNearlyFull", "RedisEvictsKeys"})
"""Alerts to omit when ``maxmemory-policy`` is ``allkeys-*``. Full memory is normal for a cache."""
KIND_LABEL = "kind"
"""The label whose value is ``redis`` or ``sentinel``."""


def _published_backup(state: ClusterState) -> BackupRecord:
    view = state.metrics
    return BackupRecord.latest([view.last_backup, *view.backups])


def _latest_backup(state: ClusterState) -> BackupRecord:
    """Return the latest backup results, from the peer databags and this pod's finished jobs.

    Running jobs are ignored: publishing their progress would trigger hooks on all units.
    """
    own = [BackupRecord.of(each) for each in state.backups.reports if each.has_ended]
    return BackupRecord.latest([_published_backup(state), *own])


def unit_steps(state: ClusterState) -> Iterator[s.Step]:
    if state.is_leaving or state.stopping:
        return
    view = state.metrics
    if view.led and view.led not in view.failovers:
        yield s.SetUnitData(c.FAILOVER_KEY, view.led)
    backup = _latest_backup(state)
    if view.collectors and not state.is_leader and backup != _published_backup(state):
        yield s.SetUnitData(c.BACKUP_KEY, backup.encode())
    wanted = {
        # Use the hostname: Juju may still report the IP address of an earlier pod.
        "prometheus_scrape_unit_address": state.host,
        "prometheus_scrape_unit_name": state.unit(state.host),
        "prometheus_scrape_unit_fqdn": state.host,
    }
    for each in view.collectors:
        yield from s.publish_unit_data(c.METRICS_RELATION, each, wanted)


def leader_steps(state: ClusterState) -> Iterator[s.Step]:
    view = state.metrics
    if not state.is_active_leader or not view.collectors:
        return
    # Entries start with a ten-digit Unix time, so they sort chronologically.
    latest = max(view.failovers, default="")
    if latest > view.last_failover:
        yield s.SetAppData(c.FAILOVER_KEY, latest)
    if (backup := _latest_backup(state)) != view.last_backup:
        yield s.SetAppData(c.BACKUP_KEY, backup.encode())
    for each in view.collectors:
        yield from s.publish_app_data(c.METRICS_RELATION, each, application_data(state, each))


def application_data(state: ClusterState, collector: s.RelationView) -> dict[str, str]:
    topology = {**state.topology, "charm_name": state.charm, "unit": state.unit(state.host)}
    return {
        "scrape_metadata": json.dumps(topology),
        "scrape_jobs": json.dumps(jobs(state, collector)),
        "alert_rules": json.dumps({"groups": [*alert_groups(state), recorded_facts(state)]}),
    }


def recorded_facts(state: ClusterState) -> dict[str, object]:
    """Return Prometheus recording rules that turn values known only to the charm into metrics."""
    common = {**_labels(state), KIND_LABEL: c.REDIS}

    def rule(name: str, value: float, **labels: str) -> dict[str, object]:
        return {"record": name, "expr": f"vector({value})", "labels": common | labels}

    rules = [rule("redis_planned_units", len(state.planned))]
    if last := state.metrics.last_failover:
        rules.append(rule("redis_last_failover_seconds", int(last.split()[1]) / 1000))
    if forced_s := forced_failover.latest_s(state):
        rules.append(rule("redis_last_forced_failover_timestamp_seconds", forced_s))
    for host in state.planned:
        record = state.tls.records.get(host)
        if record and record.redis_expires:
            name = "redis_certificate_expiry_timestamp_seconds"
            rules.append(rule(name, int(record.redis_expires), juju_unit=state.unit(host)))
    rules += [rule(*fact) for fact in (*_backup_facts(state), *restore_tests.facts(state))]
    return {"name": _group_name(state, "Facts"), "rules": rules}


def _backup_facts(state: ClusterState) -> Iterator[tuple[str, int]]:
    if not state.backups.is_wanted:
        return
    backup = _latest_backup(state)
    yield "redis_last_backup_failed", int(backup.failed_s > backup.made_s)
    if backup.made_s:
        yield "redis_last_backup_timestamp_seconds", backup.made_s
        yield "redis_last_backup_size_bytes", backup.size_bytes
    if cron := state.config.accepted.get("backup-schedule"):
        # Export the time of the next backup. Prometheus can then alert on an overdue backup even
        # if no hook runs. Before the first backup, export 0, which means that a backup is due now.
        due_s = schedule.next_due_s(cron, backup.made_s) if backup.made_s else 0
        yield "redis_next_backup_timestamp_seconds", due_s


def _labels(state: ClusterState) -> dict[str, str]:
    labels = {f"juju_{key}": text for key, text in state.topology.items()}
    return {**labels, "juju_charm": state.charm}


def _group_name(state: ClusterState, name: str) -> str:
    return re.sub("[^A-Za-z0-9_:]", "_", f"{state.instance}_{name}_rules")


def jobs(state: ClusterState, collector: s.RelationView) -> list[ScrapeJob]:
    """Return the scrape jobs for Redis and Sentinel."""
    redis, sentinel = _job(c.REDIS, "/metrics"), _job(c.SENTINEL, "/scrape")
    # At Prometheus' default of a minute, RedisDown could take three minutes.
    redis["scrape_interval"] = "30s"
    redis_has_tls = tls_rollout.redis_tls(state) not in (None, PLAIN)
    sentinel_has_tls = tls_rollout.sentinel_tls(state) not in (None, PLAIN)
    material = state.tls.material
    # A certificate from a file resource may not cover the units' hostnames.
    is_named = redis_has_tls and material is not None and material.covers_hostnames
    if sentinel_has_tls and is_named:
        to_own_name = {
            "source_labels": ["__address__"],
            "regex": f"(.+):{c.EXPORTER_PORT}",
            # The OpenTelemetry Collector would read ${1} as an environment variable.
            "replacement": f"rediss://$1:{c.SENTINEL_PORT}",
            "target_label": "__param_target",
        }
        sentinel["relabel_configs"] = [to_own_name]
    else:
        protocol = "rediss" if sentinel_has_tls else "redis"
        sentinel["params"] = {"target": [f"{protocol}://127.0.0.1:{c.SENTINEL_PORT}"]}
    if redis_has_tls:
        for job in (redis, sentinel):
            job["scheme"] = "https"
            job["tls_config"] = _tls_config(state, collector)
    return [redis, sentinel]


def _tls_config(state: ClusterState, collector: s.RelationView) -> ScrapeTrust:
    material, ca = state.tls.material, tls_rollout.bundle(state)
    takes_ca = _takes_ca_key(state, collector)
    if material and material.covers_hostnames:
        return ScrapeTrust(ca=ca) if takes_ca else ScrapeTrust(ca_file=ca)
    config = ScrapeTrust(insecure_skip_verify=True)
    if takes_ca:
        # opentelemetry-collector-k8s overwrites insecure_skip_verify with its own option.
        config["ca"] = ca
        if material and material.server_name:
            config["server_name"] = material.server_name
    return config


def _takes_ca_key(state: ClusterState, collector: s.RelationView) -> bool:
    """Whether this collector's scrape jobs pass the CA as ``ca`` instead of ``ca_file``.

    No collector accepts both keys in one job. opentelemetry-collector-k8s reads only ``ca``.
    Builds of prometheus-k8s from before December 2025 reject ``ca`` and report an error.

    TLS jobs that were published without ``ca`` never switch to it. Otherwise a charm refresh could
    break a working Prometheus.
    """
    published: list[ScrapeJob] = json.loads(collector.app_data.get("scrape_jobs", "[]"))
    return collector.id not in state.metrics.rejected_by and all(
        "ca" in job["tls_config"] for job in published if "tls_config" in job
    )


def _job(kind: str, path: str) -> ScrapeJob:
    all_units = {"targets": [f"*:{c.EXPORTER_PORT}"], "labels": {KIND_LABEL: kind}}
    return ScrapeJob(job_name=kind, metrics_path=path, static_configs=[all_units])


def alert_groups(state: ClusterState) -> list[AlertGroup]:
    """Return the alert rules. Prometheus limits their expressions to this application."""
    settings = dict(state.config.settings)
    max_clients = int(settings.get("maxclients", "11000")) - c.CLIENTS_ROOM
    is_cache = settings.get("maxmemory-policy", "").startswith("allkeys-")
    left_out = FULL_MEMORY_ALERTS if is_cache else frozenset[str]()

    def adapted(rule: AlertRule) -> AlertRule:
        expression = rule["expr"].replace(MANY_CLIENTS, f"> {max_clients * 9 // 10}")
        return {**rule, "expr": expression, "labels": {**rule["labels"], **_labels(state)}}

    return [
        {
            **group,
            "name": _group_name(state, group["name"]),
            "rules": [adapted(rule) for rule in group["rules"] if rule["alert"] not in left_out],
        }
        for group in state.metrics.alert_groups
    ]
