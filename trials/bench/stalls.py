# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Measure how long forks and slow commands block a standalone Redis: ``make bench-stalls``."""

import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator, Sequence
from functools import partial
from pathlib import Path

from trials.bench import runner
from trials.bench.latency import Latency, execute, load, max_latency, quota, rewrite
from trials.bench.runner import Reports
from trials.redis_server import RedisServer

MILLION = 1_000_000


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


def benchmark(options: Namespace, folder: Path) -> Reports:
    rows = []
    for label, found in measure(options.gigabytes, options.millions):
        rows.append((label, f"{found.wall_s:.2f}", f"{found.cpu_s:.2f}"))
        print(*rows[-1], flush=True)
    yield runner.tabulate(("operation", "unresponsive s", "CPU s"), rows)


if __name__ == "__main__":
    parser = ArgumentParser(prog="stalls", description=__doc__)
    parser.add_argument("--gigabytes", nargs="*", type=float, default=[2.0, 6.0])
    parser.add_argument("--millions", type=float, default=10.0, help="millions of keys to free")
    runner.main(parser, benchmark)
