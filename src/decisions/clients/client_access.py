# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Plans client access: relation users, published endpoints and anonymous access.

Each client relation has its own ACL user. The leader stores these users in the application's
credentials secret, and each unit creates them on its own Redis and Sentinel. A client gets its
password, in a separate secret, once its user exists on all nodes.

To save time, the leader itself creates a new user on all nodes and shares the password in the same
hook. If that hook fails, Juju discards the changes to both secrets, and the next hook generates
another password.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.acl_policy import acl, acl_rules
from core.acl_policy.acl import (
    ADMIN_ALIAS,
    AnonymousAccess,
    Credentials,
    User,
    digest,
    is_valkey_user,
)
from core.state import ClusterState
from core.steps import SetAppData, Step, publish_app_data, publish_unit_data
from core.values import redis_interface, valkey_interface
from core.values.base import Value, replace
from core.values.redis_interface import Client
from core.values.valkey_interface import Answer, ClientRequest, ValkeyClient
from decisions.clients import exposure_gate, primary_service
from decisions.health import primary_of
from decisions.security import password_rotation, plain_port, tls_rollout
from decisions.security.password_rotation import ChangeRelationUsers, RenewPasswords


class ShareCredentials(Step):
    leader_only = True

    relation: int
    user: str
    version: int


class RevokeSecret(Step):
    leader_only = True

    label: str


class Reply(Step):
    """Replace the published responses of a ``valkey-client`` relation."""

    is_awaited = True
    leader_only = True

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


def _port(state: ClusterState, client: Client | ValkeyClient) -> int | None:
    """Return a client's port, or None if it has to wait."""
    if not plain_port.serves(state, client.app):
        return c.REDIS_PORT
    return plain_port.client_port(state, client.has_port(c.PLAIN_PORT))


def _primary_data(state: ClusterState, client: Client) -> dict[str, str] | None:
    """Return the databag fields with the primary's endpoint, or None if the client has to wait."""
    host = primary_service.client_host(state, client.is_served)
    port = _port(state, client)
    if host is None or port is None:
        return None
    views = state.sentinels.values()
    epoch = max((each.config_epoch for each in views if each.primary_host == host), default=0)
    return {
        redis_interface.HOST: host,
        redis_interface.PORT: str(port),
        redis_interface.EPOCH: "" if state.clients.name else str(epoch),
    }


def unit_steps(state: ClusterState) -> Iterator[Step]:
    if state.is_leaving or state.stopping:
        return
    for client in state.clients.related:
        if (found := _primary_data(state, client)) and _may_connect(state, client):
            wanted = {**found, redis_interface.SUPPORTS_SECRETS: redis_interface.PROTOCOL_VERSION}
            yield from publish_unit_data(c.CLIENT_RELATION, client, wanted)


def _may_connect(state: ClusterState, client: Client) -> bool:
    """Whether to give a client the endpoint now.

    A client that will connect without a password must wait until anonymous access is enabled.
    """
    credentials = password_rotation.for_clients(state)
    has_user = (
        credentials and client.supports_credentials and credentials.relation_user(client.user)
    )
    is_open = state.credentials and state.credentials.is_open
    return bool(has_user or is_open or not may_be_open(state, client))


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_active_leader:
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
    """Whether a client that does not support credentials may connect anonymously.

    The legacy charm (revision 41) enabled anonymous access as soon as a client was related.
    Relations created under that charm keep anonymous access until the operator sets
    ``applications-without-password``.
    """
    view = state.clients
    if view.open_to:
        return client.app in view.open_to
    return view.was_open or client.id in view.kept_open


def _record_steps(state: ClusterState) -> Iterator[Step]:
    view = state.clients
    if view.was_open and state.passwords.are_in_databag:
        # Do not remove ``enable-password`` yet: units still on the legacy charm may read it.
        return
    wanted = {each.id for each in view.related if not view.open_to}
    if not view.was_open:
        wanted &= view.kept_open
    if view.was_open or wanted != view.kept_open:
        yield SetAppData(c.OPEN_KEY, " ".join(map(str, sorted(wanted))))
    if view.was_open:
        yield SetAppData(c.CLOSED_KEY, "")


def _user_steps(state: ClusterState) -> Iterator[Step]:
    """Create and remove the users of all relations, with at most one secret update per hook."""
    credentials, related = state.credentials, state.clients.related
    assert credentials is not None
    if state.passwords.written or not state.units_known:
        return
    others = password_rotation.leader_steps(state)
    if any(isinstance(each, password_rotation.ChangeSecret) for each in others):
        return
    if (chosen := _with_custom_rules(state, credentials)) != credentials:
        yield password_rotation.ChangeSecret(replace(chosen, serial=credentials.serial + 1))
        return
    new, gone = _valkey_user_changes(state)
    present = {user.name for user in credentials.relation_users if not is_valkey_user(user.name)}
    lacking = [each for each in related if each.user not in present]
    if any(each.supports_credentials for each in lacking):
        # Also create users for clients whose units have not joined yet. Batching is faster,
        # because updates of the credentials secret roll out one at a time.
        new += tuple(
            User(each.user, "an application", acl.RULES, version=1 + each.published_version)
            for each in lacking
            if each.supports_credentials or not each.supports_secrets
        )
    gone += tuple(sorted(present - {client.user for client in related}))
    anonymous = None
    if bool(anonymous_apps(state)) != credentials.is_open:
        anonymous = AnonymousAccess("" if credentials.is_open else acl.REDIS_CLIENT_RULES, since=0)
    # Revoke the clients' secrets first: the secret labels are derived from the user names.
    for name in gone:
        labels = valkey_interface.labels_of(name) if is_valkey_user(name) else [name]
        yield from (RevokeSecret(label) for label in labels)
    if new or gone or anonymous:
        yield ChangeRelationUsers(new, gone, anonymous)
    elif password_rotation.is_settled(state):
        # A client must have acknowledged a password before it can request a rotation.
        unwanted = {
            client.user for client in related if str(client.published_version) in client.unwanted
        }
        if users := tuple(sorted(unwanted & present - credentials.previous.keys())):
            yield RenewPasswords(users)


def _with_custom_rules(state: ClusterState, credentials: Credentials) -> Credentials:
    """Return the credentials updated with the custom users and the requested ACL rules."""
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
        changed = acl_rules.request_user(user.name, request.resource, request.rules, user.version)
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
    endpoint = _primary_data(state, client)
    if endpoint is None:
        return
    user = credentials.relation_user(client.user)
    has_secret = redis_interface.USER in client.app_data
    if (
        user
        and client.supports_credentials
        and not (has_secret and _keeps_password(state, user, client.published_version))
    ):
        yield ShareCredentials(client.id, user.name, user.version)
    if _may_connect(state, client):
        wanted = _application_data(state, client, endpoint)
        yield from publish_app_data(c.CLIENT_RELATION, client, wanted)


def _keeps_password(state: ClusterState, user: User, published_version: int) -> bool:
    """Whether to leave a client's published password unchanged.

    The current password always stays. During a rotation, the previous password stays until every
    Redis and Sentinel server accepts the new password.
    """
    if published_version == user.version:
        return True
    credentials = password_rotation.for_clients(state)
    assert credentials is not None
    is_valid = published_version == user.version - 1 and user.name in credentials.previous
    may_be_refused = bool(state.passwords.written or password_rotation.hosts_behind(state))
    return is_valid and may_be_refused


def _create_on_peers(state: ClusterState, steps: list[Step]) -> Iterator[Step]:
    """Create ACL users on the reachable servers before ``steps`` share their credentials."""
    credentials = password_rotation.for_clients(state)
    assert credentials is not None
    names = {step.user for step in steps if isinstance(step, ShareCredentials)}
    names.update(*(step.new_users for step in steps if isinstance(step, Reply)))
    since = {user.name: user.since for user in credentials.relation_users if user.name in names}
    # Enable anonymous access only after Juju has committed the secret, in a later hook.
    if steps and not state.passwords.written and credentials.anonymous and credentials.is_open:
        since |= dict.fromkeys(("default", ADMIN_ALIAS), credentials.anonymous.since)
    yield from password_rotation.create_user_steps(state, since)


def _application_data(
    state: ClusterState, client: Client, endpoint: dict[str, str]
) -> dict[str, str]:
    # The previous charm may have set up this relation without ``SUPPORTS_SECRETS``. In that
    # case, add the field only after the client's credentials have been shared.
    published = client.app_data
    is_served = (
        redis_interface.LEADER_HOST in published
        and redis_interface.SUPPORTS_SECRETS not in published
    )
    offers_credentials = not is_served or redis_interface.USER in published
    is_plain = plain_port.serves(state, client.app)
    authorities = "" if is_plain else tls_rollout.ca_bundle_of(state, primary_of(state))
    data = dict(endpoint)
    # Sentinel gives every client the same port.
    has_sentinels = data[redis_interface.PORT] == str(c.REDIS_PORT)
    return {
        redis_interface.LEADER_HOST: data.pop(redis_interface.HOST),
        **data,
        redis_interface.SUPPORTS_SECRETS: redis_interface.PROTOCOL_VERSION
        if offers_credentials
        else "",
        redis_interface.TLS: "true" if authorities else "false",
        redis_interface.CA: authorities,
        redis_interface.SENTINELS: _sentinels(state) if has_sentinels else "",
        redis_interface.SENTINEL_NAME: state.master_name if has_sentinels else "",
    }


def _sentinels(state: ClusterState) -> str:
    return ",".join(f"{host}:{c.SENTINEL_PORT}" for host in state.planned)


def _is_admissible(state: ClusterState, client: Client) -> bool:
    """Whether a client that cannot authenticate may connect without a password.

    This is never allowed with external access, and with TLS only on the plain port.
    """
    is_possible = not (_needs_tls(state, client.app) or state.exposure.record.may_be_open)
    return client.has_legacy_units and may_be_open(state, client) and is_possible


def _needs_tls(state: ClusterState, app: str) -> bool:
    return state.config.tls and not plain_port.serves(state, app)


def _has_anonymous_access(state: ClusterState, client: Client) -> bool:
    """Whether a client may connect without a password.

    While any charm option is invalid, anonymous access can stay on but cannot be turned on.
    """
    was_open = state.clients.was_open or bool(state.credentials and state.credentials.is_open)
    return _is_admissible(state, client) and (
        was_open or not exposure_gate.has_invalid_option(state)
    )


def anonymous_apps(state: ClusterState) -> tuple[str, ...]:
    """Return the applications for which anonymous access is enabled."""
    apps = {each.app for each in state.clients.related if _has_anonymous_access(state, each)}
    return tuple(sorted(apps))


def refused(state: ClusterState) -> tuple[str, ...]:
    """Return the applications that cannot authenticate and are denied anonymous access."""
    old = {each.app for each in _with_refused_units(state) if not each.supports_credentials}
    return tuple(sorted(old))


def _with_refused_units(state: ClusterState) -> list[Client]:
    related = state.clients.related
    return [each for each in related if each.has_legacy_units and not _is_admissible(state, each)]


def awaited_clients(state: ClusterState) -> str | None:
    """Return a status if only some units of a client have announced their support for passwords.

    The others have just joined the relation, or are about to be refreshed.
    """
    apps = sorted(each.app for each in _with_refused_units(state) if each.supports_credentials)
    return messages.CLIENT_AWAITED.format(apps=", ".join(apps)) if apps else None


def refused_clients(state: ClusterState) -> str | None:
    if state.exposure.record.is_closing:
        # Report nothing while the external Services are being deleted. Clients without a password
        # may be allowed to connect afterwards.
        return None
    if apps := [app for app in refused(state) if _needs_tls(state, app)]:
        return messages.OLD_LIBRARY_TLS.format(apps=", ".join(apps))
    text = messages.OLD_LIBRARY_EXPOSED if state.exposure.record.type else messages.OLD_LIBRARY
    return text.format(apps=", ".join(refused(state))) if refused(state) else None


def rotating(state: ClusterState) -> str | None:
    """Return a status naming the clients that have yet to confirm their new password.

    It is shown only once all units have applied the password.
    """
    users = password_rotation.awaited_relation_users(state)
    if not (users and password_rotation.is_settled(state)):
        return None
    apps = [each.app for each in state.clients.related if each.user in users]
    for client in state.clients.valkey:
        if any(name.startswith(client.user_prefix) for name in users):
            apps.append(client.app)
    return messages.ROTATING_CLIENT.format(apps=", ".join(sorted(apps) or users))


def is_open(state: ClusterState) -> str | None:
    apps = ", ".join(anonymous_apps(state))
    text = messages.OPEN if state.clients.open_to else messages.OPEN_STILL
    return text.format(apps=apps) if apps else None


# Requests of the relation ``valkey-client``


def _valkey_user_changes(state: ClusterState) -> tuple[tuple[User, ...], tuple[str, ...]]:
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
    alias = next(
        (key for key in valkey_interface.ALIASES if key in values), valkey_interface.RESOURCE
    )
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


def _replies(state: ClusterState) -> Iterator[Reply]:
    """Update outdated ``valkey-client`` responses. A request is answered once its user exists."""
    credentials = password_rotation.for_clients(state)
    assert credentials
    for client in state.clients.valkey:
        host = primary_service.client_host(state, client.is_served)
        port = _port(state, client)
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
            _answer(state, request, address, _version(state, user, client.answers.get(i)))
            for i, request in requests.items()
            if (user := users[i]) and user.serves(request.resource)
        )
        if len(answers) == len(requests) and {a.id: a for a in answers} != client.answers:
            secrets = [(a.id, key) for a in answers for key in _outdated_secrets(client, a)]
            yield Reply(client.id, answers, tuple(secrets))


def _version(state: ClusterState, user: User, published: Answer | None) -> int:
    """Return the password version to publish in a response."""
    if published and _keeps_password(state, user, published.version):
        return published.version
    return user.version


def _answer(
    state: ClusterState, request: ClientRequest, address: _Address, version: int
) -> Answer:
    primary = primary_of(state)
    assert primary
    authorities = tls_rollout.ca_bundle_of(state, primary)
    replicas = (host for host in state.planned if host != primary)
    values = {
        valkey_interface.RESOURCE: request.resource,
        request.alias: request.resource,
        valkey_interface.SALT: request.salt,
        valkey_interface.ENDPOINTS: f"{address.host}:{address.port}",
        valkey_interface.READ_ONLY: ",".join(f"{host}:{address.port}" for host in replicas),
        valkey_interface.SENTINELS: _sentinels(state),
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
    is_same = (published.authorities, published.values[key]) == (
        answer.authorities,
        answer.values[key],
    )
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
