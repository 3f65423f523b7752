# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""State of a fake Redis and a fake Sentinel."""

from dataclasses import dataclass, field

from constants import ELIGIBLE

BYTES_PER_KEY = 100


@dataclass
class FakeRedis:
    host: str
    running: bool = False
    starting: bool = False
    """Whether the pod agent is still looking for the primary and has not started Redis yet."""
    frozen: bool = False
    primary: str | None = None
    keys: list[str] = field(default_factory=list)
    """Keys in write order; they survive a restart."""
    linked: bool = False
    settings: dict[str, str] = field(default_factory=dict)
    file: dict[str, str] = field(default_factory=dict)
    """Settings in redis.conf, applied at start."""
    paused_until: float = 0.0
    persists: bool = True
    loading: bool = False
    peers: tuple[str, ...] = ()
    """The hosts whose Sentinels the pod agent queries before it starts Redis."""
    may_start_empty: bool = False
    down_ticks: int = 0
    """How many clock ticks this node has waited to start while the primary is reported down."""
    version: str = "7.0.15"
    format: int = 10

    @property
    def offset(self) -> int:
        return BYTES_PER_KEY * len(self.keys)

    @property
    def priority(self) -> int:
        return int(self.settings["replica-priority"])


@dataclass
class MonitoredReplica:
    """A Sentinel's view of a replica."""

    priority: int = ELIGIBLE
    linked: bool = True
    info_at: float = -99.0
    ok_at: float = 0.0
    wrong_since: float | None = None


@dataclass
class Failover:
    """A failover in progress, with the times of its stages."""

    target: str
    started: float
    forced: bool
    promoted: float | None = None
    seen: float | None = None


@dataclass
class FakeSentinel:
    """One Sentinel; ``primary`` is None if it monitors nothing."""

    host: str
    running: bool = False
    frozen: bool = False
    tilt: bool = False
    primary: str | None = None
    epoch: int = 0
    quorum: int = 1
    options: dict[str, str] = field(default_factory=dict)
    periods_ms: dict[str, str] = field(
        default_factory=lambda: {
            "info-period": "10000",
            "ping-period": "1000",
        }
    )
    replicas: dict[str, MonitoredReplica] = field(default_factory=dict)
    others: dict[str, float] = field(default_factory=dict)
    """Time of the last hello message from each other Sentinel, by host."""
    info_at: float = -99.0
    ok_at: float = 0.0
    failover: Failover | None = None
    next_try: float = 0.0

    def watch(self, primary: str, quorum: int, now: float) -> None:
        self.primary, self.quorum, self.epoch = primary, quorum, 0
        self.options = {
            "down-after-milliseconds": "30000",
            "failover-timeout": "180000",
            "parallel-syncs": "1",
        }
        self.forget(now)

    def forget(self, now: float) -> None:
        self.replicas, self.others, self.failover = {}, {}, None
        # After a reset, Sentinel waits a full period before it sends INFO.
        self.ok_at = self.info_at = now

    @property
    def down_after_s(self) -> float:
        return int(self.options["down-after-milliseconds"]) / 1000

    def is_down(self, ok_at: float, now: float) -> bool:
        return now - ok_at > self.down_after_s

    def primary_is_down(self, now: float) -> bool:
        return self.primary is not None and self.is_down(self.ok_at, now)

    @property
    def advertised(self) -> str | None:
        """The primary that this Sentinel announces in hello messages."""
        failover = self.failover
        return failover.target if failover and failover.seen is not None else self.primary


def write_guard_of(units: int) -> str:
    """Return the steady-state ``min-replicas-to-write`` for a number of units."""
    return str(units - (units // 2 + 1)) if units >= 3 else "0"


def default_settings() -> dict[str, str]:
    return {
        "replica-priority": str(ELIGIBLE),
        "min-replicas-to-write": "0",
        "min-replicas-max-lag": "3",
        "maxmemory": "0",
        "maxmemory-policy": "noeviction",
        "timeout": "0",
        "repl-ping-replica-period": "1",
        "databases": "16",
        "tls-port": "0",
        "tls-client-cert-file": "",
        "propagation-error-behavior": "ignore",
        "tcp-keepalive": "300",
        "slowlog-log-slower-than": "10000",
        "maxclients": "10000",
        "cluster-link-sendbuf-limit": "0",
        "cluster-replica-no-failover": "no",
        "cluster-require-full-coverage": "yes",
        "appendfsync": "no",
        "notify-keyspace-events": "",
        "client-output-buffer-limit": "normal 0 0 0 slave 9 8 60 pubsub 33554432 8388608 60",
    }
