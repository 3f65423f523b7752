# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Keeps this unit's running Redis and Sentinel configured, and on the right primary."""

from collections.abc import Iterator

import constants as c
from core import steps as s
from core.state import ClusterState
from core.values.nodes import SentinelView
from decisions.health import is_primary, knows_latest_epoch
from decisions.settings.redis_config import SENTINEL_OPTIONS, due, max_lag_s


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
    for name, value in SENTINEL_OPTIONS.items():
        if sentinel.options.get(name) != value:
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
