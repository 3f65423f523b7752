# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""ACLs for module commands, on real servers.

The only real module that Debian packages is RediSearch 1.2. For the others a small module
registers their names, versions, commands and categories, which is all that an ACL sees.
"""

import shutil
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.acl_policy import acl, acl_rules, module_rules, passwords
from core.acl_policy.commands import BUILT_IN, ONE_DATABASE, Server
from core.values.access import Access
from decisions.security import password_rotation
from lab import images
from lab.client import cache
from redis_client import ask, connect
from tests.functional.helpers.images import ACCESS, HOST, IMAGES, running
from tests.functional.helpers.libraries import build_library
from tests.functional.helpers.real_cluster import CREDENTIALS
from workload import node_users

pytestmark = pytest.mark.extended

PASSWORD = "a-long-password"
TENANT, ALL_KEYS_USER = "relation-1-a", "relation-2"
DROP = "write slow dangerous"
SEARCH = {
    **{"FT.SEARCH": "read", "FT.SUGADD": "write", "FT.CURSOR": "read", "FT.CREATE": "fast"},
    **{"FT._DROPIFX": "write", "FT.DROPINDEX": DROP, "FT._LIST": "slow admin"},
    **{"FT.CONFIG": "admin", "FT.OF_A_LATER_VERSION": "write"},
}
MODULES = {
    "search 80000": SEARCH,
    "ReJSON 80000": {"json.get": "read", "json.mget": "read"},
    "unheard-of 1": {"new.get": "read", "new.wipe": "write"},
}
"""Stubs of two modules of the ``redis:8`` image, and of one unknown module."""
ALL = {name.lower() for commands in MODULES.values() for name in commands}
TENANT_COMMANDS = {"ft.search", "ft.sugadd", "json.get"}
type Start = Callable[..., AbstractContextManager[redis.Redis]]


@pytest.fixture(scope="module")
def start(tmp_path_factory: pytest.TempPathFactory) -> Start:
    """Return a function that runs an image's server with stub modules."""
    folder = tmp_path_factory.mktemp("modules")
    first, *copies = files = [folder / f"{number}.so" for number in range(len(MODULES))]
    build_library("commands_module.c", first)
    for file in copies:
        shutil.copy(first, file)

    @contextmanager
    def started(image: str, modules: Mapping[str, Mapping[str, str]] = MODULES, users: str = ""):
        arguments = []
        for file, (name, commands) in zip(files, modules.items(), strict=False):
            arguments += ["--loadmodule", str(file), *name.split()]
            arguments += [word for pair in commands.items() for word in pair]
        with running(image, *arguments, users=users) as server:
            yield server.client

    return started


def with_users(**chosen: str) -> acl.Credentials:
    """Return credentials with a tenant, an all-keys user and the given custom users."""
    related = [
        acl_rules.request_user(TENANT, "shop:*", "", 1),
        acl_rules.request_user(ALL_KEYS_USER, "*", "", 1),
    ]
    found = password_rotation.with_relation_users(
        CREDENTIALS, dict.fromkeys(related, PASSWORD), gone=()
    )
    digests = [acl.digest(PASSWORD)]
    users = [
        acl_rules.custom_user(n, digests, acl_rules.parse(text)) for n, text in chosen.items()
    ]
    return passwords.parse(passwords.content(replace(found, operator_users=tuple(users))))


def create(credentials: acl.Credentials) -> None:
    rules = filter(module_rules.is_client_rule, credentials.acl(c.REDIS))
    node_users.set_users(HOST, c.REDIS, rules, ACCESS)


def may_run(server: redis.Redis, user: str, names: set[str] = ALL) -> set[str]:
    return {name for name in names if ask(server, "ACL DRYRUN", user, *name.split()) == "OK"}


def render_acl_file(credentials: acl.Credentials, server: Server | None) -> str:
    return "".join(
        f"user {rule.name} on {' '.join(f'#{each}' for each in rule.digests)} {rule.rights}\n"
        for rule in module_rules.acl_file(credentials, True, server)
        if module_rules.is_client_rule(rule)
    )


class TestRedis8Modules:
    @pytest.fixture(scope="class", params=["redis-8.0", "valkey-9"])
    def server(self, request: pytest.FixtureRequest, start: Start) -> Iterator[redis.Redis]:
        with start(request.param) as client:
            yield client

    def test_module_commands_of_relation_user_depend_on_its_key_patterns(
        self, server: redis.Redis
    ):
        create(with_users())
        assert may_run(server, TENANT) == TENANT_COMMANDS
        assert may_run(server, ALL_KEYS_USER) == ALL - {"ft.config"}

    @pytest.mark.parametrize(
        ("rules", "expected"),
        [
            ("~* &* +@all", ALL - {"ft.config"}),
            ("~* +@all -@dangerous", ALL - {"ft.config", "ft.dropindex"}),
            ("~* +@all -@admin -ft.dropindex", ALL - {"ft.config", "ft._list", "ft.dropindex"}),
            ("~* +ft._list", {"ft._list"}),
            ("~a:* +@all", TENANT_COMMANDS),
            ("~a:* +@write", {"ft.sugadd"}),
            ("~* +get (~a:* +@all)", TENANT_COMMANDS),
            ("%W~* +@all", TENANT_COMMANDS),
            ("%R~* %W~a:* +@all", TENANT_COMMANDS | {"ft._list", "ft.cursor", "json.mget"}),
            # An earlier charm revision may have stored rules like these in the Juju secret.
            ("~a:* +ft.create +json.mget +json.get", {"json.get"}),
            ("~a:* +@all +new.get", TENANT_COMMANDS | {"new.get"}),
        ],
    )
    def test_module_commands_of_custom_user_depend_on_its_key_patterns(
        self, server: redis.Redis, rules: str, expected: set[str]
    ):
        create(with_users(chosen=rules))
        assert may_run(server, "chosen") == expected

    def test_tenant_keeps_built_in_commands(self, server: redis.Redis):
        create(with_users())
        known = node_users.known_commands(HOST, ACCESS).known
        command = "VCARD" if "vcard" in known else "GET"
        assert ask(server, "ACL DRYRUN", TENANT, command, "shop:a") == "OK"

    def test_relation_cannot_request_unreviewed_module_command(self, server: redis.Redis):
        user = acl_rules.request_user(TENANT, "shop:*", acl_rules.parse("+new.wipe", "shop:"), 1)
        create(password_rotation.with_relation_users(CREDENTIALS, {user: PASSWORD}, gone=()))
        assert may_run(server, TENANT) == set()

    def test_anonymous_user_gets_module_commands_and_stays_passwordless(self, server: redis.Redis):
        create(
            replace(CREDENTIALS, anonymous=acl.AnonymousAccess(acl.REDIS_CLIENT_RULES, since=1))
        )
        assert may_run(server, "default") == ALL - {"ft.config"}
        assert node_users.read(HOST, c.REDIS, ACCESS).accepted["default"] == {acl.NO_PASSWORD}


@pytest.mark.parametrize(
    ("module", "for_a_prefix"),
    [
        ("search 21020", set()),
        ("search 10000", set()),
        (f"search {0x010200}", {"ft.search", "ft.create"}),
        ("another 80000", set()),
    ],
)
def test_tenant_gets_command_only_in_module_versions_that_check_keys(
    start: Start, module: str, for_a_prefix: set[str]
):
    with start("valkey-8.1", {module: {"FT.SEARCH": "read", "FT.CREATE": "write"}}) as server:
        create(with_users())
        assert may_run(server, TENANT, {"ft.search", "ft.create"}) == for_a_prefix


@pytest.mark.parametrize("image", ["redis-7.0", "redis-8.0"])
def test_subcommands_are_granted_individually(start: Start, image: str):
    modules = {
        "search 80000": {"FT.CURSOR": "", "|READ": "read", "|GC": "read"},
        "unheard-of 1": {"new": "", "|get": "read", "|wipe": "write"},
    }
    commands = {"FT.CURSOR READ", "FT.CURSOR GC", "new get", "new wipe"}
    with start(image, modules) as server:
        create(with_users(reader="%R~* +@all", one="~a +@all +new|get", both="~a +new"))
        assert may_run(server, TENANT, commands) == set()
        assert may_run(server, "reader", commands) == {"FT.CURSOR READ"}
        assert may_run(server, "one", commands) == {"new get"}
        assert may_run(server, "both", commands) == {"new get", "new wipe"}
        assert node_users.read(HOST, c.REDIS, ACCESS).fitted >= {"reader", "one", "both"}


@pytest.mark.parametrize("image", IMAGES)
def test_acl_file_grants_module_commands_at_startup(start: Start, image: str):
    credentials = with_users(chosen="~a:* +@all -json.get")
    with start(image):
        known = node_users.known_commands(HOST, ACCESS)
    with start(image, users=render_acl_file(credentials, known)) as server:
        assert may_run(server, TENANT) == TENANT_COMMANDS
        assert may_run(server, "chosen") == TENANT_COMMANDS - {"json.get"}
        assert may_run(server, ALL_KEYS_USER) >= {"ft._list", "ft.dropindex"}
        logins = node_users.read(HOST, c.REDIS, ACCESS)
    wanted = password_rotation.expected(credentials, c.REDIS).accepted
    assert logins.fitted == {TENANT, ALL_KEYS_USER, "chosen"}
    assert all(logins.accepted[user] == wanted[user] for user in logins.fitted)


def test_users_can_be_set_on_unsynced_replica(start: Start):
    with start("redis-8.0") as server:
        ask(server, "CONFIG SET", "replica-serve-stale-data", "no")
        # Nothing listens on this port, so the replica never syncs.
        ask(server, "REPLICAOF", HOST, c.SENTINEL_PORT)
        create(with_users())
        assert may_run(server, TENANT) == TENANT_COMMANDS


def test_acl_file_grants_no_module_commands_if_modules_are_unknown(start: Start):
    credentials = with_users(chosen="~* +get (~a:* +@all)")
    with start("redis-8.0", users=render_acl_file(credentials, None)) as server:
        assert may_run(server, TENANT) == may_run(server, "chosen") == set()
        assert ask(server, "ACL DRYRUN", ALL_KEYS_USER, "GET", "a") == "OK"
        assert node_users.read(HOST, c.REDIS, ACCESS).fitted == set()


def test_tenant_cannot_delete_documents_of_others_with_redisearch():
    root = images.image("redis-modules", cache()).root
    module = f"{root}/usr/local/lib/redis/modules/redisearch.so"
    with running("redis-modules", "--loadmodule", module):
        create(with_users())
        with (
            connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, ALL_KEYS_USER)) as owner,
            connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, TENANT)) as tenant,
        ):
            ask(owner, "HSET", "forum:1", "title", "theirs")
            ask(owner, "FT.CREATE", "shop:index", "SCHEMA", "title", "TEXT")
            ask(owner, "FT.ADDHASH", "shop:index", "forum:1", 1)
            for command in ("FT.SEARCH shop:index theirs", "FT.DROP shop:index"):
                with pytest.raises(redis.exceptions.NoPermissionError):
                    ask(tenant, *command.split())
            assert ask(tenant, "FT.SUGADD", "shop:words", "hello", 1) == 1
            assert ask(owner, "HGET", "forum:1", "title") == "theirs"
        # Redis 7.0 regenerates the rules in ACL LIST; the charm must still recognise them.
        assert TENANT in node_users.read(HOST, c.REDIS, ACCESS).fitted


KEYLESS = """
    acl asking auth client cluster command commandlog config dbsize discard echo exec hello info
    latency lolwut memory module multi object ping psubscribe publish pubsub punsubscribe quit
    readonly readwrite reset role scan script select slowlog subscribe time unsubscribe unwatch
    wait waitaof xgroup xinfo
"""
"""Reviewed commands that declare no keys. At most they reveal the names of other users' keys."""


@pytest.mark.parametrize("image", IMAGES)
def test_every_keyless_command_allowed_to_tenant_is_reviewed(image: str):
    """A new server version may add a command that bypasses ACLs by not declaring its keys."""
    with running(image) as started:
        server = started.client
        create(with_users())
        keyless, found = set(), node_users.known_commands(HOST, ACCESS)
        assert {each.name for each in found.modules} <= {*BUILT_IN}
        for name in found.known - {ONE_DATABASE}:
            if name.startswith("@"):
                continue
            (info,) = ask(server, "COMMAND INFO", name)
            arity, key_specs, subcommands = info[1], info[8], info[9]
            words = [*name.split("|"), *["1"] * abs(arity)][: max(abs(arity), 1)]
            if (
                not (key_specs or subcommands)
                and ask(server, "ACL DRYRUN", TENANT, *words) == "OK"
            ):
                keyless.add(name.partition("|")[0])
    assert "scan" in keyless and keyless - {*KEYLESS.split()} == set()
