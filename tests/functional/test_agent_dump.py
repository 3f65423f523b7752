# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The copy of all data for a backup: from whom it is, and that it is whole."""

from __future__ import annotations

import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import pytest

import constants as c
from tests.functional.helpers.pod_agent import KEYS, Apart, fill, start_alone
from tests.functional.helpers.real_cluster import PATIENCE_S, Node, RealCluster, patiently

COPY = "copy.rdb"
PART_BYTES = 4_000_000
SYNC_DELAY = "repl-diskless-sync-delay"


def copy(node: Node) -> tuple[int, str]:
    """Have the pod agent of a node copy all data; return its exit code and what it reports."""
    (node.directory / "run.log").unlink(missing_ok=True)
    code = node.run("sh", "-c", f"{c.AGENT} dump >{c.STORAGE_DIR}/{COPY}")
    return code, node.log("run")


def found(node: Node) -> dict[str, Any]:
    code, said = copy(node)
    assert code == 0, said
    return json.loads(said)


def checked(path: Path) -> str:
    return subprocess.check_output(["redis-check-rdb", str(path)], text=True)


def copies_made(real_cluster: RealCluster, host: str) -> int:
    with real_cluster.nodes[host].client() as client:
        return int(client.info("stats")["sync_full"])


def test_dump_is_taken_from_a_replica_on_every_unit(real_cluster: RealCluster):
    node = real_cluster.primary_node
    fill(node)
    patiently(
        lambda: all(
            real_cluster.keys(h) == real_cluster.keys(node.host) for h in real_cluster.hosts
        ),
        "all have it",
    )
    before = copies_made(real_cluster, node.host)
    for each in real_cluster.nodes.values():
        report = found(each)
        assert report["host"] in real_cluster.replicas
        assert (report["host"] == each.host) == (each is not node)
        assert report["keys"] == len(real_cluster.keys(node.host)) >= KEYS
        assert report["server"].startswith("Redis ")
        assert f"{report['keys']} keys read" in checked(each.inside(c.STORAGE_DIR) / COPY)
    assert copies_made(real_cluster, node.host) == before


def test_single_unit_is_dumped_and_its_sentinel_discovers_no_replica(make_cluster: Apart):
    cluster = make_cluster(1)
    node = start_alone(cluster)
    with node.client() as client:
        # Sentinel asks the primary for its replicas once a second, and would see this copy.
        client.config_set("rdb-key-save-delay", 500)
        fill(node)
        process = node.spawn("sh", "-c", f"{c.AGENT} dump >/dev/null", log="run")
        patiently(lambda: "slave0" in client.info("replication"), "it is copied")
        while process.poll() is None:
            assert node.sentinel.view().replicas == ()
    assert process.returncode == 0, node.log("run")
    assert node.sentinel.view().replicas == ()


def measured(node: Node) -> dict[str, int]:
    assert node.run(c.AGENT, "measure") == 0
    return json.loads(node.log("run").splitlines()[-1])


def test_dump_reports_data_size_and_progress(make_cluster: Apart):
    node = start_alone(make_cluster(1))
    fill(node)
    assert measured(node)["bytes"] > 100 * KEYS
    node.client().config_set("rdb-key-save-delay", 2000)
    process = node.spawn("sh", "-c", f"exec {c.AGENT} dump >/dev/null", log="dump")
    patiently(lambda: 0 < measured(node)["percent"] < 100, "a part is copied")
    process.kill()
    process.wait()


def test_dump_progress_rises_steadily_with_few_large_values(make_cluster: Apart):
    """Redis itself reports progress only after each 1024 keys."""
    node = start_alone(make_cluster(1))
    for number in range(20):
        node.client().set(f"large:{number}", os.urandom(PART_BYTES // 2))
    reader = f"head -c {PART_BYTES} >/dev/null; echo taken; read go <{c.CONFIG_DIR}/go"
    os.mkfifo(node.inside(f"{c.CONFIG_DIR}/go"))
    # Redis counts as copied until it has written all, so the last parts stay unread.
    script = f"{c.AGENT} dump | for part in 1 2 3; do {reader}; done"
    process = node.spawn("sh", "-c", script, log="dump")
    percents = []
    for part in (1, 2, 3):
        patiently(lambda part=part: node.log("dump").count("taken") == part, "a part is taken")
        percents.append(measured(node)["percent"])
        node.inside(f"{c.CONFIG_DIR}/go").write_text("\n")
    process.wait(timeout=PATIENCE_S)
    assert percents == pytest.approx([10, 20, 30], abs=5)


def test_dump_aborted_by_redis_is_not_blamed_on_the_store(make_cluster: Apart):
    node = start_alone(make_cluster(1))
    fill(node)
    node.client().config_set("rdb-key-save-delay", 10000)
    process = node.spawn("sh", "-c", f"exec {c.AGENT} dump >/dev/null", log="dump")
    patiently(lambda: 0 < measured(node)["percent"] < 100, "a part is copied")
    server = node.pid("redis")
    (child,) = Path(f"/proc/{server}/task/{server}/children").read_text().split()
    os.kill(int(child), signal.SIGKILL)
    assert process.wait(timeout=PATIENCE_S) == 1
    assert "did not send a complete RDB file; see its log" in node.log("dump")


def test_stalled_store_is_named_in_the_error(make_cluster: Apart):
    node = start_alone(make_cluster(1))
    node.set(tend=0)
    for number in range(20):
        node.client().set(f"large:{number}", os.urandom(PART_BYTES // 2))
    node.client().config_set("repl-timeout", 2)
    node.run("sh", "-c", f"{c.AGENT} dump | (head -c 1000; sleep 7; cat) >/dev/null")
    assert node.log("run").startswith("the store is too slow: it accepted nothing for ")


def test_only_one_dump_runs_at_a_time(real_cluster: RealCluster):
    node = real_cluster.primary_node
    fill(node)
    patiently(
        lambda: all(
            real_cluster.keys(h) == real_cluster.keys(node.host) for h in real_cluster.hosts
        ),
        "all have it",
    )
    slow = [real_cluster.nodes[host].client() for host in real_cluster.replicas]
    usual = slow[0].config_get(SYNC_DELAY)[SYNC_DELAY]
    # The first one lasts until the others have been tried, however long they take.
    for client in slow:
        client.config_set(SYNC_DELAY, 3600)
    process = node.spawn("sh", "-c", f"{c.AGENT} dump >/dev/null", log="slow")
    try:
        patiently(lambda: any("slave0" in each.info("replication") for each in slow), "it begins")
        for each in real_cluster.nodes.values():
            assert copy(each) == (1, "another backup is in progress\n")
    finally:
        for client in slow:
            client.config_set(SYNC_DELAY, usual)
    assert process.wait(timeout=PATIENCE_S) == 0, node.log("slow")
    found(node)


def test_dump_fails_if_the_rdb_checker_of_the_image_rejects_it(real_cluster: RealCluster):
    node = real_cluster.primary_node
    node.script("charm/shims/redis-check-rdb", "#!/bin/sh\necho Bad bytes\nexit 1\n")
    ended = "(the checker exited with exit status 1)"
    try:
        assert copy(node) == (1, f"the RDB file is corrupt: Bad bytes {ended}\n")
    finally:
        node.inside("/charm/shims/redis-check-rdb").unlink()


def test_dump_fails_if_no_redis_has_the_data(make_cluster: Apart):
    cluster = make_cluster(1)
    code, said = copy(*cluster.nodes.values())
    assert code == 1
    assert said.startswith("no Redis has the data now")
    assert said.endswith("connection refused\n")


def test_primary_is_not_dumped_while_its_replica_catches_up(make_cluster: Apart):
    cluster = make_cluster(2)
    cluster.form()
    primary, replica = cluster.nodes.values()
    replica.client().config_set("masterauth", "wrong")
    replica.client().client_kill_filter(_type="master")
    assert copy(primary) == (1, "no replica is in sync now\n")
    replica.kill("redis")
    assert found(primary)["host"] == primary.host
