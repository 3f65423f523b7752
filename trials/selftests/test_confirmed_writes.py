# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The power cuts of ``make soak-quorum``, and when it may act as an operator."""

import itertools
from pathlib import Path
from unittest.mock import MagicMock, call, patch

import pytest

from trials.chaos import confirmed_writes
from trials.chaos.confirmed_writes import Confirmed, Totals, rounds, unit_to_force
from trials.chaos.injector import TrialError
from trials.chaos.results import Trial
from trials.chaos.rounds import Round
from trials.cluster import Outcome

ROUNDS = list(itertools.islice(rounds(1), 1000))
WITH_CUT = [plan for plan in ROUNDS if any(e.verb == "cut-power" for e in plan.events)]
CRASHES = ("kill-process", "lose-pod")


def test_power_cut_meets_at_most_one_fault_which_destroys_no_copy():
    assert 200 < len(WITH_CUT) < 300
    for plan in WITH_CUT:
        cut, *others = plan.events
        assert cut.verb == "cut-power" and len(others) <= 1
        for other in others:
            assert other.verb in (*CRASHES, "cut-link", "isolate") and other.pick != cut.pick
    assert {plan.events[0].pick for plan in WITH_CUT} >= {0, 1, 2}


def test_only_power_cut_of_primary_beside_a_crash_may_need_an_operator():
    for plan in ROUNDS:
        first, last, rank = plan.events[0], plan.events[-1], unit_to_force(plan)
        if (first.verb, first.pick) == ("cut-power", 0) and last.verb in CRASHES:
            assert rank in set(range(1, plan.units)) - {last.pick}
        else:
            assert rank is None


@pytest.mark.parametrize(
    ("may_force", "status", "is_forced"),
    [
        (True, "see force-failover", True),
        (True, "run repair-data", False),
        (False, "see force-failover", False),
    ],
)
def test_failover_is_forced_and_counted_only_if_round_and_status_allow_it(
    tmp_path: Path, may_force: bool, status: str, is_forced: bool
):
    plan: Round = next(each for each in WITH_CUT if bool(unit_to_force(each)) == may_force)
    cluster, injector, totals = MagicMock(), MagicMock(ranked=list("abcde")), Totals()
    cluster.until_right.return_value = Outcome(None, ["no primary"])
    cluster.not_active.return_value = [status]
    with patch.object(confirmed_writes, "Writers"):
        profile = Confirmed(cluster, plan.units, tmp_path / "run", totals)
    with pytest.raises(TrialError, match="no primary"):
        profile.until_recovered(plan, injector, Trial("round", plan.number, plan.units))
    unit = injector.ranked[unit_to_force(plan) or 0]
    forcing = call("force-failover", {"unit": unit, "confirm": True}, unit)
    assert (cluster.run.call_args_list, totals.forced) == ([forcing] * is_forced, is_forced)
