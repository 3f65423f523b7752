"""Storage and validation of Kubernetes objects."""

import builtins
import copy
import itertools
import re
import threading
import uuid
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from typing import Any

from lab.kubernetes import budgets, services
from lab.kubernetes.errors import ApiError, InvalidError
from lab.kubernetes.kinds import KINDS, Object
from lab.kubernetes.patches import MERGE, merged
from lab.kubernetes.quantities import memory_mb

EXPIRED = {"activeDeadlineSeconds": 1}
"""The only change to a pod's spec that the lab supports. It ends the pod."""
POD_GRACE_S = 30
"""The ``terminationGracePeriodSeconds`` of Juju's pods."""
_MIN_GRACE_S = 2
NAME_LABEL = "app.kubernetes.io/name"
PLACEHOLDER = {"name": "placeholder", "protocol": "TCP", "port": 65535, "targetPort": 65535}
"""The port that Juju puts on a Service until the charm opens one."""

_LABEL_VALUE = re.compile(r"(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?")
_LABEL_NAME = re.compile(r"([-a-z0-9.]+/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?")
_LABEL_LENGTH = 63
_IMMUTABLE = ("name", "namespace", "uid", "creationTimestamp", "deletionTimestamp")


def is_expired(pod: Object) -> bool:
    """Whether the pod's deadline has passed. The kubelet stops such a pod without deleting it."""
    return bool(EXPIRED.items() <= pod["spec"].items())


def grace_of(pod: Object) -> float:
    """Return the time between SIGTERM and SIGKILL. Only a deletion sets it, not a deadline.

    Source: Kubernetes, ``calculateEffectiveGracePeriod`` and ``killContainer`` in pkg/kubelet.
    """
    return max(_MIN_GRACE_S, pod["metadata"].get("deletionGracePeriodSeconds", POD_GRACE_S))


class Objects:
    """All objects of the model's namespace, and the nodes."""

    def __init__(self, lock: threading.RLock, service_address: Callable[[], str]) -> None:
        """Create an empty store guarded by ``lock``; ``service_address`` allocates ClusterIPs."""
        self._lock = lock
        self._service_address = service_address
        self._versions = itertools.count(1000)
        self._all: dict[str, dict[str, Object]] = {kind: {} for kind in KINDS}
        self.admission: dict[str, Callable[[str, Object, Object], None]] = {}
        """By kind, what checks an object's name, new spec and old spec, and may raise."""

    # Operations for the cluster's own controllers.

    def make(
        self,
        kind: str,
        namespace: str,
        name: str,
        labels: Mapping[str, str],
        owner: Object | None = None,
        **rest: Any,
    ) -> Object:
        """Create or replace an object and return it. ``rest`` has its spec and status."""
        with self._lock:
            made = {"apiVersion": KINDS[kind].api_version, "kind": KINDS[kind].name, **rest}
            made["metadata"] = {
                "name": name,
                **({"namespace": namespace} if KINDS[kind].is_namespaced else {}),
                "uid": str(uuid.uuid4()),
                "resourceVersion": self._version(),
                "creationTimestamp": now(),
                "labels": dict(labels),
                **({} if owner is None else {"ownerReferences": [owner]}),
            }
            self._all[kind][name] = made
            return made

    def set_part(self, kind: str, name: str, part: str, value: Object) -> None:
        """Set an object's ``spec`` or ``status``, bumping resourceVersion if it changed."""
        with self._lock:
            found = self._all[kind][name]
            if found.get(part) != value:
                found[part] = value
                found["metadata"]["resourceVersion"] = self._version()

    def set_ports(self, name: str, ports: Iterable[Object]) -> None:
        """Set a Service's ports, preserving existing node ports."""
        with self._lock:
            service = self._all["services"][name]
            spec = {**service["spec"], "ports": list(ports)}
            service["spec"] = self._service_spec(name, spec, service["spec"])

    def mark_terminating(self, pod: str, grace_s: int | None = None) -> None:
        """Set a pod's ``deletionTimestamp`` unless it is already set."""
        with self._lock:
            metadata = self._all["pods"][pod]["metadata"]
            if "deletionTimestamp" not in metadata:
                metadata.update(deletionTimestamp=now(), resourceVersion=self._version())
                if grace_s is not None:
                    metadata["deletionGracePeriodSeconds"] = grace_s

    def drop(self, kind: str, name: str) -> None:
        """Delete an object if it exists."""
        with self._lock:
            self._all[kind].pop(name, None)

    def drop_owned(self, uid: str) -> None:
        """Garbage-collect the objects whose only owner is ``uid``."""
        with self._lock:
            for found in self._all.values():
                for name, each in list(found.items()):
                    owners = [o["uid"] for o in each["metadata"].get("ownerReferences", [])]
                    if owners == [uid]:
                        del found[name]

    def orphan_owned(self, uid: str) -> None:
        """Remove ``uid`` from all ownerReferences, like a deletion with the Orphan policy."""
        with self._lock:
            for kind, found in self._all.items():
                for name, each in found.items():
                    owners = each["metadata"].get("ownerReferences", [])
                    self.set_owners(kind, name, [o for o in owners if o["uid"] != uid])

    def set_owners(self, kind: str, name: str, owners: Sequence[Object]) -> None:
        """Set an object's ``ownerReferences``, bumping resourceVersion if they changed."""
        with self._lock:
            metadata = self._all[kind][name]["metadata"]
            if metadata.get("ownerReferences", []) != list(owners):
                metadata.update(ownerReferences=list(owners), resourceVersion=self._version())
                if not owners:
                    del metadata["ownerReferences"]

    def of_kind(self, kind: str) -> dict[str, Object]:
        """Return the stored objects by name, without copying. The caller must hold the lock."""
        return self._all[kind]

    def selected(self, selector: Mapping[str, str]) -> builtins.list[str]:
        """Return the names of the pods matching a selector. An empty selector matches none."""
        with self._lock:
            return [
                name
                for name, pod in self._all["pods"].items()
                if selector and selector.items() <= pod["metadata"]["labels"].items()
            ]

    def _version(self) -> str:
        return str(next(self._versions))

    # Operations for API clients.

    def get(self, kind: str, name: str) -> Object:
        """Return a copy of an object.

        Raises:
            ApiError: the object does not exist.
        """
        with self._lock:
            _check_verb(kind, "get")
            if name not in self._all[kind]:
                raise ApiError(404, "NotFound", f'{kind} "{name}" not found')
            return copy.deepcopy(self._all[kind][name])

    def list(self, kind: str, selector: str = "") -> Object:
        """Return copies of the objects that match a label selector.

        Raises:
            ApiError: the selector is not supported.
        """
        with self._lock:
            _check_verb(kind, "list")
            found = [
                copy.deepcopy(each)
                for _, each in sorted(self._all[kind].items())
                if _matches(each["metadata"].get("labels", {}), selector)
            ]
            for each in found:
                del each["apiVersion"], each["kind"]
            version = {"resourceVersion": self._version()}
            return {
                "apiVersion": KINDS[kind].api_version,
                "kind": f"{KINDS[kind].name}List",
                "metadata": version,
                "items": found,
            }

    def patch(self, kind: str, name: str, patch: Object, how: str) -> Object:
        """Patch an object and return a copy of the result.

        Raises:
            ApiError: the object does not exist, or the patch is invalid or conflicts.
        """
        with self._lock:
            _check_verb(kind, "patch")
            old = self.get(kind, name)
            new = merged(old, patch, how)
            wanted = patch.get("metadata", {}).get("resourceVersion")
            if wanted not in (None, old["metadata"]["resourceVersion"]):
                text = f'Operation cannot be fulfilled on {kind} "{name}": the object has been'
                raise ApiError(409, "Conflict", f"{text} modified")
            for key in _IMMUTABLE:
                if new["metadata"].get(key) != old["metadata"].get(key):
                    raise _invalid(kind, name, f"metadata.{key}: field is immutable")
            new["status"] = old.get("status", {})
            new["spec"] = self._admitted(kind, name, new, old["spec"])
            if new != old:
                new["metadata"]["resourceVersion"] = self._version()
                self._all[kind][name] = new
            return copy.deepcopy(new)

    def create(self, kind: str, namespace: str, given: Object) -> Object:
        """Create a Service or PodDisruptionBudget and return a copy.

        Raises:
            ApiError: the object already exists, is invalid, or has an unsupported kind.
        """
        with self._lock:
            _check_verb(kind, "create")
            # Merging into an empty object drops the null fields.
            given = merged({"metadata": {}, "spec": {}}, copy.deepcopy(given), MERGE)
            metadata = given.get("metadata", {})
            name = metadata.get("name", "")
            if name in self._all[kind]:
                raise ApiError(409, "AlreadyExists", f'{kind} "{name}" already exists')
            if not re.fullmatch(r"[a-z]([-a-z0-9]{0,61}[a-z0-9])?", name):
                raise _invalid(kind, name, "metadata.name: Invalid value")
            spec = self._admitted(kind, name, given, {})
            status = {"loadBalancer": {}} if kind == "services" else {}
            labels = metadata.get("labels", {})
            made = self.make(kind, namespace, name, labels, spec=spec, status=status)
            for key in ("annotations", "ownerReferences"):
                if key in metadata:
                    made["metadata"][key] = metadata[key]
            return copy.deepcopy(made)

    def delete(
        self, kind: str, name: str, uid: str | None = None, grace_s: int | None = None
    ) -> Object:
        """Delete a Service or PodDisruptionBudget, or mark a pod as terminating.

        Raises:
            ApiError: the object does not exist, has a different ``uid``, or cannot be deleted.
        """
        with self._lock:
            found = self.get(kind, name)
            _check_verb(kind, "delete")
            if uid not in (None, found["metadata"]["uid"]):
                raise ApiError(409, "Conflict", f"Precondition failed: UID in precondition: {uid}")
            if kind == "pods":
                if grace_s == 0:
                    raise ApiError(400, "BadRequest", "the lab does not force a deletion")
                self.mark_terminating(name, grace_s)
            else:
                self.drop(kind, name)
            return {"kind": "Status", "apiVersion": "v1", "status": "Success"}

    def _admitted(self, kind: str, name: str, new: Object, before: Object) -> Object:
        """Validate an object and return its spec with defaults. ``before`` is the old spec."""
        spec = new.get("spec", {})
        try:
            _check_labels("metadata.labels", new["metadata"].get("labels", {}))
            _check_annotations(new["metadata"].get("annotations", {}))
            if kind == "services":
                return self._service_spec(name, spec, before)
            if kind == "statefulsets":
                return _statefulset_spec(spec, before)
            if kind == "poddisruptionbudgets":
                budgets.check(spec)
            elif kind in self.admission:
                self.admission[kind](name, spec, before)
            elif spec not in (before, {**before, **EXPIRED}):
                raise InvalidError("spec: Forbidden: pod updates may not change fields")
        except InvalidError as e:
            raise _invalid(kind, name, str(e)) from e
        return spec

    def _service_spec(self, name: str, spec: Object, before: Object) -> Object:
        _check_labels("spec.selector", spec.get("selector", {}))
        if not before:
            address = spec.get("clusterIP") or self._service_address()
            spec = {"selector": {}, **spec, "clusterIP": address}
        elif spec.get("clusterIP") != before["clusterIP"]:
            raise InvalidError("spec.clusterIP: field is immutable")
        others = [each["spec"] for key, each in self._all["services"].items() if key != name]
        taken = {number for other in others for number in services.node_ports(other)}
        return services.apply_defaults(spec, before, taken)


def partition_of(statefulset: Object) -> int | None:
    """Return the rolling update partition, or None if the strategy is OnDelete."""
    return statefulset["spec"]["updateStrategy"].get("rollingUpdate", {}).get("partition")


def _fixed_part(spec: Object) -> Object:
    pod = spec.get("template", {}).get("spec", {})
    containers = [{**each, "resources": None} for each in pod.get("containers", [])]
    return {**spec, "updateStrategy": None, "template": {**pod, "containers": containers}}


def _statefulset_spec(spec: Object, before: Object) -> Object:
    field, strategy = "spec.updateStrategy", spec.get("updateStrategy", {})
    if _fixed_part(spec) != _fixed_part(before):
        changeable = f"{field}, and the annotations and resources of the pods"
        raise ApiError(400, "BadRequest", f"of a StatefulSet the lab changes only {changeable}")
    for each in spec.get("template", {}).get("spec", {}).get("containers", []):
        request, limit = (memory_mb(each.get("resources", {}), p) for p in ("requests", "limits"))
        if 0 < limit < request:
            raise InvalidError("resources.requests: must be less than or equal to memory limit")
    if strategy.get("type") == "OnDelete":
        if "rollingUpdate" in strategy:
            why = "only allowed for updateStrategy 'RollingUpdate'"
            raise InvalidError(f"{field}.rollingUpdate: Invalid value: {why}")
        return spec
    partition = strategy.get("rollingUpdate", {}).get("partition", 0)
    if type(partition) is not int or partition < 0:
        raise InvalidError(f"{field}.rollingUpdate.partition: Invalid value: {partition!r}")
    strategy = {"type": "RollingUpdate", "rollingUpdate": {"partition": partition}}
    return {**spec, "updateStrategy": strategy}


def now() -> str:
    """Return the current time as a Kubernetes timestamp."""
    return datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def _invalid(kind: str, name: str, why: str) -> ApiError:
    return ApiError(422, "Invalid", f'{KINDS[kind].name} "{name}" is invalid: {why}')


def _check_verb(kind: str, verb: str) -> None:
    if kind not in KINDS:
        raise ApiError(404, "NotFound", f"the lab has no {kind}, only {', '.join(KINDS)}")
    if verb not in KINDS[kind].verbs:
        raise ApiError(405, "MethodNotAllowed", f"the lab does not {verb} {kind} on demand")


def _check_labels(where: str, labels: Any) -> None:
    if not isinstance(labels, dict):
        raise ApiError(400, "BadRequest", f"{where}: expected map, got {labels!r}")
    for key, value in labels.items():
        fits = isinstance(value, str) and len(value) <= _LABEL_LENGTH
        if not fits or not _LABEL_VALUE.fullmatch(value) or not _LABEL_NAME.fullmatch(key):
            raise InvalidError(f"{where}: Invalid value: {value!r}")


def _check_annotations(annotations: Any) -> None:
    where = "metadata.annotations"
    if not isinstance(annotations, dict):
        raise ApiError(400, "BadRequest", f"{where}: expected map, got {annotations!r}")
    for key, value in annotations.items():
        if not isinstance(value, str):
            raise ApiError(400, "BadRequest", f"{where}: expected string, got {value!r}")
        if not _LABEL_NAME.fullmatch(key.lower()):
            raise InvalidError(f"{where}: Invalid value: {key!r}")


def _matches(labels: Mapping[str, str], selector: str) -> bool:
    return all(_matches_term(labels, term) for term in _terms(selector))


def _terms(selector: str) -> Iterable[str]:
    return filter(None, (term.strip() for term in re.split(r",(?![^(]*\))", selector)))


def _matches_term(labels: Mapping[str, str], term: str) -> bool:
    if among := re.fullmatch(r"(\S+)\s+in\s*\(([^()]+)\)", term):
        return labels.get(among[1]) in [each.strip() for each in among[2].split(",")]
    match = re.fullmatch(r"([^=!\s()]+)\s*(?:(==?|!=)\s*([^=!\s()]*))?", term)
    if match is None:
        raise ApiError(400, "BadRequest", f"the lab does not know the selector {term!r}")
    key, operator, value = match.groups()
    if operator is None:
        return key in labels
    return (labels.get(key) == value) == (operator != "!=")
