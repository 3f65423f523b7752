# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Bootstraps the application: credentials, first primary, services and settings."""

from collections.abc import Iterator

import constants as c
import messages
from core import steps as s
from core.state import ClusterState
from core.values.nodes import SentinelView
from core.values.pod import ContainerView
from decisions.cluster import failover
from decisions.data import foreign_data, recovery
from decisions.health import (
    failing_primary,
    is_primary,
    is_serving,
    knows_all_units,
    knows_latest_epoch,
    too_few_joined,
    why_unreachable,
)
from decisions.security import tls_rollout
from decisions.security.password_rotation import CreateCredentials
from decisions.settings import server_setup
from decisions.settings.redis_config import (
    due,
    keeps_startup_down_after,
    max_lag_s,
    sentinel_options,
)
from decisions.sizes import disk_space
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
    if state.units_known and state.recorded_units != state.planned:
        yield s.SetAppData(c.UNITS_KEY, " ".join(state.planned))
    yield from legacy_upgrade.leader_steps(state)
    is_committed = state.record_committed and state.passwords.are_committed
    if not is_committed and not state.migration_pending:
        yield s.Requeue(messages.WHY_FIRST_RECORD)
    yield from recovery.leader_steps(state)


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


def own_redis_steps(state: ClusterState) -> Iterator[s.Step]:
    redis = state.own_redis
    if redis is None or (state.stopping and not state.is_leaving):
        return
    lag = str(max_lag_s(state))
    # A handover sets min-replicas-max-lag to 0 to disable min-replicas-to-write. Leave that value
    # alone, since the pod agent restores it.
    if redis.settings.get(c.MAX_LAG_SETTING) not in (lag, "0"):
        yield s.SetRedis(state.host, c.MAX_LAG_SETTING, lag)
    yield from (s.SetRedis(state.host, name, value) for name, value in due(state).items())


def own_sentinel_steps(state: ClusterState) -> Iterator[s.Step]:
    sentinel = state.own_sentinel
    if sentinel is None or state.is_leaving:
        return
    if sentinel.primary_host is None:
        # Rewrite the file rather than use SENTINEL MONITOR, which cannot configure scripts.
        primary = state.agreed_primary or state.recorded_primary
        if primary is not None:
            yield s.RenewSentinel(primary)
        return
    agreed = state.agreed_primary or _winner_of_tie(state, sentinel)
    if agreed and agreed != sentinel.primary_host and _has_stale_primary(state, sentinel, agreed):
        yield s.RenewSentinel(agreed)
        return
    if promoted := _missed_failover(state, sentinel):
        yield s.RenewSentinel(promoted)
        return
    for name, value in sentinel_options(state).items():
        waits = name == "down-after-milliseconds" and keeps_startup_down_after(state, sentinel)
        if sentinel.options.get(name) != value and not waits:
            yield s.SetSentinel(state.host, name, value)


def _winner_of_tie(state: ClusterState, sentinel: SentinelView) -> str | None:
    """Return the only primary, if Sentinels with the same epoch are split evenly over it."""
    views = [state.sentinels[host] for host in state.planned if host in state.sentinels]
    named = [view.primary_host for view in views if view.config_epoch == sentinel.config_epoch > 0]
    serving = [host for host in state.planned if is_primary(state, host) or state.is_loading(host)]
    if len(serving) == 1 and 2 * named.count(serving[0]) == len(named) == len(state.planned):
        return serving[0]
    return None


def _has_stale_primary(state: ClusterState, sentinel: SentinelView, agreed: str) -> bool:
    """Whether the local Sentinel is stuck on a primary that the majority has replaced."""
    # After two quick failovers, a Sentinel can have the latest epoch but still name the former
    # primary. It never corrects itself, because it only adopts configurations with a higher epoch.
    epochs = [v.config_epoch for v in state.sentinels.values() if v.primary_host == agreed]
    is_settled = is_primary(state, agreed) and not (state.failing_over or state.handing_over)
    return is_settled and sentinel.config_epoch >= max(epochs)


def _missed_failover(state: ClusterState, sentinel: SentinelView) -> str | None:
    """Return the primary of a later failover, if no Sentinel would tell the local one of it."""
    # A new Sentinel starts with the recorded primary. If that one is down and already replaced,
    # it may share no Redis with the other Sentinels, and then they never discover each other.
    monitored = sentinel.primary_host or ""
    is_new = not (sentinel.config_epoch or sentinel.others)
    if not is_new or is_primary(state, monitored) or state.is_loading(monitored):
        return None
    later = {host: view for host, view in state.sentinels.items() if view.config_epoch}
    if any(state.host in view.others or view.failing_over for view in later.values()):
        return None
    named = {view.primary_host for host, view in later.items() if knows_latest_epoch(state, host)}
    units = [host for host in (*state.planned, *state.leaving) if host in named]
    return None if monitored in named else min(units, default=None)


def write_failure_steps(state: ClusterState) -> Iterator[s.Step]:
    """Poll while the application's status says that the primary rejects writes.

    No event tells the leader that writes have resumed.
    """
    if not state.is_active_leader:
        return
    # A primary on this unit is covered by ``requeue_steps``.
    if failing_primary(state) not in (None, state.host):
        yield s.Requeue(messages.WHY_NO_WRITES)


def requeue_steps(state: ClusterState) -> Iterator[s.Step]:
    """Schedule another hook while this unit waits for a change that triggers no Juju event."""
    if state.stopping or state.is_leaving or state.recorded_primary is None:
        return
    if c.REDIS not in state.pod.redis.running:
        return
    redis, sentinel = state.own_redis, state.own_sentinel
    # No need to poll for units that have yet to join: each one triggers an event.
    joins = bool(state.not_joined)
    if sentinel is not None and not sentinel.has_majority and too_few_joined(state):
        return
    if redis is None or sentinel is None:
        yield s.Requeue(why_unreachable(state))
    elif (
        not is_serving(redis)
        or redis.fails_writes
        or not redis.persists
        or (not redis.is_primary and redis.priority == c.NOT_ELIGIBLE)
    ):
        yield s.Requeue(messages.WHY_NOT_SERVING)
    elif not sentinel.has_majority or not (joins or knows_all_units(state, sentinel, state.host)):
        # Poll until Sentinel knows all units. A change of primary needs no polling, because the
        # leader writes it to the peer databag, which triggers an event.
        yield s.Requeue(messages.WHY_NOT_COMPLETE)
    elif disk_space.full(state) and not state.config.persists:
        # Only with persistence does the pod agent report that there is room again.
        yield s.Requeue(messages.VOLUME_FULL)
