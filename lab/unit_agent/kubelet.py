"""Simulates the kubelet's probes and container restarts for one unit."""

import os
import signal
import time

from lab.kubernetes.objects import POD_GRACE_S, Object
from lab.kubernetes.objects import now as api_time
from lab.unit_agent.state import Host, State

RESTART_BACKOFF_S = (0.0, 10.0, 20.0, 40.0, 80.0, 160.0, 300.0)
BACKOFF_RESET_S = 600.0
CHECK_FAILURE_S = 30.0
"""Time for which a failing Pebble check of the charm container still counts as up: 3 at 10 s."""
LIVENESS_FAILURE_S = CHECK_FAILURE_S + 15.0 + POD_GRACE_S
"""Time until a charm container without a uniter is killed.

Three liveness probes at 5 s follow the checks. Juju's agent then ignores SIGTERM.
"""


class Kubelet:
    """Restarts a unit's containers and tracks pod readiness."""

    def __init__(self, host: Host, state: State) -> None:
        self._host = host
        self._state = state
        self._model = state.model
        self._deaths: dict[str, tuple[int, float]] = {}
        self._up_at = 0.0
        self._probed = (0, False)
        self._checked_at = 0.0
        self._started: dict[str, str] = {}

    def begin(self) -> None:
        """Reset the restart and probe state for a new pod."""
        self._deaths.clear()
        self._started = dict.fromkeys(("charm", *self._state.up().workloads), api_time())
        self._up_at, self._probed = self._model.clock(), (0, False)
        self._checked_at = time.monotonic() + CHECK_FAILURE_S
        self._host.call_later(CHECK_FAILURE_S, self._host.cluster.schedule_routing)

    def container_statuses(self) -> list[Object]:
        """Return the pod's ``containerStatuses``; only the charm container has a probe."""
        is_ready = self._state.ready or time.monotonic() < self._checked_at
        return [
            {"name": name, "state": {"running": {"startedAt": at}}}
            | {"ready": is_ready or name != "charm", "image": "", "imageID": "", "restartCount": 0}
            for name, at in self._started.items()
        ]

    def is_pod_ready(self) -> bool:
        """Return whether every container of the pod passes its readiness probe.

        With ``probe_s``, return the result of the last periodic probe. The first probe always
        passes, because it runs before the agent reports that the charm has not started.
        Source: Juju, worker/caasprober and worker/uniter/probe.go.
        """
        if self._state.pod is None:
            return False
        every_s = self._model.settings.probe_s
        if not every_s:
            return self._is_ready_now()
        number = int((self._model.clock() - self._up_at) / every_s)
        if number == 0:
            return True
        if self._probed[0] != number:
            self._probed = (number, self._is_ready_now())
        return self._probed[1]

    def _is_ready_now(self) -> bool:
        return self._state.ready and all(
            watcher.is_ready() for watcher in self._state.watchers.values()
        )

    def container_died(self, name: str, returncode: int) -> None:
        """Restart a container: immediately the first time, then with exponential backoff."""
        pod = self._state.pod
        if pod is None:
            return
        self._state.log("WARNING", "kubelet", f"container {name} ended with {returncode}")
        self._host.cluster.schedule_routing()
        count, last = self._deaths.get(name, (0, 0.0))
        now = time.monotonic()
        count = 0 if now - last > BACKOFF_RESET_S else count
        self._deaths[name] = (count + 1, now)
        delay = RESTART_BACKOFF_S[min(count, len(RESTART_BACKOFF_S) - 1)]

        def restart() -> None:
            if self._state.pod is pod and self._state.end is None:
                pod.restart_container(name)
                self._started[name] = api_time()
                self._host.cluster.schedule_routing()
                if name == "charm":
                    with self._model.lock:
                        self._state.charm_died = True
                        self._model.touch()
                    if self._state.has_exited:
                        self.schedule_liveness_kill()

        self._host.call_later(delay, restart)

    def schedule_liveness_kill(self) -> None:
        """Schedule the liveness kill of a charm container whose uniter never started."""
        pod = self._state.pod

        def kill() -> None:
            if self._state.pod is pod and self._state.end is None:
                self.kill_container("charm")

        self._host.call_later(LIVENESS_FAILURE_S, kill)

    def kill_container(self, name: str) -> None:
        """Kill a container that fails its liveness probe."""
        pod = self._state.pod
        if pod is not None and (processes := pod.processes(name)):
            self._state.log("WARNING", "kubelet", f"container {name} failed liveness probe")
            os.kill(processes[0][0], signal.SIGKILL)
