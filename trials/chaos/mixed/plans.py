# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Draws the rounds of a deployment from a seed, and says what each may lose.

A round is one operator command, and up to two faults that begin meanwhile. It may run under
conditions. Each round ends in the configuration of its deployment, so it can be repeated alone.
"""

import random
from dataclasses import dataclass, replace

from trials.chaos.mixed.configurations import QUORUM_UNITS, VALUES, Configuration
from trials.chaos.rounds import Allowed, Event

CHANGES = ("persistence", "tls", "quorum", "continuous_backup", "units")
"""Commands that change a field of the configuration, and then take the change back."""
COMMANDS = (*CHANGES, "redis-conf", "rotate", "switchover", "refresh", "rollback", "restore")
SHORTAGES = ("full-volume", "full-volumes", "full-memory", "slow-readers")
STALE_REPLICAS = "stale-replicas"
"""The volumes of all replicas fill up, the primary writes on, and then its node is lost for longer
than the charm waits. It is the only fault of its round, which may lose nothing."""
STALE_REPLICAS_CHANCE = 0.35
SLOW_SYNC, NEARLY_FULL = "slow-sync", "nearly-full"
CONDITION_CHANCE = 0.3
ISOLATIONS = ("cut", "freeze")
_CRASHES = ("kill-process", "kill-pod", "kill-all")
_WEIGHTS = {
    **dict.fromkeys(SHORTAGES, 3),
    **dict.fromkeys(("kill-process", "kill-pod", "delete-pod", "cut"), 2),
    **dict.fromkeys(("kill-all", "kill-sentinel", "freeze", "elect"), 1),
}
MAX_DELAY_S = 8.0
"""Maximum delay of the command, of a fault, and of taking a change back halfway."""


@dataclass(frozen=True)
class Operation:
    """One operator command and the faults around it.

    Attributes:
        before: the configuration before and after the round.
        during: the configuration that the command asks for, until it is taken back.
        command: one of ``COMMANDS``.
        at_s: the command's offset from the start of the round.
        undo_s: the time until the change is taken back; None to let it complete first.
        conditions: ``SLOW_SYNC`` and ``NEARLY_FULL``, which last for the whole round.
    """

    before: Configuration
    during: Configuration
    command: str
    at_s: float
    undo_s: float | None
    faults: tuple[Event, ...]
    conditions: tuple[str, ...] = ()

    def __str__(self) -> str:
        command = self.command
        if command in CHANGES:
            command += f"={getattr(self.during, command)}"
        if self.undo_s is not None and self.command in (*CHANGES, "redis-conf"):
            command += f" for {self.undo_s:.1f} s"
        return ", ".join([f"{self.at_s:.1f} {command}", *map(str, self.faults), *self.conditions])

    def has(self, *verbs: str) -> bool:
        return any(fault.verb in verbs for fault in self.faults)

    @property
    def fewest_units(self) -> int:
        return min(self.before.units, self.during.units)

    @property
    def allowed(self) -> Allowed:
        """The losses that guarantees.md allows in this round."""
        has_quorum = self.before.has_quorum and self.during.has_quorum
        crashes, isolates = self.has(*_CRASHES), self.has(*ISOLATIONS)
        splits = isolates and max(self.before.units, self.during.units) > 1
        # An isolated replica matters only if the primary goes too.
        is_exposed = len(self.faults) > 1 or self.command == "units"
        has_stale_replica = self.has("full-volume", "full-volumes") and crashes
        return Allowed(
            any_loss=self._may_lose_all,
            last_write=crashes and not has_quorum,
            new_writes=((splits and is_exposed) or has_stale_replica) and not has_quorum,
            new_writes_if_isolated=splits and self.has("cut") and not has_quorum,
            unconfirmed=crashes or isolates,
            split_brain=self.fewest_units < QUORUM_UNITS,
        )

    @property
    def _may_lose_all(self) -> bool:
        """Whether the data is only in memory, and every Redis may end."""
        if "none" not in (self.before.persistence, self.during.persistence):
            return False
        ended = sum(each.verb in (*_CRASHES, "delete-pod") for each in self.faults)
        # The charm does not restart the only copy for a setting, but Juju does for a refresh.
        restarts = self.command in ("refresh", "rollback") or (
            ended and self.command == "redis-conf"
        )
        return self.has("kill-all") or ended + restarts >= self.fewest_units

    @property
    def survives_full_volume(self) -> bool:
        """Whether writes must go on while one volume is full."""
        return self.fewest_units >= QUORUM_UNITS

    @property
    def may_have_stale_replicas(self) -> bool:
        """Whether the replicas could fail over, and the command gives none of them room."""
        keeps_volumes = self.command not in ("persistence", "units", "rollback")
        is_on_disk = self.before.persistence != "none"
        return keeps_volumes and is_on_disk and self.before.units >= QUORUM_UNITS

    @property
    def possible_conditions(self) -> tuple[str, ...]:
        """The conditions that affect this round, and under which its guarantees hold."""
        refreshes = self.command in ("refresh", "rollback")
        restarts = refreshes or self.command in ("units", "redis-conf", "restore")
        reloads = restarts or self.has(*_CRASHES, "delete-pod")
        has_replica = max(self.before.units, self.during.units) > 1
        # Without trust a refresh does not wait for a sync, and a cache has no other copy.
        is_cache = self.before.persistence == "none"
        loses_cache = is_cache and refreshes and not self.before.trust
        is_slow = reloads and has_replica and not loses_cache
        return (SLOW_SYNC, NEARLY_FULL) if is_slow else (NEARLY_FULL,)


def draw(seed: int, deployment: int, number: int, configuration: Configuration) -> Operation:
    """Return what happens in a round of a deployment. Its rounds have different commands."""
    commands = [each for each in COMMANDS if each != "switchover" or configuration.units > 1]
    random.Random(f"{seed}/{deployment}").shuffle(commands)
    command = commands[(number - 1) % len(commands)]
    rng = random.Random(f"{seed}/{deployment}/{number}")
    during = configuration
    if command in CHANGES:
        others = [each for each in VALUES[command] if each != getattr(configuration, command)]
        during = replace(configuration, **{command: rng.choice(others)})
    undo_s = rng.uniform(0.0, MAX_DELAY_S) if rng.random() < 0.7 else None
    weights = dict(_WEIGHTS)
    faults: list[Event] = []
    for _ in range(rng.randint(1, 2)):
        # Two shortages at once hide each other.
        if any(each.verb in SHORTAGES for each in faults):
            weights |= dict.fromkeys(SHORTAGES, 0)
        (verb,) = rng.choices(list(weights), list(weights.values()))
        target = rng.choice(("primary", "primary", "leader", "any"))
        at_s, duration_s = rng.uniform(0.0, MAX_DELAY_S), rng.uniform(3.0, 15.0)
        faults.append(Event(at_s, verb, target, rng.randrange(5), duration_s))
    faults.sort(key=lambda each: each.at_s)
    at_s = rng.uniform(0.0, MAX_DELAY_S / 2)
    plan = Operation(configuration, during, command, at_s, undo_s, tuple(faults))
    drawn = [each for each in plan.possible_conditions if rng.random() < CONDITION_CHANCE]
    if plan.may_have_stale_replicas and rng.random() < STALE_REPLICAS_CHANCE:
        return replace(plan, faults=(Event(faults[0].at_s, STALE_REPLICAS),))
    return replace(plan, conditions=tuple(drawn))
