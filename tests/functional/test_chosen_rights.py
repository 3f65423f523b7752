# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a user with chosen rights may do on the real server of each image."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest
import redis

import constants as c
from core import acl, commands, rights
from core.access import Access
from lab.client import cache
from lab.images import image
from tests.functional.helpers import client_commands
from tests.functional.helpers.addresses import BLOCK
from tests.functional.helpers.real_cluster import CREDENTIALS, patiently
from workload import node_users
from workload.redis_node import RedisNode, ask, connect

HOST = f"{BLOCK}.61"
ACCESS = Access("redis-k8s", "pw")
USER, PASSWORD = "chosen", "a-long-password"
OF_THE_CHARM = (
    *client_commands.REDIS_DENIED,
    *("ACL SETUSER operator off", "ACL LIST", "CONFIG GET masterauth", "CONFIG SET port 1"),
    *("REPLICAOF NO ONE", "PSYNC ? -1", "MODULE LIST", "FUNCTION FLUSH", "MONITOR"),
    *("PUBLISH __sentinel__:hello x", f"SUBSCRIBE {c.HANDOVER_CHANNEL}", "PSUBSCRIBE *"),
    *(f"SUBSCRIBE {c.YIELD_CHANNEL}", f"PUBLISH {c.YIELD_CHANNEL} x"),
)


@pytest.fixture(scope="module", params=["redis-7.0", "redis-8.0", "valkey-8.1", "valkey-9"])
def server(request: pytest.FixtureRequest) -> Iterator[redis.Redis]:
    program = "valkey-server" if request.param.startswith("valkey") else "redis-server"
    command = [] if os.geteuid() == 0 else ["unshare", "--map-root-user"]
    command += ["chroot", str(Path(image(request.param, cache()).root)), program]
    command += ["--bind", HOST, "--save", "", "--user", c.OPERATOR_USER, "on", ">pw", "+@all"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            patiently(lambda: RedisNode(HOST, ACCESS).view().is_primary, "it answers")
            with connect(HOST, c.REDIS_PORT, ACCESS) as client:
                yield client
        finally:
            process.terminate()


def credentials_with(rules: str) -> acl.Credentials:
    user = rights.of_operator(USER, [acl.digest(PASSWORD)], rights.parse(rules))
    return replace(CREDENTIALS, operator_users=(user,))


def give(server: redis.Redis, rules: str) -> Callable[[str], bool]:
    """Create the user; return whether it may run a command."""
    node_users.set_users(HOST, c.REDIS, credentials_with(rules).acl(c.REDIS)[-1:], ACCESS)
    return lambda command: ask(server, "ACL DRYRUN", USER, *command.split()) == "OK"


@pytest.mark.parametrize(
    "rules",
    [
        "allkeys allchannels +@all",
        "~* &_* &redis* +@slow +@fast +client +script +@pubsub",
        "+get (allkeys allchannels allcommands)",
    ],
)
def test_no_rule_reaches_what_is_the_charms(server: redis.Redis, rules: str):
    may = give(server, rules)
    assert may("SET a b")
    assert [command for command in OF_THE_CHARM if may(command)] == []


@pytest.mark.parametrize(
    ("rules", "allowed", "denied"),
    [
        ("~* +@read", "GET a, KEYS *, SORT_RO a, PING, SELECT 1, INFO, ROLE", "SET a b, FLUSHDB"),
        ("~a:* -@all +incr", "INCR a:1, CLIENT SETNAME x", "INCR b, GET a:1, SORT a:1"),
        ("%R~* +@all", "GET a, KEYS *", "SET a b, FLUSHDB"),
        ("~a:* +@all -del", "SORT a:1", "DEL a:1, KEYS *, RANDOMKEY, FLUSHDB, CLIENT LIST"),
        ("~a ~* ~b +@all -@dangerous", "SET c d", "KEYS *, FLUSHDB, SORT a"),
        ("~a +get (~b +set)", "GET a, SET b c", "SET a c, GET b"),
        ("&n:* &x +@pubsub", "PSUBSCRIBE n:*, PUBLISH x y", "PUBLISH xy z"),
        ("~* +get +json.get (~a +set -@json)", "GET a", "SET b c"),
    ],
)
def test_a_user_may_do_what_was_chosen(server: redis.Redis, rules: str, allowed: str, denied: str):
    may = give(server, rules)
    assert [command for command in allowed.split(", ") if not may(command)] == []
    assert [command for command in denied.split(", ") if may(command)] == []
    with connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, USER)) as client:
        assert client.ping()


def test_a_follower_may_replicate_and_ask_for_the_writes_and_no_more(server: redis.Redis):
    credentials = replace(CREDENTIALS, follower_password=PASSWORD)
    rule = credentials.acl_file()[-1]
    assert rule == credentials.acl(c.REDIS)[-1]
    node_users.set_users(HOST, c.REDIS, [rule], ACCESS)
    needed = ["PSYNC ? -1", "REPLCONF ACK 1", "PING", "INFO", f"SUBSCRIBE {c.YIELD_CHANNEL}"]
    others = ["GET a", "SET a b", "SUBSCRIBE news", "CLIENT PAUSE 1", *OF_THE_CHARM]
    allowed = {
        command
        for command in (*needed, *others)
        if ask(server, "ACL DRYRUN", c.FOLLOWER_USER, *command.split()) == "OK"
    }
    assert allowed == set(needed)


def test_the_server_says_which_commands_it_knows(server: redis.Redis):
    known = node_users.known_commands(HOST, ACCESS)
    assert commands.EVERYWHERE - known == set()
    assert "+gett" in rights.unknown_to(known, "+get (+gett)")
    is_new = not RedisNode(HOST, ACCESS).view().version.startswith("7.0")
    assert ("waitaof" in known) == is_new
    if is_new:
        assert give(server, "-@connection +waitaof")("WAITAOF 0 0 0")


@pytest.mark.parametrize(
    ("rules", "may_get"), [("~* +get +json.get (+@json)", True), ("~* +@all -json.del", False)]
)
def test_a_server_without_a_module_takes_the_rules_of_the_file(
    server: redis.Redis, rules: str, may_get: bool
):
    rule = credentials_with(rules).acl_file()[-1]
    ask(server, "ACL SETUSER", USER, "reset", *rule.rights.split())
    assert (ask(server, "ACL DRYRUN", USER, "GET", "a") == "OK") == may_get
