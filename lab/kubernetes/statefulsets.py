"""The StatefulSet controller: revisions and rolling updates.

Juju puts a refresh counter (``--charm-modified-version``) in the pod template, so every refresh
creates a new revision, even a rollback.

Source: Kubernetes, pkg/controller/statefulset/stateful_set_control.go, with the policy
``Parallel``; Juju, internal/provider/kubernetes/application.
"""

import hashlib
import json
import threading
from collections.abc import Callable, Mapping, Set
from dataclasses import dataclass
from typing import Self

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
    """A snapshot of an application's pod template."""

    name: str
    charm_dir: str
    meta: CharmMeta
    images: Mapping[str, Image]
    base: str
    python: str
    resources: Mapping[str, str]
    charm_version: int
    container_resources: Mapping[str, Object]
    annotations: Mapping[str, str]

    @classmethod
    def of(cls, app: Application, template: Object) -> Self:
        """Return the application's latest revision, with what clients added to ``template``.

        Before 4.1, Juju updates a StatefulSet by a strategic merge patch, which keeps them.
        Source: Juju 3.6, ``Apply`` in internal/provider/kubernetes/resources/statefulset.go.
        """
        sizes = {
            each["name"]: given
            for each in template.get("spec", {}).get("containers", [])
            if (given := {key: value for key, value in each.get("resources", {}).items() if value})
        }
        annotations = template.get("metadata", {}).get("annotations", {})
        content = json.dumps(
            [app.charm_dir, app.charm_version, sizes, annotations], sort_keys=True
        )
        name = f"{app.name}-{hashlib.sha256(content.encode()).hexdigest()[:10]}"
        images, resources = dict(app.images), dict(app.resources)
        return cls(
            name,
            app.charm_dir,
            app.meta,
            images,
            app.base,
            app.python,
            resources,
            app.charm_version,
            sizes,
            annotations,
        )

    @property
    def pod_spec(self) -> Object:
        """The Kubernetes pod spec for this revision.

        Source: Juju 3.6 and 4.0, ``ImageForBase`` in cloudconfig/podcfg/image.go.
        """
        images = {name: self.resources.get(each, "") for name, each in self.meta.images.items()}
        images["charm"] = self.base and f"ghcr.io/juju/charm-base:{self.base.replace('@', '-')}"
        containers = [
            {
                "name": name,
                "image": images.get(name, ""),
                "resources": self.container_resources.get(name, {}),
            }
            for name in ("charm", *self.meta.containers)
        ]
        args = ["init", "--charm-modified-version", str(self.charm_version)]
        return {"initContainers": [{"name": "charm-init", "args": args}], "containers": containers}


class StatefulSets:
    """Assigns revisions to pods and replaces outdated pods.

    Callers must hold the model's lock. ``rolled`` is called when a rollout finishes.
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
        # The last fully rolled out revision of each application.
        self._current: dict[str, Revision] = {}

    def add(self, app: Application, namespace: str, labels: Mapping[str, str]) -> None:
        """Create the StatefulSet of a new application."""
        self._make(app.name, namespace, labels)
        self._current[app.name] = self._latest(app)

    def recreate(self, name: str) -> None:
        """Delete a StatefulSet with the Orphan policy and create it again.

        The new StatefulSet adopts only the pods, which keep running. Its template is Juju's own.

        Source: Juju 3.6, ``EnsureStorage`` in internal/provider/kubernetes/application.
        """
        old = self._object(name)["metadata"]
        self._objects.orphan_owned(old["uid"])
        self._make(name, old["namespace"], old["labels"])
        for pod in self._objects.selected({NAME_LABEL: name}):
            self._objects.set_owners("pods", pod, [self.owner(name)])

    def rewrite(self, name: str) -> None:
        """Apply Juju's own template again, which from 4.1 drops the containers' resources.

        It is a JSON merge patch, so it replaces lists, but keeps annotations and ``ordinals``.

        Source: Juju 4.1, ``Apply`` in internal/provider/kubernetes/resources/statefulset.go.
        """
        if self._model.settings.is_juju_4_1_or_later:
            spec = self._object(name)["spec"]
            template = {**spec["template"], "spec": {}}
            bare = Revision.of(self._model.apps[name], template).pod_spec
            spec = {**spec, "template": {**template, "spec": bare}}
            self._objects.set_part("statefulsets", name, "spec", spec)

    def _make(self, name: str, namespace: str, labels: Mapping[str, str]) -> None:
        spec = {
            "selector": {"matchLabels": {NAME_LABEL: name}},
            "template": {},
            "serviceName": f"{name}-endpoints",
            "podManagementPolicy": "Parallel",
            "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}},
        }
        self._objects.make(
            "statefulsets", namespace, name, labels, spec=spec, status={"replicas": 0}
        )

    def drop(self, name: str) -> None:
        """Delete a StatefulSet and its dependents."""
        self._objects.drop_owned(self.owner(name)["uid"])
        self._objects.drop("statefulsets", name)
        del self._current[name]

    def owner(self, name: str) -> Object:
        """Return an ``ownerReferences`` entry that points to the StatefulSet."""
        return {
            "apiVersion": "apps/v1",
            "kind": "StatefulSet",
            "name": name,
            "uid": self._object(name)["metadata"]["uid"],
            "controller": True,
            "blockOwnerDeletion": True,
        }

    def ordinals(self, app: Application) -> range:
        """Return the ordinals of the pods that the StatefulSet wants.

        Juju narrows them only after the departing units are dead; 4.1 with one patch of
        ``replicas`` and ``ordinals.start``. Source: ``reconcileDeadUnitScale`` and ``ScaleRange``.
        """
        start = app.start_ordinal
        below = [unit for unit in app.units.values() if unit.number < start]
        if any(unit.life == "dying" for unit in below):
            start = min(unit.number for unit in below)
        return range(start, start + sum(unit.number >= start for unit in app.units.values()))

    def _index(self, unit: Unit) -> int:
        """Return what Kubernetes compares with the partition: the distance from the start."""
        return unit.number - self.ordinals(self._model.apps[unit.app]).start

    def revision_for(self, unit: Unit) -> Revision:
        """Return the revision for a unit's next pod, honouring the partition."""
        if self._index(unit) < (partition_of(self._object(unit.app)) or 0):
            return self._current[unit.app]
        return self._latest(self._model.apps[unit.app])

    def update_status(self, ready: Set[str]) -> None:
        """Update each StatefulSet's spec and status, given the names of the ready pods."""
        for name, current in self._current.items():
            app = self._model.apps[name]
            update = self._latest(app)
            pods = self._objects.selected({NAME_LABEL: name})
            status = {
                "replicas": len(pods),
                "readyReplicas": len(ready & set(pods)),
                "currentRevision": current.name,
                "currentReplicas": len(self._objects.selected({REVISION_LABEL: current.name})),
                "updateRevision": update.name,
                "updatedReplicas": len(self._objects.selected({REVISION_LABEL: update.name})),
            }
            ordinals = self.ordinals(app)
            spec = {**self._object(name)["spec"], "replicas": len(ordinals)}
            if ordinals.start:
                spec["ordinals"] = {"start": ordinals.start}
            spec["template"] = {
                "metadata": {"annotations": update.annotations},
                "spec": update.pod_spec,
            }
            if update.name not in self._objects.of_kind("controllerrevisions"):
                namespace = self._object(name)["metadata"]["namespace"]
                labels, owner = {NAME_LABEL: name}, self.owner(name)
                self._objects.make("controllerrevisions", namespace, update.name, labels, owner)
            self._objects.set_part("statefulsets", name, "spec", spec)
            self._objects.set_part("statefulsets", name, "status", status)

    def roll(self) -> None:
        """Start a rollout for each new revision, unless the partition blocks it."""
        for name, current in self._current.items():
            app = self._model.apps[name]
            if app.rolling or app.removed:
                continue
            # A template that is changed back has the current revision again, but not every pod.
            pods = self._objects.selected({NAME_LABEL: name})
            are_current = pods == self._objects.selected({REVISION_LABEL: current.name})
            if current.name == self._latest(app).name and (are_current or self._is_complete(app)):
                continue
            is_at_partition = all(self._is_updated(agent.unit) for agent in self._released(app))
            if not is_at_partition or self._is_complete(app):
                app.rolling = True
                self._model.notify_watchers()
                threading.Thread(target=self._roll, args=(app,), daemon=True).start()

    def _roll(self, app: Application) -> None:
        """Replace pods one at a time, each once all higher ordinals are updated and ready."""
        model = self._model
        while True:
            with model.lock:
                updated = self._updated_from_the_top(app)
            # Probe outside the lock, because a pod may respond slowly.
            are_ready = all(agent.is_pod_ready() for agent in updated)
            with model.lock:
                if are_ready and updated == self._updated_from_the_top(app):
                    waiting = self._released(app)[len(updated) :]
                    if not waiting:
                        self._finish(app)
                        return
                    # A missing or terminating pod restarts with the new revision anyway.
                    if waiting[0].is_up:
                        waiting[0].delete_pod(graceful=True, hold_s=0.0)
                    elif self._is_pending_and_outdated(waiting[0].unit):
                        self._objects.mark_terminating(waiting[0].unit.pod)
                model.seen.wait(_READY_POLL_S)

    def _is_pending_and_outdated(self, unit: Unit) -> bool:
        pod = self._objects.of_kind("pods").get(unit.pod)
        return pod is not None and "nodeName" not in pod["spec"] and not self._is_updated(unit)

    def _finish(self, app: Application) -> None:
        if not app.removed and self._is_complete(app):
            self._current[app.name] = self._latest(app)
        app.rolling = False
        self._rolled()
        self._model.touch()

    def _released(self, app: Application) -> list[Runner]:
        """Return the agents of the units at or above the partition, highest ordinal first."""
        partition = None if app.removed else partition_of(self._object(app.name))
        if partition is None:
            return []
        alive = [unit for unit in app.units.values() if unit.life == "alive"]
        units = sorted(alive, key=lambda unit: -unit.number)
        return [self._agents[unit.name] for unit in units if self._index(unit) >= partition]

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
        update = self._latest(self._model.apps[unit.app])
        return unit.pod in self._objects.selected({REVISION_LABEL: update.name})

    def _latest(self, app: Application) -> Revision:
        return Revision.of(app, self._object(app.name)["spec"].get("template", {}))

    def _object(self, name: str) -> Object:
        return self._objects.of_kind("statefulsets")[name]
