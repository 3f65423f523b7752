"""Defaulting and validation of Service specs.

Source: Kubernetes, pkg/registry/core/service/storage (patchAllocatedValues,
dropTypeDependentFields); https://kubernetes.io/docs/concepts/services-networking/service/
"""

import random
from collections.abc import Set

from lab.kubernetes.errors import InvalidError
from lab.kubernetes.kinds import Object

_TYPES = ("ClusterIP", "NodePort", "LoadBalancer")
_NODE_PORTS = range(30000, 32768)


def node_ports(spec: Object) -> set[int]:
    return {port["nodePort"] for port in spec.get("ports", []) if port.get("nodePort")}


def apply_defaults(spec: Object, before: Object, taken: Set[int]) -> Object:
    """Return the spec with defaults applied and node ports allocated.

    Args:
        spec: the requested spec.
        before: the previous spec; empty for a new Service.
        taken: the node ports of all other Services.

    Raises:
        InvalidError: the spec is invalid.
    """
    ports = [
        {"protocol": "TCP", "targetPort": port.get("port"), **port}
        for port in spec.get("ports", [])
    ]
    spec = {"type": "ClusterIP", **spec, "ports": ports}
    _check(spec)
    if spec["type"] == "ClusterIP":
        _release_node_ports(spec, before)
    else:
        _allocate_node_ports(spec, before, taken)
    return spec


def _check(spec: Object) -> None:
    if spec["type"] not in _TYPES:
        raise InvalidError(f"spec.type: Unsupported value: {spec['type']!r}")
    is_headless = spec["clusterIP"] == "None"
    if is_headless and spec["type"] != "ClusterIP":
        raise InvalidError(f"spec.clusterIP: may not be set to 'None' for {spec['type']} services")
    if not spec["ports"] and not is_headless:
        raise InvalidError("spec.ports: Required value")
    for port in spec["ports"]:
        if not isinstance(port.get("port"), int) or not 1 <= port["port"] <= 65535:
            raise InvalidError("spec.ports: Invalid value")
        if len(spec["ports"]) > 1 and not port.get("name"):
            raise InvalidError("spec.ports: name: Required value")


def _release_node_ports(spec: Object, before: Object) -> None:
    if node_ports(spec) - node_ports(before):
        why = "may not be used when `type` is 'ClusterIP'"
        raise InvalidError(f"spec.ports: nodePort: Forbidden: {why}")
    for port in spec["ports"]:
        port.pop("nodePort", None)


def _allocate_node_ports(spec: Object, before: Object, taken: Set[int]) -> None:
    """Assign each port its requested node port, else its previous one, else a free one."""
    for number in node_ports(spec):
        invalid = f"spec.ports: nodePort: Invalid value: {number}: provided port is"
        if number not in _NODE_PORTS:
            raise InvalidError(f"{invalid} not in the valid range")
        if number in taken:
            raise InvalidError(f"{invalid} already allocated")
    previous = {port.get("name"): port.get("nodePort") for port in before.get("ports", [])}
    for port in spec["ports"]:
        if not port.get("nodePort"):
            free = set(_NODE_PORTS) - taken - node_ports(spec)
            kept = previous.get(port.get("name"))
            port["nodePort"] = kept if kept in free else random.choice(list(free))
