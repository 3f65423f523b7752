# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Machines lose power: what was acknowledged and is not on their disks."""

from __future__ import annotations

import re
import time
from collections.abc import Callable

import pytest

from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials import cluster as trials_cluster
from trials.clients import checker
from trials.scene import wait

ROUNDS = 3
WRITES_S = 2.5
"""Between two rounds; not in step with what writes to the disk once a second."""
KEPT_S = {"durable": 0.0, "fast": 2.0}
"""How old what is lost may be, by the option `persistence`."""
BUSY = 10.0
"""How many times as long it may take on a machine that does other things as well."""


def wrong(cluster: Cluster) -> list[str]:
    """Return what is not right yet; where the end of the file is damaged, do as the status says.

    The disk may know how long the file is, and not have what was written there.
    """
    found = cluster.wrong(1)
    if damage := re.search(r"(\d+) of \d+ bytes are corrupt", " ".join(found)):
        print(f"{damage[0]}: repaired")
        cluster.model.run(f"{APP}/0", "repair-data", {"bytes": int(damage[1])})
    return found


@pytest.mark.long
@pytest.mark.parametrize("persistence", KEPT_S)
def test_power_loss_loses_only_writes_that_were_not_synced_to_disk(
    make_cluster: Callable[..., Cluster], persistence: str
):
    cluster = make_cluster(1, config={"persistence": persistence}, disks=True)
    gone: set[int] = set()
    for number in range(ROUNDS):
        time.sleep(WRITES_S)
        lost, oldest_s = cut_power(cluster, gone)
        print(f"{persistence}, {number}: {len(lost)} writes lost, of the last {oldest_s:.2f} s")
        assert oldest_s <= BUSY * KEPT_S[persistence]
        gone |= lost
    # Else no disk lost its power, and nothing was tried.
    assert bool(gone) == (persistence == "fast")


@pytest.mark.long
def test_a_write_confirmed_by_waitaof_survives_a_power_loss_of_all_units():
    config = {"persistence": "durable", "failover-quorum": True, "down-after": 5000}
    cluster = trials_cluster.Cluster("waitaof", settings={"disks": True}, config=config)
    model = cluster.model
    try:
        cluster.form(3, {"redis-image": "redis-7.2"})
        primary = str(cluster.primary())
        confirming, stale = (unit for unit in cluster.alive() if unit != primary)
        wait(lambda: "in effect" in str(model.run(cluster.leader(), "status").results), "quorum")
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
    finally:
        cluster.destroy()


def cut_power(cluster: Cluster, gone: set[int]) -> tuple[set[int], float]:
    """Stop the machine, and wait until it serves again.

    Returns:
        The writes that this took, but for those that had gone before, and how old the oldest was.
    """
    cut_s = time.monotonic()
    cluster.model.cut_power(list(cluster.units()))
    cluster.until(lambda: wrong(cluster))
    # The records first: what is written after they were read may be stored as well.
    written = cluster.writers.written()["follow"]
    stored = cluster.writers.stored(cluster.access)[cluster.writers.keys["follow"]]
    lost = set(checker.lost(written, stored)) - gone
    ages_s = (cut_s - write.end_s for write in written if write.number in lost)
    return lost, max(ages_s, default=0)
