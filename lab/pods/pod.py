"""Pod lifecycle, process execution and fault injection."""

import itertools
import os
import shutil
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import IO, Literal

from lab import sandbox
from lab.memory import MemoryLimit, MemoryLimitError
from lab.network import Network
from lab.pods import charm_user
from lab.pods.container import Container, is_pebble_up, launch, pebble
from lab.pods.processes import ends_within, identity, parent, signal_all, state
from lab.pods.root import NameFiles, make_root, overlay
from lab.pods.spec import CHARM, PATH, Finished, PodError, PodSpec
from lab.programs import tools_dir

_PEBBLE_START_S = 30.0
_STOP_S = 10.0
_ENTER = sandbox.CLONE_NEWNS | sandbox.CLONE_NEWPID | sandbox.CLONE_NEWNET | sandbox.CLONE_NEWUTS
_POD_NUMBERS = itertools.count(1)

type Stream = int | IO[bytes] | None


class Pod:
    """A pod. It can be started once; ``terminate`` and ``kill`` are final.

    Attributes:
        ip: address in the primary family; empty before ``start``.
        agent_dir: /var/lib/juju/agents/UNIT-TAG, seen from the controller.
        tools_dir: /var/lib/juju/tools/UNIT-TAG, likewise.
    """

    def __init__(self, spec: PodSpec, network: Network) -> None:
        self.spec = spec
        self.ip = ""
        self._network = network
        self._namespace = -1
        self._base = sandbox.RUN / "pods" / str(next(_POD_NUMBERS))
        self._data = self._base / "data"
        self.agent_dir = self._data / "juju" / "agents" / spec.unit_tag
        self.tools_dir = self._data / "juju" / "tools" / spec.unit_tag
        self._prepared = False
        self._runs = itertools.count()
        self._specs = {container.name: container for container in spec.containers}
        self._containers: dict[str, Container] = {}
        self._death_callbacks: list[Callable[[str, int], None]] = []
        self._lock = threading.RLock()

    # Lifecycle.

    def prepare_files(self) -> None:
        """Create the emptyDir and the charm directory, so the agent can bind its socket."""
        with self._lock:
            if self._prepared:
                return
            self._prepared = True
            # The charm container mounts this directory even if there are no workloads.
            (self._data / "containers").mkdir(parents=True)
            for name in self._specs:
                (self._data / "containers" / name / "pebble").mkdir(parents=True)
                # The kubelet creates a subPath with the mode of its volume, an emptyDir.
                (self._data / "containers" / name).chmod(0o777)
            if self.spec.log_dir is not None:
                self.spec.log_dir.mkdir(parents=True, exist_ok=True)
            charm = self.agent_dir / "charm"
            charm.mkdir(parents=True)
            (self.agent_dir / "resources").mkdir()
            overlay(self.spec.charm_dir.resolve(), self._base / "charm", charm)
            if self.spec.charm_uid:
                charm_user.chown_charm(charm, self.spec.charm_uid)
            self.tools_dir.mkdir(parents=True)
            for tool in self.spec.tools:
                (self.tools_dir / tool).symlink_to("/charm/bin/hooktool")

    def start(self) -> None:
        """Start all containers and wait until every Pebble responds.

        Raises:
            PodError: Pebble failed to start. The message includes its log tail.
        """
        self.prepare_files()
        with self._lock:
            self.ip, self._namespace = self._network.new_pod(self.spec.name)
            for name in (*self._specs, CHARM):
                self._start_container(name)
        for name in self._specs:
            self._wait_for_pebble(name)

    def terminate(self, grace_s: float = 30.0, agent_done: threading.Event | None = None) -> None:
        """Terminate the pod like the kubelet: send SIGTERM to each workload's PID 1.

        The pod is killed once all workloads have exited and ``agent_done`` (if given) is set, or
        after ``grace_s`` at the latest.
        """
        deadline = time.monotonic() + grace_s
        with self._lock:
            workloads = [self._containers[n] for n in self._specs if n in self._containers]
            for container in workloads:
                container.ending = True
                # A no-op if the container has already exited.
                container.process.terminate()
        for container in workloads:
            try:
                container.process.wait(max(0.0, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                break
        if agent_done is not None:
            agent_done.wait(max(0.0, deadline - time.monotonic()))
        self.kill(silent=False)

    def kill(self, *, silent: bool = True) -> None:
        """Kill the pod immediately and remove its network and emptyDir.

        Args:
            silent: partition the pod first, as in a power failure, so that peers see their
                connections hang instead of close.
        """
        with self._lock:
            if silent and self._namespace >= 0:
                self.cut()
            for container in self._containers.values():
                container.ending = True
                container.process.kill()
            for container in self._containers.values():
                container.end()
                os.close(container.handle)
            self._containers.clear()
            if self._namespace >= 0:
                self._network.remove_pod(self.ip, self._namespace, self.spec.name)
                self._namespace = -1
            if self._prepared:
                sandbox.umount(self.agent_dir / "charm")
                shutil.rmtree(self._base)
                self._prepared = False

    def restart_container(self, name: str) -> None:
        """Restart a container with a fresh root, keeping the pod's emptyDir and network."""
        with self._lock:
            old = self._container(name)
            old.end()
            os.close(old.handle)
            shutil.rmtree(old.root)
            self._start_container(name)
        if name in self._specs:
            self._wait_for_pebble(name)

    @property
    def workloads(self) -> tuple[str, ...]:
        """The names of the workload containers."""
        return tuple(self._specs)

    def kill_container(self, name: str) -> None:
        """Kill all processes of a container, triggering the ``on_death`` callbacks."""
        with self._lock:
            # When PID 1 dies, the kernel kills the rest of its PID namespace.
            self._container(name).process.kill()

    def on_death(self, callback: Callable[[str, int], None]) -> None:
        """Register a callback for the unexpected exit of a container.

        It runs in a thread, with the container's name and exit code (negative for a signal).
        """
        self._death_callbacks.append(callback)

    # Processes and files.

    def popen(
        self,
        container: str,
        argv: Sequence[str],
        *,
        env: Mapping[str, str],
        cwd: str | None = None,
        stdin: Stream = None,
        stdout: Stream = None,
        stderr: Stream = None,
        user: str | int | None = None,
    ) -> subprocess.Popen[bytes]:
        """Start a process inside a container, in a new process group.

        The process is a direct child of the controller, so ``os.wait4`` reports its CPU time.
        ``env`` is the complete environment. ``cwd`` (default /) and ``user`` (default root) are
        resolved inside the container.

        Raises:
            PodError: the container is not running.
            OSError: the program cannot be started.
        """

        def start() -> subprocess.Popen[bytes]:
            sandbox.unshare(sandbox.CLONE_FS)
            try:
                sandbox.setns(self._container(container).handle, _ENTER)
            except ProcessLookupError as error:
                raise PodError(f"container {container} of {self.spec.name} is dead") from error
            uid, gid, groups = identity(user)
            return subprocess.Popen(
                list(argv),
                env=dict(env),
                cwd=cwd or "/",
                stdin=stdin,
                stdout=stdout,
                stderr=stderr,
                start_new_session=True,
                user=uid,
                group=gid,
                extra_groups=groups,
            )

        # Hold the lock, because stopping a container closes its pidfd.
        with self._lock:
            return sandbox.in_thread(start)

    def run(
        self,
        container: str,
        argv: Sequence[str],
        *,
        env: Mapping[str, str],
        cwd: str | None = None,
        stdin: str | None = None,
        timeout_s: float | None = None,
        user: str | None = None,
    ) -> Finished:
        """Run a process in a container to completion. See ``popen`` for the arguments.

        Raises:
            subprocess.TimeoutExpired: the process timed out and its group was killed.
        """
        files = [os.fdopen(os.memfd_create(n), "w+b") for n in ("stdin", "stdout", "stderr")]
        given, out, err = files
        try:
            given.write((stdin or "").encode())
            given.seek(0)
            process = self.popen(
                container, argv, env=env, cwd=cwd, stdin=given, stdout=out, stderr=err, user=user
            )
            timed_out = not ends_within(process.pid, timeout_s)
            if timed_out:
                os.killpg(process.pid, signal.SIGKILL)
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
            texts = []
            for file in (out, err):
                file.seek(0)
                texts.append(file.read().decode(errors="replace"))
            if timed_out:
                assert timeout_s is not None
                raise subprocess.TimeoutExpired(list(argv), timeout_s, *texts)
            return Finished(process.returncode, texts[0], texts[1], usage)
        finally:
            for file in files:
                file.close()

    def listen(self, port: int) -> socket.socket:
        """Return a socket listening on the pod's loopback address."""

        def make() -> socket.socket:
            sandbox.setns(self._namespace, sandbox.CLONE_NEWNET)
            return socket.create_server(("127.0.0.1", port), backlog=1024)

        return sandbox.in_thread(make)

    def pebble_socket(self, container: str) -> str:
        """Return the path of the container's Pebble socket, as the controller sees it."""
        return str(self._data / "containers" / container / "pebble.socket")

    def path(self, container: str, inside: str) -> Path:
        """Translate a path in a running container to a path that the controller can open."""
        pid = self._container(container).process.pid
        return Path(f"/proc/{pid}/root", inside.lstrip("/"))

    def log(self, container: str) -> str:
        """Return the output of the container's PID 1 (Pebble), across restarts."""
        path = self._log_file(container)
        return path.read_text(errors="replace") if path.exists() else ""

    def _log_file(self, container: str) -> Path:
        return (self.spec.log_dir or self._base) / f"{container}.log"

    def processes(self, container: str) -> list[tuple[int, list[str]]]:
        """Return the sandbox PID and argv of each process in a container, its init first."""
        run = self._container(container)
        found: list[tuple[int, list[str]]] = []
        for name in os.listdir("/proc"):
            if not name.isdigit():
                continue
            try:
                if os.readlink(f"/proc/{name}/ns/pid") != run.pid_namespace:
                    continue
                command = Path("/proc", name, "cmdline").read_bytes().decode(errors="replace")
            except OSError:
                # The process has exited or is a zombie.
                continue
            found.append((int(name), command.split("\0")[:-1]))
        return sorted(found, key=lambda process: (process[0] != run.process.pid, process[0]))

    # Fault injection.

    def freeze(self, container: str | None = None, pid: int | None = None) -> None:
        """Send SIGSTOP to processes and wait until all have stopped.

        Args:
            container: freeze this container, except for Pebble. By default the whole pod is
                frozen, including Pebble.
            pid: freeze only this process.
        """
        deadline = time.monotonic() + _STOP_S
        while awake := [p for p in self._targets(container, pid) if state(p) not in "TXZ"]:
            # Repeat to catch newly forked children. Stop parents first: a parent in vfork cannot
            # stop until its child has run.
            signal_all([p for p in awake if parent(p) not in awake], signal.SIGSTOP)
            if time.monotonic() > deadline:
                raise PodError(f"processes {awake} of {self.spec.name} do not stop")
            time.sleep(0.001)

    def thaw(self, container: str | None = None, pid: int | None = None) -> None:
        """Resume the processes stopped by ``freeze`` with the same arguments."""
        signal_all(self._targets(container, pid), signal.SIGCONT)

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Freeze the pod during the block. Processes that were frozen before stay frozen."""
        with self._lock:
            frozen = {pid for pid in self._targets(None, None) if state(pid) == "T"}
            try:
                self.freeze()
                yield
            finally:
                others = [pid for pid in self._targets(None, None) if pid not in frozen]
                signal_all(others, signal.SIGCONT)

    def resize_memory(self, limit_mb: int) -> None:
        """Change the memory limit of the workload containers, and of their later restarts."""
        if not (self.spec.memory_mb and limit_mb):
            raise PodError(f"a resize cannot add or remove the memory limit of {self.spec.name}")
        self.spec = replace(self.spec, memory_mb=limit_mb)
        for container in list(self._containers.values()):
            try:
                if container.limit is not None and not container.ending:
                    container.limit.resize(limit_mb)
            except MemoryLimitError as e:
                raise PodError(f"{container.name} of {self.spec.name}: {e}") from e

    def cut(self, from_pods: Sequence[Pod] | None = None) -> None:
        """Partition the pod from the whole network, or only from ``from_pods``."""
        for other in [None] if from_pods is None else [pod.ip for pod in from_pods]:
            self._network.block(self.ip, other)
            self._network.block(other, self.ip)

    def cut_one_way(
        self, direction: Literal["in", "out"], from_pods: Sequence[Pod] | None = None
    ) -> None:
        """Drop only the pod's inbound or only its outbound packets."""
        for other in [None] if from_pods is None else [pod.ip for pod in from_pods]:
            ends = (other, self.ip) if direction == "in" else (self.ip, other)
            self._network.block(*ends)

    def heal(self) -> None:
        """Remove all partitions involving this pod, including those set up on other pods."""
        self._network.unblock(self.ip)

    @property
    def is_cut(self) -> bool:
        """Whether the pod is fully partitioned, in both directions."""
        blocked = self._network.blocked
        return blocked(self.ip, None) and blocked(None, self.ip)

    def _targets(self, container: str | None, pid: int | None) -> list[int]:
        if pid is not None:
            return [pid]
        if container is not None:
            return [process for process, _ in self.processes(container)[1:]]
        names = list(self._containers)
        return [process for name in names for process, _ in self.processes(name)]

    # Container start-up.

    def _container(self, name: str) -> Container:
        container = self._containers.get(name)
        if container is None:
            raise PodError(f"{self.spec.name} has no running container {name}")
        return container

    def _start_container(self, name: str) -> None:
        root = self._base / f"{name}-{next(self._runs)}"
        tools = tools_dir()
        if name == CHARM:
            command, environment = ["pause"], {"PATH": PATH}
        else:
            command, environment = pebble(self._specs[name], self.spec.charm_uid)
        limit = self._create_limit(name, root)
        process = launch(
            self.spec.name,
            name,
            command,
            environment,
            namespace=self._namespace,
            make_root=lambda: make_root(
                self.spec, name, root, self._data, tools, self._names(), limit
            ),
            program=tools / "hooktool",
            log_file=self._log_file(name),
        )
        container = Container(name, root, process)
        self._containers[name] = container
        if limit is not None:
            self._limit(container, limit)
        watch = threading.Thread(
            target=self._watch, args=(container,), name=f"{self.spec.name}/{name}", daemon=True
        )
        watch.start()

    def _names(self) -> NameFiles:
        local = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n"
        names = " ".join((*self.spec.hosts, self.spec.name))
        own = "".join(f"{address}\t{names}\n" for address in self._network.addresses_of(self.ip))
        return NameFiles(
            local + own,
            f"{self.spec.name}\n",
            self._network.resolv_conf,
            self._network.nsswitch_conf,
        )

    def _create_limit(self, name: str, root: Path) -> MemoryLimit | None:
        spec = self._specs.get(name)
        limit_mb = (spec.memory_mb or self.spec.memory_mb) if spec else 0
        if not limit_mb:
            return None
        group = f"{self.spec.name}-{root.name}-{self._base.name}"
        try:
            return MemoryLimit(sandbox.mark(), group, limit_mb)
        except MemoryLimitError as e:
            raise PodError(f"{name} of {self.spec.name}: {e}") from e

    def _limit(self, container: Container, limit: MemoryLimit) -> None:
        """Apply the memory limit to a container right after it starts."""
        container.limit = limit
        try:
            limit.add_process(container.process.pid, container.process.kill)
        except OSError as e:
            raise PodError(f"{container.name} of {self.spec.name}: {e}") from e

    def _watch(self, container: Container) -> None:
        code = container.process.wait()
        if not container.ending:
            for callback in self._death_callbacks:
                callback(container.name, code)

    def _wait_for_pebble(self, name: str) -> None:
        deadline = time.monotonic() + _PEBBLE_START_S
        process = self._container(name).process
        while not is_pebble_up(self.pebble_socket(name)):
            if process.poll() is not None or time.monotonic() > deadline:
                log_tail = self.log(name)[-2000:]
                raise PodError(f"Pebble in {name} of {self.spec.name} does not answer: {log_tail}")
            time.sleep(0.003)
