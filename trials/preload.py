# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Preloads an application with incompressible data."""

from collections.abc import Iterator

from lab.waiting import wait_until_clear
from trials.clients import small_keys
from trials.cluster import Cluster, ClusterError

VALUE_BYTES = 10_000
"""Size of each value that ``fill_mb`` writes."""
BATCH_BYTES = 10_000_000
"""Bytes written per script, which blocks Redis for tens of milliseconds."""
REWRITE_LIMIT_S = 300.0
# Random bytes do not compress, so full syncs and files are as large as the data.
_SCRIPT = (
    "local bytes = {} for n = 1, ARGV[3] do bytes[n] = string.char(math.random(0, 255)) end "
    "local value = table.concat(bytes, '', 9) for n = ARGV[1], ARGV[2] do "
    "redis.call('SET', 'filler-' .. #bytes .. ':' .. n, string.format('%08d', n) .. value) end"
)


def scripts(keys: int, value_bytes: int) -> Iterator[str]:
    """Yield EVAL commands that together write ``keys`` keys."""
    batch_size = max(1, BATCH_BYTES // value_bytes)
    for first in range(1, keys + 1, batch_size):
        yield f'EVAL "{_SCRIPT}" 0 {first} {min(first + batch_size - 1, keys)} {value_bytes}'


def fill(cluster: Cluster, keys: int, value_bytes: int) -> None:
    """Write filler keys, unless an earlier call did, and rewrite every unit's AOF.

    Raises:
        ClusterError: there is no single primary, or the writes were not replicated.
    """
    unit = cluster.primary()
    if unit is None:
        raise ClusterError("There is no single primary")
    if cluster.ask(unit, "redis", f"STRLEN filler-{value_bytes}:{keys}") == [str(value_bytes)]:
        return
    replicas = len(cluster.alive()) - 1
    for script in scripts(keys, value_bytes):
        # WAIT after each batch: a replica that overruns its buffer would need a full sync.
        replies = cluster.ask(unit, "redis", script, f"WAIT {replicas} 10000")
        if replies[-1:] != [str(replicas)]:
            raise ClusterError(f"{unit} was not filled: {replies}")
    _rewrite_aofs(cluster, REWRITE_LIMIT_S)


def fill_small(cluster: Cluster, keys: int, limit_s: float) -> None:
    """Write the keys of ``small_keys``, and rewrite every unit's AOF within ``limit_s``."""
    # Automatic rewrites at each doubling of the AOF would cost more than the writes.
    units, name = cluster.alive(), "auto-aof-rewrite-percentage"
    before = {
        unit: cluster.ask(unit, "redis", f"CONFIG GET {name}", f"CONFIG SET {name} 0")[1]
        for unit in units
    }
    small_keys.write(cluster.model.spawn, cluster.access, keys, len(units) - 1)
    _rewrite_aofs(cluster, limit_s)
    for unit, value in before.items():
        cluster.ask(unit, "redis", f"CONFIG SET {name} {value}")


def _rewrite_aofs(cluster: Cluster, limit_s: float) -> None:
    # Rewrite the AOF into RDB format. Redis keeps replying to clients while it loads that format,
    # but only rarely while it replays logged commands.
    for each in cluster.alive():
        cluster.ask(each, "redis", "BGREWRITEAOF")

    def rewrites() -> list[str]:
        replies = {
            each: cluster.ask(each, "redis", "INFO persistence") for each in cluster.alive()
        }
        busy = [each for each, lines in replies.items() if "aof_rewrite_in_progress:1" in lines]
        return [f"{each} is rewriting its AOF" for each in busy]

    wait_until_clear(rewrites, limit_s, interval_s=1.0)


def fill_mb(cluster: Cluster, size_mb: int) -> None:
    """Preload ``size_mb`` megabytes, unless an earlier call did."""
    if size_mb:
        fill(cluster, size_mb * 1_000_000 // VALUE_BYTES, VALUE_BYTES)


def keys(cluster: Cluster, unit: str) -> int:
    """Return how many keys a unit has."""
    return int(cluster.ask(unit, "redis", "DBSIZE")[0])
