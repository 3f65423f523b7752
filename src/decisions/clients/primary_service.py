# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Decides which address clients get. The pod agent manages the primary Service.

Many clients read their address only once. So they get none until the Service routes to the
primary, or Kubernetes has refused it. A slow or silent API changes nothing.
"""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, SetAppData, Step
from decisions.health import primary_of


def service_host(state: ClusterState, suffix: str = "") -> str:
    name = state.app + suffix
    return f"{name}.{state.host.split('.', 2)[2]}" if state.host.count(".") > 1 else name


def replicas_host(state: ClusterState, port: int) -> str | None:
    """Return the replicas' Service for a port, if there is one.

    A pod's host is no substitute: after a failover it may be the primary, and a client such as
    GLIDE does not start if two of its addresses lead to a primary.
    """
    if len(state.planned) < 2 or not state.clients.name:
        return None
    if port == c.PLAIN_PORT:
        return service_host(state, c.PLAIN_SUFFIX) if state.objects.has_plain_service else None
    return state.clients.replicas_name or None


def may_have_replicas(state: ClusterState) -> bool:
    """Whether a Service for reads may exist or come, although none is recorded yet."""
    report = state.service
    if len(state.planned) < 2 or report.forbidden or state.maintenance.is_forbidden:
        return False
    return report.has_replicas or not report.leads_to


def client_host(state: ClusterState, is_served: bool) -> str | None:
    """Return the host for a client, or None if it has to wait.

    A client that ``is_served`` without the Service has a pod's host, which follows the primary.
    """
    uses_pod = is_served or state.service.forbidden
    return state.clients.name or (primary_of(state) if uses_pod else None)


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Record the Service's hostname once it routes to the primary, until Kubernetes refuses.

    The Services are recorded because the agent of a new leader's pod may not have seen them yet.
    """
    report, primary = state.service, primary_of(state)
    if primary is None:
        return
    replicas_name = service_host(state, "-replicas") if report.has_replicas else ""
    if report.leads_to and state.clients.replicas_name != replicas_name:
        yield SetAppData(c.REPLICAS_HOST_KEY, replicas_name)
    if report.leads_to == primary:
        if state.clients.name != service_host(state):
            yield SetAppData(c.SERVICE_HOST_KEY, service_host(state))
    elif state.clients.name:
        if report.forbidden:
            yield SetAppData(c.SERVICE_HOST_KEY, "")
    elif not report.error and c.HELPERS_SERVICE in state.pod.sentinel.running:
        # Poll: the pod agent triggers a hook only when an error appears or clears.
        yield Requeue(messages.WHY_NO_KUBERNETES)


def _clients(state: ClusterState, are_served: bool) -> str:
    """Return the related applications that have an address, or those that lack one."""
    view = state.clients
    clients = (*view.related, *(each for each in view.valkey if each.requests or each.is_served))
    return ", ".join(sorted({each.app for each in clients if each.is_served == are_served}))


def waiting_status(state: ClusterState) -> str | None:
    """Return a status if clients get no address because the Kubernetes API fails."""
    report, apps = state.service, _clients(state, are_served=False)
    if state.clients.name or report.forbidden or not (report.error and apps):
        return None
    return messages.SERVICE_AWAITED.format(apps=apps, reason=report.error)


def pod_host_note(state: ClusterState) -> str | None:
    """Return a warning if clients have the host of the primary's pod."""
    if state.clients.name or not (state.service.error and _clients(state, are_served=True)):
        return None
    return messages.POD_HOST.format(reason=state.service.error)


def stale_note(state: ClusterState) -> str | None:
    """Return a warning if the primary Service is in use but could not be updated."""
    report = state.service
    if not report.error or not (report.leads_to or state.clients.name):
        return None
    return messages.SERVICE_STALE.format(app=state.app, reason=report.error)
