# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What an application knows of its source, as values; see docs/explanation/following.md."""

import enum
import json
from dataclasses import asdict, dataclass, field, fields

from core.source import Source


def holds_writes(term: int) -> bool:
    """Whether every Redis refuses writes in a term."""
    return term % 2 == 1


@dataclass(frozen=True)
class Order:
    """The leader's record that the application follows the source of a secret, in one term."""

    term: int
    secret: str
    """The value of the option ``replicate-from``."""
    confirmed: str
    """The run ID of the source that was checked. Its data may replace that of the application."""
    replaces_data: bool = False
    """The operator has agreed to lose the data of the application."""
    saves: bool = False
    """They go into a backup first."""
    held_s: float = 0.0
    """Since when the writes are held for that backup; 0: not yet."""
    is_ready: bool = False
    """The pod agent may begin."""

    def encode(self) -> str:
        return json.dumps(asdict(self), sort_keys=True)

    @classmethod
    def decode(cls, text: str) -> "Order | None":
        """Fields of a later revision are left out."""
        if not text:
            return None
        found = json.loads(text)
        return cls(**{each.name: found[each.name] for each in fields(cls) if each.name in found})


@dataclass(frozen=True)
class AgentSource(Source):
    """A source as the pod agent gets it."""

    id: str = ""
    """Changes with the source, and comes back in its report."""
    term: int = 0
    """In which the application follows; 0: the source is only checked."""
    confirmed: str = ""
    is_former: bool = False
    """The application was promoted, so the source is only watched for writes."""


class Link(str, enum.Enum):
    """From the source to the primary of this application."""

    DOWN = "down"
    COPYING = "copying"
    UP = "up"


@dataclass(frozen=True)
class SourceReport:
    """What the pod agent has last seen of a source."""

    id: str
    term: int
    link: Link = Link.DOWN
    problem: str = ""
    """Why the source cannot be followed; empty: it can."""
    may_pass: bool = False
    """That problem may end without the operator."""
    is_emptied: bool = False
    """The source is refused, since it may lack writes that this application has."""
    failure: str = ""
    """A replicated command that has failed, so that the data differs from that of the source."""
    warning: str = ""
    """What may go wrong later."""
    accepts_writes: bool = False
    """The source does, although this application was promoted."""
    run_id: str = ""
    lag_bytes: int = 0
    in_sync_s: int = 0
    """The primary has all writes until then, in seconds since 1970; 0: not known."""


class Hold(str, enum.Enum):
    """How the writes of a source were stopped for a promotion."""

    NONE = "none"
    YIELDED = "yielded"
    GUARDED = "guarded"
    PAUSED = "paused"
    PARTLY_GUARDED = "partly-guarded"
    QUIET = "quiet"

    @property
    def stops_all_writes(self) -> bool:
        return self in (Hold.YIELDED, Hold.GUARDED, Hold.PAUSED)


@dataclass(frozen=True)
class Promotion:
    term: int
    hold: Hold
    skipped: str
    """Why a forced promotion may have lost writes; empty: it has the last one."""
    serves: bool
    """The primary accepts writes."""
    checked_s: int = field(default=0, compare=False)
    """The source took no other write until then, in seconds since 1970; 0 with ``skipped``."""


@dataclass(frozen=True)
class FollowingView:
    term: int = 0
    """The latest that the leader has recorded."""
    order: Order | None = None
    secret: str = ""
    """The value of the option ``replicate-from``."""
    source: Source | None = None
    """The last valid content of that secret."""
    problem: str | None = None
    """What is wrong with the secret."""
    report: SourceReport | None = None
