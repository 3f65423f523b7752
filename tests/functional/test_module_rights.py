# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Which commands of modules a client may use, on real servers.

The only real module that Debian packages is RediSearch 1.2. For the others a small module
registers their names, versions, commands and categories, which is all that an ACL sees.
"""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager
from dataclasses import replace
from pathlib import Path

import pytest
import redis

import constants as c
from core import acl, module_rights, passwords, rights
from core.access import Access
from core.commands import BUILT_IN, ONE_DATABASE, Server
from decisions import password_rotation
from tests.functional.helpers.image_server import ACCESS, HOST, IMAGES, running
from tests.functional.helpers.real_cluster import CREDENTIALS
from workload import node_users
from workload.redis_node import ask, connect

PASSWORD = "a-long-password"
TENANT, WHOLE = "relation-1-a", "relation-2"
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
"""As in ``redis:8``, and one more."""
ALL = {name.lower() for commands in MODULES.values() for name in commands}
FOR_A_PREFIX = {"ft.search", "ft.sugadd", "json.get"}
Start = Callable[..., AbstractContextManager[redis.Redis]]


@pytest.fixture(scope="module")
def start(tmp_path_factory: pytest.TempPathFactory) -> Start:
    """Start the server of an image with modules, by name and version."""
    folder = tmp_path_factory.mktemp("modules")
    source = Path(__file__).parent / "helpers/commands_module.c"
    files = [folder / f"{number}.so" for number in range(len(MODULES))]
    for file in files:
        compiler = ["gcc", "-shared", "-fPIC", "-nostdlib", "-fno-stack-protector"]
        subprocess.run([*compiler, "-o", file, source], check=True)

    def started(image: str, modules: Mapping[str, Mapping[str, str]] = MODULES, users: str = ""):
        arguments = []
        for file, (name, commands) in zip(files, modules.items(), strict=False):
            arguments += ["--loadmodule", f"/tmp/{file.name}", *name.split()]
            arguments += [word for pair in commands.items() for word in pair]
        return running(image, *arguments, files=files, users=users)

    return started


def with_users(**chosen: str) -> acl.Credentials:
    """Return a tenant, a user with all keys, and users of the operator, as the secret has them."""
    related = [rights.of_request(TENANT, "shop:*", "", 1), rights.of_request(WHOLE, "*", "", 1)]
    found = password_rotation.with_relation_users(
        CREDENTIALS, dict.fromkeys(related, PASSWORD), gone=()
    )
    digests = [acl.digest(PASSWORD)]
    users = [rights.of_operator(n, digests, rights.parse(text)) for n, text in chosen.items()]
    return passwords.parse(passwords.content(replace(found, operator_users=tuple(users))))


def create(credentials: acl.Credentials) -> None:
    rules = filter(module_rights.is_clients, credentials.acl(c.REDIS))
    node_users.set_users(HOST, c.REDIS, rules, ACCESS)


def may_run(server: redis.Redis, user: str, names: set[str] = ALL) -> set[str]:
    return {name for name in names if ask(server, "ACL DRYRUN", user, *name.split()) == "OK"}


def file_of(credentials: acl.Credentials, server: Server | None) -> str:
    return "".join(
        f"user {rule.name} on {' '.join(f'#{each}' for each in rule.digests)} {rule.rights}\n"
        for rule in module_rights.acl_file(credentials, True, server)
        if module_rights.is_clients(rule)
    )


class TestWithTheModulesOfRedis8:
    @pytest.fixture(scope="class", params=["redis-8.0", "valkey-9"])
    def server(self, request: pytest.FixtureRequest, start: Start) -> Iterator[redis.Redis]:
        with start(request.param) as client:
            yield client

    def test_relations_get_what_their_keys_permit(self, server: redis.Redis):
        create(with_users())
        assert may_run(server, TENANT) == FOR_A_PREFIX
        assert may_run(server, WHOLE) == ALL - {"ft.config"}

    @pytest.mark.parametrize(
        ("rules", "expected"),
        [
            ("~* &* +@all", ALL - {"ft.config"}),
            ("~* +@all -@dangerous", ALL - {"ft.config", "ft.dropindex"}),
            ("~* +@all -@admin -ft.dropindex", ALL - {"ft.config", "ft._list", "ft.dropindex"}),
            ("~* +ft._list", {"ft._list"}),
            ("~a:* +@all", FOR_A_PREFIX),
            ("~a:* +@write", {"ft.sugadd"}),
            ("~* +get (~a:* +@all)", FOR_A_PREFIX),
            ("%W~* +@all", FOR_A_PREFIX),
            ("%R~* %W~a:* +@all", FOR_A_PREFIX | {"ft._list", "ft.cursor", "json.mget"}),
            # The secret may have such rules from an earlier revision.
            ("~a:* +ft.create +json.mget +json.get", {"json.get"}),
            ("~a:* +@all +new.get", FOR_A_PREFIX | {"new.get"}),
        ],
    )
    def test_chosen_rules_get_what_their_keys_permit(
        self, server: redis.Redis, rules: str, expected: set[str]
    ):
        create(with_users(chosen=rules))
        assert may_run(server, "chosen") == expected

    def test_a_tenant_keeps_the_commands_that_are_built_in(self, server: redis.Redis):
        create(with_users())
        known = node_users.known_commands(HOST, ACCESS).known
        command = "VCARD" if "vcard" in known else "GET"
        assert ask(server, "ACL DRYRUN", TENANT, command, "shop:a") == "OK"

    def test_an_application_cannot_vouch_for_a_command(self, server: redis.Redis):
        user = rights.of_request(TENANT, "shop:*", rights.parse("+new.wipe", "shop:"), 1)
        create(password_rotation.with_relation_users(CREDENTIALS, {user: PASSWORD}, gone=()))
        assert may_run(server, TENANT) == set()

    def test_clients_without_a_password_stay_without_one(self, server: redis.Redis):
        create(replace(CREDENTIALS, anonymous=acl.AnonymousAccess(acl.ON_REDIS, since=1)))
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
def test_a_command_is_open_only_in_versions_that_check_keys(
    start: Start, module: str, for_a_prefix: set[str]
):
    with start("valkey-8.1", {module: {"FT.SEARCH": "read", "FT.CREATE": "write"}}) as server:
        create(with_users())
        assert may_run(server, TENANT, {"ft.search", "ft.create"}) == for_a_prefix


@pytest.mark.parametrize("image", ["redis-7.0", "redis-8.0"])
def test_subcommands_are_open_one_by_one(start: Start, image: str):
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
def test_users_have_their_rights_from_the_start_of_redis(start: Start, image: str):
    credentials = with_users(chosen="~a:* +@all -json.get")
    with start(image):
        known = node_users.known_commands(HOST, ACCESS)
    with start(image, users=file_of(credentials, known)) as server:
        assert may_run(server, TENANT) == FOR_A_PREFIX
        assert may_run(server, "chosen") == FOR_A_PREFIX - {"json.get"}
        assert may_run(server, WHOLE) >= {"ft._list", "ft.dropindex"}
        logins = node_users.read(HOST, c.REDIS, ACCESS)
    wanted = password_rotation.expected(credentials, c.REDIS).accepted
    assert logins.fitted == {TENANT, WHOLE, "chosen"}
    assert all(logins.accepted[user] == wanted[user] for user in logins.fitted)


def test_a_replica_without_data_takes_users(start: Start):
    with start("redis-8.0") as server:
        ask(server, "CONFIG SET", "replica-serve-stale-data", "no")
        # Nothing listens there.
        ask(server, "REPLICAOF", HOST, c.SENTINEL_PORT)
        create(with_users())
        assert may_run(server, TENANT) == FOR_A_PREFIX


def test_a_file_for_unknown_modules_opens_none_of_their_commands(start: Start):
    credentials = with_users(chosen="~* +get (~a:* +@all)")
    with start("redis-8.0", users=file_of(credentials, None)) as server:
        assert may_run(server, TENANT) == may_run(server, "chosen") == set()
        assert ask(server, "ACL DRYRUN", WHOLE, "GET", "a") == "OK"
        assert node_users.read(HOST, c.REDIS, ACCESS).fitted == set()


def test_a_tenant_cannot_delete_the_documents_of_others_with_redisearch():
    module = "/usr/local/lib/redis/modules/redisearch.so"
    with running("redis-modules", "--loadmodule", module):
        create(with_users())
        with (
            connect(HOST, c.REDIS_PORT, Access("redis-k8s", PASSWORD, WHOLE)) as owner,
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
        # Redis 7.0 derives the words of this list from the user's commands.
        assert TENANT in node_users.read(HOST, c.REDIS, ACCESS).fitted


KEYLESS = """
    acl asking auth client cluster command commandlog config dbsize discard echo exec hello info
    latency lolwut memory module multi object ping psubscribe publish pubsub punsubscribe quit
    readonly readwrite reset role scan script select slowlog subscribe time unsubscribe unwatch
    wait waitaof xgroup xinfo
"""
"""Commands, or some of their subcommands, without keys. They show at most names of other keys."""


@pytest.mark.parametrize("image", IMAGES)
def test_no_command_of_the_server_is_open_to_a_tenant_without_a_review(image: str):
    """A new server may bring a command that uses keys without declaring them."""
    with running(image) as server:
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
