# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A gigabyte is saved and restored while clients write: ``make backups``.

Each is compared with what Redis does alone: ``redis-cli --rdb`` from the same replica, and a start
from the file that this has written. ``BACKUP_MB`` gives another size.
"""

from __future__ import annotations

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
from tests.lab.helpers.backups import done, listed, lost_of_backup
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import object_store
from trials.authority import Authority
from trials.clients import checker, wire
from trials.filling import VALUE_BYTES, fill_mb

pytestmark = [pytest.mark.long, pytest.mark.timeout(1800)]

SIZE_MB = int(os.environ.get("BACKUP_MB", "1000"))
UNITS = int(os.environ.get("BACKUP_UNITS", "3"))
"""The lab's volumes are in memory too, so larger data may fit with one unit only."""
MEMORY_MB = 200
"""What the container with the charm may take at most."""
GAP_S = 0.2
"""The longest time without a write while a backup is made, on a machine that does nothing else."""
LIMIT_S = 600.0
ASK_EVERY_S = 1.0
PLAIN_FILE = "plain.rdb"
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

    def __str__(self) -> str:
        return f"gap {self.gap_s:.2f} s, memory {self.memory_mb:.0f} MB"


def digests(cluster: Cluster, unit: str) -> list[str]:
    """Return a digest for each thousand of the keys that fill the application."""
    last = SIZE_MB * 1_000_000 // VALUE_BYTES
    firsts = range(1, last + 1, AT_ONCE)
    return cluster.ask(
        unit, "redis", *(f'EVAL "{DIGEST}" 0 {n} {min(n + AT_ONCE - 1, last)}' for n in firsts)
    )


def seconds_of(cluster: Cluster, unit: str, script: str, stdin: str = "") -> float:
    """Return how long a shell script takes in the container with Redis."""
    timed = f"set -e; date +%s.%N; {{ {script}\n}} >&2; date +%s.%N"
    ran = cluster.model.exec(unit, "redis", ["sh", "-c", timed], stdin, LIMIT_S)
    assert ran.returncode == 0, ran.stderr
    began_s, ended_s = map(float, ran.stdout.split())
    return ended_s - began_s


def plain_copy_s(cluster: Cluster, unit: str) -> float:
    """Have ``redis-cli`` copy the Redis of a unit to its volume."""
    script = f"""
        read -r REDISCLI_AUTH; export REDISCLI_AUTH
        {wire.CLI} --user {cluster.access.redis_user} --rdb {c.STORAGE_DIR}/{PLAIN_FILE}
    """
    return seconds_of(cluster, unit, script, stdin=cluster.password("redis") + "\n")


def plain_start_s(cluster: Cluster, unit: str) -> float:
    """Start a Redis with the default settings from that copy, until it takes commands."""
    script = f"""
        mkfifo /tmp/plain.log
        redis-server --port 0 --unixsocket /tmp/plain.socket --save '' \\
            --dir {c.STORAGE_DIR} --dbfilename {PLAIN_FILE} >/tmp/plain.log &
        grep -m 1 'DB loaded from disk' /tmp/plain.log
        kill -KILL $!
    """
    seconds = seconds_of(cluster, unit, script)
    cluster.model.exec(unit, "redis", ["rm", f"{c.STORAGE_DIR}/{PLAIN_FILE}"])
    return seconds


def backup_end_s(cluster: Cluster, unit: str) -> float:
    """Wait for the backup of a unit; return when it ended, by the clock of the day.

    Its own report says so: ``list-backups`` would cost a hook each time, and be late.
    """
    path = f"/var/lib/juju/agents/unit-{unit.replace('/', '-')}/charm/job/backup.json"

    def report() -> dict:
        return json.loads(cluster.model.exec(unit, "charm", ["cat", path]).stdout)

    def runs() -> list[str]:
        time.sleep(ASK_EVERY_S)
        return [] if report()["ended_s"] else ["the backup runs"]

    cluster.until(runs, LIMIT_S)
    return report()["ended_s"]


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


def test_a_gigabyte_is_saved_and_restored(tmp_path: Path):
    cluster = Cluster("large", tmp_path, storage_mb=str(5 * SIZE_MB))
    try:
        cluster.form(UNITS)
        with object_store.related(cluster.model, APP, tmp_path, Authority("of the store")):
            fill_mb(cluster, SIZE_MB)
            cluster.settle()
            before = digests(cluster, cluster.primary())

            unit = next(iter(cluster.replicas()), cluster.primary())
            # The measuring takes processor time, so the baselines have it beside them too.
            with measured(cluster, unit) as copied:
                copy_s = plain_copy_s(cluster, unit)
            with measured(cluster, unit):
                start_s = plain_start_s(cluster, unit)
            cluster.settle()

            asked_s = time.monotonic()
            with measured(cluster, unit) as saved:
                ordered_s = time.time()
                backup = done(cluster, unit, "create-backup")["backup-id"]
                backup_s = backup_end_s(cluster, unit) - ordered_s
            print(f"\nredis-cli --rdb: {copy_s:.1f} s, gap {copied.gap_s:.2f} s")
            print(f"create-backup: {backup_s:.1f} s, {backup_s / copy_s:.2f} times; {saved}")
            assert listed(cluster) == [backup]
            cluster.check()

            assert cluster.ask(cluster.primary(), "redis", "FLUSHALL") == ["OK"]
            leader = cluster.leader()
            with measured(cluster, leader) as restored:
                done(cluster, leader, "restore", **{"backup-id": backup})
                cluster.until(lambda: cluster.shows(leader, "active", f"{backup} was restored"))
                cluster.until(lambda: cluster.wrong(UNITS))
            print(f"a start of Redis: {start_s:.1f} s")
            print(f"restore: {restored.seconds:.1f} s; {restored}")
            print(f"its gap: {restored.gap_s / start_s:.2f} times a start")
            assert [unit for unit in cluster.units() if digests(cluster, unit) != before] == []
            assert lost_of_backup(cluster, asked_s) == {}

            assert saved.gap_s < GAP_S
            assert max(saved.memory_mb, restored.memory_mb) < MEMORY_MB
    finally:
        cluster.destroy()
