# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.


from collections.abc import Callable, Generator, Iterator
from pathlib import Path

import pytest

import constants as c
from tests.fakes import Cluster
from tests.functional.helpers import agent_binary
from tests.functional.helpers.addresses import BLOCK, EXTERNAL_HOST, HOSTS
from tests.functional.helpers.pod_agent import start_single
from tests.functional.helpers.real_cluster import (
    PRODUCTION,
    RELAXED,
    REPLY_TIMEOUT_S,
    Node,
    RealCluster,
    Timeouts,
)
from tests.functional.helpers.source import SourceFactory, start_source
from tests.timing import has_production_timeouts
from trials.redis_server import RedisServer
from workload import agent

CLUSTERS = pytest.StashKey[list[RealCluster]]()
"""The clusters that a test uses."""
FAILED = pytest.StashKey[bool]()
LOG_TAIL_BYTES = 4000
PRODUCTION_REPLY_S = c.SOCKET_TIMEOUT_S


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Attach the node logs to the report of a failed test."""
    report = yield
    if report.failed:
        item.stash[FAILED] = True
        for cluster in item.stash.get(CLUSTERS, []):
            if cluster.timeouts is RELAXED:
                hint = "No Sentinel detects a failure unless the test is marked real_timing."
                report.sections.append(("timeouts", hint))
            for node in cluster.nodes.values():
                for path in sorted(node.directory.glob("*.log")):
                    text = path.read_bytes()[-LOG_TAIL_BYTES:].decode(errors="replace")
                    report.sections.append((f"{path.stem} of {node.host}", text))
    return report


@pytest.fixture(scope="session", autouse=True)
def _pod_agent() -> Iterator[None]:
    """Make the charm install the pod agent under test."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(agent, "_AGENT", agent_binary.path())
        yield


@pytest.fixture(scope="module", autouse=True)
def _relaxed_socket_timeout() -> Iterator[None]:
    """Relax the socket timeout of the charm's clients, also in module-scoped fixtures."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(c, "SOCKET_TIMEOUT_S", REPLY_TIMEOUT_S)
        yield


@pytest.fixture
def timeouts(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Timeouts:
    """Return the timeouts of this test's clusters; the charm's adapters get matching ones."""
    if has_production_timeouts(request.node):
        monkeypatch.setattr(c, "SOCKET_TIMEOUT_S", PRODUCTION_REPLY_S)
        return PRODUCTION
    return RELAXED


@pytest.fixture(scope="module")
def _shared() -> Iterator[list[RealCluster]]:
    """Keep the shared cluster running between tests, because forming one takes seconds."""
    kept: list[RealCluster] = []
    yield kept
    for cluster in kept:
        cluster.close()


@pytest.fixture
def real_cluster(
    _shared: list[RealCluster],
    timeouts: Timeouts,
    request: pytest.FixtureRequest,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[RealCluster]:
    """Yield a healthy cluster of three nodes, with no keys and empty logs.

    The tests of a file share it. It is replaced after a failed test.
    """
    cluster = _shared.pop() if _shared else None
    if cluster is not None and cluster.timeouts is not timeouts:
        cluster.close()
        cluster = None
    is_new = cluster is None
    cluster = cluster or RealCluster(tmp_path_factory.mktemp("real"), HOSTS, timeouts)
    request.node.stash.setdefault(CLUSTERS, []).append(cluster)
    try:
        if is_new:
            cluster.form()
        cluster.reset()
    except BaseException:
        cluster.close()
        raise
    yield cluster
    if request.node.stash.get(FAILED, False):
        cluster.close()
    else:
        _shared.append(cluster)


@pytest.fixture(scope="module")
def shared_node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """Yield a single running node that the tests of a file share without a reset."""
    cluster = RealCluster(tmp_path_factory.mktemp("single"), [f"{BLOCK}.20"])
    try:
        yield start_single(cluster)
    finally:
        cluster.close()


@pytest.fixture(params=["fake", "real"])
def cluster(
    request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> Cluster | RealCluster:
    """Return a healthy cluster of three nodes; the test runs on a fake and on a real one."""
    if request.param == "fake":
        return Cluster(HOSTS).form().install(monkeypatch)
    return request.getfixturevalue("real_cluster")


@pytest.fixture
def make_cluster(
    _shared: list[RealCluster], tmp_path: Path, timeouts: Timeouts, request: pytest.FixtureRequest
) -> Iterator[Callable[..., RealCluster]]:
    """Yield a factory of unstarted clusters that belong to this test alone."""
    # Stop the shared cluster first. Its Sentinels would otherwise discover the new cluster through
    # a Redis that a test starts at EXTERNAL_HOST.
    while _shared:
        _shared.pop().close()
    made: list[RealCluster] = []

    def make(size: int = 3) -> RealCluster:
        hosts = [f"{BLOCK}.{21 + number}" for number in range(size)]
        made.append(RealCluster(tmp_path, hosts, timeouts))
        request.node.stash.setdefault(CLUSTERS, []).append(made[-1])
        return made[-1]

    try:
        yield make
    finally:
        for cluster in made:
            cluster.close()


@pytest.fixture
def node(make_cluster: Callable[..., RealCluster]) -> Node:
    """Return a single running node that belongs to this test alone."""
    return start_single(make_cluster(1))


@pytest.fixture
def new_node(make_cluster: Callable[..., RealCluster]) -> Node:
    """Return a single node whose servers have not started."""
    return next(iter(make_cluster(1).nodes.values()))


@pytest.fixture
def make_source() -> Iterator[SourceFactory]:
    """Yield a factory of source servers. The first listens at the address of ``SOURCE``."""
    made: list[RedisServer] = []

    def make(*options: str, image: str = "") -> RedisServer:
        port = 7000 + len(made) if made else 6379
        made.append(start_source(*options, port=port, image=image))
        return made[-1]

    yield make
    for each in made:
        each.close()


@pytest.fixture
def source_server(make_source: SourceFactory) -> RedisServer:
    return make_source("--databases", "32")


@pytest.fixture
def charm_source(tmp_path: Path) -> Iterator[Node]:
    """The only unit of another application."""
    other = RealCluster(tmp_path / "main", [EXTERNAL_HOST])
    try:
        yield start_single(other)
    finally:
        other.close()
