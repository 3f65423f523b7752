# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Asks for another hook while a unit waits for a change that triggers no Juju event."""

from collections.abc import Iterator

import constants as c
import messages
from core import steps as s
from core.state import ClusterState
from decisions.health import (
    could_take_over,
    failing_primary,
    is_serving,
    knows_all_units,
    too_few_joined,
    why_unreachable,
)
from decisions.sizes import disk_space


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
        or not (redis.is_primary or could_take_over(state, redis))
    ):
        yield s.Requeue(messages.WHY_NOT_SERVING)
    elif not sentinel.has_majority or not (joins or knows_all_units(state, sentinel, state.host)):
        # Poll until Sentinel knows all units. A change of primary needs no polling, because the
        # leader writes it to the peer databag, which triggers an event.
        yield s.Requeue(messages.WHY_NOT_COMPLETE)
    elif disk_space.full(state) and not state.config.persists:
        # Only with persistence does the pod agent report that there is room again.
        yield s.Requeue(messages.VOLUME_FULL)
