# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Whether clients get the name of the primary Service. The pod agent keeps the Service itself."""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import Requeue, SetAppData, Step
from decisions.health import primary_of


def service_host(state: ClusterState) -> str:
    return f"{state.app}.{state.host.split('.', 2)[2]}" if state.host.count(".") > 1 else state.app


def leader_steps(state: ClusterState) -> Iterator[Step]:
    """Record the name of the Service while it leads to the primary."""
    report, primary = state.service, primary_of(state)
    if primary is None:
        return
    if report.leads_to == primary:
        if state.clients.name != service_host(state):
            yield SetAppData(c.NAME_KEY, service_host(state))
    elif report.error:
        # A new pod that cannot reach Kubernetes knows nothing against the labels.
        if state.clients.name and (report.leads_to or report.forbidden):
            yield SetAppData(c.NAME_KEY, "")
    elif not state.clients.name and c.SERVICE_KEEPER in state.pod.sentinel.running:
        # The pod agent wakes the charm only for a failure and its end.
        yield Requeue(messages.WHY_NO_KUBERNETES)


def stale_note(state: ClusterState) -> str | None:
    """Return why the Service, on which clients may rely, does not follow the primary."""
    report = state.service
    if not report.error or not (report.leads_to or state.clients.name):
        return None
    return messages.SERVICE_STALE.format(app=state.app, reason=report.error)
