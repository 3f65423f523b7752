# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Users and responses of the ``valkey-client`` relation, also with failing hooks."""

from __future__ import annotations

import copy
import itertools
import json
import random
from dataclasses import dataclass, field, replace
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest

import constants as c
from core import acl, valkey_interface
from core.access import Mode, ServedCertificate, TlsRecord, TlsView
from core.acl import Credentials, User, digest
from core.pod import ServiceView
from core.redis_interface import Client
from core.state import ClientsView, ClusterState, PasswordsView
from core.steps import SetAppData, Step
from core.valkey_interface import Answer, Request, ValkeyClient
from decisions import client_access, password_rotation, plan
from decisions.client_access import Reply, RevokeSecret
from decisions.password_rotation import ChangeRelationUsers, CreateUsersOnPeers
from relations import valkey_client
from tests.unit.support import exposure, related_apps
from tests.unit.support.related_apps import HOSTS, Kept, go_on
from tests.unit.support.states import (
    APP,
    CREDENTIALS,
    H0,
    H1,
    H2,
    at_rest,
    with_redis,
    with_sentinels,
)

NAME = APP
"""The primary Service's name; like the test hosts, it has no domain."""
ID = "0123456789abcdef"
USER = f"relation-1-{ID}"
REQUEST = Request(ID, "shop:*", "salt")
RELATION_USER = User(USER, by="an application", rights=acl.rules("shop:*"))
WITH_RELATION_USER = password_rotation.with_relation_users(
    CREDENTIALS, {RELATION_USER: "client-pw"}, gone=()
)
VALUES = {
    valkey_interface.RESOURCE: "shop:*",
    valkey_interface.SALT: "salt",
    valkey_interface.ENDPOINTS: f"{NAME}:6379",
    valkey_interface.READ_ONLY: f"{H1}:6379,{H2}:6379",
    valkey_interface.SENTINELS: ",".join(f"{host}:26379" for host in HOSTS),
    valkey_interface.MODE: "sentinel",
    valkey_interface.VERSION: "7.0.15",
}
ANSWER = Answer(ID, VALUES, version=1)
SECRETS = ((ID, valkey_interface.USER), (ID, valkey_interface.TLS))
SERVED = ValkeyClient(1, "shop", (REQUEST,), answers={ID: ANSWER}, confirmed={ID: 1})
NEW = replace(SERVED, answers={}, confirmed={})


REMOVED = [
    RevokeSecret(f"valkey-client.1.{ID}.user.secret"),
    RevokeSecret(f"valkey-client.1.{ID}.tls.secret"),
    ChangeRelationUsers((), (USER,)),
]


def related_to(
    *clients: ValkeyClient,
    credentials: Credentials = WITH_RELATION_USER,
    is_leader: bool = True,
    serials: dict[str, int] | None = None,
    name: str = NAME,
    **changes: object,
) -> ClusterState:
    """Return a stable state with related clients."""
    reached = dict.fromkeys(HOSTS, credentials.serial)
    base = at_rest(is_leader=is_leader)
    state = replace(
        base,
        redis={h: replace(each, version="7.0.15") for h, each in base.redis.items()},
        credentials=credentials,
        service=ServiceView(leads_to=H0),
        clients=ClientsView(valkey=clients, name=name),
    ).with_passwords(serials=reached if serials is None else serials)
    return replace(state, **changes)  # type: ignore[arg-type]


def test_served_request_needs_no_steps():
    assert plan.next_steps(related_to(SERVED)) == ()


def test_request_is_answered_after_all_nodes_have_user():
    (change,) = client_access.leader_steps(related_to(NEW, credentials=CREDENTIALS))
    assert change == ChangeRelationUsers((RELATION_USER,))
    reply = Reply(1, (ANSWER,), SECRETS)
    behind = related_to(NEW, serials={H0: WITH_RELATION_USER.serial})
    steps = list(client_access.leader_steps(behind))
    assert steps == [CreateUsersOnPeers((USER,), (H1, H2), (H1, H2)), reply]
    assert steps[0].aborts_plan
    assert list(client_access.leader_steps(related_to(NEW))) == [reply]
    # A unit that is down loads the users when it starts.
    down = with_sentinels(with_redis(behind, h2=None), h2=None)
    assert next(client_access.leader_steps(down)) == CreateUsersOnPeers((USER,), (H1,), (H1,))


def test_primary_host_is_published_if_service_is_stale():
    (reply,) = client_access.leader_steps(
        related_to(SERVED, name="", service=ServiceView(H1, "timeout"))
    )
    assert isinstance(reply, Reply)
    assert reply.answers[0].values[valkey_interface.ENDPOINTS] == f"{H0}:6379"
    steps = list(client_access.leader_steps(related_to(SERVED, name="")))
    assert steps[0] == SetAppData(c.NAME_KEY, NAME)


def test_external_addresses_are_given_only_on_request():
    outside = replace(SERVED, requests=(replace(REQUEST, is_external=True),))
    assert plan.next_steps(related_to(outside)) == ()
    assert plan.next_steps(exposure.exposed(base=related_to(SERVED))) == ()
    (reply,) = plan.next_steps(exposure.exposed(base=related_to(outside)))
    values = {
        **VALUES,
        valkey_interface.ENDPOINTS: "203.0.113.1:6379",
        valkey_interface.READ_ONLY: "lb.example.com:6379",
        valkey_interface.MODE: "standalone",
    }
    del values[valkey_interface.SENTINELS]
    assert reply == Reply(1, (replace(ANSWER, values=values),), ())
    # A request that becomes invalid keeps its external addresses.
    broken = replace(SERVED, requests=(), problem="bad", answers={ID: reply.answers[0]})
    assert plan.next_steps(exposure.exposed(base=related_to(broken))) == ()


def test_single_unit_publishes_no_read_only_endpoints():
    state = related_to(SERVED, planned=(H0,))
    (reply,) = client_access.leader_steps(state)
    assert isinstance(reply, Reply)
    assert valkey_interface.READ_ONLY not in reply.answers[0].values
    assert list(client_access.leader_steps(with_answer(state, reply.answers[0]))) == []


def with_answer(state: ClusterState, answer: Answer) -> ClusterState:
    client = replace(SERVED, answers={answer.id: answer})
    return replace(state, clients=replace(state.clients, valkey=(client,)))


@pytest.mark.parametrize(
    "changes",
    [
        {"passwords": PasswordsView(written=CREDENTIALS)},
        {"passwords": PasswordsView(are_committed=False)},
        {"units_known": False},
        {"is_leader": False},
        {"leaving": frozenset({H0}), "planned": (H1, H2)},
    ],
    ids=lambda changes: next(iter(changes)),
)
def test_users_do_not_change_on_incomplete_state(changes):
    state = replace(related_to(replace(NEW, id=5)), **changes)
    assert not [
        s
        for s in client_access.leader_steps(state)
        if isinstance(s, ChangeRelationUsers | RevokeSecret)
    ]


def test_secret_changes_once_per_hook():
    rotating = replace(WITH_RELATION_USER, next={"default": "next-pw"})
    state = related_to(SERVED, replace(NEW, id=5), credentials=rotating)
    assert list(password_rotation.leader_steps(state)) != []
    assert not [
        s
        for s in client_access.leader_steps(state)
        if isinstance(s, ChangeRelationUsers | RevokeSecret)
    ]
    client = Client(9, "forum", can={"forum/0": True}, unit_data={"hostname": NAME})
    state = related_to(SERVED, replace(NEW, id=5))
    both = replace(state.clients, related=(client,))
    steps = plan.next_steps(replace(state, clients=both))
    (change,) = [step for step in steps if isinstance(step, ChangeRelationUsers)]
    assert [user.name for user in change.new] == [f"relation-5-{ID}", "relation-9"]


def test_nothing_is_published_without_primary():
    assert list(client_access.leader_steps(with_redis(related_to(NEW), h0=None))) == []


def test_user_is_removed_after_its_response():
    other = replace(REQUEST, id="other")
    gone = replace(SERVED, requests=(other,))
    both = password_rotation.with_relation_users(
        WITH_RELATION_USER, {replace(RELATION_USER, name="relation-1-other"): "pw"}, gone=()
    )
    (reply,) = client_access.leader_steps(related_to(gone, credentials=both))
    assert isinstance(reply, Reply) and [a.id for a in reply.answers] == ["other"]
    gone = replace(gone, answers={"other": replace(ANSWER, id="other")})
    steps = list(client_access.leader_steps(related_to(gone, credentials=both)))
    assert steps == REMOVED
    # When the relation ends, the user and secrets are removed immediately.
    assert list(client_access.leader_steps(related_to())) == REMOVED


def test_response_follows_tls_state():
    serves = ServedCertificate("cert", "ca")
    record = TlsRecord(Mode.TLS, ("-----CA-----",), redis=serves, sentinel=serves)
    view = TlsView(active=True, records=dict.fromkeys(HOSTS, record))
    (reply,) = client_access.leader_steps(related_to(SERVED, tls=view))
    assert isinstance(reply, Reply)
    (answer,) = reply.answers
    assert reply.secrets == ((ID, valkey_interface.TLS),)
    assert answer.authorities == digest("-----CA-----\n")[:16]
    assert list(client_access.leader_steps(with_answer(related_to(tls=view), answer))) == []
    assert list(client_access.leader_steps(with_answer(related_to(), answer))) == [
        Reply(1, (ANSWER,), ((ID, valkey_interface.TLS),))
    ]


def test_prefix_change_before_response_recreates_user():
    changed = replace(NEW, requests=(replace(REQUEST, resource="other:*"),))
    steps = list(client_access.leader_steps(related_to(changed)))
    assert steps == REMOVED
    (step,) = client_access.leader_steps(related_to(changed, credentials=CREDENTIALS))
    assert isinstance(step, ChangeRelationUsers)
    assert "~other:*" in step.new[0].rights[c.REDIS]


# Simulations with random hook order and failures


@dataclass
class Related:
    """What stands in the databags of one relation."""

    asks: dict[str, str]
    bag: dict[str, str] = field(default_factory=dict)


@dataclass
class KeptMore(Kept):
    valkey: dict[int, Related] = field(default_factory=dict)
    given: dict[str, list[dict[str, str]]] = field(default_factory=dict)
    """By label, the revisions of a secret."""


SHOP = mock.Mock()
SHOP.name = "shop"


class Application(related_apps.Application):
    """Three units, with clients by valkey-client."""

    kept: KeptMore  # type: ignore[assignment]

    def __init__(self) -> None:
        super().__init__()
        self.kept = KeptMore()
        self.uses: dict[tuple[int, str], str] = {}
        """By relation and request: the password that its program logs in with."""
        self.told: set[tuple[str, int]] = set()
        """By label and revision: of which the leader has heard that nobody has it."""
        self.read: dict[str, int] = {}
        """By label: the revision that its client has."""
        self.events: list[tuple[str, int]] = []
        self.released: tuple[str, int] | None = None
        self._relation = itertools.count(101)

    def ask(self, *ids: str, number: int | None = None, form: str = "v1") -> int:
        """Have a client ask for these, of a new relation or of one that is there."""
        number = number or next(self._relation)
        entries = [{"resource": f"{i}:*", "request-id": i, "salt": "s"} for i in ids]
        asks = {"version": "v1", "requests": json.dumps(entries)}
        if form == "v0":
            asks = {"database": ids[0]} if ids else {}
        self.kept.valkey.setdefault(number, Related({})).asks = asks
        return number

    def part(self, number: int) -> None:
        del self.kept.valkey[number]
        self.uses = {place: text for place, text in self.uses.items() if place[0] != number}

    def valkey_hook(self, number: int) -> None:
        """Let a client read its answers."""
        answers = self.read_bags(number, self.kept).answers
        self.uses = {place: text for place, text in self.uses.items() if place[0] != number}
        for identity in answers:
            label = valkey_interface.label(number, identity, valkey_interface.USER)
            revisions = self.kept.given[label]
            self.uses[number, identity] = revisions[-1]["password"]
            self.read[label] = len(revisions)

    def other_hook(self, rng: random.Random) -> None:
        if self.kept.valkey:
            self.valkey_hook(rng.choice(list(self.kept.valkey)))

    def _free(self) -> list[tuple[str, int]]:
        """Return the revisions that nobody has, and of which the leader has not heard."""
        return [
            (label, revision)
            for label, revisions in self.kept.given.items()
            for revision in range(1, len(revisions))
            if label.split(".")[-2] == "user"
            and self.read.get(label) != revision
            and (label, revision) not in self.told
        ]

    def state(self, host: str, kept: Any, credentials: Credentials) -> ClusterState:
        state = super().state(host, kept, credentials)
        if not state.is_leader:
            return state
        clients = tuple(self.read_bags(number, kept) for number in kept.valkey)
        versions = {user.name: user.version for user in credentials.relation_users}
        taken = {
            client.user(identity)
            for client in clients
            for identity, version in client.confirmed.items()
            if version == versions.get(client.user(identity))
        }
        view = replace(state.clients, valkey=clients, taken=state.clients.taken | taken)
        return replace(state, clients=view)

    @staticmethod
    def relation(number: int, kept: KeptMore) -> Any:
        """Return the relation as ops has it."""
        each = kept.valkey[number]
        return SimpleNamespace(id=number, app=SHOP, data={SHOP: each.asks, APP: each.bag})

    def read_bags(self, number: int, kept: KeptMore) -> ValkeyClient:
        return valkey_client.read(self.relation(number, kept), APP)  # type: ignore[arg-type]

    def hook(self, host: str, cut_after: int | None = None) -> int:
        """Run one hook, of the leader perhaps that which tells of an old revision."""
        before = copy.deepcopy(self.kept)
        event = next(iter(self._free()), None) if host == self.leader else None
        if event:
            label, revision = event
            info = SimpleNamespace(revision=len(self.kept.given[label]))
            secret = SimpleNamespace(label=label, get_info=lambda: info)
            relations = [self.relation(number, self.kept) for number in self.kept.valkey]
            model = SimpleNamespace(app=APP, relations={c.VALKEY_RELATION: relations})
            valkey_client.confirm_password(
                model, SimpleNamespace(secret=secret, revision=revision)
            )
        noted = self.kept
        taken = super().hook(host, cut_after)
        if self.kept is noted:
            # It was cut off, and Juju keeps nothing of it.
            self.kept = before
        elif event:
            self.told.add(event)
        return taken

    def _take(self, host: str, step: Step, kept: Any, state: ClusterState) -> None:
        if isinstance(step, Reply):
            credentials = password_rotation.for_clients(state)
            assert credentials
            given = {}
            for identity, key in step.secrets:
                label = valkey_interface.label(step.relation, identity, key)
                user = valkey_interface.user_of(step.relation, identity)
                content = {"password": credentials[user]} if key == valkey_interface.USER else {}
                kept.given.setdefault(label, []).append(content)
                given[identity, key] = f"secret:{label}"
            relation = self.relation(step.relation, kept)
            valkey_client.reply(relation, APP, step.answers, given)  # type: ignore[arg-type]
        elif isinstance(step, RevokeSecret) and step.label in kept.given:
            del kept.given[step.label]
        else:
            super()._take(host, step, kept, state)

    def check(self) -> None:
        """Whoever was told of a user can log in everywhere, by the password that he has."""
        super().check()
        for number in self.kept.valkey:
            for identity in self.read_bags(number, self.kept).answers:
                label = valkey_interface.label(number, identity, valkey_interface.USER)
                self._accepted(number, identity, self.kept.given[label][-1]["password"])
                if (number, identity) in self.uses:
                    self._accepted(number, identity, self.uses[number, identity])

    def _accepted(self, number: int, identity: str, password: str) -> None:
        user = f"relation-{number}-{identity or 'v0'}"
        for host in HOSTS:
            if host not in self.down:
                for node in self.nodes[host].values():
                    assert digest(password) in node.accepted[user], (user, host)


@pytest.mark.parametrize("seed", range(40))
def test_requests_are_added_and_removed_despite_hook_failures(seed: int):
    rng = random.Random(seed)
    app = Application()
    numbers = [
        app.ask("one", "two", "three"),
        app.ask("one"),
        app.ask("v0", form="v0"),
    ]
    client = app.relate("client")
    go_on(app, rng, cuts=0.4)
    wanted = {"relation-101-one", "relation-101-two", "relation-101-three", "relation-102-one"}
    wanted |= {"relation-103-v0", "relation-1"}
    assert app.relation_users() == {host: wanted for host in HOSTS}
    for number in numbers:
        app.valkey_hook(number)
    assert len(set(app.uses.values())) == 5
    app.ask("two", number=101)
    app.ask("new", number=103)
    app.part(102)
    if rng.random() < 0.5:
        del app.kept.relations[client]
    go_on(app, rng, cuts=0.4)
    wanted = {
        "relation-101-two",
        "relation-103-new",
        *(f"relation-{n}" for n in app.kept.relations),
    }
    assert app.relation_users() == {host: wanted for host in HOSTS}
    for number in (101, 103):
        app.part(number)
    app.kept.relations.clear()
    go_on(app, rng, cuts=0.4)
    assert app.relation_users() == {host: set() for host in HOSTS}
    assert app.kept.given == {} and app.kept.secret.relation_users == ()
    assert app.kept.secret.passwords.keys() == CREDENTIALS.passwords.keys()


@pytest.mark.parametrize("seed", range(40))
def test_client_password_stays_valid_during_rotation(seed: int):
    rng = random.Random(seed)
    app = Application()
    app.ask("one", "two")
    go_on(app, rng)
    app.valkey_hook(101)
    before = dict(app.uses)
    app.kept.secret = password_rotation.begin(
        app.kept.secret, {"relation-101-one": "second"}
    ).credentials
    for _ in range(60):
        app.hook(rng.choice(HOSTS), rng.randrange(8) if rng.random() < 0.3 else None)
        if rng.random() < 0.3:
            app.leader = rng.choice(HOSTS)
    # The old password stays valid until the client reads the new revision.
    assert "relation-101-one" in app.kept.secret.previous and app.uses == before
    app.valkey_hook(101)
    go_on(app, rng, cuts=0.3)
    for host in HOSTS * 4:
        app.hook(host)
    assert app.kept.secret.previous == {} and app.kept.secret.next == {}
    assert app.uses == {**before, (101, "one"): "second"}
    nodes = [node for each in app.nodes.values() for node in each.values()]
    assert all(node.accepted["relation-101-one"] == {digest("second")} for node in nodes)


@pytest.mark.parametrize("seed", range(20))
def test_restarted_unit_gets_users_created_while_down(seed: int):
    rng = random.Random(seed)
    app = Application()
    app.stop_pod(H2)
    app.ask("one")
    for _ in range(40):
        app.hook(rng.choice([H0, H1]), rng.randrange(8) if rng.random() < 0.3 else None)
    app.valkey_hook(101)
    assert app.uses
    app.start_pod(H2)
    app.check()
    go_on(app, rng)
    assert app.relation_users() == {host: {"relation-101-one"} for host in HOSTS}
