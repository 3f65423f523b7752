# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One cluster for all tests of a module."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import pytest

from tests.lab.helpers.lab_cluster import Cluster

FAILED = pytest.StashKey[bool]()


class SharedCluster:
    """A cluster shared by the tests of a module, and redeployed after a failure."""

    def __init__(self, make: Callable[[], Cluster]):
        self._make = make
        self._cluster: Cluster | None = None
        self._is_formed = False

    def get(self, units: int) -> Cluster:
        if self._cluster is None or not self._is_formed:
            # A cluster that failed to form was kept until now for the failure report.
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
    """Yield the shared cluster at the given scale, and check that it recovers after the test."""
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
        cluster.model.wait_idle(hold_s=0.3)
    except BaseException:
        request.session.stash[FAILED] = True
        raise
