# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The root filesystem of a node's command, with the fixed paths of the workload containers."""

import shutil
import tempfile
from pathlib import Path

import constants as c
from tests.functional.helpers import agent_binary

VOLUMES = {c.CONFIG_DIR: "etc", c.STORAGE_DIR: "data", "/charm": "charm"}
"""The folders that all commands of a node share, and their names in the node's directory."""
_OPTIONAL = {"/etc/ssl": "ssl", "/sys": "sys", "/var/run": "run"}
"""Folders that are copied from the node's directory if a test has created them there."""
CGROUP = "cgroup"
"""A link in the node's directory to the memory cgroup that its commands see, if there is one."""
_PROGRAMS = ("bin", "sbin", "lib", "lib32", "lib64", "usr")
_ETC = ("passwd", "group", "hosts", "nsswitch.conf", "resolv.conf", "ld.so.cache")
_PATH = "/charm/shims:/usr/local/bin:/usr/bin:/bin"
# One mount command for all entries, because starting programs is the main cost.
_ENTER = 'mount --all --fstab "$0/fstab" && PATH="$PATH:/usr/sbin:/sbin" exec chroot "$0" "$@"'


def prepare(node: Path, image_root: str = "") -> list[str]:
    """Create a root filesystem for one command, and return the command prefix that enters it.

    The prefix must run in a new mount namespace.

    Args:
        node: the node's directory.
        image_root: the root of an image whose programs replace the host's.
    """
    root = Path(tempfile.mkdtemp(dir=node / "root"))
    root.chmod(0o755)
    mounts = {inside: node / name for inside, name in VOLUMES.items()}
    for folder in ("/dev", "/proc", "/etc/alternatives", *agent_binary.OUTPUT_FOLDERS):
        mounts[folder] = Path(folder)
    if (node / CGROUP).is_symlink():
        is_unified = (node / CGROUP / "memory.max").exists()
        mounts["/sys/fs/cgroup" if is_unified else "/sys/fs/cgroup/memory"] = node / CGROUP
    for name in _PROGRAMS:
        source = Path(image_root or "/", name)
        if source.is_symlink():
            (root / name).symlink_to(source.readlink())
        else:
            mounts[f"/{name}"] = source
    mounts = {inside: source for inside, source in mounts.items() if source.is_dir()}

    for folder in (*mounts, "/tmp", str(Path(c.AGENT).parent)):
        Path(f"{root}{folder}").mkdir(parents=True, exist_ok=True)
    Path(f"{root}{c.AGENT}").touch()
    mounts[c.AGENT] = agent_binary.path()
    for name in _ETC:
        if Path("/etc", name).exists():
            shutil.copyfile(f"/etc/{name}", root / "etc" / name)
    for inside, name in _OPTIONAL.items():
        if (node / name).is_dir():
            shutil.copytree(node / name, f"{root}{inside}", symlinks=True, dirs_exist_ok=True)

    lines = [_bind(str(source), f"{root}{inside}") for inside, source in mounts.items()]
    (root / "fstab").write_text("".join(lines))
    environment = ["/usr/bin/env", "-i", f"PATH={_PATH}", *agent_binary.GO_ENV]
    return ["sh", "-c", _ENTER, str(root), *environment]


def _bind(*paths: str) -> str:
    """Return the fstab line that mounts the first path on the second."""
    return " ".join(path.replace(" ", r"\040") for path in paths) + " none rbind\n"
