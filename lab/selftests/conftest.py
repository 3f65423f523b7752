"""Fixtures for the lab's own tests."""

from collections.abc import Iterator

import pytest

from lab import Model, programs
from lab.selftests.helpers.probe import IDLE_S, PROBE, RESOURCES, temporary_model

MODEL_FIXTURES = {"model", "shared", "kube", "forked"}


def pytest_itemcollected(item: pytest.Item) -> None:
    """Leave tests with a model or its API out of ``make test``, whose lab tests use both."""
    if MODEL_FIXTURES.intersection(getattr(item, "fixturenames", ())):
        item.add_marker(pytest.mark.extended)


@pytest.fixture(scope="session", autouse=True)
def built_tools() -> None:
    """Build the Go tools up front: a sandbox has no network access to fetch modules."""
    programs.tools_dir()


@pytest.fixture(scope="module", autouse=True)
def lab_home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Isolate test models from the user's own."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("LAB_HOME", str(tmp_path_factory.mktemp("lab")))
        yield


@pytest.fixture
def model() -> Iterator[Model]:
    """An empty model for a single test."""
    with temporary_model("single") as model:
        yield model


@pytest.fixture(scope="module")
def shared() -> Iterator[Model]:
    """A model with three probe units. Tests must leave it usable for the next test."""
    with temporary_model("shared") as model:
        model.deploy(PROBE, units=3, resources=RESOURCES, settings={"storage_mb": 4})
        model.wait_idle(IDLE_S)
        yield model
