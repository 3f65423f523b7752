# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Reapplying the ACL rules of a client user whose password is unchanged."""

import pytest
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl, acl_rules, passwords
from core.state import ClusterState
from decisions.security import password_rotation
from decisions.security.password_rotation import SetUsers
from tests.unit.support.states import CREDENTIALS, H0, at_rest, primary

TENANT = "relation-1-a"
USERS = replace(
    password_rotation.with_relation_users(
        CREDENTIALS, {acl_rules.request_user(TENANT, "shop:*", "", 1): "a-password"}, gone=()
    ),
    operator_users=(acl_rules.custom_user("jobs", [acl.digest("another")], "~* &* +@all"),),
)


def state(modules: set[str], fitted: set[str], **digests: set[str]) -> ClusterState:
    wanted = password_rotation.expected(USERS, c.REDIS)
    accepted = {**wanted.accepted, **{name: frozenset(each) for name, each in digests.items()}}
    logins = replace(wanted, accepted=accepted, fitted=frozenset(fitted))
    found = replace(at_rest(), credentials=USERS, redis={H0: primary(modules=frozenset(modules))})
    return found.with_passwords(serials={H0: USERS.serial}, redis_logins=logins)


@pytest.mark.parametrize(
    ("found", "users"),
    [
        (state(set(), set()), []),
        (state({"search"}, {TENANT, "jobs"}), []),
        # A leader on an older revision created these users.
        (state({"search"}, {"jobs"}), [TENANT]),
        (state(set(), set(), jobs={acl.digest("another"), "0" * 32 + "a" * 32}), ["jobs"]),
    ],
)
def test_user_with_outdated_acl_is_updated(found: ClusterState, users: list[str]):
    assert [*password_rotation.unit_steps(found)] == [SetUsers(c.REDIS, (name,)) for name in users]
    assert password_rotation.manual_change_status(found) is None


def test_all_users_of_a_node_change_in_one_step():
    more = tuple(replace(USERS.operator_users[0], name=name) for name in ("a", "b"))
    credentials = replace(USERS, serial=USERS.serial + 1, operator_users=more)
    found = replace(state(set(), set()), credentials=credentials)
    assert [step for step in password_rotation.unit_steps(found) if hasattr(step, "users")] == [
        SetUsers(c.REDIS, ("a", "b")),
        password_rotation.RemoveUsers(c.REDIS, ("jobs",)),
    ]


def test_manually_changed_password_is_reported_and_kept():
    found = state({"search"}, {TENANT}, jobs={acl.digest("by hand")})
    assert [*password_rotation.unit_steps(found)] == []
    assert "jobs" in str(password_rotation.manual_change_status(found))


def test_stored_custom_users_get_current_acl_rules():
    """The stored rows are those written by release 210abee."""
    digest = acl.digest("another")
    stored = passwords.content(CREDENTIALS) | {
        "operator-users": f'[{{"digests": ["{digest}"], "name": "jobs", "rules": "~* &* +@all"}}]',
        "chosen-users": f'[{{"name": "{TENANT}", "resource": "*", "rules": "+@pubsub ~* &*", '
        '"since": 2, "version": 1}]',
        f"{TENANT}-password": "a-password",
    }
    rules = {rule.name: rule for rule in passwords.parse(stored).acl(c.REDIS)}
    for name, password in (("jobs", "another"), (TENANT, "a-password")):
        assert rules[name].rights.endswith("(&* +psubscribe)")
        assert acl.unmarked(rules[name].digests) == {acl.digest(password)}
    assert passwords.content(passwords.parse(stored)).items() >= stored.items()
