# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Config changes, actions and refresh checks, on the whole charm."""

import json
import re
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import ops
import pytest
from ops import testing

import constants as c
import messages
from actions.cluster_actions import _why_not_switched
from core.steps import RestartRedis, SetUnitData
from decisions import plan
from errors import RewriteError
from loop.executor import EXECUTORS
from tests.unit.support.juju import Juju, host, image_of
from tests.unit.support.states import H1, at_rest, with_redis
from tests.unit.support.whole_charm import (
    ACTIVE,
    READS,
    Deploy,
    all_active,
    commands,
    refuse,
    settle,
)
from workload.container import Workload
from workload.redis_node import RedisNode

# Configuration


def configure(juju: Juju, **config: Any) -> list[dict[str, str]]:
    """Apply a config change on all units, and return the settings of each Redis."""
    juju.config = {name.replace("_", "-"): value for name, value in config.items()}
    for number in range(3):
        juju.config_changed(number)
    return [juju.cluster.redises[host(number)].settings for number in range(3)]


def test_down_after_is_given_to_agent_and_redis(juju: Juju):
    configure(juju, down_after=30_000)
    assert juju.agent_config(1, c.SENTINEL)["downAfterMS"] == 30_000
    assert "repl-timeout 35\n" in juju.file(1, c.REDIS, c.REDIS_CONF)
    assert juju.cluster.redises[host(1)].settings["min-replicas-max-lag"] == "3"


def test_options_are_applied_live_and_written_to_redis_conf(juju: Juju):
    juju.config = {"maxmemory": "64M", "maxmemory-policy": "allkeys-lru"}
    for number in range(3):
        juju.config_changed(number)
        settings = juju.cluster.redises[host(number)].settings
        assert juju.agent_config(number, c.REDIS)["maxMemory"] == {"bytes": 2**26, "percent": 0}
        assert settings["maxmemory-policy"] == "allkeys-lru"
        lines = juju.file(number, c.REDIS, c.REDIS_CONF).splitlines()
        assert "maxmemory-policy allkeys-lru" in lines
    assert all_active(juju)


def test_primary_name_is_fixed_after_first_start(deploy: Deploy):
    juju = deploy(3)
    juju.config = {"primary-name": "my primary"}
    assert juju.update_status(0).unit_status.message.startswith(
        'primary-name cannot be "my primary": set it to letters'
    )
    juju.config = {"primary-name": "primary"}
    juju.cluster.app = "primary"
    settle(juju)
    assert all_active(juju)

    def names() -> set[str]:
        found = set()
        for number in range(3):
            conf = juju.file(number, c.SENTINEL, c.SENTINEL_CONF)
            found |= set(re.findall(r"^sentinel monitor (\S+)", conf, re.MULTILINE))
            for container in (c.REDIS, c.SENTINEL):
                found.add(juju.agent_config(number, container)["masterName"])
        return found

    assert names() == {"primary"}
    juju.config = {"primary-name": "other"}
    after = juju.config_changed(0)
    assert after.unit_status == ops.BlockedStatus(messages.NAME_STAYS.format(name="primary"))
    assert names() == {"primary"}


def test_maxmemory_percentage_is_passed_to_pod_agent(juju: Juju):
    assert juju.agent_config(0, c.REDIS)["maxMemory"] == {"bytes": 0, "percent": 60}
    configure(juju, maxmemory="25%")
    assert juju.agent_config(0, c.REDIS)["maxMemory"] == {"bytes": 0, "percent": 25}
    assert all_active(juju)


def test_percentage_without_memory_limit_warns_only_if_explicit(juju: Juju):
    for number in range(3):
        for name in (c.REDIS, c.SENTINEL):
            juju.set_container(number, name, execs=image_of(memory_bytes=None))
    configure(juju, timeout=1)
    assert juju.update_status(0).app_status == ACTIVE
    configure(juju, maxmemory="25%")
    assert juju.update_status(0).app_status == testing.ActiveStatus(messages.NO_LIMIT)
    configure(juju, maxmemory="0")
    assert all_active(juju)


def test_pubsub_buffer_limit_keeps_other_classes(juju: Juju):
    for settings in configure(juju, client_output_buffer_limit_pubsub="64M 0 0"):
        shown = settings["client-output-buffer-limit"]
        assert shown == "normal 0 0 0 slave 9 8 60 pubsub 67108864 0 0"
    assert all_active(juju)


def test_manual_setting_is_reported_and_kept_until_option_changes(juju: Juju):
    juju.keeps_stored_state = True
    juju.update_status(1)
    own = juju.cluster.redises[host(1)].settings
    own["timeout"] = "77"
    for _ in range(2):
        shown = juju.config_changed(1).unit_status
        assert shown == testing.ActiveStatus(messages.BY_HAND.format(settings="timeout 77"))
        assert own["timeout"] == "77"
    assert configure(juju, timeout=5)[1]["timeout"] == "5"
    assert juju.config_changed(1).unit_status == ACTIVE


def test_option_that_is_taken_back_while_redis_is_down_is_applied_again(juju: Juju):
    juju.keeps_stored_state = True
    juju.config = {"persistence": "durable"}
    juju.update_status(1)
    redis = juju.cluster.redises[host(1)]
    assert redis.settings["appendfsync"] == "always"
    redis.frozen = True
    juju.config = {"persistence": "fast"}
    juju.update_status(1)
    # Redis has restarted from the new file, but no hook has seen that.
    redis.settings["appendfsync"], redis.frozen = "no", False
    juju.config = {"persistence": "durable"}
    assert juju.update_status(1).unit_status == ACTIVE
    assert redis.settings["appendfsync"] == "always"


def test_manual_setting_is_kept_while_redis_does_not_answer(juju: Juju):
    juju.keeps_stored_state = True
    juju.update_status(1)
    redis = juju.cluster.redises[host(1)]
    redis.settings["timeout"] = "77"
    for is_frozen in (True, False):
        redis.frozen = is_frozen
        juju.update_status(1)
    assert redis.settings["timeout"] == "77"


def test_option_rejected_by_redis_blocks_unit(juju: Juju):
    refuse(juju, "CONFIG SET", "not so many clients")
    juju.config = {"maxclients": 10**6}
    shown = juju.config_changed(1).unit_status
    assert isinstance(shown, testing.BlockedStatus)
    assert shown.message.startswith("Redis rejected an option: ")
    assert "not so many clients" in shown.message


def test_failed_rewrite_for_a_disabled_module_holds_only_the_restart(juju: Juju, monkeypatch):
    steps = (RestartRedis(rewrites_aof=True), SetUnitData("a", "b"))
    restart, later = Mock(), Mock()
    monkeypatch.setattr(plan, "next_steps", lambda _: steps)
    monkeypatch.setattr(Workload, "restart", restart)
    monkeypatch.setitem(EXECUTORS, SetUnitData, later)
    monkeypatch.setattr(RedisNode, "rewrite_aof", Mock(side_effect=RewriteError("no fork")))
    shown = juju.update_status(1).unit_status
    assert isinstance(shown, testing.BlockedStatus)
    assert shown.message.startswith("Cannot disable a module") and "no fork" in shown.message
    assert later.called and not restart.called


def test_more_databases_cause_rolling_restart_with_primary_last(juju: Juju):
    assert "databases 16" in juju.file(0, c.REDIS, c.REDIS_CONF).splitlines()
    juju.config = {"databases": 32}
    shown = juju.config_changed(0).app_status
    units = "redis-k8s/0, redis-k8s/1, redis-k8s/2"
    assert shown == testing.MaintenanceStatus(
        messages.RESTARTING.format(options="databases", units=units)
    )
    order: list[int] = []
    for _ in range(60):
        statuses = []
        for number in range(3):
            statuses.append(juju.update_status(number).unit_status)
            nodes = [juju.cluster.redises[host(n)] for n in range(3)]
            assert sum(not node.running for node in nodes) <= 1
            has = [n for n in range(3) if nodes[n].settings["databases"] == "32"]
            order += [n for n in has if n not in order]
            juju.cluster.advance(0.5)
        is_done = len(order) == 3 and not juju.app_data.get("restart")
        if is_done and statuses == [testing.ActiveStatus()] * 3:
            break
    assert order == [1, 2, 0]
    assert juju.app_data["databases"] == "32" and not juju.app_data.get("restart")
    assert all_active(juju)


def test_reducing_databases_blocks_unit(juju: Juju):
    juju.config = {"databases": 8}
    shown = juju.config_changed(0).unit_status
    assert isinstance(shown, testing.BlockedStatus)
    assert shown.message.startswith('databases cannot be "8": set it to 16 or more')
    juju.config = {}
    assert all_active(juju)


def test_invalid_option_keeps_last_valid_value(juju: Juju):
    """The value is kept on every unit, in redis.conf, and across a leader change."""
    good = {"maxmemory": "64M", "maxmemory-policy": "allkeys-lru", "persistence": "none"}
    configure(juju, **good)
    juju.leader = 1
    juju.config = {"maxmemory": "2X", "maxmemory-policy": "lru", "persistence": "no", "timeout": 5}
    for number in range(3):
        shown = juju.config_changed(number).unit_status
        assert isinstance(shown, testing.BlockedStatus)
        assert shown.message.startswith('maxmemory cannot be "2X": set it to ')
        settings = juju.cluster.redises[host(number)].settings
        assert settings["maxmemory-policy"] == "allkeys-lru"
        assert juju.agent_config(number, c.REDIS)["maxMemory"] == {"bytes": 2**26, "percent": 0}
        assert settings["timeout"] == "5", "valid options are still applied"
        lines = juju.file(number, c.REDIS, c.REDIS_CONF).splitlines()
        assert "maxmemory-policy allkeys-lru" in lines
        assert juju.agent_config(number, c.REDIS)["persistence"] == "none"
    juju.config = good
    assert all_active(juju)


def test_new_application_uses_default_for_invalid_option(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
):
    juju = Juju(monkeypatch, tmp_path, 1)
    juju.config = {"maxmemory-policy": "lru", "databases": 0, "down-after": 5}
    juju.form()
    assert juju.cluster.redises[host(0)].settings["maxmemory-policy"] == "noeviction"
    juju.config = {}
    assert all_active(juju)


@pytest.mark.parametrize("value", [-1, 0, 5, 10**9])
def test_out_of_range_value_blocks_and_changes_nothing_until_corrected(juju: Juju, value):
    before = {h: dict(s.options) for h, s in juju.cluster.sentinels.items()}
    files = juju.file(0, c.REDIS, c.REDIS_CONF)
    juju.config = {"down-after": value}
    for number in range(3):
        after = juju.config_changed(number)
        assert isinstance(after.unit_status, testing.BlockedStatus)
        assert "down-after" in after.unit_status.message
    assert {h: s.options for h, s in juju.cluster.sentinels.items()} == before
    assert juju.file(0, c.REDIS, c.REDIS_CONF) == files
    juju.config = {}
    assert all_active(juju)


# Actions


def test_check_service_reports_primary(juju: Juju):
    assert juju.action(0, "check-service") == {
        "result": "Service is running",
        "role": "primary",
        "replicas-in-sync": "2",
        "sentinel": "running",
        "sentinel-primary": host(0),
        "sentinel-primary-unit": "redis-k8s/0",
        "sentinel-quorum": "2",
        "sentinel-majority": "yes",
        "sentinel-replicas": "2",
        "sentinel-others": "2",
    }


def test_check_service_reports_replica(juju: Juju):
    results = juju.action(1, "check-service")
    assert results["result"] == "Service is running"
    assert (results["role"], results["primary"], results["link"]) == ("replica", host(0), "up")
    assert results["primary-unit"] == results["sentinel-primary-unit"] == "redis-k8s/0"


def test_check_service_reports_replica_out_of_sync(juju: Juju):
    juju.cluster.kill(host(0), "redis")
    juju.cluster.advance(0.1)
    results = juju.action(1, "check-service")
    assert (results["result"], results["link"]) == ("Service is not running", "down")


def test_check_service_reports_stopped_services(juju: Juju):
    juju.cluster.kill(host(1))
    results = juju.action(1, "check-service")
    assert results == {"result": "Service is not running", "sentinel": "no answer"}


def test_check_service_is_read_only(juju: Juju):
    juju.cluster.sentinels[host(0)].quorum = 1
    juju.cluster.command_log.clear()
    juju.action(0, "check-service")
    assert commands(juju) <= READS


@pytest.mark.parametrize("number", [0, 1], ids=["leader", "another"])
def test_status_action_lists_all_units_from_any_unit(juju: Juju, number: int):
    juju.cluster.kill(host(2))
    juju.cluster.command_log.clear()
    results = juju.action(number, "status")
    assert results["primary"] == "redis-k8s/0"
    found = {row["unit"]: row for row in json.loads(results["json"])}
    assert list(found) == ["redis-k8s/0", "redis-k8s/1", "redis-k8s/2"]
    assert [row["role"] for row in found.values()] == ["primary", "replica", "no answer"]
    assert found["redis-k8s/1"]["behind"] == 0
    assert found["redis-k8s/1"]["memory"] > 0
    assert found["redis-k8s/1"]["sentinel-primary"] == "redis-k8s/0"
    assert found["redis-k8s/2"]["sentinel"] == "no answer"
    head, *lines = results["table"].splitlines()
    assert head.split()[:4] == ["unit", "role", "link", "behind-bytes"]
    assert [line.split()[:2] for line in lines] == [
        ["redis-k8s/0", "primary"],
        ["redis-k8s/1", "replica"],
        ["redis-k8s/2", "no"],
    ]
    assert commands(juju) <= READS


@pytest.mark.parametrize("number", [0, 1])
def test_any_unit_returns_passwords(juju: Juju, number):
    results = juju.action(number, "get-initial-admin-password")
    assert results == {"redis-password": "admin-pw", "username": "default"}
    assert juju.action(number, "get-sentinel-password") == {
        "sentinel-password": "sentinel-admin-pw"
    }


def test_password_action_fails_before_bootstrap(deploy: Deploy):
    with pytest.raises(testing.ActionFailed, match="has not created the passwords yet"):
        deploy(1).action(0, "get-initial-admin-password")


def test_switchover_moves_primary_without_losing_writes(juju: Juju):
    with juju.cluster.writer() as writer:
        assert juju.action(0, "switchover", unit="redis-k8s/2") == {"primary": "redis-k8s/2"}
        settle(juju)
        writer.wait_for_writes()
    assert juju.cluster.primaries == [host(2)]
    assert writer.lost() == set()
    assert juju.app_data["leader-host"] == host(2)


def test_switchover_without_target_picks_replica(juju: Juju):
    chosen = juju.action(0, "switchover")["primary"]
    assert chosen in ("redis-k8s/1", "redis-k8s/2")
    settle(juju)
    assert juju.cluster.primaries != [host(0)]


@pytest.mark.parametrize(
    "typed", ["redis-k8s/0", "\u00a0redis-k8s/0\n", "\u201credis-k8s/0\u201d"]
)
def test_switchover_to_current_primary_succeeds(juju: Juju, typed: str):
    assert juju.action(0, "switchover", unit=typed) == {"primary": "redis-k8s/0"}


@pytest.mark.parametrize(
    ("number", "unit", "reason"),
    [
        (1, "redis-k8s/2", "Run this action on the leader"),
        (0, "redis-k8s/9", "redis-k8s/9 is not a unit of this application"),
        (0, "nonsense", "nonsense is not a unit of this application"),
    ],
)
def test_invalid_switchover_fails_with_reason(juju: Juju, number, unit, reason):
    with pytest.raises(testing.ActionFailed, match=reason):
        juju.action(number, "switchover", unit=unit)
    assert juju.cluster.primaries == [host(0)]


def test_switchover_to_stopped_replica_fails(juju: Juju):
    juju.cluster.kill(host(2), "redis")
    with pytest.raises(testing.ActionFailed, match="no replica can take over"):
        juju.action(0, "switchover", unit="redis-k8s/2")
    assert juju.cluster.primaries == [host(0)]


def test_failed_switchover_ignores_waits_of_other_features(juju: Juju):
    # No pod agent reports a quorum here, so the leader keeps waiting for one.
    juju.config = {"failover-quorum": True}
    juju.config_changed(0)
    juju.cluster.kill(host(2), "redis")
    with pytest.raises(testing.ActionFailed, match="no replica can take over: redis-k8s/2 does"):
        juju.action(0, "switchover", unit="redis-k8s/2")


def test_failed_switchover_names_silent_primary():
    state = with_redis(at_rest(host=H1), h0=None)
    assert _why_not_switched(state) == "the Redis of redis-k8s/0 does not answer"


def test_switchover_rejected_by_sentinel_fails(juju: Juju):
    refuse(juju, "SENTINEL FAILOVER", "NOGOODSLAVE No suitable replica to promote")
    with pytest.raises(testing.ActionFailed, match="NOGOODSLAVE"):
        juju.action(0, "switchover", unit="redis-k8s/2")
    assert juju.cluster.primaries == [host(0)]


# Refresh


def test_pre_refresh_check_moves_primary_to_lowest_unit(juju: Juju):
    juju.action(0, "switchover", unit="redis-k8s/2")
    settle(juju)
    with juju.cluster.writer() as writer:
        found = juju.action(0, "pre-refresh-check")
        settle(juju)
        writer.wait_for_writes()
    assert juju.cluster.primaries == [host(0)]
    assert writer.lost() == set()
    assert found["primary"] == "redis-k8s/0"
    assert (found["version"], found["compatible-with"]) == (
        "Redis 7.0.15",
        "Redis 7.0.15 or later, and Valkey",
    )
    assert found["rollback-possible-until"].startswith("the handover from redis-k8s/0, ")


def test_failed_pre_refresh_check_keeps_primary(juju: Juju):
    with pytest.raises(testing.ActionFailed, match="Run this action on the leader"):
        juju.action(1, "pre-refresh-check")
    juju.cluster.kill(host(1), "redis")
    with pytest.raises(testing.ActionFailed, match="redis-k8s/1 does not answer"):
        juju.action(0, "pre-refresh-check")
    assert juju.cluster.primaries == [host(0)]


def test_app_status_shows_whether_rollback_is_possible(juju: Juju):
    for number in (1, 2):
        redis = juju.cluster.redises[host(number)]
        redis.version, redis.format = "8.0.2", 12
    assert juju.update_status(0).app_status == testing.ActiveStatus(
        "Refresh to Redis 8.0.2: rollback to Redis 7.0.15 is safe while redis-k8s/0 is the primary"
    )
    with pytest.raises(testing.ActionFailed, match="a refresh is in progress"):
        juju.action(0, "pre-refresh-check")
    juju.action(0, "switchover", unit="redis-k8s/2")
    settle(juju)
    assert juju.update_status(0).app_status == testing.ActiveStatus(
        "Refresh to Redis 8.0.2: the primary redis-k8s/2 runs it, so rollback to Redis "
        "7.0.15 is no longer possible"
    )
