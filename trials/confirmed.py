# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Whether writes that WAIT has confirmed survive overlapping random faults.

``make confirmed SEED=7`` runs an hour of them with the option ``failover-quorum``, and ends with
1 if a confirmed write is lost or the application does not recover by itself. With ``OFF=1``
the same faults meet the default configuration. That run ends with 1 if it loses none,
because such faults would prove nothing.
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
from trials import rollouts
from trials.clients import checker, wire
from trials.cluster import APP, ROOT, TROUBLE, Cluster
from trials.logs import LogMarks
from trials.scene import Scene
from trials.writers import Writers

LEAST_UNITS, MOST_UNITS = 3, 5
APART_S = 2.0
"""The longest time from one fault of a round to the next."""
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
_KEEP_OFFSETS = ("cut-link", "isolate", "freeze", "switchover")
"""With a lost volume, any restart may leave a choice that only an operator can make."""
_ONCE = ("scale", "empty", "refresh")


@dataclass(frozen=True)
class Fault:
    """One fault of a round.

    Attributes:
        at_s: when, from the start of the round.
        verb: a key of ``_WEIGHTS``.
        unit: whom it meets: 0 is the primary at the start of the round, the others its replicas.
        other: the other end of a link, in the same way.
        direction: of a cut: ``in``, ``out``, or None for both.
        lasts_s: how long a cut or a freeze lasts, or a killed pod stays away.
    """

    at_s: float
    verb: str
    unit: int
    other: int
    direction: str | None
    lasts_s: float


@dataclass(frozen=True)
class Round:
    """Faults that overlap, and the number of units before and after them."""

    number: int
    units: int
    units_after: int
    faults: tuple[Fault, ...]


def rounds(seed: int) -> Iterator[Round]:
    """Yield the rounds of a seed, without end."""
    units = LEAST_UNITS
    for number in itertools.count(1):
        chance = random.Random(f"{seed}/{number}")
        faults = (_around_a_stale_replica if chance.random() < 0.4 else _any_faults)(chance, units)
        after = units
        if any(fault.verb == "scale" for fault in faults):
            after = LEAST_UNITS if units > LEAST_UNITS else chance.randint(units + 1, MOST_UNITS)
        yield Round(number, units, after, tuple(faults))
        units = after


def _any_faults(chance: random.Random, units: int) -> list[Fault]:
    faults: list[Fault] = []
    at_s = 0.0
    for _ in range(chance.randint(2, 5)):
        weights = _allowed({fault.verb for fault in faults}, units)
        verb = chance.choices(list(weights), list(weights.values()))[0]
        unit, other = chance.sample(range(units), 2)
        direction = chance.choice((None, None, "in", "out"))
        faults.append(Fault(at_s, verb, unit, other, direction, chance.uniform(1.0, 12.0)))
        at_s += chance.uniform(0.0, APART_S)
    return faults


def _around_a_stale_replica(chance: random.Random, units: int) -> list[Fault]:
    """Return faults in which one replica falls behind, and then every other unit fails.

    Faults that are chosen independently rarely add up to that.
    """
    stale, behind_s = chance.randrange(1, units), chance.uniform(0.5, 3.0)
    verb, direction = chance.choice(("cut-link", "isolate")), chance.choice((None, "in"))
    faults = [Fault(0.0, verb, stale, 0, direction, behind_s + chance.uniform(0.5, 3.0))]
    verb = chance.choice(("kill-pod", "kill-pod", "isolate"))
    faults.append(Fault(behind_s, verb, 0, stale, None, chance.uniform(5.0, 20.0)))
    for unit in sorted(set(range(1, units)) - {stale}):
        verb = chance.choice(("kill-process", "kill-process", "kill-pod", "freeze"))
        at_s = behind_s + chance.uniform(-0.5, APART_S)
        faults.append(Fault(at_s, verb, unit, 0, None, chance.uniform(1.0, 12.0)))
    return faults


def _allowed(done: set[str], units: int) -> dict[str, float]:
    """Return the weights of the faults that may follow some others."""
    # Most rounds should have three units, where two faults are enough to lose a write.
    weights = {**_WEIGHTS, "scale": 4} if units > LEAST_UNITS else _WEIGHTS
    verbs = set(_KEEP_OFFSETS) if "empty" in done else set(weights) - (done & set(_ONCE))
    if done - set(_KEEP_OFFSETS):
        verbs.discard("empty")
    return {verb: weight for verb, weight in weights.items() if verb in verbs}


def disturb(scene: Scene, plan: Round) -> None:
    """Bring about the faults of a round, and return when all have ended."""
    primary = scene.the_primary()
    units = sorted(scene.cluster.alive(), key=lambda unit: unit != primary)

    def happen(fault: Fault) -> None:
        time.sleep(fault.at_s)
        try:
            _do(scene, plan, fault, units[fault.unit], units[fault.other])
        except TROUBLE as e:
            # Another fault was first: the pod is not up, or the unit has left.
            scene.say(f"{fault.verb} was not possible: {e}")

    with ThreadPoolExecutor(len(plan.faults)) as pool:
        list(pool.map(happen, plan.faults))
    for unit in scene.cluster.alive():
        with suppress(LabError):
            scene.model.heal(unit)


def _do(scene: Scene, plan: Round, fault: Fault, unit: str, other: str) -> None:
    model = scene.model
    if fault.verb in ("cut-link", "isolate"):
        others = [other] if fault.verb == "cut-link" else []
        way = f", {fault.direction}" if fault.direction else ""
        scene.say(f"cut {unit} from {other if others else 'all'}{way}, for {fault.lasts_s:.1f} s")
        model.cut(unit, others, fault.direction)
        time.sleep(fault.lasts_s)
        model.heal(unit)
    elif fault.verb == "kill-pod":
        scene.say(f"kill the pod of {unit}, for {fault.lasts_s:.1f} s")
        model.kill_pod(unit, hold_s=fault.lasts_s)
    elif fault.verb == "kill-process":
        scene.say(f"kill Redis of {unit}")
        model.kill_process(unit, "redis", wire.SERVER)
    elif fault.verb == "freeze":
        scene.freeze(unit, fault.lasts_s / 2)
    elif fault.verb == "delete-pod":
        scene.delete_pods(unit)
    elif fault.verb == "empty":
        scene.empty(unit)
    elif fault.verb == "refresh":
        rollouts.roll_out(scene, scene.cluster.charm, "the same revision")
    elif fault.verb == "switchover":
        result = model.run(scene.cluster.leader(), "switchover", timeout_s=30)
        scene.say(f"switchover {result.status}")
    else:
        scene.say(f"scale to {plan.units_after} units")
        change = model.add_unit if plan.units_after > plan.units else model.remove_unit
        change(APP, abs(plan.units_after - plan.units))


@dataclass
class Totals:
    """The figures of a run."""

    rounds: int = 0
    faults: int = 0
    confirmed: int = 0
    lost: int = 0
    losing_rounds: int = 0
    unrecovered: int = 0


class Run:
    """One cluster with its writers, until it fails to recover.

    Args:
        cluster: it is formed anew.
        units: with so many.
        folder: for the records of the writers, and the logs of rounds that end badly.
        totals: takes the figures.
    """

    def __init__(self, cluster: Cluster, units: int, folder: Path, totals: Totals):
        self._cluster, self._folder, self._totals = cluster, folder, totals
        self._confirmed = self._lost = 0
        folder.mkdir(parents=True)
        cluster.form(units)
        cluster.until_calm()
        self.writers = Writers(
            cluster.model, cluster.access, folder, period_s=PERIOD_S, replicas=units // 2
        )

    def play(self, plan: Round) -> bool:
        """Run one round, and return whether the application has recovered."""
        cluster, totals = self._cluster, self._totals
        # A client raises the number before units are added, and lowers it when they have left.
        self.writers.tell(replicas=max(plan.units, plan.units_after) // 2)
        logs, scene = LogMarks.now(cluster.model), Scene(cluster, plan.number, self._folder)
        try:
            disturb(scene, plan)
            outcome = cluster.until_right(plan.units_after, self._unsettled, RECOVERY_LIMIT_S)
            problems = outcome.missing if outcome.since_s is None else []
            lost = 0 if problems else self._count()
        except TROUBLE as e:
            problems, lost = [str(e)], 0
        totals.rounds += 1
        totals.faults += len(plan.faults)
        totals.losing_rounds += bool(lost)
        totals.unrecovered += bool(problems)
        took_s = time.monotonic() - scene.start_s
        print(f"round {plan.number}, {plan.units} units, {took_s:.0f} s: {lost} lost", flush=True)
        if lost or problems:
            kept = self._folder / f"round-{plan.number}"
            logs.keep(kept)
            print(*scene.story, *problems, f"its logs: {kept}", sep="\n", flush=True)
        return not problems

    def _unsettled(self) -> list[str]:
        leaving = self._cluster.units().keys() - set(self._cluster.alive())
        return self.writers.silent() + [f"{unit} has not left" for unit in leaving]

    def _count(self) -> int:
        """Compare all confirmed writes so far with the data; return how many more are lost."""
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
    """Play the rounds of a seed for so many seconds; one that has begun is finished."""
    totals, current = Totals(), None
    deadline_s = time.monotonic() + seconds
    try:
        for plan in itertools.islice(rounds(seed), first - 1, None):
            if time.monotonic() > deadline_s:
                break
            current = current or Run(cluster, plan.units, folder / f"from-{plan.number}", totals)
            if not current.play(plan):
                current.writers.stop()
                current = None
    finally:
        if current is not None:
            current.writers.stop()
        cluster.destroy()
    return totals


def main() -> int:
    """Run what was asked for; return 0 when it ended as it should."""
    parser = argparse.ArgumentParser(prog="confirmed", description=__doc__)
    parser.add_argument("--seconds", type=float, default=3600)
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(3), "big"))
    parser.add_argument("--round", type=int, default=1, help="the first one to play")
    parser.add_argument("--off", action="store_true", help="without the option failover-quorum")
    parser.add_argument("--image", default="", help="of the containers, see lab/README.md")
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
