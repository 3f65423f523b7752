# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Options and fixtures of the tests that run on a Juju controller on Kubernetes.

``make integration`` packs the charms first, as ``make pack`` does. ``--client operator`` acts by
pytest-operator, which adds options of its own (``--model``, ``--keep-models``, …) and refuses Juju
4.0. The tests reach the addresses of the pods, and the pods reach servers that the tests start.
"""

from __future__ import annotations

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
from trials.authority import Authority

ROOT = Path(__file__).parents[2]
IMAGE = "redis-image"


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("redis-k8s")
    group.addoption("--charm", help="a packed charm to test, instead of one packed now")
    group.addoption("--partners", help="a folder with the packed charms of helpers/partners.py")
    group.addoption("--base", default=pack.DEFAULT_BASE, help="for which charms are packed now")
    group.addoption(f"--{IMAGE}", help="the image to deploy, instead of the one in metadata.yaml")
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
    return pack.pack(ROOT, request.config.getoption("--base"), tmp_path_factory.mktemp("charm"))


@pytest.fixture(scope="module")
def partner_charms(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Path:
    """The folder with the packed charms for the other ends of the relations."""
    if given := request.config.getoption("--partners"):
        return Path(given).resolve()
    folder = tmp_path_factory.mktemp("partners")
    partners.pack_all(folder, request.config.getoption("--base"))
    return folder


@pytest.fixture(scope="module")
def authority() -> Authority:
    """Signs the certificate of the units."""
    return Authority("Integration")


@pytest.fixture(scope="module")
def tls_files(authority: Authority, tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """The file resources. pytest-operator can attach none later that it has not deployed with."""
    return authority.issue(APP).write(tmp_path_factory.mktemp("tls"))


@pytest.fixture(scope="module")
def image(request: pytest.FixtureRequest) -> dict[str, str]:
    """The resource with the image."""
    metadata = yaml.safe_load((ROOT / "metadata.yaml").read_text())
    upstream = metadata["resources"][IMAGE]["upstream-source"]
    return {IMAGE: request.config.getoption(f"--{IMAGE}") or upstream}


@pytest.fixture(scope="module")
def engine(request: pytest.FixtureRequest) -> Iterator[Engine]:
    """A model of its own, or with ``--model`` one that is there, and the client to act on it."""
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
