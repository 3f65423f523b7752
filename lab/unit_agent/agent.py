"""The life of a unit's pods, one after the other, and of the agent in them."""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from lab import resolver
from lab.model import Hook, ModelError, Status, Unit
from lab.pebble_watcher import Watcher
from lab.pods import Pod
from lab.unit_agent.dispatch import Dispatch
from lab.unit_agent.kubelet import Kubelet
from lab.unit_agent.probes import ProbeServer
from lab.unit_agent.spec import pod_spec
from lab.unit_agent.state import GRACE_S, End, Host, State
from lab.unit_agent.uniter import Uniter
from lab.unit_agent.unpacking import archive_of, unpack

LATE_DEPARTED_S = 1.0


class Agent:
    """The agent of one unit, from the unit's first pod to its last."""

    def __init__(self, host: Host, unit: Unit) -> None:
        self.unit = unit
        self._host = host
        self._model = host.model
        self._network = host.network
        self._state = State(unit, host.model)
        self._dispatch = Dispatch(self._state)
        self._kubelet = Kubelet(host, self._state)
        self._uniter = Uniter(host, self._state, self._dispatch)
        self._agent_done = threading.Event()
        self._returned = threading.Event()
        self._probes: ProbeServer | None = None
        self._ending: threading.Thread | None = None
        self._thread = threading.Thread(target=self._run, name=unit.name, daemon=True)

    @property
    def pod(self) -> Pod | None:
        """The pod; ``None`` while there is none."""
        return self._state.pod

    @property
    def ready(self) -> bool:
        """True from the commit of ``start`` in this pod until the pod ends."""
        return self._state.ready

    @property
    def started(self) -> Mapping[str, str]:
        """When each container of the pod was last started, as the API writes it."""
        return self._kubelet.started

    def is_pod_ready(self) -> bool:
        """Return whether every container of the pod passes its readiness probe."""
        return self._kubelet.is_pod_ready()

    def start(self) -> None:
        """Bring up the unit's first pod and go on from there."""
        self._thread.start()

    def end_pod(self, graceful: bool, hold_s: float, grace_s: float = GRACE_S) -> None:
        """Delete the pod; a new one comes up after ``hold_s`` seconds.

        Args:
            graceful: SIGTERM to all containers and ``stop``, as for ``kubectl delete pod``;
                otherwise everything is killed at once, as when a node loses power.
            hold_s: how long no new pod comes up.
            grace_s: after SIGTERM, the time until what still runs is killed, ``stop`` too.
        """
        with self._model.lock:
            pod = self._state.pod
            if pod is None or self._state.end is not None:
                raise ModelError(f"the pod of {self.unit.name} is not up")
            self._state.end = End(graceful, hold_s)
            if graceful:
                self._host.cluster.objects.mark_terminating(self.unit.pod)
                self._ending = threading.Thread(
                    target=pod.terminate, args=(grace_s, self._agent_done), daemon=True
                )
                self._ending.start()
                self._dispatch.signal(signal.SIGTERM)
            else:
                self._state.lost = True
                self._state.log("INFO", "kubelet", "the pod is lost, and its network silent")
            self._model.touch()
            self._host.cluster.look()
        if not graceful:
            pod.kill()

    def return_pod(self) -> None:
        """Bring up the next pod now, if one is held."""
        with self._model.lock:
            if self._state.pod is not None and self._state.end is None:
                raise ModelError(f"the pod of {self.unit.name} is up")
            self._returned.set()

    def set_connected(self, connected: bool) -> None:
        """Note that the pod's network to the controller is cut, or healed.

        Back again, the agent's worker starts anew: ``start``, then all that Pebble has to tell.
        """
        with self._model.lock:
            if connected == self._state.connected:
                return
            self._state.connected = connected
            if connected:
                self._uniter.restart_worker()
            else:
                self._state.log("INFO", "kubelet", "the pod is cut off, and its network silent")
            self._update_presence()

    def reconnect(self) -> None:
        """Start the agent's worker anew, as after a restart of the controller."""
        with self._model.lock:
            if self.is_up and self._state.connected:
                self._uniter.restart_worker()
                self._model.touch()

    def set_frozen(self, frozen: bool) -> None:
        """Note that the agent's own processes stand still, or run again."""
        with self._model.lock:
            self._state.frozen = frozen
            self._update_presence()

    @property
    def is_up(self) -> bool:
        """Whether there is a pod, and nobody has asked for its end."""
        return self._state.pod is not None and self._state.end is None

    def _update_presence(self) -> None:
        up = self._state.pod is not None and not self._state.lost
        self._model.leases.set_present(
            self.unit, up and self._state.connected and not self._state.frozen
        )
        self._uniter.show_idle()
        self._model.touch()

    def _run(self) -> None:
        hold_s = 0.0
        try:
            while True:
                self._wait_for_pod(hold_s)
                self._start_pod()
                self._returned.clear()
                end = self._uniter.serve()
                if end is None:
                    self._leave()
                    return
                if end.graceful:
                    self._stop()
                self._forget_pod()
                hold_s = end.hold_s
        except Exception as e:
            # Without its agent the unit would stay as it is with no hint why.
            self._state.log(
                "ERROR", "juju.worker.uniter", f"agent of {self.unit.name} ended: {e!r}"
            )
            self.unit.agent = Status("lost", repr(e))
            self._model.show()
            raise

    def _wait_for_pod(self, hold_s: float) -> None:
        # A pod that is held for longer than it takes to start is up at once after that.
        start_s = time.monotonic() + max(hold_s, self._model.settings.pod_start_s)
        if self._model.settings.unpacks:
            # Meanwhile, since Juju's controller has the archive already.
            archive_of(Path(self._model.apps[self.unit.app].charm_dir))
        self._returned.wait(max(0.0, start_s - time.monotonic()))

    def _start_pod(self) -> None:
        unit, model = self.unit, self._model
        with model.lock:
            spec = pod_spec(self._host, unit)
            interrupted, self._state.interrupted = self._state.interrupted, None
        if model.settings.unpacks:
            # Not among the pod's other files, which are in memory, where a sync costs nothing.
            unpacked = self._host.model_dir / "unpacked" / unit.pod
            unpack(archive_of(spec.charm_dir), unpacked)
            spec = replace(spec, charm_dir=unpacked)
        pod = Pod(spec, self._network)
        pod.prepare_files()
        self._dispatch.listen(pod)
        pod.on_death(self._kubelet.container_died)
        pod.start()
        self._network.set_name(unit.host, pod.ip)
        with model.lock:
            self._state.begin(pod)
            self._kubelet.begin()
            self._agent_done.clear()
            unit.address = pod.ip
            for storage in model.storages.values():
                storage.mounted = storage.mounted or storage.unit == unit.name
            resolver.pod_started(model, unit, interrupted)
            self._uniter.check_charm_version()
            if self._state.has_exited:
                self._kubelet.expect_no_agent()
            self._probes = ProbeServer(pod, lambda: not self._state.has_exited)
            for name in (container.name for container in spec.containers):
                path = pod.pebble_socket(name)
                self._state.watchers[name] = Watcher(
                    name,
                    path,
                    self._post,
                    self._kubelet.kill_container,
                    lambda: self._state.frozen,
                    lambda: model.settings.notices == "all",
                )
            self._update_presence()
        for watcher in self._state.watchers.values():
            watcher.start()
        self._host.pods_changed(unit.app)
        # The pod may have been deleted while it started.
        self._host.cluster.changed()

    def _stop(self) -> None:
        """Run ``stop`` while the workloads are ending, then let the pod end too."""
        self._state.ready = False
        self._stop_watchers()
        self._uniter.stop()

    def _forget_pod(self) -> None:
        """Wait until the pod has ended; its volumes must not have two pods at once."""
        self._state.ready = False
        self._stop_watchers()
        self._agent_done.set()
        self._close_probes()
        if self._ending is not None:
            self._ending.join()
            self._ending = None
        self._state.up().kill()
        self._network.drop_name(self.unit.host)
        with self._model.lock:
            self._state.pod = None
            self.unit.address = ""
            self._state.events.clear()
            self._update_presence()
            self._dispatch.close()
        self._host.cluster.drop_pod(self.unit)
        self._host.pods_changed(self.unit.app)

    def _leave(self) -> None:
        """End the pod of a unit that has run all its hooks, when its fellow leavers have too."""
        unit, model = self.unit, self._model
        with model.lock:
            unit.life = "dead"
            model.touch()
            app = model.apps[unit.app]
            while any(other.life == "dying" for other in app.units.values()):
                model.work.wait()
        if model.settings.departed == "late":
            self._host.later(LATE_DEPARTED_S, lambda: model.relations.leave_scopes(unit))
        self._stop_watchers()
        self._close_probes()
        self._state.up().terminate(GRACE_S)
        self._forget_pod()
        self._host.unit_gone(unit)

    def _close_probes(self) -> None:
        if self._probes is not None:
            self._probes.close()
            self._probes = None

    def _stop_watchers(self) -> None:
        for watcher in self._state.watchers.values():
            watcher.stop()
        self._state.watchers = {}

    def _post(self, hook: Hook) -> None:
        with self._model.lock:
            if hook not in self._state.events:
                self._state.events.append(hook)
                self._model.touch()
