# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The measurements and failures of a trial."""

import statistics
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field


@dataclass
class Trial:
    """The results of one trial, as saved in results.json. `writers` describes the clients.

    Attributes:
        name: the fault's name.
        number: the run or round number.
        units: the unit count before the fault.
        gap_s: the longest write gap of the ``follow`` client.
        gap_hold_s: the longest write gap of the ``hold`` client.
        gap_name_s: the longest write gap of the ``name`` client, if it ran.
        gap_keep_s: the longest write gap of the ``keep`` client, if it ran.
        error_replies: error counts of the `replies` clients, by error code and client.
        failed_retries: counts of requests that failed twice, by client and cause.
        retry_s: the longest successful request of the clients that wait and retry once.
        moves: how often the ``follow`` client changed hosts.
        lost: lost acknowledged writes of the ``follow`` client.
        lost_hold: lost acknowledged writes of the ``hold`` client.
        lost_name: lost acknowledged writes of the ``name`` client.
        lost_keep: lost acknowledged writes of the ``keep`` client.
        unreplicated: how many lost writes of ``follow`` and ``hold`` were the last before the
            primary became unreachable; see `checker.unreplicated`.
        lost_inside: lost acknowledged writes of clients in a partitioned primary's pod.
        inside_s: how long a partitioned primary kept acknowledging writes, if there was one.
        two_primaries_s: how long two hosts both acknowledged writes.
        settled_s: time from the end of the fault until healthy; ``None`` on a timeout.
        shown_s: further time until all statuses were active; ``None`` on a timeout.
        waited_for: the last problems seen before recovery.
        reads: the number of successful reads from replicas.
        wrong: a message for each failed check.
        kept: the folder with the logs and the history, if they were saved.
        story: the timed log of injected events.
    """

    name: str
    number: int
    units: int
    gap_s: float = 0.0
    gap_hold_s: float = 0.0
    gap_name_s: float | None = None
    gap_keep_s: float | None = None
    error_replies: dict[str, dict[str, int]] = field(default_factory=dict)
    failed_retries: dict[str, int] = field(default_factory=dict)
    retry_s: float = 0.0
    moves: int = 0
    lost: int = 0
    lost_hold: int = 0
    lost_name: int = 0
    lost_keep: int = 0
    unreplicated: int = 0
    lost_inside: int = 0
    inside_s: float | None = None
    two_primaries_s: float = 0.0
    settled_s: float | None = None
    shown_s: float | None = None
    waited_for: list[str] = field(default_factory=list)
    reads: int = 0
    wrong: list[str] = field(default_factory=list)
    kept: str = ""
    story: list[str] = field(default_factory=list)

    def line(self) -> str:
        """Return a one-line summary."""
        settled = "never" if self.settled_s is None else f"{self.settled_s:.1f} s"
        if self.shown_s is not None:
            settled += f", active {self.shown_s:.1f} s later"
        name, lost = "", f"{self.lost} / {self.lost_hold}"
        if self.gap_name_s is not None and self.gap_keep_s is not None:
            name = f", name {self.gap_name_s:.2f} s, keep {self.gap_keep_s:.2f} s"
            lost += f" / {self.lost_name} / {self.lost_keep}"
        inside = "" if self.inside_s is None else f", cut off {self.inside_s:.1f} s"
        return (
            f"{self.name}, {self.units} units, {self.number}: gap {self.gap_s:.2f} s{name}, "
            f"lost {lost}, two primaries {self.two_primaries_s:.1f} s"
            f"{inside}, settled {settled}, error replies: {error_replies([self])}"
            f", retry {self.retry_s:.2f} s" + ("" if not self.wrong else "  FAILED")
        )


def error_replies(trials: Sequence[Trial]) -> str:
    """Summarise the trials' error replies by code, such as ``12 READONLY``."""
    total = Counter[str]()
    for trial in trials:
        total.update({kind: sum(by.values()) for kind, by in trial.error_replies.items()})
    return ", ".join(f"{number} {kind}" for kind, number in total.most_common()) or "none"


def median_and_worst(values: Sequence[float | None]) -> tuple[float | None, float | None]:
    """Return the median and maximum, treating ``None`` as infinity; ``None`` for no values."""
    if not values:
        return None, None
    numbers = sorted(float("inf") if value is None else value for value in values)
    found = statistics.median(numbers), numbers[-1]
    middle, worst = (None if value == float("inf") else value for value in found)
    return middle, worst
