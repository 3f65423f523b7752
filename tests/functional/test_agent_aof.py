# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The AOF with slow, failing and full disks, and with corrupt files."""

import contextlib
import os
import signal
import socket
import ssl
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from pathlib import Path
from types import SimpleNamespace

import pytest
import redis
from msgspec.structs import astuple

import constants as c
from lab.client import cache
from lab.images import image
from tests.functional.helpers.images import selected_and
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    delay_next_load,
    fill,
    handover_lock,
    remove_load_delay,
    switch_to_tls,
    wait_for_log,
    wait_for_sentinel_pings,
    write_guard,
)
from tests.functional.helpers.real_cluster import (
    TIMEOUT_S,
    Node,
    RealCluster,
    wait_until,
)
from tests.functional.helpers.restore import start_on_image
from trials import processes, server_image
from trials.ca import CertificateAuthority
from workload import redis_node

FSYNC_FAILED = "cannot be fsynced"


@contextlib.contextmanager
def injected(
    pid: int, calls: str, effect: str, *options: str, log: Path = Path(os.devnull)
) -> Iterator[None]:
    """Inject a delay or an error into a process's system calls with strace."""
    argv = ["strace", "-f", "-q", "-o", str(log), "-p", str(pid), "-e", f"trace={calls}"]
    tracer = processes.start([*argv, "-e", f"inject={calls}:{effect}", *options])

    def has_all_threads() -> bool:
        threads = Path(f"/proc/{pid}/task").glob("*/status")
        return all(f"TracerPid:\t{tracer.pid}\n" in each.read_text() for each in threads)

    try:
        wait_until(has_all_threads, "strace is attached")
        yield
    finally:
        # On SIGTERM strace waits for each thread, and hangs if one of them was killed.
        tracer.kill()
        tracer.wait()


def faulty_fsync(node: Node, effect: str, agent: bool = False) -> AbstractContextManager[None]:
    """Inject a fault into each fsync of Redis, or of its pod agent."""
    return injected(node.agent_pid if agent else node.pid("redis"), "fsync,fdatasync", effect)


def full_volume(node: Node) -> AbstractContextManager[None]:
    """Make each AOF write of Redis fail with ENOSPC."""
    pid = node.pid("redis")
    files = [os.readlink(each) for each in Path(f"/proc/{pid}/fd").iterdir() if each.is_file()]
    (log,) = [path for path in files if path.endswith(".incr.aof")]
    return injected(pid, "write", "error=ENOSPC", "-P", log)


def wait_for_fsync(node: Node) -> None:
    """Wait until the pod agent has fsynced the AOF or reported a failure."""
    log = node.directory / "strace.log"
    with injected(node.agent_pid, "fsync,fdatasync", "delay_enter=1", "-y", log=log):
        wait_until(
            lambda: ".incr.aof>) = 0" in log.read_text() or FSYNC_FAILED in node.log("redis"),
            "the agent flushes the file",
        )


def write_error(client: redis.Redis) -> str:
    """Try a write, and return the first word of the error; empty if it is acknowledged."""
    try:
        client.incr("count")
    except redis.ResponseError as e:
        return str(e).split()[0]
    return ""


@contextlib.contextmanager
def full_and_guarded(primary: Node) -> Iterator[None]:
    """Keep the primary's volume full. The block starts once the agent has fenced the primary."""
    with full_volume(primary), primary.client() as client:
        wait_until(lambda: write_error(client) == "MISCONF", "writes are refused")
        wait_until(lambda: write_guard(primary) == int(c.START_GUARD), "the write guard is raised")
        yield


def fsync_policy(client: redis.Redis) -> str:
    return client.config_get("appendfsync")["appendfsync"]


def unwritten_bytes_during_slow_fsyncs(node: Node, client: redis.Redis) -> int:
    """Write during two slow fsyncs; return the peak of acknowledged bytes not yet in the AOF."""
    peak, pending = 0, ""
    deadline = time.monotonic() + TIMEOUT_S
    # Slow the event loop, so that every iteration handles a write.
    slow_loop = ("-e", "inject=/^epoll_p?wait:delay_enter=10000")
    options = ("-e", "trace=fdatasync,/^epoll_p?wait", *slow_loop)
    with injected(node.pid("redis"), "fdatasync", "delay_enter=500000", *options):
        while pending.count("10") < 2:
            assert time.monotonic() < deadline, "Redis does not fsync"
            info, _ = client.pipeline(False).info("persistence").incr("count").execute()
            peak = max(peak, info["aof_buffer_length"])
            pending += str(info["aof_pending_bio_fsync"])
    return peak


def start_damaged(node: Node):
    """Start Redis, and return the pod agent's report of the damage to its AOF."""
    node.start_redis()
    wait_until(lambda: node.redis_status.damage is not None, "the damage is reported")
    return node.redis_status.damage


def test_writes_acknowledged_while_disk_is_busy_survive_crash(node: Node):
    client = node.client()
    acknowledged = 0
    with faulty_fsync(node, "delay_enter=5000000"):
        # With everysec, Redis would start an fsync after 1 s and postpone writes for 2 s more.
        end = time.monotonic() + 2
        while time.monotonic() < end:
            acknowledged = client.incr("count")
        node.kill("redis")
    node.start_redis()
    wait_until(lambda: node.redis.view().is_primary, "the node is primary again")
    assert client.get("count") == str(acknowledged)


@pytest.mark.extended
@pytest.mark.parametrize("tls", [False, True], ids=["plain", "tls"])
@pytest.mark.parametrize(
    "name",
    selected_and(
        extended=("redis-8.0",),
        long=("redis-7.0", "redis-7.2", "redis-8.8", "valkey-8.1", "valkey-9"),
    ),
)
def test_waitaof_confirms_and_no_write_is_postponed(
    make_cluster: ClusterFactory, name: str, tls: bool
):
    node, _ = start_on_image(make_cluster, name)
    client = switch_to_tls(node) if tls else node.client(timeout_s=TIMEOUT_S)
    assert unwritten_bytes_during_slow_fsyncs(node, client) == 0
    if server_image.version(name).number >= (7, 2):
        assert client.waitaof(1, 0, 0) == [1, 0]


@pytest.mark.extended
def test_idle_servers_get_few_fsync_requests_until_a_client_waits(make_cluster: ClusterFactory):
    cluster = make_cluster(2)
    cluster.start_sentinels()
    cluster.nodes[cluster.hosts[0]].host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    for node in cluster.nodes.values():
        node.start_redis(image("redis-8.8", cache()).root)
    cluster.settle()
    primary, replica = (node.client(timeout_s=TIMEOUT_S) for node in cluster.nodes.values())
    counts: list[list[int]] = []

    def are_idle() -> bool:
        stats = [each.info("commandstats") for each in (primary, replica)]
        counts.append([each["cmdstat_config|set"]["calls"] for each in stats])
        return counts.count(counts[-1]) > 4

    wait_until(are_idle, "neither Redis gets an fsync request for 2 s", interval_s=0.5)
    # PUBLISH advances the offset that WAITAOF waits for, but adds nothing to the AOF.
    # Redis 7.2 never confirms such an offset, even with everysec.
    primary.publish("channel", "message")
    # The timeout ends before the next periodic request.
    assert primary.waitaof(1, 1, 6000) == [1, 1]


@pytest.mark.extended
def test_everysec_postpones_acknowledged_writes(node: Node):
    """Shows why the agent schedules fsyncs itself instead of using appendfsync everysec."""
    client = node.client()
    os.kill(node.agent_pid, signal.SIGSTOP)
    client.config_set("appendfsync", "everysec")
    assert unwritten_bytes_during_slow_fsyncs(node, client) > 0


@pytest.mark.extended
def test_appendfsync_is_reset_after_failed_fsync_request(node: Node):
    client = node.client()
    # Imitate Redis accepting the switch to everysec and refusing the switch back.
    client.execute_command("ACL SETUSER", c.OPERATOR_USER, "-config|set")
    wait_for_log(node, "appendfsync cannot be reset")
    client.config_set("appendfsync", "everysec")
    client.execute_command("ACL SETUSER", c.OPERATOR_USER, "+config|set")
    wait_until(lambda: fsync_policy(client) == "no", "appendfsync is reset")


@pytest.mark.extended
def test_failed_fsync_that_only_redis_sees_is_reported(node: Node):
    client = node.client()
    with faulty_fsync(node, "error=EIO"):
        wait_until(lambda: write_error(client) == "MISCONF", "writes are refused")
        wait_for_log(node, FSYNC_FAILED)


def test_writes_are_refused_if_aof_cannot_be_written(node: Node):
    client = node.client()
    with faulty_fsync(node, "error=EIO"), faulty_fsync(node, "error=EIO", agent=True):
        wait_until(lambda: write_error(client) == "MISCONF", "writes are refused")
        wait_for_log(node, FSYNC_FAILED)


@pytest.mark.parametrize("agent", [False, True], ids=["redis", "agent"])
def test_aof_is_rewritten_after_failed_fsync(node: Node, agent: bool):
    client = node.client()

    def write_and_fail() -> bool:
        write_error(client)
        return FSYNC_FAILED in node.log("redis")

    with faulty_fsync(node, "error=EIO", agent=agent):
        wait_until(write_and_fail, "the agent reports the failure")
        wait_until(lambda: fsync_policy(client) == "everysec", "Redis fsyncs by itself")
    wait_for_log(node, "has every write again")
    wait_until(lambda: fsync_policy(client) == "no", "the agent fsyncs again")
    assert client.info("persistence")["aof_rewrites"] > 0
    wait_until(lambda: not write_error(client), "writes are accepted again")
    count = client.incr("count")
    node.restart_redis()
    wait_until(lambda: client.get("count") == str(count), "Redis loads every write")


def end_next_rewrite(node: Node) -> None:
    """End a rewrite as the pod agent does near the memory limit, and let later ones be quick."""
    client = node.client()
    wait_until(lambda: client.info()["aof_rewrite_in_progress"], "a rewrite has started")
    client.config_set("rdb-key-save-delay", 0)
    pid = node.pid("redis")
    os.kill(int(Path(f"/proc/{pid}/task/{pid}/children").read_text()), signal.SIGUSR1)


def slow_down_rewrites(node: Node) -> None:
    client = node.client()
    wait_until(lambda: client.set("key", 1), "writes are accepted")
    client.config_set("rdb-key-save-delay", 60_000_000)


def base_files(node: Node) -> frozenset[str]:
    return frozenset(each.name for each in node.host_path(c.STORAGE_DIR).glob("*/*.base.*"))


@pytest.mark.extended
def test_rewrite_that_was_ended_does_not_count_as_a_repair(node: Node):
    slow_down_rewrites(node)
    before = base_files(node)

    def write_and_fail() -> bool:
        write_error(node.client())
        return FSYNC_FAILED in node.log("redis")

    with faulty_fsync(node, "error=EIO", agent=True):
        wait_until(write_and_fail, "the agent reports the failure")
    end_next_rewrite(node)
    wait_for_log(node, "has every write again")
    assert base_files(node) - before


@pytest.mark.extended
def test_charm_repeats_a_rewrite_that_was_ended(node: Node):
    slow_down_rewrites(node)
    before = base_files(node)
    with ThreadPoolExecutor() as pool:
        rewrite = pool.submit(node.redis.rewrite_aof, lambda: base_files(node))
        end_next_rewrite(node)
        rewrite.result()
    assert base_files(node) - before


@pytest.mark.extended
def test_charm_rewrites_again_after_a_rewrite_that_is_under_way(node: Node):
    slow_down_rewrites(node)
    client = node.client()
    # The delay applies to each key.
    client.config_set("rdb-key-save-delay", 1_000_000 // client.dbsize())
    before = client.info("persistence")["aof_rewrites"]
    client.bgrewriteaof()
    node.redis.rewrite_aof(lambda: base_files(node))
    assert client.info("persistence")["aof_rewrites"] == before + 2


@pytest.mark.extended
def test_wait_for_an_earlier_rewrite_leaves_the_charm_its_whole_time_limit(
    node: Node, monkeypatch: pytest.MonkeyPatch
):
    slow_down_rewrites(node)
    client, clock_s = node.client(), [0.0]
    client.bgrewriteaof()
    client.config_set("rdb-key-save-delay", 0)

    def pause(_: float) -> None:
        """Let each of the two rewrites take two thirds of the limit."""
        if not clock_s[0]:
            end_next_rewrite(node)
        clock_s[0] += c.MODULE_OFF_LIMIT_S * 2 / 3
        wait_until(lambda: node.redis.view().is_aof_complete, "the rewrite has ended")

    clock = SimpleNamespace(monotonic=lambda: clock_s[0], sleep=pause)
    monkeypatch.setattr(redis_node, "time", clock)
    before = base_files(node)
    node.redis.rewrite_aof(lambda: base_files(node))
    assert base_files(node) - before


def test_primary_stays_fenced_after_full_volume_until_sentinels_see_it_up(
    real_cluster: RealCluster,
):
    """Sentinels treat MISCONF replies as downtime, so a failover may already be running."""
    primary = real_cluster.primary_node
    client = primary.client()
    with full_and_guarded(primary):
        for node in real_cluster.nodes.values():
            node.kill("sentinel")
    wait_until(client.ping, "the AOF is writable again")
    assert write_error(client) == "NOREPLICAS"
    real_cluster.start_sentinels()
    wait_until(lambda: not write_error(client), "writes are accepted again")


@pytest.mark.extended
def test_primary_stays_fenced_if_full_volume_recovers_during_handover(real_cluster: RealCluster):
    """A handover relies on min-replicas-to-write to block writes if CLIENT PAUSE ends early."""
    primary = real_cluster.primary_node
    client = primary.client()
    with handover_lock(primary):
        with full_and_guarded(primary):
            pass
        wait_until(client.ping, "the AOF is writable again")
        # The pod agent normally unblocks writes at its first check after the Sentinels get PING
        # replies again. During a handover it must keep them blocked.
        primary.wait_for_check()
        wait_for_sentinel_pings(real_cluster, real_cluster.hosts)
        primary.wait_for_check()
        assert write_error(client) == "NOREPLICAS"
    wait_until(lambda: not write_error(client), "writes are accepted again")


@pytest.mark.extended
def test_disabling_persistence_unfences_primary_with_full_volume(real_cluster: RealCluster):
    """INFO keeps reporting the last AOF write error after the AOF is disabled."""
    primary = real_cluster.primary_node
    client = primary.client()
    with full_and_guarded(primary):
        primary.set(persistence="none")
        wait_until(lambda: not write_error(client), "the primary accepts writes")
        assert not primary.redis.view().fails_writes


@pytest.mark.extended
def test_primary_is_fenced_while_failed_snapshot_stops_writes(real_cluster: RealCluster):
    primary = real_cluster.primary_node
    client, snapshot = primary.client(), primary.host_path(f"{c.STORAGE_DIR}/dump.rdb")
    snapshot.unlink(missing_ok=True)
    snapshot.mkdir()
    client.bgsave()
    wait_until(lambda: client.info()["rdb_last_bgsave_status"] == "err", "the snapshot fails")
    primary.wait_for_check()
    assert write_error(client) == ""
    client.config_set("save", "3600 1")
    assert write_error(client) == "MISCONF"
    wait_until(lambda: write_guard(primary) == int(c.START_GUARD), "the write guard is raised")
    snapshot.rmdir()
    client.config_set("save", "")
    wait_until(lambda: not write_error(client), "writes are accepted again")


@pytest.mark.extended
def test_single_unit_accepts_writes_as_soon_as_its_volume_has_space(node: Node):
    client = node.client()
    with full_volume(node):
        wait_until(lambda: write_error(client) == "MISCONF", "writes are refused")
        node.kill("sentinel")
        node.wait_for_check()
    wait_until(client.ping, "the AOF is writable again")
    assert write_error(client) == ""


@pytest.mark.extended
def test_aof_stays_complete_through_rewrite(node: Node):
    client = node.client()
    for _ in range(3):
        client.incr("count")
        client.bgrewriteaof()
        wait_until(lambda: not client.info()["aof_rewrite_in_progress"], "the AOF rewrite ends")
        wait_for_fsync(node)
    wait_until(lambda: fsync_policy(client) == "no", "appendfsync is reset")
    assert FSYNC_FAILED not in node.log("redis")


@pytest.mark.parametrize(
    ("part", "damage"),
    [
        ("*.base.rdb", lambda content: content[:40]),
        ("*.base.rdb", lambda content: content[:-3] + b"???"),
        ("*.incr.aof", lambda content: content + bytes(511) + b"?"),
    ],
    ids=["short base", "checksum of the base", "end"],
)
def test_damage_report_names_corrupt_aof_file(node: Node, part, damage):
    node.client().set("key", "value")
    node.kill("redis")
    (path,) = node.host_path(f"{c.STORAGE_DIR}/appendonlydir").glob(part)
    path.write_bytes(damage(path.read_bytes()))
    damaged, total, name = astuple(start_damaged(node))[:3]
    assert name == path.name
    assert damaged == (512 if part == "*.incr.aof" else total)


@pytest.mark.parametrize(
    "number", [signal.SIGKILL, signal.SIGTERM, signal.SIGABRT], ids=lambda each: each.name
)
def test_tls_client_that_disconnects_during_load_is_no_damage(node: Node, number: signal.Signals):
    """Redis logs "unexpected eof" for such a client, as it does for a short file."""
    fill(node)
    keys = node.client().dbsize()
    delay_next_load(node)
    folder = f"{c.CONFIG_DIR}/served"
    paths = CertificateAuthority("ca").issue(node.host).write(node.host_path(folder))
    with node.host_path(c.REDIS_CONF).open("a") as conf:
        conf.write(f"tls-port {c.PLAIN_PORT}\ntls-auth-clients no\nloglevel verbose\n")
        conf.writelines(f"tls-{name} {folder}/{Path(path).name}\n" for name, path in paths.items())
    node.kill("redis")
    node.clear_logs()
    node.start_redis()
    wait_for_log(node, "Loading RDB")
    address = (node.host, c.PLAIN_PORT)
    socket.create_connection(address).close()
    context = ssl.create_default_context(cafile=paths["ca-cert-file"])
    with context.wrap_socket(socket.create_connection(address), server_hostname=node.host) as late:
        late.sendall(b"PING\r\n")
        late.recv(100)
    wait_until(lambda: node.log("redis").count("unexpected eof") == 2, "Redis logs both clients")
    os.kill(node.pid("redis"), number)

    wait_until(
        lambda: node.redis_status.damage or node.log("redis").count("Loading RDB") == 2,
        "it decides",
    )
    assert node.redis_status.damage is None
    remove_load_delay(node)
    wait_until(lambda: node.client().dbsize() == keys, "the data is loaded")


@pytest.mark.parametrize("has_snapshot", [False, True])
def test_lost_manifest_is_reported_as_damage_and_files_stay(node: Node, has_snapshot: bool):
    """Without a manifest Redis would start empty, or from an old RDB, and overwrite the AOF."""
    if has_snapshot:
        node.client().save()
    node.client().set("key", "value")
    node.kill("redis")
    (manifest,) = node.host_path(f"{c.STORAGE_DIR}/appendonlydir").glob("*.manifest")
    listed = manifest.read_bytes()
    manifest.unlink()
    assert start_damaged(node).file == manifest.name
    node.kill("redis")
    manifest.write_bytes(listed)
    node.start_redis()
    wait_until(lambda: node.redis.view().is_primary, "the node is primary again")
    assert node.client().get("key") == "value"


@pytest.mark.parametrize("name", [b"SXT", b"\x01ET", b"S\xffT"])
def test_corrupt_command_name_is_located_in_aof(node: Node, name: bytes):
    node.client().incr("before")
    node.client().set("key", "value")
    node.kill("redis")
    (path,) = node.host_path(f"{c.STORAGE_DIR}/appendonlydir").glob("*.incr.aof")
    content = path.read_bytes()
    path.write_bytes(content.replace(b"SET", name))
    damaged = start_damaged(node).bytes
    assert damaged == len(content) - content.rindex(b"*3")
