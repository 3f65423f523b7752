# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A hung Redis under Prometheus' default intervals and the unmodified rules."""

from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from tests.lab.observability.helpers import collector

pytestmark = pytest.mark.long


def test_hung_redis_raises_an_alert_and_its_status_gives_the_remedy(tmp_path: Path):
    with Cluster("hung", tmp_path, period_s=None, hook_errors_only=True) as cluster:
        cluster.form(3)
        collector.relate(cluster)
        unit = cluster.replicas()[-1]
        with collector.scraping(cluster, tmp_path, collector.DEFAULT_INTERVAL_S, False) as prom:
            cluster.until(
                lambda: [] if prom.query('count(redis_up{kind="redis"}) == 3') else ["?"]
            )

            def thaw() -> None:
                cluster.wait_for_status(unit, "waiting", "It hangs")
                cluster.wait_for_status(APP, "active", f"no answer from {unit}")
                cluster.model.thaw(unit, "redis", "redis-server")

            (timing,) = collector.time_alerts(
                prom,
                ("RedisDown",),
                "a hung Redis",
                lambda: cluster.model.freeze(unit, "redis", "redis-server"),
                thaw,
                limit_s=300,
            )
            print(timing.row())
