"""The root of the model's state: applications, units and change notification."""

import threading
import time
import uuid
from collections.abc import Callable, Iterator, Mapping
from dataclasses import asdict
from typing import Any

from lab import toolfaults
from lab.families import in_family
from lab.model.checks import checked_config, checked_params, min_storage_count
from lab.model.entities import Action, Application, CharmConfig, HookRecord, Storage, Unit
from lab.model.errors import ModelError, UnknownError
from lab.model.leases import Leases
from lab.model.log import DebugLog
from lab.model.relations import Relations
from lab.model.secrets import Secrets
from lab.model.settings import Settings
from lab.model.statuses import Statuses
from lab.packing import CharmMeta

STORAGE_CHANGED = (
    "Juju on containers does not support updating storage on a statefulset: the new charm's "
    "metadata contains updated storage declarations"
)
"""Juju's error for any change to a storage declaration, even to its description."""


class Model:
    """All applications, relations, secrets and storage of one model.

    The ``work`` condition is notified when a unit agent may have a hook to run. The ``seen``
    condition is notified on every change that is visible to clients.
    """

    def __init__(
        self,
        name: str,
        settings: Settings | None = None,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.name = name
        self.uuid = str(uuid.uuid4())
        self.settings = settings or Settings()
        self.tool_faults = toolfaults.ToolFaults()
        self.clock = clock
        self.lock = threading.RLock()
        self.work = threading.Condition(self.lock)
        self.seen = threading.Condition(self.lock)
        self.version = 0
        self.apps: dict[str, Application] = {}
        self.log = DebugLog(self.lock, self.seen)
        self.leases = Leases(self)
        self.statuses = Statuses(self)
        self.relations = Relations(self)
        self.secrets = Secrets(self)
        self.storages: dict[str, Storage] = {}
        self.records: list[HookRecord] = []
        self._next_storage = 0
        self._next_service = 10

    # Change notification.

    def touch(self) -> None:
        """Notify unit agents and watchers of a change."""
        with self.lock:
            self.version += 1
            self.work.notify_all()
            self.seen.notify_all()

    def notify_watchers(self) -> None:
        """Notify only watchers, for a change that triggers no hook."""
        with self.lock:
            self.version += 1
            self.seen.notify_all()

    # Applications and units.

    def app(self, name: str) -> Application:
        """Look up an application, or raise ``UnknownError``."""
        try:
            return self.apps[name]
        except KeyError:
            raise UnknownError(f'application "{name}" not found') from None

    def unit(self, name: str) -> Unit:
        """Look up a unit by name or as ``app/leader``, or raise ``UnknownError``."""
        app = self.apps.get(name.partition("/")[0])
        if app is not None and name.endswith("/leader"):
            name = app.leader
        if app is None or name not in app.units:
            raise UnknownError(f'unit "{name}" not found')
        return app.units[name]

    def units(self) -> Iterator[Unit]:
        """Return every unit of every application."""
        for app in self.apps.values():
            yield from app.units.values()

    def add_app(
        self,
        name: str,
        charm_dir: str,
        meta: CharmMeta,
        config: Mapping[str, Any],
        resources: Mapping[str, str],
    ) -> Application:
        """Add an application without units, and its peer relations.

        Raises:
            ModelError: if the name is taken, or an option or a resource is not declared.
        """
        with self.lock:
            if name in self.apps:
                raise ModelError(f'application "{name}" already exists')
            app = Application(name, charm_dir, meta)
            app.config = checked_config(meta, config)
            for resource in resources:
                if resource not in meta.resources:
                    raise ModelError(f'charm "{meta.name}" has no resource "{resource}"')
            app.resources = dict(resources)
            app.service_ip = self.next_service_address()
            self.apps[name] = app
            for endpoint in meta.endpoints.values():
                if endpoint.role == "peer":
                    self.relations.add({name: endpoint})
            self.touch()
            return app

    def add_units(self, app_name: str, count: int) -> list[Unit]:
        """Scale up and return the new units, which take the lowest free ordinals."""
        with self.lock:
            app = self.app(app_name)
            if app.removed:
                raise ModelError(f'application "{app_name}" is being removed')
            taken = {unit.number for unit in app.units.values()}
            made: list[Unit] = []
            number = app.start_ordinal
            while len(made) < count:
                if number not in taken:
                    made.append(self._add_unit(app, number))
                number += 1
            app.scale += count
            self.touch()
            return made

    def _add_unit(self, app: Application, number: int) -> Unit:
        name = f"{app.name}/{number}"
        host = f"{app.name}-{number}.{self.service(f'{app.name}-endpoints')}"
        unit = Unit(name, app.name, number, host)
        app.units[name] = unit
        if not app.leader:
            self.leases.grant(app, unit)
        owned = {s.name: s for s in self.storages.values() if s.unit == name}
        for storage, spec in app.meta.storage.items():
            if storage not in owned:
                for _ in range(min_storage_count(spec)):
                    self.add_storage(unit, storage)
        for relation in self.relations.values():
            if app.name in relation.ends:
                self.relations.init_bag(relation, unit, app)
        return unit

    def service(self, name: str) -> str:
        """Return the FQDN of a Service."""
        settings = self.settings
        return f"{name}.{settings.namespace or self.name}.svc.{settings.cluster_domain}"

    def next_service_address(self) -> str:
        """Allocate a ClusterIP. Addresses are never reused."""
        with self.lock:
            number = self._next_service
            self._next_service += 1
            return self._service_address(number)

    @property
    def kubernetes_address(self) -> str:
        """The ClusterIP of the Kubernetes API."""
        return self._service_address(0)

    def _service_address(self, number: int) -> str:
        address = f"10.152.{183 + number // 250}.{number % 250 + 1}"
        return in_family(address, self.settings.families[0])

    def trust(self, app_name: str, trusted: bool) -> None:
        """Grant or revoke trust, which triggers config-changed."""
        with self.lock:
            app = self.app(app_name)
            if app.trusted != trusted:
                app.trusted = trusted
                app.config_version += 1
                for former in app.former_configs.values():
                    former.version += 1
                self.touch()

    def add_storage(self, unit: Unit, name: str) -> Storage:
        """Add a storage instance to a unit. It is mounted when the pod next starts."""
        app = self.apps[unit.app]
        spec = app.meta.storage[name]
        number = sum(1 for s in self.storages.values() if s.unit == unit.name and s.name == name)
        location = str(spec.get("location") or f"/var/lib/juju/storage/{name}")
        if not spec.get("location") or "multiple" in spec:
            location = f"{location}/{number}"
        storage = Storage(f"{name}/{self._next_storage}", name, unit.name, location)
        self._next_storage += 1
        self.storages[storage.id] = storage
        return storage

    def scale_down(self, app_name: str, count: int) -> list[Unit]:
        """Scale down: mark the departing units as dying and return them.

        Source: Juju 4.1, ``ensureScale`` in internal/worker/caasapplicationprovisioner/ops.go.
        """
        with self.lock:
            app = self.app(app_name)
            alive = sorted(
                (unit for unit in app.units.values() if unit.life == "alive"),
                key=lambda unit: unit.number,
            )
            if count > len(alive):
                raise ModelError(f"cannot remove {count} units of {len(alive)}")
            if self.settings.is_juju_4_1_or_later and count:
                leavers = alive[:count]
                app.start_ordinal = leavers[-1].number + 1
            else:
                leavers = alive[len(alive) - count :]
            app.scale -= count
            for unit in leavers:
                self.set_dying(unit)
            self.touch()
            return leavers

    def remove_app(self, name: str) -> None:
        """Mark an application and all its relations as dying, but not yet its units."""
        with self.lock:
            app = self.app(name)
            app.removed = True
            app.scale = 0
            for relation in self.relations.values():
                if name in relation.ends:
                    relation.life = "dying"
            self.relations.drop_finished()
            self.touch()

    def set_dying(self, unit: Unit) -> None:
        """Mark a unit as dying. With ``departed=early`` it leaves its relations immediately."""
        with self.lock:
            if unit.life != "alive":
                return
            unit.life = "dying"
            if self.settings.departed == "early":
                self.relations.leave_scopes(unit)
            self.touch()

    def drop_unit(self, unit: Unit) -> list[Storage]:
        """Delete a dead unit and its secrets; return the storage instances deleted with it.

        Unless ``new_volumes`` is set, storage is kept for a later unit that may get its ordinal.
        """
        with self.lock:
            app = self.apps[unit.app]
            app.units.pop(unit.name, None)
            self.secrets.drop_owned_by(unit.name)
            for secret in self.secrets.values():
                secret.consumers.pop(unit.name, None)
                secret.labels.pop(unit.name, None)
            for relation in self.relations.values():
                if self.settings.departed == "never" and unit.name in relation.scope:
                    relation.ghosts.add(unit.name)
                if self.settings.departed != "late" or not relation.peer:
                    relation.scope.discard(unit.name)
            if app.leader == unit.name:
                self.leases.revoke(app)
            owned = [s for s in self.storages.values() if s.unit == unit.name]
            is_released = self.settings.new_volumes or unit.number < app.start_ordinal
            released = owned if is_released else []
            for storage in owned:
                storage.mounted = False
            for storage in released:
                del self.storages[storage.id]
            self.relations.drop_finished()
            self.touch()
            return released

    def drop_app(self, name: str) -> None:
        """Delete an application without units, with its secrets, relations and storage."""
        with self.lock:
            self.apps.pop(name, None)
            self.secrets.drop_owned_by(name)
            for relation in [r for r in self.relations.values() if name in r.ends]:
                self.relations.delete(relation)
            for storage in [s for s in self.storages.values() if s.unit.startswith(f"{name}/")]:
                del self.storages[storage.id]
            self.touch()

    # Configuration, charm and actions.

    def set_config(self, app_name: str, values: Mapping[str, Any]) -> None:
        """Set options. ``None`` resets an option to its default.

        Raises:
            ModelError: for an unknown option or a value of the wrong type.
        """
        with self.lock:
            app = self.app(app_name)
            before = app.settings()
            cleared = {name for name, value in values.items() if value is None}
            given = {name: value for name, value in values.items() if value is not None}
            for name in cleared:
                if name not in app.meta.config:
                    raise ModelError(f'unknown option "{name}"')
            app.config.update(checked_config(app.meta, given))
            for name in cleared:
                app.config.pop(name, None)
            if app.settings() != before:
                app.config_version += 1
                self.touch()

    def refresh(
        self,
        app_name: str,
        charm_dir: str,
        meta: CharmMeta,
        config: Mapping[str, Any] | None = None,
    ) -> None:
        """Set an application's charm and options. Only new pods run the new charm.

        Raises:
            ModelError: the charm has a different name, drops an endpoint that is in use, or
                changes a storage declaration.
        """
        with self.lock:
            app = self.app(app_name)
            if meta.name != app.meta.name:
                raise ModelError(f'cannot refresh "{app_name}" to a charm named "{meta.name}"')
            for relation in self.relations.values():
                old = relation.ends.get(app_name)
                if old is not None and meta.endpoints.get(old.name) != old:
                    ends = " ".join(f"{name}:{end.name}" for name, end in relation.ends.items())
                    raise ModelError(
                        f'cannot upgrade application "{app_name}" to charm "{meta.name}": '
                        f'would break relation "{ends}"'
                    )
            if meta.storage != app.meta.storage:
                raise ModelError(STORAGE_CHANGED)
            given = checked_config(meta, config or {})
            known = app.meta.endpoints
            if self.settings.is_juju_3:
                app.former_configs[app.charm_dir] = CharmConfig(app.settings(), app.config_version)
                app.former_configs.pop(charm_dir, None)
            app.charm_dir, app.meta = charm_dir, meta
            app.charm_version += 1
            app.config = {name: v for name, v in app.config.items() if name in meta.config}
            self.set_config(app_name, given)
            for name, endpoint in meta.endpoints.items():
                if endpoint.role == "peer" and name not in known:
                    self.relations.add({app_name: endpoint})
            self.touch()

    def add_action(self, unit_name: str, name: str, params: Mapping[str, Any]) -> Action:
        """Validate an action's parameters and queue it on a unit.

        Raises:
            ModelError: the action is unknown, or its parameters are invalid.
        """
        with self.lock:
            unit = self.unit(unit_name)
            spec = self.apps[unit.app].meta.actions.get(name)
            if spec is None:
                raise ModelError(f'action "{name}" not defined on unit "{unit_name}"')
            action = Action(str(uuid.uuid4()), name, checked_params(name, spec, params))
            unit.actions.append(action)
            self.touch()
            return action

    # Hook records.

    def record(self, unit: str, name: str, rc: int, started: float, **costs: Any) -> None:
        """Record a hook run. ``costs`` are the remaining fields of ``HookRecord``."""
        with self.lock:
            self.records.append(HookRecord(len(self.records), unit, name, rc, started, **costs))
            self.notify_watchers()

    def records_since(self, since: int) -> list[dict[str, Any]]:
        """Return the records from index ``since`` on, as mappings."""
        with self.lock:
            return [asdict(record) for record in self.records[since:]]
