# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The plan of a round of faults, and what the round may lose."""

import itertools
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from trials.chaos.injector import Injector


@dataclass(frozen=True)
class Event:
    """One fault or operation in a round.

    Attributes:
        at_s: offset from the start of the round.
        verb: what happens; see `events.inject`.
        target: ``primary``, ``leader`` or ``any``, resolved when the event fires; or ``ranked``,
            resolved when the round starts, with the primary at index 0.
        pick: the unit index for ``any`` and ``ranked``, or the unit count for ``scale``.
        duration_s: duration of a partition, freeze or pod outage.
        peer: the ranked index of the unit at the other end of ``cut-link``.
        direction: what ``cut-link`` and ``isolate`` block: ``in``, ``out``, or None for both.
    """

    at_s: float
    verb: str
    target: str = "primary"
    pick: int = 0
    duration_s: float = 0.0
    peer: int = 0
    direction: str | None = None

    def __str__(self) -> str:
        pick = f" {self.pick}" if self.target == "any" else ""
        return f"{self.at_s:.1f} {self.verb} {self.target}{pick}"


@dataclass(frozen=True)
class Allowed:
    """The outcomes that do not fail a round. Lost writes are counted even if they are allowed.

    Attributes:
        any_loss: any acknowledged write may be lost.
        last_write: the primary may drop off the network, and lose each client's last write; see
            `checker.unreplicated`.
        new_writes: the writes made during the round may be lost.
        new_writes_if_isolated: they may be lost if a partition or a freeze hits the primary.
        unconfirmed: writes that ``WAIT`` has not confirmed may be lost.
        split_brain: a second or a partitioned primary may keep acknowledging writes.
        errors: clients may get error replies, and their retries may fail.
    """

    any_loss: bool = False
    last_write: bool = False
    new_writes: bool = False
    new_writes_if_isolated: bool = False
    unconfirmed: bool = True
    split_brain: bool = False
    errors: bool = True


@dataclass(frozen=True)
class Round:
    """The faults of one trial, and the unit counts before and after them.

    Attributes:
        act: a fault or command with several steps, which runs beside the events.
    """

    name: str
    number: int
    units: int
    units_after: int
    allowed: Allowed
    events: tuple[Event, ...] = ()
    act: Callable[[Injector], None] | None = None

    def __str__(self) -> str:
        text = f"{self.name} {self.number}, {self.units} units"
        return f"{text}: {', '.join(map(str, self.events))}" if self.events else text


def within(seconds: float, plans: Iterable[Round]) -> Iterator[Round]:
    """Yield rounds until ``seconds`` have passed."""
    deadline_s = time.monotonic() + seconds
    return itertools.takewhile(lambda _: time.monotonic() <= deadline_s, plans)
