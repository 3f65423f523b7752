# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Checks the writers' records of a round against the data, by the rules of guarantees.md."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from trials.chaos.injector import Partition
from trials.chaos.mixed.commands import Backup
from trials.chaos.mixed.configurations import QUORUM_UNITS
from trials.chaos.mixed.deployment import without_wait
from trials.chaos.mixed.plans import Round
from trials.chaos.trial import GRACE_S
from trials.clients import checker, history
from trials.clients.writer import Write
from trials.writers import BY_SENTINEL


@dataclass(frozen=True)
class Events:
    """The plan of a round and the observations that decide which losses are allowed.

    Attributes:
        began_s: the monotonic time of its start.
        isolates_primary: a partition or a freeze has hit the primary.
        log: its lines of the debug log.
    """

    plan: Round
    began_s: float
    isolates_primary: bool = False
    backup: Backup | None = None
    log: Sequence[str] = ()

    def reports(self, outcome: str) -> bool:
        """Whether the charm has logged this outcome of the round's restore."""
        return self.backup is not None and f"{self.backup.name} {outcome}" in "\n".join(self.log)


def check_writes(
    events: Events, writes: Sequence[Write], stored: Sequence[int], excused: set[int]
) -> tuple[int, list[str]]:
    """Check all writes of one client so far, and add the round's losses to ``excused``.

    Returns:
        How many writes the round has lost, and the guarantees that it has broken.
    """
    plan, began_s, found = events.plan, events.began_s, []
    if plan.keeps_unconfirmed:
        writes = [without_wait(each) if each.start_s > began_s else each for each in writes]
    if backup := events.backup:
        accepted = checker.acknowledged(writes)
        later = {each.number for each in accepted if backup.ended_s < each.start_s < began_s}
        kept = later.intersection(stored)
        if kept and events.reports("was restored"):
            found.append(f"the restore was reported, but {len(kept)} later writes remain")
        if kept != later and not events.reports("was not restored"):
            excused |= checker.newer_than(writes, stored, backup.began_s)
    lost = set(checker.lost(writes, stored)) - excused
    excused |= lost
    count = len(lost)
    if plan.may_lose_last_write:
        lost -= set(checker.unreplicated(writes, lost))
    if plan.may_lose_new_writes(events.isolates_primary):
        lost -= {each.number for each in writes if each.end_s > began_s - GRACE_S}
    if lost and not plan.may_lose_all:
        times_s = [each.end_s - began_s for each in writes if each.number in lost]
        found.append(f"lost {len(lost)} writes, from {times_s[0]:.1f} to {times_s[-1]:.1f} s")
    # The client has gone on writing since its records were read.
    if checker.never_written(writes, [each for each in stored if each <= writes[-1].number]):
        found.append("some writes are duplicated")
    return count, found


def longest_outage_s(
    events: Events, written: Mapping[str, Sequence[Write]], now_s: float
) -> float:
    """Return the round's longest time without a write, for the client that waited longest."""
    since_s = events.began_s
    return max(
        checker.longest_gap_s((without_wait(w) for w in log if w.end_s > since_s), since_s, now_s)
        for log in written.values()
    )


def split_brain(
    events: Events,
    written: Mapping[str, Sequence[Write]],
    partitions: Sequence[Partition],
    max_lag_s: float,
) -> list[str]:
    """Describe primaries that kept accepting writes beside another, or in a partition."""
    if events.plan.fewest_units < QUORUM_UNITS:
        return []
    lengths_s = {}
    writes = {
        client: [without_wait(each) for each in written[client] if each.end_s > events.began_s]
        for client in BY_SENTINEL
    }
    for each in partitions:
        inside = writes[each.process.key] = checker.WriteLog(each.process.log).read()
        length_s = history.acknowledged_after_s(inside, each.host, each.cut_s, each.healed_s)
        lengths_s[f"partitioned {each.host}"] = length_s
    lengths_s["two primaries"] = history.check(history.History(writes, [], {})).two_primaries_s
    return [
        f"{who} acknowledged writes for {length_s:.1f} s"
        for who, length_s in lengths_s.items()
        if length_s > max_lag_s + GRACE_S
    ]
