"""Starts and stops container processes."""

import os
import socket
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from lab import sandbox
from lab.memory import MemoryLimit
from lab.pods.spec import IDENTITIES, PATH, ContainerSpec, PodError

_FIRST_PEBBLE_PORT = 38813


class Container:
    """A container instance, which lives as long as its PID 1."""

    def __init__(self, name: str, root: Path, process: subprocess.Popen[bytes]) -> None:
        self.name = name
        self.root = root
        self.process = process
        self.ending = False
        self.limit: MemoryLimit | None = None
        self.handle = os.pidfd_open(process.pid)
        self.pid_namespace = os.readlink(f"/proc/{process.pid}/ns/pid")

    def end(self) -> None:
        """Kill PID 1, and thus the whole container, and wait for it to exit."""
        self.ending = True
        self.process.kill()
        self.process.wait()
        if self.limit is not None:
            self.limit.remove()


def launch(
    pod: str,
    name: str,
    command: Sequence[str],
    environment: Mapping[str, str],
    *,
    namespace: int,
    make_root: Callable[[], Path],
    program: Path,
    log_file: Path,
) -> subprocess.Popen[bytes]:
    """Start a container's PID 1.

    Args:
        environment: the complete environment; nothing is inherited.
        namespace: descriptor of the pod's network namespace.
        make_root: mounts the root file system in the new mount namespace and returns its path.
        program: the lab-init binary, which pivots to that root and executes ``command``.
        log_file: receives stdout and stderr.

    Raises:
        PodError: the container failed to start.
    """
    read_fd, write_fd = os.pipe()

    def start() -> subprocess.Popen[bytes]:
        sandbox.unshare(sandbox.CLONE_NEWNS | sandbox.CLONE_NEWPID | sandbox.CLONE_NEWUTS)
        sandbox.setns(namespace, sandbox.CLONE_NEWNET)
        socket.sethostname(pod)
        top = make_root()
        with log_file.open("ab") as log:
            # lab-init's pivot_root also affects this thread, so it must not resolve any path after
            # this call.
            return subprocess.Popen(
                ["lab-init", str(write_fd), *command],
                executable=program,
                cwd=top,
                env=dict(environment),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                pass_fds=(write_fd,),
            )

    try:
        process = sandbox.in_thread(start)
    except BaseException:
        os.close(read_fd)
        raise
    finally:
        os.close(write_fd)
    with os.fdopen(read_fd) as report:
        # The pipe closes when lab-init executes the command, or after it reports an error.
        error = report.read()
    if error:
        process.wait()
        raise PodError(f"{name} of {pod} does not start: {error}")
    return process


def pebble(spec: ContainerSpec, charm_uid: int) -> tuple[list[str], dict[str, str]]:
    """Return the command and environment with which Juju starts Pebble.

    Source: Juju, internal/provider/kubernetes/application/application.go, ApplicationPodSpec.
    """
    port = _FIRST_PEBBLE_PORT + spec.index
    command = ["/charm/bin/pebble", "run", "--create-dirs", "--hold"]
    command += ["--http", f":{port}", "--verbose"]
    if charm_uid:
        command += ["--identities", IDENTITIES]
    environment = {
        "PATH": PATH,
        **spec.env,
        "JUJU_CONTAINER_NAME": spec.name,
        "PEBBLE_SOCKET": "/charm/container/pebble.socket",
        "PEBBLE": "/charm/container/pebble",
        "PEBBLE_COPY_ONCE": "/var/lib/pebble/default",
    }
    return command, environment


def is_pebble_up(path: str) -> bool:
    """Return whether Pebble responds on the given socket."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as client:
        client.settimeout(5.0)
        try:
            client.connect(path)
            client.sendall(b"GET /v1/system-info HTTP/1.0\r\n\r\n")
            return b" 200 " in client.recv(64)
        except OSError:
            return False
