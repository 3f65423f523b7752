"""Tests of the history checker on synthetic histories, and of the random fault generator."""

import itertools

import pytest

from trials.chaos import nemesis
from trials.chaos.results import median_and_worst
from trials.chaos.rounds import Round
from trials.clients import checker, history
from trials.clients.history import History, Overlap, PrimaryInterval
from trials.clients.reader import Read
from trials.clients.writer import Write

ERROR = "TimeoutError: Timeout reading from socket"


def acks(host: str, start_s: float, end_s: float, first: int = 1, step_s: float = 0.1):
    """Return sequential acknowledged writes to one host, each taking 10 ms."""
    count = round((end_s - start_s) / step_s) + 1
    moments = [start_s + i * step_s for i in range(count)]
    return [Write(first + i, at, at + 0.01, host) for i, at in enumerate(moments)]


def history_of(*writes: Write, reads: tuple[Read, ...] = (), stored=None) -> History:
    numbers = [w.number for w in writes] if stored is None else stored
    return History({"c": writes}, reads, {"c": numbers})


def test_history_without_faults_passes():
    writes = acks("h0", 0.0, 2.0)
    read = Read("c", [19, 20], 2.0, 2.1, "h1")
    verdict = history.check(history_of(*writes, reads=(read,)))
    assert verdict.lost == {"c": []}
    assert verdict.unexpected == {"c": []}
    assert not verdict.invalid_reads
    assert not verdict.overlaps
    assert verdict.two_primaries_s == 0.0
    assert history.problems(verdict) == []


def test_only_acknowledged_writes_count_as_lost():
    unknown = Write(2, 0.1, 0.6, "h0", ERROR)
    writes = [Write(1, 0.0, 0.01, "h0"), unknown, Write(3, 0.7, 0.71, "h0")]
    assert history.check(history_of(*writes, stored=[1])).lost == {"c": [3]}
    assert history.check(history_of(*writes, stored=[1, 2, 3])).lost == {"c": []}


def test_all_writes_count_as_lost_if_key_is_missing():
    verdict = history.check(History({"c": acks("h0", 0.0, 0.3)}, (), {}))
    assert verdict.lost == {"c": [1, 2, 3, 4]}


def test_unknown_or_duplicate_number_is_found():
    verdict = history.check(history_of(*acks("h0", 0.0, 0.1), stored=[1, 2, 2, 9]))
    assert verdict.unexpected == {"c": [2, 9]}
    assert history.problems(verdict) == ["c: 2 stored values are duplicates or were never sent"]


def test_each_client_is_checked_against_its_own_list():
    clients = {"a": acks("h0", 0.0, 0.1), "b": acks("h0", 0.0, 0.2)}
    verdict = history.check(History(clients, (), {"a": [1, 2], "b": [1, 2]}))
    assert verdict.lost == {"a": [], "b": [3]}


# Split brain


def test_handover_is_not_split_brain():
    # One client switches immediately; the other stays until it gets READONLY.
    follow = acks("h0", 0.0, 1.0) + acks("h1", 1.5, 3.0, first=50)
    hold = [
        *acks("h0", 0.0, 1.0),
        Write(90, 1.05, 1.5, "h0", "ReadOnlyError: READONLY"),
        *acks("h1", 1.6, 3.0, first=91),
    ]
    verdict = history.check(History({"f": follow, "h": hold}, (), {}))
    assert not verdict.overlaps


def test_failback_is_not_split_brain():
    writes = acks("h0", 0.0, 1.0) + acks("h1", 1.6, 3.0) + acks("h0", 3.6, 5.0)
    assert history.check(history_of(*writes)).overlaps == []


def test_split_brain_is_reported_with_duration():
    outside = acks("h0", 0.0, 1.0) + acks("h1", 3.0, 9.0)
    inside = acks("h0", 0.0, 5.0)
    verdict = history.check(History({"o": outside, "i": inside}, (), {}))
    (overlap,) = verdict.overlaps
    assert overlap.hosts == ("h0", "h1")
    assert (overlap.start_s, overlap.end_s) == pytest.approx((3.01, 5.0))
    assert verdict.two_primaries_s == pytest.approx(1.99)


def test_writes_to_stale_primary_after_partition_are_split_brain():
    # h0 is unreachable during the partition, and briefly accepts writes after it heals.
    outside = acks("h0", 0.0, 1.0) + acks("h1", 3.0, 30.0)
    hold = acks("h0", 0.0, 1.0) + acks("h0", 20.0, 20.4, first=50)
    verdict = history.check(History({"o": outside, "h": hold}, (), {}))
    assert verdict.two_primaries_s == pytest.approx(0.39)


def test_failed_writes_do_not_prove_split_brain():
    outside = acks("h1", 0.0, 5.0)
    refused = [Write(n, n / 10, n / 10 + 0.01, "h0", ERROR) for n in range(50)]
    assert not history.check(History({"o": outside, "r": refused}, (), {})).overlaps


def test_single_late_reply_does_not_prove_split_brain():
    # The write may have been applied at any time since it was sent.
    late = [Write(1, 0.0, 10.0, "h0")]
    verdict = history.check(History({"o": acks("h1", 3.0, 12.0), "l": late}, (), {}))
    assert verdict.two_primaries_s == 0.0


def test_primary_interval_runs_from_first_reply_to_last_request():
    # The first write was applied by 1.0 at the latest, the last not before 1.2.
    slow = [Write(1, 0.0, 1.0, "h0"), Write(2, 1.0, 1.2, "h0"), Write(3, 1.2, 2.5, "h0")]
    assert history.primary_intervals(slow) == [PrimaryInterval("h0", 1.0, 1.2)]


def test_short_pause_does_not_split_primary_interval():
    writes = acks("h0", 0.0, 1.0) + acks("h0", 1.4, 2.0)
    assert len(history.primary_intervals(writes)) == 1
    assert len(history.primary_intervals(writes, gap_s=0.2)) == 2


def test_writes_of_several_clients_merge_into_one_interval():
    writes = acks("h0", 0.0, 2.0, step_s=0.8) + acks("h0", 0.4, 2.0, step_s=0.8)
    (interval,) = history.primary_intervals(writes)
    assert (interval.host, interval.start_s) == ("h0", 0.01)


def test_overlapping_split_brain_intervals_count_once():
    primary_intervals = [
        PrimaryInterval("a", 0.0, 10.0),
        PrimaryInterval("b", 1.0, 4.0),
        PrimaryInterval("c", 2.0, 5.0),
    ]
    found = history.overlaps(primary_intervals)
    assert [o.hosts for o in found] == [("a", "b"), ("a", "c"), ("b", "c")]
    verdict = history.Verdict(overlaps=found)
    assert verdict.two_primaries_s == pytest.approx(4.0)


def test_split_brain_requires_two_hosts_at_same_time():
    assert history.overlaps([PrimaryInterval("a", 0.0, 3.0), PrimaryInterval("a", 1.0, 2.0)]) == []
    assert history.overlaps([PrimaryInterval("a", 0.0, 3.0), PrimaryInterval("b", 3.0, 4.0)]) == []
    assert history.overlaps([PrimaryInterval("a", 0, 3), PrimaryInterval("b", 2, 4)]) == [
        Overlap(("a", "b"), 2, 3)
    ]


# Reads.


def test_read_of_unwritten_value_is_detected():
    writes = acks("h0", 0.0, 0.2)
    false = Read("c", [2, 7], 0.3, 0.31, "h2")
    verdict = history.check(history_of(*writes, reads=(false,)))
    assert verdict.invalid_reads == [false]
    (text,) = history.problems(verdict)
    assert text == "1 reads returned unwritten values, first [2, 7] of c on h2"


def test_read_before_write_started_is_detected():
    writes = [Write(1, 5.0, 5.1, "h0")]
    early, under_way = Read("c", [1], 4.0, 4.9, "h1"), Read("c", [1], 4.0, 5.05, "h1")
    assert history.invalid_reads({"c": writes}, [early, under_way]) == [early]


def test_stale_or_unacknowledged_values_are_valid_reads():
    writes = {"c": [Write(1, 0.0, 0.1, "h0"), Write(2, 0.1, 0.6, "h0", ERROR)]}
    reads = [Read("c", [1, 2], 0.2, 0.3, "h1"), Read("c", [], 9.0, 9.1, "h1")]
    assert history.invalid_reads(writes, reads) == []


def test_read_of_unknown_list_must_be_empty():
    reads = [Read("other", [], 0.0, 0.1, "h1"), Read("other", [1], 0.0, 0.1, "h1")]
    assert history.invalid_reads({"c": []}, reads) == [reads[1]]


# Partitioned primary


def test_writable_time_of_partitioned_primary_is_measured():
    inside = acks("h0", 0.0, 6.5)
    assert history.acknowledged_after_s(inside, "h0", 3.0, 20.0) == pytest.approx(3.51)


def test_writes_started_outside_partition_are_ignored():
    writes = [Write(1, 2.9, 3.1, "h0"), Write(2, 21.0, 21.1, "h0"), Write(3, 4.0, 4.1, "h1")]
    assert history.acknowledged_after_s(writes, "h0", 3.0, 20.0) == 0.0


# Random fault generator


@pytest.mark.parametrize("seed", [*range(10), 61226])
def test_most_rounds_have_enough_units_for_failover(seed: int):
    units = [each.units for each in itertools.islice(nemesis.rounds(seed), 100)]
    assert sum(number >= 3 for number in units) > 70


def test_same_seed_gives_same_faults():
    def plan(seed: int) -> list[Round]:
        return list(itertools.islice(nemesis.rounds(seed), 50))

    assert plan(7) == plan(7)
    assert plan(7) != plan(8)


@pytest.mark.parametrize("seed", range(20))
def test_plan_respects_unit_and_data_loss_limits(seed: int):
    units = nemesis.INITIAL_UNITS
    for round_ in itertools.islice(nemesis.rounds(seed), 100):
        assert round_.units == units
        verbs = [event.verb for event in round_.events]
        moments = [event.at_s for event in round_.events]
        assert moments == sorted(moments)
        units += verbs.count("add") - verbs.count("remove")
        assert units == round_.units_after
        assert 1 <= units <= nemesis.MAX_UNITS
        assert verbs.count("empty") <= 1
        if "empty" in verbs:
            assert round_.units > 1
            assert not set(verbs) & {"kill-pod", "kill-all", "cut", "freeze", "remove"}


def test_plan_covers_every_fault_kind():
    seen = {e.verb for r in itertools.islice(nemesis.rounds(1), 300) for e in r.events}
    assert seen == {*nemesis.PLANNED, *nemesis.KILLS, *nemesis.LOSSY}


def test_planned_changes_and_kills_allow_no_loss():
    def may_lose(*verbs: str) -> bool:
        return nemesis.allowed_by(verbs).any_loss

    assert not may_lose("switchover", "delete-pod", "add", "remove", "elect")
    assert not may_lose("kill-process", "kill-pod", "kill-all", "switchover", "remove")
    assert not may_lose("freeze", "elect")
    assert may_lose("cut")
    assert may_lose("kill-pod", "freeze")


def test_recovery_timeout_sorts_after_all_measured_times():
    assert median_and_worst([1.0, 3.0, 2.0]) == (2.0, 3.0)
    assert median_and_worst([1.0, None, 2.0]) == (2.0, None)
    assert median_and_worst([None, None, 2.0]) == (None, None)
    assert median_and_worst([]) == (None, None)


def test_only_last_write_before_timeout_counts_as_unreplicated():
    silent = Write(4, 0.4, 0.9, "h0", ERROR)
    writes = [*acks("h0", 0.0, 0.2), silent, *acks("h1", 1.5, 1.7, first=5)]
    assert checker.unreplicated(writes, [3]) == [3]
    assert checker.unreplicated(writes, [2, 3]) == [3]
    assert checker.unreplicated(writes, [5, 7]) == []
    assert checker.unreplicated(writes, []) == []


def test_loss_before_error_reply_or_other_host_timeout_is_not_replication_lag():
    refused = Write(4, 0.4, 0.41, "h0", "ReadOnlyError: not by a replica")
    assert checker.unreplicated([*acks("h0", 0.0, 0.2), refused], [3]) == []
    elsewhere = Write(4, 0.4, 0.9, "h1", ERROR)
    assert checker.unreplicated([*acks("h0", 0.0, 0.2), elsewhere], [3]) == []
