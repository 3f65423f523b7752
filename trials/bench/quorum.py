# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmark the overhead of ``failover-quorum``: ``make bench-quorum``.

Two three-unit applications run side by side, one of them with the option off. Each fault and
each ``redis-benchmark`` run is applied to them in turn, so that they do not compete for CPU.
"""

import time
from argparse import ArgumentParser, Namespace
from itertools import product
from pathlib import Path
from statistics import median

from trials.bench import runner, throughput
from trials.bench.runner import Reports
from trials.chaos import faults
from trials.cluster import ROOT, Cluster

FAULTS = ("switchover", "kill-process", "lose-pod")
UNITS = 3
TURNS = 11
SIDES = {"without": {"failover-quorum": False}, "with": {}}
"""The options of each application."""


def benchmark(options: Namespace, _: Path) -> Reports:
    folder = ROOT / "build" / "quorum-cost" / time.strftime("%Y%m%d-%H%M%S")
    results = {side: faults.Results(folder / side, {}, one_name=False) for side in SIDES}
    clusters = {side: Cluster(side, config=dict(config)) for side, config in SIDES.items()}

    def rates(side: str) -> dict[str, float]:
        return throughput.rates(clusters[side], str(clusters[side].primary()))

    with runner.destroying(clusters["without"]), runner.destroying(clusters["with"]):
        for number in range(1, options.runs + 1):
            for name, side in product(options.fault, SIDES):
                print(f"{side}: ", end="")
                faults.run_once(clusters[side], faults.FAULTS[name], UNITS, number, results[side])
        found = runner.alternate(list(SIDES), TURNS, rates)
    rows = [
        (f"{name} per s", *(f"{median(turn[name] for turn in found[s]):.0f}" for s in SIDES))
        for name in throughput.COMMANDS
    ]
    for name in options.fault:
        gaps = ([one.gap_s for one in results[s].trials if one.name == name] for s in SIDES)
        rows.append((f"{name}, gap in s", *(f"{median(s):.2f} / {max(s):.2f}" for s in gaps)))
    yield runner.tabulate(("", *SIDES), rows, any(each.failed for each in results.values()))


if __name__ == "__main__":
    parser = ArgumentParser(prog="quorum-cost", description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="runs per fault")
    parser.add_argument("--fault", nargs="+", choices=list(faults.FAULTS), default=FAULTS)
    runner.main(parser, benchmark)
