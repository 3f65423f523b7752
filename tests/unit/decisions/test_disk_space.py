# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Warnings about a volume that is too small."""

import pytest
from msgspec.structs import replace

from core.parsers.options import Config
from core.state import ClusterState
from core.values.pod import MemoryReport
from decisions import health
from decisions.cluster import polling
from decisions.sizes import disk_space
from tests.unit.support.states import H0, at_rest, with_redis

MIB = 1 << 20


def state(free: int, **redis) -> ClusterState:
    rest = at_rest().with_volume(size_bytes=1024 * MIB, free_bytes=free * MIB)
    return with_redis(rest, h0=replace(rest.redis[H0], **redis))


@pytest.mark.parametrize(
    ("size", "persistence", "needed"),
    [(8, "fast", 1), (64, "fast", 4), (1024, "durable", 32), (1024, "none", 1)],
)
def test_volume_is_full_when_the_agent_refuses_writes(size: int, persistence: str, needed: int):
    rest = replace(at_rest(), config=Config(persistence=persistence))
    assert not disk_space.full(rest.with_volume(size_bytes=size * MIB, free_bytes=needed * MIB))
    assert disk_space.full(rest.with_volume(size_bytes=size * MIB, free_bytes=needed * MIB - 1))


@pytest.mark.parametrize(
    ("data", "file", "warns"),
    [
        (300, 300, False),
        (300, 600, False),
        (400, 400, True),
        # Highly compressible data, and a small dataset whose AOF is about to be rewritten.
        (900, 100, False),
        (1, 700, False),
    ],
)
def test_status_warns_before_rewrite_would_fail(data: int, file: int, warns: bool):
    seen = state(1024 - file, dataset_bytes=data * MIB, aof_bytes=file * MIB)
    assert bool(disk_space.too_small_for_data(seen)) == warns


def test_running_rewrite_causes_no_warning():
    seen = state(150, dataset_bytes=300 * MIB, aof_bytes=600 * MIB, is_rewriting_aof=True)
    assert disk_space.too_small_for_data(seen) is None


def test_default_volume_is_too_small_for_4_gib_container():
    seen = state(1024, settings={"maxmemory": str(4096 * MIB * 60 // 100)})
    assert "1024 MiB" in (text := str(disk_space.too_small_for_maxmemory(seen))) and "9830" in text
    cache = replace(seen, config=Config(persistence="none"))
    for other in (cache, state(1024, settings={"maxmemory": "0"})):
        assert disk_space.too_small_for_maxmemory(other) is None


def test_maxmemory_that_stops_growth_does_not_size_the_volume():
    seen = state(1024, settings={"maxmemory": str(650 * MIB)})
    assert disk_space.too_small_for_maxmemory(seen)
    stopped = seen.with_pod(memory=MemoryReport(stops_growth=True))
    assert disk_space.too_small_for_maxmemory(stopped) is None


def test_primary_with_full_volume_is_not_reported_down():
    message = health.why_primary_is_down(state(0, persists=False), H0, replicas=())
    assert message.startswith("The primary redis-k8s/0 cannot write to its volume")


def test_full_volume_is_checked_again_without_persistence():
    """Nothing else would clear the status before the next update-status."""
    cache = Config(persistence="none")
    assert list(polling.requeue_steps(replace(state(0), config=cache)))
    assert not list(polling.requeue_steps(replace(state(1), config=cache)))
