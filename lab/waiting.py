"""Polling helpers for tests and benchmarks."""

import time
from collections.abc import Callable, Sequence

from lab.timeouts import scaled


class WaitTimeout(AssertionError):
    """A condition was not met in time; ``problems`` has the last reasons."""

    def __init__(self, timeout_s: float, problems: Sequence[str]) -> None:
        super().__init__(f"after {timeout_s:g} s: {'; '.join(problems)}")
        self.problems = list(problems)


def wait_until_clear(
    problems: Callable[[], Sequence[str]],
    timeout_s: float = 60.0,
    *,
    hold_s: float = 0.0,
    interval_s: float = 0.2,
) -> float:
    """Poll until ``problems`` has returned nothing for ``hold_s`` without interruption.

    ``timeout_s`` is scaled by ``LAB_TIMEOUT_MULTIPLIER``. Exceptions are not caught.

    Returns:
        The monotonic time of the first poll in that period.
    """
    timeout_s = scaled(timeout_s)
    deadline_s = time.monotonic() + timeout_s
    clear_since_s: float | None = None
    last: Sequence[str] = []
    while True:
        polled_s = time.monotonic()
        found = problems()
        clear_since_s = None if found else clear_since_s or polled_s
        last = found or last
        now_s = time.monotonic()
        if clear_since_s is not None and now_s - clear_since_s >= hold_s:
            return clear_since_s
        if now_s > deadline_s:
            raise WaitTimeout(timeout_s, found or [f"not stable for {hold_s:g} s", *last])
        time.sleep(max(0.0, interval_s - (now_s - polled_s)))


def wait_until[T](
    condition: Callable[[], T],
    description: str,
    timeout_s: float = 60.0,
    *,
    hold_s: float = 0.0,
    interval_s: float = 0.05,
) -> T:
    """Poll until ``condition`` returns a true value, and return that value."""
    latest: list[T] = []

    def problems() -> list[str]:
        latest[:] = [condition()]
        return [] if latest[0] else [f"still waiting: {description}"]

    wait_until_clear(problems, timeout_s, hold_s=hold_s, interval_s=interval_s)
    return latest[0]
