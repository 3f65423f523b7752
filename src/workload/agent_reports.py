# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parses the pod agent's reports. Most are JSON; an empty string means no report.

The Redis user can write most of these files, so every report is validated.
"""

import json
import logging
import re
from collections.abc import Callable
from datetime import datetime, timezone
from typing import TypeVar

from core.values import access
from core.values.backups import RestorePhase, RestoreStatus
from core.values.base import Value
from core.values.exposure import ExternalReport
from core.values.failover_quorum import Candidate, ForcedFailover, QuorumReport
from core.values.maintenance import MaintenanceView, Phase, Refresh, Resize, SharedNode
from core.values.pod import (
    AofDamage,
    Image,
    MemoryReport,
    ServiceView,
    SyncDelay,
    UndoneReplicaOf,
    UnsupportedData,
)
from core.values.standby import Link, Promotion, SourceFence, SourceReport
from errors import WorkloadError

logger = logging.getLogger(__name__)

T = TypeVar("T")

_NAME = r"[\w.-]{1,253}"
_SERVER = r"(Redis|Valkey) [\w.]{1,20}"
_ADDRESS = r"[\w.:\[\]-]{1,300}"
_PHRASE = r"[ -~]{1,200}"
_REASON_LIMIT = 200
_PROBLEM_LIMIT = 400


class _Report:
    """Typed access to a report. Methods raise WorkloadError for a missing or invalid field."""

    def __init__(self, text: str):
        try:
            self._fields = dict(json.loads(text))
        except (ValueError, TypeError) as e:
            raise WorkloadError(f"A report of the pod agent is not a JSON object: {e}") from e

    def value(self, name: str, kind: type[T]) -> T:
        value = self._fields.get(name)
        if not isinstance(value, kind):
            raise WorkloadError(f"A report of the pod agent has no valid {name}")
        return value

    def optional(self, name: str, default: T) -> T:
        """Return the field ``name``, or ``default`` if it is absent, as in older reports."""
        return self.value(name, type(default)) if name in self._fields else default

    def optional_texts(self, name: str) -> tuple[str, ...]:
        """Return the strings in the JSON array field ``name``; empty if the field is absent."""
        return tuple(map(str, self.value(name, list))) if name in self._fields else ()

    def text(self, name: str, pattern: str) -> str:
        text = self.value(name, str)
        if not re.fullmatch(pattern, text, re.ASCII):
            raise WorkloadError(f"A report of the pod agent has no valid {name}")
        return text

    def texts(self, name: str, pattern: str) -> tuple[str, ...]:
        texts = tuple(map(str, self.value(name, list)))
        if not all(re.fullmatch(pattern, text, re.ASCII) for text in texts):
            raise WorkloadError(f"A report of the pod agent has no valid {name}")
        return texts

    def part(self, name: str, parse: "Callable[[_Report], T]") -> T | None:
        """Parse a nested object; return None if it is absent."""
        fields = self._fields.get(name)
        return None if fields is None else parse(_Report(json.dumps(fields)))

    def section(self, name: str, parse: "Callable[[_Report], T]") -> T | None:
        """Parse a part of a status, if present. An invalid one is logged, and hides no other."""
        try:
            return self.part(name, parse)
        except WorkloadError as e:
            logger.warning("%s", e)
            return None


class RedisStatus(Value):
    """The charm's part of the Go type ``status.Redis``."""

    ended: str | None = None
    damage: AofDamage | None = None
    unsupported_data: UnsupportedData | None = None
    undone_replicaof: UndoneReplicaOf | None = None
    memory: MemoryReport = MemoryReport()
    is_at_maxmemory: bool = False


class SentinelStatus(Value):
    """The charm's part of the Go type ``status.Sentinel``."""

    ended: str | None = None
    serves: access.ServedCertificate | None = None
    led_failover: str = ""


class HelpersStatus(Value):
    service: ServiceView = ServiceView()
    maintenance: MaintenanceView = MaintenanceView()


def redis_status(text: str) -> RedisStatus:
    report = _Report(text or "{}")
    return RedisStatus(
        _ended(report),
        report.section("damage", _damage),
        report.section("unreadable", _unsupported_data),
        report.section("replicaOf", _undone_replicaof),
        report.section("memory", _memory) or MemoryReport(),
        report.optional("isAtMaxMemory", False),
    )


def sentinel_status(text: str) -> SentinelStatus:
    report = _Report(text or "{}")
    serves = access.parse(report.optional("serves", ""))
    return SentinelStatus(_ended(report), serves, report.section("failover", _failover) or "")


def _failover(report: _Report) -> str:
    """Return a failover in the form of the peer databag."""
    text = f"{report.value('time', int)} {report.value('tookMs', int)}"
    return text if re.fullmatch(r"\d{10} \d{1,9}", text) else ""


def helpers_status(text: str) -> HelpersStatus:
    report = _Report(text or "{}")
    return HelpersStatus(
        report.section("service", _service) or ServiceView(),
        report.section("maintenance", _maintenance) or MaintenanceView(),
    )


def image(text: str) -> Image:
    """Parse the output of ``pod-agent inspect``."""
    report = _Report(text)
    return Image(
        server=report.value("server", str),
        user=report.value("user", str),
        group=report.value("group", str),
        missing=tuple(map(str, report.value("missing", list))),
        memory_bytes=report.value("memory", int) or None,
        modules=report.optional_texts("modules"),
    )


def _ended(report: _Report) -> str | None:
    """Condense server output into one short line."""
    return " ".join(report.optional("ended", "").split())[:_REASON_LIMIT] or None


def position(text: str) -> tuple[str, int]:
    report = _Report(text)
    return report.value("history", str), report.value("offset", int)


def _damage(report: _Report) -> AofDamage:
    # Cut the error message at the first unprintable character: it may quote corrupt AOF bytes.
    reason = re.split("[^ -~]", report.value("reason", str))[0][:_REASON_LIMIT]
    damaged, total = report.value("bytes", int), report.value("total", int)
    return AofDamage(damaged, total, report.text("file", _NAME), reason)


def _unsupported_data(report: _Report) -> UnsupportedData:
    source = report.text("source", _NAME)
    primary = None if source == "volume" else source
    return UnsupportedData(primary, report.text("theirs", _SERVER), report.text("own", _SERVER))


def _memory(report: _Report) -> MemoryReport:
    delay = report.text("delay", "|".join(("", *(each.value for each in SyncDelay))))
    return MemoryReport(
        is_lowered=report.value("isLowered", bool),
        is_fragmented=report.optional("isFragmented", False),
        is_manual=report.value("isManual", bool),
        delay=SyncDelay(delay) if delay else None,
    )


def _service(report: _Report) -> ServiceView:
    return ServiceView(
        leads_to=report.value("leadsTo", str),
        error=report.value("error", str),
        forbidden=report.value("forbidden", bool),
        external=report.part("external", _external),
        has_external=report.optional("hasExternal", False),
        is_public=report.optional("isPublic", False),
    )


def _external(report: _Report) -> ExternalReport:
    return ExternalReport(
        id=report.value("id", str),
        is_known=report.value("isKnown", bool),
        is_closed=report.value("isClosed", bool),
        primary=report.texts("primary", _ADDRESS),
        replicas=report.texts("replicas", _ADDRESS),
        pending=report.text("pending", f"({_NAME})?"),
        needs_trust=report.value("needsTrust", bool),
        error=report.value("error", str)[:_REASON_LIMIT],
        is_refused=report.value("isRefused", bool),
    )


def maintenance(text: str) -> MaintenanceView:
    """Parse the output of ``pod-agent show-refresh`` (Go type ``maintenance.Report``)."""
    return _maintenance(_Report(text)) if text else MaintenanceView()


def _maintenance(report: _Report) -> MaintenanceView:
    return MaintenanceView(
        is_forbidden=report.value("forbidden", bool),
        refresh=report.part("refresh", _refresh),
        shared_node=report.part("sharedNode", _shared_node),
        other_budget=report.optional("otherBudget", ""),
        lacks_cpu=report.optional("lacksCpu", False),
        memory=report.part("memory", _resize),
        cpu=report.part("cpu", _resize),
        volume=report.part("volume", _resize),
    )


def _resize(report: _Report) -> Resize:
    return Resize(
        wanted=report.value("wanted", int),
        cause=report.text("cause", _NAME),
        pod=report.optional("pod", ""),
        amount=report.optional("bytes", 0),
        detail=" ".join(report.optional("detail", "").split())[:_PROBLEM_LIMIT],
    )


def _refresh(report: _Report) -> Refresh:
    return Refresh(
        phase=Phase(report.text("phase", "|".join(phase.value for phase in Phase))),
        pod=report.text("pod", _NAME),
        refreshed=tuple(map(str, report.value("refreshed", list))),
        pods=report.value("pods", int),
        old_image=report.value("oldImage", str),
        ahead=report.optional_texts("ahead"),
        without_hooks=report.optional_texts("withoutHooks"),
        keeps_charm=report.optional("keepsCharm", False),
        option=report.optional("option", ""),
    )


def _shared_node(report: _Report) -> SharedNode:
    pods = tuple(map(str, report.value("pods", list)))
    return SharedNode(report.text("name", _NAME), pods, report.value("isOnlyNode", bool))


def source(text: str) -> SourceReport | None:
    """Parse the report on a standby's replication source (Go type ``standby.Report``)."""
    if not text:
        return None
    report = _Report(text)
    return SourceReport(
        id=report.value("id", str),
        term=report.value("term", int),
        link=Link(report.text("link", "|".join(link.value for link in Link))),
        problem=_printable(report.value("problem", str)),
        is_transient=report.value("mayPass", bool),
        has_diverged=report.value("isEmptied", bool),
        failure=_printable(report.optional("failure", "")),
        warning=_printable(report.optional("warning", "")),
        accepts_writes=report.optional("acceptsWrites", False),
        run_id=report.text("runId", r"\w{0,64}"),
        lag_bytes=report.value("lagBytes", int),
        in_sync_s=report.value("inSync", int),
    )


def promotion(text: str) -> Promotion:
    """Parse the last output line of ``pod-agent promote`` (Go type ``standby.Promotion``)."""
    report = _Report(text.rstrip().rpartition("\n")[2])
    return Promotion(
        term=report.value("term", int),
        hold=SourceFence(report.text("hold", "|".join(hold.value for hold in SourceFence))),
        skipped=_printable(report.value("skipped", str)),
        serves=report.value("serves", bool),
        checked_s=report.optional("checked", 0),
    )


def quorum(primary: str, text: str) -> QuorumReport:
    """Parse the output of ``pod-agent show-quorum`` (Go type ``quorum.Report``)."""
    report = _Report(text)
    return QuorumReport(
        primary,
        has_record=report.value("hasRecord", bool),
        members=report.optional_texts("members"),
        is_waiting=report.value("isWaiting", bool),
        silent=report.optional_texts("silent"),
        successor=report.optional("successor", ""),
        unadmitted=report.optional_texts("unadmitted"),
    )


def ready_sentinel(text: str) -> str:
    """Parse the last line of the output of ``pod-agent prepare-failover``."""
    return _Report(text.strip().rpartition("\n")[2]).text("sentinel", _NAME)


def forced_failover(text: str) -> ForcedFailover:
    """Parse the last output line of ``pod-agent force-failover`` (Go type ``quorum.Forced``)."""
    report = _Report(text.rstrip().rpartition("\n")[2])
    candidates = (_Report(json.dumps(each)) for each in report.optional("candidates", []))
    return ForcedFailover(
        report.optional_texts("units"),
        report.value("isPromoted", bool),
        tuple(map(_candidate, candidates)),
    )


def _candidate(report: _Report) -> Candidate:
    has = report.text("has", "unknown|offset|all")
    return Candidate(
        host=report.text("host", _NAME),
        generation=report.value("generation", int),
        has_all=has == "all",
        offset=report.value("offset", int) if has == "offset" else None,
        at_risk=report.optional_texts("units"),
    )


def _printable(text: str) -> str:
    """Sanitise and truncate text that may come from an untrusted source."""
    return re.sub("[^ -~]", "?", text)[:_PROBLEM_LIMIT]


def _undone_replicaof(report: _Report) -> UndoneReplicaOf:
    try:
        time = datetime.fromtimestamp(report.value("time", int), timezone.utc)
    except (ValueError, OverflowError, OSError) as e:
        raise WorkloadError("A report of the pod agent has no valid time") from e
    return UndoneReplicaOf(time, report.text("address", _ADDRESS), report.value("copied", bool))


def restore_status(text: str) -> RestoreStatus | None:
    """Parse the pod agent's restore status file (``RESTORE_STATE``).

    Returns None for the older plain-text format, which the pod agent later converts to JSON.
    """
    if not text.startswith("{"):
        return None
    report = _Report(text)
    phase = RestorePhase(report.text("phase", "|".join(each.value for each in RestorePhase)))
    name, cause = report.value("name", str), report.optional("cause", "")
    return RestoreStatus(name[:1024], report.value("began-s", int), phase, cause[:2000])


def fence_reasons(text: str) -> tuple[str, ...]:
    """Return the reasons for which a primary refuses writes, each as ``name (explanation)``."""
    reasons = (_Report(json.dumps(each)) for each in _Report(text).value("reasons", list))
    return tuple(f"{each.text('name', _NAME)} ({each.text('text', _PHRASE)})" for each in reasons)
