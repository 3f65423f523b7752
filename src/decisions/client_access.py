# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Decisions on clients: their users, where they find the primary, who needs no password.

A client's user is a row in the secret of passwords, from which every unit creates it on its own
nodes. The client gets the credentials in a secret of its own once all nodes have the user. To save
seconds, the leader creates a new user on the other nodes and publishes it in the same hook. If
that fails, Juju keeps neither, and the next hook makes another password.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

import constants as c
import messages
from core import acl, redis_interface, rights, valkey_interface
from core.acl import ADMIN_APART, AnonymousAccess, Credentials, User, digest, is_valkey_user
from core.redis_interface import Client
from core.state import ClusterState
from core.steps import SetAppData, Step, publish_app_data, publish_unit_data
from core.valkey_interface import Answer, Request, ValkeyClient
from decisions import password_rotation, primary_service, tls_rollout, widening
from decisions.health import primary_of
from decisions.password_rotation import ChangeRelationUsers, RenewPasswords


@dataclass(frozen=True)
class ShareCredentials(Step):
    leader_only = True

    relation: int
    user: str
    version: int


@dataclass(frozen=True)
class RevokeSecret(Step):
    leader_only = True

    label: str


@dataclass(frozen=True)
class Reply(Step):
    """Publish the answers of a relation, and remove all others."""

    is_awaited = True
    leader_only = True

    relation: int
    answers: tuple[Answer, ...]
    secrets: tuple[tuple[str, str], ...]
    """The secrets to write first: the ID of the request, and the key for the secret's ID."""

    @property
    def new_users(self) -> list[str]:
        user = valkey_interface.user_of
        return [user(self.relation, i) for i, key in self.secrets if key == valkey_interface.USER]


def _primary_data(state: ClusterState) -> dict[str, str] | None:
    """Return where clients find the primary; None: unknown, so the published data stay."""
    host = state.clients.name or primary_of(state)
    if host is None:
        return None
    views = state.sentinels.values()
    epoch = max((each.config_epoch for each in views if each.primary_host == host), default=0)
    return {
        redis_interface.HOST: host,
        redis_interface.PORT: str(c.REDIS_PORT),
        redis_interface.EPOCH: "" if state.clients.name else str(epoch),
    }


def unit_steps(state: ClusterState) -> Iterator[Step]:
    found = _primary_data(state)
    if found is None or state.is_leaving or state.stopping:
        return
    for client in state.clients.related:
        if _may_connect(state, client):
            wanted = {**found, redis_interface.CAN: redis_interface.FORM}
            yield from publish_unit_data(c.CLIENT_RELATION, client, wanted)


def _may_connect(state: ClusterState, client: Client) -> bool:
    """Whether a client would be let in: one without a password has to wait until Redis is open."""
    credentials = password_rotation.for_clients(state)
    has_user = credentials and client.is_able and credentials.relation_user(client.user)
    is_open = state.credentials and state.credentials.is_open
    return bool(has_user or is_open or not may_be_open(state, client))


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_leader or state.is_leaving or state.stopping:
        return
    if state.credentials is None or not state.passwords.are_committed:
        return
    yield from primary_service.leader_steps(state)
    yield from _record_steps(state)
    yield from _user_steps(state)
    if primary_of(state) is None:
        return
    steps = [step for client in state.clients.related for step in _client_steps(state, client)]
    steps += _replies(state)
    yield from _create_on_peers(state, steps)
    yield from steps


def may_be_open(state: ClusterState, client: Client) -> bool:
    """Whether a client may connect without a password, if it cannot log in with a user.

    Revision 41 opened Redis to everybody when the first application was related. For the relations
    of that time it stays open until the operator decides.
    """
    view = state.clients
    if view.open_to:
        return client.app in view.open_to
    return view.was_open or client.id in view.kept_open


def _record_steps(state: ClusterState) -> Iterator[Step]:
    view = state.clients
    if view.was_open and state.passwords.are_in_databag:
        # A unit of revision 41 may still read it.
        return
    wanted = {each.id for each in view.related if not view.open_to}
    if not view.was_open:
        wanted &= view.kept_open
    if view.was_open or wanted != view.kept_open:
        yield SetAppData(c.OPEN_KEY, " ".join(map(str, sorted(wanted))))
    if view.was_open:
        yield SetAppData(c.CLOSED_KEY, "")


def _user_steps(state: ClusterState) -> Iterator[Step]:
    """Create and remove users for all relations, by one change of the secret in a hook."""
    credentials, related = state.credentials, state.clients.related
    assert credentials is not None
    if state.passwords.written or not state.units_known:
        return
    others = password_rotation.leader_steps(state)
    if any(isinstance(each, password_rotation.ChangeSecret) for each in others):
        return
    if (chosen := _with_chosen_rights(state, credentials)) != credentials:
        yield password_rotation.ChangeSecret(replace(chosen, serial=credentials.serial + 1))
        return
    new, gone = _valkey_user_changes(state)
    present = {user.name for user in credentials.relation_users if not is_valkey_user(user.name)}
    lacking = [each for each in related if each.user not in present]
    if any(each.is_able for each in lacking):
        # Juju shows the units of an application one by one. Clients without units get their user
        # now too, or each of ten clients would wait for the changes of the others.
        new += tuple(
            User(each.user, "an application", acl.RULES, version=1 + each.published_version)
            for each in lacking
            if each.is_able or not each.can
        )
    gone += tuple(sorted(present - {client.user for client in related}))
    anonymous = None
    if bool(let_in(state)) != credentials.is_open:
        anonymous = AnonymousAccess("" if credentials.is_open else acl.ON_REDIS, since=0)
    # First, since the labels follow from the users.
    for name in gone:
        labels = valkey_interface.labels_of(name) if is_valkey_user(name) else [name]
        yield from (RevokeSecret(label) for label in labels)
    if new or gone or anonymous:
        yield ChangeRelationUsers(new, gone, anonymous)
    elif password_rotation.is_settled(state):
        # A client has to take a password before it can refuse it.
        unwanted = {
            client.user for client in related if str(client.published_version) in client.unwanted
        }
        if users := tuple(sorted(unwanted & present - credentials.previous.keys())):
            yield RenewPasswords(users)


def _with_chosen_rights(state: ClusterState, credentials: Credentials) -> Credentials:
    """Return the passwords with the operator's users, and the rights that requests have now."""
    valid = {
        client.user(request.id): request
        for client in state.clients.valkey
        for request in client.requests
        if not request.problem
    }

    def as_requested(user: User) -> User:
        request = valid.get(user.name)
        rules = user.chosen.rules if user.chosen else ""
        if request is None or request.rules == rules or not user.serves(request.resource):
            return user
        changed = rights.of_request(user.name, request.resource, request.rules, user.version)
        return replace(changed, since=user.since)

    wanted = state.passwords.operator_users
    return replace(
        credentials,
        relation_users=tuple(map(as_requested, credentials.relation_users)),
        operator_users=credentials.operator_users if wanted is None else wanted,
    )


def _client_steps(state: ClusterState, client: Client) -> Iterator[Step]:
    credentials = password_rotation.for_clients(state)
    assert credentials is not None
    user = credentials.relation_user(client.user)
    has_secret = redis_interface.USER in client.app_data
    if (
        user
        and client.is_able
        and not (has_secret and _keeps(state, user, client.published_version))
    ):
        yield ShareCredentials(client.id, user.name, user.version)
    if _may_connect(state, client):
        wanted = _application_data(state, client)
        yield from publish_app_data(c.CLIENT_RELATION, client, wanted)


def _keeps(state: ClusterState, user: User, published_version: int) -> bool:
    """Whether a client stays with its password: it is the latest, or not all accept that yet."""
    if published_version == user.version:
        return True
    credentials = password_rotation.for_clients(state)
    assert credentials is not None
    is_valid = published_version == user.version - 1 and user.name in credentials.previous
    may_be_refused = bool(state.passwords.written or password_rotation.hosts_behind(state))
    return is_valid and may_be_refused


def _create_on_peers(state: ClusterState, steps: list[Step]) -> Iterator[Step]:
    """Create on all nodes the users that some steps publish."""
    credentials = password_rotation.for_clients(state)
    assert credentials is not None
    names = {step.user for step in steps if isinstance(step, ShareCredentials)}
    names.update(*(step.new_users for step in steps if isinstance(step, Reply)))
    since = {user.name: user.since for user in credentials.relation_users if user.name in names}
    # Not in the hook that writes the secret: each unit opens its own Redis once Juju keeps it.
    if steps and not state.passwords.written and credentials.anonymous and credentials.is_open:
        since |= dict.fromkeys(("default", ADMIN_APART), credentials.anonymous.since)
    yield from password_rotation.admissions(state, since)


def _application_data(state: ClusterState, client: Client) -> dict[str, str]:
    # A client that an earlier release serves without a user gets the key CAN with its user.
    published = client.app_data
    is_served = redis_interface.LEADER_HOST in published and redis_interface.CAN not in published
    has_form = not is_served or redis_interface.USER in published
    authorities = tls_rollout.authorities_of(state, primary_of(state))
    data = _primary_data(state) or {}
    return {
        redis_interface.LEADER_HOST: data.pop(redis_interface.HOST),
        **data,
        redis_interface.CAN: redis_interface.FORM if has_form else "",
        redis_interface.TLS: "true" if authorities else "false",
        redis_interface.CA: authorities,
        redis_interface.SENTINELS: ",".join(f"{host}:{c.SENTINEL_PORT}" for host in state.planned),
        redis_interface.SENTINEL_NAME: state.master_name,
    }


def _is_admissible(state: ClusterState, client: Client) -> bool:
    """Whether the options open Redis for a client. With TLS an old one could not connect."""
    is_possible = not (state.config.tls or state.exposure.record.may_be_open)
    return client.is_old and may_be_open(state, client) and is_possible


def _is_let_in(state: ClusterState, client: Client) -> bool:
    """Whether Redis is open for a client. An invalid option neither opens nor closes it."""
    was_open = state.clients.was_open or bool(state.credentials and state.credentials.is_open)
    return _is_admissible(state, client) and (was_open or not widening.has_invalid_option(state))


def let_in(state: ClusterState) -> tuple[str, ...]:
    """Return the applications for which Redis is open to everybody."""
    apps = {each.app for each in state.clients.related if _is_let_in(state, each)}
    return tuple(sorted(apps))


def refused(state: ClusterState) -> tuple[str, ...]:
    """Return the applications that cannot log in and for which no option opens Redis."""
    related = state.clients.related
    old = {each.app for each in related if each.is_old and not _is_admissible(state, each)}
    return tuple(sorted(old))


def refused_clients(state: ClusterState) -> str | None:
    if state.exposure.record.is_closing:
        # They may be let in as soon as that is over.
        return None
    apps = ", ".join(refused(state))
    text = messages.OLD_LIBRARY_TLS if state.config.tls else messages.OLD_LIBRARY
    if state.exposure.record.type and not state.config.tls:
        text = messages.OLD_LIBRARY_EXPOSED
    return text.format(apps=apps) if apps else None


def rotating(state: ClusterState) -> str | None:
    """Name the clients that have yet to take a new password, if nothing else is awaited."""
    users = password_rotation.awaited_relation_users(state)
    if not (users and password_rotation.is_settled(state)):
        return None
    apps = [each.app for each in state.clients.related if each.user in users]
    for client in state.clients.valkey:
        if any(name.startswith(client.user_prefix) for name in users):
            apps.append(client.app)
    return messages.ROTATING_CLIENT.format(apps=", ".join(sorted(apps) or users))


def is_open(state: ClusterState) -> str | None:
    apps = ", ".join(let_in(state))
    text = messages.OPEN if state.clients.open_to else messages.OPEN_STILL
    return text.format(apps=apps) if apps else None


# Requests of the relation ``valkey-client``


def _valkey_user_changes(state: ClusterState) -> tuple[tuple[User, ...], tuple[str, ...]]:
    """Return the users to create, and the names of those to remove."""
    assert state.credentials
    clients = state.clients.valkey
    asked = {each.user(r.id): r for each in clients for r in _served_requests(each)}
    answered = {each.user(i): a.version for each in clients for i, a in each.answers.items()}
    # With requests that cannot be identified, any user may be needed.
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
    # A relation that was suspended comes back with the databag that it had.
    new = tuple(
        rights.of_request(name, request.resource, request.rules, 1 + answered.get(name, 0))
        for name, request in asked.items()
        if name not in present
    )
    return new, gone


def _served_requests(client: ValkeyClient) -> Iterator[Request]:
    """Yield the requests to answer. One that became invalid keeps its answer."""
    for request in client.requests:
        answer = client.answers.get(request.id)
        if answer and _request_problem(client, request):
            # If its user has to be made again, it gets no rights that were not checked.
            yield replace(_as_answered(answer), rules=rights.NOTHING if request.rules else "")
        elif not request.problem:
            yield request


def _as_answered(answer: Answer) -> Request:
    values = answer.values
    alias = next(
        (key for key in valkey_interface.ALIASES if key in values), valkey_interface.RESOURCE
    )
    salt = values.get(valkey_interface.SALT, "")
    is_external = valkey_interface.SENTINELS not in values
    resource = values[valkey_interface.RESOURCE]
    return Request(answer.id, resource, salt, alias, is_external=is_external)


def _request_problem(client: ValkeyClient, request: Request) -> str:
    """Return why a request is not served; empty: it is."""
    answer = client.answers.get(request.id)
    if request.problem or answer is None:
        return request.problem
    resource = answer.values[valkey_interface.RESOURCE]
    is_same = acl.prefix(resource) == acl.prefix(request.resource)
    return "" if is_same else messages.WHY_CHANGED.format(resource=resource)


def _replies(state: ClusterState) -> Iterator[Reply]:
    """Yield the answers that differ from the published ones, once their users exist."""
    credentials = password_rotation.for_clients(state)
    assert credentials
    for client in state.clients.valkey:
        requests = {request.id: request for request in _served_requests(client)}
        if client.problem:
            # Any answered request may be among those that cannot be identified.
            requests = {i: _as_answered(a) for i, a in client.answers.items()} | requests
            if "" in requests and len(requests) > 1:
                # No databag holds answers of both versions of the interface.
                continue
        users = {i: credentials.relation_user(client.user(i)) for i in requests}
        answers = tuple(
            _answer(state, request, _version(state, user, client.answers.get(i)))
            for i, request in requests.items()
            if (user := users[i]) and user.serves(request.resource)
        )
        if len(answers) == len(requests) and {a.id: a for a in answers} != client.answers:
            secrets = [(a.id, key) for a in answers for key in _outdated_secrets(client, a)]
            yield Reply(client.id, answers, tuple(secrets))


def _version(state: ClusterState, user: User, published: Answer | None) -> int:
    """Return the version of a user's password that its answer is to have."""
    if published and _keeps(state, user, published.version):
        return published.version
    return user.version


def _answer(state: ClusterState, request: Request, version: int) -> Answer:
    primary = primary_of(state)
    assert primary
    authorities = tls_rollout.authorities_of(state, primary)
    replicas = (host for host in state.planned if host != primary)
    values = {
        valkey_interface.RESOURCE: request.resource,
        request.alias: request.resource,
        valkey_interface.SALT: request.salt,
        valkey_interface.ENDPOINTS: f"{state.clients.name or primary}:{c.REDIS_PORT}",
        valkey_interface.READ_ONLY: ",".join(f"{host}:{c.REDIS_PORT}" for host in replicas),
        valkey_interface.SENTINELS: ",".join(
            f"{host}:{c.SENTINEL_PORT}" for host in state.planned
        ),
        valkey_interface.MODE: "sentinel",
        # "valkey 8.1.1" of Valkey, "7.2.5" of Redis.
        valkey_interface.VERSION: state.redis[primary].version.rpartition(" ")[2],
    }
    if request.is_external and state.exposure.record.primary:
        values |= _external_values(state)
    values = {key: text for key, text in values.items() if text}
    return Answer(request.id, values, version, digest(authorities)[:16] if authorities else "")


def _external_values(state: ClusterState) -> dict[str, str]:
    """Return the addresses for a client outside the cluster, which reaches no Sentinel."""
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
        # Both, since they are removed together.
        return valkey_interface.USER, valkey_interface.TLS
    return (valkey_interface.TLS,) if published.authorities != answer.authorities else ()


def refused_request(state: ClusterState) -> str | None:
    """Name an application whose request is refused, and why."""
    found = [
        (client.app, why)
        for client in state.clients.valkey
        for why in (client.problem, *(_request_problem(client, each) for each in client.requests))
        if why
    ]
    app, why = min(found, default=("", ""))
    return messages.BAD_REQUEST.format(app=app, why=why) if why else None
