# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Pebble: the files, layers and services of one workload container.

Pebble acts as root. The user who runs Redis could place a link on the volume or in LIVE_DIR, and
root would follow it. So processes of that user read and write there for the charm.
"""

import contextlib
import functools
import json
import logging
import pathlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any

import ops
from ops import pebble

import agent_reports
import constants as c
from access import ServedCertificate, parse
from errors import RefusedError, WorkloadError
from state import ContainerView, Image, ServiceView, UndoneReplicaOf

logger = logging.getLogger(__name__)


@dataclass(frozen=True)
class File:
    """A file of root that the user of Redis may read."""

    path: str
    text: str = field(repr=False)
    mode: int = 0o640


_OWNER_MARK = f"{c.SENTINEL_DIR}/owner"
_EMPTY_LOG_BYTES = 96
"""The first file of an append-only file has 88 to 90 bytes; with one key it has 98 at least."""
_AGENT = pathlib.Path(__file__).parents[1] / "bin/pod-agent"
"""The pod agent for the machine that the charm is packed for; charmcraft.yaml builds it."""


def _data_files(container: ops.Container, directory: str) -> list[pebble.FileInfo]:
    if not container.exists(directory):
        return []
    return [
        file
        for file in container.list_files(directory)
        if file.name.endswith((".aof", ".rdb")) and not file.name.startswith("temp-")
    ]


class Workload:
    """One workload container. Methods but ``view`` raise WorkloadError if Pebble fails."""

    def __init__(self, container: ops.Container):
        self._container = container
        self.name = container.name

    @contextlib.contextmanager
    def _pebble(self) -> Iterator[ops.Container]:
        try:
            yield self._container
        except pebble.ExecError as e:
            # The text of this error has the output, which may be a file with passwords.
            ended = f"{e.command[0]} ended with {e.exit_code}: {e.stderr}"
            raise WorkloadError(f"Pebble of {self.name}: {ended}") from None
        except (pebble.Error, ops.ModelError, OSError) as e:
            raise WorkloadError(f"Pebble of {self.name}: {e}") from e

    def _user(self) -> dict[str, str]:
        """Return user and group of Redis or Sentinel, by the charm's layer."""
        with self._pebble() as container:
            server = container.get_plan().services.get(self.name)
        if server is None:
            raise WorkloadError(f"Pebble of {self.name}: the charm's services are not there yet")
        return {"user": server.user, "group": server.group}

    def _run_agent(self, *words: str, **options: Any) -> str:
        with self._pebble() as container:
            # Pebble would start it in the home of the user, which may not exist.
            process = container.exec([c.AGENT, *words], working_dir="/", timeout=5, **options)
            return process.wait_output()[0]

    def view(self, fingerprint: str | None) -> ContainerView:
        client = self._container.pebble
        try:
            services = client.get_services()
            plan = client.get_plan()
        except (pebble.Error, OSError) as e:
            logger.debug("Pebble of %s gives no answer: %s", self.name, e)
            return ContainerView()
        # By their directory, since an image may have services with the same names.
        own = {n: s for n, s in plan.services.items() if s.command.startswith(f"{c.AGENT} ")}
        running = frozenset(s.name for s in services if s.is_running())
        wake = own.get(c.WAKE_SERVICE)
        memory = wake.environment.get(c.MEMORY_MARK) if wake else None
        return ContainerView(
            ready=True,
            memory_bytes=int(memory) if memory else None,
            current=wake is not None and fingerprint in (None, wake.summary),
            running=running & own.keys(),
            services=frozenset(own),
            foreign=running - own.keys(),
            log_targets={
                n: t.location for n, t in plan.log_targets.items() if "all" in t.services
            },
        )

    def image(self) -> Image:
        """Return the server, the user and the memory limit that the container offers."""
        with self._pebble() as container:
            if not container.exists(c.AGENT):
                with _AGENT.open("rb") as program:
                    container.push(c.AGENT, program, make_dirs=True, permissions=0o755)
        found = json.loads(self._run_agent("inspect"))
        missing, memory_bytes = tuple(found["missing"]), found["memory"] or None
        return Image(found["server"], found["user"], found["group"], missing, memory_bytes)

    def write(self, files: Iterable[File], user: str, group: str) -> None:
        with self._pebble() as container:
            make_dir = functools.partial(container.make_dir, make_parents=True, group=group)
            make_dir(c.CONFIG_DIR, permissions=0o750, user_id=0)
            make_dir(c.LIVE_DIR, permissions=0o700, user=user)
            for file in files:
                if file.path.startswith(c.TLS_DIR):
                    make_dir(c.TLS_DIR, permissions=0o750, user_id=0)
                    make_dir(file.path.rpartition("/")[0], permissions=0o750, user_id=0)
                container.push(file.path, file.text, permissions=file.mode, user_id=0, group=group)

    def add_layer(self, layer: pebble.LayerDict, label: str = c.CHARM) -> None:
        """Add a layer. Running services do not restart."""
        with self._pebble() as container:
            container.add_layer(label, layer, combine=True)

    def start(self, service: str) -> None:
        with self._pebble() as container:
            # With a timeout, Pebble would wait a second to see whether the service stays up.
            container.pebble.start_services([service], timeout=0)

    def stop(self, *services: str) -> None:
        with self._pebble() as container:
            container.stop(*services)

    def restart(self, *services: str, wait_s: float = 0) -> None:
        with self._pebble() as container:
            container.pebble.restart_services(services, timeout=wait_s)

    def own_storage(self, user: str, group: str) -> None:
        """Give the files of Redis and Sentinel on the volume to their user, where needed."""
        if self._run_agent("check-volume", user=user, group=group):
            self._run_agent("own-volume", user)

    def unusable(self) -> str | None:
        """Return the first path on the volume that the user of Redis cannot read and write."""
        return self._run_agent("check-volume", **self._user()).strip() or None

    def data_time(self) -> float | None:
        """Return the time of the last write to the data; 0: an empty file; None: no file."""
        with self._pebble() as container:
            if container.exists(c.OUTDATED):
                return None
            log = _data_files(container, f"{c.STORAGE_DIR}/appendonlydir")
            # Redis ignores a snapshot beside an append-only file.
            files = log or _data_files(container, c.STORAGE_DIR)
        if log and sum(file.size or 0 for file in log) <= _EMPTY_LOG_BYTES:
            return 0.0
        return max((file.last_modified.timestamp() for file in files), default=None)

    def permit_empty_primary(self) -> None:
        """Allow the pod agent once to start an empty primary."""
        self._write_as_user(File(c.EMPTY_PRIMARY_PERMIT, ""))

    def permit_repair(self, size: int) -> None:
        self._write_as_user(File(c.REPAIR_PERMIT, f"{size}\n"))

    def report(self, path: str) -> str:
        """Return what the pod agent has written into a file; empty: there is none."""
        with self._pebble() as container, contextlib.suppress(pebble.PathError):
            return container.pull(path, encoding=None).read().decode(errors="replace").strip()
        return ""

    def exists(self, path: str) -> bool:
        with self._pebble() as container:
            return container.exists(path)

    def remove(self, path: str) -> None:
        """Remove a file, if it is there. Pebble removes a link, and not its target."""
        with self._pebble() as container:
            container.remove_path(path, recursive=True)

    def has_sentinel_conf(self, owner_mark: str) -> bool:
        """Whether the volume holds the ``sentinel.conf`` of this unit and this application."""
        with self._pebble() as container:
            return container.exists(c.SENTINEL_CONF) and self.report(_OWNER_MARK) == owner_mark

    def write_sentinel_conf(self, conf: File, owner_mark: str) -> None:
        self._write_as_user(conf)
        self._write_as_user(File(_OWNER_MARK, owner_mark))

    def sentinel_serves(self) -> ServedCertificate | None:
        """Return what Sentinel serves since its start; None: it has not started."""
        return parse(self.report(c.SENTINEL_SERVES))

    def sentinel_conf(self) -> str:
        return self._run_agent("read", c.SENTINEL_CONF, **self._user())

    def drop_sentinel_state(self) -> None:
        """Remove the state of Sentinel; a later unit of this number may get the volume."""
        with self._pebble() as container:
            container.remove_path(c.SENTINEL_DIR, recursive=True)

    def notify(self) -> None:
        with self._pebble() as container:
            container.pebble.notify(pebble.NoticeType.CUSTOM, c.NOTICE_KEY)

    def notify_later(self, units: int | None = None, again: bool = False) -> None:
        """Have the pod agent wake the charm when this pod knows so many units, or after a pause.

        ``again``: this hook was woken as well, so the pause gets longer.
        """
        when = ["again" if again else "later"] if units is None else ["here", str(units)]
        self._run_agent("wake-later", *when)

    def set_alarm(self, time_s: int | None) -> None:
        """Have the pod agent wake the charm from a time on, until the alarm is set anew."""
        text = "" if time_s is None else str(time_s)
        if self.report(c.ALARM) != text:
            with self._pebble() as container:
                container.push(c.ALARM, text, permissions=0o600)

    def hand_over(self, source: str, target: str) -> None:
        """Make the replica ``target`` the primary; after a RefusedError the source goes on."""
        command = [c.AGENT, "hand-over", source, target]
        with self._pebble() as container:
            try:
                container.exec(command, working_dir="/", timeout=c.HANDOVER_LIMIT_S).wait_output()
            except pebble.ExecError as e:
                raise RefusedError(str(e.stderr).strip()) from None

    def service_report(self) -> ServiceView:
        return agent_reports.service(self.report(c.SERVICE_REPORT))

    def undone_replicaof(self) -> UndoneReplicaOf | None:
        return agent_reports.undone_replicaof(self.report(c.REPLICAOF_REPORT))

    def allow_promotion(self, host: str) -> None:
        self._run_agent("allow-promotion", host)

    def _write_as_user(self, file: File) -> None:
        self._run_agent("write", file.path, stdin=file.text, **self._user())
