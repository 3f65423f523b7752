# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Tables that compare two charms' hook costs, with ratios and targets."""

from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from statistics import median
from typing import TYPE_CHECKING

from trials.clients import table

if TYPE_CHECKING:
    from trials.bench.hook_cost import Costs, Recovery, Run, Scaling

NO_SLOWER = 1.0
"""Target ratio: the first charm must become active and writable no later than the second."""


@dataclass(frozen=True)
class Line:
    """One row of the comparison table.

    Attributes:
        of: extracts the value from a run; ``None`` if it was not measured.
        ratio: the highest ratio between the two charms that meets the target.
    """

    label: str
    of: Callable[[Run], float | None]
    ratio: float | None = None


def _cpu_ms(found: Costs) -> float | None:
    return _per_hook(found, found.total.cpu_s * 1000)


def _wall_ms(found: Costs) -> float | None:
    return _per_hook(found, found.total.wall_s * 1000)


def _calls(found: Costs) -> float | None:
    return _per_hook(found, found.total.tools)


def _per_hook(found: Costs, total: float) -> float | None:
    """Return the mean per hook; None if no hook ran."""
    return total / found.total.hooks if found.total.hooks else None


def _recovery_lines(title: str, of_run: Callable[[Run], Recovery | None]) -> list[Line]:
    def line(
        label: str, of: Callable[[Recovery], float | None], target: float | None = None
    ) -> Line:
        return Line(
            f"{title}: {label}", lambda run: of(found) if (found := of_run(run)) else None, target
        )

    return [
        line("no write for, s", lambda recovery: recovery.no_write_s, NO_SLOWER),
        line("until active, s", lambda recovery: recovery.active_s, NO_SLOWER),
        line("until active and idle, s", lambda recovery: recovery.idle_s, NO_SLOWER),
        line("CPU of all hooks, s", lambda recovery: recovery.hooks.total.cpu_s),
        line("hooks", lambda recovery: recovery.hooks.total.hooks),
        line("waits for update-status", lambda recovery: recovery.stuck),
    ]


def _scaling_lines(title: str) -> list[Line]:
    def read(of: Callable[[Scaling], float | None]) -> Callable[[Run], float | None]:
        return lambda run: of(run.scaled[title]) if title in run.scaled else None

    return [
        Line(f"{title}: until active, s", read(lambda each: each.active_s), NO_SLOWER),
        Line(f"{title}: until active and idle, s", read(lambda each: each.idle_s), NO_SLOWER),
        Line(f"{title}: CPU of all hooks, s", read(lambda each: each.hooks.total.cpu_s)),
        Line(f"{title}: hooks", read(lambda each: each.hooks.total.hooks)),
    ]


RECOVERY_LINES = (
    *_recovery_lines("all pods deleted", lambda run: run.all_pods),
    *_recovery_lines("the primary's pod deleted", lambda run: run.one_pod),
)
LINES = (
    Line("deploy: until active and idle, s", lambda run: run.active_s, ratio=NO_SLOWER),
    Line("deploy: CPU of all hooks, s", lambda run: run.deploy.total.cpu_s),
    Line("deploy: hooks", lambda run: run.deploy.total.hooks),
    Line("deploy: hook tool calls", lambda run: run.deploy.total.tools),
    Line("deploy: waits for update-status", lambda run: run.stuck),
    Line("when idle: CPU, ms", lambda run: _cpu_ms(run.rest)),
    Line("when idle: wall, ms", lambda run: _wall_ms(run.rest)),
    Line("when idle: hook tool calls", lambda run: _calls(run.rest)),
    Line("after an action: CPU, ms", lambda run: _cpu_ms(run.look)),
    Line("after an action: wall, ms", lambda run: _wall_ms(run.look)),
    Line("after an action: hook tool calls", lambda run: _calls(run.look)),
)


def show(results: Mapping[str, Sequence[Run]]) -> str:
    """Return tables that compare two charms' costs, hooks and hook tools for each unit count.

    Args:
        results: the runs by charm name; the targets apply to the first charm.
    """
    (first, ours), (second, theirs) = results.items()
    parts = []
    for units in dict.fromkeys(run.units for run in ours):
        pair = [[run for run in runs if run.units == units] for runs in (ours, theirs)]
        lost_pods = any(run.all_pods for runs in pair for run in runs)
        lines = (*RECOVERY_LINES, *LINES) if lost_pods else LINES
        for title in dict.fromkeys(title for run in pair[0] for title in run.scaled):
            lines += tuple(_scaling_lines(title))
        parts.append(
            f"{units} units, {len(pair[0])} turns each: median (lowest to highest)\n"
            + table.render(
                ("", first, second, "ratio", "target", ""), [_row(line, *pair) for line in lines]
            )
        )
        head = ("hook of the deployment", *_headers(first, second, ("runs", "CPU ms", "calls")))
        parts.append(table.render(head, _hooks(*pair)))
        head = ("hook tool", *_headers(first, second, ("deploy", "when idle", "after an action")))
        parts.append(table.render(head, _tools(*pair)))
    return "\n\n".join(parts)


def _headers(first: str, second: str, titles: Sequence[str]) -> list[str]:
    return [f"{name}: {title}" for name in (first, second) for title in titles]


def _row(line: Line, ours: Sequence[Run], theirs: Sequence[Run]) -> list[str]:
    figures = [[line.of(run) for run in runs] for runs in (ours, theirs)]
    medians = [_median(values) for values in figures]
    mine, other = medians
    ratio = mine / other if mine is not None and other else None
    verdict = ["", ""]
    if line.ratio is not None:
        verdict = [f"<= {line.ratio:.2f}", _met(ratio, line.ratio)]
    cells = [_cell(values) for values in figures]
    return [line.label, *cells, "-" if ratio is None else f"{ratio:.2f}", *verdict]


def _met(value: float | None, target: float) -> str:
    return "met" if value is not None and value <= target else "not met"


def _median(values: Sequence[float | None]) -> float | None:
    """Return the median; None if any value is missing, since it might be the worst."""
    known = [value for value in values if value is not None]
    return median(known) if known and len(known) == len(values) else None


def _cell(values: Sequence[float | None]) -> str:
    known = sorted(value for value in values if value is not None)
    if len(known) < len(values) or not known:
        return f"none in {len(values) - len(known)} of {len(values)}"
    low, middle, high = (f"{value:.4g}" for value in (known[0], median(known), known[-1]))
    return middle if low == high else f"{middle} ({low} to {high})"


def _hooks(ours: Sequence[Run], theirs: Sequence[Run]) -> list[list[str]]:
    """Return rows of runs, total CPU and tool calls per hook, the most expensive first."""
    sums: dict[str, list[float]] = defaultdict(lambda: [0.0] * 6)
    for place, runs in ((0, ours), (3, theirs)):
        for run in runs:
            for name, cost in run.deploy.by_hook.items():
                figures = (cost.hooks, cost.cpu_s * 1000, cost.tools)
                for offset, value in enumerate(figures):
                    sums[name][place + offset] += value / len(runs)
    ordered = sorted(sums.items(), key=lambda item: -max(item[1][1], item[1][4]))
    return [[name, *(f"{value:.1f}" if value else "-" for value in s)] for name, s in ordered]


def _tools(ours: Sequence[Run], theirs: Sequence[Run]) -> list[list[str]]:
    """Return rows of calls per hook tool: in a deployment, when idle, and after an action."""
    sums: dict[str, list[float]] = defaultdict(lambda: [0.0] * 6)
    for place, runs in ((0, ours), (3, theirs)):
        for run in runs:
            kinds = ((run.deploy, 1), (run.rest, run.rest.total.hooks))
            for offset, (found, hooks) in enumerate((*kinds, (run.look, run.look.total.hooks))):
                for name, count in found.by_tool.items():
                    sums[name][place + offset] += count / max(1, hooks) / len(runs)
    ordered = sorted(sums.items(), key=lambda item: (-item[1][0] - item[1][3], item[0]))
    return [[name, *(f"{value:.1f}" if value else "-" for value in s)] for name, s in ordered]
