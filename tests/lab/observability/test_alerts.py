# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Metrics, dashboards and alerts, with a real Prometheus that scrapes a real cluster."""

import json
from collections.abc import Iterator

import pytest

from relations.observability import DASHBOARDS_FOLDER
from tests import prometheus
from tests.lab.helpers.lab_cluster import LIGHT_PERIOD_S, STABLE_S, Cluster
from tests.lab.observability.helpers import collector
from tests.lab.observability.helpers.collector import AlertTiming
from tests.lab.observability.helpers.faults import FAULTS, LIMIT_MB, Fault
from tests.prometheus import Prometheus
from trials.cluster import FORMING_LIMIT_S

pytestmark = pytest.mark.extended


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three units with a metrics-endpoint relation."""
    with Cluster(
        "alerts",
        tmp_path_factory.mktemp("alerts"),
        {"metrics-keys": "celery"},
        period_s=LIGHT_PERIOD_S,
        storage_mb=64,
        memory_mb=LIMIT_MB,
        hook_errors_only=True,
    ) as cluster:
        cluster.form(3)
        collector.relate(cluster)
        yield cluster


@pytest.fixture(scope="module")
def prom(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Prometheus]:
    with collector.scraping(cluster, tmp_path_factory.mktemp("prometheus")) as found:
        cluster.until(lambda: collector.not_up(found))
        # RedisPrimaryMoved compares with earlier samples.
        history = f'count(redis_up{{kind="redis"}} offset {collector.SHORT_DURATIONS["5m"]}) == 3'
        cluster.until(lambda: [] if found.query(history) else [history])
        yield found


@pytest.fixture(scope="module")
def table() -> Iterator[list[AlertTiming]]:
    """Collects alert timings, and prints them as a table after the last test."""
    timings: list[AlertTiming] = []
    yield timings
    head = "| alert | fault | pending | firing | cleared after its end |"
    print("", head, "|---|---|---|---|---|", *(each.row() for each in timings), sep="\n")


def wait_until_no_alerts(cluster: Cluster, found: Prometheus) -> None:
    """Wait until the cluster is healthy and no alert is active. Lost writes are not checked."""
    # A fault may have replaced all units.
    cluster.until(lambda: cluster.health_problems(3), FORMING_LIMIT_S, STABLE_S, tick=True)
    cluster.until(lambda: sorted(found.alerts()))
    assert cluster.model.logged_errors() == []


def test_healthy_cluster_is_scraped_without_alerts(cluster: Cluster, prom: Prometheus):
    roles = prom.query('count by (role) (redis_instance_info{kind="redis"})')
    found = {each["metric"]["role"]: each["value"][1] for each in roles}
    assert found == {"master": "1", "slave": "2"}
    for expression in ("redis_sentinel_master_ok_sentinels == 3", "redis_sentinel_tilt == 0"):
        assert len(prom.query(expression)) == 3, expression
    wait_until_no_alerts(cluster, prom)


def test_every_dashboard_query_returns_data(cluster: Cluster, prom: Prometheus):
    boards = [json.loads(path.read_text()) for path in DASHBOARDS_FOLDER.glob("*.json")]
    queries = {
        target["expr"]: panel["title"]
        for board in boards
        for panel in board["panels"]
        for target in panel.get("targets", [])
    }
    assert len(queries) > 40

    def empty() -> list[str]:
        return [f"{title}: {query}" for query, title in queries.items() if not prom.query(query)]

    # A rate needs two samples.
    cluster.until(empty)


def test_recording_rules_provide_derived_metrics(cluster: Cluster, prom: Prometheus):
    cluster.switch_to(cluster.replicas()[0])
    wanted = (
        'redis_planned_units{kind="redis"} == 3',
        '0 < redis_last_failover_seconds{kind="redis"} < 60',
    )
    cluster.until(lambda: [each for each in wanted if not prom.query(each)])


def test_every_alert_rule_is_covered_by_fault():
    alerts = [alert for fault in FAULTS for alert in fault.alerts]
    assert sorted(alerts) == sorted(prometheus.rules())


@pytest.mark.parametrize(
    "fault",
    [
        pytest.param(f, id=f.name.replace(" ", "-"), marks=() if f.is_short else pytest.mark.long)
        for f in FAULTS
    ],
)
def test_alerts_fire_on_fault_and_clear_afterwards(
    cluster: Cluster, prom: Prometheus, table: list[AlertTiming], fault: Fault
):
    wait_until_no_alerts(cluster, prom)
    timings = collector.time_alerts(
        prom,
        fault.alerts,
        fault.name,
        lambda: fault.inject(cluster),
        lambda: fault.undo(cluster),
    )
    print("", *(each.row() for each in timings), sep="\n")
    table += timings
    wait_until_no_alerts(cluster, prom)
