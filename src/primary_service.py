# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""The Service that leads clients to the primary. The pod agent speaks to Kubernetes."""

import logging
from dataclasses import replace

from decisions.health import primary_of
from errors import WorkloadError
from hook import Hook
from state import ClusterState, ServiceView

logger = logging.getLogger(__name__)

MAX_WAKES = 8
"""After so many failures in a row, the charm waits for an event."""


def follow(hook: Hook, state: ClusterState) -> ClusterState:
    """Have labels and Services mended, once for each primary that a hook sees."""
    primary = primary_of(state)
    if primary is None or (state.stopping and primary == state.host):
        return state
    if primary not in hook.service:
        hook.service = {primary: _mend(hook, state, primary)}
    return replace(state, service=hook.service[primary])


def _mend(hook: Hook, state: ClusterState, primary: str) -> ServiceView:
    selects = bool(hook.memory.service.get("selects"))
    failures = hook.memory.service.get("failures", 0) + 1
    hook.memory.service = {"selects": selects, "failures": failures}
    try:
        found = hook.pod_agent(state).follow_primary(primary, state.is_leader)
    except WorkloadError as e:
        # As when the container restarts: clients keep the name of the Service.
        logger.info("%s", e)
        gives_up = failures > MAX_WAKES
        return ServiceView(waits=not (gives_up or state.stopping), stale=selects and gives_up)
    if not found["error"]:
        hook.memory.service = {"selects": found["selects"] if state.is_leader else selects}
        return ServiceView(leads=found["leads"] or None)
    if failures == 1:
        level = logging.INFO if found["forbidden"] and not selects else logging.WARNING
        logger.log(
            level, "The Service %s does not follow the primary: %s", state.app, found["error"]
        )
    return ServiceView(
        waits=not found["forbidden"] and failures <= MAX_WAKES,
        leads=False if selects or found["forbidden"] else None,
        stale=selects,
    )
