# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""After losing all volumes, the application blocks until data is restored or start-empty runs."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, Cluster
from trials.cluster import FORMING_LIMIT_S

pytestmark = pytest.mark.extended

OUTAGE_S = 3.0
LIMIT_S = 60 + FORMING_LIMIT_S
"""The timeout of each wait. It includes the minute that a unit with data waits for the lost
primary."""
NO_DATA = "No unit has any data"
EXPORT_AOF = "cd /var/lib/redis && tar c appendonlydir | base64"
IMPORT_AOF = (
    "cd /var/lib/redis && mkdir back && base64 -d | tar x --no-same-owner -C back"
    " && mv back/appendonlydir ."
)
"""Leaves the files to root, as ``kubectl cp`` does."""


@pytest.fixture
def cluster(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Cluster]:
    """A cluster of three units, unless parametrized with another number."""
    with Cluster("test-lost-volumes", tmp_path, period_s=None) as cluster:
        cluster.form(getattr(request, "param", 3))
        yield cluster


def erase_volumes(cluster: Cluster, units: list[str]) -> None:
    """Kill all pods, and erase the volumes of the given units while they are down."""
    for unit in cluster.alive():
        cluster.model.kill_pod(unit, hold_s=OUTAGE_S)
    for unit in units:
        cluster.model.empty_disk(unit, "database")


def wait_until_blocked(cluster: Cluster) -> None:
    """Wait until the application is blocked because no unit has data."""

    def problems() -> list[str]:
        status = cluster.model.status()["applications"][APP]["status"]
        at = status["current"], status["message"].startswith(NO_DATA)
        return [] if at == ("blocked", True) else [str(status)]

    cluster.until(problems, LIMIT_S)


@pytest.mark.parametrize("cluster", [2], indirect=True)
def test_no_unit_starts_empty_before_operator_allows_it(cluster: Cluster):
    erase_volumes(cluster, cluster.alive())
    wait_until_blocked(cluster)
    assert "no Redis is the primary" in cluster.problems(2)
    leader = cluster.leader()
    wrong = cluster.model.run(leader, "start-empty", {"application": "other"})
    assert (wrong.status, APP in wrong.message) == ("failed", True)
    started = cluster.model.run(leader, "start-empty", {"application": APP})
    assert started.status == "completed", started.message
    cluster.until_healthy(LIMIT_S)
    again = cluster.model.run(cluster.leader(), "start-empty", {"application": APP})
    assert (again.status, "data exists" in again.message) == ("failed", True)


@pytest.mark.long
def test_cluster_resumes_when_saved_files_are_copied_back(cluster: Cluster):
    """Follows the recovery procedure in docs/how-to/back-up.md."""
    unit = cluster.primary()
    assert cluster.ask(unit, "redis", "SET colour blue") == ["OK"]
    kept = cluster.model.exec(unit, "redis", ["sh", "-c", EXPORT_AOF]).stdout
    erase_volumes(cluster, cluster.alive())
    wait_until_blocked(cluster)
    (waiting_unit,) = [name for name, view in cluster.views().items() if view.redis is None]

    message = cluster.model.status()["applications"][APP]["status"]["message"]
    assert f"copy saved files to {waiting_unit}," in message
    result = cluster.model.exec(waiting_unit, "redis", ["sh", "-c", IMPORT_AOF], stdin=kept)
    assert result.returncode == 0, result
    cluster.until_healthy(LIMIT_S)
    assert cluster.ask(waiting_unit, "redis", "GET colour") == ["blue"]


@pytest.mark.long
@pytest.mark.parametrize("version", ["4.0.18", "4.1.0"])
def test_scaling_from_zero_with_new_volumes_waits_for_operator(cluster: Cluster, version: str):
    """With Juju 4.1 the units also have new numbers, so the last primary never returns."""
    cluster.model.settings({"new_volumes": True, "juju_version": version})
    cluster.model.remove_unit(APP, 3)
    cluster.until(lambda: list(cluster.units()), LIMIT_S)
    cluster.model.add_unit(APP, 3)
    wait_until_blocked(cluster)
    started = cluster.model.run(cluster.leader(), "start-empty", {"application": APP})
    assert started.status == "completed", started.message
    cluster.until_healthy(LIMIT_S)
    assert started.results["primary"] == cluster.primary()


@pytest.mark.long
def test_start_empty_option_applies_only_when_no_unit_has_data(cluster: Cluster):
    cluster.model.config(APP, {"start-empty": True})
    primary, *_, kept = cluster.alive()
    assert cluster.ask(primary, "redis", "SET kept yes", "WAIT 2 5000") == ["OK", "2"]
    quorum.wait_until_in_effect(cluster)
    erase_volumes(cluster, [unit for unit in cluster.alive() if unit != kept])
    # One volume of three is no evidence.
    cluster.wait_for_status(APP, "blocked", "the force-failover action", limit_s=LIMIT_S)
    cluster.run("force-failover", {"unit": kept, "confirm": True})
    cluster.until_healthy(LIMIT_S)
    assert cluster.ask(kept, "redis", "GET kept") == ["yes"]
    erase_volumes(cluster, cluster.alive())
    cluster.until_healthy(LIMIT_S)
    assert cluster.ask(kept, "redis", "GET kept") == [""]
