# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The ACL of a tenant, a user restricted to a key prefix, on real Redis and Sentinel."""

from collections.abc import Iterator
from typing import Any

import pytest
import redis
from redis.exceptions import NoPermissionError

import constants as c
from core.acl_policy import acl
from core.acl_policy.acl import User
from decisions.security import password_rotation
from tests.functional.helpers import client_commands as commands
from tests.functional.helpers.client_commands import DENIED_IN_SCRIPT
from tests.functional.helpers.real_cluster import ACCESS, APP, CREDENTIALS, TIMEOUT_S, Node, login
from workload import node_users

USER, OTHER = "relation-1-0123456789abcdef", "relation-2-v0"
PASSWORD = "tenant-pw"
PREFIXES = {USER: "shop:*", OTHER: "forum:"}
OVERLAPPING = {"relation-3-r": "redis-k8s", "relation-3-u": "_", "relation-3-own": "__sentinel__:"}
"""Users whose prefixes overlap with the names of internal channels."""


@pytest.fixture
def node(shared_node: Node) -> Iterator[Node]:
    """Yield a node whose Redis and Sentinel have the tenants' users."""
    relation_users = {
        User(name, by="an application", rights=acl.rules(prefix)): PASSWORD
        for name, prefix in (PREFIXES | OVERLAPPING).items()
    }
    credentials = password_rotation.with_relation_users(CREDENTIALS, relation_users, gone=())
    names = {user.name for user in relation_users}
    for kind in c.NODE_PORTS:
        entries = [entry for entry in credentials.acl(kind) if entry.name in names]
        node_users.set_users(shared_node.host, kind, entries, ACCESS)
    yield shared_node
    for port in c.NODE_PORTS.values():
        shared_node.client(port).execute_command("ACL", "DELUSER", *names)


def dry_run(node: redis.Redis, command: str, user: str = USER) -> str:
    return str(node.execute_command("ACL DRYRUN", user, *command.split()))


def with_prefix(command: str) -> str:
    """Add the tenant's prefix to the key or channel of a command."""
    return " ".join(f"shop:{w}" if w in ("key", "news") else w for w in command.split())


def test_tenant_may_run_every_harmless_command_on_its_own_keys(node: Node):
    admin = node.client()
    foreign = ("SUBSCRIBE redis", "SUBSCRIBE redis-k8", "SUBSCRIBE __key", "PUBLISH redis:")
    for command in commands.REDIS_ALLOWED:
        if not command.startswith((*foreign, "PSUBSCRIBE")):
            assert dry_run(admin, with_prefix(command)) == "OK", command
    for command in (*commands.REDIS_DENIED, *commands.REDIS_WITH_ALL_KEYS):
        assert dry_run(admin, with_prefix(command)) != "OK", command
    assert dry_run(admin, "PSUBSCRIBE shop:*") == "OK"


def test_tenant_cannot_access_keys_and_channels_of_others(node: Node):
    admin = node.client()
    for command in (
        *("GET forum:a", "SET forum:a x", "DEL forum:a", "GET a", "EVAL x 1 forum:a"),
        *("SORT forum:a", "SORT shop:a STORE forum:b"),
        *("RENAME shop:a forum:a", "COPY forum:a shop:a", "MGET shop:a forum:a", "GET shop"),
        *("SUBSCRIBE forum:news", "SSUBSCRIBE forum:news", "PUBLISH forum:news x", "SUBSCRIBE a"),
        *("PSUBSCRIBE *", "PSUBSCRIBE forum:*", "PSUBSCRIBE sho*", "PSUBSCRIBE __sentinel__:*"),
    ):
        assert dry_run(admin, command) != "OK", command
    assert dry_run(admin, "GET forum:a", OTHER) == "OK"
    shop, forum = login(node.host, USER, PASSWORD), login(node.host, OTHER, PASSWORD)
    assert shop.set("shop:a", "mine") and forum.set("forum:a", "theirs")
    with pytest.raises(NoPermissionError):
        shop.get("forum:a")
    # A script cannot read another tenant's keys.
    with pytest.raises(redis.ResponseError, match=DENIED_IN_SCRIPT):
        shop.eval("return redis.call('get', 'forum:a')", 0)
    # SORT ... GET cannot read another tenant's keys.
    shop.rpush("shop:list", "a")
    with pytest.raises(redis.ResponseError, match="denied"):
        shop.sort("shop:list", get=["forum:*"])
    shop.execute_command("SELECT", 3)
    with pytest.raises(NoPermissionError):
        shop.execute_command("GET", "forum:a")
    listener, other_listener = shop.pubsub(), forum.pubsub()
    listener.psubscribe("shop:*")
    other_listener.subscribe("forum:news")
    for each in (listener, other_listener):
        each.get_message(timeout=TIMEOUT_S)
    assert shop.publish("shop:news", "x") == 1
    message: Any = listener.get_message(timeout=TIMEOUT_S)
    assert (message["channel"], message["data"]) == ("shop:news", "x")
    assert other_listener.get_message(timeout=0.2) is None
    listener.close()
    other_listener.close()


@pytest.mark.parametrize("user", OVERLAPPING)
def test_no_prefix_grants_internal_channel(node: Node, user: str):
    admin = node.client()
    for channel in (c.HANDOVER_CHANNEL, "__sentinel__:hello"):
        for command in ("SUBSCRIBE", "SSUBSCRIBE", "PSUBSCRIBE"):
            assert dry_run(admin, f"{command} {channel}", user) != "OK", command
        assert dry_run(admin, f"PUBLISH {channel} x", user) != "OK"
    prefix = OVERLAPPING[user].removesuffix("*")
    assert dry_run(admin, f"GET {prefix}key", user) == "OK"
    # A prefix inside an internal namespace grants no channels at all.
    for command in (f"SUBSCRIBE {prefix}news", f"PSUBSCRIBE {prefix}*"):
        assert (dry_run(admin, command, user) == "OK") is (user != "relation-3-own"), command


def test_tenant_may_ask_sentinel_for_topology(node: Node):
    admin = node.client(c.SENTINEL_PORT)
    for command in commands.SENTINEL_ALLOWED:
        assert dry_run(admin, command) == "OK", command
    for command in commands.SENTINEL_DENIED:
        assert dry_run(admin, command) != "OK", command
    client = login(node.host, USER, PASSWORD, c.SENTINEL_PORT)
    named: Any = client.execute_command("SENTINEL GET-MASTER-ADDR-BY-NAME", APP)
    assert named[0] == node.host


def test_tenant_is_limited_to_its_prefix_and_disconnected_on_removal(node: Node):
    listed: Any = node.client().execute_command("ACL LIST")
    (rule,) = [r for r in listed if r.split()[1] == USER]
    words = rule.split()
    assert "~shop:*" in words and "&shop:*" in words and "&*" not in words and "~*" not in words
    # Removing the user closes its connections immediately.
    client = login(node.host, USER, PASSWORD)
    connection = client.connection_pool.get_connection()
    node_users.remove_users(node.host, c.REDIS, [USER], ACCESS)
    with pytest.raises(redis.ConnectionError):
        connection.send_command("PING")
        connection.read_response()
    with pytest.raises(redis.AuthenticationError):
        login(node.host, USER, PASSWORD).ping()
