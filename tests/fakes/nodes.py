# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What one Redis and one Sentinel remember."""

from __future__ import annotations

from dataclasses import dataclass, field

from constants import ELIGIBLE

BYTES_PER_KEY = 100


@dataclass
class FakeRedis:
    """One Redis."""

    host: str
    running: bool = False
    starting: bool = False
    """The guarded start asks who is primary."""
    frozen: bool = False
    primary: str | None = None
    keys: list[str] = field(default_factory=list)
    """What it has, in the order it was written; it survives a restart."""
    linked: bool = False
    lagging: bool = False
    """Connected to its primary, but takes nothing over."""
    settings: dict[str, str] = field(default_factory=dict)
    file: dict[str, str] = field(default_factory=dict)
    """Settings of its file, which it reads when it starts."""
    paused_until: float = 0.0
    persists: bool = True
    loading: bool = False
    peers: tuple[str, ...] = ()
    """The hosts that its guarded start asks."""
    may_start_empty: bool = False
    synced_since_start: bool = False
    noticed: int = 0
    version: str = "7.0.15"
    format: int = 10

    @property
    def offset(self) -> int:
        return BYTES_PER_KEY * len(self.keys)

    @property
    def priority(self) -> int:
        return int(self.settings["replica-priority"])


@dataclass
class Known:
    """A replica as a Sentinel knows it."""

    priority: int = ELIGIBLE
    linked: bool = True
    info_at: float = -99.0
    ok_at: float = 0.0
    wrong_since: float | None = None


@dataclass
class Failover:
    """What a Sentinel is in the middle of."""

    target: str
    started: float
    forced: bool
    promoted: float | None = None
    seen: float | None = None


@dataclass
class FakeSentinel:
    """One Sentinel; without a primary it watches nothing."""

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
    replicas: dict[str, Known] = field(default_factory=dict)
    others: dict[str, float] = field(default_factory=dict)
    """By host: when it last said hello."""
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
        # A reset Sentinel asks for INFO only when the period is over.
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
        """The primary it tells the others of."""
        failover = self.failover
        return failover.target if failover and failover.seen is not None else self.primary


def write_guard_of(units: int) -> str:
    """Return ``min-replicas-to-write`` of an application at rest."""
    return str(units - (units // 2 + 1)) if units >= 3 else "0"


def default_settings() -> dict[str, str]:
    """Return what a Redis begins with."""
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
        "appendfsync": "no",
        "notify-keyspace-events": "",
        "client-output-buffer-limit": "normal 0 0 0 slave 9 8 60 pubsub 33554432 8388608 60",
    }
