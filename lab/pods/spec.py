"""Pod and container specs, process results and volumes."""

import fcntl
import os
import shutil
import struct
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from resource import struct_rusage

from lab import sandbox
from lab.images import Image

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
CHARM = "charm"
PYTHON_BIN = "/charm/python/bin"
"""Directory of the base's ``python3`` in the charm container; ahead of the host's on PATH."""
JUJU_UID = 170
"""The user and group of a charm with ``charm-user: non-root``."""
IDENTITIES = "/charm/etc/pebble/identities.yaml"
"""The file that makes such a charm an administrator of each Pebble."""


class PodError(Exception):
    """An operation on a pod or container failed."""


@dataclass(frozen=True)
class Mount:
    """A bind mount from the controller's file system into a container."""

    source: Path
    target: str


@dataclass(frozen=True)
class ContainerSpec:
    """A workload container.

    Attributes:
        env: environment for Pebble, in addition to Juju's variables.
        index: position in name order; Pebble listens on port 38813 + index.
        image: root file system; None for the host's.
        memory_mb: memory limit; 0 for that of the pod's spec.
    """

    name: str
    mounts: tuple[Mount, ...] = ()
    env: Mapping[str, str] = field(default_factory=dict)
    index: int = 0
    image: Image | None = None
    memory_mb: int = 0


@dataclass(frozen=True)
class PodSpec:
    """Everything needed to start a pod.

    Attributes:
        name: pod name and host name, such as ``app-0``.
        hosts: the pod's own names in /etc/hosts, FQDN first.
        charm_dir: the unpacked charm; each pod gets a writable overlay of it.
        python_dir: environment with the base's ``bin/python3``; None for the host's Python.
        tools: names of the hook tools.
        mounts: storage mounts of the charm container.
        log_dir: directory for container logs; by default they are deleted with the pod.
        account: directory with the service account files, if any.
        memory_mb: memory limit per workload container; 0 for no limit.
        charm_uid: the user and group of hooks.
        boot_id: the boot ID of the pod's node; empty for the host's.
    """

    name: str
    app: str
    model: str
    hosts: tuple[str, ...]
    containers: tuple[ContainerSpec, ...]
    charm_dir: Path
    tools: tuple[str, ...] = ()
    mounts: tuple[Mount, ...] = ()
    log_dir: Path | None = None
    python_dir: Path | None = None
    memory_mb: int = 0
    account: Path | None = None
    charm_uid: int = 0
    boot_id: str = ""

    @property
    def unit_tag(self) -> str:
        """The unit's name in paths, such as ``unit-app-0``."""
        return f"unit-{self.name}"


@dataclass(frozen=True)
class Finished:
    """Result of a completed process.

    Attributes:
        usage: resource usage of the process and its reaped children.
    """

    returncode: int
    stdout: str
    stderr: str
    usage: struct_rusage


DISK_MB = 1024


class Volume:
    """A persistent volume, backed by a directory that outlives pods.

    Like a newly provisioned volume, it is owned by root with mode 0755 and has ``lost+found``.
    """

    def __init__(self, name: str, size_mb: int | None = None) -> None:
        """Create the volume, optionally limited to ``size_mb`` MiB."""
        self.path = sandbox.RUN / "volumes" / name
        self.path.mkdir(parents=True)
        self._limited = size_mb is not None
        if self._limited:
            sandbox.mount("volume", self.path, "tmpfs", data=f"size={size_mb}m,mode=0755")
        (self.path / "lost+found").mkdir(mode=0o700)

    def grow(self, size_mb: int) -> None:
        """Resize the mounted file system, if it has a size."""
        if self._limited:
            sandbox.mount("volume", self.path, flags=sandbox.MS_REMOUNT, data=f"size={size_mb}m")

    def remove(self) -> None:
        if self._limited:
            sandbox.umount(self.path)
        shutil.rmtree(self.path)

    def attach(self) -> None:
        """Prepare the volume for a new pod. A plain directory needs no preparation."""

    def empty(self) -> None:
        """Delete all files."""
        for path in self.path.iterdir():
            if path.name == "lost+found":
                continue
            if path.is_dir() and not path.is_symlink():
                shutil.rmtree(path)
            else:
                path.unlink()

    def save(self, snapshot: Path) -> None:
        """Copy the files, with their owners, modes and times, to a new directory."""
        self.attach()
        self._run("cp", "-aT", str(self.path), str(snapshot))

    def restore(self, snapshot: Path) -> None:
        """Replace the files with those that ``save`` has copied, and flush them to the disk."""
        self.attach()
        self.empty()
        self._run("cp", "-aT", str(snapshot), str(self.path))
        self._run("sync", "--file-system", str(self.path))

    @staticmethod
    def _run(*command: str) -> None:
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode:
            raise OSError(f"{command[0]}: {done.stderr.strip()}")


class Disk(Volume):
    """A volume on a loop device, for simulating power failures.

    Data in the page cache is lost. Data that reached the device survives, as on a disk without a
    write cache.
    """

    _EXT4_IOC_SHUTDOWN = 0x8004587D
    _NO_LOG_FLUSH = struct.pack("I", 2)
    """Shut down without flushing data or the journal."""

    def __init__(self, name: str, size_mb: int | None = None) -> None:
        """Create and mount an ext4 image of ``size_mb`` MiB.

        Raises:
            OSError: loop devices are unavailable or not permitted.
        """
        self.path = sandbox.RUN / "volumes" / name
        self.path.mkdir(parents=True)
        self._image = sandbox.RUN / "disks" / name
        self._image.parent.mkdir(exist_ok=True)
        with self._image.open("wb") as file:
            file.truncate((size_mb or DISK_MB) << 20)
        self._run("mkfs.ext4", "-q", "-m", "0", str(self._image))
        self._has_power = False
        self.attach()

    def grow(self, size_mb: int) -> None:
        raise PodError("the lab does not grow a volume on a loop device")

    def lose_power(self) -> None:
        """Shut the file system down without flushing, even in the middle of a write."""
        self._has_power = False
        fd = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(fd, self._EXT4_IOC_SHUTDOWN, self._NO_LOG_FLUSH)
        finally:
            os.close(fd)

    def attach(self) -> None:
        """Remount the disk after a power failure. It must not be in use."""
        if self._has_power:
            return
        if self.path.is_mount():
            self._run("umount", str(self.path))
            # While another mount namespace holds the file system that was shut down, mounting the
            # same image would return that one.
            copy = f"{self._image}.new"
            self._run("cp", "--sparse=always", str(self._image), copy)
            Path(copy).replace(self._image)
        self._run("mount", "-o", "loop", str(self._image), str(self.path))
        self._has_power = True

    def remove(self) -> None:
        self._run("umount", str(self.path))
        self.path.rmdir()
        self._image.unlink()
