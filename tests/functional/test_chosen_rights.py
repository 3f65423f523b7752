# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a user with chosen rights may do on the real server of each image."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest
import redis

import constants as c
from core import acl, commands, rights
from core.access import Access
from tests.functional.helpers import client_commands
from tests.functional.helpers.image_server import ACCESS, HOST, IMAGES, running
from tests.functional.helpers.real_cluster import CREDENTIALS, PATIENCE_S
from workload import node_users
from workload.redis_node import RedisNode, ask, connect

USER, PASSWORD = "chosen", "a-long-password"
OF_THE_CHARM = (
    *client_commands.REDIS_DENIED,
    *("ACL SETUSER operator off", "ACL LIST", "CONFIG GET masterauth", "CONFIG SET port 1"),
    *("REPLICAOF NO ONE", "PSYNC ? -1", "MODULE LIST", "FUNCTION FLUSH", "MONITOR"),
    *("PUBLISH __sentinel__:hello x", f"SUBSCRIBE {c.HANDOVER_CHANNEL}"),
    *(f"SUBSCRIBE {c.YIELD_CHANNEL}", f"PUBLISH {c.YIELD_CHANNEL} x"),
)


@pytest.fixture(scope="module", params=IMAGES)
def server(request: pytest.FixtureRequest) -> Iterator[redis.Redis]:
    with running(request.param) as client:
        yield client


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
        ("~a:* &* +@all", "PSUBSCRIBE *, PSUBSCRIBE /0.celery.pidbox", "GET b"),
        ("&* +@all -psubscribe", "SUBSCRIBE a", "PSUBSCRIBE *, PSUBSCRIBE a*"),
        ("&* +publish (&a* +psubscribe)", "PSUBSCRIBE a*", "PSUBSCRIBE *"),
        ("&redis* +@pubsub", "PSUBSCRIBE redis*, PUBLISH redis1 y", "PSUBSCRIBE *"),
        ("&__key*__:* +@pubsub", "PSUBSCRIBE __key*__:*", "PSUBSCRIBE *, SUBSCRIBE a"),
        ("~* -@all", "PING", "GET a, CLIENT LIST"),
        ("~* +get +json.get (~a +set -@json)", "GET a", "SET b c"),
    ],
)
def test_a_user_may_do_what_was_chosen(server: redis.Redis, rules: str, allowed: str, denied: str):
    may = give(server, rules)
    assert [command for command in allowed.split(", ") if not may(command)] == []
    assert [command for command in denied.split(", ") if may(command)] == []
    with connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, USER)) as client:
        assert client.ping()


def test_a_user_with_all_channels_gets_keyspace_notifications_by_pattern(server: redis.Redis):
    give(server, "~* &* +@all")
    ask(server, "CONFIG SET", "notify-keyspace-events", "E$")
    with connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, USER)) as client:
        with client.pubsub() as listener:
            listener.psubscribe("__keyevent@0__:*")
            assert listener.get_message(timeout=PATIENCE_S)
            # The charm sets the user again, as for another password.
            give(server, "~* &* +@all")
            client.set("watched", "x")
            message = listener.get_message(timeout=PATIENCE_S)
    assert message and (message["channel"], message["data"]) == ("__keyevent@0__:set", "watched")


def test_a_request_with_a_prefix_cannot_listen_to_other_channels(server: redis.Redis):
    user = rights.of_request(USER, "a:*", rights.parse("allchannels +@all", "a:"), version=1)
    ask(server, "ACL SETUSER", USER, "reset", *user.rights[c.REDIS].split())
    assert ask(server, "ACL DRYRUN", USER, "PSUBSCRIBE", "a:*") == "OK"
    assert ask(server, "ACL DRYRUN", USER, "PSUBSCRIBE", "*") != "OK"
    user = rights.of_request(USER, "__s*", rights.parse("+@all", "__s"), version=1)
    ask(server, "ACL SETUSER", USER, "reset", *user.rights[c.REDIS].split())
    assert ask(server, "ACL DRYRUN", USER, "PSUBSCRIBE", "__s*") != "OK"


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
    known = node_users.known_commands(HOST, ACCESS).known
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
