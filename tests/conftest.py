# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Order, parallelism and time limits of all test runs."""

import gc
import statistics
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Generator
from pathlib import Path

import pytest

from lab.timeouts import scaled
from tests.groups import GROUPS, group_of
from tests.slices import SlicePlugin
from tests.timing import Barrier, needs_real_timing

# Hide the tracing extra from ops: no test collects traces, and importing it is slow.
sys.modules["ops_tracing"] = None  # type: ignore[assignment]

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
WORKERS = ((0.1, 5), (0.4, 3))
"""The number of xdist workers, by the longest time that Python may take to start; otherwise 2."""


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--slice", type=int, help="run only this slice of the selected tests")
    parser.addoption("--group", choices=GROUPS, help="run only the files of this group")


def pytest_xdist_auto_num_workers() -> int:
    """Return the number of xdist workers for two cores.

    Tests mostly wait, so five fit. A slow machine is CPU-bound, and more workers cause timeouts.
    """
    startup_s = statistics.median(_python_startup_s() for _ in range(5))
    return next((workers for limit_s, workers in WORKERS if startup_s < limit_s), 2)


def _python_startup_s() -> float:
    """Measure the start of a Python process, which is also the main cost of a hook."""
    begun_s = time.perf_counter()
    subprocess.run([sys.executable, "-c", "import asyncio, ssl"], check=True)
    return time.perf_counter() - begun_s


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Scale the time limit of a test, and have an xdist worker join the barrier."""
    if hasattr(config, "workerinput"):
        # The temporary directories of the workers of one run have the same parent.
        config.stash[BARRIER] = Barrier(Path(config.option.basetemp).parent / "real-timing.lock")
    if (number := config.getoption("slice", None)) is not None:
        config.pluginmanager.register(SlicePlugin(number))
    if config.option.timeout is None:
        config.option.timeout = scaled(float(config.getini("timeout")))


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    group = config.getoption("group")
    if group and collection_path.match("test_*.py"):
        return group_of(str(collection_path.relative_to(config.rootpath))) != group or None
    return None


def pytest_itemcollected(item: pytest.Item) -> None:
    if _file(item).startswith(UNIT) and "deploy" in _fixtures(item):
        item.add_marker(pytest.mark.hooks)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Put the ``real_timing`` tests first, and group the tests of each file for xdist."""
    place = _spread(items)
    timed = Counter(_file(item) for item in items if needs_real_timing(item))

    def rank(item: pytest.Item) -> tuple[float, ...]:
        file = _file(item)
        # Tests that add a third unit or stop the shared cluster run last in their file.
        last = "trio" if file.startswith(LAB) else "make_cluster"
        within = (place[file], last in _fixtures(item))
        if needs_real_timing(item):
            # Start the longest files first, because all other tests wait for these.
            return (0, not file.startswith(LAB), -timed[file], *within)
        return (1, *within)

    items.sort(key=rank)
    groups: dict[tuple[bool, str], int] = {}
    for item in items:
        number = groups.setdefault((needs_real_timing(item), _file(item)), len(groups))
        item.add_marker(pytest.mark.xdist_group(str(number)))


def _spread(items: list[pytest.Item]) -> dict[str, float]:
    """Return each file's position in the run, from 0 to 1.

    Lab tests need more CPU than the others, so their files are spread evenly among them.
    """
    files = dict.fromkeys(_file(item) for item in items)
    total, before = Counter[bool](), Counter[bool]()
    for name in files:
        total[name.startswith(LAB)] += _weight(name)
    place: dict[str, float] = {}
    for name in files:
        in_lab = name.startswith(LAB)
        # Lab files take longest, so none starts in the last 15% of the run.
        place[name] = before[in_lab] / total[in_lab] * (0.85 if in_lab else 1)
        before[in_lab] += _weight(name)
    return place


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


def _weight(file: str) -> int:
    """Return the rough relative duration of a test file."""
    return 1 if file.startswith(UNIT) else 10
