# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Routine operations cause no alerts or scrape gaps, under the unmodified rules.

For ``make soak-operations``, ``MINUTES`` sets the duration and ``PICTURE=FILE`` plots the
dashboard.
"""

import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, ROOT, Cluster
from tests.lab.helpers.releases import wait_for_end_of_refresh
from tests.lab.observability.helpers import collector
from tests.lab.security.helpers.certificates import (
    certificate_ids,
    enable_tls_with_provider,
    wait_for_renewal,
)
from tests.lab.security.helpers.rotation import rotate, rotation_pending
from tests.prometheus import Prometheus

MINUTES = float(os.environ.get("LIFE_MINUTES", "5"))
PICTURE = os.environ.get("LIFE_PICTURE", "")
UNITS = 3
INTERVAL_S = 5
"""The scrape interval."""
LIMIT_S = ROLL_LIMIT_S
"""Timeout of one operation, the longest of which is a refresh."""


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    # Slow writers, so that an hour of writes can be read back in one request.
    with Cluster("life", tmp_path, period_s=0.2, hook_errors_only=True) as cluster:
        cluster.form(UNITS)
        enable_tls_with_provider(cluster)
        cluster.settle(UNITS)
        collector.relate(cluster)
        yield cluster


def scale_up(cluster: Cluster) -> None:
    cluster.model.add_unit(APP)


def scale_down(cluster: Cluster) -> None:
    cluster.model.remove_unit(APP)


def switch(cluster: Cluster) -> None:
    cluster.switch_to(cluster.replicas()[0])


def change_passwords(cluster: Cluster) -> None:
    serial = rotate(cluster)
    cluster.until(lambda: rotation_pending(cluster, serial), limit_s=LIMIT_S)
    cluster.refresh_credentials()


def rotate_ca(cluster: Cluster) -> None:
    before = certificate_ids(cluster)
    cluster.model.config("ca", {"authority": 2})
    wait_for_renewal(cluster, before, has_new_ca=True)


def refresh(cluster: Cluster) -> None:
    cluster.model.refresh(APP, ROOT)
    cluster.until(cluster.rolling, limit_s=LIMIT_S)


EVENTS: tuple[Callable[[Cluster], None], ...] = (
    change_passwords,
    scale_up,
    scale_down,
    switch,
    rotate_ca,
    refresh,
)
KEEPS_PODS = (change_passwords, rotate_ca, switch)


def scrape_gaps(prom: Prometheus, since_s: float) -> dict[str, int]:
    """Return the longest run of failed scrapes after ``since_s``, for each affected target."""
    period = f"{time.time() - since_s:.0f}s"
    worst: dict[str, int] = {}
    for name in ("up", "redis_up"):
        for each in prom.query(f"{name}[{period}]"):
            labels = each["metric"]
            streak = 0
            for _, value in each["values"]:
                streak = 0 if float(value) else streak + 1
                key = f"{name} {labels['kind']} {labels['juju_unit']}"
                if streak:
                    worst[key] = max(streak, worst.get(key, 0))
    return worst


@pytest.mark.long
@pytest.mark.real_processes
@pytest.mark.very_long
@pytest.mark.timeout(MINUTES * 60 + len(EVENTS) * LIMIT_S + 600)
def test_normal_operation_raises_no_alert_and_is_scraped_throughout(
    cluster: Cluster, tmp_path: Path
):
    folder = tmp_path / "prometheus"
    folder.mkdir()
    with collector.scraping(cluster, folder, INTERVAL_S, short=False) as prom:
        cluster.until(lambda: collector.not_up(prom, UNITS))
        started_s = time.time()
        every_s = MINUTES * 60 / (len(EVENTS) + 1)
        for number, event in enumerate(EVENTS, 1):
            time.sleep(max(0.0, started_s + number * every_s - time.time()))
            since_s = time.time()
            event(cluster)
            cluster.settle(len(cluster.alive()), limit_s=LIMIT_S)
            missed = scrape_gaps(prom, since_s)
            print(f"{event.__name__}: {time.time() - since_s:.0f} s, scrapes missed: {missed}")
            if event in KEEPS_PODS:
                assert max(missed.values(), default=0) <= 1, missed
        time.sleep(max(0.0, started_s + MINUTES * 60 - time.time()))
        ended_s = time.time()
        if PICTURE:
            # Imported lazily: matplotlib would add a second to every test collection.
            from tests.lab.observability.helpers import dashboard_plot

            dashboard_plot.draw(prom, started_s, ended_s, ROOT / PICTURE)
        fired = prom.query(
            f'max_over_time(ALERTS{{alertstate="firing"}}[{ended_s - started_s:.0f}s])'
        )
        raised = {each["metric"]["alertname"] for each in fired}
        print(f"{(ended_s - started_s) / 60:.0f} minutes: {sorted(raised) or 'no alert'}")
        # RedisPrimaryMoved is only informational.
        assert raised <= {"RedisPrimaryMoved"}


def replace_pods(cluster: Cluster, change: Callable[[], object]) -> None:
    """Make a change, and wait until it has replaced every pod."""
    before = cluster.pod_ids(*range(UNITS))
    change()
    cluster.until(lambda: sorted(map(str, {*before} & {*cluster.pod_ids(*range(UNITS))})), LIMIT_S)
    wait_for_end_of_refresh(cluster)


def drain_each_node(cluster: Cluster) -> None:
    for number in range(UNITS):
        node = cluster.model.objects("pods")[f"{APP}-{number}"]["spec"]["nodeName"]
        cluster.model.drain(node)
        cluster.settle(UNITS)
        cluster.model.uncordon(node)


def alerts_since(prom: Prometheus, since_s: float, state: str) -> dict[str, int]:
    """Return for how many seconds each alert above ``info`` had the state, on its worst unit."""
    selector = f'ALERTS{{alertstate="{state}", severity!="info"}}[{time.time() - since_s:.0f}s]'
    found = prom.query(f"max by (alertname) (count_over_time({selector}))")
    return {each["metric"]["alertname"]: int(each["value"][1]) * INTERVAL_S for each in found}


@pytest.mark.long
@pytest.mark.very_long
@pytest.mark.timeout(8 * LIMIT_S)
def test_deployment_scaling_drains_resize_and_refresh_fire_no_warning(tmp_path: Path):
    folder = tmp_path / "prometheus"
    folder.mkdir()
    with Cluster("planned", tmp_path, period_s=0.2, nodes=UNITS + 2) as cluster:
        model, started_s = cluster.model, time.time()
        cluster.deploy(UNITS, cluster.config, {})
        model.trust(APP)
        collector.relate(cluster)
        operations: dict[str, Callable[[], object]] = {
            "deployment": lambda: cluster.until_formed(UNITS),
            "scale-up": lambda: scale_up(cluster),
            "scale-down": lambda: scale_down(cluster),
            "drains": lambda: replace_pods(cluster, lambda: drain_each_node(cluster)),
            "resize": lambda: replace_pods(cluster, lambda: model.config(APP, {"memory": "512M"})),
            "refresh": lambda: replace_pods(cluster, lambda: model.refresh(APP, ROOT)),
        }
        with collector.scraping(cluster, folder, INTERVAL_S, short=False) as prom:
            for name, operation in operations.items():
                since_s = time.time()
                operation()
                cluster.settle(limit_s=LIMIT_S)
                cluster.until(lambda: collector.not_up(prom, len(cluster.units())))
                pending, firing = (alerts_since(prom, since_s, s) for s in ("pending", "firing"))
                print(f"{name}: {time.time() - since_s:.0f} s, pending {pending}, firing {firing}")
            # An alert that is still pending could fire later.
            cluster.until(lambda: sorted(prom.alerts().keys() - {"RedisPrimaryMoved"}), LIMIT_S)
            restarts = prom.query('resets(redis_uptime_in_seconds{kind="redis"}[1h]) > 2')
            assert restarts, "Prometheus has seen the pods being replaced"
            assert alerts_since(prom, started_s, "firing") == {}
