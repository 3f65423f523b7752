# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The relation ``redis``: its databags, and access for clients that have no password."""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import LeaderStep, SetAppData, Step, publish_app_data, publish_unit_data
from core.values import redis_interface
from core.values.redis_interface import Client
from decisions.clients import exposure_gate, primary_service
from decisions.clients.connection_details import client_port, keeps_password, sentinel_addresses
from decisions.health import primary_of
from decisions.security import password_rotation, plain_port, tls_rollout


class ShareCredentials(LeaderStep):
    relation: int
    user: str
    version: int


def _primary_data(state: ClusterState, client: Client) -> dict[str, str] | None:
    """Return the databag fields with the primary's endpoint, or None if the client has to wait."""
    host = primary_service.client_host(state, client.is_served)
    port = client_port(state, client)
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
    user = credentials.relation_user(client.user) if credentials else None
    has_user = user and client.supports_credentials
    is_open = state.credentials and state.credentials.is_open
    return bool(has_user or is_open or not may_be_open(state, client))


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


def record_steps(state: ClusterState) -> Iterator[Step]:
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


def client_steps(state: ClusterState, client: Client) -> Iterator[Step]:
    credentials = password_rotation.for_clients(state)
    assert credentials is not None
    endpoint = _primary_data(state, client)
    if endpoint is None:
        return
    user = credentials.relation_user(client.user)
    has_secret = redis_interface.USER in client.app_data
    is_kept = user and has_secret and keeps_password(state, user, client.published_version)
    if user and client.supports_credentials and not is_kept:
        yield ShareCredentials(client.id, user.name, user.version)
    if _may_connect(state, client):
        wanted = _application_data(state, client, endpoint)
        yield from publish_app_data(c.CLIENT_RELATION, client, wanted)


def _application_data(
    state: ClusterState, client: Client, endpoint: dict[str, str]
) -> dict[str, str]:
    # The previous charm may have set up this relation without ``SUPPORTS_SECRETS``. In that
    # case, add the field only after the client's credentials have been shared.
    published = client.app_data
    is_new = redis_interface.LEADER_HOST not in published
    offers = is_new or published.keys() & {redis_interface.SUPPORTS_SECRETS, redis_interface.USER}
    is_plain = plain_port.serves(state, client.app)
    authorities = "" if is_plain else tls_rollout.ca_bundle_of(state, primary_of(state))
    data = dict(endpoint)
    # Sentinel gives every client the same port.
    has_sentinels = data[redis_interface.PORT] == str(c.REDIS_PORT)
    return {
        redis_interface.LEADER_HOST: data.pop(redis_interface.HOST),
        **data,
        redis_interface.SUPPORTS_SECRETS: redis_interface.PROTOCOL_VERSION if offers else "",
        redis_interface.TLS: "true" if authorities else "false",
        redis_interface.CA: authorities,
        redis_interface.SENTINELS: sentinel_addresses(state) if has_sentinels else "",
        redis_interface.SENTINEL_NAME: state.master_name if has_sentinels else "",
    }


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
    may_open = was_open or not exposure_gate.has_invalid_option(state)
    return may_open and _is_admissible(state, client)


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


def is_open(state: ClusterState) -> str | None:
    apps = ", ".join(anonymous_apps(state))
    text = messages.OPEN if state.clients.open_to else messages.OPEN_STILL
    return text.format(apps=apps) if apps else None
