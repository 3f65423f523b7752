# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""State of ``failover-quorum``: the leader's record and the pod agent's report."""

import json
from dataclasses import asdict, dataclass


@dataclass(frozen=True)
class Activation:
    """The leader's record of whether ``failover-quorum`` is in effect."""

    number: int = 0
    """Incremented on each activation, which invalidates the units' stored quorum state."""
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
    """False if the quorum protocol has not started, or the primary has a new volume."""
    members: tuple[str, ...] = ()
    """The hosts of which a majority must confirm a write; empty before the first generation."""
    is_waiting: bool = False
    """The primary may lack confirmed writes, and refuses writes."""
    silent: tuple[str, ...] = ()
    successor: str = ""
    """The host that is about to replace a waiting primary, automatically or by force."""
    unadmitted: tuple[str, ...] = ()
    """Hosts with a new volume, which may not replicate until the unreachable hosts respond."""


@dataclass(frozen=True)
class ForcedFailover:
    at_risk: tuple[str, ...]
    """The hosts that may have confirmed writes which the chosen unit lacks."""
    is_promoted: bool
    """The chosen unit was seen as the primary."""


@dataclass(frozen=True)
class QuorumView:
    is_wanted: bool = False
    """The ``failover-quorum`` option is enabled."""
    recorded: Activation = Activation()
    report: QuorumReport | None = None
    is_refreshing: bool = False
    """This unit runs a revision that not all units run yet."""

    @property
    def activation(self) -> int:
        """The activation number for the pod agent, or 0 if the option is not in effect."""
        # A rollback to a revision without the option leaves the record on, and a leader of that
        # revision never turns it off.
        is_left_over = self.is_refreshing and not self.is_wanted
        return self.recorded.number if self.recorded.is_on and not is_left_over else 0
