# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Cluster fixtures for the tests that run the whole charm in the lab."""

import os
import subprocess
import sys
from collections.abc import Callable, Generator, Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest

from tests.lab.helpers.lab_cluster import RELAXED, ROOT, Cluster
from tests.lab.helpers.shared_cluster import FAILED, SharedCluster, healthy_cluster
from tests.timing import has_production_timeouts, needs_real_timing


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Relax down-after and fork hooks, unless a test that shares the cluster needs otherwise."""
    sharing = [
        each
        for each in item.session.items
        if each.path == item.path and needs_real_timing(each) == needs_real_timing(item)
    ]
    Cluster.default_config = {} if any(map(has_production_timeouts, sharing)) else RELAXED
    marks = {mark.name for each in sharing for mark in each.iter_markers()}
    os.environ["LAB_FORK_HOOKS"] = "" if "real_processes" in marks else "1"


def pytest_runtest_teardown() -> None:
    os.environ.pop("LAB_FORK_HOOKS", None)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Attach the statuses and logs of all running clusters to the report of a failed test."""
    report = yield
    if report.failed:
        item.stash[FAILED] = True
        for cluster in Cluster.running:
            report.sections.append(("cluster diagnostics", cluster.diagnostics()))
    return report


@pytest.fixture(scope="session", autouse=True)
def lab_home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Keep test models out of the user's ``LAB_HOME``."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("LAB_HOME", str(tmp_path_factory.mktemp("charm")))
        patch.delenv("LAB_MODEL_DIR", raising=False)
        yield


@pytest.fixture(scope="session")
def packed_file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The charm file that ``make pack`` writes, alone in its folder."""
    folder = tmp_path_factory.mktemp("packed")
    subprocess.run(
        [sys.executable, "-m", "scripts.pack", "--output", folder], cwd=ROOT, check=True
    )
    (file,) = folder.iterdir()
    return file


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest):
    """The module's cluster, deployed on first use.

    The module may define ``CONFIG``, further arguments of ``Cluster`` as ``SETTINGS``, and a
    function ``set_up`` that receives the formed cluster.
    """
    name = request.module.__name__.rsplit("test_", 1)[1].replace("_", "-")
    settings = getattr(request.module, "SETTINGS", {})
    config = getattr(request.module, "CONFIG", {})
    cluster = SharedCluster(
        lambda: Cluster(name, tmp_path_factory.mktemp(name), config, **settings),
        getattr(request.module, "set_up", None),
    )
    yield cluster
    cluster.drop()


@pytest.fixture
def pair(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """The shared cluster with two units. It is faster, but has no automatic failover."""
    yield from healthy_cluster(shared, request, 2)


@pytest.fixture
def trio(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """The shared cluster with three units, which keeps a majority when one fails."""
    yield from healthy_cluster(shared, request, 3)


@pytest.fixture
def pair_or_trio(request: pytest.FixtureRequest) -> Cluster:
    """Gives other fixtures the test's cluster: ``pair`` if it requests that, else ``trio``."""
    return request.getfixturevalue("pair" if "pair" in request.fixturenames else "trio")


@pytest.fixture
def make_cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[..., Cluster]]:
    """A factory for clusters that are destroyed after the test."""
    clusters: list[Cluster] = []

    def make(units: int, resources: Mapping[str, str] | None = None, **settings: Any) -> Cluster:
        name = f"own-{os.getpid()}-{len(clusters)}"
        clusters.append(Cluster(name, tmp_path_factory.mktemp("own"), **settings))
        clusters[-1].form(units, resources)
        return clusters[-1]

    yield make
    for cluster in clusters:
        cluster.destroy()
