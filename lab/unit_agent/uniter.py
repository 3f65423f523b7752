"""The uniter: runs a unit's hooks in order and handles their failures."""

import signal

from lab import resolver
from lab.model import Action, Hook, ModelError, Status
from lab.pods import PodError
from lab.tools import CommitError, HookContext
from lab.unit_agent.dispatch import Dispatch
from lab.unit_agent.state import Deletion, Host, State

WORKER_RESTART_S = 3.0


class Uniter:
    """Runs each hook that the resolver selects and records the outcome."""

    def __init__(self, host: Host, state: State, dispatch: Dispatch) -> None:
        self._host = host
        self._state = state
        self._unit = state.unit
        self._model = state.model
        self._dispatch = dispatch

    def serve(self) -> Deletion | None:
        """Run hooks until pod deletion is requested; return the request, or None if removed."""
        model, unit = self._model, self._unit
        while True:
            with model.lock:
                hook = None
                while hook is None:
                    if self._state.end is not None:
                        return self._state.end
                    now = model.clock()
                    if self._state.charm_died:
                        self._state.charm_died = False
                        self.restart_worker()
                    elif (
                        self._state.connected
                        and not self._state.frozen
                        and not self._state.has_exited
                        and now >= self._state.pause_until
                    ):
                        hook = resolver.next_hook(model, unit, self._state.events, now)
                        if hook is None and resolver.is_finished(unit):
                            return None
                    if hook is None:
                        self.update_agent_status()
                        model.work.wait(self._wait_timeout(now))
                unit.in_hook = True
            try:
                self._run_hook(hook)
            finally:
                unit.in_hook = False
                model.notify_watchers()

    def _wait_timeout(self, now: float) -> float | None:
        unit = self._unit
        if not self._state.connected or self._state.frozen or self._state.has_exited:
            return None
        deadlines = [unit.update_status_at]
        if unit.failed is not None:
            deadlines = [unit.retry_at]
        if now < self._state.pause_until:
            deadlines.append(self._state.pause_until)
        # Cap the timeout, because the next deadline may be infinite.
        return max(0.0, min(min(deadlines) - now, 3600.0))

    def update_agent_status(self) -> None:
        """Update the agent status between hooks."""
        unit = self._unit
        if self._state.pod is None or self._state.lost:
            status = Status("allocating" if not unit.delivered.installed else "lost", "no pod")
        elif not self._state.connected or self._state.frozen or self._state.has_exited:
            status = Status("lost", "agent is not communicating with the server")
        elif unit.failed is not None:
            kind = "action" if unit.failed.kind == "action" else "hook"
            status = Status("error", f'{kind} failed: "{unit.failed.name}"')
        else:
            status = Status("idle")
        if (status.current, status.message) != (unit.agent.current, unit.agent.message):
            unit.agent = status
            self._model.notify_watchers()

    def _run_hook(self, hook: Hook) -> None:
        """Run a hook, then commit its changes or record its failure."""
        model, unit = self._model, self._unit
        action = next((a for a in unit.actions if a.id == hook.action_id), None)
        with model.lock:
            self._state.events = [event for event in self._state.events if event != hook]
            if hook.remote_unit and hook.relation_id is not None:
                self._state.members.pop((hook.relation_id, hook.remote_unit), None)
        rc, context = self._dispatch.execute(hook, action)
        with model.lock:
            if rc != 0 and (self._state.end is not None or self._is_charm_dead(rc)):
                self._hook_interrupted(hook, action)
                return
            if rc == 0 and context is not None:
                try:
                    if not self._state.connected:
                        raise CommitError("connection is shut down")
                    context.commit()
                    self._host.cluster.schedule_routing()
                except (CommitError, ModelError) as e:
                    source = "juju.worker.uniter.context"
                    self._state.log(
                        "ERROR", source, f"cannot write the changes of {hook.name}: {e}"
                    )
                    rc = 1
            if action is not None:
                self._finish_action(action, rc, context)
            elif rc == 0:
                resolver.committed(model, unit, hook)
                if hook.kind == "start":
                    self._state.ready = True
                    self._host.pods_changed(unit.app)
                if watcher := self._state.watchers.get(hook.workload):
                    watcher.done(hook)
            else:
                self._hook_failed(hook, rc)

    def _is_charm_dead(self, rc: int) -> bool:
        """Return whether a hook was killed because the charm container died."""
        pod = self._state.pod
        if rc != -signal.SIGKILL:
            return False
        try:
            return pod is None or not pod.processes("charm")
        except PodError:
            return True

    def _hook_interrupted(self, hook: Hook, action: Action | None) -> None:
        """Handle a hook that was killed with its pod or container."""
        if action is not None:
            self._finish_action(action, 1, None)
            return
        if hook.workload:
            return
        if self._state.end is None:
            # Only the container died, so retry the hook in the same pod.
            resolver.failed(self._model, self._unit, hook)
        elif not self._state.end.graceful:
            self._state.interrupted = hook

    def _hook_failed(self, hook: Hook, rc: int) -> None:
        model, unit = self._model, self._unit
        source = "juju.worker.uniter.operation"
        self._state.log("ERROR", source, f'hook "{hook.name}" failed: exit status {rc}')
        if rc in (-signal.SIGKILL, -signal.SIGTERM):
            # Juju treats these signals as an interruption and keeps the hook queued.
            if not unit.queue or unit.queue[0] != hook:
                unit.queue.appendleft(hook)
            self._state.pause_until = model.clock() + WORKER_RESTART_S
            return
        if hook.kind == "pebble-ready":
            if watcher := self._state.watchers.get(hook.workload):
                watcher.retry_ready()
            return
        if hook.workload:
            self.restart_worker()
            return
        resolver.failed(model, unit, hook)

    def _finish_action(self, action: Action, rc: int, context: HookContext | None) -> None:
        if context is None:
            action.status, action.message = "failed", "action terminated"
        elif rc != 0:
            action.status = "failed"
            action.message = action.message or f"exit status {rc}"
        else:
            action.status = "failed" if context.action_failed else "completed"
        action.results.setdefault("return-code", rc)
        self._unit.actions.remove(action)
        self._model.touch()

    def introduce(self) -> None:
        """Start the uniter of a new pod, unless its application is dying or the pod is outdated.

        Source: Juju 3.6 and 4.0, ``UnitIntroduction`` in the facade caasapplication.
        """
        unit = self._unit
        self._state.is_refused = self._model.apps[unit.app].removed and unit.delivered.installed
        if self._state.is_refused:
            text = f"failed to introduce pod {unit.pod}: application not provisioned"
            self._state.log("ERROR", "juju.cmd.containeragent", text)
        self._check_charm_version()

    def _check_charm_version(self) -> None:
        """Stop the uniter if its pod predates the last refresh, as Juju does.

        The agent keeps running and keeps its lease, and its probes keep their last results.
        Source: Juju 3.6 and 4.0, ``enforcedCharmModifiedVersion`` in worker/uniter/uniter.go.
        """
        own, latest = self._unit.charm_version, self._model.apps[self._unit.app].charm_version
        self._state.has_exited = own != latest or self._state.is_refused
        if own != latest:
            text = f"remote charm modified version ({latest}) does not match agent's ({own})"
            self._state.log("INFO", "juju.worker.uniter", text)

    def restart_worker(self) -> None:
        """Simulate a uniter restart: clear caches, queue ``start`` and replay Pebble events."""
        self._check_charm_version()
        self._state.pause_until = self._model.clock() + WORKER_RESTART_S
        self._state.members.clear()
        self._state.events.clear()
        resolver.queue_start(self._unit)
        for watcher in self._state.watchers.values():
            watcher.replay()

    def stop(self) -> None:
        """Run the ``stop`` hook in a terminating pod."""
        unit = self._unit
        # A dying unit runs ``stop`` as part of its removal, not on SIGTERM.
        alive = unit.delivered.started and unit.life == "alive" and unit.failed is None
        if alive and self._state.connected and not self._state.has_exited:
            hook = Hook("stop", "stop")
            rc, context = self._dispatch.execute(hook)
            if context is not None and rc != 0:
                # Juju has recorded the hook as started, and retries it in the next pod.
                self._state.interrupted = hook
            elif context is not None:
                try:
                    context.commit()
                except CommitError as e:
                    self._state.log("ERROR", "juju.worker.uniter.context", f"stop: {e}")
