# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A test run that is killed leaves nothing behind that could disturb the next one."""

import os
import socket
import subprocess
import sys
from pathlib import Path

import constants as c
from tests.functional.helpers import addresses, agent_binary
from tests.functional.helpers.real_cluster import Node, wait_until
from trials import processes
from trials.processes import has_exited

RUN = """
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from tests.functional.helpers.pod_agent import start_single
from tests.functional.helpers.real_cluster import RealCluster

cluster = RealCluster(Path(sys.argv[1]), [sys.argv[2]])
with ThreadPoolExecutor() as pool:
    node = pool.submit(start_single, cluster).result()
node.wait_for_check()
node.freeze()
print(node.agent_pid, node.pid("redis"), node.pid("sentinel"), flush=True)
input()
"""


def test_servers_outlive_their_thread_and_die_with_killed_test_process(tmp_path: Path):
    env = {"PYTHONPATH": os.pathsep.join(sys.path), "TEST_AGENT": str(agent_binary.path())}
    argv = [sys.executable, "-c", RUN, tmp_path, f"{addresses.BLOCK}.28"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with processes.start(argv, env=os.environ | env, **pipes) as run:
        pids = [int(pid) for pid in run.stdout.readline().split()]
        assert [has_exited(pid) for pid in pids] == [False] * 3
        run.kill()
    wait_until(lambda: all(map(has_exited, pids)), "the agent, Redis and Sentinel have exited")


def test_block_of_addresses_with_leftover_server_is_not_reserved():
    holder, block = addresses.reserve_block()
    with socket.create_server((f"{block}.11", c.REDIS_PORT)):
        holder.close()
        holder, other = addresses.reserve_block()
        holder.close()
    assert other != block


def test_fork_of_redis_has_exited_when_its_node_is_killed(node: Node):
    client, server = node.client(), node.pid("redis")
    client.set("key", 1)
    client.config_set("rdb-key-save-delay", 60_000_000)
    client.bgsave(schedule=False)
    fork = int(Path(f"/proc/{server}/task/{server}/children").read_text())
    node.kill("redis")
    assert has_exited(fork)
