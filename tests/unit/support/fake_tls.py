# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The fake cluster with TLS: a connection needs matching protocols and a trusted CA."""

from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Any

import redis

import constants as c
from core.state import ClusterState
from core.values.access import (
    PLAIN,
    ClientAuth,
    Material,
    Mode,
    ServedCertificate,
    Transport,
    digest,
)
from decisions.security import tls_rollout
from tests.fakes import Cluster, FakeClient, FakeRedis, FakeSentinel

_GUARD = "min-replicas-to-write"
_SDOWN_GRACE_S = 6.0
"""How long the pod agent keeps a restarted primary fenced while a Sentinel reports it down."""
type Process = tuple[str, str]
"""A process name (``redis``, ``sentinel`` or ``agent``) and its host."""


@dataclass
class Files:
    """The TLS files of one container."""

    names: set[str] = field(default_factory=set)
    """Names of the certificates and CA bundles."""
    serves: ServedCertificate = PLAIN
    """The certificate that the node serves after its next start."""
    transport: Transport = Transport()
    """The pod agent's connection settings."""


@dataclass
class FencedStart:
    """A restarted primary that is still fenced."""

    guard: str
    """The ``min-replicas-to-write`` to set once the primary may accept writes again."""
    heard_at: float | None = None


class TlsCluster(Cluster):
    """A fake cluster with TLS; established connections survive a change of TLS settings.

    A restarted primary stays fenced until a majority of Sentinels can connect to it.
    """

    def __init__(self, *args: Any, **kwargs: Any):
        super().__init__(*args, **kwargs)
        self.serves: dict[Process, ServedCertificate] = {}
        """The certificate of each started node."""
        self.files: dict[Process, Files] = {}
        self.transport = Transport()
        """Connection settings of the running hook."""
        self.handshake_errors: list[str] = []
        """Handshakes that failed on an untrusted CA or a missing client certificate."""
        self._issuers: dict[str, str] = {}
        """CA by certificate name."""
        self._bundles: dict[str, tuple[str, ...]] = {}
        """CAs by bundle name."""
        self._links: set[tuple[Process, Process]] = set()
        self._starts: dict[str, FencedStart] = {}
        """Restarted primaries that are still fenced, by host."""
        self._started_at: dict[str, float] = {}
        """Start time of Redis, by host."""

    # Operations of the charm

    def write_files(self, name: str, cluster_state: ClusterState) -> None:
        """Simulate writing a container's TLS files."""
        files = self.files.setdefault((name, cluster_state.host), Files())
        authorities = tls_rollout.authorities(cluster_state)
        bundle = digest(tls_rollout.node_bundle(cluster_state))
        self._bundles[bundle] = authorities
        files.names |= {bundle}
        if cluster_state.tls.material:
            self.issue(cluster_state.tls.material)
            files.names |= {cluster_state.tls.material.name}
        serves = tls_rollout.redis_tls if name == c.REDIS else tls_rollout.sentinel_tls
        files.serves = serves(cluster_state) or PLAIN
        files.transport = (
            tls_rollout.transport(cluster_state) if cluster_state.tls.active else Transport()
        )

    def issue(self, material: Material) -> None:
        self._issuers[material.name] = material.ca

    def switch(self, host: str, serves: ServedCertificate) -> None:
        """Change the TLS settings of a running Redis; open connections stay."""
        files = self.files[c.REDIS, host]
        assert serves == PLAIN or {serves.cert, serves.authorities} <= files.names, serves
        self.serves[c.REDIS, host] = serves

    def restart_sentinel(self, host: str, serves: ServedCertificate) -> None:
        sentinel = self.sentinels[host]
        self.kill(host, c.SENTINEL)
        self.start_sentinel(host, str(sentinel.primary), sentinel.quorum)
        assert self.serves[c.SENTINEL, host] == serves, "the files specify another certificate"

    def close_connections(self, host: str) -> None:
        """Close a Redis's client and Sentinel connections, and its link to the primary."""
        node = (c.REDIS, host)
        self._links = {
            (source, target)
            for source, target in self._links
            if source != node and (target != node or source[0] == c.REDIS)
        }

    # Node behaviour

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

    def _switch(self, sentinel: FakeSentinel, old: str, new: str) -> None:
        super()._switch(sentinel, old, new)
        self._drop_sentinel_links(sentinel.host, c.REDIS)

    def _drop_sentinel_links(self, host: str, *kinds: str) -> None:
        """Close a Sentinel's connections to the given kinds of node."""
        own = (c.SENTINEL, host)
        self._links = {(s, t) for s, t in self._links if s != own or t[0] not in kinds}

    def _start_as(self, node: FakeRedis, primary: str | None) -> None:
        super()._start_as(node, primary)
        self._started_at[node.host] = self.now
        if primary is None and node.keys and len(node.peers) > 1:
            self._starts[node.host] = FencedStart(node.settings[_GUARD])
            node.settings[_GUARD] = c.START_GUARD

    def _step(self) -> None:
        super()._step()
        for host, start in list(self._starts.items()):
            node = self.redises.get(host)
            if node is None or not node.running or node.settings[_GUARD] != c.START_GUARD:
                del self._starts[host]
            elif node.primary is not None or self._may_write(node, start):
                node.settings[_GUARD] = start.guard

    def _may_write(self, node: FakeRedis, start: FencedStart) -> bool:
        """Whether a majority of Sentinels reach a restarted primary and enough replicas synced.

        If so, the replicas that have not synced are made ineligible.
        """
        views = [
            self.sentinels[h]
            for h in node.peers
            if self.reaches(node.host, self.sentinels, h, by="agent")
        ]
        began = self._started_at[node.host]
        heard = [v for v in views if v.primary == node.host and v.ok_at > began]
        if len(heard) <= len(node.peers) / 2:
            start.heard_at = None
            return False
        start.heard_at = start.heard_at or self.now
        is_reported_down = any(
            v.primary == node.host and v.primary_is_down(self.now) for v in views
        )
        if is_reported_down and self.now - start.heard_at < _SDOWN_GRACE_S:
            return False
        if any(v.failover or v.epoch > heard[0].epoch for v in views):
            return False
        synced = self._synced_replicas(node.host)
        if len(synced) < int(start.guard):
            return False
        for host in {*node.peers} - {node.host, *synced}:
            if (other := self.redises.get(host)) is not None and other.running:
                other.settings["replica-priority"] = str(c.NOT_ELIGIBLE)
        return True

    def _info(self, node: FakeRedis) -> dict[str, Any]:
        uptime_s = int(self.now - self._started_at.get(node.host, self.now))
        return {**super()._info(node), "uptime_in_seconds": str(uptime_s)}

    def connects(self, source: Process, target: Process) -> bool:
        if (source, target) in self._links:
            return True
        kind, host = source
        served = self.serves.get(target, PLAIN)
        if kind == "agent":
            settings = self.files[c.REDIS, host].transport
            return self._can_handshake(
                source, settings.mode, settings.authorities.split("\n"), served
            )
        own = self.serves.get(source, PLAIN)
        trusted = self._bundles[own.authorities] if own.mode is Mode.TLS else ()
        if not self._can_handshake(source, own.mode, trusted, served):
            return False
        if not self._accepts(source, own.client_auth is not ClientAuth.OFF, served):
            return False
        if kind == c.REDIS:
            # A replica has only one replication link.
            self._links = {link for link in self._links if link[0] != source}
        self._links.add((source, target))
        return True

    def answer(self, client: FakeClient, command: tuple[Any, ...]) -> Any:
        kind = c.REDIS if client.port == c.REDIS_PORT else c.SENTINEL
        served = self.serves.get((kind, client.host), PLAIN)
        settings = self.transport
        if not self._can_handshake(
            ("charm", str(self.client_host)),
            settings.mode,
            settings.authorities.split("\n"),
            served,
        ):
            raise redis.ConnectionError("Connection closed by server.")
        answer = super().answer(client, command)
        if " ".join(map(str, command)).startswith("SENTINEL RESET"):
            self._drop_sentinel_links(client.host, c.REDIS, c.SENTINEL)
        return answer

    def _master_state(self, node: FakeSentinel) -> list[str]:
        state = super()._master_state(node)
        if not self.connects((c.SENTINEL, node.host), (c.REDIS, str(node.primary))):
            state[state.index("flags") + 1] += ",disconnected"
        return state

    def _accepts(self, client: Process, presents: bool, served: ServedCertificate) -> bool:
        if presents or served.client_auth is not ClientAuth.REQUIRES:
            return True
        self.handshake_errors.append(f"{client} has no client certificate for {served.cert}")
        return False

    def _can_handshake(
        self, client: Process, mode: Mode, trusted: Collection[str], served: ServedCertificate
    ) -> bool:
        if served.mode is Mode.PLAIN:
            return mode is not Mode.TLS
        if mode is Mode.PLAIN:
            return False
        issuer = self._issuers[served.cert]
        if issuer not in trusted:
            self.handshake_errors.append(f"{client} does not trust {issuer} of {served.cert}")
        return issuer in trusted
