# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Routine operations on an application that has reached ``maxmemory``."""

from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster

pytestmark = pytest.mark.long

PAGES = 12


def test_full_application_switches_over_scales_and_loses_its_primary_unit(tmp_path: Path):
    with Cluster("full-memory", tmp_path, {"maxmemory": "32M"}, period_s=None) as cluster:
        cluster.form(3)
        model, jobs = cluster.model, [str(number) for number in range(10)]
        pages = (f"SETRANGE page:{number} 4000000 x" for number in range(PAGES))
        cluster.ask(cluster.primary(), "redis", f"RPUSH jobs {' '.join(jobs)}", *pages)
        cluster.wait_for_status(APP, "blocked", "Redis rejects writes")

        def assert_handed_over(old: str, units: int) -> None:
            """Assert that another primary is as full, and has the next job."""
            cluster.until(lambda: [old] if cluster.primary() == old else cluster.problems(units))
            new = cluster.primary()
            cluster.until(
                lambda: [] if "OOM" in cluster.ask(new, "redis", "SET a 1")[0] else [new]
            )
            assert cluster.ask(new, "redis", "LPOP jobs") == [jobs.pop(0)]

        old = cluster.primary()
        cluster.run("switchover")
        assert_handed_over(old, 3)

        old = cluster.primary()
        model.kill_pod(old, graceful=True)
        assert_handed_over(old, 3)

        (added,) = model.add_unit(APP)
        cluster.wait_for_status(added, "active", "")
        cluster.until(lambda: cluster.problems(4))
        old = cluster.primary()
        cluster.run("switchover", {"unit": added})
        assert_handed_over(old, 4)

        assert model.remove_unit(APP) == [added]
        cluster.until(lambda: [added] * (added in cluster.units()))
        assert_handed_over(added, 3)
        assert cluster.errors() == []
        logs = [path.read_text() for path in (model.dir / "logs").glob("*/sentinel.log")]
        assert logs and not any("+odown" in text for text in logs), "an unplanned failover"
