# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Nodes in memory that speak plain text or TLS, and understand only those who speak alike."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any

import redis

import constants as c
from core.access import PLAIN, ClientAuth, Material, Mode, ServedCertificate, Transport, digest
from core.state import ClusterState
from decisions import tls_rollout
from tests.fakes import Cluster, FakeClient, FakeRedis, FakeSentinel

_GUARD = "min-replicas-to-write"
_DOUBT_S = 6.0
"""``sdownGrace`` in agent/internal/supervisor/watch_primary.go."""
Process = tuple[str, str]
"""A kind of node, or ``script``, and its host."""


@dataclass
class Files:
    """What the files of one container say of TLS."""

    names: set[str] = field(default_factory=set)
    """Of certificates and of bundles of authorities."""
    serves: ServedCertificate = PLAIN
    """What its node serves from the next start on."""
    transport: Transport = Transport()
    """How its scripts speak."""


@dataclass
class Start:
    """What ``watch-sync`` knows of a primary that came back."""

    guard: str
    """What its write guard is to be once it takes writes."""
    heard_at: float | None = None


class SpeakingCluster(Cluster):
    """What is connected stays so, whatever the two serve to others, until one of them ends it.

    A primary that came back takes writes once most Sentinels understand it, as by ``watch-sync``.
    """

    def __init__(self, *args: Any, **kwargs: Any):
        super().__init__(*args, **kwargs)
        self.serves: dict[Process, ServedCertificate] = {}
        """What each node that was started serves."""
        self.files: dict[Process, Files] = {}
        self.transport = Transport()
        """How the charm speaks that runs now."""
        self.distrusted: list[str] = []
        """Who met a certificate whose authority it does not trust."""
        self._issuers: dict[str, str] = {}
        """By name of a certificate."""
        self._bundles: dict[str, tuple[str, ...]] = {}
        """By name: the authorities in a file."""
        self._links: set[tuple[Process, Process]] = set()
        self._starts: dict[str, Start] = {}
        """By host: each Redis that came back as a primary and refuses writes yet."""
        self._began: dict[str, float] = {}
        """By host: when its Redis began to serve."""

    # What the charm does

    def write_files(self, name: str, cluster_state: ClusterState) -> None:
        """Write what ``pod.render`` does of TLS in a container."""
        files = self.files.setdefault((name, cluster_state.host), Files())
        authorities = tls_rollout.authorities(cluster_state)
        bundle = digest(tls_rollout.node_bundle(cluster_state))
        self._bundles[bundle] = authorities
        files.names |= {bundle}
        if cluster_state.tls.material:
            self.issue(cluster_state.tls.material)
            files.names |= {cluster_state.tls.material.name}
        serves = tls_rollout.redis_serves if name == c.REDIS else tls_rollout.sentinel_serves
        files.serves = serves(cluster_state) or PLAIN
        files.transport = (
            tls_rollout.transport(cluster_state) if cluster_state.tls.active else Transport()
        )

    def issue(self, material: Material) -> None:
        self._issuers[material.name] = material.ca

    def switch(self, host: str, serves: ServedCertificate) -> None:
        """Have a Redis serve something else; what is connected stays."""
        files = self.files[c.REDIS, host]
        assert serves == PLAIN or {serves.cert, serves.authorities} <= files.names, serves
        self.serves[c.REDIS, host] = serves

    def restart_sentinel(self, host: str, serves: ServedCertificate) -> None:
        watcher = self.sentinels[host]
        self.kill(host, c.SENTINEL)
        self.start_sentinel(host, str(watcher.primary), watcher.quorum)
        assert self.serves[c.SENTINEL, host] == serves, "its files say something else"

    def cut_connections(self, host: str) -> None:
        """End those of clients, Sentinels among them, and the one to the primary."""
        node = (c.REDIS, host)
        self._links = {
            (source, target)
            for source, target in self._links
            if source != node and (target != node or source[0] == c.REDIS)
        }

    # What the nodes do

    def start_sentinel(self, host: str, primary: str, quorum: int) -> None:
        self._start((c.SENTINEL, host))
        super().start_sentinel(host, primary, quorum)

    def start_redis(self, host: str) -> None:
        self._start((c.REDIS, host))
        super().start_redis(host)

    def _start(self, node: Process) -> None:
        self.serves[node] = self.files[node].serves if node in self.files else PLAIN

    def kill(self, host: str, *names: str) -> None:
        super().kill(host, *names)
        for name in names or (c.REDIS, c.SENTINEL):
            self._links = {link for link in self._links if (name, host) not in link}

    def _switch(self, watcher: FakeSentinel, old: str, new: str) -> None:
        super()._switch(watcher, old, new)
        self._connect_anew(watcher.host, c.REDIS)

    def _connect_anew(self, host: str, *kinds: str) -> None:
        """Have a Sentinel end its connections to nodes."""
        own = (c.SENTINEL, host)
        self._links = {(s, t) for s, t in self._links if s != own or t[0] not in kinds}

    def _become(self, node: FakeRedis, primary: str | None) -> None:
        super()._become(node, primary)
        self._began[node.host] = self.now
        if primary is None and node.keys and len(node.peers) > 1:
            self._starts[node.host] = Start(node.settings[_GUARD])
            node.settings[_GUARD] = c.START_GUARD

    def _step(self) -> None:
        super()._step()
        for host, start in list(self._starts.items()):
            node = self.redises.get(host)
            if node is None or not node.running or node.settings[_GUARD] != c.START_GUARD:
                del self._starts[host]
            elif node.primary is not None or self._may_write(node, start):
                node.settings[_GUARD] = start.guard

    def _may_write(self, node: FakeRedis, start: Start) -> bool:
        """Whether the Sentinels have heard a primary that came back, and replicas have copied it.

        Those that have not are not eligible until they have.
        """
        views = [
            self.sentinels[h]
            for h in node.peers
            if self.reaches(node.host, self.sentinels, h, by="script")
        ]
        began = self._began[node.host]
        heard = [v for v in views if v.primary == node.host and v.ok_at > began]
        if len(heard) <= len(node.peers) / 2:
            start.heard_at = None
            return False
        start.heard_at = start.heard_at or self.now
        doubted = any(v.primary == node.host and v.primary_is_down(self.now) for v in views)
        if doubted and self.now - start.heard_at < _DOUBT_S:
            return False
        if any(v.failover or v.epoch > heard[0].epoch for v in views):
            return False
        copied = self._in_step(node.host)
        if len(copied) < int(start.guard):
            return False
        for host in {*node.peers} - {node.host, *copied}:
            if (other := self.redises.get(host)) is not None and other.running:
                other.settings["replica-priority"] = str(c.NOT_ELIGIBLE)
                other.synced_since_start = False
        return True

    def _info(self, node: FakeRedis) -> dict[str, Any]:
        uptime_s = int(self.now - self._began.get(node.host, self.now))
        return {**super()._info(node), "uptime_in_seconds": str(uptime_s)}

    def connects(self, source: Process, target: Process) -> bool:
        if (source, target) in self._links:
            return True
        kind, host = source
        served = self.serves.get(target, PLAIN)
        if kind == "script":
            speaks = self.files[c.REDIS, host].transport
            return self._understands(
                source, speaks.mode, speaks.authorities.split("\n"), served
            ) and self._accepts(source, speaks.presents_to_all, served)
        own = self.serves.get(source, PLAIN)
        trusted = self._bundles[own.authorities] if own.mode is Mode.TLS else ()
        if not self._understands(source, own.mode, trusted, served):
            return False
        if not self._accepts(source, own.client_auth is not ClientAuth.OFF, served):
            return False
        if kind == c.REDIS:
            # It has one primary.
            self._links = {link for link in self._links if link[0] != source}
        self._links.add((source, target))
        return True

    def answer(self, client: FakeClient, command: tuple[Any, ...]) -> Any:
        kind = c.REDIS if client.port == c.REDIS_PORT else c.SENTINEL
        served = self.serves.get((kind, client.host), PLAIN)
        speaks = self.transport
        if not self._understands(
            ("charm", str(self.asker)), speaks.mode, speaks.authorities.split("\n"), served
        ):
            raise redis.ConnectionError("Connection closed by server.")
        presents = speaks.presents_to_all or client.host == speaks.own_host
        if not self._accepts(("charm", str(self.asker)), presents, served):
            raise redis.ConnectionError("certificate required")
        answer = super().answer(client, command)
        if " ".join(map(str, command)).startswith("SENTINEL RESET"):
            self._connect_anew(client.host, c.REDIS, c.SENTINEL)
        return answer

    def _master_state(self, node: FakeSentinel) -> list[str]:
        state = super()._master_state(node)
        if not self.connects((c.SENTINEL, node.host), (c.REDIS, str(node.primary))):
            state[state.index("flags") + 1] += ",disconnected"
        return state

    def _accepts(self, who: Process, presents: bool, served: ServedCertificate) -> bool:
        if presents or served.client_auth is not ClientAuth.REQUIRES:
            return True
        self.distrusted.append(f"{who} has no client certificate for {served.cert}")
        return False

    def _understands(
        self, who: Process, mode: Mode, trusted: Collection[str], served: ServedCertificate
    ) -> bool:
        if served.mode is Mode.PLAIN:
            return mode is not Mode.TLS
        if mode is Mode.PLAIN:
            return False
        issuer = self._issuers[served.cert]
        if issuer not in trusted:
            self.distrusted.append(f"{who} does not trust {issuer} of {served.cert}")
        return issuer in trusted
