# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Full volumes with failover-quorum, and the documented ways to recover."""

from collections.abc import Iterator
from pathlib import Path

import pytest

import constants as c
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, Cluster

pytestmark = pytest.mark.long

ALL_KEYS_ON_ALL_UNITS = [len(quorum.KEYS)] * 3


@pytest.fixture(params=["fast", "durable"])
def cluster(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Cluster]:
    """Three units with small volumes and confirmed writes."""
    config = {"down-after": 5000, "persistence": request.param}
    with Cluster(f"full-{request.param}", tmp_path, config, storage_mb=64) as cluster:
        cluster.form(3)
        quorum.wait_until_in_effect(cluster)
        writes = [f"SET {key} 1" for key in quorum.KEYS]
        assert int(cluster.ask(cluster.primary(), "redis", *writes, "WAIT 1 0")[-1]) >= 1
        yield cluster


def fill_all_volumes(cluster: Cluster) -> None:
    for unit in cluster.units():
        cluster.model.fill_disk(unit, "database")
    for unit in cluster.units():
        cluster.wait_for_status(unit, "blocked", "The volume is full")
    cluster.until(lambda: [] if cluster.not_served() else ["writes are accepted"])
    cluster.wait_for_status(APP, "blocked", "Primary rejects writes, the volume of")
    assert cluster.ask(cluster.primary(), "redis", f"GET {quorum.KEYS[0]}") == ["1"]


def test_primary_with_full_volume_is_replaced(cluster: Cluster):
    old = cluster.primary()
    cluster.model.fill_disk(old, "database")
    cluster.until(lambda: ["no new primary"] if cluster.primary() == old else [])
    cluster.until(cluster.writers.silent, hold_s=1.0)
    cluster.model.free_disk(old, "database")
    cluster.settle()
    assert quorum.count_keys(cluster) == ALL_KEYS_ON_ALL_UNITS


def test_application_resumes_when_its_volumes_grow_without_and_with_restart(cluster: Cluster):
    model = cluster.model
    fill_all_volumes(cluster)
    for unit in cluster.units():
        model.free_disk(unit, "database")
    cluster.settle()

    fill_all_volumes(cluster)
    for unit in cluster.units():
        model.freeze(unit, "redis")
    for unit in cluster.units():
        model.free_disk(unit, "database")
        model.kill_pod(unit)
    cluster.settle()
    assert quorum.count_keys(cluster) == ALL_KEYS_ON_ALL_UNITS


def test_keys_can_be_deleted_with_persistence_off(cluster: Cluster):
    fill_all_volumes(cluster)
    cluster.model.config(APP, {"persistence": "none"})
    cluster.until(cluster.not_served)
    assert cluster.ask(cluster.primary(), "redis", f"DEL {quorum.KEYS[0]}") == ["1"]
    # The volumes were filled with a file, which stands for the deleted keys.
    for unit in cluster.units():
        cluster.model.free_disk(unit, "database")
    cluster.model.config(APP, {"persistence": "fast"})
    quorum.wait_until_in_effect(cluster)
    cluster.settle()
    assert quorum.count_keys(cluster) == [len(quorum.KEYS) - 1] * 3


@pytest.mark.parametrize(
    ("units", "persistence", "later_units"),
    [(1, "fast", 2), (1, "fast", 3), (1, "durable", 2), (2, "fast", 2)],
)
def test_two_units_or_more_recover_volumes_that_are_full_of_history(
    tmp_path: Path, units: int, persistence: str, later_units: int
):
    config = {"down-after": 10_000, "persistence": persistence}
    with Cluster("history", tmp_path, config, period_s=None, storage_mb=64) as cluster:
        cluster.form(units)
        primary, keys = cluster.primary(), 100
        space = cluster.model.exec(primary, "redis", ["stat", "-f", "-c", "%a %S", c.STORAGE_DIR])
        blocks, block_bytes = map(int, space.stdout.split())
        # One script leaves 2.5 MB, before any rewrite can begin. The data takes a fifth.
        writes = (blocks * block_bytes - 2_500_000) // 100_050
        noise = "local t = {} for i = 1, 1e5 do t[i] = string.char(math.random(0, 255)) end"
        write = f"for n = 1, {writes} do redis.call('SET', n % {keys}, value) end"
        cluster.ask(primary, "redis", f'EVAL "{noise} local value = table.concat(t) {write}" 0')
        if (units, persistence) == (1, "fast"):
            cluster.wait_for_status(APP, "blocked", "a restart undoes deletes")
            cluster.until(lambda: [n for n in cluster.ask(primary, "redis", "DEL 0") if n != "1"])
            keys -= 1
        if units == 1:
            cluster.wait_for_status(APP, "blocked", "add a unit")
            cluster.model.add_unit(APP, later_units - units)
        cluster.until(lambda: ["no handover"] if cluster.primary() == primary else [])
        cluster.until(
            lambda: cluster.not_active(later_units) or cluster.problems(later_units), hold_s=3.0
        )
        sizes = [cluster.ask(each, "redis", "DBSIZE") for each in cluster.alive()]
        assert sizes == [[str(keys)]] * later_units
        assert cluster.ask(cluster.primary(), "redis", "SET key 1") == ["OK"]
