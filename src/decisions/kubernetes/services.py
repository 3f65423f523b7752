# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The external Services, and the Service of the replicas' plain port.

They select pods by the role label, which the pod agents move, so a failover needs no hook.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.values import kubernetes as k8s
from core.values.base import replace
from core.values.exposure import PRIMARY, REPLICAS, ExposureRecord, ExternalReport
from core.values.kubernetes import Change, Failure, Fields, Objects, Pod, Service
from decisions.clients import external_access
from decisions.kubernetes import owner

_PRIMARY, _REPLICA = "primary", "replica"
_EXTERNAL = {_PRIMARY: "-primary-external", _REPLICA: "-replicas-external"}
_INTERNAL: Fields = {"type": "ClusterIP", "loadBalancerSourceRanges": None, "externalIPs": None}


def steps(state: ClusterState, objects: Objects) -> Iterator[Change]:
    if objects.why_unread(Service):
        return
    yield from _external_steps(state, objects)
    yield from _plain_steps(state, objects)
    own = [_own(state, objects, role) for role in _EXTERNAL]
    own += (_internal(state, objects, end) for end in ("-primary", "-replicas", c.PLAIN_SUFFIX))
    yield from owner.adopt_steps(objects, filter(None, own))


def _named(objects: Objects, name: str) -> Service | None:
    return next((each for each in objects.services if each.name == name), None)


def _internal(state: ClusterState, objects: Objects, suffix: str) -> Service | None:
    found = _named(objects, state.app + suffix)
    return found if found and found.labels.get(k8s.NAME_LABEL) == state.app else None


def _selector(state: ClusterState, role: str) -> dict[str, str]:
    return {k8s.NAME_LABEL: state.app, k8s.ROLE_LABEL: role}


def _remove_steps(objects: Objects, service: Service | None) -> Iterator[Change]:
    if service is None or service.deletion_timestamp:
        return
    delete = k8s.Delete(Service, service.name)
    failure = objects.failed.get(delete)
    if not (failure and failure.lacks_trust):
        yield delete
    elif service.type != "ClusterIP":
        # A patch needs no trust.
        yield k8s.Patch(Service, service.name, {"spec": _INTERNAL})


# The plain port has its own Service, so that a user who exposes APP-replicas does not expose it.


def _needs_plain(state: ClusterState) -> bool:
    return bool(state.clients.without_tls) and (state.config.tls or state.clients.has_plain_port)


def has_plain(state: ClusterState, objects: Objects) -> bool:
    if objects.why_unread(Service):
        return state.objects.has_plain_service
    return _needs_plain(state) and _internal(state, objects, c.PLAIN_SUFFIX) is not None


def _plain_steps(state: ClusterState, objects: Objects) -> Iterator[Change]:
    name, own = state.app + c.PLAIN_SUFFIX, _internal(state, objects, c.PLAIN_SUFFIX)
    if not _needs_plain(state):
        yield from _remove_steps(objects, own)
    elif own is None:
        ports = [{"name": "redis-plain", "port": c.PLAIN_PORT}]
        spec = {"selector": _selector(state, _REPLICA), "ports": ports}
        yield from owner.create_steps(objects, Service, name, {"spec": spec})
    elif own.type != "ClusterIP" or own.externalIPs:
        yield k8s.Patch(Service, name, {"spec": _INTERNAL})


# External Services


def _own(state: ClusterState, objects: Objects, role: str) -> Service | None:
    found = _named(objects, state.app + _EXTERNAL[role])
    return found if found and c.OWN_ANNOTATIONS in found.annotations else None


def _redis_port(service: Service) -> k8s.Port | None:
    return next((each for each in service.ports if each.target_port == c.REDIS_PORT), None)


def _exposes(state: ClusterState, service: Service, role: str) -> bool:
    if service.type not in ("NodePort", "LoadBalancer") or service.deletion_timestamp:
        return False
    selects = _selector(state, role).items() <= service.selector.items()
    return selects and _redis_port(service) is not None


def _exposing(state: ClusterState, objects: Objects, role: str, kind: str) -> Service | None:
    """Return the Service that exposes a role: the charm's, else a user's, best of this type."""
    own = _own(state, objects, role)
    found = (each for each in objects.services if _exposes(state, each, role))
    return min(found, key=lambda each: (each != own, each.type != kind), default=None)


def _roles(wanted: ExposureRecord) -> tuple[str, ...]:
    return (_PRIMARY, _REPLICA)[: 1 if wanted.is_primary_only else 2] if wanted.type else ()


def closing_steps(state: ClusterState, objects: Objects) -> Iterator[Change]:
    """Close the external Services that are not wanted. This needs no objects of other kinds."""
    if wanted := external_access.services(state):
        for role in sorted(_EXTERNAL.keys() - _roles(wanted)):
            yield from _remove_steps(objects, _own(state, objects, role))


def _external_steps(state: ClusterState, objects: Objects) -> Iterator[Change]:
    wanted = external_access.services(state)
    if wanted is None:
        return
    yield from closing_steps(state, objects)
    for role in _roles(wanted):
        name, own = state.app + _EXTERNAL[role], _own(state, objects, role)
        fields = _fields(state, wanted, role)
        exposing = _exposing(state, objects, role, wanted.type)
        if own is None and not (exposing and exposing.type == wanted.type):
            yield from owner.create_steps(objects, Service, name, fields)
        elif own and not own.deletion_timestamp and _differs(own, fields):
            yield k8s.Patch(Service, name, _replacing(own, fields))


def _fields(state: ClusterState, wanted: ExposureRecord, role: str) -> Fields:
    """Omit ``nodePort``: Kubernetes keeps the assigned one while the port's name is the same."""
    chosen = wanted.annotations.get(PRIMARY if role == _PRIMARY else REPLICAS, {})
    spec = {
        "type": wanted.type,
        "selector": _selector(state, role),
        "ports": [{"name": "redis", "port": c.REDIS_PORT}],
        # No other pod could take the primary's traffic, so readiness would only prolong an outage.
        "publishNotReadyAddresses": role == _PRIMARY,
    }
    annotations = {**chosen, c.OWN_ANNOTATIONS: ",".join(sorted(chosen))}
    return {"metadata": {"annotations": annotations}, "spec": spec}


def _differs(service: Service, fields: Fields) -> bool:
    wanted = fields["spec"]
    return not (
        fields["metadata"]["annotations"].items() <= service.annotations.items()
        and (service.type, service.selector) == (wanted["type"], wanted["selector"])
        and service.publish_not_ready_addresses == wanted["publishNotReadyAddresses"]
        and [(each.port, each.target_port) for each in service.ports] == [(c.REDIS_PORT,) * 2]
    )


def _replacing(service: Service, fields: Fields) -> Fields:
    """Return a patch that also removes other selectors, and the charm's earlier annotations."""
    earlier = filter(None, service.annotations[c.OWN_ANNOTATIONS].split(","))
    annotations = dict.fromkeys(earlier) | fields["metadata"]["annotations"]
    selector = dict.fromkeys(service.selector) | fields["spec"]["selector"]
    spec = fields["spec"] | {"selector": selector}
    return {"metadata": {"annotations": annotations}, "spec": spec}


def _addresses(objects: Objects, service: Service | None) -> tuple[str, ...]:
    """Return the addresses as ``HOST:PORT``; for a NodePort, one for each node with a unit."""
    port = _redis_port(service) if service else None
    if not (service and port):
        return ()
    if service.type == "LoadBalancer":
        ingress = service.load_balancer.get("ingress", ())
        hosts, number = [each.get("ip") or each.get("hostname") for each in ingress], port.port
    else:
        listed = ((node.name, each) for node in objects.nodes for each in node.addresses[::-1])
        external = {name: each["address"] for name, each in listed if each["type"] == "ExternalIP"}
        hosts = [external.get(pod.node_name, pod.hostIP) for pod in objects.pods]
        number = port.node_port
    return tuple(sorted({f"[{h}]:{number}" if ":" in h else f"{h}:{number}" for h in hosts if h}))


def report(state: ClusterState, objects: Objects) -> ExternalReport | None:
    """Return how far the external Services are as wanted; None if this unit manages none."""
    wanted = external_access.services(state)
    if wanted is None:
        return None
    unread = objects.why_unread(Service, Pod) if wanted.type else objects.why_unread(Service)
    if unread == k8s.NO_ACCOUNT and not wanted.type:
        return ExternalReport(wanted.id, is_closed=True)  # It cannot have created a Service.
    no_nodes, no_owner = objects.why_unread(k8s.Node), objects.why_unread(k8s.StatefulSet)
    # For a node that is denied or deleted, the pod's status has the internal address.
    lacks_nodes = wanted.type and no_nodes and no_nodes.code not in (403, 404)
    if failure := unread or (no_nodes if lacks_nodes else None):
        return _failed(ExternalReport(wanted.id, is_known=False), failure)
    found = {role: _exposing(state, objects, role, wanted.type) for role in _roles(wanted)}
    addresses = {role: _addresses(objects, service) for role, service in found.items()}
    own = filter(None, (_own(state, objects, role) for role in _EXTERNAL))
    seen = ExternalReport(
        wanted.id,
        is_closed=all(each.type == "ClusterIP" for each in own),
        primary=addresses.get(_PRIMARY, ()),
        replicas=addresses.get(_REPLICA, ()),
    )
    if step := next(_external_steps(state, objects), None):
        failure = objects.failed.get(step, Failure(0, messages.WHY_OUT_OF_TIME))
        is_taken = isinstance(step, k8s.Create) and failure.code == 409
        return _failed(seen, failure, is_taken)
    if no_owner and None in found.values():
        if not no_owner.lacks_trust:
            return _failed(seen, no_owner)
        if found[_PRIMARY] is None:
            return replace(seen, needs_trust=True)
    # Without trust, the replicas' Service is optional.
    for role, service in found.items():
        if not addresses[role] and (service or not no_owner):
            return replace(seen, pending=service.name if service else state.app + _EXTERNAL[role])
    return seen


def _failed(seen: ExternalReport, failure: Failure, is_taken: bool = False) -> ExternalReport:
    error = failure.message[: c.DETAIL_LENGTH]
    return replace(seen, error=error, is_refused=is_taken or failure.is_refusal)
