# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Brings Redis up: the leader records what all units need, and each starts its services."""

from collections.abc import Iterator

import constants as c
import messages
from core import steps as s
from core.state import ClusterState
from core.values.pod import ContainerView
from decisions.cluster import failover
from decisions.data import foreign_data, recovery
from decisions.security import tls_rollout
from decisions.security.password_rotation import CreateCredentials
from decisions.settings import server_setup
from decisions.upgrades import legacy_upgrade


def record_steps(state: ClusterState) -> Iterator[s.Step]:
    """Store the passwords, options, unit list and first primary in Juju.

    Services start only in a later hook, once Juju has committed these values.
    """
    yield from legacy_upgrade.unit_steps(state)
    if not state.is_leader or state.is_leaving:
        return
    if state.credentials is None:
        yield CreateCredentials()
    for key, text in state.config.record_changes.items():
        yield s.SetAppData(key, text)
    if state.recorded_primary is None and state.config.primary_name is not None:
        if state.config.primary_name:
            yield s.SetAppData(c.PRIMARY_NAME_KEY, state.config.primary_name)
        if state.config.databases != c.DATABASES:
            yield s.SetAppData(c.DATABASES_KEY, str(state.config.databases))
        yield s.SetAppData(c.PRIMARY_KEY, state.agreed_primary or state.host)
        if not state.passwords.are_in_databag:
            yield s.SetAppData(c.FIRST_UNITS_KEY, " ".join(state.planned))
    if _are_all_units_new(state):
        yield s.SetAppData(c.PRIMARY_KEY, state.agreed_primary or state.host)
    if state.units_known and state.recorded_units != state.planned:
        yield s.SetAppData(c.UNITS_KEY, " ".join(state.planned))
    yield from legacy_upgrade.leader_steps(state)
    is_committed = state.record_committed and state.passwords.are_committed
    if not is_committed and not state.migration_pending:
        yield s.Requeue(messages.WHY_FIRST_RECORD)
    yield from recovery.leader_steps(state)


def _are_all_units_new(state: ClusterState) -> bool:
    """Whether none of the recorded units is left, as when Juju 4.1 has scaled to zero and back.

    Sentinels find each other only through a Redis, so they must not start with that primary.
    Before 4.1 the numbers return, so a missing unit may only be late, and have the newest data.
    """
    if not state.removes_lowest_units:
        return False
    present = {*state.planned, *state.leaving}
    recorded = {state.recorded_primary, *state.recorded_units}
    return state.units_known and bool(state.recorded_units) and present.isdisjoint(recorded)


def workload_steps(state: ClusterState) -> Iterator[s.Step]:
    for name, container in state.containers.items():
        # The image's own services would occupy the charm's ports.
        yield from (s.StopService(name, service) for service in sorted(container.foreign))
        if container.lacks_agent:
            yield s.InstallAgent(name)
    if state.credentials is None or state.recorded_primary is None:
        return
    # Juju retries an interrupted `stop` hook in the replacement pod. That pod is not really
    # stopping, so its services must start.
    is_new_pod = not (state.is_leaving or any(each.services for each in state.containers.values()))
    is_ending = state.stopping and not (is_new_pod or failover.is_needed(state))
    if failover.has_shut_down(state) or is_ending:
        return
    if not (state.record_committed and state.passwords.are_committed):
        return
    if _are_all_units_new(state) and not state.volume.has_sentinel_conf:
        return
    if tls_rollout.lacks_certificate(state):
        # TLS is on but there is no certificate. Never fall back to plain text.
        return
    if foreign_data.holds_servers(state):
        return
    # The mark is written with sentinel.conf. That can fail, so the servers start in the next pass.
    may_start = not foreign_data.needs_mark(state)
    if _can_run(state, c.SENTINEL):
        if not state.pod.sentinel.current:
            yield s.WriteFiles(c.SENTINEL)
        if c.SENTINEL not in state.pod.sentinel.running:
            # Sync /etc/hosts first: without DNS, each lookup blocks Sentinel for seconds.
            if c.HELPERS_SERVICE not in state.pod.sentinel.running:
                yield s.StartService(c.SENTINEL, c.HELPERS_SERVICE)
            if not state.volume.has_sentinel_conf:
                yield s.WriteSentinelConf(state.recorded_primary)
            if may_start:
                yield s.StartService(c.SENTINEL, c.SENTINEL)
        yield from _helper_steps(c.SENTINEL, state.pod.sentinel)
    if _can_run(state, c.REDIS) and not server_setup.holds_first_start(state):
        starts = may_start and c.REDIS not in state.pod.redis.running
        if starts and state.volume.data_time != state.data_times.get(state.host):
            data_time = "" if state.volume.data_time is None else str(state.volume.data_time)
            yield s.SetUnitData(c.DATA_TIME_KEY, data_time)
        if not state.pod.redis.current:
            yield s.WriteFiles(c.REDIS)
        elif state.volume.unusable_path:
            yield s.ChownVolume()
        if starts:
            if state.recorded_primary == state.host and not state.initialised:
                yield s.AllowEmptyPrimary()
            yield s.StartService(c.REDIS, c.REDIS)
        yield from recovery.unit_steps(state)
        yield from _helper_steps(c.REDIS, state.pod.redis)


def _can_run(state: ClusterState, name: str) -> bool:
    """Whether a container meets all requirements of the charm's services."""
    container = state.containers[name]
    return container.ready and not container.lacks_agent and name not in state.missing


def _helper_steps(name: str, container: ContainerView) -> Iterator[s.Step]:
    for helper in sorted(container.services - container.running - {name}):
        yield s.StartService(name, helper)
