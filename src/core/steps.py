# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The steps of a plan. Steps are logged, so secret fields must be ``Hidden``."""

from collections.abc import Iterator, Mapping

import messages
from core.values.base import Value


class Step(Value):
    aborts_plan = False
    """Whether to skip the remaining steps if this step fails."""
    is_awaited = False
    """Whether a related application is waiting for the data that this step publishes. The hook
    should then end soon, because Juju delivers relation data only after the hook ends."""
    needs_next_pass = False
    """Whether the reconcile loop must run again after this step, even if the hook is out of time.
    Set if the start of Redis waits for the step, or if its result is kept only in memory."""


class LeaderStep(Step):
    """A step that only the leader may plan."""


class Requeue(Step):
    """Reconcile again shortly, in this hook or in one triggered by a Pebble notice."""

    reason: str


LOCAL_REASONS = frozenset(
    {messages.WHY_NO_ANSWER, messages.LOADING, messages.WHY_NOT_SERVING, messages.WHY_NOT_COMPLETE}
)
"""Reasons to wait that concern only this pod. The pod agent polls the local Redis and Sentinel,
and triggers a hook early if they recover."""


class SetAppData(LeaderStep):
    """Set a key in the peer application databag; an empty value removes it."""

    key: str
    text: str


class SetUnitData(Step):
    key: str
    text: str


class InstallAgent(Step):
    """Copy the pod agent into a container. The charm needs the agent to inspect the image."""

    needs_next_pass = True
    container: str


class WriteFiles(Step):
    container: str


class ChownVolume(Step):
    """Give the Redis user the files that it cannot access, such as those copied in by root."""


class WriteSentinelConf(Step):
    """Write this unit's initial ``sentinel.conf``, replacing any left by another application."""

    needs_next_pass = True
    primary: str


class RenewSentinel(Step):
    """Restart Sentinel with a new ``sentinel.conf`` that monitors another primary."""

    primary: str


class ClaimVolume(Step):
    """After an adoption, give the volume this unit's mark and a new ``sentinel.conf``."""

    aborts_plan = True
    needs_next_pass = True
    primary: str
    keeps_data: bool


class AllowEmptyPrimary(Step):
    """Allow the pod agent to start a primary without data, to bootstrap the application."""


class PermitRepair(Step):
    """Allow the pod agent to truncate the corrupt tail of the AOF."""

    bytes: int


class StartService(Step):
    container: str
    service: str


class StopService(Step):
    container: str
    service: str


class RestartRedis(Step):
    """Restart the Redis of this unit, after a handover if it is primary."""

    rewrites_aof: bool = False
    """Restart only after a rewrite, so that the AOF contains no commands for deleted keys."""


class ShutDown(Step):
    keeps_state: bool = False
    """Keep Sentinel's state on the volume, for a later scale-up from zero."""


class SetRedis(Step):
    host: str
    name: str
    value: str


class SetSentinel(Step):
    host: str
    name: str
    value: str


class SetQuorum(LeaderStep):
    host: str
    quorum: int


class ResetSentinel(LeaderStep):
    """Run SENTINEL RESET to forget removed nodes, then wait until live nodes are rediscovered."""

    host: str
    replicas: int
    others: int


class Handover(Step):
    """Move the primary role to the best of ``targets`` without losing a write."""

    source: str
    targets: tuple[str, ...]


class AllowPromotion(LeaderStep):
    """As a last resort, let Sentinel promote the best of ``hosts``, though it has not synced."""

    hosts: tuple[str, ...]


class AllowDepartingPromotion(Step):
    """Like ``AllowPromotion``, but for departing replicas, and not limited to the leader."""

    hosts: tuple[str, ...]


class SentinelFailover(Step):
    """Make a Sentinel promote the best of ``hosts`` without a vote, if that one is eligible."""

    hosts: tuple[str, ...]


class PublishUnitData(Step):
    """Update this unit's databag in a relation; an empty value removes its key."""

    is_awaited = True
    endpoint: str
    relation: int
    values: tuple[tuple[str, str], ...]

    def __str__(self) -> str:
        """Leave the values out of the log; some are long."""
        keys = ", ".join(key for key, _ in self.values)
        return f"{type(self).__name__}({self.endpoint}:{self.relation}, {keys})"


class PublishAppData(PublishUnitData, LeaderStep):
    """Update this application's databag in a relation."""


class _Databags(Value, kw_only=True):
    """The keyword-only fields of ``RelationView``; msgspec sets that for a whole class."""

    unit_data: Mapping[str, str] = {}
    app_data: Mapping[str, str] = {}
    """This application's databag. Collected only on the leader."""


class RelationView(_Databags):
    """A relation with another application, and this charm's databags in it."""

    id: int


def publish_unit_data(
    endpoint: str, relation: RelationView, wanted: Mapping[str, str]
) -> Iterator[PublishUnitData]:
    """Yield a step that publishes the values that differ from the databag."""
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
