# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A unit's steps for its own Redis and Sentinel."""

import pytest
from msgspec.structs import replace

import messages
from core.parsers.options import Config
from core.steps import RenewSentinel, Requeue, SetRedis, SetSentinel
from decisions.plan import next_steps
from decisions.settings.redis_config import max_lag_s, min_replicas, pause_ms
from tests.unit.support.plans import acting_steps, leaving, of_kind, reasons
from tests.unit.support.states import (
    H0,
    H1,
    H2,
    H3,
    OPTIONS,
    SETTINGS,
    at_rest,
    replica,
    sentinel,
    with_redis,
    with_sentinels,
)

# This unit's Redis


def test_charm_sets_max_lag_but_not_agent_managed_settings():
    off = {"min-replicas-to-write": "0", "min-replicas-max-lag": "10", "replica-priority": "0"}
    state = with_redis(at_rest(host=H1, is_leader=False), h1=replica(H0, settings=off))
    lag = SETTINGS["min-replicas-max-lag"]
    assert acting_steps(state) == (SetRedis(H1, "min-replicas-max-lag", lag),)


def test_min_replicas_max_lag_is_left_at_zero_during_handover():
    paused = {**SETTINGS, "min-replicas-max-lag": "0"}
    state = with_redis(at_rest(host=H1, is_leader=False), h1=replica(H0, settings=paused))
    assert acting_steps(state) == ()


def test_hook_requeues_while_synced_replica_is_not_promotable():
    late = replica(
        H0, priority=0, settings={**SETTINGS, "replica-priority": "0"}, aof_enabled=False
    )
    state = with_redis(at_rest(host=H1, is_leader=False), h1=late)
    assert "Redis is not ready yet" in reasons(state)


@pytest.mark.parametrize(("units", "fence"), [(1, 0), (2, 0), (3, 1), (4, 1), (5, 2), (9, 4)])
def test_min_replicas_to_write_follows_planned_units(units, fence):
    state = replace(at_rest(), planned=tuple(f"redis-k8s-{n}" for n in range(units)))
    assert min_replicas(state) == fence


@pytest.mark.parametrize(
    ("down_after_ms", "lag_s", "hold_ms"),
    [(1200, 2, 700), (2000, 2, 1500), (4999, 2, 4000), (5000, 3, 4000), (60000, 3, 4000)],
)
def test_max_lag_and_write_pause_follow_down_after(down_after_ms, lag_s, hold_ms):
    state = replace(at_rest(), config=Config(down_after_ms=down_after_ms))
    assert max_lag_s(state) == lag_s
    assert pause_ms(state) == hold_ms < down_after_ms


# This unit's Sentinel


def test_unconfigured_sentinel_gets_primary_from_peers():
    blank = replace(sentinel(H1, (H0, H1, H2)), primary_host=None)
    state = with_sentinels(at_rest(host=H1, of=H2), h1=blank)
    assert RenewSentinel(H2) in next_steps(replace(state, recorded_primary=H0))


def test_unconfigured_sentinel_falls_back_to_recorded_primary():
    blank = replace(sentinel(H1, (H0, H1, H2)), primary_host=None)
    state = with_sentinels(at_rest(host=H1, is_leader=False), h0=None, h1=blank, h2=None)
    assert acting_steps(state) == (RenewSentinel(H0),)


@pytest.mark.parametrize("locks", [0, 1])
def test_sentinel_that_names_another_primary_is_reset_except_during_handover(locks):
    state = with_sentinels(at_rest(), h0=sentinel(H0, (H0, H1, H2), of=H1, config_epoch=2))
    state = with_redis(state, h0=replace(state.redis[H0], handover_locks=locks))
    assert (RenewSentinel(H0) in next_steps(state)) == (not locks)


@pytest.mark.parametrize(
    ("changes", "is_renewed"),
    [
        pytest.param({}, True, id="cannot hear of it"),
        pytest.param({"others": frozenset({H2})}, False, id="will get a hello message"),
        pytest.param({"failing_over": True}, False, id="failover has not ended"),
        pytest.param({"config_epoch": 0}, False, id="same epoch"),
        pytest.param({"primary_host": H0}, False, id="same primary"),
        pytest.param({"primary_host": H3}, False, id="removed unit"),
    ],
)
def test_new_sentinel_that_monitors_replaced_primary_is_renewed(changes: dict, is_renewed: bool):
    state = with_sentinels(
        with_redis(at_rest(host=H2, is_leader=False, of=H1), h0=None, h2=None),
        h0=sentinel(H0, (H0,), of=H0, config_epoch=0),
        h1=replace(sentinel(H1, (H1,), of=H1, config_epoch=2), **changes),
        h2=sentinel(H2, (H2,), of=H0, config_epoch=0),
    )
    renewals = of_kind(next_steps(state), RenewSentinel)
    assert renewals == [RenewSentinel(H1)] * is_renewed
    for known, epoch in [((H0, H2), 0), ((H2,), 1)]:
        established = sentinel(H2, known, of=H0, config_epoch=epoch)
        assert RenewSentinel(H1) not in next_steps(with_sentinels(state, h2=established))


@pytest.mark.parametrize(("own", "other", "is_renewed"), [(2, 2, 1), (3, 2, 0), (0, 0, 0)])
def test_two_sentinels_with_one_epoch_settle_on_serving_primary(own, other, is_renewed):
    state = with_sentinels(
        with_redis(replace(at_rest(host=H1, is_leader=False), planned=(H0, H1)), h1=None, h2=None),
        h0=sentinel(H0, (H0, H1), of=H0, config_epoch=other),
        h1=sentinel(H1, (H0, H1), of=H1, config_epoch=own),
        h2=None,
    )
    assert of_kind(next_steps(state), RenewSentinel) == [RenewSentinel(H0)] * is_renewed


@pytest.mark.parametrize("name", OPTIONS)
def test_drifted_sentinel_option_is_corrected(name):
    own = at_rest().sentinels[H0]
    off = replace(own, options={**own.options, name: "77"})
    state = with_sentinels(at_rest(is_leader=False), h0=off)
    assert acting_steps(state) == (SetSentinel(H0, name, OPTIONS[name]),)


def test_departing_sentinel_is_not_reconfigured():
    state = leaving(at_rest(host=H2, is_leader=False), H2)
    own = replace(state.sentinels[H2], options={})
    assert not of_kind(next_steps(with_sentinels(state, h2=own)), SetSentinel)


def test_non_leader_does_not_requeue_for_stale_recorded_primary():
    """The leader may be down for a long time, and its databag update triggers a hook anyway."""
    state = at_rest(host=H2, is_leader=False, of=H1)
    assert not reasons(replace(state, recorded_primary=H0))


@pytest.mark.parametrize(
    ("not_joined", "has_majority", "waits"),
    [((), True, True), ((H2,), True, False), ((H2,), False, True), ((H0, H2), False, False)],
)
def test_no_requeue_for_unit_that_has_not_joined(not_joined, has_majority, waits):
    state = replace(at_rest(host=H1, is_leader=False), not_joined=frozenset(not_joined))
    own = replace(state.sentinels[H1], others=frozenset({H0}), has_majority=has_majority)
    steps = next_steps(with_sentinels(state, h1=own))
    assert steps == ((Requeue(messages.WHY_NOT_COMPLETE),) if waits else ())
