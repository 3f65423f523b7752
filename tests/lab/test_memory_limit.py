# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The memory limit of a running pod changes."""

import contextlib
from pathlib import Path

import pytest

from lab import LabError
from tests.lab.helpers.lab_cluster import APP, RELAXED, Cluster
from trials import servers

PAGES = "for n = 1, 1000 do redis.call('SET', ARGV[1] .. n, string.rep('x', 10000)) end"


@pytest.mark.long
def test_maxmemory_follows_the_limit_and_status_names_one_that_is_too_low(tmp_path: Path):
    with Cluster("resize", tmp_path, RELAXED, memory_mb=1024) as cluster:
        cluster.form(1)
        unit = cluster.primary()
        cluster.ask(unit, "redis", *(f'EVAL "{PAGES}" 0 page:{n}:' for n in range(20)))

        cluster.model.resize_memory(unit, 512)
        wanted = ["maxmemory", str((512 << 20) * 60 // 100)]
        cluster.until(
            lambda: [] if cluster.ask(unit, "redis", "CONFIG GET maxmemory") == wanted else wanted
        )

        # With cgroup v1, the limit applies only from the container's next start.
        with contextlib.suppress(LabError):
            cluster.model.resize_memory(unit, 192)
        cluster.model.oom(unit, "redis")
        cause = "out of memory: the data exceeds the container's limit of 192 MiB"
        cluster.wait_for_status(unit, "blocked", cause)
        cluster.wait_for_status(APP, "blocked", cause)

        cluster.model.resize_memory(unit, 512)
        cluster.settle()
        assert cluster.ask(unit, "redis", "EXISTS page:0:1 page:19:1000") == ["2"]

        text = servers.ask(cluster.model.spawn, f"http://{cluster.host(unit)}:9121/metrics")
        samples = (line.rsplit(" ", 1) for line in text.splitlines() if line.startswith("redis_"))
        metrics = {name: float(value) for name, value in samples}
        assert metrics['redis_memory_interventions_total{action="end-load"}'] > 0
        assert metrics["redis_maxmemory_lowered"] == 0
        assert metrics["redis_container_memory_limit_bytes"] == 512 << 20
        assert 190 << 20 < metrics["redis_container_memory_used_bytes"] < 512 << 20
