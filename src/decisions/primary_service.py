# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Decides whether clients get the primary Service's name. The pod agent manages the Service."""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, SetAppData, Step
from decisions.health import primary_of


def service_host(state: ClusterState) -> str:
    return f"{state.app}.{state.host.split('.', 2)[2]}" if state.host.count(".") > 1 else state.app


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Store the Service's hostname in the peer databag while the Service routes to the primary."""
    report, primary = state.service, primary_of(state)
    if primary is None:
        return
    if report.leads_to == primary:
        if state.clients.name != service_host(state):
            yield SetAppData(c.SERVICE_HOST_KEY, service_host(state))
    elif report.error:
        # The pod agent could not update the Service, so stop giving its hostname to clients. The
        # exception is a new pod that has not reached the Kubernetes API yet. In that case the
        # Service may still route to the primary.
        if state.clients.name and (report.leads_to or report.forbidden):
            yield SetAppData(c.SERVICE_HOST_KEY, "")
    elif not state.clients.name and c.HELPERS_SERVICE in state.pod.sentinel.running:
        # Poll: the pod agent triggers a hook only when an error appears or clears.
        yield Requeue(messages.WHY_NO_KUBERNETES)


def stale_note(state: ClusterState) -> str | None:
    """Return a warning if the primary Service is in use but could not be updated."""
    report = state.service
    if not report.error or not (report.leads_to or state.clients.name):
        return None
    return messages.SERVICE_STALE.format(app=state.app, reason=report.error)
