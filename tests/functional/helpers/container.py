# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A container with a real Pebble and a root filesystem built from given programs and layers.

It runs in its own namespaces, chrooted into a temporary directory.
"""

import contextlib
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import ops
from ops import pebble

from lab import server_image
from lab.programs import tools_dir
from lab.waiting import wait_until
from tests.functional.helpers import agent_binary, chroot
from trials import processes

ROOT_ID, USER_ID, OTHER_ID = 0, 1234, 1235
TOOLS = ("sh", "cat", "chown", "ls", "ln", "mkdir", "mv", "rm", "wc", "awk", "sleep")
"""Programs that only the tests need in the container."""
DEBIAN = ("redis-server", "redis-cli", "redis-check-aof", "redis-check-rdb", *TOOLS)
_ENTER = f"""
set -e
ip link set lo up
root=$1
shift
for entry in lib lib32 lib64; do
    [ ! -e "/$entry" ] || {{ mkdir -p "$root/$entry"; mount --rbind "/$entry" "$root/$entry"; }}
done
mount --rbind /usr/lib "$root/usr/lib"
mount --rbind "$IMAGE_ROOT" "$root/image"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
for folder in {shlex.join(agent_binary.OUTPUT_FOLDERS)}; do
    mkdir -p "$root$folder"; mount --bind "$folder" "$root$folder"
done
exec $DROP_CAPS chroot "$root" /bin/env -i PATH=/usr/local/bin:/usr/bin:/bin "$@"
"""


class Container:
    """A running container.

    Attributes:
        root: the host path of its root filesystem.
        ops: the ``ops.Container`` through which a charm accesses it.
    """

    def __init__(self, root: Path, process: subprocess.Popen[bytes], user: str):
        self.root = root
        self.user = user
        self._process = process
        client = pebble.Client(str(root / "charm/socket"))
        self.ops = ops.Container("redis", MagicMock(), client)

    def as_user(self, script: str, user: str | None = None) -> str:
        """Run a shell script, by default as the Redis user, and return its output."""
        who = user or self.user
        words = ["sh", "-c", script]
        process = self.ops.exec(words, user=who, group=who, working_dir="/", timeout=30)
        return process.wait_output()[0]

    def as_root(self, script: str) -> str:
        return self.ops.exec(["sh", "-c", script], working_dir="/", timeout=30).wait_output()[0]

    def spawn(self, argv: list[str], **options: Any) -> subprocess.Popen[Any]:
        """Start a host program in the container's network namespace."""
        user = ["--user", "--preserve-credentials"] if os.geteuid() else []
        enter = ["nsenter", f"--target={self._process.pid}", *user, "--net"]
        return processes.start([*enter, *argv], **options)

    def path(self, inside: str) -> Path:
        return self.root / inside.lstrip("/")


def _install(program: str, target: Path) -> None:
    if program.startswith("redis-"):
        chroot.write_launcher(target, program, server_image.selected(), "/image")
    else:
        found = shutil.which(program, path=f"{os.environ['PATH']}:/usr/sbin:/sbin")
        assert found, program
        shutil.copy2(found, target)


@contextlib.contextmanager
def container(
    programs: Iterable[str] = DEBIAN,
    user: str = "redis",
    links: dict[str, str] | None = None,
    layer: dict[str, Any] | None = None,
    may_chown: bool = True,
) -> Iterator[Container]:
    """Start a container.

    Args:
        programs: installed in /usr/bin; Redis' from the selected image, others from the host.
        user: the name of the image's Redis user and group.
        links: more programs, keyed by their path in the image.
        layer: the Pebble layer that the image ships.
        may_chown: False drops CAP_CHOWN, to imitate a volume with root_squash.
    """
    with tempfile.TemporaryDirectory(prefix="pebble-") as directory:
        root = Path(directory)
        root.chmod(0o755)
        for name in ("usr/bin", "usr/local/bin", "usr/lib", "proc", "dev", "etc", "charm", "tmp",
                     "image", "var/lib/redis", "var/lib/pebble/default/layers"):  # fmt: skip
            (root / name).mkdir(parents=True)
        (root / "bin").symlink_to("usr/bin")
        for path, name in {
            "usr/bin/env": "env",
            **{f"usr/bin/{name.rpartition('/')[2]}": name for name in programs},
            **(links or {}),
        }.items():
            _install(name, root / path.lstrip("/"))
        shutil.copy2(tools_dir() / "pebble", root / "charm/pebble")
        users = {"root": ROOT_ID, user: USER_ID, "other": OTHER_ID}
        for file, line in (
            ("passwd", "{0}:x:{1}:{1}::/nonexistent:/bin/sh\n"),
            ("group", "{0}:x:{1}:\n"),
        ):
            text = "".join(line.format(name, number) for name, number in users.items())
            (root / "etc" / file).write_text(text)
        if layer:
            path = root / "var/lib/pebble/default/layers/001-image.yaml"
            path.write_text(ops.pebble.Layer(layer).to_yaml())  # type: ignore[arg-type]
        namespaces = ["--mount", "--pid", "--fork", "--kill-child", "--net"]
        if os.geteuid():
            namespaces += ["--map-root-user", "--map-auto"]
        log = (root / "log").open("wb")
        process = processes.start(
            ["unshare", *namespaces, "sh", "-c", _ENTER, "sh", str(root), *agent_binary.GO_ENV,
             "/bin/env", "PEBBLE=/var/lib/pebble/default", "PEBBLE_SOCKET=/charm/socket",
             "/charm/pebble", "run", "--create-dirs", "--hold", "--verbose"],
            stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            env={**os.environ, "IMAGE_ROOT": str(server_image.root()),
                 "DROP_CAPS": "" if may_chown else "setpriv --bounding-set=-chown"},
        )  # fmt: skip
        made = Container(root, process, user)

        def is_up() -> bool:
            assert process.poll() is None, (root / "log").read_text()
            try:
                return bool(made.ops.pebble.get_system_info())
            except pebble.ConnectionError:
                return False

        try:
            wait_until(is_up, "Pebble responds")
            yield made
        finally:
            # PID 1 of a namespace exits only after all other processes in it.
            children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
            for pid in children.split() or [process.pid]:
                os.kill(int(pid), signal.SIGKILL)
            process.wait()
            log.close()
