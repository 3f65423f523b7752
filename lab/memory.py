"""Container memory limits, enforced with cgroups.

Since Kubernetes 1.28, an OOM kills every process in the container. cgroup v2 does this itself
(``memory.oom.group``). With v1 the kernel kills one process and the lab kills the rest.
Source: https://docs.kernel.org/admin-guide/cgroup-v2.html, and cgroup-v1/memory.html there.
"""

import contextlib
import os
import threading
from collections.abc import Callable
from pathlib import Path


class MemoryLimitError(Exception):
    """A memory cgroup cannot be created on this host."""


class MemoryLimit:
    """The memory cgroup of one container instance."""

    def __init__(self, group: str, name: str, limit_mb: int) -> None:
        """Create the cgroup.

        Args:
            group: the model's parent cgroup.
            name: the container's cgroup name, unique within the model.
            limit_mb: total limit in MiB, including swap.

        Raises:
            MemoryLimitError: the host does not allow it.
        """
        top, self._unified = _hierarchy()
        self._path = top / group / name
        try:
            if self._unified:
                (top / "cgroup.subtree_control").write_text("+memory")
                self._path.parent.mkdir(exist_ok=True)
                (self._path.parent / "cgroup.subtree_control").write_text("+memory")
            self._path.mkdir(parents=True)
            if self._unified:
                self._write("memory.oom.group", "1")
                if (self._path / "memory.swap.max").exists():
                    self._write("memory.swap.max", "0")
        except OSError as e:
            raise MemoryLimitError(f"memory cannot be limited here: {e}") from e
        self.resize(limit_mb)

    @property
    def mount(self) -> tuple[Path, str]:
        """The cgroup's directory, and where a container runtime shows it to the container."""
        return self._path, "/sys/fs/cgroup" if self._unified else "/sys/fs/cgroup/memory"

    def resize(self, limit_mb: int) -> None:
        """Set the limit, also while processes run.

        Raises:
            MemoryLimitError: cgroup v1 refuses a limit below what the processes use.
        """
        names = ["memory.max" if self._unified else "memory.limit_in_bytes"]
        with_swap = self._path / "memory.memsw.limit_in_bytes"
        try:
            if with_swap.exists():
                # The limit that includes swap may never be the lower one.
                is_raised = limit_mb << 20 > int(with_swap.read_text())
                names.insert(0 if is_raised else 1, with_swap.name)
            for name in names:
                self._write(name, str(limit_mb << 20))
        except OSError as e:
            raise MemoryLimitError(f"memory cannot be limited to {limit_mb} MiB: {e}") from e

    def add_process(self, pid: int, kill_all: Callable[[], None]) -> None:
        """Move a process, and thus its future children, into the cgroup.

        Args:
            pid: PID in the caller's namespace.
            kill_all: called from a thread after a cgroup v1 OOM, which kills only one process.
        """
        self._write("cgroup.procs", str(pid))
        if not self._unified:
            event_fd = os.eventfd(0, os.EFD_CLOEXEC)
            control = os.open(self._path / "memory.oom_control", os.O_RDONLY)
            self._write("cgroup.event_control", f"{event_fd} {control}")
            watcher = threading.Thread(
                target=self._wait, args=(event_fd, control, kill_all), daemon=True
            )
            watcher.start()

    def _wait(self, event_fd: int, control: int, kill_all: Callable[[], None]) -> None:
        # The eventfd fires on OOM, and also when the cgroup is removed.
        os.eventfd_read(event_fd)
        os.close(event_fd)
        os.close(control)
        if self._path.exists():
            kill_all()

    def remove(self) -> None:
        """Remove the cgroup after its processes have exited."""
        # A cgroup that is still busy is cleaned up when the model is destroyed.
        with contextlib.suppress(OSError):
            self._path.rmdir()

    def _write(self, name: str, text: str) -> None:
        (self._path / name).write_text(text)


def remove_cgroups(group: str) -> None:
    """Remove a model's remaining cgroups."""
    try:
        top = _hierarchy()[0] / group
    except MemoryLimitError:
        return
    with contextlib.suppress(OSError):
        for path in sorted(top.glob("*/")):
            path.rmdir()
        top.rmdir()


def _hierarchy() -> tuple[Path, bool]:
    """Return the memory cgroup mount point and whether it is cgroup v2."""
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        before, _, after = line.partition(" - ")
        point = Path(before.split()[4])
        kind, _, options = after.split()
        if kind == "cgroup" and "memory" in options.split(","):
            return point, False
        if kind == "cgroup2" and "memory" in (point / "cgroup.controllers").read_text().split():
            return point, True
    raise MemoryLimitError("memory cannot be limited here: no control groups for it are mounted")
