# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Details of the current event that decisions need but cannot read from Juju or Redis."""

from core.values.base import Value


class Trigger(Value):
    """The base of all triggers."""


class Routine(Trigger):
    """An event that needs no special handling."""


class Departure(Trigger):
    host: str | None
    """The departing host, possibly this unit's; None if Juju does not name the unit."""


class Stop(Trigger):
    """The stop hook of a terminating pod, or the last hook of a removed unit."""


class Switchover(Trigger):
    target: str | None
    """The new primary; None for any eligible replica."""


class Overview(Trigger):
    """An action that needs the state of all units."""
