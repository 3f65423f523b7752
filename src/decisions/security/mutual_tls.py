# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Rolls out ``tls-auth-clients``, which makes nodes require client certificates.

Two rules keep the units connected while the option changes:

- A node starts requiring client certificates only when every node presents a client certificate.
- A node keeps presenting its client certificate as long as any node requires certificates.

``tls_rollout`` applies each stage to the nodes in the same way as a certificate renewal. If TLS is
turned on together with the option, the nodes go from plain text straight to the last stage.
"""

from core.state import ClusterState
from core.values.access import ClientAuth, Mode, ServedCertificate, TlsRecord, digest


def stage(state: ClusterState) -> ClientAuth:
    """Return the mutual TLS stage for the local Redis and Sentinel.

    At ``PRESENTS``, a server sends a client certificate when it connects to another server. At
    ``REQUIRES``, it also demands a certificate from its own clients.
    """
    nodes = [node for host in (*state.planned, *state.leaving) for node in _nodes(state, host)]
    if state.tls.clients.wanted.is_on:
        all_present = all(node.client_auth is not ClientAuth.OFF for node in nodes)
        # A plain-text node cannot connect to a TLS node anyway, and will present when it switches.
        all_require = all(node.requires_client_cert for node in nodes if node.mode is Mode.TLS)
        is_safe = all_present or (all_require and is_known_to_all(state))
        return ClientAuth.REQUIRES if is_safe else ClientAuth.PRESENTS
    any_requires = any(node.requires_client_cert for node in nodes)
    return ClientAuth.PRESENTS if any_requires else ClientAuth.OFF


def _nodes(state: ClusterState, host: str) -> list[ServedCertificate]:
    """Return the TLS settings of a host's Redis and Sentinel. Omit a server that has never run."""
    record = state.tls.records.get(host, TlsRecord())
    redis, sentinel = record.redis, record.sentinel
    if host == state.host:
        redis, sentinel = state.tls.redis or redis, state.tls.sentinel or sentinel
    return [node for node in (redis, sentinel) if node]


def authorities(state: ClusterState) -> str:
    """Return the CAs trusted for clients, in addition to the units' CAs."""
    view = state.tls.clients
    if not view.wanted.is_on or view.internal is None:
        return ""
    return view.internal.accepted + view.wanted.authorities


def trusted_digests(state: ClusterState) -> tuple[str, ...]:
    """Return the digest of the units' client certificate, if this unit has the option on."""
    view = state.tls.clients
    return (digest(view.internal.cert),) if view.wanted.is_on and view.internal else ()


def is_known_to_all(state: ClusterState) -> bool:
    """Whether every unit has published that it uses the client certificate, if this unit does."""
    records = (state.tls.records.get(host, TlsRecord()) for host in state.planned)
    # A unit that has never run will read the option before it starts.
    started = (record for record in records if record.redis or record.sentinel)
    return all(set(trusted_digests(state)) <= set(record.trusts) for record in started)


def pending(state: ClusterState, trusted: str) -> list[str]:
    """Return the hosts that have not applied the mutual TLS options yet.

    ``trusted`` is the digest of the CA bundle that each node must load when mutual TLS is on.
    """

    def is_done(node: ServedCertificate) -> bool:
        if node.mode is Mode.TLS and state.tls.clients.wanted.is_on:
            return node.requires_client_cert and node.authorities == trusted
        return node.client_auth is ClientAuth.OFF

    def has_plain_clients(host: str) -> bool:
        record = state.tls.records.get(host, TlsRecord())
        return state.tls.clients.wanted.is_on and record.connections is Mode.EITHER

    return [
        host
        for host in state.planned
        if has_plain_clients(host) or not all(map(is_done, _nodes(state, host)))
    ]
