# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Clients of the pod agent's commands and wake service, for hooks and backup processes."""

import contextlib
import functools
import io
import logging
import os
import socket
import struct
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path

import ops
from ops import pebble

import constants as c
from errors import DumpAbortedError, JobError, NoRoomError, WorkloadError
from workload.container import translate_pebble_errors

logger = logging.getLogger(__name__)

LIMIT_S = 5.0
"""The default command timeout."""
_SYNC_LIMIT_S = 30.0
"""The timeout of a command that waits for the disk."""
_CONNECT_LIMIT_S = 30.0
_BLOCK_BYTES = 1 << 20
NO_ROOM_EXIT_CODE = 75
_ERRORS = {NO_ROOM_EXIT_CODE: NoRoomError, 76: DumpAbortedError}
_UCRED = struct.Struct("iII")
"""The PID, UID and GID of a socket's peer."""

type User = tuple[str, str]
"""A user and a group."""


class CommandError(WorkloadError):
    """A command of the pod agent has failed."""

    def __init__(self, container: str, command: str, cause: str, exit_code: int):
        super().__init__(f"pod-agent {command} in container {container}: {cause}")
        self.cause = cause
        self.has_crashed = exit_code != 1
        """Whether the pod agent was killed or panicked. If so, the command's effect is unknown."""


class AgentCommands:
    """Runs pod agent commands in one container. Methods raise WorkloadError on failure."""

    def __init__(self, name: str, client: ops.Container | pebble.Client):
        self._name, self._client = name, client

    def server_user(self) -> User:
        """Return the user and group of Redis or Sentinel, from the Pebble plan."""
        with translate_pebble_errors(self._name):
            server = self._client.get_plan().services.get(self._name)
        if server is None:
            raise WorkloadError(f"Pebble of {self._name}: the charm's services are not there yet")
        return server.user, server.group

    def write_as_user(self, path: str, text: str) -> None:
        self.order("write", path, run_as=self.server_user(), stdin=text, limit_s=_SYNC_LIMIT_S)

    def ask(self, *words: str, run_as: User | None = None, limit_s: float = LIMIT_S) -> str:
        """Run a command and return its output. The output is not logged: it may hold passwords."""
        result = io.StringIO()
        self.run(words, result, run_as, None, limit_s)
        return result.getvalue()

    def order(
        self,
        *words: str,
        run_as: User | None = None,
        stdin: str | None = None,
        limit_s: float = LIMIT_S,
    ) -> str:
        """Run a command and return its output, which is logged even if the command fails."""
        output = io.StringIO()
        try:
            self.run(words, output, run_as, stdin, limit_s)
        finally:
            log_output(words[0], output.getvalue())
        return output.getvalue()

    def run(
        self,
        words: Sequence[str],
        stdout: io.StringIO,
        run_as: User | None,
        stdin: str | None,
        limit_s: float,
    ) -> None:
        user, group = run_as or (None, None)
        stderr = io.StringIO()
        with translate_pebble_errors(self._name):
            process = self._client.exec(
                [c.AGENT, *words],
                # Pebble defaults to the user's home directory, which may not exist.
                working_dir="/",
                timeout=limit_s,
                user=user,
                group=group,
                stdin=stdin,
                stdout=stdout,
                stderr=stderr,
            )
            try:
                process.wait()
            except pebble.ExecError as e:
                cause = stderr.getvalue().strip() or f"it exited with {e.exit_code}"
                raise CommandError(self._name, words[0], cause, e.exit_code) from None
        log_output(words[0], stderr.getvalue())

    @contextlib.contextmanager
    def exchange(self, command: str, environment: Mapping[str, str]) -> Iterator[Exchange]:
        """Run a streaming command as the Redis user, without a timeout."""
        user, group = self.server_user()
        # Loopback works because the containers of a pod share a network namespace.
        with translate_pebble_errors(self._name), socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(_CONNECT_LIMIT_S)
            process = self._client.exec(
                [c.AGENT, command, str(server.getsockname()[1])],
                working_dir="/",
                environment=dict(environment),
                user=user,
                group=group,
            )
            connection = server.accept()[0]

        def wait() -> str:
            with translate_pebble_errors(self._name):
                try:
                    output, result = process.wait_output()
                except pebble.ExecError as e:
                    log_output(command, str(e.stdout or ""))
                    raise exchange_error(e.exit_code, str(e.stderr or "")) from None
            log_output(command, output)
            return result or ""

        with connection:
            connection.settimeout(None)
            yield Exchange(connection, wait)


class Exchange:
    """The data connection to a running pod agent command.

    If the command fails, methods raise JobError with the command's error message.

    Args:
        connection: carries the data. When it is closed early, the command fails.
        wait: returns the result of the command when it has exited.
    """

    def __init__(self, connection: socket.socket, wait: Callable[[], str]):
        self._connection, self._wait = connection, functools.cache(wait)

    def send(self, blocks: Iterable[bytes]) -> None:
        for block in blocks:
            try:
                self._connection.sendall(block)
            except ConnectionError:
                self._wait()
                return

    def reader(self) -> io.BufferedReader:
        """Close the command's input, and return a stream of the command's output."""
        # socket.shutdown fails if the command has already exited. Ignore that error, because
        # ``result`` reports why the command exited.
        with contextlib.suppress(OSError):
            self._connection.shutdown(socket.SHUT_WR)
        return self._connection.makefile("rb")

    def receive(self) -> Iterator[bytes]:
        """Close the input and yield the output. Raises at the end if the command failed."""
        with self.reader() as output, contextlib.suppress(ConnectionResetError):
            while block := output.read1(_BLOCK_BYTES):
                yield block
        self._wait()

    def result(self) -> str:
        """Close the input, wait for the command to exit, and return its result."""
        for _ in self.receive():
            pass
        return self._wait()


class WakeService:
    """Client of the service that sends one container's Pebble notices.

    Juju runs notices before actions and relation hooks. The service therefore holds a notice back
    while hooks run, and drops it if one of them reconciles. See agent/internal/juju/notify.
    """

    def __init__(self, name: str):
        self._name = name
        self._greeting = ""
        self._connection: socket.socket | None = None

    def announce_hook(self) -> None:
        """Tell the service, if it runs, that this process is a hook."""
        self._greeting = f"hook {_process_age_ms()}\n"
        with contextlib.suppress(WorkloadError):
            self._send("")

    def report_reconciled(self, began_s: float) -> None:
        """Tell the service, if it runs, that requests before this Unix time need no notice."""
        with contextlib.suppress(WorkloadError):
            self._send(f"reconciled {int(began_s * 1000)}\n")

    def watch_copies(self, counts: tuple[int, int] | None) -> None:
        """Tell the service, if it runs, what the application's status says about the replicas.

        Args:
            counts: how many replicas have the data, and how many are eligible. The service sends
                a notice once Sentinel reports other numbers. None ends the watch.
        """
        with contextlib.suppress(WorkloadError):
            self._send("copies {} {}\n".format(*counts) if counts else "copies\n")

    def watch_peers(self, is_wanted: bool) -> None:
        """Tell the service, if it runs, whether to report every node that goes down or up."""
        with contextlib.suppress(WorkloadError):
            self._send(f"peers {is_wanted:d}\n")

    def notify(self) -> None:
        """Request a notice without a delay. Raises WorkloadError if the service does not run."""
        self._send("now\n")

    def notify_later(self, units: int | None = None) -> None:
        """Request a notice after a delay. Raises WorkloadError if the service does not run.

        Args:
            units: if given, the service polls this pod. It sends the notice once Redis could be
                the primary and Sentinel knows this many units, or when their state changes.
                Otherwise it does so within 30 s, or within 2 minutes while Redis gets its data.
        """
        self._send("later\n" if units is None else f"here {units}\n")

    def close(self) -> None:
        if self._connection is not None:
            self._connection.close()
            self._connection = None

    def _send(self, text: str) -> None:
        # The service may have started or restarted since the hook began.
        with contextlib.suppress(OSError):
            if self._connection is not None:
                self._connection.sendall(text.encode())
                return
        self.close()
        try:
            self._connection = socket.socket(socket.AF_UNIX)
            self._connection.settimeout(LIMIT_S)
            self._connection.connect(f"\0{c.WAKE_SOCKET_PREFIX}{self._name}")
            # Any user can bind an abstract name that is free.
            peer = self._connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _UCRED.size)
            if _UCRED.unpack(peer)[1] not in (0, os.getuid()):
                raise PermissionError("its socket does not belong to root")
            self._connection.sendall((self._greeting + text).encode())
        except OSError as e:
            self.close()
            raise WorkloadError(f"service {c.HELPERS_SERVICE} of {self._name}: {e}") from e


def _process_age_ms() -> int:
    """Return the time since this process began, which for a hook is when Juju ran ``dispatch``."""
    # starttime is field 22 in proc_pid_stat(5); field 2, the command, may contain spaces.
    ticks = int(Path("/proc/self/stat").read_text().rpartition(")")[2].split()[19])
    uptime_s = float(Path("/proc/uptime").read_text().split()[0])
    return max(0, int((uptime_s - ticks / os.sysconf("SC_CLK_TCK")) * 1000))


def exchange_error(exit_code: int, stderr: str) -> JobError:
    """Return the error for a failed streaming command."""
    kind = _ERRORS.get(exit_code, JobError)
    return kind(stderr.strip() or f"the pod agent exited with {exit_code}")


def log_output(command: str, text: str) -> None:
    # Log all lines as one entry, since each entry costs a juju-log call.
    if text.strip():
        logger.info("pod-agent %s: %s", command, text.strip())
