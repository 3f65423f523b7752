# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent keeps clients from exhausting the connections of Redis and Sentinel."""

import asyncio
import contextlib
import threading
from collections.abc import Iterator

import pytest
import redis
from msgspec.structs import replace

import constants as c
from tests.functional.helpers.real_cluster import CREDENTIALS, Node, RealCluster, wait_until

CLIENT_LIMIT = 100
"""The client connection limit in these tests."""
FLOOD_SIZE = 1500
"""The number of flooding clients, which exceeds maxclients."""


@pytest.fixture
def limited_cluster(real_cluster: RealCluster) -> Iterator[RealCluster]:
    """Yield the cluster with a low client connection limit."""
    setting = {"maxclients": str(CLIENT_LIMIT + c.CLIENTS_ROOM)}
    before = {host: node.config for host, node in real_cluster.nodes.items()}
    for node in real_cluster.nodes.values():
        node.config = replace(node.config, settings=tuple(setting.items()))
        node.write_files()
        node.redis.set(setting)
    yield real_cluster
    for host, node in real_cluster.nodes.items():
        node.config = before[host]
        node.write_files()
        node.redis.set({"maxclients": "10000"})


async def _hold_connection(host: str, port: int) -> None:
    """Hold a connection open, and reconnect whenever the server closes it."""
    user = "default" if port == c.REDIS_PORT else "sentinel-default"
    login = f"AUTH default {CREDENTIALS[user]}\r\n".encode()
    while True:
        with contextlib.suppress(OSError):
            reader, writer = await asyncio.open_connection(host, port)
            try:
                writer.write(login)
                while await reader.read(100):
                    pass
            finally:
                writer.close()
        await asyncio.sleep(0.1)


@contextlib.contextmanager
def connection_flood(host: str, port: int = c.REDIS_PORT) -> Iterator[None]:
    loop = asyncio.new_event_loop()

    async def connect_all() -> None:
        await asyncio.gather(*(_hold_connection(host, port) for _ in range(FLOOD_SIZE)))

    def run() -> None:
        with contextlib.suppress(asyncio.CancelledError):
            loop.run_until_complete(task)
        loop.close()

    task = loop.create_task(connect_all())
    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        loop.call_soon_threadsafe(task.cancel)
        thread.join()


def connections(node: Node) -> int:
    with node.client() as client:
        return int(client.info("clients")["connected_clients"])


@pytest.mark.extended
def test_restarted_primary_accepts_writes_during_connection_flood(limited_cluster: RealCluster):
    node = limited_cluster.primary_node
    with node.client() as first:
        number = first.client_id()
        with connection_flood(node.host):
            wait_until(lambda: connections(node) > 2 * CLIENT_LIMIT, "the flood has connected")
            wait_until(lambda: connections(node) < 2 * CLIENT_LIMIT, "excess clients are closed")
            assert first.client_id() == number
            node.restart_redis()
            with limited_cluster.writer() as writer:
                writer.wait_for_writes()


def test_clients_cannot_exhaust_sentinel_connections(new_node: Node):
    base = new_node.host_path(c.SENTINEL_BASE)
    usual = f"maxclients {10000 + c.CLIENTS_ROOM}"
    base.write_text(base.read_text().replace(usual, f"maxclients {CLIENT_LIMIT + c.CLIENTS_ROOM}"))
    new_node.start_sentinel(c.AGENT, "run-sentinel")
    wait_until(lambda: new_node.sentinel.view() is not None, "Sentinel answers the charm")
    with new_node.client(c.SENTINEL_PORT) as first:
        number = first.client_id()
        wait_until(
            lambda: any(each["cmd"] == "info" for each in first.client_list()),
            "the pod agent has opened its connection",
        )
        with connection_flood(new_node.host, c.SENTINEL_PORT):
            wait_until(
                lambda: first.info()["total_connections_received"] > FLOOD_SIZE,
                "the flood has connected",
            )
            wait_until(
                lambda: first.info()["connected_clients"] < 2 * CLIENT_LIMIT,
                "excess clients are closed",
            )
            wait_until(lambda: new_node.sentinel.view() is not None, "the charm can connect")
            assert first.client_id() == number


def test_replica_disconnects_writers_and_keeps_readers(real_cluster: RealCluster):
    node = real_cluster.replica_nodes[0]
    writes = {
        "command": lambda client: client.set("k", 1),
        "script": lambda client: client.eval("return redis.call('set', 'k', 1)", 0),
        "transaction": lambda client: client.pipeline().set("k", 1).execute(),
    }
    with node.client() as reader:
        reader_id = reader.client_id()
        for name, write in writes.items():
            with node.client() as writer:
                writer_id = str(writer.client_id())
                with pytest.raises(redis.ResponseError, match="read only"):
                    write(writer)
                wait_until(
                    lambda closed=writer_id: all(e["id"] != closed for e in reader.client_list()),
                    f"the connection with the {name} is closed",
                )
        assert reader.client_id() == reader_id
