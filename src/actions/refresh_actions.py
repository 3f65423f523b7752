# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Actions that resume a paused refresh. They run on any unit, since the leader may be broken."""

import ops

import messages
from actions.handling import action
from context.hook import Hook
from core.state import ClusterState
from core.triggers import Overview
from core.values.base import replace
from decisions.upgrades import refresh_hold
from errors import ActionError
from loop.collect import collect


class RefreshActions(ops.Object):
    """Handlers of ``resume-refresh`` and ``force-refresh-start``."""

    def __init__(self, charm: ops.CharmBase, hook: Hook):
        super().__init__(charm, "refresh-actions")
        self._hook = hook
        self.framework.observe(charm.on.resume_refresh_action, self._on_resume)
        self.framework.observe(charm.on.force_refresh_start_action, self._on_force_start)

    @action
    def _on_resume(self, event: ops.ActionEvent) -> dict[str, str]:
        state = self._collect()
        check_health = event.params.get("check-health-of-refreshed-units", True)
        if reason := refresh_hold.why_not_resume(state, check_health):
            raise ActionError(reason)
        return self._release(state, ends_pause=True)

    @action
    def _on_force_start(self, event: ops.ActionEvent) -> dict[str, str]:
        state = self._collect()
        checks = [name for name in refresh_hold.START_CHECKS if event.params.get(name, True)]
        if reason := refresh_hold.why_not_force(state, frozenset(checks)):
            raise ActionError(reason)
        return self._release(state, ends_pause=False)

    def _collect(self) -> ClusterState:
        """Return the cluster state, with the refresh progress read directly from Kubernetes.

        The progress in the pod agent's report file may be out of date.
        """
        state = collect(self._hook, Overview())
        return replace(state, maintenance=self._hook.sentinel_agent.show_refresh())

    def _release(self, state: ClusterState, ends_pause: bool) -> dict[str, str]:
        pod = self._hook.sentinel_agent.release_pod(ends_pause)
        return {"result": messages.WHY_REPLACED.format(unit=state.unit(pod))}
