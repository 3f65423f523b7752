# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

from __future__ import annotations

import functools
import os
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from core.state import ClusterState
from core.steps import Step
from decisions import plan
from tests.unit.support import invariants
from tests.unit.support.juju import Juju
from workload import backup_process

# ops.testing writes YAML for each hook, by default with the half of PyYAML that is in Python.
yaml.SafeDumper, yaml.SafeLoader = yaml.CSafeDumper, yaml.CSafeLoader  # type: ignore[misc]


@pytest.fixture(autouse=True)
def _directories_in_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    """ops.testing makes and removes a few for each hook, which takes long while a disk is busy."""
    if os.access("/dev/shm", os.W_OK):
        monkeypatch.setattr(tempfile, "tempdir", "/dev/shm")


@pytest.fixture(autouse=True)
def _own_job_folder(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(backup_process, "FOLDER", tmp_path / "job")


@pytest.fixture
def deploy(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Callable[..., Juju]]:
    """Return a maker of an application of which no hook has run yet.

    Every connection that a test opens must be closed in the end.
    """
    made: list[Juju] = []

    def make(size: int = 3) -> Juju:
        made.append(Juju(monkeypatch, tmp_path, size))
        return made[-1]

    yield make
    for juju in made:
        assert juju.cluster.open_clients == 0


@pytest.fixture
def juju(deploy: Callable[..., Juju]) -> Juju:
    """Return three units at rest, the first one leader and primary."""
    return deploy(3).form()


def _checked(decide: Callable[[ClusterState], tuple[Step, ...]]):
    @functools.wraps(decide)
    def next_steps(state: ClusterState) -> tuple[Step, ...]:
        steps = decide(state)
        invariants.check(state, steps)
        return steps

    return next_steps


# Before any test module takes the name: each plan that any test asks for is checked.
plan.next_steps = _checked(plan.next_steps)
