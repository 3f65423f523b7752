# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Differential test: a standby either matches its source or refuses it with a reason.

``PAIRS_SEED`` chooses the workload and the faults; see docs/contribute/testing.md.
"""

import os
import random
import re
from collections.abc import Callable, Sequence

import pytest

from tests.functional.helpers.pair import Pair, RefusedError, UnequalError
from tests.functional.helpers.pod_agent import ClusterFactory
from tests.functional.helpers.source import promote
from trials import server_image
from trials.clients.operations import UNSAFE_ON_REDIS_8

SEED = int(os.environ.get("PAIRS_SEED") or 1)
FAULTS_PER_PAIR = int(os.environ.get("PAIRS_FAULTS") or 4)

UPGRADES = {
    "redis-6.2": server_image.SUPPORTED,
    "redis-7.0": server_image.SUPPORTED,
    "redis-7.2": server_image.SUPPORTED[1:],
    "redis-8.0": ("redis-8.0", "redis-8.8"),
    "redis-8.8": ("redis-8.8",),
    "valkey-8.1": ("valkey-8.1", "valkey-9"),
    "valkey-9": ("valkey-9",),
}
"""For each source image, the standby images that must be able to replicate from it."""
DEFECTS = dict.fromkeys(("redis-8.0", "redis-8.8"), UNSAFE_ON_REDIS_8)
"""The operations that each server fails to replicate correctly."""
CAUSES = r"image|module|^\w+: ERR "
"""A pattern for valid refusal messages, which name an image, a module or a failed command."""

type Fault = Callable[[Pair], None]
HARMLESS: tuple[Fault, ...] = (
    Pair.kill_link,
    Pair.overrun_backlog,
    Pair.lag_standby,
    Pair.kill_standby,
    Pair.restart_standby,
    Pair.fail_over_source,
)
RESTARTS: tuple[Fault, ...] = (Pair.restart_source, Pair.stop_source_for_long)
"""Faults that restart the source without losing data.

Redis 6.2 forgets its replication ID on restart, so its standby cannot tell that nothing was lost.
"""
LOSSY: tuple[Fault, ...] = (
    Pair.crash_source,
    Pair.crash_both,
    Pair.fail_over_source_with_loss,
)
FAULTS = (*HARMLESS, *RESTARTS, *LOSSY)


def migrate(pair: Pair, source: str, faults: Sequence[Fault]) -> None:
    """Start replication, inject each fault, and promote the standby.

    The data is compared before each fault, because a fault may cause a full sync that would erase
    any earlier difference.
    """
    pair.follow()
    for fault in faults:
        with pair.workload.running():
            pair.work()
        pair.check_equal()
        print("fault:", fault.__name__)
        needs_operator = fault in LOSSY or (fault in RESTARTS and source == "redis-6.2")
        assert pair.inject(fault) != needs_operator, fault.__name__
    pair.promote()


def test_standby_matches_source_after_crash_and_link_loss(make_cluster: ClusterFactory):
    name = server_image.selected()
    pair = Pair(make_cluster(1), name, name)
    is_redis_8 = server_image.version().is_at_least(redis=(8,))
    with pair.started(SEED, UNSAFE_ON_REDIS_8 if is_redis_8 else ()):
        migrate(pair, name, (Pair.crash_source, Pair.kill_link))


@pytest.mark.long
@pytest.mark.parametrize("standby", server_image.SUPPORTED, ids="to-{}".format)
@pytest.mark.parametrize("source", UPGRADES, ids="from-{}".format)
def test_standby_matches_or_refuses_source_for_each_image_pair(
    make_cluster: ClusterFactory, source: str, standby: str
):
    rng = random.Random(f"{SEED} {source} {standby}")
    faults = rng.sample(FAULTS, min(FAULTS_PER_PAIR, len(FAULTS)))
    print(f"\nPAIRS_SEED={SEED}: {source} to {standby}")
    pair = Pair(make_cluster(1), source, standby)
    with pair.started(rng.getrandbits(32), DEFECTS.get(source, ())):
        try:
            migrate(pair, source, faults)
            print("equal")
        except RefusedError as refusal:
            print("refused:", refusal)
            assert standby not in UPGRADES[source]
            assert re.search(CAUSES, str(refusal))
            if pair.is_following:
                assert isinstance(promote(pair.node), str), "the promotion succeeded without force"


@pytest.mark.long
@pytest.mark.xfail(raises=UnequalError, strict=True, reason="a defect of Redis 8")
@pytest.mark.parametrize(("name", "defect"), [(n, each) for n in DEFECTS for each in DEFECTS[n]])
def test_redis_8_standby_matches_source_with_all_operations(
    make_cluster: ClusterFactory, name: str, defect: str
):
    pair = Pair(make_cluster(1), name, name)
    with pair.started(SEED, set(DEFECTS[name]) - {defect}):
        pair.follow()
        for _ in range(3):
            assert pair.inject(Pair.lag_standby)
        pair.promote()
