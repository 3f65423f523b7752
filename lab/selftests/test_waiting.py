# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The polling helpers, with a fake clock."""

from collections.abc import Callable, Iterable

import pytest

from lab import waiting
from lab.waiting import WaitTimeout, wait_until, wait_until_clear

LATE = ["one is late"]


class Clock:
    """A clock that advances only in ``sleep``."""

    def __init__(self) -> None:
        self.now_s = 100.0

    def monotonic(self) -> float:
        return self.now_s

    def sleep(self, seconds: float) -> None:
        self.now_s += seconds


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> Clock:
    fake = Clock()
    monkeypatch.setattr(waiting, "time", fake)
    monkeypatch.setattr(waiting, "scaled", lambda seconds: seconds)
    return fake


def polls(*found: list[str], then: Iterable[str] = ()) -> Callable[[], list[str]]:
    rest = list(found)
    return lambda: list(rest.pop(0)) if rest else list(then)


def test_start_of_hold_period_is_returned(clock: Clock):
    assert wait_until_clear(polls(LATE, LATE), hold_s=3, interval_s=1) == 102
    assert clock.now_s == 105


def test_failed_poll_restarts_hold_period():
    assert wait_until_clear(polls([], [], LATE), hold_s=3, interval_s=1) == 103


def test_timeout_reports_remaining_problems():
    with pytest.raises(WaitTimeout, match="after 1 s: one is late") as raised:
        wait_until_clear(polls(["resolved"], then=LATE), 1)
    assert raised.value.problems == LATE


def test_flapping_condition_times_out():
    with pytest.raises(WaitTimeout) as raised:
        wait_until_clear(polls(*[[], LATE] * 5), 3, hold_s=2, interval_s=1)
    assert raised.value.problems == ["not stable for 2 s", *LATE]


def test_met_condition_returns_without_sleeping(clock: Clock):
    assert wait_until_clear(polls(), 0) == clock.now_s == 100


def test_timeout_is_scaled(monkeypatch: pytest.MonkeyPatch, clock: Clock):
    monkeypatch.setattr(waiting, "scaled", lambda seconds: 3 * seconds)
    with pytest.raises(WaitTimeout, match="after 6 s"):
        wait_until_clear(polls(then=LATE), 2, interval_s=1)
    assert clock.now_s == 107


@pytest.mark.parametrize(("hold_s", "expected"), [(0, "a"), (1, "c")])
def test_wait_until_returns_latest_true_value(hold_s: float, expected: str):
    values = iter([None, "a", "", "b", "c"])
    assert wait_until(lambda: next(values), "a value", hold_s=hold_s, interval_s=1) == expected


def test_wait_until_timeout_includes_description():
    with pytest.raises(WaitTimeout, match="after 2 s: still waiting: a leader"):
        wait_until(lambda: None, "a leader", 2)


def test_exception_in_condition_is_not_retried(clock: Clock):
    with pytest.raises(ZeroDivisionError):
        wait_until(lambda: 1 / 0, "a quotient")
    assert clock.now_s == 100
