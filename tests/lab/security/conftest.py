# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clusters whose clients follow passwords and TLS."""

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
    """The cluster of this module, made when the first test wants it."""
    name = "sec-" + request.module.__name__.rsplit("test_", 1)[1].replace("_", "-")
    kind = getattr(request.module, "CLUSTER", TlsCluster)
    found = SharedCluster(lambda: kind(name, tmp_path_factory.mktemp(name)))
    yield found
    found.drop()


@pytest.fixture
def steady(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """As many units as this run has, right before the test and after it."""
    yield from healthy_cluster(shared, request, UNITS)
