# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The machine of the only unit stops: what was acknowledged and is not on its disk."""

from __future__ import annotations

import re
import time
from collections.abc import Callable

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import checker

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
