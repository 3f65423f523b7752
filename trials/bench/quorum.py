# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmark the overhead of ``failover-quorum``: ``make bench-quorum``.

Two three-unit applications run side by side, one with the option and one without. Each fault and
each ``redis-benchmark`` run is applied to them in turn, so that they do not compete for CPU.
"""

import argparse
import sys
import time
from statistics import median

from trials.bench import throughput
from trials.chaos import faults
from trials.clients import table
from trials.cluster import PORTS, ROOT, Cluster

FAULTS = ("switchover", "kill-process", "lose-pod", "freeze")
UNITS = 3
TURNS = 11


def compare_throughput(clusters: dict[bool, Cluster]) -> list[tuple[str, ...]]:
    """Return the median SET and GET rates without and with ``failover-quorum``, as table rows."""

    def rates(is_on: bool) -> dict[str, float]:
        cluster = clusters[is_on]
        options = f"-p {PORTS['redis']} -a {cluster.password('redis')}"
        return throughput.rates(cluster, str(cluster.primary()), options)

    turns = [
        {is_on: rates(is_on) for is_on in sorted(clusters, reverse=bool(turn % 2))}
        for turn in range(TURNS)
    ]
    return [
        (f"{name} per s", *(f"{median(turn[on][name] for turn in turns):.0f}" for on in clusters))
        for name in ("SET", "GET")
    ]


def main() -> int:
    """Print the results; return 0 if all trials passed."""
    parser = argparse.ArgumentParser(prog="quorum-cost", description=__doc__)
    parser.add_argument("--runs", type=int, default=5, help="runs per fault")
    parser.add_argument("--fault", nargs="+", choices=list(faults.FAULTS), default=FAULTS)
    options = parser.parse_args()
    folder = ROOT / "build" / "quorum-cost" / time.strftime("%Y%m%d-%H%M%S")
    names = {False: "without", True: "with"}
    clusters = {on: Cluster(name, config={"failover-quorum": on}) for on, name in names.items()}
    results = {on: faults.Results(folder / name, {}, one_name=False) for on, name in names.items()}
    try:
        for number in range(1, options.runs + 1):
            for name in options.fault:
                for is_on, cluster in clusters.items():
                    print(f"{names[is_on]}: ", end="")
                    faults.run_once(cluster, faults.FAULTS[name], UNITS, number, results[is_on])
        rows = compare_throughput(clusters)
    finally:
        for cluster in clusters.values():
            cluster.destroy()
    for name in options.fault:
        gaps = (
            [one.gap_s for one in each.trials if one.name == name] for each in results.values()
        )
        rows.append((f"{name}, gap in s", *(f"{median(s):.2f} / {max(s):.2f}" for s in gaps)))
    print(table.render(("", *names.values()), rows))
    return int(any(each.failed for each in results.values()))


if __name__ == "__main__":
    sys.exit(main())
