# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The agent's dump command: choice of the node, progress, and validation of the RDB file."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
from pathlib import Path
from typing import Any

import pytest

import constants as c
from errors import DumpAbortedError
from tests.functional.helpers.pod_agent import (
    KEYS,
    ClusterFactory,
    fill,
    start_single,
    wait_for_aof,
    wait_for_log,
    wait_for_no_replicas,
)
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, RealCluster, wait_until
from tests.functional.helpers.restore import fill_cluster
from trials import server_image
from workload.agent_commands import exchange_error

pytestmark = pytest.mark.extended

DUMP_FILE = "copy.rdb"
PART_BYTES = 4_000_000
SYNC_DELAY = "repl-diskless-sync-delay"


def run_dump(node: Node) -> tuple[int, str]:
    """Run the dump command, and return its exit code and report."""
    (node.directory / "run.log").unlink(missing_ok=True)
    code = node.run("sh", "-c", f"{c.AGENT} dump >{c.STORAGE_DIR}/{DUMP_FILE}")
    return code, node.log("run")


def dump_report(node: Node) -> dict[str, Any]:
    code, output = run_dump(node)
    assert code == 0, output
    return json.loads(output)


def check_rdb(path: Path) -> str:
    return subprocess.check_output([*server_image.command("redis-check-rdb"), path], text=True)


def full_sync_count(real_cluster: RealCluster, host: str) -> int:
    with real_cluster.nodes[host].client() as client:
        return int(client.info("stats")["sync_full"])


def test_dump_is_taken_from_replica_on_every_unit(real_cluster: RealCluster):
    node = real_cluster.primary_node
    fill_cluster(real_cluster)
    before = full_sync_count(real_cluster, node.host)
    for each in real_cluster.nodes.values():
        report = dump_report(each)
        assert report["host"] in real_cluster.replicas
        assert (report["host"] == each.host) == (each is not node)
        assert report["keys"] == len(real_cluster.keys(node.host)) >= KEYS
        assert report["server"] == str(server_image.version())
        assert f"{report['keys']} keys read" in check_rdb(
            each.host_path(c.STORAGE_DIR) / DUMP_FILE
        )
    assert full_sync_count(real_cluster, node.host) == before


def test_single_unit_is_dumped_and_its_sentinel_discovers_no_replica(node: Node):
    with node.client() as client:
        # Slow the dump, so that it spans Sentinel's INFO poll, which runs once a second.
        client.config_set("rdb-key-save-delay", 500)
        fill(node)
        process = node.spawn("sh", "-c", f"{c.AGENT} dump >/dev/null", log="run")
        wait_until(lambda: "slave0" in client.info("replication"), "the full sync runs")

        def has_ended() -> bool:
            assert node.sentinel.view().replicas == ()
            return process.poll() is not None

        wait_until(has_ended, "the dump ends")
    assert process.returncode == 0, node.log("run")
    assert node.sentinel.view().replicas == ()


def measure(node: Node) -> dict[str, int]:
    assert node.run(c.AGENT, "measure") == 0
    return json.loads(node.log("run").splitlines()[-1])


def test_dump_reports_data_size_and_progress(node: Node):
    fill(node)
    assert measure(node)["bytes"] > 100 * KEYS
    node.client().config_set("rdb-key-save-delay", 2000)
    process = node.spawn("sh", "-c", f"exec {c.AGENT} dump >/dev/null", log="dump")
    wait_until(lambda: 0 < measure(node)["percent"] < 100, "the dump is in progress")
    process.kill()
    process.wait()


def test_dump_progress_rises_steadily_with_few_large_values(node: Node):
    """Redis itself updates its progress only every 1024 keys."""
    for number in range(20):
        node.client().set(f"large:{number}", os.urandom(PART_BYTES // 2))
    reader = f"head -c {PART_BYTES} >/dev/null; echo taken; read go <{c.CONFIG_DIR}/go"
    os.mkfifo(node.host_path(f"{c.CONFIG_DIR}/go"))
    # Leave the last parts unread, because Redis reports progress only while it is writing.
    script = f"{c.AGENT} dump | for part in 1 2 3; do {reader}; done"
    process = node.spawn("sh", "-c", script, log="dump")
    percents = []
    for part in (1, 2, 3):
        wait_until(lambda part=part: node.log("dump").count("taken") == part, "a part is read")
        percents.append(measure(node)["percent"])
        node.host_path(f"{c.CONFIG_DIR}/go").write_text("\n")
    process.wait(timeout=TIMEOUT_S)
    assert percents == pytest.approx([10, 20, 30], abs=5)


@pytest.mark.parametrize("has_sent_data", [True, False], ids=["midway", "before the first byte"])
def test_error_of_dump_names_an_ended_fork(node: Node, has_sent_data: bool):
    fill(node)
    node.client().config_set("rdb-key-save-delay", 10_000 if has_sent_data else 60_000_000)
    process = node.spawn("sh", "-c", f"exec {c.AGENT} dump >/dev/null", log="dump")
    server = node.pid("redis")
    children = Path(f"/proc/{server}/task/{server}/children")
    wait_for_log(node, "Background RDB transfer started")
    if has_sent_data:
        wait_until(lambda: 0 < measure(node)["percent"] < 100, "the dump is in progress")
    os.kill(int(children.read_text()), signal.SIGKILL)
    assert isinstance(exchange_error(process.wait(timeout=TIMEOUT_S), ""), DumpAbortedError)
    assert "was ended, as when memory runs out" in node.log("dump")


def test_stalled_store_is_reported_in_error(node: Node):
    node.set(checkInterval=0)
    for number in range(20):
        node.client().set(f"large:{number}", os.urandom(PART_BYTES // 2))
    node.client().config_set("repl-timeout", 2)
    go = f"{c.CONFIG_DIR}/go"
    os.mkfifo(node.host_path(go))
    store = f"head -c 1000; read go <{go}; sleep 5; cat"  # The agent reports a stall from 5 s.
    process = node.spawn("sh", "-c", f"{c.AGENT} dump | ({store}) >/dev/null", log="run")
    wait_for_log(node, "Disconnecting timedout replica")
    node.host_path(go).write_text("\n")
    process.wait(timeout=TIMEOUT_S)
    assert node.log("run").startswith("the store is too slow: it accepted nothing for ")


def test_retry_ends_its_fork_while_the_store_accepts_nothing(node: Node):
    client, go = node.client(), f"{c.CONFIG_DIR}/resume"
    for number in range(20):
        client.set(f"large:{number}", os.urandom(PART_BYTES // 2))
    os.mkfifo(node.host_path(go))
    store = f"head -c {PART_BYTES}; echo taken >&2; read go <{go}; cat"
    script = f"BACKUP_RETRY=yes {c.AGENT} dump | ({store}) >{c.STORAGE_DIR}/{DUMP_FILE}"
    process = node.spawn("sh", "-c", script, log="retry")
    wait_until(lambda: "taken" in node.log("retry"), "the upload has begun")
    wait_until(lambda: not client.info()["rdb_bgsave_in_progress"], "the fork has ended")
    assert measure(node)["percent"] == pytest.approx(10, abs=5)
    node.host_path(go).write_text("\n")
    assert process.wait(timeout=TIMEOUT_S) == 0, node.log("retry")
    folder = node.host_path(c.STORAGE_DIR)
    assert f"{client.dbsize()} keys read" in check_rdb(folder / DUMP_FILE)
    assert not [*folder.glob("temp-backup-*")]


@pytest.mark.skipif(os.geteuid() != 0, reason="mounting a volume needs root")
def test_retry_gives_its_space_back_when_redis_needs_it(make_cluster: ClusterFactory):
    cluster, go = make_cluster(1), f"{c.CONFIG_DIR}/go"
    (node,) = cluster.nodes.values()
    folder = node.host_path(c.STORAGE_DIR)
    with contextlib.ExitStack() as stack:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "v", folder], check=True)
        stack.callback(subprocess.run, ["umount", "--lazy", folder], check=True)
        stack.callback(cluster.close)
        (folder / "sentinel").mkdir()
        start_single(cluster).client().set("large", os.urandom(10_000_000))
        os.mkfifo(node.host_path(go))
        store = f"head -c 1000 >/dev/null; echo taken; read go <{go}; cat >/dev/null"
        dump = f"BACKUP_RETRY=yes {c.AGENT} dump"
        process = node.spawn("sh", "-c", f"{dump} | ({store})", log="retry")
        wait_until(lambda: "taken" in node.log("retry"), "the upload has begun")

        # A rewrite takes the 10 MB that the backup has left for it, and keeps them for 3 s.
        (folder / "other").write_bytes(bytes(shutil.disk_usage(folder).free - 21_000_000))
        client = node.client()
        client.config_set("rdb-key-save-delay", 3_000_000)
        client.bgrewriteaof()
        wait_for_aof(node)
        wait_until(lambda: len([*folder.glob("appendonlydir/*.aof")]) == 1, "the old AOF is gone")
        assert shutil.disk_usage(folder).free < 25_000_000, "the backup has given up its file"
        client.config_set("rdb-key-save-delay", 0)

        (folder / "filler").write_bytes(bytes(shutil.disk_usage(folder).free - 10_000_000))
        wait_until(lambda: shutil.disk_usage(folder).free > 19_000_000, "the file is gone")
        node.host_path(go).write_text("\n")
        process.wait(timeout=TIMEOUT_S)
        assert "the volume cannot hold it for a slow store" in node.log("retry")
        # Without room from the start, a retry streams like the first try.
        assert node.run("sh", "-c", f"{dump} >/dev/null") == 0, node.log("run")


def test_concurrent_dump_is_refused(real_cluster: RealCluster):
    node = real_cluster.primary_node
    fill_cluster(real_cluster)
    slow = [real_cluster.nodes[host].client() for host in real_cluster.replicas]
    usual = slow[0].config_get(SYNC_DELAY)[SYNC_DELAY]
    # Delay the first dump until the concurrent ones have been attempted.
    for client in slow:
        client.config_set(SYNC_DELAY, 3600)
    process = node.spawn("sh", "-c", f"{c.AGENT} dump >/dev/null", log="slow")
    wait_until(
        lambda: any("slave0" in each.info("replication") for each in slow), "the dump starts"
    )
    for each in real_cluster.nodes.values():
        assert run_dump(each) == (1, "another backup is in progress\n")
    for client in slow:
        client.config_set(SYNC_DELAY, usual)
    assert process.wait(timeout=TIMEOUT_S) == 0, node.log("slow")
    dump_report(node)


def test_dump_fails_if_rdb_check_fails(real_cluster: RealCluster):
    node = real_cluster.primary_node
    node.script("charm/shims/redis-check-rdb", "#!/bin/sh\necho Bad bytes\nexit 1\n")
    ended = "(the checker exited with exit status 1)"
    assert run_dump(node) == (1, f"the RDB file is corrupt: Bad bytes {ended}\n")
    node.host_path("/charm/shims/redis-check-rdb").unlink()


def test_dump_fails_if_no_redis_has_data(new_node: Node):
    code, output = run_dump(new_node)
    assert code == 1
    assert output.startswith("no Redis has the data now")
    assert output.endswith("connection refused\n")


def test_primary_is_dumped_unless_its_replica_is_catching_up(make_cluster: ClusterFactory):
    cluster = make_cluster(2).form()
    primary, replica = cluster.nodes.values()
    primary.client().config_set(SYNC_DELAY, 600, "repl-diskless-sync-max-replicas", 0)
    replica.kill("redis")
    wait_for_no_replicas(primary)
    replica.start_redis()
    wait_until(lambda: primary.redis.view().replicas, "the replica waits for its full sync")
    assert run_dump(primary) == (1, "no replica is in sync now\n")

    replica.client().config_set("masterauth", "wrong")
    primary.client().client_kill_filter(_type="slave")
    primary.client().config_set(SYNC_DELAY, 0)
    assert dump_report(primary)["host"] == primary.host
    replica.kill("redis")
    assert dump_report(primary)["host"] == primary.host
