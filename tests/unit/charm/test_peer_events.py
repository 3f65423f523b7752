# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm, when units change and others leave."""

from __future__ import annotations

import logging
from collections.abc import Callable

import pytest
from ops import hookcmds, testing
from ops.pebble import ServiceStatus

import constants as c
import messages
from decisions.failover import LEAVE_PATIENCE_S
from errors import RefusedError
from loop import status
from tests.unit.support.juju import DOWN_AFTER_MS, Juju, host
from tests.unit.support.whole_charm import ACTIVE, Deploy, is_quiet, refuse, settle
from workload.agent import PodAgent

# redis-peers-relation-changed, as specified


def failed_over(juju: Juju) -> str:
    """Let the Sentinels replace the primary; return the new one."""
    cluster = juju.cluster
    old = cluster.primary
    cluster.kill(old, "redis")
    cluster.eventually(lambda: old not in cluster.named, "the Sentinels name another")
    cluster.start_redis(old)
    cluster.settle()
    return cluster.primary


def test_a_recorded_primary_that_is_one_stays(juju: Juju):
    juju.changed(0, by=1)
    assert juju.app_data["leader-host"] == host(0)


def test_the_leader_records_whom_the_sentinels_name(juju: Juju):
    new = failed_over(juju)
    assert new != host(0)
    juju.changed(0, by=1)
    assert juju.app_data["leader-host"] == new


def test_a_unit_that_does_not_lead_records_nothing(juju: Juju):
    failed_over(juju)
    juju.changed(1, by=2)
    assert juju.app_data["leader-host"] == host(0)


def test_without_an_answer_the_record_stays(juju: Juju):
    failed_over(juju)
    for number in range(3):
        juju.cluster.kill(host(number), "sentinel")
    after = juju.changed(0, by=1)
    assert juju.app_data["leader-host"] == host(0)
    assert after.unit_status != ACTIVE


def lose_the_majority(juju: Juju) -> None:
    for number in (1, 2):
        juju.cluster.kill(host(number))
    juju.cluster.advance(3 * DOWN_AFTER_MS / 1000)


def test_without_a_majority_the_unit_waits_and_comes_back_to_it(juju: Juju):
    lose_the_majority(juju)
    after = juju.changed(0, by=1)
    few = testing.WaitingStatus(
        "Waiting for majority: 1 of 3 Sentinels answer, 2 are needed; "
        "no answer from redis-k8s/1, redis-k8s/2"
    )
    assert after.unit_status == after.app_status == few
    assert juju.asked_again


def test_with_the_majority_back_the_unit_is_active_again(juju: Juju):
    lose_the_majority(juju)
    juju.changed(0, by=1)
    for number in (1, 2):
        juju.cluster.start(host(number))
    juju.cluster.settle()
    assert is_quiet(juju)


def test_the_quorum_goes_to_every_sentinel(juju: Juju):
    for watcher in juju.cluster.sentinels.values():
        watcher.quorum = 1
    assert juju.changed(0, by=1).unit_status == ACTIVE
    assert [s.quorum for s in juju.cluster.sentinels.values()] == [2, 2, 2]


def test_a_silent_sentinel_does_not_stop_the_others(juju: Juju, caplog):
    caplog.set_level(logging.DEBUG)
    for watcher in juju.cluster.sentinels.values():
        watcher.quorum = 1
    juju.cluster.kill(host(2), "sentinel")
    juju.changed(0, by=1)
    assert [s.quorum for s in juju.cluster.sentinels.values()] == [2, 2, 1]
    assert f"{host(2)}:26379 does not answer" in caplog.text


# redis-peers-relation-departed, leader


def remove(juju: Juju, *numbers: int) -> None:
    """Run Juju's hooks of a removal: each unit's own, the leader's, its end."""
    juju.dying |= set(numbers)
    for number in numbers:
        for _ in range(3):
            juju.departed(number, number)
        juju.stop(number)
        juju.gone.add(number)
        juju.dying.discard(number)
        juju.cluster.remove_stranger(host(number))
        juju.cluster.hosts = tuple(h for h in juju.cluster.hosts if h != host(number))
        if number != juju.leader:
            juju.departed(juju.leader, number)


def known_hosts(juju: Juju) -> set[str]:
    return {
        known
        for watcher in juju.cluster.sentinels.values()
        for known in (*watcher.replicas, *watcher.others)
    }


def test_a_replica_that_left_is_forgotten_and_the_quorum_follows(deploy: Deploy):
    juju = deploy(4).form()
    remove(juju, 3)
    settle(juju)
    assert host(3) not in known_hosts(juju)
    assert {s.quorum for s in juju.cluster.sentinels.values()} == {2}


@pytest.mark.parametrize("leader", [0, 1])
def test_a_primary_that_leaves_hands_over_and_no_write_is_lost(deploy: Deploy, leader):
    juju = deploy(3).form()
    juju.leader = leader
    with juju.cluster.writer() as writer:
        juju.dying = {0}
        juju.departed(0, 0)
        assert juju.cluster.redises[host(0)].primary == host(1)
        juju.stop(0)
        assert not juju.cluster.redises[host(0)].running
        juju.gone, juju.dying, juju.leader = {0}, set(), 1
        juju.cluster.remove_stranger(host(0))
        juju.cluster.hosts = (host(1), host(2))
        settle(juju)
        writer.go_on()
    assert writer.lost() == set()
    assert juju.app_data["leader-host"] == host(1)
    assert host(0) not in known_hosts(juju)


def test_several_leave_with_the_primary_and_the_leader(deploy: Deploy):
    juju = deploy(5).form()
    with juju.cluster.writer() as writer:
        juju.leader = 3
        remove(juju, 0, 1, 2)
        settle(juju)
        writer.go_on()
    assert writer.lost() == set()
    assert known_hosts(juju) == {host(3), host(4)}
    assert {s.quorum for s in juju.cluster.sentinels.values()} == {2}


def test_the_stop_hook_ends_both_processes_and_leaves_no_sentinel_state(deploy: Deploy):
    juju = deploy(3).form()
    juju.dying = {2}
    juju.departed(2, 2)
    juju.stop(2)
    assert not juju.cluster.redises[host(2)].running
    assert not juju.cluster.sentinels[host(2)].running
    assert not juju.path(2, c.SENTINEL, c.SENTINEL_CONF).exists()


def leaves_alone(deploy: Deploy) -> Juju:
    """Return two units at rest of which the primary leaves, and the other has just died."""
    juju = deploy(2).form()
    juju.leader = 1
    juju.dying = {0}
    juju.cluster.kill(host(1))
    return juju


def later(juju: Juju, seconds: float, do: Callable[[], None]) -> None:
    """Have something happen while a hook runs."""
    due = juju.cluster.now + seconds

    def look() -> None:
        if juju.cluster.now >= due:
            juju.cluster.hooks.remove(look)
            do()

    juju.cluster.hooks.append(look)


@pytest.mark.parametrize("goes", [Juju.stop, Juju.ended])
def test_a_primary_does_not_leave_before_another_has_its_data(
    deploy: Deploy, monkeypatch: pytest.MonkeyPatch, goes: Callable[[Juju, int], testing.State]
):
    juju = leaves_alone(deploy)
    shown = []
    waiting_to_leave = status.waiting_to_leave
    monkeypatch.setattr(
        status, "waiting_to_leave", lambda why: shown.append(waiting_to_leave(why)) or shown[-1]
    )

    def back() -> None:
        juju.cluster.start_sentinel(host(1), host(0), 1)
        juju.cluster.start_redis(host(1))

    later(juju, 100, back)
    began = juju.cluster.now
    with juju.cluster.writer() as writer:
        goes(juju, 0)
        assert juju.cluster.redises[host(1)].primary is None
        juju.cluster.hosts = (host(1),)
        writer.go_on()
    assert writer.lost() == set()
    assert not juju.cluster.redises[host(0)].running
    assert not juju.cluster.sentinels[host(0)].running
    assert 100 < juju.cluster.now - began < 120
    unfit = messages.WHY_NOBODY_FIT.format(units="redis-k8s/1 does not answer")
    assert testing.WaitingStatus(f"Removing unit: {unfit}") in shown


@pytest.mark.long
def test_a_primary_that_waits_in_vain_leaves_in_the_end(deploy: Deploy):
    juju = leaves_alone(deploy)
    began = juju.cluster.now
    juju.stop(0)
    assert not juju.cluster.redises[host(0)].running
    assert LEAVE_PATIENCE_S < juju.cluster.now - began < LEAVE_PATIENCE_S + 20


def test_a_primary_that_waits_goes_when_all_go(deploy: Deploy):
    juju = leaves_alone(deploy)
    later(juju, 30, lambda: juju.dying.add(1))
    began = juju.cluster.now
    juju.stop(0)
    assert not juju.cluster.redises[host(0)].running
    # As for any application that may come back from its volumes.
    assert juju.path(0, c.SENTINEL, c.SENTINEL_CONF).exists()
    assert juju.cluster.now - began < 40


def test_while_it_waits_juju_may_give_no_answer(deploy: Deploy, monkeypatch):
    juju = leaves_alone(deploy)
    asked = hookcmds.goal_state

    def away() -> hookcmds.GoalState:
        raise hookcmds.Error(returncode=1, cmd=["goal-state"], stderr="connection is shut down")

    later(juju, 10, lambda: monkeypatch.setattr(hookcmds, "goal_state", away))
    later(juju, 30, lambda: monkeypatch.setattr(hookcmds, "goal_state", asked))
    later(juju, 30, lambda: juju.dying.add(1))
    juju.stop(0)
    assert not juju.cluster.redises[host(0)].running


def test_the_last_unit_keeps_its_sentinel_state_for_when_it_comes_back(deploy: Deploy):
    juju = deploy(1).form()
    juju.dying = {0}
    juju.stop(0)
    assert not juju.cluster.redises[host(0)].running
    assert juju.path(0, c.SENTINEL, c.SENTINEL_CONF).exists()


def test_a_hook_in_a_stopping_pod_starts_no_service(juju: Juju):
    stopped = {c.WAKE_SERVICE: ServiceStatus.INACTIVE}
    before = juju.container(1, c.REDIS).service_statuses
    juju.set_container(1, c.REDIS, service_statuses={**before, **stopped})
    juju.path(1, c.REDIS, c.STOPPING_MARKER).touch()
    after = juju.update_status(1)
    assert after.unit_status == testing.MaintenanceStatus("The pod is stopping")
    assert stopped.items() <= after.get_container(c.REDIS).service_statuses.items()


def test_a_leader_in_a_stopping_pod_leaves_the_status_of_the_application(juju: Juju):
    before = juju.container(0, c.REDIS).service_statuses
    stopped = {**before, c.WAKE_SERVICE: ServiceStatus.INACTIVE}
    juju.set_container(0, c.REDIS, service_statuses=stopped)
    juju.path(0, c.REDIS, c.STOPPING_MARKER).touch()
    shown = juju.update_status(0).app_status
    juju.config = {"maxmemory": "no size"}
    assert juju.update_status(0).app_status == shown


def test_the_stop_hook_of_a_pod_that_comes_back_ends_nothing_for_good(juju: Juju):
    juju.stop(2)
    assert juju.path(2, c.SENTINEL, c.SENTINEL_CONF).exists()
    assert juju.cluster.sentinels[host(2)].primary == host(0)


def test_during_a_failover_the_unit_waits_and_comes_back_to_it(juju: Juju):
    juju.cluster.redises[host(1)].frozen = True
    watcher = juju.cluster.sentinels[host(0)]
    juju.cluster.sentinel(host(0)).force_failover()
    assert watcher.failover
    juju.dying = {2}
    after = juju.departed(0, 2)
    assert after.unit_status == testing.WaitingStatus(
        "Failover in progress: another unit is taking over from redis-k8s/0"
    )
    assert juju.asked_again


def test_a_handover_that_redis_refuses_blocks_with_the_reason(juju: Juju):
    juju.dying = {0}
    refuse(juju, "SENTINEL FAILOVER", "NOGOODSLAVE No suitable replica to promote")
    after = juju.departed(0, 0)
    assert isinstance(after.unit_status, testing.BlockedStatus)
    assert "NOGOODSLAVE" in after.unit_status.message
    assert juju.cluster.redises[host(0)].paused_until == 0.0
    assert juju.cluster.primaries == [host(0)]


def test_the_cause_of_a_failed_handover_is_in_the_log(juju: Juju):
    juju.dying = {0}
    refuse(juju, "SENTINEL FAILOVER", "NOGOODSLAVE No suitable replica to promote")
    juju.departed(0, 0)
    logged = [(line.level, line.message) for line in juju.context(0).juju_log]
    assert ("WARNING", "Handover failed: NOGOODSLAVE No suitable replica to promote") in logged


def test_a_handover_with_an_open_outcome_blocks_nothing_once_the_primary_has_moved(
    juju: Juju, monkeypatch: pytest.MonkeyPatch
):
    def hand_over(_: PodAgent, source: str, target: str) -> None:
        juju.cluster.hand_over(source, target)
        juju.cluster.settle()
        raise RefusedError("the outcome is open")

    monkeypatch.setattr(PodAgent, "hand_over", hand_over)
    juju.dying = {0}
    after = juju.departed(0, 0)
    assert juju.cluster.primaries == [host(1)]
    assert (after.unit_status, after.app_status) == (status.LEAVING, ACTIVE)
