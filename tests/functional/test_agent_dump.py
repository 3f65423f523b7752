# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""The copy of all data for a backup: from whom it is, and that it is whole."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import constants as c
from tests.functional.agent import KEYS, Apart, fill, left_alone, start_alone
from tests.functional.real import Node, RealCluster, patiently

COPY = "copy.rdb"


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


def copies_made(real: RealCluster, host: str) -> int:
    with real.nodes[host].client() as client:
        return int(client.info("stats")["sync_full"])


def test_a_copy_is_made_of_a_replica_on_every_unit(real: RealCluster):
    node = left_alone(real)
    fill(node)
    patiently(lambda: all(real.keys(h) == real.keys(node.host) for h in real.hosts), "all have it")
    before = copies_made(real, node.host)
    for each in real.nodes.values():
        report = found(each)
        assert report["host"] in real.replicas
        assert (report["host"] == each.host) == (each is not node)
        assert report["keys"] == len(real.keys(node.host)) >= KEYS
        assert report["server"].startswith("Redis ")
        assert f"{report['keys']} keys read" in checked(each.inside(c.STORAGE_DIR) / COPY)
    assert copies_made(real, node.host) == before


def test_one_alone_is_copied_and_its_sentinel_finds_no_replica(apart: Apart):
    cluster = apart(1)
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


def test_the_size_of_the_data_and_the_progress_of_a_copy_are_measured(apart: Apart):
    def measured() -> dict[str, int]:
        assert node.run(c.AGENT, "measure") == 0
        return json.loads(node.log("run").splitlines()[-1])

    node = start_alone(apart(1))
    fill(node)
    assert measured()["bytes"] > 100 * KEYS
    node.client().config_set("rdb-key-save-delay", 2000)
    process = node.spawn("sh", "-c", f"exec {c.AGENT} dump >/dev/null", log="dump")
    patiently(lambda: 0 < measured()["percent"] < 100, "a part is copied")
    process.kill()
    process.wait()


def test_there_is_one_copy_at_a_time(real: RealCluster):
    node = left_alone(real)
    fill(node)
    patiently(lambda: all(real.keys(h) == real.keys(node.host) for h in real.hosts), "all have it")
    slow = [real.nodes[host].client() for host in real.replicas]
    for client in slow:
        client.config_set("rdb-key-save-delay", 500)
    process = node.spawn("sh", "-c", f"{c.AGENT} dump >/dev/null", log="slow")
    try:
        patiently(lambda: any("slave0" in each.info("replication") for each in slow), "it begins")
        for each in real.nodes.values():
            assert copy(each) == (1, "another backup is in progress\n")
    finally:
        for client in slow:
            client.config_set("rdb-key-save-delay", 0)
    assert process.wait(timeout=60) == 0, node.log("slow")
    found(node)


def test_a_copy_that_the_checker_of_the_image_does_not_read_fails(real: RealCluster):
    node = left_alone(real)
    node.script("charm/shims/redis-check-rdb", "#!/bin/sh\necho Bad bytes\nexit 1\n")
    try:
        assert copy(node) == (1, "the copy is damaged: Bad bytes\n")
    finally:
        node.inside("/charm/shims/redis-check-rdb").unlink()


def test_without_a_redis_that_has_the_data_there_is_no_copy(apart: Apart):
    cluster = apart(1)
    assert copy(*cluster.nodes.values()) == (1, "no Redis has the data now\n")


def test_the_primary_is_not_copied_while_its_replica_catches_up(apart: Apart):
    cluster = apart(2)
    cluster.form()
    primary, replica = cluster.nodes.values()
    replica.client().config_set("masterauth", "wrong")
    replica.client().client_kill_filter(_type="master")
    assert copy(primary) == (1, "no replica is in sync now\n")
    replica.kill("redis")
    assert found(primary)["host"] == primary.host
