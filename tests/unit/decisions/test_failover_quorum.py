# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Activation and statuses of the ``failover-quorum`` option."""

import pytest
from msgspec.structs import replace

import constants as c
from core.parsers.options import Config
from core.state import ClusterState, RolloutView
from core.steps import Requeue, SetAppData
from core.values.failover_quorum import Activation, QuorumReport, QuorumView
from core.values.standby import StandbyView
from decisions.cluster import failover_quorum
from tests.unit.support.states import H0, H1, H2, at_rest, with_redis

ON = Activation(1, True)
IN_EFFECT = QuorumReport(H0, members=(H0, H1, H2))


def state(report: QuorumReport | None = IN_EFFECT, recorded=ON, size=3, is_wanted=True):
    return replace(at_rest(size), failover_quorum=QuorumView(is_wanted, recorded, report))


def aged(seen: ClusterState, uptime_s: int = 61, on_s: int = 61) -> ClusterState:
    views = {host: replace(view, uptime_s=uptime_s) for host, view in seen.redis.items()}
    return replace(seen, redis=views, now_s=on_s)


def unelected() -> ClusterState:
    """Return the state of a hook before the first election, which asks no pod agent."""
    seen = state(None)
    settings = {**seen.redis[H0].settings, c.LOGIN_SETTING: c.REPLICATION_USER}
    return with_redis(seen, h0=replace(seen.redis[H0], settings=settings))


def recorded(seen: ClusterState) -> Activation:
    (step,) = failover_quorum.leader_steps(seen)
    assert isinstance(step, SetAppData) and step.key == c.QUORUM_KEY
    return Activation.decode(step.text)


def test_disabled_option_has_no_steps_or_status():
    assert list(failover_quorum.leader_steps(at_rest())) == []
    assert failover_quorum.note(at_rest()) is None
    assert failover_quorum.action_results(at_rest()) == {}


def test_activation_number_increases_each_time_option_is_enabled():
    assert recorded(state(recorded=Activation())) == ON
    off = recorded(state(is_wanted=False))
    assert off == Activation(1, False)
    assert recorded(state(recorded=off)) == Activation(2, True)


def test_failover_quorum_stays_on_until_leader_disables_it():
    # Disabling makes the pod agent delete its quorum.json. A unit that did so before the others
    # would look to them as if it had lost its volume.
    assert state(is_wanted=False).failover_quorum.activation == 1
    assert state(recorded=Activation(1, False)).failover_quorum.activation == 0


@pytest.mark.parametrize(
    ("seen", "reason"),
    [
        (state(size=2), "three units"),
        (replace(state(), config=Config(persistence="none")), "persistence"),
        (replace(state(), standby=StandbyView(epoch=1)), "read-only"),
    ],
)
def test_only_status_action_explains_unmet_precondition(seen: ClusterState, reason: str):
    assert not recorded(seen).is_on
    off = aged(replace(seen, failover_quorum=QuorumView(True)))
    assert (failover_quorum.note(off), list(failover_quorum.leader_steps(off))) == (None, [])
    assert reason in failover_quorum.action_results(off)["failover-quorum"]


@pytest.mark.parametrize("published", [{}, {H0: "new"}, {H0: "new", H2: "new"}])
def test_election_is_not_turned_on_or_off_during_refresh(published: dict[str, str]):
    rollout = RolloutView("new", "old", published)
    off = aged(replace(state(None, recorded=Activation()), rollout=rollout))
    on = aged(replace(state(replace(IN_EFFECT, silent=(H1,))), rollout=rollout))
    for seen in (off, on):
        assert (failover_quorum.note(seen), list(failover_quorum.leader_steps(seen))) == (None, [])
    assert "after the refresh" in failover_quorum.action_results(off)["failover-quorum"]
    done = replace(off, rollout=RolloutView("new", "old", dict.fromkeys(off.planned, "new")))
    assert recorded(done) == Activation(1, True, since_s=61)


def test_election_is_off_while_network_policy_closes_its_port():
    seen = unelected()
    assert failover_quorum.hosts_to_probe(seen) == [H1, H2]
    assert failover_quorum.hosts_to_probe(state()) == [], "it stays on after the first election"
    view = replace(seen.failover_quorum, unreachable=(H2,))
    off = recorded(replace(seen, failover_quorum=view))
    assert not off.is_on
    closed = replace(seen, failover_quorum=replace(view, recorded=off))
    assert list(failover_quorum.leader_steps(closed)) == []
    assert failover_quorum.note(closed) == (
        "failover-quorum is not in effect: no answer from redis-k8s/2 on port 6382"
    )


@pytest.mark.parametrize("silent", ["h0", "h2"])
def test_election_is_not_turned_on_while_a_unit_cannot_be_probed(silent: str):
    seen = with_redis(state(None, recorded=Activation()), **{silent: None})
    assert list(failover_quorum.leader_steps(seen)) == []
    assert recorded(replace(seen, initialised=False)).is_on


def test_missing_first_election_is_polled_for_a_minute_and_then_reported():
    for young in (aged(unelected(), uptime_s=5), aged(unelected(), on_s=5)):
        assert failover_quorum.note(young) is None
        assert [type(step) for step in failover_quorum.leader_steps(young)] == [Requeue]
    late = aged(unelected())
    assert failover_quorum.note(late) == (
        "failover-quorum is not in effect: it starts when all units answer each other on port 6382"
    )
    assert list(failover_quorum.leader_steps(late)) == []
    # The first election also waits for a unit that is down or syncs, which other statuses name.
    for view in (None, replace(late.redis[H1], link_up=False)):
        assert failover_quorum.note(with_redis(late, h1=view)) is None


@pytest.mark.parametrize(
    ("report", "words"),
    [
        (QuorumReport(H0, has_record=False), "not in effect"),
        (QuorumReport(H0, has_record=False, silent=(H1,)), "redis-k8s/1 on port 6382"),
        (None, "does not see three"),
        (QuorumReport(H0), "does not see three"),
        (QuorumReport(H0, members=(H0,)), "does not see three"),
    ],
)
def test_quorum_is_in_effect_only_after_primary_confirms(report: QuorumReport | None, words: str):
    assert words in failover_quorum.action_results(state(report))["failover-quorum"]
    assert "WAIT 1 " in failover_quorum.action_results(state())["failover-quorum"]
    assert list(failover_quorum.leader_steps(state())) == []


def test_member_that_does_not_vote_is_named_and_polled():
    seen = aged(state(replace(IN_EFFECT, silent=(H1,))))
    reason = "no answer from redis-k8s/1 on port 6382"
    text = f"failover-quorum lacks votes: {reason}"
    assert failover_quorum.note(seen) == text
    assert failover_quorum.action_results(seen) == {"failover-quorum": text}
    assert list(failover_quorum.leader_steps(seen)) == [Requeue(reason)]
    # A Redis may answer the charm before its pod agent is known to the primary's.
    assert failover_quorum.note(aged(seen, uptime_s=5)) is None
    # The status Degraded names a unit that is down.
    down = with_redis(seen, h1=None)
    assert (failover_quorum.note(down), list(failover_quorum.leader_steps(down))) == (None, [])


def test_app_blocks_only_when_waiting_cannot_help():
    waiting = QuorumReport(H0, is_waiting=True)
    assert failover_quorum.blocked_status(state(waiting))
    for report, words in (
        (replace(waiting, silent=(H1,)), "waits for redis-k8s/1"),
        (replace(waiting, successor=H2), "Failing over to redis-k8s/2"),
        (replace(IN_EFFECT, unadmitted=(H1,), silent=(H2,)), "an answer from redis-k8s/2"),
    ):
        assert failover_quorum.blocked_status(state(report)) is None
        assert words in str(failover_quorum.waiting_status(state(report)))
    assert failover_quorum.waiting_status(state(replace(IN_EFFECT, silent=(H2,)))) is None


def test_force_failover_needs_waiting_primary_and_target_with_data():
    assert not failover_quorum.is_failover_waiting(state())
    seen = state(QuorumReport(H0, is_waiting=True))
    assert failover_quorum.is_failover_waiting(seen)
    full, empty = (replace(seen.redis[H1], has_keys=has) for has in (True, False))
    seen = with_redis(seen, h0=None, h1=full, h2=empty)
    assert "does not answer" in str(failover_quorum.why_not_force(seen, H0))
    assert failover_quorum.why_not_force(seen, H1) is None
    assert "has no data" in str(failover_quorum.why_not_force(seen, H2))


def test_recommended_wait_argument_counts_joining_units():
    result = failover_quorum.action_results(state(size=5))["failover-quorum"]
    assert result == (
        "in effect: WAIT 2 confirms a write on a majority of 5 units; "
        "redis-k8s/3, redis-k8s/4 cannot confirm writes yet"
    )


def test_departing_leader_only_turns_quorum_off_for_too_few_units():
    departing = replace(state(), planned=(H1, H2), leaving=frozenset({H0}))
    assert [type(step) for step in failover_quorum.leader_steps(departing)] == [Requeue]
    hopeless = replace(departing.failover_quorum, report=QuorumReport(H0, is_waiting=True))
    assert recorded(replace(departing, failover_quorum=hopeless)) == Activation(1, False)
    assert list(failover_quorum.leader_steps(replace(departing, planned=()))) == []


def test_scale_down_to_two_units_keeps_election_until_departing_units_are_gone():
    shrinking = replace(state(), planned=(H0, H1), leaving=frozenset({H2}))
    assert [type(step) for step in failover_quorum.leader_steps(shrinking)] == [Requeue]
    assert recorded(replace(shrinking, leaving=frozenset())) == Activation(1, False)


@pytest.mark.parametrize(
    ("successor", "silent", "ends"),
    [("", (), True), ("", (H2,), False), ("", (H1,), False), (H1, (), False)],
)
def test_scale_down_ends_only_hopeless_election(successor: str, silent: tuple, ends: bool):
    report = QuorumReport(H0, is_waiting=True, silent=silent, successor=successor)
    shrinking = replace(state(report), planned=(H1,), leaving=frozenset({H0, H2}), host=H1)
    (step,) = failover_quorum.leader_steps(shrinking)
    assert isinstance(step, SetAppData if ends else Requeue)
