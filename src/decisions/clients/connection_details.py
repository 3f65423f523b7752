# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The port, the Sentinels and the password that a client gets, in either relation."""

import constants as c
from core.acl_policy.acl import User
from core.state import ClusterState
from core.values.redis_interface import Client
from core.values.valkey_interface import ValkeyClient
from decisions.clients.primary_service import service_host
from decisions.security import password_rotation, plain_port


def client_port(state: ClusterState, client: Client | ValkeyClient) -> int | None:
    """Return a client's port, or None if it has to wait."""
    if not plain_port.serves(state, client.app):
        return c.REDIS_PORT
    return plain_port.client_port(state, client.has_port(c.PLAIN_PORT))


def keeps_password(state: ClusterState, user: User, published_version: int) -> bool:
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


def sentinel_addresses(state: ClusterState) -> str:
    hosts = list(state.planned)
    if state.removes_lowest_units:
        # Many clients read the list only once, and scaling may remove every unit in it.
        hosts.append(service_host(state, "-endpoints"))
    return ",".join(f"{host}:{c.SENTINEL_PORT}" for host in hosts)
