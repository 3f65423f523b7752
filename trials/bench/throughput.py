# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Compare the throughput of the charm's Redis and a bare one: ``make bench-throughput``.

Both run in the same pod, with an AOF on the same volume and one fsync per second.
"""

import csv
from statistics import median

from trials.clients import table
from trials.cluster import PORTS, Cluster

TURNS = 25
BARE_PORT = 7000
BARE = (
    "mkdir /var/lib/redis/bare && redis-server --daemonize yes --dir /var/lib/redis/bare "
    f"--port {BARE_PORT} --appendonly yes --save ''"
)
BENCHMARK = "redis-benchmark --csv -t set,get -n 50000 -r 10000 -c 50"


def rates(cluster: Cluster, unit: str, options: str) -> dict[str, float]:
    """Return the requests per second, by command."""
    done = cluster.model.exec(unit, "redis", f"{BENCHMARK} {options}".split())
    return {row["test"]: float(row["rps"]) for row in csv.DictReader(done.stdout.splitlines())}


def main() -> None:
    cluster = Cluster("throughput")
    try:
        cluster.form(1)
        (unit,) = cluster.alive()
        cluster.model.exec(unit, "redis", ["sh", "-c", BARE])
        ours, bare = f"-p {PORTS['redis']} -a {cluster.password('redis')}", f"-p {BARE_PORT}"
        orders = [(bare, ours) if turn % 2 else (ours, bare) for turn in range(TURNS)]
        turns = [{each: rates(cluster, unit, each) for each in order} for order in orders]
    finally:
        cluster.destroy()
    rows = [
        (
            command,
            *(f"{median(turn[each][command] for turn in turns):.0f}" for each in (ours, bare)),
            f"{median(turn[ours][command] / turn[bare][command] for turn in turns):.2f}",
        )
        for command in ("SET", "GET")
    ]
    print(table.render(("command", "charm, per s", "bare, per s", "median ratio"), rows))


if __name__ == "__main__":
    main()
