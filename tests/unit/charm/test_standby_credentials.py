# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The actions that issue and revoke credentials for standbys."""

import pytest
from ops import testing

import constants as c
import messages
from core.acl_policy import acl, acl_rules, passwords
from core.parsers import custom_users, source
from core.values.exposure import ExposureRecord
from decisions.security import password_rotation
from tests.unit.support.juju import Juju, host
from tests.unit.support.node_users import FakeUsers, content, settle

GET, REVOKE = "get-follower-credentials", "revoke-follower-credentials"


def accepting(nodes: FakeUsers, password: str) -> set[tuple[str, str]]:
    places = nodes.with_user(c.STANDBY_USER)
    return {each for each in places if acl.digest(password) in nodes.users[each][c.STANDBY_USER]}


def test_standby_user_is_created_rotated_and_revoked(juju: Juju, nodes: FakeUsers):
    each_redis = {(host(number), c.REDIS) for number in range(3)}
    assert juju.action(0, REVOKE) == {"revoked": "none"}
    settle(juju)
    assert not nodes.with_user(c.STANDBY_USER)

    first = dict(juju.action(0, GET))
    assert settle(juju).app_status == testing.ActiveStatus()
    assert accepting(nodes, first["password"]) == each_redis
    assert f"user {c.STANDBY_USER} on #" in juju.file(1, c.REDIS, c.USERS_ACL)
    assert juju.action(0, GET) == first

    second = dict(juju.action(0, GET, rotate=True))
    settle(juju)
    assert accepting(nodes, second["password"]) == each_redis
    assert not accepting(nodes, first["password"])

    assert juju.action(0, REVOKE) == {"revoked": c.STANDBY_USER}
    assert settle(juju).app_status == testing.ActiveStatus()
    assert not nodes.with_user(c.STANDBY_USER)
    assert juju.secret and "follower-password" not in content(juju.secret)


def test_results_are_valid_replicate_from_secret(juju: Juju):
    found = source.parse(juju.action(0, GET))
    domain = host(0).split(".", 2)[2]
    assert (found.address, found.user) == (f"redis-k8s.{domain}:6379", c.STANDBY_USER)
    assert found.replicas == tuple(f"{host(number)}:6379" for number in range(3))


def test_replicas_begin_at_lowest_remaining_unit(juju: Juju):
    juju.leader, juju.gone = 1, {0}
    found = source.parse(juju.action(1, GET))
    assert found.replicas == tuple(f"{host(number)}:6379" for number in (1, 2, 3))


def test_exposed_application_returns_external_addresses(juju: Juju):
    record = ExposureRecord("NodePort", primary=("a:1", "b:1"), replicas=("a:2", "b:2"))
    juju.app_data[c.EXPOSURE_KEY] = record.encode()
    results = juju.action(0, GET)
    assert (results["external.address"], results["external.replicas"]) == ("a:1", "a:2,b:2")


@pytest.mark.parametrize("name", [GET, REVOKE])
def test_actions_require_leader(juju: Juju, name: str):
    with pytest.raises(testing.ActionFailed, match=messages.NOT_ON_LEADER):
        juju.action(1, name)


def test_standby_password_survives_rotation_of_other_users():
    given = password_rotation.set_standby_password(passwords.generate({}), "of-followers")
    rotating = password_rotation.begin(given.credentials, {c.OPERATOR_USER: "new"}).credentials
    assert passwords.parse(passwords.content(rotating)).standby_password == "of-followers"


@pytest.mark.parametrize(
    "line",
    [
        "user Charmed-Follower on >a-long-password +get",
        f"user reports on >a-long-password +subscribe &{c.FENCE_CHANNEL}",
    ],
)
def test_custom_user_cannot_use_reserved_name_or_channel(line: str):
    with pytest.raises(acl_rules.RulesError, match="is reserved|the charm uses that name"):
        custom_users.parse({"acl": line})
