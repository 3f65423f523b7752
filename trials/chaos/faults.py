# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Measure downtime and lost writes for a matrix of faults and cluster sizes, or random faults.

``make chaos-matrix`` runs every cell ten times; ``ARGS="--fault cut --units 3 --runs 2"`` runs one
cell twice. ``make soak-faults SEED=7`` runs an hour of random faults. Clients write and read
throughout, and their histories are checked afterwards. Exits with 1 if any trial failed.
"""

import argparse
import itertools
import json
import os
import platform
import random
import re
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any

from trials import preload, server_image
from trials.chaos import events, freezes, nemesis, rollouts, volumes
from trials.chaos.injector import Injector
from trials.chaos.results import Trial, error_replies, median_and_worst
from trials.chaos.rounds import Allowed, Event, Round, within
from trials.chaos.trial import Measured
from trials.clients import table
from trials.cluster import APP, ROOT, TRIAL_ERRORS, Cluster
from trials.logs import LogMarks

SIZES = (1, 2, 3, 5)
PARTITION_S = 20.0
SHORT_PARTITION_S = (1.0, 3.2)
"""Range of partition durations, so that runs heal before, during and after the failover."""
AWAY_S = 8.0
"""Downtime of a lost pod, simulating rescheduling and an image pull."""
SLOW_S = 12.0
SLOW_WRITE_S = 2.5
"""Disk write delay; exceeds both Redis' tolerated AOF lag and Sentinel's ``down-after``."""
BUSY_S = 2.0
"""``busy-disk`` kills Redis during a hung fsync. The delay varies by this much between runs."""
LOAD_KEYS = 20_000
LOAD_BYTES = 100
LOAD_S = 20.0
"""Time that Redis takes to load its data in the ``slow-load`` fault."""
ROLL_BYTES = 2_000
"""Value size for ``slow-refresh``, large enough that a starting replica skips loading its AOF."""
ROLL_LOAD_S = 8.0
"""Duration of a full sync in the ``slow-refresh`` fault."""
FREEZE_S = 22.0
"""Duration of a freeze; longer than a busy primary keeps its role."""
PRIMARY_EXIT = re.compile(r"^(\S+) \[redis\] \d+:M .* is now ready to exit", re.MULTILINE)
RUNS = 10
VOLUME_MB = 1024
"""Volume size in the lab's ``field`` profile."""


@dataclass(frozen=True)
class Fault:
    """A kind of fault, with the cluster sizes to test it on and the expected results.

    Attributes:
        name: the value for ``--fault``.
        act: injects the fault, and returns when it has ended.
        sizes: the unit counts to which it applies.
        prepare: establishes its preconditions.
        after: maps the initial unit count to the expected final one.
        target_s: limits for the median and, optionally, the worst write outage with three units.
        needs_detection: Sentinel must detect the fault, so ``down-after`` is added to the targets.
        may_lose: lost writes are counted, but do not fail the trial.
        silent: the primary drops off the network, as in a node failure, so each client's last
            acknowledged write may be lost.
        planned: a planned change, during which no client may get an error reply.
    """

    name: str
    act: Callable[[Injector], None]
    sizes: tuple[int, ...] = SIZES
    prepare: Callable[[Cluster], None] = lambda cluster: None
    after: Callable[[int], int] = lambda units: units
    target_s: tuple[float, float | None] | None = None
    needs_detection: bool = False
    may_lose: bool = False
    silent: bool = False
    planned: bool = False

    def round(self, units: int, number: int) -> Round:
        """Return the plan of one run."""
        allowed = Allowed(any_loss=self.may_lose, last_write=self.silent, errors=not self.planned)
        return Round(self.name, number, units, self.after(units), allowed, act=self.act)


def _at_primary(verb: str, duration_s: float = 0.0) -> Callable[[Injector], None]:
    """Return a fault that is a single event; see `events.inject`."""
    event = Event(0.0, verb, duration_s=duration_s)
    return lambda injector: events.inject(injector, event, injector.primary())


def _fill(cluster: Cluster, value_bytes: int = LOAD_BYTES) -> None:
    """Preload keys, so that ``key-load-delay`` can slow down loading."""
    preload.fill(cluster, LOAD_KEYS, value_bytes)


def _slow_load(injector: Injector) -> None:
    unit = injector.primary()
    injector.log(f"kill Redis of {unit}, which needs {LOAD_S:.0f} s to load its data")
    injector.kill_to_load_slowly(unit, LOAD_S / preload.keys(injector.cluster, unit))


def _slow_roll_out(injector: Injector) -> None:
    charm = injector.cluster.charm
    keys = preload.keys(injector.cluster, injector.primary())
    with rollouts.slow_to_load(charm, ROLL_LOAD_S / keys) as slow:
        rollouts.roll_out(injector, slow, f"one whose Redis needs {ROLL_LOAD_S:.0f} s to load")
    rollouts.roll_out(injector, charm, "the previous revision")


def _bad_revision(injector: Injector) -> None:
    rollouts.roll_out_broken(injector, injector.cluster.charm)


def _slow_disk(injector: Injector) -> None:
    injector.slow_disk(injector.primary(), SLOW_S, SLOW_WRITE_S)


def _busy_disk(injector: Injector) -> None:
    # Wait longer than Redis' one-second fsync interval, and vary the kill time between runs.
    injector.kill_on_a_busy_disk(
        injector.primary(), 1.2 + BUSY_S * (injector.number % RUNS) / RUNS
    )


def _partition_briefly(injector: Injector) -> None:
    shortest_s, longest_s = SHORT_PARTITION_S
    share = injector.number % RUNS / (RUNS - 1)
    injector.partition(injector.primary(), shortest_s + share * (longest_s - shortest_s))


def _partition_pair(injector: Injector) -> None:
    unit = injector.primary()
    companion = next(name for name in injector.cluster.alive() if name != unit)
    injector.partition_pair(unit, companion, PARTITION_S)


def _kill_all_pods(injector: Injector) -> None:
    for unit in injector.cluster.alive():
        injector.log(f"kill the pod of {unit}")
        injector.model.kill_pod(unit)


def _drain(injector: Injector) -> None:
    """Delete all pods. Clients may see errors only if the primary exits without a handover."""
    injector.delete_pods(*injector.cluster.alive())
    log = b"\n".join(output for _, output in injector.logs.printed()).decode(errors="replace")
    if found := PRIMARY_EXIT.search(log):
        injector.log("the primary has stopped without a handover")
        ago_s = time.time() - datetime.fromisoformat(found[1]).timestamp()
        injector.primary_exit_s = time.monotonic() - ago_s


def _switchover(injector: Injector) -> None:
    leader = injector.cluster.leader()
    injector.log(f"switchover on {leader}")
    result = injector.model.run(leader, "switchover")
    if result.status != "completed":
        injector.failures.append(f"The switchover failed: {result.message}")


def _remove_several(injector: Injector) -> None:
    units = len(injector.cluster.alive())
    count = units - _largest_minority(units)
    injector.log(f"remove {count} of {units} units, with {injector.primary()}")
    injector.model.remove_unit(APP, count)


def _largest_minority(units: int) -> int:
    # The units that remain when the smallest possible majority is removed.
    return (units - 1) // 2


def _kill_leader_during_removal(injector: Injector) -> None:
    leader = injector.cluster.leader()
    injector.log(f"remove {injector.primary()}")
    injector.model.remove_unit(APP)
    # Vary the kill time between runs: during the handover, after it, or during cleanup.
    time.sleep(0.2 + 0.4 * (injector.number % RUNS))
    injector.log(f"kill the pod of the leader {leader}")
    injector.model.kill_pod(leader)


def _add_while_failing_over(injector: Injector) -> None:
    _at_primary("lose-pod", AWAY_S)(injector)
    # Vary the delay between runs, from before failure detection until after the failover.
    time.sleep(0.5 + 0.7 * (injector.number % RUNS))
    injector.log("add a unit")
    injector.model.add_unit(APP)


def _empty_majority(injector: Injector) -> None:
    alive = injector.cluster.alive()
    primary = injector.primary()
    others = [unit for unit in alive if unit != primary]
    for unit in [primary, *others[: len(alive) // 2]]:
        injector.wipe_volume(unit)
    cluster = injector.cluster

    # One volume cannot show that it has every write, so the election leaves that to the operator.
    def not_blocked() -> list[str]:
        return cluster.status_mismatch(APP, "blocked", "force-failover")

    cluster.until(lambda: not_blocked() and cluster.problems(len(alive)))
    if not not_blocked():
        injector.log("force-failover")
        cluster.run("force-failover", {"confirm": True})


def _to_zero_and_back(injector: Injector) -> None:
    units = len(injector.cluster.alive())
    injector.log("remove every unit")
    injector.model.remove_unit(APP, units)
    injector.model.wait(
        lambda s: not s["applications"][APP]["units"], 60, "the last unit to leave"
    )
    injector.log(f"add {units} units")
    injector.model.add_unit(APP, units)


def _promote_last_unit(cluster: Cluster) -> None:
    cluster.move_primary(cluster.alive()[-1])


def _elect_first_and_promote_last_unit(cluster: Cluster) -> None:
    cluster.model.elect(cluster.alive()[0])
    cluster.move_primary(cluster.alive()[-1])


REPLICATED_SIZES = (2, 3, 5)
HA_SIZES = (3, 5)
PLANNED_TARGET_S = (0.6, 1.5)
POD_TARGET_S = (1.3, None)
PARTITION_TARGET_S = (2.3, None)
"""Limits for the write outage in a network partition, as (median, worst); None is no limit.

The limit is higher than for a lost pod, because clients take longer to notice dropped packets.
"""
FAULTS = {
    fault.name: fault
    for fault in (
        Fault(
            "switchover", _switchover, REPLICATED_SIZES, target_s=PLANNED_TARGET_S, planned=True
        ),
        Fault("delete-pod", _at_primary("delete-pod"), target_s=PLANNED_TARGET_S, planned=True),
        Fault(
            "remove-primary",
            _at_primary("remove"),
            REPLICATED_SIZES,
            prepare=_promote_last_unit,
            after=lambda units: units - 1,
            target_s=PLANNED_TARGET_S,
            planned=True,
        ),
        Fault(
            "remove-several",
            _remove_several,
            HA_SIZES,
            prepare=_promote_last_unit,
            after=_largest_minority,
            planned=True,
        ),
        Fault("refresh", _at_primary("refresh"), target_s=PLANNED_TARGET_S, planned=True),
        Fault(
            "slow-refresh",
            _slow_roll_out,
            REPLICATED_SIZES,
            prepare=partial(_fill, value_bytes=ROLL_BYTES),
            target_s=PLANNED_TARGET_S,
            planned=True,
        ),
        Fault("bad-revision", _bad_revision, HA_SIZES, planned=True),
        Fault("to-zero", _to_zero_and_back, (1, 3)),
        Fault("kill-process", _at_primary("kill-process"), target_s=(1.2, None)),
        Fault("slow-load", _slow_load, REPLICATED_SIZES, prepare=_fill, target_s=(3.5, None)),
        Fault("oom", _at_primary("oom"), target_s=POD_TARGET_S, needs_detection=True),
        Fault(
            "kill-pod",
            _at_primary("kill-pod"),
            target_s=POD_TARGET_S,
            needs_detection=True,
            silent=True,
        ),
        Fault(
            "lose-pod",
            _at_primary("lose-pod", AWAY_S),
            target_s=POD_TARGET_S,
            needs_detection=True,
            silent=True,
        ),
        Fault("all-pods", _kill_all_pods, REPLICATED_SIZES, silent=True),
        Fault("drain", _drain, REPLICATED_SIZES, planned=True),
        Fault("freeze", _at_primary("freeze", FREEZE_S)),
        Fault("slow-disk", _slow_disk),
        Fault("busy-disk", _busy_disk),
        Fault(
            "cut",
            _at_primary("cut", PARTITION_S),
            target_s=PARTITION_TARGET_S,
            needs_detection=True,
            silent=True,
        ),
        Fault("short-cut", _partition_briefly, HA_SIZES, silent=True),
        Fault("cut-in", _at_primary("cut-in", PARTITION_S)),
        Fault("cut-out", _at_primary("cut-out", PARTITION_S), silent=True),
        # Writes may be lost, because a client can keep using the old primary on the minority side.
        Fault("cut-pair", _partition_pair, (5,), may_lose=True),
        Fault(
            "leader-in-removal",
            _kill_leader_during_removal,
            REPLICATED_SIZES,
            prepare=_elect_first_and_promote_last_unit,
            after=lambda units: units - 1,
            silent=True,
        ),
        Fault(
            "add-in-failover",
            _add_while_failing_over,
            after=lambda units: units + 1,
            silent=True,
        ),
        Fault("empty-volume", _at_primary("empty"), REPLICATED_SIZES, silent=True),
        Fault("empty-majority", _empty_majority, HA_SIZES, silent=True),
        Fault("damaged-log", volumes.corrupt_aof, REPLICATED_SIZES),
        Fault("lost-volume", volumes.lose_all_volumes, (1, 3), may_lose=True),
        Fault("long-command", freezes.long_command, HA_SIZES),
        Fault("still-pod", freezes.freeze_pod, HA_SIZES),
        Fault("contention", freezes.contention, HA_SIZES),
    )
}
"""All faults by name, planned changes first."""


class Results:
    """Collects trial results in a new folder.

    Args:
        about: run parameters to include in results.json.
        keep: also keep the logs of trials that pass.
        one_name: also run the clients of the primary Service.
        size_mb: data to preload before each trial.
    """

    def __init__(
        self,
        folder: Path,
        about: dict[str, Any],
        keep: bool = False,
        one_name: bool = True,
        size_mb: int = 0,
    ):
        self.folder = folder
        self.keep = keep
        self.one_name = one_name
        self.size_mb = size_mb
        self.trials: list[Trial] = []
        self._about = about
        folder.mkdir(parents=True)

    def add(self, found: Trial) -> None:
        """Record and print a trial, and rewrite results.json."""
        self.trials.append(found)
        print(found.line(), flush=True)
        for text in found.wrong:
            print(f"    FAILED: {text}", flush=True)
        if found.kept:
            print(f"    logs: {found.kept}", flush=True)
        report = {
            **self._about,
            "machine": {"cpus": os.cpu_count(), "python": platform.python_version()},
            "trials": [asdict(one) for one in self.trials],
        }
        target = self.folder / "results.json"
        target.with_suffix(".new").write_text(json.dumps(report, indent=1) + "\n")
        target.with_suffix(".new").rename(target)

    @property
    def failed(self) -> list[Trial]:
        return [one for one in self.trials if one.wrong]


def summary(trials: Sequence[Trial], down_after_s: float) -> str:
    """Return a table of median and worst results for each fault and unit count."""
    cells: dict[tuple[str, int], list[Trial]] = defaultdict(list)
    for one in trials:
        cells[one.name, one.units].append(one)
    rows = [_columns(cell, down_after_s) for cell in cells.values()]
    if not rows:
        return ""
    head = [title for title, _ in rows[0]]
    return table.render(head, [[text for _, text in row] for row in rows])


def _columns(cell: Sequence[Trial], down_after_s: float) -> list[tuple[str, str]]:
    """Return the title and text of each column, for the trials of one fault and unit count."""

    def timed(title: str, times_s: list[float | None], absent: str = "-") -> list[tuple[str, str]]:
        # A client that did not run is left out, but a recovery that never came is the worst.
        counted = [each for each in times_s if each is not None or absent == "never"]
        median, worst = median_and_worst(counted)
        return [(title, _seconds(median, absent)), ("worst", _seconds(worst, absent))]

    name, units = cell[0].name, cell[0].units
    gaps_s: list[float | None] = [one.gap_s for one in cell]
    inside_s = max((one.inside_s for one in cell if one.inside_s is not None), default=None)
    return [
        ("fault", name),
        ("units", str(units)),
        ("runs", str(len(cell))),
        *timed("gap s", gaps_s),
        ("target", _target(name, units, *median_and_worst(gaps_s), down_after_s)),
        *timed("name s", [one.gap_name_s for one in cell]),
        *timed("keep s", [one.gap_keep_s for one in cell]),
        ("error replies", error_replies(cell)),
        ("lost follow", str(sum(one.lost for one in cell))),
        ("hold", str(sum(one.lost_hold for one in cell))),
        ("name", str(sum(one.lost_name for one in cell))),
        ("keep", str(sum(one.lost_keep for one in cell))),
        *timed("retry s", [one.retry_s for one in cell]),
        ("failed retries", str(sum(sum(one.failed_retries.values()) for one in cell))),
        ("two primaries s", _seconds(max(one.two_primaries_s for one in cell), "-")),
        ("cut off s", _seconds(inside_s, "-")),
        *timed("settled s", [one.settled_s for one in cell], "never"),
        *timed("active later s", [one.shown_s for one in cell], "never"),
        ("failed", str(sum(bool(one.wrong) for one in cell))),
    ]


def _seconds(value: float | None, absent: str) -> str:
    return absent if value is None else f"{value:.2f}"


def _target(
    name: str, units: int, gap: float | None, worst: float | None, down_after_s: float
) -> str:
    fault = FAULTS.get(name)
    if units != 3 or fault is None or fault.target_s is None or gap is None or worst is None:
        return ""
    detection_s = down_after_s if fault.needs_detection else 0.0
    limits = [detection_s + limit_s for limit_s in fault.target_s if limit_s is not None]
    kept = all(found <= limit_s for found, limit_s in zip((gap, worst), limits, strict=False))
    return " / ".join(f"{limit_s:g}" for limit_s in limits) + ("" if kept else " missed")


def run_once(cluster: Cluster, fault: Fault, units: int, number: int, results: Results) -> None:
    """Run one trial of a fault."""
    _run_round(cluster, fault.round(units, number), results, fault.prepare)


def _run_round(
    cluster: Cluster,
    plan: Round,
    results: Results,
    prepare: Callable[[Cluster], None] = lambda cluster: None,
) -> None:
    """Run one trial, redeploying first unless the previous trial passed."""
    folder = results.folder / f"{plan.name}-{plan.units}-{plan.number}"
    try:
        if not results.trials or results.trials[-1].wrong:
            cluster.form(plan.units)
        cluster.restore(plan.units)
        preload.fill_mb(cluster, results.size_mb)
        prepare(cluster)
    except TRIAL_ERRORS as e:
        LogMarks(cluster.model).keep(folder)
        wrong = [f"Setup failed: {e}"]
        results.add(Trial(plan.name, plan.number, plan.units, wrong=wrong, kept=str(folder)))
        return
    results.add(Measured(cluster, results.keep, results.one_name).run(plan, folder))


def run_matrix(
    cluster: Cluster, names: Sequence[str], sizes: Sequence[int], runs: int, results: Results
) -> None:
    """Run each fault at each unit count to which it applies."""
    for units in sizes:
        for name in names:
            if units in FAULTS[name].sizes:
                for number in range(1, runs + 1):
                    run_once(cluster, FAULTS[name], units, number, results)


def run_nemesis(
    cluster: Cluster, seconds: float, seed: int, only: int | None, results: Results
) -> None:
    """Run rounds of random faults for ``seconds``, always finishing the current one.

    Args:
        only: run just the round with this number.
    """
    for plan in within(seconds, itertools.islice(nemesis.rounds(seed), (only or 1) - 1, only)):
        print(plan, flush=True)
        _run_round(cluster, plan, results)


def _pairs(pairs: Sequence[str]) -> dict[str, str]:
    return dict(pair.split("=", 1) for pair in pairs)


def main() -> int:
    parser = argparse.ArgumentParser(prog="faults", description=__doc__)
    parser.add_argument("--fault", nargs="+", choices=list(FAULTS), default=list(FAULTS))
    parser.add_argument("--units", nargs="+", type=int, choices=SIZES, default=list(SIZES))
    parser.add_argument("--runs", type=int, default=RUNS, help="runs per fault and unit count")
    parser.add_argument("--nemesis", type=float, metavar="SECONDS", help="run random faults")
    parser.add_argument("--seed", type=int, help="seed for --nemesis; random by default")
    parser.add_argument("--round", type=int, help="with --nemesis, run only this round")
    parser.add_argument("--charm", type=Path, default=ROOT, help="the charm's directory")
    server_image.add_option(parser)
    parser.add_argument("--model", default="faults", help="the model's name")
    parser.add_argument("--set", nargs="+", default=[], metavar="K=V", help="lab settings")
    parser.add_argument("--config", nargs="+", default=[], metavar="K=V", help="charm config")
    parser.add_argument("--tls", action="store_true", help="enable TLS")
    parser.add_argument("--folder", type=Path, help="output folder")
    parser.add_argument("--size", type=int, default=0, metavar="MB", help="data to preload")
    parser.add_argument("--keep", action="store_true", help="keep the logs of every trial")
    parser.add_argument(
        "--one-name",
        action=argparse.BooleanOptionalAction,
        default=True,
        help="also write through the primary Service",
    )
    options = parser.parse_args()
    seed = random.randrange(1 << 24) if options.seed is None else options.seed
    # Leave disk space for the AOF and its rewrite.
    room = {"storage_mb": str(4 * options.size)} if 4 * options.size > VOLUME_MB else {}
    settings = {"profile": "field", **room, **_pairs(options.set)}
    config = _pairs(options.config)
    about: dict[str, Any] = {"settings": settings, "config": config, "tls": options.tls}
    about |= {"image": server_image.describe(), "size_mb": options.size}
    if options.nemesis is not None:
        about["seed"] = seed
        print(f"seed {seed}")
    stamp = time.strftime("%Y%m%d-%H%M%S")
    folder = options.folder or ROOT / "build" / "faults" / stamp
    results = Results(folder, about, options.keep, options.one_name, options.size)
    cluster = Cluster(options.model, options.charm.resolve(), settings, config, options.tls)
    stopped = False
    try:
        if options.nemesis is not None:
            run_nemesis(cluster, options.nemesis, seed, options.round, results)
        else:
            run_matrix(cluster, options.fault, options.units, options.runs, results)
    except KeyboardInterrupt:
        stopped = True
    finally:
        cluster.destroy()
    print()
    print(summary(results.trials, cluster.down_after_s))
    for one in results.failed:
        print(f"FAILED: {one.name}, {one.units} units, {one.number}: {'; '.join(one.wrong)}")
        print(f"    {one.kept}")
    print(f"{len(results.trials)} trials, {len(results.failed)} failed: {results.folder}")
    if stopped:
        return 130
    return 1 if results.failed else 0


if __name__ == "__main__":
    sys.exit(main())
