# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""An application with TLS, whose plain port is open for the client ``flask``."""

from typing import Any

from msgspec.structs import replace

import constants as c
from core.acl_policy import acl
from core.parsers.options import Config
from core.state import ClientsView, ClusterState
from core.values.access import Mode, ServedCertificate, TlsRecord, TlsView, digest
from core.values.pod import ServiceView
from core.values.valkey_interface import ClientRequest, ValkeyClient
from decisions.security import password_rotation
from tests.unit.support.states import APP, CREDENTIALS, H0, at_rest

REQUEST = ClientRequest("a", "*")
_SERVED = ServedCertificate("cert", digest("ca\n"))
_RECORD = TlsRecord(Mode.TLS, ("ca",), redis=_SERVED, sentinel=_SERVED, connections=Mode.TLS)
_USER = acl.User("relation-1-a", by="an application", rights=acl.rules("*"))
_HOSTS = at_rest().planned


def with_clients(state: ClusterState, **changes: Any) -> ClusterState:
    return replace(state, clients=replace(state.clients, **changes))


def with_port(state: ClusterState, port: int) -> ClusterState:
    """Set the plain port of every Redis."""
    views = state.redis.items()
    redis = {h: replace(view, settings={**view.settings, "port": str(port)}) for h, view in views}
    return replace(state, redis=redis)


LISTENING = replace(
    with_port(at_rest(), c.PLAIN_PORT),
    config=Config(tls=True),
    credentials=password_rotation.with_relation_users(CREDENTIALS, {_USER: "pw"}, gone=()),
    service=ServiceView(H0),
    tls=TlsView(
        True, True, records=dict.fromkeys(_HOSTS, _RECORD), redis=_SERVED, sentinel=_SERVED
    ),
    clients=ClientsView(
        valkey=(ValkeyClient(1, "flask", (REQUEST,)),),
        name=APP,
        without_tls=frozenset({"flask"}),
        has_plain_port=True,
        plain_listeners=frozenset(_HOSTS),
    ),
)
