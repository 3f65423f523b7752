# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Actions and options on a running cluster."""

from __future__ import annotations

import json
import time
from collections.abc import Iterable

import pytest

from constants import DOWN_AFTER_LIMITS_MS
from lab import LabError
from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster, cli
from trials.clients import checker, wire
from trials.cluster import ClusterError


def test_check_service_reports_the_state_and_changes_nothing(pair: Cluster):
    model, primary = pair.model, pair.primary()

    def state() -> tuple[object, ...]:
        statuses = {unit: shown["workload"] for unit, shown in pair.units().items()}
        return statuses, model.databags(APP), pair.views()

    before = state()
    for unit in pair.units():
        results = model.run(unit, "check-service").results
        assert results["result"] == "Service is running"
        assert results["role"] == ("primary" if unit == primary else "replica")
        if unit == primary:
            assert results["replicas-in-sync"] == "1"
        else:
            assert (results["primary"], results["link"]) == (pair.host(primary), "up")
            assert results["primary-unit"] == primary
        expected = {
            "sentinel": "running",
            "sentinel-primary": pair.host(primary),
            "sentinel-primary-unit": primary,
            "sentinel-quorum": "2",
            "sentinel-majority": "yes",
            "sentinel-replicas": "1",
            "sentinel-others": "1",
        }
        assert {name: results[name] for name in expected} == expected
    # A Sentinel may have missed an answer just now.
    pair.until(lambda: [] if state() == before else ["all is not as it was"], limit_s=60)


def test_status_shows_all_units_on_each_of_them(pair: Cluster):
    pair.settle()
    primary = pair.primary()
    for unit in pair.units():
        results = pair.model.run(unit, "status").results
        rows = json.loads(results["json"])
        assert [row["unit"] for row in rows] == sorted(pair.units())
        assert results["primary"] == primary
        for row in rows:
            assert row["role"] == ("primary" if row["unit"] == primary else "replica")
            assert row["link"] == ("-" if row["unit"] == primary else "up")
            assert (row["sentinel"], row["sentinel-primary"]) == ("ok", primary)
            assert row["memory"] > 0
        assert len(results["table"].splitlines()) == len(rows) + 1


def test_check_service_reports_a_frozen_redis(pair: Cluster):
    unit = pair.replicas()[0]
    pair.model.freeze(unit, "redis", wire.SERVER)
    try:
        results = pair.model.run(unit, "check-service").results
        assert results["result"] == "Service is not running"
        assert "role" not in results
        assert results["sentinel"] == "running"
    finally:
        pair.model.thaw(unit, "redis", wire.SERVER)


@pytest.mark.long
def test_check_service_reports_a_frozen_sentinel(trio: Cluster):
    unit = trio.replicas()[0]
    trio.model.freeze(unit, "sentinel", wire.SERVER)
    try:
        results = trio.model.run(unit, "check-service").results
        assert results["result"] == "Service is running"
        assert results["sentinel"] == "no answer"
    finally:
        trio.model.thaw(unit, "sentinel", wire.SERVER)


@pytest.mark.parametrize(
    ("kind", "action", "key"),
    [
        ("redis", "get-initial-admin-password", "redis-password"),
        ("sentinel", "get-sentinel-password", "sentinel-password"),
    ],
)
def test_the_passwords_log_in_everywhere(pair: Cluster, kind: str, action: str, key: str):
    given = {pair.model.run(unit, action).results[key] for unit in pair.units()}
    assert len(given) == 1
    text = f"AUTH default {given.pop()}\nPING\n"
    for unit in pair.units():
        said = pair.model.exec(unit, kind, cli(kind), stdin=text).stdout
        assert said.split() == ["OK", "PONG"]


def test_switchover_moves_the_primary_to_a_unit(pair: Cluster):
    target = pair.replicas()[-1]
    result = pair.model.run(pair.leader(), "switchover", {"unit": target})
    assert (result.status, result.results["primary"]) == ("completed", target)
    assert pair.primary() == target
    pair.until(lambda: [] if pair.recorded_primary() == target else ["the record is old"])


@pytest.mark.long
def test_switchover_chooses_a_replica_by_itself(pair: Cluster):
    before = pair.primary()
    result = pair.model.run(pair.leader(), "switchover")
    assert result.status == "completed", result
    assert pair.primary() == result.results["primary"] != before


@pytest.mark.long
def test_switchover_to_the_primary_changes_nothing(pair: Cluster):
    primary = pair.primary()
    epochs = [v.sentinel and v.sentinel.epoch for v in pair.views().values()]
    result = pair.model.run(pair.leader(), "switchover", {"unit": primary})
    assert (result.status, result.results["primary"]) == ("completed", primary)
    assert [v.sentinel and v.sentinel.epoch for v in pair.views().values()] == epochs


@pytest.mark.long
def test_switchover_runs_only_on_the_leader(pair: Cluster):
    primary, leader = pair.primary(), pair.leader()
    other = next(unit for unit in pair.units() if unit != leader)
    result = pair.model.run(other, "switchover")
    assert (result.status, result.message) == ("failed", "Run this action on the leader")
    assert pair.primary() == primary


@pytest.mark.parametrize(
    "unit",
    [
        f"{APP}/9",
        *(
            pytest.param(u, marks=pytest.mark.long)
            for u in ("postgresql/0", "nonsense", f"{APP}/x")
        ),
    ],
)
def test_switchover_refuses_an_unknown_unit(pair: Cluster, unit: str):
    primary = pair.primary()
    result = pair.model.run(pair.leader(), "switchover", {"unit": unit})
    assert result.status == "failed"
    assert "is not a unit of this application" in result.message
    assert pair.primary() == primary


def test_the_rotation_of_an_unknown_user_is_refused(pair: Cluster):
    result = pair.model.run(pair.leader(), "rotate-passwords", {"user": "nobody"})
    assert (result.status, "Unknown user nobody" in result.message) == ("failed", True)


def test_a_parameter_that_no_action_knows_is_refused(pair: Cluster):
    primary = pair.primary()
    with pytest.raises(LabError, match='"units" is not allowed'):
        pair.model.run(pair.leader(), "switchover", {"units": primary})
    assert pair.primary() == primary


@pytest.mark.long
def test_switchover_to_an_ineligible_unit_changes_nothing(trio: Cluster):
    primary, target = trio.primary(), trio.replicas()[0]
    trio.model.freeze(target, "redis", wire.SERVER)
    try:
        result = trio.model.run(trio.leader(), "switchover", {"unit": target})
        assert result.status == "failed"
        assert result.message.startswith("The primary has not changed")
    finally:
        trio.model.thaw(target, "redis", wire.SERVER)
    assert trio.primary() == primary


def down_after(cluster: Cluster) -> set[int]:
    """Return the values that the Sentinels have."""
    found = set()
    for unit in cluster.units():
        lines = cluster.ask(unit, "sentinel", f"SENTINEL MASTER {APP}")
        found.add(int(lines[lines.index("down-after-milliseconds") + 1]))
    return found


def runs(cluster: Cluster) -> list[str]:
    """Return what changes when a process starts anew, of every Redis and Sentinel."""
    return [
        line
        for unit in cluster.units()
        for kind in PORTS
        for line in cluster.ask(unit, kind, "INFO server")
        if line.startswith("run_id")
    ]


@pytest.mark.long
def test_down_after_reaches_every_sentinel_without_a_restart(trio: Cluster):
    before = runs(trio)
    default = trio.model.config(APP)["down-after"]
    assert down_after(trio) == {default}
    for value in (default + 1000, default):
        trio.model.config(APP, {"down-after": value})
        trio.until(lambda: [f"{ms} ms" for ms in down_after(trio) ^ {value}])  # noqa: B023
    assert len(before) == 6
    assert runs(trio) == before


@pytest.mark.long
def test_invalid_down_after_is_refused_and_the_current_value_stays(pair: Cluster):
    low, high = DOWN_AFTER_LIMITS_MS
    before = (runs(pair), down_after(pair), pair.recorded_primary())
    for value in (low - 1, high + 1):
        pair.model.config(APP, {"down-after": value})
        words = f'down-after cannot be "{value}": set it to a number from {low} to {high}'
        for unit in pair.units():
            pair.until(lambda: pair.shows(unit, "blocked", words))  # noqa: B023
        assert (runs(pair), down_after(pair), pair.recorded_primary()) == before
        pair.until(pair.not_served)
    pair.model.config(APP, {"down-after": None})


def settings(cluster: Cluster, unit: str, names: Iterable[str]) -> dict[str, str]:
    """Return settings of a Redis as it shows them."""
    lines = cluster.ask(unit, "redis", *(f"CONFIG GET {name}" for name in names))
    return dict(zip(lines[::2], lines[1::2], strict=True))


def test_options_of_redis_reach_all_units_and_outlive_a_start(pair: Cluster):
    wanted = {
        "maxmemory": "64M",
        "maxmemory-policy": "allkeys-lru",
        "maxclients": 5000,
        "notify-keyspace-events": "Ex",
        "client-output-buffer-limit-pubsub": "64M 16M 30",
        "timeout": 3600,
    }
    shown = {
        "maxmemory": "67108864",
        "maxmemory-policy": "allkeys-lru",
        "maxclients": "6000",
        "notify-keyspace-events": "xE",
        "timeout": "3600",
    }

    def missing() -> list[str]:
        found = {unit: settings(pair, unit, shown) for unit in pair.alive()}
        return [f"{unit}: {each}" for unit, each in found.items() if each != shown]

    before = runs(pair)
    pair.model.config(APP, wanted)
    pair.until(missing)
    assert runs(pair) == before
    limits = "client-output-buffer-limit"
    for unit in pair.alive():
        assert settings(pair, unit, [limits])[limits].endswith(" pubsub 67108864 16777216 30")
    pair.kill_server(pair.replicas()[0], "redis")
    pair.settle()
    assert missing() == []
    # In the place of a wrong value the last good one stays, in a new pod too.
    pair.model.config(APP, {"maxmemory": "2X", "maxmemory-policy": "lru"})
    pair.until(lambda: pair.shows(APP, "blocked", 'maxmemory cannot be "2X": set it to '))
    assert missing() == []
    replica = pair.replicas()[0]
    with pair.restarting("redis", replica):
        pair.model.kill_pod(replica)
    pair.until(lambda: pair.problems(2))
    pair.until(missing)
    pair.model.config(APP, dict.fromkeys(wanted))
    pair.until(lambda: [] if missing() else ["the options are still set"])


@pytest.mark.long
def test_a_cache_keeps_its_data_when_its_primary_comes_back_without_any(trio: Cluster):
    def logged(wanted: int) -> list[str]:
        state = f"aof_enabled:{wanted}"
        found = {unit: trio.ask(unit, "redis", "INFO persistence") for unit in trio.alive()}
        return [f"{unit} is not {state}" for unit, lines in found.items() if state not in lines]

    trio.model.config(APP, {"persistence": "none"})
    trio.until(lambda: logged(0))
    trio.model.config(APP, {"persistence": "nothing"})
    trio.until(lambda: trio.shows(APP, "blocked", 'persistence cannot be "nothing"'))
    trio.model.wait_idle(60)
    assert logged(0) == []
    trio.model.config(APP, {"persistence": "None"})
    trio.settle()
    assert logged(0) == []
    old = trio.primary()
    assert trio.ask(old, "redis", "SET kept yes", "WAIT 2 5000") == ["OK", "2"]
    trio.model.kill_process(old, "redis", wire.SERVER)
    trio.settle()
    assert trio.primary() != old
    assert {*(line for unit in trio.alive() for line in trio.ask(unit, "redis", "GET kept"))} == {
        "yes"
    }
    trio.model.config(APP, {"persistence": None})
    trio.until(lambda: logged(1))


@pytest.mark.long
def test_databases_are_added_while_clients_write(trio: Cluster):
    """The last one here, since there is no way back."""

    def few() -> list[str]:
        try:
            found = {unit: settings(trio, unit, ["databases"]) for unit in trio.alive()}
        except ClusterError as e:
            return [str(e)]
        return [f"{unit}: {each}" for unit, each in found.items() if each["databases"] != "32"]

    began_s = time.monotonic()
    trio.model.config(APP, {"databases": 32})
    trio.until(lambda: trio.shows(APP, "maintenance", "to apply databases: waiting for"))
    trio.until(few)
    trio.settle()
    ended_s = time.monotonic()
    gap_s = checker.longest_gap_s(trio.logs["follow"].read(), began_s, ended_s)
    print(f"32 databases after {ended_s - began_s:.0f} s, gap {gap_s:.2f} s")
    written = trio.ask(trio.primary(), "redis", "SELECT 31", "SET last one", "WAIT 2 5000")
    assert written == ["OK", "OK", "2"]
    for unit in trio.alive():
        assert trio.ask(unit, "redis", "SELECT 31", "GET last") == ["OK", "one"]
    trio.model.config(APP, {"databases": 16})
    trio.until(
        lambda: trio.shows(APP, "blocked", 'databases cannot be "16": set it to 32 or more')
    )
    trio.model.config(APP, {"databases": 32})
