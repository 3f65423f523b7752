# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""State of ``failover-quorum``, from the peer databag and from the pod agent's report."""

from typing import Literal

from core.values.base import AgentReport, Name, Record, Value


class Activation(Record):
    """Whether ``failover-quorum`` is in effect, as stored by the leader in the peer databag."""

    number: int = 0
    """How many times ``failover-quorum`` has been turned on. Units ignore quorum state that was
    saved under a lower number."""
    is_on: bool = False
    since_s: int = 0
    """The Unix time at which it was turned on."""


class QuorumReport(AgentReport):
    primary: str = ""
    has_record: bool = True
    """Whether the primary has saved quorum state on its volume. False if the volume is new, or if
    the pod agents have never formed a quorum."""
    members: tuple[str, ...] = ()
    """The hosts in the quorum. A write is confirmed once a majority of these hosts have it. Empty
    until the primary has formed the quorum."""
    is_waiting: bool = False
    """The primary rejects new writes, because it may lack earlier writes that a majority of the
    units confirmed."""
    silent: tuple[str, ...] = ()
    successor: str = ""
    """The host that is about to replace the primary while ``is_waiting`` is set; else empty."""
    unadmitted: tuple[str, ...] = ()
    """Hosts with a new, empty volume that are not allowed to replicate yet. They must wait until
    the unreachable hosts (listed in ``silent``) respond."""


class Candidate(AgentReport):
    """A unit that ``force-failover`` could promote, with the writes that its vote shows."""

    host: Name
    generation: int
    """The last generation that the unit has joined; 0 if it has no record."""
    has: Literal["unknown", "offset", "all"]
    """The unit's writes of that generation: those up to ``offset``, or all as its primary."""
    offset: int = 0
    at_risk: tuple[str, ...] = ()
    """The hosts that may have confirmed writes which this unit lacks."""


class ForcedFailover(AgentReport):
    is_promoted: bool
    """The unit chosen with ``force-failover`` has been observed in the primary role."""
    at_risk: tuple[str, ...] = ()
    """The hosts that may be ahead of the unit being promoted. Their extra writes could be lost,
    even if those writes were acknowledged."""
    candidates: tuple[Candidate, ...] = ()
    chosen: str = ""
    """In place of a primary that is down, the permitted host with the newest data."""
    obstacle: str = ""
    """Why no Sentinel has accepted the failover."""


class UnsafeFailover(Record):
    """A promotion of a unit that may lack writes, as stored in a unit's peer databag."""

    time_s: int = 0
    awaited: str = ""
    """The primary that the charm has given up on. While it keeps its role, nothing is lost."""


class QuorumView(Value):
    is_wanted: bool = False
    """The ``failover-quorum`` option is enabled."""
    recorded: Activation = Activation()
    report: QuorumReport | None = None
    unreachable: tuple[str, ...] = ()
    """Before the first election, the hosts whose Redis answers, but whose port for votes drops
    connections."""
    unsafe_failovers: tuple[UnsafeFailover, ...] = ()
    """The last one that each unit has ordered."""

    @property
    def activation(self) -> int:
        """How many times ``failover-quorum`` has been turned on, or 0 while it is off."""
        return self.recorded.number if self.recorded.is_on else 0
