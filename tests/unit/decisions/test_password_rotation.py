# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Password rotation: passwords in use stay valid for any order and failure of hooks."""

import random

import pytest
from msgspec.structs import replace

import constants as c
import messages
from core.acl_policy import acl
from core.acl_policy.acl import Credentials
from core.acl_policy.passwords import problem, sealed
from core.state import PasswordsView
from core.steps import Requeue
from decisions.security import password_rotation
from tests.unit.support.application import HOSTS, PASSWORD_PLANNERS, Application
from tests.unit.support.plans import bootstrapping, written
from tests.unit.support.states import at_rest
from tests.unit.support.sweeps import seeds

FIRST = Credentials(
    passwords={
        "default": "first-admin",
        "sentinel-default": "first-sentinel_admin",
        "operator": "first-operator",
        "replication": "first-replication",
        "sentinel": "first-watcher",
        "peers": "first-peers",
        "exporter": "first-exporter",
    }
)
NEW = {name: f"second-{name}" for name in acl.NAMES}


def finish_rotation(app: Application, rng: random.Random) -> None:
    app.run_random_hooks(rng, failure_rate=0.3)
    secret = app.juju.secret
    assert not secret.next and not secret.previous
    assert app.juju.secret_serials() == dict.fromkeys(HOSTS, secret.serial)


@seeds(60)
def test_rotation_never_rejects_login(seed: int):
    app = Application(PASSWORD_PLANNERS, secret=FIRST)
    app.start_rotation(NEW)
    finish_rotation(app, random.Random(seed))
    for host in HOSTS:
        for kind in (c.REDIS, c.SENTINEL):
            for user in acl.TABLE:
                if kind in user.rights:
                    now = app.units[host].nodes[kind].accepted[user.listed]
                    assert now == {acl.digest(NEW[user.name])}


def test_secret_changes_once_per_hook():
    app = Application(PASSWORD_PLANNERS, secret=FIRST)
    app.start_rotation({"default": "a-new-password"})
    app.leader = HOSTS[2]
    for host in HOSTS:
        app.run_hook(host)
    assert app.juju.secret.previous == {"default": "first-admin"}
    assert app.juju.secret["default"] == "a-new-password"


@seeds(20)
def test_relation_user_is_created_rotated_and_removed_on_all_nodes(seed: int):
    rng = random.Random(seed)
    user = acl.User("relation-7", by="a client", rights={c.REDIS: "~app:* +@read"})
    app = Application(PASSWORD_PLANNERS, secret=FIRST)
    app.confirmed_users = frozenset({user.name})
    app.juju.secret = password_rotation.with_relation_users(FIRST, {user: "client-pw"}, gone=())
    finish_rotation(app, rng)
    for host in HOSTS:
        assert app.units[host].nodes[c.REDIS].accepted["relation-7"] == {acl.digest("client-pw")}
        assert "relation-7" not in app.units[host].nodes[c.SENTINEL].accepted
        # Users that the charm did not create must be left alone.
        app.units[host].nodes[c.REDIS].accepted["by-hand"] = {"digest"}

    app.start_rotation({"relation-7": "another-pw"})
    finish_rotation(app, rng)
    for host in HOSTS:
        assert app.units[host].nodes[c.REDIS].accepted["relation-7"] == {acl.digest("another-pw")}

    app.juju.secret = password_rotation.with_relation_users(
        app.juju.secret, {}, gone=["relation-7"]
    )
    finish_rotation(app, rng)
    for host in HOSTS:
        assert "relation-7" not in app.units[host].nodes[c.REDIS].accepted
        assert "by-hand" in app.units[host].nodes[c.REDIS].accepted


def test_configured_password_waits_for_running_rotation():
    app = Application(PASSWORD_PLANNERS, secret=FIRST)
    app.wanted_passwords = {"default": "chosen-password", "peers": FIRST["peers"]}
    app.run_hook(HOSTS[0])
    assert app.juju.secret.next == {"default": "chosen-password"}
    before = app.juju.secret
    app.wanted_passwords = {"default": "another-password"}
    app.run_hook(HOSTS[0])
    assert app.juju.secret is before


def test_rotation_waits_for_departing_unit():
    credentials = password_rotation.begin(FIRST, {"default": "a-new-password"}).credentials
    state = bootstrapping(
        planned=HOSTS[:2],
        credentials=credentials,
        passwords=PasswordsView(serials=dict.fromkeys(HOSTS[:2], 2)),
    )
    leaves = replace(state, leaving=frozenset({HOSTS[2]}))
    assert not list(password_rotation.leader_steps(leaves))
    assert list(password_rotation.waiting_steps(leaves)) == [Requeue(messages.WHY_ROTATING)]
    assert list(password_rotation.leader_steps(state))
    assert not list(password_rotation.waiting_steps(state))


def test_hook_requeues_if_acl_cannot_be_read():
    """The node is otherwise healthy, so nothing else would request a follow-up hook."""
    rested = at_rest()
    assert rested.credentials
    behind = replace(rested, credentials=replace(rested.credentials, serial=2))
    assert set(password_rotation.unit_steps(behind)) == {Requeue(messages.WHY_NO_ANSWER)}
    assert not list(password_rotation.unit_steps(replace(behind, redis={}, sentinels={})))


def test_databag_passwords_are_removed_after_last_legacy_unit():
    state = bootstrapping(
        credentials=FIRST,
        initialised=True,
        passwords=PasswordsView(are_in_databag=True, serials=dict.fromkeys(HOSTS[:2], 1)),
    )
    assert not written(password_rotation.leader_steps(state), c.PLAIN_PASSWORD_KEYS[0])
    state = state.with_passwords(serials=dict.fromkeys(HOSTS, 1))
    assert written(password_rotation.leader_steps(state), c.PLAIN_PASSWORD_KEYS[0])


@pytest.mark.parametrize(
    ("chosen", "words"),
    [
        ({"nobody": "long-enough-it-is"}, "unknown user nobody"),
        ({"default": ""}, "is empty"),
        ({"default": "brief"}, "shorter than 8"),
        ({"default": "x" * 513}, "longer than 512"),
        ({"default": "with spaces in it"}, "printable ASCII"),
        ({"default": 'with"quotes"in-it'}, "printable ASCII"),
        ({"default": "ümlauts-are-none"}, "printable ASCII"),
    ],
)
def test_invalid_password_is_reported_but_not_shown(chosen: dict[str, str], words: str):
    (password,) = chosen.values()
    found = problem(chosen)
    assert found is not None
    assert words in found
    assert not password or password not in found


@pytest.mark.parametrize("user", acl.NAMES)
def test_only_administrators_may_have_short_passwords(user: str):
    least = 8 if user in ("default", "sentinel-default") else 12
    assert problem({user: "x" * least}) is None
    assert f"{user} is shorter than {least}" in str(problem({user: "x" * (least - 1)}))


@pytest.mark.parametrize("stage", ["passwords", "next", "previous"])
@pytest.mark.parametrize(("length", "warns"), [(11, True), (12, False)])
def test_status_warns_while_short_password_is_accepted(stage: str, length: int, warns: bool):
    long = dict.fromkeys(acl.NAMES, "x" * 12)
    stages = {"passwords": long, stage: long | {"sentinel-default": "y" * length}}
    results = password_rotation.action_results(
        replace(at_rest(), credentials=Credentials(**stages))
    )
    text = messages.SHORT_PASSWORDS.format(least=12, users="sentinel-default")
    assert results == ({"short-passwords": text} if warns else {})


def test_punctuation_is_allowed_in_passwords():
    assert problem({"default": "with-#!$%&()*+,-./:;<=>?@[]^_`{|}~"}) is None


def test_internal_passwords_differ_between_applications():
    chosen = {name: f"chosen-for-{name}" for name in acl.NAMES}
    east, west = sealed(chosen, "seal-1"), sealed(chosen, "seal-2")
    assert east == sealed(chosen, "seal-1")
    # Passwords for people and external programs are used exactly as configured.
    same = {"default", "sentinel-default", "exporter"}
    assert {name for name in chosen if east[name] == west[name]} == same
    assert {name: east[name] for name in same} == {name: chosen[name] for name in same}
    assert len(set(east.values())) == len(chosen)


def test_step_repr_hides_passwords():
    step = password_rotation.begin(FIRST, NEW)
    assert "second-" not in repr(step)
    assert "first-" not in repr(step.credentials)
