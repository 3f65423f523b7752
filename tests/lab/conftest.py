# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clusters for the tests of the whole charm."""

from __future__ import annotations

import os
from collections.abc import Callable, Generator, Iterator
from typing import Any

import pytest

from tests.lab.helpers.lab_cluster import RELAXED, Cluster
from tests.lab.helpers.shared_cluster import FAILED, SharedCluster, healthy_cluster
from tests.timing import has_production_timeouts, needs_real_timing


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Relax the timeouts of new clusters, unless a test that may share them needs real ones."""
    sharing = [
        each
        for each in item.session.items
        if each.path == item.path and needs_real_timing(each) == needs_real_timing(item)
    ]
    Cluster.default_config = {} if any(map(has_production_timeouts, sharing)) else RELAXED


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Put the logs of the cluster beside the assertion that failed."""
    report = yield
    if report.failed:
        item.stash[FAILED] = True
        for cluster in Cluster.living:
            report.sections.append(("what the cluster says", cluster.evidence()))
    return report


@pytest.fixture(scope="session", autouse=True)
def lab_home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Keep these models away from the user's."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("LAB_HOME", str(tmp_path_factory.mktemp("charm")))
        patch.delenv("LAB_MODEL_DIR", raising=False)
        yield


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest):
    """The cluster of this module, made when the first test wants it."""
    name = request.module.__name__.rsplit("test_", 1)[1].replace("_", "-")
    settings = getattr(request.module, "SETTINGS", {})
    config = getattr(request.module, "CONFIG", {})
    found = SharedCluster(lambda: Cluster(name, tmp_path_factory.mktemp(name), config, **settings))
    yield found
    found.drop()


@pytest.fixture
def pair(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """Two units: half the hooks of three, for whatever needs no failover."""
    yield from healthy_cluster(shared, request, 2)


@pytest.fixture
def trio(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """Three units, so that a majority is left when one is lost."""
    yield from healthy_cluster(shared, request, 3)


@pytest.fixture
def pair_or_trio(request: pytest.FixtureRequest) -> Cluster:
    """The units that the test names, for what else it uses."""
    return request.getfixturevalue("pair" if "pair" in request.fixturenames else "trio")


@pytest.fixture
def make_cluster(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[Callable[..., Cluster]]:
    """Make clusters of this test's own."""
    made: list[Cluster] = []

    def make(units: int, **settings: Any) -> Cluster:
        name = f"own-{os.getpid()}-{len(made)}"
        made.append(Cluster(name, tmp_path_factory.mktemp("own"), **settings))
        made[-1].form(units)
        return made[-1]

    yield make
    for cluster in made:
        cluster.destroy()
