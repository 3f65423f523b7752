"""The StatefulSet of each application: its revisions, and the rollout from one to the next.

Juju writes the count of an application's refreshes into the template of its pods
(``--charm-modified-version``), so each refresh makes a new revision, also one to an earlier charm.

Source: Kubernetes, pkg/controller/statefulset/stateful_set_control.go, with the policy
``Parallel``; Juju, internal/provider/kubernetes/application.
"""

from __future__ import annotations

import hashlib
import threading
from collections.abc import Callable, Mapping, Set
from dataclasses import dataclass

from lab.images import Image
from lab.kubernetes.kinds import Object
from lab.kubernetes.objects import NAME_LABEL, Objects, partition_of
from lab.kubernetes.runner import Runner
from lab.model import Application, Model, Unit
from lab.packing import CharmMeta

REVISION_LABEL = "controller-revision-hash"
_READY_POLL_S = 1.0


@dataclass(frozen=True)
class Revision:
    """What pods are made of, as an application had it at one time."""

    name: str
    charm_dir: str
    meta: CharmMeta
    images: Mapping[str, Image]
    python: str
    resources: Mapping[str, str]
    charm_version: int

    @classmethod
    def of(cls, app: Application) -> Revision:
        """Return what the application has now."""
        digest = hashlib.sha256(f"{app.charm_dir} {app.charm_version}".encode()).hexdigest()
        name = f"{app.name}-{digest[:10]}"
        images, resources = dict(app.images), dict(app.resources)
        return cls(name, app.charm_dir, app.meta, images, app.python, resources, app.charm_version)

    @property
    def pod_spec(self) -> Object:
        """The ``spec`` of its pods."""
        containers = [
            {"name": name, "image": self.resources.get(self.meta.images.get(name, ""), "")}
            for name in ("charm", *self.meta.containers)
        ]
        args = ["init", "--charm-modified-version", str(self.charm_version)]
        return {"initContainers": [{"name": "charm-init", "args": args}], "containers": containers}


class StatefulSets:
    """Says which revision a pod gets, and replaces those that have another.

    The model's lock is to be held for each method. ``rolled`` is called at the end of a rollout.
    """

    def __init__(
        self,
        model: Model,
        objects: Objects,
        agents: Mapping[str, Runner],
        rolled: Callable[[], None],
    ) -> None:
        self._rolled = rolled
        self._model = model
        self._objects = objects
        self._agents = agents
        # By application: the revision that all of its pods had last.
        self._current: dict[str, Revision] = {}

    def add(self, app: Application, namespace: str, labels: Mapping[str, str]) -> None:
        """Make the StatefulSet of a new application."""
        self._make(app.name, namespace, labels)
        self._current[app.name] = Revision.of(app)

    def recreate(self, name: str) -> None:
        """Delete a StatefulSet with the policy Orphan, and make it again.

        The new one adopts the pods, which keep running, and nothing else.

        Source: Juju 3.6, ``EnsureStorage`` in internal/provider/kubernetes/application.
        """
        old = self._object(name)["metadata"]
        self._objects.orphan_owned(old["uid"])
        self._make(name, old["namespace"], old["labels"])
        for pod in self._objects.selected({NAME_LABEL: name}):
            self._objects.set_owners("pods", pod, [self.owner(name)])

    def _make(self, name: str, namespace: str, labels: Mapping[str, str]) -> None:
        spec = {
            "selector": {"matchLabels": {NAME_LABEL: name}},
            "serviceName": f"{name}-endpoints",
            "podManagementPolicy": "Parallel",
            "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}},
        }
        self._objects.make("statefulsets", namespace, name, labels, spec=spec)

    def drop(self, name: str) -> None:
        """Remove a StatefulSet with what it owns."""
        self._objects.drop_owned(self.owner(name)["uid"])
        self._objects.drop("statefulsets", name)
        del self._current[name]

    def owner(self, name: str) -> Object:
        """Return the entry of ``ownerReferences`` that its pods have."""
        return {
            "apiVersion": "apps/v1",
            "kind": "StatefulSet",
            "name": name,
            "uid": self._object(name)["metadata"]["uid"],
            "controller": True,
            "blockOwnerDeletion": True,
        }

    def revision_for(self, unit: Unit) -> Revision:
        """Return what the next pod of a unit is made of."""
        if unit.number < (partition_of(self._object(unit.app)) or 0):
            return self._current[unit.app]
        return Revision.of(self._model.apps[unit.app])

    def note_status(self, ready: Set[str]) -> None:
        """Let the objects say what is so with their pods, of which these are ready."""
        for name, current in self._current.items():
            app = self._model.apps[name]
            update = Revision.of(app)
            pods = self._objects.selected({NAME_LABEL: name})
            status = {
                "replicas": len(pods),
                "readyReplicas": len(ready & set(pods)),
                "currentRevision": current.name,
                "currentReplicas": len(self._objects.selected({REVISION_LABEL: current.name})),
                "updateRevision": update.name,
                "updatedReplicas": len(self._objects.selected({REVISION_LABEL: update.name})),
            }
            # Juju lowers the number only when the units that leave are dead.
            spec = {**self._object(name)["spec"], "replicas": len(app.units)}
            spec["template"] = {"spec": update.pod_spec}
            if update.name not in self._objects.of_kind("controllerrevisions"):
                namespace = self._object(name)["metadata"]["namespace"]
                labels, owner = {NAME_LABEL: name}, self.owner(name)
                self._objects.make("controllerrevisions", namespace, update.name, labels, owner)
            self._objects.set_part("statefulsets", name, "spec", spec)
            self._objects.set_part("statefulsets", name, "status", status)

    def roll(self) -> None:
        """Begin a rollout for each application that has a new revision, unless it is held."""
        for name, current in self._current.items():
            app = self._model.apps[name]
            if app.rolling or app.removed or current.name == Revision.of(app).name:
                continue
            is_at_partition = all(self._is_updated(agent.unit) for agent in self._released(app))
            if not is_at_partition or self._is_complete(app):
                app.rolling = True
                self._model.show()
                threading.Thread(target=self._roll, args=(app,), daemon=True).start()

    def _roll(self, app: Application) -> None:
        """Replace one pod after the other, each when all above it are new and ready."""
        model = self._model
        while True:
            with model.lock:
                updated = self._updated_from_the_top(app)
            # Without the lock: a pod may take long to answer.
            are_ready = all(agent.is_pod_ready() for agent in updated)
            with model.lock:
                if are_ready and updated == self._updated_from_the_top(app):
                    waiting = self._released(app)[len(updated) :]
                    if not waiting:
                        self._finish(app)
                        return
                    # A pod that is not up, or ends already, is new when it comes back.
                    if waiting[0].is_up:
                        waiting[0].end_pod(graceful=True, hold_s=0.0)
                model.seen.wait(_READY_POLL_S)

    def _finish(self, app: Application) -> None:
        if not app.removed and self._is_complete(app):
            self._current[app.name] = Revision.of(app)
        app.rolling = False
        self._rolled()
        self._model.touch()

    def _released(self, app: Application) -> list[Runner]:
        """Return the agents of the units that the partition does not hold, the highest first."""
        partition = None if app.removed else partition_of(self._object(app.name))
        if partition is None:
            return []
        units = sorted(app.units.values(), key=lambda unit: -unit.number)
        return [self._agents[u.name] for u in units if u.number >= partition and u.life == "alive"]

    def _updated_from_the_top(self, app: Application) -> list[Runner]:
        updated: list[Runner] = []
        for agent in self._released(app):
            if not (agent.is_up and self._is_updated(agent.unit)):
                break
            updated.append(agent)
        return updated

    def _is_complete(self, app: Application) -> bool:
        alive = [unit for unit in app.units.values() if unit.life == "alive"]
        is_rolling_update = partition_of(self._object(app.name)) is not None
        return is_rolling_update and all(map(self._is_updated, alive))

    def _is_updated(self, unit: Unit) -> bool:
        update = Revision.of(self._model.apps[unit.app])
        return unit.pod in self._objects.selected({REVISION_LABEL: update.name})

    def _object(self, name: str) -> Object:
        return self._objects.of_kind("statefulsets")[name]
