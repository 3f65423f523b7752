# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What one unit can see of Juju, Pebble, Redis and Sentinel, as values.

A node is known by its host, the DNS name of its unit: addresses change, names stay.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace

import constants as c
from core.access import Access, TlsView, Transport
from core.acl import Credentials, OperatorUser
from core.backups import BackupsView
from core.exposure import ExposureView
from core.failover_quorum import QuorumView
from core.following import FollowingView, holds_writes
from core.maintenance import MaintenanceView
from core.nodes import Logins, RedisView, SentinelView
from core.observability import DashboardsView, LogsView, MetricsView
from core.options import Config
from core.pod import ContainerView, LegacyData, PodView, ServiceView, VolumeView
from core.redis_interface import Client
from core.restore_tests import RestoreTestsView
from core.server_setup import SetupView
from core.triggers import Routine, Stop, Switchover, Trigger
from core.valkey_interface import ValkeyClient
from errors import ErrorKind


@dataclass(frozen=True)
class PasswordsView:
    """Where ``ClusterState.credentials`` come from, and how far they have reached the nodes."""

    are_refused: bool = False
    """Juju does not give this unit the secret."""
    are_committed: bool = True
    """The secret existed when this hook began."""
    written: Credentials | None = field(default=None, repr=False)
    """What this hook has written into the secret."""
    serials: Mapping[str, int] = field(default_factory=dict)
    """By host: which state of the secret its nodes have. Absent: the first."""
    are_in_databag: bool = False
    """The peer relation still has the passwords of revision 41 or older, in plain text."""
    wanted: Mapping[str, str] = field(default_factory=dict, repr=False)
    """By user: the passwords of the option ``system-users``. Leader only."""
    problem: str | None = None
    """What is wrong with that option."""
    operator_users: tuple[OperatorUser, ...] | None = None
    """Those of the option ``users``; None: not known, so the present ones stay. Leader only."""
    users_problem: str | None = None
    redis_logins: Logins | None = None
    """Of this unit's Redis."""
    sentinel_logins: Logins | None = None


@dataclass(frozen=True)
class ClientsView:
    related: tuple[Client, ...] = ()
    valkey: tuple[ValkeyClient, ...] = ()
    """Leader only."""
    name: str = ""
    """The host of the Service that leads to every primary; empty: none does."""
    open_to: frozenset[str] = frozenset()
    """Applications that may connect without a password. Empty: the operator has not decided."""
    was_open: bool = False
    """Revision 41 had opened Redis to everybody, and ``kept_open`` is not recorded yet."""
    kept_open: frozenset[int] = frozenset()
    """The relations for which it stays open until the operator decides."""
    taken: frozenset[str] = frozenset()
    """The users whose applications have the latest password. Leader only."""


@dataclass(frozen=True)
class RolloutView:
    """Which charm each unit runs, as a digest of its files."""

    own: str = ""
    """Of this unit; empty: not asked."""
    recorded: str = ""
    """Of all units that publish no other; empty: none was recorded yet."""
    said: Mapping[str, str] = field(default_factory=dict)
    """Published digests by host."""

    def of(self, host: str) -> str:
        return self.said.get(host, self.recorded)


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
    setup: SetupView = SetupView()

    # Credentials
    credentials: Credentials | None = None
    passwords: PasswordsView = PasswordsView()

    # This unit
    pod: PodView = PodView()
    volume: VolumeView = VolumeView()
    applied_settings: Mapping[str, str] = field(default_factory=dict)
    """Settings that this unit's Redis got from the options. A different value was set by hand."""
    refused: str | None = None
    """What Redis or Juju refused in this hook, and why."""

    # What the units published of their data
    data_times: Mapping[str, float] = field(default_factory=dict)
    """By host: its ``VolumeView.data_time`` before its Redis started."""
    legacy_data: Mapping[str, LegacyData] = field(default_factory=dict)
    empty: frozenset[str] = frozenset()
    start_failures: Mapping[str, str] = field(default_factory=dict)
    """By host: why its Redis or Sentinel cannot start."""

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
    exposure: ExposureView = ExposureView()
    clients: ClientsView = ClientsView()
    metrics: MetricsView = MetricsView()
    logs: LogsView = LogsView()
    dashboards: DashboardsView = DashboardsView()
    backups: BackupsView = BackupsView()
    restore_tests: RestoreTestsView = RestoreTestsView()
    rollout: RolloutView = RolloutView()
    maintenance: MaintenanceView = MaintenanceView()
    following: FollowingView = FollowingView()
    failover_quorum: QuorumView = QuorumView()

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
    def is_pod_stopping(self) -> bool:
        return any(container.is_stopping for container in self.containers.values())

    @property
    def stopping(self) -> bool:
        """Whether this is the hook ``stop``, or one that runs before it in a stopping pod."""
        return isinstance(self.trigger, Stop) or (self.is_pod_stopping and not self.is_leaving)

    @property
    def ordered(self) -> Switchover | None:
        return self.trigger if isinstance(self.trigger, Switchover) else None

    @property
    def is_leaving(self) -> bool:
        return self.host in self.leaving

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
    def holds_failovers(self) -> bool:
        """Whether Sentinels must not fail over: they report a follower's primary as down."""
        return holds_writes(self.following.term)

    @property
    def quorum_setting(self) -> int:
        return self.quorum + (c.HELD_QUORUM if self.holds_failovers else 0)

    def with_pod(self, **changes: object) -> "ClusterState":
        return replace(self, pod=replace(self.pod, **changes))

    def with_volume(self, **changes: object) -> "ClusterState":
        return replace(self, volume=replace(self.volume, **changes))

    def with_passwords(self, **changes: object) -> "ClusterState":
        return replace(self, passwords=replace(self.passwords, **changes))

    @property
    def containers(self) -> Mapping[str, ContainerView]:
        return {c.REDIS: self.pod.redis, c.SENTINEL: self.pod.sentinel}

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
        if not self.passwords.are_in_databag or self.initialised:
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
