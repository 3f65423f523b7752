# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The relation ``valkey-client``: answers to its requests, and the users that they need."""

from collections.abc import Iterator

import constants as c
import messages
from core.acl_policy import acl, acl_rules
from core.acl_policy.acl import User, digest, is_valkey_user
from core.state import ClusterState
from core.steps import LeaderStep
from core.values import valkey_interface
from core.values.base import Value, replace
from core.values.valkey_interface import Answer, ClientRequest, ValkeyClient
from decisions.clients import primary_service
from decisions.clients.connection_details import client_port, keeps_password, sentinel_addresses
from decisions.health import primary_of
from decisions.security import password_rotation, plain_port, tls_rollout


class Reply(LeaderStep):
    """Replace the published responses of a ``valkey-client`` relation."""

    is_awaited = True

    relation: int
    answers: tuple[Answer, ...]
    secrets: tuple[tuple[str, str], ...]
    """The secrets to write before the responses, as pairs of request ID and databag key."""

    @property
    def new_users(self) -> list[str]:
        user = valkey_interface.user_of
        return [user(self.relation, i) for i, key in self.secrets if key == valkey_interface.USER]


class _Address(Value):
    host: str
    port: int
    is_plain: bool
    """The client gets no TLS although others do."""


def user_changes(state: ClusterState) -> tuple[tuple[User, ...], tuple[str, ...]]:
    """Return the users to create, and the names of those to remove."""
    assert state.credentials
    clients = state.clients.valkey
    asked = {each.user(r.id): r for each in clients for r in _served_requests(each)}
    answered = {each.user(i): a.version for each in clients for i, a in each.answers.items()}
    # If some requests of a client are unreadable, it is unclear which of its users are still
    # needed, so keep them all.
    unclear = tuple(each.user_prefix for each in clients if each.problem)
    present = {
        user.name: user for user in state.credentials.relation_users if is_valkey_user(user.name)
    }
    gone = tuple(
        name
        for name, user in present.items()
        if name not in answered
        and not name.startswith(unclear)
        and not (name in asked and user.serves(asked[name].resource))
    )
    # Continue from the published password version. A relation that was suspended and resumed still
    # has that version in its databag.
    new = tuple(
        acl_rules.request_user(name, request.resource, request.rules, 1 + answered.get(name, 0))
        for name, request in asked.items()
        if name not in present
    )
    return new, gone


def _served_requests(client: ValkeyClient) -> Iterator[ClientRequest]:
    """Yield the requests to serve. A request that became invalid keeps its previous response."""
    for request in client.requests:
        answer = client.answers.get(request.id)
        if answer and _request_problem(client, request):
            # The request is invalid, so replace its ACL rules with rules that grant nothing.
            # Otherwise the charm would apply unchecked rules if it had to recreate the ACL user.
            yield replace(_as_answered(answer), rules=acl_rules.NOTHING if request.rules else "")
        elif not request.problem:
            yield request


def _as_answered(answer: Answer) -> ClientRequest:
    values = answer.values
    aliases = (key for key in valkey_interface.ALIASES if key in values)
    alias = next(aliases, valkey_interface.RESOURCE)
    salt = values.get(valkey_interface.SALT, "")
    is_plain = values[valkey_interface.ENDPOINTS].endswith(f":{c.PLAIN_PORT}")
    is_external = valkey_interface.SENTINELS not in values and not is_plain
    resource = values[valkey_interface.RESOURCE]
    return ClientRequest(answer.id, resource, salt, alias, is_external=is_external)


def _request_problem(client: ValkeyClient, request: ClientRequest) -> str:
    """Return why a request is rejected; empty if it is valid."""
    answer = client.answers.get(request.id)
    if request.problem or answer is None:
        return request.problem
    resource = answer.values[valkey_interface.RESOURCE]
    is_same = acl.prefix(resource) == acl.prefix(request.resource)
    return "" if is_same else messages.WHY_PREFIX_CHANGED.format(resource=resource)


def replies(state: ClusterState) -> Iterator[Reply]:
    """Update outdated ``valkey-client`` responses. A request is answered once its user exists."""
    credentials = password_rotation.for_clients(state)
    assert credentials
    for client in state.clients.valkey:
        host = primary_service.client_host(state, client.is_served)
        port = client_port(state, client)
        if host is None or port is None:
            continue
        address = _Address(host, port, plain_port.serves(state, client.app))
        requests = {request.id: request for request in _served_requests(client)}
        if client.problem:
            # Some requests are unreadable. Keep all existing responses, since any of them may
            # belong to such a request.
            requests = {i: _as_answered(a) for i, a in client.answers.items()} | requests
            if "" in requests and len(requests) > 1:
                # A databag cannot hold both v0 and v1 responses.
                continue
        users = {i: credentials.relation_user(client.user(i)) for i in requests}
        answers = tuple(
            _answer(state, request, address, user, client.answers.get(i))
            for i, request in requests.items()
            if (user := users[i]) and user.serves(request.resource)
        )
        if len(answers) == len(requests) and {a.id: a for a in answers} != client.answers:
            secrets = [(a.id, key) for a in answers for key in _outdated_secrets(client, a)]
            yield Reply(client.id, answers, tuple(secrets))


def _read_only(state: ClusterState, address: _Address, published: Answer | None) -> str:
    """Return the endpoint for reads. A published one stays until the Service is known."""
    if host := primary_service.replicas_host(state, address.port):
        return f"{host}:{address.port}"
    before = published.values if published and primary_service.may_have_replicas(state) else {}
    is_same = before.get(valkey_interface.ENDPOINTS) == f"{address.host}:{address.port}"
    return before.get(valkey_interface.READ_ONLY, "") if is_same else ""


def _answer(
    state: ClusterState,
    request: ClientRequest,
    address: _Address,
    user: User,
    published: Answer | None,
) -> Answer:
    primary = primary_of(state)
    assert primary
    authorities = tls_rollout.ca_bundle_of(state, primary)
    version = user.version
    if published and keeps_password(state, user, published.version):
        version = published.version
    values = {
        valkey_interface.RESOURCE: request.resource,
        request.alias: request.resource,
        valkey_interface.SALT: request.salt,
        valkey_interface.ENDPOINTS: f"{address.host}:{address.port}",
        valkey_interface.READ_ONLY: _read_only(state, address, published),
        valkey_interface.SENTINELS: sentinel_addresses(state),
        valkey_interface.MODE: "sentinel",
        # Strip the product name from a version such as "valkey 8.1.1".
        valkey_interface.VERSION: state.redis[primary].version.rpartition(" ")[2],
    }
    if request.is_external and state.exposure.record.primary:
        values |= _external_values(state)
    elif address.is_plain:
        authorities = ""
        if address.port == c.PLAIN_PORT:
            values |= {valkey_interface.SENTINELS: "", valkey_interface.MODE: "standalone"}
    values = {key: text for key, text in values.items() if text}
    return Answer(request.id, values, version, digest(authorities)[:16] if authorities else "")


def _external_values(state: ClusterState) -> dict[str, str]:
    """Return the endpoints for an external client, which cannot reach the Sentinels."""
    record = state.exposure.record
    return {
        valkey_interface.ENDPOINTS: ",".join(record.primary),
        valkey_interface.READ_ONLY: ",".join(record.replicas) if len(state.planned) > 1 else "",
        valkey_interface.SENTINELS: "",
        valkey_interface.MODE: "standalone",
    }


def _outdated_secrets(client: ValkeyClient, answer: Answer) -> tuple[str, ...]:
    published = client.answers.get(answer.id)
    if published is None or published.version != answer.version:
        # Write both secrets, since they are always revoked together.
        return valkey_interface.USER, valkey_interface.TLS
    # The 12-factor charms read a new address only when a secret changes. That must not be the user
    # secret, whose revisions show whether the client has read its new password.
    key = valkey_interface.ENDPOINTS
    has_moved = published.values[key] != answer.values[key]
    is_same = published.authorities == answer.authorities and not has_moved
    return () if is_same else (valkey_interface.TLS,)


def refused_request(state: ClusterState) -> str | None:
    """Return a status naming an application with a rejected request, and the reason."""
    found = [
        (client.app, why)
        for client in state.clients.valkey
        for why in (client.problem, *(_request_problem(client, each) for each in client.requests))
        if why
    ]
    app, why = min(found, default=("", ""))
    return messages.BAD_REQUEST.format(app=app, why=why) if why else None
