# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Tests the rules of the agent's simulation against plain Redis and Sentinel, without an agent.

A name in brackets is a rule in docs/contribute/design/simulation.md.
"""

import contextlib
import resource
import signal
import socket
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import redis

from tests.functional.helpers.real_cluster import wait_until
from trials.redis_server import RedisServer

pytestmark = pytest.mark.extended

HOST = "127.0.0.1"


class Server(RedisServer):
    """A Redis with an AOF, or a Sentinel, on a free local port."""

    def __init__(self, *options: str, sentinel: str = ""):
        with socket.create_server((HOST, 0)) as probe:
            port = probe.getsockname()[1]
        aof = () if sentinel else ("--appendonly", "yes", "--appendfsync", "no")
        super().__init__(*aof, *options, host=HOST, port=port, sentinel=sentinel)

    def do(self, command: str) -> Any:
        return self.client.execute_command(*command.split())

    def info(self, name: str) -> Any:
        return self.client.info().get(name)

    def wait_for(self, field: str, value: object) -> None:
        wait_until(lambda: self.info(field) == value, f"{field} is {value}")

    def follow(self, primary: Server) -> None:
        """Unlike ``replicate``, wait only for the link, and add nothing to the stream."""
        self.do(f"REPLICAOF {HOST} {primary.port}")
        self.wait_for("master_link_status", "up")

    def wait_for_view(self, server: Server, field: str, value: object) -> None:
        """Wait until this Sentinel reports a value for a Redis."""

        def is_reported() -> bool:
            views = [self.client.sentinel_master("m"), *self.client.sentinel_slaves("m")]
            return any(v["port"] == server.port and v.get(field) == value for v in views)

        wait_until(is_reported, f"Sentinel reports {field} as {value}")


type Start = Callable[..., Server]


@pytest.fixture
def start() -> Iterator[Start]:
    with contextlib.ExitStack() as servers:
        yield lambda *options, **named: servers.enter_context(Server(*options, **named))


def start_replicated(start: Start, size: int) -> list[Server]:
    servers = [start() for _ in range(size)]
    for replica in servers[1:]:
        replica.do("CONFIG SET replica-priority 1")
        replica.replicate(servers[0])
    servers[0].do("SET key 1")
    for replica in servers[1:]:
        replica.catch_up(servers[0])
    return servers


def start_sentinel(start: Start, primary: Server, *lines: str) -> Server:
    """Start a Sentinel whose quorum is too high for an automatic failover."""
    conf = (
        f"sentinel monitor m {HOST} {primary.port} 9",
        "sentinel down-after-milliseconds m 1000",
        "sentinel failover-timeout m 4000",
        *lines,
    )
    sentinel = start(sentinel="\n".join(conf))
    sentinel.do("SENTINEL DEBUG INFO-PERIOD 500 PING-PERIOD 400 TILT-PERIOD 1000")
    return sentinel


def test_guard_counts_only_recent_acknowledgements(start: Start):
    """[guard]."""
    primary, replica = start_replicated(start, 2)
    primary.do("CONFIG SET min-replicas-to-write 1 min-replicas-max-lag 2")
    replica.process.send_signal(signal.SIGSTOP)
    assert primary.do("SET key 2")
    primary.wait_for("min_slaves_good_slaves", 0)
    assert primary.info("slave0")["state"] == "online"
    with pytest.raises(redis.ResponseError, match="NOREPLICAS"):
        primary.do("SET key 3")


def test_only_diverged_server_needs_full_sync(start: Start):
    """[psync], [chain]."""
    old, new, other = start_replicated(start, 3)
    other.do(f"REPLICAOF {HOST} 0")
    with pytest.raises(redis.ResponseError, match="NOMASTERLINK"):
        other.do("PSYNC ? -1")
    new.catch_up(other)
    new.do("REPLICAOF NO ONE")
    assert new.info("master_replid2") == old.info("master_replid") != new.info("master_replid")
    other.follow(new)
    assert new.info("sync_full") == 0
    old.do("SET key 2")
    old.follow(other)
    assert (other.info("sync_full"), old.do("GET key")) == (1, "1")


def test_online_replica_gets_no_writes_before_it_acknowledges(start: Start):
    """[first-ack]."""
    primary = start()
    with socket.create_connection((HOST, primary.port), timeout=10) as link:
        link.sendall(b"REPLCONF capa eof\r\n")
        assert link.recv(100) == b"+OK\r\n"
        link.sendall(b"PSYNC ? -1\r\n")
        wait_until(lambda: (primary.info("slave0") or {}).get("state") == "online", "it is online")
        primary.do("SET key held-back")
        primary.do("PING")
        assert b"held-back" not in link.recv(1 << 16)
        link.sendall(b"REPLCONF ACK 0\r\n")
        assert b"held-back" in link.recv(1 << 16)


def test_full_sync_empties_the_backlog(start: Start):
    """[first-ack]."""
    _, replica = start_replicated(start, 2)
    primary = start("--repl-ping-replica-period", "3600")
    replica.follow(primary)
    assert replica.info("repl_backlog_active") == 1
    assert replica.info("repl_backlog_first_byte_offset") == replica.info("master_repl_offset") + 1


def test_hello_starts_the_stream_of_a_fenced_primary_without_pings(start: Start):
    """[first-ack], [hello]."""
    primary = start("--repl-ping-replica-period", "3600", "--min-replicas-to-write", "1000")
    replica = start()
    replica.follow(primary)
    synced_at = replica.info("master_repl_offset")
    start_sentinel(start, primary)
    wait_until(lambda: replica.info("master_repl_offset") > synced_at, "the replica gets a hello")


def test_restart_during_rewrite_loads_old_data_without_offset(start: Start):
    """[restart], [rewrite]."""
    primary, replica = start(), start()
    primary.do("SET key new")
    replica.do("SET key old")
    replica.do("CONFIG SET rdb-key-save-delay 600000000")
    replica.follow(primary)
    replica.wait_for("aof_rewrite_in_progress", 1)
    replica.kill()
    replica.start()
    assert (replica.do("GET key"), replica.info("master_repl_offset")) == ("old", 0)
    assert replica.info("master_replid") != primary.info("master_replid")


def test_replica_is_locked_out_when_its_user_is_deleted(start: Start):
    """[login]."""
    primary, replica = start(), start()
    primary.do("ACL SETUSER first on >secret +@all")
    replica.do("CONFIG SET masteruser first masterauth secret")
    replica.follow(primary)
    primary.do("ACL DELUSER first")
    wait_until(lambda: primary.do("ACL LOG"), "the replica's login is refused")
    assert replica.info("master_link_status") == "down"


@pytest.mark.parametrize("rule", ["sdown", "pause", "misconf", "wrong-role"])
def test_sentinel_reports_primary_down(start: Start, rule: str):
    primary = start()
    sentinel = start_sentinel(start, primary)
    sentinel.wait_for_view(primary, "flags", "master")
    if rule == "sdown":
        primary.process.send_signal(signal.SIGSTOP)
    elif rule == "pause":
        primary.do("CLIENT PAUSE 60000 WRITE")
    elif rule == "misconf":
        resource.prlimit(primary.process.pid, resource.RLIMIT_FSIZE, (0, 0))
        primary.do("SET key 1")
        with pytest.raises(redis.ResponseError, match="MISCONF"):
            primary.do("SET key 2")
    else:
        primary.do(f"REPLICAOF {HOST} 0")
    sentinel.wait_for_view(primary, "is_sdown", True)


def test_sentinel_votes_once_in_each_epoch(start: Start):
    """[vote]."""
    primary = start()
    sentinel = start_sentinel(start, primary)
    ask = f"SENTINEL IS-MASTER-DOWN-BY-ADDR {HOST} {primary.port}"
    assert [sentinel.do(f"{ask} {each}")[1] for each in ("1 a", "1 b", "2 b")] == ["a", "a", "b"]


def test_stalled_sentinel_delays_failover(start: Start):
    """[tilt]."""
    primary, replica = start_replicated(start, 2)
    sentinel = start_sentinel(start, primary)
    sentinel.wait_for_view(replica, "slave-priority", 1)
    sentinel.do("SENTINEL DEBUG TILT-PERIOD 60000 INFO-PERIOD 10000 PING-PERIOD 1000")
    sentinel.process.send_signal(signal.SIGSTOP)
    time.sleep(2.1)
    sentinel.process.send_signal(signal.SIGCONT)
    sentinel.wait_for("sentinel_tilt", 1)
    wait_until(lambda: sentinel.do("SENTINEL FAILOVER m"), "the request is accepted")
    time.sleep(0.5)
    assert sentinel.client.sentinel_master("m")["failover-state"] == "wait_start"


def test_forced_failover_spreads_and_demotes_old_primary_late(start: Start, tmp_path: Path):
    """[forced], [selection], [hello], [scripts], [correction]."""
    old, new, other = start_replicated(start, 3)
    other.do("CONFIG SET replica-priority 0")
    script, calls = tmp_path / "script", tmp_path / "calls"
    script.write_text(f'#!/bin/sh\necho "$@" >> {calls}\n')
    script.chmod(0o700)
    scripts = [
        f"sentinel {kind}-script m {script}" for kind in ("notification", "client-reconfig")
    ]
    leader, observer = (start_sentinel(start, old, *scripts) for _ in range(2))
    leader.wait_for_view(new, "slave-priority", 1)
    leader.wait_for_view(other, "slave-priority", 0)
    leader.do("SENTINEL FAILOVER m")
    observer.wait_for_view(new, "config-epoch", 1)
    other.wait_for("master_port", new.port)
    assert old.do("SET key 2")
    observer.do("SENTINEL DEBUG PUBLISH-PERIOD 200")
    old.wait_for("master_port", new.port)
    expected = ("+elected-leader", "m leader start", "m observer start")
    wait_until(lambda: all(each in calls.read_text() for each in expected), "the scripts have run")


def test_sentinel_promotes_replica_that_restarted_since_last_info(start: Start):
    """[stale-info]."""
    primary, replica = start_replicated(start, 2)
    sentinel = start_sentinel(start, primary, "sentinel down-after-milliseconds m 10000")
    sentinel.wait_for_view(replica, "slave-priority", 1)

    def is_promoted_after_restart() -> bool:
        """Race against the next INFO, which a failover requests once a second."""
        replica.do("CONFIG SET replica-priority 1")
        replica.follow(primary)
        sentinel.do("SENTINEL DEBUG INFO-PERIOD 100")
        sentinel.wait_for_view(replica, "slave-priority", 1)
        sentinel.do("SENTINEL DEBUG INFO-PERIOD 1000")
        replica.kill()
        replica.start()
        sentinel.wait_for_view(replica, "flags", "slave")
        sentinel.do("SENTINEL FAILOVER m")
        wait_until(
            lambda: "failover_in_progress" not in sentinel.client.sentinel_master("m")["flags"],
            "the failover has ended or was aborted",
        )
        return replica.info("role") == "master"

    replica.command += ["--replicaof", HOST, "0", "--replica-priority", "0"]
    wait_until(is_promoted_after_restart, "the ineligible replica is promoted")


def test_sentinel_ignores_priority_of_undemoted_primary(start: Start):
    """[stale-info]: the INFO of a primary has no priority."""
    old, new = start_replicated(start, 2)
    old.do("CONFIG SET replica-priority 0")
    sentinel = start_sentinel(start, old)
    sentinel.wait_for_view(new, "slave-priority", 1)
    sentinel.do("SENTINEL FAILOVER m")
    sentinel.wait_for_view(new, "config-epoch", 1)
    wait_until(lambda: sentinel.do("SENTINEL FAILOVER m"), "the request is accepted")
    sentinel.wait_for_view(old, "config-epoch", 2)


def test_stalled_primary_accepts_connections_and_then_queued_writes(start: Start):
    """[accept], [queue]."""
    primary, replica = start_replicated(start, 2)
    primary.do("CONFIG SET min-replicas-to-write 1 min-replicas-max-lag 1")
    with socket.create_connection((HOST, primary.port), timeout=10) as client:
        client.sendall(b"PING\r\n")
        assert client.recv(100) == b"+PONG\r\n"
        replica.process.send_signal(signal.SIGSTOP)
        client.sendall(b"EVAL \"local t = redis.call('TIME')[1] ")
        client.sendall(b"repeat until redis.call('TIME')[1] - t > 3\" 0\r\nSET key 2\r\n")
        socket.create_connection((HOST, primary.port), timeout=1).close()
        with client.makefile("rb") as replies:
            assert [replies.readline(), replies.readline()] == [b"$-1\r\n", b"+OK\r\n"]
    primary.wait_for("min_slaves_good_slaves", 0)
