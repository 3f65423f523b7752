# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The schema of ``cluster.json``, the pod agent's configuration."""

import json
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field

from core.values.exposure import ExternalServices
from core.values.standby import AgentSource


@dataclass(frozen=True)
class TlsFiles:
    """The paths of a server's TLS files. The paths are None if the server does not use TLS."""

    text: str
    """The TLS configuration (``ServedCertificate``) as a string.

    The pod agent reports this string back, so that the charm knows which certificate is in use.
    """
    cert: str | None = None
    key: str | None = None
    authorities: str | None = None
    client_cert: str | None = None
    """The path of the file with the client certificate and its key; None to use ``cert``."""
    requires_client_cert: bool | None = None


@dataclass(frozen=True)
class ExporterSettings:
    listen: str
    address: str
    """The URL of the local Redis."""
    user: str
    password: str = field(repr=False)
    sentinels: tuple[str, ...]
    """The URLs of the local Sentinel that are allowed as scrape targets."""
    serves: TlsFiles
    skip_names: bool
    """Skip hostname verification for Redis and Sentinel."""


@dataclass(frozen=True)
class MaxMemory:
    """The option ``maxmemory``: a size, or a percentage of the container's memory limit."""

    bytes: int
    percent: int


@dataclass(frozen=True)
class ClusterJson:
    """The content of ``cluster.json``, which the pod agent's ``config`` package reads.

    The JSON keys are the field names in camel case.
    """

    app: str
    server: str
    """The server executable, such as ``redis-server``."""
    host: str
    peers: tuple[str, ...]
    """The hosts of the planned units."""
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
    """How to connect to Redis and Sentinel: ``plain``, ``tls`` or ``either``.

    ``either`` applies while TLS is being turned on or off. The value is ``never`` if the
    application does not use TLS at all.
    """
    authorities: str
    """The path of the CA bundle; empty if there is none."""
    persistence: str
    continuous_backup: bool | None
    """True if continuous backup is enabled. Otherwise None, which omits the key from the JSON."""
    min_replicas: int
    max_lag: int
    """``min-replicas-max-lag``, in seconds."""
    pause_ms: int
    pause_after: str
    """The option ``pause-after-unit-refresh``."""
    repl_timeout: int
    """``repl-timeout``, in seconds."""
    sentinel: TlsFiles
    external: ExternalServices | None
    metrics: ExporterSettings
    max_memory: MaxMemory
    term: int | None = None
    """A counter of the application's switches between writable and read-only; None if zero."""
    source: AgentSource | None = None
    failover_quorum: str | None = None
    """An ID that is new each time the ``failover-quorum`` option is enabled; None if disabled."""
    client_cert: str | None = None
    """The path of the pod agent's client certificate and key, if it needs one."""
    client_memory_overrides: tuple[str, ...] | None = None
    """The memory settings that ``redis-conf`` sets, and the pod agent leaves alone."""
    memory_bytes: int | None = None
    volume_bytes: int | None = None

    def encode(self) -> str:
        return json.dumps(asdict(self, dict_factory=_json_object), indent=2)


def _json_object(fields: Iterable[tuple[str, object]]) -> dict[str, object]:
    return {_key(name): value for name, value in fields if value is not None}


def _key(name: str) -> str:
    first, *others = name.split("_")
    return first + "".join("MS" if word == "ms" else word.capitalize() for word in others)
