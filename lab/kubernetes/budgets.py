"""PodDisruptionBudget validation, status and eviction rules.

Source: Kubernetes, pkg/controller/disruption and pkg/registry/core/pod/storage/eviction.go;
https://kubernetes.io/docs/tasks/run-application/configure-pdb/
"""

import math
import re
from collections.abc import Collection, Mapping, Set

from lab.kubernetes.errors import InvalidError
from lab.kubernetes.kinds import Object

_LIMITS = ("minAvailable", "maxUnavailable")
_TAKES_VALUES = {
    "In": True,
    "NotIn": True,  # codespell:ignore
    "Exists": False,
    "DoesNotExist": False,
}


def check(spec: Object) -> None:
    """Validate a PodDisruptionBudget spec.

    Raises:
        InvalidError: Kubernetes would reject the spec.
    """
    limits = {key: spec[key] for key in _LIMITS if key in spec}
    if len(limits) > 1:
        raise InvalidError("spec: minAvailable and maxUnavailable cannot be both set")
    for key, value in limits.items():
        pattern = r"(100|\d?\d)%" if isinstance(value, str) else r"\d+"
        if not re.fullmatch(pattern, str(value)):
            raise InvalidError(f"spec.{key}: Invalid value: {value!r}")
    for each in (spec.get("selector") or {}).get("matchExpressions") or []:
        if _TAKES_VALUES.get(each.get("operator")) != bool(each.get("values")):
            raise InvalidError(f"spec.selector.matchExpressions: Invalid value: {each!r}")


def covers(budget: Object, pod: Object) -> bool:
    """Return whether a budget selects a pod. An empty selector matches all, a missing one none."""
    selector = budget["spec"].get("selector")
    if selector is None:
        return False
    labels = pod["metadata"]["labels"]
    return selector.get("matchLabels", {}).items() <= labels.items() and all(
        _holds(each, labels) for each in selector.get("matchExpressions") or []
    )


def _holds(expression: Object, labels: Mapping[str, str]) -> bool:
    key, operator = expression["key"], expression["operator"]
    is_found = (
        labels.get(key) in expression["values"] if _TAKES_VALUES[operator] else key in labels
    )
    return is_found == (operator in ("In", "Exists"))


class Controller:
    """Recounts a budget after a change of it, or of a pod that it selects afterwards.

    As in Kubernetes, a pod that loses a label and so leaves the budget causes no recount.
    """

    def __init__(self) -> None:
        self._seen: dict[str, tuple[Object, dict[str, tuple[str, bool]]]] = {}

    def status(
        self,
        budget: Object,
        pods: Collection[Object],
        ready: Set[str],
        replicas: Mapping[str, int],
    ) -> Object:
        """Return the budget's next status; the arguments are those of the function ``status``."""
        covered = [pod["metadata"] for pod in pods if covers(budget, pod)]
        versions = {pod["uid"]: (pod["resourceVersion"], pod["name"] in ready) for pod in covered}
        uid, inputs = budget["metadata"]["uid"], {"spec": budget["spec"], "scale": dict(replicas)}
        old_inputs, old_versions = self._seen.get(uid, ({}, {}))
        self._seen[uid] = (inputs, versions)
        is_none_deleted = old_versions.keys() <= {pod["metadata"]["uid"] for pod in pods}
        if inputs == old_inputs and versions.items() <= old_versions.items() and is_none_deleted:
            return budget["status"]
        return status(budget, pods, ready, replicas)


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
    # The scale of the owners also counts pods that are missing or not selected.
    expected = sum(replicas.get(owner, 0) for owner in owners)
    if "maxUnavailable" in spec:
        desired = max(0, expected - _number(spec["maxUnavailable"], expected))
    else:
        least = spec.get("minAvailable", 0)
        expected = len(covered) if isinstance(least, int) else expected
        desired = _number(least, expected)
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
