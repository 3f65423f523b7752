"""PersistentVolumeClaims and their expansion.

Source: Kubernetes, ``ValidatePersistentVolumeClaimUpdate`` in pkg/apis/core/validation, the
conditions in pkg/apis/core/types.go, plugin/pkg/admission/storage/persistentvolume/resize, and
pkg/volume/util/resize_util.go.
"""

import threading
from collections.abc import Callable

from lab.kubernetes.errors import ApiError, InvalidError
from lab.kubernetes.kinds import Object
from lab.kubernetes.objects import NAME_LABEL, Objects, now
from lab.kubernetes.quantities import mebibytes
from lab.model import Model, Storage, Unit

KIND = "persistentvolumeclaims"
_DEFAULT_MB = 1024
_STEP_S = 2.0
"""The time that the driver takes for the device, and the kubelet for the file system."""
_RESIZING, _PENDING, _FAILED = "Resizing", "FileSystemResizePending", "ControllerResizeError"
_NODE_FAILED = "NodeResizeError"


def name_of(storage: Storage) -> str:
    """Return the name of a storage instance's claim, which ends with that of its pod."""
    return f"{storage.name}-{storage.unit.replace('/', '-')}"


class Claims:
    """Admits changes of claims, and acts as the resizer and the kubelet.

    Callers must hold the model's lock. ``grow`` resizes a file system to a number of MiB.
    """

    def __init__(self, model: Model, objects: Objects, grow: Callable[[Storage, int], None]):
        self._model = model
        self._objects = objects
        self._grow = grow
        self._storages: dict[str, Storage] = {}
        objects.admission[KIND] = self._admit

    def mount(self, unit: Unit, namespace: str) -> list[Object]:
        """Bind the claims of a new pod, grow their file systems if due, and return its volumes."""
        volumes: list[Object] = []
        for storage in self._model.storages.values():
            if storage.unit != unit.name:
                continue
            name = name_of(storage)
            if name not in self._objects.of_kind(KIND):
                size = {"storage": f"{self._model.settings.storage_mb or _DEFAULT_MB}Mi"}
                spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": size}}
                status = {"phase": "Bound", "capacity": size}
                labels = {} if self._model.settings.imported_volumes else {NAME_LABEL: unit.app}
                self._objects.make(KIND, namespace, name, labels, spec=spec, status=status)
            self._storages[name] = storage
            self._grow_file_system(name)
            volumes.append({"name": storage.name, "persistentVolumeClaim": {"claimName": name}})
        return volumes

    def drop(self, storage: Storage) -> None:
        """Delete the claim of a removed volume."""
        self._objects.drop(KIND, name_of(storage))

    def _admit(self, name: str, spec: Object, before: Object) -> None:
        if {**spec, "resources": None} != {**before, "resources": None}:
            why = "spec is immutable after creation except resources.requests for bound claims"
            raise InvalidError(f"spec: Forbidden: {why}")
        settings, claims = self._model.settings, self._objects.of_kind(KIND)
        more = _requested(spec) - _requested(before)
        capacity = mebibytes(claims[name]["status"]["capacity"]["storage"])
        if more < 0 and _requested(spec) <= capacity:
            why = "field can not be less than status.capacity"
            raise InvalidError(f"spec.resources.requests.storage: Forbidden: {why}")
        if more > 0 and (settings.expansion == "forbidden" or settings.disks):
            raise _forbidden(
                name,
                "only dynamically provisioned pvc can be resized and the storageclass that "
                "provisions the pvc must support resize",
            )
        used = sum(_requested(each["spec"]) for each in claims.values())
        if more > 0 and 0 < settings.storage_quota_mb < used + more:
            figures = {"requested": more, "used": used, "limited": settings.storage_quota_mb}
            text = ", ".join(f"{key}: requests.storage={mb}Mi" for key, mb in figures.items())
            raise _forbidden(name, f"exceeded quota: storage, {text}")
        if more and settings.expansion != "ignored":
            self._later(0, self._begin, name)

    def _begin(self, name: str) -> None:
        self._set_conditions(name, {_RESIZING: ""})
        self._later(_STEP_S, self._grow_device, name)

    def _grow_device(self, name: str) -> None:
        expansion = self._model.settings.expansion
        if expansion == "failing":
            self._set_conditions(name, {_RESIZING: "", _FAILED: "the pool has no space left"})
            return
        # The claim asks for a restart even if the kubelet needs none.
        self._set_conditions(name, {_PENDING: "Waiting for user to (re-)start a pod"})
        if expansion in ("online", "node-failing"):
            self._later(_STEP_S, self._grow_file_system, name)

    def _grow_file_system(self, name: str) -> None:
        claim = self._objects.of_kind(KIND)[name]
        conditions = {each["type"]: each for each in claim["status"].get("conditions", [])}
        if _PENDING in conditions and self._model.settings.expansion == "node-failing":
            # The kubelet keeps the claim's other conditions.
            error = _condition(_NODE_FAILED, "rpc error: code = Internal desc = resize2fs failed")
            status = {**claim["status"], "conditions": [conditions[_PENDING], error]}
            self._objects.set_part(KIND, name, "status", status)
        elif _PENDING in conditions:
            self._grow(self._storages[name], _requested(claim["spec"]))
            status = {"phase": "Bound", "capacity": claim["spec"]["resources"]["requests"]}
            self._objects.set_part(KIND, name, "status", status)

    def _set_conditions(self, name: str, messages: dict[str, str]) -> None:
        conditions = [_condition(kind, message) for kind, message in messages.items()]
        status = {**self._objects.of_kind(KIND)[name]["status"], "conditions": conditions}
        self._objects.set_part(KIND, name, "status", status)

    def _later(self, delay_s: float, step: Callable[[str], None], name: str) -> None:
        def run() -> None:
            with self._model.lock:
                if name in self._objects.of_kind(KIND):
                    step(name)

        timer = threading.Timer(delay_s, run)
        timer.daemon = True
        timer.start()


def _condition(kind: str, message: str) -> Object:
    return {"type": kind, "status": "True", "lastTransitionTime": now(), "message": message}


def _requested(spec: Object) -> int:
    return mebibytes(spec.get("resources", {}).get("requests", {}).get("storage"))


def _forbidden(name: str, why: str) -> ApiError:
    return ApiError(403, "Forbidden", f'{KIND} "{name}" is forbidden: {why}')
