# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The digest and the workload against real servers of several versions."""

import contextlib
import itertools
import shlex
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest
import redis

from lab.waiting import wait_until
from trials import server_image
from trials.clients import digest, operations
from trials.clients.raw import Connection, Server
from trials.clients.workload import Outcome, Workload, WorkloadError, WorkloadProcess
from trials.redis_server import RedisServer

pytestmark = pytest.mark.extended

LIMIT_S = 60.0
LATER_MS = 4102444800000
LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return {} end)"
COMMON = f"""
SET text a
SET expiring a PXAT {LATER_MS}
RPUSH list a b
SADD set a b 1
ZADD zset 0.1 a 2 b
HSET hash a 1 b 2
PFADD hll a b
XADD stream 1-1 a 1
XADD stream 2-1 a 2
XADD stream 3-1 a 3
XGROUP CREATE stream g 0
XCLAIM stream g c 0 1-1 2-1 TIME 1000 RETRYCOUNT 1 FORCE
XDEL stream 2-1
SELECT 3
SET "\\xff other" a
"""
NEWER = f"""
HPEXPIREAT hash {LATER_MS} FIELDS 1 a
VADD vectors VALUES 2 1 0 a
FUNCTION LOAD "{LIBRARY.format(1)}"
"""
type Start = Callable[..., Server]


def run(server: Server, script: str) -> None:
    """Send commands that are quoted as in a shell, and separated by line ends or semicolons."""
    lexer = shlex.shlex(script, posix=True, punctuation_chars=";\n")
    lexer.whitespace, lexer.whitespace_split, lexer.commenters = " ", True, ""
    groups = itertools.groupby(lexer, key=lambda word: bool(word) and not word.strip(";\n"))
    with contextlib.closing(Connection(server)) as connection:
        connection.pipeline([tuple(words) for is_end, words in groups if not is_end])


def call(server: Server, *words):
    with contextlib.closing(Connection(server)) as connection:
        return connection.call(*words)


def try_call(server: Server, *words):
    """Return a command's reply, or None while the server is starting or loading."""
    with contextlib.suppress(redis.ConnectionError):
        return call(server, *words)


@pytest.fixture(scope="module")
def start() -> Iterator[Start]:
    """A factory of empty servers by image name; the processes are shared between tests."""
    running: dict[tuple[str, ...], RedisServer] = {}

    def start(name: str, *options: str) -> Server:
        if (name, *options) not in running:
            with socket.create_server(("127.0.0.1", 0)) as free:
                host, port = free.getsockname()
            running[(name, *options)] = RedisServer(
                *options, host=host, port=port, image=name, password="secret"
            )
        server = running[(name, *options)].address
        run(server, "REPLICAOF NO ONE; CONFIG SET min-replicas-to-write 0; FLUSHALL")
        if name != "redis-6.2":
            run(server, "FUNCTION FLUSH")
        return server

    yield start
    for each in running.values():
        each.close()


# The digest


@pytest.mark.parametrize(
    ("change", "reported"),
    [
        ("SET text b", "db0 text: different value"),
        ("DEL text", "db0 text: missing in the copy"),
        ("SET new a", "db0 new: only in the copy"),
        ("DEL text; RPUSH text a", "db0 text: type list instead of string"),
        ("MOVE text 15", "db15 text: only in the copy"),
        ("SWAPDB 3 4", "other: missing in the copy"),
        ("LMOVE list list LEFT RIGHT", "db0 list: different value"),
        ("SREM set a", "db0 set: different value"),
        ("ZADD zset 0.10000000000000002 a", "db0 zset: different value"),
        ("PFADD hll c", "db0 hll: different value"),
        ("HSET hash b 3", "db0 hash: different field b"),
        ("HDEL hash b", "db0 hash: field b missing in the copy"),
        ("PERSIST expiring", f"db0 expiring: key expires at no time instead of {LATER_MS}"),
        (f"PEXPIREAT expiring {LATER_MS + 1}", f"key expires at {LATER_MS + 1} instead of"),
        ("HPERSIST hash FIELDS 1 a", "db0 hash: field a expires at no time"),
        (f"HPEXPIREAT hash {LATER_MS + 1} FIELDS 1 a", f"field a expires at {LATER_MS + 1}"),
        ("XDEL stream 3-1", "different entries"),
        ("XSETID stream 9-9", "db0 stream: different last-generated-id"),
        ("XSETID stream 3-1 ENTRIESADDED 9", "db0 stream: different entries-added"),
        ("XSETID stream 3-1 MAXDELETEDID 2-2", "db0 stream: different max-deleted-entry-id"),
        ("XGROUP CREATE stream h 0", "group h consumers only in the copy"),
        ("XGROUP SETID stream g 3-1", "different group g last-delivered-id"),
        ("XGROUP CREATECONSUMER stream g d", "different group g consumers"),
        ("XACK stream g 1-1", "different group g pending entries"),
        ("XACK stream g 2-1", "different pending entries of deleted messages"),
        ("XCLAIM stream g c 0 1-1 TIME 1000 RETRYCOUNT 2", "different group g pending entries"),
        ("XCLAIM stream g c 0 1-1 TIME 2000 RETRYCOUNT 1", "different group g pending entries"),
        ("VADD vectors VALUES 2 0 1 a", "db0 vectors: different value"),
        ("VSETATTR vectors a {}", "db0 vectors: different attributes"),
        ("FUNCTION DELETE lib", "library lib: missing in the copy"),
        (f'FUNCTION LOAD REPLACE "{LIBRARY.format(2)}"', "library lib: different code"),
    ],
)
def test_each_kind_of_difference_is_reported(start: Start, change: str, reported: str):
    server = start("redis-8.0")
    run(server, COMMON + "SELECT 0" + NEWER)
    before = digest.take(server)
    assert digest.differences(before, digest.take(server)) == []
    run(server, change)
    assert reported in "\n".join(digest.differences(before, digest.take(server)))


@pytest.mark.parametrize("name", [pytest.param("redis-6.2", marks=pytest.mark.long), "redis-7.0"])
def test_digest_ignores_version_and_encoding(start: Start, name: str):
    limits = ("hash-max-listpack-entries", "zset-max-listpack-entries", "hll-sparse-max-bytes")
    limits += ("set-max-listpack-entries",)
    old = start(name)
    new = start("valkey-9", *(word for limit in limits for word in (f"--{limit}", "0")))
    for server in (old, new):
        run(server, COMMON)
    assert call(old, "OBJECT", "ENCODING", "zset") != call(new, "OBJECT", "ENCODING", "zset")
    assert call(old, "STRLEN", "hll") != call(new, "STRLEN", "hll")
    taken = digest.take_through(subprocess.Popen, old)
    assert len(taken.items) == 9
    assert digest.differences(taken, digest.take(new)) == []


def test_expired_keys_are_ignored_unless_persisted(start: Start):
    server = start("redis-8.0")
    run(server, "MSET gone a kept a; HSET hash gone 1 kept 1; HSET emptied gone 1")
    run(server, f"PEXPIREAT gone {LATER_MS}; PEXPIREAT kept {LATER_MS}")
    run(server, f"HPEXPIREAT hash {LATER_MS} FIELDS 2 gone kept")
    run(server, f"HPEXPIREAT emptied {LATER_MS} FIELDS 1 gone")
    before = digest.take(server)
    run(server, "DEL gone emptied; HDEL hash gone; PERSIST kept; HPERSIST hash FIELDS 1 kept")
    after = digest.take(server)
    assert len(digest.differences(before, replace(after, finished_ms=LATER_MS - 1))) == 4
    assert digest.differences(before, replace(after, finished_ms=LATER_MS)) == [
        "db0 hash: only in the copy",
        "db0 kept: only in the copy",
    ]


def test_expiry_times_may_differ_only_within_tolerance(start: Start):
    server = start(server_image.selected())
    run(server, f"SET near a PXAT {LATER_MS}; COPY near far; COPY near kept")
    before = digest.take(server)
    run(server, f"PEXPIREAT near {LATER_MS + 50}; PEXPIREAT far {LATER_MS + 51}; PERSIST kept")
    found = digest.differences(before, digest.take(server), drift_ms=50)
    assert [line.partition(":")[0] for line in found] == ["db0 far", "db0 kept"]


# The workload


@pytest.mark.parametrize(
    "name",
    [
        *(pytest.param(name, marks=pytest.mark.long) for name in ("redis-6.2", "redis-7.2")),
        *dict.fromkeys((server_image.selected(), "redis-8.0", "valkey-8.1", "valkey-9")),
    ],
)
def test_native_replica_matches_primary_after_workload(start: Start, name: str):
    """Show that Redis' own replication causes no differences, as a baseline for other tests."""
    primary, replica = start(name), start(name, "--replica-priority", "0")
    run(replica, f"REPLICAOF {primary.host} {primary.port}")
    wait_until(lambda: b"connected" in (try_call(replica, "ROLE") or ()), "the full sync", LIMIT_S)
    started_ms = time.monotonic() * 1000
    is_redis_8 = server_image.version(name).is_at_least(redis=(8,))
    without = operations.UNSAFE_ON_REDIS_8 if is_redis_8 else ()
    with contextlib.closing(Workload(primary, seed=1, without=without)) as workload:
        sent = [workload.send() for _ in range(1500)]
    assert {each.operation for each in sent} == {each.name for each in workload.operations}
    run(primary, "SET last 1")
    wait_until(lambda: try_call(replica, "GET", "last"), "the last write", LIMIT_S)
    drift_ms = int(time.monotonic() * 1000 - started_ms) if name == "redis-6.2" else 0
    original = digest.take(primary)
    assert digest.differences(original, digest.take(replica), drift_ms) == []
    kinds = {"string", "list", "set", "zset", "hash", "stream"}
    kinds |= {"vectorset"} if is_redis_8 else set()
    assert {item.kind for item in original.items.values()} >= kinds


def test_every_operation_is_supported_by_some_server(start: Start):
    used = set()
    for name in ("redis-8.0", "valkey-9"):
        used |= set(Workload(start(name), seed=1).operations)
    assert used == set(operations.OPERATIONS)


def test_seed_determines_commands(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(time, "time", lambda: 1e9)

    def drawn(seed: int) -> list:
        rng = operations.Randomizer(seed)
        return [each.draw(rng) for each in operations.OPERATIONS]

    assert drawn(1) == drawn(1) != drawn(2)


def test_workload_raises_on_unexpected_error(start: Start):
    server = start(server_image.selected())
    with contextlib.closing(Workload(server, seed=1)) as workload:
        run(server, "RPUSH counter:1 a; RPUSH counter:2 a; RPUSH counter:3 a")
        with pytest.raises(WorkloadError, match="WRONGTYPE"):
            for _ in range(1000):
                workload.send()


def test_workload_process_records_writes_refused_by_fenced_server(start: Start, tmp_path):
    server = start(server_image.selected())
    process = WorkloadProcess(subprocess.Popen, server, seed=1, log=tmp_path / "log")
    try:
        wait_until(lambda: process.outcomes[Outcome.DONE] > 20, "accepted writes", LIMIT_S)
        assert process.outcomes[Outcome.REFUSED] == 0
        run(server, "CONFIG SET min-replicas-to-write 9")
        wait_until(lambda: process.outcomes[Outcome.REFUSED] > 20, "refused writes", LIMIT_S)
    finally:
        process.stop()
