# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The tables and charts of the demo and the fault matrix."""

from collections import Counter
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from trials import demo
from trials.chaos import faults, trial
from trials.chaos.results import Trial
from trials.clients import chart, table
from trials.clients.replies import Observation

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


def line_of(text: str, label: str) -> str:
    """Return the table row that starts with ``label``, with whitespace collapsed."""
    line = next(line for line in text.splitlines() if line.startswith(label))
    return " ".join(line.split())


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


def test_planned_change_excuses_only_errors_from_start_of_outage():
    seen = [
        Observation("Service plain", retry_error="TimeoutError", at_s=14.0),
        Observation("Service plain", "LOADING", at_s=16.0),
    ]
    assert trial.planned_change_errors(seen, until_s=13.0) == []
    assert trial.planned_change_errors(seen, until_s=15.0) == [
        "Failed retry in a planned change: 1 to Service plain (TimeoutError)"
    ]
    assert len(trial.planned_change_errors(seen, until_s=float("inf"))) == 2


def test_demo_warns_about_busy_machine():
    quick, slow = demo.Step("kill", 0.0, 5.0), demo.Step("scale", 0.0, 90.0)
    assert demo.busy_note(0.1, [quick]) is None
    assert demo.busy_note(0.1, [quick, slow]) and demo.busy_note(1000.0, [quick])


def test_demo_truncates_long_error_to_one_line():
    line = demo.short("no answer\n" * 140)
    assert len(line) == demo.LINE_WIDTH and line.startswith("no answer no answer")
