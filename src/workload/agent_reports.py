# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Decodes the pod agent's reports, or raises WorkloadError. An empty string means no report.

The Redis user can write most of these files. So msgspec checks every field against its type, and
free text is shortened here.
"""

import logging
import re
from typing import Annotated

import msgspec
from msgspec import Meta, Raw

from core.values import access
from core.values.backups import RestoreStatus
from core.values.base import AgentReport, Name, Value, replace
from core.values.failover_quorum import ForcedFailover
from core.values.maintenance import MaintenanceView, Resize
from core.values.pod import (
    AofDamage,
    Image,
    MemoryReport,
    ServiceView,
    UndoneReplicaOf,
    UnsupportedData,
)
from core.values.standby import SourceReport, StandbyPromotion
from errors import WorkloadError

logger = logging.getLogger(__name__)


_REASON_LIMIT = 200
_PROBLEM_LIMIT = 400
_ABSENT = Raw(b"null")


def decode[T](text: str | Raw, kind: type[T]) -> T:
    try:
        return msgspec.json.decode(text, type=kind)
    except (msgspec.DecodeError, UnicodeError, RecursionError) as e:
        raise WorkloadError(f"A report of the pod agent is invalid: {e!s:.300}") from e


def _last_line(text: str) -> str:
    return text.rstrip().rpartition("\n")[2]


def _one_line(text: str) -> str:
    return " ".join(text.split())


def _printable(text: str) -> str:
    """Sanitise and truncate text that may come from an untrusted source."""
    return re.sub("[^ -~]", "?", text)[:_PROBLEM_LIMIT]


# Status files


class _StatusFile(AgentReport):
    """The fields of all three status files. ``_section`` decodes the raw ones."""

    ended: str = ""
    serves: str = ""
    is_at_max_memory: bool = False
    damage: Raw = _ABSENT
    unreadable: Raw = _ABSENT
    replica_of: Raw = _ABSENT
    memory: Raw = _ABSENT
    failover: Raw = _ABSENT
    service: Raw = _ABSENT
    maintenance: Raw = _ABSENT


def _section[T](text: Raw, kind: type[T]) -> T | None:
    """Decode a part of a status, if present. An invalid one is logged, and hides no other."""
    try:
        return None if text == _ABSENT else decode(text, kind)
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


def redis_status(text: str) -> RedisStatus:
    found = decode(text or "{}", _StatusFile)
    if damage := _section(found.damage, AofDamage):
        # Cut the error message at the first unprintable character: it may quote corrupt AOF bytes.
        damage = replace(damage, reason=re.split("[^ -~]", damage.reason)[0][:_REASON_LIMIT])
    unsupported = _section(found.unreadable, UnsupportedData)
    if unsupported and unsupported.source == "volume":
        unsupported = replace(unsupported, source=None)
    return RedisStatus(
        _one_line(found.ended)[:_REASON_LIMIT] or None,
        damage,
        unsupported,
        _section(found.replica_of, UndoneReplicaOf),
        _section(found.memory, MemoryReport) or MemoryReport(),
        found.is_at_max_memory,
    )


class SentinelStatus(Value):
    """The charm's part of the Go type ``status.Sentinel``."""

    ended: str | None = None
    serves: access.ServedCertificate | None = None
    led_failover: str = ""
    """In the form of the peer databag."""


class _Failover(AgentReport):
    time: int
    took_ms: int


def sentinel_status(text: str) -> SentinelStatus:
    found = decode(text or "{}", _StatusFile)
    failover = _section(found.failover, _Failover)
    led = f"{failover.time} {failover.took_ms}" if failover else ""
    return SentinelStatus(
        _one_line(found.ended)[:_REASON_LIMIT] or None,
        access.parse(found.serves),
        led if re.fullmatch(r"\d{10} \d{1,9}", led) else "",
    )


class HelpersStatus(Value):
    service: ServiceView = ServiceView()
    maintenance: MaintenanceView = MaintenanceView()


def helpers_status(text: str) -> HelpersStatus:
    found = decode(text or "{}", _StatusFile)
    service = _section(found.service, ServiceView) or ServiceView()
    view = _section(found.maintenance, MaintenanceView) or MaintenanceView()
    return HelpersStatus(service, _with_short_details(view))


def _with_short_details(view: MaintenanceView) -> MaintenanceView:
    def short(resize: Resize | None) -> Resize | None:
        return resize and replace(resize, detail=_one_line(resize.detail)[:_PROBLEM_LIMIT])

    return replace(view, memory=short(view.memory), cpu=short(view.cpu), volume=short(view.volume))


# Files on the volume


def source(text: str) -> SourceReport | None:
    """Decode the report on a standby's replication source (Go type ``standby.Report``)."""
    if not text:
        return None
    found = decode(text, SourceReport)
    problem, failure, warning = map(_printable, (found.problem, found.failure, found.warning))
    return replace(found, problem=problem, failure=failure, warning=warning)


def restore_status(text: str) -> RestoreStatus | None:
    """Decode the pod agent's restore status file (``RESTORE_STATE``).

    Returns None unless it is JSON, to which the pod agent converts it when it starts.
    """
    if not text.startswith("{"):
        return None
    found = decode(text, RestoreStatus)
    return replace(found, name=found.name[:1024], cause=found.cause[:2000])


# Output of commands


def image(text: str) -> Image:
    """Decode the output of ``pod-agent inspect``."""
    found = decode(text, Image)
    return replace(found, memory_bytes=found.memory_bytes or None)


class _Position(AgentReport):
    history: str
    offset: int


def position(text: str) -> tuple[str, int]:
    found = decode(text, _Position)
    return found.history, found.offset


def maintenance(text: str) -> MaintenanceView:
    """Decode the output of ``pod-agent show-refresh`` (Go type ``maintenance.Report``)."""
    return _with_short_details(decode(text or "{}", MaintenanceView))


def standby_promotion(text: str) -> StandbyPromotion:
    """Decode the output of ``pod-agent promote`` (Go type ``standby.Promotion``)."""
    found = decode(_last_line(text), StandbyPromotion)
    return replace(found, skipped=_printable(found.skipped))


class _ReadySentinel(AgentReport):
    sentinel: Name


def ready_sentinel(text: str) -> str:
    """Decode the output of ``pod-agent prepare-failover``."""
    return decode(_last_line(text), _ReadySentinel).sentinel


def forced_failover(text: str) -> ForcedFailover:
    """Decode the output of ``pod-agent force-failover`` (Go type ``quorum.Forced``)."""
    return decode(_last_line(text), ForcedFailover)


class _FenceReason(AgentReport):
    name: Name
    text: Annotated[str, Meta(pattern=r"^[ -~]{1,200}\Z")]


class _Fence(AgentReport):
    reasons: list[_FenceReason]


def fence_reasons(text: str) -> tuple[str, ...]:
    """Return the reasons for which a primary refuses writes, each as ``name (explanation)``."""
    return tuple(f"{each.name} ({each.text})" for each in decode(text, _Fence).reasons)
