# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Normal life, with TLS, under a Prometheus with the rules as they are: no alarm, no hole.

``make life MINUTES=60`` says how long it takes, ``PICTURE=FILE`` draws its dashboard.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, ROOT
from tests.lab.observability.helpers import collector
from tests.lab.security.helpers.authority import follow_renewal, go_to_tls, served
from tests.lab.security.helpers.rotation import not_settled, rotate
from tests.lab.security.helpers.tls_cluster import TlsCluster
from tests.prometheus import Prometheus

MINUTES = float(os.environ.get("LIFE_MINUTES", "5"))
PICTURE = os.environ.get("LIFE_PICTURE", "")
UNITS = 3
INTERVAL_S = 5
"""Between two scrapes."""
LIMIT_S = 240.0
"""For one event on a busy machine."""


class Living(TlsCluster):
    """As `TlsCluster`, with clients slow enough that an hour of writes can be read at once."""

    period_s = 0.2


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[TlsCluster]:
    made = Living("life", tmp_path)
    try:
        made.form(UNITS)
        go_to_tls(made)
        made.settle(UNITS)
        collector.relate(made)
        yield made
    finally:
        made.destroy()


def grow(cluster: TlsCluster) -> None:
    cluster.model.add_unit(APP)


def shrink(cluster: TlsCluster) -> None:
    cluster.model.remove_unit(APP)


def switch(cluster: TlsCluster) -> None:
    cluster.switch_to(cluster.replicas()[0])


def change_passwords(cluster: TlsCluster) -> None:
    serial = rotate(cluster)
    cluster.until(lambda: not_settled(cluster, serial), limit_s=LIMIT_S)
    cluster.follow_passwords()


def change_authority(cluster: TlsCluster) -> None:
    before = served(cluster)
    cluster.model.config("ca", {"authority": 2})
    follow_renewal(cluster, before, has_new_authority=True)


def refresh(cluster: TlsCluster) -> None:
    cluster.model.refresh(APP, ROOT)
    cluster.until(cluster.rolling, limit_s=LIMIT_S)


EVENTS: tuple[Callable[[TlsCluster], None], ...] = (
    change_passwords,
    grow,
    shrink,
    switch,
    change_authority,
    refresh,
)
KEEPS_PODS = (change_passwords, change_authority, switch)


def holes(found: Prometheus, since_s: float) -> dict[str, int]:
    """Return how many scrapes in a row have failed since a moment, by target, where any has."""
    period = f"{time.time() - since_s:.0f}s"
    worst: dict[str, int] = {}
    for name in ("up", "redis_up"):
        for each in found.query(f"{name}[{period}]"):
            labels = each["metric"]
            row = 0
            for _, value in each["values"]:
                row = 0 if float(value) else row + 1
                key = f"{name} {labels['kind']} {labels['juju_unit']}"
                if row:
                    worst[key] = max(row, worst.get(key, 0))
    return worst


@pytest.mark.long
@pytest.mark.timeout(MINUTES * 60 + len(EVENTS) * LIMIT_S + 600)
def test_normal_operation_raises_no_alert_and_is_scraped_throughout(
    cluster: TlsCluster, tmp_path: Path
):
    folder = tmp_path / "prometheus"
    folder.mkdir()
    with collector.watching(cluster, folder, INTERVAL_S, short=False) as found:
        cluster.until(lambda: collector.not_up(found, UNITS))
        began_s = time.time()
        every_s = MINUTES * 60 / (len(EVENTS) + 1)
        for number, event in enumerate(EVENTS, 1):
            time.sleep(max(0.0, began_s + number * every_s - time.time()))
            since_s = time.time()
            event(cluster)
            cluster.settle(len(cluster.alive()), limit_s=LIMIT_S)
            missed = holes(found, since_s)
            print(f"{event.__name__}: {time.time() - since_s:.0f} s, scrapes missed: {missed}")
            if event in KEEPS_PODS:
                assert max(missed.values(), default=0) <= 1, missed
        time.sleep(max(0.0, began_s + MINUTES * 60 - time.time()))
        ended_s = time.time()
        if PICTURE:
            # Every run of tests imports this module, and matplotlib takes a second.
            from tests.lab.observability.helpers import picture

            picture.draw(found, began_s, ended_s, ROOT / PICTURE)
        fired = found.query(
            f'max_over_time(ALERTS{{alertstate="firing"}}[{ended_s - began_s:.0f}s])'
        )
        raised = {each["metric"]["alertname"] for each in fired}
        print(f"{(ended_s - began_s) / 60:.0f} minutes: {sorted(raised) or 'no alert'}")
        # That one tells, and is no alarm.
        assert raised <= {"RedisPrimaryMoved"}
