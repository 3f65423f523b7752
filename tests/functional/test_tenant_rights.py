# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a user with a prefix may do on a real Redis and a real Sentinel, and whose keys it sees."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
import redis
from redis.exceptions import NoPermissionError

import constants as c
from core import acl
from core.acl import User
from decisions import password_rotation
from tests.functional.helpers import client_commands as commands
from tests.functional.helpers.real_cluster import (
    ACCESS,
    APP,
    CREDENTIALS,
    ONCE,
    PATIENCE_S,
    RealCluster,
    patiently,
)
from workload import node_users

USER, OTHER = "relation-1-0123456789abcdef", "relation-2-v0"
PASSWORD = "tenant-pw"
PREFIXES = {USER: "shop:*", OTHER: "forum:"}
ODD = {"relation-3-r": "redis-k8s", "relation-3-u": "_", "relation-3-own": "__sentinel__:"}
"""Prefixes that channels of the cluster's own begin with, or that begin so."""


@pytest.fixture
def users(real_cluster: RealCluster) -> Iterator[None]:
    """Users as requests bring them, on every node."""
    relation_users = {
        User(name, by="an application", rights=acl.rules(prefix)): PASSWORD
        for name, prefix in (PREFIXES | ODD).items()
    }
    credentials = password_rotation.with_relation_users(CREDENTIALS, relation_users, gone=())
    names = {user.name for user in relation_users}
    for host in real_cluster.hosts:
        for kind in (c.REDIS, c.SENTINEL):
            entries = [entry for entry in credentials.acl(kind) if entry.name in names]
            node_users.set_users(host, kind, entries, ACCESS)
    yield
    for host in real_cluster.hosts:
        for kind in (c.REDIS, c.SENTINEL):
            for name in names:
                node_users.remove_user(host, kind, name, ACCESS)
    patiently(real_cluster.is_at_rest, "it is at rest")


def login(host: str, user: str = USER, port: int = c.REDIS_PORT) -> redis.Redis:
    return redis.Redis(
        host,
        port,
        username=user,
        password=PASSWORD,
        decode_responses=True,
        socket_timeout=PATIENCE_S,
        retry=ONCE,
    )


def dry_run(node: redis.Redis, command: str, user: str = USER) -> str:
    return str(node.execute_command("ACL DRYRUN", user, *command.split()))


def on_own(command: str) -> str:
    """Return a command with a key and a channel of the user's own."""
    return " ".join(f"shop:{w}" if w in ("key", "news") else w for w in command.split())


def test_tenant_may_run_every_harmless_command_on_its_own_keys(
    real_cluster: RealCluster, users: None
):
    node = real_cluster.nodes[real_cluster.primary].client()
    foreign = ("SUBSCRIBE redis", "SUBSCRIBE redis-k8", "SUBSCRIBE __key", "PUBLISH redis:")
    for command in commands.REDIS_ALLOWED:
        if not command.startswith((*foreign, "PSUBSCRIBE")):
            assert dry_run(node, on_own(command)) == "OK", command
    for command in (*commands.REDIS_DENIED, *commands.REDIS_WITH_ALL_KEYS):
        assert dry_run(node, on_own(command)) != "OK", command
    assert dry_run(node, "PSUBSCRIBE shop:*") == "OK"


def test_tenant_cannot_access_keys_and_channels_of_others(real_cluster: RealCluster, users: None):
    node = real_cluster.nodes[real_cluster.primary].client()
    for command in (
        *("GET forum:a", "SET forum:a x", "DEL forum:a", "GET a", "EVAL x 1 forum:a"),
        *("SORT forum:a", "SORT shop:a STORE forum:b"),
        *("RENAME shop:a forum:a", "COPY forum:a shop:a", "MGET shop:a forum:a", "GET shop"),
        *("SUBSCRIBE forum:news", "SSUBSCRIBE forum:news", "PUBLISH forum:news x", "SUBSCRIBE a"),
        *("PSUBSCRIBE *", "PSUBSCRIBE forum:*", "PSUBSCRIBE sho*", "PSUBSCRIBE __sentinel__:*"),
    ):
        assert dry_run(node, command) != "OK", command
    assert dry_run(node, "GET forum:a", OTHER) == "OK"
    shop, forum = login(real_cluster.primary), login(real_cluster.primary, OTHER)
    assert shop.set("shop:a", "mine") and forum.set("forum:a", "theirs")
    with pytest.raises(NoPermissionError):
        shop.get("forum:a")
    # Nor by a script, in another database or in a transaction.
    with pytest.raises(redis.ResponseError, match="executing the script can't"):
        shop.eval("return redis.call('get', 'forum:a')", 0)
    # Nor where SORT looks them up.
    shop.rpush("shop:list", "a")
    with pytest.raises(redis.ResponseError, match="denied"):
        shop.sort("shop:list", get=["forum:*"])
    shop.execute_command("SELECT", 3)
    with pytest.raises(NoPermissionError):
        shop.execute_command("GET", "forum:a")
    listener, heard = shop.pubsub(), forum.pubsub()
    listener.psubscribe("shop:*")
    heard.subscribe("forum:news")
    for each in (listener, heard):
        each.get_message(timeout=PATIENCE_S)
    assert shop.publish("shop:news", "x") == 1
    message: Any = listener.get_message(timeout=PATIENCE_S)
    assert (message["channel"], message["data"]) == ("shop:news", "x")
    assert heard.get_message(timeout=0.2) is None
    listener.close()
    heard.close()


@pytest.mark.parametrize("user", ODD)
def test_no_prefix_grants_an_internal_channel(real_cluster: RealCluster, users: None, user: str):
    node = real_cluster.nodes[real_cluster.primary].client()
    for channel in (c.HANDOVER_CHANNEL, "__sentinel__:hello"):
        for command in ("SUBSCRIBE", "SSUBSCRIBE", "PSUBSCRIBE"):
            assert dry_run(node, f"{command} {channel}", user) != "OK", command
        assert dry_run(node, f"PUBLISH {channel} x", user) != "OK"
    prefix = ODD[user].removesuffix("*")
    assert dry_run(node, f"GET {prefix}key", user) == "OK"
    # What begins as they do is left out with them.
    opens = dry_run(node, f"SUBSCRIBE {prefix}news", user) == "OK"
    assert opens is (user != "relation-3-own")


def test_tenant_may_ask_sentinel_for_the_topology(real_cluster: RealCluster, users: None):
    node = real_cluster.nodes[real_cluster.primary].client(c.SENTINEL_PORT)
    for command in commands.SENTINEL_ALLOWED:
        assert dry_run(node, command) == "OK", command
    for command in commands.SENTINEL_DENIED:
        assert dry_run(node, command) != "OK", command
    client = login(real_cluster.primary, port=c.SENTINEL_PORT)
    named: Any = client.execute_command("SENTINEL GET-MASTER-ADDR-BY-NAME", APP)
    assert named[0] == real_cluster.primary


def test_tenant_user_is_loaded_from_the_acl_file_at_start(real_cluster: RealCluster, users: None):
    """What the file says in one line is what the orders make of it."""
    listed: Any = real_cluster.nodes[real_cluster.primary].client().execute_command("ACL LIST")
    (rule,) = [r for r in listed if r.split()[1] == USER]
    words = rule.split()
    assert "~shop:*" in words and "&shop:*" in words and "&*" not in words and "~*" not in words
    # By one who is removed everything is lost at once.
    client = login(real_cluster.primary)
    connection = client.connection_pool.get_connection()
    node_users.remove_user(real_cluster.primary, c.REDIS, USER, ACCESS)
    with pytest.raises(redis.ConnectionError):
        connection.send_command("PING")
        connection.read_response()
    with pytest.raises(redis.AuthenticationError):
        login(real_cluster.primary).ping()
    user = User(USER, by="an application", rights=acl.rules(PREFIXES[USER]))
    credentials = password_rotation.with_relation_users(CREDENTIALS, {user: PASSWORD}, gone=())
    (entry,) = [each for each in credentials.acl(c.REDIS) if each.name == USER]
    node_users.set_users(real_cluster.primary, c.REDIS, [entry], ACCESS)
