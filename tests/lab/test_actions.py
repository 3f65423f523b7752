# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Actions and options on a running cluster."""

import time

import pytest

from constants import DOWN_AFTER_LIMITS_MS
from lab import LabError
from tests.lab.helpers.lab_cluster import APP, PORTS, Cluster, cli
from trials.clients import checker, wire
from trials.cluster import ClusterError

pytestmark = pytest.mark.extended


def test_check_service_reports_frozen_redis(pair: Cluster):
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
def test_check_service_reports_frozen_sentinel(trio: Cluster):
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
def test_admin_passwords_work_on_all_units(pair: Cluster, kind: str, action: str, key: str):
    given = {pair.model.run(unit, action).results[key] for unit in pair.units()}
    assert len(given) == 1
    text = f"AUTH default {given.pop()}\nPING\n"
    for unit in pair.units():
        output = pair.model.exec(unit, kind, cli(kind), stdin=text).stdout
        assert output.split() == ["OK", "PONG"]


def test_switchover_promotes_requested_unit(pair: Cluster):
    target = pair.replicas()[-1]
    result = pair.model.run(pair.leader(), "switchover", {"unit": target})
    assert (result.status, result.results["primary"]) == ("completed", target)
    assert pair.primary() == target
    pair.until(
        lambda: [] if pair.recorded_primary() == target else ["the recorded primary is unchanged"]
    )


@pytest.mark.long
def test_switchover_without_unit_picks_replica(pair: Cluster):
    before = pair.primary()
    result = pair.model.run(pair.leader(), "switchover")
    assert result.status == "completed", result
    assert pair.primary() == result.results["primary"] != before


@pytest.mark.long
def test_switchover_to_current_primary_is_noop(pair: Cluster):
    primary = pair.primary()
    epochs = [v.sentinel and v.sentinel.epoch for v in pair.views().values()]
    result = pair.model.run(pair.leader(), "switchover", {"unit": primary})
    assert (result.status, result.results["primary"]) == ("completed", primary)
    assert [v.sentinel and v.sentinel.epoch for v in pair.views().values()] == epochs


@pytest.mark.long
def test_switchover_runs_only_on_leader(pair: Cluster):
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
def test_switchover_refuses_unknown_unit(pair: Cluster, unit: str):
    primary = pair.primary()
    result = pair.model.run(pair.leader(), "switchover", {"unit": unit})
    assert result.status == "failed"
    assert "is not a unit of this application" in result.message
    assert pair.primary() == primary


def test_rotate_passwords_rejects_unknown_user(pair: Cluster):
    result = pair.model.run(pair.leader(), "rotate-passwords", {"user": "nobody"})
    assert (result.status, "Unknown user nobody" in result.message) == ("failed", True)


def test_unknown_action_parameter_is_rejected(pair: Cluster):
    primary = pair.primary()
    with pytest.raises(LabError, match='"units" is not allowed'):
        pair.model.run(pair.leader(), "switchover", {"units": primary})
    assert pair.primary() == primary


@pytest.mark.long
def test_switchover_to_ineligible_unit_changes_nothing(trio: Cluster):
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
    """Return the distinct down-after-milliseconds values of the Sentinels."""
    found = set()
    for unit in cluster.units():
        lines = cluster.ask(unit, "sentinel", f"SENTINEL MASTER {APP}")
        found.add(int(lines[lines.index("down-after-milliseconds") + 1]))
    return found


@pytest.mark.long
def test_down_after_reaches_every_sentinel_without_restart(trio: Cluster):
    before = trio.run_ids(*PORTS)
    default = trio.model.config(APP)["down-after"]
    assert down_after(trio) == {default}
    for value in (default + 1000, default):
        trio.model.config(APP, {"down-after": value})
        trio.until(lambda: [f"{ms} ms" for ms in down_after(trio) ^ {value}])  # noqa: B023
    assert len(before) == 6
    assert trio.run_ids(*PORTS) == before


@pytest.mark.long
def test_invalid_down_after_blocks_and_keeps_current_value(pair: Cluster):
    low, high = DOWN_AFTER_LIMITS_MS
    before = (pair.run_ids(*PORTS), down_after(pair), pair.recorded_primary())
    for value in (low - 1, high + 1):
        pair.model.config(APP, {"down-after": value})
        text = f'down-after cannot be "{value}": set it to a number from {low} to {high}'
        for unit in pair.units():
            pair.wait_for_status(unit, "blocked", text)
        assert (pair.run_ids(*PORTS), down_after(pair), pair.recorded_primary()) == before
        pair.until(pair.not_served)
    pair.model.config(APP, {"down-after": None})


@pytest.mark.long
def test_cache_keeps_data_when_primary_restarts_empty(trio: Cluster):
    def aof_mismatch(wanted: int) -> list[str]:
        state = f"aof_enabled:{wanted}"
        found = {unit: trio.ask(unit, "redis", "INFO persistence") for unit in trio.alive()}
        return [f"{unit} is not {state}" for unit, lines in found.items() if state not in lines]

    trio.model.config(APP, {"persistence": "none"})
    trio.until(lambda: aof_mismatch(0))
    trio.model.config(APP, {"persistence": "nothing"})
    trio.wait_for_status(APP, "blocked", 'persistence cannot be "nothing"')
    trio.model.wait_idle()
    assert aof_mismatch(0) == []
    trio.model.config(APP, {"persistence": "None"})
    trio.settle()
    assert aof_mismatch(0) == []
    old = trio.primary()
    assert trio.ask(old, "redis", "SET kept yes", "WAIT 2 5000") == ["OK", "2"]
    trio.model.kill_process(old, "redis", wire.SERVER)
    trio.settle()
    assert trio.primary() != old
    assert {*(line for unit in trio.alive() for line in trio.ask(unit, "redis", "GET kept"))} == {
        "yes"
    }
    trio.model.config(APP, {"persistence": None})
    trio.until(lambda: aof_mismatch(1))


@pytest.mark.long
def test_databases_are_added_while_clients_write(trio: Cluster):
    """Must run last on the shared cluster: the number of databases cannot be reduced."""

    def not_applied() -> list[str]:
        try:
            found = {
                unit: trio.ask(unit, "redis", "CONFIG GET databases") for unit in trio.alive()
            }
        except ClusterError as e:
            return [str(e)]
        return [f"{unit}: {each}" for unit, each in found.items() if each != ["databases", "32"]]

    started_s = time.monotonic()
    trio.model.config(APP, {"databases": 32})
    trio.wait_for_status(APP, "maintenance", "to apply databases: waiting for")
    trio.until(not_applied)
    trio.settle()
    ended_s = time.monotonic()
    gap_s = checker.longest_gap_s(trio.logs["follow"].read(), started_s, ended_s)
    print(f"32 databases after {ended_s - started_s:.0f} s, gap {gap_s:.2f} s")
    written = trio.ask(trio.primary(), "redis", "SELECT 31", "SET last one", "WAIT 2 5000")
    assert written == ["OK", "OK", "2"]
    for unit in trio.alive():
        assert trio.ask(unit, "redis", "SELECT 31", "GET last") == ["OK", "one"]
    trio.model.config(APP, {"databases": 16})
    trio.wait_for_status(APP, "blocked", 'databases cannot be "16": set it to 32 or more')
    trio.model.config(APP, {"databases": 32})
