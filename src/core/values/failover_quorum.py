# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""State of ``failover-quorum``, from the peer databag and from the pod agent's report."""

import json
from dataclasses import asdict, dataclass


@dataclass(frozen=True)
class Activation:
    """Whether ``failover-quorum`` is in effect, as stored by the leader in the peer databag."""

    number: int = 0
    """How many times the option has taken effect. Units ignore quorum state from earlier times."""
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
    """Whether the primary has quorum state on its volume. False until the pod agents first form a
    quorum, and on a new volume."""
    members: tuple[str, ...] = ()
    """The quorum's hosts, a majority of which must confirm a write. Empty until the primary has
    formed the quorum."""
    is_waiting: bool = False
    """The primary rejects writes, because it may be missing some that a majority has confirmed."""
    silent: tuple[str, ...] = ()
    successor: str = ""
    """The host that is about to replace the primary while ``is_waiting`` is set; else empty."""
    unadmitted: tuple[str, ...] = ()
    """Hosts with a new volume, which may not replicate until the unreachable hosts respond."""


@dataclass(frozen=True)
class ForcedFailover:
    at_risk: tuple[str, ...]
    """The hosts that may have confirmed writes which the chosen unit lacks."""
    is_promoted: bool
    """The unit chosen with ``force-failover`` has been observed in the primary role."""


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
        """The ``Activation.number`` for the pod agent; 0 if ``failover-quorum`` is inactive."""
        # During a rollback to a revision without ``failover-quorum``, the peer databag still says
        # that it is on, and a leader of that revision never clears it. Ignore that value.
        is_left_over = self.is_refreshing and not self.is_wanted
        return self.recorded.number if self.recorded.is_on and not is_left_over else 0
