# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Background behaviour of the fake nodes: replication, monitoring and failover."""

import threading
from collections.abc import Callable, Iterable
from typing import Any

import constants as c
from constants import ELIGIBLE, NOT_ELIGIBLE
from tests.fakes.nodes import (
    Failover,
    FakeRedis,
    FakeSentinel,
    MonitoredReplica,
    default_settings,
    write_guard_of,
)

STEP_S = 0.05
HELLO_S = 2.0
PROMOTION_S = 0.15
"""Time from SENTINEL FAILOVER until the target accepts writes."""
RECONFIGURE_S = 1.0
"""Time from observing the promotion until the leading Sentinel ends the failover."""
CONVERT_S = 10.0
"""Time until Sentinel reconfigures a node that has the wrong role or primary."""
FAILOVER_WAIT_MS = 4000
"""How long a restarting primary that is reported down waits for a failover."""


def _allow_command(host: str, command: tuple[Any, ...]) -> None:
    pass


class Processes:
    """The Redis, Sentinel and pod agent processes of one application, on a simulated clock."""

    def __init__(
        self,
        hosts: Iterable[str] = (),
        app: str = "redis-k8s",
        password: str = "operator-pw",
        down_after_ms: int = 2000,
    ):
        self.app = app
        self.password = password
        self.passwords: dict[tuple[str, str], str] = {}
        """Overrides of the operator user's password, by (container, host)."""
        self.admin_passwords: dict[tuple[str, str], str] = {}
        """Overrides of the default user's password, by (container, host)."""
        self.hosts = tuple(hosts)
        self.down_after_ms = down_after_ms
        self.now = 1000.0
        self.redises: dict[str, FakeRedis] = {}
        self.sentinels: dict[str, FakeSentinel] = {}
        self.unresolvable: set[str] = set()
        self.partitioned: set[str] = set()
        """Hosts isolated by a network partition."""
        self.client_host: str | None = None
        """The host that clients connect from; a partitioned host still reaches itself."""
        self.subscriptions: list[tuple[str, str, float]] = []
        """Host, channel and start time of each subscription."""
        self.open_clients = 0
        self.command_log: list[tuple[str, int, tuple[Any, ...]]] = []
        """Host, port and arguments of every command received."""
        self.tick_callbacks: list[Callable[[], None]] = []
        """Callbacks run on every clock tick."""
        self.before_command: Callable[[str, tuple[Any, ...]], None] = _allow_command
        self.manages_settings = True
        """Whether pod agents manage ``replica-priority`` and ``min-replicas-to-write``."""
        self._next_hello = 0.0
        self._lock = threading.RLock()

    def __getstate__(self) -> dict[str, Any]:
        """Leave out the lock, which cannot be pickled, and the long command log."""
        return {**vars(self), "_lock": None, "command_log": []}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        self._lock = threading.RLock()

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.advance(seconds)

    def advance(self, seconds: float) -> None:
        with self._lock:
            while seconds > 1e-9:
                step = min(seconds, STEP_S)
                seconds -= step
                self.now += step
                for hook in list(self.tick_callbacks):
                    hook()
                self._step()

    def _step(self) -> None:
        for node in self.redises.values():
            if node.starting and not node.frozen:
                self._guarded_start(node)
            self._replicate(node)
            if self.manages_settings and node.running and not node.frozen:
                self._manage_settings(node)
        is_hello_due = self.now >= self._next_hello
        if is_hello_due:
            self._next_hello = self.now + HELLO_S
        for sentinel in self.sentinels.values():
            if sentinel.running and not sentinel.frozen and sentinel.primary:
                self._observe(sentinel)
                self._receive_hellos(sentinel, is_hello_due)
                self._advance_failover(sentinel)
                self._elect(sentinel)

    def reaches(
        self, source: str | None, nodes: dict[str, Any], host: str, by: str = c.SENTINEL
    ) -> bool:
        """Whether ``nodes[host]`` is up and reachable from the host ``source``.

        ``source`` is None for a client outside the application. ``by`` is the connecting process:
        ``redis``, ``sentinel`` or ``agent``.
        """
        node = nodes.get(host)
        if node is None or not node.running or node.frozen or host in self.unresolvable:
            return False
        if source != host and {source, host} & self.partitioned:
            return False
        kind = c.REDIS if nodes is self.redises else c.SENTINEL
        return source is None or self.connects((by, source), (kind, host))

    def connects(self, source: tuple[str, str], target: tuple[str, str]) -> bool:
        """Whether two (process, host) pairs have compatible TLS settings."""
        return True

    def _synced_replicas(self, primary: str) -> list[str]:
        return [
            h
            for h, node in self.redises.items()
            if node.running and node.primary == primary and node.linked and not node.frozen
        ]

    def _replicate(self, node: FakeRedis) -> None:
        if not node.running or node.primary is None or node.frozen:
            return
        source = self.redises.get(node.primary)
        if source is None or not self.reaches(node.host, self.redises, node.primary, by=c.REDIS):
            node.linked = False
            return
        # A chained replica is in sync only while its source is.
        node.linked = source.primary is None or source.linked
        if node.linked:
            node.keys = list(source.keys)

    def _manage_settings(self, node: FakeRedis) -> None:
        """Set ``replica-priority`` and ``min-replicas-to-write`` as the pod agent does."""
        primary = node.primary or node.host
        if any(s[:2] == (primary, c.HANDOVER_CHANNEL) for s in self.subscriptions):
            return
        if node.host not in node.peers:
            node.settings["replica-priority"] = str(NOT_ELIGIBLE)
        elif node.primary is None or node.linked:
            node.settings["replica-priority"] = str(ELIGIBLE)
        guard, wanted = (
            int(node.settings["min-replicas-to-write"]),
            write_guard_of(len(node.peers)),
        )
        enough = len(self._synced_replicas(node.host)) >= int(wanted)
        if guard < int(c.START_GUARD):
            if node.primary is not None or guard > int(wanted) or enough:
                node.settings["min-replicas-to-write"] = wanted

    def _guarded_start(self, node: FakeRedis) -> None:
        views = [
            self.sentinels[h]
            for h in node.peers
            if self.reaches(node.host, self.sentinels, h, by="agent") and self.sentinels[h].primary
        ]
        named = [v.primary for v in views]
        primary = next((p for p in named if named.count(p) > len(node.peers) / 2), None)
        is_failing_over = any(v.failover for v in views)
        is_reported_down = any(v.primary_is_down(self.now) for v in views)
        node.down_ticks = node.down_ticks + 1 if is_reported_down else 0
        if primary not in (None, node.host):
            self._start_as(node, primary)
        elif primary and is_failing_over:
            return
        elif primary and node.keys:
            down_ms = 1000 * STEP_S * node.down_ticks
            replaceable = any(
                known.priority and not v.is_down(known.ok_at, self.now)
                for v in views
                for known in v.replicas.values()
            )
            if not node.down_ticks or not replaceable or down_ms > FAILOVER_WAIT_MS:
                self._start_as(node, None)
        elif node.may_start_empty and not node.keys:
            node.may_start_empty = False
            self._start_as(node, None)
        elif primary and not node.down_ticks:
            for host in node.peers:
                sentinel = self.sentinels.get(host)
                if sentinel and host != node.host and self._start_failover(sentinel, forced=True):
                    return

    def _start_as(self, node: FakeRedis, primary: str | None) -> None:
        write_guard = write_guard_of(len(node.peers))
        node.settings = default_settings() | {
            "replica-priority": str(ELIGIBLE if primary is None else NOT_ELIGIBLE),
            "min-replicas-to-write": write_guard,
            **node.file,
        }
        node.primary = primary
        node.running, node.starting = True, False
        node.linked = False

    def _observe(self, sentinel: FakeSentinel) -> None:
        """Simulate a Sentinel's PING and INFO to the primary and each replica."""
        primary = str(sentinel.primary)
        period_s = int(sentinel.periods_ms["info-period"]) / 1000
        if self.reaches(sentinel.host, self.redises, primary):
            sentinel.ok_at = self.now
            if self.now - sentinel.info_at >= period_s:
                sentinel.info_at = self.now
                for host, node in self.redises.items():
                    if node.running and node.primary == primary and not node.frozen:
                        sentinel.replicas.setdefault(host, MonitoredReplica(ok_at=self.now))
        if sentinel.primary_is_down(self.now) or sentinel.failover:
            period_s = min(period_s, 1.0)
        for host, known in sentinel.replicas.items():
            if not self.reaches(sentinel.host, self.redises, host):
                known.linked = known.linked and not sentinel.is_down(known.ok_at, self.now)
                continue
            known.ok_at = self.now
            if self.now - known.info_at < period_s:
                continue
            known.info_at = self.now
            node = self.redises[host]
            known.priority, known.linked = node.priority, node.linked
            failover = sentinel.failover
            if failover and host == failover.target and failover.promoted and not failover.seen:
                failover.seen = self.now
                sentinel.epoch = 1 + max(s.epoch for s in self.sentinels.values())
                self._on_switch(sentinel, primary, host)
            self._reconfigure_replica(sentinel, host, known, node)

    def _reconfigure_replica(
        self, sentinel: FakeSentinel, host: str, known: MonitoredReplica, node: FakeRedis
    ) -> None:
        """Point a misconfigured node at the primary after ``CONVERT_S``, as Sentinel does."""
        if sentinel.failover or node.primary == sentinel.primary:
            known.wrong_since = None
        elif known.wrong_since is None:
            known.wrong_since = self.now
        elif self.now - known.wrong_since > CONVERT_S and not sentinel.primary_is_down(self.now):
            node.primary, node.linked = sentinel.primary, False

    def _receive_hellos(self, sentinel: FakeSentinel, is_hello_due: bool) -> None:
        for host, other in self.sentinels.items():
            if host == sentinel.host or not other.primary:
                continue
            # Hello messages travel through Pub/Sub on the Redis nodes.
            heard = self.reaches(sentinel.host, self.sentinels, host) and any(
                self.reaches(host, self.redises, node) for node in (other.primary, *other.replicas)
            )
            if not heard:
                continue
            if is_hello_due or host in sentinel.others:
                sentinel.others[host] = self.now
            if other.epoch > sentinel.epoch and sentinel.failover is None:
                sentinel.epoch = other.epoch
                old, new = str(sentinel.primary), str(other.advertised)
                if old != new:
                    self._switch(sentinel, old, new)
                    self._on_switch(sentinel, old, new)

    def _switch(self, sentinel: FakeSentinel, old: str, new: str) -> None:
        sentinel.replicas.pop(new, None)
        sentinel.replicas[old] = MonitoredReplica(ok_at=self.now)
        sentinel.primary, sentinel.ok_at, sentinel.info_at = new, self.now, self.now
        sentinel.next_try = 0.0

    def _on_switch(self, sentinel: FakeSentinel, old: str, new: str) -> None:
        """Demote the local old primary, as Sentinel's client-reconfig-script does."""
        node = self.redises.get(old)
        if sentinel.host == old and node and node.running and not node.frozen:
            node.primary, node.linked, node.paused_until = new, False, 0.0

    def _advance_failover(self, sentinel: FakeSentinel) -> None:
        failover = sentinel.failover
        if failover is None:
            return
        target = self.redises.get(failover.target)
        if target is None or not self.reaches(sentinel.host, self.redises, failover.target):
            if self.now - failover.started > int(sentinel.options["failover-timeout"]) / 1000:
                sentinel.failover = None
            return
        if failover.promoted is None:
            if self.now - failover.started >= PROMOTION_S:
                failover.promoted = self.now
                target.primary, target.linked = None, False
        elif failover.seen is not None and self.now - failover.seen >= RECONFIGURE_S:
            old, sentinel.failover = str(sentinel.primary), None
            self._switch(sentinel, old, failover.target)
            for host in sentinel.replicas:
                if host != old and self.reaches(sentinel.host, self.redises, host):
                    self.redises[host].primary = failover.target

    def _elect(self, sentinel: FakeSentinel) -> None:
        if not sentinel.primary_is_down(self.now) or sentinel.failover or sentinel.tilt:
            return
        if self.now < sentinel.next_try:
            return
        reachable = [
            self.sentinels[h]
            for h in sentinel.others
            if self.reaches(sentinel.host, self.sentinels, h)
        ]
        agree = 1 + sum(
            o.primary == sentinel.primary and o.primary_is_down(self.now) for o in reachable
        )
        majority = (1 + len(sentinel.others)) // 2 + 1
        if agree < sentinel.quorum or 1 + len(reachable) < max(majority, sentinel.quorum):
            return
        again = self.now + 2 * int(sentinel.options["failover-timeout"]) / 1000
        for each in (sentinel, *reachable):
            each.next_try = again
        self._start_failover(sentinel, forced=False)

    def _start_failover(self, sentinel: FakeSentinel, forced: bool) -> bool:
        """Start a failover if there is an eligible replica; return whether it started."""
        candidates = [
            h
            for h, known in sentinel.replicas.items()
            if known.priority
            and not sentinel.is_down(known.ok_at, self.now)
            and self.reaches(sentinel.host, self.redises, h)
        ]
        if not sentinel.running or sentinel.failover or not candidates:
            return False
        target = min(
            candidates, key=lambda h: (sentinel.replicas[h].priority, -self.redises[h].offset, h)
        )
        sentinel.failover = Failover(target, self.now, forced)
        return True
