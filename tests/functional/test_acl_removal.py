# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""No pending command of a removed user runs.

Redis 7.2 and Valkey switch the connections of a deleted user to ``default``, and close them only
at the end of that iteration of the event loop.
"""

from collections.abc import Iterator, Sequence
from typing import Any

import pytest
import redis

import constants as c
from core.acl_policy import acl
from errors import RefusedError
from lab.waiting import wait_until
from redis_client import ask
from tests.functional.helpers.images import ACCESS, ALL_IMAGES, HOST, running
from tests.functional.helpers.real_cluster import TIMEOUT_S
from trials.redis_server import RedisServer
from workload import node_users

USER, PASSWORD = "relation-1-shop", "client-pw"
USERS = f"user {USER} on >{PASSWORD} {acl.rules('shop:*')[c.REDIS]}\n"
DEFAULT_USERS = {
    "administrator": ">admin-pw ~* &* +@all",
    "anonymous": f"nopass {acl.REDIS_CLIENT_RULES}",
}
DELETE_FOREIGN_KEY = ("EVAL", "return redis.call('DEL', 'foreign')", 0)
PAUSE = ("CLIENT", "PAUSE", 600_000, "WRITE")


@pytest.fixture(params=ALL_IMAGES)
def server(request: pytest.FixtureRequest) -> Iterator[RedisServer]:
    with running(request.param, users=USERS) as started:
        started.client.set("foreign", "value")
        yield started


@pytest.fixture(params=DEFAULT_USERS)
def client(request: pytest.FixtureRequest, server: RedisServer) -> Iterator[redis.Connection]:
    """Yield a connection of ``USER``, once for each role that ``default`` can have."""
    rules = DEFAULT_USERS[request.param].split()
    ask(server.client, "ACL SETUSER", "default", "reset", "on", *rules)
    connection = redis.Connection(
        HOST, server.port, username=USER, password=PASSWORD, socket_timeout=TIMEOUT_S
    )
    yield connection
    connection.disconnect()


def wait_until_blocked(server: RedisServer) -> None:
    wait_until(lambda: server.info("blocked_clients") == 1, "the client is blocked")


def remove_user_and_run(monkeypatch: pytest.MonkeyPatch, *command: str) -> None:
    """Remove ``USER``, and run ``command`` in the same iteration of Redis's event loop."""
    send = redis.Connection.send_packed_command

    def send_with_command(self: redis.Connection, chunks: Sequence[bytes], **options: Any) -> None:
        packet = b"".join(chunks)
        if b"DELUSER" in packet:
            packet += b"".join(self.pack_command(*command))
        send(self, [packet], **options)

    with monkeypatch.context() as patch:
        patch.setattr(redis.Connection, "send_packed_command", send_with_command)
        node_users.remove_users(HOST, c.REDIS, [USER], ACCESS)


@pytest.mark.parametrize(
    "commands",
    [[DELETE_FOREIGN_KEY], [("MULTI",), DELETE_FOREIGN_KEY, ("EXEC",)]],
    ids=["script", "transaction"],
)
def test_paused_command_of_removed_user_does_not_run(
    server: RedisServer,
    client: redis.Connection,
    monkeypatch: pytest.MonkeyPatch,
    commands: list[Any],
):
    *queued, last = commands
    for command in queued:
        client.send_command(*command)
        client.read_response()
    ask(server.client, *PAUSE)
    client.send_command(*last)
    wait_until_blocked(server)
    remove_user_and_run(monkeypatch, "CLIENT", "UNPAUSE")
    assert server.client.set("pause", "has ended")
    assert server.client.get("foreign") == "value"


def test_blocked_command_of_removed_user_does_not_run(
    server: RedisServer, client: redis.Connection, monkeypatch: pytest.MonkeyPatch
):
    pipeline = [("BLPOP", "shop:jobs", 0), DELETE_FOREIGN_KEY]
    client.send_packed_command(client.pack_commands(pipeline))
    wait_until_blocked(server)
    remove_user_and_run(monkeypatch, "RPUSH", "shop:jobs", "job")
    assert server.client.lrange("shop:jobs", 0, -1) == ["job"]
    assert server.client.get("foreign") == "value"


def test_users_are_removed_from_full_and_paused_replica_even_if_one_is_gone(server: RedisServer):
    admin = server.client
    admin.config_set("maxmemory", 1)
    ask(admin, "REPLICAOF", HOST, 0)
    ask(admin, *PAUSE)
    node_users.remove_users(HOST, c.REDIS, ["relation-0", USER], ACCESS)
    assert USER not in admin.acl_users()


def test_refused_removal_is_reported(server: RedisServer):
    ask(server.client, "ACL SETUSER", c.OPERATOR_USER, "-acl|deluser")
    with pytest.raises(RefusedError, match="NOPERM"):
        node_users.remove_users(HOST, c.REDIS, [USER], ACCESS)
