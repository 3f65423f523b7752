# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Benchmark routine operations on millions of small keys: ``make bench-large-data``.

Each size gets three trusted units with a memory limit, and clients write during all steps. The
command exits with 1 on a lost write, a killed container, a failed hook, wrong data, or any time
with only one copy of the data outside a restore. A missed goal is shown, but is no failure.
"""

import itertools
import shutil
import textwrap
import time
from argparse import ArgumentError, ArgumentParser, Namespace
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

from lab import server_image
from lab.waiting import WaitTimeout, wait_until_clear
from trials import object_store, preload
from trials.bench import costs, runner
from trials.bench.costs import Costs
from trials.bench.large_cluster import UNITS, LargeCluster
from trials.bench.runner import Report, Reports
from trials.chaos.mixed.checks import crashes
from trials.clients import checker, small_keys
from trials.clients.sampler import REPLY_LIMIT_S, Sampler, State
from trials.cluster import APP, HOLD_S, ROOT, TRIAL_ERRORS
from trials.logs import LogMarks
from trials.writers import Writers, ended

STEPS: Mapping[str, Callable[[LargeCluster], list[str]]] = {
    "replace": LargeCluster.replace_replica,
    "switchover": LargeCluster.switch_over,
    "refresh": LargeCluster.refresh,
    "drains": LargeCluster.drain_in_turn,
    "backup": LargeCluster.back_up,
    "restore": LargeCluster.restore_backup,
}
PERIOD_S = 0.05
"""The interval between writes. It must be shorter than the pause by which a restore is found."""
POLL_S = 0.5


class Run:
    """Measures steps on a filled cluster.

    Attributes:
        is_healthy: the cluster has recovered from the last step.
    """

    def __init__(self, cluster: LargeCluster, writers: Writers, sampler: Sampler, load_s: float):
        self.is_healthy = True
        self._cluster, self._writers, self._sampler = cluster, writers, sampler
        self._load_s = load_s
        self._accounted: dict[str, set[int]] = {client: set() for client in writers.keys}
        self._crashes: set[str] = set()

    def _latest(self) -> dict[str, State]:
        """Return the state of each Redis that has replied recently."""
        since_s = time.monotonic() - REPLY_LIMIT_S
        return {e.unit: e for e in self._sampler.states.read()[-100:] if e.at_s > since_s}

    def until_recovered(self, old: Mapping[str, str], limit_s: float) -> float:
        """Wait until every unit can take over, and is active; return since when.

        Args:
            old: by unit, the run ID of a Redis that must be replaced first.
        """
        cluster = self._cluster

        def unready(unit: str, state: State | None) -> str:
            if state is None:
                return f"{unit} does not reply"
            if state.run_id == old.get(unit):
                return f"{unit} is not replaced"
            is_eligible = state.is_eligible or len(cluster.alive()) < 3
            is_ready = state.is_in_sync(cluster.keys) and state.has_aof and is_eligible
            return "" if is_ready else f"{unit} cannot take over: {state}"

        def problems() -> list[str]:
            if gone := ended([self._sampler]) + self._writers.ended():
                raise RuntimeError("; ".join(gone))
            latest = self._latest()
            found = [text for unit in cluster.alive() if (text := unready(unit, latest.get(unit)))]
            # The cheaper checks come first, since the polling competes with Redis for the CPU.
            found = found or cluster.rolling() + cluster.not_active(UNITS)
            return found or self._writers.silent() or cluster.problems(UNITS)

        return wait_until_clear(problems, limit_s, hold_s=HOLD_S, interval_s=POLL_S)

    def measure(self, step: str, results: dict[str, Costs]) -> Reports:
        """Run a step, add its costs to ``results`` unless it was cut short, and report them."""
        cluster, failures = self._cluster, list[str]()
        run_ids = {each.unit: each.run_id for each in self._sampler.states.read()}
        first_hook, began_s = len(cluster.model.hooks()), time.monotonic()
        old: dict[str, str] = {}
        try:
            old = {unit: run_ids[unit] for unit in STEPS[step](cluster)}
        except TRIAL_ERRORS as e:
            failures.append(str(e))
        try:
            recovered_s = self.until_recovered(old, cluster.limit_s * max(1, len(old)))
            failures += cluster.until_idle()
        except WaitTimeout as e:
            self.is_healthy, recovered_s = False, time.monotonic()
            failures.append(f"the application did not recover {e}")
        is_complete = not failures
        # A unit's copy is known only up to its latest reply.
        ended_s = time.monotonic() - REPLY_LIMIT_S
        hooks = [e for e in cluster.model.hooks(first_hook) if e.unit.startswith(f"{APP}/")]
        lost = 0
        try:
            lost = self._count_lost(is_restore=step == "restore")
            failures += cluster.wrong_data(other_keys=len(self._writers.keys))
        except TRIAL_ERRORS as e:
            failures.append(f"the data could not be checked: {e}")
        usage = [each for each in self._sampler.usage.read() if each.at_s >= began_s]
        written, states = self._writers.written().values(), self._sampler.states.read()
        found = Costs(
            time_s=recovered_s - began_s,
            pause_s=max(checker.longest_gap_s(each, began_s, ended_s) for each in written),
            lost=lost,
            hooks=len(hooks),
            redis_mib=max(each.redis for each in usage) >> 20,
            sentinel_mib=max(each.sentinel for each in usage) >> 20,
            charm_mib=max(each.charm for each in usage) >> 20,
            disk_mib=max(each.volume for each in usage) >> 20,
            one_copy_s=costs.one_copy_s(states, cluster.keys, began_s, ended_s),
        )
        yield Report(costs.row(step, found))
        if is_complete:
            results[step] = found
        failures += costs.violations(step, found) + self._new_crashes()
        yield from (Report(f"  FAILED: {step}: {text}", has_failed=True) for text in failures)
        if step == "replace" and is_complete:
            ((unit, run_id),) = old.items()
            new = [e for e in states if e.unit == unit and e.at_s > began_s and e.run_id != run_id]
            figures = costs.rejoin(new, cluster.keys, self._load_s)
            text = runner.judge(("from the start of Redis", "", "goal"), figures).text
            yield Report(textwrap.indent(text, "    "))

    def _count_lost(self, is_restore: bool) -> int:
        """Count the acknowledged writes that have gone missing, unless a restore undid them."""
        written = self._writers.written()
        lists, count = self._cluster.stored(*self._writers.keys.values()), 0
        for client, writes in written.items():
            stored, accounted = lists[self._writers.keys[client]], self._accounted[client]
            if is_restore:
                accounted |= checker.newer_than(writes, stored, self._cluster.backup_began_s)
            lost = set(checker.lost(writes, stored)) - accounted
            accounted |= lost
            count += len(lost)
        return count

    def _new_crashes(self) -> list[str]:
        found = [each for each in crashes(self._cluster) if each not in self._crashes]
        self._crashes.update(found)
        return found


def run_steps(
    cluster: LargeCluster, steps: Sequence[str], folder: Path, results: dict[str, Costs]
) -> Reports:
    """Deploy and fill a cluster, and measure the steps for as long as it recovers."""
    with ExitStack() as stack:
        began_s = time.monotonic()
        cluster.form(UNITS)
        if "backup" in steps:
            stack.enter_context(object_store.related(cluster.model, APP, folder))
        formed_s = time.monotonic()
        preload.fill_small(cluster, cluster.keys, cluster.limit_s)
        yield Report(
            f"deployed in {formed_s - began_s:.0f} s, "
            f"filled in {time.monotonic() - formed_s:.0f} s"
        )
        cluster.until_idle()
        load_s, rdb_bytes = cluster.bare_load()
        info = cluster.ask(cluster.the_primary(), "redis", "INFO memory")
        used = int(next(e for e in info if e.startswith("used_memory:")).partition(":")[2])
        yield Report(
            f"used_memory is {used >> 20} MiB; a bare Redis loads the RDB file of "
            f"{rdb_bytes >> 20} MiB in {load_s:.1f} s\n\n{costs.head()}"
        )
        sampler = Sampler(cluster.model, APP, cluster.access, folder)
        stack.callback(sampler.stop)
        writers = Writers(cluster.model, cluster.access, folder, period_s=PERIOD_S, one_name=True)
        stack.callback(writers.stop)
        run = Run(cluster, writers, sampler, load_s)
        run.until_recovered({}, cluster.limit_s)
        for step in steps:
            if run.is_healthy:
                yield from run.measure(step, results)
            else:
                yield Report(f"  FAILED: {step}: not run", has_failed=True)


def run_size(keys: int, options: Namespace, folder: Path, results: dict[str, Costs]) -> Reports:
    """Measure one size. A failure keeps the logs, and does not stop the other sizes."""
    steps, has_failed = [each for each in STEPS if each in options.steps], False
    cluster = LargeCluster("large-data", keys)
    with runner.destroying(cluster):
        yield Report(
            f"\n{keys:,} keys; memory limit {cluster.settings['memory_mb']} MiB, "
            f"volumes of {cluster.settings['storage_mb']} MiB"
        )
        try:
            for report in run_steps(cluster, steps, folder, results):
                has_failed |= report.has_failed
                yield report
        except TRIAL_ERRORS as e:
            has_failed = True
            yield Report(f"  FAILED: {e}", has_failed=True)
        if has_failed:
            kept = ROOT / "build" / "large-data" / f"{time.strftime('%Y%m%d-%H%M%S')}-{keys}"
            shutil.copytree(folder, kept, ignore=shutil.ignore_patterns("data"))
            LogMarks(cluster.model).keep(kept)
            yield Report(f"  logs: {kept}")


def benchmark(options: Namespace, folder: Path) -> Reports:
    sizes = list(dict.fromkeys(options.keys))
    if any(keys % small_keys.BATCH or not 0 < keys <= small_keys.MAX_KEYS for keys in sizes):
        limits = f"{small_keys.BATCH}, up to {small_keys.MAX_KEYS}"
        raise ArgumentError(None, f"--keys takes positive multiples of {limits}")
    if "restore" in options.steps and "backup" not in options.steps:
        raise ArgumentError(None, "the step restore needs the step backup")
    results: dict[int, dict[str, Costs]] = {keys: {} for keys in sizes}
    for keys in sizes:
        (folder / str(keys)).mkdir()
        yield from run_size(keys, options, folder / str(keys), results[keys])
    for small, large in itertools.pairwise(sorted(sizes)):
        title = f"Each cost with {large / small:.3g} times the data; ! marks a faster growth"
        yield Report(f"\n{title}\n{costs.growth(results[small], results[large], large / small)}")


if __name__ == "__main__":
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--keys", type=int, nargs="+", default=[1_500_000, 15_000_000])
    parser.add_argument("--steps", nargs="+", choices=STEPS, default=list(STEPS))
    server_image.add_option(parser)
    runner.main(parser, benchmark)
