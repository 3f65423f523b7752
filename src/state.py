# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What one unit can see of Juju, Pebble, Redis and Sentinel, as values.

A node is known by its host, the DNS name of its unit: addresses change, names stay.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, TypeVar, cast

import constants as c
from access import Access, TlsView, Transport
from acl import Credentials
from errors import ErrorKind
from options import Config
from relations.redis_relation import ClientsView


@dataclass(frozen=True)
class Routine:
    """Any other event."""


@dataclass(frozen=True)
class Departure:
    host: str | None
    """May be this unit's own; None: Juju does not name the unit."""


@dataclass(frozen=True)
class Stop:
    """The stop hook of a pod that ends, or the last hook of a removed unit."""


@dataclass(frozen=True)
class Switchover:
    target: str | None
    """The new primary; None: any replica that can be promoted."""


@dataclass(frozen=True)
class Overview:
    """An action that shows all units and changes nothing."""


Trigger = Routine | Departure | Stop | Switchover | Overview


@dataclass(frozen=True)
class AofDamage:
    """Data on the volume that Redis cannot load, as the pod agent reports them."""

    bytes: int
    """From the first damaged byte to the end; ``total``: no part can be saved."""
    total: int
    file: str
    why: str

    @property
    def is_whole(self) -> bool:
        return self.bytes >= self.total


@dataclass(frozen=True)
class UnsupportedData:
    """Data that the server of this unit's image cannot read."""

    primary: str | None
    """The host that has them; None: they are on this unit's volume."""
    theirs: str
    """The server that wrote them, such as ``Redis 8.0.2``."""
    own: str


@dataclass(frozen=True)
class ServiceView:
    """The primary Service, as the pod agent of this unit reports it."""

    leads_to: str = ""
    """The host to which it was last seen to lead; empty: none since this pod has started."""
    error: str = ""
    """Why it does not lead to the current primary; empty: it does, or will in a moment."""
    forbidden: bool = False
    """Kubernetes denies access."""


@dataclass(frozen=True)
class UndoneReplicaOf:
    """An operator's ``REPLICAOF`` on the primary, which the pod agent has undone."""

    time: datetime
    """In UTC."""
    address: str
    copied: bool
    """The data of the Redis at that address have replaced those of the application."""


P = TypeVar("P")


@dataclass(frozen=True)
class Logins:
    """Digests of the passwords of one node."""

    accepted: Mapping[str, frozenset[str]] = field(repr=False)
    """By user of its ACL."""
    used: Mapping[str, str] = field(repr=False)
    """By setting, such as ``masterauth``: the password with which it logs in to other nodes."""


@dataclass(frozen=True)
class Image:
    """What a container offers; an empty name: it has none."""

    server: str = ""
    user: str = ""
    group: str = ""
    missing: tuple[str, ...] = ()
    memory_bytes: int | None = None
    """Memory limit of the container; None: no limit."""


@dataclass(frozen=True)
class ContainerView:
    ready: bool = False
    """Pebble answers."""
    current: bool = False
    """Its files and layer are those of the present configuration."""
    running: frozenset[str] = frozenset()
    """Active services of the charm's layer."""
    services: frozenset[str] = frozenset()
    foreign: frozenset[str] = frozenset()
    """Active services of the image; one may have the name of one of the charm's."""
    image: Image | None = None
    """None: not inspected, since the files are current."""
    ended: str | None = None
    """Last output of the main service, where it ends at each start."""
    memory_bytes: int | None = None
    """Memory limit; None: no limit."""
    log_targets: Mapping[str, str] = field(default_factory=dict)
    """The URLs to which Pebble sends logs, by the name of the target."""


@dataclass(frozen=True)
class RedisView:
    role: str
    primary_host: str | None = None
    link_up: bool = False
    """Of a replica: connected to its primary and in sync."""
    offset_bytes: int = 0
    history: str = ""
    """Replication ID. Offsets of two nodes can be compared only where it is the same."""
    priority: int = 0
    """``replica-priority``; 0: Sentinel must not promote it."""
    connected_replicas: int = 0
    """Of a primary: replicas in sync that acknowledge within the allowed lag."""
    replicas: frozenset[str] = frozenset()
    """The hosts of all replicas that are connected to it, units or not."""
    handover_claims: int = 0
    """How many processes hold the handover lock on it."""
    persists: bool = True
    """Its last write to the append-only file succeeded."""
    slow_write_ms: int = 0
    """The longest such write in the last minutes, if it was slow."""
    has_log: bool = True
    """Its append-only file is on."""
    rewrites_log: bool = False
    """It is rewriting that file, which lacks the data of a copy from the primary until then."""
    rewrite_failed: bool = False
    """The last attempt at that failed. Redis tries again within an hour."""
    has_keys: bool = False
    memory_bytes: int = 0
    is_full: bool = False
    """It refuses writes, since its data takes all of ``maxmemory``."""
    clients: int = 0
    """Connections, without those of replicas."""
    version: str = ""
    """Such as ``7.0.15`` or ``valkey 9.1.2``."""
    uptime_s: int = 0
    settings: Mapping[str, str] = field(default_factory=dict)
    """The settings that the charm asked for."""

    @property
    def is_primary(self) -> bool:
        return self.role == "primary"

    @property
    def is_logged(self) -> bool:
        """Whether its append-only file has all of its data."""
        return self.has_log and not self.rewrites_log

    @property
    def write_guard(self) -> int:
        """``min-replicas-to-write``; 0 also where the charm did not ask for it."""
        return int(self.settings.get("min-replicas-to-write", "0"))

    @property
    def refuses_writes(self) -> bool:
        return self.is_primary and self.connected_replicas < self.write_guard


@dataclass(frozen=True)
class KnownReplica:
    """A replica as one Sentinel knows it."""

    host: str
    priority: int
    link_up: bool
    down: bool


@dataclass(frozen=True)
class SentinelView:
    primary_host: str | None
    """None: it does not watch this application."""
    config_epoch: int = 0
    quorum: int = 0
    failing_over: bool = False
    primary_down_ms: int = 0
    """0: up."""
    hears_primary: bool = True
    """The primary answered it within the last second."""
    has_majority: bool = False
    """The answer of ``SENTINEL CKQUORUM``."""
    in_tilt: bool = False
    replicas: tuple[KnownReplica, ...] = ()
    others: frozenset[str] = frozenset()
    options: Mapping[str, str] = field(default_factory=dict)
    """``down-after-milliseconds``, ``failover-timeout``, ``parallel-syncs``, ``info-period``."""


@dataclass(frozen=True)
class LegacyData:
    """Data that revision 41 or older left on the volume of a unit."""

    time_s: float | None = None
    """Time of the last write, in seconds since 1970; None or 0: no data."""
    history: str = ""
    """Replication ID; empty: not known, or writes followed."""
    offset: int = 0
    """Position in that history, in bytes."""
    primary: str = ""
    """The primary that the first unit named when this unit last asked; empty: not known."""


@dataclass(frozen=True)
class ClusterState:
    """What this unit sees at one moment.

    ``own_…`` is of this unit. A host absent from a mapping gave no answer or was not asked.
    """

    app: str
    host: str
    model: str = ""
    model_uuid: str = ""
    trigger: Trigger = Routine()
    is_leader: bool = False

    # Units
    planned: tuple[str, ...] = ()
    """Hosts of the units that stay, sorted by number."""
    not_joined: frozenset[str] = frozenset()
    """Planned units that have not joined the peer relation yet."""
    units_known: bool = True
    """False: Juju gave no answer, and ``planned`` is what the leader recorded last."""
    leaving: frozenset[str] = frozenset()

    # What the leader recorded. Juju drops what a hook wrote if the hook fails: ``…_committed``
    # says whether the record existed when this hook began.
    has_peer_relation: bool = True
    recorded_primary: str | None = None
    recorded_units: tuple[str, ...] = ()
    record_committed: bool = True
    restarting: str = ""
    """The host whose Redis may restart now."""
    restart_committed: bool = True
    initialised: bool = False
    """There has been a primary, so there may be data to lose."""
    config: Config = Config()

    # Credentials
    credentials: Credentials | None = None
    credentials_refused: bool = False
    credentials_committed: bool = True
    credentials_written: Credentials | None = field(default=None, repr=False)
    """What this hook has written into the secret."""
    serials: Mapping[str, int] = field(default_factory=dict)
    """By host: which state of the secret its nodes have. Absent: the first."""
    plain_passwords: bool = False
    """The databag has passwords of revision 41 or older."""
    wanted_passwords: Mapping[str, str] = field(default_factory=dict, repr=False)
    """By user: the passwords of the option ``system-users``. Leader only."""
    system_users_problem: str | None = None
    redis_logins: Logins | None = None
    sentinel_logins: Logins | None = None

    # This unit's pod
    redis_container: ContainerView = ContainerView()
    sentinel_container: ContainerView = ContainerView()
    sentinel_conf_present: bool = False
    volume_free_bytes: int | None = None
    unusable_path: str | None = None
    """A file on the volume that the user of Redis cannot read and write."""
    given: Mapping[str, str] = field(default_factory=dict)
    """Settings that this unit's Redis got from the options. A different value was set by hand."""
    refused: str | None = None
    """What Redis or Juju refused in this hook, and why."""
    own_data_time: float | None = None
    """Last write to this unit's data, in seconds since 1970; None: no data, or Redis runs."""
    own_empty: bool = False
    """The Redis of this unit does not serve, and its volume has no data."""
    own_damage: AofDamage | None = None
    own_unsupported_data: UnsupportedData | None = None
    own_legacy_data: LegacyData | None = None
    own_replicaof: UndoneReplicaOf | None = None
    """None: there was none lately."""

    # What the units published of their data
    data_times: Mapping[str, float] = field(default_factory=dict)
    """By host: ``own_data_time`` before its Redis started."""
    legacy_data: Mapping[str, LegacyData] = field(default_factory=dict)
    empty: frozenset[str] = frozenset()

    # Nodes
    redis: Mapping[str, RedisView] = field(default_factory=dict)
    sentinels: Mapping[str, SentinelView] = field(default_factory=dict)
    asked_all: bool = False
    """All planned and leaving hosts were asked, so an absent one is silent."""
    formats: Mapping[str, int] = field(default_factory=dict)
    """By host: the data format that its Redis writes, where versions differ."""
    redis_refusals: Mapping[str, ErrorKind] = field(default_factory=dict)
    sentinel_refusals: Mapping[str, ErrorKind] = field(default_factory=dict)
    replies: Mapping[tuple[str, str], str] = field(default_factory=dict)
    """By kind of node and host: the error with which it refuses the charm."""
    transport: Transport = Transport()
    waited_in_vain_s: float = 0.0
    """How long a unit that leaves has had nothing to wait for."""
    handover_problem: str | None = None
    """Why a failover that this hook asked for was refused."""

    # Relations
    tls: TlsView = TlsView()
    service: ServiceView = ServiceView()
    clients: ClientsView = ClientsView()
    parts: Mapping[type, Any] = field(default_factory=dict)
    """By type: what a relation adds that no other module decides by."""

    @property
    def master_name(self) -> str:
        return self.config.primary_name or self.app

    @property
    def access(self) -> Access:
        """How the charm logs in to the nodes."""
        assert self.credentials, "no node runs before there are passwords"
        password = self.credentials[c.OPERATOR_USER]
        return Access(self.master_name, password, transport=self.transport)

    @property
    def stopping(self) -> bool:
        return isinstance(self.trigger, Stop)

    @property
    def ordered(self) -> Switchover | None:
        return self.trigger if isinstance(self.trigger, Switchover) else None

    @property
    def is_leaving(self) -> bool:
        return self.host in self.leaving

    def part(self, kind: type[P]) -> P:
        return cast("P", self.parts[kind]) if kind in self.parts else kind()

    def having(self, part: object) -> "ClusterState":
        return replace(self, parts={**self.parts, type(part): part})

    @property
    def topology(self) -> dict[str, str]:
        return {"model": self.model, "model_uuid": self.model_uuid, "application": self.app}

    @property
    def instance(self) -> str:
        return f"{self.model}_{self.model_uuid[:8]}_{self.app}"

    def unit(self, host: str | None) -> str:
        """Return the unit of a host, as Juju writes it; ``none`` for None."""
        if host is None:
            return "none"
        found = re.fullmatch(rf"{re.escape(self.app)}-(\d+)(\..*)?", host)
        return f"{self.app}/{found[1]}" if found else host

    def is_unit(self, host: str) -> bool:
        """Whether a host is of a unit of this application, also of one that was removed."""
        number = re.compile(r"-\d+(?=\.|$)")
        return host in self.planned or number.sub("", host) == number.sub("", self.host)

    def units(self, hosts: Iterable[str | None]) -> str:
        names = {self.unit(host) for host in hosts}
        return ", ".join(sorted(names, key=lambda name: (len(name), name)))

    def in_units(self, text: str) -> str:
        host = rf"(?<![\w.-]){re.escape(self.app)}-(\d+)(\.[\w-]+)*\b"
        return re.sub(host, rf"{self.app}/\1", text)

    @property
    def quorum(self) -> int:
        return len(self.planned) // 2 + 1

    @property
    def containers(self) -> Mapping[str, ContainerView]:
        return {c.REDIS: self.redis_container, c.SENTINEL: self.sentinel_container}

    @property
    def missing(self) -> Mapping[str, tuple[str, ...]]:
        """By container: what its image lacks."""
        views = self.containers.items()
        return {name: v.image.missing for name, v in views if v.image and v.image.missing}

    @property
    def own_redis(self) -> RedisView | None:
        return self.redis.get(self.host)

    @property
    def own_sentinel(self) -> SentinelView | None:
        return self.sentinels.get(self.host)

    @property
    def agreed_primary(self) -> str | None:
        """The host that a majority of the planned Sentinels names."""
        named = [view.primary_host for h, view in self.sentinels.items() if h in self.planned]
        for host in set(named) - {None}:
            if named.count(host) >= self.quorum:
                return host
        return None

    @property
    def migration_pending(self) -> bool:
        """Whether units may have data of revision 41, and the leader has not chosen the newest."""
        if not self.plain_passwords or self.initialised:
            return False
        legacy_data = [self.legacy_data.get(host) for host in self.planned]
        return any(find is None or find.time_s for find in legacy_data)

    def is_loading(self, host: str) -> bool:
        return self.redis_refusals.get(host) is ErrorKind.LOADING

    @property
    def handing_over(self) -> bool:
        """Whether a pod agent holds the handover lock."""
        return any(view.handover_claims for view in self.redis.values())

    @property
    def failing_over(self) -> bool:
        return any(view.failing_over for view in self.sentinels.values())
