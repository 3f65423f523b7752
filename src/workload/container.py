# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Pebble: the files, layers and services of one workload container."""

import contextlib
import functools
import logging
import os
import time
from collections.abc import Iterable, Iterator
from http import HTTPStatus

import ops
from ops import pebble

import constants as c
from core.values.base import Hidden, Value
from core.values.pod import ContainerView
from errors import WorkloadError

logger = logging.getLogger(__name__)


class File(Value):
    """A file that is owned by root and readable by the Redis user."""

    path: str
    text: Hidden[str]
    mode: int = 0o640


_MAX_REPORT_BYTES = 1 << 20


@contextlib.contextmanager
def translate_pebble_errors(name: str) -> Iterator[None]:
    """Convert Pebble and connection errors to WorkloadError."""
    try:
        yield
    except (pebble.Error, ops.ModelError, OSError) as e:
        raise WorkloadError(f"Pebble of {name}: {e}") from e


@contextlib.contextmanager
def pebble_errors(container: ops.Container) -> Iterator[ops.Container]:
    with translate_pebble_errors(container.name):
        yield container


def _data_files(container: ops.Container, directory: str) -> list[pebble.FileInfo]:
    if not container.exists(directory):
        return []
    return [
        file
        for file in container.list_files(directory)
        if file.name.endswith((".aof", ".rdb")) and not file.name.startswith("temp-")
    ]


def _is_report(file: pebble.FileInfo) -> bool:
    return file.type is pebble.FileType.FILE and (file.size or 0) <= _MAX_REPORT_BYTES


class Workload:
    """One workload container. All methods except ``view`` raise WorkloadError if Pebble fails."""

    def __init__(self, container: ops.Container):
        self._container = container
        self.name = container.name

    def view(self, fingerprint: str | None) -> ContainerView:
        client = self._container.pebble
        try:
            services = client.get_services()
            plan = client.get_plan()
            running = frozenset(s.name for s in services if s.is_running())
            # Pebble reports a service as inactive from the moment that it sends the stop signal.
            lacks_helpers = c.HELPERS_SERVICE in plan.services.keys() - running
            is_stopping = lacks_helpers and self._has_recent_stop()
        except (pebble.Error, OSError) as e:
            logger.debug("Pebble of %s does not answer: %s", self.name, e)
            return ContainerView()
        # Recognise the charm's services by their command. The image may define its own services
        # with the same names.
        own = {n: s for n, s in plan.services.items() if s.command.startswith(f"{c.AGENT} ")}
        helpers = own.get(c.HELPERS_SERVICE)
        memory = helpers.environment.get(c.MEMORY_MARK) if helpers else None
        return ContainerView(
            ready=True,
            is_stopping=is_stopping,
            memory_bytes=int(memory) if memory else None,
            current=helpers is not None and fingerprint in (None, helpers.summary),
            running=running & own.keys(),
            services=frozenset(own),
            foreign=running - own.keys(),
            log_targets={
                n: t.location for n, t in plan.log_targets.items() if "all" in t.services
            },
        )

    def _has_recent_stop(self) -> bool:
        # No shutdown outlasts the kill delay: an older marker is from "pebble stop helpers".
        if not self._container.exists(c.STOPPING_MARKER):
            return False
        (marker,) = self._container.list_files(c.STOPPING_MARKER)
        return time.time() - marker.last_modified.timestamp() < 2 * c.PEBBLE_KILL_DELAY_S

    def write(self, files: Iterable[File], user: str, group: str) -> None:
        with pebble_errors(self._container) as container:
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
        with pebble_errors(self._container) as container:
            container.add_layer(label, layer, combine=True)

    def start(self, service: str) -> None:
        with pebble_errors(self._container) as container:
            # timeout=0 returns at once. Otherwise Pebble would watch the service for a second.
            container.pebble.start_services([service], timeout=0)

    def stop(self, *services: str) -> None:
        with pebble_errors(self._container) as container:
            container.stop(*services)

    def restart(self, *services: str, wait_s: float = 0) -> None:
        with pebble_errors(self._container) as container:
            container.pebble.restart_services(services, timeout=wait_s)

    def data_time(self) -> float | None:
        """Return when the AOF or RDB files on the volume were last modified.

        Returns 0 if the AOF is empty, and None if the files are missing or marked as outdated.
        """
        with pebble_errors(self._container) as container:
            if container.exists(c.OUTDATED):
                return None
            aof = _data_files(container, f"{c.STORAGE_DIR}/appendonlydir")
            # Redis ignores the RDB file if there is an AOF.
            files = aof or _data_files(container, c.STORAGE_DIR)
        if aof and sum(file.size or 0 for file in aof) <= c.EMPTY_AOF_BYTES:
            return 0.0
        return max((file.last_modified.timestamp() for file in files), default=None)

    def report(self, path: str) -> str:
        """Return the content of a report file; empty if it does not exist."""
        directory, name = os.path.split(path)
        with pebble_errors(self._container) as container, contextlib.suppress(pebble.PathError):
            try:
                found = container.list_files(directory, pattern=name)
            except pebble.APIError as e:
                if e.code != HTTPStatus.NOT_FOUND:
                    raise
                return ""
            # Pebble reads as root, and the Redis user may have left a link or a huge file.
            if any(_is_report(file) for file in found):
                return container.pull(path, encoding=None).read().decode(errors="replace").strip()
            if found:
                logger.warning("Ignoring %s, which is not a small regular file", path)
        return ""

    def aof_base_files(self) -> frozenset[str]:
        """Return the names of the AOF's base files. Each rewrite that succeeds makes a new one."""
        with pebble_errors(self._container) as container:
            found = container.list_files(f"{c.STORAGE_DIR}/appendonlydir", pattern="*.base.*")
        return frozenset(file.name for file in found)

    def exists(self, path: str) -> bool:
        with pebble_errors(self._container) as container:
            return container.exists(path)

    def remove(self, path: str) -> None:
        """Remove a file if it exists. Symlinks are not followed."""
        with pebble_errors(self._container) as container:
            container.remove_path(path, recursive=True)

    def drop_sentinel_state(self) -> None:
        """Delete Sentinel's files, so that a future unit on this volume does not inherit them."""
        self.remove(c.SENTINEL_DIR)

    def drop_data(self) -> None:
        """Delete the data files, and any permission to start as a primary without them."""
        self.remove(c.EMPTY_PRIMARY_PERMIT)
        for name in (c.SNAPSHOT, "appendonly.aof", "appendonlydir"):
            self.remove(f"{c.STORAGE_DIR}/{name}")

    def notify(self) -> None:
        with pebble_errors(self._container) as container:
            container.pebble.notify(pebble.NoticeType.CUSTOM, c.NOTICE_KEY)
