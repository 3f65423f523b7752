# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The port of ``applications-without-tls``, and what its clients are told."""

import pytest
from msgspec.structs import replace

import constants as c
from core.state import ClientsView, ClusterState
from core.steps import PublishUnitData, SetAppData, SetRedis, SetUnitData
from core.values.access import ClientPolicy, Mode, MutualTlsView
from core.values.pod import ServiceView
from core.values.redis_interface import Client
from core.values.valkey_interface import ClientRequest, ValkeyClient
from decisions.clients import client_access, redis_clients
from decisions.clients.valkey_clients import Reply
from decisions.security import plain_port
from decisions.security.plain_port import ClosePlainPort
from tests.unit.support import exposure
from tests.unit.support.plain_port import LISTENING, REQUEST, with_clients, with_port
from tests.unit.support.plans import of_kind
from tests.unit.support.states import H0, H1

CLOSED = with_clients(with_port(LISTENING, 0), has_plain_port=False, plain_listeners=frozenset())
OPENS, CLOSES = SetAppData(c.PLAIN_PORT_KEY, "true"), SetAppData(c.PLAIN_PORT_KEY, "")
INVALID = replace(CLOSED, config=replace(CLOSED.config, problem="An option is invalid"))
MUTUAL = MutualTlsView(ClientPolicy(True), ClientPolicy(True))


@pytest.mark.parametrize(
    ("state", "step"),
    [
        (CLOSED, OPENS),
        (LISTENING, None),
        (with_clients(CLOSED, without_tls=frozenset({"flasc"})), None),
        (INVALID, None),
        # TLS is being turned on, and would cut off the clients that have no TLS.
        (with_port(INVALID, c.REDIS_PORT), OPENS),
        (replace(with_port(CLOSED, c.REDIS_PORT), service=ServiceView()), OPENS),
        # The Service may be of an external type.
        (replace(CLOSED, service=ServiceView()), None),
        (replace(CLOSED, tls=replace(CLOSED.tls, clients=MUTUAL)), None),
        (with_clients(LISTENING, valkey=()), CLOSES),
        (with_clients(LISTENING, without_tls=frozenset()), CLOSES),
        (replace(LISTENING, service=ServiceView(H0, is_public=True)), CLOSES),
        # TLS is being turned off, and Redis has not switched yet.
        (replace(LISTENING, config=replace(LISTENING.config, tls=False)), None),
    ],
)
def test_port_is_open_only_while_a_named_application_needs_it(state: ClusterState, step):
    assert next(plain_port.leader_steps(state), None) == step


def test_unit_publishes_what_its_redis_does():
    opening = with_clients(CLOSED, has_plain_port=True)
    assert list(plain_port.unit_steps(opening)) == [SetRedis(H0, "port", "6384")]
    listens = with_port(opening, c.PLAIN_PORT)
    assert list(plain_port.unit_steps(listens)) == [SetUnitData(c.PLAIN_PORT_KEY, "true")]
    assert list(plain_port.unit_steps(LISTENING)) == list(plain_port.unit_steps(CLOSED)) == []

    closing = with_clients(LISTENING, has_plain_port=False)
    # A hook may have ended between closing the port and closing its connections.
    for state in (closing, with_port(closing, 0)):
        assert list(plain_port.unit_steps(state)) == [
            ClosePlainPort(),
            SetUnitData(c.PLAIN_PORT_KEY, ""),
        ]


def test_open_port_is_closed_only_after_the_leader_has_moved_its_clients():
    assert list(plain_port.unit_steps(with_clients(LISTENING, without_tls=frozenset()))) == []


def test_advice_names_the_port_once_a_unit_listens():
    assert list(plain_port.advice(with_clients(CLOSED, has_plain_port=True))) == []
    assert "flask" in next(plain_port.advice(LISTENING))


def replies(state: ClusterState) -> list[Reply]:
    return list(of_kind(tuple(client_access.leader_steps(state)), Reply))


def test_named_client_gets_the_port_without_tls_or_sentinels_and_others_do_not():
    (reply,) = replies(LISTENING)
    (answer,) = reply.answers
    assert (answer.values["endpoints"], answer.authorities) == ("redis-k8s:6384", "")
    assert answer.values["mode"] == "standalone" and "sentinel-endpoints" not in answer.values

    (reply,) = replies(with_clients(LISTENING, without_tls=frozenset({"other"})))
    assert reply.answers[0].values["endpoints"] == "redis-k8s:6379"
    assert reply.answers[0].authorities


def test_named_client_is_told_nothing_until_every_unit_listens():
    late = with_clients(LISTENING, plain_listeners=frozenset({H0, H1}))
    # A unit's record may be outdated.
    for state in (CLOSED, late, with_port(LISTENING, 0)):
        assert replies(state) == []
        forum = with_clients(state, related=(Client(id=2, app="flask"),))
        assert list(redis_clients.unit_steps(forum)) == []
    (step,) = redis_clients.unit_steps(with_clients(LISTENING, related=forum.clients.related))
    assert isinstance(step, PublishUnitData) and ("port", "6384") in step.values


def test_client_that_has_the_port_does_not_wait_for_a_new_unit():
    (reply,) = replies(LISTENING)
    answer = replace(reply.answers[0], values={**reply.answers[0].values, "version": "older"})
    served = ValkeyClient(1, "flask", (REQUEST,), answers={REQUEST.id: answer})
    late = with_clients(LISTENING, valkey=(served,), plain_listeners=frozenset({H0, H1}))
    assert [each.answers for each in replies(late)] == [reply.answers]


def test_named_client_has_the_usual_port_while_the_primary_is_plain():
    assert LISTENING.tls.records[H0].redis.mode is Mode.TLS, "the record lags behind"
    (reply,) = replies(with_port(LISTENING, c.REDIS_PORT))
    assert reply.answers[0].values["endpoints"] == "redis-k8s:6379"
    assert reply.answers[0].authorities == ""


def test_plain_response_is_not_taken_for_an_external_one():
    (reply,) = replies(LISTENING)
    broken = ValkeyClient(1, "flask", problem="bad", answers={REQUEST.id: reply.answers[0]})
    record = exposure.exposed().exposure
    assert replies(replace(with_clients(LISTENING, valkey=(broken,)), exposure=record)) == []

    outside = ValkeyClient(1, "flask", (ClientRequest(REQUEST.id, "*", is_external=True),))
    (reply,) = replies(replace(with_clients(LISTENING, valkey=(outside,)), exposure=record))
    assert reply.answers[0].authorities and "6384" not in str(reply.answers[0].values)


def test_client_without_a_password_needs_both_options_with_tls():
    old = Client(id=2, app="flask", supports_secrets={"flask/0": False})
    state = with_clients(LISTENING, related=(old,), open_to=frozenset({"flask"}))
    assert redis_clients.anonymous_apps(state) == ("flask",)
    state = with_clients(state, without_tls=frozenset())
    assert redis_clients.anonymous_apps(state) == ()
    assert "applications-without-tls" in redis_clients.refused_clients(state)


def test_option_without_tls_changes_nothing():
    state = replace(CLOSED, config=replace(CLOSED.config, tls=False), tls=type(CLOSED.tls)())
    assert list(plain_port.leader_steps(state)) == []
    unnamed = ClientsView(valkey=state.clients.valkey, name=state.clients.name)
    assert replies(state) == replies(replace(state, clients=unnamed)) != []
