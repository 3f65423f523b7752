# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Cluster fixtures whose clients support password rotation and TLS."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.lab.helpers.lab_cluster import Cluster
from tests.lab.helpers.shared_cluster import SharedCluster, healthy_cluster
from tests.lab.security.helpers.rounds import UNITS
from tests.lab.security.helpers.tls_cluster import TlsCluster


@pytest.fixture(scope="module")
def shared(
    tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[SharedCluster]:
    """The module's cluster, deployed on first use; its ``CLUSTER`` selects the class."""
    name = "sec-" + request.module.__name__.rsplit("test_", 1)[1].replace("_", "-")
    kind = getattr(request.module, "CLUSTER", TlsCluster)
    cluster = SharedCluster(lambda: kind(name, tmp_path_factory.mktemp(name)))
    yield cluster
    cluster.drop()


@pytest.fixture
def cluster(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """The shared cluster with ``UNITS`` units, checked for health after each test."""
    yield from healthy_cluster(shared, request, UNITS)
