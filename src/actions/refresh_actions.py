# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Actions that resume a paused refresh. They run on any unit, since the leader may be broken."""

import ops

import messages
from context.hook import Hook
from core.state import ClusterState
from core.triggers import Overview
from core.values.base import replace
from decisions.upgrades import refresh_hold
from errors import ActionError
from loop.collect import collect


def resume_refresh(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    state = _collect(hook)
    check_health = event.params.get("check-health-of-refreshed-units", True)
    if reason := refresh_hold.why_not_resume(state, check_health):
        raise ActionError(reason)
    return _release(hook, state, ends_pause=True)


def force_refresh_start(hook: Hook, event: ops.ActionEvent) -> dict[str, str]:
    state = _collect(hook)
    checks = [name for name in refresh_hold.START_CHECKS if event.params.get(name, True)]
    if reason := refresh_hold.why_not_force(state, frozenset(checks)):
        raise ActionError(reason)
    return _release(hook, state, ends_pause=False)


def _collect(hook: Hook) -> ClusterState:
    """Return the cluster state, with the refresh progress read directly from Kubernetes.

    The progress in the pod agent's report file may be out of date.
    """
    state = collect(hook, Overview())
    return replace(state, maintenance=hook.sentinel_agent.show_refresh())


def _release(hook: Hook, state: ClusterState, ends_pause: bool) -> dict[str, str]:
    pod = hook.sentinel_agent.release_pod(ends_pause)
    return {"result": messages.WHY_REPLACED.format(unit=state.unit(pod))}
