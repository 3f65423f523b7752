# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The rules of guarantees.md for lost writes and split brain, applied to the writers' records."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from trials.chaos.injector import Injector
from trials.chaos.results import Trial
from trials.chaos.rounds import Allowed
from trials.clients import checker, history
from trials.clients.writer import Write

GRACE_S = 1.0
"""How long past ``min-replicas-max-lag`` a partitioned primary may accept writes."""


def without_wait(write: Write) -> Write:
    """Return a write as a client that ignores the result of ``WAIT`` would record it."""
    is_unconfirmed = write.error is not None and write.error.startswith("Unconfirmed")
    return replace(write, error=None) if is_unconfirmed else write


def promised(allowed: Allowed, writes: Sequence[Write], began_s: float) -> Sequence[Write]:
    """Return a client's records, in which a round's unconfirmed writes count if they must last."""
    if allowed.unconfirmed:
        return writes
    return [without_wait(each) if each.start_s > began_s else each for each in writes]


def forbidden_losses(
    allowed: Allowed,
    writes: Sequence[Write],
    lost: Collection[int],
    began_s: float,
    has_isolated_primary: bool,
) -> list[str]:
    """Describe those of a client's lost writes that a round must not lose."""
    forbidden = set() if allowed.any_loss else set(lost)
    if allowed.last_write:
        forbidden -= set(checker.unreplicated(writes, lost))
    if allowed.new_writes or (allowed.new_writes_if_isolated and has_isolated_primary):
        forbidden -= {each.number for each in writes if each.end_s > began_s - GRACE_S}
    if not forbidden:
        return []
    times_s = [each.end_s - began_s for each in writes if each.number in forbidden]
    return [f"lost {len(forbidden)} writes, from {times_s[0]:.1f} to {times_s[-1]:.1f} s"]


def longest_outage_s(writes: Sequence[Write], since_s: float, until_s: float) -> float:
    """Return a client's longest time without an accepted write, confirmed or not."""
    return checker.longest_gap_s(map(without_wait, writes), since_s, until_s)


def check_split_brain(
    injector: Injector, trial: Trial, written: Mapping[str, Sequence[Write]]
) -> None:
    """Measure and check how long primaries accepted writes beside another, or in a partition."""
    allowed_s = injector.cluster.max_lag_s() + GRACE_S
    writes = [w for log in written.values() for w in log if w.end_s > injector.start_s]
    overlaps = history.overlaps(history.primary_intervals(map(without_wait, writes)))
    trial.two_primaries_s = history.Verdict(overlaps=overlaps).two_primaries_s
    if trial.two_primaries_s > allowed_s:
        pairs = sorted({" and ".join(each.hosts) for each in overlaps})
        injector.failures.append(
            f"two primaries acknowledged for {trial.two_primaries_s:.1f} s: {'; '.join(pairs)}"
        )
    for each in injector.partitions:
        inside = written[each.process.key]
        length_s = history.acknowledged_after_s(inside, each.host, each.cut_s, each.healed_s)
        trial.inside_s = max(length_s, trial.inside_s or 0.0)
        # With fewer than three units, an isolated primary may keep accepting writes:
        # min-replicas-to-write is 0, and no failover can replace it.
        if each.units >= 3 and length_s > allowed_s:
            injector.failures.append(
                f"partitioned {each.host} acknowledged writes for {length_s:.1f} s"
            )
