# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""State of a standby and its source; see docs/contribute/design/standby-protocol.md."""

import enum
from typing import Annotated

from msgspec import Meta, field

from core.values.base import AgentReport, Hidden, Record, Value


def is_read_only_epoch(epoch: int) -> bool:
    """Whether a standby epoch is odd, which means that the application is read-only.

    The epoch is a counter that grows whenever the application becomes a standby or is promoted.
    """
    return epoch % 2 == 1


class Order(Record):
    """The leader's request that this application replicate from an external Redis.

    The request is valid only while the peer databag has the same standby epoch.
    """

    standby_epoch: int = field(name="term")
    secret: str
    """The value of the option ``replicate-from``."""
    confirmed: str
    """The ``run_id`` of the external Redis that the charm checked. A full sync from that server is
    allowed to overwrite this application's data."""
    replaces_data: bool = False
    """The operator has agreed to overwrite this application's data with the source's data."""
    saves: bool = False
    """Whether to back up this application's data before replication overwrites it."""
    fenced_s: float = field(name="held_s", default=0.0)
    """The Unix time at which the leader saw that this application had stopped accepting writes,
    or 0 if it has not seen that yet. A backup that started earlier may lack the last writes."""
    is_ready: bool = False
    """The pod agent may start replicating."""


class Source(Value, rename="camel"):
    """The external Redis server that a standby application replicates from.

    Addresses have the form ``host:port``, or ``[address]:port`` for IPv6.
    """

    address: str = ""
    """The address of the source; empty if it is discovered through Sentinel."""
    sentinels: tuple[str, ...] = ()
    primary_name: str = ""
    replicas: tuple[str, ...] = ()
    """The addresses of the source's replicas, if the source runs this charm."""
    user: str = ""
    """The ACL user to log in as; empty for the ``default`` user."""
    password: Hidden[str] = ""
    sentinel_user: str = ""
    sentinel_password: Hidden[str] = ""
    tls: bool = False
    authorities: Hidden[str] = ""
    """The CAs to trust, in PEM format. If empty, the public CAs and the image's CAs are used."""
    cert: Hidden[str] = ""
    key: Hidden[str] = ""

    @property
    def name(self) -> str:
        """The source's name in status messages."""
        return self.address or f"{self.primary_name} at {self.sentinels[0]}"


class AgentSource(Source):
    """The external Redis to replicate from, as passed to the pod agent in ``cluster.json``."""

    id: str = ""
    """An ID of these connection settings. The pod agent copies the ID into its report."""
    standby_epoch: int = 0
    """A value of 0 tells the pod agent to check the source without replicating from it."""
    confirmed_run_id: str = ""
    is_former: bool = False
    """This application was promoted and no longer replicates. The pod agent only checks whether
    the former source still accepts writes."""


class Link(enum.StrEnum):
    """State of the replication link from the source to the standby's primary."""

    DOWN = "down"
    COPYING = "copying"
    UP = "up"


class SourceReport(AgentReport):
    """The pod agent's latest report on replication from an external Redis (the source)."""

    id: str
    standby_epoch: int = field(name="term")
    link: Link = Link.DOWN
    problem: str = ""
    """Why replication from the source is impossible; empty if it is possible."""
    is_transient: bool = field(name="mayPass", default=False)
    """The problem may be transient."""
    has_diverged: bool = field(name="isEmptied", default=False)
    """Replication is refused, because the source may lack writes that this application has."""
    failure: str = ""
    """A replicated command that failed on this standby. After such a failure, the standby's data
    no longer matches the source."""
    warning: str = ""
    """A condition that may break replication later."""
    accepts_writes: bool = False
    """The former source still accepts writes after this application's promotion."""
    run_id: Annotated[str, Meta(pattern=r"(?a)^\w{0,64}\Z")] = ""
    lag_bytes: int = 0
    in_sync_s: int = field(name="inSync", default=0)
    """The Unix time up to which the standby has all of the source's writes, or 0 if unknown."""


class SourceFence(enum.StrEnum):
    """How writes to the source Redis were stopped before its standby was promoted."""

    NONE = "none"
    SELF_FENCED = "yielded"
    GUARDED = "guarded"
    PAUSED = "paused"
    PARTLY_GUARDED = "partly-guarded"
    QUIET = "quiet"

    @property
    def stops_all_writes(self) -> bool:
        return self in (SourceFence.SELF_FENCED, SourceFence.GUARDED, SourceFence.PAUSED)


class StandbyPromotion(AgentReport):
    standby_epoch: int
    fence: SourceFence
    skipped: str
    """Why a forced promotion may have lost writes; empty if the standby had caught up."""
    accepts_writes: bool
    """The primary accepts writes."""
    checked_s: int = field(name="verifiedAt", default=0)
    """The Unix time at which the pod agent confirmed that the source had no new writes. The value
    is 0 if a forced promotion skipped the check."""


class StandbyView(Value):
    epoch: int = 0
    """Counts the application's switches between writable and read-only. Odd means read-only."""
    order: Order | None = None
    secret: str = ""
    """The value of the option ``replicate-from``."""
    source: Source | None = None
    """The Redis server to replicate from. The charm reads it from the last valid revision of the
    ``replicate-from`` secret."""
    problem: str | None = None
    """Why the secret is invalid."""
    report: SourceReport | None = None
    has_new_revision: bool = False
    """The secret has a valid revision that this unit does not track yet."""
