# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""One deployment of the latest release is refreshed, secured and removed, under client writes."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.golden import unpack_previous
from tests.lab.clients.helpers.relations import remove_client
from tests.lab.helpers import quorum
from tests.lab.helpers.lab_cluster import APP, PORTS, ROOT, Cluster
from tests.lab.helpers.releases import refresh_with_client
from tests.lab.helpers.removal import remains, remove
from tests.lab.security.helpers.checks import enable_tls, scrape_problems
from tests.lab.security.helpers.mutual_tls import (
    CLIENTS_CA,
    UNITS_CA,
    replies,
    set_mutual_tls,
    start_client,
    write_pem,
)


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three units of the latest release, with certificate files attached and TLS still off."""
    folder = tmp_path_factory.mktemp("released")
    with Cluster("released", folder, charm=unpack_previous(folder)) as cluster:
        cluster.form(3, UNITS_CA.issue("any").write(folder))
        yield cluster


@pytest.fixture
def cluster(released: Cluster) -> Cluster:
    """The same deployment on this revision."""
    if released.charm != ROOT:
        released.charm = ROOT
        released.model.refresh(APP, ROOT)
        released.settle()
    return released


def test_refresh_keeps_writes_and_passwords(released: Cluster):
    shop = refresh_with_client(released)
    released.charm = ROOT
    remove_client(released, shop)


def test_failover_quorum_takes_effect_and_confirms_writes(cluster: Cluster):
    quorum.set_enabled(cluster, True)
    assert cluster.ask(cluster.primary(), "redis", "SET order paid", "WAIT 2 0") == ["OK", "2"]
    cluster.settle()


def test_client_needs_trusted_certificate_and_password(cluster: Cluster, tmp_path: Path):
    # One unit needs far fewer hooks. security/test_leaks.py has TLS between units.
    cluster.restore(1)
    (unit,) = cluster.units()
    enable_tls(cluster, UNITS_CA.pem)
    own = write_pem(UNITS_CA.issue(), tmp_path / "own.pem")
    other = write_pem(CLIENTS_CA.issue(), tmp_path / "other.pem")
    cluster.learn(certificate=own)
    earlier = start_client(cluster, unit, PORTS["redis"])
    assert earlier.stdin and earlier.stdout
    print(file=earlier.stdin, flush=True)
    assert earlier.stdout.readline() == "-NOAUTH\n"

    set_mutual_tls(cluster, True)

    assert earlier.communicate("\n\n", timeout=60)[0].endswith("closed\n")
    assert replies(cluster) == replies(cluster, other) == {"closed"}
    assert replies(cluster, own) == {"-NOAUTH"}
    assert scrape_problems(cluster, unit, "tls", UNITS_CA.pem) == []


def test_removal_leaves_nothing_behind(cluster: Cluster):
    assert f"secret of {APP}" in remains(cluster.model)
    remove(cluster)
