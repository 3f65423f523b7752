# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Repetition of the security tests: once by default, ten times in ``make soak-security``."""

import os

from lab.timeouts import scaled
from tests.lab.helpers.lab_cluster import Cluster

ROUNDS = int(os.environ.get("SECURITY_ROUNDS", "1"))
UNITS = 3 if ROUNDS > 1 else 2
"""Two units are enough for tests and twice as fast; published measurements use three."""
KILL_ROUNDS = {2, 5, 8}
"""The rounds in which the leader's pod is killed during the change."""


def gap_limit(strict_s: float, loose_s: float) -> float:
    """Return the allowed write pause: strict in a soak run, loose on a possibly busy machine."""
    return strict_s if ROUNDS > 1 else scaled(loose_s)


def maybe_kill_leader(cluster: Cluster, number: int) -> bool:
    """Kill the leader's pod if this is one of ``KILL_ROUNDS``; return whether it was killed."""
    if number not in KILL_ROUNDS:
        return False
    leader = cluster.leader()
    cluster.model.kill_pod(leader)
    cluster.model.elect(next(unit for unit in sorted(cluster.units()) if unit != leader))
    return True
