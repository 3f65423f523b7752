"""Unit and application statuses, as shown by ``juju status``."""

from typing import TYPE_CHECKING, Any

from lab.model.entities import Application, Status, Unit

if TYPE_CHECKING:
    from lab.model.model import Model

HISTORY_LENGTH = 1000
"""Maximum length of a status history."""
SEVERITY = ("error", "blocked", "maintenance", "waiting", "active", "unknown")
"""Statuses, most severe first."""


class Statuses:
    """Current statuses and their history."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._history: dict[str, list[Status]] = {}

    def set_workload(self, unit: Unit, status: Status) -> None:
        """Set a unit's workload status and add it to the history if it changed."""
        with self._model.lock:
            unit.workload = status
            self._record(unit.name, status)

    def set_application(self, app: Application, status: Status) -> None:
        """Set an application's status and add it to the history if it changed."""
        with self._model.lock:
            app.status = status
            self._record(app.name, status)

    def _record(self, name: str, status: Status) -> None:
        history = self._history.setdefault(name, [])
        last = (history[-1].current, history[-1].message) if history else None
        if last != (status.current, status.message):
            history.append(status)
            del history[:-HISTORY_LENGTH]

    def history(self, name: str) -> list[dict[str, str]]:
        """Return the status history of a unit or application, even after its removal."""
        with self._model.lock:
            return [
                {"current": each.current, "message": each.message}
                for each in self._history.get(name, ())
            ]

    def of_unit(self, unit: Unit) -> dict[str, Any]:
        """Return a unit's entry in the model status."""
        return {
            "workload": {"current": unit.workload.current, "message": unit.workload.message},
            "agent": {"current": unit.agent.current, "message": unit.agent.message},
            "leader": self._model.leases.is_leader(unit),
            "address": unit.address,
            "host": unit.host,
            "life": unit.life,
            "version": unit.version,
        }

    def of_app(self, app: Application) -> Status:
        """Return the application status if set, else the most severe unit status."""
        if app.status.current != "unset":
            return app.status
        shown = [
            Status("error", u.agent.message) if u.agent.current == "error" else u.workload
            for u in app.units.values()
        ]
        if not shown:
            return Status("waiting", "waiting for units") if not app.removed else Status("unknown")
        order = {name: rank for rank, name in enumerate(SEVERITY)}
        return min(shown, key=lambda status: order.get(status.current, len(SEVERITY)))

    def snapshot(self) -> dict[str, Any]:
        """Return the full model status, in the format documented at ``lab.Model.status``."""
        with self._model.lock:
            apps: dict[str, Any] = {}
            for name, app in sorted(self._model.apps.items()):
                status = self.of_app(app)
                units = sorted(app.units.values(), key=lambda unit: unit.number)
                apps[name] = {
                    "status": {"current": status.current, "message": status.message},
                    "charm": app.meta.name,
                    "scale": app.scale,
                    "rolling": app.rolling,
                    "containers": list(app.meta.containers),
                    "base": app.base,
                    "ports": sorted({port for u in app.units.values() for port in u.ports}),
                    "units": {unit.name: self.of_unit(unit) for unit in units},
                }
            relations = [
                {
                    "id": relation.id,
                    "endpoints": [f"{app}:{end.name}" for app, end in relation.ends.items()],
                    **{end.role: f"{app}:{end.name}" for app, end in relation.ends.items()},
                    "interface": next(iter(relation.ends.values())).interface,
                    "life": relation.life,
                }
                for relation in self._model.relations.values()
            ]
            return {"model": self._model.name, "applications": apps, "relations": relations}
