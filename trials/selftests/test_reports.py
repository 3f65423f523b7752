# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The tables and charts of the demo, the fault matrix and the hook benchmark."""

from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from lab.model import HookRecord
from trials import demo
from trials.bench import comparison, hook_cost
from trials.chaos import faults
from trials.chaos.trial import Trial
from trials.clients import chart, table

SVG = "{http://www.w3.org/2000/svg}"
GOOD = chart.Step("kill the primary's <pod>", 2.0, 5.0, ("0.60 s", "0"))
CHART = chart.Chart(
    title="Writes & gaps",
    subtitle="two",
    unit="writes per second",
    rates=[(0.5, 200.0), (1.5, 180.0), (2.5, 0.0), (3.5, 190.0)],
    gaps=[(2.0, 3.0)],
    columns=("longest write gap", "lost"),
    steps=[GOOD, chart.Step("grow", 6.0, 9.0, ("0.04 s", "3"), good=False)],
    end_s=10.0,
)


def texts(svg: str) -> list[str]:
    return [element.text or "" for element in ElementTree.fromstring(svg).iter(f"{SVG}text")]


def test_chart_is_valid_xml_with_all_labels():
    shown = texts(chart.draw(CHART))
    assert {"Writes & gaps", "kill the primary's <pod>", "0.60 s", "lost", "grow"} <= set(shown)


def test_chart_highlights_gaps_and_failed_steps():
    root = ElementTree.fromstring(chart.draw(CHART))
    gaps = [r for r in root.iter(f"{SVG}rect") if r.get("fill") == chart.BAD]
    failed = [c for c in root.iter(f"{SVG}circle") if c.get("fill") == chart.BAD]
    assert len(gaps) == len(CHART.gaps)
    # The failed step has one badge on the axis and one in the table.
    assert len(failed) == 2


def test_chart_labels_stay_within_bounds():
    root = ElementTree.fromstring(chart.draw(CHART))
    height = float(root.get("height", "0"))
    for element in root.iter(f"{SVG}text"):
        assert 0 <= float(element.get("x", "-1")) <= chart.WIDTH
        assert 0 <= float(element.get("y", "-1")) <= height


def test_chart_renders_without_writes():
    empty = chart.Chart("t", "s", "u", rates=[], gaps=[], columns=(), steps=[], end_s=0.0)
    assert "t" in texts(chart.draw(empty))


def test_table_columns_are_aligned():
    text = table.render(("step", "gap"), [("kill", "1 s"), ("a longer one", "10.5 s")])
    assert text.splitlines() == [
        "step             gap",
        "------------  ------",
        "kill             1 s",
        "a longer one  10.5 s",
    ]


def test_unrecovered_step_is_reported_as_never_healthy():
    gaps_s = {"follow": 0.615, "hold": 7.0, "name": 0.9, "keep": 2.6}
    step = demo.Step("kill", 1.0, gaps_s=gaps_s, lost=Counter(follow=2, keep=1))
    assert step.cells() == ("0.61 s", "0.90 s", "2.60 s", "3", "0", "never")
    assert step.summary() == "never healthy again; writes paused for 7.00 s at most; 3 writes lost"


@pytest.mark.parametrize(
    ("found", "lines"),
    [([], []), (["app/0 is waiting", "app/1 is waiting", "app is waiting"], ["app/0 is waiting"])],
)
def test_deploy_progress_shows_only_first_problem(found, lines):
    cluster, progress = Mock(), Mock()
    cluster.form.side_effect = lambda units, report: report(found)
    demo.deploy(cluster, "app", progress)
    shown = [call.args[0].partition(" s  ")[2] for call in progress.update.call_args_list]
    assert shown == lines


def test_deliberately_deleted_writes_do_not_count_as_lost():
    deleted = Counter(follow=700, hold=5)
    step = demo.Step("FLUSHALL", 1.0, settled_s=2.0, lost=Counter(hold=1), deleted=deleted)
    assert step.cells()[3:] == ("1", "705", "2.0 s")


def test_fault_summary_shows_both_kubernetes_service_clients():
    trials = [
        Trial("freeze", number, 3, gap_name_s=name_s, gap_keep_s=keep_s, lost_keep=1)
        for number, (name_s, keep_s) in enumerate([(0.9, 2.6), (0.7, 3.3), (0.8, 2.8)])
    ]
    assert "name 0.90 s, keep 2.60 s, lost 0 / 0 / 0 / 1" in trials[0].line()
    text = faults.summary(trials, 1.0)
    assert "name s worst keep s worst error replies lost follow hold name keep" in line_of(
        text, "fault"
    )
    assert "0.80 0.90 2.80 3.30 none 0 0 0 3" in line_of(text, "freeze")


def test_fault_summary_sums_error_replies_by_code():
    first = {
        "LOADING": {"Service plain": 1},
        "READONLY": {"Service plain": 2, "Service blocked": 3},
    }
    trials = [
        Trial("freeze", 1, 3, error_replies=first),
        Trial("freeze", 2, 3, error_replies={"READONLY": {"Sentinel plain": 4}}),
    ]
    assert "error replies: 5 READONLY, 1 LOADING" in trials[0].line()
    assert " 9 READONLY, 1 LOADING " in line_of(faults.summary(trials, 1.0), "freeze")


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


@pytest.mark.parametrize(
    ("fault", "gap_s", "down_after_s", "target"),
    [
        ("kill-pod", 2.4, 1.2, "2.5"),
        ("kill-pod", 2.6, 1.2, "2.5 missed"),
        ("kill-pod", 2.6, 3.0, "4.3"),
        ("kill-process", 1.3, 3.0, "1.2 missed"),
        ("switchover", 0.5, 3.0, "0.6 / 1.5"),
        ("freeze", 9.0, 3.0, ""),
    ],
)
def test_failover_target_includes_down_after(
    fault: str, gap_s: float, down_after_s: float, target: str
):
    found = faults.summary([Trial(fault, 1, 3, gap_s=gap_s, settled_s=1.0)], down_after_s)
    cells = [cell.strip() for cell in found.splitlines()[-1].split("  ") if cell.strip()]
    assert cells[:5] == [fault, "3", "1", f"{gap_s:.2f}", f"{gap_s:.2f}"]
    assert cells[5] == (target or "-")


def test_demo_warns_about_busy_machine():
    quick, slow = demo.Step("kill", 0.0, 5.0), demo.Step("scale", 0.0, 90.0)
    assert demo.busy_note(0.1, [quick]) is None
    assert demo.busy_note(0.1, [quick, slow]) and demo.busy_note(1000.0, [quick])


def test_demo_truncates_long_error_to_one_line():
    line = demo.short("no answer\n" * 140)
    assert len(line) == demo.LINE_WIDTH and line.startswith("no answer no answer")
