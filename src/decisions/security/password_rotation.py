# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rotates passwords across all units without rejecting a valid one.

The credentials secret has a serial number. During a rotation, the secret holds both the old and
the new password of a user, and goes through these states:

1. ``next`` holds the new password: every node accepts both, and logs in with the old password.
2. ``previous`` holds the old password: every node accepts both, and logs in with the new password.
3. Neither field is set: the rotation is over.

Each unit applies the secret to its Redis and Sentinel, then publishes the serial number. When all
units have done so, the leader writes the next state. So a password is used only after all nodes
accept it, and is dropped only after all nodes have stopped using it.

Nodes never authenticate as a relation user, so its rotation starts in the second state. The client
gets the new password once all units have reached that state, and the previous password stays valid
until the client has acknowledged the new one. A leaked password is revoked without either wait.

The units' client certificate is replaced in the same three states, each of which ends when every
Redis and Sentinel has loaded it.
"""

import itertools
from collections.abc import Collection, Iterator, Mapping

import constants as c
import messages
from core.acl_policy import acl, module_rules
from core.acl_policy.acl import NO_PASSWORD, AnonymousAccess, CertificateSeeds, Credentials, User
from core.state import ClusterState
from core.steps import LeaderStep, Requeue, SetAppData, SetUnitData, Step
from core.values.base import Hidden, replace
from core.values.nodes import Logins
from decisions.security import tls_rollout
from errors import ErrorKind


class CreateCredentials(LeaderStep):
    pass


class ChangeSecret(LeaderStep):
    credentials: Hidden[Credentials]


class RenewPasswords(LeaderStep):
    """Start a password rotation for these users. No other rotation may be in progress."""

    users: tuple[str, ...]


class RevokePasswords(LeaderStep):
    """Replace all passwords of a relation user at once, also on the nodes that answer."""

    user: str


class RenewCertificate(LeaderStep):
    """Start replacing the units' client certificate. No rotation may be in progress."""


class ChangeRelationUsers(LeaderStep):
    new: tuple[User, ...] = ()
    gone: tuple[str, ...] = ()
    anonymous: AnonymousAccess | None = None
    """The new setting for anonymous access, or None to keep the current setting."""


class CreateUsersOnPeers(LeaderStep):
    """Create users on other units' nodes without waiting for those units' hooks."""

    aborts_plan = True

    users: tuple[str, ...]
    """Redis ACL names. Relation users have the same name on Sentinel."""
    redis: tuple[str, ...]
    sentinels: tuple[str, ...]


class SetUsers(Step):
    """Apply users from the credentials secret to the local Redis or Sentinel."""

    kind: str
    users: tuple[str, ...]
    """The ACL names, in the order of ``Credentials.acl``."""
    disconnect: bool = False
    """Whether to close their connections first, since they may be anonymous."""


class RemoveUsers(Step):
    kind: str
    users: tuple[str, ...]


class UsePassword(Step):
    """Set the current password for outgoing connections on the local Redis or Sentinel."""

    kind: str
    setting: str


class RestoreUsers(Step):
    """Log in to the local Redis or Sentinel as administrator to restore the charm's ACL user."""

    service: str


# Rotation progress


def _published_serial(state: ClusterState, host: str) -> int:
    return state.passwords.serials.get(host, 1)


def is_behind(state: ClusterState) -> bool:
    """Whether this unit has yet to apply and acknowledge the latest credentials secret."""
    credentials = state.credentials
    if credentials is None or not state.passwords.are_committed:
        return False
    # The legacy charm left plain-text passwords in the peer databag. The leader deletes them only
    # after every unit has acknowledged the credentials secret by publishing its serial number. So
    # this unit must publish the number even if no password has changed.
    is_unknown = state.passwords.are_in_databag and state.host not in state.passwords.serials
    return is_unknown or _published_serial(state, state.host) != credentials.serial


def is_rotating(state: ClusterState) -> bool:
    credentials = state.credentials
    return credentials is not None and (
        changes_system_users(credentials) or bool(credentials.previous)
    )


def hosts_behind(state: ClusterState) -> tuple[str, ...]:
    """Return the hosts that are departing or have not acknowledged the latest credentials."""
    credentials = state.credentials
    if credentials is None:
        return ()
    behind = (h for h in state.planned if _published_serial(state, h) != credentials.serial)
    return (*behind, *sorted(state.leaving))


def awaited_relation_users(state: ClusterState) -> tuple[str, ...]:
    """Return the relation users whose clients have not acknowledged their new password."""
    credentials = state.credentials
    if credentials is None or credentials.next:
        return ()
    return tuple(name for name in credentials.previous if not _is_unused(state, name))


def _is_unused(state: ClusterState, name: str) -> bool:
    return not acl.is_relation_user(name) or name in state.clients.taken


def changes_system_users(credentials: Credentials) -> bool:
    """Whether a system user's password or the units' client certificate is being replaced."""
    is_begun = bool(credentials.next or credentials.certificate.other)
    return is_begun or not all(map(acl.is_relation_user, credentials.previous))


def is_settled(state: ClusterState) -> bool:
    """Whether a new password rotation may start.

    Clients that have not acknowledged an earlier password do not delay the rotation.
    """
    credentials = state.credentials
    return (
        credentials is not None
        and not changes_system_users(credentials)
        and state.passwords.written is None
        and all(_published_serial(state, host) == credentials.serial for host in state.planned)
    )


# Steps of every unit


def expected(credentials: Credentials, kind: str) -> Logins:
    return Logins(
        accepted={
            rule.name: frozenset(rule.digests) or acl.passwords_in(rule.rights.split())
            for rule in credentials.acl(kind)
        },
        used={name: acl.digest(credentials[user]) for name, user in acl.logins(kind).items()},
    )


def logins_in_conf(text: str) -> dict[str, str]:
    """Map each login setting in ``sentinel.conf``, such as ``auth-pass``, to its value's hash."""
    # Valkey 9 quotes the values. A password has neither quotes nor characters that need escapes.
    text = text.replace('"', "")
    lines = (line.split()[1:] for line in text.splitlines() if line.startswith("sentinel "))
    settings = acl.logins(c.SENTINEL)
    return {each[0]: acl.digest(each[-1]) for each in lines if each[1:] and each[0] in settings}


def login_steps(state: ClusterState) -> Iterator[Step]:
    refusals = {c.REDIS: state.redis_refusals, c.SENTINEL: state.sentinel_refusals}
    for kind, refused in refusals.items():
        # If the service is not running, the error came from another process on its port.
        runs = kind in state.containers[kind].running
        if runs and refused.get(state.host) is ErrorKind.LOGIN:
            yield RestoreUsers(kind)


def unit_steps(state: ClusterState) -> Iterator[Step]:
    """Apply the credentials to the local Redis and Sentinel, then publish their serial number."""
    if state.credentials is None or state.stopping:
        return
    if not is_behind(state):
        if incomplete := _incomplete_users(state):
            yield SetUsers(c.REDIS, tuple(incomplete))
        return
    if not (state.pod.redis.ready and state.pod.sentinel.ready):
        return
    redis, sentinel = state.passwords.redis_logins, state.passwords.sentinel_logins
    steps = [
        *_node_steps(state.credentials, c.REDIS, redis),
        *_node_steps(state.credentials, c.SENTINEL, sentinel),
    ]
    yield from steps
    if (state.own_redis and not redis) or (state.own_sentinel and not sentinel):
        yield Requeue(messages.WHY_NO_ANSWER)
    is_current = state.pod.redis.current and state.pod.sentinel.current
    if is_current and redis and sentinel and not steps:
        yield SetUnitData(c.SERIAL_KEY, str(state.credentials.serial))


def _incomplete_users(state: ClusterState) -> list[str]:
    """Return the local Redis users whose passwords are current but whose ACL rules are not.

    This happens after a restart, because the ACL file cannot always contain the full rules. It
    also happens during a refresh, when a leader on the old charm creates users with the old rules.
    """
    credentials, now = state.credentials, state.passwords.redis_logins
    if credentials is None or now is None:
        return []
    has_modules = bool(state.own_redis and state.own_redis.modules)

    def is_incomplete(rule: acl.AclRule) -> bool:
        has = now.accepted.get(rule.name, frozenset[str]())
        if not rule.digests or acl.unmarked(has) != acl.unmarked(rule.digests):
            return False
        is_client = module_rules.is_client_rule(rule)
        is_unfitted = is_client and has_modules and rule.name not in now.fitted
        return is_unfitted or ((is_client or acl.is_marked(has)) and has != {*rule.digests})

    return [rule.name for rule in credentials.acl(c.REDIS) if is_incomplete(rule)]


def _node_steps(credentials: Credentials, kind: str, now: Logins | None) -> Iterator[Step]:
    if now is None:
        return
    wanted = expected(credentials, kind)

    def is_closing(user: str) -> bool:
        # ``has`` is empty if the user has neither nopass nor a password. That happens when a hook
        # is interrupted while disabling anonymous access, so anonymous clients may still be
        # connected.
        has = now.accepted.get(user)
        was_open = has is not None and (NO_PASSWORD in has or not has)
        return was_open and NO_PASSWORD not in wanted.accepted[user]

    outdated = (user for user, each in wanted.accepted.items() if now.accepted.get(user) != each)
    for disconnect, users in itertools.groupby(outdated, is_closing):
        yield SetUsers(kind, tuple(users), disconnect)
    others = sorted(now.accepted.keys() - wanted.accepted)
    if gone := [u for u in others if acl.is_relation_user(u) or acl.is_marked(now.accepted[u])]:
        yield RemoveUsers(kind, tuple(gone))
    for setting, value in wanted.used.items():
        if now.used.get(setting) != value:
            yield UsePassword(kind, setting)


# Steps of the leader


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Advance the rotation once every unit has applied the current credentials.

    Departing units count too, since they may authenticate to any node until they are gone.
    """
    credentials = state.credentials
    if not state.is_leader or credentials is None or not state.passwords.are_committed:
        return
    all_have_secret = state.passwords.serials.keys() >= {*state.planned}
    if state.passwords.are_in_databag and not state.migration_pending and all_have_secret:
        yield from (SetAppData(key, "") for key in c.PLAIN_PASSWORD_KEYS)
    if hosts_behind(state) or state.passwords.written:
        return
    serial = credentials.serial + 1
    if credentials.next:
        yield ChangeSecret(_with_current_passwords(credentials, credentials.next))
    elif any(_is_unused(state, name) for name in credentials.previous):
        kept = {n: text for n, text in credentials.previous.items() if not _is_unused(state, n)}
        yield ChangeSecret(replace(credentials, serial=serial, previous=kept))
    elif credentials.certificate.other:
        if not (tls_rollout.is_changing(state) or tls_rollout.changing_client_auth(state)):
            seeds = _advanced(credentials)
            yield ChangeSecret(replace(credentials, serial=serial, certificate=seeds))
    else:
        wanted = state.passwords.wanted.items()
        new = {user: password for user, password in wanted if password != credentials[user]}
        if new:
            yield begin(credentials, new)


def _advanced(credentials: Credentials) -> CertificateSeeds:
    seeds = credentials.certificate
    if seeds.next:
        return CertificateSeeds(seeds.next, previous=seeds.current or credentials.seal)
    return CertificateSeeds(seeds.current)


def begin(credentials: Credentials, new: Mapping[str, str]) -> ChangeSecret:
    """Return the step that starts a rotation. No other rotation may be in progress."""
    if all(map(acl.is_relation_user, new)):
        return ChangeSecret(_with_current_passwords(credentials, new))
    return ChangeSecret(replace(credentials, serial=credentials.serial + 1, next=dict(new)))


def _with_current_passwords(credentials: Credentials, new: Mapping[str, str]) -> Credentials:
    """Return the credentials with ``new`` as the current passwords."""
    serial = credentials.serial + 1
    return replace(
        credentials,
        serial=serial,
        passwords={**credentials.passwords, **new},
        next={},
        previous={**credentials.previous, **{name: credentials[name] for name in new}},
        relation_users=tuple(
            replace(user, version=user.version + 1, since=serial) if user.name in new else user
            for user in credentials.relation_users
        ),
    )


def with_only_password(credentials: Credentials, user: str, password: str) -> Credentials:
    """Make ``password`` the only one of a relation user, without disturbing a rotation."""
    assert acl.is_relation_user(user)
    previous = {name: text for name, text in credentials.previous.items() if name != user}
    changed = _with_current_passwords(credentials, {user: password})
    return replace(changed, next=credentials.next, previous=previous)


def with_relation_users(
    credentials: Credentials,
    new: Mapping[User, str],
    gone: Collection[str],
    anonymous: AnonymousAccess | None = None,
) -> Credentials:
    """Add and remove relation users, without disturbing a rotation in progress.

    Anonymous access is unchanged if ``anonymous`` is None.
    """
    assert all(acl.is_relation_user(user.name) for user in new)
    serial = credentials.serial + 1

    def left(passwords: Mapping[str, str]) -> dict[str, str]:
        return {name: text for name, text in passwords.items() if name not in gone}

    stay = (user for user in credentials.relation_users if user.name not in gone)
    return replace(
        credentials,
        passwords={**left(credentials.passwords), **{u.name: text for u, text in new.items()}},
        serial=serial,
        next=left(credentials.next),
        previous=left(credentials.previous),
        relation_users=(*stay, *(replace(user, since=serial) for user in new)),
        anonymous=replace(anonymous, since=serial) if anonymous else credentials.anonymous,
    )


def set_standby_password(credentials: Credentials, password: str) -> ChangeSecret:
    """Return the step that sets the password with which standby applications log in.

    An empty password removes the standby ACL user. This application's own servers never log in as
    that user, so the step is safe during a password rotation.
    """
    serial = credentials.serial + 1
    return ChangeSecret(replace(credentials, serial=serial, standby_password=password))


def for_clients(state: ClusterState) -> Credentials | None:
    """Return the passwords to give to clients.

    If this hook has updated the credentials secret, return the new content, so that clients need
    not wait for the next hook. But return the old content if a unit is departing or has yet to
    apply the old content. Applying it would delete the ACL users that only the new content has.
    """
    if state.passwords.written is None or hosts_behind(state):
        return state.credentials
    return state.passwords.written


def create_user_steps(state: ClusterState, since: Mapping[str, int]) -> Iterator[Step]:
    """Create users on the reachable nodes before their clients get the passwords.

    ``since`` maps each Redis ACL name to the ``Credentials.serial`` that added the user.
    """
    # Unreachable nodes are skipped: they load their users at startup.
    serial = max(since.values(), default=0)
    lacks = [host for host in state.planned if _published_serial(state, host) < serial]
    if lacks:
        redis = tuple(host for host in lacks if host in state.redis)
        sentinels = tuple(host for host in lacks if host in state.sentinels)
        yield CreateUsersOnPeers(tuple(sorted(since)), redis, sentinels)


def waiting_steps(state: ClusterState) -> Iterator[Step]:
    if state.passwords.written or (state.is_leader and state.leaving and is_rotating(state)):
        yield Requeue(messages.WHY_ROTATING)


# Status messages


def secret_unavailable_status(state: ClusterState) -> str | None:
    return messages.NO_PASSWORDS if state.passwords.are_refused else None


def login_rejected_status(state: ClusterState) -> str | None:
    """Return a status naming the units that reject the charm's password.

    One possible cause is that an unrelated Redis server has taken over a unit's IP address.
    """
    refusals = [*state.redis_refusals.items(), *state.sentinel_refusals.items()]
    hosts = {host for host, why in refusals if why is ErrorKind.LOGIN and host in state.planned}
    return messages.UNITS_REFUSE.format(units=state.units(hosts)) if hosts else None


def manual_change_status(state: ClusterState) -> str | None:
    """Report users whose password was changed manually on this unit."""
    if state.credentials is None or is_behind(state):
        return None
    found = []
    logins = {c.REDIS: state.passwords.redis_logins, c.SENTINEL: state.passwords.sentinel_logins}
    for kind, now in logins.items():
        names = {user.listed: user.name for user in acl.TABLE if kind in user.rights}
        for step in _node_steps(state.credentials, kind, now):
            if isinstance(step, SetUsers):
                incomplete = _incomplete_users(state)
                found += [names.get(user, user) for user in step.users if user not in incomplete]
            elif isinstance(step, UsePassword) and now and step.setting in now.used:
                found.append(acl.logins(kind)[step.setting])
    users = ", ".join(dict.fromkeys(found))
    return messages.PASSWORD_BY_HAND.format(users=users) if users else None


def action_results(state: ClusterState) -> dict[str, str]:
    """Return the ``status`` action's warning about short passwords, if there are any."""
    users = ", ".join(state.credentials.users_with_short_password()) if state.credentials else ""
    text = messages.SHORT_PASSWORDS.format(least=acl.MIN_LENGTH, users=users)
    return {"short-passwords": text} if users else {}
