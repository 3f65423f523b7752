# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One table of users: the secret, the ACLs and the documents follow from it."""

from __future__ import annotations

import json
import re
from pathlib import Path

import yaml

import constants as c
from core import acl, passwords
from decisions import password_rotation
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


def test_the_keys_in_the_secret_are_those_of_the_releases_before():
    credentials = passwords.generate({"redis-password": "kept", "sentinel-password": "too"})
    content = passwords.content(credentials)
    assert set(content) == KEYS
    assert (content["redis-password"], content["sentinel-password"]) == ("kept", "too")
    assert (content["serial"], content["next"], content["previous"]) == ("1", "{}", "{}")
    assert passwords.parse(content) == credentials


def test_a_rotation_that_an_earlier_release_began_goes_on():
    content = {
        **passwords.content(CREDENTIALS),
        "next": '{"admin": "a", "sentinel_admin": "b"}',
        "previous": '{"peers": "d", "watcher": "c"}',
    }
    credentials = passwords.parse(content)
    assert credentials.next == {"default": "a", "sentinel-default": "b"}
    assert credentials.previous == {"sentinel": "c", "peers": "d"}
    assert passwords.content(credentials) == content


def test_a_secret_from_before_passwords_could_change_has_the_seal_of_its_time():
    content = {key: f"{key}-text" for key in KEYS if key.endswith("-password")}
    credentials = passwords.parse(content)
    assert credentials.seal == "operator-password-text"
    assert (credentials.serial, credentials.next, credentials.previous) == (1, {}, {})


def test_a_user_that_a_relation_brings_travels_in_the_secret():
    credentials = password_rotation.with_relation_users(
        CREDENTIALS, {RELATION_USER: "client-pw"}, gone=()
    )
    content = passwords.content(credentials)
    assert content["relation-7-password"] == "client-pw"
    assert passwords.parse(content) == credentials
    (entry,) = [e for e in credentials.acl(c.REDIS) if e.name == "relation-7"]
    assert entry.rights == RELATION_USER.rights[c.REDIS]
    assert entry.digests == (acl.digest("client-pw"),)


def test_a_user_of_an_earlier_release_has_the_rights_of_this_one():
    """The rights that 07fed81 wrote into the secret."""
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
        assert found.anonymous == acl.AnonymousAccess(acl.ON_REDIS, since=3)
        closed = {"entrance": json.dumps({"rights": "", "since": 4})}
        assert passwords.parse(content | closed).anonymous == acl.AnonymousAccess("", since=4)


def test_each_kind_of_node_has_one_administrator_and_one_user_of_a_name():
    for kind in (c.REDIS, c.SENTINEL):
        names = [entry.name for entry in CREDENTIALS.acl(kind)]
        assert len(set(names)) == len(names)
        assert acl.ADMINS[kind] in acl.NAMES


def test_passwords_are_long_and_never_the_same():
    made = {passwords.new_password() for _ in range(100)}
    assert len(made) == 100
    assert all(len(password) >= 32 and password.isalnum() for password in made)


def test_no_password_is_shown():
    assert "-pw" not in repr(CREDENTIALS)


def test_the_document_has_the_table():
    page = (ROOT / "docs/explanation/users.md").read_text()
    rows = re.findall(r"^\| `([a-z-]+)` \| ([A-Za-z, ]+) \| (.*) \|$", page, re.MULTILINE)
    kinds = {c.REDIS: "Redis", c.SENTINEL: "Sentinel"}
    assert rows == [
        (user.name, ", ".join(kinds[kind] for kind in kinds if kind in user.rights), user.by)
        for user in acl.TABLE
    ]


def test_the_action_names_the_users():
    action = yaml.safe_load((ROOT / "actions.yaml").read_text())["rotate-passwords"]
    assert f"One of {', '.join(acl.NAMES)}." in action["params"]["user"]["description"]


def test_a_secret_from_before_a_user_came_into_the_table_has_a_password_for_it():
    whole = passwords.content(CREDENTIALS)
    before = {key: text for key, text in whole.items() if key != "exporter-password"}
    found = passwords.parse(before)
    # All units find the same, which nobody knows who does not know the seal.
    assert found[c.EXPORTER_USER] == passwords.parse(before)[c.EXPORTER_USER]
    other = passwords.parse({**before, "seal": "another"})
    assert found[c.EXPORTER_USER] not in {other[c.EXPORTER_USER], *whole.values()}
    assert not passwords.problem({c.EXPORTER_USER: found[c.EXPORTER_USER]})
    # The next state that is written has it, and nothing else is other than it was.
    assert {**passwords.content(found), "exporter-password": whole["exporter-password"]} == whole
