# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The leader's plan for both client relations, whose users share one secret.

Each client relation has its own ACL user. The leader stores these users in the application's
credentials secret, and each unit creates them on its own Redis and Sentinel. A client gets its
password, in a separate secret, once its user exists on all nodes.

To save time, the leader itself creates a new user on all nodes and shares the password in the same
hook. If that hook fails, Juju discards the changes to both secrets, and the next hook generates
another password.
"""

from collections.abc import Iterator

import messages
from core.acl_policy import acl, acl_rules
from core.acl_policy.acl import ADMIN_ALIAS, AnonymousAccess, Credentials, User, is_valkey_user
from core.state import ClusterState
from core.steps import LeaderStep, Step
from core.values import valkey_interface
from core.values.base import replace
from decisions.clients import primary_service, redis_clients, valkey_clients
from decisions.clients.redis_clients import ShareCredentials, client_steps
from decisions.clients.valkey_clients import Reply
from decisions.health import primary_of
from decisions.security import password_rotation
from decisions.security.password_rotation import ChangeRelationUsers, RenewPasswords


class RevokeSecret(LeaderStep):
    label: str


def leader_steps(state: ClusterState) -> Iterator[Step]:
    if not state.is_active_leader:
        return
    if state.credentials is None or not state.passwords.are_committed:
        return
    yield from primary_service.leader_steps(state)
    yield from redis_clients.record_steps(state)
    yield from _user_steps(state)
    if primary_of(state) is None:
        return
    steps = [step for client in state.clients.related for step in client_steps(state, client)]
    steps += valkey_clients.replies(state)
    yield from _create_on_peers(state, steps)
    yield from steps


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
    new, gone = valkey_clients.user_changes(state)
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
    if bool(redis_clients.anonymous_apps(state)) != credentials.is_open:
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
