# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the processes do by themselves while time passes: copy, look at each other, elect."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from typing import Any

import constants as c
from constants import ELIGIBLE, NOT_ELIGIBLE
from tests.fakes.nodes import (
    Failover,
    FakeRedis,
    FakeSentinel,
    Known,
    default_settings,
    write_guard_of,
)

STEP_S = 0.05
HELLO_S = 2.0
PROMOTION_S = 0.15
"""From SENTINEL FAILOVER until the target takes writes."""
RECONFIGURE_S = 1.0
"""From the promotion being seen until the Sentinel that executes calls the failover ended."""
CONVERT_S = 10.0
"""How long a second primary lives before the Sentinels make it a replica."""
NOTICED_LIMIT_MS = 4000
"""How long a start waits for a failover that Sentinels may be about to begin."""


class Processes:
    """All processes of one application, and their clock."""

    def __init__(
        self,
        hosts: Iterable[str] = (),
        app: str = "redis-k8s",
        password: str = "operator-pw",
        down_after_ms: int = 2000,
    ):
        self.app = app
        self.password = password
        self.watcher_password = "watcher-pw"
        self.passwords: dict[tuple[str, str], str] = {}
        """By (``redis`` or ``sentinel``, host): a changed password of the charm's user."""
        self.admin_passwords: dict[tuple[str, str], str] = {}
        """The same of the administrator: ``admin-pw`` and ``sentinel-admin-pw`` by themselves."""
        self.hosts = tuple(hosts)
        self.down_after_ms = down_after_ms
        self.now = 1000.0
        self.redises: dict[str, FakeRedis] = {}
        self.sentinels: dict[str, FakeSentinel] = {}
        self.unresolvable: set[str] = set()
        self.cut: set[str] = set()
        """Hosts that no other host reaches."""
        self.asker: str | None = None
        """The host that the clients run on; it reaches itself also when it is cut off."""
        self.subscriptions: list[tuple[str, str, float]] = []
        """Host, channel and beginning of each."""
        self.open_clients = 0
        """How many connections were not closed yet."""
        self.asked: list[tuple[str, int, tuple[Any, ...]]] = []
        """Every command: host, port, words."""
        self.hooks: list[Callable[[], None]] = []
        """Called in every step of the clock."""
        self.before_command: Callable[[str, tuple[Any, ...]], None] = lambda host, command: None
        self.tends = False
        """The pod agents keep the settings of their Redis."""
        self._next_hello = 0.0
        self._lock = threading.RLock()

    def __getstate__(self) -> dict[str, Any]:
        """Return what a copy begins with: everything but the lock."""
        return {name: value for name, value in vars(self).items() if name != "_lock"}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        self._lock = threading.RLock()

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.advance(seconds)

    def advance(self, seconds: float) -> None:
        """Let time pass."""
        with self._lock:
            while seconds > 1e-9:
                step = min(seconds, STEP_S)
                seconds -= step
                self.now += step
                for hook in list(self.hooks):
                    hook()
                self._step()

    def _step(self) -> None:
        for node in self.redises.values():
            if node.starting and not node.frozen:
                self._guarded_start(node)
            self._replicate(node)
            if self.tends and node.running and not node.frozen:
                self._tend(node)
        says_hello = self.now >= self._next_hello
        if says_hello:
            self._next_hello = self.now + HELLO_S
        for watcher in self.sentinels.values():
            if watcher.running and not watcher.frozen and watcher.primary:
                self._observe(watcher)
                self._listen(watcher, says_hello)
                self._go_on_with_failover(watcher)
                self._elect(watcher)

    def reaches(
        self, source: str | None, nodes: dict[str, Any], host: str, by: str = c.SENTINEL
    ) -> bool:
        """Whether a process of that kind on a host answers somebody on another host.

        Args:
            source: the other host; None: it is none of the application's.
            nodes: all of the kind that is to answer.
            host: the host that is to answer.
            by: what asks: a kind of node, or ``script``.
        """
        node = nodes.get(host)
        if node is None or not node.running or node.frozen or host in self.unresolvable:
            return False
        if source != host and {source, host} & self.cut:
            return False
        kind = c.REDIS if nodes is self.redises else c.SENTINEL
        return source is None or self.connects((by, source), (kind, host))

    def connects(self, source: tuple[str, str], target: tuple[str, str]) -> bool:
        """Whether two that reach each other speak alike; each is a kind and a host."""
        return True

    def _in_step(self, primary: str) -> list[str]:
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
        # A replica of a replica is linked only while that one is.
        node.linked = source.primary is None or source.linked
        if node.linked and not node.lagging:
            node.keys = list(source.keys)
        if node.linked and not node.synced_since_start:
            node.synced_since_start = True
            # What watch-sync does.
            node.settings["replica-priority"] = str(ELIGIBLE)

    def _tend(self, node: FakeRedis) -> None:
        """Do what the pod agent does beside a Redis that serves."""
        primary = node.primary or node.host
        if any(s[:2] == (primary, c.HANDOVER_CHANNEL) for s in self.subscriptions):
            return
        if node.host not in node.peers:
            node.settings["replica-priority"] = str(NOT_ELIGIBLE)
        elif node.primary is None or node.synced_since_start and node.linked:
            node.settings["replica-priority"] = str(ELIGIBLE)
        guard, wanted = (
            int(node.settings["min-replicas-to-write"]),
            write_guard_of(len(node.peers)),
        )
        enough = len(self._in_step(node.host)) >= int(wanted)
        if guard < int(c.START_GUARD):
            if node.primary is not None or guard > int(wanted) or enough:
                node.settings["min-replicas-to-write"] = wanted

    def _guarded_start(self, node: FakeRedis) -> None:
        views = [
            self.sentinels[h]
            for h in node.peers
            if self.reaches(node.host, self.sentinels, h, by="script")
            and self.sentinels[h].primary
        ]
        named = [v.primary for v in views]
        primary = next((p for p in named if named.count(p) > len(node.peers) / 2), None)
        moving = any(v.failover for v in views)
        is_noticed = any(v.primary_is_down(self.now) for v in views)
        node.noticed = node.noticed + 1 if is_noticed else 0
        if primary not in (None, node.host):
            self._become(node, primary)
        elif primary and moving:
            return
        elif primary and node.keys:
            noticed_ms = 1000 * STEP_S * node.noticed
            replaceable = any(
                known.priority and not v.is_down(known.ok_at, self.now)
                for v in views
                for known in v.replicas.values()
            )
            if not node.noticed or not replaceable or noticed_ms > NOTICED_LIMIT_MS:
                self._become(node, None)
        elif node.may_start_empty and not node.keys:
            node.may_start_empty = False
            self._become(node, None)
        elif primary and not node.noticed:
            for host in node.peers:
                watcher = self.sentinels.get(host)
                if watcher and host != node.host and self._start_failover(watcher, forced=True):
                    return

    def _become(self, node: FakeRedis, primary: str | None) -> None:
        fence = write_guard_of(len(node.peers))
        node.settings = default_settings() | {
            "replica-priority": str(ELIGIBLE if primary is None else NOT_ELIGIBLE),
            "min-replicas-to-write": fence,
            **node.file,
        }
        node.primary = primary
        node.running, node.starting = True, False
        node.linked = node.synced_since_start = False

    def _observe(self, watcher: FakeSentinel) -> None:
        """PING and INFO of the primary and of each replica."""
        primary = str(watcher.primary)
        period_s = int(watcher.periods_ms["info-period"]) / 1000
        if self.reaches(watcher.host, self.redises, primary):
            watcher.ok_at = self.now
            if self.now - watcher.info_at >= period_s:
                watcher.info_at = self.now
                for host, node in self.redises.items():
                    if node.running and node.primary == primary and not node.frozen:
                        watcher.replicas.setdefault(host, Known(ok_at=self.now))
        if watcher.primary_is_down(self.now) or watcher.failover:
            period_s = min(period_s, 1.0)
        for host, known in watcher.replicas.items():
            if not self.reaches(watcher.host, self.redises, host):
                known.linked = known.linked and not watcher.is_down(known.ok_at, self.now)
                continue
            known.ok_at = self.now
            if self.now - known.info_at < period_s:
                continue
            known.info_at = self.now
            node = self.redises[host]
            known.priority, known.linked = node.priority, node.linked
            failover = watcher.failover
            if failover and host == failover.target and failover.promoted and not failover.seen:
                failover.seen = self.now
                watcher.epoch = 1 + max(s.epoch for s in self.sentinels.values())
                self._on_switch(watcher, primary, host)
            self._correct(watcher, host, known, node)

    def _correct(self, watcher: FakeSentinel, host: str, known: Known, node: FakeRedis) -> None:
        """After ten seconds a Sentinel makes a known node follow the primary it names."""
        if watcher.failover or node.primary == watcher.primary:
            known.wrong_since = None
        elif known.wrong_since is None:
            known.wrong_since = self.now
        elif self.now - known.wrong_since > CONVERT_S and not watcher.primary_is_down(self.now):
            node.primary, node.linked = watcher.primary, False

    def _listen(self, watcher: FakeSentinel, says_hello: bool) -> None:
        for host, other in self.sentinels.items():
            if host == watcher.host or not other.primary:
                continue
            # Hellos travel through the Redis nodes that both know.
            heard = self.reaches(watcher.host, self.sentinels, host) and any(
                self.reaches(host, self.redises, node) for node in (other.primary, *other.replicas)
            )
            if not heard:
                continue
            if says_hello or host in watcher.others:
                watcher.others[host] = self.now
            if other.epoch > watcher.epoch and watcher.failover is None:
                watcher.epoch = other.epoch
                old, new = str(watcher.primary), str(other.advertised)
                if old != new:
                    self._switch(watcher, old, new)
                    self._on_switch(watcher, old, new)

    def _switch(self, watcher: FakeSentinel, old: str, new: str) -> None:
        watcher.replicas.pop(new, None)
        watcher.replicas[old] = Known(ok_at=self.now)
        watcher.primary, watcher.ok_at, watcher.info_at = new, self.now, self.now
        watcher.next_try = 0.0

    def _on_switch(self, watcher: FakeSentinel, old: str, new: str) -> None:
        """Do what the script of the same name does on the host of a Sentinel."""
        node = self.redises.get(old)
        if watcher.host == old and node and node.running and not node.frozen:
            node.primary, node.linked, node.paused_until = new, False, 0.0

    def _go_on_with_failover(self, watcher: FakeSentinel) -> None:
        failover = watcher.failover
        if failover is None:
            return
        target = self.redises.get(failover.target)
        if target is None or not self.reaches(watcher.host, self.redises, failover.target):
            if self.now - failover.started > int(watcher.options["failover-timeout"]) / 1000:
                watcher.failover = None
            return
        if failover.promoted is None:
            if self.now - failover.started >= PROMOTION_S:
                failover.promoted = self.now
                target.primary, target.linked = None, False
        elif failover.seen is not None and self.now - failover.seen >= RECONFIGURE_S:
            old, watcher.failover = str(watcher.primary), None
            self._switch(watcher, old, failover.target)
            for host in watcher.replicas:
                if host != old and self.reaches(watcher.host, self.redises, host):
                    self.redises[host].primary = failover.target

    def _elect(self, watcher: FakeSentinel) -> None:
        if not watcher.primary_is_down(self.now) or watcher.failover or watcher.tilt:
            return
        if self.now < watcher.next_try:
            return
        awake = [
            self.sentinels[h]
            for h in watcher.others
            if self.reaches(watcher.host, self.sentinels, h)
        ]
        agree = 1 + sum(
            o.primary == watcher.primary and o.primary_is_down(self.now) for o in awake
        )
        majority = (1 + len(watcher.others)) // 2 + 1
        if agree < watcher.quorum or 1 + len(awake) < max(majority, watcher.quorum):
            return
        again = self.now + 2 * int(watcher.options["failover-timeout"]) / 1000
        for each in (watcher, *awake):
            each.next_try = again
        self._start_failover(watcher, forced=False)

    def _start_failover(self, watcher: FakeSentinel, forced: bool) -> bool:
        """Begin a failover, if a replica is fit for it."""
        fit = [
            h
            for h, known in watcher.replicas.items()
            if known.priority
            and not watcher.is_down(known.ok_at, self.now)
            and self.reaches(watcher.host, self.redises, h)
        ]
        if not watcher.running or watcher.failover or not fit:
            return False
        target = min(fit, key=lambda h: (watcher.replicas[h].priority, -self.redises[h].offset, h))
        watcher.failover = Failover(target, self.now, forced)
        return True
