# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent bounds the buffers of clients by the container's memory limit."""

import contextlib
import re
import socket

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.values.server_setup import Setting, Setup, SetupView
from tests.functional.helpers.pod_agent import ClusterFactory, start_single
from tests.functional.helpers.real_cluster import CREDENTIALS, Node, wait_until

MIB = 2**20
LIMIT = 128 * MIB
"""The memory limit that the pod agent sees. Nothing enforces it."""
MAXMEMORY = LIMIT * c.DEFAULT_MEMORY_PERCENT // 100
BOUND_WHEN_FULL = 38 * MIB


def bounds(node: Node) -> tuple[int, ...]:
    """Return the bound of all clients together, and the bound of one client's replies."""
    settings = node.redis.view(c.CLIENT_BOUNDS).settings
    return tuple(int(settings[name].split()[0]) for name in c.CLIENT_BOUNDS)


@pytest.fixture
def node(make_cluster: ClusterFactory) -> Node:
    cluster = make_cluster(1)
    (node,) = cluster.nodes.values()
    cgroup = node.directory / "sys/fs/cgroup"
    cgroup.mkdir(parents=True)
    (cgroup / "memory.max").write_text(str(LIMIT))
    node.config = replace(node.config, settings=(("maxmemory", str(MAXMEMORY)),))
    node.write_files()
    start_single(cluster)
    wait_until(lambda: all(bounds(node)), "clients are bounded", timeout_s=20)
    return node


def sentinel_connections(client: redis.Redis) -> set[str]:
    return {each["id"] for each in client.client_list() if each["user"] == c.SENTINEL_USER}


@pytest.mark.extended
@pytest.mark.parametrize(
    ("request_text", "clients"),
    [
        # Newer servers send the reply to GET without a copy, which would need no memory.
        pytest.param("GETRANGE value 0 -1\r\n" * 10, 40, id="readers"),
        pytest.param("GET value\r\n" * 400, 1, id="pipeline"),
        pytest.param("SUBSCRIBE news\r\n", 20, id="subscribers"),
    ],
)
def test_slow_clients_are_evicted_and_writes_continue(node: Node, request_text: str, clients: int):
    with node.client() as client, contextlib.ExitStack() as stack:
        client.set("value", "x" * MIB)
        wait_until(lambda: len(sentinel_connections(client)) == 2, "Sentinel has connected")
        before = sentinel_connections(client)
        for _ in range(clients):
            slow = stack.enter_context(socket.create_connection((node.host, c.REDIS_PORT)))
            slow.sendall(f"AUTH {CREDENTIALS['default']}\r\n{request_text}".encode())
        for _ in range(200):
            client.publish("news", "x" * 100_000)
        wait_until(
            lambda: "Evicting client" in (log := node.log("redis")) or "buffer limits" in log,
            "Redis logs a closed client",
        )
        assert client.set("key", 1)
        assert client.info("memory")["used_memory_peak"] < MAXMEMORY
        assert sentinel_connections(client) == before


@pytest.mark.extended
def test_idle_connections_give_a_stalled_reader_no_room(node: Node):
    login = f"AUTH {CREDENTIALS['default']}\r\n".encode()
    with node.client() as client, contextlib.ExitStack() as stack:
        client.set("value", "x" * (MIB - 100))
        for _ in range(900):
            link = stack.enter_context(socket.create_connection((node.host, c.REDIS_PORT)))
            link.sendall(login)
            assert link.recv(100) == b"+OK\r\n"
        wait_until(lambda: client.info()["mem_clients_normal"] < 4 * MIB, "the buffers shrink")
        link.sendall(b"GET value\r\n" * (MAXMEMORY // MIB))
        wait_until(
            lambda: "Evicting client" in (log := node.log("redis")) or "buffer limits" in log,
            "Redis logs a closed client",
        )
        assert client.set("key", 1)


def test_transaction_with_huge_reply_is_ended(node: Node):
    with node.client() as client:
        client.set("value", "x" * MIB)
        transaction = client.pipeline()
        for _ in range(400):
            transaction.get("value")
        with pytest.raises(redis.ConnectionError):
            transaction.execute()
        assert client.info("memory")["used_memory_peak"] < MAXMEMORY
    # Valkey 9.2 reaches the bound of all clients first.
    closed = re.compile("for overcoming of output buffer limits|Evicting client")
    wait_until(lambda: closed.search(node.log("redis")), "the log names the limit")


@pytest.mark.extended
def test_value_of_a_fifth_of_the_limit_is_written_and_read(node: Node):
    value = "x" * (LIMIT // 5)
    with node.client() as client:
        assert client.set("value", value, ex=600)
        assert client.get("value") == value
    room = MAXMEMORY - len(value)
    wait_until(lambda: max(bounds(node)) < room, "the bound follows the data")
    with node.client() as client:
        assert client.get("value") == value


@pytest.mark.extended
def test_agent_is_exempt_from_eviction(node: Node):
    def lasting() -> list[dict[str, str]]:
        with node.client() as client:
            own = (each for each in client.client_list() if each["user"] == c.OPERATOR_USER)
            # A new connection has age 1 as soon as the clock's second changes.
            return [each for each in own if int(each["age"]) > 1]

    wait_until(lasting, "the agent has lasting connections")
    assert all("e" in each["flags"] for each in lasting())


@pytest.mark.extended
def test_redis_conf_overrides_bound_until_its_line_is_removed(node: Node):
    setup = Setup(settings=(Setting(c.CLIENT_BOUND_SETTING, "0"),))
    node.write_files(setup=SetupView(recorded=setup))
    node.restart_redis()
    wait_until(lambda: bounds(node)[1], "replies are bounded")
    assert bounds(node)[0] == 0
    node.write_files()
    wait_until(lambda: all(bounds(node)), "the agent sets both bounds")


def test_bound_follows_data_unless_changed_by_hand(node: Node):
    with node.client() as client:
        for number in range(60):
            client.setrange(f"filler:{number}", MIB - 100, "x")
        wait_until(lambda: bounds(node) == (BOUND_WHEN_FULL,) * 2, "the bounds fall")
        client.config_set(c.CLIENT_BOUND_SETTING, 0)
        client.flushall()
    wait_until(lambda: bounds(node)[1] > BOUND_WHEN_FULL, "the bound of replies rises")
    assert bounds(node)[0] == 0
