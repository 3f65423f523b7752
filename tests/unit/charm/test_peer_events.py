# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Peer relation events and unit removal, on the whole charm."""

import logging
from collections.abc import Callable

import pytest
from ops import hookcmds, testing
from ops.pebble import ServiceStatus

import constants as c
import messages
from decisions.cluster.failover import DEPARTURE_TIMEOUT_S
from errors import RefusedError, WorkloadError
from loop import reconciler, status
from tests.unit.support.hook_tools import fails
from tests.unit.support.juju import DOWN_AFTER_MS, Juju, host
from tests.unit.support.sweeps import sampled
from tests.unit.support.whole_charm import ACTIVE, Deploy, all_active, refuse, settle
from workload.agent import PodAgent
from workload.container import Workload

# redis-peers-relation-changed


def fail_over(juju: Juju) -> str:
    """Trigger a Sentinel failover, and return the new primary."""
    cluster = juju.cluster
    old = cluster.primary
    cluster.kill(old, "redis")
    cluster.eventually(lambda: old not in cluster.named, "the failover completes")
    cluster.start_redis(old)
    cluster.settle()
    return cluster.primary


def test_healthy_primary_stays_recorded(juju: Juju):
    juju.peers_changed(0, by=1)
    assert juju.app_data["leader-host"] == host(0)


def test_leader_records_primary_after_failover(juju: Juju):
    new = fail_over(juju)
    assert new != host(0)
    juju.peers_changed(0, by=1)
    assert juju.app_data["leader-host"] == new


def test_non_leader_does_not_record_primary(juju: Juju):
    fail_over(juju)
    juju.peers_changed(1, by=2)
    assert juju.app_data["leader-host"] == host(0)


def test_recorded_primary_stays_while_sentinels_are_down(juju: Juju):
    fail_over(juju)
    for number in range(3):
        juju.cluster.kill(host(number), "sentinel")
    after = juju.peers_changed(0, by=1)
    assert juju.app_data["leader-host"] == host(0)
    assert after.unit_status != ACTIVE


def test_lost_majority_sets_waiting_and_requeues_until_it_returns(juju: Juju):
    for number in (1, 2):
        juju.cluster.kill(host(number))
    juju.cluster.advance(3 * DOWN_AFTER_MS / 1000)
    after = juju.peers_changed(0, by=1)
    no_majority = testing.WaitingStatus(
        "Waiting for majority: 1 of 3 Sentinels answer, 2 are needed; "
        "no answer from redis-k8s/1, redis-k8s/2"
    )
    assert after.unit_status == after.app_status == no_majority
    assert juju.requeued
    for number in (1, 2):
        juju.cluster.start(host(number))
    juju.cluster.settle()
    assert all_active(juju)


def test_quorum_is_set_on_every_sentinel(juju: Juju):
    for sentinel in juju.cluster.sentinels.values():
        sentinel.quorum = 1
    assert juju.peers_changed(0, by=1).unit_status == ACTIVE
    assert [s.quorum for s in juju.cluster.sentinels.values()] == [2, 2, 2]


def test_unreachable_sentinel_does_not_block_quorum_update(juju: Juju, caplog):
    caplog.set_level(logging.DEBUG)
    for sentinel in juju.cluster.sentinels.values():
        sentinel.quorum = 1
    juju.cluster.kill(host(2), "sentinel")
    juju.peers_changed(0, by=1)
    assert [s.quorum for s in juju.cluster.sentinels.values()] == [2, 2, 1]
    assert f"{host(2)}:26379 does not answer" in caplog.text


# redis-peers-relation-departed, leader


def remove(juju: Juju, *numbers: int) -> None:
    """Run the departed and stop hooks of a scale-down, and remove the units' nodes."""
    juju.dying |= set(numbers)
    for number in numbers:
        for _ in range(3):
            juju.departed(number, number)
        juju.stop(number)
        juju.gone.add(number)
        juju.dying.discard(number)
        juju.cluster.remove_external_node(host(number))
        juju.cluster.hosts = tuple(h for h in juju.cluster.hosts if h != host(number))
        if number != juju.leader:
            juju.departed(juju.leader, number)


def known_hosts(juju: Juju) -> set[str]:
    return {
        known
        for sentinel in juju.cluster.sentinels.values()
        for known in (*sentinel.replicas, *sentinel.others)
    }


def test_replica_removal_resets_sentinels_and_lowers_quorum(deploy: Deploy):
    juju = deploy(4).form()
    remove(juju, 3)
    settle(juju)
    assert host(3) not in known_hosts(juju)
    assert {s.quorum for s in juju.cluster.sentinels.values()} == {2}


def test_leader_that_runs_only_actions_makes_sentinels_forget_removed_units(deploy: Deploy):
    juju = deploy(5).form()
    for number in (2, 3, 4):
        juju.gone.add(number)
        juju.cluster.remove_external_node(host(number))
    juju.cluster.hosts = (host(0), host(1))
    juju.cluster.advance(3 * DOWN_AFTER_MS / 1000)
    for _ in range(2):
        assert juju.action(0, "get-sentinel-password")["sentinel-password"]
    assert known_hosts(juju) == {host(0), host(1)}
    assert {s.quorum for s in juju.cluster.sentinels.values()} == {2}


def test_action_asks_no_server_unless_units_are_removed(juju: Juju):
    juju.cluster.command_log.clear()
    juju.action(0, "get-sentinel-password")
    assert not juju.cluster.command_log


@pytest.mark.parametrize("leader", [0, 1])
def test_departing_primary_hands_over_without_losing_writes(juju: Juju, leader):
    juju.leader = leader
    with juju.cluster.writer() as writer:
        juju.dying = {0}
        juju.departed(0, 0)
        assert juju.cluster.redises[host(0)].primary == host(1)
        juju.stop(0)
        assert not juju.cluster.redises[host(0)].running
        juju.gone, juju.dying, juju.leader = {0}, set(), 1
        juju.cluster.remove_external_node(host(0))
        juju.cluster.hosts = (host(1), host(2))
        settle(juju)
        writer.wait_for_writes()
    assert writer.lost() == set()
    assert juju.app_data["leader-host"] == host(1)
    assert host(0) not in known_hosts(juju)


def test_removing_several_units_with_primary_loses_no_writes(deploy: Deploy):
    juju = deploy(5).form()
    with juju.cluster.writer() as writer:
        juju.leader = 3
        remove(juju, 0, 1, 2)
        settle(juju)
        writer.wait_for_writes()
    assert writer.lost() == set()
    assert known_hosts(juju) == {host(3), host(4)}
    assert {s.quorum for s in juju.cluster.sentinels.values()} == {2}


def test_removal_stops_services_and_deletes_sentinel_state(juju: Juju):
    juju.dying = {2}
    juju.departed(2, 2)
    juju.stop(2)
    assert not juju.cluster.redises[host(2)].running
    assert not juju.cluster.sentinels[host(2)].running
    assert not juju.path(2, c.SENTINEL, c.SENTINEL_CONF).exists()


def departing_without_replica(deploy: Deploy) -> Juju:
    """Return a two-unit application whose primary is departing and whose replica is down."""
    juju = deploy(2).form()
    juju.leader = 1
    juju.dying = {0}
    juju.cluster.kill(host(1))
    return juju


def call_later(juju: Juju, seconds: float, callback: Callable[[], None]) -> None:
    """Schedule a callback on the simulated clock, to run during a hook."""
    due = juju.cluster.now + seconds

    def on_tick() -> None:
        if juju.cluster.now >= due:
            juju.cluster.tick_callbacks.remove(on_tick)
            callback()

    juju.cluster.tick_callbacks.append(on_tick)


@pytest.mark.parametrize("remove_unit", sampled([Juju.stop, Juju.depart_and_stop], {Juju.stop}))
def test_departing_primary_waits_for_replica_to_sync(
    deploy: Deploy,
    monkeypatch: pytest.MonkeyPatch,
    remove_unit: Callable[[Juju, int], testing.State],
):
    juju = departing_without_replica(deploy)
    shown = []
    waiting_to_leave = status.waiting_to_leave
    monkeypatch.setattr(
        status, "waiting_to_leave", lambda why: shown.append(waiting_to_leave(why)) or shown[-1]
    )

    def restart_replica() -> None:
        juju.cluster.start_sentinel(host(1), host(0), 1)
        juju.cluster.start_redis(host(1))

    call_later(juju, 100, restart_replica)
    began = juju.cluster.now
    with juju.cluster.writer() as writer:
        remove_unit(juju, 0)
        assert juju.cluster.redises[host(1)].primary is None
        juju.cluster.hosts = (host(1),)
        writer.wait_for_writes()
    assert writer.lost() == set()
    assert not juju.cluster.redises[host(0)].running
    assert not juju.cluster.sentinels[host(0)].running
    assert 100 < juju.cluster.now - began < 120
    unfit = messages.WHY_NOBODY_FIT.format(units="redis-k8s/1 does not answer")
    assert testing.WaitingStatus(f"Removing unit: {unfit}") in shown


def test_departing_primary_says_in_its_last_hook_why_its_handover_fails(
    juju: Juju, monkeypatch: pytest.MonkeyPatch
):
    shown = []
    waiting_to_leave = status.waiting_to_leave
    monkeypatch.setattr(
        status, "waiting_to_leave", lambda why: shown.append(waiting_to_leave(why)) or shown[-1]
    )
    juju.leader, juju.dying = 1, {0}
    refuse(juju, "SENTINEL FAILOVER", "NOGOODSLAVE No suitable replica to promote")
    call_later(juju, 30, lambda: juju.dying.update((1, 2)))
    juju.stop(0)
    assert shown[0].message.startswith("Removing unit: the handover fails: ")
    assert "NOGOODSLAVE" in shown[0].message
    logged = [line for line in juju.context(0).juju_log if "Handover failed" in line.message]
    assert len(logged) == 1


@pytest.mark.long
def test_departing_primary_gives_up_after_timeout(deploy: Deploy):
    juju = departing_without_replica(deploy)
    began = juju.cluster.now
    juju.stop(0)
    assert not juju.cluster.redises[host(0)].running
    assert DEPARTURE_TIMEOUT_S < juju.cluster.now - began < DEPARTURE_TIMEOUT_S + 20


def test_departing_primary_stops_waiting_on_scale_to_zero(deploy: Deploy):
    juju = departing_without_replica(deploy)
    call_later(juju, 30, lambda: juju.dying.add(1))
    began = juju.cluster.now
    juju.stop(0)
    assert not juju.cluster.redises[host(0)].running
    # Sentinel's state is kept because the application may be scaled up again.
    assert juju.path(0, c.SENTINEL, c.SENTINEL_CONF).exists()
    assert juju.cluster.now - began < 40


@pytest.mark.extended
def test_departing_primary_tolerates_goal_state_failure(deploy: Deploy, monkeypatch):
    juju = departing_without_replica(deploy)
    original = hookcmds.goal_state
    call_later(juju, 10, lambda: monkeypatch.setattr(hookcmds, "goal_state", fails("goal-state")))
    call_later(juju, 30, lambda: monkeypatch.setattr(hookcmds, "goal_state", original))
    call_later(juju, 30, lambda: juju.dying.add(1))
    juju.stop(0)
    assert not juju.cluster.redises[host(0)].running


def test_unit_that_has_shut_down_reconciles_only_as_leader(juju: Juju, monkeypatch):
    juju.dying = {2}
    juju.stop(2)
    reconciled = []
    monkeypatch.setattr(reconciler, "reconcile", lambda _, trigger: reconciled.append(trigger))
    juju.departed(2, 2)
    assert reconciled == []
    juju.leader = 2
    juju.departed(2, 2)
    assert len(reconciled) == 1


def test_departing_unit_stops_redis_although_its_sentinel_state_remains(
    juju: Juju, monkeypatch: pytest.MonkeyPatch
):
    def fail(_: Workload) -> None:
        raise WorkloadError("read-only file system")

    monkeypatch.setattr(Workload, "drop_sentinel_state", fail)
    juju.dying = {2}
    juju.stop(2)
    assert not juju.cluster.redises[host(2)].running


def test_last_unit_keeps_sentinel_state(deploy: Deploy):
    juju = deploy(1).form()
    juju.dying = {0}
    juju.stop(0)
    assert not juju.cluster.redises[host(0)].running
    assert juju.path(0, c.SENTINEL, c.SENTINEL_CONF).exists()


def test_hook_in_stopping_pod_starts_no_service(juju: Juju):
    stopped = {c.HELPERS_SERVICE: ServiceStatus.INACTIVE}
    before = juju.container(1, c.REDIS).service_statuses
    juju.set_container(1, c.REDIS, service_statuses={**before, **stopped})
    juju.path(1, c.REDIS, c.STOPPING_MARKER).touch()
    after = juju.update_status(1)
    assert after.unit_status == testing.MaintenanceStatus("The pod is stopping")
    assert stopped.items() <= after.get_container(c.REDIS).service_statuses.items()


def test_leader_in_stopping_pod_keeps_app_status(juju: Juju):
    before = juju.container(0, c.REDIS).service_statuses
    stopped = {**before, c.HELPERS_SERVICE: ServiceStatus.INACTIVE}
    juju.set_container(0, c.REDIS, service_statuses=stopped)
    juju.path(0, c.REDIS, c.STOPPING_MARKER).touch()
    shown = juju.update_status(0).app_status
    juju.config = {"maxmemory": "no size"}
    assert juju.update_status(0).app_status == shown


def test_stop_on_pod_restart_keeps_sentinel_state(juju: Juju):
    juju.stop(2)
    assert juju.path(2, c.SENTINEL, c.SENTINEL_CONF).exists()
    assert juju.cluster.sentinels[host(2)].primary == host(0)


def test_failover_in_progress_sets_waiting_and_requeues(juju: Juju):
    juju.cluster.redises[host(1)].frozen = True
    sentinel = juju.cluster.sentinels[host(0)]
    juju.cluster.sentinel(host(0)).failover()
    assert sentinel.failover
    juju.dying = {2}
    after = juju.departed(0, 2)
    assert after.unit_status == testing.WaitingStatus(
        "Failover in progress: another unit is taking over from redis-k8s/0"
    )
    assert juju.requeued


def test_rejected_handover_blocks_with_reason_and_is_logged(juju: Juju):
    juju.dying = {0}
    refuse(juju, "SENTINEL FAILOVER", "NOGOODSLAVE No suitable replica to promote")
    after = juju.departed(0, 0)
    assert isinstance(after.unit_status, testing.BlockedStatus)
    assert "NOGOODSLAVE" in after.unit_status.message
    assert juju.cluster.redises[host(0)].paused_until == 0.0
    assert juju.cluster.primaries == [host(0)]
    logged = [(line.level, line.message) for line in juju.context(0).juju_log]
    assert ("WARNING", "Handover failed: NOGOODSLAVE No suitable replica to promote") in logged


def test_uncertain_handover_does_not_block_if_primary_moved(
    juju: Juju, monkeypatch: pytest.MonkeyPatch
):
    def hand_over(_: PodAgent, source: str, *targets: str) -> None:
        juju.cluster.hand_over(source, *targets)
        juju.cluster.settle()
        raise RefusedError("the outcome is open")

    monkeypatch.setattr(PodAgent, "hand_over", hand_over)
    juju.dying = {0}
    after = juju.departed(0, 0)
    assert juju.cluster.primaries == [host(1)]
    removing = testing.MaintenanceStatus("Removing redis-k8s/0")
    assert (after.unit_status, after.app_status) == (status.LEAVING, removing)
