# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The steps of a plan, as values. They are logged, so a password in one is ``repr=False``."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

import messages


class Step:
    leader_only = False
    aborts_plan = False
    """If it fails, the rest of the plan is skipped."""
    is_awaited = False
    """Another application waits for it, and gets it when the hook has ended."""


@dataclass(frozen=True)
class Requeue(Step):
    """Wait, and decide again in a moment: in this hook, or in one that a notice brings."""

    reason: str


SEEN_HERE = frozenset(
    {messages.WHY_NO_ANSWER, messages.LOADING, messages.WHY_NOT_SERVING, messages.WHY_NOT_COMPLETE}
)
"""The reasons whose end shows in the pod itself."""


@dataclass(frozen=True)
class SetAppData(Step):
    """Write a key of the peer relation for the application; an empty text removes it."""

    leader_only = True
    key: str
    text: str


@dataclass(frozen=True)
class SetUnitData(Step):
    key: str
    text: str


@dataclass(frozen=True)
class InstallAgent(Step):
    """Copy the pod agent into a container, so that the next pass can inspect its image."""

    container: str


@dataclass(frozen=True)
class WriteFiles(Step):
    container: str


@dataclass(frozen=True)
class WriteSentinelConf(Step):
    """Write the first ``sentinel.conf`` of this unit, in place of one of another application."""

    primary: str


@dataclass(frozen=True)
class RenewSentinel(Step):
    """Restart Sentinel with a new ``sentinel.conf`` that names another primary."""

    primary: str


@dataclass(frozen=True)
class AllowEmptyPrimary(Step):
    """Let the guarded start make an empty primary: the first one of a new application."""


@dataclass(frozen=True)
class PermitRepair(Step):
    """Let the guarded start cut off the damaged end of this unit's append-only file."""

    bytes: int


@dataclass(frozen=True)
class StartService(Step):
    container: str
    service: str


@dataclass(frozen=True)
class StopService(Step):
    container: str
    service: str


@dataclass(frozen=True)
class RewriteLog(Step):
    """Rewrite the append-only file of this unit, so that it has no commands of deleted keys."""

    aborts_plan = True


@dataclass(frozen=True)
class RestartRedis(Step):
    """Restart the Redis of this unit, after a handover if it is primary."""


@dataclass(frozen=True)
class ShutDown(Step):
    keeps_state: bool = False
    """Keep Sentinel's state on the volume, since the application may come back from it."""


@dataclass(frozen=True)
class SetRedis(Step):
    host: str
    name: str
    value: str


@dataclass(frozen=True)
class SetSentinel(Step):
    host: str
    name: str
    value: str


@dataclass(frozen=True)
class SetQuorum(Step):
    leader_only = True
    host: str
    quorum: int


@dataclass(frozen=True)
class ResetSentinel(Step):
    """Have one Sentinel forget the nodes that left, and wait until it has found the others."""

    leader_only = True
    host: str
    replicas: int
    others: int


@dataclass(frozen=True)
class Handover(Step):
    """Move the primary role to a replica without losing a write."""

    source: str
    target: str


@dataclass(frozen=True)
class AllowPromotion(Step):
    """Let Sentinel promote a replica that has not been in sync: the last resort."""

    leader_only = True
    host: str


@dataclass(frozen=True)
class ForceFailover(Step):
    """Have the Sentinel of a host promote a replica of its choice, without a vote."""

    host: str


@dataclass(frozen=True)
class PublishUnitData(Step):
    """Write into the databag of this unit in a relation; an empty value removes its key."""

    is_awaited = True
    endpoint: str
    relation: int
    values: tuple[tuple[str, str], ...]

    def __str__(self) -> str:
        """Leave the values out of the log; some are long."""
        keys = ", ".join(key for key, _ in self.values)
        return f"{type(self).__name__}({self.endpoint}:{self.relation}, {keys})"


class PublishAppData(PublishUnitData):
    """Write into the databag of this application in a relation."""

    leader_only = True


@dataclass(frozen=True)
class RelationView:
    """A relation with another application, and what has been published there."""

    id: int
    unit_data: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    app_data: Mapping[str, str] = field(default_factory=dict, kw_only=True)
    """Leader only."""


def publish_unit_data(
    endpoint: str, relation: RelationView, wanted: Mapping[str, str]
) -> Iterator[PublishUnitData]:
    """Publish those of the wanted values that the databag lacks."""
    if changes := _changes(relation.unit_data, wanted):
        yield PublishUnitData(endpoint, relation.id, changes)


def publish_app_data(
    endpoint: str, relation: RelationView, wanted: Mapping[str, str]
) -> Iterator[PublishAppData]:
    if changes := _changes(relation.app_data, wanted):
        yield PublishAppData(endpoint, relation.id, changes)


def _changes(
    published: Mapping[str, str], wanted: Mapping[str, str]
) -> tuple[tuple[str, str], ...]:
    changed = {key: text for key, text in wanted.items() if published.get(key, "") != text}
    return tuple(sorted(changed.items()))
