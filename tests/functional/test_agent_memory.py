# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pod agent keeps Redis within a real memory limit."""

import contextlib
import json
import os
import resource
import shutil
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.values.pod import MemoryReport, SyncDelay
from core.values.server_setup import Setting, Setup, SetupView
from lab.memory import MemoryLimit, remove_cgroups
from tests.functional.helpers import chroot
from tests.functional.helpers.images import FROM_DEBIAN
from tests.functional.helpers.pod_agent import ClusterFactory, start_single, wait_for_log
from tests.functional.helpers.real_cluster import Node, wait_until
from tests.unit.support.states import CREDENTIALS
from trials import server_image

MIB = 2**20
LIMIT_MB = 256
type Limiter = Callable[..., MemoryLimit]
EACH = "for n = ARGV[1], ARGV[2] - 1 do redis.call({}) end"
"""A script that runs a command for each ``n`` in a range."""
UPDATE = EACH.format("'SETRANGE', 'record:' .. n, 0, 'y'")
RECORDS = 65_000
"""With 2,000 bytes each, they take half of the limit."""


@pytest.fixture
def limit(make_cluster: ClusterFactory) -> Iterator[Limiter]:
    """Give a node a memory cgroup and the default ``maxmemory``, before it starts."""
    group, nodes = f"agent-memory-{os.getpid()}", []

    def limited(node: Node, policy: str = "noeviction") -> MemoryLimit:
        found = MemoryLimit(group, node.host, LIMIT_MB)
        (node.directory / chroot.CGROUP).symlink_to(found.mount[0])
        settings = (("maxmemory-policy", policy),)
        node.config = replace(node.config, memory_percent=60, settings=settings)
        node.write_files()
        nodes.append(node)
        return found

    yield limited
    for node in nodes:
        node.close()
        # A fork outlives a Redis that is killed.
        for pid in members(node):
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)
    wait_until(lambda: not any(map(members, nodes)), "the cgroups are empty")
    remove_cgroups(group)


def members(node: Node) -> list[str]:
    return (node.directory / chroot.CGROUP / "cgroup.procs").read_text().split()


def enforce(node: Node, cgroup: MemoryLimit) -> None:
    """Move a node's agent and Redis into its cgroup."""
    for pid in (node.agent_pid, node.pid("redis")):
        (cgroup.mount[0] / "cgroup.procs").write_text(str(pid))


def start(
    make_cluster: ClusterFactory,
    limit: Limiter,
    policy: str = "noeviction",
    persists: bool = False,
    image: str = "",
) -> tuple[Node, MemoryLimit]:
    cluster = make_cluster(1)
    (node,) = cluster.nodes.values()
    node.config = replace(node.config, persistence="fast" if persists else "none")
    cgroup = limit(node, policy)
    enforce(start_single(cluster, str(server_image.root(image))), cgroup)
    return node, cgroup


def start_pair(make_cluster: ClusterFactory, limit: Limiter) -> tuple[Node, Node]:
    """Return a primary with a memory limit, and a replica that has not started."""
    cluster = make_cluster(2)
    primary, replica = cluster.nodes.values()
    for node in (primary, replica):
        node.config = replace(node.config, persistence="none")
        node.write_files()
    cgroup = limit(primary)
    cluster.start_sentinels()
    primary.host_path(c.EMPTY_PRIMARY_PERMIT).touch()
    primary.start_redis()
    wait_until(lambda: primary.client().set("key", 1), "the primary accepts writes")
    enforce(primary, cgroup)
    return primary, replica


def report(node: Node) -> MemoryReport:
    return node.redis_status.memory


def maxmemory(node: Node) -> int:
    return int(node.redis.view(["maxmemory"]).settings["maxmemory"])


def fill(client: redis.Redis, prefix: str, keys: int, value_bytes: int) -> None:
    script = EACH.format(f"'SET', '{prefix}' .. n, ARGV[3]")
    step = 4 * MIB // value_bytes
    for first in range(0, keys, step):
        client.eval(script, 0, first, min(first + step, keys), "x" * value_bytes)


def fragment(client: redis.Redis) -> int:
    """Write small keys, and delete three of four; return how many were written."""
    keys = 130_000
    fill(client, "small:", keys, 1000)
    # The keys that remain keep every page in use. A slab of this size class is one page.
    client.eval(EACH.format("n % 4 == 0 and 'EXISTS' or 'DEL', 'small:' .. n"), 0, 0, keys)
    return keys


@contextlib.contextmanager
def updating_without_waiting(node: Node) -> Iterator[None]:
    """Send 10,000 updates a second in a thread, whether Redis replies or not."""
    stopped = threading.Event()

    def run(link: socket.socket) -> None:
        first = 0
        while not stopped.wait(0.01):
            link.sendall(f'EVAL "{UPDATE}" 0 {first} {first + 100}\r\n'.encode())
            first = (first + 100) % RECORDS

    with socket.create_connection((node.host, c.REDIS_PORT)) as link:
        link.sendall(f"AUTH {CREDENTIALS['default']}\r\nCLIENT REPLY OFF\r\n".encode())
        thread = threading.Thread(target=run, args=(link,))
        thread.start()
        try:
            yield
        finally:
            stopped.set()
            thread.join()


@contextlib.contextmanager
def updating_all_records(node: Node) -> Iterator[None]:
    """Update the records over and over in a thread, and fail if any write does."""
    stopped, errors = threading.Event(), []

    def run() -> None:
        first = 0
        try:
            with node.client() as client:
                while not stopped.is_set():
                    client.eval(UPDATE, 0, first, first + 100)
                    first = (first + 100) % RECORDS
        except redis.RedisError as e:
            errors.append(e)

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()
    assert not errors


def test_maxmemory_follows_limit_and_option_unless_changed_by_hand(
    make_cluster: ClusterFactory, limit: Limiter
):
    node, cgroup = start(make_cluster, limit)
    assert maxmemory(node) == LIMIT_MB * MIB * 60 // 100
    cgroup.resize(200)
    wait_until(lambda: maxmemory(node) == 120 * MIB, "maxmemory follows the limit")

    node.client().config_set("maxmemory", 50 * MIB)
    wait_until(lambda: report(node).is_manual, "the manual change is reported")
    assert maxmemory(node) == 50 * MIB
    node.config = replace(node.config, memory_percent=None, settings=(("maxmemory", str(2**26)),))
    node.write_files()
    wait_until(lambda: report(node) == MemoryReport(), "the report is withdrawn")
    assert maxmemory(node) == 2**26


@pytest.mark.extended
@pytest.mark.parametrize("policy", ["volatile-ttl", "noeviction"])
def test_fragmented_redis_evicts_more_or_refuses_writes(
    make_cluster: ClusterFactory, limit: Limiter, policy: str
):
    """Debian's build cannot defragment, unlike those of the official images."""
    node, _ = start(make_cluster, limit, policy, image="redis-7.0")
    client, pid = node.client(), node.pid("redis")
    keys = fragment(client)
    refused = 0
    for number in range(1500):
        try:
            client.set(f"large:{number}", "x" * 100_000, ex=600)
        except redis.OutOfMemoryError:
            refused += 1
        time.sleep(0.004)  # 25 MB a second.
    assert node.pid("redis") == pid
    assert report(node).is_lowered and "maxmemory is lowered" in node.log("redis")
    assert report(node).is_fragmented
    assert node.log("redis").count("Active defragmentation cannot be enabled") == 1
    assert client.exists(*(f"small:{n}" for n in range(0, keys, 4))) == keys // 4
    evicted = client.info("stats")["evicted_keys"]
    assert (refused > 0, evicted > 0) == (policy == "noeviction", policy != "noeviction")

    client.flushall()
    wait_until(lambda: maxmemory(node) == LIMIT_MB * MIB * 60 // 100, "maxmemory is restored")


@pytest.mark.long
def test_build_that_can_defragment_accepts_writes_again(
    make_cluster: ClusterFactory, limit: Limiter
):
    is_from_debian = server_image.selected() in (*FROM_DEBIAN, "charmed-redis", "redis-modules")
    node, _ = start(make_cluster, limit, image="redis-7.2" if is_from_debian else "")
    client, pid = node.client(), node.pid("redis")
    fragment(client)

    def is_written(number: int) -> bool:
        with contextlib.suppress(redis.OutOfMemoryError):
            return bool(client.set(f"large:{number}", "x" * 100_000))
        return False

    for number in range(950):
        wait_until(lambda number=number: is_written(number), "the write is accepted", 60)
        time.sleep(0.004)
    wait_until(lambda: client.info("stats")["active_defrag_hits"], "Redis defragments")
    wait_until(lambda: client.config_get("activedefrag") == {"activedefrag": "no"}, "it ends", 60)
    assert (node.pid("redis"), report(node)) == (pid, MemoryReport())


@pytest.mark.extended
def test_new_data_reuses_the_pages_of_deleted_data(make_cluster: ClusterFactory, limit: Limiter):
    """A full sync deletes the old data like this. ``FLUSHALL`` would also purge the pages."""
    node, _ = start(make_cluster, limit)
    client, keys = node.client(), 14_000
    statm = Path(f"/proc/{node.pid('redis')}/statm")

    def resident_mib() -> float:
        return int(statm.read_text().split()[1]) * resource.getpagesize() / MIB

    fill(client, "old:", keys, 10_000)
    full_mib = resident_mib()
    # The prime factor scatters the order, as a hash table does.
    client.eval(EACH.format("'DEL', 'old:' .. n * 7919 % ARGV[2]"), 0, 0, keys)
    wait_until(lambda: resident_mib() < full_mib * 0.85, "jemalloc begins to return the pages")

    fill(client, "new:", keys, 10_000)

    assert resident_mib() < full_mib * 1.05


@pytest.mark.extended
def test_full_cache_closes_no_healthy_connection(make_cluster: ClusterFactory, limit: Limiter):
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    node, _ = start(make_cluster, limit, "allkeys-lru")
    node.config = replace(node.config, memory_percent=75)
    node.write_files()
    wait_until(lambda: maxmemory(node) == LIMIT_MB * MIB * 3 // 4, "maxmemory is 75%")
    client, address = node.client(), (node.host, c.REDIS_PORT)
    login = f"AUTH {CREDENTIALS['default']}\r\n".encode()
    with contextlib.ExitStack() as stack:
        others = [stack.enter_context(socket.create_connection(address)) for _ in range(2500)]
        for turn in range(60):
            for each in others:
                each.sendall(login)
            assert {each.recv(100) for each in others} == {b"+OK\r\n"}
            fill(client, f"page:{turn}:", 500, 10_000)
    stats = client.info("stats")
    assert stats["evicted_keys"] > 0 and stats["evicted_clients"] == 0


@pytest.mark.extended
def test_fork_near_the_limit_is_left_alone(make_cluster: ClusterFactory, limit: Limiter):
    node, cgroup = start(make_cluster, limit)
    client = node.client()
    fill(client, "record:", RECORDS, 2000)
    client.config_set("rdb-key-save-delay", 100_000)
    client.bgsave()

    def used() -> int:
        counters = dict(map(str.split, (cgroup.mount[0] / "memory.stat").read_text().splitlines()))
        return int(counters.get("anon") or counters["rss"])

    first = 0
    while used() < LIMIT_MB * MIB * 0.89:
        client.eval(UPDATE, 0, first, first := first + 100)
    # A new maxmemory shows that the agent has decided since.
    cgroup.resize(LIMIT_MB - 1)
    wait_until(lambda: maxmemory(node) == (LIMIT_MB - 1) * MIB * 60 // 100, "the agent checks")
    assert client.info()["rdb_bgsave_in_progress"] and "memory:" not in node.log("redis")


@pytest.mark.long
def test_full_sync_finishes_while_every_record_is_updated(
    make_cluster: ClusterFactory, limit: Limiter
):
    primary, replica = start_pair(make_cluster, limit)
    client, pid = primary.client(), primary.pid("redis")
    fill(client, "record:", RECORDS, 2000)
    client.config_set("rdb-key-save-delay", 50)
    with updating_all_records(primary):
        replica.start_redis()
        wait_until(lambda: report(primary).delay is SyncDelay.FORK, "the cause is reported")
        wait_until(lambda: replica.redis.view().link_up, "the replica is in sync", 120)
    assert primary.pid("redis") == pid
    assert "+sdown master" not in primary.log("sentinel")
    log = primary.log("redis")
    assert log.count("the fork is ended") >= 2 and "writes are slowed" in log
    wait_until(lambda: report(primary) == MemoryReport(), "the report is withdrawn")


@pytest.mark.long
def test_pausing_stops_for_a_client_that_does_not_wait(
    make_cluster: ClusterFactory, limit: Limiter
):
    primary, replica = start_pair(make_cluster, limit)
    client, pid, delay = primary.client(), primary.pid("redis"), "repl-diskless-sync-delay"
    fill(client, "record:", RECORDS, 2000)
    client.config_set("rdb-key-save-delay", 500)
    with updating_without_waiting(primary):
        replica.start_redis()
        wait_until(lambda: client.config_get(delay) == {delay: "30"}, "the syncs back off", 120)
        log = primary.log("redis")
    assert (log.count("the fork is ended"), log.count("writes are slowed")) == (5, 2)
    # The status advises to pause the writers.
    assert report(primary).delay is SyncDelay.FORK
    client.config_set("rdb-key-save-delay", 0)
    wait_until(lambda: replica.redis.view().link_up, "the replica is in sync", 120)
    wait_until(lambda: client.config_get(delay) == {delay: "0"}, "the delay ends")
    assert primary.pid("redis") == pid


@pytest.mark.extended
def test_backup_that_runs_out_of_memory_slows_no_writes(
    make_cluster: ClusterFactory, limit: Limiter
):
    node, _ = start(make_cluster, limit)
    client = node.client()
    fill(client, "record:", RECORDS, 2000)
    client.config_set("rdb-key-save-delay", 1000)
    with updating_all_records(node):
        for _ in range(3):
            assert node.run("sh", "-c", f"{c.AGENT} dump >/dev/null")
    assert node.log("run").count("was ended, as when memory runs out") == 3
    assert "writes are slowed" not in node.log("redis")


@pytest.mark.long
def test_replica_far_behind_is_not_eligible(make_cluster: ClusterFactory):
    cluster = make_cluster(3).form()
    primary, replica = cluster.primary_node.client(), cluster.replica_nodes[0].client()
    primary.config_set("auto-aof-rewrite-percentage", 0, "min-replicas-max-lag", 3600)
    replica.client_pause(600_000, all=False)
    for _ in range(280):
        primary.set("page", "x" * MIB)
    wait_until(lambda: replica.info()["slave_priority"] == c.NOT_ELIGIBLE, "it withdraws", 60)
    wait_for_log(cluster.replica_nodes[0], "it is far behind the primary")
    assert replica.info()["master_link_status"] == "up"


@pytest.mark.long
def test_replica_slows_its_primary_to_write_its_first_aof(
    make_cluster: ClusterFactory, limit: Limiter
):
    primary, replica = start_pair(make_cluster, limit)
    cgroup = limit(replica)
    replica.start_redis()
    wait_until(lambda: replica.redis.view().link_up, "the replica is in sync")
    enforce(replica, cgroup)
    client, pid = replica.client(), replica.pid("redis")
    fill(primary.client(), "record:", RECORDS, 2000)
    client.config_set("rdb-key-save-delay", 50, "auto-aof-rewrite-percentage", 0)
    with updating_all_records(primary):
        replica.config = replace(replica.config, persistence="fast")
        replica.write_files()
        wait_for_log(replica, "writes are slowed")
        wait_until(lambda: report(replica) == MemoryReport(), "a rewrite has finished", 120)
    wait_for_log(replica, "AOF rewrite finished successfully")
    assert replica.pid("redis") == pid


def start_with_slow_forks(make_cluster: ClusterFactory, limit: Limiter):
    node, _ = start(make_cluster, limit, persists=True)
    # A script can outlast down-after, and only its agent makes Sentinel wait for a busy primary.
    node.kill("sentinel")
    node.start_sentinel(c.AGENT, "run-sentinel")
    client = node.client()
    client.config_set("auto-aof-rewrite-percentage", 0)
    fill(client, "record:", RECORDS, 2000)
    client.config_set("rdb-key-save-delay", 10_000)
    return node


@pytest.mark.long
def test_rewrite_and_snapshot_are_ended_without_an_error(
    make_cluster: ClusterFactory, limit: Limiter
):
    node = start_with_slow_forks(make_cluster, limit)
    client, pid = node.client(), node.pid("redis")
    for ended, start_fork in enumerate(("BGSAVE", "BGREWRITEAOF"), start=1):
        # One script copies every page, and Redis answers nobody from the fork until it has ended.
        batch = client.pipeline(transaction=False)
        batch.execute_command(start_fork).eval(UPDATE, 0, 0, RECORDS).execute()
        wait_until(lambda: not client.info()["current_save_keys_total"], "Redis has no fork")
        assert node.log("redis").count("the fork is ended") == ended
    info = client.info("persistence")
    assert (info["rdb_last_bgsave_status"], info["aof_last_bgrewrite_status"]) == ("ok", "ok")
    assert node.pid("redis") == pid


@pytest.mark.extended
def test_fork_of_a_killed_redis_leaves_its_memory_to_the_next(
    make_cluster: ClusterFactory, limit: Limiter
):
    node = start_with_slow_forks(make_cluster, limit)
    client, pid = node.client(), node.pid("redis")
    client.bgsave()
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: node.log("redis").count("Ready to accept") == 2, "Redis has loaded", 30)
    assert "does not fit" not in node.log("redis")
    assert node.client().dbsize() == RECORDS


@pytest.mark.extended
def test_replica_buffer_takes_the_headroom_and_its_overflow_is_reported(
    make_cluster: ClusterFactory, limit: Limiter
):
    primary, replica = start_pair(make_cluster, limit)
    client, pid = primary.client(), primary.pid("redis")
    fill(client, "record:", 1000, 100)
    client.config_set("rdb-key-save-delay", 100_000)
    if server_image.version().is_at_least(redis=(8,)):
        client.config_set("repl-rdb-channel", "no")  # Or the replica buffers the writes first.
    # The slow fork sends nothing, and the replica must not give up before the buffer is full.
    with replica.host_path(c.REDIS_CONF).open("a") as conf:
        conf.write("repl-timeout 3600\n")
    replica.start_redis()
    wait_until(lambda: client.info()["rdb_bgsave_in_progress"], "the full sync has begun")

    def write(size_mb: int) -> None:
        for _ in range(size_mb * 4):
            client.set("page", "x" * (MIB // 4))

    write(LIMIT_MB * 2 // 3)
    assert client.info("memory")["mem_total_replication_buffers"] > LIMIT_MB * MIB // 2
    write(LIMIT_MB // 3)
    wait_until(lambda: report(primary).delay, "the cause is reported")
    assert primary.pid("redis") == pid


@pytest.mark.extended
def test_redis_conf_overrides_replica_buffer(make_cluster: ClusterFactory, limit: Limiter):
    node, _ = start(make_cluster, limit)

    def buffer() -> str:
        return node.redis.view([c.REPLICA_LIMIT]).settings[c.REPLICA_LIMIT]

    setting = Setting(c.REPLICA_LIMIT, f"{2**32} 0 0")
    node.write_files(setup=SetupView(recorded=Setup(settings=(setting,))))
    node.restart_redis()
    wait_until(
        lambda: node.client().config_get(c.CLIENT_BOUND_SETTING) != {c.CLIENT_BOUND_SETTING: "0"},
        "the agent has set its bounds",
    )
    assert buffer() == setting.value
    name, kind = c.REPLICA_LIMIT.split()
    assert kind in node.client().config_get(name)[name].split()
    node.write_files()
    wait_until(lambda: int(buffer().split()[0]) < LIMIT_MB * MIB, "the agent sizes the buffer")


@pytest.mark.extended
def test_load_that_exceeds_the_limit_is_stopped_until_the_limit_is_raised(
    make_cluster: ClusterFactory, limit: Limiter
):
    node, cgroup = start(make_cluster, limit, persists=True)
    client, keys = node.client(), 6000
    # A rewrite's fork would outlive Redis, and hold more memory than the new limit.
    client.config_set("auto-aof-rewrite-percentage", 0)
    fill(client, "record:", keys, 20_000)
    node.kill("redis")
    cgroup.resize(100)
    # The next agent joins the cgroup before it can start Redis.
    base = node.host_path(c.REDIS_CONF)
    slow = base.rename(base.with_suffix(".slow"))
    # At full speed, the agent has only milliseconds to act before the kernel does.
    slow.write_text(f"{slow.read_text()}key-load-delay 1000\n")
    node.start_redis()
    wait_for_log(node, "redis.conf: no such file")
    enforce(node, cgroup)
    slow.rename(base)

    cause = "out of memory: the data exceeds the container's limit of 100 MiB"
    wait_until(lambda: node.redis_status.ended == cause, "the cause is reported")
    node.write_files()
    cgroup.resize(LIMIT_MB)
    wait_until(lambda: node.client().dbsize() == keys, "Redis has loaded its data", 30)
    assert json.loads(node.status_text())["interventions"]["end-load"] > 0


@pytest.mark.extended
def test_replica_that_crashes_at_a_failed_write_stays_within_its_limit(
    make_cluster: ClusterFactory, limit: Limiter
):
    """By default, Redis' crash report touches every page that the allocator has ever mapped."""
    cluster = make_cluster(2)
    primary, replica = cluster.nodes.values()
    cgroup, volume = limit(replica), replica.host_path(c.STORAGE_DIR)
    with contextlib.ExitStack() as stack:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "v", volume], check=True)
        stack.callback(subprocess.run, ["umount", "--lazy", volume], check=True)
        stack.callback(cluster.close)
        (volume / "sentinel").mkdir()
        cluster.form()
        enforce(replica, cgroup)
        client = primary.client()
        client.eval(EACH.format("'SETRANGE', n, 100000, 'x'"), 0, 0, 1700)
        client.delete(*range(400))  # The rest is just below the default maxmemory.
        assert client.wait(1, 0) == 1
        own = replica.client()
        wait_until(lambda: own.info()["used_memory_rss"] < 155 * MIB, "the memory is given back")
        replica.apply(checkInterval=0)  # The volume fills up between two ticks.
        (volume / "filler").write_bytes(bytes(shutil.disk_usage(volume).free))
        wait_until(
            lambda: client.set("key", "x" * 10_000) and "BUG REPORT" in replica.log("redis"),
            "the replica crashes",
        )
        wait_for_log(replica, "Redis exited")
    assert "Replica was unable to write command to disk" in replica.log("redis")
    assert "signal: killed" not in replica.log("redis")
