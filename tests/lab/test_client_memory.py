# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clients that read slowly cannot exhaust a real memory limit."""

from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, RELAXED, Cluster

LIMIT_MB = 512
BOUND_WHEN_FULL_MB = 120, 170
"""Three quarters of what ``maxmemory`` and the processes leave free, rounded down."""
CLIENTS = """
import socket, sys, time, urllib.request
password, readers = sys.stdin.read(), []
for _ in range(100):
    readers.append(socket.create_connection(("127.0.0.1", 6379)))
    readers[-1].sendall(f"AUTH {password}\\r\\nGETRANGE large 0 -1\\r\\n".encode())
    time.sleep(0.05)  # In one burst, copying the replies could stall Redis.
print(urllib.request.urlopen("http://127.0.0.1:9121/metrics").read().decode())
"""
"""Clients that request a large value and never read it. Prints the metrics while they wait.

Newer servers send the reply to GET without a copy, which would need no memory.
"""


def count_evictions_after_slow_reads(cluster: Cluster, unit: str) -> float:
    server = cluster.model.pids(unit, "redis", "redis-server")[0]
    password = cluster.password("redis")
    done = cluster.model.exec(unit, "charm", ["python3", "-c", CLIENTS], stdin=password)
    assert server in cluster.model.pids(unit, "redis", "redis-server"), "Redis was killed"
    lines = done.stdout.splitlines()
    (metric,) = (line for line in lines if line.startswith("redis_evicted_clients_total"))
    return float(metric.split()[1])


def wait_for_bound(cluster: Cluster, unit: str, low_mb: int, high_mb: int) -> None:
    def problems() -> list[str]:
        bound = int(cluster.ask(unit, "redis", "CONFIG GET maxmemory-clients")[1]) >> 20
        return [] if low_mb <= bound <= high_mb else [f"maxmemory-clients is {bound} MiB"]

    cluster.until(problems, limit_s=60)


@pytest.mark.long
def test_slow_readers_do_not_end_primary(tmp_path: Path):
    with Cluster("slow-readers", tmp_path, RELAXED, memory_mb=LIMIT_MB) as cluster:
        cluster.form(2)
        primary = cluster.primary()
        cluster.ask(primary, "redis", "SETRANGE large 10000000 x")
        evicted = count_evictions_after_slow_reads(cluster, primary)
        assert evicted > 50

        script = "for n = 1, 1000 do redis.call('SETRANGE', ARGV[1] .. n, 9999, 'x') end"
        cluster.ask(primary, "redis", *(f'EVAL "{script}" 0 page:{n}:' for n in range(27)))
        wait_for_bound(cluster, primary, *BOUND_WHEN_FULL_MB)
        assert count_evictions_after_slow_reads(cluster, primary) > evicted + 50

        cluster.model.config(APP, {"redis-conf": "maxmemory-clients 0"})
        wait_for_bound(cluster, primary, 0, 0)
        cluster.model.config(APP, {"redis-conf": None})
        wait_for_bound(cluster, primary, *BOUND_WHEN_FULL_MB)
        cluster.settle()
        assert cluster.primary() == primary
