# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Recorded durations, which size the slices and order the files; ``--record`` updates them."""

import functools
import json
import re
import statistics
from collections import defaultdict
from collections.abc import Container
from pathlib import Path

import pytest

PATH = Path(__file__).with_suffix(".json")
LONG_LAB_TEST_S, LONG_TEST_S = 150, 15
"""Estimates for a long test that has no record yet. Other tests without one count as instant."""
SHORTEST_S = 0.2


def key(test_id: str, marks: Container[str]) -> str:
    """Return the entry with a test's mean duration: its function if it is long, else its file."""
    if "long" in marks:
        return re.split(r"[\[@]", test_id)[0]
    return test_id.partition("::")[0] + (" extended" if "extended" in marks else "")


@functools.cache
def recorded() -> dict[str, float]:
    return json.loads(PATH.read_text())


def expected_s(item: pytest.Item) -> float:
    estimate_s = LONG_LAB_TEST_S if item.nodeid.startswith("tests/lab/") else LONG_TEST_S
    default_s = estimate_s if "long" in item.keywords else 0
    return recorded().get(key(item.nodeid, item.keywords), default_s)


class Recorder:
    """Updates the entries of the tests that ran, with their set-up, unless one of them failed."""

    def __init__(self, path: Path = PATH):
        self._path = path
        self._tests_s: dict[str, dict[str, float]] = defaultdict(lambda: defaultdict(float))
        self._incomplete: set[str] = set()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        name = key(report.nodeid, report.keywords)
        self._tests_s[name][report.nodeid] += report.duration
        if not report.passed:
            self._incomplete.add(name)

    def pytest_sessionfinish(self) -> None:
        entries = json.loads(self._path.read_text())
        for name in self._tests_s.keys() - self._incomplete:
            entries[name] = round(statistics.mean(self._tests_s[name].values()), 1)
        kept = {name: s for name, s in entries.items() if "::" in name or s >= SHORTEST_S}
        self._path.write_text(json.dumps(kept, indent=1, sort_keys=True) + "\n")
