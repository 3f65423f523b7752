# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A real Prometheus scrapes a real cluster by the words of its databags; faults raise alerts."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from relations.observability import DASHBOARDS_FOLDER
from tests import prometheus
from tests.lab.helpers.lab_cluster import Cluster
from tests.lab.observability.helpers import collector
from tests.lab.observability.helpers.collector import Course
from tests.lab.observability.helpers.faults import FAULTS, Fault
from tests.lab.security.helpers.tls_cluster import TlsCluster
from tests.prometheus import Prometheus
from trials.waiting import HOLD_S


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[TlsCluster]:
    """Three units that tell a collector of their metrics."""
    made = TlsCluster("alerts", tmp_path_factory.mktemp("alerts"), storage_mb=64)
    try:
        made.form(3)
        collector.relate(made)
        yield made
    finally:
        made.destroy()


@pytest.fixture(scope="module")
def watching(
    cluster: TlsCluster, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Prometheus]:
    with collector.watching(cluster, tmp_path_factory.mktemp("prometheus")) as found:
        cluster.until(lambda: collector.not_up(found))
        yield found


@pytest.fixture(scope="module")
def table() -> Iterator[list[Course]]:
    """What alerts did, which is printed in the end."""
    courses: list[Course] = []
    yield courses
    head = "| alert | fault | pending | firing | cleared after its end |"
    print("", head, "|---|---|---|---|---|", *(each.row() for each in courses), sep="\n")


def quiet(cluster: TlsCluster, found: Prometheus) -> None:
    """Wait until all is right and no alert is left; what faults cost is for other tests."""
    cluster.until(lambda: cluster.wrong(3), hold_s=HOLD_S, tick=True, limit_s=150)
    cluster.until(lambda: sorted(found.alerts()))
    assert Cluster.errors(cluster) == []


def test_redis_and_sentinel_of_each_unit_are_scraped_and_no_alert_fires(
    cluster: TlsCluster, watching: Prometheus
):
    roles = watching.query('count by (role) (redis_instance_info{kind="redis"})')
    found = {each["metric"]["role"]: each["value"][1] for each in roles}
    assert found == {"master": "1", "slave": "2"}
    for expression in ("redis_sentinel_master_ok_sentinels == 3", "redis_sentinel_tilt == 0"):
        assert len(watching.query(expression)) == 3, expression
    quiet(cluster, watching)


def test_every_query_of_a_dashboard_gives_data(cluster: TlsCluster, watching: Prometheus):
    boards = [json.loads(path.read_text()) for path in DASHBOARDS_FOLDER.glob("*.json")]
    queries = {
        target["expr"]: panel["title"]
        for board in boards
        for panel in board["panels"]
        for target in panel.get("targets", [])
    }
    assert len(queries) > 40

    def empty() -> list[str]:
        return [
            f"{title}: {query}" for query, title in queries.items() if not watching.query(query)
        ]

    # A rate needs two samples.
    cluster.until(empty)


def test_recording_rules_give_the_metrics_that_no_exporter_has(
    cluster: TlsCluster, watching: Prometheus
):
    cluster.switch_to(cluster.replicas()[0])
    wanted = (
        'redis_planned_units{kind="redis"} == 3',
        '0 < redis_last_failover_seconds{kind="redis"} < 60',
    )
    cluster.until(lambda: [each for each in wanted if not watching.query(each)])


def test_every_rule_has_a_fault():
    alerts = [alert for fault in FAULTS for alert in fault.alerts]
    assert sorted(alerts) == sorted(prometheus.rules())


@pytest.mark.parametrize(
    "fault",
    [
        pytest.param(f, id=f.name.replace(" ", "-"), marks=() if f.is_short else pytest.mark.long)
        for f in FAULTS
    ],
)
def test_a_fault_raises_its_alerts_and_they_clear(
    cluster: TlsCluster, watching: Prometheus, table: list[Course], fault: Fault
):
    quiet(cluster, watching)
    courses = collector.follow(
        watching,
        fault.alerts,
        fault.name,
        lambda: fault.do(cluster),
        lambda: fault.undo(cluster),
    )
    print("", *(each.row() for each in courses), sep="\n")
    table += courses
    quiet(cluster, watching)
