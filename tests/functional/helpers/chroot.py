# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The root filesystem of a node's command, with the fixed paths of the workload containers."""

import shlex
import shutil
import tempfile
from pathlib import Path

import constants as c
from lab import server_image
from tests.functional.helpers import agent_binary

VOLUMES = {c.CONFIG_DIR: "etc", c.STORAGE_DIR: "data", "/charm": "charm"}
"""The folders that all commands of a node share, and their names in the node's directory."""
_OPTIONAL = {"/etc/ssl": "ssl", "/sys": "sys", "/var/run": "run"}
"""Folders that are copied from the node's directory if a test has created them there."""
CGROUP = "cgroup"
"""A link in the node's directory to the memory cgroup that its commands see, if there is one."""
_PROGRAMS = ("bin", "sbin", "lib", "lib32", "lib64", "usr", "etc/alternatives")
_IMAGE_ETC = ("passwd", "group", "ld.so.cache")
_HOST_ETC = ("hosts", "nsswitch.conf", "resolv.conf")
_HOST_TOOLS = ("mount", "strace")
"""Programs that tests run in the chroot and that images lack. They come from the host's /usr."""
_PATH = "/charm/shims:/usr/local/bin:/usr/bin:/bin:/host"
# One mount command for all entries, because starting programs is the main cost.
_ENTER = 'mount --all --fstab "$0/fstab" && PATH="$PATH:/usr/sbin:/sbin" exec chroot "$0" "$@"'


def prepare(node: Path, image_root: str = "") -> list[str]:
    """Create a root filesystem for one command, and return the command prefix that enters it.

    The prefix must run in a new mount namespace.

    Args:
        node: the node's directory.
        image_root: the root of an image with the programs; by default the selected one.
    """
    image = Path(image_root or server_image.root())
    root = Path(tempfile.mkdtemp(dir=node / "root"))
    root.chmod(0o755)
    mounts = {inside: node / name for inside, name in VOLUMES.items()}
    mounts["/host/usr"] = Path("/usr")
    for folder in ("/dev", "/proc", *agent_binary.OUTPUT_FOLDERS):
        mounts[folder] = Path(folder)
    if (node / CGROUP).is_symlink():
        is_unified = (node / CGROUP / "memory.max").exists()
        mounts["/sys/fs/cgroup" if is_unified else "/sys/fs/cgroup/memory"] = node / CGROUP
    for name in _PROGRAMS:
        source = image / name
        if source.is_symlink():
            (root / name).symlink_to(source.readlink())
        else:
            mounts[f"/{name}"] = source
    mounts = {inside: source for inside, source in mounts.items() if source.is_dir()}

    for folder in (*mounts, "/tmp", str(Path(c.AGENT).parent)):
        Path(f"{root}{folder}").mkdir(parents=True, exist_ok=True)
    for name in _HOST_TOOLS:
        write_launcher(root / "host" / name, name, "/", "/host")
    Path(f"{root}{c.AGENT}").touch()
    mounts[c.AGENT] = agent_binary.path()
    for etc, names in ((image / "etc", _IMAGE_ETC), (Path("/etc"), _HOST_ETC)):
        for name in names:
            if (etc / name).exists():
                shutil.copyfile(etc / name, root / "etc" / name)
    for inside, name in _OPTIONAL.items():
        if (node / name).is_dir():
            shutil.copytree(node / name, f"{root}{inside}", symlinks=True, dirs_exist_ok=True)

    lines = [_bind(str(source), f"{root}{inside}") for inside, source in mounts.items()]
    (root / "fstab").write_text("".join(lines))
    environment = ["/usr/bin/env", "-i", f"PATH={_PATH}", *agent_binary.GO_ENV]
    return ["sh", "-c", _ENTER, str(root), *environment]


def write_launcher(target: Path, program: str, image: str, mounted_at: str) -> None:
    """Write a script that runs a program of another root, with the libraries of that root."""
    words = shlex.join(server_image.command(program, image, mounted_at))
    target.write_text(f'#!/bin/sh\nexec {words} "$@"\n')
    target.chmod(0o755)


def _bind(*paths: str) -> str:
    """Return the fstab line that mounts the first path on the second."""
    return " ".join(path.replace(" ", r"\040") for path in paths) + " none rbind\n"
