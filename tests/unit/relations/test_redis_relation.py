# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The whole charm on the ``redis`` relation: users, secrets and databags."""

from collections.abc import Iterator
from typing import Any
from unittest import mock

import ops
import pytest
from ops import hookcmds, testing

import constants as c
import messages
from charms.redis_k8s.v0 import redis as library
from context import app_secrets
from core.acl_policy import acl
from core.acl_policy.acl import NO_PASSWORD
from core.values import redis_interface
from tests.unit.support.client_charm import CLIENT_UNIT_DATA, META, SHOP, relate
from tests.unit.support.client_charm import Client as Shop
from tests.unit.support.hook_tools import fails, record_secret_reads
from tests.unit.support.juju import APP, WITHOUT_SERVICE, Juju, Related, host
from tests.unit.support.node_users import ALL_NODES, FakeUsers, content, juju_password, settle
from tests.unit.support.whole_charm import lose_primary


def remove_relation(juju: Juju, number: int = SHOP) -> None:
    """Run the departed and broken hooks of a relation on all units."""
    for unit in (1, 2, 0):
        juju.client_event(unit, "departed", number, remote_unit=0)
    for unit in (1, 2, 0):
        juju.client_event(unit, "broken", number)
    del juju.related[number]


@pytest.fixture
def served(juju: Juju, nodes: FakeUsers) -> FakeUsers:
    """Return the users of the nodes after a client has related and got its own."""
    relate(juju)
    settle(juju)
    return nodes


def test_client_gets_user_on_every_node(juju: Juju, nodes: FakeUsers):
    relate(juju)
    # One hook creates the user on all nodes and publishes it.
    assert nodes.with_user("relation-11") == ALL_NODES
    assert redis_interface.USER in juju.related[SHOP].local_app_data
    settle(juju)
    assert nodes.with_user("relation-11") == ALL_NODES
    (secret,) = juju.client_secrets
    assert secret.owner == "app" and secret.label == "relation-11"
    assert secret.remote_grants == {SHOP: {"shop"}}
    password = juju_password(juju, "relation-11-password")
    wanted = {"username": "relation-11", "password": password, "version": "1"}
    assert content(secret) == wanted
    for place in ALL_NODES:
        assert nodes.users[place]["relation-11"] == {acl.digest(password)}
    # The ACL file has the user too, so it survives a restart.
    for unit in range(3):
        assert "user relation-11 on #" in juju.file(unit, c.REDIS, c.USERS_ACL)


def test_client_can_request_new_password(juju: Juju, served: FakeUsers):
    before = content(juju.client_secrets[0])
    request = {redis_interface.USER_VERSION: "1", redis_interface.ROTATION_REQUEST: "1"}
    juju.related[SHOP].units[0] |= request
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    settle(juju)
    after = content(juju.client_secrets[0])
    assert after["version"] == "2" and after["password"] != before["password"]
    both = {acl.digest(each["password"]) for each in (before, after)}
    for place in ALL_NODES:
        assert served.users[place]["relation-11"] == both


def test_retry_after_failed_hook_replaces_uncommitted_password(
    juju: Juju, nodes: FakeUsers, monkeypatch
):
    juju.related[SHOP] = Related("shop", {0: dict(CLIENT_UNIT_DATA)})
    with monkeypatch.context() as patch, pytest.raises(testing.errors.UncaughtCharmError):
        patch.setattr(app_secrets, "grant", mock.Mock(side_effect=RuntimeError("the hook ends")))
        juju.client_event(0, "changed", SHOP, remote_unit=0)
    lost = dict(nodes.users[host(0), c.REDIS])["relation-11"]
    # Juju discards the writes of the failed hook.
    assert juju.secret and "relation-11-password" not in content(juju.secret)
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    (secret,) = juju.client_secrets
    given = acl.digest(content(secret)["password"])
    for place in ALL_NODES:
        assert nodes.users[place]["relation-11"] == {given} != lost


def _changed(on: Any, state: testing.State) -> Any:
    return on.relation_changed(state.get_relation(SHOP), remote_unit=0)


def _ready(on: Any, state: testing.State) -> Any:
    return on.pebble_ready(state.get_container(c.REDIS))


@pytest.mark.parametrize("next_event", [_changed, _ready])
def test_rejected_grant_is_not_retried_immediately(
    juju: Juju, nodes: FakeUsers, monkeypatch, next_event
):
    """Juju rejects a grant at commit time if the relation is being removed.

    It then retries a relation hook, but moves on after a Pebble hook.
    """
    juju.related[SHOP] = Related("shop", {0: dict(CLIENT_UNIT_DATA)})
    kept, databag = juju.secret, dict(juju.app_data)
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    assert len(juju.client_secrets) == 1
    juju.secret, juju.app_data, juju.client_secrets = kept, databag, ()
    juju.related[SHOP].local_app_data = {}
    for _ in range(3):
        juju.run(0, next_event)
        assert (
            juju.client_secrets == ()
            and redis_interface.USER not in juju.related[SHOP].local_app_data
        )
    # The relation still exists after the back-off, so the grant is retried.
    monkeypatch.setattr(app_secrets, "HOLD_S", 0.0)
    juju.update_status(0)
    assert (
        len(juju.client_secrets) == 1 and redis_interface.USER in juju.related[SHOP].local_app_data
    )


def test_secret_serial_is_never_reused(juju: Juju, nodes: FakeUsers):
    """If a hook's commit fails, Juju keeps its secret changes but not its databag changes."""
    juju.related[SHOP] = Related("shop", {0: dict(CLIENT_UNIT_DATA)})
    databag = dict(juju.app_data)
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    assert juju.secret and content(juju.secret)["serial"] == "2"
    juju.app_data, juju.related[SHOP].local_app_data = databag, {}
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    assert content(juju.secret)["serial"] == juju.app_data["credentials-serial"] == "3"


def test_library_reads_published_data(juju: Juju, served: FakeUsers):
    (secret,) = juju.client_secrets
    related = juju.related[SHOP]
    relation = testing.Relation(
        "redis",
        remote_app_name=APP,
        remote_app_data={**related.local_app_data, "user-secret": "secret:theirs"},
        remote_units_data=dict(related.local_unit_data),  # type: ignore[arg-type]
    )
    theirs = testing.Secret(content(secret), id="secret:theirs")
    ctx = testing.Context(Shop, meta=META)
    state = testing.State(relations={relation}, secrets={theirs})
    with ctx(ctx.on.relation_changed(relation), state) as manager:
        manager.run()
        shop = manager.charm.redis
        password = juju_password(juju, "relation-11-password")
        assert shop.url == f"redis://relation-11:{password}@{host(0)}:6379"
        assert shop.sentinels == [(host(n), 26379) for n in range(3)]
        assert (shop.sentinel_name, shop.tls) == (APP, False)
    # The charm writes exactly the keys that the library documents.
    table = {line.split("`")[1] for line in _rows()}
    written = set(related.local_app_data) | {
        k for bag in related.local_unit_data.values() for k in bag
    }
    own = {"egress-subnets", "ingress-address", "private-address"}
    assert table - {redis_interface.CA, redis_interface.ROTATION_REQUEST} == {*written - own}


def _rows() -> Iterator[str]:
    """Yield the rows of the library's table of keys."""
    for line in (library.__doc__ or "").splitlines():
        if line.startswith("|") and "`" in line:
            yield line.replace("`hostname`, `port`", "`hostname`")
            if "`port`" in line:
                yield "| | `port` |"


def test_databags_contain_no_password(juju: Juju, served: FakeUsers):
    password = juju_password(juju, "relation-11-password")
    bags = [juju.app_data, *juju.unit_data.values()]
    bags += [juju.related[SHOP].local_app_data, *juju.related[SHOP].local_unit_data.values()]
    assert not [bag for bag in bags if password in str(bag)]


def test_relation_removal_deletes_user_and_secret(juju: Juju, served: FakeUsers):
    remove_relation(juju)
    settle(juju)
    assert juju.client_secrets == ()
    assert served.with_user("relation-11") == set()
    assert set(served.killed) == {(host(n), "relation-11") for n in range(3)}
    assert "relation-11" not in str(content(juju.secret))  # type: ignore[arg-type]
    for unit in range(3):
        assert "relation-11" not in juju.file(unit, c.REDIS, c.USERS_ACL)


def test_resumed_relation_gets_user_again(juju: Juju, served: FakeUsers):
    """Suspending a relation fires relation-broken, but the relation keeps its ID and databags."""
    kept = juju.related[SHOP]
    remove_relation(juju)
    settle(juju)
    assert served.with_user("relation-11") == set() and juju.client_secrets == ()
    juju.related[SHOP] = kept
    for unit in range(juju.size):
        juju.client_event(unit, "created", SHOP)
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    settle(juju)
    assert served.with_user("relation-11") == ALL_NODES
    (secret,) = juju.client_secrets
    assert juju.related[SHOP].local_app_data[redis_interface.USER] == secret.id


def test_unit_removal_keeps_relation_user(juju: Juju, served: FakeUsers):
    juju.dying = {0}
    juju.client_event(0, "departed", SHOP, remote_unit=0)
    juju.client_event(0, "broken", SHOP)
    assert [secret.label for secret in juju.client_secrets] == ["relation-11"]
    assert served.with_user("relation-11") == ALL_NODES


def test_old_library_blocks_app_until_upgraded(juju: Juju, nodes: FakeUsers):
    relate(juju, app="forum", unit_data={})
    after = settle(juju)
    assert after.app_status == testing.BlockedStatus(messages.OLD_LIBRARY.format(apps="forum"))
    assert after.unit_status == testing.ActiveStatus()
    assert juju.client_secrets == ()
    assert not any(NO_PASSWORD in known["default"] for known in nodes.users.values())
    assert isinstance(juju.update_status(0).app_status, testing.BlockedStatus)
    juju.related[SHOP].units[0] |= CLIENT_UNIT_DATA
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    after = settle(juju)
    assert after.app_status == testing.ActiveStatus(WITHOUT_SERVICE)
    assert nodes.with_user("relation-11") == ALL_NODES


def test_allow_list_admits_old_library_and_renames_admin(juju: Juju, nodes: FakeUsers):
    juju.config = {"applications-without-password": " other, forum"}
    relate(juju, app="forum", unit_data={})
    assert "hostname" not in juju.related[SHOP].local_unit_data[1]
    after = settle(juju)
    assert after.app_status == testing.ActiveStatus(
        messages.OPEN.format(apps="forum") + " (+1 more)"
    )
    passwordless = {p for p, known in nodes.users.items() if NO_PASSWORD in known["default"]}
    assert passwordless == {(host(n), c.REDIS) for n in range(3)}
    assert "user default on nopass resetchannels ~*" in juju.file(1, c.REDIS, c.USERS_ACL)
    assert juju.related[SHOP].local_app_data["leader-host"] == host(0)
    assert juju.related[SHOP].local_unit_data[1]["hostname"] == host(0)
    results = juju.action(1, "get-initial-admin-password")
    assert results == {"redis-password": "admin-pw", "username": "admin"}
    remove_relation(juju)
    after = settle(juju)
    assert after.app_status == testing.ActiveStatus()
    assert not any(NO_PASSWORD in known["default"] for known in nodes.users.values())
    results = juju.action(1, "get-initial-admin-password")
    assert results == {"redis-password": "admin-pw", "username": "admin"}


def test_legacy_passwordless_access_stays_until_option_is_set(juju: Juju, nodes: FakeUsers):
    juju.app_data["enable-password"] = "false"
    relate(juju, app="forum", unit_data={})
    after = settle(juju)
    assert after.app_status == testing.ActiveStatus(
        messages.OPEN_STILL.format(apps="forum") + " (+1 more)"
    )
    assert "enable-password" not in juju.app_data
    assert juju.app_data["open-relations"] == str(SHOP)
    assert "user default on nopass resetchannels ~*" in juju.file(1, c.REDIS, c.USERS_ACL)
    juju.config = {"applications-without-password": "none"}
    after = settle(juju)
    assert after.app_status == testing.BlockedStatus(messages.OLD_LIBRARY.format(apps="forum"))
    assert not juju.app_data.get("open-relations")
    assert not any(NO_PASSWORD in known["default"] for known in nodes.users.values())


def test_action_rotates_relation_password(juju: Juju, served: FakeUsers):
    juju.related[SHOP].units[0]["user-version"] = "1"
    before = juju_password(juju, "relation-11-password")
    assert juju.action(0, "rotate-passwords", user="relation-11") == {"users": "relation-11"}
    after = settle(juju)
    (secret,) = juju.client_secrets
    password = juju_password(juju, "relation-11-password")
    assert password != before and content(secret)["password"] == password
    assert content(secret)["version"] == "2"
    both = {acl.digest(before), acl.digest(password)}
    assert all(served.users[place]["relation-11"] == both for place in ALL_NODES)
    waits = messages.ROTATING_CLIENT.format(apps="shop")
    assert after.app_status == testing.MaintenanceStatus(waits)
    with pytest.raises(testing.ActionFailed) as failed:
        juju.action(0, "rotate-passwords", user="relation-11")
    assert failed.value.message == messages.STILL_ROTATING.format(units="shop")
    juju.related[SHOP].units[0]["user-version"] = "2"
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    after = settle(juju)
    assert all(served.users[place]["relation-11"] == {acl.digest(password)} for place in ALL_NODES)
    assert after.app_status == testing.ActiveStatus(WITHOUT_SERVICE)


def test_new_password_is_shared_after_all_nodes_accept_it(juju: Juju, served: FakeUsers):
    juju.related[SHOP].units[0]["user-version"] = "1"
    serial = int(juju_password(juju, "serial"))
    juju.action(0, "rotate-passwords", user="relation-11")
    for unit in (0, 1, 0, 2):
        juju.update_status(unit)
        assert content(juju.client_secrets[0])["version"] == "1"
    juju.update_status(0)
    given = content(juju.client_secrets[0])
    assert given["version"] == "2"
    assert all(acl.digest(given["password"]) in served.users[p]["relation-11"] for p in ALL_NODES)
    juju.related[SHOP].units[0]["user-version"] = "2"
    juju.client_event(0, "changed", SHOP, remote_unit=0)
    assert settle(juju).app_status == testing.ActiveStatus(WITHOUT_SERVICE)
    assert int(juju_password(juju, "serial")) == serial + 2


def test_rotating_unknown_relation_user_fails(juju: Juju, nodes: FakeUsers):
    with pytest.raises(testing.ActionFailed) as failed:
        juju.action(0, "rotate-passwords", user="relation-11")
    wanted = messages.NO_SUCH_RELATION.format(user="relation-11", users="none")
    assert failed.value.message == wanted


def test_obsolete_secret_revision_is_removed(juju: Juju, served: FakeUsers):
    (secret,) = juju.client_secrets
    seen = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ops.SecretRemoveEvent, "remove_revision", lambda event: seen.append(event))
        juju.run(0, lambda on, state: on.secret_remove(secret, revision=1))
    assert [event.secret.label for event in seen] == ["relation-11"]


# Hook tool failures


def test_each_unit_publishes_new_primary_in_own_hook(juju: Juju, served: FakeUsers):
    lose_primary(juju)
    # A non-leader updates its databag independently of the leader.
    juju.update_status(2)
    assert juju.related[SHOP].local_unit_data[2]["hostname"] == host(1)
    assert juju.related[SHOP].local_unit_data[1]["hostname"] == host(0)


def test_uncommitted_address_is_republished(juju: Juju, served: FakeUsers):
    lose_primary(juju)
    juju.cluster.start(host(0))
    before = dict(juju.related[SHOP].local_unit_data[2])
    for unit in (0, 1, 0, 1, 2):
        juju.update_status(unit)
    juju.related[SHOP].local_unit_data[2] = before
    juju.update_status(2)
    assert juju.related[SHOP].local_unit_data[2]["hostname"] == host(1)


@pytest.mark.extended
def test_user_is_removed_after_goal_state_recovers(juju: Juju, served: FakeUsers, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(hookcmds, "goal_state", fails("goal-state"))
        remove_relation(juju)
    assert served.with_user("relation-11") == ALL_NODES
    # Any later hook finishes the removal.
    for _ in range(4):
        for unit in range(juju.size):
            juju.update_status(unit)
    assert served.with_user("relation-11") == set() and juju.client_secrets == ()


def test_client_is_served_after_secret_get_recovers(juju: Juju, nodes: FakeUsers, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(ops.Model, "get_secret", fails("secret-get"))
        relate(juju)
    assert juju.client_secrets == ()
    for unit in range(juju.size):
        juju.update_status(unit)
    assert nodes.with_user("relation-11") == ALL_NODES
    assert redis_interface.USER in juju.related[SHOP].local_app_data


def test_leader_does_not_track_shared_secrets(juju: Juju, served: FakeUsers, monkeypatch):
    read = record_secret_reads(monkeypatch)
    juju.action(0, "rotate-passwords", user="relation-11")
    settle(juju)
    remove_relation(juju)
    settle(juju)
    assert juju.client_secrets == () and set(read) == {c.SECRET_LABEL}
