# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parsing of the pod agent's reports."""

import json

import pytest

from core.values.backups import RestorePhase, RestoreStatus
from core.values.maintenance import MaintenanceView, Phase, Refresh, Resize
from core.values.pod import (
    AofDamage,
    Image,
    MemoryReport,
    ServiceView,
    SyncDelay,
    UndoneReplicaOf,
    UnsupportedData,
)
from core.values.standby import Link, SourceReport
from errors import WorkloadError
from tests.unit.support.states import H1
from workload import agent_reports


def unreadable(source: str, theirs: str, own: str) -> str:
    found = {"source": source, "format": "REDIS0012", "theirs": theirs, "own": own}
    return json.dumps({"unreadable": found, "ended": "the\n cause"})


@pytest.mark.parametrize(
    ("note", "found"),
    [
        ("", None),
        (
            unreadable("volume", "Redis 8.0.2", "Redis 7.0.15"),
            UnsupportedData(None, "Redis 8.0.2", "Redis 7.0.15"),
        ),
        (
            unreadable(H1, "Valkey 9.1.2", "Redis 8.0.2"),
            UnsupportedData(H1, "Valkey 9.1.2", "Redis 8.0.2"),
        ),
    ],
)
def test_unsupported_data_report_is_parsed(note: str, found: UnsupportedData | None):
    assert agent_reports.redis_status(note).unsupported_data == found


@pytest.mark.parametrize(
    "text",
    ['{"ended": "x"', "[1]", '{"ended": 1}', r'{"ended": "\ud800"}', '{"a":' + "[" * 100_000],
    ids=lambda text: text[:20],
)
def test_malformed_status_is_rejected(text: str):
    """Reports are untrusted: the Redis user can write to them."""
    with pytest.raises(WorkloadError, match="A report of the pod agent"):
        agent_reports.redis_status(text)


def test_invalid_part_of_status_is_logged_and_hides_no_other(caplog: pytest.LogCaptureFixture):
    found = agent_reports.redis_status(unreadable("volume", "Redis 8.0.2", "Redis <script>"))
    assert found == agent_reports.RedisStatus(ended="the cause")
    assert "$.own" in caplog.text


DAMAGE = {"bytes": 1, "total": 2, "file": "a.aof", "reason": "bad\x1b[2J"}
REPLICA_OF = {"timeS": 3600, "address": "[::1]:6379", "copied": True}


@pytest.mark.parametrize(
    "part",
    [
        {"damage": DAMAGE | {"file": "a.aof\n"}},
        {"damage": DAMAGE | {"file": "\u00e4.aof"}},
        {"damage": DAMAGE | {"bytes": "1"}},
        {"damage": [DAMAGE]},
        {"replicaOf": REPLICA_OF | {"timeS": 10**30}},
        {"replicaOf": REPLICA_OF | {"address": "a" * 301}},
        {"memory": {"delay": "x\n" * 10_000}},
    ],
)
def test_hostile_part_of_status_is_left_out(part: dict, caplog: pytest.LogCaptureFixture):
    assert agent_reports.redis_status(json.dumps(part)) == agent_reports.RedisStatus()
    (message,) = caplog.messages
    assert message.isprintable() and len(message) < 400


def test_redis_status_is_decoded():
    memory = {"isLowered": True, "isFragmented": True, "isManual": True, "delay": "fork"}
    memory["stopsGrowth"] = True
    found = {"damage": DAMAGE, "replicaOf": REPLICA_OF, "memory": memory, "isAtMaxMemory": True}
    assert agent_reports.redis_status(json.dumps(found)) == agent_reports.RedisStatus(
        damage=AofDamage(1, 2, "a.aof", "bad"),
        undone_replicaof=UndoneReplicaOf(3600, "[::1]:6379", copied=True),
        memory=MemoryReport(True, True, True, SyncDelay.FORK, stops_growth=True),
        is_at_maxmemory=True,
    )


@pytest.mark.parametrize(("time_s", "led"), [(1_800_000_000, "1800000000 2500"), (-1, "")])
def test_sentinel_status_has_only_plausible_failover(time_s: int, led: str):
    text = json.dumps({"failover": {"time": time_s, "tookMs": 2500}})
    assert agent_reports.sentinel_status(text).led_failover == led


def test_helpers_status_is_decoded():
    service = {"leadsTo": H1, "error": "e", "forbidden": True}
    service |= {"hasExternal": True, "isPublic": True, "hasReplicas": True}
    refresh = {"phase": "paused", "pod": "a", "refreshed": ["b"], "pods": 3, "oldImage": "i"}
    refresh |= {"oldBase": "u"}
    refresh |= {"ahead": ["c"], "withoutHooks": ["d"], "keepsCharm": True, "option": "memory"}
    maintenance = {
        "isForbidden": True,
        "refresh": refresh,
        "statefulSet": "uid",
        "nodes": {"a": "n"},
        "isModelSpread": True,
        "memory": {"wanted": 2, "cause": "c", "pod": "a", "amount": 1, "detail": "a\n b"},
    }
    text = json.dumps({"service": service, "maintenance": maintenance})
    found = agent_reports.helpers_status(text)
    assert found.service == ServiceView(H1, "e", True, True, True, True)
    assert found.maintenance == MaintenanceView(
        is_forbidden=True,
        refresh=Refresh(Phase.PAUSED, "a", ("b",), 3, "i", "u", ("c",), ("d",), True, "memory"),
        stateful_set="uid",
        nodes={"a": "n"},
        is_model_spread=True,
        memory=Resize(2, "c", "a", 1, "a b"),
    )


def test_source_report_is_decoded_without_control_characters():
    found = {"id": "i", "term": 3, "link": "up", "problem": "p\n", "failure": "f\x1b"}
    found |= {"mayPass": True, "isEmptied": True, "warning": "w" * 999, "acceptsWrites": True}
    found |= {"runId": "r", "lagBytes": 4, "inSync": 5}
    assert agent_reports.source(json.dumps(found)) == SourceReport(
        "i", 3, Link.UP, "p?", True, True, "f?", "w" * 400, True, "r", 4, 5
    )


def test_restore_status_is_decoded_and_shortened():
    text = json.dumps({"name": "n", "began-s": 1, "phase": "failed", "cause": "c" * 9999})
    expected = RestoreStatus("n", 1, RestorePhase.FAILED, "c" * 2000)
    assert agent_reports.restore_status(text) == expected


@pytest.mark.parametrize(("memory", "limit"), [(0, None), (9, 9)])
def test_image_is_decoded(memory: int, limit: int | None):
    text = json.dumps(
        {"server": "s", "user": "u", "group": "g", "missing": [], "memoryBytes": memory}
    )
    assert agent_reports.image(text) == Image("s", "u", "g", memory_bytes=limit)


def test_checked_field_is_not_hidden():
    assert "file='a.aof'" in repr(AofDamage(1, 2, "a.aof", "bad"))
