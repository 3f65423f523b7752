"""The order and the timing in which changes of Services take effect."""

import random
import sched
from collections.abc import Callable

import pytest

from lab.kubernetes.proxy import Clock, Proxy, Routes, Slice, Slices
from lab.model.settings import Settings

FIRST, SECOND, OLD, NEW = ((name, 1) for name in ("first", "second", "old", "new"))
BEFORE, BOTH, MOVED = {FIRST: [OLD]}, {FIRST: [OLD, NEW]}, {FIRST: [NEW]}
START_S = 100


class VirtualClock(Clock):
    def __init__(self) -> None:
        self.time_s = 0.0
        self.events = sched.scheduler(self.now, self.sleep)

    def now(self) -> float:
        return self.time_s

    def sleep(self, duration_s: float) -> None:
        self.time_s += duration_s

    def at(self, time_s: float, work: Callable[[], None]) -> None:
        self.events.enterabs(time_s, 0, work)


def syncs(name: str, *changes: Slices) -> list[tuple[float, list[Routes]]]:
    """Change idle Services every 0.25 s; return the time and the nodes' routes of each sync."""
    clock, applied = VirtualClock(), []
    settings = Settings(proxy=name, nodes=2, service_pause_s=1, service_delay_s=0.125)
    proxy = Proxy(lambda: settings, lambda to: applied.append((clock.now() - START_S, to)), clock)
    proxy.update({"a": Slice(BEFORE)})
    for number, change in enumerate(changes):
        clock.at(START_S + number / 4, lambda change=change: proxy.update(change))
    clock.events.run()
    return [each for each in applied if each[0] >= 0]


def set_phases(monkeypatch: pytest.MonkeyPatch, *phases_s: float) -> None:
    """Give the tickers their phases, in the order of their first write."""
    values = iter(phases_s * 2)
    monkeypatch.setattr(random, "uniform", lambda *_: next(values))


def test_second_change_waits_for_next_sync():
    found = syncs("kube-proxy", {"a": Slice(BOTH)}, {"a": Slice(MOVED)})
    assert found == [(0.125, [BOTH]), (1.25, [MOVED])]


def test_second_service_waits_for_next_sync():
    second = {SECOND: [NEW]}
    found = syncs("kube-proxy", {"a": Slice(MOVED), "b": Slice(second)})
    assert found == [(0.125, [MOVED]), (1.25, [MOVED | second])]


def test_new_condition_causes_sync():
    assert syncs("kube-proxy", {"a": Slice(BEFORE, "terminating")}) == [(0.125, [BEFORE])]


def test_older_kube_proxy_delays_only_the_third_change():
    found = syncs("kube-proxy-1.33", *({"a": Slice(each)} for each in (BOTH, MOVED, BEFORE)))
    assert found == [(0.125, [BOTH]), (0.375, [MOVED]), (1.5, [BEFORE])]


def test_cilium_applies_changes_at_the_tick_of_each_node(monkeypatch: pytest.MonkeyPatch):
    set_phases(monkeypatch, 0.125, 0.375)
    found = syncs("cilium", {"a": Slice(BOTH)}, {"a": Slice(MOVED)})
    assert found == [(0.25, [BOTH, BEFORE]), (0.5, [BOTH, MOVED]), (0.75, [MOVED, MOVED])]


def test_microk8s_polls_twice_before_kube_proxy_syncs(monkeypatch: pytest.MonkeyPatch):
    set_phases(monkeypatch, 0.5, 0.75)
    assert syncs("microk8s", {"a": Slice(BOTH)}, {"a": Slice(MOVED)}) == [
        (0.625, [BOTH, BEFORE]),
        (1.375, [BOTH, BOTH]),
        (1.75, [MOVED, BOTH]),
        (2.5, [MOVED, MOVED]),
    ]
