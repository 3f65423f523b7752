# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A snapshot of Juju, Pebble, Redis and Sentinel, as seen from one unit.

Nodes are identified by host, the unit's DNS name, because IP addresses change.
"""

import re
from collections.abc import Iterable, Mapping
from typing import Any, Self

import constants as c
from core.acl_policy.acl import Credentials, CustomUser
from core.parsers.options import Config
from core.triggers import Routine, Stop, Switchover, Trigger
from core.values.access import Access, TlsView, Transport
from core.values.backups import BackupsView
from core.values.base import Hidden, Value, replace
from core.values.exposure import ExposureView
from core.values.failover_quorum import QuorumView
from core.values.foreign_data import ForeignDataView
from core.values.maintenance import MaintenanceView, ObjectsRecord
from core.values.nodes import Logins, Progress, RedisView, SentinelView
from core.values.observability import DashboardsView, LogsView, MetricsView
from core.values.pod import ContainerView, LegacyData, PodView, ServiceView, VolumeView
from core.values.redis_interface import Client
from core.values.restore_tests import RestoreTestsView
from core.values.server_setup import SetupView
from core.values.standby import StandbyView, is_read_only_epoch
from core.values.valkey_interface import ValkeyClient
from errors import ErrorKind


class PasswordsView(Value):
    """The state of the credentials secret, and of its rollout to the nodes."""

    are_refused: bool = False
    """Juju did not return the secret to this unit."""
    are_committed: bool = True
    """The secret existed when this hook began."""
    written: Hidden[Credentials | None] = None
    """The credentials that this hook has written to the secret."""
    serials: Mapping[str, int] = {}
    """The version of the credentials secret that each host has applied; 1 if not listed."""
    are_in_databag: bool = False
    """The peer databag still has plain-text passwords from the legacy charm (revision <= 41)."""
    wanted: Hidden[Mapping[str, str]] = {}
    """The passwords from the ``system-users`` option, by user. Leader only."""
    problem: str | None = None
    """The validation error for the ``system-users`` option, if any."""
    operator_users: tuple[CustomUser, ...] | None = None
    """The ACL users defined by the ``users`` option; None to leave the existing users unchanged.
    Collected only on the leader."""
    users_problem: str | None = None
    redis_logins: Logins | None = None
    """The password hashes on the local Redis."""
    sentinel_logins: Logins | None = None


class ClientsView(Value):
    related: tuple[Client, ...] = ()
    valkey: tuple[ValkeyClient, ...] = ()
    """The clients on the ``valkey-client`` endpoint. Collected only on the leader."""
    name: str = ""
    """The hostname of the primary Service; empty until it routes, or if it is impossible."""
    replicas_name: str = ""
    """The hostname of the replicas' Service; empty if there is none."""
    open_to: frozenset[str] = frozenset()
    """The applications listed in the ``applications-without-password`` option."""
    without_tls: frozenset[str] = frozenset()
    """The applications listed in the ``applications-without-tls`` option."""
    has_plain_port: bool = False
    """The leader has decided that Redis listens on the plain port while it has TLS."""
    plain_listeners: frozenset[str] = frozenset()
    """The hosts that have published that it does."""
    was_open: bool = False
    """Whether the legacy charm (revision 41) allowed access without a password. The leader clears
    this flag after it has saved the IDs of the affected relations in ``kept_open``."""
    kept_open: frozenset[int] = frozenset()
    """IDs of the relations that had passwordless access under the legacy charm (revision 41). They
    keep that access until ``applications-without-password`` is set."""
    taken: frozenset[str] = frozenset()
    """The relation users whose latest password has reached the client application. Collected only
    on the leader."""


class RolloutView(Value):
    """The charm version that each unit runs, identified by a digest of the charm's files."""

    own: str = ""
    """The digest of the charm's files on this unit; empty if unknown."""
    recorded: str = ""
    """The digest of the charm's files, as stored in the peer application databag, or empty. A unit
    that has not published a digest is assumed to run this version."""
    published: Mapping[str, str] = {}
    """The charm digest that each unit has published in its peer databag, by host."""

    def of(self, host: str) -> str:
        return self.published.get(host, self.recorded)


class ChangedUnits(Value):
    """The leader's record of the units that a planned change works on."""

    hosts: tuple[str, ...] = ()
    since_s: int = 0
    """The Unix time at which the list last changed."""

    def encode(self) -> str:
        return " ".join((str(self.since_s), *self.hosts)) if self.hosts else ""

    @classmethod
    def decode(cls, text: str) -> Self:
        since_s, *hosts = text.split() or ["0"]
        return cls(tuple(hosts), int(since_s))


class ClusterState(Value):
    """A snapshot of the application, as seen from this unit.

    ``own_*`` refers to this unit. A host missing from a mapping was unreachable or not queried.
    """

    app: str
    host: str
    charm: str = c.CHARM
    """The name under which the charm was packed."""
    model: str = ""
    model_uuid: str = ""
    trigger: Trigger = Routine()
    is_leader: bool = False
    now_s: float = 0.0
    """The Unix time at which the state was collected."""

    # Units
    planned: tuple[str, ...] = ()
    """Hosts of the units that are not being removed, sorted by unit number."""
    not_joined: frozenset[str] = frozenset()
    """Planned units that have not joined the peer relation yet."""
    units_known: bool = True
    """Whether goal-state succeeded. If not, ``planned`` is the list that the leader last
    stored."""
    removes_lowest_units: bool = False
    """Whether a scale-down removes the lowest units for good, as from Juju 4.1."""
    leaving: frozenset[str] = frozenset()

    # The leader stores these values in the peer application databag. A ``*_committed`` flag is
    # false if the current hook wrote the value. The charm must not act on such a value yet,
    # because Juju discards the write if the hook fails.
    has_peer_relation: bool = True
    recorded_primary: str | None = None
    recorded_units: tuple[str, ...] = ()
    scaled_units: ChangedUnits = ChangedUnits()
    restarted_units: ChangedUnits = ChangedUnits()
    record_committed: bool = True
    restarting: str = ""
    """The host whose Redis may restart now."""
    restart_committed: bool = True
    initialised: bool = False
    """The application has had a primary before, so it may have data that must not be lost."""
    config: Config = Config()
    setup: SetupView = SetupView()
    seen_removals: Mapping[str, str] = {}
    """Each unit's value of ``REMOVED_SETTINGS_KEY``, by host."""

    # Credentials
    credentials: Credentials | None = None
    passwords: PasswordsView = PasswordsView()

    # This unit
    pod: PodView = PodView()
    volume: VolumeView = VolumeView()
    applied_settings: Mapping[str, str] = {}
    """The settings that the charm has applied to the local Redis. A live value that differs from
    these was changed manually."""
    refused: str | None = None
    """The error message if Redis rejected a setting, or Juju rejected a secret, in this hook."""

    # Published by the units about their data
    data_times: Mapping[str, float] = {}
    """The Unix time of the last write to each host's data files, read before its Redis started."""
    legacy_data: Mapping[str, LegacyData] = {}
    empty: frozenset[str] = frozenset()
    foreign_data: ForeignDataView = ForeignDataView()
    start_failures: Mapping[str, str] = {}
    """Why Redis or Sentinel cannot start, by host."""
    shortages: Mapping[str, str] = {}
    """The resource whose lack makes a primary refuse writes, by host."""

    # Nodes
    redis: Mapping[str, RedisView] = {}
    sentinels: Mapping[str, SentinelView] = {}
    queried_all: bool = False
    """Whether every unit was queried. If so, a host without a reply is known to be unreachable."""
    formats: Mapping[str, int] = {}
    """The RDB version of each host. Collected only if server versions differ."""
    redis_refusals: Mapping[str, ErrorKind] = {}
    sentinel_refusals: Mapping[str, ErrorKind] = {}
    redis_timeouts: frozenset[str] = frozenset()
    """The hosts whose Redis timed out, as opposed to refusing the connection."""
    loading: Mapping[str, Progress] = {}
    """The progress of each Redis that is loading its data, if it has reported any."""
    replies: Mapping[tuple[str, str], str] = {}
    """Error replies, by node kind and host."""
    transport: Transport = Transport()
    stalled_departure_s: float = 0.0
    """How long this departing unit has been waiting without a candidate for the new primary."""
    handover_problem: str | None = None
    """Why a handover or failover requested in this hook failed."""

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
    objects: ObjectsRecord = ObjectsRecord()
    standby: StandbyView = StandbyView()
    failover_quorum: QuorumView = QuorumView()

    @property
    def master_name(self) -> str:
        return self.config.primary_name or self.app

    @property
    def access(self) -> Access:
        """The charm's connection settings for Redis and Sentinel."""
        assert self.credentials, "no node runs before there are passwords"
        password = self.credentials[c.OPERATOR_USER]
        return Access(self.master_name, password, transport=self.transport)

    @property
    def is_pod_stopping(self) -> bool:
        return any(container.is_stopping for container in self.containers.values())

    @property
    def stopping(self) -> bool:
        """Whether this is the ``stop`` hook, or an earlier hook in a terminating pod."""
        return isinstance(self.trigger, Stop) or (self.is_pod_stopping and not self.is_leaving)

    @property
    def ordered(self) -> Switchover | None:
        return self.trigger if isinstance(self.trigger, Switchover) else None

    @property
    def is_leaving(self) -> bool:
        return self.host in self.leaving

    @property
    def is_active_leader(self) -> bool:
        """Whether this unit is the leader, and neither departing nor stopping."""
        return self.is_leader and not (self.is_leaving or self.stopping)

    @property
    def topology(self) -> dict[str, str]:
        return {"model": self.model, "model_uuid": self.model_uuid, "application": self.app}

    @property
    def instance(self) -> str:
        return f"{self.model}_{self.model_uuid[:8]}_{self.app}"

    def unit(self, host: str | None) -> str:
        """Return the Juju unit name of a host, or ``none`` for None."""
        if host is None:
            return "none"
        found = re.fullmatch(rf"{re.escape(self.app)}-(\d+)(\..*)?", host)
        return f"{self.app}/{found[1]}" if found else host

    def is_unit(self, host: str) -> bool:
        """Whether a host belongs to a current or former unit of this application."""
        number = re.compile(r"-\d+(?=\.|$)")
        return host in self.planned or number.sub("", host) == number.sub("", self.host)

    def units(self, hosts: Iterable[str | None]) -> str:
        names = {self.unit(host) for host in hosts}
        return ", ".join(sorted(names, key=lambda name: (len(name), name)))

    def with_unit_names(self, text: str) -> str:
        host = rf"(?<![\w.-]){re.escape(self.app)}-(\d+)(\.[\w-]+)*\b"
        return re.sub(host, rf"{self.app}/\1", text)

    @property
    def quorum(self) -> int:
        return len(self.planned) // 2 + 1

    @property
    def suspends_failover(self) -> bool:
        """Whether automatic failover must be disabled because the application is read-only.

        A standby application is read-only, and its primary replicates from another deployment.
        Sentinel considers a primary down if it reports the replica role. Sentinel would therefore
        start a failover even though the primary is healthy.
        """
        return is_read_only_epoch(self.standby.epoch)

    @property
    def plain_port(self) -> int:
        """The port on which a Redis with TLS also listens without it, or 0."""
        return c.PLAIN_PORT if self.clients.has_plain_port else 0

    @property
    def quorum_setting(self) -> int:
        return self.quorum + (c.READ_ONLY_QUORUM if self.suspends_failover else 0)

    def with_pod(self, **changes: Any) -> ClusterState:
        return replace(self, pod=replace(self.pod, **changes))

    def with_volume(self, **changes: Any) -> ClusterState:
        return replace(self, volume=replace(self.volume, **changes))

    def with_tls(self, **changes: Any) -> ClusterState:
        return replace(self, tls=replace(self.tls, **changes))

    def with_passwords(self, **changes: Any) -> ClusterState:
        return replace(self, passwords=replace(self.passwords, **changes))

    @property
    def containers(self) -> Mapping[str, ContainerView]:
        return {c.REDIS: self.pod.redis, c.SENTINEL: self.pod.sentinel}

    @property
    def missing(self) -> Mapping[str, tuple[str, ...]]:
        """Map each container to the charm's requirements that its image does not meet."""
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
        """The primary according to a majority of the planned Sentinels."""
        named = [view.primary_host for h, view in self.sentinels.items() if h in self.planned]
        for host in set(named) - {None}:
            if named.count(host) >= self.quorum:
                return host
        return None

    @property
    def migration_pending(self) -> bool:
        """Whether the charm must still find the unit with the newest data.

        This applies only during an upgrade from the legacy charm (revision 41).
        """
        if not self.passwords.are_in_databag or self.initialised:
            return False
        legacy_data = [self.legacy_data.get(host) for host in self.planned]
        return any(find is None or find.time_s for find in legacy_data)

    def is_loading(self, host: str) -> bool:
        return self.redis_refusals.get(host) is ErrorKind.LOADING

    @property
    def handing_over(self) -> bool:
        """Whether a switchover is in progress, that is, a pod agent holds the switchover lock."""
        return any(view.handover_locks for view in self.redis.values())

    @property
    def failing_over(self) -> bool:
        return any(view.failing_over for view in self.sentinels.values())
