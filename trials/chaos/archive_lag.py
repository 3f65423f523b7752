# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Detects stalls of continuous backup: Redis accepts writes, but none is archived."""

import bisect
import json
import threading
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import NamedTuple

from lab.timeouts import scaled
from trials.clients import checker
from trials.clients.writer import Write
from trials.cluster import TRIAL_ERRORS, Cluster, ClusterError

LIMIT_S = scaled(30.0)
_PERIOD_S = 2.0
_OUTAGE_S = 2.0
"""Time without an acknowledged write that counts as an outage."""
_PROGRESS = "/etc/redis-k8s/archive-progress.json"


class Sample(NamedTuple):
    """At ``at_s``, writes up to ``archived_s`` were archived; both are monotonic times."""

    at_s: float
    archived_s: float | None
    """Time of the last archived write; None while the leader, which archives, is down."""


class Stall(NamedTuple):
    """An archive lag, and the time at which it was measured."""

    length_s: float
    until_s: float


@contextmanager
def sampled(cluster: Cluster) -> Iterator[list[Sample]]:
    """Sample the leader's archive progress file in the background during the block.

    Raises:
        ClusterError: the file was never readable.
    """
    samples: list[Sample] = []
    ended = threading.Event()

    def keep_sampling() -> None:
        while not (samples and ended.wait(_PERIOD_S)):
            samples.append(Sample(time.monotonic(), _archived_s(cluster)))

    with ThreadPoolExecutor(1) as pool:
        sampling = pool.submit(keep_sampling)
        try:
            yield samples
        finally:
            ended.set()
    sampling.result()
    if not any(each.archived_s for each in samples):
        raise ClusterError(f"{_PROGRESS} of the leader could never be read")


def _archived_s(cluster: Cluster) -> float | None:
    try:
        text = cluster.model.exec(cluster.leader(), "redis", ["cat", _PROGRESS]).stdout
    except TRIAL_ERRORS:
        return None
    progress = json.loads(text or "{}")
    if progress.get("gaps") is None:
        # A new leader has not read the object store yet, so report no progress.
        return 0.0
    return progress["until-ms"] / 1000 - time.time() + time.monotonic()


def longest_stall(samples: Sequence[Sample], writes: Sequence[Write]) -> Stall:
    """Return the longest time by which the archive lagged behind the writes.

    The lag restarts from zero whenever Redis accepts no writes or the leader's pod is down.
    """
    served_s = [each.end_s for each in checker.acknowledged(writes)]
    longest, since_s = Stall(0.0, samples[0].at_s), samples[0].at_s
    for at_s, archived_s in samples:
        is_served = bisect.bisect(served_s, at_s) > bisect.bisect(served_s, at_s - _OUTAGE_S)
        since_s = max(since_s, archived_s) if is_served and archived_s is not None else at_s
        longest = max(longest, Stall(at_s - since_s, at_s))
    return longest
