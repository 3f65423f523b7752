# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A primary tells the leader that its memory or its volume is full."""

from dataclasses import replace

import ops
import pytest

import constants as c
from core.state import ClusterState
from decisions import plan
from loop import status
from tests.unit.support.plans import written
from tests.unit.support.states import H0, H1, at_rest, with_redis

PRIMARY = at_rest(host=H0, is_leader=False)
LEADER = at_rest(host=H1)
FENCED = {**PRIMARY.redis[H0].settings, "min-replicas-to-write": c.START_GUARD}


def with_primary(state: ClusterState, **changes) -> ClusterState:
    return with_redis(state, h0=replace(state.redis[H0], **changes))


@pytest.mark.parametrize(
    ("state", "published"),
    [
        (PRIMARY, []),
        (with_primary(PRIMARY, is_full=True), ["memory"]),
        (PRIMARY.with_pod(has_reached_maxmemory=True), ["memory"]),
        (with_primary(PRIMARY, settings=FENCED).with_volume(free_bytes=0), ["volume"]),
        # A fence alone is usually brief, as after a start, and must cause no hooks.
        (with_primary(PRIMARY, settings=FENCED), []),
        (LEADER.with_volume(free_bytes=0), []),
        (replace(PRIMARY, shortages={H0: "memory"}), [""]),
        (replace(LEADER, shortages={H1: "volume"}), [""]),
    ],
)
def test_primary_publishes_its_shortage(state: ClusterState, published: list[str]):
    assert written(plan.next_steps(state), c.SHORTAGE_KEY) == published


@pytest.mark.parametrize(
    ("shortage", "text"),
    [
        ("memory", "Redis rejects writes, the data has reached"),
        ("volume", "Primary rejects writes, the volume of redis-k8s/0 is full"),
    ],
)
def test_shortage_of_the_primary_blocks_the_application(shortage: str, text: str):
    shown = next(status.app_statuses(replace(LEADER, shortages={H0: shortage})))
    assert (shown.name, shown.message[: len(text)]) == ("blocked", text)


def test_shortage_of_a_former_primary_is_ignored():
    state = replace(LEADER, shortages={H1: "memory"})
    assert [*status.app_statuses(state), *status.unit_statuses(state)] == [ops.ActiveStatus()] * 2
