# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Check that writes confirmed by WAIT survive overlapping random faults.

``make soak-quorum SEED=7`` runs for an hour with ``failover-quorum``, and exits with 1 if a
confirmed write is lost or the application does not recover unaided. ``OFF=1`` is the control run
without the option. It exits with 1 if no write is lost, because the faults then prove nothing.
"""

import argparse
import itertools
import os
import random
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from lab import LabError
from trials.chaos import rollouts
from trials.chaos.injector import Injector
from trials.clients import checker, wire
from trials.cluster import APP, ROOT, TRIAL_ERRORS, Cluster
from trials.logs import LogMarks
from trials.writers import Writers

MIN_UNITS, MAX_UNITS = 3, 5
MAX_DELAY_S = 2.0
"""Maximum delay between two faults of a round."""
PERIOD_S = 0.02
RECOVERY_LIMIT_S = 240.0

_WEIGHTS = {
    "cut-link": 8,
    "kill-pod": 8,
    "kill-process": 3,
    "freeze": 3,
    "isolate": 2,
    "delete-pod": 2,
    "switchover": 2,
    "scale": 1,
    "empty": 1,
    "refresh": 0.2,
}
_WITHOUT_RESTART = ("cut-link", "isolate", "freeze", "switchover")
"""Faults that restart no Redis.

Only these are combined with a wiped volume, because a restart could then need manual recovery.
"""
_ONCE = ("scale", "empty", "refresh")


@dataclass(frozen=True)
class Fault:
    """One fault of a round.

    Attributes:
        at_s: offset from the start of the round.
        verb: the kind of fault, a key of ``_WEIGHTS``.
        unit: index of the target; 0 is the primary at the start of the round.
        other: index of the unit at the other end of a partitioned link.
        direction: the blocked direction: ``in``, ``out``, or None for both.
        duration_s: duration of a partition, freeze or pod outage.
    """

    at_s: float
    verb: str
    unit: int
    other: int
    direction: str | None
    duration_s: float


@dataclass(frozen=True)
class Round:
    """One round of concurrent faults, with the unit counts before and after it."""

    number: int
    units: int
    units_after: int
    faults: tuple[Fault, ...]


def rounds(seed: int) -> Iterator[Round]:
    """Yield an endless, reproducible sequence of rounds."""
    units = MIN_UNITS
    for number in itertools.count(1):
        rng = random.Random(f"{seed}/{number}")
        faults = (_stale_replica_faults if rng.random() < 0.4 else _random_faults)(rng, units)
        after = units
        if any(fault.verb == "scale" for fault in faults):
            after = MIN_UNITS if units > MIN_UNITS else rng.randint(units + 1, MAX_UNITS)
        yield Round(number, units, after, tuple(faults))
        units = after


def _random_faults(rng: random.Random, units: int) -> list[Fault]:
    faults: list[Fault] = []
    at_s = 0.0
    for _ in range(rng.randint(2, 5)):
        weights = _allowed({fault.verb for fault in faults}, units)
        verb = rng.choices(list(weights), list(weights.values()))[0]
        unit, other = rng.sample(range(units), 2)
        direction = rng.choice((None, None, "in", "out"))
        faults.append(Fault(at_s, verb, unit, other, direction, rng.uniform(1.0, 12.0)))
        at_s += rng.uniform(0.0, MAX_DELAY_S)
    return faults


def _stale_replica_faults(rng: random.Random, units: int) -> list[Fault]:
    """Return faults in which one replica falls behind, and then every other unit fails.

    Independent random faults rarely produce this sequence.
    """
    stale, behind_s = rng.randrange(1, units), rng.uniform(0.5, 3.0)
    verb, direction = rng.choice(("cut-link", "isolate")), rng.choice((None, "in"))
    faults = [Fault(0.0, verb, stale, 0, direction, behind_s + rng.uniform(0.5, 3.0))]
    verb = rng.choice(("kill-pod", "kill-pod", "isolate"))
    faults.append(Fault(behind_s, verb, 0, stale, None, rng.uniform(5.0, 20.0)))
    for unit in sorted(set(range(1, units)) - {stale}):
        verb = rng.choice(("kill-process", "kill-process", "kill-pod", "freeze"))
        at_s = behind_s + rng.uniform(-0.5, MAX_DELAY_S)
        faults.append(Fault(at_s, verb, unit, 0, None, rng.uniform(1.0, 12.0)))
    return faults


def _allowed(done: set[str], units: int) -> dict[str, float]:
    """Return the weights of the faults that may follow those in ``done``."""
    # Make scaling back to three units more likely, because two faults can then lose a write.
    weights = {**_WEIGHTS, "scale": 4} if units > MIN_UNITS else _WEIGHTS
    verbs = set(_WITHOUT_RESTART) if "empty" in done else set(weights) - (done & set(_ONCE))
    if done - set(_WITHOUT_RESTART):
        verbs.discard("empty")
    return {verb: weight for verb, weight in weights.items() if verb in verbs}


def inject_round(injector: Injector, plan: Round) -> None:
    """Inject a round's faults, and return when all have ended."""
    primary = injector.primary()
    units = sorted(injector.cluster.alive(), key=lambda unit: unit != primary)

    def inject_later(fault: Fault) -> None:
        time.sleep(fault.at_s)
        try:
            _inject(injector, plan, fault, units[fault.unit], units[fault.other])
        except TRIAL_ERRORS as e:
            # An earlier fault has taken down the pod or removed the unit.
            injector.log(f"{fault.verb} was not possible: {e}")

    with ThreadPoolExecutor(len(plan.faults)) as pool:
        list(pool.map(inject_later, plan.faults))
    for unit in injector.cluster.alive():
        with suppress(LabError):
            injector.model.heal(unit)


def _inject(injector: Injector, plan: Round, fault: Fault, unit: str, other: str) -> None:
    model = injector.model
    if fault.verb in ("cut-link", "isolate"):
        others = [other] if fault.verb == "cut-link" else []
        way = f", {fault.direction}" if fault.direction else ""
        peer = other if others else "all"
        injector.log(f"partition {unit} from {peer}{way}, for {fault.duration_s:.1f} s")
        model.cut(unit, others, fault.direction)
        time.sleep(fault.duration_s)
        model.heal(unit)
    elif fault.verb == "kill-pod":
        injector.log(f"kill the pod of {unit}, for {fault.duration_s:.1f} s")
        model.kill_pod(unit, hold_s=fault.duration_s)
    elif fault.verb == "kill-process":
        injector.log(f"kill Redis of {unit}")
        model.kill_process(unit, "redis", wire.SERVER)
    elif fault.verb == "freeze":
        injector.freeze(unit, fault.duration_s / 2)
    elif fault.verb == "delete-pod":
        injector.delete_pods(unit)
    elif fault.verb == "empty":
        injector.wipe_volume(unit)
    elif fault.verb == "refresh":
        rollouts.roll_out(injector, injector.cluster.charm, "the same revision")
    elif fault.verb == "switchover":
        # An action that is still queued would run in the next round.
        result = model.run(injector.cluster.leader(), "switchover", timeout_s=RECOVERY_LIMIT_S)
        injector.log(f"switchover {result.status}")
    else:
        injector.log(f"scale to {plan.units_after} units")
        change = model.add_unit if plan.units_after > plan.units else model.remove_unit
        change(APP, abs(plan.units_after - plan.units))


@dataclass
class Totals:
    """Counters accumulated over all rounds."""

    rounds: int = 0
    faults: int = 0
    confirmed: int = 0
    lost: int = 0
    losing_rounds: int = 0
    unrecovered: int = 0


class Run:
    """A newly deployed cluster and its writers, used until it fails to recover.

    Args:
        folder: receives the writers' records and the logs of failed rounds.
        totals: updated after each round.
    """

    def __init__(self, cluster: Cluster, units: int, folder: Path, totals: Totals):
        self._cluster, self._folder, self._totals = cluster, folder, totals
        self._confirmed = self._lost = 0
        folder.mkdir(parents=True)
        cluster.form(units)
        cluster.until_idle()
        self.writers = Writers(
            cluster.model, cluster.access, folder, period_s=PERIOD_S, replicas=units // 2
        )

    def run_round(self, plan: Round) -> bool:
        """Run one round, and return whether the application has recovered."""
        cluster, totals = self._cluster, self._totals
        # Clients must raise their WAIT count before a scale-up, and lower it after a scale-down.
        self.writers.reconfigure(replicas=max(plan.units, plan.units_after) // 2)
        logs, injector = LogMarks.now(cluster.model), Injector(cluster, plan.number, self._folder)
        try:
            inject_round(injector, plan)
            outcome = cluster.until_right(plan.units_after, self._unsettled, RECOVERY_LIMIT_S)
            problems = outcome.missing if outcome.since_s is None else []
            lost = 0 if problems else self._count_new_losses()
        except TRIAL_ERRORS as e:
            problems, lost = [str(e)], 0
        totals.rounds += 1
        totals.faults += len(plan.faults)
        totals.losing_rounds += bool(lost)
        totals.unrecovered += bool(problems)
        took_s = time.monotonic() - injector.start_s
        print(f"round {plan.number}, {plan.units} units, {took_s:.0f} s: {lost} lost", flush=True)
        if lost or problems:
            kept = self._folder / f"round-{plan.number}"
            logs.keep(kept)
            print(*injector.events, *problems, f"logs: {kept}", sep="\n", flush=True)
        return not problems

    def _unsettled(self) -> list[str]:
        leaving = self._cluster.units().keys() - set(self._cluster.alive())
        return self.writers.silent() + [f"{unit} has not left" for unit in leaving]

    def _count_new_losses(self) -> int:
        """Check all confirmed writes against the data; return the number newly lost."""
        written = self.writers.written()
        stored, keys = self.writers.stored(self._cluster.access), self.writers.keys
        lost = sum(len(checker.lost(writes, stored[keys[by]])) for by, writes in written.items())
        confirmed = sum(len(checker.acknowledged(writes)) for writes in written.values())
        more = lost - self._lost
        self._totals.lost += more
        self._totals.confirmed += confirmed - self._confirmed
        self._confirmed, self._lost = confirmed, lost
        return more


def run(cluster: Cluster, seconds: float, seed: int, first: int, folder: Path) -> Totals:
    """Run rounds for ``seconds``, always finishing the current one."""
    totals, current = Totals(), None
    deadline_s = time.monotonic() + seconds
    try:
        for plan in itertools.islice(rounds(seed), first - 1, None):
            if time.monotonic() > deadline_s:
                break
            current = current or Run(cluster, plan.units, folder / f"from-{plan.number}", totals)
            if not current.run_round(plan):
                current.writers.stop()
                current = None
    finally:
        if current is not None:
            current.writers.stop()
        cluster.destroy()
    return totals


def main() -> int:
    parser = argparse.ArgumentParser(prog="confirmed", description=__doc__)
    parser.add_argument("--seconds", type=float, default=3600)
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(3), "big"))
    parser.add_argument("--round", type=int, default=1, help="the round to start at")
    parser.add_argument("--off", action="store_true", help="without the option failover-quorum")
    parser.add_argument("--image", default="", help="workload image; see lab/README.md")
    options = parser.parse_args()
    name = f"confirmed-{options.seed}-{'off' if options.off else 'on'}"
    folder = ROOT / "build" / "confirmed" / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}"
    cluster = Cluster(name, config={"failover-quorum": not options.off}, image=options.image)
    print(f"seed {options.seed}", flush=True)
    totals = run(cluster, options.seconds, options.seed, options.round, folder)
    print(
        f"{totals.rounds} rounds with {totals.faults} faults: {totals.lost} of {totals.confirmed} "
        f"confirmed writes lost, in {totals.losing_rounds} rounds; "
        f"{totals.unrecovered} rounds without recovery"
    )
    return int(bool(totals.unrecovered) or bool(totals.lost) != options.off)


if __name__ == "__main__":
    sys.exit(main())
