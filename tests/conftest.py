# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Order, parallelism and time limits of all test runs."""

import gc
import os
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Generator
from pathlib import Path

import pytest

from lab.timeouts import scaled
from tests.durations import Recorder, expected_s
from tests.groups import GROUPS, GroupPlugin, is_story
from tests.slices import SlicePlugin
from tests.timing import Barrier, needs_real_timing

# Hide the tracing extra from ops: no test collects traces, and importing it is slow.
sys.modules["ops_tracing"] = None  # type: ignore[assignment]
# A test that runs in a pod must not find that pod's cluster.
os.environ.pop("KUBERNETES_SERVICE_HOST", None)

pytest.register_assert_rewrite(
    "tests.functional.helpers",
    "tests.lab.helpers",
    "tests.lab.clients.helpers",
    "tests.lab.observability.helpers",
    "tests.lab.security.helpers",
)

LAB = "tests/lab/"
UNIT = "tests/unit/"
BARRIER = pytest.StashKey[Barrier]()
WORKERS = ((0.2, 5), (0.4, 3))
"""The number of xdist workers, by the longest time that Python may take to start; otherwise 2."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--slice", type=int, help="run only this slice of the selected tests")
    parser.addoption("--group", choices=GROUPS, action="append", help="run only these groups")
    parser.addoption("--record", action="store_true", help="update tests/durations.json")


def pytest_xdist_auto_num_workers() -> int:
    """Return the number of xdist workers for two cores.

    Tests mostly wait, so five fit. A slow machine is CPU-bound, and more workers cause timeouts.
    """
    startup_s = statistics.median(_python_startup_s() for _ in range(5))
    return next((workers for limit_s, workers in WORKERS if startup_s < limit_s), 2)


def _python_startup_s() -> float:
    """Measure the start of a Python process, as a gauge of the machine's speed."""
    begun_s = time.perf_counter()
    subprocess.run([sys.executable, "-c", "import asyncio, ssl"], check=True)
    return time.perf_counter() - begun_s


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Scale the time limit of a test, and have an xdist worker join the barrier."""
    if hasattr(config, "workerinput"):
        # The temporary directories of the workers of one run have the same parent.
        config.stash[BARRIER] = Barrier(Path(config.option.basetemp).parent / "real-timing.lock")
    elif config.getoption("record", False):
        config.pluginmanager.register(Recorder())
    if groups := config.getoption("group", None):
        config.pluginmanager.register(GroupPlugin(groups))
    if (number := config.getoption("slice", None)) is not None:
        config.pluginmanager.register(SlicePlugin(number))
    if config.option.timeout is None:
        config.option.timeout = scaled(float(config.getini("timeout")))


def pytest_itemcollected(item: pytest.Item) -> None:
    if _file(item).startswith(UNIT) and "deploy" in _fixtures(item):
        item.add_marker(pytest.mark.hooks)
    if is_story(item):
        item.add_marker(pytest.mark.story)


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> Generator[None]:
    """Group the tests of each file for xdist: ``real_timing`` first, then the longest files."""
    numbers: dict[tuple[bool, str], int] = {}
    for item in items:
        number = numbers.setdefault(_group(item), len(numbers))
        item.add_marker(pytest.mark.xdist_group(str(number)))
    yield  # Only the selected tests remain.
    total_s: dict[tuple[bool, str], float] = defaultdict(float)
    for item in items:
        total_s[_group(item)] += expected_s(item)

    def rank(item: pytest.Item) -> tuple[object, ...]:
        # Tests that add a third unit or stop the shared cluster run last in their file.
        last = "trio" if _file(item).startswith(LAB) else "make_cluster"
        group = _group(item)
        return (not needs_real_timing(item), -total_s[group], group, last in _fixtures(item))

    items.sort(key=rank)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Start no other test while a ``real_timing`` test runs; its time limit starts afterwards."""
    if BARRIER in item.config.stash and not needs_real_timing(item):
        item.config.stash[BARRIER].wait()
    return (yield)


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Release the barrier of a worker that stops early, or gets no further test."""
    if BARRIER in session.config.stash:
        session.config.stash[BARRIER].leave()


def pytest_collection_finish() -> None:
    """Exempt the imported modules from garbage collection, which would rescan them often."""
    gc.freeze()
    gc.set_threshold(20_000)


def _file(item: pytest.Item) -> str:
    return item.nodeid.partition("::")[0]


def _fixtures(item: pytest.Item) -> list[str]:
    return getattr(item, "fixturenames", [])


def _group(item: pytest.Item) -> tuple[bool, str]:
    return needs_real_timing(item), _file(item)
