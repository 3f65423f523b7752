# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Publishes why a unit's servers cannot start, so that the leader can suggest a rollback."""

from collections.abc import Iterator

import constants as c
import messages
from core.state import ClusterState
from core.steps import SetUnitData, Step
from decisions.data import recovery
from decisions.sizes import disk_space
from decisions.upgrades import refresh_hold, upgrade, versions

MAX_OUTPUT_LENGTH = 120
"""The maximum length of server output in a status."""


def unit_steps(state: ClusterState) -> Iterator[Step]:
    if state.is_leaving or state.stopping:
        return
    cause = _cause(state)
    if cause != state.start_failures.get(state.host, ""):
        yield SetUnitData(c.START_FAILURE_KEY, cause)


def _cause(state: ClusterState) -> str:
    """Return why Redis or Sentinel cannot start, or an empty string if no cause is found.

    Problems with the volume or its data are left out.
    """
    for names in state.missing.values():
        return messages.WHY_IMAGE_LACKS.format(names="; no ".join(names))
    volume_checks = (
        recovery.damaged,
        recovery.awaits_better_copy,
        disk_space.full,
        recovery.unusable,
    )
    if versions.unsupported_data(state) or any(problem(state) for problem in volume_checks):
        return ""
    for name, container in state.containers.items():
        if container.ended:
            words = container.ended[:MAX_OUTPUT_LENGTH]
            return messages.WHY_EXITS.format(server=name.capitalize(), words=words)
    return ""


def app_status(state: ClusterState) -> tuple[str, ...]:
    host = next((each for each in reversed(state.planned) if each in state.start_failures), None)
    if host is None:
        return ()
    unit, cause = state.unit(host), state.start_failures[host]
    refresh = state.maintenance.refresh
    if refresh and unit in map(state.unit, refresh.refreshed):
        return refresh_hold.failure(state, refresh, unit, cause)
    text = messages.CANNOT_START.format(unit=unit, reason=cause)
    return tuple(filter(None, (text, upgrade.status(state))))
