# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Backup and restore of 1 GB under client writes: ``make bench-large-backup``.

The baselines are ``redis-cli --rdb`` on the same replica, and a Redis start from that RDB file.
``BACKUP_MB`` sets the data size.
"""

import json
import os
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

import constants as c
from lab.waiting import wait_until
from tests.lab.helpers.backups import backup_ids, run_action, writes_missing_from_backup
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import object_store
from trials.ca import CertificateAuthority
from trials.clients import checker, wire
from trials.preload import VALUE_BYTES, fill_mb

pytestmark = [
    pytest.mark.long,
    pytest.mark.very_long,
    pytest.mark.real_processes,
    pytest.mark.timeout(1800),
]

SIZE_MB = int(os.environ.get("BACKUP_MB", "1000"))
UNITS = int(os.environ.get("BACKUP_UNITS", "3"))
"""The number of units. The lab's volumes are in RAM, so a larger data set may fit only with
one."""
MEMORY_MB = 200
"""Maximum memory use of the charm container."""
GAP_S = 0.2
"""Maximum write pause during a backup, on an otherwise idle machine."""
LIMIT_S = 600.0
"""Timeout for a dump, a load or a full sync of the data."""
POLL_S = 1.0
BASELINE_FILE = "plain.rdb"
BATCH_KEYS = 1000
DIGEST = (
    "local all = {} for n = ARGV[1], ARGV[2] do "
    f"all[#all + 1] = redis.sha1hex(redis.call('GET', 'filler-{VALUE_BYTES}:' .. n)) end "
    "return redis.sha1hex(table.concat(all))"
)
MEMORY_SAMPLER = """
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
class Measurement:
    """Duration, longest write pause and peak memory of an operation."""

    seconds: float = 0.0
    gap_s: float = 0.0
    memory_mb: float = 0.0

    def __str__(self) -> str:
        return f"gap {self.gap_s:.2f} s, memory {self.memory_mb:.0f} MB"


def digests(cluster: Cluster, unit: str) -> list[str]:
    """Return one digest per batch of preloaded keys."""
    last = SIZE_MB * 1_000_000 // VALUE_BYTES
    firsts = range(1, last + 1, BATCH_KEYS)
    return cluster.ask(
        unit, "redis", *(f'EVAL "{DIGEST}" 0 {n} {min(n + BATCH_KEYS - 1, last)}' for n in firsts)
    )


def time_script(cluster: Cluster, unit: str, script: str, stdin: str = "") -> float:
    """Return the run time of a shell script in the redis container."""
    timed = f"set -e; date +%s.%N; {{ {script}\n}} >&2; date +%s.%N"
    ran = cluster.model.exec(unit, "redis", ["sh", "-c", timed], stdin, LIMIT_S)
    assert ran.returncode == 0, ran.stderr
    started_s, ended_s = map(float, ran.stdout.split())
    return ended_s - started_s


def time_baseline_dump(cluster: Cluster, unit: str) -> float:
    """Return how long ``redis-cli --rdb`` takes to save a unit's data to its volume."""
    script = f"""
        read -r REDISCLI_AUTH; export REDISCLI_AUTH
        {wire.CLI} --user {cluster.access.redis_user} --rdb {c.STORAGE_DIR}/{BASELINE_FILE}
    """
    return time_script(cluster, unit, script, stdin=cluster.password("redis") + "\n")


def time_baseline_start(cluster: Cluster, unit: str) -> float:
    """Return how long a default Redis takes to start from the baseline RDB file."""
    script = f"""
        mkfifo /tmp/plain.log
        redis-server --port 0 --unixsocket /tmp/plain.socket --save '' \\
            --dir {c.STORAGE_DIR} --dbfilename {BASELINE_FILE} >/tmp/plain.log &
        grep -m 1 'DB loaded from disk' /tmp/plain.log
        kill -KILL $!
    """
    seconds = time_script(cluster, unit, script)
    cluster.model.exec(unit, "redis", ["rm", f"{c.STORAGE_DIR}/{BASELINE_FILE}"])
    return seconds


def backup_end_s(cluster: Cluster, unit: str) -> float:
    """Wait for a unit's backup to finish, and return its end as a Unix time.

    Reads the job's report file, because polling ``list-backups`` would add hooks and delay.
    """
    path = f"/var/lib/juju/agents/unit-{unit.replace('/', '-')}/charm/job/backup.json"

    def report() -> dict:
        return json.loads(cluster.model.exec(unit, "charm", ["cat", path]).stdout)

    return wait_until(
        lambda: report()["ended_s"], "the backup has finished", LIMIT_S, interval_s=POLL_S
    )


@contextmanager
def measured(cluster: Cluster, unit: str) -> Iterator[Measurement]:
    """Measure the block's duration and write pause, and the charm container's peak memory."""
    measurement = Measurement()
    with ThreadPoolExecutor() as pool:
        command = ["python3", "-c", MEMORY_SAMPLER]
        peak = pool.submit(cluster.model.exec, unit, "charm", command, timeout_s=2 * LIMIT_S)
        start_s = time.monotonic()
        try:
            yield measurement
        finally:
            end_s = time.monotonic()
            cluster.model.exec(unit, "charm", ["touch", "/tmp/measured"])
        measurement.memory_mb = int(peak.result().stdout) / 1000
    measurement.seconds = end_s - start_s
    measurement.gap_s = checker.longest_gap_s(cluster.logs["follow"].read(), start_s, end_s)


def test_large_backup_and_restore_stay_within_pause_and_memory_limits(tmp_path: Path):
    with Cluster("large", tmp_path, storage_mb=str(5 * SIZE_MB)) as cluster:
        cluster.form(UNITS)
        with object_store.related(cluster.model, APP, tmp_path, CertificateAuthority("store CA")):
            fill_mb(cluster, SIZE_MB)
            cluster.settle(limit_s=LIMIT_S)
            before = digests(cluster, cluster.primary())

            unit = next(iter(cluster.replicas()), cluster.primary())
            # Sampling memory costs CPU time, so the baselines run with the sampler too.
            with measured(cluster, unit) as copied:
                copy_s = time_baseline_dump(cluster, unit)
            with measured(cluster, unit):
                start_s = time_baseline_start(cluster, unit)
            cluster.settle(limit_s=LIMIT_S)

            asked_s = time.monotonic()
            with measured(cluster, unit) as saved:
                ordered_s = time.time()
                backup = run_action(cluster, unit, "create-backup")["backup-id"]
                backup_s = backup_end_s(cluster, unit) - ordered_s
            print(f"\nredis-cli --rdb: {copy_s:.1f} s, gap {copied.gap_s:.2f} s")
            print(f"create-backup: {backup_s:.1f} s, {backup_s / copy_s:.2f} times; {saved}")
            assert backup_ids(cluster) == [backup]
            cluster.assert_no_loss_or_error()

            assert cluster.ask(cluster.primary(), "redis", "FLUSHALL") == ["OK"]
            leader = cluster.leader()
            with measured(cluster, leader) as restored:
                run_action(cluster, leader, "restore", **{"backup-id": backup})
                cluster.wait_for_status(leader, "active", f"{backup} was restored", LIMIT_S)
                cluster.until(lambda: cluster.health_problems(UNITS), LIMIT_S)
            print(f"a start of Redis: {start_s:.1f} s")
            print(f"restore: {restored.seconds:.1f} s; {restored}")
            print(f"its gap: {restored.gap_s / start_s:.2f} times a start")
            assert [unit for unit in cluster.units() if digests(cluster, unit) != before] == []
            assert writes_missing_from_backup(cluster, asked_s) == {}

            assert saved.gap_s < GAP_S
            assert max(saved.memory_mb, restored.memory_mb) < MEMORY_MB
