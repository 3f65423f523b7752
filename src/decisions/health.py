# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Health checks shared by the decisions, and messages for Redis and Sentinel errors."""

from collections.abc import Collection, Iterable

import constants as c
import messages
from core.state import ClusterState
from core.triggers import Overview
from core.values.nodes import KnownReplica, RedisView, SentinelView
from core.values.pod import SyncDelay
from errors import ErrorKind


def is_primary(state: ClusterState, host: str | None) -> bool:
    view = state.redis.get(host) if host else None
    return view is not None and view.is_primary


def primary_of(state: ClusterState) -> str | None:
    """Return the primary that a Sentinel majority and Redis itself agree on, if any."""
    own = state.own_sentinel
    named_here = own.primary_host if own is not None and own.has_majority else None
    host = state.agreed_primary if state.queried_all else named_here
    return host if is_primary(state, host) else None


def failing_primary(state: ClusterState) -> str | None:
    """Return the agreed primary if it should accept writes, but rejects them."""
    host = state.agreed_primary
    redis = state.redis.get(host) if host else None
    if redis is None or not redis.should_accept_writes:
        return None
    is_short = state.shortages.get(str(host)) not in (None, *SyncDelay)
    return host if redis.fails_writes or is_short else None


def has_returned_empty(state: ClusterState, host: str) -> bool:
    return host in state.empty and host in state.sentinels


def may_return_with_data(state: ClusterState, primary: str) -> bool:
    """Whether the volume of a lost primary may come back, with writes that no other unit has."""
    exists = primary in state.planned or primary in state.leaving
    return state.config.persists and exists and not has_returned_empty(state, primary)


def awaits_volume(state: ClusterState, primary: str) -> bool:
    """Whether only an operator may promote an ineligible replica in place of a lost primary."""
    return state.failover_quorum.is_wanted and may_return_with_data(state, primary)


def lacks_room_to_replace(state: ClusterState, primary: str) -> bool:
    """Whether replacing a lost primary could erase its last writes, and not restore writing.

    One remaining unit with room is enough: a full unit that is promoted hands over to it.
    """
    if not state.config.persists or primary in state.redis or has_returned_empty(state, primary):
        return False
    views = [state.redis[host] for host in state.planned if host in state.redis]
    return bool(views) and all(view.lacks_volume for view in views)


def too_few_joined(state: ClusterState) -> bool:
    """Whether too few units have joined the peer relation to form a majority."""
    return not state.is_leaving and len(state.planned) - len(state.not_joined) < state.quorum


def is_serving(redis: RedisView | None) -> bool:
    """Whether a Redis is primary, or a replica in sync."""
    return redis is not None and (redis.is_primary or redis.link_up)


def is_persisted(state: ClusterState, redis: RedisView) -> bool:
    """Whether the AOF is complete, or persistence is off."""
    return redis.is_aof_complete or not state.config.persists


def could_take_over(state: ClusterState, redis: RedisView) -> bool:
    """Whether a replica is as ready to become the primary as its application allows.

    With fewer than three units no write guard counts it, so it is eligible only in a handover.
    """
    if redis.priority != c.NOT_ELIGIBLE:
        return True
    has_aof = not state.config.persists or (redis.aof_enabled and not redis.rewrite_failed)
    return len(state.planned) < 3 and redis.link_up and has_aof and not redis.lacks_volume


def has_skipped_loading(state: ClusterState, redis: RedisView) -> bool:
    """Whether a replica skipped loading its data files because it expects a full sync."""
    return state.config.persists and not (redis.aof_enabled or redis.has_keys)


def may_have_data(state: ClusterState, redis: RedisView) -> bool:
    return is_serving(redis) or redis.has_keys or has_skipped_loading(state, redis)


def may_be_empty(state: ClusterState) -> bool:
    """Whether this unit may have lost its data."""
    if state.own_redis is not None and may_have_data(state, state.own_redis):
        return False
    had_data = state.initialised or state.host in state.empty
    # Check whether the volume had data before Redis started. The current files prove nothing,
    # since a replica that waits for its primary creates an AOF even without data.
    began_empty = state.host not in state.data_times or not state.config.persists
    return had_data and is_stalled(state) and began_empty


def is_stalled(state: ClusterState) -> bool:
    """Whether the local Redis service is running, but neither serving nor loading."""
    serves = is_serving(state.own_redis) or state.is_loading(state.host)
    return c.REDIS in state.pod.redis.running and not serves


def has_start_guard(redis: RedisView) -> bool:
    """Whether a primary is fenced because Sentinel may have promoted another Redis.

    The fence is a ``min-replicas-to-write`` value too high to satisfy. It stays until a majority
    of Sentinels either reach this primary or complete a failover.
    """
    guards = (c.START_GUARD, c.FAILOVER_GUARD)
    return redis.should_accept_writes and redis.settings.get("min-replicas-to-write") in guards


def needs_all_hosts(state: ClusterState) -> bool:
    """Whether this unit must query all hosts, not only itself and the primary."""
    is_overview = isinstance(state.trigger, Overview)
    return state.is_leader or state.is_leaving or state.ordered is not None or is_overview


def roles_disagree(state: ClusterState) -> bool:
    """Whether Redis roles conflict with the local Sentinel, so that all hosts must be queried."""
    redis, sentinel = state.own_redis, state.own_sentinel
    if state.queried_all or sentinel is None:
        return False
    if sentinel.primary_host is None or sentinel.failing_over:
        return False
    if not is_primary(state, sentinel.primary_host):
        return True
    if redis is None or not redis.is_primary:
        return False
    # The local Redis acts as a primary. It may have been replaced if the local Sentinel names
    # another host, or if its writes are fenced. The other Sentinels must be asked to find out.
    return sentinel.primary_host != state.host or has_start_guard(redis)


def down_ms(state: ClusterState) -> int:
    """Return the shortest primary downtime that any reachable Sentinel reports."""
    return min((view.primary_down_ms for view in state.sentinels.values()), default=0)


def knows_latest_epoch(state: ClusterState, host: str) -> bool:
    """Whether a host's Sentinel has the latest config epoch."""
    # A new Sentinel starts at epoch 0. If it led a failover before catching up, the other
    # Sentinels would revert that failover, because the higher epoch wins.
    sentinel = state.sentinels.get(host)
    latest = max((view.config_epoch for view in state.sentinels.values()), default=0)
    return sentinel is not None and sentinel.config_epoch >= latest


def names_current_primary(state: ClusterState, host: str) -> bool:
    """Whether a host's Sentinel names the recorded primary, or a later one that is in its role.

    The leader records a new primary only in its next hook, and may be away for minutes.
    """
    named = state.sentinels[host].primary_host
    is_later = is_primary(state, named) and knows_latest_epoch(state, host)
    return is_later or named == state.recorded_primary


def sentinel_matches_topology(state: ClusterState, view: SentinelView, host: str) -> bool:
    """Whether a Sentinel has the expected primary, quorum and members."""
    return view.primary_host == state.recorded_primary and knows_all_units(state, view, host)


def knows_all_units(state: ClusterState, view: SentinelView, host: str) -> bool:
    others = set(state.planned) - {host}
    return (
        view.quorum == state.quorum
        and set(view.others) == others
        and known_units(state, view) == set(state.planned) - {view.primary_host}
    )


def stale_members(state: ClusterState, view: SentinelView, host: str) -> set[str]:
    """Return the Sentinels, and the replicas among the units, that a Sentinel should not list."""
    planned = set(state.planned)
    replicas = known_units(state, view) - (planned - {view.primary_host})
    return replicas | (view.others - (planned - {host}))


def known_units(state: ClusterState, view: SentinelView) -> set[str]:
    """Return the hosts of the units that a Sentinel lists as replicas."""
    return {each.host for each in view.replicas if state.is_unit(each.host)}


# Error replies from Redis and Sentinel

_TEXTS = {
    ErrorKind.LOGIN: messages.REFUSES_LOGIN,
    ErrorKind.CLIENTS: messages.REFUSES_CLIENTS,
    ErrorKind.OTHER: messages.REFUSES,
}


def error_reply(state: ClusterState, kind: str, host: str) -> str:
    """Return a node's error reply, shortened for a status; empty if there was none."""
    reply = " ".join(state.replies.get((kind, host), "").split())
    return reply[:120].rstrip(".")


def own_refusal(state: ClusterState, kind: str) -> str | None:
    """Return a status, with a remedy, for an error reply from the local Redis or Sentinel."""
    refusals = state.redis_refusals if kind == c.REDIS else state.sentinel_refusals
    refusal = refusals.get(state.host)
    if refusal is None or refusal is ErrorKind.LOADING:
        return None
    reply = error_reply(state, kind, state.host)
    return _TEXTS[refusal].format(node=kind.capitalize(), reply=reply)


def hang_status(state: ClusterState) -> str | None:
    """Return the remedy if both this hook and the local Sentinel got no reply in time.

    One timeout alone is common on a busy node.
    """
    sentinel = state.own_sentinel
    if state.host not in state.redis_timeouts or sentinel is None:
        return None
    if sentinel.primary_host == state.host:
        is_down = sentinel.primary_down_ms > 0
    else:
        is_down = any(each.host == state.host and each.down for each in sentinel.replicas)
    return messages.REDIS_HANGS.format(pod=state.host.partition(".")[0]) if is_down else None


def why_unreachable(state: ClusterState) -> str:
    """Return why the local Redis or Sentinel could not be queried."""
    if state.is_loading(state.host):
        return messages.LOADING
    for kind in (c.REDIS, c.SENTINEL):
        if reply := error_reply(state, kind, state.host):
            return messages.REFUSES.format(node=kind.capitalize(), reply=reply)
    return messages.WHY_NO_ANSWER


def units_with_replies(state: ClusterState, kind: str, hosts: Iterable[str]) -> str:
    found = []
    for host in sorted(hosts, key=lambda host: (len(host), host)):
        reply = error_reply(state, kind, host)
        found.append(f"{state.unit(host)} ({reply})" if reply else state.unit(host))
    return ", ".join(found)


def why_primary_is_down(
    state: ClusterState, primary: str, replicas: Collection[KnownReplica]
) -> str:
    unit = state.unit(primary)
    if state.is_loading(primary):
        return messages.PRIMARY_LOADING.format(unit=unit)
    if reply := error_reply(state, c.REDIS, primary):
        return messages.PRIMARY_REFUSES.format(unit=unit, reply=reply)
    fit = any(each.priority and not each.down for each in replicas)
    if not fit and primary in state.redis and not state.redis[primary].persists:
        return messages.PRIMARY_CANNOT_PERSIST.format(unit=unit)
    if not fit and primary not in state.redis and awaits_volume(state, primary):
        status = messages.PRIMARY_ALONE.format(unit=unit)
        has_choice = any(not each.down and state.is_unit(each.host) for each in replicas)
        # The action refuses until each Sentinel that answers has the primary down.
        can_force = has_choice and down_ms(state)
        return messages.OR_FORCE_FAILOVER.format(status=status) if can_force else status
    if not fit and state.queried_all and lacks_room_to_replace(state, primary):
        return messages.PRIMARY_DOWN_NO_ROOM.format(unit=unit)
    return (messages.PRIMARY_DOWN if fit else messages.PRIMARY_ALONE).format(unit=unit)
