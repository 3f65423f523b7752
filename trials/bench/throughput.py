# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Compare the throughput of the charm's Redis and a bare one: ``make bench-throughput``.

Both run in the same pod, with an AOF on the same volume and one fsync per second.
"""

import csv
from argparse import ArgumentParser
from functools import partial
from statistics import median

from trials.bench import runner
from trials.bench.runner import Reports
from trials.cluster import PORTS, Cluster

TURNS = 25
COMMANDS = ("SET", "GET")
BARE_PORT = 7000
BARE = (
    "mkdir /var/lib/redis/bare && redis-server --daemonize yes --dir /var/lib/redis/bare "
    f"--port {BARE_PORT} --appendonly yes --save ''"
)
BENCHMARK = "redis-benchmark --csv -t set,get -n 50000 -r 10000 -c 50"


def rates(cluster: Cluster, unit: str, is_bare: bool = False) -> dict[str, float]:
    """Return the requests per second of a unit's Redis, or of the bare one, by command."""
    login = f"-p {BARE_PORT}" if is_bare else f"-p {PORTS['redis']} -a {cluster.password('redis')}"
    done = cluster.model.exec(unit, "redis", f"{BENCHMARK} {login}".split())
    return {row["test"]: float(row["rps"]) for row in csv.DictReader(done.stdout.splitlines())}


def benchmark(*_: object) -> Reports:
    with runner.deployed("throughput", 1) as cluster:
        (unit,) = cluster.alive()
        cluster.model.exec(unit, "redis", ["sh", "-c", BARE])
        found = runner.alternate((False, True), TURNS, partial(rates, cluster, unit))
    rows = []
    for command in COMMANDS:
        ours, bare = ([turn[command] for turn in turns] for turns in found.values())
        ratio = runner.median_ratio(ours, bare)
        rows.append((command, f"{median(ours):.0f}", f"{median(bare):.0f}", f"{ratio:.2f}"))
    yield runner.tabulate(("command", "charm, per s", "bare, per s", "median ratio"), rows)


if __name__ == "__main__":
    runner.main(ArgumentParser(description=__doc__), benchmark)
