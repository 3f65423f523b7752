# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""How to connect to the nodes of an application: login, TLS, and the certificates they serve."""

import enum
import hashlib
import json
import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field

import constants as c
from core import pem


class Mode(enum.Enum):
    PLAIN = "plain"
    TLS = "tls"
    EITHER = "either"
    """Some by TLS and some without, while that changes."""


class ClientAuth(enum.Enum):
    """How far a node is with mutual TLS."""

    OFF = ""
    PRESENTS = "presents"
    """It connects to other nodes with the ``InternalCertificate``."""
    REQUIRES = "requires"
    """It also refuses clients without a certificate."""


@dataclass(frozen=True)
class InternalCertificate:
    """The client certificate of the application itself, in PEM format."""

    cert: str = field(repr=False)
    key: str = field(repr=False)

    @property
    def pem(self) -> str:
        return self.cert + self.key


@dataclass(frozen=True)
class Transport:
    mode: Mode = Mode.PLAIN
    authorities: str = ""
    names_hosts: bool = False
    """The certificates have the names of the units, so compare them."""
    own_host: str = ""
    certificate: InternalCertificate | None = None
    """Presented to the nodes of ``own_host`` whenever they ask for one."""
    presents_to_all: bool = False
    """Also to other hosts. The previous charm's Redis asks for one, and would refuse this."""


@dataclass(frozen=True)
class Access:
    master_name: str
    """The name that its Sentinels give to the primary."""
    password: str = field(repr=False)
    user: str = c.OPERATOR_USER
    transport: Transport = Transport()


@dataclass(frozen=True)
class ServedCertificate:
    """What a node serves: plain text, or TLS with a certificate."""

    cert: str = ""
    """``Material.name``; empty: plain text."""
    authorities: str = ""
    """A digest of those that the node trusts."""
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
        """Return the text for databags and files; ``parse`` reads it."""
        parts = (self.cert, self.authorities, self.client_auth.value)
        return "/".join(filter(None, parts)) if self.cert else "plain"


PLAIN = ServedCertificate()


def parse(text: str) -> ServedCertificate | None:
    """Return what ``repr`` has written; None for any other text."""
    found = re.fullmatch("plain|([0-9a-z]+)/([0-9a-z]+)(?:/(presents|requires))?", text)
    if found is None:
        return None
    cert, authorities, client_auth = found.groups("")
    return ServedCertificate(cert, authorities, ClientAuth(client_auth))


@dataclass(frozen=True)
class Material:
    cert: str
    """In PEM format, with the chain below the authority."""
    key: str = field(repr=False)
    ca: str = field(repr=False)
    """Its authorities, up to a self-signed one."""
    name: str
    """Changes when the certificate or the key does."""
    expires: float
    """In seconds since 1970."""
    names_hosts: bool
    """It was issued for this unit, so clients can compare its names."""
    server_name: str = ""
    """A host name or address for which the certificate is valid; empty: it has none."""


@dataclass(frozen=True)
class TlsRecord:
    wants: Mode | None = None
    """By the option ``enable-tls``; None: not known."""
    authorities: tuple[str, ...] = field(default=(), repr=False)
    """Of the certificates that it serves or is about to serve, in PEM format."""
    trusts: tuple[str, ...] = field(default=(), repr=False)
    """Digests of the authorities that its Redis and its Sentinel both trust."""
    redis: ServedCertificate | None = None
    """What its Redis serves; None: it has never run."""
    sentinel: ServedCertificate | None = None
    restart: bool = False
    """Its Sentinel has to restart, and waits for the leader's permission."""
    connections: Mode | None = None
    """Its Redis has only such connections left; None: it has never closed any."""
    expires: float = 0.0
    """Of its certificate, in seconds since 1970."""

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
    def decode(cls, text: str) -> "TlsRecord":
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
        """When the certificate that its Redis serves expires; 0: it serves none."""
        return self.expires if self.redis and self.redis.cert else 0.0


@dataclass(frozen=True)
class ClientPolicy:
    """The options ``tls-auth-clients`` and ``tls-client-ca``, as the leader has accepted them."""

    is_on: bool = False
    authorities: str = field(default="", repr=False)
    """In PEM format."""

    def admits_more_than(self, other: "ClientPolicy") -> bool:
        """Return whether some client passes this policy, but not the other."""
        has_new_ca = not set(pem.decode(self.authorities)) <= set(pem.decode(other.authorities))
        return other.is_on and (has_new_ca or not self.is_on)

    def encode(self) -> str:
        return json.dumps({"authorities": self.authorities}) if self.is_on else ""

    @classmethod
    def decode(cls, text: str) -> "ClientPolicy":
        return cls(True, json.loads(text)["authorities"]) if text else cls()


@dataclass(frozen=True)
class MutualTlsView:
    recorded: ClientPolicy = ClientPolicy()
    chosen: ClientPolicy = ClientPolicy()
    """By the options. Only the leader reads them; on other units it is ``recorded``."""
    problem: str | None = None
    """Why the leader refuses the options."""
    internal: InternalCertificate | None = None
    """None: no node uses TLS."""

    @property
    def wanted(self) -> ClientPolicy:
        """What the nodes are to apply. The leader's first start does not wait for its record."""
        return self.recorded if self.recorded.is_on else self.chosen


@dataclass(frozen=True)
class TlsView:
    wanted: bool = False
    active: bool = False
    """TLS is enabled, or some unit has published a record of it."""
    material: Material | None = None
    """What the unit is to serve; None: there is no usable certificate."""
    kept: bool = True
    """``material`` is in this unit's secret."""
    problem: str | None = None
    awaits_issue: bool = False
    """The authority has yet to issue the requested certificate."""
    records: Mapping[str, TlsRecord] = field(default_factory=dict)
    turn: str | None = None
    """The host whose Sentinel may restart."""
    waits: bool = False
    """This unit's record had ``restart`` when the hook began, so the leader knows it."""
    redis: ServedCertificate | None = None
    """What this unit's Redis serves; None: no answer."""
    sentinel: ServedCertificate | None = None
    """What this unit's Sentinel serves; None: it does not run."""
    clients: MutualTlsView = MutualTlsView()


def digest(*texts: str) -> str:
    """Return 16 hexadecimal digits that change with the texts."""
    return hashlib.sha256("\0".join(texts).encode()).hexdigest()[:16]


def tls_settings(serves: ServedCertificate) -> dict[str, str]:
    """Return the settings of Redis for this, in the order in which it takes them."""
    if serves.mode is Mode.PLAIN:
        return {"tls-replication": "no", "tls-port": "0", "port": str(c.REDIS_PORT)}
    client_cert = "" if serves.client_auth is ClientAuth.OFF else c.CLIENT_CERT
    return {
        # Setting it, even to the same path, also voids the TLS sessions that clients could resume.
        "tls-cert-file": f"{serves.cert_dir}/cert.pem",
        "tls-key-file": f"{serves.cert_dir}/key.pem",
        "tls-ca-cert-file": f"{c.TLS_DIR}/ca-{serves.authorities}.pem",
        "tls-client-cert-file": client_cert,
        "tls-client-key-file": client_cert,
        "tls-auth-clients": "yes" if serves.requires_client_cert else "no",
        "tls-replication": "yes",
        "port": "0",
        "tls-port": str(c.REDIS_PORT),
    }


def served_by(settings: Mapping[str, str]) -> ServedCertificate:
    """Return what a Redis with these settings serves: the inverse of ``tls_settings``."""
    if settings["tls-port"] == "0":
        return PLAIN
    cert = settings["tls-cert-file"].removeprefix(f"{c.TLS_DIR}/").removesuffix("/cert.pem")
    ca = settings["tls-ca-cert-file"].removeprefix(f"{c.TLS_DIR}/ca-").removesuffix(".pem")
    if not settings["tls-client-cert-file"]:
        return ServedCertificate(cert, ca)
    requires = settings["tls-auth-clients"] == "yes"
    return ServedCertificate(cert, ca, ClientAuth.REQUIRES if requires else ClientAuth.PRESENTS)
