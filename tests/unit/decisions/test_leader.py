# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The leader's steps for the whole application."""

import pytest
from msgspec.structs import replace

import constants as c
from core.state import ClusterState
from core.steps import ResetSentinel, SetAppData, SetQuorum
from core.values.nodes import KnownReplica
from decisions.health import sentinel_matches_topology
from decisions.plan import next_steps
from tests.unit.support.plans import (
    acting_steps,
    bootstrapping,
    leaving,
    of_kind,
    reasons,
    written,
)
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

# Peer data


def test_leader_records_planned_units():
    changed = replace(at_rest(), recorded_units=(H0, H1))
    assert acting_steps(changed) == (
        SetAppData(c.UNITS_KEY, f"{H0} {H1} {H2}"),
        SetAppData(c.SCALED_UNITS_KEY, f"0 {H2}"),
    )
    assert acting_steps(replace(changed, is_leader=False)) == ()


MOVED = replace(at_rest(of=H1), recorded_primary=H0)


def test_recorded_primary_follows_sentinel_majority():
    assert acting_steps(MOVED) == (SetAppData(c.PRIMARY_KEY, H1),)


@pytest.mark.parametrize(
    "state",
    [
        with_sentinels(MOVED, h1=None, h2=None),
        with_sentinels(at_rest(), h2=sentinel(H2, (H0, H1, H2), of=H1)),
        with_redis(MOVED, h0=primary(), h1=replica(H0)),
    ],
    ids=["no majority", "one dissenting Sentinel", "successor not promoted"],
)
def test_recorded_primary_stays(state: ClusterState):
    assert not written(next_steps(state), c.PRIMARY_KEY)


def test_first_running_primary_initialises_application():
    assert acting_steps(replace(at_rest(), initialised=False)) == (
        SetAppData(c.INITIALISED_KEY, "true"),
    )


def test_unreachable_primary_does_not_initialise_application():
    state = with_redis(replace(at_rest(), initialised=False), h0=None)
    assert not written(next_steps(state), c.INITIALISED_KEY)


# Majority and quorum


@pytest.mark.parametrize(
    ("units", "quorum"), [(1, 1), (2, 2), (3, 2), (4, 3), (5, 3), (9, 5), (0, 1)]
)
def test_quorum_is_majority_of_planned_units(units, quorum):
    state = replace(at_rest(), planned=tuple(f"redis-k8s-{n}" for n in range(units)))
    assert state.quorum == quorum


@pytest.mark.parametrize("quorum", [1, 99])
def test_wrong_quorum_is_corrected(quorum):
    state = with_sentinels(at_rest(), h1=sentinel(H1, (H0, H1, H2), quorum=quorum))
    assert acting_steps(state) == (SetQuorum(H1, 2),)


def test_unreachable_sentinel_does_not_block_quorum_update():
    state = with_sentinels(all_sentinels(at_rest(), quorum=1), h1=None)
    assert acting_steps(state) == (SetQuorum(H0, 2), SetQuorum(H2, 2))


def test_quorum_is_only_lowered_without_majority():
    lost = all_sentinels(at_rest(), has_majority=False)
    assert acting_steps(all_sentinels(lost, quorum=3)) == tuple(
        SetQuorum(h, 2) for h in (H0, H1, H2)
    )
    assert acting_steps(all_sentinels(lost, quorum=1)) == ()
    assert "the Sentinels have no majority" in reasons(lost)


def test_unconfigured_sentinel_gets_no_quorum():
    blank = replace(sentinel(H1, (H0, H1, H2)), primary_host=None, quorum=0)
    state = with_sentinels(at_rest(), h1=blank)
    assert not of_kind(next_steps(state), SetQuorum)


def test_one_of_three_sentinels_is_not_a_majority():
    state = with_sentinels(at_rest(), h1=None, h2=None)
    assert state.agreed_primary is None
    assert "the Sentinels have no majority" in reasons(state)


def test_departing_sentinels_are_not_counted():
    five = at_rest(5, of=H4)
    state = leaving(five, H3, H4)
    stale = {h: sentinel(h, five.planned, of=H0) for h in (H3, H4)}
    state = replace(state, sentinels={**state.sentinels, **stale})
    assert state.agreed_primary == H4


# Sentinel failover


def test_leader_waits_during_failover():
    moving = replace(at_rest().sentinels[H1], failing_over=True)
    state = with_sentinels(at_rest(), h1=moving)
    assert acting_steps(state) == ()
    assert "a failover is in progress" in reasons(state)


NO_STEPS = {
    "failed primary": all_sentinels(with_redis(at_rest(host=H1), h0=None), primary_down_ms=9000),
    "not all units queried": all_sentinels(replace(at_rest(), queried_all=False), quorum=99),
    "outdated record, not the leader": replace(MOVED, host=H1, is_leader=False),
}


@pytest.mark.parametrize("state", NO_STEPS.values(), ids=NO_STEPS)
def test_unit_does_not_interfere(state: ClusterState):
    assert acting_steps(state) == ()


# SENTINEL RESET after a scale-down


def with_stale_entries(
    state: ClusterState, *removed: str, by: tuple[str, ...] = (H0, H1, H2)
) -> ClusterState:
    """Return a state in which the Sentinels ``by`` still list removed units."""
    extra = tuple(KnownReplica(g, priority=100, link_up=False, down=True) for g in removed)
    views = {
        h: replace(v, replicas=v.replicas + extra, others=v.others | set(removed))
        if h in by
        else v
        for h, v in state.sentinels.items()
    }
    return replace(state, sentinels=views)


def test_sentinels_are_reset_one_at_a_time():
    state = with_stale_entries(at_rest(), H3)
    assert acting_steps(state) == (ResetSentinel(H0, replicas=2, others=2),)
    assert "Sentinels have stale entries for redis-k8s/3" in reasons(state)
    assert acting_steps(with_stale_entries(at_rest(), H3, by=(H2,))) == (
        ResetSentinel(H2, replicas=2, others=2),
    )
    assert reasons(with_stale_entries(at_rest(), H3, by=(H2,))) == []


def test_stale_sentinel_entry_also_triggers_reset():
    state = at_rest()
    own = replace(state.sentinels[H1], others=state.sentinels[H1].others | {H4})
    assert acting_steps(with_sentinels(state, h1=own)) == (
        ResetSentinel(H1, replicas=2, others=2),
    )


def test_sentinel_that_lists_itself_is_reset():
    state = at_rest()
    own = replace(state.sentinels[H1], others=frozenset({H0, H1, H2}))
    assert acting_steps(with_sentinels(state, h1=own)) == (
        ResetSentinel(H1, replicas=2, others=2),
    )


def test_sentinel_that_lists_the_primary_as_a_replica_is_reset():
    state = at_rest()
    extra = KnownReplica(H0, priority=100, link_up=False, down=False)
    own = replace(state.sentinels[H1], replicas=(*state.sentinels[H1].replicas, extra))
    assert acting_steps(with_sentinels(state, h1=own)) == (
        ResetSentinel(H1, replicas=2, others=2),
    )


STALE = with_stale_entries(at_rest(), H3)
UNHEALTHY = {
    "a silent Sentinel": with_sentinels(STALE, h1=None),
    "a silent Redis": with_redis(STALE, h1=None),
    "a link down": with_redis(STALE, h2=replica(H0, link_up=False)),
    "tilt": with_sentinels(STALE, h1=replace(STALE.sentinels[H1], in_tilt=True)),
    "the primary down": with_sentinels(STALE, h1=replace(STALE.sentinels[H1], primary_down_ms=1)),
    "another opinion": with_sentinels(STALE, h1=sentinel(H1, (H0, H1, H2, H3), of=H1, quorum=2)),
    "its Redis still runs": replace(
        STALE, leaving=frozenset({H3}), redis={**STALE.redis, H3: replica(H0)}
    ),
    "its Sentinel still runs": replace(
        STALE,
        leaving=frozenset({H3}),
        sentinels={**STALE.sentinels, H3: sentinel(H3, (H0, H1, H2, H3))},
    ),
}


@pytest.mark.parametrize("state", UNHEALTHY.values(), ids=UNHEALTHY)
def test_sentinel_reset_waits_for_healthy_cluster(state: ClusterState):
    assert not of_kind(next_steps(state), ResetSentinel)
    assert "Sentinels have stale entries for redis-k8s/3" in reasons(state)


def test_sentinel_reset_proceeds_if_removed_units_were_majority():
    """After an abrupt scale-down from 5 to 2, only a reset can restore the majority."""
    two = replace(at_rest(2), planned=(H0, H1))
    state = all_sentinels(with_stale_entries(two, H2, H3, H4, by=(H0, H1)), has_majority=False)
    assert acting_steps(state) == (ResetSentinel(H0, replicas=1, others=1),)


def test_sentinel_reset_without_majority_requires_all_sentinels_reachable():
    state = all_sentinels(with_stale_entries(at_rest(), H3, H4), has_majority=False)
    assert not of_kind(next_steps(with_sentinels(state, h2=None)), ResetSentinel)


# Helpers


def test_sentinel_must_list_exactly_planned_units():
    state = at_rest()
    right = state.sentinels[H1]
    assert sentinel_matches_topology(state, right, H1)
    for wrong in (
        replace(right, primary_host=H2),
        replace(right, quorum=3),
        replace(right, others=right.others | {H4}),
        replace(right, others=frozenset({H0})),
        replace(right, replicas=right.replicas[:1]),
    ):
        assert not sentinel_matches_topology(state, wrong, H1)


def test_state_and_step_reprs_hide_passwords():
    text = repr(at_rest()) + repr(next_steps(bootstrapping()))
    assert "-pw" not in text
