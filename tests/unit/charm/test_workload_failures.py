# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The whole charm when Redis, Sentinel, Pebble or the volume fails."""

from unittest.mock import Mock

import ops
import pytest
from ops import testing

import constants as c
import messages
from errors import UnreachableError, WorkloadError
from tests.unit.support.juju import Juju, host
from tests.unit.support.whole_charm import ACTIVE, refuse, settle
from workload.agent import PodAgent
from workload.agent_commands import CommandError
from workload.container import Workload
from workload.redis_node import RedisNode


def recreate_pod(juju: Juju) -> None:
    """Leave unit 1 without processes and Pebble layers."""
    juju.cluster.kill(host(1))
    juju.set_container(1, c.REDIS, layers={}, service_statuses={}, check_infos=frozenset())
    juju.set_container(1, c.SENTINEL, layers={}, service_statuses={})


def test_recreated_pod_gets_its_files_back(juju: Juju):
    before = juju.file(1, c.REDIS, c.REDIS_CONF)
    recreate_pod(juju)
    juju.path(1, c.REDIS, c.REDIS_CONF).unlink()
    conf = juju.path(1, c.SENTINEL, c.SENTINEL_CONF)
    kept = conf.read_text() + "sentinel myid 0123\n"
    conf.write_text(kept)
    juju.update_status(1)
    assert juju.file(1, c.REDIS, c.REDIS_CONF) == before
    # Sentinel keeps its ID.
    assert "sentinel myid 0123" in conf.read_text()
    settle(juju)
    assert juju.cluster.redises[host(1)].primary == host(0)


def test_no_server_starts_until_files_of_other_application_are_replaced(juju: Juju, monkeypatch):
    recreate_pod(juju)
    conf = juju.path(1, c.SENTINEL, c.SENTINEL_CONF)
    conf.write_text("sentinel monitor other 10.1.1.1 6379 2\n")
    (conf.parent / "owner").write_text("somebody else")
    with monkeypatch.context() as patch:
        patch.setattr(PodAgent, "write_sentinel_conf", Mock(side_effect=WorkloadError("timeout")))
        juju.update_status(1)
    assert [name for name in (c.REDIS, c.SENTINEL) if name in juju.services(1, name)] == []
    juju.update_status(1)
    assert "other" not in conf.read_text()
    assert f"sentinel monitor redis-k8s {host(0)} 6379 2" in conf.read_text()
    assert all(name in juju.services(1, name) for name in (c.REDIS, c.SENTINEL))


@pytest.mark.parametrize(
    "fault",
    [
        lambda cluster: cluster.kill(host(2)),
        lambda cluster: cluster.freeze(host(2)),
        lambda cluster: cluster.partitioned.add(host(2)),
        lambda cluster: cluster.unresolvable.add(host(2)),
        lambda cluster: cluster.passwords.update(
            {("redis", host(2)): "changed", ("sentinel", host(2)): "changed"}
        ),
        lambda cluster: setattr(cluster.redises[host(2)], "loading", True),
    ],
    ids=["dead", "frozen", "cut off", "no such name", "wrong password", "loading"],
)
def test_faulty_peer_does_not_fail_hooks(juju: Juju, fault):
    fault(juju.cluster)
    for number in range(3):
        juju.update_status(number)
        juju.peers_changed(number, by=(number + 1) % 3)
    assert juju.cluster.primaries == [host(0)]
    assert juju.app_data["leader-host"] == host(0)


def test_frozen_cluster_does_not_fail_hooks(juju: Juju):
    for number in range(3):
        juju.cluster.freeze(host(number))
    for number in range(3):
        shown = juju.update_status(number).unit_status
        assert shown == testing.WaitingStatus("Waiting for Sentinel to answer on port 26379")


def test_failed_step_does_not_skip_later_steps(juju: Juju, caplog):
    for sentinel in juju.cluster.sentinels.values():
        sentinel.quorum = 1
    refuse(juju, "CONFIG SET", "no")
    juju.cluster.redises[host(0)].settings["min-replicas-max-lag"] = "9"
    juju.update_status(0)
    assert [s.quorum for s in juju.cluster.sentinels.values()] == [2, 2, 2]
    assert "SetRedis failed" in caplog.text


def test_lost_pebble_connection_does_not_fail_hook(juju: Juju):
    juju.set_container(1, c.REDIS, can_connect=False)
    juju.set_container(1, c.SENTINEL, can_connect=False)
    assert juju.update_status(1).unit_status == testing.WaitingStatus(
        "Waiting for Kubernetes to start container redis and container sentinel"
    )


def test_changed_operator_password_is_restored(juju: Juju):
    juju.cluster.passwords["redis", host(1)] = "changed by hand"
    after = juju.update_status(1)
    assert ("redis", host(1)) not in juju.cluster.passwords
    assert after.unit_status == ACTIVE


def test_unrecoverable_login_blocks_with_remedy(juju: Juju):
    juju.cluster.passwords["redis", host(1)] = "changed by hand"
    juju.cluster.admin_passwords["redis", host(1)] = "changed too"
    assert juju.update_status(1).unit_status == testing.BlockedStatus(
        "Cannot authenticate to Redis: restore the users default and operator (WRONGPASS invalid "
        "username-password pair)"
    )


def test_persistence_failure_blocks_unit(juju: Juju):
    juju.cluster.redises[host(1)].persists = False
    assert juju.update_status(1).unit_status == testing.BlockedStatus(
        "Redis cannot write to its volume: see kubectl logs redis-k8s-1 -c redis"
    )


def test_full_volume_blocks_unit(juju: Juju, monkeypatch):
    usage = (1, 1, c.MIN_FREE_BYTES - 1)
    shown = type("Usage", (), dict(zip(("total", "used", "free"), usage, strict=True)))
    monkeypatch.setattr("shutil.disk_usage", lambda path: shown)
    assert juju.update_status(1).unit_status == testing.BlockedStatus(
        "The volume is full: free up space, or raise the volume-size option"
    )


def test_loading_redis_is_reported_as_not_running(juju: Juju):
    juju.cluster.redises[host(1)].loading = True
    assert juju.update_status(1).unit_status == testing.MaintenanceStatus(messages.LOADING)
    assert juju.action(1, "check-service")["result"] == "Service is not running"


def test_failed_file_write_requeues_through_pebble_notice(
    juju: Juju, monkeypatch: pytest.MonkeyPatch
):
    """The service that normally triggers the next hook needs the files that failed to write."""
    done: list[str] = []
    monkeypatch.setattr(Workload, "notify", lambda each: done.append(each.name))
    recreate_pod(juju)
    juju.path(1, c.REDIS, c.REDIS_CONF).unlink()
    monkeypatch.setattr(Workload, "write", Mock(side_effect=WorkloadError("it takes too long")))
    juju.config_changed(1)
    assert done == [c.SENTINEL]


@pytest.mark.parametrize(
    ("error", "blames_primary"),
    [
        (CommandError(c.REDIS, "show-quorum", "connection refused", 1), True),
        (CommandError(c.REDIS, "show-quorum", "killed", 137), False),
        (WorkloadError("Pebble of redis: timed out"), False),
    ],
)
def test_primary_is_called_silent_only_if_it_was_asked(
    juju: Juju, monkeypatch, error: WorkloadError, blames_primary: bool
):
    monkeypatch.setattr(PodAgent, "show_quorum", Mock(side_effect=error))
    juju.update_status(0)
    message = juju.action(0, "status")["failover-quorum"]
    assert "failover-quorum" in message
    assert (str(c.QUORUM_PORT) in message) == blames_primary


@pytest.mark.parametrize("has_ended", [True, False])
def test_slow_hook_reports_an_outage_only_if_it_lasts(juju: Juju, monkeypatch, has_ended: bool):
    primary = juju.cluster.redises[host(0)]

    def slow_hook_tool(*_: object) -> None:
        juju.cluster.advance(c.STATUS_MAX_AGE_S + 1)
        if has_ended:
            primary.loading = False

    monkeypatch.setattr(ops.Unit, "set_workload_version", slow_hook_tool)
    juju.leader, primary.loading = 1, True
    assert (juju.update_status(1).app_status == ACTIVE) == has_ended


def test_leader_checks_again_if_only_the_charm_misses_the_primary(juju: Juju, monkeypatch):
    view = RedisNode.view

    def slow_view(node: RedisNode, *arguments: object):
        if node.host == host(0):
            raise UnreachableError("timed out")
        return view(node, *arguments)

    monkeypatch.setattr(RedisNode, "view", slow_view)
    juju.leader = 1
    assert "answers the Sentinels" in juju.update_status(1).app_status.message
    assert juju.requeued
