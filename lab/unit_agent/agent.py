"""Lifecycle of a unit's agent and its successive pods."""

import signal
import threading
import time
from dataclasses import replace
from pathlib import Path

from lab import forking, resolver
from lab.kubernetes.objects import Object, is_expired
from lab.model import Hook, ModelError, Status, Unit
from lab.pebble_watcher import Watcher
from lab.pods import Pod
from lab.unit_agent.dispatch import Dispatch
from lab.unit_agent.kubelet import Kubelet
from lab.unit_agent.probes import ProbeServer
from lab.unit_agent.spec import pod_spec
from lab.unit_agent.state import GRACE_S, Deletion, Host, State
from lab.unit_agent.uniter import Uniter
from lab.unit_agent.unpacking import archive_of, unpack

LATE_DEPARTED_S = 1.0


class Agent:
    """Manages one unit across pod restarts."""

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
        """The current pod, if any."""
        return self._state.pod

    @property
    def ready(self) -> bool:
        """Whether the ``start`` hook has succeeded in the current pod."""
        return self._state.ready

    def container_statuses(self) -> list[Object]:
        """Return the ``containerStatuses`` of the current pod."""
        return self._kubelet.container_statuses()

    def is_pod_ready(self) -> bool:
        """Return whether every container of the pod passes its readiness probe."""
        return self._kubelet.is_pod_ready()

    def start(self) -> None:
        """Start the agent's thread, which creates the first pod."""
        self._thread.start()

    def delete_pod(self, graceful: bool, hold_s: float, grace_s: float = GRACE_S) -> None:
        """Delete the pod; a new one comes up after ``hold_s`` seconds.

        Args:
            graceful: send SIGTERM to all containers and run the ``stop`` hook, like ``kubectl
                delete pod``. Otherwise kill everything, like a power failure.
            grace_s: time between SIGTERM and SIGKILL, which also limits the ``stop`` hook.
        """
        with self._model.lock:
            pod = self._state.pod
            if pod is None or self._state.end is not None:
                raise ModelError(f"the pod of {self.unit.name} is not up")
            self._state.end = Deletion(graceful, hold_s)
            if graceful:
                objects = self._host.cluster.objects
                if not is_expired(objects.get("pods", self.unit.pod)):
                    objects.mark_terminating(self.unit.pod)
                self._ending = threading.Thread(
                    target=pod.terminate, args=(grace_s, self._agent_done), daemon=True
                )
                self._ending.start()
                self._dispatch.send_signal(signal.SIGTERM)
            else:
                self._state.lost = True
                self._state.log("INFO", "kubelet", "the pod is lost, and its network silent")
            self._model.touch()
            self._host.cluster.schedule_routing()
        if not graceful:
            pod.kill()

    def return_pod(self) -> None:
        """Start the replacement pod now, skipping the remaining delay."""
        with self._model.lock:
            if self._state.pod is not None and self._state.end is None:
                raise ModelError(f"the pod of {self.unit.name} is up")
            self._returned.set()

    def set_connected(self, connected: bool) -> None:
        """Record whether the pod can reach the controller.

        On reconnection the uniter restarts: it runs ``start`` and replays all Pebble events.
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
        """Restart the uniter, as after a controller restart."""
        with self._model.lock:
            if self.is_up and self._state.connected:
                self._uniter.restart_worker()
                self._model.touch()

    def set_frozen(self, frozen: bool) -> None:
        """Record whether the pod, and thus the agent, is frozen."""
        with self._model.lock:
            self._state.frozen = frozen
            self._update_presence()

    @property
    def is_up(self) -> bool:
        """Whether the pod exists and is not terminating."""
        return self._state.pod is not None and self._state.end is None

    def _update_presence(self) -> None:
        up = self._state.pod is not None and not self._state.lost
        self._model.leases.set_present(
            self.unit, up and self._state.connected and not self._state.frozen
        )
        self._uniter.update_agent_status()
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
                self._clean_up_pod()
                hold_s = end.hold_s
        except Exception as e:
            # Report the crash; otherwise the unit would hang without explanation.
            self._state.log(
                "ERROR", "juju.worker.uniter", f"agent of {self.unit.name} ended: {e!r}"
            )
            self.unit.agent = Status("lost", repr(e))
            self._model.notify_watchers()
            raise

    def _wait_for_pod(self, hold_s: float) -> None:
        # The hold time and the pod's start-up time overlap rather than add up.
        start_s = time.monotonic() + max(hold_s, self._model.settings.pod_start_s)
        if self._model.settings.unpacks:
            # Build the archive during the delay, since a real controller already has it.
            archive_of(Path(self._model.apps[self.unit.app].charm_dir))
        self._returned.wait(max(0.0, start_s - time.monotonic()))

    def _start_pod(self) -> None:
        unit, model = self.unit, self._model
        with model.lock:
            spec = pod_spec(self._host, unit)
            interrupted, self._state.interrupted = self._state.interrupted, None
        if model.settings.unpacks:
            # Unpack to disk: the pod's other files are on tmpfs, where fsync costs nothing.
            unpacked = self._host.model_dir / "unpacked" / unit.pod
            unpack(archive_of(spec.charm_dir), unpacked)
            spec = replace(spec, charm_dir=unpacked)
        pod = Pod(spec, self._network)
        pod.prepare_files()
        if forking.is_enabled():
            forking.install(pod.tools_dir)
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
            self._uniter.introduce()
            if self._state.has_exited:
                self._kubelet.schedule_liveness_kill()
            self._probes = ProbeServer(pod, lambda: not self._state.has_exited)
            for name in (container.name for container in spec.containers):
                path = pod.pebble_socket(name)
                self._state.watchers[name] = Watcher(
                    name,
                    path,
                    self._post,
                    self._kubelet.kill_container,
                    lambda: self._state.frozen,
                )
            self._update_presence()
        for watcher in self._state.watchers.values():
            watcher.start()
        self._host.pods_changed(unit.app)
        # The pod may have been deleted while it started.
        self._host.cluster.changed()

    def _stop(self) -> None:
        """Run the ``stop`` hook while the workload containers terminate."""
        self._state.ready = False
        self._stop_watchers()
        self._uniter.stop()

    def _clean_up_pod(self) -> None:
        """Wait for the pod to terminate and clean up, so two pods never share a volume."""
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
        """Mark the unit dead, and delete its pod once no unit of the application is dying."""
        unit, model = self.unit, self._model
        with model.lock:
            unit.life = "dead"
            model.touch()
            app = model.apps[unit.app]
            while any(other.life == "dying" for other in app.units.values()):
                model.work.wait()
        if model.settings.departed == "late":
            self._host.call_later(LATE_DEPARTED_S, lambda: model.relations.leave_scopes(unit))
        self._stop_watchers()
        self._close_probes()
        self._state.up().terminate(GRACE_S)
        self._clean_up_pod()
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
