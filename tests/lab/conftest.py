# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clusters for the tests of the whole charm."""

from __future__ import annotations

import os
from collections.abc import Callable, Generator, Iterator
from typing import Any

import pytest

from tests.lab.cluster import Cluster

FAILED = pytest.StashKey[bool]()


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


class Shared:
    """One formed cluster for the tests of a module; a new one after a test that failed."""

    def __init__(self, make: Callable[[], Cluster]):
        self._make = make
        self._cluster: Cluster | None = None
        self._is_formed = False

    def get(self, units: int) -> Cluster:
        if self._cluster is None or not self._is_formed:
            # One that did not get right has stayed, for the report on the test that wanted it.
            self.drop()
            self._cluster = self._make()
            self._cluster.form(units)
            self._is_formed = True
        if len(self._cluster.units()) != units:
            self._cluster.restore(units)
        return self._cluster

    def drop(self) -> None:
        self._is_formed = False
        if self._cluster is not None:
            cluster, self._cluster = self._cluster, None
            cluster.destroy()


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest):
    """The cluster of this module, made when the first test wants it."""
    name = request.module.__name__.rsplit("test_", 1)[1].replace("_", "-")
    settings = getattr(request.module, "SETTINGS", {})
    config = getattr(request.module, "CONFIG", {})
    found = Shared(lambda: Cluster(name, tmp_path_factory.mktemp(name), config, **settings))
    yield found
    found.drop()


def kept_right(shared: Shared, request: pytest.FixtureRequest, units: int) -> Iterator[Cluster]:
    """Yield so many units, right before the test and by themselves right again after it."""
    if request.session.stash.get(FAILED, False):
        shared.drop()
        request.session.stash[FAILED] = False
    cluster = shared.get(units)
    yield cluster
    if request.node.stash.get(FAILED, False):
        request.session.stash[FAILED] = True
        return
    try:
        cluster.settle()
        cluster.model.wait_idle(60, hold_s=0.3)
    except BaseException:
        request.session.stash[FAILED] = True
        raise


@pytest.fixture
def pair(shared: Shared, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """Two units: half the hooks of three, for whatever needs no failover."""
    yield from kept_right(shared, request, 2)


@pytest.fixture
def trio(shared: Shared, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """Three units, so that a majority is left when one is lost."""
    yield from kept_right(shared, request, 3)


@pytest.fixture
def asked_for(request: pytest.FixtureRequest) -> Cluster:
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
