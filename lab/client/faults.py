"""Fault injection: kills, freezes, network partitions and disk faults."""

from collections.abc import Sequence

from lab.client.errors import LabError
from lab.client.exec import Exec


class Faults(Exec):
    """The fault injection methods of ``Model``."""

    def kill_process(self, unit: str, container: str, match: str) -> int:
        """SIGKILL all processes whose command line contains ``match``; return the count."""
        return self._request("kill_process", unit=unit, container=container, match=match)

    def oom(self, unit: str, container: str) -> None:
        """Simulate an OOM kill of a workload container.

        All its processes die, including Pebble. Only files on volumes survive.
        """
        self._request("oom", unit=unit, container=container)

    def resize_memory(self, unit: str, memory_mb: int) -> None:
        """Change the memory limit of a pod's workload containers, like an in-place pod resize.

        Nothing restarts, and no hook runs. A replacement pod has the model's ``memory_mb`` again.
        If a container cannot shrink that far, this raises LabError, and its next start has the
        new limit.
        """
        self._request("resize_memory", unit=unit, memory_mb=memory_mb)

    def kill_pod(
        self, unit: str, graceful: bool = False, hold_s: float = 0.0, grace_s: float = 30.0
    ) -> None:
        """Delete a pod. Its replacement starts after ``hold_s``, with a new address.

        Args:
            graceful: send SIGTERM to all containers and run the ``stop`` hook, like ``kubectl
                delete pod``. Otherwise kill everything at once; the node keeps its page cache.
            grace_s: time between SIGTERM and SIGKILL; at most 2 s in a forced deletion. If
                ``stop`` is interrupted, the new pod reruns it before ``start`` and skips
                ``upgrade-charm``.
        """
        self._request("kill_pod", unit=unit, graceful=graceful, hold_s=hold_s, grace_s=grace_s)

    def return_pod(self, unit: str) -> None:
        """Start a killed pod's replacement now, skipping the rest of ``hold_s``."""
        self._request("return_pod", unit=unit)

    def pids(self, unit: str, container: str, match: str = "") -> list[int]:
        """Return the PIDs of the processes whose command line contains ``match``.

        The PIDs are valid in processes started by ``spawn``, where ``/proc/PID/root`` is the
        container's root. The container's init comes first if it matches.
        """
        return self._request("pids", unit=unit, container=container, match=match)

    def slow_disk(
        self, unit: str, container: str, match: str, seconds: float, delay_s: float
    ) -> None:
        """Add ``delay_s`` to each write and fdatasync on a process's open files.

        Targets the first process whose command line contains ``match``. Blocks for ``seconds``.

        Raises:
            LabError: strace is missing or not permitted.
        """
        program = (
            # readlink skips descriptors that are closed in the meantime.
            "files=$(readlink /proc/$0/fd/* | grep -v ^/dev/ | sed -n 's|^/|-P /|p') && "
            "exec timeout $1 strace -f -q -o /dev/null -p $0 $files "
            "-e trace=write,fdatasync -e inject=write,fdatasync:delay_enter=$2"
        )
        pid = self.pids(unit, container, match)[0]
        argv = ["sh", "-c", program, str(pid), str(seconds), f"{delay_s * 1e6:.0f}"]
        code, stderr = self._run_in_sandbox(argv, timeout_s=seconds + 30)
        # 124: ``timeout`` expired; 0: the traced process exited first.
        if code not in (0, 124):
            raise LabError(f"the disk could not be slowed: {stderr or code}")

    def slow_fork(
        self, unit: str, container: str, match: str, seconds: float, delay_s: float
    ) -> None:
        """Stall a process for ``delay_s`` on each fork, as if it used a lot of memory.

        Targets the first process whose command line contains ``match``. Blocks for ``seconds``.

        Raises:
            LabError: strace is missing or not permitted.
        """
        calls = "clone,clone3,fork"
        inject = f"inject={calls}:delay_exit={delay_s * 1e6:.0f}"
        pid = self.pids(unit, container, match)[0]
        strace = ["strace", "-q", "-o", "/dev/null", "-p", str(pid), "-e", f"trace={calls}"]
        argv = ["timeout", str(seconds), *strace, "-e", inject]
        code, stderr = self._run_in_sandbox(argv, timeout_s=seconds + 30)
        if code not in (0, 124):
            raise LabError(f"fork could not be delayed: {stderr or code}")

    def kill_on_a_busy_disk(self, unit: str, container: str, match: str, after_s: float) -> None:
        """Block a process's fsync calls for ``after_s``, then SIGKILL it.

        Targets the first process whose command line contains ``match``.

        Raises:
            LabError: strace is missing or not permitted.
        """
        program = (
            "{ strace -f -q -o /dev/null -p $0 "
            "-e trace=fsync,fdatasync -e inject=fsync,fdatasync:delay_enter=60000000 & } && "
            # Kill strace too, or it keeps the delayed process from exiting.
            "sleep $1 && kill -0 $! && kill -9 $0 $!"
        )
        pid = self.pids(unit, container, match)[0]
        code, stderr = self._run_in_sandbox(
            ["sh", "-c", program, str(pid), f"{after_s:.2f}"], timeout_s=30
        )
        if code:
            raise LabError(f"the disk could not be kept busy: {stderr or code}")

    def freeze(self, unit: str, container: str | None = None, match: str | None = None) -> None:
        """SIGSTOP a whole pod, one container, or the processes matching ``match``."""
        self._request("freeze", unit=unit, container=container, match=match)

    def thaw(self, unit: str, container: str | None = None, match: str | None = None) -> None:
        """Undo ``freeze`` with the same arguments."""
        self._request("thaw", unit=unit, container=container, match=match)

    def cut(self, unit: str, others: Sequence[str] = (), direction: str | None = None) -> None:
        """Partition a unit's pod from the network by silently dropping packets.

        Args:
            others: drop only the traffic between this unit and these units.
            direction: ``in`` or ``out``; both by default. A full partition (no ``others``, both
                directions) also disconnects the unit agent from the controller.
        """
        self._request("cut", unit=unit, others=list(others), direction=direction)

    def heal(self, unit: str) -> None:
        """Remove all network partitions of a unit's pod."""
        self._request("heal", unit=unit)

    def restart_controller(self) -> None:
        """Simulate a Juju controller restart: all unit agents reconnect."""
        self._request("restart_controller")

    def resolved(self, unit: str) -> None:
        """Retry a failed hook immediately."""
        self._request("resolved", unit=unit)

    def elect(self, unit: str) -> None:
        """Make a unit the leader of its application."""
        self._request("elect", unit=unit)

    def update_status(self, unit: str) -> None:
        """Schedule update-status to run after the unit's pending hooks."""
        self._request("update_status", unit=unit)

    def fill_disk(self, unit: str, storage: str) -> int:
        """Fill a volume completely. Requires the ``storage_mb`` setting."""
        return self._request("fill_disk", unit=unit, storage=storage)

    def empty_disk(self, unit: str, storage: str) -> None:
        """Wipe a volume, as if it had been replaced."""
        self._request("empty_disk", unit=unit, storage=storage)

    def volume_path(self, unit: str, storage: str) -> str:
        """Return a volume's directory for processes started by ``spawn``, even without a pod."""
        return self._request("volume_path", unit=unit, storage=storage)

    def snapshot_volume(self, unit: str, storage: str) -> str:
        """Take a snapshot of a volume, and return its name.

        A running pod is frozen meanwhile, so the snapshot has what a kill at that instant would
        leave. A terminating pod is waited for.
        """
        return self._request("snapshot_volume", unit=unit, storage=storage)

    def restore_volume(self, unit: str, storage: str, snapshot: str) -> None:
        """Replace a volume's files with a snapshot, after ``kill_pod`` with ``hold_s``.

        A terminating pod is waited for.

        Raises:
            LabError: the pod is up, or the snapshot does not exist.
        """
        self._request("restore_volume", unit=unit, storage=storage, snapshot=snapshot)

    def cut_power(self, units: Sequence[str], hold_s: float = 0.0) -> None:
        """Simulate a simultaneous power failure of the units' nodes.

        Writes that have not reached the disk are lost, and the next pods read a new boot ID.
        Other units are spared, even on the same node. Requires the ``disks`` setting.
        """
        self._request("cut_power", units=list(units), hold_s=hold_s)

    def free_disk(self, unit: str, storage: str) -> None:
        """Undo ``fill_disk``."""
        self._request("free_disk", unit=unit, storage=storage)
