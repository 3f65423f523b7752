# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Restarts each Redis that needs it: one unit at a time, the primary last, after a handover."""

from collections.abc import Iterator

import constants as c
import messages
from core.nodes import RedisView
from core.state import ClusterState
from core.steps import Requeue, RestartRedis, RewriteLog, SetAppData, SetRedis, Step
from decisions import pending_restart, server_setup, upgrade
from decisions.pending_restart import EXIT, ON_ERROR, exits_on_errors


def unit_steps(state: ClusterState) -> Iterator[Step]:
    redis = state.own_redis
    if redis is None or state.is_leaving or state.stopping:
        return
    is_pending = state.host in pending_restart.hosts(state)
    if (is_pending or pending_restart.unrecorded_options(state)) and not exits_on_errors(redis):
        yield SetRedis(state.host, ON_ERROR, EXIT)
    elif is_pending and state.restarting == state.host:
        if not _may_restart(state, redis):
            yield Requeue(pending_restart.reason(state))
            return
        if redis.has_log and server_setup.drops_modules(state, state.host):
            yield RewriteLog()
        yield RestartRedis()


def _may_restart(state: ClusterState, redis: RedisView) -> bool:
    """Whether the Redis of this unit can restart now without loss."""
    if not (state.restart_committed and state.pod.redis.current):
        return False
    if state.failing_over or state.handing_over:
        return False
    if len(state.planned) == 1:
        return state.config.persists and redis.is_logged
    return not redis.is_primary or redis.connected_replicas > 0


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Name the unit that restarts next."""
    if not (state.is_leader and state.asked_all and state.initialised) or state.is_leaving:
        return
    pending = pending_restart.hosts(state)
    if not pending:
        if state.restarting:
            yield SetAppData(c.REDIS_RESTART_KEY, "")
        return
    is_held = server_setup.holds_restarts(state)
    needs_operator = pending_restart.loses_only_copy(state) or (is_held and state.setup.problem)
    if state.stopping or needs_operator:
        return
    yield Requeue(pending_restart.reason(state))
    if is_held or state.restarting in pending or upgrade.upgrade_blocker(state):
        return
    # Each unit sets that on its own Redis first.
    if all(exits_on_errors(state.redis[host]) for host in pending):
        yield SetAppData(c.REDIS_RESTART_KEY, pending[0])


def _awaited_hosts(state: ClusterState) -> tuple[str, ...]:
    return pending_restart.hosts(state) or (state.planned if state.config.more_databases else ())


def only_copy(state: ClusterState) -> str | None:
    """Return that the restart is refused, since it would lose all data."""
    if not (_awaited_hosts(state) and pending_restart.loses_only_copy(state)):
        return None
    return messages.RESTART_ALONE.format(options=pending_restart.options(state))


def status(state: ClusterState) -> str | None:
    hosts = _awaited_hosts(state)
    if not hosts:
        return None
    options = pending_restart.options(state)
    return messages.RESTARTING.format(options=options, units=state.units(hosts))
