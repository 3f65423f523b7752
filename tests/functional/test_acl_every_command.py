# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Each kind of user against the same rules on a plain Redis, for every command of the server."""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl, acl_rules, module_rules
from core.acl_policy.acl import AnonymousAccess, Credentials
from core.values.access import Access
from decisions.security.password_rotation import with_relation_users
from redis_client import ask, connect
from tests.functional.helpers.images import ACCESS, ALL_IMAGES, HOST, REPLICA_HOST, running
from tests.functional.helpers.real_cluster import CREDENTIALS
from trials.redis_server import RedisServer
from workload import node_users

USER, PLAIN, PASSWORD = "relation-1-v0", "plain", "a-long-password"
ARGUMENTS = ("shop:a", "forum:a", "1")
"""A key or channel within the prefix, one outside it, and a valid count of keys."""

# The commands that the charm adds and withholds, according to docs/reference/relations.md.
TO_CONNECT = set(
    """auth hello quit reset ping echo select readonly readwrite info role command client|id
    client|info client|getname client|setname client|setinfo client|capa""".split()
)
FUNCTIONS = {"function|load", "function|list", "function|delete"}
SHARED = {"script|flush", "script|kill", "script|debug"}
HARMLESS = {"info", "role", "sort", "sort_ro"}
READING_ALL = {"keys", "randomkey", "client|list"}
WITH_ALL_KEYS = READING_ALL | FUNCTIONS | {"flushdb"}
CHANNEL_LISTS = {"pubsub|channels", "pubsub|shardchannels"}


@pytest.fixture(scope="module", params=ALL_IMAGES)
def image(request: pytest.FixtureRequest) -> str:
    return request.param


@pytest.fixture(scope="module")
def server(image: str) -> Iterator[RedisServer]:
    with running(image) as started:
        yield started


def raw(client: redis.Redis, *words: str) -> Any:
    """Return a reply that redis-py has not converted."""
    connection = client.connection_pool.get_connection()
    try:
        connection.send_command(*words)
        return connection.read_response()
    finally:
        client.connection_pool.release(connection)


def described_commands(server: RedisServer) -> dict[str, list[Any]]:
    """Return ``COMMAND INFO`` of each command and subcommand that can be run."""
    names = ask(server.client, "COMMAND LIST")
    described = dict(zip(names, raw(server.client, "COMMAND", "INFO", *names), strict=True))
    return {n.lower(): info for n, info in described.items() if not info[9] or info[1] == -1}


def allowed(server: RedisServer, user: str) -> set[tuple[str, str]]:
    """Return each command that a user may run, with the word that fills its arguments."""
    pipeline, probes = server.client.pipeline(transaction=False), []
    for name, info in described_commands(server).items():
        words = name.split("|")
        for argument in ARGUMENTS:
            filled = words + [argument] * (abs(info[1]) - len(words))
            pipeline.execute_command("ACL DRYRUN", user, *filled)
            probes.append((name, argument))
    return {p for p, reply in zip(probes, pipeline.execute(), strict=True) if reply == "OK"}


def reserved(server: RedisServer) -> set[str]:
    names = {*raw(server.client, "ACL", "CAT", "admin")}
    names |= {*raw(server.client, "ACL", "CAT", "dangerous")}
    names |= {name for name in described_commands(server) if name.startswith("function|")}
    return ({name.lower() for name in names} | SHARED | {"randomkey"}) - HARMLESS


def of_relation(resource: str, rules: str = "") -> Credentials:
    parsed = rules and acl_rules.parse(rules, acl.prefix(resource))
    user = acl_rules.request_user(USER, resource, parsed, version=1)
    return with_relation_users(CREDENTIALS, {user: PASSWORD}, gone=())


def of_option(rules: str) -> Credentials:
    user = acl_rules.custom_user(USER, [acl.digest(PASSWORD)], acl_rules.parse(rules))
    return replace(CREDENTIALS, operator_users=(user,))


def create(server: RedisServer, credentials: Credentials, name: str = USER) -> None:
    """Create ``USER`` with the permissions that the charm gives to the user ``name``."""
    (rule,) = (each for each in credentials.acl(c.REDIS) if each.name == name)
    node_users.set_users(server.host, c.REDIS, [replace(rule, name=USER)], ACCESS)


def differences(server: RedisServer, rules: str) -> tuple[set[str], set[str], set[str]]:
    """Return the commands that ``USER`` gains and lacks, and all that the plain rules allow."""
    ask(server.client, "ACL SETUSER", PLAIN, "reset", "on", *rules.split())
    ours, plain = allowed(server, USER), allowed(server, PLAIN)
    gains, lacks, written = ({n for n, _ in each} for each in (ours - plain, plain - ours, plain))
    return gains, lacks, written


def check(server: RedisServer, rules: str, kept: set[str], withheld: set[str]) -> None:
    gains, lacks, written = differences(server, rules)
    assert {name for name in gains if not name.startswith("command|")} <= TO_CONNECT
    assert lacks == written & ((reserved(server) - kept) | withheld)


@pytest.mark.parametrize(
    ("rules", "kept"),
    [
        ("-@all +publish &shop:a", set()),
        ("~* +ping +info", set()),
        ("~* &* +@all", WITH_ALL_KEYS),
        ("~* +@read +@write +@connection", WITH_ALL_KEYS),
        ("%R~* &* +@all", READING_ALL),
        ("~* +@read +ping +info -@write -@keyspace -@admin", WITH_ALL_KEYS),
        ("~shop:* &shop:* +@all", set()),
        ("~shop:* +@read +@write +@keyspace -@dangerous", set()),
        ("~shop:* +@scripting +function", FUNCTIONS),
        ("~shop:* +get (~forum:* +@write)", set()),
    ],
)
def test_custom_user_has_its_rules_apart_from_reserved_commands(
    server: RedisServer, rules: str, kept: set[str]
):
    create(server, of_option(rules))
    check(server, rules, kept, withheld=set())


@pytest.mark.parametrize(
    ("resource", "rules", "kept", "withheld"),
    [
        ("*", "", WITH_ALL_KEYS, set()),
        ("*", "+@read +@pubsub", WITH_ALL_KEYS, set()),
        ("shop:*", "", set(), CHANNEL_LISTS),
        ("shop:*", "+@all", set(), CHANNEL_LISTS),
        ("shop:*", "+@read", set(), set()),
        ("shop:*", "+@pubsub +pubsub +function|load", {"function|load"}, set()),
    ],
)
def test_relation_user_has_its_rules_apart_from_reserved_commands(
    server: RedisServer, resource: str, rules: str, kept: set[str], withheld: set[str]
):
    create(server, of_relation(resource, rules))
    check(server, f"~{resource} &{resource} {rules or '+@all'}", kept, withheld)


def test_anonymous_user_has_all_but_reserved_commands(server: RedisServer):
    opened = replace(CREDENTIALS, anonymous=AnonymousAccess(acl.REDIS_CLIENT_RULES, since=1))
    create(server, opened, "default")
    check(server, "~* &* +@all", WITH_ALL_KEYS, withheld=set())


def test_system_and_standby_users_have_exactly_their_rules(server: RedisServer):
    credentials = replace(CREDENTIALS, standby_password=PASSWORD)
    users = {user.listed: user.rights[c.REDIS] for user in acl.TABLE if c.REDIS in user.rights}
    for name, rules in (users | {c.STANDBY_USER: acl.STANDBY_RULES}).items():
        create(server, credentials, name)
        assert differences(server, rules)[:2] == (set(), set()), name


def test_custom_user_may_connect_from_start_of_redis(server: RedisServer, image: str):
    credentials = of_option("-@all +publish &shop:a")
    assert module_rules.depends_on_server(credentials, has_modules=False)
    rule = module_rules.acl_file(credentials, False, node_users.known_commands(HOST, ACCESS))[-1]
    with running(image, users=f"user {USER} on {rule.rights}\n", host=REPLICA_HOST) as started:
        needed = TO_CONNECT & described_commands(started).keys()
        assert needed <= {name for name, _ in allowed(started, USER)}


def test_only_scans_show_keys_or_channels_of_another_prefix(server: RedisServer):
    """``CLIENT TRACKING`` is the other exception; it reports later changes."""
    create(server, of_relation("shop:*"))
    admin, commands, showing = server.client, described_commands(server), set()
    admin.set("forum:key", "forum:value")
    scans = commands.keys() & {"scan", "bless|scan"}
    if "bless|scan" in scans:
        raw(admin, "BLESS", "SET", "forum:key", "NO-EVICT")
    admin.function_load("#!lua name=forum\nredis.register_function('f', function() end)")
    with admin.pubsub() as listener:
        listener.subscribe("forum:news")
        listener.ssubscribe("forum:shard")
        assert listener.get_message(timeout=5) and listener.get_message(timeout=5)
        # Redis checks the keys that a command declares.
        for name in {name for name, _ in allowed(server, USER) if not commands[name][8]}:
            for arguments in ((), ("*",), ("0",), ("0", "NO-EVICT")):
                with connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, USER)) as client:
                    with suppress(redis.ResponseError, redis.AuthenticationError):
                        if "forum" in str(raw(client, *name.split("|"), *arguments)):
                            showing.add(name)
    assert showing == scans
