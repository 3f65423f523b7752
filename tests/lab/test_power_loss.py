# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Durability of acknowledged writes when nodes lose power."""

import re
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from constants import AGENT
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import checker

ROUNDS = 3
WRITES_S = 2.5
"""Time between power cuts; not a multiple of the one-second fsync interval."""
MAX_LOSS_S = {"durable": 0.0, "fast": 2.0}
"""Maximum age of a lost write, by value of the persistence option."""
BUSY_FACTOR = 10.0
"""Factor by which time limits are relaxed for a busy machine."""


def check_and_repair(cluster: Cluster) -> list[str]:
    """Return the cluster's health problems, and run repair-data if the AOF is corrupt.

    After a power cut, the file's size can be on disk without its last data.
    """
    found = cluster.health_problems(1)
    if damage := re.search(r"(\d+) of \d+ bytes are corrupt", " ".join(found)):
        print(f"{damage[0]}: repaired")
        cluster.model.run(f"{APP}/0", "repair-data", {"bytes": int(damage[1])})
    return found


@pytest.mark.long
@pytest.mark.parametrize("persistence", MAX_LOSS_S)
def test_power_loss_loses_only_writes_that_were_not_synced_to_disk(
    make_cluster: Callable[..., Cluster], persistence: str
):
    cluster = make_cluster(1, config={"persistence": persistence}, disks=True)
    already_lost: set[int] = set()
    for number in range(ROUNDS):
        time.sleep(WRITES_S)
        lost, oldest_s = cut_power(cluster, already_lost)
        print(f"{persistence}, {number}: {len(lost)} writes lost, of the last {oldest_s:.2f} s")
        assert oldest_s <= BUSY_FACTOR * MAX_LOSS_S[persistence]
        already_lost |= lost
    # With persistence=fast, some writes must be lost. Otherwise the power cut had no effect.
    assert bool(already_lost) == (persistence == "fast")


@pytest.mark.long
def test_write_confirmed_by_waitaof_survives_power_loss_of_all_units(tmp_path: Path):
    config = {"persistence": "durable", "down-after": 5000}
    with Cluster("waitaof", tmp_path, config, period_s=None, disks=True) as cluster:
        model = cluster.model
        cluster.form(3, {"redis-image": "redis-7.2"})
        primary = cluster.primary()
        confirming, stale = (unit for unit in cluster.alive() if unit != primary)
        quorum.wait_until_in_effect(cluster)
        cluster.restore(3)
        model.freeze(stale, "redis")
        model.cut(stale, [primary])
        writes = [f"SET {key} 1" for key in quorum.KEYS]
        assert cluster.ask(primary, "redis", *writes, "WAITAOF 1 1 0")[-2:] == ["1", "1"]
        model.cut_power([primary, confirming], hold_s=20)
        model.heal(stale)
        # The unit that lacks the writes returns first.
        model.cut_power([stale])
        cluster.restore(3)
        exists = f"EXISTS {' '.join(quorum.KEYS)}"
        assert [cluster.ask(u, "redis", exists) for u in cluster.alive()] == [
            [str(len(writes))]
        ] * 3


@pytest.mark.long
def test_mark_of_new_volume_survives_power_loss(tmp_path: Path):
    """Without its mark, a unit would take its own data for that of another deployment."""
    with Cluster("new-volume", tmp_path, period_s=None, disks=True) as cluster:
        unit, path = f"{APP}/0", "/var/lib/redis/new/owner"
        cluster.form(1)
        # The kernel may have flushed the real mark by now, so write another in the same way.
        cluster.model.exec(unit, "redis", [AGENT, "write", path], "mark").check_returncode()
        with cluster.restarting("redis", unit):
            cluster.model.cut_power([unit])
        assert cluster.model.exec(unit, "redis", ["cat", path]).stdout == "mark"


def cut_power(cluster: Cluster, already_lost: set[int]) -> tuple[set[int], float]:
    """Cut the power and wait until the unit serves again.

    Returns the newly lost writes, and the age of the oldest one in seconds.
    """
    cut_s = time.monotonic()
    cluster.model.cut_power(list(cluster.units()))
    cluster.until(lambda: check_and_repair(cluster))
    # Read the write log before the data, or a write in between would appear lost.
    written = cluster.writers.written()["follow"]
    stored = cluster.writers.stored(cluster.access)[cluster.writers.keys["follow"]]
    lost = set(checker.lost(written, stored)) - already_lost
    ages_s = (cut_s - write.end_s for write in written if write.number in lost)
    return lost, max(ages_s, default=0)
