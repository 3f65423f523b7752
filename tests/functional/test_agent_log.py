# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The append-only file and the disk."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager
from dataclasses import astuple
from itertools import chain
from pathlib import Path

import pytest
import redis

import constants as c
from lab.client import cache
from lab.images import image
from tests.functional.helpers.pod_agent import Apart, asks_for, claim, start_alone, until_heard
from tests.functional.helpers.real_cluster import (
    CREDENTIALS,
    PATIENCE_S,
    Node,
    RealCluster,
    patiently,
)
from trials.authority import Authority
from workload import agent_reports

NOT_KEPT = "cannot be fsynced"


@contextlib.contextmanager
def injected(
    pid: int, calls: str, effect: str, *options: str, log: Path = Path(os.devnull)
) -> Iterator[None]:
    """Have strace change how some system calls of a process end."""
    argv = ["strace", "-f", "-q", "-o", str(log), "-p", str(pid), "-e", f"trace={calls}"]
    tracer = subprocess.Popen([*argv, "-e", f"inject={calls}:{effect}", *options])

    def has_all_threads() -> bool:
        threads = Path(f"/proc/{pid}/task").glob("*/status")
        return all(f"TracerPid:\t{tracer.pid}\n" in each.read_text() for each in threads)

    try:
        patiently(has_all_threads, "strace is there")
        yield
    finally:
        # Asked to end, strace waits for each thread by itself, and for good if one was killed.
        tracer.kill()
        tracer.wait()


def disk(node: Node, effect: str, agent: bool = False) -> AbstractContextManager[None]:
    """Change how each wait for the disk ends, for a Redis or for the pod agent beside it."""
    return injected(node.agent_pid if agent else node.pid("redis"), "fsync,fdatasync", effect)


def full_volume(node: Node) -> AbstractContextManager[None]:
    """Let each write of a Redis to its append-only file fail."""
    pid = node.pid("redis")
    files = [os.readlink(each) for each in Path(f"/proc/{pid}/fd").iterdir() if each.is_file()]
    (log,) = [path for path in files if path.endswith(".incr.aof")]
    return injected(pid, "write", "error=ENOSPC", "-P", log)


def until_flushed(node: Node) -> None:
    """Return when the pod agent has flushed the append-only file, or has reported a failure."""
    log = node.directory / "strace.log"
    with injected(node.agent_pid, "fsync,fdatasync", "delay_enter=1", "-y", log=log):
        patiently(
            lambda: ".incr.aof>) = 0" in log.read_text() or NOT_KEPT in node.log("redis"),
            "the agent flushes the file",
        )


def refusal(client: redis.Redis) -> str:
    """Try a write, and return the first word of the error; empty if it is acknowledged."""
    try:
        client.incr("count")
    except redis.ResponseError as e:
        return str(e).split()[0]
    return ""


@contextlib.contextmanager
def full_and_guarded(primary: Node) -> Iterator[None]:
    """Keep the volume of a primary full; enter when its pod agent has raised the write guard."""
    with full_volume(primary), primary.client() as client:
        patiently(lambda: refusal(client) == "MISCONF", "Redis takes no more writes")
        patiently(lambda: asks_for(primary) == int(c.START_GUARD), "the write guard is raised")
        yield


def fsync_policy(client: redis.Redis) -> str:
    return client.config_get("appendfsync")["appendfsync"]


def switch_to_tls(node: Node) -> redis.Redis:
    """Turn TLS on for a running Redis and its agent, and return a client."""
    folder = f"{c.CONFIG_DIR}/served"
    paths = Authority("ca").issue(node.host).write(node.inside(folder))
    settings = {f"tls-{name}": f"{folder}/{Path(path).name}" for name, path in paths.items()}
    # Sentinel would stay with plain text, and start a failover.
    node.kill("sentinel")
    with node.client() as plain:
        plain.config_set("port", 0, "tls-auth-clients", "no", *chain(*settings.items()))
        plain.config_set("tls-port", c.REDIS_PORT)
    node.set(tls="tls")
    return redis.Redis(
        node.host,
        password=CREDENTIALS["default"],
        ssl=True,
        ssl_cert_reqs="none",
        socket_timeout=PATIENCE_S,
    )


def unwritten_bytes_during_slow_fsyncs(node: Node, client: redis.Redis) -> int:
    """Write through two fsyncs of Redis; return the most acknowledged bytes not in its file."""
    most, pending = 0, ""
    deadline = time.monotonic() + PATIENCE_S
    # Each iteration of the event loop waits, so that it has a write.
    slow_loop = ("-e", "inject=/^epoll_p?wait:delay_enter=10000")
    options = ("-e", "trace=fdatasync,/^epoll_p?wait", *slow_loop)
    with injected(node.pid("redis"), "fdatasync", "delay_enter=500000", *options):
        while pending.count("10") < 2:
            assert time.monotonic() < deadline, "Redis does not fsync"
            info, _ = client.pipeline(False).info("persistence").incr("count").execute()
            most = max(most, info["aof_buffer_length"])
            pending += str(info["aof_pending_bio_fsync"])
    return most


def damage_of(node: Node):
    return agent_reports.damage(node.inside(c.DAMAGED).read_text())


def test_writes_acknowledged_while_the_disk_is_busy_survive_a_crash(make_cluster: Apart):
    node = start_alone(make_cluster(1))
    client = node.client()
    acknowledged = 0
    with disk(node, "delay_enter=5000000"):
        # Redis would have begun to wait for the disk after one second, and go on for two more.
        end = time.monotonic() + 2
        while time.monotonic() < end:
            acknowledged = client.incr("count")
        node.kill("redis")
    node.start_redis()
    patiently(lambda: node.redis.view().is_primary, "it is primary again")
    assert client.get("count") == str(acknowledged)


@pytest.mark.parametrize("tls", [False, True], ids=["plain", "tls"])
@pytest.mark.parametrize(
    "name",
    [
        "redis-8.0",
        *(
            pytest.param(name, marks=pytest.mark.long)
            for name in ("redis-7.0", "redis-7.2", "redis-8.8", "valkey-8.1", "valkey-9")
        ),
    ],
)
def test_waitaof_confirms_and_no_write_is_postponed(make_cluster: Apart, name: str, tls: bool):
    cluster = make_cluster(1)
    (node,) = cluster.nodes.values()
    node.set(server="valkey-server" if name.startswith("valkey") else "redis-server")
    start_alone(cluster, image(name, cache()).root)
    client = switch_to_tls(node) if tls else node.client(timeout_s=PATIENCE_S)
    assert unwritten_bytes_during_slow_fsyncs(node, client) == 0
    if name != "redis-7.0":
        assert client.waitaof(1, 0, 0) == [1, 0]


def test_everysec_postpones_acknowledged_writes(make_cluster: Apart):
    """This is why the agent does not simply leave the fsync to Redis."""
    node = start_alone(make_cluster(1))
    client = node.client()
    os.kill(node.agent_pid, signal.SIGSTOP)
    client.config_set("appendfsync", "everysec")
    assert unwritten_bytes_during_slow_fsyncs(node, client) > 0


def test_a_failed_fsync_request_does_not_leave_everysec(make_cluster: Apart):
    node = start_alone(make_cluster(1))
    client = node.client()
    # As if Redis had run the agent's first command, and refused the second.
    client.execute_command("ACL SETUSER", c.OPERATOR_USER, "-config|set")
    patiently(lambda: "appendfsync cannot be reset" in node.log("redis"), "the request fails")
    client.config_set("appendfsync", "everysec")
    client.execute_command("ACL SETUSER", c.OPERATOR_USER, "+config|set")
    patiently(lambda: fsync_policy(client) == "no", "Redis writes before it replies")


def test_a_failed_fsync_that_only_redis_sees_is_reported(make_cluster: Apart):
    node = start_alone(make_cluster(1))
    client = node.client()
    with disk(node, "error=EIO"):
        patiently(lambda: refusal(client) == "MISCONF", "Redis takes no more writes")
        patiently(lambda: NOT_KEPT in node.log("redis"), "the agent reports the failure")


def test_writes_are_refused_if_the_aof_cannot_be_written(make_cluster: Apart):
    node = start_alone(make_cluster(1))
    client = node.client()
    with disk(node, "error=EIO"), disk(node, "error=EIO", agent=True):
        patiently(lambda: refusal(client) == "MISCONF", "Redis takes no more writes")
        patiently(lambda: NOT_KEPT in node.log("redis"), "the agent reports the failure")


def test_a_primary_whose_volume_was_full_waits_for_the_sentinels(real_cluster: RealCluster):
    """They count its errors as silence, so they may be replacing it when it has space again."""
    primary = real_cluster.primary_node
    client = primary.client()
    with full_and_guarded(primary):
        for node in real_cluster.nodes.values():
            node.kill("sentinel")
    patiently(client.ping, "Redis writes its file again")
    assert refusal(client) == "NOREPLICAS"
    real_cluster.start_sentinels()
    patiently(lambda: not refusal(client), "it takes writes when the Sentinels have an answer")


def test_a_volume_that_recovers_during_a_handover_leaves_the_guard_raised(
    real_cluster: RealCluster,
):
    """The handover relies on the guard where its pause ends early."""
    primary = real_cluster.primary_node
    client = primary.client()
    with claim(primary):
        with full_and_guarded(primary):
            pass
        patiently(client.ping, "Redis writes its file again")
        # Without the handover, the first check after these replies would lift the guard.
        primary.until_checked()
        until_heard(real_cluster, real_cluster.hosts)
        primary.until_checked()
        assert refusal(client) == "NOREPLICAS"
    patiently(lambda: not refusal(client), "it takes writes after the handover")


def test_a_primary_whose_volume_is_full_takes_writes_without_persistence(
    real_cluster: RealCluster,
):
    """Redis then goes on reporting the last failure of its file in INFO."""
    primary = real_cluster.primary_node
    client = primary.client()
    with full_and_guarded(primary):
        primary.set(persistence="none")
        patiently(lambda: not refusal(client), "it takes writes")


def test_a_single_unit_takes_writes_as_soon_as_its_volume_has_space(make_cluster: Apart):
    node = start_alone(make_cluster(1))
    client = node.client()
    with full_volume(node):
        patiently(lambda: refusal(client) == "MISCONF", "Redis takes no more writes")
        node.kill("sentinel")
        node.until_checked()
    patiently(client.ping, "Redis writes its file again")
    assert refusal(client) == ""


def test_aof_stays_complete_through_a_rewrite(make_cluster: Apart):
    cluster = make_cluster(1)
    (node,) = cluster.nodes.values()
    client = start_alone(cluster).client()
    for _ in range(3):
        client.incr("count")
        client.bgrewriteaof()
        patiently(lambda: not client.info()["aof_rewrite_in_progress"], "it is rewritten")
        until_flushed(node)
    patiently(lambda: fsync_policy(client) == "no", "Redis writes before it replies")
    assert NOT_KEPT not in node.log("redis")


@pytest.mark.parametrize(
    ("part", "damage"),
    [
        ("*.base.rdb", lambda content: content[:40]),
        ("*.base.rdb", lambda content: content[:-3] + b"???"),
        ("*.incr.aof", lambda content: content + bytes(512)),
    ],
    ids=["short base", "checksum of the base", "end"],
)
def test_the_file_that_redis_refuses_is_named(make_cluster: Apart, part, damage):
    node = start_alone(make_cluster(1))
    node.client().set("key", "value")
    node.kill("redis")
    (path,) = node.inside(f"{c.STORAGE_DIR}/appendonlydir").glob(part)
    path.write_bytes(damage(path.read_bytes()))
    node.start_redis()
    patiently(node.inside(c.DAMAGED).exists, "the damage is reported")
    damaged, total, name = astuple(damage_of(node))[:3]
    assert name == path.name
    assert damaged == (512 if part == "*.incr.aof" else total)


@pytest.mark.parametrize("has_snapshot", [False, True])
def test_lost_manifest_is_reported_as_damage_and_the_files_stay(
    make_cluster: Apart, has_snapshot: bool
):
    """Redis would start empty, or with an old snapshot, and overwrite the parts."""
    node = start_alone(make_cluster(1))
    if has_snapshot:
        node.client().save()
    node.client().set("key", "value")
    node.kill("redis")
    (manifest,) = node.inside(f"{c.STORAGE_DIR}/appendonlydir").glob("*.manifest")
    listed = manifest.read_bytes()
    manifest.unlink()
    node.start_redis()
    patiently(node.inside(c.DAMAGED).exists, "the damage is reported")
    assert damage_of(node).file == manifest.name
    node.kill("redis")
    manifest.write_bytes(listed)
    node.start_redis()
    patiently(lambda: node.redis.view().is_primary, "it is primary again")
    assert node.client().get("key") == "value"


@pytest.mark.parametrize("name", [b"SXT", b"\x01ET", b"S\xffT"])
def test_a_damaged_command_is_found_by_its_name(make_cluster: Apart, name: bytes):
    node = start_alone(make_cluster(1))
    node.client().incr("before")
    node.client().set("key", "value")
    node.kill("redis")
    (path,) = node.inside(f"{c.STORAGE_DIR}/appendonlydir").glob("*.incr.aof")
    content = path.read_bytes()
    path.write_bytes(content.replace(b"SET", name))
    node.start_redis()
    patiently(node.inside(c.DAMAGED).exists, "the damage is reported")
    damaged = damage_of(node).bytes
    assert damaged == len(content) - content.rindex(b"*3")
