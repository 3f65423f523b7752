# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""State and data formats of the metrics, logging and dashboard relations."""

from collections.abc import Iterable, Mapping
from typing import Self, TypedDict

from core.steps import RelationView
from core.values.backups import JobState, Report, Work, time_of
from core.values.base import Record, Value, replace


class AlertRule(TypedDict):
    """The keys of a Prometheus alert rule that the charm reads."""

    alert: str
    expr: str
    labels: dict[str, str]


class AlertGroup(TypedDict):
    name: str
    rules: list[AlertRule]


class ScrapeTrust(TypedDict, total=False):
    ca: str
    ca_file: str
    """The CA certificates as PEM text. Despite the key's name, the value is not a file path."""
    server_name: str
    insecure_skip_verify: bool


class ScrapeJob(TypedDict, total=False):
    """A ``scrape_config`` of Prometheus."""

    job_name: str
    metrics_path: str
    scrape_interval: str
    static_configs: list[Mapping[str, object]]
    relabel_configs: list[Mapping[str, object]]
    params: dict[str, list[str]]
    scheme: str
    tls_config: ScrapeTrust


class BackupRecord(Record):
    """Unix start times of the last successful and the last failed backup; 0 if there was none."""

    made_s: int = 0
    size_bytes: int = 0
    failed_s: int = 0

    @classmethod
    def of(cls, report: Report) -> Self:
        has_failed = report.state is JobState.FAILED and report.work is not Work.RESTORE
        failed_s = int(report.began_s) if has_failed else 0
        return cls(time_of(report.stored) or 0, report.stored_bytes, failed_s)

    @classmethod
    def latest(cls, records: Iterable[Self]) -> Self:
        found = [cls(), *records]
        good = max(found, key=lambda each: each.made_s)
        return replace(good, failed_s=max(each.failed_s for each in found))


class MetricsView(Value):
    collectors: tuple[RelationView, ...] = ()
    alert_groups: tuple[AlertGroup, ...] = ()
    """The unmodified alert rules from the charm's files. Leader only."""
    led: str = ""
    """The last failover led by this unit's Sentinel: the Unix time at which the failover ended,
    and the downtime in milliseconds."""
    failovers: tuple[str, ...] = ()
    """The last failover that each unit has published."""
    last_failover: str = ""
    """The latest failover in the application databag."""
    backups: tuple[BackupRecord, ...] = ()
    """The times of the last successful and failed backups, from each unit's peer databag."""
    last_backup: BackupRecord = BackupRecord()
    """The latest backup results in the peer application databag, which outlives pods and units."""
    rejected_by: frozenset[int] = frozenset()
    """IDs of the relations whose collector has reported invalid scrape jobs. Leader only."""


class LogsView(Value):
    related: tuple[RelationView, ...] = ()
    urls: Mapping[str, str] = {}
    """The push URL of each Loki unit."""


class DashboardsView(Value):
    related: tuple[RelationView, ...] = ()
    packed: Mapping[str, str] = {}
    """The charm's dashboards by name, compressed and encoded. Leader only."""
