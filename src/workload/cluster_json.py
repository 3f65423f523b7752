# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The file ``cluster.json``: what the pod agent knows of the application."""

import json
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field

from core.exposure import ExternalServices
from core.following import AgentSource


@dataclass(frozen=True)
class TlsFiles:
    """The paths of what a server offers; None: it speaks plain text."""

    text: str
    """The ``ServedCertificate``, which the pod agent reports back."""
    cert: str | None = None
    key: str | None = None
    authorities: str | None = None
    client_cert: str | None = None
    """What it presents as a client, with the key; None: ``cert``."""
    requires_client_cert: bool | None = None


@dataclass(frozen=True)
class ExporterSettings:
    listen: str
    address: str
    """The URL of the Redis beside it."""
    user: str
    password: str = field(repr=False)
    sentinels: tuple[str, ...]
    """The URLs by which Prometheus may have it ask the Sentinel beside it."""
    serves: TlsFiles
    skip_names: bool
    """Do not compare the names in the certificates of Redis and Sentinel."""


@dataclass(frozen=True)
class ClusterJson:
    """The pod agent's package ``config`` reads it. The keys are these names in camel case."""

    app: str
    server: str
    """The program, such as ``redis-server``."""
    host: str
    peers: tuple[str, ...]
    """The hosts of all units that stay."""
    leaving: tuple[str, ...]
    master_name: str
    local: str
    redis_port: int
    sentinel_port: int
    user: str
    password: str = field(repr=False)
    sentinel_user: str
    peers_user: str
    own_users: tuple[str, ...]
    clients_room: int
    tls: str
    """The value of a ``Mode``, or ``never``."""
    authorities: str
    """The path of those to trust; empty: none."""
    persistence: str
    continuous_backup: bool | None
    """None: it is off."""
    min_replicas: int
    max_lag: int
    """In seconds."""
    pause_ms: int
    pause_after: str
    """The option ``pause-after-unit-refresh``."""
    repl_timeout: int
    """In seconds."""
    sentinel: TlsFiles
    external: ExternalServices | None
    metrics: ExporterSettings
    term: int | None = None
    """None: the first, 0."""
    source: AgentSource | None = None
    failover_quorum: str | None = None
    """Differs each time that the option begins to apply; None: it does not."""
    client_cert: str | None = None
    """The path of what the pod agent presents, with the key; None: nothing."""

    def encode(self) -> str:
        return json.dumps(asdict(self, dict_factory=_json_object), indent=2)


def _json_object(fields: Iterable[tuple[str, object]]) -> dict[str, object]:
    return {_key(name): value for name, value in fields if value is not None}


def _key(name: str) -> str:
    first, *others = name.split("_")
    return first + "".join("MS" if word == "ms" else word.capitalize() for word in others)
