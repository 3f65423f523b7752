# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""System users and their storage in the credentials secret."""

import json
from pathlib import Path

import yaml

import constants as c
from core.acl_policy import acl, passwords
from decisions.security import password_rotation
from tests.unit.support import manual
from tests.unit.support.states import CREDENTIALS

ROOT = Path(__file__).parents[3]
RELATION_USER = acl.User("relation-7", by="a client", rights=acl.rules("app:*"))
KEYS = {
    "redis-password",
    "sentinel-password",
    "operator-password",
    "replication-password",
    "watcher-password",
    "peers-password",
    "exporter-password",
    "seal",
    "serial",
    "next",
    "previous",
}


def test_secret_keys_are_backward_compatible():
    credentials = passwords.generate({"redis-password": "kept", "sentinel-password": "too"})
    content = passwords.content(credentials)
    assert set(content) == KEYS
    assert (content["redis-password"], content["sentinel-password"]) == ("kept", "too")
    assert (content["serial"], content["next"], content["previous"]) == ("1", "{}", "{}")
    assert passwords.parse(content) == credentials


def test_rotation_started_by_older_release_is_parsed():
    content = {
        **passwords.content(CREDENTIALS),
        "next": '{"admin": "a", "sentinel_admin": "b"}',
        "previous": '{"peers": "d", "watcher": "c"}',
    }
    credentials = passwords.parse(content)
    assert credentials.next == {"default": "a", "sentinel-default": "b"}
    assert credentials.previous == {"sentinel": "c", "peers": "d"}
    assert passwords.content(credentials) == content


def test_operator_password_is_used_as_derivation_key_if_secret_has_none():
    content = {key: f"{key}-text" for key in KEYS if key.endswith("-password")}
    credentials = passwords.parse(content)
    assert credentials.seal == "operator-password-text"
    assert (credentials.serial, credentials.next, credentials.previous) == (1, {}, {})


def test_relation_user_round_trips_through_secret():
    credentials = password_rotation.with_relation_users(
        CREDENTIALS, {RELATION_USER: "client-pw"}, gone=()
    )
    content = passwords.content(credentials)
    assert content["relation-7-password"] == "client-pw"
    assert passwords.parse(content) == credentials
    (entry,) = [e for e in credentials.acl(c.REDIS) if e.name == "relation-7"]
    assert entry.rights == RELATION_USER.rights[c.REDIS]
    assert entry.digests == (acl.digest("client-pw"),)


def test_stored_user_gets_current_acl_rules():
    """The stored rules are those written by release 07fed81."""
    before = "&* +@all -@admin -@dangerous +info +role -function"
    row = {"name": "relation-7", "by": "an application", "since": 2, "version": 1}
    for resource in ("*", "shop:*"):
        given = {c.REDIS: f"resetchannels ~{resource} {before}", c.SENTINEL: "-@all"}
        content = passwords.content(CREDENTIALS) | {
            "users": json.dumps([row | {"rights": given}]),
            "relation-7-password": "client-pw",
            "entrance": json.dumps({"rights": f"~* {before}", "since": 3}),
        }
        found = passwords.parse(content)
        assert found.relation_users[0].rights == acl.rules(resource)
        assert found.anonymous == acl.AnonymousAccess(acl.REDIS_CLIENT_RULES, since=3)
        closed = {"entrance": json.dumps({"rights": "", "since": 4})}
        assert passwords.parse(content | closed).anonymous == acl.AnonymousAccess("", since=4)


def test_user_names_are_unique_and_include_admin():
    for kind in (c.REDIS, c.SENTINEL):
        names = [entry.name for entry in CREDENTIALS.acl(kind)]
        assert len(set(names)) == len(names)
        assert acl.ADMINS[kind] in acl.NAMES


def test_passwords_are_long_and_unique():
    made = {passwords.new_password() for _ in range(100)}
    assert len(made) == 100
    assert all(len(password) >= 32 and password.isalnum() for password in made)


def test_repr_hides_passwords():
    assert "-pw" not in repr(CREDENTIALS)


def test_manual_lists_every_system_user():
    assert any(all(f"| `{name}` |" in page for name in acl.NAMES) for page in manual.PAGES)


def test_rotate_action_lists_every_system_user():
    action = yaml.safe_load((ROOT / "actions.yaml").read_text())["rotate-passwords"]
    assert f"One of {', '.join(acl.NAMES)}." in action["params"]["user"]["description"]


def test_missing_password_is_derived_from_application_key():
    whole = passwords.content(CREDENTIALS)
    before = {key: text for key, text in whole.items() if key != "exporter-password"}
    found = passwords.parse(before)
    # All units derive the same password from "seal", the application's random HMAC key.
    assert found[c.EXPORTER_USER] == passwords.parse(before)[c.EXPORTER_USER]
    other = passwords.parse({**before, "seal": "another"})
    assert found[c.EXPORTER_USER] not in {other[c.EXPORTER_USER], *whole.values()}
    assert not passwords.problem({c.EXPORTER_USER: found[c.EXPORTER_USER]})
    # Writing the secret back adds that password and changes nothing else.
    assert {**passwords.content(found), "exporter-password": whole["exporter-password"]} == whole
