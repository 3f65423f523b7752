"""The controller's state and background threads."""

import heapq
import itertools
import threading
import time
from collections.abc import Callable, Iterable
from datetime import UTC, datetime
from pathlib import Path

from lab.kubernetes.namespace import Cluster
from lab.model import Model, Storage, Unit
from lab.network import Network
from lab.pods import Disk, Volume
from lab.unit_agent import Agent


class Controller:
    """Owns the model, network, Kubernetes cluster, volumes and unit agents."""

    def __init__(self, model_dir: Path) -> None:
        self.model_dir = model_dir
        self.model = Model(model_dir.name)
        self.network = Network(model_dir.name)
        self.agents: dict[str, Agent] = {}
        self.cluster = Cluster(self.model, self.network, self.agents, self._grow_volume)
        self._volumes: dict[str, Volume] = {}
        self._timers: list[tuple[float, int, Callable[[], None]]] = []
        self._timer_numbers = itertools.count()
        self._timer_changed = threading.Condition()
        self._volume_lock = threading.Lock()
        for work in (self._run_timers, self._run_housekeeping):
            threading.Thread(target=work, name=work.__name__.strip("_"), daemon=True).start()

    def volume(self, storage: Storage) -> Volume:
        """Return a storage instance's volume, creating it on first use."""
        with self._volume_lock:
            if storage.id not in self._volumes:
                settings, name = self.model.settings, storage.id.replace("/", "-")
                make = Disk if settings.disks else Volume
                self._volumes[storage.id] = make(name, settings.storage_mb or None)
            return self._volumes[storage.id]

    def _grow_volume(self, storage: Storage, size_mb: int) -> None:
        self.volume(storage).grow(size_mb)

    def pods_changed(self, app: str) -> None:
        """Update an application's DNS records and Service routes after a pod change."""
        up: list[str] = []
        with self.model.lock:
            for name, agent in self.agents.items():
                if name.partition("/")[0] == app and agent.unit.address:
                    up.append(agent.unit.address)
        self.network.set_name(self.model.service(f"{app}-endpoints"), *up)
        self.cluster.schedule_routing()

    def unit_gone(self, unit: Unit) -> None:
        """Delete a removed unit once its last pod has terminated."""
        with self.model.lock:
            self.agents.pop(unit.name, None)
            for action in unit.actions:
                action.status, action.message = "failed", "unit removed"
            self._remove_volumes(self.model.drop_unit(unit))
            self.cluster.changed()

    def _drop_removed_apps(self) -> None:
        """Delete removed applications, with their volumes, once no units or relations remain."""
        model = self.model
        related = {
            name for each in model.relations.values() if not each.peer for name in each.ends
        }
        for name, app in list(model.apps.items()):
            if app.removed and not app.units and name not in related:
                storages = [s for s in model.storages.values() if s.unit.startswith(f"{name}/")]
                model.drop_app(name)
                self.cluster.drop_app(name)
                self._remove_volumes(storages)

    def _remove_volumes(self, storages: Iterable[Storage]) -> None:
        for storage in storages:
            self.cluster.claims.drop(storage)
            if volume := self._volumes.pop(storage.id, None):
                volume.remove()

    def call_later(self, delay_s: float, work: Callable[[], None]) -> None:
        """Run ``work`` in a new thread after ``delay_s``."""
        with self._timer_changed:
            at = time.monotonic() + delay_s
            heapq.heappush(self._timers, (at, next(self._timer_numbers), work))
            self._timer_changed.notify()

    def _run_timers(self) -> None:
        while True:
            with self._timer_changed:
                wait = self._timers[0][0] - time.monotonic() if self._timers else None
                if wait is None or wait > 0:
                    self._timer_changed.wait(wait)
                    continue
                _, _, work = heapq.heappop(self._timers)
            threading.Thread(target=work, daemon=True).start()

    def _run_housekeeping(self) -> None:
        model = self.model
        with model.lock:
            while True:
                self._drop_removed_apps()
                waits = [3600.0]
                waits.append(model.leases.expire() - model.clock())
                now = datetime.now(UTC)
                if moment := model.secrets.due(now):
                    waits.append((moment - now).total_seconds())
                model.work.wait(max(0.01, min(waits)))

    def agent(self, name: str) -> Agent:
        """Return the agent of a unit.

        Raises:
            UnknownError: there is no such unit.
        """
        return self.agents[self.model.unit(name).name]

    def start_agents(self, units: list[Unit]) -> None:
        for unit in units:
            self.agents[unit.name] = Agent(self, unit)
        for unit in units:
            self.agents[unit.name].start()
