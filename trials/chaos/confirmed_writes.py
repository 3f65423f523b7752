# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Check that writes confirmed by WAIT survive overlapping random faults.

``make soak-quorum SEED=7`` runs for an hour at default options, and exits with 1 if a
confirmed write is lost or the application does not recover unaided. ``OFF=1`` is the control run
with ``failover-quorum=false``. It exits with 1 if no write is lost: the faults then prove nothing.

One case may need an operator: the primary lost power, and another unit crashed. The run then uses
``force-failover`` and reports that. It must still lose nothing.
"""

import argparse
import itertools
import os
import random
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from lab import LabError, server_image
from trials.chaos.injector import Injector, TrialError
from trials.chaos.results import Trial
from trials.chaos.rounds import Allowed, Event, Round, within
from trials.chaos.runner import Profile
from trials.clients import checker
from trials.cluster import ROOT, Cluster
from trials.writers import Writers

MIN_UNITS, MAX_UNITS = 3, 5
MAX_DELAY_S = 2.0
"""Maximum delay between two faults of a round."""
BUSY_TIMER_S = 18.0
"""How long Sentinel waits for a frozen pod before it fails over."""
PERIOD_S = 0.02
RECOVERY_LIMIT_S = 240.0
UNAIDED_LIMIT_S = 60.0
"""How long the application gets to recover by itself from a round that may need an operator."""

_WEIGHTS = {
    "cut-link": 8,
    "lose-pod": 8,
    "kill-process": 3,
    "freeze": 1,
    "freeze-pod": 2,
    "isolate": 2,
    "delete-pod": 2,
    "switchover": 2,
    "scale": 1,
    "empty": 1,
    "refresh": 0.2,
}
_WITHOUT_RESTART = ("cut-link", "isolate", "freeze", "freeze-pod", "switchover")
"""Faults that restart no Redis.

Only these are combined with a wiped volume, because a restart could then need manual recovery.
"""
_CRASHES = ("kill-process", "lose-pod")
_FORCING = "run force-failover for"
_ONCE = ("scale", "empty", "refresh")
_ALLOWED = Allowed(any_loss=True, split_brain=True)
"""Losses are judged over the whole run, because the control run must have some."""


def rounds(seed: int) -> Iterator[Round]:
    """Yield an endless, reproducible sequence of rounds."""
    units = MIN_UNITS
    for number in itertools.count(1):
        rng = random.Random(f"{seed}/{number}")
        kinds = {_stale_replica_faults: 40, _random_faults: 35, _power_cut_faults: 25}
        faults = rng.choices(list(kinds), list(kinds.values()))[0](rng, units)
        after = units
        if any(fault.verb == "scale" for fault in faults):
            after = MIN_UNITS if units > MIN_UNITS else rng.randint(units + 1, MAX_UNITS)
        events = [replace(f, target="any", pick=after) if f.verb == "scale" else f for f in faults]
        yield Round("round", number, units, after, _ALLOWED, tuple(events))
        units = after


def _fault(
    at_s: float, verb: str, unit: int, peer: int, direction: str | None, seconds: float
) -> Event:
    """Return a fault of a unit; unit 0 is the primary at the start of the round."""
    duration_s = {"freeze": seconds / 2, "freeze-pod": BUSY_TIMER_S + seconds / 2}.get(
        verb, seconds
    )
    return Event(at_s, verb, "ranked", unit, duration_s, peer, direction)


def _random_faults(rng: random.Random, units: int) -> list[Event]:
    faults: list[Event] = []
    at_s = 0.0
    for _ in range(rng.randint(2, 5)):
        weights = _next_weights({fault.verb for fault in faults}, units)
        verb = rng.choices(list(weights), list(weights.values()))[0]
        unit, other = rng.sample(range(units), 2)
        direction = rng.choice((None, None, "in", "out"))
        faults.append(_fault(at_s, verb, unit, other, direction, rng.uniform(1.0, 12.0)))
        at_s += rng.uniform(0.0, MAX_DELAY_S)
    return faults


def _stale_replica_faults(rng: random.Random, units: int) -> list[Event]:
    """Return faults in which one replica falls behind, and then every other unit fails.

    Independent random faults rarely produce this sequence.
    """
    stale, behind_s = rng.randrange(1, units), rng.uniform(0.5, 3.0)
    verb, direction = rng.choice(("cut-link", "isolate")), rng.choice((None, "in"))
    faults = [_fault(0.0, verb, stale, 0, direction, behind_s + rng.uniform(0.5, 3.0))]
    verb = rng.choice(("lose-pod", "lose-pod", "isolate"))
    faults.append(_fault(behind_s, verb, 0, stale, None, rng.uniform(5.0, 20.0)))
    for unit in sorted(set(range(1, units)) - {stale}):
        verb = rng.choice(("kill-process", "kill-process", "lose-pod", "freeze"))
        at_s = behind_s + rng.uniform(-0.5, MAX_DELAY_S)
        faults.append(_fault(at_s, verb, unit, 0, None, rng.uniform(1.0, 12.0)))
    return faults


def _power_cut_faults(rng: random.Random, units: int) -> list[Event]:
    """Return one unit's power cut: alone, beside another's crash, or behind a stale replica.

    A power cut destroys one copy of the latest writes, so no fault here destroys another. A crash
    and a stale replica never meet, because ``force-failover`` could then lose writes.
    """
    victim = 0 if rng.random() < 0.7 else rng.randrange(1, units)
    others = [unit for unit in range(units) if unit != victim]
    at_s = rng.uniform(0.5, 3.0)
    faults = [_fault(at_s, "cut-power", victim, 0, None, rng.uniform(1.0, 12.0))]
    beside = rng.choice(("nothing", "crash", "crash", "stale", "stale"))
    if beside == "crash":
        # A replica loses power first, or the primary's crash could have promoted it.
        crash_s = max(0.0, at_s + rng.uniform(0.1 if victim else -MAX_DELAY_S, MAX_DELAY_S))
        verb, unit = rng.choice(_CRASHES), rng.choice(others)
        faults.append(_fault(crash_s, verb, unit, 0, None, rng.uniform(1.0, 12.0)))
    elif beside == "stale":
        stale = rng.choice([unit for unit in others if unit != 0])
        verb, direction = rng.choice(("cut-link", "isolate")), rng.choice((None, "in"))
        faults.append(_fault(0.0, verb, stale, 0, direction, at_s + rng.uniform(0.5, 3.0)))
    return faults


def unit_to_force(plan: Round) -> int | None:
    """Return the rank of a unit that runs on, if the round may need an operator."""
    crashed = {event.pick for event in plan.events if event.verb in _CRASHES}
    if not (crashed and any(e.verb == "cut-power" and e.pick == 0 for e in plan.events)):
        return None
    return min(set(range(1, plan.units)) - crashed)


def _next_weights(done: set[str], units: int) -> dict[str, float]:
    """Return the weights of the faults that may follow those in ``done``."""
    # Make scaling back to three units more likely, because two faults can then lose a write.
    weights = {**_WEIGHTS, "scale": 4} if units > MIN_UNITS else _WEIGHTS
    verbs = set(_WITHOUT_RESTART) if "empty" in done else set(weights) - (done & set(_ONCE))
    if done - set(_WITHOUT_RESTART):
        verbs.discard("empty")
    return {verb: weight for verb, weight in weights.items() if verb in verbs}


@dataclass
class Totals:
    """Counters accumulated over all rounds."""

    rounds: int = 0
    faults: int = 0
    power_cuts: int = 0
    forced: int = 0
    confirmed: int = 0
    lost: int = 0
    losing_rounds: int = 0
    unrecovered: int = 0


class Confirmed(Profile):
    """A new deployment under writers that use ``WAIT``, until it fails to recover.

    Args:
        folder: receives the writers' records and the logs of failed rounds.
        totals: updated after each round.
    """

    def __init__(self, cluster: Cluster, units: int, folder: Path, totals: Totals):
        super().__init__(cluster)
        self._folder, self._totals, self._confirmed = folder, totals, 0
        folder.mkdir(parents=True)
        cluster.form(units)
        cluster.until_idle()
        self.writers = Writers(
            cluster.model, cluster.access, folder, period_s=PERIOD_S, replicas=units // 2
        )

    def play(self, plan: Round) -> bool:
        """Run, count and print one round; return whether the application has recovered."""
        # Clients must raise their WAIT count before a scale-up, and lower it after a scale-down.
        self.writers.reconfigure(replicas=max(plan.units, plan.units_after) // 2)
        began_s, totals = time.monotonic(), self._totals
        trial = self.run(plan, self._folder / f"round-{plan.number}")
        lost = trial.lost + trial.lost_hold
        totals.rounds += 1
        totals.faults += len(plan.events)
        totals.power_cuts += sum("cut the power" in line for line in trial.story)
        totals.lost += lost
        totals.losing_rounds += bool(lost)
        totals.unrecovered += bool(trial.wrong)
        took_s = time.monotonic() - began_s
        print(f"round {plan.number}, {plan.units} units, {took_s:.0f} s: {lost} lost", flush=True)
        if trial.kept:
            print(*trial.story, *trial.wrong, f"logs: {trial.kept}", sep="\n", flush=True)
        return not trial.wrong

    def until_recovered(self, plan: Round, injector: Injector, trial: Trial) -> None:
        cluster = self.cluster
        for unit in cluster.alive():
            with suppress(LabError):
                cluster.model.heal(unit)

        def unsettled() -> list[str]:
            leaving = cluster.units().keys() - set(cluster.alive())
            return self.writers.silent() + [f"{unit} has not left" for unit in leaving]

        if (rank := unit_to_force(plan)) is not None:
            unaided = cluster.until_right(plan.units_after, unsettled, UNAIDED_LIMIT_S)
            if unaided.since_s is None:
                self._force_failover_if_asked(plan, injector, injector.ranked[rank])
        outcome = cluster.until_right(plan.units_after, unsettled, RECOVERY_LIMIT_S)
        if outcome.since_s is None:
            raise TrialError("; ".join(outcome.missing))
        confirmed = sum(len(checker.acknowledged(w)) for w in self.writers.written().values())
        self._totals.confirmed += confirmed - self._confirmed
        self._confirmed = confirmed

    def _force_failover_if_asked(self, plan: Round, injector: Injector, unit: str) -> None:
        statuses = "; ".join(self.cluster.not_active(plan.units_after))
        if "force-failover" in statuses:
            injector.log(f"{_FORCING} {unit}: {statuses}")
            self._totals.forced += 1
            self.cluster.run("force-failover", {"unit": unit, "confirm": True}, unit)

    def should_keep(self, trial: Trial) -> bool:
        is_forced = any(_FORCING in line for line in trial.story)
        return bool(trial.wrong or trial.lost or trial.lost_hold or is_forced)


def run(cluster: Cluster, seconds: float, seed: int, first: int, folder: Path) -> Totals:
    """Run rounds for ``seconds``, always finishing the current one."""
    totals, current = Totals(), None
    try:
        for plan in within(seconds, itertools.islice(rounds(seed), first - 1, None)):
            if current is None:
                current = Confirmed(cluster, plan.units, folder / f"from-{plan.number}", totals)
            if not current.play(plan):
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
    parser.add_argument("--off", action="store_true", help="with failover-quorum=false")
    server_image.add_option(parser)
    options = parser.parse_args()
    name = f"confirmed-{options.seed}-{'off' if options.off else 'on'}"
    folder = ROOT / "build" / "confirmed" / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}"
    config = {"failover-quorum": False} if options.off else {}
    cluster = Cluster(name, settings={"disks": True}, config=config)
    print(f"seed {options.seed}", flush=True)
    totals = run(cluster, options.seconds, options.seed, options.round, folder)
    print(
        f"{totals.rounds} rounds with {totals.faults} faults: {totals.lost} of {totals.confirmed} "
        f"confirmed writes lost, in {totals.losing_rounds} rounds; "
        f"{totals.unrecovered} rounds without recovery; "
        f"{totals.power_cuts} power cuts, of which {totals.forced} needed force-failover"
    )
    return int(bool(totals.unrecovered) or bool(totals.lost) != options.off)


if __name__ == "__main__":
    sys.exit(main())
