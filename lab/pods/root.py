"""Assembles a container's root file system from an overlay and bind mounts."""

import itertools
import os
from dataclasses import dataclass
from pathlib import Path

from lab import sandbox
from lab.images import Image
from lab.memory import MemoryLimit
from lab.pods import charm_user
from lab.pods.spec import PYTHON_BIN, PodError, PodSpec

_DEVICES = ("null", "zero", "full", "random", "urandom", "tty")
_HIDDEN = ("/proc", "/sys", "/dev", "/run", "/tmp", "/var/tmp", "/boot", "/snap")
_BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
_KERNEL = ("proc", "sys", "dev")
ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
_NAME_FILES = ("hosts", "hostname", "resolv.conf", "nsswitch.conf")


@dataclass(frozen=True)
class NameFiles:
    """Contents of a container's name resolution files in /etc."""

    hosts: str
    hostname: str
    resolv_conf: str
    nsswitch_conf: str


def make_root(
    pod: PodSpec,
    name: str,
    base: Path,
    data: Path,
    tools: Path,
    names: NameFiles,
    limit: MemoryLimit | None,
) -> Path:
    """Mount a container's root file system and return its path.

    Args:
        name: the container's name.
        base: an empty directory for the container's writable layer.
        data: the pod's emptyDir.
        tools: directory with the pebble and hooktool binaries.
        limit: the cgroup of a workload container with a memory limit.
    """
    workload = next((spec for spec in pod.containers if spec.name == name), None)
    top = base / "root"
    top.mkdir(parents=True)
    image = None if workload is None else workload.image
    if image is not None and image.root != "/":
        overlay(Path(image.root), base, top)
        _apply_ownership(image, top)
    else:
        _mount_host_root(top, base)
    texts = (names.hosts, names.hostname, names.resolv_conf, names.nsswitch_conf)
    for directory in _KERNEL:
        (top / directory).mkdir(exist_ok=True)
    # lab-init binds this file into /proc, which only it can mount.
    (base / "boot_id").write_text(f"{pod.boot_id}\n" if pod.boot_id else _BOOT_ID.read_text())
    (base / "boot_id").chmod(0o444)
    (top / "etc").mkdir(exist_ok=True)
    for file, text in zip(_NAME_FILES, texts, strict=True):
        # Unlink first: the existing file may be a symlink.
        (top / "etc" / file).unlink(missing_ok=True)
        (top / "etc" / file).write_text(text)
    # Like the kubelet, share one hosts file per pod and rewrite it on each container start.
    shared = data.parent / "etc-hosts"
    shared.write_text(texts[0])
    _bind(shared, top, "/etc/hosts")
    for target, mode in (("tmp", "1777"), ("var/tmp", "1777"), ("run", "0755")):
        place = _resolve_in_root(top, target)
        place.mkdir(parents=True, exist_ok=True)
        sandbox.mount("tmpfs", place, "tmpfs", data=f"mode={mode}")
    (top / "run/lock").mkdir(mode=0o1777)
    _make_devices(top / "dev")
    read_only = sandbox.MS_RDONLY | sandbox.MS_NOSUID | sandbox.MS_NODEV | sandbox.MS_NOEXEC
    sandbox.mount("sysfs", top / "sys", "sysfs", read_only)
    if workload is None:
        _bind(tools, top, "/charm/bin", read_only=True)
        _bind(data / "containers", top, "/charm/containers")
        _bind(data / "juju", top, "/var/lib/juju")
        if pod.python_dir is not None:
            python = str(Path(PYTHON_BIN).parent)
            _bind(pod.python_dir, top, python, read_only=True)
            if pod.charm_uid:
                charm_user.expose_python(top, pod.python_dir)
        mounts = pod.mounts
    else:
        _bind(tools / "pebble", top, "/charm/bin/pebble", read_only=True)
        _bind(data / "containers" / name, top, "/charm/container")
        _expose_cgroup(top, limit)
        if pod.charm_uid:
            charm_user.write_identities(top, pod.charm_uid)
        mounts = workload.mounts
    if pod.account is not None:
        _bind(pod.account, top, ACCOUNT, read_only=True)
    for wanted in mounts:
        _bind(wanted.source, top, wanted.target)
    return top


def _expose_cgroup(top: Path, limit: MemoryLimit | None) -> None:
    """Show the container its own memory cgroup, or the file of cgroup v2 that says it has none."""
    place = top / "sys/fs/cgroup"
    sandbox.mount("tmpfs", place, "tmpfs", data="mode=0555")
    if limit is None:
        (place / "memory.max").write_text("max\n")
    else:
        source, target = limit.mount
        _bind(source, top, target, read_only=True)


def overlay(lower: Path, base: Path, target: Path) -> None:
    """Mount an overlay of ``lower`` at ``target``, with its writable layer in ``base``."""
    for name in ("upper", "work"):
        (base / name).mkdir(parents=True, exist_ok=True)
    # In a user namespace, overlayfs can only store its metadata in user xattrs.
    extra = "" if sandbox.in_host_user_namespace() else ",userxattr"
    data = f"lowerdir={_escape(lower)},upperdir={base / 'upper'},workdir={base / 'work'}{extra}"
    sandbox.mount("overlay", target, "overlay", data=data)


def _apply_ownership(image: Image, top: Path) -> None:
    """Apply the image's ownership and mode overrides."""
    for owned in image.owned:
        place = _resolve_in_root(top, owned.path)
        os.chown(place, owned.uid, owned.gid)
        place.chmod(owned.mode)


def _mount_host_root(top: Path, base: Path) -> None:
    """Mount the host's root at ``top``, hiding the state directories of host services."""
    if sandbox.in_host_user_namespace():
        overlay(Path("/"), base, top)
        _bind_host_mounts(top)
    else:
        _mount_rootless(top, base)
    for index, (path, uid, gid, mode) in enumerate(sandbox.machine().service_dirs):
        empty = base / f"empty-{index}"
        empty.mkdir()
        os.chown(empty, uid, gid)
        empty.chmod(mode)
        _bind(empty, top, path)


def _mount_rootless(top: Path, base: Path) -> None:
    """Emulate an overlay of / at ``top`` in rootless mode.

    In a user namespace, overlayfs rejects a lower directory that contains mount points, and cannot
    copy up a directory with an unmapped owner. So each subtree without mounts gets its own
    overlay, and the directories that containers write to are created in the upper layer
    beforehand.
    """
    mounted = _mount_points()
    numbers = itertools.count()

    def fill(directory: Path, target: Path) -> None:
        for entry in _entries(directory):
            path, place = directory / entry.name, target / entry.name
            if entry.is_symlink():
                place.symlink_to(os.readlink(path))
            elif not entry.is_dir():
                if directory != Path("/etc") or entry.name not in _NAME_FILES:
                    _bind(path, target, entry.name)
            elif str(path) in _HIDDEN:
                place.mkdir()
            elif any(point != path and point.is_relative_to(path) for point in mounted):
                place.mkdir()
                fill(path, place)
            else:
                place.mkdir()
                part = base / f"part-{next(numbers)}"
                if path.is_relative_to("/etc") or path.is_relative_to("/var"):
                    _copy_directories(path, part / "upper")
                overlay(path, part, place)

    sandbox.mount("tmpfs", top, "tmpfs", data="mode=0755")
    fill(Path("/"), top)
    for hidden in _HIDDEN:
        (top / hidden.lstrip("/")).mkdir(parents=True, exist_ok=True)


def _copy_directories(source: Path, target: Path) -> None:
    """Copy the readable directory structure of ``source``, without files."""
    for name, directories, _ in os.walk(source):
        for directory in directories:
            if not os.path.islink(os.path.join(name, directory)):
                (target / Path(name).relative_to(source) / directory).mkdir(parents=True)


def _entries(directory: Path) -> list[os.DirEntry[str]]:
    """List a directory, treating an unreadable one as empty."""
    try:
        with os.scandir(directory) as entries:
            return list(entries)
    except PermissionError:
        return []


def _mount_points() -> list[Path]:
    """Return the host's mount points, except / and those hidden from containers."""
    return [
        point
        for point in map(Path, sandbox.machine().mount_points)
        if point != Path("/") and not any(point.is_relative_to(place) for place in _HIDDEN)
    ]


def _escape(path: Path) -> str:
    """Escape a path for use in overlayfs mount options."""
    text = str(path)
    for character in "\\:,":
        text = text.replace(character, "\\" + character)
    return text


def _bind(source: Path, top: Path, target: str, *, read_only: bool = False) -> None:
    """Bind-mount ``source`` at ``target`` under the root ``top``, creating the mount point."""
    place = _resolve_in_root(top, target)
    if source.is_dir():
        place.mkdir(parents=True, exist_ok=True)
    else:
        place.parent.mkdir(parents=True, exist_ok=True)
        place.touch()
    sandbox.bind(source, place, read_only=read_only)


def _resolve_in_root(top: Path, target: str) -> Path:
    """Resolve ``target`` as if chrooted to ``top``.

    Normal resolution would follow an absolute symlink, such as /var/run, out of the container.
    """
    done, parts = Path("/"), [part for part in target.split("/") if part]
    for _ in range(1000):
        if not parts:
            return top / done.relative_to("/")
        part = parts.pop(0)
        done = done.parent if part == ".." else done / part
        here = top / done.relative_to("/")
        if here.is_symlink():
            link = os.readlink(here)
            done = Path("/") if link.startswith("/") else done.parent
            parts = [piece for piece in link.split("/") if piece not in ("", ".")] + parts
    raise PodError(f"{target} has too many symbolic links")


def _bind_host_mounts(top: Path) -> None:
    """Bind-mount the host's other file systems read-only; an overlay of / omits them."""
    for point in _mount_points():
        place = _resolve_in_root(top, str(point))
        if point.is_dir() and place.is_dir():
            sandbox.bind(point, place, read_only=True)


def _make_devices(dev: Path) -> None:
    """Populate /dev with the standard container devices."""
    sandbox.mount("tmpfs", dev, "tmpfs", sandbox.MS_NOSUID, "mode=0755")
    for name in filter(lambda name: Path("/dev", name).exists(), _DEVICES):
        (dev / name).touch()
        # Bind-mount the device, because mknod is not allowed in a user namespace.
        sandbox.bind(Path("/dev", name), dev / name)
    for name in ("pts", "shm"):
        (dev / name).mkdir()
    sandbox.mount("tmpfs", dev / "shm", "tmpfs", sandbox.MS_NOSUID, "mode=1777")
    options = "newinstance,ptmxmode=0666,mode=0620"
    sandbox.mount("devpts", dev / "pts", "devpts", sandbox.MS_NOSUID, options)
    links = {
        "ptmx": "pts/ptmx",
        "fd": "/proc/self/fd",
        "stdin": "/proc/self/fd/0",
        "stdout": "/proc/self/fd/1",
        "stderr": "/proc/self/fd/2",
    }
    for name, target in links.items():
        (dev / name).symlink_to(target)
