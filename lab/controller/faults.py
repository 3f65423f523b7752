"""Request handlers for fault injection and access to pods."""

import os
import signal
import subprocess
import uuid
from contextlib import nullcontext
from typing import Any

from lab import sandbox
from lab.controller.requests import Requests
from lab.model import ModelError
from lab.pods import Disk, Pod, Volume
from lab.pods.spec import PodError
from lab.unit_agent import SYSTEM_PATH

FILL_CHUNK = 1 << 20
LEADERSHIP_GUARANTEE_S = 30.0
TERMINATION_S = 45.0
SNAPSHOTS = sandbox.RUN / "snapshots"


class Faults(Requests):
    """Handlers that act on processes, pods, the network, disks and leadership."""

    def op_exec(
        self, unit: str, container: str, argv: list[str], stdin: str | None, timeout_s: float
    ) -> dict[str, Any]:
        """Run a command in a container."""
        pod = self._pod(unit)
        env = {"PATH": SYSTEM_PATH + ":/charm/bin", "LANG": "C.UTF-8", "TERM": "xterm"}
        if container != "charm":
            env["PEBBLE"] = "/charm/container/pebble"
            env["PEBBLE_SOCKET"] = "/charm/container/pebble.socket"
        try:
            done = pod.run(container, argv, env=env, stdin=stdin, timeout_s=timeout_s)
        except subprocess.TimeoutExpired as e:
            raise ModelError(f"{argv[0]} took longer than {timeout_s:g} s") from e
        return {"returncode": done.returncode, "stdout": done.stdout, "stderr": done.stderr}

    def _pod(self, unit: str) -> Pod:
        pod = self.controller.agent(unit).pod
        if pod is None:
            raise ModelError(f"the pod of {unit} is not up")
        return pod

    def op_pod_network(self, unit: str) -> str:
        """Return the path of a pod's network namespace, valid inside the sandbox."""
        pid = self._pod(unit).processes("charm")[0][0]
        return f"/proc/{pid}/ns/net"

    def op_outside_network(self) -> str:
        """Return the path of the network namespace for external clients."""
        return f"/proc/{os.getpid()}/fd/{self.controller.network.outside()}"

    def _matching(self, unit: str, container: str, match: str) -> list[int]:
        pids = [p for p, argv in self._pod(unit).processes(container) if match in " ".join(argv)]
        if not pids:
            raise ModelError(f"no process of {unit} in {container} matches {match!r}")
        return pids

    def op_pids(self, unit: str, container: str, match: str) -> list[int]:
        """Return the sandbox PIDs of the processes whose command line contains ``match``."""
        return self._matching(unit, container, match)

    def op_kill_process(self, unit: str, container: str, match: str) -> int:
        """SIGKILL all processes whose command line contains ``match``; return the count."""
        pids = self._matching(unit, container, match)
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        return len(pids)

    def op_oom(self, unit: str, container: str) -> None:
        """Simulate an OOM kill. Since Kubernetes 1.28 it kills the whole container."""
        pod = self._pod(unit)
        if container not in pod.workloads:
            raise ModelError(f"{unit} has no workload container {container}")
        pod.kill_container(container)

    def op_resize_memory(self, unit: str, memory_mb: int) -> None:
        """Change the memory limit of a running pod."""
        try:
            self._pod(unit).resize_memory(memory_mb)
        except PodError as e:
            raise ModelError(str(e)) from e

    def op_kill_pod(self, unit: str, graceful: bool, hold_s: float, grace_s: float) -> None:
        """Delete a pod. Its replacement starts after ``hold_s``."""
        self.controller.agent(unit).delete_pod(graceful, hold_s, grace_s)

    def op_return_pod(self, unit: str) -> None:
        """Start a killed pod's replacement now, skipping the remaining delay."""
        self.controller.agent(unit).return_pod()

    def op_freeze(self, unit: str, container: str | None, match: str | None) -> None:
        """SIGSTOP the matching processes, one container, or by default the whole pod."""
        pod = self._pod(unit)
        if match is not None:
            for pid in self._matching(unit, container or "charm", match):
                pod.freeze(pid=pid)
            return
        pod.freeze(container)
        if container is None:
            self.controller.agent(unit).set_frozen(True)

    def op_thaw(self, unit: str, container: str | None, match: str | None) -> None:
        """Resume frozen processes."""
        pod = self._pod(unit)
        if match is not None:
            for pid in self._matching(unit, container or "charm", match):
                pod.thaw(pid=pid)
            return
        pod.thaw(container)
        if container is None:
            self.controller.agent(unit).set_frozen(False)

    def op_cut(self, unit: str, others: list[str], direction: str | None) -> None:
        """Partition a pod, optionally only from ``others`` or in one direction."""
        pod = self._pod(unit)
        pods = [self._pod(name) for name in others] or None
        if direction is None:
            pod.cut(from_pods=pods)
        elif direction in ("in", "out"):
            pod.cut_one_way(direction, from_pods=pods)
        else:
            raise ModelError(f"direction is in or out, not {direction!r}")
        self.controller.agent(unit).set_connected(not pod.is_cut)

    def op_heal(self, unit: str) -> None:
        """Remove all network partitions of a pod."""
        self._pod(unit).heal()
        self.controller.agent(unit).set_connected(True)

    def op_restart_controller(self) -> None:
        """Make all unit agents reconnect, and write each StatefulSet again."""
        with self.model.lock:
            for app in self.model.apps.values():
                self.controller.cluster.rewrite_statefulset(app)
        for agent in list(self.controller.agents.values()):
            agent.reconnect()

    def op_resolved(self, unit: str) -> None:
        """Retry a failed hook now."""
        with self.model.lock:
            self.model.unit(unit).retry_at = self.model.clock()
            self.model.touch()

    def op_elect(self, unit: str) -> None:
        """Transfer leadership to a unit once the current leader is between hooks.

        Juju guarantees leadership for 30 s after ``is-leader``, which is longer than a hook takes.
        """
        with self.model.lock:
            app = self.model.unit(unit).app
            self.model.seen.wait_for(
                lambda: not self.model.leases.is_leader_in_hook(app), LEADERSHIP_GUARANTEE_S
            )
            # Look the unit up again: if it was removed meanwhile, its lease would never expire.
            self.model.leases.elect(self.model.unit(unit))

    def op_update_status(self, unit: str) -> None:
        """Make update-status due immediately."""
        with self.model.lock:
            self.model.unit(unit).update_status_at = self.model.clock()
            self.model.touch()

    def _volume(self, unit: str, storage: str) -> Volume:
        name = self.model.unit(unit).name
        for found in self.model.storages.values():
            if found.unit == name and storage in (found.name, found.id):
                return self.controller.volume(found)
        raise ModelError(f"{unit} has no storage {storage}")

    def op_fill_disk(self, unit: str, storage: str) -> int:
        """Fill a volume completely and return the number of bytes written."""
        path = self._volume(unit, storage).path
        if not self.model.settings.storage_mb:
            raise ModelError("fill-disk needs the setting storage_mb, before the unit is added")
        size = 0
        with (path / ".filled").open("wb", buffering=0) as file:
            for chunk in (FILL_CHUNK, 4096, 1):
                try:
                    while True:
                        size += file.write(b"\0" * chunk)
                except OSError:
                    # No room for another chunk; fill the rest with smaller ones.
                    continue
        return size

    def op_empty_disk(self, unit: str, storage: str) -> None:
        """Wipe a volume, as if it had been replaced."""
        self._volume(unit, storage).empty()

    def op_volume_path(self, unit: str, storage: str) -> str:
        """Return a volume's directory, valid inside the sandbox."""
        return str(self._volume(unit, storage).path)

    def op_snapshot_volume(self, unit: str, storage: str) -> str:
        """Copy a volume at one instant, and return the name of the copy."""
        volume, name = self._volume(unit, storage), uuid.uuid4().hex
        SNAPSHOTS.mkdir(exist_ok=True)
        with self.model.lock:
            pod = self._pod_unless_deleted(unit)
        with pod.paused() if pod else nullcontext():
            volume.save(SNAPSHOTS / name)
        return name

    def op_restore_volume(self, unit: str, storage: str, snapshot: str) -> None:
        """Replace the files of a volume that no pod uses with those of a snapshot."""
        if snapshot not in (each.name for each in SNAPSHOTS.glob("*")):
            raise ModelError(f"there is no snapshot {snapshot!r}")
        # The lock keeps the next pod from being scheduled meanwhile.
        with self.model.lock:
            if self._pod_unless_deleted(unit):
                raise ModelError(f"the pod of {unit} is up: kill it first, with a hold time")
            self._volume(unit, storage).restore(SNAPSHOTS / snapshot)

    def _pod_unless_deleted(self, unit: str) -> Pod | None:
        """Return a unit's pod, after waiting for the end of a terminating one. Needs the lock."""
        agent = self.controller.agent(unit)
        if not self.model.seen.wait_for(lambda: agent.is_up or not agent.pod, TERMINATION_S):
            raise ModelError(f"the pod of {unit} is still terminating")
        return agent.pod

    def op_cut_power(self, units: list[str], hold_s: float) -> None:
        """Simulate a power failure: discard unflushed writes and kill the units' pods."""
        with self.model.lock:
            storages = [s for s in self.model.storages.values() if s.unit in units]
        disks = [disk for disk in map(self.controller.volume, storages) if isinstance(disk, Disk)]
        if len(disks) < len(storages):
            raise ModelError("cut-power needs the setting disks, before the unit is added")
        # Stop replies first: an fsync that races with the shutdown can succeed without its data.
        for pod in [self._pod(unit) for unit in units]:
            pod.cut()
        for disk in disks:
            disk.lose_power()
        self.controller.cluster.nodes.reboot(units)
        for unit in units:
            self.controller.agent(unit).delete_pod(False, hold_s)

    def op_free_disk(self, unit: str, storage: str) -> None:
        """Delete the file written by ``fill_disk``."""
        (self._volume(unit, storage).path / ".filled").unlink(missing_ok=True)
