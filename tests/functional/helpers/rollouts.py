# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What Prometheus samples while the pods of a healthy application are replaced in turn.

The times are those of a Kubernetes cluster with 1 GB of data. Each target is scraped once a
minute, at its own offset, so the latest samples of two units can contradict each other.
"""

import random
from collections.abc import Iterator
from dataclasses import dataclass

STEP_S, SCRAPE_S = 10, 60
BEGIN_S = 600
POD_S, REDIS_S = 20, 40
"""How long after the old pod's stop the new pod runs, and its Redis starts to load."""
ROUNDS = 3
"""Drains, a change of ``memory`` and a refresh."""

type Sample = tuple[str, dict[str, str], float]


@dataclass(frozen=True)
class Rollout:
    units: int
    back_s: int
    """How long it takes until a replaced unit is in sync. The next pod stops one step later."""
    seed: int

    @property
    def end_s(self) -> int:
        return self._stops()[-1][0] + self.back_s + 300

    def _stops(self, until_s: float = float("inf")) -> list[tuple[int, int]]:
        order = [*reversed(range(self.units))] * ROUNDS
        found = [(BEGIN_S + n * (self.back_s + STEP_S), unit) for n, unit in enumerate(order)]
        return [each for each in found if each[0] <= until_s]

    def _age_s(self, unit: int, now_s: int) -> int:
        return now_s - max((at for at, u in self._stops(now_s) if u == unit), default=-86_400)

    def _primary(self, now_s: int) -> tuple[int, int]:
        """Return the primary, and how many full syncs it has served since its promotion."""
        primary = syncs = 0
        for at_s, unit in self._stops(now_s):
            if unit == primary:
                primary, syncs = (unit + 1) % self.units, 0
            syncs += now_s >= at_s + self.back_s
        return primary, syncs

    def _redis(self, unit: int, now_s: int) -> Iterator[Sample]:
        age_s, (primary, syncs) = self._age_s(unit, now_s), self._primary(now_s)
        yield "redis_up", {}, age_s >= REDIS_S
        if age_s < REDIS_S:
            return
        others = (each for each in range(self.units) if each != unit and unit == primary)
        replicas = [each for each in others if self._age_s(each, now_s) >= self.back_s]
        yield "redis_uptime_in_seconds", {}, age_s - REDIS_S
        yield "redis_instance_info", {"role": "master" if unit == primary else "slave"}, 1
        yield "redis_loading_dump_file", {}, age_s < self.back_s
        yield "redis_connected_slaves", {}, len(replicas)
        yield "redis_replica_resyncs_full", {}, syncs * (unit == primary)
        for each in replicas:
            labels = {"slave_ip": f"a-{each}.a-endpoints.demo", "slave_port": "6379"}
            yield "redis_connected_slave_offset_bytes", labels, now_s + 1
        if unit != primary:
            yield "redis_master_link_up", {"master_port": "6379"}, age_s >= self.back_s

    def _sentinel(self, unit: int, now_s: int) -> Iterator[Sample]:
        ages_s = [self._age_s(each, now_s) for each in range(self.units)]
        yield "redis_up", {}, 1
        yield "redis_uptime_in_seconds", {}, ages_s[unit] - POD_S
        yield "redis_sentinel_master_sentinels", {}, self.units
        yield "redis_sentinel_master_ok_sentinels", {}, sum(each >= POD_S for each in ages_s)
        yield "redis_sentinel_master_slaves", {}, self.units - 1
        yield "redis_sentinel_master_ok_slaves", {}, sum(each >= REDIS_S for each in ages_s) - 1
        yield "redis_sentinel_master_status", {"master_address": str(self._primary(now_s)[0])}, 1

    def series(self) -> Iterator[tuple[str, int, dict[str, str], str]]:
        """Yield each metric's name, unit, labels, and samples in promtool's notation."""
        rng = random.Random(self.seed)
        for unit in range(self.units):
            for kind, scrape in (("redis", self._redis), ("sentinel", self._sentinel)):
                times = range(rng.randrange(0, SCRAPE_S, STEP_S), self.end_s, SCRAPE_S)
                found: dict[tuple[str, tuple[tuple[str, str], ...]], dict[int, float]] = {}
                for now_s in times:
                    is_up = self._age_s(unit, now_s) >= POD_S
                    samples = [("up", {}, is_up), *(scrape(unit, now_s) if is_up else ())]
                    for name, labels, value in samples:
                        found.setdefault((name, tuple(labels.items())), {})[now_s] = value
                for (name, labels), values in found.items():
                    words = (
                        str(int(values[at])) if at in values else "stale" if at in times else "_"
                        for at in range(0, self.end_s, STEP_S)
                    )
                    yield name, unit, {"kind": kind, **dict(labels)}, " ".join(words)
