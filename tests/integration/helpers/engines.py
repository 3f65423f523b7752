# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Adapters for two Juju clients, so that the same tests run with either.

pytest-operator supports only Juju 3.6. jubilant wraps the ``juju`` CLI and also supports 4.0.
"""

import asyncio
import time
from collections.abc import Coroutine, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Protocol

import jubilant
from pytest_operator.plugin import OpsTest


@dataclass(frozen=True)
class Unit:
    """A unit's Juju status; ``address`` is empty while it has no pod."""

    workload: str
    message: str
    agent: str
    address: str
    leader: bool


class Engine(Protocol):
    """The operations on a Juju model that the tests need."""

    @property
    def namespace(self) -> str:
        """The model's Kubernetes namespace."""
        ...

    def deploy(
        self, charm: Path, app: str, resources: Mapping[str, str], units: int, trust: bool = False
    ) -> None: ...

    def refresh(self, app: str, charm: Path, resources: Mapping[str, str]) -> None: ...

    def scale(self, app: str, units: int) -> None: ...

    def remove(self, app: str) -> None:
        """Request removal of an application and its storage, without force or waiting."""
        ...

    def applications(self) -> set[str]: ...

    def config(self, app: str, values: Mapping[str, Any]) -> None: ...

    def integrate(self, first: str, second: str) -> None:
        """Relate two endpoints, each as ``APP:ENDPOINT``."""
        ...

    def remove_relation(self, first: str, second: str) -> None:
        """Request removal of a relation, without waiting."""
        ...

    def units(self, app: str) -> dict[str, Unit]:
        """Return the units by name."""
        ...

    def run(self, unit: str, action: str, params: Mapping[str, Any]) -> Mapping[str, Any]:
        """Run an action and return its results; raise ``AssertionError`` if it fails."""
        ...

    def sleep(self, seconds: float) -> None:
        """Sleep while keeping the controller connection alive."""
        ...


class JubilantEngine:
    """Drives Juju through the ``juju`` CLI or a compatible program."""

    def __init__(self, juju: jubilant.Juju):
        self._juju = juju

    @property
    def namespace(self) -> str:
        """The model name without its controller prefix."""
        return str(self._juju.model).rpartition(":")[2]

    def deploy(
        self, charm: Path, app: str, resources: Mapping[str, str], units: int, trust: bool = False
    ) -> None:
        self._juju.deploy(charm, app, resources=dict(resources), num_units=units, trust=trust)

    def refresh(self, app: str, charm: Path, resources: Mapping[str, str]) -> None:
        self._juju.refresh(app, path=charm, resources=dict(resources))

    def scale(self, app: str, units: int) -> None:
        self._juju.cli("scale-application", app, str(units))

    def remove(self, app: str) -> None:
        self._juju.remove_application(app, destroy_storage=True)

    def applications(self) -> set[str]:
        return set(self._juju.status().apps)

    def config(self, app: str, values: Mapping[str, Any]) -> None:
        self._juju.config(app, dict(values))

    def integrate(self, first: str, second: str) -> None:
        self._juju.integrate(first, second)

    def remove_relation(self, first: str, second: str) -> None:
        self._juju.remove_relation(first, second)

    def units(self, app: str) -> dict[str, Unit]:
        return {
            name: Unit(
                unit.workload_status.current,
                unit.workload_status.message,
                unit.juju_status.current,
                unit.address,
                unit.leader,
            )
            for name, unit in self._juju.status().get_units(app).items()
        }

    def run(self, unit: str, action: str, params: Mapping[str, Any]) -> Mapping[str, Any]:
        try:
            return self._juju.run(unit, action, dict(params)).results
        except jubilant.TaskError as e:
            raise AssertionError(f"{action} on {unit}: {e.task.message}") from e

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


class OperatorEngine:
    """Drives Juju through pytest-operator's asynchronous client."""

    def __init__(self, ops_test: OpsTest, loop: asyncio.AbstractEventLoop):
        assert ops_test.model is not None
        self._model = ops_test.model
        self._loop = loop

    def _wait[T](self, work: Coroutine[Any, Any, T]) -> T:
        return self._loop.run_until_complete(work)

    @property
    def namespace(self) -> str:
        return str(self._model.name)

    def deploy(
        self, charm: Path, app: str, resources: Mapping[str, str], units: int, trust: bool = False
    ) -> None:
        more: Any = {"resources": dict(resources), "num_units": units, "trust": trust}
        self._wait(self._model.deploy(charm, application_name=app, **more))

    def refresh(self, app: str, charm: Path, resources: Mapping[str, str]) -> None:
        found = self._model.applications[app]
        self._wait(found.refresh(path=charm, resources=dict(resources)))

    def scale(self, app: str, units: int) -> None:
        self._wait(self._model.applications[app].scale(units))

    def remove(self, app: str) -> None:
        self._wait(self._model.remove_application(app, destroy_storage=True))

    def applications(self) -> set[str]:
        status: Any = self._wait(self._model.get_status())
        return set(status.applications)

    def config(self, app: str, values: Mapping[str, Any]) -> None:
        texts = {name: _option(value) for name, value in values.items()}
        self._wait(self._model.applications[app].set_config(texts))

    def integrate(self, first: str, second: str) -> None:
        self._wait(self._model.integrate(first, second))

    def remove_relation(self, first: str, second: str) -> None:
        app = self._model.applications[first.partition(":")[0]]
        self._wait(app.remove_relation(first, second))

    def units(self, app: str) -> dict[str, Unit]:
        status: Any = self._wait(self._model.get_status())
        return {
            name: Unit(
                unit.workload_status.status,
                unit.workload_status.info,
                unit.agent_status.status,
                unit.address or "",
                bool(unit.leader),
            )
            for name, unit in (status.applications[app].units or {}).items()
        }

    def run(self, unit: str, action: str, params: Mapping[str, Any]) -> Mapping[str, Any]:

        async def run_and_wait() -> Any:
            started = await self._model.units[unit].run_action(action, **params)
            return await started.wait()

        done = self._wait(run_and_wait())
        assert done.status == "completed", f"{action} on {unit}: {done.message}"
        return done.results

    def sleep(self, seconds: float) -> None:
        self._wait(asyncio.sleep(seconds))


def _option(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)
