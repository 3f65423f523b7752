# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A real server prints clients' data, and the log of its container has none of it."""

import os
import signal
import subprocess
from contextlib import suppress

import pytest
import redis

from tests.functional.helpers.images import ALL_IMAGES
from tests.functional.helpers.pod_agent import ClusterFactory, wait_for_log
from tests.functional.helpers.real_cluster import Node, RealCluster, wait_until
from tests.functional.helpers.restore import start_on_image
from trials import processes

SECRET = "not-for-the-log"


def assert_no_data(node: Node) -> None:
    log = node.log("redis")
    assert SECRET not in log and SECRET.encode().hex() not in log


def test_replica_that_cannot_write_to_its_volume_logs_no_data(real_cluster: RealCluster):
    primary, replica = real_cluster.primary_node.client(), real_cluster.replica_nodes[0]
    pid = replica.client().info()["process_id"]
    files = [f"/proc/{pid}/fd/{number}" for number in os.listdir(f"/proc/{pid}/fd")]
    aof = next(path for path in map(os.path.realpath, files) if path.endswith(".incr.aof"))
    full = ["-e", "trace=write", "-e", "inject=write:error=ENOSPC", "-P", aof]
    tracer = processes.start(["strace", "-qq", "-p", str(pid), *full], stderr=subprocess.DEVNULL)

    def has_crashed() -> bool:
        primary.set(f"key:{SECRET}", SECRET)
        return "Redis exited" in replica.log("redis")

    wait_until(has_crashed, "the replica has crashed")
    tracer.wait()
    assert "unable to write command to disk" in replica.log("redis")
    assert_no_data(replica)
    real_cluster.settle()


@pytest.mark.parametrize("name", ALL_IMAGES)
def test_crash_in_a_command_logs_cause_and_stack_but_no_data(
    make_cluster: ClusterFactory, name: str
):
    node, _ = start_on_image(make_cluster, name)
    client = node.client()
    pid = client.info()["process_id"]
    client.set(SECRET, SECRET)
    script = "redis.log(redis.LOG_WARNING, 'the script runs') while true do end"
    client.connection_pool.get_connection().send_command("EVAL", script, 1, SECRET, SECRET)
    wait_for_log(node, "the script runs")
    os.kill(pid, signal.SIGSEGV)

    wait_for_log(node, "Redis exited")
    assert "crashed by signal: 11" in node.log("redis")
    assert any(frame in node.log("redis") for frame in ("aeMain", "processCommand", "libc.so"))
    assert_no_data(node)


@pytest.mark.parametrize("name", ALL_IMAGES)
def test_oversized_request_is_logged_without_its_start(make_cluster: ClusterFactory, name: str):
    node, _ = start_on_image(make_cluster, name)
    node.client().config_set("client-query-buffer-limit", "1mb")
    with suppress(redis.ConnectionError):
        node.client().set(SECRET, SECRET * (1 << 18))
    wait_for_log(node, "max query buffer length")
    assert_no_data(node)


def test_failed_replicated_command_is_logged_without_its_key(real_cluster: RealCluster):
    primary, replica = real_cluster.primary_node.client(), real_cluster.replica_nodes[0]
    primary.xgroup_create(SECRET, SECRET, mkstream=True)
    primary.wait(2, 0)
    diverging = replica.client().pipeline(transaction=False)
    diverging.config_set("replica-read-only", "no").xgroup_destroy(SECRET, SECRET)
    diverging.config_set("replica-read-only", "yes").execute()
    primary.xgroup_createconsumer(SECRET, SECRET, SECRET)

    # Valkey leaves the backlog out by itself.
    wait_until(lambda: "backlog" in replica.log("redis"), "the replica logs the failure")
    assert "after processing the command 'xgroup|createconsumer'" in replica.log("redis")
    assert_no_data(replica)
