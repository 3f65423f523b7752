# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a Redis or a Sentinel answers, as values."""

from collections.abc import Mapping
from dataclasses import dataclass, field

import constants as c
from core.following import holds_writes


@dataclass(frozen=True)
class Logins:
    """Digests of the passwords of one node."""

    accepted: Mapping[str, frozenset[str]] = field(repr=False)
    """By user of its ACL."""
    used: Mapping[str, str] = field(repr=False)
    """By setting, such as ``masterauth``: the password with which it logs in to other nodes."""
    fitted: frozenset[str] = frozenset()
    """The users whose rights were fitted to the modules of this Redis."""


@dataclass(frozen=True)
class RedisView:
    role: str
    """``primary`` or ``replica``: its place in the application. The others replicate from the
    primary. Redis itself calls that ``master``, unless it follows a source."""
    primary_host: str | None = None
    link_up: bool = False
    """Of a replica: connected to its primary and in sync."""
    follows_source: bool = False
    """Of a primary: it replicates from the relay in its pod agent."""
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
    is_stopping: bool = False
    """Its pod is stopping, and its pod agent keeps it running for a while."""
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
    has_functions: bool = False
    memory_bytes: int = 0
    dataset_bytes: int = 0
    """That memory without buffers and other overhead."""
    aof_bytes: int = 0
    is_full: bool = False
    """It refuses writes, since its data takes all of ``maxmemory``."""
    clients: int = 0
    """Connections, without those of replicas."""
    version: str = ""
    """Such as ``7.0.15`` or ``valkey 9.1.2``."""
    uptime_s: int = 0
    settings: Mapping[str, str] = field(default_factory=dict)
    """The settings that the charm asked for."""
    modules: frozenset[str] = frozenset()
    """The names of those loaded from files, where the charm asked for them."""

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
    def is_guarded(self) -> bool:
        """Whether its write guard is one that no number of replicas meets."""
        return self.write_guard >= int(c.START_GUARD)

    @property
    def term(self) -> int:
        return int(self.settings.get(c.TERM_SETTING, "0"))

    @property
    def should_accept_writes(self) -> bool:
        return self.is_primary and not holds_writes(self.term)

    @property
    def refuses_writes(self) -> bool:
        """Whether it should accept writes, and does not."""
        return self.should_accept_writes and self.connected_replicas < self.write_guard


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
    is_held: bool = False
    """``HELD_QUORUM`` is added to that quorum, so it does not fail over by itself."""
    sees_replica: bool = False
    """It has last seen the primary as a replica, and reports it as down for that."""
    unusual_flags: frozenset[str] = frozenset()
    """Its flags of the primary other than ``master``, such as ``s_down``."""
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
