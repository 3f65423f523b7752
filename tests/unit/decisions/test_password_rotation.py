# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Password rotation: passwords in use stay valid for any order and failure of hooks."""

from __future__ import annotations

import random
from dataclasses import dataclass, field, replace

import pytest

import constants as c
import messages
from core import acl
from core.acl import Credentials
from core.passwords import problem, sealed
from core.pod import ContainerView, PodView
from core.state import ClientsView, ClusterState, PasswordsView
from core.steps import Requeue, SetUnitData
from decisions import password_rotation
from decisions.password_rotation import ChangeSecret
from tests.unit.support import logins
from tests.unit.support.plans import written
from tests.unit.support.states import at_rest

HOSTS = ("redis-k8s-0", "redis-k8s-1", "redis-k8s-2")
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
READY = ContainerView(ready=True, current=True)


@dataclass
class Application:
    """All nodes, and what Juju keeps."""

    secret: Credentials = FIRST
    serials: dict[str, int] = field(default_factory=dict)
    nodes: dict[str, dict[str, logins.Node]] = field(default_factory=dict)
    leader: str = HOSTS[0]
    wanted: dict[str, str] = field(default_factory=dict)

    def __post_init__(self) -> None:
        for host in HOSTS:
            self.nodes[host] = {kind: logins.started(self.secret, kind) for kind in logins.KINDS}

    def hook(self, host: str, cut_after: int | None = None) -> int:
        """Run one hook; a cut one keeps nothing in Juju. Returns how many steps it took."""
        taken = 0
        serial, secret = self.serials.get(host), self.secret
        written = None
        while True:
            state = ClusterState(
                app="redis-k8s",
                host=host,
                is_leader=host == self.leader,
                planned=HOSTS,
                credentials=secret,
                # The application that has this user takes each new password at once.
                clients=ClientsView(taken=frozenset({"relation-7"})),
                passwords=PasswordsView(
                    serials={**self.serials, **({host: serial} if serial else {})},
                    written=written,
                    wanted=self.wanted,
                    redis_logins=self.nodes[host][c.REDIS].logins(),
                    sentinel_logins=self.nodes[host][c.SENTINEL].logins(),
                ),
                pod=PodView(redis=READY, sentinel=READY),
            )
            steps = [*password_rotation.unit_steps(state), *password_rotation.leader_steps(state)]
            if not steps:
                break
            for step in steps:
                if taken == cut_after:
                    return taken
                taken += 1
                match step:
                    case SetUnitData(c.SERIAL_KEY, number):
                        serial = int(number)
                    case ChangeSecret(credentials):
                        written = credentials
                    case _:
                        logins.take(step, self.nodes[host], secret)
                logins.check(self.nodes, self.secret)
        if serial:
            self.serials[host] = serial
        if written:
            self.secret = written
        return taken

    def over(self) -> bool:
        return not (self.secret.next or self.secret.previous) and all(
            self.serials.get(host, 1) == self.secret.serial for host in HOSTS
        )


def rotate(app: Application, rng: random.Random, cuts: float) -> None:
    app.secret = password_rotation.begin(app.secret, NEW).credentials
    go_on(app, rng, cuts)


def go_on(app: Application, rng: random.Random, cuts: float) -> None:
    for _ in range(500):
        if app.over():
            return
        cut = rng.randrange(12) if rng.random() < cuts else None
        app.hook(rng.choice(HOSTS), cut)
        if rng.random() < cuts:
            app.leader = rng.choice(HOSTS)
    raise AssertionError(f"it does not end: {app.serials}")


@pytest.mark.parametrize("seed", range(60))
def test_rotation_never_rejects_login(seed: int):
    app = Application()
    rotate(app, random.Random(seed), cuts=0.3)
    for host in HOSTS:
        for kind in (c.REDIS, c.SENTINEL):
            for user in acl.TABLE:
                if kind in user.rights:
                    now = app.nodes[host][kind].accepted[user.listed]
                    assert now == {acl.digest(NEW[user.name])}


def test_secret_changes_once_per_hook():
    app = Application()
    app.secret = password_rotation.begin(FIRST, {"default": "a-new-password"}).credentials
    app.leader = HOSTS[2]
    for host in HOSTS:
        app.hook(host)
    assert app.secret.previous == {"default": "first-admin"}
    assert app.secret["default"] == "a-new-password"


@pytest.mark.parametrize("seed", range(20))
def test_relation_user_is_created_rotated_and_removed_on_all_nodes(seed: int):
    rng = random.Random(seed)
    user = acl.User("relation-7", by="a client", rights={c.REDIS: "~app:* +@read"})
    app = Application()
    app.secret = password_rotation.with_relation_users(FIRST, {user: "client-pw"}, gone=())
    go_on(app, rng, cuts=0.3)
    for host in HOSTS:
        assert app.nodes[host][c.REDIS].accepted["relation-7"] == {acl.digest("client-pw")}
        assert "relation-7" not in app.nodes[host][c.SENTINEL].accepted
        # Users that the charm did not create must be left alone.
        app.nodes[host][c.REDIS].accepted["by-hand"] = {"digest"}

    app.secret = password_rotation.begin(app.secret, {"relation-7": "another-pw"}).credentials
    go_on(app, rng, cuts=0.3)
    for host in HOSTS:
        assert app.nodes[host][c.REDIS].accepted["relation-7"] == {acl.digest("another-pw")}

    app.secret = password_rotation.with_relation_users(app.secret, {}, gone=["relation-7"])
    go_on(app, rng, cuts=0.3)
    for host in HOSTS:
        assert "relation-7" not in app.nodes[host][c.REDIS].accepted
        assert "by-hand" in app.nodes[host][c.REDIS].accepted


def test_configured_password_waits_for_running_rotation():
    app = Application(wanted={"default": "chosen-password", "peers": FIRST["peers"]})
    app.hook(HOSTS[0])
    assert app.secret.next == {"default": "chosen-password"}
    before = app.secret
    app.wanted = {"default": "another-password"}
    app.hook(HOSTS[0])
    assert app.secret is before


def test_rotation_waits_for_departing_unit():
    credentials = password_rotation.begin(FIRST, {"default": "a-new-password"}).credentials
    state = ClusterState(
        app="redis-k8s",
        host=HOSTS[0],
        is_leader=True,
        planned=HOSTS[:2],
        credentials=credentials,
        passwords=PasswordsView(serials=dict.fromkeys(HOSTS[:2], 2)),
    )
    leaves = replace(state, leaving=frozenset({HOSTS[2]}))
    assert not list(password_rotation.leader_steps(leaves))
    assert list(password_rotation.waiting_steps(leaves)) == [Requeue(messages.WHY_ROTATING)]
    assert list(password_rotation.leader_steps(state))
    assert not list(password_rotation.waiting_steps(state))


def test_unreadable_acl_requeues():
    """The node is otherwise healthy, so nothing else would requeue."""
    rested = at_rest()
    assert rested.credentials
    behind = replace(rested, credentials=replace(rested.credentials, serial=2))
    assert set(password_rotation.unit_steps(behind)) == {Requeue(messages.WHY_NO_ANSWER)}
    assert not list(password_rotation.unit_steps(replace(behind, redis={}, sentinels={})))


def test_databag_passwords_are_removed_after_last_legacy_unit():
    state = ClusterState(
        app="redis-k8s",
        host=HOSTS[0],
        is_leader=True,
        planned=HOSTS,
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
        ({"default": "brief"}, "shorter than 12"),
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
