# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The primary is partitioned while a third unit joins or leaves, and has no write guard."""

import json
from collections.abc import Callable

import pytest

import constants as c
from decisions.cluster.failover import REVIVE_AFTER_MS
from lab.waiting import wait_until
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import wire
from trials.cluster import FORMING_LIMIT_S

pytestmark = pytest.mark.long

FIRST, SECOND, THIRD = (f"{APP}/{number}" for number in range(3))


def isolate_replica(cluster: Cluster) -> None:
    """Cut the second unit off for so long that the third cannot have been cut off with it."""
    assert cluster.primary() == FIRST
    cluster.model.elect(FIRST)
    cluster.model.cut(SECOND)

    def is_long_down() -> bool:
        words = cluster.ask(FIRST, "sentinel", f"SENTINEL SENTINELS {APP}")
        return "s-down-time" in words and int(words[words.index("s-down-time") + 1]) > 10_000

    wait_until(is_long_down, "the replica has been down for 10 s", interval_s=1)


def test_partitioned_primary_of_two_is_not_replaced_after_scale_up(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(2)
    assert cluster.primary() == FIRST
    cluster.model.elect(SECOND)
    cluster.model.cut(FIRST)
    cluster.model.add_unit(APP)

    def has_joined() -> bool:
        ran = [hook.name for hook in cluster.model.hooks() if hook.unit == THIRD]
        return ran.count("redis-peers-relation-joined") == 2

    # A Sentinel that is first configured after those hooks finds the replica without the primary.
    wait_until(has_joined, "the new unit has seen both others", FORMING_LIMIT_S, interval_s=1)
    cluster.model.kill_pod(THIRD, hold_s=600)
    cluster.model.empty_disk(THIRD, "database")
    cluster.model.return_pod(THIRD)

    def is_overdue() -> bool:
        words = cluster.ask(THIRD, "sentinel", f"SENTINEL MASTER {APP}")
        return int(words[words.index("s-down-time") + 1]) > REVIVE_AFTER_MS

    def waits() -> int:
        return str(cluster.model.log()).count("since it may still accept writes")

    wait_until(waits, "the leader waits for the primary's pod", FORMING_LIMIT_S, interval_s=1)
    wait_until(is_overdue, "any other primary would be replaced", FORMING_LIMIT_S, interval_s=2)
    before = waits()
    cluster.model.update_status(SECOND)
    wait_until(lambda: waits() > before, "the leader still waits", interval_s=1)
    assert cluster.ask(FIRST, "redis", "SET late 1") == ["OK"]
    cluster.model.heal(FIRST)
    cluster.settle(3)
    assert cluster.ask(THIRD, "redis", "GET late") == ["1"]


def test_primary_keeps_its_guard_while_departing_unit_could_replace_it(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(3)
    assert cluster.primary() == FIRST
    cluster.model.elect(FIRST)
    cluster.model.freeze(THIRD, "charm")  # Without its hooks, its Sentinel keeps voting.
    cluster.model.remove_unit(APP)

    def is_configured_for_two() -> bool:
        agent = cluster.model.exec(FIRST, "redis", ["cat", c.CLUSTER_JSON]).stdout
        return len(json.loads(agent)["peers"]) == 2

    cluster.model.update_status(FIRST)
    wait_until(is_configured_for_two, "the primary's hook has run", interval_s=0.5)
    cluster.model.freeze(FIRST, "sentinel", wire.SERVER)
    cluster.model.cut(FIRST)
    wait_until(
        lambda: "NOREPLICAS" in cluster.ask(FIRST, "redis", "SET late 1")[0],
        "the primary refuses writes",
        interval_s=0.5,
    )


def test_primary_keeps_accepting_writes_in_scale_down_without_its_replica(
    make_cluster: Callable[..., Cluster],
):
    cluster = make_cluster(3)
    isolate_replica(cluster)
    cluster.model.remove_unit(APP)
    wait_until(lambda: THIRD not in cluster.units(), "the unit has left", FORMING_LIMIT_S)
    assert cluster.ask(FIRST, "redis", "SET late 1") == ["OK"]
    cluster.model.heal(SECOND)
    cluster.settle(2)
    assert cluster.ask(SECOND, "redis", "GET late") == ["1"]
    writes = [each for written in cluster.writers.written().values() for each in written]
    assert [each for each in writes if "NOREPLICAS" in str(each.error)] == []
