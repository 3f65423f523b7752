# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Plans for bootstrap, service start and steady state."""

import pytest
from msgspec.structs import replace

import constants as c
from core.parsers.options import Config
from core.state import ClusterState, PasswordsView
from core.steps import (
    AllowEmptyPrimary,
    ChownVolume,
    SetAppData,
    SetUnitData,
    StartService,
    WriteFiles,
    WriteSentinelConf,
)
from core.triggers import Stop, Switchover
from core.values.pod import ContainerView, PodView
from decisions.health import needs_all_hosts
from decisions.plan import next_steps
from decisions.security.password_rotation import CreateCredentials
from tests.unit.support.plans import (
    READY,
    RUNNING_REDIS,
    acting_steps,
    bootstrapping,
    of_kind,
    reasons,
    written,
)
from tests.unit.support.states import APP, H0, H1, H2, at_rest

# Steady state


@pytest.mark.parametrize("size", [1, 2, 3, 5])
@pytest.mark.parametrize("is_leader", [True, False])
def test_stable_state_needs_no_steps(size, is_leader):
    for host in at_rest(size).planned:
        assert next_steps(at_rest(size, host=host, is_leader=is_leader)) == ()


IDLE = {
    "any unit may stay primary": at_rest(of=H2),
    "no peer relation": ClusterState(app=APP, host=H0, is_leader=True, has_peer_relation=False),
    "new non-leader": ClusterState(app=APP, host=H1, planned=(H0, H1), pod=PodView(redis=READY)),
    "new departing leader": ClusterState(APP, H0, is_leader=True, leaving=frozenset({H0})),
}


@pytest.mark.parametrize("state", IDLE.values(), ids=IDLE)
def test_no_steps_are_planned(state: ClusterState):
    assert next_steps(state) == ()


@pytest.mark.parametrize(
    ("changes", "asks_all"),
    [
        ({"is_leader": True}, True),
        ({"is_leader": False}, False),
        ({"is_leader": False, "leaving": frozenset({H0})}, True),
        ({"is_leader": False, "trigger": Switchover(None)}, True),
    ],
)
def test_all_hosts_are_queried_by_leader_by_departing_unit_and_for_switchover(changes, asks_all):
    assert needs_all_hosts(replace(at_rest(), **changes)) is asks_all


# Bootstrap


def test_leader_records_passwords_and_primary_before_starting():
    state = ClusterState(app=APP, host=H0, is_leader=True, planned=(H0,), record_committed=False)
    state = state.with_passwords(are_committed=False).with_pod(redis=READY, sentinel=READY)
    assert acting_steps(state) == (
        CreateCredentials(),
        SetAppData(c.PRIMARY_KEY, H0),
        SetAppData(c.FIRST_UNITS_KEY, H0),
        SetAppData(c.UNITS_KEY, H0),
        SetAppData(c.SCALED_UNITS_KEY, f"0 {H0}"),
        SetAppData(c.SETUP_KEY, "new"),
    )
    assert reasons(state) == ["the leader is recording the first primary"]


def test_primary_name_is_recorded_with_first_primary():
    state = replace(at_rest(), recorded_primary=None, initialised=False, sentinels={})
    chosen = replace(state, config=Config(primary_name="primary"))
    assert acting_steps(chosen)[:2] == (
        SetAppData(c.PRIMARY_NAME_KEY, "primary"),
        SetAppData(c.PRIMARY_KEY, H0),
    )
    wrong = replace(state, config=Config(primary_name=None, problem="primary-name cannot be …"))
    assert not written(acting_steps(wrong), c.PRIMARY_KEY)


def test_lost_primary_record_is_rebuilt_from_sentinels():
    state = replace(at_rest(of=H2), recorded_primary=None, record_committed=False)
    assert written(acting_steps(state), c.PRIMARY_KEY) == [H2]


@pytest.mark.parametrize(
    "kept", [{"record_committed": False}, {"passwords": PasswordsView(are_committed=False)}]
)
def test_services_do_not_start_before_juju_commits_state(kept):
    state = replace(bootstrapping(), **kept)
    assert acting_steps(state) == ()
    assert reasons(state) == ["the leader is recording the first primary"]


# Workloads


def test_first_primary_may_start_empty():
    assert acting_steps(bootstrapping()) == (
        WriteFiles("sentinel"),
        StartService("sentinel", "helpers"),
        WriteSentinelConf(H0),
        StartService("sentinel", "sentinel"),
        WriteFiles("redis"),
        AllowEmptyPrimary(),
        StartService("redis", "redis"),
    )


def test_other_units_may_not_start_as_empty_primary():
    steps = acting_steps(bootstrapping(host=H1, is_leader=False))
    assert AllowEmptyPrimary() not in steps
    assert StartService("redis", "redis") in steps


def test_initialised_application_allows_no_empty_primary():
    assert AllowEmptyPrimary() not in acting_steps(bootstrapping(initialised=True))


@pytest.mark.parametrize(
    "changes",
    [
        {"trigger": Stop(), "leaving": frozenset({H0}), "planned": ()},
        {"credentials": None, "is_leader": False},
        {"recorded_primary": None, "is_leader": False},
        {"pod": PodView()},
    ],
    ids=lambda changes: next(iter(changes)),
)
def test_no_start_before_prerequisites_are_met(changes):
    assert acting_steps(bootstrapping(**changes)) == ()


def test_stop_hook_starts_services_only_in_new_pod():
    assert StartService(c.REDIS, c.REDIS) in acting_steps(bootstrapping(trigger=Stop()))
    ended = replace(RUNNING_REDIS, running=frozenset())
    assert acting_steps(bootstrapping(trigger=Stop()).with_pod(redis=ended)) == ()
    gone = ContainerView()
    assert acting_steps(bootstrapping(trigger=Stop()).with_pod(redis=gone, sentinel=ended)) == ()


def test_containers_start_independently():
    assert StartService("redis", "redis") in acting_steps(
        bootstrapping().with_pod(sentinel=ContainerView())
    )
    steps = acting_steps(bootstrapping().with_pod(redis=ContainerView()))
    assert StartService("sentinel", "sentinel") in steps


def test_existing_sentinel_conf_is_kept():
    steps = acting_steps(bootstrapping().with_volume(has_sentinel_conf=True))
    assert not of_kind(steps, WriteSentinelConf)
    assert StartService("sentinel", "sentinel") in steps


def test_changed_files_are_written_without_restart():
    state = at_rest().with_pod(redis=replace(RUNNING_REDIS, current=False))
    assert next_steps(state) == (WriteFiles("redis"),)
    stale = replace(at_rest().pod.sentinel, current=False)
    assert next_steps(at_rest().with_pod(sentinel=stale)) == (WriteFiles("sentinel"),)


def test_auxiliary_services_are_started():
    services = frozenset({"redis", "redis_exporter", "helpers"})
    state = at_rest().with_pod(redis=replace(RUNNING_REDIS, services=services))
    helpers = ("helpers", "redis_exporter")
    assert next_steps(state) == tuple(StartService("redis", helper) for helper in helpers)


def test_data_timestamp_is_published_before_redis_starts():
    state = bootstrapping(initialised=True).with_volume(data_time=7.0)
    publish = SetUnitData(c.DATA_TIME_KEY, "7.0")
    steps = acting_steps(state)
    assert steps.index(publish) < steps.index(StartService("redis", "redis"))
    assert publish not in acting_steps(replace(state, data_times={H0: 7.0}))
    assert publish in acting_steps(replace(state, data_times={H0: 6.0}))


def test_data_timestamp_is_cleared_for_empty_volume():
    state = bootstrapping(initialised=True).with_volume(data_time=None)
    assert SetUnitData(c.DATA_TIME_KEY, "") in acting_steps(replace(state, data_times={H0: 6.0}))
    assert SetUnitData(c.DATA_TIME_KEY, "") not in acting_steps(state)


def test_data_timestamp_stays_while_redis_runs():
    assert acting_steps(replace(at_rest(), data_times={H0: 6.0})) == ()


def test_inaccessible_files_are_chowned_in_a_running_pod():
    state = at_rest().with_volume(unusable_path="/var/lib/redis/appendonlydir")
    assert acting_steps(state) == (ChownVolume(),)
