# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A seeded sequence of configurations that covers every pair of values early."""

import itertools
import random
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass
from typing import Any

from lab import server_image

_OTHER_IMAGES = ("redis-7.2", "redis-8.8", "valkey-8.1", "valkey-9", "charmed-redis")
_FIRST_IMAGE = (
    server_image.stand_in()
    if server_image.selected() in _OTHER_IMAGES
    else server_image.selected()
)
VALUES: Mapping[str, tuple[Any, ...]] = {
    "image": (_FIRST_IMAGE, *_OTHER_IMAGES),
    "units": (1, 2, 3, 5),
    "persistence": ("fast", "durable", "none"),
    "tls": ("off", "on", "mutual", "partial"),
    "quorum": (False, True),
    "continuous_backup": (False, True),
    "trust": (False, True),
    "juju": ("3.6", "4.0"),
}
"""The values of each field of ``Configuration``."""
JUJU_SETTINGS: Mapping[str, Mapping[str, Any]] = {
    "3.6": {"juju_version": "3.6.25"},
    "4.0": {"juju_version": "4.0.18", "departed": "late", "new_volumes": True},
}
"""The lab settings that emulate each version of Juju."""
QUORUM_UNITS = 3
PLAIN_CLIENT = "counter"

type Pair = tuple[tuple[str, Any], tuple[str, Any]]


@dataclass(frozen=True)
class Configuration:
    """How an application is deployed.

    ``tls`` is ``mutual`` if clients need a certificate, and ``partial`` if PLAIN_CLIENT gets none.
    """

    image: str
    units: int
    persistence: str
    tls: str
    quorum: bool
    continuous_backup: bool
    trust: bool
    juju: str

    def __str__(self) -> str:
        return " ".join(f"{name}={value}" for name, value in asdict(self).items())

    @property
    def options(self) -> dict[str, Any]:
        """The charm options that follow from this configuration."""
        return {
            "persistence": self.persistence,
            "enable-tls": self.tls != "off",
            "tls-auth-clients": self.tls == "mutual",
            "applications-without-tls": PLAIN_CLIENT if self.tls == "partial" else "",
            "failover-quorum": self.quorum,
            "continuous-backup": self.continuous_backup,
        }

    @property
    def has_quorum(self) -> bool:
        """Whether ``failover-quorum`` is on and can take effect."""
        return self.quorum and self.units >= QUORUM_UNITS and self.persistence != "none"

    @property
    def pairs(self) -> frozenset[Pair]:
        return frozenset(itertools.combinations(vars(self).items(), 2))


ALL = tuple(itertools.starmap(Configuration, itertools.product(*VALUES.values())))
ALL_PAIRS = frozenset[Pair]().union(*(each.pairs for each in ALL))


def configurations(seed: int) -> Iterator[Configuration]:
    """Yield configurations endlessly; each covers as many new pairs as possible.

    Among equals, one in which ``failover-quorum`` takes effect is preferred: that needs three
    values at once, so pairs alone would rarely have it.
    """
    rng = random.Random(f"{seed}/configurations")
    while True:
        uncovered = set(ALL_PAIRS)
        while uncovered:
            shuffled = rng.sample(ALL, len(ALL))
            best = max(shuffled, key=lambda each: (len(each.pairs & uncovered), each.has_quorum))
            uncovered -= best.pairs
            yield best
