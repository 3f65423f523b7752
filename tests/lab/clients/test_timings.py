# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""How soon each kind of application is served, and goes on after a switch: `make clients`.

Where one name leads to the primary all four kinds use one cluster at once, so that one switch is a
round of each. Where none does each is told of a switch by hooks, and has a round to itself: four
charms and the three units would wait for the processors, not for one another.
"""

from __future__ import annotations

import statistics
import time
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

import pytest

from tests.lab.clients.helpers.relations import is_open, left
from tests.lab.clients.helpers.shops import (
    BEFORE,
    MORE_GAP_S,
    OPTION,
    ROUNDS,
    SERVED_S,
    TOLD_S,
    Shop,
    bar,
    charm,
)
from tests.lab.clients.helpers.tenants import FORMS, Tenant
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import checker

pytestmark = [pytest.mark.long, pytest.mark.timeout(600 + 300 * ROUNDS)]

HOLD_S = 6.0
"""For how long a pod that is killed is gone."""
TOLD, TOLD_LATER = "told", "told once the leader is back"


class Figures:
    """Seconds, by what was measured and of whom."""

    def __init__(self) -> None:
        self._found: dict[tuple[str, str], list[float]] = defaultdict(list)

    def note(self, what: str, of: str, seconds: float) -> None:
        self._found[what, of].append(seconds)
        print(f"{of}: {what} {seconds:.2f} s")

    def over(self, bars: Mapping[str, float]) -> list[str]:
        """Print all, and return what took longer than it may at any time.

        Args:
            bars: by what was measured, in seconds.
        """
        found = []
        for (what, of), times in self._found.items():
            line = f"{what}, {of}: {statistics.median(times):.2f} / {max(times):.2f} s"
            print(f"{line}, {len(times)} rounds")
            found += [line] if max(times) > bar(bars[what]) else []
        return found


@pytest.fixture(scope="module", params=["found", "forbidden"])
def shops(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[Sequence[Shop]]:
    """One application of each kind, not related; where one name leads to the primary, or none."""
    folder = tmp_path_factory.mktemp("rounds")
    api = {} if request.param == "found" else {"kube_api": "forbidden"}
    cluster = Cluster("rounds", folder, {OPTION: "forum"}, **api)
    cluster.form(3)
    made = [Shop(cluster, "shop", charm(folder)), Shop(cluster, "forum", charm(folder, BEFORE))]
    made += [Tenant(cluster, f"tenant-{form}", folder, form) for form in FORMS]
    yield made
    cluster.destroy()


def relate(cluster: Cluster, shop: Shop, figures: Figures) -> None:
    """Relate an application that does nothing else meanwhile."""
    cluster.settle()
    cluster.model.wait_idle(60, hold_s=0.5)
    related_s = shop.integrate()
    cluster.until(lambda: shop.not_served(related_s))
    figures.note("first write", shop.name, shop.first_s(related_s))
    # With an open door the administrator has another name.
    cluster.follow_passwords()


def switched(cluster: Cluster, number: int) -> tuple[float, str]:
    """Have another unit be the primary, once by a crash and once by order.

    Returns:
        since when, and whether applications can be told then: what holds for all of them is the
        leader's to say, and it may be the one that was killed.
    """
    cluster.settle()
    cluster.model.wait_idle(60, hold_s=0.5)
    since_s, told = time.monotonic(), TOLD
    if number % 2:
        cluster.switch_to(cluster.replicas()[0])
    else:
        primary = cluster.primary()
        told = TOLD_LATER if primary == cluster.leader() else TOLD
        cluster.model.kill_pod(primary, hold_s=HOLD_S)
    cluster.settle()
    return since_s, told


def one_round(shops: Sequence[Shop], number: int, figures: Figures) -> None:
    """Relate applications, replace the primary, and end the relations."""
    cluster = shops[0].cluster
    for shop in shops:
        relate(cluster, shop, figures)
    since_s, told = switched(cluster, number)
    for shop in shops:
        cluster.until(lambda shop=shop: shop.not_served(time.monotonic() - 1))
        if f"{APP}-endpoints." not in shop.given()["url"]:
            follows = cluster.logs["follow"].read()
            own_s = checker.longest_gap_s(follows, since_s, time.monotonic())
            figures.note("more gap", shop.name, max(0.0, shop.gap_s(since_s) - own_s))
        else:
            # The present library goes by the first unit that says so.
            what = TOLD if shop.name == "shop" else told
            figures.note(what, shop.name, told_s(cluster, shop, since_s))
        assert shop.lost() == []
    for shop in shops:
        shop.part()
    # What is left to do for them would be done while the next comes.
    cluster.until(
        lambda: [line for s in shops for line in s.related()] or left(cluster) + is_open(cluster)
    )


def test_each_kind_of_application_is_served_soon_and_survives_a_switch(
    shops: Sequence[Shop], request
):
    figures, at_once = Figures(), "found" in request.node.name
    for number in range(ROUNDS):
        for each in [shops] if at_once else [[shop] for shop in shops]:
            one_round(each, number, figures)
    bars = {"first write": SERVED_S, "more gap": MORE_GAP_S, TOLD: TOLD_S}
    assert figures.over({**bars, TOLD_LATER: HOLD_S + TOLD_S}) == []


def told_s(cluster: Cluster, shop: Shop, since_s: float) -> float:
    """Return how long after the first write to the new primary a charm was told of it."""
    unit = f"{cluster.primary().replace('/', '-')}.{APP}-endpoints."
    told = next(t for t in shop.told() if t["told_s"] > since_s and t["host"].startswith(unit))
    host = told["host"].partition(":")[0]
    follows = checker.acknowledged(cluster.logs["follow"].read())
    first = next(w for w in follows if w.end_s > since_s and w.host == host)
    return told["told_s"] - first.end_s
