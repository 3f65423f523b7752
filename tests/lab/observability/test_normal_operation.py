# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Routine operations with TLS cause no alerts or scrape gaps, under the unmodified rules.

For ``make soak-operations``, ``MINUTES`` sets the duration and ``PICTURE=FILE`` plots the
dashboard.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, ROOT, Cluster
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
