# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""promtool tests: each fault fires exactly its alert, and normal operation fires none."""

import json
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest
import yaml

from relations.observability import DASHBOARDS_FOLDER
from tests import prometheus
from tests.functional.helpers import rollouts

MINUTES = 90
"""The length of each series, at one sample per minute."""
UNITS = ("0", "1", "2")
RULES = prometheus.rules()
DAY_S = 24 * 3600
PAGE = Path(__file__).parents[2] / "docs/how-to/diagnose.md"


def series(name: str, unit: str, **labels: str) -> str:
    """Return a series name with the labels that a scrape of the unit adds."""
    kind = labels.pop("kind", "sentinel" if "sentinel" in name else "redis")
    topology = {
        "juju_model": "demo",
        "juju_model_uuid": "00000000-0000-4000-8000-000000000000",
        "juju_application": "redis-k8s",
        "juju_unit": f"redis-k8s/{unit}",
        "kind": kind,
        **labels,
    }
    matchers = ",".join(f'{key}="{text}"' for key, text in sorted(topology.items()))
    return f"{name}{{{matchers}}}"


def role(unit: str, name: str) -> str:
    return series("redis_instance_info", unit, role=name)


def master_status(unit: str, host: str) -> str:
    return series("redis_sentinel_master_status", unit, master_address=host, master_status="ok")


def steady(value: float = 0) -> str:
    return f"{value}x{MINUTES}"


def normal(units: Sequence[str] = UNITS) -> dict[str, str]:
    """Return the samples of healthy units."""
    found = {series("redis_planned_units", ""): steady(len(units))}
    found[series("redis_last_backup_failed", "")] = steady()
    found[series("redis_continuous_backup_lag_seconds", "0")] = steady(9)
    found[series("redis_continuous_backup_gaps_total", "0")] = steady(2)
    # A backup every 20 minutes, which takes a quarter of an hour.
    due = (str((minute + 5) // 20 * 1200) for minute in range(MINUTES + 1))
    found[series("redis_next_backup_timestamp_seconds", "")] = " ".join(due)
    found[series("redis_last_restore_test_passed", "")] = steady(1)
    found[series("redis_next_restore_test_timestamp_seconds", "")] = steady()
    for unit in units:
        is_primary = unit == "0"
        found |= {
            series("up", unit): steady(1),
            series("redis_up", unit): steady(1),
            # The Sentinel scrape job exports these two metrics as well.
            series("redis_up", unit, kind="sentinel"): steady(1),
            series("redis_instance_info", unit, kind="sentinel", role=""): steady(1),
            role(unit, "master" if is_primary else "slave"): steady(1),
            series("redis_connected_slaves", unit): steady(len(units) - 1 if is_primary else 0),
            series("redis_connected_clients", unit): steady(30),
            series("redis_certificate_expiry_timestamp_seconds", unit): steady(DAY_S * 30),
            series("redis_rejected_connections_total", unit): steady(),
            series("redis_evicted_keys_total", unit): steady(),
            series("redis_memory_used_bytes", unit): steady(80),
            series("redis_container_memory_used_bytes", unit): steady(87),
            series("redis_container_memory_limit_bytes", unit): steady(100),
            series("redis_memory_max_bytes", unit): steady(0 if is_primary else 100),
            series("redis_errors_total", unit, err="ERR"): f"0+1x{MINUTES}",
            series("redis_errors_total", unit, err="WRONGPASS"): f"0+1x{MINUTES}",
            series("redis_volume_size_bytes", unit): steady(1000),
            # The append-only file grows to twice the data, and is rewritten.
            series("redis_volume_free_bytes", unit): f"750-4x59 750-4x{MINUTES - 60}",
            series("redis_aof_last_write_status", unit): steady(1),
            series("redis_aof_last_bgrewrite_status", unit): steady(1),
            series("redis_loading_dump_file", unit): steady(),
            series("redis_writes_held", unit): steady(),
            series("redis_failover_waiting", unit): steady(),
            series("redis_replica_resyncs_full", unit): steady(2 if is_primary else 0),
            series("redis_latest_fork_seconds", unit): steady(0.01),
            series("redis_uptime_in_seconds", unit): f"5+60x{MINUTES}",
            series("redis_uptime_in_seconds", unit, kind="sentinel"): f"9+60x{MINUTES}",
            # The exporter derives the start time from the uptime, so it jitters by a second.
            series("redis_start_time_seconds", unit): " ".join(["1000 1001"] * (MINUTES // 2)),
            series("redis_sentinel_tilt", unit): steady(),
            series("redis_sentinel_master_ckquorum_status", unit): steady(1),
            series("redis_sentinel_master_ok_sentinels", unit): steady(3),
            series("redis_sentinel_master_sentinels", unit): steady(3),
            series("redis_sentinel_master_ok_slaves", unit): steady(2),
            series("redis_sentinel_master_slaves", unit): steady(2),
            master_status(unit, "h0:6379"): steady(1),
        }
        if is_primary:
            for ip in ("h1", "h2"):
                found[series("redis_connected_slave_lag_seconds", unit, slave_ip=ip)] = steady(1)
        else:
            found[series("redis_master_link_up", unit)] = steady(1)
    return found


def after(first: str, then: str, minutes: int = 30) -> str:
    """Return samples that change from ``first`` to ``then`` after ``minutes``."""
    return f"{first}x{minutes - 1} {then}x{MINUTES - minutes}"


def ended(first: str = "1", minutes: int = 30) -> str:
    """Return samples that end with a stale marker, to avoid the five-minute lookback."""
    return f"{first}x{minutes - 1} stale"


def on_all(name: str, samples: str) -> dict[str, str]:
    return {series(name, unit): samples for unit in UNITS}


TO_SOURCE = series("redis_master_link_up", "0", master_port="6381")
WRITES_HELD = {
    **on_all("redis_writes_held", after("0", "1")),
    **on_all("redis_sentinel_master_ckquorum_status", after("1", "0")),
    series("redis_errors_total", "0", err="NOREPLICAS"): after("0", "0+1"),
}
STANDBY = {
    **WRITES_HELD,
    **on_all("redis_source_link_up", after("_", "1")),
    **on_all("redis_source_lag_seconds", after("_", "1")),
    role("0", "master"): ended(),
    role("0", "slave"): after("_", "1"),
    TO_SOURCE: after("_", "1"),
}
RISING = after("0", "0+1")
FENCED = {
    series("redis_errors_total", "2", err="WRONGPASS"): after("0", "0+120"),
    series("redis_fenced_replica_logins_total", "2"): after("0", "0+120"),
}
FAULTS: dict[str, Mapping[str, str]] = {
    "RedisDown": {
        series("redis_up", "1"): after("1", "0"),
        **{series(n, "1"): ended() for n in ("redis_master_link_up", "redis_connected_slaves")},
        role("1", "slave"): ended(),
    },
    "RedisNoPrimary": {role("0", "master"): ended(), role("0", "slave"): after("_", "1")},
    # A former primary returns, which must not count as a promotion for RedisPrimaryMoved.
    "RedisTwoPrimaries": {
        role("1", "master"): steady(1),
        role("1", "slave"): ended("1", 1),
        role("0", "master"): f"1x5 stale _x24 1x{MINUTES - 31}",
    },
    "RedisReplicaLinkDown": {series("redis_master_link_up", "1"): after("1", "0")},
    "RedisReplicasMissing": {series("redis_connected_slaves", "0"): after("2", "1")},
    # Both replicas have been syncing for a minute, which is too short for RedisReplicaLinkDown.
    "RedisOnlyOneCopy": {
        series("redis_master_link_up", unit): after("1", "0", minutes=59) for unit in ("1", "2")
    },
    "RedisCertificateExpires": {
        # promtool's clock starts at the Unix epoch.
        series("redis_certificate_expiry_timestamp_seconds", "1"): steady(DAY_S * 6)
    },
    "RedisReplicaLag": {
        series("redis_connected_slave_lag_seconds", "0", slave_ip="h1"): after("1", "9")
    },
    "RedisRefusesWrites": {series("redis_errors_total", "0", err="NOREPLICAS"): RISING},
    "RedisCannotPersist": {series("redis_aof_last_write_status", "1"): after("1", "0")},
    "RedisRestarts": {series("redis_uptime_in_seconds", "1"): after("5+60", "60-1")},
    "RedisLoadsForLong": {series("redis_loading_dump_file", "1"): after("0", "1")},
    "RedisFullCopies": {series("redis_replica_resyncs_full", "0"): RISING},
    "RedisPrimaryMoved": {
        role("0", "master"): ended("1", 57),
        role("0", "slave"): after("_", "1", 58),
        role("1", "slave"): ended("1", 57),
        role("1", "master"): after("_", "1", 58),
    },
    "RedisMemoryNearlyFull": {series("redis_memory_used_bytes", "1"): after("80", "95")},
    "RedisContainerMemoryHigh": {
        series("redis_container_memory_used_bytes", "1"): after("87", "89")
    },
    "RedisEvictsKeys": {series("redis_evicted_keys_total", "0"): RISING},
    "RedisConnectionsNearlyFull": {
        series("redis_rejected_connections_total", "0"): RISING,
    },
    "RedisForkSlow": {series("redis_latest_fork_seconds", "0"): after("0.01", "2")},
    "RedisAccessDenied": {series("redis_errors_total", "1", err="NOPERM"): after("0", "0+9")},
    "RedisVolumeLow": {series("redis_volume_free_bytes", "1"): "331x29 329x60"},
    "RedisVolumeFillingUp": {series("redis_volume_free_bytes", "1"): after("500", "500-11")},
    "RedisBackupFailed": {series("redis_last_backup_failed", ""): after("0", "1")},
    "RedisContinuousBackupBehind": {
        series("redis_continuous_backup_lag_seconds", "0"): after("9", "9+60")
    },
    # The gap coincides with a leader change, so the counter moves to another unit.
    "RedisContinuousBackupGap": {
        series("redis_continuous_backup_gaps_total", "0"): ended("2"),
        series("redis_continuous_backup_gaps_total", "1"): after("_", "3"),
    },
    "RedisBackupOverdue": {series("redis_next_backup_timestamp_seconds", ""): steady(-60)},
    "RedisRestoreTestFailed": {series("redis_last_restore_test_passed", ""): after("1", "0")},
    "RedisSourceLinkDown": {
        **STANDBY,
        **on_all("redis_source_link_up", after("_", "0")),
        **on_all("redis_source_lag_seconds", after("_", "0+60")),
        TO_SOURCE: after("_", "0"),
    },
    "RedisSourceLag": {**STANDBY, **on_all("redis_source_lag_seconds", after("_", "20"))},
    "RedisWritesHeld": WRITES_HELD,
    "RedisSourceDiverged": {**STANDBY, **on_all("redis_source_diverged", after("_", "1"))},
    "RedisSourceAcceptsWrites": {series("redis_source_accepts_writes", "0"): after("0", "1")},
    "SentinelDown": {series("redis_up", "2", kind="sentinel"): after("1", "0")},
    "SentinelNoQuorum": {series("redis_sentinel_master_ckquorum_status", "2"): after("1", "0")},
    "SentinelMissesNodes": {series("redis_sentinel_master_ok_slaves", "2"): after("2", "1")},
    "SentinelsDisagree": {
        master_status("2", "h0:6379"): ended(),
        master_status("2", "h1:6379"): after("_", "1"),
    },
    "RedisFailoverWaiting": {series("redis_failover_waiting", "2"): after("0", "1"), **FENCED},
    "RedisWritesMayBeLost": {
        series("redis_last_forced_failover_timestamp_seconds", "0"): after("_", "1800")
    },
    "SentinelTilt": {series("redis_sentinel_tilt", "2"): after("0", "1")},
    "HostDown": {series("up", "2"): after("1", "0")},
    "HostMetricsMissing": dict.fromkeys((series("up", unit) for unit in UNITS), ended()),
}
"""For each alert, the series that differ from normal operation after 30 minutes."""
OTHER_FAULTS: dict[str, tuple[str, Mapping[str, str]]] = {
    "a full volume": ("RedisCannotPersist", {series("redis_volume_full", "1"): after("0", "1")}),
    "a volume that stops growth": (
        "RedisCannotPersist",
        {**FAULTS["RedisMemoryNearlyFull"], series("redis_volume_full", "1"): after("0", "1")},
    ),
    "a rewrite that fails": (
        "RedisCannotPersist",
        {series("redis_aof_last_bgrewrite_status", "1"): after("1", "0")},
    ),
    "a replica of a standby without its link": (
        "RedisReplicaLinkDown",
        {**STANDBY, series("redis_master_link_up", "1"): after("1", "0")},
    ),
    "a standby of two units without its source": (
        "RedisSourceLinkDown",
        {
            **FAULTS["RedisSourceLinkDown"],
            series("redis_planned_units", ""): steady(2),
            series("redis_master_link_up", "2"): ended(),
        },
    ),
    "a standby that has given up the link to its source": (
        "RedisSourceLinkDown",
        {**WRITES_HELD, **on_all("redis_source_link_up", after("_", "0"))},
    ),
    "a replica of a standby is down": (
        "RedisDown",
        {**STANDBY, **FAULTS["RedisDown"], series("redis_source_link_up", "1"): after("_", "0")},
    ),
    "a standby without a primary": (
        "RedisNoPrimary",
        {**STANDBY, **on_all("redis_source_link_up", after("_", "0")), TO_SOURCE: "_"},
    ),
    "a full sync that does not end": (
        "RedisReplicaLinkDown",
        {
            **FAULTS["RedisReplicaLinkDown"],
            series("redis_master_sync_in_progress", "1"): after("0", "1"),
        },
    ),
    "only a backup and an outside replica have the data": (
        "RedisOnlyOneCopy",
        {
            **FAULTS["RedisOnlyOneCopy"],
            **{
                series("redis_connected_slave_offset_bytes", "0", slave_ip=ip, slave_port=port): n
                for ip, port, n in (
                    ("a-0.a-endpoints.demo", "65537", steady(9)),
                    ("a-1.a-endpoints.demo", "6379", steady(0)),
                    ("10.0.0.1", "6379", steady(9)),
                )
            },
        },
    ),
    "crashes after a refresh": (
        "RedisRestarts",
        {
            **FAULTS["RedisRestarts"],
            series("redis_uptime_in_seconds", "1", kind="sentinel"): after("9+60", "9+60", 40),
        },
    ),
    "a pod that keeps being replaced": (
        "RedisRestarts",
        {
            series("redis_uptime_in_seconds", "1", kind=kind): after("5+60", "60-1")
            for kind in ("redis", "sentinel")
        },
    ),
    "an overdue restore test": (
        "RedisRestoreTestFailed",
        {series("redis_next_restore_test_timestamp_seconds", ""): steady(-3660)},
    ),
    "no first backup": (
        "RedisBackupOverdue",
        {series("redis_next_backup_timestamp_seconds", ""): steady(-DAY_S)},
    ),
    "continuous backup in place of a replica": (
        "RedisReplicasMissing",
        {series("redis_connected_slave_lag_seconds", "0", slave_port="65537"): after("_", "0")},
    ),
    "a standby in place of a replica": (
        "RedisReplicasMissing",
        {series("redis_connected_slave_lag_seconds", "0", slave_port="70044"): after("_", "0")},
    ),
    "wrong passwords beside fenced replicas": (
        "RedisAccessDenied",
        {**FENCED, series("redis_errors_total", "2", err="WRONGPASS"): after("0", "0+129")},
    ),
    "wrong passwords without the metric of fenced logins": (
        "RedisAccessDenied",
        {series("redis_errors_total", "2", err="WRONGPASS"): after("0", "0+9")},
    ),
    "many clients": (
        "RedisConnectionsNearlyFull",
        {series("redis_connected_clients", "0"): after("30", "9500")},
    ),
    "a Sentinel that is down": (
        "SentinelMissesNodes",
        {series("redis_sentinel_master_ok_sentinels", "2"): after("3", "2")},
    ),
}


type Case = tuple[Mapping[str, str], Mapping[int, list[str]]]
"""Samples by series, and the alerts that fire at certain minutes."""


def assert_firing(folder: Path, cases: Mapping[str, Case]) -> None:
    """Assert that exactly the expected alerts fire in each case.

    One Prometheus sees each case as a Juju model of that name, so the rules must also keep
    applications apart.
    """
    samples, checks = {}, []
    for name, (own, by_minute) in cases.items():
        samples |= {key.replace('"demo"', f'"{name}"'): values for key, values in own.items()}
        # An alert without a model counts in every case.
        query = f'count by (alertname) (ALERTS{{alertstate="firing", juju_model=~"{name}|"}})'
        for minute, alerts in by_minute.items():
            expected = [{"labels": f'{{alertname="{each}"}}', "value": 1} for each in alerts]
            checks.append({"expr": query, "eval_time": f"{minute}m", "exp_samples": expected})
    assert_queries(folder, samples, checks, prometheus.files())


def assert_queries(
    folder: Path,
    samples: Mapping[str, str],
    checks: list[dict[str, Any]],
    rules: Sequence[Path] = (),
    interval: str = "1m",
    evaluation_interval: str = "1m",
) -> None:
    """Assert that promtool's expression tests pass on the samples."""
    test = {
        "interval": interval,
        "input_series": [{"series": name, "values": v} for name, v in samples.items()],
        "promql_expr_test": checks,
    }
    document: dict[str, Any] = {
        "rule_files": [str(each) for each in rules],
        "evaluation_interval": evaluation_interval,
        "tests": [test],
    }
    path = folder / "test.json"
    path.write_text(json.dumps(document))
    assert prometheus.promtool("test", "rules", path) == ""


def test_rule_files_are_valid():
    assert prometheus.promtool("check", "rules", *prometheus.files()) == ""


def test_every_rule_has_test_case():
    assert set(FAULTS) == set(RULES)


def test_no_alert_fires_in_normal_operation(tmp_path: Path):
    # A primary without earlier samples must not count as a promotion.
    fresh = {name: f"_x9 {values}" for name, values in normal().items()}
    nine = normal([str(number) for number in range(9)])
    nine[series("redis_replica_resyncs_full", "0")] = f"2x29 3+1x7 10x{MINUTES - 39}"
    # Each replica's pod is drained four times, and the primary stays.
    drains = normal() | {series("redis_replica_resyncs_full", "0"): "2x29 3+1x7 10x50"}
    for unit in ("1", "2"):
        uptime = series("redis_uptime_in_seconds", unit, kind="sentinel")
        drains[uptime] = "9+60x29 10 70 10 70 10 70 10+60x50"
    cases = {
        "drains": (drains, {60: []}),
        "healthy": (normal(), {minute: [] for minute in (1, 6, 30, 60, MINUTES - 1)}),
        "healthy standby": (normal() | STANDBY, {32: [], 60: []}),
        "one unit": (normal(["0"]), {60: []}),
        "first start": (fresh, {16: [], 30: []}),
        "refresh of nine units": (nine, {60: []}),
        "from one unit to three": (
            normal(["0"]) | {series("redis_planned_units", ""): after("1", "3")},
            {33: [], 37: ["RedisOnlyOneCopy"]},
        ),
    }
    assert_firing(tmp_path, cases)


def test_each_fault_fires_only_its_alert(tmp_path: Path):
    cases: dict[str, Case] = {}
    for alert, changes in FAULTS.items():
        minute = 58 if alert == "RedisPrimaryMoved" else 60
        cases[alert] = ({**normal(), **changes}, {28: [], minute: [alert]})
    for fault, (alert, changes) in OTHER_FAULTS.items():
        cases[fault] = ({**normal(), **changes}, {60: [alert]})
    # The samples of any other model would hide that these are absent.
    assert_firing(tmp_path, {"HostMetricsMissing": cases.pop("HostMetricsMissing")})
    assert_firing(tmp_path, cases)


def test_former_primary_without_stale_marker_raises_no_conflict(tmp_path: Path):
    """A change of a scrape job, as in a refresh, can end its series without the marker."""
    changes = {
        role("0", "master"): "1x29",
        role("0", "slave"): after("_", "1"),
        role("1", "slave"): "1x29",
        role("1", "master"): after("_", "1"),
        series("redis_connected_slaves", "1"): after("0", "2"),
    }
    for unit in UNITS:
        changes[series("up", unit, kind="sentinel")] = steady(1)
        changes[master_status(unit, "h0:6379")] = "1x29"
        changes[master_status(unit, "h1:6379")] = after("_", "1")
    firing = {minute: ["RedisPrimaryMoved"] for minute in (31, 32, 33)}
    assert_firing(tmp_path, {"refresh": (normal() | changes, firing)})


@pytest.mark.parametrize(
    ("alert", "old_scrape_s", "new_scrape_s"),
    [
        ("RedisNoPrimary", 55, 45),
        ("RedisTwoPrimaries", 45, 55),
        ("RedisReplicasMissing", 55, 45),
        ("SentinelsDisagree", 55, 45),
    ],
)
def test_a_handover_each_minute_fires_no_alert(
    alert: str, old_scrape_s: int, new_scrape_s: int, tmp_path: Path
):
    """The primary moves from unit 0 to unit 1 between their scrapes, and back before the next."""
    times_s = range(0, 600, 5)
    samples = {series("redis_planned_units", ""): f"2x{len(times_s)}"}
    for unit, scrape_s in (("0", old_scrape_s), ("1", new_scrape_s)):
        scrapes = times_s[scrape_s % 30 // 5 :: 6]
        named = {at: "0" if 5 < at % 60 < 50 else "1" for at in scrapes}
        leads = {at: 1 for at in scrapes if named[at] == unit}
        found = {
            series("up", unit): dict.fromkeys(scrapes, 1),
            series("up", unit, kind="sentinel"): dict.fromkeys(scrapes, 1),
            series("redis_up", unit): dict.fromkeys(scrapes, 1),
            series("redis_connected_slaves", unit): dict.fromkeys(scrapes, 0) | leads,
            role(unit, "master"): leads,
            **{master_status(unit, h): {at: 1 for at in scrapes if named[at] == h} for h in "01"},
        }
        for name, values in found.items():
            words = (values.get(at, "stale" if at in scrapes else "_") for at in times_s)
            samples[name] = " ".join(map(str, words))
    seen = f'group by (alertstate) (max_over_time(ALERTS{{alertname="{alert}"}}[9m]))'
    pending = [{"labels": '{alertstate="pending"}', "value": 1}]
    check = {"expr": seen, "eval_time": "9m", "exp_samples": pending}
    # promtool ignores the interval of a group.
    groups = (g for path in prometheus.files() for g in yaml.safe_load(path.read_text())["groups"])
    (interval,) = (each.get("interval", "1m") for each in groups if RULES[alert] in each["rules"])
    assert_queries(tmp_path, samples, [check], prometheus.files(), "5s", interval)


def test_replica_is_missing_if_its_pod_is_dead_but_not_in_scaling_or_refresh(tmp_path: Path):
    planned, linked = series("redis_planned_units", ""), series("redis_connected_slaves", "0")
    gone = {name: "_" for name in normal() if "redis-k8s/2" in name}
    gone |= {series(name, "2"): ended() for name in ("up", "redis_up")}
    gone[linked] = after("2", "1")
    dead = normal() | gone | {series("up", "2"): after("1", "0")}
    # Each pod is down for two scrapes, and the next one follows at once.
    rolling = normal([str(number) for number in range(9)]) | {linked: "8x29 7x15 8x40"}
    for number in range(1, 9):
        for name, down in (("up", "0 0"), ("redis_up", "stale _")):
            rolling[series(name, str(number))] = f"1x{27 + 2 * number} {down} 1x40"
    cases: dict[str, Case] = {
        "dead pod": (dead, {28: [], 37: ["HostDown", "RedisReplicasMissing"]}),
        "new pods are pending": (normal() | {planned: after("3", "5")}, {60: []}),
        "scale-down": (normal() | gone | {planned: after("3", "2")}, {37: [], 60: []}),
        "removed unit is still scraped": (dead | {planned: after("3", "2")}, {60: ["HostDown"]}),
        "refresh": (rolling, {minute: [] for minute in range(35, 47)}),
    }
    assert_firing(tmp_path, cases)


@pytest.mark.parametrize(
    ("units", "back_s", "seeds"),
    [
        (3, 100, 2),
        # With one of these offsets, two replicas seem to be out in two evaluations in a row.
        pytest.param(3, 80, 5, marks=pytest.mark.extended),
        pytest.param(3, 240, 2, marks=pytest.mark.extended),
        pytest.param(5, 50, 8, marks=pytest.mark.extended),
    ],
)
@pytest.mark.parametrize("evaluation", ["1m", pytest.param("15s", marks=pytest.mark.extended)])
def test_no_warning_fires_while_pods_are_replaced(
    units: int, back_s: int, seeds: int, evaluation: str, tmp_path: Path
):
    samples = {}
    end_s = rollouts.Rollout(units, back_s, 0).end_s
    for seed in range(seeds):
        model = {"juju_model": f"seed {seed}"}
        samples[series("redis_planned_units", "", **model)] = f"{units}x{end_s // rollouts.STEP_S}"
        for name, unit, labels, values in rollouts.Rollout(units, back_s, seed).series():
            samples[series(name, str(unit), **labels, **model)] = values
    fired = f'max_over_time(ALERTS{{alertstate="firing"}}[{end_s}s])'
    check = {
        "expr": f"group by (alertname) ({fired})",
        "eval_time": f"{end_s}s",
        "exp_samples": [{"labels": '{alertname="RedisPrimaryMoved"}', "value": 1}],
    }
    assert_queries(
        tmp_path, samples, [check], prometheus.files(), f"{rollouts.STEP_S}s", evaluation
    )


@pytest.mark.parametrize("alert", RULES)
def test_alert_has_severity_annotations_and_valid_runbook_link(alert: str):
    rule = RULES[alert]
    assert rule["labels"]["severity"] in ("info", "warning", "critical")
    fields = rule["annotations"]
    assert set(fields) == {"summary", "description", "runbook"}
    anchors = {
        re.sub(r"[^\w -]", "", line.lstrip("# ").lower()).replace(" ", "-")
        for line in PAGE.read_text().splitlines()
        if line.startswith("#")
    }
    page, _, anchor = fields["runbook"].partition("#")
    assert page == "docs/how-to/diagnose.md"
    assert anchor in anchors


@pytest.mark.parametrize(
    ("samples", "logins"),
    [
        ({}, 0),
        (FENCED, 0),
        (OTHER_FAULTS["wrong passwords beside fenced replicas"][1], 45),
        (OTHER_FAULTS["wrong passwords without the metric of fenced logins"][1], 45),
    ],
)
def test_dashboard_does_not_count_fenced_replicas_as_wrong_passwords(
    samples: Mapping[str, str], logins: int, tmp_path: Path
):
    panels = json.loads((DASHBOARDS_FOLDER / "redis.json").read_text())["panels"]
    queries = [target["expr"] for panel in panels for target in panel.get("targets", [])]
    (query,) = (each for each in queries if "WRONGPASS" in each)
    check = {"expr": query, "eval_time": "60m", "exp_samples": [{"labels": "{}", "value": logins}]}
    assert_queries(tmp_path, samples, [check])
