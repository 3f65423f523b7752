# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A unit tells the leader that its memory or its volume is full."""

import ops
import pytest
from msgspec.structs import replace

import constants as c
from core.state import ClusterState
from core.values.pod import MemoryReport
from decisions import plan
from decisions.sizes import shortages
from loop import status
from tests.unit.support.plans import written
from tests.unit.support.states import H0, H1, at_rest, with_redis

PRIMARY = at_rest(host=H0, is_leader=False)
LEADER = at_rest(host=H1)
FENCED = {**PRIMARY.redis[H0].settings, "min-replicas-to-write": c.START_GUARD}
LIMITED = {**PRIMARY.redis[H0].settings, "maxmemory": "1000"}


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
        (LEADER.with_volume(free_bytes=0), ["volume"]),
        (with_redis(LEADER, h1=None).with_volume(free_bytes=0), ["volume"]),
        (replace(PRIMARY, shortages={H0: "memory"}), [""]),
        (replace(LEADER, shortages={H1: "volume"}), [""]),
    ],
)
def test_unit_publishes_its_shortage(state: ClusterState, published: list[str]):
    assert written(plan.next_steps(state), c.SHORTAGE_KEY) == published


@pytest.mark.parametrize(
    ("shortage", "seen", "text"),
    [
        ("memory", {"settings": LIMITED, "memory_bytes": 900}, "Redis rejects writes, the data"),
        (
            "volume",
            {"settings": FENCED},
            "Primary rejects writes, the volume of redis-k8s/0 is full",
        ),
    ],
)
def test_shortage_of_the_primary_blocks_the_application(shortage: str, seen: dict, text: str):
    state = with_primary(replace(LEADER, shortages={H0: shortage}), **seen)
    shown = next(status.app_statuses(state))
    assert (shown.name, shown.message[: len(text)]) == ("blocked", text)


@pytest.mark.parametrize("shortage", ["memory", "volume"])
@pytest.mark.parametrize("maxmemory", ["0", "1000"])
def test_shortage_that_the_primary_cannot_withdraw_is_ignored(shortage: str, maxmemory: str):
    """Its unit was rolled back to a revision without the key, or runs no hooks."""
    state = replace(LEADER, shortages={H0: shortage})
    state = with_primary(state, settings=LIMITED | {"maxmemory": maxmemory}, memory_bytes=700)
    assert list(status.app_statuses(state)) == [ops.ActiveStatus()]


@pytest.mark.parametrize(
    ("shortage", "seen"),
    [("memory", {"settings": LIMITED, "is_full": True}), ("volume", {"settings": FENCED})],
)
def test_no_option_is_advised_for_a_departing_primary(shortage: str, seen: dict):
    changes = {"shortages": {H0: shortage}, "planned": LEADER.planned[1:], "leaving": (H0,)}
    leader = with_primary(replace(LEADER, **changes), **seen)
    departing = with_primary(replace(PRIMARY, **changes), **seen).with_volume(free_bytes=0)
    cause, _, remedy = next(status.app_statuses(leader)).message.partition(": ")
    assert "rejects writes, the " in cause
    assert remedy == "its unit is being removed, and must hand over first"
    assert next(status.unit_statuses(departing)).message.startswith("Removing unit")


def test_shortage_of_a_former_primary_is_ignored():
    state = replace(LEADER, shortages={H1: "memory"})
    assert [*status.app_statuses(state), *status.unit_statuses(state)] == [ops.ActiveStatus()] * 2


def test_full_volume_of_a_replica_is_named_as_the_cause():
    state = replace(at_rest(), shortages={H1: "volume"})
    assert shortages.replica_volume_note(state) is None, "the replica is eligible again"
    state = with_redis(state, h1=None, h2=None)
    assert "volume of redis-k8s/1 is full" in str(shortages.replica_volume_note(state))
    shown = next(status.app_statuses(with_primary(state, connected_replicas=0)))
    assert shown.name == "blocked"
    assert "Primary rejects writes, the volume of replica redis-k8s/1 is full" in shown.message


@pytest.mark.parametrize(
    ("units", "dataset_bytes", "remedy"),
    [(1, 300, "add a unit"), (1, 900, "free up"), (2, 300, "free up")],
)
def test_second_unit_is_advised_if_history_fills_the_volume(
    units: int, dataset_bytes: int, remedy: str
):
    state = replace(at_rest(units), shortages={H0: "volume"})
    state = with_primary(state, settings=FENCED, dataset_bytes=dataset_bytes, aof_bytes=1000)
    assert remedy in next(status.app_statuses(state.with_volume(size_bytes=1100))).message
    # Other files fill this volume.
    assert "free up" in next(status.app_statuses(state.with_volume(size_bytes=9000))).message


@pytest.mark.parametrize(
    ("units", "dataset_bytes", "is_advised"), [(1, 300, True), (1, 900, False), (2, 300, False)]
)
def test_second_unit_is_offered_if_the_aof_is_suspended(
    units: int, dataset_bytes: int, is_advised: bool
):
    state = replace(at_rest(units), shortages={H0: "volume"}).with_volume(size_bytes=1100)
    state = with_primary(state, settings=FENCED, dataset_bytes=dataset_bytes, aof_enabled=False)
    shown = next(status.app_statuses(state)).message
    assert ("add a unit" in shown) == is_advised
    assert "is full: free" in shown, "Redis does not say what fills the volume"


@pytest.mark.parametrize("free_bytes", [0, 2**30])
def test_single_unit_says_that_its_deletes_are_not_stored(free_bytes: int):
    state = at_rest(1).with_volume(free_bytes=free_bytes)
    state = with_primary(state, is_full=True).with_pod(memory=MemoryReport(stops_growth=True))
    for is_stored in (True, False):
        seen = with_primary(state, aof_enabled=is_stored)
        for shown in (next(status.app_statuses(seen)), next(status.unit_statuses(seen))):
            assert ("a restart undoes deletes" in shown.message) != is_stored


def test_empty_volume_that_is_too_small_for_maxmemory_is_named_in_active_statuses():
    state = with_primary(at_rest(), settings=LIMITED | {"maxmemory": str(2**30)})
    state = state.with_volume(size_bytes=2**30, free_bytes=2**30)
    for shown in (*status.app_statuses(state), *status.unit_statuses(state)):
        assert shown.name == "active"
        assert shown.message.startswith("The volume has 1024 MiB, and data up to maxmemory")
