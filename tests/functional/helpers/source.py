# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Source servers for standby tests, and helpers that play the charm's role."""

import contextlib
import random
import select
import socket
import threading
from collections.abc import Callable, Iterator

import redis
from msgspec.structs import replace

import constants as c
from core.values.standby import Order, Source, SourceReport, StandbyPromotion, StandbyView
from decisions.data.standby import agent_source
from tests.functional.helpers.addresses import EXTERNAL_HOST
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, RealCluster, wait_until
from trials.redis_server import RedisServer
from workload import agent_reports

SOURCE = Source(address=f"{EXTERNAL_HOST}:{c.REDIS_PORT}", user="mover", password="a pass#word")
REPLICATION_RULES = ("+psync", "+replconf", "+ping", "+info")
type SourceFactory = Callable[..., RedisServer]


def start_source(*options: str, port: int = c.REDIS_PORT, image: str = "") -> RedisServer:
    """Start a Redis outside the application, from which the user of ``SOURCE`` may replicate."""
    user = ("--user", SOURCE.user, "on", f">{SOURCE.password}", *REPLICATION_RULES)
    return RedisServer(*user, *options, host=EXTERNAL_HOST, port=port, image=image)


def allow(source: RedisServer, *rights: str) -> None:
    """Replace the ACL rules of the user of ``SOURCE``, until the server restarts."""
    rules = ("reset", "on", f">{SOURCE.password}", *rights)
    source.client.execute_command("ACL", "SETUSER", SOURCE.user, *rules)


def write_guard(source: RedisServer) -> str:
    return source.client.config_get("min-replicas-to-write")["min-replicas-to-write"]


class Balancer:
    """A TCP load balancer that sends each connection to a random server, like a Service."""

    PORT = 7000
    SOURCE = replace(SOURCE, address=f"{EXTERNAL_HOST}:{PORT}")

    def __init__(self, *servers: RedisServer):
        self.servers = servers
        self._random = random.Random(1)
        self._listener = socket.create_server((EXTERNAL_HOST, self.PORT), backlog=128)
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
            with socket.create_connection((EXTERNAL_HOST, port)) as server:
                other = {client: server, server: client}
                while True:
                    for ready in select.select(other, [], [])[0]:
                        if not (data := ready.recv(65536)):
                            return
                        other[ready].sendall(data)


def set_epoch(
    cluster: RealCluster, epoch: int, source: Source = SOURCE, confirmed: str = ""
) -> str:
    """Configure the nodes as a standby of ``source``, as the charm does; return the source's ID.

    ``epoch`` counts the switches into and out of standby mode. At 0 the pod agent only checks the
    source. At an odd value it replicates from the source. At a later even value the standby has
    been promoted, and the agent watches the former source for writes.
    """
    order = Order(epoch - 1 + epoch % 2, "secret:1", confirmed, is_ready=True) if epoch else None
    view = StandbyView(epoch, order, "secret:1", source)
    for node in cluster.nodes.values():
        state = replace(node.state, standby=view, is_leader=True)
        node.sentinel.set_quorum(state.quorum_setting)
    for node in cluster.nodes.values():
        node.write_files(standby=view, is_leader=True)
    return agent_source(state).id


def read_report(node: Node) -> SourceReport:
    path = node.host_path(c.SOURCE_REPORT)
    return agent_reports.source(path.read_text()) if path.exists() else SourceReport("", 0)


def wait_for_report(node: Node, predicate: Callable[[SourceReport], object]) -> SourceReport:
    """Return the first report that satisfies ``predicate``; the next one may not."""
    found = read_report(node)

    def is_expected() -> object:
        nonlocal found
        found = read_report(node)
        return predicate(found)

    try:
        wait_until(is_expected, "the report is as expected")
    except AssertionError as e:
        raise AssertionError(found) from e
    return found


def promote(node: Node, *force: str, quiet_s: float = 1) -> StandbyPromotion | str:
    """Run the promote command, and return its result, or its log if it fails.

    A test that expects writes to be detected passes a long ``quiet_s``, as its writer may stall.
    The first write ends the quiet period.
    """
    (node.directory / "promote.log").unlink(missing_ok=True)
    node.set(quietPeriod=quiet_s)
    code = node.spawn(c.AGENT, "promote", *force, log="promote").wait(timeout=TIMEOUT_S)
    return node.log("promote") if code else agent_reports.standby_promotion(node.log("promote"))


def accepts_writes(client: redis.Redis) -> bool:
    try:
        return bool(client.set("probe", 1))
    except redis.ResponseError as e:
        assert "read only replica" in str(e) or "NOREPLICAS" in str(e)
        return False


def assert_replicates(cluster: RealCluster, source_server: RedisServer, key: str) -> None:
    source_server.client.set(key, 1)
    wait_until(lambda: all(key in cluster.keys(h) for h in cluster.hosts), f"all nodes have {key}")


@contextlib.contextmanager
def counter_writer(client: redis.Redis) -> Iterator[list[int]]:
    """Increment a counter in a thread. The yielded list holds the last acknowledged value."""
    last, ended = [0], threading.Event()

    def count() -> None:
        while not ended.wait(0.001):
            with contextlib.suppress(redis.ResponseError):
                last[0] = client.incr("count")

    thread = threading.Thread(target=count)
    thread.start()
    try:
        wait_until(lambda: last[0], "the first write is acknowledged")
        yield last
    finally:
        ended.set()
        thread.join()


@contextlib.contextmanager
def source_sentinel(primary: RedisServer) -> Iterator[redis.Redis]:
    """Run a single Sentinel for a source. With quorum 2, it fails over only on request."""
    conf = f"sentinel monitor old {EXTERNAL_HOST} {primary.port} 2\n"
    with RedisServer(host=EXTERNAL_HOST, port=c.SENTINEL_PORT, sentinel=conf) as sentinel:
        hello = "__sentinel__:hello"
        wait_until(lambda: primary.client.pubsub_numsub(hello)[0][1], "Sentinel is connected")
        yield sentinel.client
