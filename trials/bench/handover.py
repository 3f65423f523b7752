# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Measure what clients on every node see of a handover, by proxy: ``make bench-handover``.

The clients wait for their replies, and retry at once. Services are as slow as on Kubernetes.
"""

import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import median

from lab.model.settings import PROFILES, PROXIES
from lab.waiting import wait_until
from trials.bench import runner
from trials.bench.runner import Report, Reports
from trials.clients import replies
from trials.clients.stale_reads import StaleReadsProcess
from trials.cluster import ROOT, SETTLE_LIMIT_S, Cluster
from trials.writers import service_host

UNITS = 3
SETTINGS = {name: PROFILES["field"][name] for name in ("service_delay_s", "service_pause_s")}
SETTINGS["nodes"] = UNITS
RETRY_GOALS = dict.fromkeys(PROXIES, 1) | {"microk8s": 3}
MEDIAN_MARGIN_S = 0.2
"""How much longer than with another revision the median may be, with the current kube-proxy."""
MAX_RETRIES = 5
QUIET_S = 4.0
"""How long the cluster is not polled after a change, which would take CPU time from it."""
CHANGES: dict[str, Callable[[Cluster, str], object]] = {
    "switchover": lambda cluster, _: cluster.run("switchover"),
    "delete-pod": lambda cluster, primary: cluster.model.kill_pod(primary, graceful=True),
}
HEAD = ("proxy", "trust", "charm", "median, s", "worst, s", "retries", "errors", "stale reads", "")


@dataclass(frozen=True)
class Round:
    """What the clients have seen of one handover.

    Attributes:
        retries: the most of any request.
        errors: error replies, and requests that failed at every attempt.
        stale: reads on connections from before the handover.
        stale_later: reads on connections that a node still sent to the old primary.
    """

    longest_s: float
    retries: int
    errors: Sequence[replies.Observation]
    stale: int
    stale_later: int


class Clients:
    """Clients beside each unit, or only on the first node if pods are deleted."""

    def __init__(self, cluster: Cluster, change: str, folder: Path, stack: ExitStack) -> None:
        self._cluster, self._change = cluster, change
        self._writers: list[replies.RepliesProcess] = []
        self._readers: list[StaleReadsProcess] = []
        access, service = cluster.access, service_host(cluster.access)
        for number, unit in enumerate(cluster.units() if change == "switchover" else [None]):
            spawn, log = partial(cluster.model.spawn, beside=unit), folder / f"replies-{number}"
            self._writers.append(replies.RepliesProcess(spawn, access, service, log, MAX_RETRIES))
            stack.callback(self._writers[-1].stop)
            log = folder / f"reads-{number}"
            self._readers.append(StaleReadsProcess(spawn, access, service, log))
            stack.callback(self._readers[-1].stop)
        for each in self._writers:
            wait_until(each.are_served, "the clients", SETTLE_LIMIT_S)

    def measure(self) -> Round:
        """Make the change, and return what the clients see until the cluster is idle again."""
        cluster = self._cluster
        before, start_s = str(cluster.primary()), time.monotonic()
        CHANGES[self._change](cluster, before)
        time.sleep(max(0.0, start_s + QUIET_S - time.monotonic()))
        wait_until(lambda: cluster.primary() not in (None, before), "a handover", SETTLE_LIMIT_S)
        cluster.until(lambda: cluster.not_idle() or cluster.problems(UNITS), hold_s=0.5)
        seen = [each for one in self._writers for each in one.seen() if each.at_s > start_s]
        reads = [each for one in self._readers for each in one.seen() if each.at_s > start_s]
        stale = sum(each.connected_s < start_s for each in reads)
        return Round(
            longest_s=replies.longest_request_s(seen),
            retries=max(each.retries for each in seen),
            errors=[each for each in seen if each.kind or each.retry_error],
            stale=stale,
            stale_later=len(reads) - stale,
        )


def grant_trust(cluster: Cluster) -> None:
    """Trust the application, and wait for the Services that this brings."""
    cluster.model.trust(cluster.app)
    names = {f"{cluster.app}-primary", f"{cluster.app}-replicas"}
    # A new primary creates them at once, and the others notice them in the next handover.
    cluster.run("switchover")
    wait_until(lambda: names <= set(cluster.model.objects("services")), "Services", SETTLE_LIMIT_S)
    cluster.restore(UNITS)
    cluster.run("switchover")
    cluster.restore(UNITS)


def measure(charm: Path, options: Namespace, folder: Path) -> Iterator[tuple[str, bool, Round]]:
    """Yield the rounds of one revision, each with its proxy and whether it had trust."""
    with ExitStack() as stack:
        deployed = runner.deployed("handover", UNITS, charm=charm, settings=SETTINGS)
        cluster = stack.enter_context(deployed)
        cluster.restore(UNITS)
        clients = Clients(cluster, options.change, folder, stack)
        for is_trusted, rounds in enumerate((options.rounds // 2, (options.rounds + 1) // 2)):
            if is_trusted:
                grant_trust(cluster)
            for proxy in options.proxy:
                cluster.model.settings({"proxy": proxy})
                time.sleep(QUIET_S)  # The new proxies begin with a sync.
                for _ in range(rounds):
                    yield proxy, bool(is_trusted), clients.measure()


def misses(proxy: str, ours: Sequence[Round], theirs: Sequence[Round]) -> list[str]:
    """Return the goals that the rounds miss. ``theirs`` are of another revision, if any."""
    found = {
        "retries": max(each.retries for each in ours) > RETRY_GOALS[proxy],
        "errors": any(each.errors for each in ours),
        "stale reads": any(each.stale for each in ours),
    }
    if theirs and proxy == "kube-proxy":
        found["median"] = _median_s(ours) > _median_s(theirs) + MEDIAN_MARGIN_S
    return [name for name, is_missed in found.items() if is_missed]


def _median_s(rounds: Sequence[Round]) -> float:
    return median(each.longest_s for each in rounds)


def _cells(rounds: Sequence[Round]) -> tuple[str, ...]:
    retries = max(each.retries for each in rounds)
    return (
        f"{_median_s(rounds):.2f}",
        f"{max(each.longest_s for each in rounds):.2f}",
        f"{retries} in {sum(each.retries == retries for each in rounds)} of {len(rounds)}",
        str(sum(len(each.errors) for each in rounds)),
        f"{sum(each.stale for each in rounds)} + {sum(each.stale_later for each in rounds)}",
    )


def benchmark(options: Namespace, folder: Path) -> Reports:
    ours: dict[tuple[str, bool], list[Round]] = {}
    theirs: dict[tuple[str, bool], list[Round]] = {}
    for charm, found in [(options.charm, ours), (options.against, theirs)]:
        for proxy, is_trusted, result in measure(charm, options, folder) if charm else ():
            found.setdefault((proxy, is_trusted), []).append(result)
            yield Report(f"{charm.name}, {proxy}, {'' if is_trusted else 'no '}trust: {result}")
    rows, has_failed = [], False
    for (proxy, is_trusted), rounds in sorted(ours.items()):
        other, trust = theirs.get((proxy, is_trusted), []), "yes" if is_trusted else "no"
        missed = misses(proxy, rounds, other)
        has_failed |= bool(missed)
        verdict = f"MISSED: {', '.join(missed)}" if missed else ""
        rows.append((proxy, trust, options.charm.name, *_cells(rounds), verdict))
        if other:
            rows.append((proxy, trust, options.against.name, *_cells(other), ""))
    yield runner.tabulate(HEAD, rows, has_failed)


if __name__ == "__main__":
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=50, help="for each proxy; half with trust")
    parser.add_argument("--proxy", nargs="+", choices=PROXIES, default=PROXIES)
    parser.add_argument("--change", choices=CHANGES, default="switchover")
    parser.add_argument("--charm", type=Path, default=ROOT, help="another revision")
    parser.add_argument("--against", type=Path, help="a revision to measure beside it")
    runner.main(parser, benchmark)
