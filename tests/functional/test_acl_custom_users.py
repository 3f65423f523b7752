# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Custom ACL rules, on the real server of each image."""

from collections.abc import Callable, Iterator

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl, acl_rules, commands
from core.values.access import Access
from errors import RefusedError
from redis_client import ask, connect
from tests.functional.helpers import client_commands
from tests.functional.helpers.images import ACCESS, HOST, IMAGES, running
from tests.functional.helpers.real_cluster import CREDENTIALS, TIMEOUT_S
from workload import node_users
from workload.redis_node import RedisNode

USER, PASSWORD = "chosen", "a-long-password"
RESERVED_COMMANDS = (
    *client_commands.REDIS_DENIED,
    *("ACL SETUSER operator off", "ACL LIST", "CONFIG GET masterauth", "CONFIG SET port 1"),
    *("REPLICAOF NO ONE", "PSYNC ? -1", "MODULE LIST", "FUNCTION FLUSH", "MONITOR"),
    *("PUBLISH __sentinel__:hello x", f"SUBSCRIBE {c.HANDOVER_CHANNEL}"),
    *(f"SUBSCRIBE {c.FENCE_CHANNEL}", f"PUBLISH {c.FENCE_CHANNEL} x"),
)


@pytest.fixture(scope="module", params=IMAGES)
def server(request: pytest.FixtureRequest) -> Iterator[redis.Redis]:
    with running(request.param) as started:
        yield started.client


def credentials_with(rules: str) -> acl.Credentials:
    user = acl_rules.custom_user(USER, [acl.digest(PASSWORD)], acl_rules.parse(rules))
    return replace(CREDENTIALS, operator_users=(user,))


def create_user(server: redis.Redis, rules: str) -> Callable[[str], bool]:
    """Create the user, and return a predicate for whether it may run a command."""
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
def test_custom_rules_never_grant_reserved_commands(server: redis.Redis, rules: str):
    is_allowed = create_user(server, rules)
    assert is_allowed("SET a b")
    assert [command for command in RESERVED_COMMANDS if is_allowed(command)] == []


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
        (
            "%R~* +slowlog +latency +cluster",
            "SLOWLOG GET, SLOWLOG LEN, LATENCY LATEST, LATENCY HISTORY a, LATENCY HISTOGRAM, "
            "LATENCY GRAPH a, LATENCY DOCTOR, CLUSTER INFO, CLUSTER SLOTS, CLUSTER NODES",
            "SLOWLOG RESET, LATENCY RESET, CLUSTER RESET, CLUSTER FAILOVER, CONFIG GET *",
        ),
        ("~a:* +latency|latest", "LATENCY LATEST", "LATENCY DOCTOR, SLOWLOG LEN"),
        ("~* +@all +slowlog -slowlog|get", "SLOWLOG LEN", "SLOWLOG GET, LATENCY LATEST"),
        ("~* +slowlog|get -@dangerous +latency", "LATENCY LATEST", "SLOWLOG GET"),
        ("~* -@all", "PING", "GET a, CLIENT LIST"),
        ("-@all +publish &a", "PUBLISH a x, HELLO 3", "CLIENT TRACKING on BCAST, WAIT 1 1"),
        ("~* +@all -function|delete", "FUNCTION LOAD x, FUNCTION LIST", "FUNCTION DELETE x"),
        ("%R~* ~a:* +@all", "FCALL x 0", "FUNCTION LOAD x, FUNCTION LIST, FUNCTION DELETE x"),
        ("~a:* +function|load", "FUNCTION LOAD x", "FUNCTION LIST, FUNCTION DELETE x"),
        ("~a:* +function", "FUNCTION LIST, FUNCTION DELETE x", "FUNCTION FLUSH, FUNCTION DUMP"),
        ("~* +get +json.get (~a +set -@json)", "GET a", "SET b c"),
    ],
)
def test_custom_rules_allow_and_deny_expected_commands(
    server: redis.Redis, rules: str, allowed: str, denied: str
):
    is_allowed = create_user(server, rules)
    assert [command for command in allowed.split(", ") if not is_allowed(command)] == []
    assert [command for command in denied.split(", ") if is_allowed(command)] == []
    with connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, USER)) as client:
        assert client.ping()


def test_monitoring_commands_show_no_password_of_the_charm(server: redis.Redis):
    create_user(server, "%R~* +slowlog +latency +cluster")
    secrets = [*CREDENTIALS.passwords.values(), PASSWORD]
    rules = [rule for rule in CREDENTIALS.acl(c.REDIS) if rule.name == c.REPLICATION_USER]
    password = CREDENTIALS[c.REPLICATION_USER]
    ask(server, "CONFIG SET", "slowlog-log-slower-than", 0, "slowlog-max-len", 1000)
    # Every way in which the charm, its agent and the servers send a password or its hash.
    node_users.set_users(HOST, c.REDIS, rules, ACCESS)
    node_users.use(HOST, c.REDIS, "masterauth", password, ACCESS)
    node_users.read(HOST, c.REDIS, ACCESS)
    with connect(HOST, c.REDIS_PORT, Access("redis-k8s", password, c.REPLICATION_USER)) as client:
        ask(client, "HELLO", 2, "AUTH", c.REPLICATION_USER, password)
    with connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, USER)) as client:
        queries = ("SLOWLOG GET -1", "LATENCY LATEST", "LATENCY HISTOGRAM", "LATENCY DOCTOR")
        shown = str([ask(client, *query.split()) for query in queries])
        with pytest.raises(redis.ResponseError, match="cluster support disabled"):
            ask(client, "CLUSTER", "NODES")
    ask(server, "CONFIG SET", "slowlog-log-slower-than", 10_000)
    assert all(word in shown for word in ("SETUSER", "masterauth", "HELLO", "(redacted)"))
    assert [each for each in secrets if each in shown or acl.digest(each) in shown] == []


def test_user_with_all_channels_gets_keyspace_notifications_by_pattern(server: redis.Redis):
    create_user(server, "~* &* +@all")
    ask(server, "CONFIG SET", "notify-keyspace-events", "E$")
    with connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, USER)) as client:
        with client.pubsub() as listener:
            listener.psubscribe("__keyevent@0__:*")
            assert listener.get_message(timeout=TIMEOUT_S)
            # The subscription must survive reapplying the user, as in a password change.
            create_user(server, "~* &* +@all")
            client.set("watched", "x")
            message = listener.get_message(timeout=TIMEOUT_S)
    assert message and (message["channel"], message["data"]) == ("__keyevent@0__:set", "watched")


def test_user_with_prefix_cannot_subscribe_to_other_channels(server: redis.Redis):
    user = acl_rules.request_user(
        USER, "a:*", acl_rules.parse("allchannels +@all", "a:"), version=1
    )
    node_users.set_users(HOST, c.REDIS, [acl.AclRule(USER, (), user.rights[c.REDIS])], ACCESS)
    assert ask(server, "ACL DRYRUN", USER, "PSUBSCRIBE", "a:*") == "OK"
    assert ask(server, "ACL DRYRUN", USER, "PSUBSCRIBE", "*") != "OK"
    user = acl_rules.request_user(USER, "__s*", acl_rules.parse("+@all", "__s"), version=1)
    node_users.set_users(HOST, c.REDIS, [acl.AclRule(USER, (), user.rights[c.REDIS])], ACCESS)
    assert ask(server, "ACL DRYRUN", USER, "PSUBSCRIBE", "__s*") != "OK"


def test_refused_user_does_not_hold_back_the_next_one(server: redis.Redis):
    create_user(server, "~* +@all")
    narrowed = credentials_with("~* +get").acl(c.REDIS)[-1]
    with pytest.raises(RefusedError, match="no-such-rule"):
        node_users.set_users(
            HOST, c.REDIS, [acl.AclRule("a", (), "no-such-rule"), narrowed], ACCESS
        )
    assert ask(server, "ACL DRYRUN", USER, "SET", "key", "value") != "OK"


def test_standby_user_may_only_replicate_and_request_fencing(server: redis.Redis):
    credentials = replace(CREDENTIALS, standby_password=PASSWORD)
    rule = credentials.acl_file()[-1]
    assert rule == credentials.acl(c.REDIS)[-1]
    node_users.set_users(HOST, c.REDIS, [rule], ACCESS)
    needed = ["PSYNC ? -1", "REPLCONF ACK 1", "PING", "INFO", f"SUBSCRIBE {c.FENCE_CHANNEL}"]
    others = ["GET a", "SET a b", "SUBSCRIBE news", "CLIENT PAUSE 1", *RESERVED_COMMANDS]
    allowed = {
        command
        for command in (*needed, *others)
        if ask(server, "ACL DRYRUN", c.STANDBY_USER, *command.split()) == "OK"
    }
    assert allowed == set(needed)


def test_known_commands_match_server_version(server: redis.Redis):
    known = node_users.known_commands(HOST, ACCESS).known
    assert commands.PORTABLE - known == set()
    assert "+gett" in acl_rules.unknown_rule_error(known, "+get (+gett)")
    is_new = not RedisNode(HOST, ACCESS).view().version.startswith("7.0")
    assert ("waitaof" in known) == is_new
    if is_new:
        assert create_user(server, "-@connection +waitaof")("WAITAOF 0 0 0")


@pytest.mark.parametrize(
    ("rules", "may_get"), [("~* +get +json.get (+@json)", True), ("~* +@all -json.del", False)]
)
def test_acl_file_rules_load_on_server_without_module(
    server: redis.Redis, rules: str, may_get: bool
):
    rule = credentials_with(rules).acl_file()[-1]
    ask(server, "ACL SETUSER", USER, "reset", *rule.rights.split())
    assert (ask(server, "ACL DRYRUN", USER, "GET", "a") == "OK") == may_get
