# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One cluster for all tests of a module."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import pytest

from tests.lab.helpers.lab_cluster import Cluster

FAILED = pytest.StashKey[bool]()


class SharedCluster:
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


def healthy_cluster(
    shared: SharedCluster, request: pytest.FixtureRequest, units: int
) -> Iterator[Cluster]:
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
