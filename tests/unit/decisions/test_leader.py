# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the leader plans for all units."""

from __future__ import annotations

from dataclasses import replace

import pytest

import constants as c
from core.nodes import KnownReplica
from core.state import ClusterState
from core.steps import ResetSentinel, SetAppData, SetQuorum
from decisions.health import sentinel_is_right
from decisions.plan import next_steps
from tests.unit.support.plans import acting_steps, leaving, newborn, reasons, written
from tests.unit.support.states import (
    H0,
    H1,
    H2,
    H3,
    H4,
    all_sentinels,
    at_rest,
    primary,
    replica,
    sentinel,
    with_redis,
    with_sentinels,
)

# The record


def test_the_leader_wakes_the_others_by_its_record_of_the_units():
    changed = replace(at_rest(), recorded_units=(H0, H1))
    assert acting_steps(changed) == (SetAppData(c.UNITS_KEY, f"{H0} {H1} {H2}"),)
    assert acting_steps(replace(changed, is_leader=False)) == ()


def test_the_record_follows_the_majority():
    assert acting_steps(replace(at_rest(of=H1), recorded_primary=H0)) == (
        SetAppData(c.PRIMARY_KEY, H1),
    )


def test_without_a_majority_the_record_stays():
    state = with_sentinels(replace(at_rest(of=H1), recorded_primary=H0), h1=None, h2=None)
    assert not written(next_steps(state), c.PRIMARY_KEY)


def test_one_sentinel_with_another_opinion_changes_nothing():
    other = sentinel(H2, (H0, H1, H2), of=H1)
    state = with_sentinels(at_rest(), h2=other)
    assert not written(next_steps(state), c.PRIMARY_KEY)


def test_a_recorded_primary_that_lives_stays_until_the_new_one_says_that_it_is_primary():
    state = replace(at_rest(of=H1), recorded_primary=H0)
    both = with_redis(state, h0=primary(), h1=replica(H0))
    assert not written(next_steps(both), c.PRIMARY_KEY)


def test_only_the_leader_keeps_the_record():
    state = replace(at_rest(of=H1, host=H1, is_leader=False), recorded_primary=H0)
    assert acting_steps(state) == ()


def test_the_first_primary_that_is_up_makes_the_application_initialised():
    assert acting_steps(replace(at_rest(), initialised=False)) == (
        SetAppData(c.INITIALISED_KEY, "true"),
    )


def test_a_recorded_primary_that_is_silent_initialises_nothing():
    state = with_redis(replace(at_rest(), initialised=False), h0=None)
    assert not written(next_steps(state), c.INITIALISED_KEY)


# Majority and quorum


@pytest.mark.parametrize(
    ("units", "quorum"), [(1, 1), (2, 2), (3, 2), (4, 3), (5, 3), (9, 5), (0, 1)]
)
def test_the_quorum_follows_the_planned_units(units, quorum):
    state = replace(at_rest(), planned=tuple(f"redis-k8s-{n}" for n in range(units)))
    assert state.quorum == quorum


@pytest.mark.parametrize("quorum", [1, 99])
def test_a_sentinel_that_disagrees_gets_the_quorum(quorum):
    state = with_sentinels(at_rest(), h1=sentinel(H1, (H0, H1, H2), quorum=quorum))
    assert acting_steps(state) == (SetQuorum(H1, 2),)


def test_a_silent_sentinel_does_not_stop_the_others():
    state = with_sentinels(all_sentinels(at_rest(), quorum=1), h1=None)
    assert acting_steps(state) == (SetQuorum(H0, 2), SetQuorum(H2, 2))


def test_a_lower_quorum_goes_out_without_a_majority_and_a_higher_one_does_not():
    lost = all_sentinels(at_rest(), has_majority=False)
    assert acting_steps(all_sentinels(lost, quorum=3)) == tuple(
        SetQuorum(h, 2) for h in (H0, H1, H2)
    )
    assert acting_steps(all_sentinels(lost, quorum=1)) == ()
    assert "the Sentinels have no majority" in reasons(lost)


def test_a_sentinel_that_watches_nothing_gets_no_quorum():
    blank = replace(sentinel(H1, (H0, H1, H2)), primary_host=None, quorum=0)
    state = with_sentinels(at_rest(), h1=blank)
    assert not any(isinstance(s, SetQuorum) for s in next_steps(state))


def test_a_partial_view_is_no_majority():
    state = with_sentinels(at_rest(), h1=None, h2=None)
    assert state.agreed_primary is None
    assert "the Sentinels have no majority" in reasons(state)


def test_the_sentinels_of_units_that_leave_have_no_say():
    five = at_rest(5, of=H4)
    state = leaving(five, H3, H4)
    stale = {h: sentinel(h, five.planned, of=H0) for h in (H3, H4)}
    state = replace(state, sentinels={**state.sentinels, **stale})
    assert state.agreed_primary == H4


def test_a_leader_that_could_not_ask_all_decides_nothing():
    state = all_sentinels(replace(at_rest(), asked_all=False), quorum=99)
    assert acting_steps(state) == ()


# Failover by the Sentinels


def test_while_a_sentinel_fails_over_the_leader_waits():
    moving = replace(at_rest().sentinels[H1], failing_over=True)
    state = with_sentinels(at_rest(), h1=moving)
    assert acting_steps(state) == ()
    assert "a failover is in progress" in reasons(state)


def test_a_primary_that_is_down_is_left_to_the_sentinels():
    state = all_sentinels(with_redis(at_rest(host=H1), h0=None), primary_down_ms=9000)
    assert acting_steps(state) == ()


# Forgetting


def haunted(state: ClusterState, *ghosts: str, by: tuple[str, ...] = (H0, H1, H2)) -> ClusterState:
    """Return the world in which Sentinels still count units that left."""
    extra = tuple(KnownReplica(g, priority=100, link_up=False, down=True) for g in ghosts)
    views = {
        h: replace(v, replicas=v.replicas + extra, others=v.others | set(ghosts)) if h in by else v
        for h, v in state.sentinels.items()
    }
    return replace(state, sentinels=views)


def test_one_sentinel_at_a_time_forgets_what_left():
    state = haunted(at_rest(), H3)
    assert acting_steps(state) == (ResetSentinel(H0, replicas=2, others=2),)
    assert "Sentinels still list removed units: redis-k8s/3" in reasons(state)
    assert acting_steps(haunted(at_rest(), H3, by=(H2,))) == (
        ResetSentinel(H2, replicas=2, others=2),
    )
    assert reasons(haunted(at_rest(), H3, by=(H2,))) == []


def test_a_ghost_among_the_sentinels_only_is_one_too():
    state = at_rest()
    own = replace(state.sentinels[H1], others=state.sentinels[H1].others | {H4})
    assert acting_steps(with_sentinels(state, h1=own)) == (
        ResetSentinel(H1, replicas=2, others=2),
    )


@pytest.mark.parametrize(
    "trouble",
    [
        lambda w: with_sentinels(w, h1=None),
        lambda w: with_redis(w, h1=None),
        lambda w: with_redis(w, h2=replica(H0, link_up=False)),
        lambda w: with_sentinels(w, h1=replace(w.sentinels[H1], in_tilt=True)),
        lambda w: with_sentinels(w, h1=replace(w.sentinels[H1], primary_down_ms=1)),
        lambda w: with_sentinels(w, h1=replace(w.sentinels[H1], primary_host=H1)),
        lambda w: replace(w, leaving=frozenset({H3}), redis={**w.redis, H3: replica(H0)}),
        lambda w: replace(
            w,
            leaving=frozenset({H3}),
            sentinels={**w.sentinels, H3: sentinel(H3, (H0, H1, H2, H3))},
        ),
    ],
    ids=[
        "a silent Sentinel",
        "a silent Redis",
        "a link down",
        "tilt",
        "the primary down",
        "another opinion",
        "its Redis still runs",
        "its Sentinel still runs",
    ],
)
def test_nothing_is_forgotten_before_all_is_calm(trouble):
    state = trouble(haunted(at_rest(), H3))
    assert not any(isinstance(s, ResetSentinel) for s in next_steps(state))
    assert "Sentinels still list removed units: redis-k8s/3" in reasons(state)


def test_a_departed_majority_is_forgotten_although_no_majority_is_reached():
    """After 5 → 2 without a word the ghosts are the majority that is missed."""
    two = replace(at_rest(2), planned=(H0, H1))
    state = all_sentinels(haunted(two, H2, H3, H4, by=(H0, H1)), has_majority=False)
    assert acting_steps(state) == (ResetSentinel(H0, replicas=1, others=1),)


def test_without_a_majority_nothing_is_forgotten_while_a_unit_that_stays_is_silent():
    state = all_sentinels(haunted(at_rest(), H3, H4), has_majority=False)
    assert not any(
        isinstance(s, ResetSentinel) for s in next_steps(with_sentinels(state, h2=None))
    )


# Helpers of other rooms


def test_a_sentinel_is_right_when_it_knows_exactly_the_planned_units():
    state = at_rest()
    right = state.sentinels[H1]
    assert sentinel_is_right(state, right, H1)
    for wrong in (
        replace(right, primary_host=H2),
        replace(right, quorum=3),
        replace(right, others=right.others | {H4}),
        replace(right, others=frozenset({H0})),
        replace(right, replicas=right.replicas[:1]),
    ):
        assert not sentinel_is_right(state, wrong, H1)


def test_no_password_is_in_the_text_of_a_world_or_a_step():
    text = repr(at_rest()) + repr(next_steps(newborn()))
    assert "-pw" not in text
