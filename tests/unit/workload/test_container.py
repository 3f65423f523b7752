# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The Pebble adapter of one container."""

import os
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
from ops import pebble

import constants as c
from core.values.pod import ContainerView
from errors import WorkloadError
from tests.unit.support.broken_pebble import FAILURES, BrokenContainer
from workload.container import File, Workload

CALLS: dict[str, Callable[[Workload], Any]] = {
    "write": lambda w: w.write([File("/etc/x", "text")], "redis", "redis"),
    "add_layer": lambda w: w.add_layer({}),
    "start": lambda w: w.start("redis"),
    "stop": lambda w: w.stop("redis"),
    "notify": lambda w: w.notify(),
    "data_time": lambda w: w.data_time(),
    "report": lambda w: w.report(c.REDIS_STATUS),
    "restart": lambda w: w.restart("sentinel"),
    "drop_data": lambda w: w.drop_data(),
    "drop_sentinel_state": lambda w: w.drop_sentinel_state(),
    "exists": lambda w: w.exists("/file"),
    "remove": lambda w: w.remove("/file"),
}


@pytest.mark.parametrize("error", FAILURES, ids=lambda error: type(error).__name__)
@pytest.mark.parametrize("name", CALLS)
def test_pebble_errors_become_workload_error(name, error):
    with pytest.raises(WorkloadError, match="Pebble of redis"):
        CALLS[name](Workload(BrokenContainer(error)))  # type: ignore[arg-type]


@pytest.mark.parametrize("error", [FAILURES[0], FAILURES[1], FAILURES[4]])
def test_unreachable_pebble_is_not_ready(error):
    assert Workload(BrokenContainer(error)).view("print") == ContainerView()  # type: ignore[arg-type]


def container(fingerprint: str, active: set[str], **commands: str) -> MagicMock:
    """Return a mock container with the services redis and helpers, plus ``commands``."""
    known = {"redis": f"{c.AGENT} run-redis", "helpers": f"{c.AGENT} run-helpers", **commands}
    services = {name: {"override": "replace", "command": known[name]} for name in known}
    services["helpers"]["summary"] = fingerprint
    layer = {"services": services}
    fake = MagicMock()
    fake.name = "redis"
    fake.exists.return_value = False
    fake.pebble.get_plan.return_value = pebble.Plan(layer)  # type: ignore[arg-type]
    fake.pebble.get_services.return_value = [
        pebble.ServiceInfo(
            name,
            startup="enabled",
            current=pebble.ServiceStatus.ACTIVE if name in active else "inactive",
        )
        for name in known
    ]
    return fake


def test_view_lists_services_and_matches_fingerprint():
    view = Workload(container("print", {"redis"})).view("print")
    assert view == ContainerView(
        ready=True,
        current=True,
        running=frozenset({"redis"}),
        services=frozenset({"redis", "helpers"}),
    )


def test_image_services_are_not_mistaken_for_charm_services_of_same_name():
    fake = container("print", {"redis", "agent"}, redis="redis-server", agent="/usr/bin/agent")
    view = Workload(fake).view("print")
    assert (view.running, view.services) == (frozenset(), frozenset({"helpers"}))
    assert view.foreign == {"redis", "agent"}


def test_container_is_outdated_if_config_fingerprint_differs():
    assert not Workload(container("old", set())).view("new").current


def test_container_is_up_to_date_if_no_fingerprint_is_expected():
    assert Workload(container("old", set())).view(None).current


class OnDisk:
    """A container whose files are in a local directory."""

    name = "redis"

    def __init__(self, root: Path):
        self._root = root

    def exists(self, path: str) -> bool:
        return Path(f"{self._root}{path}").exists()

    def list_files(self, path: str) -> list[pebble.FileInfo]:
        return [
            pebble.FileInfo(
                path=f"{path}/{file.name}",
                name=file.name,
                type=pebble.FileType.FILE,
                size=file.stat().st_size,
                permissions=0o600,
                last_modified=datetime.fromtimestamp(file.stat().st_mtime, tz=UTC),
                user_id=None,
                user=None,
                group_id=None,
                group=None,
            )
            for file in Path(f"{self._root}{path}").iterdir()
            if file.is_file()
        ]


@pytest.mark.parametrize(
    ("files", "time_s"),
    [
        ({}, None),
        ({"dump.rdb": (500, 7)}, 7.0),
        ({"temp-12.rdb": (500, 9)}, None),
        ({"appendonlydir/a.1.base.rdb": (500, 5), "appendonlydir/a.1.incr.aof": (9, 6)}, 6.0),
        # Redis loads the AOF even if the RDB file is newer.
        ({"dump.rdb": (500, 9), "appendonlydir/a.1.base.rdb": (500, 5)}, 5.0),
        ({"temp-12.rdb": (500, 9), "appendonlydir/a.1.base.rdb": (500, 5)}, 5.0),
        # A unit that was never in sync, and one with a single key.
        ({"appendonlydir/a.1.base.rdb": (89, 9), "appendonlydir/a.1.incr.aof": (0, 9)}, 0.0),
        ({"appendonlydir/a.1.base.rdb": (99, 9), "appendonlydir/a.1.incr.aof": (0, 9)}, 9.0),
    ],
)
def test_data_time_is_that_of_files_redis_would_load(
    tmp_path: Path, files: dict[str, tuple[int, int]], time_s: float | None
):
    for name, (size, written_s) in files.items():
        path = tmp_path / "var/lib/redis" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(bytes(size))
        os.utime(path, (written_s, written_s))
    assert Workload(OnDisk(tmp_path)).data_time() == time_s  # type: ignore[arg-type]
