# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A gigabyte is saved and restored while clients write: ``make backups``."""

from __future__ import annotations

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.lab.helpers.backups import done, listed, lost_of_backup
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import object_store
from trials.authority import Authority
from trials.clients import checker
from trials.filling import VALUE_BYTES, fill_mb

pytestmark = [pytest.mark.long, pytest.mark.timeout(1800)]

SIZE_MB = 1000
MEMORY_MB = 200
"""What the container with the charm may take at most."""
GAP_S = 0.2
"""The longest time without a write while a backup is made, on a machine that does nothing else."""
LIMIT_S = 600.0
ASK_EVERY_S = 3.0
AT_ONCE = 1000
DIGEST = (
    "local all = {} for n = ARGV[1], ARGV[2] do "
    f"all[#all + 1] = redis.sha1hex(redis.call('GET', 'filler-{VALUE_BYTES}:' .. n)) end "
    "return redis.sha1hex(table.concat(all))"
)
MEMORY = """
import glob, os, time
most, own = 0, f"/proc/{os.getpid()}/smaps_rollup"
while not os.path.exists("/tmp/measured"):
    now = 0
    for path in glob.glob("/proc/[0-9]*/smaps_rollup"):
        try:
            with open(path) as file:
                now += sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
        except OSError:
            continue
    with open(own) as file:
        now -= sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
    most = max(most, now)
    time.sleep(0.1)
os.remove("/tmp/measured")
print(most)
"""


@dataclass
class Figures:
    """What something costs: its time, the longest time without a write, and the memory."""

    seconds: float = 0.0
    gap_s: float = 0.0
    memory_mb: float = 0.0


def digests(cluster: Cluster, unit: str) -> list[str]:
    """Return a digest for each thousand of the keys that fill the application."""
    last = SIZE_MB * 1_000_000 // VALUE_BYTES
    firsts = range(1, last + 1, AT_ONCE)
    return cluster.ask(
        unit, "redis", *(f'EVAL "{DIGEST}" 0 {n} {n + AT_ONCE - 1}' for n in firsts)
    )


def not_listed(cluster: Cluster, backup: str) -> list[str]:
    """Return that a backup is not listed; rarely, since each question costs a hook."""
    time.sleep(ASK_EVERY_S)
    found = listed(cluster)
    return [] if backup in found else [f"{backup} is not listed: {found}"]


@contextmanager
def measured(cluster: Cluster, unit: str) -> Iterator[Figures]:
    """Measure a block, and the container with the charm of a unit in it."""
    figures = Figures()
    with ThreadPoolExecutor() as pool:
        command = ["python3", "-c", MEMORY]
        most = pool.submit(cluster.model.exec, unit, "charm", command, timeout_s=2 * LIMIT_S)
        start_s = time.monotonic()
        try:
            yield figures
        finally:
            end_s = time.monotonic()
            cluster.model.exec(unit, "charm", ["touch", "/tmp/measured"])
        figures.memory_mb = int(most.result().stdout) / 1000
    figures.seconds = end_s - start_s
    figures.gap_s = checker.longest_gap_s(cluster.logs["follow"].read(), start_s, end_s)
    print(figures)


def test_a_gigabyte_is_saved_and_restored(tmp_path: Path):
    cluster = Cluster("large", tmp_path, storage_mb=str(5 * SIZE_MB))
    try:
        cluster.form(3)
        with object_store.related(cluster.model, APP, tmp_path, Authority("of the store")):
            fill_mb(cluster, SIZE_MB)
            cluster.settle()
            before = digests(cluster, cluster.primary())

            unit, asked_s = cluster.replicas()[0], time.monotonic()
            with measured(cluster, unit) as saved:
                backup = done(cluster, unit, "create-backup")["backup-id"]
                cluster.until(lambda: not_listed(cluster, backup))
            cluster.check()

            assert cluster.ask(cluster.primary(), "redis", "FLUSHALL") == ["OK"]
            leader = cluster.leader()
            with measured(cluster, leader) as restored:
                done(cluster, leader, "restore", **{"backup-id": backup})
                cluster.until(lambda: cluster.shows(leader, "active", f"{backup} was restored"))
                cluster.until(lambda: cluster.wrong(3))
            assert [unit for unit in cluster.units() if digests(cluster, unit) != before] == []
            assert lost_of_backup(cluster, asked_s) == {}

            assert saved.gap_s < GAP_S
            assert max(saved.memory_mb, restored.memory_mb) < MEMORY_MB
    finally:
        cluster.destroy()
