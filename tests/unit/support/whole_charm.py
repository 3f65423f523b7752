# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Helpers for tests of the whole charm."""

from collections.abc import Callable

from ops import testing

import constants as c
from tests.unit.support.juju import Juju, host

ACTIVE = testing.ActiveStatus()

type Deploy = Callable[..., Juju]


def all_active(juju: Juju) -> bool:
    """Run update-status on each unit, and return whether all are active."""
    return all(juju.update_status(n).unit_status == ACTIVE for n in range(juju.size))


READS = {
    "ROLE",
    "INFO",
    "CONFIG GET",
    "PUBSUB NUMSUB",
    "LATENCY LATEST",
    "SENTINEL MASTER",
    "SENTINEL REPLICAS",
    "SENTINEL SENTINELS",
    "SENTINEL CKQUORUM",
    "SENTINEL DEBUG",
    "ACL LIST",
}


def commands(juju: Juju) -> set[str]:
    """Return the names of the commands sent to the cluster."""
    kinds = set()
    for _, _, words in juju.cluster.command_log:
        kind = " ".join(words[:2])
        kinds.add(words[0] if words[0] in ("ROLE", "INFO") else kind)
    return kinds


def staying(juju: Juju) -> list[int]:
    return [n for n in range(juju.size) if n not in juju.gone]


def settle(juju: Juju) -> None:
    """Run update-status on each unit every simulated second until all are active."""
    shown = []
    for _ in range(40):
        shown = [juju.update_status(n).unit_status for n in staying(juju)]
        if all(each == ACTIVE for each in shown):
            return
        juju.cluster.advance(1.0)
    raise AssertionError(f"units did not become active: {shown}")


def refuse(juju: Juju, command: str, reason: str) -> None:
    """Make every node reply to a command with an error."""
    import redis

    def check(_: str, words: tuple[object, ...]) -> None:
        if " ".join(map(str, words)).startswith(command):
            raise redis.ResponseError(reason)

    juju.cluster.before_command = check


def lose_primary(juju: Juju) -> None:
    """Kill the Redis of unit 0, and wait until the Sentinels have promoted unit 1."""
    juju.cluster.kill(host(0), c.REDIS)
    juju.cluster.eventually(lambda: juju.cluster.named == {host(1)}, "the failover completes")
