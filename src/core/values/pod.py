# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The observed state of this unit's pod and volume."""

import enum
from collections.abc import Mapping
from typing import Annotated

from msgspec import Meta

from core.values.base import Address, AgentReport, Name, Record, Value

type _Server = Annotated[str, Meta(pattern=r"(?a)^(Redis|Valkey) [\w.]{1,20}\Z")]


class AofDamage(AgentReport):
    """The pod agent's report of a corrupt data file."""

    bytes: int
    """The number of bytes from the first corrupt byte to the end of the data. Equals ``total`` if
    nothing is recoverable."""
    total: int
    file: Name
    reason: str
    better_copies: tuple[Name, ...] = ()
    """The hosts that have more than a repair would leave."""

    @property
    def is_whole(self) -> bool:
        return self.bytes >= self.total


class UnsupportedData(AgentReport):
    """Describes data in a format that this unit's Redis version cannot read."""

    source: Name | None
    """The primary that has the data; None if the data is on this unit's volume."""
    theirs: _Server
    """The server that wrote the data, such as ``Redis 8.0.2``."""
    own: _Server


class ServiceView(AgentReport):
    """The primary Service, as the pod agent of this unit reports it."""

    leads_to: str = ""
    """The host that the Service last routed to; empty if the Service has not routed to any host
    since this pod started."""
    error: str = ""
    """The error that keeps the Service from routing to the current primary, if any."""
    forbidden: bool = False
    """Kubernetes refuses the changes, so the Service is impossible."""
    has_external: bool = False
    """An external Service of this charm exists, possibly from an earlier deployment."""
    is_public: bool = False
    """A user has made a Service with the plain port reachable from outside the cluster."""
    has_replicas: bool = False
    """The Service ``APP-replicas`` exists. Known only together with ``leads_to``."""


class UndoneReplicaOf(AgentReport):
    """An operator's ``REPLICAOF`` on the primary, which the pod agent has undone."""

    time_s: Annotated[int, Meta(ge=0, lt=10**10)]
    """The Unix time at which the pod agent reverted the command."""
    address: Address
    copied: bool
    """A full sync from ``address`` replaced the application's data."""


class SyncDelay(enum.StrEnum):
    """Why a full sync, an AOF rewrite or a snapshot has had to start over."""

    FORK = "fork"
    """Copy-on-write did not fit in the container."""
    BUFFER = "buffer"
    """The writes that a replica had yet to receive did not fit in its output buffer."""


class MemoryReport(AgentReport):
    """The pod agent's measures to keep Redis within the memory limit."""

    is_lowered: bool = False
    """``maxmemory`` is below the option's value, because the container is nearly full."""
    is_fragmented: bool = False
    """Fragmentation is a cause of that."""
    is_manual: bool = False
    """An operator has changed ``maxmemory`` with ``CONFIG SET``."""
    delay: SyncDelay | None = None
    stops_growth: bool = False
    """``maxmemory`` and ``maxmemory-policy`` are changed, because the volume is nearly full."""


class Image(AgentReport):
    """The result of inspecting a container's image. A name is empty if the item is missing."""

    server: str = ""
    user: str = ""
    group: str = ""
    missing: tuple[str, ...] = ()
    memory_bytes: int | None = None
    """The container's memory limit, or None if unlimited."""
    modules: tuple[str, ...] = ()
    """The paths of the modules in the image."""


class ContainerView(Value):
    ready: bool = False
    """Pebble is reachable."""
    current: bool = False
    """The container's files and Pebble layer match the current configuration."""
    running: frozenset[str] = frozenset()
    """Active services of the charm's layer."""
    services: frozenset[str] = frozenset()
    foreign: frozenset[str] = frozenset()
    """Active services defined by the image. Their names may clash with the charm's."""
    is_stopping: bool = False
    """Pebble is stopping its services, and exits afterwards."""
    lacks_agent: bool = False
    """The pod agent is not installed in the container yet."""
    image: Image | None = None
    """The result of inspecting the image. None if the inspection was skipped, because the
    container's files are up to date or the pod agent is not installed."""
    ended: str | None = None
    """The last output of Redis or Sentinel if the process is in a crash loop; otherwise None."""
    memory_bytes: int | None = None
    """The container's memory limit, or None if unlimited."""
    log_targets: Mapping[str, str] = {}
    """The URLs to which Pebble sends logs, by the name of the target."""


class LegacyData(Record):
    """Describes the Redis data that the legacy charm (revision 41 or older) left on a volume."""

    time_s: float | None = None
    """The Unix time of the last write; None or 0 if there is no data."""
    history: str = ""
    """The snapshot's replication ID; empty if unknown or if the snapshot is outdated."""
    offset: int = 0
    """The snapshot's replication offset."""
    primary: str = ""
    """The last known primary before the upgrade from the legacy charm; empty if unknown."""


class PodView(Value):
    """The containers of this unit."""

    redis: ContainerView = ContainerView()
    sentinel: ContainerView = ContainerView()
    undone_replicaof: UndoneReplicaOf | None = None
    """A manual ``REPLICAOF`` that the pod agent reverted recently, if any."""
    has_reached_maxmemory: bool = False
    """The pod agent sees the local primary refuse writes at ``maxmemory``."""
    memory: MemoryReport = MemoryReport()


class Mark(enum.Enum):
    """The deployment that a volume's mark names."""

    OWN = "this one"
    OTHER = "another"
    NONE = "the volume has no mark"


class VolumeView(Value):
    """This unit's volume. Most fields are collected only while Redis is not serving."""

    size_bytes: int | None = None
    free_bytes: int | None = None
    has_sentinel_conf: bool = False
    mark: Mark = Mark.OWN
    """Read only while neither Redis nor Sentinel runs."""
    origin: str = ""
    """The application and namespace that wrote foreign data; empty if unknown."""
    unusable_path: str | None = None
    """A path that the Redis user cannot read and write."""
    data_time: float | None = None
    """The Unix time of the last write; None if there is no data or Redis is running."""
    is_empty: bool = False
    """The volume has no data, and Redis is not serving."""
    damage: AofDamage | None = None
    unsupported_data: UnsupportedData | None = None
    legacy_data: LegacyData | None = None
