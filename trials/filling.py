# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Data that an application has before something is done to it."""

from collections.abc import Iterator

from trials.cluster import Cluster, ClusterError
from trials.waiting import until

VALUE_BYTES = 10_000
"""Of what ``fill_mb`` writes."""
BATCH_BYTES = 10_000_000
"""What one script writes: it takes some hundredths of a second."""
REWRITE_LIMIT_S = 300.0
# Of bytes that no compression makes fewer, so that copies and files are as large as the data.
_SCRIPT = (
    "local bytes = {} for n = 1, ARGV[3] do bytes[n] = string.char(math.random(0, 255)) end "
    "local value = table.concat(bytes, '', 9) for n = ARGV[1], ARGV[2] do "
    "redis.call('SET', 'filler-' .. #bytes .. ':' .. n, string.format('%08d', n) .. value) end"
)


def scripts(keys: int, value_bytes: int) -> Iterator[str]:
    """Yield the commands that write so many keys."""
    at_once = max(1, BATCH_BYTES // value_bytes)
    for first in range(1, keys + 1, at_once):
        yield f'EVAL "{_SCRIPT}" 0 {first} {min(first + at_once - 1, keys)} {value_bytes}'


def fill(cluster: Cluster, keys: int, value_bytes: int) -> None:
    """Give the application so many keys more, if it has not got them from here before.

    Raises:
        ClusterError: there is not one primary, or it does not take them.
    """
    unit = cluster.primary()
    if unit is None:
        raise ClusterError("There is not one primary")
    if cluster.ask(unit, "redis", f"STRLEN filler-{value_bytes}:{keys}") == [str(value_bytes)]:
        return
    replicas = len(cluster.alive()) - 1
    for script in scripts(keys, value_bytes):
        # A replica that lags by more than its buffer would have to copy all anew.
        said = cluster.ask(unit, "redis", script, f"WAIT {replicas} 10000")
        if said[-1:] != [str(replicas)]:
            raise ClusterError(f"{unit} was not filled: {said}")
    # A Redis answers while it loads what a rewrite has left, and rarely while it reads commands.
    for each in cluster.alive():
        cluster.ask(each, "redis", "BGREWRITEAOF")

    def rewrites() -> list[str]:
        said = {each: cluster.ask(each, "redis", "INFO persistence") for each in cluster.alive()}
        busy = [each for each, lines in said.items() if "aof_rewrite_in_progress:1" in lines]
        return [f"{each} writes its file anew" for each in busy]

    found = until(rewrites, REWRITE_LIMIT_S, hold_s=0.0)
    if found.since_s is None:
        raise ClusterError("; ".join(found.missing))


def fill_mb(cluster: Cluster, size_mb: int) -> None:
    """Give the application so many megabytes, if it has not got them from here before."""
    if size_mb:
        fill(cluster, size_mb * 1_000_000 // VALUE_BYTES, VALUE_BYTES)


def keys(cluster: Cluster, unit: str) -> int:
    """Return how many keys a unit has."""
    return int(cluster.ask(unit, "redis", "DBSIZE")[0])
