# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""From one version to the next and back, under writes; `make versions` does it ten times."""

from __future__ import annotations

import contextlib
import itertools
import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.clients import checker
from trials.cluster import TROUBLE

ROUNDS = int(os.environ.get("VERSION_ROUNDS", "1"))
FIRST, SECOND, THIRD = (f"{APP}/{number}" for number in (2, 1, 0))
"""In the order in which their pods are replaced."""
SERVERS = {
    "charmed-redis": "redis_version:7.0.",
    "redis-7.2": "redis_version:7.2.",
    "redis-8.0": "redis_version:8.0.",
    "valkey-8.1": "valkey_version:8.1.",
    "valkey-9": "valkey_version:9.",
}
"""By image: what its server says of itself."""


@pytest.fixture
def form(tmp_path: Path) -> Iterator[Callable[[str], Cluster]]:
    cluster = Cluster("versions", tmp_path)

    def make(image: str) -> Cluster:
        cluster.form(3, {"redis-image": image})
        return cluster

    yield make
    cluster.destroy()


def not_on(cluster: Cluster, image: str, *units: str) -> list[str]:
    """Return which of the units have no Redis of an image that answers."""
    found = []
    for unit in units:
        try:
            said = cluster.ask(unit, "redis", "INFO server")
        except TROUBLE as e:
            said = [str(e)]
        if not any(line.startswith(SERVERS[image]) for line in said):
            found.append(f"{unit} is not on {image}: {said[:3]}")
    return found


def check(cluster: Cluster) -> None:
    done = cluster.model.run(cluster.leader(), "pre-refresh-check")
    assert done.status == "completed", done
    assert done.results["primary"] == cluster.primary() == THIRD


def attach(cluster: Cluster, image: str) -> None:
    cluster.model.attach_resource(APP, "redis-image", image)


def is_on(cluster: Cluster, image: str) -> None:
    """All units get there, all is right, and nothing that was acknowledged is lost."""
    cluster.settle()
    assert not_on(cluster, image, FIRST, SECOND, THIRD) == []


def primaries(cluster: Cluster) -> list[str]:
    """Return the hosts that acknowledged writes, in order; who was primary again stands again."""
    writes = checker.acknowledged(cluster.logs["follow"].read())
    return [host for host, _ in itertools.groupby(write.host for write in writes)]


@contextlib.contextmanager
def shown(cluster: Cluster, what: str) -> Iterator[None]:
    """Print how long it took, and the longest time without an acknowledged write in it."""
    started_s = time.monotonic()
    yield
    ended_s = time.monotonic()
    gap_s = checker.longest_gap_s(cluster.logs["follow"].read(), started_s, ended_s)
    print(f"{what}: over in {ended_s - started_s:.0f} s, gap {gap_s:.2f} s")


@pytest.mark.long
def test_one_handover_is_enough_from_redis_to_valkey(form: Callable[[str], Cluster]):
    cluster = form("charmed-redis")
    check(cluster)
    before = len(primaries(cluster))
    attach(cluster, "valkey-8.1")
    is_on(cluster, "valkey-8.1")
    assert len(primaries(cluster)) == before + 1


@pytest.mark.long
@pytest.mark.timeout(900)
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("charmed-redis", "redis-7.2"),
        ("charmed-redis", "redis-8.0"),
        ("charmed-redis", "valkey-8.1"),
        ("valkey-8.1", "valkey-9"),
    ],
)
@pytest.mark.parametrize("number", range(ROUNDS))
def test_way_back_to_the_old_version_is_open_until_the_last_handover(
    form: Callable[[str], Cluster], old: str, new: str, number: int
):
    cluster = form(old)
    said: set[str] = set()

    def missing(unit: str) -> list[str]:
        said.add(cluster.model.status()["applications"][APP]["status"]["message"])
        return not_on(cluster, new, unit)

    way = f"{old} to {new}, round {number}"
    for reached in (FIRST, SECOND):
        check(cluster)
        with shown(cluster, f"{way}, taken back when {reached} had it"):
            attach(cluster, new)
            cluster.until(lambda unit=reached: missing(unit))
            attach(cluster, old)
            is_on(cluster, old)
    assert any(f"is safe while {THIRD} is the primary" in text for text in said), said
    check(cluster)
    with shown(cluster, f"{way}, to the end"):
        attach(cluster, new)
        is_on(cluster, new)
    if new == "valkey-9":
        # What it copied from 8.1 begins as 8.1 wrote it, until it is written anew.
        return
    # From here on there is none: nothing is touched, and to go on is the way out.
    with shown(cluster, f"{way}, back, which is refused, and on again"):
        attach(cluster, old)
        cluster.until(lambda: cluster.shows(FIRST, "blocked", "cannot read this volume"))
        attach(cluster, new)
        is_on(cluster, new)
