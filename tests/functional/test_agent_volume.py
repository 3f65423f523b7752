# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Full and read-only volumes. Each node's volume is a small tmpfs, or ext4 in a file."""

import contextlib
import errno
import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import redis
from msgspec.structs import replace

import constants as c
from core.parsers.options import PERSISTENCE
from tests.functional.helpers.data_types import write_each_type
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    no_writes_lost,
    wait_for_aof,
    wait_for_eligibility,
    wait_for_log,
    write_guard,
)
from tests.functional.helpers.real_cluster import Node, RealCluster, wait_until

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="mounting a volume needs root")

MIB = 1 << 20
VOLUME_BYTES = 64 * MIB
FULL_BELOW = VOLUME_BYTES // c.FREE_SHARE
EXITED = "Redis exited"
EXTENDED = pytest.mark.extended


def volume(node: Node) -> Path:
    return node.host_path(c.STORAGE_DIR)


@contextlib.contextmanager
def unseen_by_agents(*nodes: Node) -> Iterator[None]:
    """Stop the pod agents that run, so that they see the changes of a block as one step."""
    with contextlib.ExitStack() as stack:
        for node in nodes:
            if node.is_running("redis"):
                os.kill(node.agent_pid, signal.SIGSTOP)
                stack.callback(os.kill, node.agent_pid, signal.SIGCONT)
        yield


def fill(node: Node, leaving: int = 0) -> None:
    """Occupy the volume but for ``leaving`` bytes, in one step as the pod agent sees it.

    An agent that checks halfway through starts a rewrite, whose room the filler then takes.
    """

    def allocate() -> bool:
        with (volume(node) / "filler").open("wb") as file:
            space = os.statvfs(volume(node))
            try:
                os.posix_fallocate(file.fileno(), 0, space.f_bavail * space.f_bsize - leaving)
            except OSError as e:
                if e.errno != errno.ENOSPC:
                    raise
                return False  # The AOF has grown since the measurement.
        return True

    with unseen_by_agents(node):
        wait_until(allocate, "the volume is filled")


def free(node: Node) -> None:
    (volume(node) / "filler").unlink()


def set_persistence(node: Node, persistence: str) -> None:
    settings = (("appendfsync", PERSISTENCE[persistence]),)
    node.config = replace(node.config, persistence=persistence, settings=settings)
    node.write_files()


def accepts_writes(node: Node) -> bool:
    return bool(node.client().set("probe", "1"))


def wait_for_copy(replica: Node) -> None:
    """Wait until the replica of two units, which is never eligible, could be handed over to."""

    def has_copy() -> bool:
        is_stored = replica.redis.view().is_aof_complete or not replica.config.persists
        return replica.has_stream() and is_stored and not is_published_as_full(replica)

    wait_until(has_copy, f"{replica.host} has stored the data")


def mount_tmpfs(node: Node, size_bytes: int = VOLUME_BYTES) -> None:
    options = f"size={size_bytes}"
    subprocess.run(["mount", "-t", "tmpfs", "-o", options, "v", volume(node)], check=True)


def mount_ext4(node: Node) -> None:
    disk = node.directory / "disk"
    subprocess.run(["mkfs.ext4", "-q", disk, f"{VOLUME_BYTES // MIB}M"], check=True)
    subprocess.run(["mount", "-o", "loop", disk, volume(node)], check=True)


@pytest.fixture
def form(make_cluster: ClusterFactory) -> Iterator[Callable[..., RealCluster]]:
    with contextlib.ExitStack() as stack:

        def form(size: int = 3, persistence: str = "fast", mount=mount_tmpfs) -> RealCluster:
            cluster = make_cluster(size)
            for node in cluster.nodes.values():
                mount(node)
                stack.callback(subprocess.run, ["umount", "--lazy", volume(node)], check=True)
                (volume(node) / "sentinel").mkdir()
                set_persistence(node, persistence)
            stack.callback(cluster.close)
            cluster.form()
            for node in cluster.nodes.values() if persistence != "none" else ():
                wait_until((volume(node) / "reserve").exists, "the agent reserves space")
            return cluster

        yield form


def test_nearly_full_primary_hands_over_to_the_replica_with_room(form):
    cluster = form()
    old, (full, roomy) = cluster.primary_node, (cluster.nodes[h] for h in cluster.replicas)
    with no_writes_lost(cluster):
        for node in (full, old):
            fill(node, leaving=FULL_BELOW - MIB)
        wait_until(lambda: cluster.named == {roomy.host}, "the replica with room is the primary")
    for node in (full, old):
        wait_for_log(node, "not eligible: its volume is full")
        wait_until(lambda n=node: is_published_as_full(n), "other pods can see the full volume")
        assert EXITED not in node.log("redis")
        free(node)
    wait_until(cluster.is_settled, "all replicas are eligible again")
    wait_until(lambda: not is_published_as_full(full), "other pods can see the room")


def is_published_as_full(node: Node) -> bool:
    return "yes" in node.client().config_get("cluster-replica-no-failover").values()


@pytest.mark.extended
def test_durable_primary_that_exits_at_a_failed_write_is_replaced(form):
    cluster = form(persistence="durable")
    old = cluster.primary_node
    old.apply(checkInterval=0)  # The volume fills up between two ticks.
    with no_writes_lost(cluster):
        fill(old)
        wait_for_log(old, EXITED)
        old.set(checkInterval=0.2)
        wait_until(lambda: old.host not in cluster.named, "a replica is the primary")
    free(old)
    wait_until(cluster.is_settled, "the former primary is an eligible replica")


@pytest.mark.extended
@pytest.mark.skipif(not os.path.exists("/dev/loop-control"), reason="needs loop devices")
@pytest.mark.real_timing
@pytest.mark.parametrize("persistence", ["fast", "durable"])
def test_primary_whose_file_system_aborts_is_replaced(form, persistence: str):
    """After an I/O error, ext4 refuses all writes, also to open files."""
    cluster = form(persistence=persistence, mount=mount_ext4)
    old = cluster.primary_node
    with no_writes_lost(cluster) as writer:
        subprocess.run(["mount", "-o", "remount,abort", volume(old)], check=True)
        wait_until(lambda: old.host not in cluster.named, "a replica is the primary")
        writer.wait_for_writes()
        wait_for_log(old, "volume: it is full, or Redis cannot write to it")
    assert old.host not in cluster.named


@pytest.mark.extended
def test_volumes_that_fill_up_together_serve_reads_until_keys_are_deleted(form):
    cluster = form()
    primary, nodes = cluster.primary_node, list(cluster.nodes.values())
    client, value, keys = primary.client(), "x" * (MIB // 16), [f"k{n}" for n in range(16)]
    client.mset(dict.fromkeys(keys, value))
    assert client.wait(2, 10_000) == 2
    for node in nodes:
        fill(node, leaving=FULL_BELOW - MIB)
    wait_until(lambda: write_guard(primary) == int(c.START_GUARD), "writes are refused")
    for node in nodes:
        wait_for_log(node, "volume: it is full")
        wait_until(lambda n=node: n.client().exists(*keys) == len(keys), "all keys can be read")
        assert node.client().info("persistence")["aof_last_write_status"] == "ok"

    # The steps of docs/how-to/maintain.md for a volume that cannot grow.
    for node in nodes:
        set_persistence(node, "none")
    wait_until(lambda: client.delete(*keys[1:]), "keys can be deleted")
    for node in nodes:
        wait_until(lambda n=node: not (volume(n) / "appendonlydir").exists(), "the AOF is gone")
        set_persistence(node, "fast")
    for node in nodes:
        wait_until(lambda n=node: not n.host_path(c.OUTDATED).exists(), "the AOF is complete")
        assert EXITED not in node.log("redis")
    wait_until(cluster.is_settled, "the application is healthy")
    for node in nodes:
        node.kill("redis")
    cluster.settle()
    assert cluster.primary_node.client().mget(keys[:2]) == [value, None]


@pytest.mark.extended
def test_stopped_replica_syncs_once_persistence_is_off(form):
    cluster = form(2)
    primary, replica = cluster.nodes.values()
    client = primary.client()
    client.set("large", os.urandom(3 * FULL_BELOW))
    wait_until(lambda: client.wait(1, 100), "the replica has the key")
    replica.kill("redis")
    fill(replica, leaving=FULL_BELOW // 2)
    replica.start_redis()
    wait_for_log(replica, "waiting: a full sync would fail")
    for node in (primary, replica):
        set_persistence(node, "none")
    wait_until(lambda: replica.redis.view().link_up, "the old AOF has made room for a full sync")
    assert "large" in cluster.keys(replica.host)


@pytest.mark.extended
def test_sparse_reserve_is_replaced(form):
    _, node = form(2).nodes.values()
    reserve = volume(node) / "reserve"
    node.kill("redis")
    for size in (0, FULL_BELOW // 2):
        os.truncate(reserve, size)
    assert reserve.stat().st_blocks == 0
    node.start_redis()
    wait_until(
        lambda: (
            sum(each.stat().st_blocks for each in volume(node).glob("reserve")) * 512
            >= FULL_BELOW // 2
        ),
        "the reserve occupies its space",
    )


@pytest.mark.extended
def test_reserve_takes_the_writes_that_a_suddenly_full_volume_has_refused(form):
    cluster = form(2)
    primary, replica = cluster.nodes.values()
    replica.kill()
    wait_until(lambda: write_guard(primary) == 0, "the primary needs no replica")
    client, value = primary.client(), "x" * 20_000
    primary.apply(checkInterval=0)
    fill(primary)
    assert client.set("last", value)
    assert client.info("persistence")["aof_last_write_status"] == "err"
    primary.set(checkInterval=0.2)
    wait_until(client.ping, "the write is in the AOF")
    wait_until(lambda: write_guard(primary) == int(c.START_GUARD), "writes are refused")

    primary.kill("redis")
    cluster.start(primary.host)
    cluster.start(replica.host)
    wait_until(lambda: client.get("last") == value, "the restarted Redis has the write")
    free(primary)
    wait_until(lambda: accepts_writes(cluster.primary_node), "writes are accepted again")


@pytest.mark.extended
def test_primary_that_cannot_save_a_snapshot_is_seen_to_refuse_writes(form):
    node, replica = form(2, "none").nodes.values()
    replica.kill()
    wait_until(lambda: write_guard(node) == 0, "the primary needs no replica")
    client = node.client()
    fill(node)
    client.bgsave()
    wait_until(lambda: client.info()["rdb_last_bgsave_status"] == "err", "the snapshot fails")
    assert accepts_writes(node) and node.redis.view().persists

    client.config_set("save", "3600 1")
    with pytest.raises(redis.ResponseError, match="MISCONF"):
        accepts_writes(node)
    assert not node.redis.view().persists


@pytest.mark.extended
@pytest.mark.parametrize("fault", ["full", "read-only"])
def test_replica_that_cannot_store_a_full_sync_waits_before_the_next(form, fault: str):
    cluster = form(2)
    primary, replica = cluster.nodes.values()
    replica.kill("redis")
    wait_until(lambda: primary.client().set("large", os.urandom(3 * FULL_BELOW)), "it is written")
    # Otherwise Redis retries within milliseconds, and the count measures the machine's load.
    primary.client().config_set(
        "repl-diskless-sync-delay", 2, "repl-diskless-sync-max-replicas", 0
    )
    syncs = primary.client().info("stats")["sync_full"]
    remount = ["mount", "--bind", volume(replica), volume(replica), "-o"]
    if fault == "full":
        fill(replica, leaving=2 * FULL_BELOW)
    else:
        subprocess.run([*remount, "remount,ro"], check=True)
    replica.start_redis()
    wait_for_log(replica, "waiting: a full sync would fail")
    assert primary.client().info("stats")["sync_full"] <= syncs + 2
    primary.client().config_set("repl-diskless-sync-delay", 0)

    if fault == "full":
        free(replica)
    else:
        replica.kill("redis")  # A volume becomes writable again when its pod is replaced.
        subprocess.run([*remount, "remount,rw"], check=True)
        replica.start_redis()
    wait_until(lambda: "large" in cluster.keys(replica.host), "the replica has synced")


def run_jobs(client: redis.Redis, size: int) -> None:
    """Make the AOF grow by ``size`` bytes, and leave no keys."""
    job = "x" * (MIB // 4)
    for _ in range(size // len(job)):
        client.rpush("jobs", job)
        client.lpop("jobs")
        assert client.wait(1, 10_000) == 1


@pytest.mark.extended
def test_drained_queue_does_not_fill_the_volume(form):
    """Redis itself rewrites no AOF below 64 MiB, which is the size of the volume."""
    cluster = form(2)
    primary, replica = cluster.nodes.values()

    def has_room(node: Node) -> bool:
        return shutil.disk_usage(volume(node)).free >= 2 * FULL_BELOW

    for _ in range(VOLUME_BYTES // (2 * MIB)):
        run_jobs(primary.client(), 2 * MIB)
        wait_until(lambda: has_room(primary) and has_room(replica), "the agents keep room")
    for node in (primary, replica):
        wait_for_log(node, "rewritten to free space")
        assert EXITED not in node.log("redis")
    wait_until(cluster.is_settled, "the replica is in sync")


@pytest.mark.extended
def test_stopped_replica_deletes_an_old_snapshot_but_not_what_is_set_aside(form):
    primary, replica = form(2).nodes.values()
    replica.kill("redis")
    kept = volume(replica) / "damaged-log" / c.SNAPSHOT
    kept.parent.mkdir()
    kept.write_text("for the operator")
    (volume(replica) / "reserve").unlink()
    fill(replica)
    snapshot = (volume(replica) / "filler").rename(volume(replica) / c.SNAPSHOT)
    os.utime(snapshot, (0, 0))
    wait_until(lambda: accepts_writes(primary), "the primary accepts writes")
    replica.start_redis()
    wait_for_copy(replica)
    assert replica.client().get("probe") and kept.exists()


@pytest.mark.extended
def test_replica_that_cannot_persist_a_sync_from_the_socket_waits_before_the_next(form):
    cluster = form(2)
    primary, replica = cluster.nodes.values()
    replica.kill("redis")
    wait_until(lambda: primary.client().set("large", os.urandom(3 * FULL_BELOW)), "it is written")
    fill(replica, leaving=2 * FULL_BELOW)
    replica.set(largeBytes=1)
    replica.start_redis()
    wait_for_log(replica, "waiting: a full sync would fail")
    assert "to parser" in replica.log("redis")
    free(replica)
    wait_for_copy(replica)


@pytest.mark.extended
def test_cache_that_exceeds_its_volume_gets_in_sync(form):
    cluster = form(2, "none")
    primary, replica = cluster.nodes.values()
    client = primary.client()
    fill(replica, leaving=FULL_BELOW)
    client.set("large", os.urandom(3 * FULL_BELOW))
    wait_until(lambda: "large" in cluster.keys(replica.host), "the replica has the key")
    client.config_set("repl-diskless-sync-delay", 1, "repl-diskless-sync-max-replicas", 0)
    syncs = client.info("stats")["sync_full"]
    with replica.client().pipeline() as batch:
        batch.replicaof("NO", "ONE").replicaof(primary.host, c.REDIS_PORT).execute()
    wait_until(lambda: client.set("later", 1), "the primary accepts writes")
    wait_until(lambda: "later" in cluster.keys(replica.host), "the replica has synced")
    assert client.info("stats")["sync_full"] <= syncs + 4

    replica.kill("redis")
    replica.clear_logs()
    replica.start_redis()
    wait_for_copy(replica)
    assert "No space left" not in replica.log("redis")


@pytest.mark.extended
def test_stale_caches_drop_their_data_one_at_a_time(form):
    cluster = form(3, "none")
    primary, *replicas = cluster.nodes.values()
    client = primary.client()
    for node in replicas:
        fill(node, leaving=FULL_BELOW)
    client.mset({number: os.urandom(FULL_BELOW // 4) for number in range(12)})
    assert client.wait(2, 0) == 2
    client.config_set("rdb-key-save-delay", 100_000)
    for node in replicas:
        with node.client().pipeline() as batch:
            batch.replicaof("NO", "ONE").replicaof(primary.host, c.REDIS_PORT).execute()

    def has_data(node: Node) -> bool:
        with contextlib.suppress(redis.RedisError):
            return node.client().dbsize() == 12
        return False

    def have_synced() -> bool:
        # One may finish and the other begin between two of these reads.
        assert any(map(has_data, replicas * 2)), "only the primary has the data"
        return all("to parser" in node.log("redis") and node.has_stream() for node in replicas)

    wait_until(have_synced, "both replicas have loaded from the socket")


RECORDS, RECORD_BYTES = 75, MIB // 4
"""About 19 MiB, less than a third of the volume."""


def write_records(client: redis.Redis, numbers: range, records: dict[str, str]) -> None:
    """Overwrite records in turn, and note in ``records`` what Redis has acknowledged."""
    for number in numbers:
        key, value = f"record:{number % RECORDS}", os.urandom(RECORD_BYTES // 2 - 64).hex()
        client.set(key, value)
        records[key] = value


def resume(pidfd: int) -> None:
    with contextlib.suppress(ProcessLookupError):  # It had already exited when it was stopped.
        signal.pidfd_send_signal(pidfd, signal.SIGCONT)


def has_aof(node: Node) -> bool:
    return (volume(node) / "appendonlydir/appendonly.aof.manifest").exists()


@pytest.mark.extended
def test_rewrites_leave_room_for_the_writes_that_arrive_meanwhile(form):
    """Each rewrite lasts until half the size of the data has been written."""
    cluster = form(1)
    client, records = cluster.primary_node.client(), {}
    node, number = cluster.primary_node, 0
    wait_until(lambda: write_guard(node) == 0, "the primary needs no replica")
    write_records(client, range(RECORDS), records)
    client.config_set("rdb-key-save-delay", 10_000)
    for _ in range(3):
        while not client.info("persistence")["aof_rewrite_in_progress"]:
            write_records(client, range(number, number := number + 4), records)
            node.wait_for_check()
        pid = node.pid("redis")
        forks = map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())
        with contextlib.ExitStack() as stack:
            for fork in forks:
                with contextlib.suppress(ProcessLookupError):  # It has just finished.
                    stack.callback(os.close, handle := os.pidfd_open(fork))
                    signal.pidfd_send_signal(handle, signal.SIGSTOP)
                    stack.callback(resume, handle)
            write_records(client, range(number, number := number + 40), records)
        wait_until(lambda: node.redis.view().is_aof_complete, "the rewrite has ended")
        assert client.info("persistence")["aof_last_bgrewrite_status"] == "ok"
    assert "volume: it is full" not in node.log("redis")


def cpu_waits_s(parent: int) -> dict[str, float]:
    """Return for how long each running fork of a process has waited for a CPU."""
    found = {}
    for fork in Path(f"/proc/{parent}/task/{parent}/children").read_text().split():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # It has just finished.
            found[fork] = int(Path(f"/proc/{fork}/schedstat").read_text().split()[1]) / 1e9
    return found


@pytest.mark.long
def test_volume_of_three_times_the_data_takes_15_mb_of_writes_a_second(form):
    """The cache of memory=512M. The writer's clock stands still while a fork waits for a CPU."""
    data_bytes, value_bytes, rate = 307 * MIB, 10_000, 15_000_000
    node = form(1, mount=lambda node: mount_tmpfs(node, 3 * data_bytes)).primary_node
    wait_until(lambda: write_guard(node) == 0, "the primary needs no replica")
    client, value = node.client(), os.urandom(value_bytes)
    client.config_set("maxmemory", data_bytes, "maxmemory-policy", "allkeys-lru")
    began_s, written, least_free = time.monotonic(), 0, 3 * data_bytes
    pid, waits_s = node.pid("redis"), {}

    def elapsed_s() -> float:
        waits_s.update(cpu_waits_s(pid))
        return time.monotonic() - began_s - sum(waits_s.values())

    while written < 4.5 * data_bytes:
        client.mset({f"{written}:{number}": value for number in range(100)})
        written += 100 * value_bytes
        least_free = min(least_free, shutil.disk_usage(volume(node)).free)
        while (ahead_s := written / rate - elapsed_s()) > 0:
            time.sleep(ahead_s + 0.01)
    reached, rewrites = written / (time.monotonic() - began_s), client.info()["aof_rewrites"]
    print(f"{reached / 1e6:.1f} MB/s, {rewrites} rewrites, at least {least_free >> 20} MiB free")
    assert "volume: it is full" not in node.log("redis")
    assert written / elapsed_s() > 0.9 * rate, "the machine is too slow to show this"


def fill_with_history(cluster: RealCluster, nodes: list[Node]) -> dict[str, str]:
    """Overwrite the records until the volumes of ``nodes`` are full, as if each rewrite failed."""
    primary, records, number = cluster.primary_node, {}, 0
    client = primary.client()
    for node in nodes:
        node.apply(checkInterval=0)
    while shutil.disk_usage(volume(nodes[0])).free >= FULL_BELOW - MIB:
        write_records(client, range(number, number := number + 1), records)
        assert client.wait(len(cluster.hosts) - 1, 10_000) == len(cluster.hosts) - 1
        if primary not in nodes and number % 16 == 0:
            primary.wait_for_check()
            wait_for_aof(primary)
    return records


def wait_for_recovery(cluster: RealCluster, records: dict[str, str]) -> None:
    nodes = list(cluster.nodes.values())

    def has_recovered() -> bool:
        # A file may appear and another vanish between two of these reads.
        assert max(sum(map(has_aof, nodes)) for _ in range(2)) >= len(nodes) - 1
        has_room = all(shutil.disk_usage(volume(node)).free > 4 * FULL_BELOW for node in nodes)
        return has_room and all(map(has_aof, nodes)) and cluster.is_settled()

    wait_until(has_recovered, "all volumes have room", interval_s=0.01)
    wait_until(lambda: accepts_writes(cluster.primary_node), "writes are accepted")
    for node in nodes:
        node.kill("redis")
    cluster.settle()
    assert cluster.primary_node.client().mget(list(records)) == list(records.values())


@pytest.mark.extended
@pytest.mark.parametrize("size", [2, 3])
def test_volumes_that_are_full_of_history_recover_one_at_a_time(form, size: int):
    cluster = form(size)
    nodes = list(cluster.nodes.values())
    records = fill_with_history(cluster, nodes)
    for node in nodes:
        node.client().config_set("rdb-key-save-delay", 10_000)
        node.set(checkInterval=0.2)
    wait_for_recovery(cluster, records)
    assert not [node for node in nodes if EXITED in node.log("redis")]


@pytest.mark.extended
def test_replica_does_not_use_up_its_full_volume_while_it_measures_the_data(form):
    cluster = form(2)
    client, replica = cluster.primary_node.client(), cluster.nodes[cluster.replicas[0]]
    # Valkey sends its newer types only to a replica that has named its version.
    client.set_response_callback("COMMAND", lambda reply: reply)
    write_each_type(client)
    # After a request of megabytes, Redis can report so little data that no measurement is due.
    for number in range(60):
        client.set(str(number % 20), os.urandom(MIB // 4))
        assert client.wait(1, 10_000) == 1
    wait_for_aof(replica)
    replica.client().config_set("rdb-key-save-delay", 100_000)
    fill(replica, leaving=FULL_BELOW * 3 // 4)
    wait_until(lambda: replica.client().info()["rdb_bgsave_in_progress"], "it measures the data")

    def has_measured() -> bool:
        client.set("0", os.urandom(MIB // 16))
        return "the data is measured" in replica.log("redis")

    wait_until(has_measured, "the data is measured", interval_s=0.01)
    wait_until(lambda: "written anew" in replica.log("redis"), "it replaces its file")
    assert_no_rewrite_has_failed(cluster)
    assert client.info()["sync_full"] == 1


@pytest.mark.extended
@pytest.mark.parametrize("size", [2, 3])
def test_stopped_replicas_recover_from_volumes_that_are_full_of_history(form, size: int):
    cluster = form(size)
    replicas = cluster.replica_nodes
    records = fill_with_history(cluster, replicas)
    for node in replicas:
        node.kill("redis")
        node.set(checkInterval=0.2)
    for node in replicas:
        node.start_redis()
    primary = cluster.primary
    wait_for_recovery(cluster, records)
    assert any(f"current_copies={primary}\n" in node.log("redis") for node in replicas)


@pytest.mark.extended
def test_replicas_recover_beside_a_primary_that_has_suspended_its_aof(form):
    cluster = form()
    primary, *replicas = nodes = list(cluster.nodes.values())
    client, expiring = primary.client(), "k" * (MIB // 2)
    client.set(expiring, 1)
    cluster.make_ineligible(*cluster.replicas)
    records = fill_with_history(cluster, nodes)
    fill(primary, leaving=FULL_BELOW // 2)
    client.pexpire(expiring, 5000)
    primary.set(checkInterval=0.2)
    wait_for_log(primary, "the append-only file is suspended")
    for node in replicas:
        node.set(checkInterval=0.2)
    wait_for_recovery(cluster, records)


@pytest.mark.extended
def test_history_stays_while_a_majority_would_lack_the_data(form):
    cluster = form()
    primary, replica, other = nodes = list(cluster.nodes.values())
    fill_with_history(cluster, nodes)
    other.kill("redis")
    for node in (primary, replica):
        node.set(checkInterval=0.2)
    wait_for_log(replica, "not eligible: its volume is full")
    for _ in range(5):
        replica.wait_for_check()
    assert has_aof(primary) and has_aof(replica) and "written anew" not in replica.log("redis")


@pytest.mark.extended
@pytest.mark.parametrize("room", [2 * FULL_BELOW, VOLUME_BYTES], ids=["little", "plenty"])
def test_reads_continue_while_many_keys_expire_on_full_volumes(form, room: int):
    cluster = form()
    primary, replica, absent = cluster.nodes.values()
    nodes = [primary, replica]
    absent.kill("redis")  # Otherwise the units would replace their files, and hand over.
    client, keys, value = primary.client(), 8000, os.urandom(2 * FULL_BELOW).hex()
    client.set("kept", value)
    # The deletions take twice the room that the volumes have left.
    start_s = time.time() + 15
    with client.pipeline(transaction=False) as batch:
        for number in range(keys):
            batch.set(f"{number:01000}", 1, pxat=int(start_s * 1000) + number)
        batch.execute()
    client.wait(1, 10_000)
    for node in nodes:
        fill(node, leaving=FULL_BELOW - MIB)

    def have_expired() -> bool:
        try:
            return all(node.client().ping() and node.client().dbsize() == 1 for node in nodes)
        except redis.RedisError as e:
            raise AssertionError(f"a read has failed: {e}") from e

    wait_until(have_expired, "the keys have expired")
    assert not [node for node in nodes if EXITED in node.log("redis")]

    filler = volume(primary) / "filler"
    os.truncate(filler, max(0, filler.stat().st_size - room))
    if room < VOLUME_BYTES:
        wait_for_log(primary, "only to continue the append-only file")
        wait_for_log(primary, "DB loaded from append only file")
    for node in nodes[1:]:
        free(node)
    wait_until(lambda: accepts_writes(cluster.primary_node), "writes are accepted again")
    assert cluster.primary_node.client().get("kept") == value
    assert cluster.primary_node.redis.view().aof_enabled


def is_growth_stopped(client: redis.Redis, key: object, value: bytes) -> bool:
    try:
        client.set(str(key), value)
    except redis.OutOfMemoryError:
        return True
    return False


def store_until_growth_stops(node: Node, value: bytes) -> int:
    wait_until(lambda: write_guard(node) == 0, "the primary needs no replica")
    client, count = node.client(), 0
    while not is_growth_stopped(client, count, value):
        count += 1
        if shutil.disk_usage(volume(node)).free < VOLUME_BYTES // 4:
            node.wait_for_check()
    return count


def assert_no_rewrite_has_failed(cluster: RealCluster) -> None:
    for node in cluster.nodes.values():
        assert "No space left" not in node.log("redis") and EXITED not in node.log("redis")


@pytest.mark.parametrize("policy", ["allkeys-lru", pytest.param("noeviction", marks=EXTENDED)])
def test_growth_stops_without_evictions_and_resumes_after_deletes(form, policy: str):
    cluster = form(1)
    node = cluster.primary_node
    client, value = node.client(), os.urandom(MIB // 4)
    client.config_set("maxmemory-policy", policy)
    count = store_until_growth_stops(node, value)
    assert 2 * FULL_BELOW < shutil.disk_usage(volume(node)).free < VOLUME_BYTES // 5
    assert client.dbsize() == count

    for number in range(count // 2):
        assert client.delete(str(number))
    wait_until(lambda: not client.info()["lazyfree_pending_objects"], "the memory is freed")
    used = client.info()["used_memory"]
    wait_until(lambda: client.info()["maxmemory"] < used * 0.9, "maxmemory follows")
    assert is_growth_stopped(client, "more", value), "no rewrite fits yet"

    client.delete(*map(str, range(count - 10)))
    wait_until(lambda: client.info()["maxmemory_policy"] == policy, "the policy is back")
    wait_until(lambda: not is_growth_stopped(client, "more", value), "growth resumes")
    wait_until(lambda: shutil.disk_usage(volume(node)).free > VOLUME_BYTES // 2, "space is freed")
    assert (client.dbsize(), client.info()["evicted_keys"]) == (11, 0)
    assert_no_rewrite_has_failed(cluster)


@pytest.mark.extended
def test_eviction_that_an_operator_turns_on_does_not_drain_a_stopped_store(form):
    node = form(1).primary_node
    client, value = node.client(), os.urandom(MIB // 4)
    count = store_until_growth_stops(node, value)
    client.config_set("maxmemory-policy", "allkeys-lru")
    wait_until(lambda: client.info()["maxmemory_policy"] == "noeviction", "eviction is off")
    wait_until(lambda: is_growth_stopped(client, 0, value), "growth is stopped again")
    print(f"{client.info()['evicted_keys']} of {count} keys are evicted")
    assert client.dbsize() >= count * 0.96
    client.flushall()
    wait_until(lambda: client.info()["maxmemory_policy"] == "allkeys-lru", "the policy applies")


QUEUE_VOLUME_BYTES = 16 * MIB
UNSTORED = "a restart undoes their deletes"


def fill_queue(cluster: RealCluster, item_bytes: int) -> int:
    """Push numbered items that do not compress until growth stops, and return their number."""
    node, count, batch = cluster.primary_node, 0, 100_000 // item_bytes
    wait_until(lambda: accepts_writes(node), "writes are accepted")
    with node.client() as client, contextlib.suppress(redis.OutOfMemoryError):
        while True:
            numbers = range(count, count + batch)
            client.lpush("jobs", *(n.to_bytes(3) + os.urandom(item_bytes - 3) for n in numbers))
            count += batch
            wait_for_aof(node)  # On so small a volume, a few batches take the room of a rewrite.
            if shutil.disk_usage(volume(node)).free < QUEUE_VOLUME_BYTES // 4:
                node.wait_for_check()
    return count


def pop_singly(cluster: RealCluster, until: Callable[[], bool] = lambda: False) -> list[int]:
    """Send single RPOPs in pipelines until the queue is empty, and return the items' numbers."""
    numbers, is_empty = [], False

    def pop() -> bool:
        nonlocal is_empty
        before = len(numbers)
        with contextlib.suppress(redis.ConnectionError), cluster.primary_node.client() as client:
            connection = client.connection_pool.get_connection()
            connection.send_packed_command([b"RPOP jobs\r\n" * 2000])
            for _ in range(2000):
                with contextlib.suppress(redis.ResponseError):
                    if item := connection.read_response(disable_decoding=True):
                        numbers.append(int.from_bytes(item[:3]))
                    is_empty = item is None
        return is_empty or len(numbers) > before

    while not (is_empty or until()):
        wait_until(lambda: pop() or until(), "a pop is served")
    return numbers


def wait_for_empty_queue_on_the_volumes(cluster: RealCluster) -> None:
    wait_until(lambda: accepts_writes(cluster.primary_node), "writes are accepted")
    assert_no_rewrite_has_failed(cluster)
    for node in cluster.nodes.values():
        node.kill("redis")
    for node in cluster.nodes.values():
        node.start_redis()
    wait_until(lambda: accepts_writes(cluster.primary_node), "the data is loaded")
    assert cluster.primary_node.client().keys() == ["probe"]


@pytest.mark.long
@pytest.mark.parametrize("item_bytes", [10, 100])
@pytest.mark.parametrize("size", [1, 2])
def test_single_pops_of_small_items_free_the_volume(form, size: int, item_bytes: int):
    cluster = form(size, mount=lambda node: mount_tmpfs(node, QUEUE_VOLUME_BYTES))
    count = fill_queue(cluster, item_bytes)
    assert pop_singly(cluster) == list(range(count))
    logs = "".join(node.log("redis") for node in cluster.nodes.values())
    assert (UNSTORED in logs, "written anew" in logs) == (size == 1, size == 2)
    wait_for_empty_queue_on_the_volumes(cluster)


@pytest.mark.long
@pytest.mark.parametrize("item_bytes", [10, 100])
def test_kill_on_a_full_volume_undoes_only_the_unstored_pops(form, item_bytes: int):
    cluster = form(1, mount=lambda node: mount_tmpfs(node, QUEUE_VOLUME_BYTES))
    node, count = cluster.primary_node, fill_queue(cluster, item_bytes)
    stored = len(pop_singly(cluster, until=lambda: write_guard(node) > 0))
    wait_for_log(node, UNSTORED)
    wait_until(lambda: write_guard(node) == 0, "the fence is lowered")
    files = {path: path.read_bytes() for path in volume(node).glob("appendonlydir/*")}
    assert node.client().ltrim("jobs", 0, (count - stored) * 3 // 4)
    assert is_growth_stopped(node.client(), "more", b"1")

    node.kill("redis")
    assert {path: path.read_bytes() for path in volume(node).glob("appendonlydir/*")} == files
    node.start_redis()
    assert pop_singly(cluster) == list(range(stored, count))
    wait_for_empty_queue_on_the_volumes(cluster)


@pytest.mark.extended
@pytest.mark.parametrize("size", [1, 3])
def test_steady_data_of_30_percent_is_overwritten_without_an_error(form, size: int):
    """Each rewrite takes so long that the writer could fill the volume meanwhile."""
    cluster = form(size, mount=lambda node: mount_tmpfs(node, 4 * VOLUME_BYTES))
    client, value = cluster.primary_node.client(), os.urandom(MIB // 8)
    keys = 4 * VOLUME_BYTES * 30 // 100 // len(value)
    wait_until(lambda: accepts_writes(cluster.primary_node), "writes are accepted")
    for node in cluster.nodes.values():
        node.client().config_set("rdb-key-save-delay", 2000)
    for number in range(6 * keys):
        client.set(str(number % keys), value)
        assert client.wait(size - 1, 10_000) == size - 1
        time.sleep(0.001)  # At most 125 MB a second.
    assert "writes are slowed" in "".join(node.log("redis") for node in cluster.nodes.values())
    assert_no_rewrite_has_failed(cluster)


@pytest.mark.extended
def test_three_units_make_room_in_turn_for_data_that_no_rewrite_fits_beside(form):
    cluster = form()
    old, value = cluster.primary_node, os.urandom(MIB // 4)
    client, keys = old.client(), VOLUME_BYTES // 2 // len(value)
    # A rewrite still fits beside the first part of the data.
    with unseen_by_agents(*cluster.nodes.values()):
        for number in range(keys):
            client.set(str(number), value)
        assert client.wait(2, 10_000) == 2
    with no_writes_lost(cluster):
        number = 0
        while shutil.disk_usage(volume(old)).free > VOLUME_BYTES * 0.22:
            client.set(str(number % keys), value)
            number += 1
        wait_until(lambda: old.host not in cluster.named, "a replica with room is the primary")
        for node in cluster.nodes.values():
            wait_for_log(node, "written anew")
    for node in cluster.nodes.values():
        assert "growth is stopped" not in node.log("redis")
    assert_no_rewrite_has_failed(cluster)


@pytest.mark.extended
def test_primary_of_two_units_hands_over_to_its_replica_that_has_room(form):
    cluster = form(2)
    old, roomy = cluster.nodes.values()
    with no_writes_lost(cluster):
        old.client().set("large", os.urandom(3 * FULL_BELOW))
        fill(old, leaving=2 * FULL_BELOW)
        wait_until(lambda: cluster.named == {roomy.host}, "the replica with room is the primary")
    wait_until(lambda: accepts_writes(roomy), "writes are accepted")


@pytest.mark.extended
def test_replicas_sync_data_whose_file_fits_although_its_memory_does_not(form):
    cluster = form()
    client = cluster.primary_node.client()
    # The values do not compress, and the attempt would take six times as long as the dump.
    for node in cluster.nodes.values():
        node.config = replace(node.config, settings=(("rdbcompression", "no"),))
        node.write_files()
        node.client().config_set("rdbcompression", "no")
    # The allocator rounds each value up by a quarter. jemalloc 5.3.1 does so only for small ones.
    for number in range(VOLUME_BYTES * 3 // 4 // MIB):
        client.mset({f"{number}:{part}": os.urandom(MIB // 128) for part in range(128)})
        assert client.wait(2, 10_000) == 2
    assert client.info()["used_memory_dataset"] > VOLUME_BYTES - 2 * FULL_BELOW
    for node in cluster.replica_nodes:
        node.kill("redis")
    syncs = client.info()["sync_full"]
    for node in cluster.replica_nodes:
        node.start_redis()
    for node in cluster.replica_nodes:
        wait_for_eligibility(node)
        assert node.client().dbsize() == client.dbsize()
    measurements = cluster.primary_node.log("redis").count("the data is measured")
    assert client.info()["sync_full"] <= syncs + 2 + measurements
    assert_no_rewrite_has_failed(cluster)


@pytest.mark.extended
def test_replica_without_a_link_starts_no_rewrite_that_cannot_fit(form):
    cluster = form()
    primary, replica = cluster.primary_node, cluster.replica_nodes[0]
    for number in range(VOLUME_BYTES * 3 // 4 // MIB):
        primary.client().set(str(number), os.urandom(MIB))
    assert primary.client().wait(2, 10_000) == 2
    # The new process keeps its AOF off until it has measured the data, which this delays.
    settings = (*replica.config.settings, ("rdb-key-save-delay", "1000000"))
    replica.config = replace(replica.config, settings=settings)
    replica.write_files()
    replica.restart_redis()
    wait_for_log(replica, "without loading local data")
    wait_until(replica.has_stream, "the replica is in sync")

    primary.kill("redis")
    wait_until(lambda: not replica.has_stream(), "the link is down")
    replica.wait_for_check()
    assert not replica.client().info()["aof_enabled"]
    assert_no_rewrite_has_failed(cluster)
