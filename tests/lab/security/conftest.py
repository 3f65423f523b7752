# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The cluster of the security tests."""

from collections.abc import Iterator

import pytest

from tests.lab.helpers.lab_cluster import Cluster
from tests.lab.helpers.shared_cluster import SharedCluster, healthy_cluster
from tests.lab.security.helpers.rounds import UNITS


@pytest.fixture
def cluster(shared: SharedCluster, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """The shared cluster with ``UNITS`` units, checked for health after each test."""
    yield from healthy_cluster(shared, request, UNITS)
