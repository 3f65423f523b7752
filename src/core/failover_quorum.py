# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The option ``failover-quorum``: when it applies, and what the primary's pod agent reports."""

import json
from dataclasses import asdict, dataclass


@dataclass(frozen=True)
class Activation:
    """The leader's record of whether the option applies."""

    number: int = 0
    """Grows each time that it begins to apply, which voids what the units have stored for it."""
    is_on: bool = False

    def encode(self) -> str:
        return json.dumps(asdict(self), sort_keys=True)

    @classmethod
    def decode(cls, text: str) -> "Activation":
        return cls(**json.loads(text or "{}"))


@dataclass(frozen=True)
class QuorumReport:
    primary: str
    has_record: bool = True
    """False: the rule has not begun, or the primary has a new volume."""
    members: tuple[str, ...] = ()
    """The hosts among which a majority confirms a write; empty: no generation has begun."""
    is_waiting: bool = False
    """The primary may lack confirmed writes, and refuses writes."""
    silent: tuple[str, ...] = ()
    successor: str = ""
    """The host that is about to replace a waiting primary, by evidence or by force."""
    unadmitted: tuple[str, ...] = ()
    """Hosts with a new volume that may not replicate until silent ones answer."""


@dataclass(frozen=True)
class ForcedFailover:
    at_risk: tuple[str, ...]
    """The hosts that may have confirmed writes which the chosen unit lacks."""
    is_promoted: bool
    """The chosen unit was seen as the primary."""


@dataclass(frozen=True)
class QuorumView:
    is_wanted: bool = False
    """The option is true."""
    recorded: Activation = Activation()
    report: QuorumReport | None = None
    is_refreshing: bool = False
    """This unit runs a revision that not all units run yet."""

    @property
    def activation(self) -> int:
        """The number for the pod agent; 0: the option does not apply."""
        # A rollback to a revision without the option leaves the record on, and a leader of that
        # revision never turns it off.
        is_left_over = self.is_refreshing and not self.is_wanted
        return self.recorded.number if self.recorded.is_on and not is_left_over else 0
