# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The whole charm from bootstrap to steady state."""

import logging

import pytest
from ops import testing

import constants as c
import messages
from tests.unit.support.juju import PASSWORDS, Juju, host
from tests.unit.support.whole_charm import ACTIVE, READS, Deploy, all_active, commands, settle

# Bootstrap


def bootstrapped(juju: Juju) -> Juju:
    """Run hooks on all units until they are active."""
    settle(juju)
    return juju


def test_unit_waits_for_peer_relation(deploy: Deploy):
    juju = deploy(1)
    after = juju.config_changed(0, relations=set())
    assert after.unit_status == testing.WaitingStatus(messages.NO_PEERS)


@pytest.mark.parametrize("event", [lambda on, _: on.install(), lambda on, _: on.upgrade_charm()])
def test_install_and_upgrade_open_ports(deploy: Deploy, event):
    juju = deploy(1)
    juju.first_hook(0)
    after = juju.run(0, event)
    wanted = {c.REDIS_PORT, c.SENTINEL_PORT, c.EXPORTER_PORT}
    assert after.opened_ports == {testing.TCPPort(port) for port in wanted}


@pytest.mark.parametrize("has_tls", [False, True])
def test_plain_port_is_in_the_service_only_with_tls(deploy: Deploy, has_tls: bool, tmp_path):
    (empty := tmp_path / "empty").touch()
    names = ("cert-file", "key-file", "ca-cert-file")
    files = {testing.Resource(name=name, path=empty) for name in names}
    juju = deploy(1)
    juju.first_hook(0)
    options = {"enable-tls": has_tls, "applications-without-tls": "flask"}
    after = juju.config_changed(0, config=options, resources=files)
    assert (testing.TCPPort(c.PLAIN_PORT) in after.opened_ports) == has_tls


def test_first_leader_hook_creates_passwords_and_records_primary(deploy: Deploy):
    juju = deploy(3)
    juju.first_hook(0)
    assert juju.app_data["leader-host"] == host(0)
    assert juju.secret is not None
    content = juju.secret.latest_content or juju.secret.tracked_content
    assert set(content) == {*PASSWORDS, "seal", "serial", "next", "previous"}
    # No service starts before Juju has committed the secret and the databag.
    assert juju.services(0, c.REDIS) == set()
    assert juju.requeued is False


def test_second_leader_hook_starts_services(deploy: Deploy):
    juju = deploy(3)
    juju.first_hook(0)
    juju.first_hook(0)
    assert c.REDIS in juju.services(0, c.REDIS)
    assert c.SENTINEL in juju.services(0, c.SENTINEL)
    assert juju.path(0, c.REDIS, c.EMPTY_PRIMARY_PERMIT).exists()


def test_non_leader_waits_for_primary(deploy: Deploy):
    juju = deploy(3)
    assert juju.first_hook(1).unit_status == testing.WaitingStatus(messages.NO_PRIMARY)
    assert juju.services(1, c.REDIS) == set()


@pytest.mark.parametrize("size", [1, 2, 3, 5])
def test_units_form_one_cluster(deploy: Deploy, size):
    juju = bootstrapped(deploy(size))
    assert juju.cluster.primaries == [host(0)]
    assert juju.cluster.is_settled()
    assert juju.app_data["initialised"] == "true"
    quorums = {sentinel.quorum for sentinel in juju.cluster.sentinels.values()}
    assert quorums == {size // 2 + 1}
    # Only the first primary may start empty.
    assert not any(juju.path(n, c.REDIS, c.EMPTY_PRIMARY_PERMIT).exists() for n in range(1, size))


def test_legacy_passwords_move_from_databag_to_secret(deploy: Deploy):
    juju = deploy(1)
    juju.app_data = {
        "redis-password": "old-admin",
        "sentinel-password": "old-sentinel",
        "leader-host": host(0),
    }
    juju.first_hook(0)
    # A unit on the legacy charm would generate new passwords if the databag had none.
    assert juju.app_data["redis-password"] == "old-admin"
    juju.unit_data[0]["credentials-serial"] = "1"
    juju.first_hook(0)
    assert "redis-password" not in juju.app_data
    assert "sentinel-password" not in juju.app_data
    results = juju.action(0, "get-initial-admin-password")
    assert results == {"redis-password": "old-admin", "username": "default"}
    assert juju.action(0, "get-sentinel-password") == {"sentinel-password": "old-sentinel"}


def test_units_derive_same_password_for_new_system_user(juju: Juju):
    assert juju.secret is not None
    content = dict(juju.secret.tracked_content)
    del content["exporter-password"]
    juju.secret = testing.Secret(content, label="credentials", owner="app")
    for unit in range(3):
        juju.first_hook(unit)
    lines = [juju.file(unit, c.REDIS, c.USERS_ACL).splitlines() for unit in range(3)]
    found = {line for text in lines for line in text if line.startswith("user exporter on #")}
    assert len(found) == 1


def test_unit_waits_for_pebble(deploy: Deploy):
    juju = deploy(1)
    juju.set_container(0, c.REDIS, can_connect=False)
    juju.set_container(0, c.SENTINEL, can_connect=False)
    juju.first_hook(0)
    assert juju.first_hook(0).unit_status == testing.WaitingStatus(
        "Waiting for Kubernetes to start container redis and container sentinel"
    )


def test_redis_starts_before_juju_lists_storage(deploy: Deploy):
    """Kubernetes starts no container before its volume is mounted."""
    juju = deploy(1)
    juju.first_hook(0)
    juju.update_status(0, storages=set())
    assert c.REDIS in juju.services(0, c.REDIS)


# Steady state


def test_steady_state_hooks_change_nothing(juju: Juju):
    assert all_active(juju)
    juju.cluster.command_log.clear()
    before = dict(juju.app_data)
    assert juju.update_status(0).app_status == ACTIVE
    for number in (1, 2):
        juju.update_status(number)
    assert commands(juju) <= READS
    assert juju.app_data == before


def test_workload_version_is_redis_version(juju: Juju):
    assert juju.update_status(0).workload_version == juju.cluster.redis(host(0)).view().version


def test_workload_version_has_no_space_for_juju_to_hide(juju: Juju, monkeypatch):
    monkeypatch.setattr("workload.redis_node.version_in", lambda _: "valkey 9.1.0")
    assert juju.update_status(0).workload_version == "valkey-9.1.0"


@pytest.mark.parametrize(("number", "queried"), [(0, [0, 1, 2]), (2, [0, 2])])
def test_leader_queries_all_units_and_others_only_themselves_and_primary(juju, number, queried):
    juju.cluster.command_log.clear()
    juju.update_status(number)
    assert {asked for asked, _, _ in juju.cluster.command_log} == {host(n) for n in queried}


# Secrets


def test_passwords_do_not_leak_to_databags_layers_statuses_or_logs(deploy: Deploy, caplog):
    caplog.set_level(logging.DEBUG)
    juju = bootstrapped(deploy(3))
    assert juju.secret is not None
    content = juju.secret.latest_content or juju.secret.tracked_content
    assert content is not None
    passwords = [content[key] for key in (*PASSWORDS, "seal")]
    assert len(set(passwords)) == len(PASSWORDS) + 1
    assert all(len(password) >= 32 for password in passwords)
    places = [caplog.text, repr(juju.app_data), repr(juju.unit_data)]
    for number in range(3):
        after = juju.update_status(number)
        places.append(repr(after.unit_status) + repr(after.app_status))
        for name in (c.REDIS, c.SENTINEL):
            places.append(str(juju.container(number, name).plan.to_dict()))
    for password in passwords:
        assert not any(password in place for place in places)


def test_files_with_passwords_are_not_world_readable(deploy: Deploy):
    juju = bootstrapped(deploy(1))
    for container, path in (
        (c.REDIS, c.REDIS_CONF),
        (c.REDIS, c.USERS_ACL),
        (c.REDIS, c.CLUSTER_JSON),
        (c.SENTINEL, c.CLUSTER_JSON),
    ):
        # Group read is safe: the group is the Redis user's own.
        assert juju.path(0, container, path).stat().st_mode & 0o777 == 0o640
