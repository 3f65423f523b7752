# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Renders the main panels of the Grafana dashboard as one image, from real Prometheus data.

Titles, units, thresholds and queries come from the charm's dashboard file.
"""

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import matplotlib as mpl
from matplotlib import ticker
from matplotlib.axes import Axes
from matplotlib.figure import Figure

from relations.observability import DASHBOARDS_FOLDER
from tests.prometheus import Prometheus

WIDE_PANEL = "Who is primary"
PANELS = (
    "Lag of the replicas",
    "Behind the primary",
    "Commands",
    "Traffic",
    "Connected clients",
    "Memory",
)
STEPS = 240
"""Points on the time axis."""
INK, MUTED, GRID = "#1c2733", "#64748b", "#e2e8f0"
COLOURS = {"green": "#15803d", "red": "#dc2626", "orange": "#ea580c", "blue": "#2563eb"}
STYLE: dict[Any, Any] = {
    "svg.fonttype": "none",
    "font.family": "sans-serif",
    "font.size": 8,
    "text.color": INK,
    "axes.edgecolor": GRID,
    "axes.labelcolor": MUTED,
    "xtick.color": MUTED,
    "ytick.color": MUTED,
    "axes.grid": True,
    "grid.color": GRID,
    "axes.spines.top": False,
    "axes.spines.right": False,
}


def draw(server: Prometheus, since_s: float, until_s: float, path: Path) -> None:
    """Plot the dashboard between two Unix times. The suffix of ``path`` selects the format."""
    board = json.loads((DASHBOARDS_FOLDER / "redis.json").read_text())
    panels = {each["title"]: each for each in board["panels"]}
    stats = [each for each in board["panels"] if each["type"] == "stat"]
    with mpl.rc_context(STYLE):
        figure = Figure(figsize=(11, 9), layout="constrained")
        rows = 2 + len(PANELS) // 2
        grid = figure.add_gridspec(rows, len(stats), height_ratios=[0.45, 0.6, 1, 1, 1])
        for number, panel in enumerate(stats):
            _stat(figure.add_subplot(grid[0, number]), panel, server, until_s)
        step_s = (until_s - since_s) / STEPS
        half = len(stats) // 2
        places = [grid[1, :]]
        places += [grid[2 + n // 2, half * (n % 2) : half * (n % 2 + 1)] for n in range(6)]
        for title, place in zip((WIDE_PANEL, *PANELS), places, strict=True):
            axes = figure.add_subplot(place)
            axes.set_title(title, loc="left", fontweight="bold")
            axes.set_xlim(0, (until_s - since_s) / 60)
            for target in panels[title]["targets"]:
                for each in server.query_range(target["expr"], since_s, until_s, step_s):
                    times = [(float(at) - since_s) / 60 for at, _ in each["values"]]
                    values = [float(value) for _, value in each["values"]]
                    name = _name(target.get("legendFormat", ""), each["metric"])
                    if title == WIDE_PANEL:
                        axes.plot(times, [name] * len(times), "s", markersize=5)
                    else:
                        axes.plot(times, values, linewidth=1, label=name)
            if title == WIDE_PANEL:
                axes.margins(y=0.3)
            else:
                axes.yaxis.set_major_formatter(_formatter(panels[title]))
                axes.legend(loc="upper left", frameon=False, fontsize=6, ncols=2)
        figure.supxlabel("minutes", color=MUTED, fontsize=8)
        figure.savefig(path, metadata={"Date": None} if path.suffix == ".svg" else None)


def _stat(axes: Axes, panel: Mapping[str, Any], server: Prometheus, at_s: float) -> None:
    """Draw a stat panel, coloured according to its thresholds."""
    (sample,) = server.ask("query", query=panel["targets"][0]["expr"], time=f"{at_s:.3f}")[
        "result"
    ]
    value = float(sample["value"][1])
    steps = panel["fieldConfig"]["defaults"]["thresholds"]["steps"]
    colour = [s["color"] for s in steps if s["value"] is None or value >= s["value"]][-1]
    axes.axis("off")
    axes.text(0.5, 0.3, f"{value:g}", ha="center", fontsize=20, color=COLOURS.get(colour, colour))
    axes.set_title(panel["title"], fontsize=6)


def _name(legend: str, labels: Mapping[str, str]) -> str:
    # Shorten host names to their first label.
    short = {key: text.partition(".")[0] for key, text in labels.items()}
    return re.sub(r"{{\s*(\w+)\s*}}", lambda each: short.get(each[1], ""), legend)


def _formatter(panel: Mapping[str, Any]) -> ticker.Formatter:
    unit = panel["fieldConfig"]["defaults"].get("unit", "")
    return ticker.EngFormatter({"bytes": "B", "s": "s", "ops": "/s", "Bps": "B/s"}.get(unit, ""))
