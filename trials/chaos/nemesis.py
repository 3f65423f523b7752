# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Random, overlapping faults, reproducible from a seed (a nemesis, in Jepsen's terms).

A round is a trial with one to four events at random times. The seed determines all rounds, but a
target such as "primary" or "leader" is resolved to a unit only when its event fires.
"""

import random
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace

from lab.client import LabError
from lab.waiting import WaitTimeout
from trials.chaos.injector import Injector, TrialError
from trials.clients import wire
from trials.cluster import APP, Cluster

INITIAL_UNITS = 3
MAX_UNITS = 5
MAX_DELAY_S = 5.0
"""Maximum delay between two events of a round."""

PLANNED = ("switchover", "delete-pod", "add", "remove", "elect", "update-status")
KILLS = ("kill-process", "kill-busy", "kill-sentinel", "kill-pod", "kill-all")
LOSSY = ("cut", "cut-in", "cut-out", "freeze", "empty")
_WEIGHTS = {
    **dict.fromkeys(PLANNED, 2),
    **dict.fromkeys(KILLS, 3),
    **dict.fromkeys(LOSSY, 2),
    "kill-all": 1,
    "kill-busy": 1,
    "empty": 1,
    "update-status": 1,
}


@dataclass(frozen=True)
class Event:
    """One fault or operation in a round.

    Attributes:
        at_s: offset from the start of the round.
        verb: one of ``PLANNED``, ``KILLS`` or ``LOSSY``.
        target: ``primary``, ``leader`` or ``any``.
        pick: the unit index for ``any``, modulo the unit count.
        duration_s: duration of a partition or freeze.
    """

    at_s: float
    verb: str
    target: str
    pick: int
    duration_s: float

    def __str__(self) -> str:
        pick = f" {self.pick}" if self.target == "any" else ""
        return f"{self.at_s:.1f} {self.verb} {self.target}{pick}"


@dataclass(frozen=True)
class Round:
    """The events of one trial in time order, and the unit counts before and after them."""

    number: int
    units: int
    units_after: int
    events: tuple[Event, ...]

    @property
    def may_lose(self) -> bool:
        """Whether acknowledged writes may be lost; planned changes and kills must lose none."""
        return any(event.verb in LOSSY for event in self.events)

    @property
    def silent(self) -> bool:
        """Whether the primary may drop off the network without closing its connections."""
        return any(event.verb in ("kill-pod", "kill-all") for event in self.events)

    def text(self) -> str:
        """Return the plan in one line."""
        return f"round {self.number}, {self.units} units: {', '.join(map(str, self.events))}"


def rounds(seed: int) -> Iterator[Round]:
    """Yield an endless, reproducible sequence of rounds."""
    units = INITIAL_UNITS
    number = 0
    while True:
        number += 1
        rng = random.Random(f"{seed}/{number}")
        after = units
        events: list[Event] = []
        at_s = 0.0
        for _ in range(rng.randint(1, 4)):
            at_s += rng.uniform(0.0, MAX_DELAY_S)
            done = {event.verb for event in events}
            verb = rng.choices(*zip(*_allowed(after, done).items(), strict=True))[0]
            after += {"add": 1, "remove": -1}.get(verb, 0)
            target = rng.choice(("primary", "primary", "leader", "any"))
            duration_s = rng.uniform(1.0, 15.0)
            events.append(Event(at_s, verb, target, rng.randrange(MAX_UNITS), duration_s))
        yield Round(number, units, after, tuple(events))
        units = after


def _allowed(units: int, done: set[str]) -> dict[str, int]:
    """Return the weights of the events that may follow those in ``done``."""
    excluded = set()
    if units <= 1:
        # These events need a second unit to hold the data or take over.
        excluded |= {"remove", "switchover", "empty"}
    if units >= MAX_UNITS:
        excluded.add("add")
    if done:
        # Empty a volume only as the first event, so that a copy of the data survives.
        excluded.add("empty")
    if "empty" in done:
        excluded |= set(_WEIGHTS) - {"switchover", "update-status", "elect", "kill-sentinel"}
    # Favour scaling up a small cluster, so that most rounds have enough units for a failover.
    weights = {**_WEIGHTS, "add": 15} if units < INITIAL_UNITS else _WEIGHTS
    return {verb: weight for verb, weight in weights.items() if verb not in excluded}


def act(plan: Round) -> Callable[[Injector], None]:
    """Return a function that injects a round's events, each in its own thread."""

    def run(injector: Injector) -> None:
        with ThreadPoolExecutor(len(plan.events)) as pool:
            futures = []
            for event in plan.events:
                time.sleep(max(0.0, injector.start_s + event.at_s - time.monotonic()))
                futures.append(pool.submit(_inject_at_target, injector, event))
        for future in futures:
            future.result()

    return run


def target_unit(cluster: Cluster, event: Event) -> str:
    """Return the unit that an event's target stands for now."""
    alive = cluster.alive()
    picked = alive[event.pick % len(alive)]
    if event.target == "leader":
        return cluster.leader()
    return (cluster.primary() or picked) if event.target == "primary" else picked


def _inject_at_target(injector: Injector, event: Event) -> None:
    inject(injector, event, target_unit(injector.cluster, event))


def inject(injector: Injector, event: Event, unit: str) -> None:
    """Inject an event into a unit now, and return when it has ended."""
    try:
        _inject(injector, event, unit)
    except (LabError, TrialError, WaitTimeout) as e:
        # An earlier event has taken down the pod or removed the unit.
        injector.skip(f"{event.verb} {unit}", e)


def _inject(injector: Injector, event: Event, unit: str) -> None:
    model = injector.model
    if event.verb in ("cut", "cut-in", "cut-out"):
        injector.partition(unit, event.duration_s, event.verb.partition("-")[2] or None)
        return
    if event.verb == "freeze":
        injector.freeze(unit, event.duration_s)
        return
    if event.verb == "delete-pod":
        injector.delete_pods(unit)
        return
    if event.verb == "empty":
        injector.wipe_volume(unit)
        return
    if event.verb == "kill-busy":
        injector.kill_on_a_busy_disk(unit, event.duration_s / 5)
        return
    injector.log(f"{event.verb} {unit}")
    if event.verb == "switchover":
        # The action may fail, because concurrent kills can leave no eligible replica.
        result = model.run(injector.cluster.leader(), "switchover", timeout_s=30)
        injector.log(f"switchover {result.status}: {result.message}")
    elif event.verb == "add":
        model.add_unit(APP)
    elif event.verb == "remove":
        model.remove_unit(APP)
    elif event.verb == "elect":
        model.elect(unit)
    elif event.verb == "update-status":
        model.update_status(unit)
    elif event.verb == "kill-process":
        model.kill_process(unit, "redis", wire.SERVER)
    elif event.verb == "kill-sentinel":
        model.kill_process(unit, "sentinel", wire.SERVER)
    elif event.verb == "kill-pod":
        model.kill_pod(unit)
    else:
        for name in injector.cluster.alive():
            # One event each, so that a pod that is already down does not spare the rest.
            inject(injector, replace(event, verb="kill-pod"), name)
