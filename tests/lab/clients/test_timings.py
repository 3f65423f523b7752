# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Time to the first write, and recovery time after a primary change: `make bench-clients`.

With the primary Service, all four kinds of client are measured together. Without it, hooks notify
each client, and they are measured one at a time so that they do not compete for CPU.
"""

import statistics
import time
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import pytest

from tests.lab.clients.helpers.relations import client_leftovers, passwordless_units
from tests.lab.clients.helpers.shops import (
    BEFORE,
    EXTRA_GAP_S,
    FIRST_WRITE_S,
    NOTIFIED_S,
    PASSWORDLESS_OPTION,
    ROUNDS,
    Shop,
    charm,
    time_limit,
)
from tests.lab.clients.helpers.tenants import FORMS, Tenant
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import checker

pytestmark = [
    pytest.mark.long,
    pytest.mark.very_long,
    pytest.mark.real_processes,
    pytest.mark.timeout(600 + 300 * ROUNDS),
]

OUTAGE_S = 6.0
"""How long a killed pod stays down, unless the failover takes longer."""
NOTIFIED, NOTIFIED_LATE = "notified", "notified after the leader returns"


class Timings:
    """Measured durations, by metric and client."""

    def __init__(self) -> None:
        self._samples: dict[tuple[str, str], list[float]] = defaultdict(list)

    def record(self, metric: str, client: str, seconds: float) -> None:
        self._samples[metric, client].append(seconds)
        print(f"{client}: {metric} {seconds:.2f} s")

    def over_limit(self, limits: Mapping[str, float]) -> list[str]:
        """Print a summary, and return the lines whose maximum exceeds the metric's limit."""
        found = []
        for (metric, client), times in self._samples.items():
            line = f"{metric}, {client}: {statistics.median(times):.2f} / {max(times):.2f} s"
            print(f"{line}, {len(times)} rounds")
            found += [line] if max(times) > time_limit(limits[metric]) else []
        return found


@pytest.fixture(scope="module", params=["found", "forbidden"])
def shops(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[Sequence[Shop]]:
    """One client of each kind, not yet related; with and without Kubernetes API access."""
    folder = tmp_path_factory.mktemp("rounds")
    api: dict[str, Any] = {} if request.param == "found" else {"kube_api": "forbidden"}
    cluster = Cluster("rounds", folder, {PASSWORDLESS_OPTION: "forum"}, **api)
    cluster.form(3)
    clients = [Shop(cluster, "shop", charm(folder)), Shop(cluster, "forum", charm(folder, BEFORE))]
    clients += [Tenant(cluster, f"tenant-{form}", folder, form) for form in FORMS]
    yield clients
    cluster.destroy()


def relate(cluster: Cluster, shop: Shop, timings: Timings) -> None:
    """Relate a client to an idle cluster, and record the time to its first write."""
    cluster.settle()
    cluster.model.wait_idle(hold_s=0.5)
    related_s = shop.integrate()
    cluster.until(lambda: shop.not_served(related_s))
    timings.record("first write", shop.name, shop.first_write_s(related_s))
    # Passwordless access changes the name of the admin user.
    cluster.refresh_credentials()


def change_primary(cluster: Cluster, number: int) -> tuple[float, str]:
    """Change the primary: by a pod kill in even rounds, by a switchover in odd ones.

    Returns the start time and the notification metric. Only the leader can update application
    data, so notification is delayed if the killed pod was the leader's.
    """
    cluster.settle()
    cluster.model.wait_idle(hold_s=0.5)
    since_s, notification = time.monotonic(), NOTIFIED
    if number % 2:
        cluster.switch_to(cluster.replicas()[0])
    else:
        primary = cluster.primary()
        notification = NOTIFIED_LATE if primary == cluster.leader() else NOTIFIED
        cluster.fail_over(OUTAGE_S)
    cluster.settle()
    return since_s, notification


def run_round(shops: Sequence[Shop], number: int, timings: Timings) -> None:
    """Relate the clients, change the primary, and remove the relations."""
    cluster = shops[0].cluster
    for shop in shops:
        relate(cluster, shop, timings)
    since_s, notification = change_primary(cluster, number)
    for shop in shops:
        cluster.until(lambda shop=shop: shop.not_served(time.monotonic() - 1))
        if f"{APP}-endpoints." not in shop.connection()["url"]:
            sentinel_writes = cluster.logs["follow"].read()
            sentinel_gap_s = checker.longest_gap_s(sentinel_writes, since_s, time.monotonic())
            timings.record("extra gap", shop.name, max(0.0, shop.gap_s(since_s) - sentinel_gap_s))
        else:
            # The current library also reads unit databags, so it need not wait for the leader.
            metric = NOTIFIED if shop.name == "shop" else notification
            timings.record(metric, shop.name, notification_delay_s(cluster, shop, since_s))
        assert shop.lost() == []
    for shop in shops:
        shop.remove_relation()
    # Wait for the cleanup, or it would slow down the next round.
    cluster.until(
        lambda: (
            [line for s in shops for line in s.still_related()]
            or client_leftovers(cluster) + passwordless_units(cluster)
        )
    )


def test_clients_connect_and_recover_within_time_limits(shops: Sequence[Shop], request):
    timings, at_once = Timings(), "found" in request.node.name
    for number in range(ROUNDS):
        for each in [shops] if at_once else [[shop] for shop in shops]:
            run_round(each, number, timings)
    limits = {"first write": FIRST_WRITE_S, "extra gap": EXTRA_GAP_S, NOTIFIED: NOTIFIED_S}
    assert timings.over_limit({**limits, NOTIFIED_LATE: OUTAGE_S + NOTIFIED_S}) == []


def notification_delay_s(cluster: Cluster, shop: Shop, since_s: float) -> float:
    """Return the delay from the new primary's first write until the client was notified."""
    unit = f"{cluster.primary().replace('/', '-')}.{APP}-endpoints."
    update = next(
        t for t in shop.updates() if t["time_s"] > since_s and t["host"].startswith(unit)
    )
    host = update["host"].partition(":")[0]
    sentinel_writes = checker.acknowledged(cluster.logs["follow"].read())
    first = next(w for w in sentinel_writes if w.end_s > since_s and w.host == host)
    return update["time_s"] - first.end_s
