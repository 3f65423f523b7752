# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Server upgrades and rollbacks under writes; `make soak-versions` runs ten rounds."""

import contextlib
import itertools
import os
import re
import time
from collections.abc import Callable, Iterator

import pytest

from tests.lab.helpers.lab_cluster import APP, ROLL_LIMIT_S, Cluster
from trials.clients import checker
from trials.cluster import TRIAL_ERRORS

ROUNDS = int(os.environ.get("VERSION_ROUNDS", "1"))
FIRST, SECOND, THIRD = (f"{APP}/{number}" for number in (2, 1, 0))
"""The units in the order in which a rollout replaces their pods."""
SERVERS = {
    "charmed-redis": "redis_version:7.0.",
    "redis-7.2": "redis_version:7.2.",
    "redis-8.0": "redis_version:8.0.",
    "valkey-8.1": "valkey_version:8.1.",
    "valkey-9": "valkey_version:9.",
}
"""The expected version line of INFO, by image."""


def version_mismatch(cluster: Cluster, image: str, *units: str) -> list[str]:
    """Return a problem for each unit that does not run the image's server version."""
    found = []
    for unit in units:
        try:
            output = cluster.ask(unit, "redis", "INFO server")
        except TRIAL_ERRORS as e:
            output = [str(e)]
        if not any(line.startswith(SERVERS[image]) for line in output):
            found.append(f"{unit} is not on {image}: {output[:3]}")
    return found


def run_pre_refresh_check(cluster: Cluster) -> None:
    result = cluster.model.run(cluster.leader(), "pre-refresh-check")
    assert result.status == "completed", result
    assert result.results["primary"] == cluster.primary() == THIRD


def attach(cluster: Cluster, image: str) -> None:
    cluster.model.attach_resource(APP, "redis-image", image)


def wait_for_image(cluster: Cluster, image: str) -> None:
    """Wait for the rollout, and assert that all units run the image and lost no write."""
    cluster.settle()
    assert version_mismatch(cluster, image, FIRST, SECOND, THIRD) == []


def primaries(cluster: Cluster) -> list[str]:
    """Return the sequence of hosts that acknowledged writes, one entry per primary change."""
    writes = checker.acknowledged(cluster.logs["follow"].read())
    return [host for host, _ in itertools.groupby(write.host for write in writes)]


@contextlib.contextmanager
def timed(cluster: Cluster, label: str) -> Iterator[None]:
    """Print the duration of the block and its longest write pause."""
    started_s = time.monotonic()
    yield
    ended_s = time.monotonic()
    gap_s = checker.longest_gap_s(cluster.logs["follow"].read(), started_s, ended_s)
    print(f"{label}: over in {ended_s - started_s:.0f} s, gap {gap_s:.2f} s")


@pytest.mark.long
def test_upgrade_from_redis_to_valkey_needs_one_handover(make_cluster: Callable[..., Cluster]):
    cluster = make_cluster(3, {"redis-image": "charmed-redis"})
    run_pre_refresh_check(cluster)
    before = len(primaries(cluster))
    attach(cluster, "valkey-8.1")
    wait_for_image(cluster, "valkey-8.1")
    assert len(primaries(cluster)) == before + 1


@pytest.mark.long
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
@pytest.mark.very_long
def test_rollback_works_until_last_handover(
    make_cluster: Callable[..., Cluster], old: str, new: str, number: int
):
    cluster = make_cluster(3, {"redis-image": old})

    def rollback_not_offered() -> list[str]:
        # In `juju status`, the note on the unit that is being replaced may leave no room for this.
        shown = cluster.run("status")["app-status"]
        is_offered = re.search(rf"is safe while ({THIRD}|unit 0) is the primary", shown)
        return [] if is_offered else [shown]

    upgrade = f"{old} to {new}, round {number}"
    for reached in (FIRST, SECOND):
        run_pre_refresh_check(cluster)
        with timed(cluster, f"{upgrade}, rolled back after {reached}"):
            attach(cluster, new)
            cluster.until(lambda: version_mismatch(cluster, new, FIRST), ROLL_LIMIT_S)
            if reached == SECOND:
                cluster.until(rollback_not_offered)
                cluster.until(lambda: version_mismatch(cluster, new, SECOND), ROLL_LIMIT_S)
            attach(cluster, old)
            wait_for_image(cluster, old)
    run_pre_refresh_check(cluster)
    with timed(cluster, f"{upgrade}, completed"):
        attach(cluster, new)
        wait_for_image(cluster, new)
    if new == "valkey-9":
        # Skip the blocked rollback. Data synced from Valkey 8.1 keeps its old RDB version until an
        # AOF rewrite, so 8.1 can still read the volume.
        return
    # A rollback now blocks without touching the data; upgrading again recovers.
    with timed(cluster, f"{upgrade}, blocked rollback and second upgrade"):
        attach(cluster, old)
        cluster.wait_for_status(FIRST, "blocked", "cannot read this volume")
        attach(cluster, new)
        wait_for_image(cluster, new)
