# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Connection settings for Redis and Sentinel: credentials, TLS modes and certificates."""

import enum
import hashlib
import ipaddress
import json
import re
from collections.abc import Mapping
from typing import Self

from msgspec.structs import asdict

import constants as c
from core.parsers import pem
from core.values.base import Hidden, Value


class Mode(enum.StrEnum):
    PLAIN = "plain"
    TLS = "tls"
    EITHER = "either"
    """Mixed TLS and plain text, while TLS is being enabled or disabled."""


class ClientAuth(enum.Enum):
    """A node's stage in the rollout of mutual TLS."""

    OFF = ""
    PRESENTS = "presents"
    """The node presents a client certificate to other nodes, but does not require one itself."""
    REQUIRES = "requires"
    """The node presents a certificate and requires one from its clients."""


class InternalCertificate(Value):
    """The client certificate and key that units present to each other, in PEM format."""

    cert: Hidden[str]
    key: Hidden[str]
    other: Hidden[str] = ""
    """A second certificate that nodes accept while this one replaces it, or is replaced."""

    @property
    def accepted(self) -> str:
        """Both certificates. Their order changes with their roles, which makes nodes reload."""
        return self.cert + self.other

    @property
    def pem(self) -> str:
        return self.cert + self.key


class Transport(Value):
    mode: Mode = Mode.PLAIN
    authorities: str = ""
    covers_hostnames: bool = False
    """Whether to verify hostnames. True if the certificates name the units' hosts."""
    own_host: str = ""
    certificate: InternalCertificate | None = None
    """The charm's client certificate."""
    probes_own_redis: bool = False
    """Whether to accept either mode from the local Redis, whatever ``mode`` says."""


class Access(Value):
    master_name: str
    """The primary's name in Sentinel."""
    password: Hidden[str]
    user: str = c.OPERATOR_USER
    transport: Transport = Transport()


class ServedCertificate(Value):
    """A node's TLS configuration, or plain text."""

    cert: str = ""
    """A digest that identifies the certificate (``Material.name``); empty without TLS."""
    authorities: str = ""
    """A digest of the CAs that the node trusts."""
    client_auth: ClientAuth = ClientAuth.OFF

    @property
    def mode(self) -> Mode:
        return Mode.TLS if self.cert else Mode.PLAIN

    @property
    def requires_client_cert(self) -> bool:
        return self.client_auth is ClientAuth.REQUIRES

    @property
    def cert_dir(self) -> str:
        return f"{c.TLS_DIR}/{self.cert}"

    def __repr__(self) -> str:
        """Serialise for databags and files; the inverse of ``parse``."""
        parts = (self.cert, self.authorities, self.client_auth.value)
        return "/".join(filter(None, parts)) if self.cert else "plain"


PLAIN = ServedCertificate()


def parse(text: str) -> ServedCertificate | None:
    """Parse the ``repr`` of a ``ServedCertificate``; return None if it is invalid."""
    found = re.fullmatch("plain|([0-9a-z]+)/([0-9a-z]+)(?:/(presents|requires))?", text)
    if found is None:
        return None
    cert, authorities, client_auth = found.groups("")
    return ServedCertificate(cert, authorities, ClientAuth(client_auth))


class Material(Value):
    cert: Hidden[str]
    """The certificate and its intermediates, in PEM format."""
    key: Hidden[str]
    ca: Hidden[str]
    """The CA chain, up to a self-signed root."""
    name: str
    """A digest of the certificate and the key."""
    expires: float
    """When the certificate expires, as Unix time."""
    covers_hostnames: bool
    """The certificate was issued for this unit, so clients can verify the hostname."""
    server_name: str = ""
    """A hostname or address for which the certificate is valid, if it has one."""


class TlsRecord(Value):
    wants: Mode | None = None
    """The mode that ``enable-tls`` requests on this unit; None if unknown."""
    authorities: Hidden[tuple[str, ...]] = ()
    """The CAs of the unit's current and next certificate, in PEM format."""
    trusts: Hidden[tuple[str, ...]] = ()
    """Digests of the units' CAs and client certificate, if both Redis and Sentinel trust them."""
    redis: ServedCertificate | None = None
    """The TLS configuration of the unit's Redis server; None if Redis has never run."""
    sentinel: ServedCertificate | None = None
    restart: bool = False
    """Sentinel needs a restart, and the unit requests the restart lock."""
    connections: Mode | None = None
    """The mode of the open connections to Redis. When TLS is turned on or off, this value is
    ``Mode.EITHER`` until the old connections are closed. None counts as ``Mode.PLAIN``."""
    expires: float = 0.0
    """The certificate's expiry, as Unix time."""

    def encode(self) -> str:
        fields = {
            **asdict(self),
            "wants": self.wants.value if self.wants else "",
            "connections": self.connections.value if self.connections else "",
            "redis": str(self.redis or ""),
            "sentinel": str(self.sentinel or ""),
        }
        return json.dumps(fields, sort_keys=True)

    @classmethod
    def decode(cls, text: str) -> Self:
        fields = json.loads(text)
        for name in ("authorities", "trusts"):
            fields[name] = tuple(fields[name])
        for name in ("redis", "sentinel"):
            fields[name] = parse(fields[name])
        for name in ("wants", "connections"):
            fields[name] = Mode(fields[name]) if fields[name] else None
        return cls(**fields)

    @property
    def redis_expires(self) -> float:
        """The expiry of the certificate that Redis serves, or 0 without TLS."""
        return self.expires if self.redis and self.redis.cert else 0.0


class ClientPolicy(Value):
    """The accepted values of ``tls-auth-clients`` and ``tls-client-ca``."""

    is_on: bool = False
    authorities: Hidden[str] = ""
    """The clients' CAs, in PEM format."""

    def admits_more_than(self, other: ClientPolicy) -> bool:
        """Return whether this policy accepts any client that ``other`` rejects."""
        own, others = (
            set(pem.blocks(each.authorities, pem.CERTIFICATE, "tls-ca")) for each in (self, other)
        )
        return other.is_on and (not own <= others or not self.is_on)

    def encode(self) -> str:
        return json.dumps({"authorities": self.authorities}) if self.is_on else ""

    @classmethod
    def decode(cls, text: str) -> Self:
        return cls(True, json.loads(text)["authorities"]) if text else cls()


class MutualTlsView(Value):
    recorded: ClientPolicy = ClientPolicy()
    chosen: ClientPolicy = ClientPolicy()
    """The mutual TLS policy that the charm options request. On non-leader units, this is a copy of
    the policy in the peer databag (``recorded``)."""
    problem: str | None = None
    """Why the options are invalid."""
    internal: InternalCertificate | None = None
    """The client certificate that units present to each other; None if no node uses TLS."""

    @property
    def wanted(self) -> ClientPolicy:
        """The mutual TLS policy to apply.

        If the peer databag enables mutual TLS, use the databag's policy. Otherwise use the charm
        options, so that the leader can prepare for mutual TLS before it updates the databag.
        """
        return self.recorded if self.recorded.is_on else self.chosen


class TlsView(Value):
    wanted: bool = False
    active: bool = False
    """TLS is enabled, or some unit has published a ``TlsRecord``."""
    material: Material | None = None
    """The certificate that the unit should serve; None if there is no usable one."""
    kept: bool = True
    """Whether the certificate and key in ``material`` are saved in this unit's Juju secret."""
    problem: str | None = None
    awaits_issue: bool = False
    """The CA has not issued the requested certificate yet."""
    is_unreadable: bool = False
    """Juju did not return the certificate files, so ``material`` may be outdated or missing."""
    records: Mapping[str, TlsRecord] = {}
    sentinel_lock: str | None = None
    """The host whose turn it is to restart Sentinel. While the next restart is postponed, the
    value is ``delayed-until:UNIX_TIME``."""
    is_restart_requested: bool = False
    """This unit published its restart request in an earlier hook, so the leader can see it."""
    redis: ServedCertificate | None = None
    """The live TLS configuration of the local Redis; None if it is unreachable."""
    has_unrecorded_switch: bool = False
    """The local Redis uses TLS although the records say plain text, or the reverse."""
    sentinel: ServedCertificate | None = None
    """The live TLS configuration of the local Sentinel; None if it is not running."""
    clients: MutualTlsView = MutualTlsView()


def digest(*texts: str) -> str:
    """Return a SHA-256 digest of the texts, truncated to 16 hex digits."""
    return hashlib.sha256("\0".join(texts).encode()).hexdigest()[:16]


def is_ip_address(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def tls_settings(serves: ServedCertificate, plain_port: int = 0) -> dict[str, str]:
    """Return the Redis settings for a TLS configuration, in the order to apply them."""
    if serves.mode is Mode.PLAIN:
        return {"tls-replication": "no", "tls-port": "0", "port": str(c.REDIS_PORT)}
    client_cert = "" if serves.client_auth is ClientAuth.OFF else c.CLIENT_CERT
    return {
        # Setting tls-cert-file stops clients from resuming old TLS sessions, even if the path is
        # unchanged.
        "tls-cert-file": f"{serves.cert_dir}/cert.pem",
        "tls-key-file": f"{serves.cert_dir}/key.pem",
        "tls-ca-cert-file": f"{c.TLS_DIR}/ca-{serves.authorities}.pem",
        "tls-client-cert-file": client_cert,
        "tls-client-key-file": client_cert,
        "tls-auth-clients": "yes" if serves.requires_client_cert else "no",
        "tls-replication": "yes",
        "port": str(plain_port),
        "tls-port": str(c.REDIS_PORT),
    }


def served_by(settings: Mapping[str, str]) -> ServedCertificate:
    """Derive the TLS configuration from Redis settings; the inverse of ``tls_settings``."""
    if settings["tls-port"] == "0":
        return PLAIN
    cert = settings["tls-cert-file"].removeprefix(f"{c.TLS_DIR}/").removesuffix("/cert.pem")
    ca = settings["tls-ca-cert-file"].removeprefix(f"{c.TLS_DIR}/ca-").removesuffix(".pem")
    if not settings["tls-client-cert-file"]:
        return ServedCertificate(cert, ca)
    requires = settings["tls-auth-clients"] == "yes"
    return ServedCertificate(cert, ca, ClientAuth.REQUIRES if requires else ClientAuth.PRESENTS)
