# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The clients that write to a cluster all the time.

``follow`` follows Sentinel, and ``hold`` holds on to its address. Two know only the name of the
primary Service: ``name`` connects anew after any error, ``keep`` keeps its connection.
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
"""The mode of each client of the Service."""
TITLES = {
    "follow": "Sentinel client",
    "hold": "direct client",
    "name": "Service client",
    "keep": "pooled client",
}
"""What each client is called in texts for people."""
SILENT_S = 0.5
"""A client that got no acknowledgement for so long is not served."""


class Writers:
    """The clients, and their records, by the name of each.

    Args:
        model: on whose network they run.
        access: the application they write to.
        folder: for their records, a file of the client's name each.
        prefix: of their keys, which no two clients of an application may share.
        period_s: the shortest time from one write to the next.
        one_name: the clients of the Service write too.
        replicas: how many must confirm a write of the other two; 0: they send no ``WAIT``.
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
        """Return what is stored of these clients and of ``more`` keys, by key.

        Ask for the records before: what is written after they were read may be stored as well.
        """
        return checker.stored_numbers(self._model.spawn, access, [*self.keys.values(), *more])

    def silent(self, longer_than_s: float = SILENT_S) -> list[str]:
        """Return which client gets no acknowledgements now, since when, and what instead."""
        found = []
        for client, log in self.logs.items():
            writes = log.read()
            good_s = next((w.end_s for w in reversed(writes) if w.error is None), None)
            error = (writes[-1].error if writes else None) or "no answer"
            if good_s is None:
                found.append(f"the {TITLES[client]} is not served yet: {error}")
            elif (still_s := time.monotonic() - good_s) > longer_than_s:
                found.append(f"the {TITLES[client]} cannot write for {still_s:.1f} s: {error}")
        return found

    def ended(self) -> list[str]:
        """Return which have ended by themselves."""
        return ended(self._processes.values())

    def tell(self, **settings: Any) -> None:
        """Give all other settings for their next connections."""
        for process in self._processes.values():
            process.tell(**settings)

    def stop(self) -> list[str]:
        """End all; return which had ended by themselves."""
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
    """Start a client of ``BY_SERVICE``: it knows only the name of the application's Service."""
    return WriterProcess(
        model.spawn,
        dataclasses.replace(access, hosts=(service_host(access),)),
        key=f"{prefix}{client}",
        log=folder / client,
        mode=BY_SERVICE[client],
        period_s=period_s,
    )


def ended(processes: Collection[ClientProcess]) -> list[str]:
    """Return which clients have ended by themselves."""
    return [
        f"The client that fills {process.log.name} ended by itself"
        for process in processes
        if not process.running()
    ]


def stop(processes: Collection[ClientProcess]) -> list[str]:
    """End clients; return which had ended by themselves."""
    wrong = ended(processes)
    for process in processes:
        try:
            process.stop()
        except RuntimeError as e:
            wrong.append(str(e))
    return wrong
