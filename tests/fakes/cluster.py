# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The tests' interface to the fake cluster: set-up, fault injection and inspection."""

import contextlib
from collections.abc import Callable, Iterable, Iterator

import pytest
import redis

import constants as c
from constants import ELIGIBLE, SENTINEL_PERIODS_MS
from core.values.access import Access
from decisions.settings.redis_config import SENTINEL_OPTIONS
from errors import RefusedError
from sentinel import Sentinel
from tests.fakes.clients import FakeWriter
from tests.fakes.nodes import FakeRedis, FakeSentinel, default_settings, write_guard_of
from tests.fakes.processes import STEP_S
from tests.fakes.replies import CommandHandler
from workload.redis_node import RedisNode


class Cluster(CommandHandler):
    """All Redis and Sentinel nodes of one application, on a simulated clock."""

    # Set-up and faults

    def install(self, monkeypatch: pytest.MonkeyPatch) -> Cluster:
        """Patch redis-py to use this cluster, and tenacity to use its clock."""
        monkeypatch.setattr(redis, "Redis", self._client)
        monkeypatch.setattr("tenacity.time", self)
        monkeypatch.setattr("tenacity.nap.time", self)
        return self

    def add(self, host: str) -> None:
        """Add a stopped Redis and Sentinel."""
        self.redises[host] = FakeRedis(host, settings=default_settings(), peers=self.hosts)
        self.sentinels[host] = FakeSentinel(host)

    def form(self, keys: Iterable[str] = ()) -> Cluster:
        """Start all nodes and wait until the cluster is stable."""
        first = self.hosts[0]
        write_guard = write_guard_of(len(self.hosts))
        for host in self.hosts:
            self.add(host)
        for host in self.hosts:
            self.start_sentinel(host, first, len(self.hosts) // 2 + 1)
            node = self.redises[host]
            node.running = True
            node.primary = None if host == first else first
            node.keys = list(keys)
            node.linked = host != first
            node.settings["min-replicas-to-write"] = write_guard
        self.settle()
        return self

    def start_sentinel(self, host: str, primary: str, quorum: int) -> None:
        """Start a Sentinel; ``primary`` and ``quorum`` apply only if it has no saved state."""
        node = self.sentinels[host]
        node.running = True
        if node.primary is None:
            node.watch(primary, quorum, self.now)
            # Start with the options that the charm would set.
            wanted = {**SENTINEL_OPTIONS, "down-after-milliseconds": str(self.down_after_ms)}
            node.options = {name: wanted[name] for name in node.options}
            node.info_at = -99.0
        node.periods_ms.update(SENTINEL_PERIODS_MS)
        node.ok_at = self.now

    def start(self, host: str) -> None:
        """Start a host's Sentinel and Redis unless they are running."""
        if not self.sentinels[host].running:
            self.start_sentinel(host, self.hosts[0], len(self.hosts) // 2 + 1)
        self.start_redis(host)

    def start_redis(self, host: str) -> None:
        node = self.redises[host]
        if not node.running:
            node.starting = True
            node.down_ticks = 0

    def kill(self, host: str, *names: str) -> None:
        if not names or "redis" in names:
            node = self.redises[host]
            node.running = node.starting = node.linked = node.loading = False
            node.paused_until = 0.0
        if not names or "sentinel" in names:
            watcher = self.sentinels[host]
            failover, watcher.failover, watcher.running = watcher.failover, None, False
            if failover and failover.seen is not None:
                # Sentinel saves the new primary to its config as soon as it sees the promotion.
                self._switch(watcher, str(watcher.primary), failover.target)

    def freeze(self, host: str) -> None:
        self.redises[host].frozen = self.sentinels[host].frozen = True

    def thaw(self, host: str) -> None:
        self.redises[host].frozen = self.sentinels[host].frozen = False

    def best(self, hosts: Iterable[str]) -> str:
        """Simulate the pod agent's choice of a successor for a lost primary."""
        return max(hosts, key=lambda host: self.redises[host].offset)

    def hand_over(self, source: str, target: str, *_others: str) -> None:
        """Simulate the pod agent's handover to the first target; raises RefusedError."""
        old, new, watcher = self.redises[source], self.redises[target], self.sentinels[target]
        claim = (source, c.HANDOVER_CHANNEL, self.now)
        fit = old.running and old.primary is None and new.running and new.primary == source
        is_ready = new.priority or len(new.peers) < 3
        if not (fit and new.linked and is_ready and watcher.running and not watcher.failover):
            raise RefusedError("no replica can take over now")
        others = [node for node in self.redises.values() if node.host not in (source, target)]
        self.subscriptions.append(claim)
        try:
            new.settings["replica-priority"] = str(ELIGIBLE)
            for other in others:
                other.settings["replica-priority"] = "0"
            self._until(
                lambda: all(
                    bool(known.priority) == (h == target) for h, known in watcher.replicas.items()
                )
            )
            old.paused_until = self.now + 4.0
            self._until(lambda: new.keys == old.keys)
            try:
                self.before_command(target, ("SENTINEL", "FAILOVER", self.app))
            except redis.ResponseError as e:
                raise RefusedError(str(e)) from e
            if new.keys != old.keys or not self._start_failover(watcher, forced=True):
                raise RefusedError(f"{target} does not catch up")
            self._until(lambda: new.primary is None)
            old.primary, old.linked = target, False
            self._until(lambda: watcher.primary == target)
        finally:
            old.paused_until = 0.0
            self.subscriptions.remove(claim)
            for other in others:
                if other.linked:
                    other.settings["replica-priority"] = str(ELIGIBLE)

    def pause_agent_checks(self) -> None:
        """Stop the simulated pod agents from overwriting settings that a test changes."""
        self.manages_settings = False

    def _until(self, condition: Callable[[], bool]) -> None:
        end = self.now + 3.0
        while not condition() and self.now < end:
            self.advance(STEP_S)

    def add_external_node(self, host: str) -> None:
        """Add a replica and a Sentinel on a host outside the application."""
        primary = self.primary
        self.add(host)
        self.start_sentinel(host, primary, len(self.hosts) // 2 + 1)
        self.start_redis(host)

    def remove_external_node(self, host: str) -> None:
        del self.redises[host], self.sentinels[host]

    # Inspection

    @property
    def access(self) -> Access:
        return Access(self.app, self.password)

    def redis(self, host: str) -> RedisNode:
        return RedisNode(host, self.access)

    def sentinel(self, host: str) -> Sentinel:
        return Sentinel(host, self.access)

    @property
    def named(self) -> set[str | None]:
        """The hosts that the Sentinels report as primary."""
        return {self.sentinels[h].primary for h in self.hosts}

    @property
    def primary(self) -> str:
        """The primary that all Sentinels agree on."""
        (primary,) = self.named
        return str(primary)

    @property
    def replicas(self) -> list[str]:
        return [h for h in self.hosts if h != self.primary]

    @property
    def primaries(self) -> list[str]:
        """The hosts whose Redis runs as a primary."""
        return [h for h, node in self.redises.items() if node.running and node.primary is None]

    def keys(self, host: str) -> set[str]:
        return set(self.redises[host].keys)

    def is_settled(self) -> bool:
        """Whether all nodes are up, in sync and promotable, and Sentinels know the topology."""
        all_hosts = set(self.hosts)
        primaries = {self.sentinels[h].primary for h in self.hosts}
        if len(primaries) != 1:
            return False
        (primary,) = primaries
        return all(
            (node := self.redises[h]).running
            and node.priority == ELIGIBLE
            and (node.primary is None if h == primary else node.primary == primary and node.linked)
            and (watcher := self.sentinels[h]).running
            and watcher.failover is None
            and not watcher.primary_is_down(self.now)
            and set(watcher.others) == all_hosts - {h}
            and set(watcher.replicas) == all_hosts - {primary}
            and all(k.priority and k.linked for k in watcher.replicas.values())
            for h in self.hosts
        )

    def settle(self) -> None:
        """Resume and restart all nodes, and wait until the cluster is stable."""
        primary = next(h for h in self.hosts if self.redises[h].primary is None)
        for host in self.hosts:
            self.thaw(host)
            self.start(host)
            # Reconfigure a Sentinel that monitors no primary.
            self.start_sentinel(host, primary, len(self.hosts) // 2 + 1)

        def repair() -> bool:
            for host in self.hosts:
                node = self.redises[host]
                if node.running and (node.primary is None or node.linked):
                    node.settings["replica-priority"] = str(ELIGIBLE)
            return self.is_settled()

        self.eventually(repair, "the cluster is stable")

    def eventually(
        self, condition: Callable[[], bool], description: str, within_s: float = 60.0
    ) -> None:
        deadline = self.now + within_s
        while not condition():
            if self.now > deadline:
                raise AssertionError(f"not within {within_s} s: {description}")
            self.advance(STEP_S)

    # Writes

    def write(self, host: str, key: str) -> None:
        """Write a key; raises redis.RedisError if the node rejects it."""
        node = self._connect(self.redises, host)
        if node.primary is not None:
            raise redis.ReadOnlyError("READONLY You can't write against a read only replica.")
        if node.paused_until > self.now:
            raise redis.TimeoutError("Timeout reading from socket")
        if len(self._synced_replicas(host)) < int(node.settings["min-replicas-to-write"]):
            raise redis.ResponseError("NOREPLICAS Not enough good replicas to write.")
        node.keys.append(key)

    @contextlib.contextmanager
    def writer(self) -> Iterator[FakeWriter]:
        """Write to the primary on every clock tick while the context is open."""
        writer = FakeWriter(self)
        self.tick_callbacks.append(writer.write)
        writer.wait_for_writes()
        try:
            yield writer
        finally:
            self.tick_callbacks.remove(writer.write)
