# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from lab.programs import program
from tests.fakes import Cluster
from tests.functional.helpers.addresses import (
    BLOCK,
    HOSTS,
)
from tests.functional.helpers.real_cluster import ROOT, RealCluster
from tests.functional.helpers.source import Bare
from workload import agent


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item):
    """Show the logs of the nodes beside a failure."""
    outcome = yield
    report = outcome.get_result()
    if report.failed and isinstance(item, pytest.Function):
        for fixture in ("shared_cluster", "real_cluster", "cluster"):
            cluster = item.funcargs.get(fixture)
            if isinstance(cluster, RealCluster):
                for node in cluster.nodes.values():
                    for name in ("redis", "sentinel"):
                        title = f"{name} of {node.host}"
                        report.sections.append((title, node.log(name)[-3000:]))
                break


@pytest.fixture(scope="session", autouse=True)
def _pod_agent() -> Iterator[None]:
    """Have the charm bring the pod agent of this tree."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(agent, "_AGENT", program(ROOT / "agent", "pod-agent"))
        yield


@pytest.fixture(scope="module")
def shared_cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RealCluster]:
    """Three real nodes; forming them takes seconds, so the tests of a file share them."""
    cluster = RealCluster(tmp_path_factory.mktemp("real"), HOSTS)
    try:
        cluster.form()
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def real_cluster(shared_cluster: RealCluster) -> RealCluster:
    """Return three real nodes at rest."""
    shared_cluster.settle()
    return shared_cluster


@pytest.fixture(params=["fake", "real"])
def cluster(
    request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> Cluster | RealCluster:
    """Return three nodes at rest: once of the fake, once of the real thing."""
    if request.param == "fake":
        return Cluster(HOSTS).form().install(monkeypatch)
    return request.getfixturevalue("real_cluster")


@pytest.fixture
def make_cluster(tmp_path: Path) -> Iterator[Callable[..., RealCluster]]:
    """Return a maker of a real cluster of its own, of which nothing runs yet.

    It uses other addresses than the shared one, which may run beside it.
    """
    made: list[RealCluster] = []

    def make(size: int = 3) -> RealCluster:
        hosts = [f"{BLOCK}.{21 + number}" for number in range(size)]
        made.append(RealCluster(tmp_path, hosts))
        return made[-1]

    try:
        yield make
    finally:
        for cluster in made:
            cluster.close()


@pytest.fixture
def make_bare(tmp_path: Path) -> Iterator[Callable[..., Bare]]:
    """Return a maker of servers for a source; the first has the address of ``SOURCE``."""
    made: list[Bare] = []

    def make(*options: str, image: str = "") -> Bare:
        port = 7000 + len(made) if made else 6379
        made.append(Bare(tmp_path / f"source-{port}", *options, port=port, image=image))
        return made[-1]

    yield make
    for each in made:
        each.close()


@pytest.fixture
def bare(make_bare: Callable[..., Bare]) -> Bare:
    return make_bare("--databases", "32")
