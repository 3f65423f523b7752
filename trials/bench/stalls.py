# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Measure Redis latency spikes, and the ``down-after`` needed to avoid a failover.

``make bench-stalls`` first measures how long various operations block PING on a standalone Redis.
Then, for each ``down-after``, it counts the failovers and lost writes of a briefly frozen primary.
"""

from __future__ import annotations

import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

from lab.waiting import wait_until_clear
from trials.bench import runner
from trials.bench.latency import Latency, execute, load, max_latency, quota, rewrite
from trials.bench.runner import Reports
from trials.chaos import freezes, trial
from trials.chaos.injector import Injector, TrialError
from trials.cluster import APP, Cluster
from trials.redis_server import RedisServer

UNITS = 3
MILLION = 1_000_000
FREEZE_S = (1.0, 2.0)
LIMIT_S = 60.0
"""Timeout for a new ``down-after`` to reach every Sentinel."""
FAULTS: dict[str, Callable[[Injector], None]] = {
    f"{name} {seconds:g} s": partial(act, seconds=seconds)
    for name, act in (
        ("script of", freezes.long_command),
        ("pod stops for", freezes.freeze_pod),
    )
    for seconds in FREEZE_S
}


def populate(node: RedisServer, keys: int, value_bytes: int) -> None:
    execute(node, "DEBUG", "POPULATE", str(keys), "key", str(value_bytes))


def fill_set(node: RedisServer, members: int) -> None:
    """Create one set with the given number of members."""
    script = "for n = ARGV[1], ARGV[2] do redis.call('SADD', 'set', 'member:' .. n) end"
    for first in range(0, members, MILLION):
        execute(node, "EVAL", script, "0", str(first + 1), str(min(first + MILLION, members)))


def started(lazy: bool = True) -> RedisServer:
    """Start an empty Redis with AOF; ``lazy`` enables ``lazyfree-*``, as the charm does."""
    persistence = ("--appendonly", "yes", "--appendfsync", "no")
    node = RedisServer(*persistence, "--enable-debug-command", "local")
    for name in node.client.config_get("lazyfree-*"):
        node.client.config_set(str(name), "yes" if lazy else "no")
    return node


def measure(gigabytes: Sequence[float], millions: float) -> Iterator[tuple[str, Latency]]:
    """Yield each operation's label and the longest PING latency that it caused.

    Args:
        gigabytes: the dataset sizes at which to fork.
        millions: how many million keys or members to free at once; KEYS scans half as many.
    """
    many = round(millions * MILLION)
    half = many // 2
    for size in gigabytes:
        with started() as node:
            populate(node, round(size * 1000), MILLION)
            yield f"fork with {size:g} GB", max_latency(node, partial(rewrite, node))
    with started() as node:
        populate(node, half, 10)
        keys = f"KEYS over {half / MILLION:g} million"
        yield f"{keys}, none found", max_latency(node, partial(execute, node, "KEYS", "other*"))
        yield f"{keys}, all found", max_latency(node, partial(execute, node, "KEYS", "*"))
        with load(node), quota(node, 0.5):
            yield "half a CPU, under load", max_latency(node, partial(time.sleep, 5))
            yield "the same, and a rewrite", max_latency(node, partial(rewrite, node))
    for lazy in (True, False):
        how = "lazily" if lazy else "synchronously"
        with started(lazy) as node:
            populate(node, many, 10)
            found = max_latency(node, partial(execute, node, "FLUSHALL"))
            yield f"FLUSHALL of {millions:g} million keys, freed {how}", found
            fill_set(node, many)
            found = max_latency(node, partial(execute, node, "DEL", "set"))
            yield f"DEL of a set of {millions:g} million, freed {how}", found


def set_down_after(cluster: Cluster, down_after_ms: int) -> None:
    """Set ``down-after`` and wait until every Sentinel has applied it."""

    def not_applied() -> list[str]:
        found = {}
        for unit in cluster.alive():
            lines = cluster.ask(unit, "sentinel", f"SENTINEL MASTER {APP}")
            found[unit] = lines[lines.index("down-after-milliseconds") + 1]
        return [f"{unit}: {ms}" for unit, ms in found.items() if ms != str(down_after_ms)]

    cluster.model.config(APP, {"down-after": down_after_ms})
    wait_until_clear(not_applied, LIMIT_S)


def count_failovers(
    cluster: Cluster, down_after_ms: int, runs: int, folder: Path
) -> Iterator[tuple[str, int, int]]:
    """Yield each fault's name, number of failovers and number of lost writes."""
    set_down_after(cluster, down_after_ms)
    for name, act in FAULTS.items():

        def repeat(injector: Injector, act: Callable[[Injector], None] = act) -> None:
            for _ in range(runs):
                act(injector)
                found = cluster.until_right(UNITS)
                if found.since_s is None:
                    raise TrialError("; ".join(found.missing))

        cluster.restore(UNITS)
        found = trial.run(
            cluster,
            repeat,
            name=f"down-after {down_after_ms}, {name}",
            number=runs,
            units_after=UNITS,
            folder=folder / f"{down_after_ms}-{name}".replace(" ", "-"),
            may_lose=True,
        )
        print(found.line(), *found.wrong, sep="\n    ", flush=True)
        yield name, found.wrong.count(freezes.NEEDLESS_FAILOVER), found.lost + found.lost_hold


def benchmark(options: Namespace, folder: Path) -> Reports:
    if options.millions:
        rows = []
        for label, found in measure(options.gigabytes, options.millions):
            rows.append((label, f"{found.wall_s:.2f}", f"{found.cpu_s:.2f}"))
            print(*rows[-1], flush=True)
        yield runner.tabulate(("operation", "unresponsive s", "CPU s"), rows)
    if options.down_after:
        cells: dict[str, list[str]] = {name: [] for name in FAULTS}
        with runner.deployed("stalls", UNITS) as cluster:
            for ms in options.down_after:
                for name, times, lost in count_failovers(cluster, ms, options.runs, folder):
                    cells[name].append(f"{times} of {options.runs}, {lost}")
        head = ("failovers, writes lost", *(f"{ms} ms" for ms in options.down_after))
        yield runner.tabulate(head, [(name, *found) for name, found in cells.items()])


if __name__ == "__main__":
    parser = ArgumentParser(prog="stalls", description=__doc__)
    parser.add_argument("--gigabytes", nargs="*", type=float, default=[2.0, 6.0])
    parser.add_argument("--millions", type=float, default=10.0, help="millions of keys to free")
    parser.add_argument("--down-after", nargs="*", type=int, default=[1200, 2000, 3000, 5000])
    parser.add_argument("--runs", type=int, default=5, help="runs per down-after value")
    runner.main(parser, benchmark)
