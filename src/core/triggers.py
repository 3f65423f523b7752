# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Details of the current event that decisions need but cannot read from Juju or Redis."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Routine:
    """An event that needs no special handling."""


@dataclass(frozen=True)
class Departure:
    host: str | None
    """The departing host, possibly this unit's; None if Juju does not name the unit."""


@dataclass(frozen=True)
class Stop:
    """The stop hook of a terminating pod, or the last hook of a removed unit."""


@dataclass(frozen=True)
class Switchover:
    target: str | None
    """The new primary; None for any eligible replica."""


@dataclass(frozen=True)
class Overview:
    """An action that needs the state of all units."""


Trigger = Routine | Departure | Stop | Switchover | Overview
