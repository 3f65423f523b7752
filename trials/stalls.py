# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What keeps a Redis from answering, for how long, and from which ``down-after`` on it stays.

``make stalls`` measures first for how long one Redis by itself gives no answer to a PING, and then
in the lab, for each ``down-after``, how often the Sentinels replace a primary that stands still
for a while, and what that loses.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

from trials import standstills, trial
from trials.clients import table
from trials.cluster import APP, Cluster, ClusterError
from trials.scene import Scene, TrialError
from trials.standalone import Silence, Standalone
from trials.waiting import until

UNITS = 3
MILLION = 1_000_000
LOOPS = 20 * MILLION
STILL_S = (1.0, 2.0)
LIMIT_S = 60.0
"""For a new ``down-after`` to be with every Sentinel."""
CLUSTERED: dict[str, Callable[[Scene], None]] = {
    f"{name} {seconds:g} s": partial(act, seconds=seconds)
    for name, act in (
        ("script of", standstills.long_command),
        ("pod stops for", standstills.still_pod),
    )
    for seconds in STILL_S
}


def populate(node: Standalone, keys: int, value_bytes: int) -> None:
    """Give it that many keys."""
    node.ask("DEBUG", "POPULATE", str(keys), "key", str(value_bytes))


def fill_set(node: Standalone, members: int) -> None:
    """Give it one set with that many members."""
    script = "for n = ARGV[1], ARGV[2] do redis.call('SADD', 'set', 'member:' .. n) end"
    for first in range(0, members, MILLION):
        node.ask("EVAL", script, "0", str(first + 1), str(min(first + MILLION, members)))


@contextmanager
def started(lazy: bool = True) -> Iterator[Standalone]:
    """Yield a Redis without data."""
    with TemporaryDirectory() as folder:
        node = Standalone(Path(folder), lazy)
        try:
            yield node
        finally:
            node.end()


def measure(gigabytes: Sequence[float], millions: float) -> Iterator[tuple[str, Silence]]:
    """Yield what was done, and for how long Redis gave no answer.

    Args:
        gigabytes: of the data with which it forks.
        millions: of keys, or of members, that are freed at once; half as many for KEYS.
    """
    many = round(millions * MILLION)
    half = many // 2
    for size in gigabytes:
        with started() as node:
            populate(node, round(size * 1000), MILLION)
            yield f"fork with {size:g} GB", node.silence(node.rewrite)
    with started() as node:
        populate(node, half, 10)
        keys = f"KEYS over {half / MILLION:g} million"
        yield f"{keys}, none found", node.silence(lambda: node.ask("KEYS", "other*"))
        yield f"{keys}, all found", node.silence(lambda: node.ask("KEYS", "*"))
        with node.load(), node.quota(0.5):
            yield "half a processor, under load", node.silence(lambda: time.sleep(5))
            yield "the same, and a rewrite", node.silence(node.rewrite)
    for lazy in (True, False):
        how = "beside" if lazy else "at once"
        with started(lazy) as node:
            populate(node, many, 10)
            found = node.silence(lambda: node.ask("FLUSHALL"))  # noqa: B023
            yield f"FLUSHALL of {millions:g} million keys, freed {how}", found
            fill_set(node, many)
            found = node.silence(lambda: node.ask("DEL", "set"))  # noqa: B023
            yield f"DEL of a set of {millions:g} million, freed {how}", found


def set_down_after(cluster: Cluster, down_after_ms: int) -> None:
    """Bring the option to every Sentinel.

    Raises:
        ClusterError: it does not come there.
    """

    def others() -> list[str]:
        found = {}
        for unit in cluster.alive():
            lines = cluster.ask(unit, "sentinel", f"SENTINEL MASTER {APP}")
            found[unit] = lines[lines.index("down-after-milliseconds") + 1]
        return [f"{unit}: {ms}" for unit, ms in found.items() if ms != str(down_after_ms)]

    cluster.model.config(APP, {"down-after": down_after_ms})
    outcome = until(others, LIMIT_S, hold_s=0.0)
    if outcome.since_s is None:
        raise ClusterError(f"down-after is not everywhere: {outcome.missing}")


def replaced(
    cluster: Cluster, down_after_ms: int, runs: int, folder: Path
) -> Iterator[tuple[str, int, int]]:
    """Yield what was done, how often the primary was replaced for it, and the writes lost."""
    set_down_after(cluster, down_after_ms)
    for name, act in CLUSTERED.items():

        def repeat(scene: Scene, act: Callable[[Scene], None] = act) -> None:
            for _ in range(runs):
                act(scene)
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
        yield name, found.wrong.count(standstills.REPLACED), found.lost + found.lost_hold


def main() -> int:
    """Print both tables."""
    parser = argparse.ArgumentParser(prog="stalls", description=__doc__)
    parser.add_argument("--gigabytes", nargs="*", type=float, default=[2.0, 6.0])
    parser.add_argument("--millions", type=float, default=10.0, help="of keys that are freed")
    parser.add_argument("--down-after", nargs="*", type=int, default=[1200, 2000, 3000, 5000])
    parser.add_argument("--runs", type=int, default=5, help="for each down-after")
    options = parser.parse_args()
    if options.millions:
        rows = []
        for what, found in measure(options.gigabytes, options.millions):
            rows.append((what, f"{found.lasted_s:.2f}", f"{found.ran_s:.2f}"))
            print(*rows[-1], flush=True)
        print(table.render(("what is done to one Redis", "no answer s", "of it running"), rows))
    if options.down_after:
        print(_by_down_after(options.down_after, options.runs))
    return 0


def _by_down_after(values_ms: Sequence[int], runs: int) -> str:
    """Return the table of what costs a primary its role."""
    cells: dict[str, list[str]] = {name: [] for name in CLUSTERED}
    cluster = Cluster("stalls")
    try:
        cluster.form(UNITS)
        with TemporaryDirectory() as folder:
            for ms in values_ms:
                for name, times, lost in replaced(cluster, ms, runs, Path(folder)):
                    cells[name].append(f"{times} of {runs}, {lost}")
    finally:
        cluster.destroy()
    head = ("replaced, writes lost", *(f"{ms} ms" for ms in values_ms))
    return table.render(head, [(name, *found) for name, found in cells.items()])


if __name__ == "__main__":
    sys.exit(main())
