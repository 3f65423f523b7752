"""Resource kinds that the lab's Kubernetes API supports."""

from dataclasses import dataclass
from typing import Any

type Object = dict[str, Any]


@dataclass(frozen=True)
class Kind:
    """A resource kind with its API version, supported verbs and scope."""

    name: str
    api_version: str
    verbs: tuple[str, ...]
    is_namespaced: bool = True


_READ = ("get", "list")
_ALL = (*_READ, "patch", "create", "delete")
KINDS = {
    "pods": Kind("Pod", "v1", (*_READ, "patch", "delete")),
    "services": Kind("Service", "v1", _ALL),
    "persistentvolumeclaims": Kind("PersistentVolumeClaim", "v1", (*_READ, "patch")),
    "resourcequotas": Kind("ResourceQuota", "v1", _READ),
    "events": Kind("Event", "v1", _READ),
    "limitranges": Kind("LimitRange", "v1", _READ),
    "nodes": Kind("Node", "v1", _READ, is_namespaced=False),
    "statefulsets": Kind("StatefulSet", "apps/v1", (*_READ, "patch")),
    "controllerrevisions": Kind("ControllerRevision", "apps/v1", _READ),
    "poddisruptionbudgets": Kind("PodDisruptionBudget", "policy/v1", _ALL),
}
"""Kinds by their resource name in URLs."""
