# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ACL of relation users, on real Redis and Sentinel."""

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import product
from typing import Any

import pytest
import redis
from redis.exceptions import NoPermissionError

import constants as c
from core.acl_policy import acl
from core.acl_policy.acl import NO_PASSWORD, AnonymousAccess, User
from decisions.security import password_rotation
from tests.functional.helpers import client_commands as commands
from tests.functional.helpers.addresses import UNUSED_HOST
from tests.functional.helpers.client_commands import DENIED_IN_SCRIPT
from tests.functional.helpers.pod_agent import hand_over, handover_lock
from tests.functional.helpers.real_cluster import (
    ACCESS,
    APP,
    CREDENTIALS,
    TIMEOUT_S,
    Node,
    RealCluster,
    login,
    wait_until,
)
from workload import node_users

USER, PASSWORD = "relation-1", "client-pw"


@contextmanager
def relation_user(*nodes: Node) -> Iterator[None]:
    """Keep a relation user on the Redis and the Sentinel of each node during the block."""
    for node, kind in product(nodes, c.NODE_PORTS):
        rules = ("reset", "on", f">{PASSWORD}", *acl.RULES[kind].split())
        node.client(c.NODE_PORTS[kind]).execute_command("ACL", "SETUSER", USER, *rules)
    yield
    for node, port in product(nodes, c.NODE_PORTS.values()):
        node.client(port).execute_command("ACL", "DELUSER", USER)


@pytest.fixture
def node(shared_node: Node) -> Iterator[Node]:
    with relation_user(shared_node):
        yield shared_node


@pytest.fixture
def cluster(real_cluster: RealCluster) -> Iterator[RealCluster]:
    with relation_user(*real_cluster.nodes.values()):
        yield real_cluster


def allows_anonymous(host: str) -> bool:
    """Return whether Redis accepts commands without a password."""
    with login(host) as node:
        try:
            return bool(node.execute_command("ROLE"))
        except redis.RedisError:
            return False


def dry_run(node: redis.Redis, command: str) -> str:
    return str(node.execute_command("ACL DRYRUN", USER, *command.split()))


def test_client_may_run_every_harmless_redis_command(node: Node):
    admin = node.client()
    for command in (*commands.REDIS_ALLOWED, *commands.REDIS_WITH_ALL_KEYS):
        assert dry_run(admin, command) == "OK", command
    for command in commands.REDIS_DENIED:
        assert dry_run(admin, command) != "OK", command


@pytest.mark.extended
def test_client_may_ask_sentinel_for_topology(cluster: RealCluster):
    node = cluster.primary_node
    admin = node.client(c.SENTINEL_PORT)
    for command in commands.SENTINEL_ALLOWED:
        assert dry_run(admin, command) == "OK", command
    for command in commands.SENTINEL_DENIED:
        assert dry_run(admin, command) != "OK", command
    client = login(node.host, USER, PASSWORD, c.SENTINEL_PORT)
    named: Any = client.execute_command("SENTINEL GET-MASTER-ADDR-BY-NAME", APP)
    assert named[0] == node.host
    # The replies must contain no password.
    replies = str(client.execute_command("SENTINEL MASTERS"))
    replies += str(client.execute_command("SENTINEL REPLICAS", APP))
    assert not any(CREDENTIALS[name] in replies for name in CREDENTIALS.passwords)


def test_script_has_no_more_permissions_than_its_caller(node: Node):
    client = login(node.host, USER, PASSWORD)
    assert client.eval("return redis.call('set', KEYS[1], 'x')", 1, "key") == "OK"
    for inner in (
        "'publish', '__sentinel__:hello', 'x'",
        f"'publish', '{c.HANDOVER_CHANNEL}', 'x'",
        "'flushall'",
    ):
        with pytest.raises(redis.ResponseError, match=DENIED_IN_SCRIPT):
            client.eval(f"return redis.call({inner})", 0)
    assert client.get("key") == "x"


@pytest.mark.extended
def test_common_client_commands_work(cluster: RealCluster):
    client = login(cluster.primary, USER, PASSWORD)
    with client.pipeline(transaction=True) as pipe:
        pipe.set("a", 1)
        pipe.incr("a")
        assert pipe.execute() == [True, 2]
    listener = client.pubsub()
    listener.psubscribe("news.*")
    listener.subscribe("plain")
    confirmations: list[Any] = [listener.get_message(timeout=TIMEOUT_S) for _ in range(2)]
    assert {each["type"] for each in confirmations} == {"psubscribe", "subscribe"}
    assert client.publish("news.today", "x") == 1
    message: Any = listener.get_message(timeout=TIMEOUT_S)
    assert message["data"] == "x"
    listener.close()
    client.execute_command("SELECT", 5)
    assert client.execute_command("WAIT", 2, 60_000) == 2
    client.set("b", 1)
    assert list(client.scan_iter("b*")) == ["b"]
    assert client.info("replication")["role"] == "master"


def test_caches_and_job_queues_work(node: Node):
    client = login(node.host, USER, PASSWORD)
    client.client_setname("worker")
    # An rq worker finds its own address with CLIENT LIST.
    assert "worker" in [each["name"] for each in client.client_list()]
    client.execute_command("SELECT", 5)
    client.mset({"cache:a": 1, "cache:b": 2})
    assert sorted(client.keys("cache:*")) == ["cache:a", "cache:b"]
    client.rpush("cache:list", "b", "a")
    assert client.sort("cache:list", alpha=True, get=["cache:*"]) == ["1", "2"]
    assert client.flushdb() and not client.keys("*")


def test_job_queue_loads_calls_and_deletes_its_function_library(node: Node):
    client = login(node.host, USER, PASSWORD)
    code = "redis.register_function('push', function(k) return redis.call('rpush', k[1], 1) end)"
    assert client.function_load(f"#!lua name=queue\n{code}", replace=True) == "queue"
    assert "push" in str(client.function_list("queue"))
    assert client.fcall("push", 1, "queue:jobs") == 1
    assert client.function_delete("queue")


def test_client_cannot_block_handover(node: Node):
    client = login(node.host, USER, PASSWORD)
    hidden = client.pubsub()
    # A subscription to the handover channel acts as the handover lock. Clients are denied
    # SUBSCRIBE on it, and their pattern subscriptions must not count as a lock.
    hidden.psubscribe("*")
    hidden.psubscribe(c.HANDOVER_CHANNEL)
    with pytest.raises(NoPermissionError):
        client.execute_command("SUBSCRIBE", c.HANDOVER_CHANNEL)
    assert node.redis.view().handover_locks == 0
    with handover_lock(node):
        assert node.redis.view().handover_locks == 1
    hidden.close()


@pytest.mark.extended
def test_client_with_access_to_all_channels_cannot_block_handover(cluster: RealCluster):
    primary = cluster.primary
    everywhere = [node.client() for node in cluster.nodes.values()]
    for node in everywhere:
        node.execute_command("ACL", "SETUSER", USER, "&*")
    listeners = [login(primary, USER, PASSWORD).pubsub() for _ in range(3)]
    for listener in listeners:
        listener.subscribe(c.HANDOVER_CHANNEL)
        listener.get_message(timeout=TIMEOUT_S)
    assert cluster.nodes[primary].client().pubsub_numsub(c.HANDOVER_CHANNEL)[0][1] == 3
    assert cluster.redis(primary).view().handover_locks == 0
    # The pod agent must ignore these subscribers too.
    node = cluster.nodes[primary]
    with handover_lock(node):
        assert cluster.redis(primary).view().handover_locks == 1
        assert hand_over(node) == 1
        assert "another handover" in node.log("hand-over")
    assert hand_over(node) == 0
    for listener in listeners:
        listener.close()


@pytest.mark.extended
def test_removed_user_is_disconnected_from_every_node(cluster: RealCluster):
    for host in cluster.hosts:
        for kind, port in ((c.REDIS, c.REDIS_PORT), (c.SENTINEL, c.SENTINEL_PORT)):
            client = login(host, USER, PASSWORD, port)
            assert client.ping()
            connection = client.connection_pool.get_connection()
            node_users.remove_users(host, kind, [USER], ACCESS)
            with pytest.raises(redis.ConnectionError):
                connection.send_command("PING")
                connection.read_response()
            with pytest.raises(redis.AuthenticationError):
                login(host, USER, PASSWORD, port).ping()
    wait_until(cluster.is_settled, "the cluster is settled")


@pytest.mark.parametrize("kind", c.NODE_PORTS)
def test_connections_are_closed_only_when_all_passwords_are_replaced(node: Node, kind: str):
    def accept(*passwords: str) -> None:
        rule = acl.AclRule(USER, tuple(map(acl.digest, passwords)), acl.RULES[kind])
        node_users.set_users(node.host, kind, [rule], ACCESS)

    connection = login(
        node.host, USER, PASSWORD, c.NODE_PORTS[kind]
    ).connection_pool.get_connection()
    accept("second", PASSWORD)
    accept("second")
    connection.send_command("PING")
    assert connection.read_response() == "PONG"
    accept("third")
    with pytest.raises(redis.ConnectionError):
        connection.send_command("PING")
        connection.read_response()
    assert login(node.host, USER, "third", c.NODE_PORTS[kind]).ping()


def test_anonymous_access_is_restricted_and_disabling_it_disconnects_clients(shared_node: Node):
    host = shared_node.host
    opened = password_rotation.with_relation_users(
        CREDENTIALS, {}, (), AnonymousAccess(acl.REDIS_CLIENT_RULES, 0)
    )
    entries = {entry.name: entry for entry in opened.acl(c.REDIS)}
    (protected_default,) = [e for e in CREDENTIALS.acl(c.REDIS) if e.name == "default"]
    with pytest.raises(redis.AuthenticationError):
        login(host).ping()
    assert not allows_anonymous(host) and not allows_anonymous(UNUSED_HOST)
    node_users.set_users(host, c.REDIS, [entries["admin"]], ACCESS)
    node_users.set_users(host, c.REDIS, [entries["default"]], ACCESS)
    assert node_users.read(host, c.REDIS, ACCESS).accepted["default"] == {NO_PASSWORD}
    assert allows_anonymous(host)
    inside = login(host)
    assert inside.set("key", "value") and inside.get("key") == "value"
    assert login(host, None, "whatever").ping()
    for command in ("CONFIG GET masterauth", "ACL LIST", "FLUSHALL", "FUNCTION FLUSH"):
        with pytest.raises(NoPermissionError):
            inside.execute_command(command)
    admin = login(host, "admin", CREDENTIALS["default"])
    assert admin.execute_command("ACL LIST")
    connection = inside.connection_pool.get_connection()
    node_users.set_users(host, c.REDIS, [protected_default], ACCESS, disconnect=True)
    # Anonymous clients must be disconnected before the default user regains full access.
    with pytest.raises(redis.ConnectionError):
        connection.send_command("ACL", "LIST")
        connection.read_response()
    with pytest.raises(redis.AuthenticationError):
        login(host).ping()
    with pytest.raises(redis.AuthenticationError):
        login(host, None, "whatever").ping()
    assert login(host, None, CREDENTIALS["default"]).execute_command("ACL LIST")
    assert admin.ping()
    node_users.remove_users(host, c.REDIS, ["admin"], ACCESS)


@pytest.mark.extended
def test_user_applied_to_other_nodes_matches_their_acl_files(
    real_cluster: RealCluster,
):
    user = User(USER, by="an application", rights=acl.RULES)
    credentials = password_rotation.with_relation_users(CREDENTIALS, {user: PASSWORD}, gone=())
    host = real_cluster.replicas[0]
    for kind, port in ((c.REDIS, c.REDIS_PORT), (c.SENTINEL, c.SENTINEL_PORT)):
        (entry,) = [e for e in credentials.acl(kind) if e.name == USER]
        for _ in range(2):
            node_users.set_users(host, kind, [entry], ACCESS)
            assert login(host, USER, PASSWORD, port).ping()
        wanted = password_rotation.expected(credentials, kind).accepted
        assert node_users.read(host, kind, ACCESS).accepted == wanted
        node_users.remove_users(host, kind, [USER], ACCESS)
    assert USER not in real_cluster.nodes[host].host_path(c.SENTINEL_CONF).read_text()
