# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rolling restarts. The leader grants one lock, to one Redis or one Sentinel at a time.

Redis restarts to apply an option. The primary restarts last, after handing over its role.
Sentinel restarts to load new certificates (see ``tls_rollout``), and has priority over Redis.

The leader writes the lock holder to the peer databag, under ``REDIS_RESTART_KEY`` or
``SENTINEL_RESTART_KEY``.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, RestartRedis, SetAppData, SetRedis, Step, WriteFiles
from core.values.nodes import RedisView
from decisions.cluster import redundancy
from decisions.security import tls_rollout
from decisions.settings import pending_restart, server_setup
from decisions.settings.pending_restart import EXIT, ON_ERROR, exits_on_errors
from decisions.upgrades import upgrade

MAX_SENTINEL_DELAY_S = 300
"""How long a Sentinel restart waits for the application to become healthy. Without a limit, a unit
that stays down could delay the restart until Sentinel's certificate expires."""
_DELAYED_UNTIL = "delayed-until:"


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
        if state.setup.depends_on_version:
            # The files may be from a time when the version was unknown.
            yield WriteFiles(c.REDIS)
        yield RestartRedis(rewrites_aof=_needs_rewrite(state, redis))


def _needs_rewrite(state: ClusterState, redis: RedisView) -> bool:
    return redis.aof_enabled and server_setup.drops_modules(state, state.host)


def _may_restart(state: ClusterState, redis: RedisView) -> bool:
    """Whether the local Redis can restart now without losing data."""
    if not (state.restart_committed and state.pod.redis.current):
        return False
    if state.failing_over or state.handing_over:
        return False
    if len(state.planned) == 1:
        # The rewrite itself waits for a complete AOF, and reports if that takes too long.
        return state.config.persists and (redis.is_aof_complete or _needs_rewrite(state, redis))
    return _are_others_in_sync(state, redis)


def _are_others_in_sync(state: ClusterState, redis: RedisView) -> bool:
    """Whether the other units have the data. A drain may have begun since the lock was granted."""
    primary = redis if redis.is_primary else state.redis.get(redis.primary_host or "")
    if primary is None:
        return False
    # The primary's count also includes external replicas, a standby and the archiver.
    in_sync = min(primary.connected_replicas, len(primary.replicas.intersection(state.planned)))
    is_counted = redis.is_primary or redis.link_up
    return 1 + in_sync - is_counted >= len(state.planned) - 1


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Grant the restart lock to the next server that needs it, or release it."""
    if not state.is_leader:
        return
    if requests := tls_rollout.restart_requests(state):
        yield from _grant_to_sentinel(state, requests)
        return
    if state.tls.sentinel_lock:
        yield SetAppData(c.SENTINEL_RESTART_KEY, "")
    yield from _grant_to_redis(state)


def _grant_to_sentinel(state: ClusterState, requests: list[str]) -> Iterator[Step]:
    recorded, now_s = state.tls.sentinel_lock or "", int(state.backups.now_s)
    if state.queried_all:
        # A unit that is down would keep the lock until the others' certificates have expired.
        answering = {*state.redis, *state.redis_refusals, *state.sentinels}
        requests = [host for host in requests if host in answering] or requests
    if recorded in requests:
        return
    host = next((h for h in requests if _is_only_sentinel_down(state, h)), requests[0])
    is_delayed = recorded.startswith(_DELAYED_UNTIL)
    is_overdue = is_delayed and now_s >= int(recorded.removeprefix(_DELAYED_UNTIL))
    if not is_overdue and (reason := _sentinel_blocker(state, host)):
        if not is_delayed:
            deadline = f"{_DELAYED_UNTIL}{now_s + MAX_SENTINEL_DELAY_S}"
            yield SetAppData(c.SENTINEL_RESTART_KEY, deadline)
        yield Requeue(reason)
        return
    if state.restarting:
        yield SetAppData(c.REDIS_RESTART_KEY, "")
    yield SetAppData(c.SENTINEL_RESTART_KEY, host)


def _is_only_sentinel_down(state: ClusterState, host: str) -> bool:
    """Whether Redis is reachable but Sentinel is not, as when its certificate has expired."""
    return host in state.redis and host not in state.sentinels


def _sentinel_blocker(state: ClusterState, host: str) -> str | None:
    """Return why a host's Sentinel should not restart now, or None if it may."""
    if tls_rollout.is_switching(state):
        # TLS is being turned on or off. Until Sentinel restarts, it cannot reconnect to Redis and
        # may be unable to complete a failover, so do not delay the restart.
        return None
    if state.restarting in pending_restart.hosts(state):
        return pending_restart.reason(state)
    if state.failing_over:
        return messages.WHY_FAILING_OVER
    if state.handing_over:
        return messages.WHY_HANDOVER_RUNNING
    # Skip the health check if Sentinel may have an expired certificate or outdated CAs. Only the
    # restart can make the application healthy in that case.
    may_have_expired = _is_only_sentinel_down(state, host) or state.agreed_primary is None
    if may_have_expired or tls_rollout.is_changing_trust(state):
        return None
    return upgrade.health_blocker(state)


def _grant_to_redis(state: ClusterState) -> Iterator[Step]:
    if not (state.queried_all and state.initialised) or state.is_leaving:
        return
    pending = pending_restart.hosts(state)
    if not pending:
        if state.restarting:
            yield SetAppData(c.REDIS_RESTART_KEY, "")
        return
    risks_data = server_setup.holds_restarts(state)
    needs_operator = pending_restart.loses_only_copy(state) or (risks_data and state.setup.problem)
    if state.stopping or needs_operator:
        return
    if not redundancy.is_syncing(state):
        yield Requeue(pending_restart.reason(state))
    if risks_data or state.restarting in pending or upgrade.upgrade_blocker(state):
        return
    # Wait until each unit has set its Redis to exit on replication errors.
    if all(exits_on_errors(state.redis[host]) for host in pending):
        yield SetAppData(c.REDIS_RESTART_KEY, pending[0])


def _awaited_hosts(state: ClusterState) -> tuple[str, ...]:
    return pending_restart.hosts(state) or (state.planned if state.config.more_databases else ())


def only_copy_status(state: ClusterState) -> str | None:
    """Return a status if a pending restart would lose the only copy of the data."""
    if not (_awaited_hosts(state) and pending_restart.loses_only_copy(state)):
        return None
    return messages.RESTART_ALONE.format(options=pending_restart.options(state))


def status(state: ClusterState) -> str | None:
    hosts = _awaited_hosts(state)
    if not hosts:
        return None
    options = pending_restart.options(state)
    return messages.RESTARTING.format(options=options, units=state.units(hosts))
