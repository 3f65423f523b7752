# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Random, overlapping faults, reproducible from a seed (a nemesis, in Jepsen's terms).

A round is a trial with one to four events at random times. The seed determines all rounds, but a
target such as "primary" or "leader" is resolved to a unit only when its event fires.
"""

import itertools
import random
from collections.abc import Collection, Iterator

from trials.chaos.rounds import Allowed, Event, Round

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


def allowed_by(verbs: Collection[str]) -> Allowed:
    """Return what a round may lose; planned changes and kills must lose nothing replicated."""
    # A frozen Redis is only busy, and loses nothing unless another event meets it.
    only_stalls = set(verbs) <= {"freeze", "elect", "update-status"}
    return Allowed(
        any_loss=any(verb in LOSSY for verb in verbs) and not only_stalls,
        last_write="kill-pod" in verbs or "kill-all" in verbs,
    )


def rounds(seed: int) -> Iterator[Round]:
    """Yield an endless, reproducible sequence of rounds."""
    units = INITIAL_UNITS
    for number in itertools.count(1):
        rng = random.Random(f"{seed}/{number}")
        after = units
        events: list[Event] = []
        at_s = 0.0
        for _ in range(rng.randint(1, 4)):
            at_s += rng.uniform(0.0, MAX_DELAY_S)
            done = {event.verb for event in events}
            verb = rng.choices(*zip(*_next_weights(after, done).items(), strict=True))[0]
            after += {"add": 1, "remove": -1}.get(verb, 0)
            target = rng.choice(("primary", "primary", "leader", "any"))
            duration_s = rng.uniform(1.0, 15.0)
            events.append(Event(at_s, verb, target, rng.randrange(MAX_UNITS), duration_s))
        allowed = allowed_by([event.verb for event in events])
        yield Round("round", number, units, after, allowed, tuple(events))
        units = after


def _next_weights(units: int, done: set[str]) -> dict[str, int]:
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
