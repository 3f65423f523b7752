# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The configurations and rounds of ``make soak-mixed``, and the losses that it allows."""

import itertools
from dataclasses import replace

import pytest

from trials.chaos import guarantees
from trials.chaos.mixed import plans
from trials.chaos.mixed.commands import Backup
from trials.chaos.mixed.configurations import ALL_PAIRS, Configuration, configurations
from trials.chaos.mixed.plans import NEARLY_FULL, SLOW_SYNC, STALE_REPLICAS
from trials.chaos.rounds import Event
from trials.clients import checker
from trials.clients.writer import Write

DEFAULT = Configuration("redis-7.0", 3, "fast", "off", False, False, False, "3.6")
QUORUM = replace(DEFAULT, quorum=True)
CACHE = replace(DEFAULT, persistence="none")


def test_thirty_deployments_cover_every_pair_of_values():
    first = list(itertools.islice(configurations(1), 30))
    assert frozenset().union(*(each.pairs for each in first)) == ALL_PAIRS
    assert first[:2] == list(itertools.islice(configurations(1), 2))


def test_seed_determines_rounds_that_use_every_command_and_shortage():
    def draw(seed: int) -> list[plans.Operation]:
        return [plans.draw(seed, index, n, DEFAULT) for index in range(24) for n in (1, 2, 3)]

    rounds = draw(1)
    assert rounds == draw(1) != draw(2)
    assert {each.command for each in rounds} == set(plans.COMMANDS)
    assert {fault.verb for each in rounds for fault in each.faults} >= set(plans.SHORTAGES)
    assert {name for each in rounds for name in each.conditions} == {SLOW_SYNC, NEARLY_FULL}
    stale = [each for each in rounds if each.has(STALE_REPLICAS)]
    assert {len(each.faults) for each in stale} == {1}
    assert {"persistence", "units", "rollback"}.isdisjoint(each.command for each in stale)


WRITES = [Write(number, number / 20, number / 20, "host") for number in range(400)]
BEGAN_S = 10.0
OLD, NEW = range(50, 60), range(300, 310)


def round_of(before: Configuration, verbs: list[str], **changes) -> plans.Operation:
    faults = tuple(Event(1.0, verb, "primary", 0, 5.0) for verb in verbs)
    return plans.Operation(before, replace(before, **changes), "rotate", 0.0, None, faults)


def passes(plan: plans.Operation, missing, writes=WRITES, isolates_primary=False) -> bool:
    writes = guarantees.promised(plan.allowed, writes, BEGAN_S)
    lost = checker.lost(writes, [each.number for each in writes if each.number not in missing])
    return not guarantees.forbidden_losses(plan.allowed, writes, lost, BEGAN_S, isolates_primary)


@pytest.mark.parametrize(
    ("plan", "isolates_primary", "may_lose"),
    [
        (round_of(DEFAULT, ["full-volumes", "delete-pod"]), False, []),
        (round_of(DEFAULT, ["kill-all"]), False, []),
        (round_of(DEFAULT, [STALE_REPLICAS]), False, []),
        (round_of(DEFAULT, ["cut"]), False, []),
        (round_of(DEFAULT, ["cut"]), True, [NEW]),
        (round_of(DEFAULT, ["cut", "kill-pod"]), False, [NEW]),
        (round_of(DEFAULT, ["freeze"]), True, []),
        (round_of(replace(DEFAULT, units=1), ["cut"]), True, []),
        (round_of(DEFAULT, ["kill-all"], persistence="none"), False, [OLD, NEW]),
        (round_of(CACHE, ["kill-process", "delete-pod"]), False, []),
        (round_of(CACHE, ["delete-pod"], units=1), False, [OLD, NEW]),
        (round_of(QUORUM, ["cut", "kill-pod"]), True, []),
        (round_of(QUORUM, ["cut"], units=2), True, [NEW]),
    ],
)
def test_round_excuses_only_documented_losses(plan, isolates_primary, may_lose):
    passed = [each for each in (OLD, NEW) if passes(plan, each, WRITES, isolates_primary)]
    assert passed == may_lose


@pytest.mark.parametrize(
    ("before", "command", "verb", "possible"),
    [
        (DEFAULT, "refresh", "cut", (SLOW_SYNC, NEARLY_FULL)),
        (DEFAULT, "rotate", "kill-pod", (SLOW_SYNC, NEARLY_FULL)),
        (DEFAULT, "rotate", "elect", (NEARLY_FULL,)),
        (DEFAULT, "rollback", "cut", (SLOW_SYNC, NEARLY_FULL)),
        (replace(DEFAULT, units=1), "refresh", "cut", (NEARLY_FULL,)),
        (CACHE, "refresh", "cut", (NEARLY_FULL,)),
        (replace(CACHE, trust=True), "refresh", "cut", (SLOW_SYNC, NEARLY_FULL)),
    ],
)
def test_conditions_are_drawn_where_they_matter_and_excuse_nothing(
    before, command, verb, possible
):
    plan = replace(round_of(before, [verb]), command=command)
    assert plan.possible_conditions == possible
    assert replace(plan, conditions=possible).allowed == plan.allowed


def test_unconfirmed_write_must_survive_planned_changes():
    writes = [replace(each, error="Unconfirmed: WAIT returned 0") for each in WRITES]
    assert not passes(round_of(QUORUM, ["delete-pod"]), NEW, writes)
    assert passes(round_of(QUORUM, ["kill-pod"]), NEW, writes)


@pytest.mark.parametrize(
    ("outcome", "missing", "is_right"),
    [
        ("was restored", range(100, 240), True),
        ("was restored", range(100, 300), False),
        ("was restored", range(0), False),
        ("was not restored", range(0), True),
        ("was not restored", range(100, 240), False),
    ],
)
def test_restore_excuses_only_writes_between_backup_and_its_pause(outcome, missing, is_right):
    paused = [each for each in WRITES if each.number not in range(240, 250)]
    backup = Backup({"backup-id": "b"}, 4.9, 5.1)
    stored = [each.number for each in paused if each.number not in missing]
    discarded, found = backup.check_restore(paused, stored, BEGAN_S, [f"b {outcome}"])
    assert (not found and discarded.issuperset(checker.lost(paused, stored))) == is_right


def test_outage_is_longest_gap_in_round():
    stalled = WRITES[:20] + WRITES[200:241] + WRITES[300:]
    assert guarantees.longest_outage_s(stalled, BEGAN_S, 20.0) == pytest.approx(3.0)
    assert guarantees.longest_outage_s(stalled, BEGAN_S, 30.0) == pytest.approx(10.05)
