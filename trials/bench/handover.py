# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Measure the longest request of any client in a handover: ``make bench-handover``.

The clients wait for their replies, and retry once. Services are as slow as on Kubernetes.
"""

import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from pathlib import Path
from statistics import median

from lab.model.settings import PROFILES
from lab.waiting import wait_until
from trials.bench import runner
from trials.bench.runner import Figure, Report, Reports
from trials.clients import replies
from trials.cluster import ROOT, SETTLE_LIMIT_S, Cluster
from trials.writers import service_host

UNITS = 3
MEDIAN_GOAL_S, WORST_GOAL_S = 0.5, 1.0
SETTINGS = {name: PROFILES["field"][name] for name in ("service_delay_s", "service_pause_s")}
QUIET_S = 5.0
"""How long the cluster is not polled after a change, which would take CPU time from it."""
CHANGES: dict[str, Callable[[Cluster, str], object]] = {
    "switchover": lambda cluster, _: cluster.run("switchover"),
    "delete-pod": lambda cluster, primary: cluster.model.kill_pod(primary, graceful=True),
}


def measure(cluster: Cluster, change: str, log: Path) -> list[replies.Observation]:
    """Return what the clients see from a change until the cluster is idle again."""
    access, before = cluster.access, str(cluster.primary())
    clients = replies.RepliesProcess(cluster.model.spawn, access, service_host(access), log)
    try:
        wait_until(clients.are_served, "the clients", SETTLE_LIMIT_S)
        start_s = time.monotonic()
        CHANGES[change](cluster, before)
        time.sleep(max(0.0, start_s + QUIET_S - time.monotonic()))
        wait_until(lambda: cluster.primary() not in (None, before), "a handover", SETTLE_LIMIT_S)
        cluster.restore(UNITS)
    finally:
        clients.stop()
    return [each for each in clients.seen() if each.at_s > start_s]


def figures(rounds: list[list[replies.Observation]]) -> list[Figure]:
    longest = [replies.longest_request_s(seen) for seen in rounds]
    times = ("median", median(longest), MEDIAN_GOAL_S), ("worst", max(longest), WORST_GOAL_S)
    seen = [each for one in rounds for each in one]
    errors = {"error replies": replies.count(seen), "failed retries": replies.failed_retries(seen)}
    return [
        *(Figure(name, f"{s:.2f} s", f"{goal_s} s", s <= goal_s) for name, s, goal_s in times),
        *(Figure(name, str(found or "none"), "none", not found) for name, found in errors.items()),
    ]


def benchmark(options: Namespace, folder: Path) -> Reports:
    with runner.deployed("handover", UNITS, charm=options.charm, settings=SETTINGS) as cluster:
        if options.trust:
            cluster.model.trust(cluster.app)
            name = f"{cluster.app}-primary"
            wait_until(lambda: name in cluster.model.objects("services"), name, SETTLE_LIMIT_S)
        cluster.restore(UNITS)
        for change in CHANGES:
            rounds = []
            for number in range(1, options.rounds + 1):
                rounds.append(measure(cluster, change, folder / f"{change}-{number}"))
                yield Report(f"{change} {number}: {replies.longest_request_s(rounds[-1]):.2f} s")
            yield runner.judge((change, "measured", "goal"), figures(rounds))


if __name__ == "__main__":
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=20, help="of each change")
    parser.add_argument("--charm", type=Path, default=ROOT, help="another revision")
    parser.add_argument("--trust", action="store_true", help="adds a second primary Service")
    runner.main(parser, benchmark)
