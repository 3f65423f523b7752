# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A Jepsen-style checker of client histories, as pure functions.

Each client records the start, end, host and result of every operation, and the lists are read back
afterwards. The only assumption is that an operation took effect between its start and end.
Method: https://jepsen.io/analyses. Checks of a single writer are in `checker`.
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations

from trials.clients import checker
from trials.clients.reader import Read
from trials.clients.writer import Write

MAX_PAUSE_S = 0.5
"""Longest pause between two acknowledged writes that still proves a host stayed primary.

Losing and regaining the role needs two failovers, which take longer.
"""


@dataclass(frozen=True)
class PrimaryInterval:
    """An interval in which the records prove that a host was a writable primary."""

    host: str
    start_s: float
    end_s: float


@dataclass(frozen=True)
class Overlap:
    """An interval in which two hosts both acknowledged writes (split brain)."""

    hosts: tuple[str, str]
    start_s: float
    end_s: float

    @property
    def length_s(self) -> float:
        return self.end_s - self.start_s


@dataclass(frozen=True)
class History:
    """The records of all clients of one application.

    Attributes:
        writes: each writer's attempts in order, keyed by the name of its Redis list.
        stored: the final contents of each list.
    """

    writes: Mapping[str, Sequence[Write]]
    reads: Sequence[Read]
    stored: Mapping[str, Sequence[int]]


@dataclass(frozen=True)
class Verdict:
    """The anomalies found in a history.

    Attributes:
        lost: acknowledged but missing numbers, with an entry for every client.
        unexpected: stored numbers that were never sent or are duplicates, by client.
        invalid_reads: reads that returned a number before it was sent.
        overlaps: intervals with two primaries, in order.
    """

    lost: Mapping[str, list[int]] = field(default_factory=dict)
    unexpected: Mapping[str, list[int]] = field(default_factory=dict)
    invalid_reads: Sequence[Read] = ()
    overlaps: Sequence[Overlap] = ()

    @property
    def two_primaries_s(self) -> float:
        """Total split-brain time; overlapping intervals count once."""
        total_s = 0.0
        until_s = float("-inf")
        for overlap in sorted(self.overlaps, key=lambda o: o.start_s):
            total_s += max(0.0, overlap.end_s - max(overlap.start_s, until_s))
            until_s = max(until_s, overlap.end_s)
        return total_s


def check(history: History) -> Verdict:
    """Check a history for lost writes, unexpected values and split brain."""
    names = history.writes
    return Verdict(
        lost={c: checker.lost(names[c], history.stored.get(c, ())) for c in names},
        unexpected={c: checker.never_written(names[c], history.stored.get(c, ())) for c in names},
        invalid_reads=invalid_reads(history.writes, history.reads),
        overlaps=overlaps(primary_intervals(w for writes in names.values() for w in writes)),
    )


def primary_intervals(
    writes: Iterable[Write], gap_s: float = MAX_PAUSE_S
) -> list[PrimaryInterval]:
    """Return the intervals in which each host was provably primary, sorted by start.

    An interval runs from the end of one acknowledged write to the start of a later one on the same
    host, with no pause longer than ``gap_s``. A single write proves no duration.
    """
    by_host: dict[str, list[Write]] = defaultdict(list)
    for write in checker.acknowledged(writes):
        by_host[write.host].append(write)
    found = []
    for host, acked in by_host.items():
        acked.sort(key=lambda w: w.end_s)
        first = acked[0]
        last_start_s, last_end_s = first.start_s, first.end_s
        for write in acked[1:]:
            if write.start_s - last_end_s > gap_s:
                found.append(PrimaryInterval(host, first.end_s, last_start_s))
                first, last_start_s = write, write.start_s
            last_start_s = max(last_start_s, write.start_s)
            last_end_s = write.end_s
        found.append(PrimaryInterval(host, first.end_s, last_start_s))
    return sorted((r for r in found if r.end_s >= r.start_s), key=lambda r: r.start_s)


def overlaps(primary_intervals: Sequence[PrimaryInterval]) -> list[Overlap]:
    """Return the intervals in which two different hosts were primary, in order."""
    found = []
    for one, other in combinations(primary_intervals, 2):
        start_s, end_s = max(one.start_s, other.start_s), min(one.end_s, other.end_s)
        if one.host != other.host and start_s < end_s:
            hosts = (one.host, other.host)
            found.append(Overlap((min(hosts), max(hosts)), start_s, end_s))
    return sorted(found, key=lambda o: o.start_s)


def invalid_reads(writes: Mapping[str, Sequence[Write]], reads: Iterable[Read]) -> list[Read]:
    """Return the reads that returned a number before any client had sent it."""
    tried = {c: {w.number: w.start_s for w in written} for c, written in writes.items()}
    return [
        read
        for read in reads
        if any(
            tried.get(read.key, {}).get(number, float("inf")) > read.end_s
            for number in read.numbers
        )
    ]


def acknowledged_after_s(
    writes: Iterable[Write], host: str, since_s: float, until_s: float
) -> float:
    """Return how long a host kept acknowledging writes after a network partition began.

    Only writes that started during the partition, from ``since_s`` to ``until_s``, count.
    """
    ends = [
        write.end_s
        for write in checker.acknowledged(writes)
        if write.host == host and since_s <= write.start_s < until_s
    ]
    return max(ends, default=since_s) - since_s


def problems(verdict: Verdict) -> list[str]:
    """Describe unexpected stored values and invalid reads, which are errors under any fault.

    Lost writes are left to the caller, because some faults are allowed to lose writes.
    """
    found = []
    for client, numbers in verdict.unexpected.items():
        if numbers:
            found.append(
                f"{client}: {len(numbers)} stored values are duplicates or were never sent"
            )
    if verdict.invalid_reads:
        read = verdict.invalid_reads[0]
        found.append(
            f"{len(verdict.invalid_reads)} reads returned unwritten values, "
            f"first {list(read.numbers)} of {read.key} on {read.host}"
        )
    return found
