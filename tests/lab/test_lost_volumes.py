# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Every volume of the application is lost: it waits for a decision, and begins anew by it."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from trials.cluster import APP, Cluster
from trials.waiting import until

AWAY_S = 3.0
LIMIT_S = 400.0
"""A unit with data is set free a minute after the primary was lost."""
WORDS = "No unit has any data"
KEEP = "cd /var/lib/redis && tar c appendonlydir | base64"
PUT_BACK = (
    "cd /var/lib/redis && mkdir back && base64 -d | tar x -C back && mv back/appendonlydir ."
)


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """As many units as the test asks for, or three."""
    cluster = Cluster("test-lost-volumes")
    try:
        cluster.form(getattr(request, "param", 3))
        yield cluster
    finally:
        cluster.destroy()


def lose(cluster: Cluster, units: list[str]) -> None:
    """Kill all pods; those of some units find their volumes empty when they are back."""
    for unit in cluster.alive():
        cluster.model.kill_pod(unit, hold_s=AWAY_S)
    for unit in units:
        cluster.model.empty_disk(unit, "database")


def is_right(cluster: Cluster) -> None:
    """Wait until all is right and shows it."""
    units = cluster.model.status()["applications"][APP]["scale"]
    found = cluster.until_right(units, lambda: cluster.not_active(units), LIMIT_S)
    assert found.since_s is not None, (found.missing, cluster.model.log()[-60:])


def says_so(cluster: Cluster) -> None:
    """Wait until the application is blocked by it."""

    def missing() -> list[str]:
        status = cluster.model.status()["applications"][APP]["status"]
        at = status["current"], status["message"].startswith(WORDS)
        return [] if at == ("blocked", True) else [str(status)]

    found = until(missing, LIMIT_S, hold_s=0.0)
    assert found.since_s is not None, (found.missing, cluster.model.log()[-60:])


@pytest.mark.parametrize("cluster", [2], indirect=True)
def test_no_unit_starts_empty_before_the_operator_allows_it(cluster: Cluster):
    lose(cluster, cluster.alive())
    says_so(cluster)
    assert cluster.primary() is None
    leader = cluster.leader()
    wrong = cluster.model.run(leader, "start-empty", {"application": "other"})
    assert (wrong.status, APP in wrong.message) == ("failed", True)
    begun = cluster.model.run(leader, "start-empty", {"application": APP})
    assert begun.status == "completed", begun.message
    is_right(cluster)
    again = cluster.model.run(cluster.leader(), "start-empty", {"application": APP})
    assert (again.status, "data exists" in again.message) == ("failed", True)


@pytest.mark.long
def test_cluster_resumes_with_data_that_are_put_back(cluster: Cluster):
    """On the volume that docs/how-to/storage.md names."""
    unit = str(cluster.primary())
    assert cluster.ask(unit, "redis", "SET colour blue") == ["OK"]
    kept = cluster.model.exec(unit, "redis", ["sh", "-c", KEEP]).stdout
    lose(cluster, cluster.alive())
    says_so(cluster)
    (waits,) = [name for name, view in cluster.views().items() if view.redis is None]

    message = cluster.model.status()["applications"][APP]["status"]["message"]
    assert f"copy saved files to {waits}," in message
    done = cluster.model.exec(waits, "redis", ["sh", "-c", PUT_BACK], stdin=kept)
    assert done.returncode == 0, done
    is_right(cluster)
    assert cluster.ask(waits, "redis", "GET colour") == ["blue"]


@pytest.mark.long
def test_scaling_from_zero_with_new_volumes_waits_for_the_operator(cluster: Cluster):
    cluster.model.settings({"new_volumes": True})
    cluster.model.remove_unit(APP, 3)
    assert until(lambda: list(cluster.units()), LIMIT_S, hold_s=0.0).since_s is not None
    cluster.model.add_unit(APP, 3)
    says_so(cluster)
    begun = cluster.model.run(cluster.leader(), "start-empty", {"application": APP})
    assert begun.status == "completed", begun.message
    is_right(cluster)


@pytest.mark.long
def test_cache_starts_empty_by_itself_unless_a_unit_has_data(cluster: Cluster):
    cluster.model.config(APP, {"start-empty": True})
    primary, *_, kept = cluster.alive()
    assert cluster.ask(primary, "redis", "SET kept yes", "WAIT 2 5000") == ["OK", "2"]
    lose(cluster, [unit for unit in cluster.alive() if unit != kept])
    is_right(cluster)
    assert cluster.ask(kept, "redis", "GET kept") == ["yes"]
    lose(cluster, cluster.alive())
    is_right(cluster)
    assert cluster.ask(kept, "redis", "GET kept") == [""]
