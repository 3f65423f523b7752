# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The observed state of Redis servers and Sentinels."""

from collections.abc import Mapping

import constants as c
from core.values.base import Hidden, Value
from core.values.standby import is_read_only_epoch


class Logins(Value):
    """The password hashes of one Redis server or Sentinel."""

    accepted: Hidden[Mapping[str, frozenset[str]]]
    """The accepted passwords, by ACL user."""
    used: Hidden[Mapping[str, str]]
    """Maps each setting for outgoing logins, such as ``masterauth``, to its password hash."""
    fitted: frozenset[str] = frozenset()
    """The users whose ACL rules have been adapted to the loaded modules."""


class Progress(Value):
    """How far a Redis has come with getting or writing its data."""

    keys: int = 0
    """The keys that are loaded so far."""
    loaded_percent: int | None = None
    """How much of a file is loaded; None for a full sync that is loaded from the socket."""
    received_bytes: int | None = None
    """How much of a full sync is stored in a file; None unless one is being received."""
    fork_percent: int = 0
    """The share of the keys that the running fork has written."""


class RedisView(Value):
    role: str
    """``primary`` or ``replica``, within this application. In a standby application, the node that
    replicates from the external Redis counts as ``primary``."""
    primary_host: str | None = None
    link_up: bool = False
    """The replica is connected to its primary and in sync."""
    follows_source: bool = False
    """Whether this node replicates from a Redis server outside this application, through the pod
    agent. Only the primary of a standby application does so."""
    offset_bytes: int = 0
    history: str = ""
    """The replication ID. Offsets are comparable only between nodes that share it."""
    priority: int = 0
    """``replica-priority``. Sentinel never promotes a replica with 0."""
    connected_replicas: int = 0
    """The number of replicas that are in sync and within the allowed lag."""
    replicas: frozenset[str] = frozenset()
    """The hosts of all connected replicas, including external ones."""
    handover_locks: int = 0
    """How many processes hold this server's lock against concurrent switchovers."""
    is_stopping: bool = False
    """The pod is terminating, and the pod agent is delaying the shutdown of Redis."""
    persists: bool = True
    """The last AOF write succeeded, and no failed snapshot makes Redis refuse writes."""
    slow_write_ms: int = 0
    """The duration of a recent slow AOF write, or 0 if none was slow."""
    aof_enabled: bool = True
    is_rewriting_aof: bool = False
    """An AOF rewrite is running or scheduled. After a full sync, the AOF is incomplete until the
    rewrite finishes."""
    rewrite_failed: bool = False
    """The last AOF rewrite failed. Redis retries within an hour."""
    progress: Progress = Progress()
    has_keys: bool = False
    has_functions: bool = False
    memory_bytes: int = 0
    dataset_bytes: int = 0
    """Used memory, excluding buffers and other overhead."""
    aof_bytes: int = 0
    is_full: bool = False
    """Redis rejects writes because it has reached ``maxmemory``."""
    clients: int = 0
    """The number of connections, excluding replicas."""
    version: str = ""
    """The server version, such as ``7.0.15`` or ``valkey 9.1.2``."""
    uptime_s: int = 0
    settings: Mapping[str, str] = {}
    """The values of the settings that the charm queried."""
    modules: frozenset[str] = frozenset()
    """The modules loaded from files; empty unless the charm queried them."""

    @property
    def is_primary(self) -> bool:
        return self.role == "primary"

    @property
    def is_aof_complete(self) -> bool:
        """Whether the AOF contains the whole dataset."""
        is_routine = self.settings.get(c.ROUTINE_REWRITE_SETTING) == "no"
        return self.aof_enabled and (is_routine or not self.is_rewriting_aof)

    @property
    def lacks_volume(self) -> bool:
        """Whether its volume is full or failing, so that it could accept no write."""
        return not self.persists or self.settings.get(c.LACKS_VOLUME_SETTING) == "yes"

    @property
    def has_synced(self) -> bool:
        """Whether a replica has the data of a primary, be it without keys.

        Its offset is 1 until its first sync, and again once a full sync has dropped its data.
        """
        return self.offset_bytes > 1

    @property
    def write_guard(self) -> int:
        """``min-replicas-to-write``, or 0 if it was not queried."""
        return int(self.settings.get("min-replicas-to-write", "0"))

    @property
    def is_guarded(self) -> bool:
        """Whether ``min-replicas-to-write`` is set unreachably high to fence this Redis."""
        return self.write_guard >= int(c.START_GUARD)

    @property
    def standby_epoch(self) -> int:
        return int(self.settings.get(c.STANDBY_EPOCH_SETTING, "0"))

    @property
    def should_accept_writes(self) -> bool:
        return self.is_primary and not is_read_only_epoch(self.standby_epoch)

    @property
    def refuses_writes(self) -> bool:
        """Whether this primary rejects writes because too few replicas are in sync."""
        return self.should_accept_writes and self.connected_replicas < self.write_guard

    @property
    def fails_writes(self) -> bool:
        """Whether this primary should accept writes, but replies NOREPLICAS, MISCONF or OOM."""
        is_unable = self.refuses_writes or not self.persists or self.is_full
        return self.should_accept_writes and is_unable


class KnownReplica(Value):
    """A replica as reported by ``SENTINEL REPLICAS``."""

    host: str
    priority: int
    link_up: bool
    down: bool


class SentinelView(Value):
    primary_host: str | None
    """The host that this Sentinel reports as primary; None if it does not monitor this master."""
    config_epoch: int = 0
    quorum: int = 0
    is_failover_suspended: bool = False
    """The charm has suspended automatic failover by setting the quorum unreachably high."""
    sees_replica: bool = False
    """The monitored primary reports that it is a replica, so Sentinel flags it as down."""
    unusual_flags: frozenset[str] = frozenset()
    """The primary's flags other than ``master``, such as ``s_down``."""
    failing_over: bool = False
    primary_down_ms: int = 0
    """How long this Sentinel has considered the primary down; 0 while it is up."""
    reaches_primary: bool = True
    """The primary replied to this Sentinel within the last second."""
    has_majority: bool = False
    """The result of ``SENTINEL CKQUORUM``."""
    in_tilt: bool = False
    replicas: tuple[KnownReplica, ...] = ()
    others: frozenset[str] = frozenset()
    options: Mapping[str, str] = {}
    """The Sentinel settings that the charm and the pod agent manage."""
