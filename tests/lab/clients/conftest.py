# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Fixtures for client applications."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.clients.helpers.relations import valkey_leftovers
from tests.lab.clients.helpers.tenants import Tenant
from tests.lab.helpers.lab_cluster import Cluster


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The directory in which the client charms are assembled."""
    return tmp_path_factory.mktemp("charms")


@pytest.fixture(params=["v1", pytest.param("v0", marks=pytest.mark.long)])
def tenant(
    pair_or_trio: Cluster, folder: Path, request: pytest.FixtureRequest
) -> Iterator[Tenant]:
    """A client application for each interface version, not yet related."""
    client = Tenant(pair_or_trio, f"tenant-{request.param}", folder, request.param)
    yield client
    client.remove()
    pair_or_trio.until(lambda: valkey_leftovers(pair_or_trio) + client.still_exists())
