# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What the clients of a workload saw during an operation, and whether that is good enough."""

import itertools
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from trials.clients.load import Sample

WINDOW_S = 5.0
LEAST_THROUGHPUT = 0.8
LONGEST_RESTART = 1.5
"""In multiples of the reference's."""
EVICTION_NOISE = 1.1
"""A full cache evicts a key for each new one, so two runs differ only by the gaps in its pages."""
PAUSE_EDGE_S = 1.0
"""How long a pause lasts after the first reply of the new server, while the others reconnect."""
AFTER_STALL_S = 1.5
"""How long the write guard may refuse writes after a stall, until the replicas acknowledge."""


@dataclass(frozen=True)
class Impact:
    """The errors and the throughput leave out the pauses of handovers and restarts.

    Attributes:
        eviction_rate: evictions for each request that succeeded.
        throughput: in the worst ``WINDOW_S``, as a share of the offered rate.
        handovers: how often another Redis process began to serve.
    """

    errors: dict[str, int]
    evictions: int
    eviction_rate: float
    throughput: float
    longest_s: float
    handovers: int


def measure(samples: Sequence[Sample], has_stall: bool = False) -> Impact:
    """With ``has_stall``, the longest wait is a slow command's, and is left out like a pause."""
    pauses = [
        _pause(samples, new.at_s)
        for old, new in itertools.pairwise(samples)
        if new.server != old.server
    ]
    handovers = len(pauses)
    if has_stall:
        end = max(samples, key=lambda each: each.longest_s)
        pauses.append((end.at_s - end.length_s - end.longest_s, end.at_s + AFTER_STALL_S))
    usual = [e for e in samples if not any(start <= e.at_s <= end for start, end in pauses)]
    evictions = sum(each.evictions for each in samples)
    return Impact(
        errors=dict(sum((Counter(each.errors) for each in usual), Counter[str]())),
        evictions=evictions,
        eviction_rate=evictions / max(1, sum(each.done for each in samples)),
        throughput=_worst_throughput(usual),
        longest_s=max(each.longest_s for each in samples),
        handovers=handovers,
    )


def _pause(samples: Sequence[Sample], at_s: float) -> tuple[float, float]:
    """Return the start and the end of the pause in which the server changed."""
    near = (each for each in samples if abs(each.at_s - at_s) <= PAUSE_EDGE_S)
    start_s = min(each.at_s - each.length_s - each.longest_s for each in near)
    return start_s, at_s + PAUSE_EDGE_S


def _worst_throughput(samples: Sequence[Sample]) -> float:
    shares = []
    for first in range(len(samples)):
        length_s = done = offered = 0.0
        for each in samples[first:]:
            length_s, done, offered = (
                length_s + each.length_s,
                done + each.done,
                offered + each.offered,
            )
            if length_s >= WINDOW_S:
                shares.append(done / offered)
                break
    return min(shares, default=0.0)


def violations(found: Impact, reference: Impact, may_pause: bool, may_slow: bool) -> list[str]:
    """Return what the clients suffered that those of a bare Redis did not.

    Args:
        may_pause: the operation includes a handover or a restart.
        may_slow: writes were slowed to keep or regain a unit's copy of the data.
    """
    errors = [name for name in found.errors if name not in reference.errors]
    checks = {
        f"errors: {', '.join(errors)}": bool(errors),
        "evictions": found.eviction_rate > reference.eviction_rate * EVICTION_NOISE,
        "throughput": found.throughput <= LEAST_THROUGHPUT and not may_slow,
        "a failover": found.handovers > 0 and not may_pause,
        "a slow restart": bool(reference.handovers)
        and found.longest_s > reference.longest_s * LONGEST_RESTART,
    }
    return [text for text, is_violated in checks.items() if is_violated]
