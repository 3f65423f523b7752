# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The set of clients that write to a cluster continuously.

``follow`` queries Sentinel after every error, and ``hold`` sticks to its host. Two clients use the
primary Service: ``name`` reconnects after any error, and ``keep`` keeps its connection.
"""

import dataclasses
import time
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from lab import Model
from trials.clients import checker, wire
from trials.clients.checker import WriteLog
from trials.clients.process import ClientProcess
from trials.clients.writer import Mode, Write, WriterProcess

BY_SENTINEL: tuple[Mode, ...] = ("follow", "hold")
BY_SERVICE: Mapping[str, Mode] = {"name": "stay", "keep": "keep"}
"""The clients that connect through the Kubernetes Service, mapped to their reconnect behaviour.

``stay`` reconnects after any error; ``keep`` reuses its connection after an error reply.
"""
TITLES = {
    "follow": "Sentinel client",
    "hold": "direct client",
    "name": "Service client",
    "keep": "pooled client",
}
"""Display names of the clients."""
SILENT_S = 0.5
"""Time without an acknowledged write after which a client counts as stalled."""


class Writers:
    """Running writer processes and their records, by client name.

    Args:
        folder: receives one log file per client.
        prefix: key prefix; must be unique among an application's writers.
        period_s: the minimum interval between writes.
        one_name: also run the clients of the primary Service.
        replicas: the ``WAIT`` count of the ``follow`` and ``hold`` clients; 0 disables it.
    """

    def __init__(
        self,
        model: Model,
        access: wire.Access,
        folder: Path,
        prefix: str = "",
        period_s: float = 0.005,
        *,
        one_name: bool = False,
        replicas: int = 0,
    ):
        self._model = model
        self._processes: dict[str, WriterProcess] = {
            mode: WriterProcess(
                model.spawn,
                access,
                key=f"{prefix}{mode}",
                log=folder / mode,
                mode=mode,
                period_s=period_s,
                replicas=replicas,
            )
            for mode in BY_SENTINEL
        }
        if one_name:
            for client in BY_SERVICE:
                self._processes[client] = named(model, access, folder, prefix, period_s, client)
        self.keys = {client: process.key for client, process in self._processes.items()}
        self.logs = {client: WriteLog(process.log) for client, process in self._processes.items()}

    def written(self) -> dict[str, list[Write]]:
        """Return the records so far, by client."""
        return {client: list(log.read()) for client, log in self.logs.items()}

    def stored(self, access: wire.Access, more: Sequence[str] = ()) -> Mapping[str, Any]:
        """Read the writers' lists and the ``more`` keys from the primary.

        Call ``written`` first; otherwise writes made in between would appear lost.
        """
        return checker.stored_numbers(self._model.spawn, access, [*self.keys.values(), *more])

    def silent(self, longer_than_s: float = SILENT_S) -> list[str]:
        """Describe each stalled client, with the length of its gap and its last error."""
        found = []
        for client, log in self.logs.items():
            writes = log.read()
            acknowledged_s = next((w.end_s for w in reversed(writes) if w.error is None), None)
            error = (writes[-1].error if writes else None) or "no answer"
            if acknowledged_s is None:
                found.append(f"the {TITLES[client]} has not written yet: {error}")
            elif (gap_s := time.monotonic() - acknowledged_s) > longer_than_s:
                found.append(f"the {TITLES[client]} cannot write for {gap_s:.1f} s: {error}")
        return found

    def ended(self) -> list[str]:
        """Describe the writers that exited unexpectedly."""
        return ended(self._processes.values())

    def reconfigure(self, **settings: Any) -> None:
        """Send all writers new settings for their next connections."""
        for process in self._processes.values():
            process.reconfigure(**settings)

    def stop(self) -> list[str]:
        """Stop all writers, and describe those that exited unexpectedly."""
        return stop(self._processes.values())


def service_host(access: wire.Access) -> str:
    """Return the name of the primary Service."""
    pod, _, domain = access.hosts[0].partition(".")
    return f"{pod.rpartition('-')[0]}.{domain.partition('.')[2]}"


def named(
    model: Model,
    access: wire.Access,
    folder: Path,
    prefix: str = "",
    period_s: float = 0.005,
    client: str = "name",
) -> WriterProcess:
    """Start a writer that connects through the primary Service."""
    return WriterProcess(
        model.spawn,
        dataclasses.replace(access, hosts=(service_host(access),)),
        key=f"{prefix}{client}",
        log=folder / client,
        mode=BY_SERVICE[client],
        period_s=period_s,
    )


def ended(processes: Collection[ClientProcess]) -> list[str]:
    """Describe the clients that exited unexpectedly."""
    return [
        f"The client {process.log.name} exited unexpectedly"
        for process in processes
        if not process.running()
    ]


def stop(processes: Collection[ClientProcess]) -> list[str]:
    """Stop the clients, and describe those that exited unexpectedly."""
    failures = ended(processes)
    for process in processes:
        try:
            process.stop()
        except RuntimeError as e:
            failures.append(str(e))
    return failures
