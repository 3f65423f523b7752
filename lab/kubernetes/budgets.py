"""PodDisruptionBudget validation, status and eviction rules.

Source: Kubernetes, pkg/controller/disruption and pkg/registry/core/pod/storage/eviction.go;
https://kubernetes.io/docs/tasks/run-application/configure-pdb/
"""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Mapping, Set

from lab.kubernetes.errors import ApiError, InvalidError
from lab.kubernetes.kinds import Object

_LIMITS = ("minAvailable", "maxUnavailable")


def check(spec: Object) -> None:
    """Validate a PodDisruptionBudget spec.

    Raises:
        InvalidError: Kubernetes would reject the spec.
        ApiError: the lab does not support the selector.
    """
    limits = {key: spec[key] for key in _LIMITS if key in spec}
    if len(limits) > 1:
        raise InvalidError("spec: minAvailable and maxUnavailable cannot be both set")
    for key, value in limits.items():
        pattern = r"(100|\d?\d)%" if isinstance(value, str) else r"\d+"
        if not re.fullmatch(pattern, str(value)):
            raise InvalidError(f"spec.{key}: Invalid value: {value!r}")
    if set(spec.get("selector") or {}) - {"matchLabels"}:
        raise ApiError(400, "BadRequest", "the lab selects pods by matchLabels")


def covers(budget: Object, pod: Object) -> bool:
    """Return whether a budget selects a pod. An empty selector matches all, a missing one none."""
    selector = budget["spec"].get("selector")
    if selector is None:
        return False
    return selector.get("matchLabels", {}).items() <= pod["metadata"]["labels"].items()


def status(
    budget: Object, pods: Collection[Object], ready: Set[str], replicas: Mapping[str, int]
) -> Object:
    """Compute the ``status`` of a PodDisruptionBudget.

    Args:
        pods: all pods in the namespace.
        ready: names of the ready pods.
        replicas: desired replica count by StatefulSet name.
    """
    spec = budget["spec"]
    covered = [pod["metadata"] for pod in pods if covers(budget, pod)]
    owners = {owner["name"] for pod in covered for owner in pod.get("ownerReferences", [])}
    expected = sum(replicas.get(owner, 0) for owner in owners)
    if "maxUnavailable" in spec:
        desired = max(0, expected - _number(spec["maxUnavailable"], expected))
    else:
        desired = _number(spec.get("minAvailable", 0), expected)
    healthy = sum(pod["name"] in ready for pod in covered)
    return {
        "expectedPods": expected,
        "currentHealthy": healthy,
        "desiredHealthy": desired,
        "disruptionsAllowed": max(0, healthy - desired),
    }


def allows(budget: Object, is_ready: bool) -> bool:
    """Return whether a budget's status allows evicting one of its pods."""
    found = budget["status"]
    if not is_ready:
        if budget["spec"].get("unhealthyPodEvictionPolicy") == "AlwaysAllow":
            return True
        if found["currentHealthy"] >= found["desiredHealthy"] > 0:
            return True
    return found["disruptionsAllowed"] > 0


def _number(limit: int | str, of: int) -> int:
    if isinstance(limit, int):
        return limit
    return math.ceil(int(limit.removesuffix("%")) * of / 100)
