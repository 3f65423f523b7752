# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a unit plans for its own Redis and its own Sentinel."""

from __future__ import annotations

from dataclasses import replace

import pytest

import constants as c
import messages
from core.options import Config
from core.steps import RenewSentinel, Requeue, SetRedis, SetSentinel
from decisions.plan import next_steps
from decisions.redis_config import max_lag_s, min_replicas, pause_ms
from tests.unit.support.plans import acting_steps, leaving, reasons
from tests.unit.support.states import (
    H0,
    H1,
    H2,
    OPTIONS,
    SETTINGS,
    at_rest,
    replica,
    sentinel,
    with_redis,
    with_sentinels,
)

# This unit's Redis


def test_the_charm_sets_the_lag_and_leaves_the_rest_to_the_pod_agent():
    off = {"min-replicas-to-write": "0", "min-replicas-max-lag": "10", "replica-priority": "0"}
    state = with_redis(at_rest(host=H1, is_leader=False), h1=replica(H0, settings=off))
    lag = SETTINGS["min-replicas-max-lag"]
    assert acting_steps(state) == (SetRedis(H1, "min-replicas-max-lag", lag),)


def test_the_charm_leaves_the_write_guard_off_during_a_handover():
    paused = {**SETTINGS, "min-replicas-max-lag": "0"}
    state = with_redis(at_rest(host=H1, is_leader=False), h1=replica(H0, settings=paused))
    assert acting_steps(state) == ()


def test_a_replica_in_sync_that_may_not_be_promoted_is_looked_at_again():
    late = replica(H0, priority=0, settings={**SETTINGS, "replica-priority": "0"}, has_log=False)
    state = with_redis(at_rest(host=H1, is_leader=False), h1=late)
    assert "Redis is not ready yet" in reasons(state)


@pytest.mark.parametrize(("units", "fence"), [(1, 0), (2, 0), (3, 1), (4, 1), (5, 2), (9, 4)])
def test_the_fence_follows_the_planned_units(units, fence):
    state = replace(at_rest(), planned=tuple(f"redis-k8s-{n}" for n in range(units)))
    assert min_replicas(state) == fence


@pytest.mark.parametrize(
    ("down_after_ms", "lag_s", "hold_ms"),
    [(1200, 2, 700), (2000, 2, 1500), (4999, 2, 4000), (5000, 3, 4000), (60000, 3, 4000)],
)
def test_lag_and_pause_follow_the_time_in_which_sentinel_notices(down_after_ms, lag_s, hold_ms):
    state = replace(at_rest(), config=Config(down_after_ms=down_after_ms))
    assert max_lag_s(state) == lag_s
    assert pause_ms(state) == hold_ms < down_after_ms


# This unit's Sentinel


def test_a_sentinel_that_watches_nothing_is_told_what_the_others_name():
    blank = replace(sentinel(H1, (H0, H1, H2)), primary_host=None)
    state = with_sentinels(at_rest(host=H1, of=H2), h1=blank)
    assert RenewSentinel(H2) in next_steps(replace(state, recorded_primary=H0))


def test_a_sentinel_that_watches_nothing_falls_back_on_the_record():
    blank = replace(sentinel(H1, (H0, H1, H2)), primary_host=None)
    state = with_sentinels(at_rest(host=H1, is_leader=False), h0=None, h1=blank, h2=None)
    assert acting_steps(state) == (RenewSentinel(H0),)


def test_options_of_the_sentinel_follow_the_configuration():
    state = replace(at_rest(), config=Config(down_after_ms=3000))
    assert SetSentinel(H0, "down-after-milliseconds", "3000") in next_steps(state)


def patient(host=H1, of=H0, **view):
    """A unit whose Sentinel still has the patience with which it started."""
    state = at_rest(host=host, of=of, is_leader=False)
    own = state.sentinels[host]
    options = {**own.options, "down-after-milliseconds": str(c.START_DOWN_AFTER_MS)}
    view = replace(own, options=options, **view)
    return replace(state, sentinels={**state.sentinels, host: view})


@pytest.mark.parametrize("host", [H0, H1])
def test_a_sentinel_that_hears_the_primary_loses_its_first_patience(host):
    right = str(Config().down_after_ms)
    assert SetSentinel(host, "down-after-milliseconds", right) in next_steps(patient(host))


def test_a_sentinel_that_hears_no_primary_keeps_its_first_patience():
    steps = next_steps(patient(hears_primary=False))
    assert not any(isinstance(step, SetSentinel) for step in steps)


@pytest.mark.parametrize("change", ["down", "link", "fence"])
def test_a_sentinel_is_patient_until_the_redis_beside_it_serves(change):
    state = patient(H0 if change == "fence" else H1)
    own = state.redis[state.host]
    fenced = {**own.settings, "min-replicas-to-write": c.START_GUARD}
    changed = {
        "down": {},
        "link": {state.host: replace(own, link_up=False)},
        "fence": {state.host: replace(own, settings=fenced)},
    }[change]
    redis = {h: view for h, view in state.redis.items() if h != state.host} | changed
    steps = next_steps(replace(state, redis=redis))
    assert not any(isinstance(step, SetSentinel) for step in steps)


@pytest.mark.parametrize("name", OPTIONS)
def test_an_option_that_is_off_is_set_right(name):
    own = at_rest().sentinels[H0]
    off = replace(own, options={**own.options, name: "77"})
    state = with_sentinels(at_rest(is_leader=False), h0=off)
    assert acting_steps(state) == (SetSentinel(H0, name, OPTIONS[name]),)


def test_a_sentinel_that_leaves_is_left_alone():
    state = leaving(at_rest(host=H2, is_leader=False), H2)
    own = replace(state.sentinels[H2], options={})
    assert not any(isinstance(s, SetSentinel) for s in next_steps(with_sentinels(state, h2=own)))


def test_a_unit_does_not_look_again_for_what_the_leader_has_to_record():
    """Juju tells all units when another primary is recorded; the leader may be away."""
    state = at_rest(host=H2, is_leader=False, of=H1)
    assert not reasons(replace(state, recorded_primary=H0))


@pytest.mark.parametrize(
    ("not_joined", "has_majority", "waits"),
    [((), True, True), ((H2,), True, False), ((H2,), False, True), ((H0, H2), False, False)],
)
def test_the_hook_is_not_repeated_for_a_unit_that_juju_will_announce(
    not_joined, has_majority, waits
):
    state = replace(at_rest(host=H1, is_leader=False), not_joined=frozenset(not_joined))
    own = replace(state.sentinels[H1], others=frozenset({H0}), has_majority=has_majority)
    steps = next_steps(with_sentinels(state, h1=own))
    assert steps == ((Requeue(messages.WHY_NOT_COMPLETE),) if waits else ())
