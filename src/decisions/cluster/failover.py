# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Plans the primary role and Sentinel membership when units join, depart or fail.

``leader_steps`` manages the whole application. ``leaving_steps`` runs on a departing unit. That
unit hands over the primary role, and delays its removal while it may have the only copy of data.

The charm decides when the primary changes, and which units are permitted. The pod agent ranks
them. docs/contribute/architecture.md#the-peer-relation has a diagram for each peer event.

Juju's goal-state, not the event, determines which units remain (``planned``) and which are being
removed (``leaving``). The ``quorum`` is a majority of the planned units. A unit is ``stopping`` in
the last hook of its pod.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping

import constants as c
import messages
from core import steps as s
from core.state import ClusterState
from core.triggers import Departure
from core.values.nodes import SentinelView
from core.values.promotion import PromotionRequest
from decisions import health
from decisions.cluster import candidates, external_replicas, failover_quorum, forced_failover
from decisions.data import recovery
from decisions.health import down_ms, is_primary, knows_latest_epoch
from decisions.settings.redis_config import min_replicas

REVIVE_AFTER_MS = 60_000
"""How long to wait for a lost primary's pod, unless ``health.awaits_volume``."""
DEPARTURE_TIMEOUT_S = 600
"""How long a departing unit waits while no handover seems possible."""


def leader_steps(state: ClusterState) -> Iterator[s.Step]:
    """Record the primary, set the quorum, replace a departing primary and reset Sentinels."""
    if not state.is_leader or not state.queried_all or state.credentials is None:
        return
    if state.recorded_primary is None or not state.planned:
        return
    yield from record_primary_steps(state)
    if not state.units_known:
        # goal-state failed. Continue with the unit list from the peer databag, and retry later.
        yield s.Requeue(messages.WHY_UNITS_UNKNOWN)
    answering = {h: state.sentinels[h] for h in state.planned if h in state.sentinels}
    watching = {h: view for h, view in answering.items() if view.primary_host}
    # Lower the quorum immediately: the remaining units may be too few for the old one.
    yield from quorum_steps(state, {h: v for h, v in watching.items() if v.quorum >= state.quorum})
    primary = state.agreed_primary
    if primary is None or not any(view.has_majority for view in watching.values()):
        yield from no_majority_steps(state, primary)
        # Without a majority, continue only to replace a departing primary.
        if primary is None or primary in state.planned:
            return
    # Raise the quorum only after the majority check above. A quorum higher than the number of
    # reachable Sentinels would block failovers.
    yield from quorum_steps(state, {h: v for h, v in watching.items() if v.quorum < state.quorum})
    yield from primary_steps(state, primary)


def quorum_steps(state: ClusterState, sentinels: Mapping[str, SentinelView]) -> Iterator[s.Step]:
    for host, view in sentinels.items():
        # After a standby application is promoted, Sentinel briefly still sees its primary as a
        # replica. Keep failover suspended until Sentinel notices the new role.
        is_suspended = state.suspends_failover or (
            view.is_failover_suspended and view.sees_replica
        )
        if (view.quorum, view.is_failover_suspended) != (state.quorum, is_suspended):
            yield s.SetQuorum(host, state.quorum + (c.READ_ONLY_QUORUM if is_suspended else 0))
        if is_suspended and not state.suspends_failover:
            yield s.Requeue(messages.WHY_NOT_NAMED)


def no_majority_steps(state: ClusterState, primary: str | None) -> Iterator[s.Step]:
    if state.ordered or not health.too_few_joined(state):
        yield s.Requeue(messages.WHY_NO_MAJORITY)
    if primary is not None and is_primary(state, primary) and not state.failing_over:
        # Sentinels of removed units still count as voters. SENTINEL RESET forgets them, which may
        # restore the majority.
        yield from reset_steps(state, primary)


def primary_steps(state: ClusterState, primary: str) -> Iterator[s.Step]:
    """Plan the steps for the primary that a majority of Sentinels report."""
    if state.failing_over:
        yield s.Requeue(messages.WHY_FAILING_OVER)
    elif not state.is_unit(primary):
        yield from _external_primary_steps(state)
    elif primary not in state.planned:
        if state.units_known:
            yield from replace_steps(state, primary)
    elif not is_primary(state, primary):
        # Sentinel replaces a failed primary by itself, unless no replica is eligible.
        yield from revive_steps(state, primary)
    elif state.ordered is not None and primary != state.ordered.target:
        yield from handover_steps(state, source=primary)
    else:
        yield from reset_steps(state, primary)


def _external_primary_steps(state: ClusterState) -> Iterator[s.Step]:
    """Make a unit promotable after Sentinel has promoted a Redis outside this application.

    That unit's pod agent can then take the primary role back.
    """
    silent = [host for host in state.planned if host not in state.redis]
    last = state.recorded_primary
    if _eligible(state, state.planned):
        yield s.Requeue(messages.WHY_FAILING_OVER)
    elif silent:
        yield s.Requeue(messages.WHY_DATA_UNKNOWN.format(units=state.units(silent)))
    elif last in state.planned and (state.redis[last].has_keys or len(state.planned) == 1):
        yield s.AllowPromotion((last,))
    else:
        yield from _promote_newest_data(state, departing=())


def record_primary_steps(state: ClusterState) -> Iterator[s.Step]:
    agreed = state.agreed_primary
    if agreed is not None and state.is_unit(agreed) and agreed != state.recorded_primary:
        # If both hosts claim the primary role, the Sentinel majority wins.
        if is_primary(state, agreed) or not is_primary(state, state.recorded_primary):
            yield s.SetAppData(c.PRIMARY_KEY, agreed)
    if not state.initialised and is_primary(state, state.recorded_primary):
        yield s.SetAppData(c.INITIALISED_KEY, "true")


def reset_steps(state: ClusterState, primary: str) -> Iterator[s.Step]:
    """Reset one Sentinel that still lists removed nodes, if the application is stable."""
    stale = _stale_nodes(state) if state.units_known else {}
    if not stale:
        return
    # After SENTINEL RESET, a Sentinel cannot run a failover until it has rediscovered all nodes.
    # So reset one Sentinel at a time, and only while the primary is healthy.
    is_stable = all(_is_stable(state, host, primary) for host in state.planned)
    # Wait until departing nodes have stopped. Otherwise Sentinel would rediscover them at once.
    gone = all(h not in state.redis and h not in state.sentinels for h in state.leaving)
    if is_stable and gone:
        peers = len(state.planned) - 1
        yield s.ResetSentinel(next(iter(stale)), replicas=peers, others=peers)
    if not is_stable or not gone or len(stale) > 1:
        units = state.units(node for nodes in stale.values() for node in nodes)
        yield s.Requeue(messages.WHY_STALE.format(units=units))


def _stale_nodes(state: ClusterState) -> dict[str, set[str]]:
    """Return the nodes that each Sentinel should no longer list, by the Sentinel's host."""
    # External replicas are not stale: Sentinel would rediscover them immediately.
    external = external_replicas.replica_hosts(state)
    stale = {}
    for host in state.planned:
        if sentinel := state.sentinels.get(host):
            gone = {replica.host for replica in sentinel.replicas} - set(state.planned)
            if left := (gone | health.stale_members(state, sentinel, host)) - external:
                stale[host] = left
    return stale


def _is_stable(state: ClusterState, host: str, primary: str) -> bool:
    """Whether a host's Redis is serving and its Sentinel reports the primary as healthy."""
    redis, sentinel = state.redis.get(host), state.sentinels.get(host)
    if redis is None or sentinel is None:
        return False
    if sentinel.primary_host != primary or sentinel.primary_down_ms or sentinel.in_tilt:
        return False
    return host == primary or redis.link_up


def handover_steps(state: ClusterState, source: str) -> Iterator[s.Step]:
    """Move the primary role from a live node to an eligible replica."""
    targets = tuple(candidates.candidates(state, source))
    ordered = state.ordered.target if state.ordered else None
    if state.failing_over:
        yield s.Requeue(messages.WHY_FAILING_OVER)
    elif state.redis[source].handover_locks:
        yield s.Requeue(messages.WHY_HANDOVER_RUNNING)
    elif ordered is not None and ordered in targets:
        yield s.Handover(source, (ordered,))
    elif ordered is not None:
        why = candidates.why_not(state, source, ordered) or messages.UNFIT_NOBODY
        yield s.Requeue(messages.WHY_NOBODY_FIT.format(units=why))
    elif targets:
        yield s.Handover(source, targets)
    else:
        why = candidates.why_others_cannot(state, source) or messages.UNFIT_NOBODY
        yield s.Requeue(messages.WHY_NOBODY_FIT.format(units=why))


def replace_steps(state: ClusterState, primary: str) -> Iterator[s.Step]:
    """Replace a primary whose unit is being removed."""
    if is_primary(state, primary):
        # A departing unit normally hands over the primary role itself, but it may no longer be
        # running hooks. So the leader also starts the handover, either on relation-departed or
        # once Juju no longer lists the unit.
        if state.trigger == Departure(primary) or primary not in state.leaving:
            yield from handover_steps(state, source=primary)
        elif primary != state.host:
            yield s.Requeue(messages.WHY_OWN_HANDOVER.format(unit=state.unit(primary)))
        return
    eligible = _eligible(state, state.planned)
    if len(state.planned) == 1 and is_primary(state, state.planned[0]):
        # The only remaining unit is already the primary. This happens when a departing unit's
        # Sentinel promotes it, and then stops before announcing the failover.
        eligible = state.planned
    if primary in state.redis:
        yield from _finish_missed_handover(state, primary)
        yield s.Requeue(messages.WHY_NOT_NAMED)
    elif not eligible and primary in state.leaving and _is_awaited(state, primary):
        # The primary's unit still exists, so Kubernetes may bring its pod back. Wait for the pod.
        yield s.Requeue(messages.WHY_NO_OTHER)
    elif not eligible and health.lacks_room_to_replace(state, primary):
        yield s.Requeue(messages.WHY_NO_ROOM)
    elif not eligible and all(host in state.redis for host in state.planned):
        yield from _last_resort_steps(state, primary)
    elif not eligible:
        silent = state.units(h for h in state.planned if h not in state.redis)
        yield s.Requeue(messages.WHY_DATA_UNKNOWN.format(units=silent))
    elif all(h in state.sentinels and state.sentinels[h].primary_down_ms for h in state.planned):
        # Removed Sentinels cannot vote, so there may never be a majority again. Forcing is safe
        # because all remaining Sentinels report the primary as down.
        yield s.SentinelFailover(eligible)
    else:
        down = {h for h, view in state.sentinels.items() if view.primary_down_ms}
        unaware = state.units(set(state.planned) - down)
        yield s.Requeue(messages.WHY_NOT_NOTICED.format(units=unaware))


def _is_awaited(state: ClusterState, primary: str) -> bool:
    """Whether an ineligible replica must not replace a lost primary yet."""
    return health.awaits_volume(state, primary) or down_ms(state) < REVIVE_AFTER_MS


def revive_steps(state: ClusterState, primary: str) -> Iterator[s.Step]:
    """Replace a lost primary that Sentinel does not replace, if that is permitted."""
    yield from _finish_missed_handover(state, primary)
    # After a total outage all replicas have replica-priority 0, so Sentinel promotes none. Wait
    # for the old primary first, since it has all the data. Do nothing if a Sentinel lacks a
    # majority, because this unit may be on the minority side of a partition.
    waited_ms = down_ms(state)
    lacks_majority = not all(view.has_majority for view in state.sentinels.values())
    is_suspended = any(view.is_failover_suspended for view in state.sentinels.values())
    if not (primary in state.redis or state.is_loading(primary) or waited_ms):
        # Poll, since Sentinel may send no event: the primary may only have been slow, and that of
        # a standby application is always flagged as down.
        yield s.Requeue(messages.WHY_SILENT.format(unit=state.unit(primary)))
    if primary in state.redis or lacks_majority or waited_ms == 0:
        return
    eligible = _eligible(state, state.planned)
    if departing := recovery.departing_copies(state):
        # Leave it to ``departing_copy_steps``. An empty primary would erase that copy.
        yield s.Requeue(messages.WHY_DEPARTING_COPY.format(unit=state.units(departing)))
    elif is_suspended and eligible:
        yield s.SentinelFailover(eligible)
    elif _may_lack_guard(state, primary):
        yield s.Requeue(messages.WHY_UNGUARDED.format(unit=state.unit(primary)))
    elif not eligible and _is_awaited(state, primary):
        yield s.Requeue(messages.WHY_NO_OTHER)
    elif waited_ms < REVIVE_AFTER_MS:
        return
    elif health.lacks_room_to_replace(state, primary):
        yield s.Requeue(messages.WHY_NO_ROOM)
    elif not eligible:
        yield from _last_resort_steps(state, primary)
    else:
        yield s.SentinelFailover(eligible)


def _last_resort_steps(state: ClusterState, primary: str) -> Iterator[s.Step]:
    """Promote an ineligible replica, and record it if that gives up the primary's volume."""
    steps = tuple(_promote_newest_data(state, state.leaving))
    promotes = any(isinstance(step, s.AllowPromotion) for step in steps)
    is_unsafe = (
        promotes and state.config.persists and not health.has_returned_empty(state, primary)
    )
    if is_unsafe and not forced_failover.is_recorded(state, primary):
        yield forced_failover.record_step(state, primary)
    yield from steps


def _may_lack_guard(state: ClusterState, primary: str) -> bool:
    """Whether the primary's pod has been silent since the application had two units or fewer.

    It then has no write guard, and may still accept writes across a network partition.
    """
    pair, added = state.planned[:2], state.planned[2:]
    if not (state.initialised and added and primary in pair) or primary in state.sentinels:
        return False
    return not any(primary in state.sentinels[h].others for h in added if h in state.sentinels)


def departing_copy_steps(state: ClusterState) -> Iterator[s.Step]:
    """Promote a departing replica if no remaining unit has data. It then hands over as usual.

    The empty primary's unit decides, because the leader may be the one that waits to leave.
    """
    is_empty = state.volume.is_empty and state.own_redis is None
    copies = recovery.departing_copies(state)
    if not (is_empty and state.agreed_primary == state.host) or not copies:
        return
    if state.failing_over or any(is_primary(state, host) for host in state.leaving):
        return
    # A silent remaining unit counts too, since it may have synced after it reported no data.
    unknown = [
        host
        for host in {*state.leaving, *state.planned} - {state.host}
        if host not in state.redis or health.has_skipped_loading(state, state.redis[host])
    ]
    if unknown and down_ms(state) < REVIVE_AFTER_MS:
        yield s.Requeue(messages.WHY_DATA_UNKNOWN.format(units=state.units(unknown)))
    else:
        yield s.AllowDepartingPromotion(copies)
        # Too few Sentinels may be left for a vote.
        yield from _force_once_eligible(state, copies)


def _finish_missed_handover(state: ClusterState, primary: str) -> Iterator[s.Step]:
    """Complete a handover that promoted a replica without the Sentinels noticing."""
    # If the promoted replica (``target``) restarts right after the handover, it comes back as a
    # replica of the old primary. The two servers then replicate from each other. Promote
    # ``target`` again, unless it lost its data in the restart.
    old = state.redis.get(primary)
    if old is None or old.primary_host not in state.planned or state.failing_over:
        return
    target = old.primary_host
    view = state.redis.get(target)
    if view is None or view.primary_host != primary or (old.has_keys and not view.has_keys):
        return
    # Only ``target`` has the writes since its promotion. No clock may overrule that, so permit
    # only the units whose offsets can be compared with its own.
    others = [h for h in state.planned if h in state.redis and h not in (primary, target)]
    hosts = (target, *(h for h in others if state.redis[h].history == view.history))
    yield s.AllowPromotion(hosts)
    yield from _force_once_eligible(state, hosts)


def why_not_ranked(state: ClusterState, hosts: Iterable[str]) -> str | None:
    """Return why the data of these hosts cannot be compared yet."""
    some_skipped = any(health.has_skipped_loading(state, view) for view in state.redis.values())
    return messages.WHY_NEWEST if some_skipped or any(map(state.is_loading, hosts)) else None


def _promote_newest_data(state: ClusterState, departing: Collection[str]) -> Iterator[s.Step]:
    """Have the unit with the newest data promoted, among the planned ones and ``departing``."""
    if reason := why_not_ranked(state, (*state.planned, *departing)):
        yield s.Requeue(reason)
        return
    with_keys = {host for host, view in state.redis.items() if view.has_keys}
    # A unit without a data time began with an empty volume.
    needs_data = state.initialised and state.config.persists
    suitable = {*with_keys, *state.data_times} if needs_data else {*state.planned}
    answering = [h for h in (*state.planned, *sorted(departing)) if h in state.redis]
    with_data = {h for h in answering if h in (suitable if h in state.planned else with_keys)}
    if not with_data:
        yield s.Requeue(messages.WHY_NO_OTHER)
    elif with_keys and with_keys.isdisjoint(with_data):
        yield s.Requeue(messages.WHY_DATA_EXISTS.format(units=state.units(with_keys)))
    else:
        if state.is_unit(state.agreed_primary or ""):
            # A replica whose keys the clients have deleted may be newer than all of these. It is
            # no reason by itself to give up on the primary.
            with_data |= {h for h in answering if state.redis[h].has_synced}
        else:
            # A sync with an empty external primary looks the same.
            with_data = with_data & with_keys or with_data
        hosts = tuple(h for h in answering if h in with_data)
        yield s.AllowPromotion(hosts)
        if down_ms(state):
            yield from _force_once_eligible(state, hosts)
        yield s.Requeue(messages.WHY_NEWEST)


def _force_once_eligible(state: ClusterState, hosts: tuple[str, ...]) -> Iterator[s.Step]:
    if _eligible(state, hosts):
        yield s.SentinelFailover(hosts)


def _eligible(state: ClusterState, hosts: Iterable[str]) -> tuple[str, ...]:
    """Return those of ``hosts`` that are replicas which Sentinel may promote."""
    replicas = [h for h in hosts if h in state.redis and not is_primary(state, h)]
    return tuple(h for h in replicas if state.redis[h].priority != c.NOT_ELIGIBLE)


def promotion_request(state: ClusterState, hosts: Iterable[str]) -> PromotionRequest:
    """Return the request with which the pod agent chooses one of ``hosts``."""
    return PromotionRequest(
        primary=state.agreed_primary or "",
        permitted=list(hosts),
        redis=sorted(state.redis),
        # A departing unit may stop its Sentinel in the middle of the failover.
        sentinels=sorted(state.sentinels, key=lambda host: (host in state.leaving, host)),
        dataTimes=dict(state.data_times) if state.config.persists else {},
    )


# Steps of a departing unit


def leaving_steps(state: ClusterState) -> Iterator[s.Step]:
    """Hand over from a departing unit, and shut it down once its data is safe elsewhere."""
    if not state.is_leaving:
        return
    if is_needed(state):
        if state.own_redis is None:
            yield s.Requeue(messages.WHY_SILENT_PRIMARY)
        elif state.own_redis.is_primary:
            yield from handover_steps(state, source=state.host)
        else:
            yield s.Requeue(messages.WHY_NO_SUCCESSOR)
        return
    if state.stopping and state.own_sentinel is not None and state.own_sentinel.failing_over:
        # Let the local Sentinel finish its failover. Stopping it now would leave replicas attached
        # to the old primary.
        yield s.Requeue(messages.WHY_STILL_FAILS_OVER)
    elif (state.stopping or _is_spare(state)) and (
        c.REDIS in state.pod.redis.running or c.SENTINEL in state.pod.sentinel.running
    ):
        yield s.ShutDown(keeps_state=not state.planned)


def _is_spare(state: ClusterState) -> bool:
    """Whether the remaining units are configured for their number, and can fail over alone.

    A departing replica then stops at once, so that the leader resets the Sentinels while Juju
    runs the unit's other hooks, of which there is one for each peer.
    """
    primary = health.primary_of(state)
    if primary not in state.planned or not state.units_known:
        return False
    return (
        # The leader has told the clients about the remaining units.
        state.recorded_units == state.planned
        and not (state.is_leader or state.failing_over or state.handing_over)
        and not failover_quorum.needs_departing_units(state)
        and all(_is_stable(state, host, primary) for host in state.planned)
        and all(state.sentinels[host].quorum == state.quorum for host in state.planned)
        and len(candidates.candidates(state, primary)) == len(state.planned) - 1
        and state.redis[primary].write_guard == min_replicas(state) > 0
    )


def is_needed(state: ClusterState) -> bool:
    """Whether this unit is departing and may have data that no remaining unit has.

    A primary is needed until another unit is confirmed as primary, even if the local Redis is
    down. A replica is needed only in its pod's last hook, while no remaining unit is the elected
    primary.
    """
    if not (state.is_leaving and state.planned) or has_shut_down(state):
        return False
    if state.stalled_departure_s > DEPARTURE_TIMEOUT_S:
        return False
    if state.stopping and failover_quorum.is_failover_waiting(state):
        return True  # The election may need this unit's vote, or its writes.
    if _is_replaced(state):
        return False
    redis = state.own_redis
    leaves_no_primary = state.stopping and not any(is_primary(state, h) for h in state.planned)
    if redis is None:
        is_named_primary = state.host in (state.agreed_primary, state.recorded_primary)
        return is_named_primary or (leaves_no_primary and state.initialised)
    if redis.is_primary:
        return True
    followed = redis.primary_host or ""
    # A departing primary that is up stays until it has handed over.
    if not leaves_no_primary or is_primary(state, followed) or not state.is_unit(followed):
        return False
    if followed not in state.planned and not health.may_have_data(state, redis):
        return False
    # The local Redis replicates from ``followed``, which is not confirmed as the primary. If
    # ``followed`` answered the charm with an error, it is at least running and has the data, so
    # this unit can leave. The exception is LOADING: that server may turn out to be a replica.
    return followed not in state.redis_refusals or state.is_loading(followed)


def may_yet_hand_over(state: ClusterState) -> bool:
    """Whether this unit may be the primary, and a remaining unit may still take over."""
    redis = state.own_redis
    may_be_primary = redis.is_primary if redis else state.is_loading(state.host)
    running = [h for h in state.planned if h in state.redis or state.is_loading(h)]
    return may_be_primary and any(host in state.sentinels for host in running)


def _is_replaced(state: ClusterState) -> bool:
    """Whether another host is primary, and a Sentinel with the latest epoch confirms it."""
    agreed = state.agreed_primary
    # Most Sentinels name the old primary until a failover ends, even if it promotes this unit.
    if agreed in (None, state.host) or not is_primary(state, agreed) or state.failing_over:
        return False
    # A restarted Sentinel reports the former primary until the others update it.
    return any(
        view.primary_host == agreed and knows_latest_epoch(state, host)
        for host, view in state.sentinels.items()
    )


def has_shut_down(state: ClusterState) -> bool:
    """Whether this departing unit has stopped its servers and removed ``sentinel.conf``.

    Juju may still run hooks on the unit afterwards.
    """
    return (
        state.is_leaving
        and state.pod.sentinel.ready
        and not state.volume.has_sentinel_conf
        and c.SENTINEL not in state.pod.sentinel.running
        and c.REDIS not in state.pod.redis.running
    )
