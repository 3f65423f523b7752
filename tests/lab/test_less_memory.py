# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A single unit takes a lower ``memory`` after keys were deleted."""

from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, RELAXED, ROLL_LIMIT_S, Cluster

pytestmark = pytest.mark.long

FOR_EACH = 'EVAL "for n = {}, 250 do redis.call({}) end" 0'


def test_new_pod_does_not_need_the_memory_of_deleted_keys(tmp_path: Path):
    with Cluster("less-memory", tmp_path, RELAXED, period_s=None) as cluster:
        cluster.form(1)
        cluster.model.trust(APP)
        (unit,) = cluster.alive()
        cluster.ask(unit, "redis", FOR_EACH.format(1, "'SETRANGE', n, 1000000, 'x'"))
        cluster.model.config(APP, {"memory": "192M"})
        cluster.wait_for_status(APP, "blocked", f"the data of {APP}/0 needs")
        pods = cluster.pod_ids(0)
        cluster.ask(unit, "redis", FOR_EACH.format(11, "'DEL', n"))
        cluster.until(lambda: ["the old pod"] if cluster.pod_ids(0) == pods else [], ROLL_LIMIT_S)
        cluster.until_healthy()
        assert cluster.ask(unit, "redis", "DBSIZE") == ["10"]
