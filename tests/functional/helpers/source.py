# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Source servers for standby tests, and helpers that play the charm's role."""

from __future__ import annotations

import contextlib
import random
import select
import socket
import subprocess
import threading
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import redis

import constants as c
from core.following import FollowingView, Order, Promotion, SourceReport
from core.source import Source
from decisions.following import agent_source
from tests.functional.helpers.addresses import OUTSIDER
from tests.functional.helpers.real_cluster import ONCE, PATIENCE_S, Node, RealCluster, patiently
from trials.servers import server_of
from workload import agent_reports

SOURCE = Source(address=f"{OUTSIDER}:{c.REDIS_PORT}", user="mover", password="a pass#word")
TO_REPLICATE = ("+psync", "+replconf", "+ping", "+info")


class Bare:
    """A Redis outside the application, without automatic snapshots."""

    def __init__(self, folder: Path, *options: str, port: int = c.REDIS_PORT, image: str = ""):
        folder.mkdir(exist_ok=True)
        self.port = port
        self._command = [*(server_of(image) if image else ["redis-server"]), "--port", str(port)]
        self._command += ["--bind", OUTSIDER, "--protected-mode", "no", "--dir", str(folder)]
        self._command += ["--save", "", "--repl-diskless-sync-delay", "0", *options]
        self.client = redis.Redis(
            OUTSIDER, port, decode_responses=True, retry=ONCE, socket_timeout=PATIENCE_S
        )
        self.start()

    def start(self) -> None:
        self._process = subprocess.Popen(self._command, stdout=subprocess.DEVNULL)
        patiently(self.client.ping, "the source answers")
        self.allow(*TO_REPLICATE)

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def allow(self, *rights: str) -> None:
        rules = ("reset", "on", f">{SOURCE.password}", *rights)
        self.client.execute_command("ACL", "SETUSER", SOURCE.user, *rules)

    def replicate(self, primary: Bare) -> None:
        """Replicate from ``primary``, and wait until the link is up."""
        self.client.config_set("replica-announce-ip", OUTSIDER)
        self.client.replicaof(OUTSIDER, primary.port)
        patiently(
            lambda: self.client.info()["master_link_status"] == "up", "the replica is in sync"
        )

    @property
    def guard(self) -> str:
        return self.client.config_get("min-replicas-to-write")["min-replicas-to-write"]


class Balancer:
    """A TCP load balancer that sends each connection to a random server, like a Service."""

    PORT = 7000
    SOURCE = replace(SOURCE, address=f"{OUTSIDER}:{PORT}")

    def __init__(self, *servers: Bare):
        self.servers = servers
        self._random = random.Random(1)
        self._listener = socket.create_server((OUTSIDER, self.PORT), backlog=128)
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                port = self._random.choice(self.servers).port
                threading.Thread(target=self._serve, args=(client, port), daemon=True).start()

    @staticmethod
    def _serve(client: socket.socket, port: int) -> None:
        with contextlib.suppress(OSError), client:
            with socket.create_connection((OUTSIDER, port)) as server:
                other = {client: server, server: client}
                while True:
                    for ready in select.select(other, [], [])[0]:
                        if not (data := ready.recv(65536)):
                            return
                        other[ready].sendall(data)


def tell(cluster: RealCluster, term: int, source: Source = SOURCE, confirmed: str = "") -> str:
    """Configure the nodes for a standby term, as the charm does, and return the source's ID.

    Term 0 checks the source, an odd term replicates it, and an even term monitors it for writes.
    """
    order = Order(term - 1 + term % 2, "secret:1", confirmed, is_ready=True) if term else None
    view = FollowingView(term, order, "secret:1", source)
    for node in cluster.nodes.values():
        state = replace(node.state, following=view, is_leader=True)
        node.sentinel.set_quorum(state.quorum_setting)
    for node in cluster.nodes.values():
        node.write_files(following=view, is_leader=True)
    return agent_source(state).id


def report(node: Node) -> SourceReport:
    path = node.inside(c.SOURCE_REPORT)
    return agent_reports.source(path.read_text()) if path.exists() else SourceReport("", 0)


def until_report(node: Node, predicate: Callable[[SourceReport], object]) -> SourceReport:
    try:
        patiently(lambda: bool(predicate(report(node))), "the report is as expected")
    except AssertionError as e:
        raise AssertionError(report(node)) from e
    return report(node)


def promote(node: Node, *force: str, quiet_s: float = 1) -> Promotion | str:
    """Run the promote command, and return its result, or its log if it fails.

    A test that expects writes to be detected passes a long ``quiet_s``, as its writer may stall.
    The first write ends the quiet period.
    """
    (node.directory / "promote.log").unlink(missing_ok=True)
    node.set(quiet=quiet_s)
    code = node.spawn(c.AGENT, "promote", *force, log="promote").wait(timeout=PATIENCE_S)
    return node.log("promote") if code else agent_reports.promotion(node.log("promote"))


def accepts_writes(client: redis.Redis) -> bool:
    try:
        return bool(client.set("probe", 1))
    except redis.ResponseError as e:
        assert "read only replica" in str(e) or "NOREPLICAS" in str(e)
        return False


def has_all(cluster: RealCluster, bare: Bare, key: str) -> None:
    bare.client.set(key, 1)
    patiently(lambda: all(key in cluster.keys(h) for h in cluster.hosts), f"all have {key}")


@contextlib.contextmanager
def counting(client: redis.Redis) -> Iterator[list[int]]:
    """Increment a counter in the background; the yielded list holds the last acknowledged value."""
    last, ended = [0], threading.Event()

    def count() -> None:
        while not ended.wait(0.001):
            with contextlib.suppress(redis.ResponseError):
                last[0] = client.incr("count")

    thread = threading.Thread(target=count)
    thread.start()
    try:
        yield last
    finally:
        ended.set()
        thread.join()


@contextlib.contextmanager
def sentinel_of(primary: Bare, folder: Path) -> Iterator[redis.Redis]:
    """Run a single Sentinel for a source. With quorum 2, it fails over only on request."""
    conf = folder / "sentinel.conf"
    lines = [f"bind {OUTSIDER}", f"dir {folder}", "protected-mode no"]
    lines += [f"sentinel monitor old {OUTSIDER} {primary.port} 2", ""]
    conf.write_text("\n".join(lines))
    command = ["redis-server", str(conf), "--sentinel"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            hello = "__sentinel__:hello"
            patiently(lambda: primary.client.pubsub_numsub(hello)[0][1], "Sentinel is connected")
            yield redis.Redis(OUTSIDER, c.SENTINEL_PORT, decode_responses=True, retry=ONCE)
        finally:
            process.kill()
