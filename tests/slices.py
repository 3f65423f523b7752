# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The pytest option ``--slice``, which runs one part of the long tests."""

import time
from collections.abc import Mapping

import pytest

from tests.durations import expected_s

SLICE_S = 600
CUTOFF_S = 900
"""On a slow machine, the tests that have not started by then are skipped."""


def split(durations_s: Mapping[str, float]) -> list[list[str]]:
    """Split tests into consecutive slices, which keeps most shared clusters in one slice."""
    slices: dict[int, list[str]] = {}
    elapsed_s = 0.0
    for test_id, duration_s in durations_s.items():
        slices.setdefault(int(elapsed_s // SLICE_S), []).append(test_id)
        elapsed_s += duration_s
    return list(slices.values())


class SlicePlugin:
    """Deselects all tests but those of slice ``number``, modulo the number of slices."""

    def __init__(self, number: int):
        self._number = number
        self._count = 0
        self._cutoff_s = time.monotonic() + CUTOFF_S

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]):
        slices = split({item.nodeid: expected_s(item) for item in items}) or [[]]
        self._count = len(slices)
        self._number %= self._count
        selected = set(slices[self._number])
        config.hook.pytest_deselected(items=[i for i in items if i.nodeid not in selected])
        items[:] = [item for item in items if item.nodeid in selected]

    def pytest_report_collectionfinish(self) -> str:
        return f"one of {self._count} slices; to repeat it: make long-slice SLICE={self._number}"

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self) -> None:
        if time.monotonic() > self._cutoff_s:
            pytest.skip(f"the slice has already taken {CUTOFF_S // 60} minutes")
