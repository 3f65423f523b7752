# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Collects credentials, client relations and certificates."""

import logging

import constants as c
import messages
from context.hook import Hook
from core.acl_policy import passwords
from core.state import ClientsView, ClusterState, RolloutView
from core.values.access import ClientPolicy, Mode, MutualTlsView, TlsRecord
from core.values.base import replace
from core.values.nodes import Logins
from core.values.valkey_interface import ValkeyClient
from decisions.security import password_rotation, tls_rollout
from errors import AdapterError, CredentialsRefusedError, SecretError
from relations import redis_relation, valkey_client
from workload import node_users, redis_node

logger = logging.getLogger(__name__)


def add_passwords(hook: Hook, state: ClusterState) -> ClusterState:
    refused = False
    if hook.credentials is None:
        try:
            content = hook.peers.secret()
            hook.credentials = passwords.parse(content) if content else None
        except CredentialsRefusedError as e:
            logger.warning("Juju did not return the passwords: %s", e)
            refused = True
    state = replace(state, credentials=hook.credentials)
    state = state.with_passwords(
        are_refused=refused,
        written=hook.credentials_written,
        serials={host: int(text) for host, text in hook.peers.unit_data(c.SERIAL_KEY).items()},
        are_in_databag=bool(hook.peers.plain_passwords),
    )
    secret_id = hook.options["system-users"]
    if state.credentials is None or not state.is_leader or not secret_id:
        return state
    try:
        chosen = hook.peers.option_secret("system-users", secret_id)
    except SecretError as e:
        return state.with_passwords(problem=str(e))
    if problem := passwords.problem(chosen):
        return state.with_passwords(problem=problem)
    return state.with_passwords(wanted=passwords.sealed(chosen, state.credentials.seal))


def add_logins(hook: Hook, state: ClusterState) -> ClusterState:
    try:
        if state.own_redis is not None:
            state = state.with_passwords(
                redis_logins=node_users.read(state.host, c.REDIS, state.access)
            )
        if state.own_sentinel is not None:
            found = node_users.read(state.host, c.SENTINEL, state.access)
            if password_rotation.is_behind(state):
                # Sentinel exposes auth-pass only in its configuration file.
                used = password_rotation.logins_in_conf(hook.sentinel_agent.sentinel_conf())
                found = Logins(found.accepted, {**used, **found.used})
            state = state.with_passwords(sentinel_logins=found)
    except AdapterError as e:
        logger.info("The passwords of this unit's nodes are not known: %s", e)
    return state


def apps_without_tls(hook: Hook) -> frozenset[str]:
    return frozenset(hook.options.accepted["applications-without-tls"].split(",")) - {"", "none"}


def may_open_plain_port(hook: Hook) -> bool:
    has_tls = hook.options.is_on("enable-tls") or hook.peers.app_data(c.PLAIN_PORT_KEY)
    return bool(has_tls and apps_without_tls(hook))


def clients_view(hook: Hook, state: ClusterState) -> ClientsView:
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
    taken = {each.user for each in related if each.has_acknowledged(versions.get(each.user, 0))}
    for client in valkey:
        confirmed = {client.user(i): version for i, version in client.confirmed.items()}
        taken |= {name for name, version in confirmed.items() if version == versions.get(name)}
    open_to = state.config.accepted["applications-without-password"].split(",")
    return ClientsView(
        related=related,
        valkey=valkey,
        name=hook.peers.app_data(c.SERVICE_HOST_KEY),
        replicas_name=hook.peers.app_data(c.REPLICAS_HOST_KEY),
        open_to=frozenset(filter(None, open_to)),
        without_tls=apps_without_tls(hook),
        has_plain_port=bool(hook.peers.app_data(c.PLAIN_PORT_KEY)),
        plain_listeners=frozenset(hook.peers.unit_data(c.PLAIN_PORT_KEY)),
        was_open=hook.peers.app_data(c.CLOSED_KEY) == "false",
        kept_open=frozenset(map(int, hook.peers.app_data(c.OPEN_KEY).split())),
        taken=frozenset(taken),
    )


def add_certificates(hook: Hook, state: ClusterState) -> ClusterState:
    records = hook.peers.tls_records()
    if state.credentials is None:
        return state
    clients = _mutual_tls_view(hook, state)
    if not (state.config.tls or records):
        return state.with_tls(clients=clients)
    state = state.with_tls(wanted=state.config.tls, active=True, records=records, clients=clients)
    lock = hook.peers.app_data(c.SENTINEL_RESTART_KEY) or None
    return _with_transport(hook, state.with_tls(sentinel_lock=lock))


def add_unrecorded_switch(hook: Hook, state: ClusterState) -> ClusterState:
    """Check whether the local Redis did not answer because it uses the other TLS mode.

    That happens if it stalls just as it switches, and ``enable-tls`` is taken back meanwhile.
    """
    expected = state.transport.mode
    is_silent = state.own_redis is None and c.REDIS in state.pod.redis.running
    if not (state.tls.active and is_silent) or expected is Mode.EITHER:
        return state
    found = redis_node.RedisNode(state.host, state.access).mode()
    if found in (None, expected):
        return state
    logger.warning("the local Redis unexpectedly has TLS %s", "on" if found is Mode.TLS else "off")
    return _with_transport(hook, state.with_tls(has_unrecorded_switch=True))


def _with_transport(hook: Hook, state: ClusterState) -> ClusterState:
    """Add the certificates and the transport that ``state.tls`` calls for."""
    view = state.tls
    if tls_rollout.transport_mode(state) is not Mode.PLAIN or view.has_unrecorded_switch:
        # Imported lazily: only applications with TLS need cryptography.
        from context.client_certificates import of_units

        assert state.credentials
        state = state.with_tls(clients=replace(view.clients, internal=of_units(state.credentials)))
    if tls_rollout.needs_certificate(state):
        found = hook.certificate.find(view.records.get(state.host, TlsRecord()))
        state = state.with_tls(
            material=found.material, kept=found.kept, is_unreadable=found.is_unreadable
        )
        # ``is_tls_kept`` means that the operator has disabled TLS, but external Services still
        # need it. The existing certificate is enough for that, as it is for a departing unit.
        is_enough = found.material and (state.config.is_tls_kept or state.is_leaving)
        if view.wanted and not is_enough:
            state = state.with_tls(problem=found.problem or None, awaits_issue=found.awaits_issue)
    return replace(state, transport=tls_rollout.transport(state))


def _mutual_tls_view(hook: Hook, state: ClusterState) -> MutualTlsView:
    """Return the client certificate policy that is in effect, and the desired one.

    Only the leader derives the desired policy from the options, and only if they are valid.
    """
    recorded = ClientPolicy.decode(hook.peers.app_data(c.CLIENT_AUTH_KEY))
    if not state.is_leader:
        return MutualTlsView(recorded, recorded)
    try:
        authorities = _client_cas(hook)
    except SecretError as e:
        return MutualTlsView(recorded, recorded, str(e))
    if not hook.options.is_on("tls-auth-clients"):
        return MutualTlsView(recorded, ClientPolicy())
    if not state.config.tls or state.config.is_tls_kept:
        return MutualTlsView(recorded, recorded, messages.CLIENT_AUTH_NEEDS_TLS)
    if hook.peers.app_data(c.PLAIN_PORT_KEY) and apps_without_tls(hook):
        # Of the two options, the one that is in effect stays.
        return MutualTlsView(recorded, recorded, messages.PLAIN_PORT_CONFLICTS)
    return MutualTlsView(recorded, ClientPolicy(True, authorities))


def _client_cas(hook: Hook) -> str:
    secret_id = hook.options["tls-client-ca"]
    if not secret_id:
        return ""
    from context.client_certificates import OPTION, client_cas

    return client_cas(hook.peers.option_secret(OPTION, secret_id))


def add_served_certificates(hook: Hook, state: ClusterState) -> ClusterState:
    if not state.tls.active:
        return state
    redis_tls = sentinel_tls = None
    try:
        if state.own_redis is not None:
            redis_tls = redis_node.served_certificate(state.host, state.access)
        if state.own_sentinel is not None:
            sentinel_tls = hook.sentinel_agent.sentinel_status().serves
    except AdapterError as e:
        logger.info("The certificates that this unit serves are not known: %s", e)
    state = state.with_tls(redis=redis_tls, sentinel=sentinel_tls)
    return replace(state, transport=tls_rollout.transport(state))


def rollout_view(hook: Hook) -> RolloutView:
    recorded, published = hook.peers.app_data(c.CHARM_KEY), hook.peers.unit_data(c.CHARM_KEY)
    return RolloutView(hook.version, recorded, published)
