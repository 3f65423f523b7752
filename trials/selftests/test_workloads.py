# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The rule of the workload trial, and one of its pairs."""

from argparse import ArgumentError
from dataclasses import replace

import pytest

from trials.bench import impact, workloads
from trials.clients.load import Sample

CALM = [Sample(float(at_s), 1.0, 100.0, 100, {}, 0.01, 0, "old") for at_s in range(30)]
BARE = impact.measure(CALM)


def disturbed(first_s: int, last_s: int, samples: list[Sample] = CALM, **changes) -> list[Sample]:
    return [replace(e, **changes) if first_s <= e.at_s <= last_s else e for e in samples]


def with_pause(length_s: int) -> list[Sample]:
    samples = disturbed(20 - length_s, 19, done=0, errors={"LOADING": 9})
    samples = disturbed(20, 20, samples, longest_s=length_s)
    return disturbed(20, 30, samples, server="new")


@pytest.mark.parametrize(
    ("samples", "expected"),
    [
        (disturbed(10, 14, done=81), []),
        (disturbed(10, 14, done=80), ["throughput"]),
        (disturbed(10, 10, errors={"OOM": 1}), ["errors: OOM"]),
        (disturbed(10, 10, evictions=1), ["evictions"]),
        (with_pause(3), ["a failover"]),
    ],
)
def test_what_the_reference_lacks_is_a_violation(samples: list[Sample], expected: list[str]):
    assert impact.violations(impact.measure(samples), BARE, False, False) == expected


def test_only_the_pause_of_a_handover_is_excused():
    assert impact.violations(impact.measure(with_pause(3)), BARE, True, False) == []
    late = impact.measure(disturbed(22, 22, with_pause(3), errors={"READONLY": 1}))
    assert impact.violations(late, BARE, True, False) == ["errors: READONLY"]


def test_slowing_for_a_copy_excuses_only_the_throughput():
    slowed = impact.measure(disturbed(10, 20, done=10, errors={"OOM": 1}))
    assert impact.violations(slowed, BARE, False, True) == ["errors: OOM"]


@pytest.mark.parametrize(("length_s", "expected"), [(6, []), (7, ["a slow restart"])])
def test_restart_is_compared_with_that_of_the_reference(length_s: int, expected: list[str]):
    found, reference = impact.measure(with_pause(length_s)), impact.measure(with_pause(4))
    assert impact.violations(found, reference, True, False) == expected


def test_pairs_are_selected_by_name():
    pairs = workloads.chosen_pairs(["cache:backup", "retrying", "cache:none"])
    assert pairs == {"cache": ["backup", "none"], "retrying": ["restart"]}
    with pytest.raises(ArgumentError, match="there is no pair cache:restart"):
        workloads.chosen_pairs(["cache:restart"])


@pytest.mark.extended
def test_stalled_reader_costs_sessions_nothing(
    tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setenv("LAB_HOME", str(tmp_path_factory.mktemp("lab")))
    single = replace(workloads.WORKLOADS["sessions"], units=1)
    monkeypatch.setitem(workloads.WORKLOADS, "sessions", single)
    options = workloads.parser().parse_args(["sessions:stalled-reader", "--down-after", "10000"])
    reports = [*workloads.benchmark(options, tmp_path_factory.mktemp("trial"))]
    text = "\n".join(each.text for each in reports)
    assert not any(each.has_failed for each in reports), text
    assert "sessions | stalled-reader | none | 0 |" in text
