"""The order and the timing in which changes of Services take effect."""

import time
from queue import SimpleQueue

from lab.kubernetes.proxy import Proxy, Routes, Slice
from lab.model.settings import Settings

FIRST, SECOND, OLD, NEW = ((name, 1) for name in ("first", "second", "old", "new"))
PAUSE_S = 0.2


def two_syncs(*changes: dict[str, Slice]) -> list[Routes]:
    applied = SimpleQueue[Routes]()
    proxy, start_s = (
        Proxy(lambda: Settings(service_pause_s=PAUSE_S), applied.put),
        time.monotonic(),
    )
    for change in changes:
        proxy.update(change)
    found = [applied.get(timeout=30) for _ in range(2)]
    assert time.monotonic() - start_s >= PAUSE_S
    return found


def test_second_change_waits_for_next_sync():
    both, new = {FIRST: [OLD, NEW]}, {FIRST: [NEW]}
    assert two_syncs({"a": Slice(both)}, {"a": Slice(new)}) == [both, new]


def test_second_service_waits_for_next_sync():
    first, second = {FIRST: [NEW]}, {SECOND: [NEW]}
    assert two_syncs({"a": Slice(first), "b": Slice(second)}) == [first, first | second]


def test_new_condition_causes_sync():
    routes = {FIRST: [OLD]}
    assert two_syncs({"a": Slice(routes)}, {"a": Slice(routes, "terminating")}) == [routes] * 2
