# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Options and fixtures of the tests that run on a Juju controller on Kubernetes.

``make integration`` packs the charms first. ``--client operator`` uses pytest-operator, which adds
its own options (``--model``, ``--keep-models``, …) and does not support Juju 4.0. The test host
and the pods must be able to reach each other by IP address.
"""

import secrets
import shlex
from collections.abc import Iterator
from pathlib import Path

import jubilant
import pytest
import yaml

from scripts import pack
from tests.integration.helpers import partners
from tests.integration.helpers.deployment import APP, Deployment
from tests.integration.helpers.engines import Engine, JubilantEngine, OperatorEngine
from trials.ca import CertificateAuthority

ROOT = Path(__file__).parents[2]
IMAGE = "redis-image"


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("redis-k8s")
    group.addoption("--charm", help="a packed charm to test; by default it is packed first")
    group.addoption("--partners", help="a folder with the packed charms of helpers/partners.py")
    group.addoption(f"--{IMAGE}", help="the image to deploy, instead of the one in metadata.yaml")
    group.addoption("--trust", action="store_true", help="deploy with trust")
    group.addoption("--client", choices=("jubilant", "operator"), default="jubilant")
    group.addoption("--juju", default="juju", help="the program that jubilant calls")
    group.addoption("--kubectl", default="kubectl", help="such as 'microk8s kubectl'")


@pytest.fixture(scope="module")
def charm(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The packed charm to deploy."""
    given = request.config.getoption("--charm")
    if given:
        assert Path(given).exists(), f"There is no packed charm at {given}"
        return Path(given).resolve()
    return pack.pack(ROOT, tmp_path_factory.mktemp("charm"))


@pytest.fixture(scope="module")
def partner_charms(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Path:
    """The folder with the packed partner charms."""
    if given := request.config.getoption("--partners"):
        return Path(given).resolve()
    folder = tmp_path_factory.mktemp("partners")
    partners.pack_all(folder)
    return folder


@pytest.fixture(scope="module")
def ca() -> CertificateAuthority:
    """The CA that signs the units' certificate."""
    return CertificateAuthority("Integration")


@pytest.fixture(scope="module")
def tls_files(
    ca: CertificateAuthority, tmp_path_factory: pytest.TempPathFactory
) -> dict[str, str]:
    """The TLS file resources; pytest-operator can only attach resources given at deploy time."""
    return ca.issue(APP).write(tmp_path_factory.mktemp("tls"))


@pytest.fixture(scope="module")
def image(request: pytest.FixtureRequest) -> dict[str, str]:
    """The OCI image resource."""
    metadata = yaml.safe_load((ROOT / "metadata.yaml").read_text())
    upstream = metadata["resources"][IMAGE]["upstream-source"]
    return {IMAGE: request.config.getoption(f"--{IMAGE}") or upstream}


@pytest.fixture(scope="module")
def is_trusted(request: pytest.FixtureRequest) -> bool:
    return request.config.getoption("--trust")


@pytest.fixture(scope="module")
def engine(request: pytest.FixtureRequest) -> Iterator[Engine]:
    """A Juju client for a new model, or for the existing one named by ``--model``."""
    option = request.config.getoption
    if option("--client") == "operator":
        loop = request.getfixturevalue("event_loop")
        yield OperatorEngine(request.getfixturevalue("ops_test"), loop)
        return
    juju = jubilant.Juju(model=option("--model"), cli_binary=option("--juju"))
    if juju.model is not None:
        yield JubilantEngine(juju)
        return
    juju.add_model(f"redis-{secrets.token_hex(4)}")
    yield JubilantEngine(juju)
    if not option("--keep-models"):
        juju.destroy_model(str(juju.model), destroy_storage=True, force=True)


@pytest.fixture(scope="module")
def cluster(engine: Engine, request: pytest.FixtureRequest) -> Deployment:
    return Deployment(engine, shlex.split(request.config.getoption("--kubectl")))
