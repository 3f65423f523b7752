# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What holds for every run of tests."""

import gc
import subprocess
import sys
import time
from collections import Counter

import pytest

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


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Spread the files that run whole clusters over the run, where several run side by side.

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
    # In each file those that want a third unit come last, so that it is added once.
    items.sort(key=lambda item: (place[_file(item)], "trio" in _fixtures(item)))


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
