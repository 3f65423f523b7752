# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The charm and a real server interpret the ACL lines of the ``users`` option alike."""

import random
from collections.abc import Iterator

import pytest
import redis
from msgspec.structs import replace

import constants as c
import messages
from core.acl_policy import acl, acl_rules
from core.parsers import custom_users
from redis_client import ask
from tests.functional.helpers.images import ACCESS, HOST, IMAGES, running
from tests.functional.helpers.real_cluster import CREDENTIALS, NO_RETRY, TIMEOUT_S
from workload import node_users

OURS, THEIRS = "by-the-charm", "by-the-server"
FIRST, SECOND = "the-first-password", "the-second-password"
ORDINARY = (
    "off",
    "off nopass ~* &* +@all",
    f"off >{FIRST} ~* +@all +config|get",
    f"on >{FIRST} ~* &* +@all",
    f"on >{FIRST} allkeys allchannels allcommands -@dangerous",
    f"reset on #{acl.digest(FIRST)} sanitize-payload resetchannels ~a:* -@all +get +set",
    f"on >{FIRST} >{SECOND} <{FIRST} %R~* %W~a:* +@read +@write",
    f"on nopass >{FIRST} skip-sanitize-payload %R~* %W~* +@all",
    f"on >{FIRST} -@all",
    f"on >{FIRST} ~* +@all -@connection +auth",
    f"on >{FIRST} ~* +@all -select +select|0",
    f"on >{FIRST} &news.*.eu &__key*__:* +@pubsub",
    f"on >{FIRST} ~a:* +get (~b:* +set) clearselectors (%R~b:* +@read)",
    f"on >{FIRST} ~* +@all resetpass >{SECOND}",
)
"""ACL lines that the charm must accept."""
WORDS = (
    f"""
    on off reset nopass resetpass clearselectors >{FIRST} >{SECOND} <{FIRST} #{acl.digest(SECOND)}
    !{acl.digest(SECOND)} ~* allkeys resetkeys ~a:* %R~b:* %W~b:* %R~* %W~* &* allchannels
    resetchannels &news.* &news.*.eu &redis* &a +@all -@all allcommands nocommands +@read -@read
    +@write -@write +@slow -@slow +@fast -@fast +@pubsub -@pubsub +@keyspace -@keyspace -@dangerous
    -@admin +@connection -@connection +@list -@set +get -get +set -del +keys -keys +sort +info
    -info +client -client +client|list +psubscribe -psubscribe +flushdb +select|0
""".split()
    + ["(~b:* +set)", "(&* +@pubsub)", "(allkeys +@read)", "( ~a:* +@all -del )"]
)
PROBES = """
    GET a:1, GET b:1, GET c, SET a:1 x, SET b:1 x, SET c x, DEL a:1, LPUSH b:1 x, SADD a:1 x,
    SORT a:1, SORT_RO b:1, SCAN 0, MULTI, EVAL x 1 a:1, PUBLISH news.x x, PUBLISH a x,
    SUBSCRIBE news.x.eu, SUBSCRIBE redis1, SUBSCRIBE __keyevent@0__:set, PSUBSCRIBE *,
    PSUBSCRIBE news.*, PSUBSCRIBE news.*.eu, PSUBSCRIBE redis*, PSUBSCRIBE __key*__:*
"""
FOR_LIBRARIES = "PING, INFO, ROLE, SELECT 0, SELECT 1, CLIENT SETNAME x"
"""Commands that client libraries need. The charm allows them unless a rule denies them."""
WITH_ALL_KEYS = "KEYS *, RANDOMKEY, FLUSHDB, CLIENT LIST"


@pytest.fixture(scope="module", params=IMAGES)
def server(request: pytest.FixtureRequest) -> Iterator[redis.Redis]:
    with running(request.param) as started:
        yield started.client


def allowed(server: redis.Redis, user: str, commands: str) -> set[str]:
    probes = [each.strip() for each in commands.split(",")]
    pipeline = server.pipeline(transaction=False)
    for probe in probes:
        pipeline.execute_command("ACL DRYRUN", user, *probe.split())
    return {p for p, reply in zip(probes, pipeline.execute(), strict=True) if reply == "OK"}


def passwords_of(user: str) -> set[str]:
    """Return the passwords with which a user can log in."""
    found = set()
    with redis.Redis(
        HOST, socket_timeout=TIMEOUT_S, retry=NO_RETRY, protocol=2, driver_info=None
    ) as client:
        for password in (FIRST, SECOND, "any other"):
            try:
                client.auth(password, user)
                found.add(password)
            except redis.AuthenticationError:
                continue
    return found


def apply_on_server(server: redis.Redis, words: str) -> bool:
    """Apply an ACL line directly on the server, and return whether it is accepted."""
    ask(server, "ACL DELUSER", OURS, THEIRS)
    try:
        ask(server, "ACL SETUSER", THEIRS, *words.split())
    except redis.ResponseError:
        return False
    return True


def compare(server: redis.Redis, words: str) -> None:
    """Apply the line through the charm and compare both users. Raises RulesError if refused."""
    users = custom_users.parse({"acl": f"user {OURS} {words}"})
    rules = replace(CREDENTIALS, operator_users=users).acl(c.REDIS)
    node_users.set_users(HOST, c.REDIS, [rule for rule in rules if rule.name == OURS], ACCESS)
    assert passwords_of(OURS) == passwords_of(THEIRS), words
    if not users:
        return
    assert allowed(server, OURS, PROBES) == allowed(server, THEIRS, PROBES), words
    ours, theirs = (allowed(server, user, FOR_LIBRARIES) for user in (OURS, THEIRS))
    assert ours >= theirs, words
    ours, theirs = (allowed(server, user, WITH_ALL_KEYS) for user in (OURS, THEIRS))
    root, *selectors = acl_rules.groups(users[0].rules)
    assert ours == theirs if acl_rules.has_all_keys(root) and not selectors else ours <= theirs, (
        words
    )


@pytest.mark.parametrize("words", ORDINARY)
def test_common_acl_line_grants_same_access_as_on_server(server: redis.Redis, words: str):
    assert apply_on_server(server, words)
    compare(server, words)
    # Repeat with the normalised line from ACL LIST.
    (listed,) = (each for each in ask(server, "ACL LIST") if each.split()[1] == THEIRS)
    compare(server, listed.removeprefix(f"user {THEIRS} "))


@pytest.mark.parametrize(
    "rules",
    [
        "~* +@read +select|1",
        "~* -@all +get +select|0 +select|1",
        "~a:* +get (+select|1)",
        "~* +@all -select +select|1",
        "~* +@all +select|1",
        "~* +select|1 +@connection",
    ],
)
def test_acl_line_with_select_rules_allows_only_those_databases(server: redis.Redis, rules: str):
    words, probes = f"on >{FIRST} {rules}", "SELECT 0, SELECT 1, SELECT 2"
    assert apply_on_server(server, words)
    compare(server, words)
    assert allowed(server, OURS, probes) == allowed(server, THEIRS, probes)


def is_refusal_justified(server: redis.Redis, reason: str, words: str) -> bool:
    """Return whether the server's behaviour confirms the charm's reason for refusing a line."""
    logins = passwords_of(THEIRS)
    if reason == messages.WHY_NOT_ON:
        return not logins and "on" not in words.split()
    if reason == messages.WHY_OFF_AND_ON:
        return {"on", "off"} <= {*words.split()}
    if reason == messages.WHY_NO_PASSWORD:
        return not logins or "any other" in logins
    if reason == messages.WHY_NO_COMMAND:
        return not allowed(server, THEIRS, f"{PROBES}, {FOR_LIBRARIES}, {WITH_ALL_KEYS}")
    rule = reason.split()[0]
    if reason == messages.WHY_NEEDS_ALL_KEYS.format(rule=rule):
        ask(server, "ACL SETUSER", THEIRS, "clearselectors", "+@all")
        return not allowed(server, THEIRS, "GETSET c x" if rule == "+flushdb" else "GET c")
    return False


def test_random_acl_line_matches_server_or_is_refused_with_valid_reason(server: redis.Redis):
    rng, compared = random.Random(50), 0
    for _ in range(250):
        start = ["on", f">{FIRST}"] if rng.random() < 0.8 else []
        words = " ".join([*start, *rng.choices(WORDS, k=rng.randint(1, 9))])
        if not apply_on_server(server, words):
            continue
        try:
            compare(server, words)
            compared += 1
        except acl_rules.RulesError as e:
            assert is_refusal_justified(server, str(e).partition(" of acl: ")[2], words), (
                words,
                e,
            )
    assert compared > 120
