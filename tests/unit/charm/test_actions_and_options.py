# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm, when an operator sets options, runs actions or refreshes it."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import ops
import pytest
from ops import testing

import constants as c
import messages
from core.options import Config
from core.state import ClusterState
from decisions.redis_config import sentinel_options
from tests.unit.support.juju import MEMORY_BYTES, Juju, host, image_of
from tests.unit.support.whole_charm import (
    ACTIVE,
    READS,
    Deploy,
    commands,
    is_quiet,
    refuse,
    settle,
)

# Configuration


def test_a_changed_option_reaches_the_sentinels_and_redis(juju: Juju):
    juju.config = {"down-after": 5000}
    for number in range(3):
        juju.run(number, lambda on, _: on.config_changed())
    wanted = sentinel_options(ClusterState("redis-k8s", host(0), config=Config(5000)))
    for watcher in juju.cluster.sentinels.values():
        assert watcher.options["down-after-milliseconds"] == "5000"
        assert watcher.options | watcher.periods_ms == wanted
    assert juju.cluster.redises[host(1)].settings["min-replicas-max-lag"] == "3"


def test_options_of_redis_reach_each_unit_and_its_next_start(juju: Juju):
    juju.config = {"maxmemory": "64M", "maxmemory-policy": "allkeys-lru"}
    for number in range(3):
        juju.run(number, lambda on, _: on.config_changed())
        settings = juju.cluster.redises[host(number)].settings
        assert settings["maxmemory"] == "67108864"
        assert settings["maxmemory-policy"] == "allkeys-lru"
        lines = juju.file(number, c.REDIS, c.REDIS_CONF).splitlines()
        assert {"maxmemory 67108864", "maxmemory-policy allkeys-lru"} <= set(lines)
    assert is_quiet(juju)


def test_sentinels_know_the_primary_by_the_name_that_was_chosen_first(deploy: Deploy):
    juju = deploy(3)
    juju.config = {"primary-name": "my primary"}
    assert juju.update_status(0).unit_status.message.startswith(
        'primary-name cannot be "my primary": set it to letters'
    )
    juju.config = {"primary-name": "primary"}
    juju.cluster.app = "primary"
    settle(juju)
    assert is_quiet(juju)

    def names() -> set[str]:
        found = set()
        for number in range(3):
            conf = juju.file(number, c.SENTINEL, c.SENTINEL_CONF)
            found |= set(re.findall(r"^sentinel monitor (\S+)", conf, re.MULTILINE))
            for container in (c.REDIS, c.SENTINEL):
                found.add(juju.known(number, container)["masterName"])
        return found

    assert names() == {"primary"}
    juju.config = {"primary-name": "other"}
    after = juju.run(0, lambda on, _: on.config_changed())
    assert after.unit_status == ops.BlockedStatus(messages.NAME_STAYS.format(name="primary"))
    assert names() == {"primary"}


def changed(juju: Juju, **config: Any) -> list[dict[str, str]]:
    """Change options, and return the settings of each Redis then."""
    juju.config = {name.replace("_", "-"): value for name, value in config.items()}
    for number in range(3):
        juju.run(number, lambda on, _: on.config_changed())
    return [juju.cluster.redises[host(number)].settings for number in range(3)]


def test_the_memory_for_data_is_a_share_of_what_the_container_may_take(juju: Juju):
    percent = MEMORY_BYTES // 100
    assert juju.cluster.redises[host(0)].settings["maxmemory"] == str(MEMORY_BYTES * 60 // 100)
    for settings in changed(juju, maxmemory="25%"):
        assert int(settings["maxmemory"]) // percent == 25
    assert is_quiet(juju)


def test_without_a_memory_limit_a_share_is_none_which_shows_where_somebody_chose_it(juju: Juju):
    for number in range(3):
        for name in (c.REDIS, c.SENTINEL):
            juju.set_container(number, name, execs=image_of(memory_bytes=None))
    assert {s["maxmemory"] for s in changed(juju, timeout=1)} == {"0"}
    assert juju.update_status(0).app_status == ACTIVE
    assert {s["maxmemory"] for s in changed(juju, maxmemory="25%")} == {"0"}
    assert juju.update_status(0).app_status == testing.ActiveStatus(messages.NO_LIMIT)
    changed(juju, maxmemory="0")
    assert is_quiet(juju)


def test_a_part_of_a_setting_with_classes_leaves_the_others(juju: Juju):
    for settings in changed(juju, client_output_buffer_limit_pubsub="64M 0 0"):
        shown = settings["client-output-buffer-limit"]
        assert shown == "normal 0 0 0 slave 9 8 60 pubsub 67108864 0 0"
    assert is_quiet(juju)


def test_what_was_set_by_hand_stays_until_the_option_changes_and_shows(juju: Juju):
    juju.remembers = True
    juju.update_status(1)
    own = juju.cluster.redises[host(1)].settings
    own["timeout"] = "77"
    for _ in range(2):
        shown = juju.run(1, lambda on, _: on.config_changed()).unit_status
        assert shown == testing.ActiveStatus(messages.BY_HAND.format(settings="timeout 77"))
        assert own["timeout"] == "77"
    assert changed(juju, timeout=5)[1]["timeout"] == "5"
    assert juju.run(1, lambda on, _: on.config_changed()).unit_status == ACTIVE


def test_an_option_that_redis_refuses_blocks_with_its_reason(juju: Juju):
    refuse(juju, "CONFIG SET", "not so many clients")
    juju.config = {"maxclients": 10**6}
    shown = juju.run(1, lambda on, _: on.config_changed()).unit_status
    assert isinstance(shown, testing.BlockedStatus)
    assert shown.message.startswith("Redis rejected an option: ")
    assert "not so many clients" in shown.message


def test_databases_are_added_by_one_redis_after_the_other_and_the_primary_is_the_last(juju: Juju):
    assert "databases 16" in juju.file(0, c.REDIS, c.REDIS_CONF).splitlines()
    juju.config = {"databases": 32}
    shown = juju.run(0, lambda on, _: on.config_changed()).app_status
    units = "redis-k8s/0, redis-k8s/1, redis-k8s/2"
    assert shown == testing.MaintenanceStatus(
        messages.RESTARTING.format(options="databases", units=units)
    )
    order: list[int] = []
    for _ in range(60):
        for number in range(3):
            juju.update_status(number)
            nodes = [juju.cluster.redises[host(n)] for n in range(3)]
            assert sum(not node.running for node in nodes) <= 1
            has = [n for n in range(3) if nodes[n].settings["databases"] == "32"]
            order += [n for n in has if n not in order]
            juju.cluster.advance(0.5)
    assert order == [1, 2, 0]
    assert juju.app_data["databases"] == "32" and not juju.app_data.get("restart")
    assert is_quiet(juju)


def test_there_are_never_fewer_databases(juju: Juju):
    juju.config = {"databases": 8}
    shown = juju.run(0, lambda on, _: on.config_changed()).unit_status
    assert isinstance(shown, testing.BlockedStatus)
    assert shown.message.startswith('databases cannot be "8": set it to 16 or more')
    juju.config = {}
    assert is_quiet(juju)


def test_the_last_good_value_stays_where_the_next_is_refused(juju: Juju):
    """On every unit, in the file for its next start, and whoever leads then."""
    good = {"maxmemory": "64M", "maxmemory-policy": "allkeys-lru", "persistence": "none"}
    juju.config = good
    for number in range(3):
        juju.run(number, lambda on, _: on.config_changed())
    juju.leader = 1
    juju.config = {"maxmemory": "2X", "maxmemory-policy": "lru", "persistence": "no", "timeout": 5}
    for number in range(3):
        shown = juju.run(number, lambda on, _: on.config_changed()).unit_status
        assert isinstance(shown, testing.BlockedStatus)
        assert shown.message.startswith('maxmemory cannot be "2X": set it to ')
        settings = juju.cluster.redises[host(number)].settings
        assert (settings["maxmemory"], settings["maxmemory-policy"]) == ("67108864", "allkeys-lru")
        assert settings["timeout"] == "5", "the others are taken"
        lines = juju.file(number, c.REDIS, c.REDIS_CONF).splitlines()
        assert {"maxmemory 67108864", "maxmemory-policy allkeys-lru"} <= set(lines)
        assert juju.known(number, c.REDIS)["persistence"] == "none"
    juju.config = good
    assert is_quiet(juju)


def test_a_new_application_starts_with_the_default_of_a_wrong_option(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
):
    juju = Juju(monkeypatch, tmp_path, 1)
    juju.config = {"maxmemory-policy": "lru", "databases": 0, "down-after": 5}
    juju.form()
    assert juju.cluster.redises[host(0)].settings["maxmemory-policy"] == "noeviction"
    juju.config = {}
    assert is_quiet(juju)


@pytest.mark.parametrize("value", [-1, 0, 5, 10**9])
def test_a_value_out_of_bounds_blocks_and_changes_nothing(juju: Juju, value):
    before = {h: dict(s.options) for h, s in juju.cluster.sentinels.items()}
    files = juju.file(0, c.REDIS, c.REDIS_CONF)
    juju.config = {"down-after": value}
    for number in range(3):
        after = juju.run(number, lambda on, _: on.config_changed())
        assert isinstance(after.unit_status, testing.BlockedStatus)
        assert "down-after" in after.unit_status.message
    assert {h: s.options for h, s in juju.cluster.sentinels.items()} == before
    assert juju.file(0, c.REDIS, c.REDIS_CONF) == files


def test_a_value_set_right_again_is_active_again(juju: Juju):
    juju.config = {"down-after": 5}
    juju.update_status(0)
    juju.config = {}
    assert is_quiet(juju)


# Actions


def test_check_service_on_the_primary(juju: Juju):
    assert juju.action(0, "check-service") == {
        "result": "Service is running",
        "role": "primary",
        "replicas-in-sync": "2",
        "replicas-in-step": "2",
        "sentinel": "running",
        "sentinel-primary": host(0),
        "sentinel-primary-unit": "redis-k8s/0",
        "sentinel-quorum": "2",
        "sentinel-majority": "yes",
        "sentinel-replicas": "2",
        "sentinel-others": "2",
    }


def test_check_service_on_a_replica(juju: Juju):
    results = juju.action(1, "check-service")
    assert results["result"] == "Service is running"
    assert (results["role"], results["primary"], results["link"]) == ("replica", host(0), "up")
    assert results["primary-unit"] == results["sentinel-primary-unit"] == "redis-k8s/0"


def test_check_service_says_when_a_replica_is_not_in_sync(juju: Juju):
    juju.cluster.kill(host(0), "redis")
    juju.cluster.advance(0.1)
    results = juju.action(1, "check-service")
    assert (results["result"], results["link"]) == ("Service is not running", "down")


def test_check_service_with_nothing_running(juju: Juju):
    juju.cluster.kill(host(1))
    results = juju.action(1, "check-service")
    assert results == {"result": "Service is not running", "sentinel": "no answer"}


def test_check_service_changes_nothing(juju: Juju):
    juju.cluster.sentinels[host(0)].quorum = 1
    juju.cluster.asked.clear()
    juju.action(0, "check-service")
    assert commands(juju) <= READS


@pytest.mark.parametrize("number", [0, 1], ids=["leader", "another"])
def test_status_shows_all_units_on_any(juju: Juju, number: int):
    juju.cluster.kill(host(2))
    juju.cluster.asked.clear()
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
def test_every_unit_returns_the_passwords(juju: Juju, number):
    results = juju.action(number, "get-initial-admin-password")
    assert results == {"redis-password": "admin-pw", "username": "default"}
    assert juju.action(number, "get-sentinel-password") == {
        "sentinel-password": "sentinel-admin-pw"
    }


def test_before_there_are_passwords_the_actions_say_so(deploy: Deploy):
    with pytest.raises(testing.ActionFailed, match="has not created the passwords yet"):
        deploy(1).action(0, "get-initial-admin-password")


def test_a_switchover_moves_the_primary_and_loses_nothing(juju: Juju):
    with juju.cluster.writer() as writer:
        assert juju.action(0, "switchover", unit="redis-k8s/2") == {"primary": "redis-k8s/2"}
        settle(juju)
        writer.go_on()
    assert juju.cluster.primaries == [host(2)]
    assert writer.lost() == set()
    assert juju.app_data["leader-host"] == host(2)


def test_a_switchover_without_a_unit_chooses_one(juju: Juju):
    chosen = juju.action(0, "switchover")["primary"]
    assert chosen in ("redis-k8s/1", "redis-k8s/2")
    settle(juju)
    assert juju.cluster.primaries != [host(0)]


@pytest.mark.parametrize(
    "typed", ["redis-k8s/0", "\u00a0redis\u2011k8s/0\n", "\u201credis-k8s/0\u201d"]
)
def test_a_switchover_to_the_primary_is_done_already(juju: Juju, typed: str):
    assert juju.action(0, "switchover", unit=typed) == {"primary": "redis-k8s/0"}


@pytest.mark.parametrize(
    ("number", "unit", "reason"),
    [
        (1, "redis-k8s/2", "Run this action on the leader"),
        (0, "redis-k8s/9", "redis-k8s/9 is not a unit of this application"),
        (0, "nonsense", "nonsense is not a unit of this application"),
    ],
)
def test_a_switchover_that_cannot_be_says_why(juju: Juju, number, unit, reason):
    with pytest.raises(testing.ActionFailed, match=reason):
        juju.action(number, "switchover", unit=unit)
    assert juju.cluster.primaries == [host(0)]


def test_a_switchover_with_nobody_in_sync_fails_and_says_why(juju: Juju):
    juju.cluster.kill(host(2), "redis")
    with pytest.raises(testing.ActionFailed, match="no replica can take over"):
        juju.action(0, "switchover", unit="redis-k8s/2")
    assert juju.cluster.primaries == [host(0)]


def test_a_switchover_that_sentinel_refuses_fails_and_says_why(juju: Juju):
    refuse(juju, "SENTINEL FAILOVER", "NOGOODSLAVE No suitable replica to promote")
    with pytest.raises(testing.ActionFailed, match="NOGOODSLAVE"):
        juju.action(0, "switchover", unit="redis-k8s/2")
    assert juju.cluster.primaries == [host(0)]


# Refresh


def test_the_check_before_a_refresh_moves_the_primary_to_the_unit_that_goes_last(juju: Juju):
    juju.action(0, "switchover", unit="redis-k8s/2")
    settle(juju)
    with juju.cluster.writer() as writer:
        found = juju.action(0, "pre-refresh-check")
        settle(juju)
        writer.go_on()
    assert juju.cluster.primaries == [host(0)]
    assert writer.lost() == set()
    assert found["primary"] == "redis-k8s/0"
    assert (found["version"], found["compatible-with"]) == (
        "Redis 7.0.15",
        "Redis 7.0.15 or later, and Valkey",
    )
    assert found["rollback-possible-until"].startswith("the handover from redis-k8s/0, ")


def test_the_check_before_a_refresh_says_what_is_in_the_way_and_moves_nothing(juju: Juju):
    with pytest.raises(testing.ActionFailed, match="Run this action on the leader"):
        juju.action(1, "pre-refresh-check")
    juju.cluster.kill(host(1), "redis")
    with pytest.raises(testing.ActionFailed, match="redis-k8s/1 does not answer"):
        juju.action(0, "pre-refresh-check")
    assert juju.cluster.primaries == [host(0)]


def test_the_leader_says_how_long_there_is_a_way_back(juju: Juju):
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
