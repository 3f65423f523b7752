# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What holds for every run of tests."""

import gc
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Generator
from pathlib import Path

import pytest

from lab.timeouts import scaled
from tests.timing import Barrier, needs_real_timing

# Nobody takes traces of the charm here, so ops is not to find the packages for that.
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
SLOW_S = 0.3


def pytest_xdist_auto_num_workers() -> int:
    """Return how many files to run at a time on two processors.

    Often they wait, so five; a slow machine would only keep all of them waiting for longer.
    """
    return 5 if min(_start_s() for _ in range(3)) < SLOW_S else 2


def _start_s() -> float:
    """Return what a small program takes to start, which is what most tests do: 0.1 s or 0.8 s."""
    begun_s = time.perf_counter()
    subprocess.run([sys.executable, "-c", "import asyncio, ssl"], check=True)
    return time.perf_counter() - begun_s


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Scale the time limit of a test, and have an xdist worker join the barrier."""
    if hasattr(config, "workerinput"):
        # The temporary directories of the workers of one run have the same parent.
        config.stash[BARRIER] = Barrier(Path(config.option.basetemp).parent / "real-timing.lock")
    if config.option.timeout is None:
        config.option.timeout = scaled(float(config.getini("timeout")))


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Put the ``real_timing`` tests first, and group the tests of each file for xdist."""
    place = _spread(items)
    timed = Counter(_file(item) for item in items if needs_real_timing(item))

    def rank(item: pytest.Item) -> tuple[float, ...]:
        file = _file(item)
        # Last in each file come those that add a third unit, or that end the shared cluster.
        last = "trio" if file.startswith(LAB) else "make_cluster"
        within = (place[file], last in _fixtures(item))
        if needs_real_timing(item):
            # The longest start first, since all other tests wait for the last.
            return (0, not file.startswith(LAB), -timed[file], *within)
        return (1, *within)

    items.sort(key=rank)
    groups: dict[tuple[bool, str], int] = {}
    for item in items:
        number = groups.setdefault((needs_real_timing(item), _file(item)), len(groups))
        item.add_marker(pytest.mark.xdist_group(str(number)))


def _spread(items: list[pytest.Item]) -> dict[str, float]:
    """Return for each file its place in the run, from 0 to 1, with the lab's files spread out.

    One after the other they want more processors than there are, and the rest of the tests fewer.
    """
    files = dict.fromkeys(_file(item) for item in items)
    total, before = Counter[bool](), Counter[bool]()
    for name in files:
        total[name.startswith(LAB)] += _weight(name)
    place: dict[str, float] = {}
    for name in files:
        in_lab = name.startswith(LAB)
        # A cluster takes longest, so none begins among the last.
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
    """Keep the garbage collector from going through all that was imported, again and again."""
    gc.freeze()
    gc.set_threshold(20_000)


def _file(item: pytest.Item) -> str:
    return item.nodeid.partition("::")[0]


def _fixtures(item: pytest.Item) -> list[str]:
    return getattr(item, "fixturenames", [])


def _weight(file: str) -> int:
    """Return how long a file takes beside others of its kind, about."""
    return 1 if file.startswith(UNIT) else 10
