# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""Pebble: the files, layers and services of one workload container.

Pebble acts as root. The user who runs Redis could place a link on the volume or in LIVE_DIR, and
root would follow it. So processes of that user read and write there for the charm.
"""

import json
import logging
import pathlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, TypeVar

import ops
from ops import pebble

import constants as c
from access import ServedCertificate, parse
from errors import RefusedError, WorkloadError
from state import ContainerView, Image

T = TypeVar("T")

logger = logging.getLogger(__name__)

_EXEC_TIMEOUT_S = 5.0


User = tuple[str | None, str | None]
"""Name and group; None: root."""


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


def _pulled(container: ops.Container, path: str) -> str | None:
    try:
        return container.pull(path).read()
    except pebble.PathError:
        return None


class Workload:
    """One workload container. Methods but ``view`` raise WorkloadError if Pebble fails."""

    def __init__(self, container: ops.Container):
        self._container = container
        self.name = container.name

    def _user(self) -> User:
        """Return the user of Redis or Sentinel, by the charm's layer."""
        server = self._container.pebble.get_plan().services.get(self.name)
        if server is None:
            raise WorkloadError(f"Pebble of {self.name}: the charm's services are not there yet")
        return server.user, server.group

    def _run_agent(self, *words: str, **options: Any) -> str:
        return self._run(c.AGENT, *words, **options)

    def _run(
        self,
        *words: str,
        stdin: str | None = None,
        by: User = (None, None),
        timeout_s: float = _EXEC_TIMEOUT_S,
    ) -> str:
        process = self._container.exec(
            [*words],
            stdin=stdin,
            user=by[0],
            group=by[1],
            timeout=timeout_s,
            # Pebble would start it in the home of the user, which may not exist.
            working_dir="/",
        )
        return process.wait_output()[0]

    def _call(self, call: Callable[[], T]) -> T:
        try:
            return call()
        except pebble.ExecError as e:
            # The text of this error has the output, which may be a file with passwords.
            program = e.command[0]
            raise WorkloadError(
                f"Pebble of {self.name}: {program} ended with {e.exit_code}: {e.stderr}"
            ) from None
        except (pebble.Error, ops.ModelError, OSError) as e:
            raise WorkloadError(f"Pebble of {self.name}: {e}") from e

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

        def inspect() -> str:
            if not self._container.exists(c.AGENT):
                with _AGENT.open("rb") as program:
                    self._container.push(c.AGENT, program, make_dirs=True, permissions=0o755)
            return self._run_agent("inspect")

        found = json.loads(self._call(inspect))
        return Image(
            server=found["server"],
            user=found["user"],
            group=found["group"],
            missing=tuple(found["missing"]),
            memory_bytes=found["memory"] or None,
        )

    def write(self, files: Iterable[File], user: str, group: str) -> None:
        def push() -> None:
            self._make_dir(c.CONFIG_DIR, group)
            self._container.make_dir(
                c.LIVE_DIR, make_parents=True, permissions=0o700, user=user, group=group
            )
            for file in files:
                if file.path.startswith(c.TLS_DIR):
                    self._make_dir(c.TLS_DIR, group)
                    self._make_dir(file.path.rpartition("/")[0], group)
                self._container.push(
                    file.path, file.text, permissions=file.mode, user_id=0, group=group
                )

        self._call(push)

    def add_layer(self, layer: pebble.LayerDict) -> None:
        """Add the charm's layer. Running services do not restart."""
        self._call(lambda: self._container.add_layer("redis-k8s", layer, combine=True))

    def add_log_targets(self, layer: pebble.LayerDict) -> None:
        self._call(lambda: self._container.add_layer("redis-k8s-logs", layer, combine=True))

    def restart_if_changed(self, service: str, layer: pebble.LayerDict) -> None:
        """Restart a running service if a layer changes its environment."""

        def restart() -> None:
            planned = self._container.get_plan().services.get(service)
            wanted = layer.get("services", {}).get(service)
            if planned is None or wanted is None:
                return
            if planned.environment == wanted.get("environment", {}):
                return
            if self._container.get_service(service).is_running():
                # The layer is not added yet; the restarted service reads its file again.
                self._container.pebble.restart_services([service], timeout=0)

        self._call(restart)

    def start(self, service: str) -> None:
        # With a timeout, Pebble would wait a second to see whether the service stays up.
        self._call(lambda: self._container.pebble.start_services([service], timeout=0))

    def stop(self, *services: str) -> None:
        self._call(lambda: self._container.stop(*services))

    def own_storage(self, user: str, group: str) -> None:
        """Give the files of Redis and Sentinel on the volume to their user, where needed."""

        def give() -> None:
            if self._run_agent("check-volume", by=(user, group)):
                self._run_agent("own-volume", user)

        self._call(give)

    def unusable(self) -> str | None:
        """Return the first path on the volume that the user of Redis cannot read and write."""
        found = self._call(lambda: self._run_agent("check-volume", by=self._user()))
        return found.strip() or None

    def data_time(self) -> float | None:
        """Return the time of the last write to the data; 0: an empty file; None: no file."""

        def newest() -> float | None:
            if self._container.exists(c.OUTDATED):
                return None
            log = _data_files(self._container, f"{c.STORAGE_DIR}/appendonlydir")
            # Redis ignores a snapshot beside an append-only file.
            files = log or _data_files(self._container, c.STORAGE_DIR)
            if log and sum(file.size or 0 for file in log) <= _EMPTY_LOG_BYTES:
                return 0.0
            return max((file.last_modified.timestamp() for file in files), default=None)

        return self._call(newest)

    def permit_empty_primary(self) -> None:
        """Allow the pod agent once to start an empty primary."""
        self._call(lambda: self._write_as_user(File(c.EMPTY_PRIMARY_PERMIT, "")))

    def report(self, path: str) -> str:
        """Return what the pod agent has written into a file; empty: there is none."""
        return self._call(lambda: _pulled(self._container, path) or "").strip()

    def permit_repair(self, size: int) -> None:
        self._call(lambda: self._write_as_user(File(c.REPAIR_PERMIT, f"{size}\n")))

    def has_sentinel_conf(self, owner_mark: str) -> bool:
        """Whether the volume holds the ``sentinel.conf`` of this unit and this application."""
        return self._call(
            lambda: (
                self._container.exists(c.SENTINEL_CONF)
                and _pulled(self._container, _OWNER_MARK) == owner_mark
            )
        )

    def write_sentinel_conf(self, conf: File, owner_mark: str) -> None:
        self._call(lambda: self._write_as_user(conf))
        self._call(lambda: self._write_as_user(File(_OWNER_MARK, owner_mark)))

    def sentinel_serves(self) -> ServedCertificate | None:
        """Return what Sentinel serves since its start; None: it has not started."""
        text = self._call(lambda: _pulled(self._container, c.SENTINEL_SERVES))
        return None if text is None else parse(text.strip())

    def restart(self, *services: str, wait_s: float = 0) -> None:
        self._call(lambda: self._container.pebble.restart_services(services, timeout=wait_s))

    def sentinel_conf(self) -> str:
        return self._call(lambda: self._run_agent("read", c.SENTINEL_CONF, by=self._user()))

    def drop_sentinel_state(self) -> None:
        """Remove the state of Sentinel; a later unit of this number may get the volume."""
        self._call(lambda: self._container.remove_path(c.SENTINEL_DIR, recursive=True))

    def notify_later(self, units: int | None = None, again: bool = False) -> None:
        """Have the pod agent wake the charm later.

        Args:
            units: wake it when this pod knows so many units; None: after a pause.
            again: this hook was woken as well, so the pause gets longer.
        """
        when = ["again" if again else "later"] if units is None else ["here", str(units)]
        self._call(lambda: self._run_agent("wake-later", *when))

    def hand_over(self, source: str, target: str) -> None:
        """Make the replica ``target`` the primary in place of ``source``.

        Raises:
            RefusedError: it is not possible now, and the source goes on.
        """

        def run() -> None:
            try:
                self._run_agent("hand-over", source, target, timeout_s=c.HANDOVER_LIMIT_S)
            except pebble.ExecError as e:
                raise RefusedError(str(e.stderr).strip()) from None

        self._call(run)

    def follow_primary(self, host: str, is_leader: bool) -> dict[str, Any]:
        """Mend the labels of pods and the Services; return ``Service`` of agent/service.go."""
        words = (host, "leader") if is_leader else (host,)
        return json.loads(self._call(lambda: self._run_agent("follow-primary", *words)))

    def allow_promotion(self, host: str) -> None:
        self._call(lambda: self._run_agent("allow-promotion", host))

    def notify(self) -> None:
        self._call(lambda: self._container.pebble.notify(pebble.NoticeType.CUSTOM, c.NOTICE_KEY))

    def _make_dir(self, path: str, group: str) -> None:
        self._container.make_dir(
            path, make_parents=True, permissions=0o750, user_id=0, group=group
        )

    def _write_as_user(self, file: File) -> None:
        self._run_agent("write", file.path, stdin=file.text, by=self._user())
