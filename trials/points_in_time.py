# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Random trouble with continuous backup on, and then restores to five times within it.

``make rewinds`` takes ten minutes of trouble; ``ARGS="--seconds 60 --seed 7"`` one. Each
restore has to give the writes that were acknowledged until its time, and no later one, within
``EXACT_S``. Archiving must not stall meanwhile. Ends with 1 when anything was wrong.
"""

import argparse
import functools
import random
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path

from trials import archive_lag, nemesis, object_store, rewinding, trial
from trials.clients import checker, table
from trials.clients.writer import Write
from trials.cluster import APP, ROOT, TROUBLE, Cluster, ClusterError
from trials.logs import LogMarks
from trials.scene import Scene
from trials.waiting import until
from trials.writers import Writers

TIMES = 5
EXACT_S = 1.0
"""What is acknowledged within so long of the time may be restored or not."""
LIMIT_S = 180.0
HEAD = ("restored to", "writes", "missing", "too new", "off by s", "result")


@dataclass(frozen=True)
class Verdict:
    """What a restore has given of the writes of one client.

    Attributes:
        missing: acknowledged more than ``EXACT_S`` before the time, and not there.
        too_new: there, and sent more than ``EXACT_S`` after the time, or never, or there twice.
        off_s: the longest distance from the time of any write that is on the wrong side.
    """

    missing: int
    too_new: int
    off_s: float


def judge(
    writes: Sequence[Write], survivors: Sequence[int], restored: Sequence[int], at_s: float
) -> Verdict:
    """Compare what a restore to a time has given with the records of a client.

    Args:
        writes: the records.
        survivors: what Redis had after the trouble. What a failover has lost, no restore owes.
        restored: what it has after the restore.
        at_s: the time, on the clock of the records.
    """
    there = set(restored)
    absent = set(survivors) - there
    early_s = [at_s - w.end_s for w in checker.acknowledged(writes) if w.number in absent]
    late_s = [w.start_s - at_s for w in writes if w.number in there]
    return Verdict(
        sum(each > EXACT_S for each in early_s),
        sum(each > EXACT_S for each in late_s) + len(checker.never_written(writes, restored)),
        max([0.0, *early_s, *late_s]),
    )


def _await_store(cluster: Cluster, at_s: float) -> None:
    moment = rewinding.moment_at(at_s)
    outcome = until(lambda: rewinding.not_recorded(cluster, moment), LIMIT_S, hold_s=0.0)
    if outcome.since_s is None:
        raise ClusterError(outcome.missing[0])


@dataclass(frozen=True)
class Span:
    """Two times as ``list-backups`` writes them."""

    first: str
    last: str

    def has(self, moment: str) -> bool:
        """Tell whether a time is between the two."""
        return self.first < moment < self.last


@dataclass(frozen=True)
class Round:
    """Faults that overlap. ``may_lose`` and ``silent`` are as for ``trial.run``."""

    text: str
    act: Callable[[Scene], None]
    units: int
    units_after: int
    may_lose: bool = True
    silent: bool = True
    may_leave_gap: bool = False


def _rounds(seed: int) -> Iterator[Round]:
    """Yield the rounds of the nemesis; before every third, a failover with a stale replica."""
    for plan in nemesis.rounds(seed):
        units = plan.units, plan.units_after
        if plan.number % 3 == 1 and plan.units >= nemesis.FIRST_UNITS:
            chance = random.Random(f"{seed}/stale/{plan.number}")
            act = functools.partial(_fail_over_with_a_stale_replica, chance)
            yield Round("a failover with a stale replica", act, plan.units, plan.units)
        # No Redis outlives these, and so no replication backlog.
        ends_all = 1 in units or any(event.verb == "kill-all" for event in plan.events)
        yield Round(plan.text(), nemesis.act(plan), *units, plan.may_lose, plan.silent, ends_all)


def _fail_over_with_a_stale_replica(chance: random.Random, scene: Scene) -> None:
    """Kill the primary while a replica is partitioned. Random faults rarely add up to that."""
    model, primary = scene.model, scene.the_primary()
    stale, *others = replicas = [unit for unit in scene.cluster.alive() if unit != primary]
    model.elect(chance.choice([primary, primary, *others]))
    scene.say(f"cut {stale}")
    model.cut(stale)
    time.sleep(chance.uniform(3.0, 15.0))
    # Its return could end a stall, so it stays away for longer than one may last.
    away_s = 2 * archive_lag.LIMIT_S
    back_s = time.monotonic() + away_s
    scene.say(f"kill the pod of {primary}, for {away_s:.0f} s")
    model.kill_pod(primary, hold_s=away_s)
    time.sleep(chance.uniform(0.0, 5.0))
    model.heal(stale)
    time.sleep(chance.uniform(0.0, 10.0))
    model.elect(chance.choice(replicas))
    time.sleep(max(0.0, back_s - time.monotonic()))
    scene.say(f"the pod of {primary} returns")


def _make_trouble(
    cluster: Cluster, seconds: float, seed: int, folder: Path
) -> tuple[list[str], list[Span]]:
    """Play rounds of faults; return what was wrong, and the rounds that may leave a hole."""
    wrong, breaks, deadline_s = [], [], time.monotonic() + seconds
    for number, plan in enumerate(_rounds(seed), start=1):
        if time.monotonic() > deadline_s:
            break
        print(plan.text, flush=True)
        cluster.restore(plan.units)
        began = rewinding.moment_at(time.monotonic())
        found = trial.run(
            cluster,
            plan.act,
            name="trial",
            number=number,
            units_after=plan.units_after,
            folder=folder / f"trial-{number}",
            may_lose=plan.may_lose,
            silent=plan.silent,
            one_name=False,
        )
        print(found.line(), flush=True)
        wrong += [f"trial {number}: {text}" for text in found.wrong]
        # The next round could end a stall, and so hide it.
        _await_store(cluster, time.monotonic())
        if plan.may_leave_gap:
            breaks.append(Span(began, rewinding.moment_at(time.monotonic())))
    return wrong, breaks


def _holes(cluster: Cluster) -> list[Span]:
    periods = rewinding.listed(cluster, "periods")
    rows = [(each["from"], each["to"], each.get("timeline", "hole")) for each in periods]
    print(table.render(("from", "to", "timeline"), rows), flush=True)
    return [Span(each["from"], each["to"]) for each in periods if not each["restorable"]]


def _wrong_with(cluster: Cluster, hole: Span, breaks: Sequence[Span]) -> list[str]:
    wrong = []
    if not any(each.first < hole.last and hole.first < each.last for each in breaks):
        wrong.append(f"There is a hole from {hole.first} to {hole.last}")
    inside = datetime.fromisoformat(hole.first[:-1]) + timedelta(milliseconds=1)
    action = cluster.model.run(cluster.leader(), "restore", {"restore-to-time": str(inside)})
    if "in a gap" not in action.message:
        wrong.append(f"{inside} is in a gap, and not refused as such: {action.message}")
    return wrong


def _times_s(began_s: float, ended_s: float, holes: Sequence[Span], seed: int) -> list[float]:
    """Return a time in each fifth, in any order; all but the first come from an old timeline."""
    chance = random.Random(seed)
    every_s = sorted(chance.uniform(began_s, ended_s) for _ in range(1000))
    usable_s = [s for s in every_s if not any(h.has(rewinding.moment_at(s)) for h in holes)]
    size = len(usable_s) // TIMES
    parts = chance.sample(range(TIMES), TIMES)
    return [usable_s[part * size + chance.randrange(size)] for part in parts]


def _restore(cluster: Cluster, moment: str) -> None:
    leader = cluster.leader()
    action = cluster.model.run(leader, "restore", {"restore-to-time": moment})
    if action.status != "completed":
        raise ClusterError(action.message)
    outcome = cluster.until_right(
        len(cluster.alive()), lambda: rewinding.not_restored(cluster, leader, moment), LIMIT_S
    )
    if outcome.since_s is None:
        raise ClusterError("; ".join(outcome.missing))


def run(cluster: Cluster, seconds: float, seed: int, folder: Path) -> list[str]:
    """Run the trial on an application with a store and the option; return what was wrong."""
    _await_store(cluster, time.monotonic())
    writers = Writers(cluster.model, cluster.access, folder, prefix="all-along-")
    try:
        began_s = time.monotonic()
        with archive_lag.sampled(cluster) as samples:
            wrong, breaks = _make_trouble(cluster, seconds, seed, folder)
        ended_s = time.monotonic()
    finally:
        stopped = writers.stop()
    wrong += stopped
    written, survivors = writers.written(), writers.stored(cluster.access)
    stall = archive_lag.longest_stall(samples, written["follow"])
    text = f"{stall.length_s:.0f} s, until {rewinding.moment_at(stall.until_s)}"
    print(f"Longest lag of the archive while writes were accepted: {text}", flush=True)
    if stall.length_s > archive_lag.LIMIT_S:
        wrong.append(f"Archiving stalled for {text}")
    _await_store(cluster, ended_s)
    holes, rows = _holes(cluster), []
    for hole in holes:
        wrong += _wrong_with(cluster, hole, breaks)
    for at_s in _times_s(began_s, ended_s, holes, seed):
        moment = rewinding.moment_at(at_s)
        try:
            _restore(cluster, moment)
        except ClusterError as e:
            wrong.append(f"{moment}: {e}")
            continue
        restored = writers.stored(cluster.access)
        verdicts = [
            judge(written[client], survivors[key], restored[key], at_s)
            for client, key in writers.keys.items()
        ]
        missing, too_new = sum(v.missing for v in verdicts), sum(v.too_new for v in verdicts)
        if missing or too_new:
            wrong.append(f"{moment}: {missing} writes are missing, {too_new} are too new")
        counts = (sum(map(len, restored.values())), missing, too_new)
        off = f"{max(each.off_s for each in verdicts):.3f}"
        rows.append((moment, *map(str, counts), off, "WRONG" if missing or too_new else "ok"))
    print(table.render(HEAD, rows))
    return wrong


def main() -> int:
    """Run the trial; return 0 when nothing was wrong."""
    parser = argparse.ArgumentParser(prog="points-in-time", description=__doc__)
    parser.add_argument("--seconds", type=float, default=600, help="of random trouble")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 24))
    parser.add_argument("--image", default="", help="of the containers, see lab/README.md")
    parser.add_argument("--model", default="points", help="the model's name")
    options = parser.parse_args()
    print(f"seed {options.seed}")
    folder = ROOT / "build" / "points-in-time" / time.strftime("%Y%m%d-%H%M%S")
    folder.mkdir(parents=True)
    cluster = Cluster(options.model, settings={"profile": "field"}, image=options.image)
    try:
        cluster.form(nemesis.FIRST_UNITS)
        with object_store.related(cluster.model, APP, folder):
            cluster.model.config(APP, {"continuous-backup": True})
            cluster.model.wait_idle(LIMIT_S)
            wrong = run(cluster, options.seconds, options.seed, folder)
    except TROUBLE as e:
        wrong = [str(e)]
    except KeyboardInterrupt:
        return 130
    finally:
        LogMarks(cluster.model).keep(folder / "logs")
        cluster.destroy()
    for text in wrong:
        print(f"WRONG: {text}")
    print(f"{'NOT RIGHT' if wrong else 'All right'}: {folder}")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
