# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What only the event knows, and so is passed on with the state."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Routine:
    """An event that adds nothing to the state."""


@dataclass(frozen=True)
class Departure:
    host: str | None
    """May be this unit's own; None: Juju does not name the unit."""


@dataclass(frozen=True)
class Stop:
    """The stop hook of a pod that ends, or the last hook of a removed unit."""


@dataclass(frozen=True)
class Switchover:
    target: str | None
    """The new primary; None: any replica that can be promoted."""


@dataclass(frozen=True)
class Overview:
    """An action that shows all units and changes nothing."""


Trigger = Routine | Departure | Stop | Switchover | Overview
