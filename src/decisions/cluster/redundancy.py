# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reports the units that are unreachable, lack the data or cannot take over.

Their own statuses are not enough: Juju shows a unit as active for minutes after its node dies.
"""

import messages
from core.state import ClusterState
from core.values.base import Value
from core.values.maintenance import Phase
from decisions.health import could_take_over, is_persisted, primary_of


class Copies(Value):
    """The planned replicas of a running primary. The pod agent derives the same from Sentinel."""

    primary: str
    current: frozenset[str]
    """The replicas that have the data. One that is reconnecting counts while it stays eligible."""
    eligible: frozenset[str]
    lacking: frozenset[str]
    """The replicas that answer, but do not have the data."""


def copies(state: ClusterState) -> Copies | None:
    """Return the state of the replicas, or None if there is no primary or they were not asked."""
    primary = primary_of(state)
    if primary is None or not state.queried_all:
        return None
    others = set(state.planned) - {primary}
    replicas = {h: view for h, view in state.redis.items() if h in others and not view.is_primary}
    eligible = frozenset(h for h, view in replicas.items() if could_take_over(state, view))
    current = eligible.union(h for h, view in replicas.items() if view.link_up)
    lacking = frozenset(filter(state.is_loading, others)).union(replicas) - current
    return Copies(primary, current, eligible, lacking)


def is_syncing(state: ClusterState) -> bool:
    """Whether a replica is getting the data. The leader gets a hook when that has ended."""
    found = copies(state)
    if found is None:
        return False
    ineligible = (state.redis[host] for host in found.current - found.eligible)
    return bool(found.lacking) or not all(is_persisted(state, view) for view in ineligible)


def only_copy_warning(state: ClusterState) -> str | None:
    """Return a warning if the primary has the only copy although other units have joined."""
    found, quorum = copies(state), state.failover_quorum.report
    if quorum and quorum.is_waiting:
        return None  # Other units may have more of the data than this primary.
    if found is None or found.current or not (found.lacking or _lost_hosts(state)):
        return None
    return messages.ONLY_COPY.format(unit=state.unit(found.primary))


def note(state: ClusterState) -> tuple[str, ...]:
    """Return the parts of the application's status.

    The status of a refresh follows, and says why the unit that it replaces is missing.
    """
    if not (state.queried_all or state.pod.redis.running or state.pod.sentinel.running):
        # The leader's pod is new and has not queried any host yet.
        own = messages.REDIS_TO_START.format(units=state.unit(state.host))
        return (f"{messages.DEGRADED}: {own}",)
    missing, lost, found = _missing_hosts(state), _lost_hosts(state), copies(state)
    parts = (
        (messages.NO_ANSWER_FROM, lost - {state.host}),
        (messages.REDIS_TO_START, lost & {state.host}),
        (messages.UNITS_TO_SYNC, found and found.lacking),
        (messages.UNITS_INELIGIBLE, found and found.current - found.eligible),
    )
    notes = [text.format(units=state.units(hosts)) for text, hosts in parts if hosts]
    affected = {state.unit(host) for _, hosts in parts for host in hosts or ()}
    refresh = state.maintenance.refresh
    if refresh and refresh.phase is not Phase.PAUSED and affected == {state.unit(refresh.pod)}:
        notes = [_headline(state, missing, lost)]
    elif notes:
        notes[0] = f"{_headline(state, missing, lost)}: {notes[0]}"
    if starting := missing - lost:
        notes.append(messages.UNITS_STARTING.format(units=state.units(starting)))
    return tuple(notes)


def _headline(state: ClusterState, missing: set[str], lost: set[str]) -> str:
    if warning := only_copy_warning(state):
        return f"{messages.DEGRADED}, {warning}"
    voters = state.sentinels.keys() & set(state.planned) - missing
    is_fragile = lost - {state.host} and len(voters) <= state.quorum
    return messages.NO_REDUNDANCY if is_fragile else messages.DEGRADED


def _lost_hosts(state: ClusterState) -> set[str]:
    """Return the missing hosts that have served before. Sentinels remember them as replicas."""
    known = {each.host for view in state.sentinels.values() for each in view.replicas}
    return (_missing_hosts(state) & known) - state.not_joined


def _missing_hosts(state: ClusterState) -> set[str]:
    """Return the hosts to report in the status because their Redis is unreachable.

    A host is reported only if its recovery will lead to a hook that clears the status. Sentinel
    triggers a hook when a replica comes back up, and Juju triggers one when a unit joins. Once all
    units have joined, the charm polls until Sentinel has discovered them.
    """
    sentinel = state.own_sentinel
    if sentinel is None or not state.queried_all:
        return set()
    silent = set(state.planned) - state.redis.keys() - state.redis_refusals.keys()
    undiscovered = silent - {each.host for each in sentinel.replicas}
    down = {each.host for each in sentinel.replicas if each.down}
    return silent & (down | (state.not_joined or undiscovered))
