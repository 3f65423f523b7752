"""Application leadership."""

from typing import TYPE_CHECKING

from lab.model.entities import Application, Unit

if TYPE_CHECKING:
    from lab.model.model import Model


class Leases:
    """Leadership leases. An application has at most one leader."""

    def __init__(self, model: Model) -> None:
        self._model = model

    def grant(self, app: Application, unit: Unit) -> None:
        """Grant the leadership lease to a unit."""
        app.leader = unit.name
        app.leader_since = self._model.clock()
        app.leader_until = float("inf")

    def revoke(self, app: Application) -> None:
        """Revoke the lease and grant it to the connected unit with the lowest ordinal."""
        if app.leader in app.units:
            app.units[app.leader].delivered.leader = False
        app.leader = ""
        candidates = [u for u in app.units.values() if u.present and u.life == "alive"]
        if candidates:
            self.grant(app, min(candidates, key=lambda unit: unit.number))

    def is_leader(self, unit: Unit) -> bool:
        """Return whether this unit holds the lease of its application now."""
        with self._model.lock:
            app = self._model.apps[unit.app]
            return app.leader == unit.name and self._model.clock() < app.leader_until

    def is_leader_in_hook(self, app_name: str) -> bool:
        """Return whether the application's leader is running a hook."""
        with self._model.lock:
            app = self._model.apps[app_name]
            leader = app.units.get(app.leader or "")
            return leader is not None and leader.in_hook

    def elect(self, unit: Unit) -> None:
        """Make a unit the leader. The previous leader gets no event."""
        with self._model.lock:
            app = self._model.apps[unit.app]
            if app.leader in app.units and app.leader != unit.name:
                app.units[app.leader].delivered.leader = False
            self.grant(app, unit)
            self._model.touch()

    def set_present(self, unit: Unit, present: bool) -> None:
        """Record whether a unit's agent is connected to the controller.

        A connected leader renews its lease at half the lease duration. After a disconnect, the
        lease expires one full duration after the last renewal.
        """
        with self._model.lock:
            app = self._model.apps[unit.app]
            if unit.present == present:
                return
            self.expire()
            unit.present = present
            now = self._model.clock()
            half = self._model.settings.lease_s / 2
            if app.leader == unit.name:
                renewed = app.leader_since + (now - app.leader_since) // half * half
                app.leader_until = float("inf") if present else renewed + 2 * half
                if present:
                    app.leader_since = now
            elif present and not app.leader and unit.life == "alive":
                self.grant(app, unit)
            self._model.touch()

    def expire(self) -> float:
        """Reassign expired leases; return the next expiry time on the model's clock."""
        with self._model.lock:
            for app in self._model.apps.values():
                if app.leader and app.leader_until <= self._model.clock():
                    self.revoke(app)
                    self._model.touch()
            return min(
                (app.leader_until for app in self._model.apps.values()), default=float("inf")
            )
