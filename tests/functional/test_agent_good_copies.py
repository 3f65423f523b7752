# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Data that does not load costs no good copy, and the failure names its cause."""

import json
import os
import signal
from collections.abc import Iterator

import pytest
from msgspec.structs import replace

import constants as c
from lab.memory import MemoryLimit, remove_cgroups
from tests.functional.helpers import chroot
from tests.functional.helpers.pod_agent import (
    ClusterFactory,
    fill,
    start_single,
    wait_for_aof,
    wait_for_log,
)
from tests.functional.helpers.real_cluster import TIMEOUT_S, Node, wait_until
from tests.functional.helpers.restore import run_restore, take_backup
from workload import preflight

pytestmark = pytest.mark.extended

LIMIT_MB = 100
FREEZE_AGENT = f"""#!/bin/sh
[ -f "$1" ] && rm {c.CONFIG_DIR}/freeze 2>/dev/null && kill -STOP $PPID
exec redis-server "$@"
"""


@pytest.fixture
def limited(make_cluster: ClusterFactory) -> Iterator[tuple[Node, MemoryLimit]]:
    """Yield a single node with a little more than ``LIMIT_MB`` of data, and its roomy cgroup."""
    cluster, group = make_cluster(1), f"good-copies-{os.getpid()}"
    (node,) = cluster.nodes.values()
    cgroup = MemoryLimit(group, node.host, 4 * LIMIT_MB)
    (node.directory / chroot.CGROUP).symlink_to(cgroup.mount[0])
    node.config = replace(node.config, memory_percent=None)
    node.write_files()
    client = start_single(cluster).client()
    for number in range(5300):
        client.setrange(f"record:{number}", 19_999, "x")
    yield node, cgroup
    node.close()
    members = cgroup.mount[0] / "cgroup.procs"
    wait_until(lambda: not members.read_text(), "the cgroup is empty")
    remove_cgroups(group)


@pytest.mark.parametrize("level", ["notice", "warning"])
def test_load_from_the_socket_that_breaks_off_is_no_damage(
    make_cluster: ClusterFactory, level: str
):
    cluster = make_cluster(2).form()
    primary, node = cluster.nodes.values()
    cluster.replicate("precious")
    wait_for_aof(node)
    node.kill("redis")
    node.clear_logs()
    wait_until(lambda: fill(primary) is None, "the primary accepts writes without its replica")
    primary.client().config_set("rdb-key-save-delay", 5000)
    with node.host_path(c.REDIS_CONF).open("a") as conf:
        conf.write(f"loading-process-events-interval-bytes 1024\nloglevel {level}\n")
    # The agent never sees this Redis between its start and the load.
    node.script("charm/shims/redis-frozen", FREEZE_AGENT)
    node.host_path(f"{c.CONFIG_DIR}/freeze").touch()
    node.set(largeBytes=1, server="redis-frozen")
    node.start_redis()
    try:
        client = node.client()
        wait_until(lambda: "db0" in client.info(), "a part of the data is loaded")
        primary.kill("redis")
        wait_until(lambda: not client.info()["loading"], "the load has broken off")
        os.kill(node.pid("redis"), signal.SIGKILL)
    finally:
        os.kill(node.agent_pid, signal.SIGCONT)
    wait_for_log(node, "Redis exited")
    wait_until(
        lambda: node.redis_status.damage or "precious" in cluster.keys(node.host), "it decides"
    )
    assert "Short read" in node.log("redis") and node.redis_status.damage is None


def test_restore_that_runs_out_of_memory_says_so(limited: tuple[Node, MemoryLimit]):
    node, cgroup = limited
    take_backup(node)
    client = node.client()
    client.flushall()
    client.set("old", 1)
    wait_for_aof(node)
    client.bgrewriteaof()
    wait_for_aof(node)
    node.kill("redis")
    cgroup.resize(LIMIT_MB)
    node.start_redis()
    wait_until(lambda: client.set("old", 2), "Redis accepts writes")
    for pid in (node.agent_pid, node.pid("redis")):
        (cgroup.mount[0] / "cgroup.procs").write_text(str(pid))
    # At full speed, the agent has only milliseconds to act before the kernel does.
    client.config_set("key-load-delay", 500, "loading-process-events-interval-bytes", 1024)
    code, output = run_restore(node)
    assert code and "the primary ran out of memory while loading it" in output
    assert "ran out of memory" in json.loads(node.status_text(c.RESTORE_STATE))["cause"]
    assert client.keys() == ["old"]


def why_not_loadable(node: Node, databases: int = 16) -> str:
    question = f"{c.CONFIG_DIR}/question"
    node.host_path(question).write_text(preflight.start_request((), (), f"databases {databases}"))
    (node.directory / "answer.log").unlink(missing_ok=True)
    process = node.spawn("sh", "-c", f"{c.AGENT} check-data <{question}", log="answer")
    assert process.wait(timeout=TIMEOUT_S) == 0, node.log("answer")
    return node.log("answer").strip()


def test_data_check_finds_what_would_not_load(node: Node):
    client = node.client()
    client.execute_command("SELECT", 9)
    client.set("key", 1)
    client.save()
    node.kill("redis")
    folder = node.host_path(f"{c.STORAGE_DIR}/appendonlydir")
    before = {path: path.read_bytes() for path in folder.iterdir()}
    assert why_not_loadable(node) == ""
    assert {path: path.read_bytes() for path in folder.iterdir()} == before

    (base,) = folder.glob("*.base.rdb")
    base.write_bytes(b"REDIS0099" + before[base][9:])
    assert "version 99" in why_not_loadable(node)
    base.write_bytes(before[base])
    (folder / "appendonly.aof.manifest").unlink()
    assert "manifest" in why_not_loadable(node)

    folder.rename(folder.with_name("elsewhere"))
    assert why_not_loadable(node) == "" and not folder.exists()
    assert "more than 4 databases" in why_not_loadable(node, databases=4)


def test_data_check_finds_data_that_is_too_large(limited: tuple[Node, MemoryLimit]):
    node, cgroup = limited
    wait_for_aof(node)
    node.kill("redis")
    assert why_not_loadable(node) == ""
    cgroup.resize(LIMIT_MB)
    assert "the data needs more than 85 MiB of memory" in why_not_loadable(node)


def test_unreadable_files_are_set_aside_on_request(node: Node):
    node.client().set("key", "value")
    node.kill("redis")
    (base,) = node.host_path(c.STORAGE_DIR).glob("appendonlydir/*.base.rdb")
    os.truncate(base, 40)
    node.start_redis()
    wait_until(lambda: node.redis_status.damage, "the damage is reported")
    damage = node.redis_status.damage
    assert damage and damage.is_whole
    permit = node.host_path(c.REPAIR_PERMIT)
    permit.with_suffix(".new").write_text(str(damage.total))
    permit.with_suffix(".new").rename(permit)
    wait_for_log(node, "this node is empty and must not be primary")
    assert (node.redis_status.damage, node.redis_status.ended) == (None, None)
    (kept,) = node.host_path(c.STORAGE_DIR).glob("damaged-log/appendonlydir/*.incr.aof")
    assert b"value" in kept.read_bytes()
