# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Users with custom ACL rules, from the ``users`` option and from relation requests."""

import json

import pytest
from msgspec.structs import replace
from ops import testing

import constants as c
import messages
from core.acl_policy import acl, acl_rules, commands, passwords
from decisions.security import password_rotation
from relations import valkey_client
from tests.unit.support.juju import WITHOUT_SERVICE, Juju, Related, host
from tests.unit.support.node_users import ALL_NODES, FakeUsers, content, settle
from tests.unit.support.sweeps import sampled
from workload import node_users

PASSWORD = "a-long-password"
SECRET_ID = "secret:d0gq3nvmp25c77uv4k7g"
USER = "relation-21-a"


@pytest.fixture
def nodes(nodes: FakeUsers, monkeypatch: pytest.MonkeyPatch) -> FakeUsers:
    json_module = commands.Module.of("ReJSON", 80000, ["json.get", "json.mget"])
    known = commands.Server(commands.PORTABLE | json_module.commands, (json_module,))
    monkeypatch.setattr(node_users, "known_commands", lambda *_: known)
    return nodes


def set_users_option(juju: Juju, rules: str, name: str = "reports") -> testing.State:
    line = f"user {name} on >{PASSWORD} {rules}"
    juju.client_secrets = (testing.Secret({"acl": line}, id=SECRET_ID),)
    juju.config["users"] = SECRET_ID
    return settle(juju)


def request(*entries: list[str]) -> dict[str, str]:
    """Return a request in data-integrator's format."""
    permissions = [
        {"resource_name": "r", "resource_type": "acl", "privileges": p} for p in entries
    ]
    asked = {"resource": "shop:*", "request-id": "a", "salt": "s", "entity-type": "GROUP"}
    return {"version": "v1", "requests": json.dumps([asked | {"entity-permissions": permissions}])}


def send_request(juju: Juju, *entries: list[str]) -> testing.State:
    if 21 not in juju.related:
        juju.related[21] = Related("shop", {0: {}}, remote_app_data={})
        juju.client_event(0, "created", 21)
    juju.related[21].remote_app_data = request(*entries)
    juju.client_event(0, "changed", 21)
    return settle(juju)


def redis_rules(nodes: FakeUsers, user: str) -> set[str]:
    return {nodes.rights[host(number), c.REDIS][user] for number in range(3)}


def test_status_action_names_users_with_short_passwords(juju: Juju, nodes: FakeUsers):
    admin, shop = "Xk3vB9qLm2", "eight-88"
    lines = f"user shop on >{shop} +get\nuser reports on >{PASSWORD} +get"
    chosen = testing.Secret({"default": admin, "sentinel-default": PASSWORD}, label="chosen")
    juju.client_secrets = (testing.Secret({"acl": lines}, id=SECRET_ID), chosen)
    juju.config |= {"users": SECRET_ID, "system-users": chosen.id}
    settle(juju)  # A rotation takes more hooks than one call runs.
    assert settle(juju).app_status == testing.ActiveStatus()
    assert nodes.users[host(1), c.REDIS]["default"] == {acl.digest(admin)}
    assert acl.digest(shop) in nodes.users[host(1), c.REDIS]["shop"]
    results = juju.action(1, "status")
    assert results["short-passwords"] == (
        "Change the passwords that are shorter than 12 characters, of: default, shop"
    )
    assert admin not in repr(results) and shop not in repr(results)


def test_custom_users_are_created_updated_and_removed(juju: Juju, nodes: FakeUsers):
    nodes.users[host(1), c.REDIS]["by-hand"] = {acl.digest("any")}
    assert set_users_option(juju, "~* +@read").app_status == testing.ActiveStatus()
    assert nodes.with_user("reports") == ALL_NODES
    assert PASSWORD not in repr((juju.secret, juju.app_data, juju.file(1, c.REDIS, c.USERS_ACL)))
    set_users_option(juju, "~* +get")
    assert redis_rules(nodes, "reports") == {acl_rules.effective_rules("~* +get")[c.REDIS]}

    why = messages.WHY_UNKNOWN_COMMAND.format(rule="+gett")
    after = set_users_option(juju, "~* +gett", "other")
    assert after.app_status == testing.BlockedStatus(f"users: user other: {why}")
    assert nodes.with_user("reports") == ALL_NODES and not nodes.with_user("other")

    del juju.config["users"]
    assert settle(juju).app_status == testing.ActiveStatus()
    assert not nodes.with_user("reports") and nodes.with_user("by-hand")


def test_module_permissions_are_restored_after_restart(juju: Juju, nodes: FakeUsers):
    set_users_option(juju, "~* +get +json.get")
    assert "json.get" not in juju.file(1, c.REDIS, c.USERS_ACL)
    assert juju.secret
    from_file = passwords.parse(content(juju.secret)).acl_file()
    nodes.set_users(host(1), c.REDIS, from_file, None)
    assert juju.update_status(1).unit_status == testing.ActiveStatus()
    assert redis_rules(nodes, "reports") == {
        acl_rules.effective_rules("~* +get +json.get")[c.REDIS]
    }


def test_changed_request_updates_acl_and_keeps_password(juju: Juju, nodes: FakeUsers):
    assert send_request(juju).app_status == testing.ActiveStatus(WITHOUT_SERVICE)
    assert redis_rules(nodes, USER) == {acl.rules("shop:*")[c.REDIS]}
    given = {each.label: content(each) for each in juju.client_secrets}
    read_only = {acl_rules.effective_rules("+@read ~shop:* &shop:*", acl.PREFIX_LIMITS)[c.REDIS]}
    send_request(juju, ["+@read", "~*"])
    assert redis_rules(nodes, USER) == read_only
    after = send_request(juju, ["+@all", "+gett"])
    assert after.app_status.name == "active" and "+gett" in after.app_status.message
    assert redis_rules(nodes, USER) == read_only
    send_request(juju)
    assert redis_rules(nodes, USER) == {acl.rules("shop:*")[c.REDIS]}
    assert {each.label: content(each) for each in juju.client_secrets} == given


def test_module_command_that_bypasses_key_patterns_is_rejected(juju: Juju, nodes: FakeUsers):
    why = messages.WHY_NOT_REVIEWED.format(rule="+json.mget")
    assert why in send_request(juju, ["+json.mget"]).app_status.message
    assert not nodes.with_user(USER)
    after = set_users_option(juju, "~a:* +json.mget")
    assert after.app_status == testing.BlockedStatus(f"users: user reports: {why}")
    set_users_option(juju, "%R~* +json.mget")
    assert nodes.with_user("reports") == ALL_NODES


def test_request_with_unknown_command_gets_no_user(juju: Juju, nodes: FakeUsers):
    send_request(juju, ["+gett"])
    assert not nodes.with_user(USER) and not juju.client_secrets


@pytest.mark.parametrize(
    ("entries", "rules", "problem"),
    [
        (
            [["+get ~shop:a*"], ["+set", "allkeys"]],
            "+get ~shop:a* &shop:* (+set ~shop:* &shop:*)",
            "",
        ),
        ([["+get", "~forum:*"]], acl_rules.NOTHING, "forum:* is outside the prefix shop:"),
        ([["+get", f">{PASSWORD}"]], acl_rules.NOTHING, messages.WHY_NO_RULE),
        ([["+get\nuser default on"]], acl_rules.NOTHING, messages.WHY_NO_RULE),
        ([[]], acl_rules.NOTHING, messages.WHY_BAD_PERMISSIONS),
    ],
)
def test_permissions_are_limited_to_key_prefix(entries: list[list[str]], rules: str, problem: str):
    (found,), _ = valkey_client.parse_requests(request(*entries))
    assert (found.rules, found.problem) == (rules, problem)


def test_custom_acl_users_are_stored_under_their_own_keys():
    plain = passwords.generate({})
    user = acl_rules.request_user(USER, "shop:*", "+get ~shop:*", version=1)
    with_user = password_rotation.with_relation_users(plain, {user: "old"}, gone=())
    credentials = replace(
        password_rotation.begin(with_user, {USER: "new"}).credentials,
        operator_users=(acl_rules.custom_user("reports", [acl.digest(PASSWORD)], "+get"),),
    )
    stored = passwords.content(credentials)
    assert passwords.parse(stored) == credentials
    assert "users" not in stored and (stored["next"], stored["previous"]) == ("{}", "{}")


@pytest.mark.parametrize("params", sampled([{}, {"user": "default"}], [{}]))
@pytest.mark.parametrize("is_readable", [True, False])
def test_rotation_spares_chosen_passwords_while_their_secret_is_invalid(
    juju: Juju, nodes: FakeUsers, params: dict[str, str], is_readable: bool
):
    juju.client_secrets = (testing.Secret({"default": PASSWORD}, id=SECRET_ID),)
    juju.config["system-users"] = SECRET_ID
    settle(juju)  # A rotation takes more hooks than one call runs.
    settle(juju)
    invalid = testing.Secret({"default": PASSWORD, "exporter": "short"}, id=SECRET_ID)
    juju.client_secrets = (invalid,) if is_readable else ()
    with pytest.raises(testing.ActionFailed, match="Correct or unset system-users first"):
        juju.action(0, "rotate-passwords", **params)
    settle(juju)
    assert nodes.users[host(1), c.REDIS]["default"] == {acl.digest(PASSWORD)}
