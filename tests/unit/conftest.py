# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.


import functools
import importlib
import itertools
import os
import socket
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from types import ModuleType

import pytest

from core.state import ClusterState
from core.steps import Step
from decisions import plan
from tests.unit.support import invariants, speedups
from tests.unit.support.interruptions import Sweep, interrupt_each_step
from tests.unit.support.juju import Juju
from tests.unit.support.node_users import FakeUsers
from tests.unit.support.stores import FakeJobs
from tests.unit.support.sweeps import sampled
from workload import backup_process

speedups.install()
_test_numbers = itertools.count()


@pytest.fixture(scope="session")
def _scratch() -> Iterator[Path]:
    """A directory in memory, if possible: each hook creates and deletes dozens of files."""
    parent = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory(dir=parent) as folder:
        yield Path(folder)


@pytest.fixture(autouse=True)
def _isolate_files(monkeypatch: pytest.MonkeyPatch, _scratch: Path) -> None:
    # Avoid tmp_path here: creating one lists all earlier ones, which is slow for thousands.
    monkeypatch.setattr(tempfile, "tempdir", str(_scratch))
    monkeypatch.setattr(backup_process, "FOLDER", _scratch / f"job-{next(_test_numbers)}")


@pytest.fixture(autouse=True)
def _resolve_only_loopback(monkeypatch: pytest.MonkeyPatch) -> None:
    """Fail lookups of the fake pods at once. The machine's DNS server could take seconds."""
    resolve = socket.getaddrinfo

    def getaddrinfo(host: str, *args, **kwargs):
        if host != "localhost" and not host.startswith("127."):
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return resolve(host, *args, **kwargs)

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)


@pytest.fixture
def deploy(monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[..., Juju]]:
    """Return a factory of new applications; fail the test if it leaks a Redis connection."""
    deployed: list[Juju] = []

    def make(size: int = 3) -> Juju:
        deployed.append(Juju(monkeypatch, Path(folder), size))
        return deployed[-1]

    with tempfile.TemporaryDirectory() as folder:
        yield make
    for juju in deployed:
        assert juju.cluster.open_clients == 0


@pytest.fixture(scope="session")
def _template(_scratch: Path) -> Juju:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(backup_process, "FOLDER", _scratch / "job")
        return Juju(patch, Path(tempfile.mkdtemp(dir=_scratch)), 3).form()


@pytest.fixture
def juju(deploy: Callable[..., Juju], _template: Juju) -> Juju:
    """Return a stable three-unit application; unit 0 is the leader and the primary."""
    return deploy(3).copy_from(_template)


@pytest.fixture
def nodes(juju: Juju, monkeypatch: pytest.MonkeyPatch) -> FakeUsers:
    juju.keeps_stored_state = True
    return FakeUsers(juju, monkeypatch)


@pytest.fixture
def jobs(monkeypatch: pytest.MonkeyPatch) -> FakeJobs:
    return FakeJobs(monkeypatch)


@pytest.fixture(params=sampled(("sample", "rest"), {"sample"}))
def sweep(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Sweep:
    """Run a test with a sample of the interruptions, and as ``extended`` with all the others."""
    return functools.partial(interrupt_each_step, monkeypatch, part=request.param)


@pytest.fixture
def packer() -> ModuleType:
    """``scripts.pack``, imported on demand because it loads charmcraft, which takes a second."""
    return importlib.import_module("scripts.pack")


def _with_invariants(decide: Callable[[ClusterState], tuple[Step, ...]]):
    @functools.wraps(decide)
    def next_steps(state: ClusterState) -> tuple[Step, ...]:
        steps = decide(state)
        invariants.check(state, steps)
        return steps

    return next_steps


# Check the invariants of every plan. This must run before test modules import next_steps.
plan.next_steps = _with_invariants(plan.next_steps)
