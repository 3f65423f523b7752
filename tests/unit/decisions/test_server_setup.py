# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rollout of the ``modules`` and ``redis-conf`` options."""

import json
from typing import Any

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, RestartRedis, SetAppData, SetRedis, SetUnitData
from core.values.server_setup import Setting, Setup, SetupRequest, SetupView
from decisions.settings import pending_restart, redis_config, restarts, server_setup
from decisions.settings.pending_restart import EXIT, ON_ERROR
from loop.collect_setup import with_missing_modules
from tests.unit.support.states import H0, H1, H2, IMAGE, at_rest, with_redis
from workload import pod_files

SHIPPED = ("/m/redisearch.so", "/m/rejson.so")
JSON = Setup(SetupRequest("json"), ("json",))
OFF = Setup(SetupRequest("none"))
REQUEUE = Requeue(messages.WHY_SETUP)


def restarting(options: str) -> Requeue:
    return Requeue(messages.WHY_RESTARTS.format(options=options))


def state(
    recorded: Setup | None,
    has: tuple[str, ...] = (),
    settings: dict[str, str] | None = None,
    host: str = H0,
    **view: Any,
) -> ClusterState:
    """Return a state with the given modules and settings stored in the peer databag.

    ``has`` lists the modules that each Redis has loaded.
    """
    rest = at_rest(host=host, is_leader=host == H0)
    more = {ON_ERROR: EXIT, **(settings or {})}
    redis = {
        h: replace(each, modules=frozenset(has), settings={**each.settings, **more})
        for h, each in rest.redis.items()
    }
    view.setdefault("request", (recorded or Setup()).request)
    setup = SetupView(recorded=recorded, **view)
    removed = ",".join(each.name for each in setup.in_use.settings if each.is_removed)
    seen = dict.fromkeys(redis, removed) if removed else {}
    return replace(rest, redis=redis, setup=setup, seen_removals=seen)


def test_new_application_loads_and_records_all_modules():
    new = state(None, has=("json", "search"), is_marked_new=True)
    assert server_setup.files_to_load(new, SHIPPED) == SHIPPED
    record = Setup(modules=("json", "search")).encode()
    assert [*server_setup.leader_steps(new)] == [SetAppData(c.SETUP_KEY, record)]
    without = state(None, is_marked_new=True)
    assert [*server_setup.leader_steps(without)] == [SetAppData(c.SETUP_KEY, "")]


def test_new_image_adds_no_modules_to_existing_application():
    for old in (state(None), replace(state(None), initialised=False)):
        assert server_setup.files_to_load(old, SHIPPED) == ()
        assert server_setup.chosen_modules(old, SetupRequest(), SHIPPED) == ()
        assert [*server_setup.leader_steps(old)] == []
    had_all = state(Setup(SetupRequest("all"), ("json",)))
    assert server_setup.chosen_modules(had_all, SetupRequest("all"), SHIPPED) == ("json",)


def test_image_without_required_module_is_unsuitable():
    assert with_missing_modules(state(JSON), IMAGE).missing == ("module json",)
    assert with_missing_modules(state(JSON), replace(IMAGE, modules=SHIPPED)).missing == ()


def test_new_module_waits_until_replicas_are_set_to_panic_on_unknown_commands():
    ready = state(None, request=JSON.request, checked=JSON)
    assert [*server_setup.leader_steps(ready)] == [SetAppData(c.SETUP_KEY, JSON.encode())]
    early = with_redis(ready, h1=at_rest().redis[H1])
    assert [*server_setup.leader_steps(early)] == [REQUEUE]
    assert [*restarts.unit_steps(replace(early, host=H1))] == [SetRedis(H1, ON_ERROR, EXIT)]


def test_unchecked_or_rejected_setup_is_not_recorded():
    assert [*server_setup.leader_steps(state(None, request=JSON.request))] == [REQUEUE]
    assert [*server_setup.leader_steps(state(None, request=JSON.request, problem="no"))] == []


def test_modules_and_static_settings_restart_primary_last():
    threads = Setup(settings=(Setting("io-threads", "4", is_live=False),))
    cases = {"modules": state(JSON), "redis-conf": state(threads, settings={"io-threads": "1"})}
    for option, behind in cases.items():
        assert pending_restart.hosts(behind) == (H1, H2, H0)
        turn = SetAppData(c.REDIS_RESTART_KEY, H1)
        assert [*restarts.leader_steps(behind)] == [restarting(option), turn]
        assert redis_config.due(behind) == {}


def test_removed_setting_is_reset_then_dropped_from_peer_data():
    setup = Setup(settings=(Setting("hz", "10", is_removed=True),))
    before = state(setup, settings={"hz": "50"})
    assert (redis_config.due(before), pending_restart.hosts(before)) == ({"hz": "10"}, ())
    assert [*server_setup.leader_steps(before)] == []
    after = state(setup, settings={"hz": "10"})
    assert [*server_setup.leader_steps(after)] == [SetAppData(c.SETUP_KEY, Setup().encode())]
    assert [*server_setup.leader_steps(with_redis(after, h2=None))] == []


@pytest.mark.parametrize("seen", [{}, {H2: "tcp-backlog"}])
def test_removed_setting_is_kept_until_every_unit_has_seen_the_removal(seen: dict[str, str]):
    setup = Setup(settings=(Setting("hz", "10", is_removed=True),))
    late = replace(state(setup, settings={"hz": "10"}), seen_removals={H0: "hz", H1: "hz", **seen})
    assert [*server_setup.leader_steps(late)] == []
    own = replace(late, host=H2)
    assert [*server_setup.unit_steps(own)] == [SetUnitData(c.REMOVED_SETTINGS_KEY, "hz")]
    with_old_file = own.with_pod(redis=replace(own.pod.redis, current=False))
    assert [*server_setup.unit_steps(with_old_file)] == []


def test_unit_forgets_the_removals_that_the_leader_has_dropped():
    done = replace(state(Setup()), seen_removals={H0: "hz"})
    assert [*server_setup.unit_steps(done)] == [SetUnitData(c.REMOVED_SETTINGS_KEY, "")]
    assert [*server_setup.unit_steps(state(Setup()))] == []


def limited(setup: Setup, settings: dict[str, str]) -> ClusterState:
    """Return a state whose Redis container has a memory limit."""
    found = state(setup, settings=settings)
    return found.with_pod(redis=replace(found.pod.redis, memory_bytes=2**30))


@pytest.mark.parametrize("name", [*c.CLIENT_BOUNDS, *c.MEMORY_SETTINGS])
def test_client_bound_in_redis_conf_overrides_pod_agent(name: str):
    found = limited(Setup(settings=(Setting("hz", "10"), Setting(name, "0"))), {name: "123"})
    assert redis_config.due(found) == {name: "0"}
    files = {file.path: file.text for file in pod_files.redis_files(found, IMAGE)}
    assert json.loads(files[c.CLUSTER_JSON])["clientMemoryOverrides"] == [name]


@pytest.mark.parametrize("name", c.CLIENT_BOUNDS)
def test_removed_client_bound_is_left_to_pod_agent_only_with_memory_limit(name: str):
    setup = Setup(settings=(Setting(name, "0", is_removed=True),))
    assert redis_config.due(state(setup, settings={name: "123"})) == {name: "0"}
    found = limited(setup, {name: "123"})
    assert (redis_config.due(found), redis_config.client_memory_overrides(found)) == ({}, ())
    assert redis_config.manual_change_status(replace(found, applied_settings={name: "0"})) is None
    assert [*server_setup.leader_steps(found)] == [SetAppData(c.SETUP_KEY, Setup().encode())]


def test_removed_replica_buffer_is_always_left_to_pod_agent():
    setup = Setup(settings=(Setting(c.REPLICA_LIMIT, "1 0 0", is_removed=True),))
    assert redis_config.due(state(setup, settings={c.REPLICA_LIMIT: "2 0 0"})) == {}


def test_client_bound_is_applied_again_when_it_returns_to_redis_conf():
    name = c.CLIENT_BOUND_SETTING
    removed = replace(limited(Setup(), {name: "123"}), applied_settings={name: "0"})
    back = limited(Setup(settings=(Setting(name, "0"),)), {name: "123"})
    back = replace(back, applied_settings=redis_config.applied(removed))
    assert redis_config.due(back) == {name: "0"}


def test_stored_settings_are_unchanged_while_redis_conf_is_invalid():
    setup = Setup(settings=(Setting("hz", "10", is_removed=True),))
    refused = state(setup, settings={"hz": "10"}, request=None, problem="remove io-threads")
    assert [*server_setup.leader_steps(refused)] == []


def test_data_is_checked_before_each_restart_that_unloads_module():
    unloading = state(OFF, has=("json",))
    assert server_setup.needs_check(unloading)
    assert [*restarts.leader_steps(unloading)] == [restarting("modules")]
    assert [*restarts.leader_steps(state(OFF, has=("json",), problem="keys"))] == []
    cleared = state(OFF, has=("json",), checked=OFF)
    assert SetAppData(c.REDIS_RESTART_KEY, H1) in restarts.leader_steps(cleared)


def test_aof_is_rewritten_before_unloading_module():
    own = replace(state(OFF, has=("json",), host=H1), restarting=H1)
    assert [*restarts.unit_steps(own)] == [RestartRedis(rewrites_aof=True)]


def test_single_unit_awaits_a_running_rewrite_in_the_step_that_reports_its_timeout():
    own = replace(state(OFF, has=("json",)), restarting=H0, planned=(H0,))
    own = replace(own, redis={H0: replace(own.redis[H0], is_rewriting_aof=True)})
    assert [*restarts.unit_steps(own)] == [RestartRedis(rewrites_aof=True)]


def test_one_restart_applies_all_pending_options():
    both = Setup(JSON.request, JSON.modules, (Setting("io-threads", "4", is_live=False),))
    behind = state(both, settings={"io-threads": "1", "databases": "8"})
    assert restarts.status(behind) == (
        "Restarting Redis to apply databases, modules, redis-conf: waiting for redis-k8s/0, "
        "redis-k8s/1, redis-k8s/2"
    )
