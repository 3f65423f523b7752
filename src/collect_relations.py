# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Adds to the state what Juju and this unit show of passwords, clients and certificates."""

from __future__ import annotations

import logging
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import constants as c
import passwords
import redis_node
from access import TlsRecord, TlsView, operator
from decisions import password_rotation, tls_rollout
from decisions.upgrade import RolloutView
from errors import AdapterError, CredentialsRefusedError, SecretError
from relations import redis_relation, valkey_client
from relations.redis_relation import ClientsView
from relations.valkey_client import ValkeyClient
from state import ClusterState, Logins

if TYPE_CHECKING:
    from charmlibs.interfaces.tls_certificates import TLSCertificatesRequiresV4

    from acl import Credentials
    from hook import Hook
    from peers import Peers
    from relations import certificates

logger = logging.getLogger(__name__)


@dataclass
class PasswordNote:
    credentials: Credentials | None = None
    """As they were when the hook began: what it writes counts only if it succeeds."""
    written: Credentials | None = None


def add_passwords(hook: Hook, peers: Peers, state: ClusterState) -> ClusterState:
    note, refused = hook.note(PasswordNote), False
    if note.credentials is None:
        try:
            content = peers.secret()
            note.credentials = passwords.parse(content) if content else None
        except CredentialsRefusedError as e:
            logger.warning("Juju does not give the passwords: %s", e)
            refused = True
    state = replace(
        state,
        credentials=note.credentials,
        credentials_refused=refused,
        credentials_written=note.written,
        serials={host: int(text) for host, text in peers.unit_data(c.SERIAL_KEY).items()},
        plain_passwords=bool(peers.plain_passwords),
    )
    secret_id = str(hook.config.get("system-users", ""))
    if state.credentials is None or not state.is_leader or not secret_id:
        return state
    try:
        chosen = peers.operators_secret("system-users", secret_id)
    except SecretError as e:
        return replace(state, system_users_problem=str(e))
    if problem := passwords.problem(chosen):
        return replace(state, system_users_problem=problem)
    return replace(state, wanted_passwords=passwords.sealed(chosen, state.credentials.seal))


def add_logins(hook: Hook, state: ClusterState) -> ClusterState:
    access = operator(state)
    try:
        if state.own_redis is not None:
            state = replace(state, redis_logins=passwords.read(state.host, c.REDIS, access))
        if state.own_sentinel is not None:
            found = passwords.read(state.host, c.SENTINEL, access)
            if password_rotation.is_behind(state):
                # Sentinel does not show the password with which it logs in to Redis.
                used = password_rotation.logins_in_conf(hook.sentinel.sentinel_conf()).used
                found = Logins(found.accepted, {**used, **found.used})
            state = replace(state, sentinel_logins=found)
    except AdapterError as e:
        logger.info("%s", e)
    return state


OPTION = "applications-without-password"


def add_clients(hook: Hook, peers: Peers, state: ClusterState) -> ClusterState:
    model = hook.model
    app = model.app if state.is_leader else None
    relations = [each for each in hook.relations(c.CLIENT_RELATION) if each.app]
    related = tuple(redis_relation.read(each, model.unit, app) for each in relations)
    valkey: tuple[ValkeyClient, ...] = ()
    if state.is_leader:
        relations = [each for each in hook.relations(c.VALKEY_RELATION) if each.app]
        valkey = tuple(valkey_client.read(each, model.app) for each in relations)
    users = state.credentials.relation_users if state.credentials else ()
    versions = {user.name: user.version for user in users}
    taken = {each.user for each in related if each.has_taken(versions.get(each.user, 0))}
    for client in valkey:
        confirmed = {client.user(i): version for i, version in client.confirmed.items()}
        taken |= {name for name, version in confirmed.items() if version == versions.get(name)}
    view = ClientsView(
        related=related,
        valkey=valkey,
        name=peers.app_data(c.NAME_KEY),
        open_to=frozenset(filter(None, state.config.accepted[OPTION].split(","))),
        was_open=peers.app_data(c.CLOSED_KEY) == "false",
        kept_open=frozenset(map(int, peers.app_data(c.OPEN_KEY).split())),
        taken=frozenset(taken),
    )
    return replace(state, clients=view)


def released(hook: Hook, label: str, revision: int, latest: int) -> bool:
    """Record that nobody reads this revision of a secret any more; return whether that is new."""
    request = valkey_client.request_of(label)
    if revision != latest - 1 or request is None:
        return False
    relation_id, request_id = request
    return any(
        valkey_client.confirm_password(relation, hook.model.app, request_id)
        for relation in hook.relations(c.VALKEY_RELATION)
        if relation.id == relation_id
    )


@dataclass
class CertificateNote:
    library: TLSCertificatesRequiresV4 | None = None
    """Its side of the relation ``certificates``; None: there is no such relation."""
    found: certificates.Found | None = None
    """None: not needed yet."""


def add_certificates(hook: Hook, peers: Peers, state: ClusterState) -> ClusterState:
    records = peers.tls_records()
    if state.credentials is None or not (hook.config["enable-tls"] or records):
        return state
    note, own = hook.note(CertificateNote), records.get(state.host, TlsRecord())
    view = TlsView(
        wanted=state.config.tls,
        active=True,
        records=records,
        turn=peers.app_data(c.SENTINEL_RESTART_KEY) or None,
    )
    state = replace(state, tls=view)
    if tls_rollout.needs_certificate(state):
        if note.found is None:
            # Imported here: its packages for cryptography are loaded only where TLS is used.
            from relations import certificates

            # In the hook that ends the relation the library is there, to clean up.
            is_related = hook.model.get_relation(c.CERTIFICATES_RELATION) is not None
            note.found = certificates.find(hook.model, note.library if is_related else None, own)
        found = note.found
        view = replace(view, material=found.material, kept=found.kept)
        if view.wanted:
            view = replace(view, problem=found.problem or None, awaited=found.awaited)
        state = replace(state, tls=view)
    return replace(state, transport=tls_rollout.transport(state))


def add_served_certificates(hook: Hook, state: ClusterState) -> ClusterState:
    if not state.tls.active:
        return state
    redis_serves = sentinel_serves = None
    try:
        if state.own_redis is not None:
            redis_serves = redis_node.read(state.host, operator(state))
        if state.own_sentinel is not None:
            sentinel_serves = hook.sentinel.sentinel_serves()
    except AdapterError as e:
        logger.info("%s", e)
    view = replace(state.tls, redis=redis_serves, sentinel=sentinel_serves)
    state = replace(state, tls=view)
    return replace(state, transport=tls_rollout.transport(state))


def add_rollout(hook: Hook, peers: Peers, state: ClusterState) -> ClusterState:
    recorded, published = peers.app_data(c.CHARM_KEY), peers.unit_data(c.CHARM_KEY)
    return state.having(RolloutView(hook.version, recorded, published))
