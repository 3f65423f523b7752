# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What a seed draws for ``make soak-mixed``, and which losses a round excuses."""

import itertools
from dataclasses import replace

import pytest

from trials.chaos.mixed import plans
from trials.chaos.mixed.configurations import ALL_PAIRS, Configuration, configurations
from trials.chaos.nemesis import Event

DEFAULT = Configuration("redis-7.0", 3, "fast", "off", False, False, False, "3.6")
QUORUM = replace(DEFAULT, quorum=True)
CACHE = replace(DEFAULT, persistence="none")


def test_thirty_deployments_cover_every_pair_of_values():
    first = list(itertools.islice(configurations(1), 30))
    assert frozenset().union(*(each.pairs for each in first)) == ALL_PAIRS
    assert first[:2] == list(itertools.islice(configurations(1), 2))


def test_seed_determines_rounds_that_use_every_command_and_shortage():
    def draw(seed: int) -> list[plans.Round]:
        return [plans.draw(seed, index, n, DEFAULT) for index in range(24) for n in (1, 2, 3)]

    rounds = draw(1)
    assert rounds == draw(1) != draw(2)
    assert {each.command for each in rounds} == set(plans.COMMANDS)
    assert {fault.verb for each in rounds for fault in each.faults} >= set(plans.SHORTAGES)


@pytest.mark.parametrize(
    ("before", "during", "verbs", "may_lose", "may_lose_last_write"),
    [
        (DEFAULT, DEFAULT, ["full-volumes", "delete-pod"], False, False),
        (DEFAULT, DEFAULT, ["kill-all"], False, True),
        (DEFAULT, DEFAULT, ["cut"], True, False),
        (DEFAULT, CACHE, ["kill-all"], True, True),
        (CACHE, CACHE, ["delete-pod"], False, False),
        (CACHE, replace(CACHE, units=1), ["delete-pod"], True, False),
        (QUORUM, QUORUM, ["cut", "kill-pod"], False, False),
        (QUORUM, replace(QUORUM, units=2), ["cut"], True, False),
    ],
)
def test_round_excuses_only_documented_losses(
    before, during, verbs, may_lose, may_lose_last_write
):
    faults = tuple(Event(1.0, verb, "primary", 0, 5.0) for verb in verbs)
    plan = plans.Round(before, during, "units", 0.0, None, faults)
    assert (plan.may_lose, plan.may_lose_last_write) == (may_lose, may_lose_last_write)
