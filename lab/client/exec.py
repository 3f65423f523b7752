"""Runs processes in a model's pods and on its network."""

import json
import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from lab import sandbox
from lab.client.connection import Connection
from lab.client.errors import LabError


class Exec(Connection):
    """The ``exec`` and ``spawn`` methods of ``Model``."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self._spawned: list[subprocess.Popen] = []

    def exec(
        self,
        unit: str,
        container: str,
        argv: Sequence[str],
        stdin: str | None = None,
        timeout_s: float = 30,
    ) -> subprocess.CompletedProcess[str]:
        """Run a command in a container and wait for it to exit.

        Raises:
            LabError: the container is not running, or the command timed out.
        """
        found = self._request(
            "exec",
            unit=unit,
            container=container,
            argv=list(argv),
            stdin=stdin,
            timeout_s=timeout_s,
            wait_s=timeout_s,
        )
        return subprocess.CompletedProcess(list(argv), **found)

    def spawn(
        self, argv: Sequence[str], *, beside: str | None = None, **kwargs: Any
    ) -> subprocess.Popen:
        """Start a process that uses the model's network and DNS, and dies with the model.

        Args:
            beside: a unit whose network namespace the process joins, so that partitions of the pod
                affect it too. It does not see the pod's files, and outlives the pod. By default
                the process runs on the client network.
            kwargs: passed to ``subprocess.Popen``.
        """
        network = "" if beside is None else self._request("pod_network", unit=beside)
        return self._spawn(argv, network, kwargs)

    def spawn_outside(self, argv: Sequence[str], **kwargs: Any) -> subprocess.Popen:
        """Start a process as ``spawn`` does, but outside the cluster.

        It can reach node ports and load balancers, but not pods, ClusterIPs or cluster DNS.
        """
        return self._spawn(argv, self._request("outside_network"), kwargs)

    def _spawn(
        self, argv: Sequence[str], network: str, kwargs: dict[str, Any]
    ) -> subprocess.Popen:
        """Start a process in the model. ``network`` is an optional network namespace path."""
        pid = json.loads((self.dir / "controller.json").read_text(encoding="utf-8"))["pid"]
        if os.geteuid() != 0:
            program = str(Path(__file__).parents[1] / "enter.py")
            command = [sys.executable, program, str(pid), network]
            return self._track(subprocess.Popen([*command, *argv], **kwargs))
        handle = os.pidfd_open(pid)
        spaces = sandbox.CLONE_NEWNS | sandbox.CLONE_NEWNET | sandbox.CLONE_NEWPID
        kwargs.setdefault("cwd", os.getcwd())

        def start() -> subprocess.Popen:
            sandbox.unshare(sandbox.CLONE_FS)
            sandbox.setns(handle, spaces)
            if network:
                namespace = os.open(network, os.O_RDONLY)
                sandbox.setns(namespace, sandbox.CLONE_NEWNET)
                os.close(namespace)
            return subprocess.Popen(list(argv), **kwargs)

        try:
            return self._track(sandbox.in_thread(start))
        finally:
            os.close(handle)

    def _track(self, process: subprocess.Popen) -> subprocess.Popen:
        self._spawned = [each for each in self._spawned if each.poll() is None] + [process]
        return process

    def _run_in_sandbox(self, argv: Sequence[str], timeout_s: float) -> tuple[int, str]:
        """Run a host program in the model's sandbox; return its exit code and stderr."""
        process = self.spawn(argv, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        try:
            _, stderr = process.communicate(timeout=timeout_s)
        except subprocess.TimeoutExpired as e:
            process.kill()
            process.communicate()
            raise LabError(f"{argv[0]} took longer than {timeout_s:g} s") from e
        return process.returncode, stderr

    def _kill_spawned(self) -> None:
        # The sandbox's init cannot exit until these are reaped, and only we can reap them.
        for process in self._spawned:
            process.kill()
            process.wait()
        self._spawned.clear()
