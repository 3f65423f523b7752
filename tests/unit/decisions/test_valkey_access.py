# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Users and responses of the ``valkey-client`` relation, also with failing hooks."""

import random

import pytest
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl
from core.acl_policy.acl import Credentials, User, digest
from core.state import ClientsView, ClusterState
from core.steps import SetAppData
from core.values import valkey_interface
from core.values.access import Mode, ServedCertificate, TlsRecord, TlsView
from core.values.maintenance import MaintenanceView, ObjectsRecord
from core.values.pod import ServiceView
from core.values.redis_interface import Client
from core.values.valkey_interface import Answer, ClientRequest, ValkeyClient
from decisions import plan
from decisions.clients import client_access, primary_service, valkey_clients
from decisions.clients.client_access import RevokeSecret
from decisions.clients.valkey_clients import Reply
from decisions.security import password_rotation
from decisions.security.password_rotation import ChangeRelationUsers, CreateUsersOnPeers
from tests.unit.support import exposure
from tests.unit.support.application import CLIENT_PLANNERS, HOSTS, Application
from tests.unit.support.plans import of_kind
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
from tests.unit.support.sweeps import seeds

NAME = APP
"""The primary Service's name; like the test hosts, it has no domain."""
ID = "0123456789abcdef"
USER = f"relation-1-{ID}"
REQUEST = ClientRequest(ID, "shop:*", "salt")
RELATION_USER = User(USER, by="an application", rights=acl.rules("shop:*"))
WITH_RELATION_USER = password_rotation.with_relation_users(
    CREDENTIALS, {RELATION_USER: "client-pw"}, gone=()
)
VALUES = {
    valkey_interface.RESOURCE: "shop:*",
    valkey_interface.SALT: "salt",
    valkey_interface.ENDPOINTS: f"{NAME}:6379",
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
    assert steps[0] == SetAppData(c.SERVICE_HOST_KEY, NAME)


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
    assert reply == Reply(1, (replace(ANSWER, values=values),), ((ID, valkey_interface.TLS),))
    # A request that becomes invalid keeps its external addresses.
    broken = replace(SERVED, requests=(), problem="bad", answers={ID: reply.answers[0]})
    assert plan.next_steps(exposure.exposed(base=related_to(broken))) == ()


@pytest.mark.parametrize("service", [ServiceView(H0, has_replicas=True), ServiceView()])
def test_read_only_endpoint_is_replicas_service_while_it_exists(service: ServiceView):
    host = f"{NAME}-replicas"
    found = related_to(SERVED, service=ServiceView(H0, has_replicas=True))
    assert plan.next_steps(found) == (SetAppData(c.REPLICAS_HOST_KEY, host),)
    # The record also holds while the agent of a new leader has not reported.
    state = replace(found, service=service, clients=replace(found.clients, replicas_name=host))
    values = VALUES | {valkey_interface.READ_ONLY: f"{host}:6379"}
    assert plan.next_steps(state) == (Reply(1, (replace(ANSWER, values=values),), ()),)
    deleted = replace(state, service=ServiceView(H0))
    assert SetAppData(c.REPLICAS_HOST_KEY, "") in plan.next_steps(deleted)
    assert primary_service.replicas_host(replace(state, planned=(H0,)), c.REDIS_PORT) is None
    assert primary_service.replicas_host(state, c.PLAIN_PORT) is None
    with_plain = replace(state, objects=ObjectsRecord(has_plain_service=True))
    assert primary_service.replicas_host(with_plain, c.PLAIN_PORT) == f"{host}-plain"


def test_published_read_only_endpoints_stay_until_service_is_known_to_be_absent():
    pods = replace(ANSWER, values=VALUES | {valkey_interface.READ_ONLY: f"{H1}:6379,{H2}:6379"})
    client = replace(SERVED, answers={ID: pods})

    def replies(**changes: object) -> list[Reply]:
        return list(valkey_clients.replies(related_to(client, **changes)))

    assert replies(service=ServiceView()) == []
    assert replies(service=ServiceView(H0, has_replicas=True)) == []
    removal = [Reply(1, (ANSWER,), ())]
    assert replies(service=ServiceView(H0)) == removal
    assert replies(maintenance=MaintenanceView(is_forbidden=True)) == removal


def test_single_unit_publishes_no_read_only_endpoints():
    state = related_to(SERVED, planned=(H0,))
    (reply,) = client_access.leader_steps(state)
    assert isinstance(reply, Reply)
    assert valkey_interface.READ_ONLY not in reply.answers[0].values
    assert list(client_access.leader_steps(with_answer(state, reply.answers[0]))) == []


def with_answer(state: ClusterState, answer: Answer) -> ClusterState:
    client = replace(SERVED, answers={answer.id: answer})
    return replace(state, clients=replace(state.clients, valkey=(client,)))


def test_secret_changes_once_per_hook():
    rotating = replace(WITH_RELATION_USER, next={"default": "next-pw"})
    state = related_to(SERVED, replace(NEW, id=5), credentials=rotating)
    assert list(password_rotation.leader_steps(state)) != []
    assert not of_kind(client_access.leader_steps(state), ChangeRelationUsers, RevokeSecret)
    client = Client(9, "forum", supports_secrets={"forum/0": True}, unit_data={"hostname": NAME})
    state = related_to(SERVED, replace(NEW, id=5))
    both = replace(state.clients, related=(client,))
    steps = plan.next_steps(replace(state, clients=both))
    (change,) = of_kind(steps, ChangeRelationUsers)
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


def passwords_in_use(app: Application) -> dict[tuple[int, str], str]:
    """Return the clients' current passwords, by relation and request ID."""
    relations = app.juju.valkey_relations.values()
    return {
        (r.id, request): text for r in relations for request, text in r.passwords_in_use.items()
    }


@seeds(40)
def test_requests_are_added_and_removed_despite_hook_failures(seed: int):
    rng = random.Random(seed)
    app = Application(CLIENT_PLANNERS)
    app.juju.request_users(101, "one", "two", "three")
    app.juju.request_users(102, "one")
    app.juju.request_users(103, "v0", version="v0")
    client = app.juju.relate("client")
    app.run_random_hooks(rng, failure_rate=0.4)
    wanted = {"relation-101-one", "relation-101-two", "relation-101-three", "relation-102-one"}
    wanted |= {"relation-103-v0", "relation-1"}
    assert app.relation_users() == {host: wanted for host in HOSTS}
    for number in (101, 102, 103):
        app.juju.run_client_hook(number)
    assert len(set(passwords_in_use(app).values())) == 5
    app.juju.request_users(101, "two")
    app.juju.request_users(103, "new")
    del app.juju.valkey_relations[102]
    if rng.random() < 0.5:
        del app.juju.redis_relations[client]
    app.run_random_hooks(rng, failure_rate=0.4)
    wanted = {
        "relation-101-two",
        "relation-103-new",
        *(f"relation-{n}" for n in app.juju.redis_relations),
    }
    assert app.relation_users() == {host: wanted for host in HOSTS}
    for number in (101, 103):
        del app.juju.valkey_relations[number]
    app.juju.redis_relations.clear()
    app.run_random_hooks(rng, failure_rate=0.4)
    assert app.relation_users() == {host: set() for host in HOSTS}
    assert app.juju.client_secrets == {} and app.juju.secret.relation_users == ()
    assert app.juju.secret.passwords.keys() == CREDENTIALS.passwords.keys()


@seeds(40)
def test_client_password_stays_valid_during_rotation(seed: int):
    rng = random.Random(seed)
    app = Application(CLIENT_PLANNERS)
    app.juju.request_users(101, "one", "two")
    app.run_random_hooks(rng)
    app.juju.run_client_hook(101)
    before = passwords_in_use(app)
    app.start_rotation({"relation-101-one": "second"})
    for _ in range(60):
        app.run_hook(rng.choice(HOSTS), rng.randrange(8) if rng.random() < 0.3 else None)
        if rng.random() < 0.3:
            app.leader = rng.choice(HOSTS)
    # The old password stays valid until the client reads the new revision.
    assert "relation-101-one" in app.juju.secret.previous and passwords_in_use(app) == before
    app.juju.run_client_hook(101)
    app.run_random_hooks(rng, failure_rate=0.3)
    for host in HOSTS * 4:
        app.run_hook(host)
    assert app.juju.secret.previous == {} and app.juju.secret.next == {}
    assert passwords_in_use(app) == {**before, (101, "one"): "second"}
    nodes = [node for each in app.running_nodes().values() for node in each.values()]
    assert all(node.accepted["relation-101-one"] == {digest("second")} for node in nodes)


@seeds(20)
def test_restarted_unit_gets_users_created_while_down(seed: int):
    rng = random.Random(seed)
    app = Application(CLIENT_PLANNERS)
    app.stop_pod(H2)
    app.juju.request_users(101, "one")
    for _ in range(40):
        app.run_hook(rng.choice([H0, H1]), rng.randrange(8) if rng.random() < 0.3 else None)
    app.juju.run_client_hook(101)
    assert passwords_in_use(app)
    app.start_pod(H2)
    app.check()
    app.run_random_hooks(rng)
    assert app.relation_users() == {host: {"relation-101-one"} for host in HOSTS}
