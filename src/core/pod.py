# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a unit sees of its own pod and its volume, as values."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime

from core.exposure import ExternalReport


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
    external: ExternalReport | None = None
    """None: it keeps no Services for clients outside, or has not looked yet."""
    has_external: bool = False
    """It keeps no such Services, and finds an open one that this charm has made."""


@dataclass(frozen=True)
class UndoneReplicaOf:
    """An operator's ``REPLICAOF`` on the primary, which the pod agent has undone."""

    time: datetime
    """In UTC."""
    address: str
    copied: bool
    """The data of the Redis at that address have replaced those of the application."""


@dataclass(frozen=True)
class Image:
    """What a container offers; an empty name: it has none."""

    server: str = ""
    user: str = ""
    group: str = ""
    missing: tuple[str, ...] = ()
    memory_bytes: int | None = None
    """Memory limit of the container; None: no limit."""
    modules: tuple[str, ...] = ()
    """The paths of the modules that it ships."""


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
    is_stopping: bool = False
    """Pebble is stopping its services, and exits afterwards."""
    lacks_agent: bool = False
    """The pod agent has to be copied into it before anything else."""
    image: Image | None = None
    """None: not inspected, since the files are current or the pod agent is missing."""
    ended: str | None = None
    """Last output of the main service, where it ends at each start."""
    memory_bytes: int | None = None
    """Memory limit; None: no limit."""
    log_targets: Mapping[str, str] = field(default_factory=dict)
    """The URLs to which Pebble sends logs, by the name of the target."""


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
class PodView:
    """The containers of this unit."""

    redis: ContainerView = ContainerView()
    sentinel: ContainerView = ContainerView()
    undone_replicaof: UndoneReplicaOf | None = None
    """None: there was none lately."""


@dataclass(frozen=True)
class VolumeView:
    """The volume of this unit. Most fields are read only while Redis does not serve."""

    size_bytes: int | None = None
    free_bytes: int | None = None
    has_sentinel_conf: bool = False
    unusable_path: str | None = None
    """A file that the user of Redis cannot read and write."""
    data_time: float | None = None
    """Last write to the data, in seconds since 1970; None: no data, or Redis runs."""
    is_empty: bool = False
    """It has no data, and Redis does not serve."""
    damage: AofDamage | None = None
    unsupported_data: UnsupportedData | None = None
    legacy_data: LegacyData | None = None
