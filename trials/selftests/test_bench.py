# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The runner of the benchmarks, and the figures and tables of the hook benchmark."""

import itertools
from argparse import ArgumentParser
from collections.abc import Sequence
from pathlib import Path

import pytest

from lab.model import HookRecord
from trials.bench import comparison, hook_cost, runner


@pytest.mark.parametrize(("is_met", "goal", "code"), [(True, "2 s", 0), (False, "2 s: MISSED", 1)])
def test_runner_prints_all_reports_and_fails_on_missed_goal(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture, is_met, goal, code
):
    def case(*_):
        yield runner.judge(("", "", ""), [runner.Figure("gap", "3 s", "2 s", is_met)])
        yield runner.Report("the end")

    monkeypatch.setattr("sys.argv", ["bench"])
    with pytest.raises(SystemExit) as exited:
        runner.main(ArgumentParser(), case)
    assert exited.value.code == code
    assert capsys.readouterr().out.endswith(f"gap  3 s  {goal}\nthe end\n")


def test_sides_take_turns_in_alternating_order():
    clock = itertools.count()
    assert runner.alternate("ab", 3, lambda _: next(clock)) == {"a": [0, 3, 4], "b": [1, 2, 5]}


def record(name: str, cpu_s: float, rc: int = 0) -> HookRecord:
    return HookRecord(
        0, "a/0", name, rc, 0.0, cpu_s * 2, cpu_s, {"config-get": 2, "status-set": 1}
    )


def run(
    units: int, cpu_s: Sequence[float], rest_s: float, active_s: float | None = 1.0
) -> hook_cost.Run:
    return hook_cost.Run(
        units=units,
        active_s=active_s,
        stuck=0,
        deploy=hook_cost.costs([record("start", cpu) for cpu in cpu_s]),
        rest=hook_cost.costs([record("update-status", rest_s)]),
        look=hook_cost.costs([record("update-status", rest_s * 2)]),
        states={},
    )


def test_costs_are_summed_by_hook_and_tool():
    found = hook_cost.costs(
        [record("start", 0.5), record("start", 1.0, rc=1), record("stop", 2.0)]
    )
    assert (found.total.hooks, found.total.failed, found.total.cpu_s) == (3, 1, 3.5)
    assert found.total.tools == 9
    assert (found.by_hook["start"].hooks, found.by_hook["start"].wall_s) == (2, 3.0)
    assert found.by_tool == {"config-get": 6, "status-set": 3}


def test_cpu_growth_from_three_to_nine_units_is_per_unit():
    runs = [run(3, [1.0] * 6, 0.2), run(9, [1.0] * 27, 0.3)]
    assert hook_cost.growth(runs) == pytest.approx({"deploy": 1.5, "rest": 1.5})
    assert hook_cost.growth(runs[:1]) == {}


def test_table_of_two_charms_shows_ratio():
    text = hook_cost.show({"ours": [run(3, [1.0], 0.2)], "theirs": [run(3, [2.0], 0.2)]})
    assert "ours / theirs" in text.splitlines()[0]
    line = next(line for line in text.splitlines() if "CPU of all hooks" in line)
    assert line.split()[-3:] == ["1", "2", "0.50"]


def test_timed_out_deployment_is_reported_as_never_active():
    nothing = hook_cost.costs([])
    never = hook_cost.Run(3, None, 0, nothing, nothing, nothing, {"a/0": "blocked idle"})
    assert "never" in hook_cost.show({"ours": [never]})


def line_of(text: str, label: str) -> str:
    """Return the table row that starts with ``label``, with whitespace collapsed."""
    line = next(line for line in text.splitlines() if line.startswith(label))
    return " ".join(line.split())


def test_comparison_shows_medians_ratio_and_target():
    ours = [run(3, [cpu], 0.2, active_s) for cpu, active_s in ((1, 5), (2, 6), (9, 7))]
    theirs = [run(3, [cpu], 0.4, active_s) for cpu, active_s in ((4, 8), (4, 8), (4, 9))]
    text = comparison.show({"ours": ours, "theirs": theirs})
    assert "3 units, 3 turns each" in text.splitlines()[0]
    shown = line_of(text, "deploy: CPU of all hooks")
    assert shown.endswith("s 2 (1 to 9) 4 0.50")
    assert line_of(text, "deploy: until active").endswith("0.75 <= 1.00 met")
    assert line_of(text, "when idle: CPU").endswith("ms 200 400 0.50")
    assert line_of(text, "after an action: CPU").endswith("ms 400 800 0.50")
    # The per-hook and per-tool tables.
    assert line_of(text, "start").split()[1:] == ["1.0", "4000.0", "3.0", "1.0", "4000.0", "3.0"]
    assert line_of(text, "config-get").split()[1:] == ["2.0"] * 6


def test_comparison_has_targets_for_pod_deletion():
    ours, theirs = run(3, [1.0], 0.2), run(3, [1.0], 0.2)
    assert "deleted" not in comparison.show({"ours": [ours], "theirs": [theirs]})
    hooks = hook_cost.costs([record("start", 0.5)])
    ours.one_pod, theirs.one_pod = (hook_cost.Recovery(1.0, s, s, 0, hooks) for s in (30.0, 20.0))
    ours.all_pods, theirs.all_pods = (
        hook_cost.Recovery(s, 9.0, 9.0, 0, hooks) for s in (5.0, 10.0)
    )
    text = comparison.show({"ours": [ours], "theirs": [theirs]})
    assert line_of(text, "all pods deleted: no write").endswith("5 10 0.50 <= 1.00 met")
    assert line_of(text, "the primary's pod deleted: until").endswith("1.50 <= 1.00 not met")
    ours.scaled, theirs.scaled = ({"3 to 5": hook_cost.Scaling(s, s, hooks)} for s in (4.0, 8.0))
    text = comparison.show({"ours": [ours], "theirs": [theirs]})
    assert line_of(text, "3 to 5: until active, s").endswith("4 8 0.50 <= 1.00 met")


def test_one_timed_out_run_misses_target():
    ours = [run(3, [1.0], 0.2, active_s) for active_s in (1.0, None, 1.0)]
    text = comparison.show({"ours": ours, "theirs": [run(3, [1.0], 0.2, 9.0)] * 3})
    assert "none in 1 of 3" in line_of(text, "deploy: until active")
    assert line_of(text, "deploy: until active").endswith("- <= 1.00 not met")


def test_comparison_shows_unmeasured_action_cost_as_missing():
    bare = run(3, [1.0], 0.2)
    bare.look = hook_cost.costs([])
    assert "none in 1 of 1" in line_of(
        comparison.show({"a": [bare], "b": [bare]}), "after an action"
    )


def test_deployment_is_done_once_units_stay_active_and_idle():
    watch = hook_cost.Watch(2)
    assert watch.observe(["active idle"], 1.0) == ""
    assert watch.observe(["active idle", "active executing"], 2.0) == ""
    assert watch.observe(["active idle"] * 2, 3.0) == ""
    assert watch.until_idle_s(1.0) is None
    assert watch.observe(["active idle"] * 2, 3.0 + hook_cost.HOLD_S) == "done"
    assert (watch.until_idle_s(1.0), watch.stuck) == (2.0, 0)
    assert watch.shown_s(1.0) == 1.0


def test_wait_for_update_status_is_excluded_from_deploy_time():
    watch = hook_cost.Watch(1)
    assert watch.observe(["waiting executing"], 10.0) == ""
    assert watch.observe(["waiting idle"], 11.0) == ""
    late_s = 11.0 + hook_cost.STUCK_S
    assert watch.observe(["waiting idle"], late_s - 1) == ""
    assert watch.observe(["waiting idle"], late_s) == "stuck"
    assert watch.observe(["waiting executing"], late_s) == ""
    assert watch.observe(["active idle"], late_s + 1) == ""
    assert watch.observe(["active idle"], late_s + 1 + hook_cost.HOLD_S) == "done"
    assert (watch.until_idle_s(10.0), watch.stuck) == (2.0, 1)


def test_charms_with_same_directory_name_get_distinct_labels():
    # For example, two revisions of one charm.
    names = hook_cost.names_of([Path("old/charm"), Path("new/charm")])
    assert len(set(names)) == 2
