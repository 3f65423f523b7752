# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reports unreachable units, which Juju still shows as active for minutes after a node dies."""

import messages
from core.state import ClusterState


def note(state: ClusterState) -> str | None:
    """Return the text for the application's status."""
    if not (state.queried_all or state.pod.redis.running or state.pod.sentinel.running):
        # The leader's pod is new and has not queried any host yet.
        return messages.OWN_REDIS_MISSING.format(units=state.unit(state.host))
    missing = _missing_hosts(state)
    # Only a unit that has served can be lost. Sentinels remember such a unit as a replica.
    known = {each.host for view in state.sentinels.values() for each in view.replicas}
    lost = (missing & known) - state.not_joined
    voters = state.sentinels.keys() & set(state.planned) - missing
    degraded = messages.UNITS_MISSING if len(voters) > state.quorum else messages.NO_REDUNDANCY
    parts = (
        (degraded, lost - {state.host}),
        (messages.OWN_REDIS_MISSING, lost & {state.host}),
        (messages.UNITS_STARTING, missing - lost),
    )
    return "; ".join(text.format(units=state.units(h)) for text, h in parts if h) or None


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
