# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One cluster for all tests of a module."""

from collections.abc import Callable, Iterator

import pytest

from tests.lab.helpers.lab_cluster import STABLE_S, Cluster
from tests.timing import has_production_timeouts

FAILED = pytest.StashKey[bool]()


class SharedCluster:
    """A cluster shared by the tests of a module, and redeployed after a failure."""

    def __init__(self, make: Callable[[], Cluster], set_up: Callable[[Cluster], None] | None):
        self._make = make
        self._set_up = set_up
        self._cluster: Cluster | None = None
        self._is_formed = False

    def get(self, units: int) -> Cluster:
        if self._cluster is None or not self._is_formed:
            # A cluster that failed to form was kept until now for the failure report.
            self.drop()
            self._cluster = self._make()
            self._cluster.form(units)
            if self._set_up:
                self._set_up(self._cluster)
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
    since = len(cluster.model.hooks())
    yield cluster
    if request.node.stash.get(FAILED, False):
        request.session.stash[FAILED] = True
        return
    try:
        # Without an event or a failure detection, nothing changes once the cluster is healthy.
        has_events = any("action-set" not in each.tools for each in cluster.model.hooks(since))
        is_calm = not (has_events or cluster.not_idle() or has_production_timeouts(request.node))
        cluster.settle(hold_s=0.0 if is_calm else STABLE_S)
        cluster.model.wait_idle(hold_s=0.3)
    except BaseException:
        request.session.stash[FAILED] = True
        raise
