# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""The context of one hook: the Juju model, both containers and intermediate results."""

import logging
import re
from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import Protocol

import ops
from ops import hookcmds

import constants as c
from context.peers import Hosts, Peers, UnitPlan, planned_units
from core.acl_policy.acl import Credentials
from core.parsers.options import Options
from core.state import ClusterState
from core.steps import RelationView, Step
from core.values.base import Value
from core.values.exposure import ExternalReport
from core.values.pod import Image
from core.values.server_setup import CheckResult
from workload.agent import PodAgent
from workload.container import Workload

logger = logging.getLogger(__name__)


class Memory(Protocol):
    """State kept between hooks, because it cannot be read back from Juju or Redis.

    The state is lost when the pod is replaced.
    """

    removed: str
    """The secret revision that was removed last."""
    given: dict[str, str]
    """The Redis settings applied so far (``ClusterState.applied_settings``)."""
    granted: dict[str, float]
    """Maps each secret label to the ``time.monotonic()`` of the secret's latest grant."""


class StoreLibrary(Protocol):
    """The part of the object storage library that the charm uses."""

    def fetch_relation_data(self) -> Mapping[int, Mapping[str, str]]: ...


class FailedHandover(Value):
    primary: str | None
    """The host that was the primary when the handover was attempted."""
    cause: str


class Hook:
    """Per-hook context. Only ``memory`` outlives the hook."""

    is_removed = False
    """The current event announces this unit's removal."""
    has_shut_down = False
    queried_s: float | None = None
    """The ``time.monotonic()`` at which the loop last queried Redis and Sentinel."""
    drops_votes: Mapping[str, bool] = {}
    """For each host that this hook has probed, whether its port for votes drops connections."""
    first_state: ClusterState | None = None
    """The cluster state at the start of the hook.

    If the hook fails, Juju reverts the databags to their values in this state.
    """
    state: ClusterState | None = None
    """The cluster state after reconciliation, from which the charm computes its statuses. None if
    this hook did not run the reconcile loop."""
    credentials: Credentials | None = None
    """The credentials at the start of the hook.

    If this hook updates the secret, the new credentials are in ``credentials_written``.
    """
    credentials_written: Credentials | None = None
    failed_handover: FailedHandover | None = None
    refused: str | None = None
    external_report: ExternalReport | None = None

    def __init__(self, charm: ops.CharmBase, memory: Memory):
        self.charm, self.model = charm, charm.model
        self.memory = memory
        self.context = ops.JujuContext.from_environ()
        self.hosts = Hosts(charm.app.name, charm.model.name)
        self.host = self.hosts.of(charm.unit.name)
        redis, sentinel = charm.unit.get_container(c.REDIS), charm.unit.get_container(c.SENTINEL)
        self.redis, self.redis_agent = Workload(redis), PodAgent(redis)
        self.sentinel, self.sentinel_agent = Workload(sentinel), PodAgent(sentinel)
        self.images: dict[str, Image] = {}
        """The inspected images, by container."""
        self.setup_checks: dict[Step, CheckResult] = {}
        """The result of each ``CheckSetup`` step that this hook has executed."""
        self.stores: dict[str, StoreLibrary] = {}
        """The requirer of each related object store, by store kind."""

    @property
    def version(self) -> str:
        """The charm's version number and source digest, as ``N+DIGEST``; empty if not packed."""
        file = self.charm.charm_dir / "version"
        return file.read_text().strip() if file.exists() else ""

    @property
    def charmhub_revision(self) -> int | None:
        # No hook tool names the revision. Juju writes the charm's URL into this file.
        file = self.charm.charm_dir / ".juju-charm"
        found = re.fullmatch(r"ch:.*-(\d+)", file.read_text().strip()) if file.exists() else None
        return int(found[1]) if found else None

    @cached_property
    def volume(self) -> Path | None:
        """The storage mount point; None until Juju knows it."""
        try:
            return next((each.location for each in self.model.storages[c.STORAGE]), None)
        except ops.ModelError as e:
            # Juju 4.0 lists a new unit's storage before it has recorded the mount point.
            logger.info("The volume cannot be located: %s", e)
            return None

    @cached_property
    def units(self) -> UnitPlan | None:
        """The units that Juju's goal-state lists; None if the goal-state command fails."""
        try:
            return planned_units()
        except hookcmds.Error as e:
            logger.warning("Juju does not list the units: %s", e)
            return None

    def added_endpoints(self) -> frozenset[str]:
        """Return the endpoints that have been related since this hook first read goal-state."""
        if self.units is None or self.units.related is None:
            return frozenset()
        try:
            return frozenset(hookcmds.goal_state().relations) - self.units.related
        except hookcmds.Error as e:
            logger.warning("Juju does not list the relations: %s", e)
            return frozenset()

    def container(self, name: str) -> Workload:
        return self.redis if name == self.redis.name else self.sentinel

    def agent(self, container: str) -> PodAgent:
        return self.redis_agent if container == c.REDIS else self.sentinel_agent

    def any_agent(self, state: ClusterState) -> PodAgent:
        """Return an up-to-date pod agent, for commands that work in either container."""
        return self.sentinel_agent if state.pod.sentinel.current else self.redis_agent

    @cached_property
    def certificate(self):
        # Imported lazily: only applications with TLS need cryptography.
        from context.certificates import UnitCertificate

        return UnitCertificate(self.model)

    @cached_property
    def peers(self) -> Peers:
        return Peers(self.model, self.hosts)

    @cached_property
    def options(self) -> Options:
        defaults = {name: option.default for name, option in self.charm.meta.config.items()}
        return Options(self.charm.config, self.peers.options, defaults)

    def relations(self, endpoint: str) -> Sequence[ops.Relation]:
        """Return an endpoint's relations.

        To save a Juju call, the lookup is skipped if goal-state shows the endpoint as unrelated.
        """
        related = self.units.related if self.units else None
        # goal-state may omit a relation during that relation's first and last hook.
        is_own = self.context.relation_name == endpoint
        known = related is None or is_own or endpoint in related
        return self.model.relations[endpoint] if known else ()

    def published(self, endpoint: str) -> tuple[RelationView, ...]:
        """Return an endpoint's relations with this charm's databags."""
        unit, app = self.model.unit, self.model.app
        return tuple(
            RelationView(
                relation.id,
                unit_data=dict(relation.data[unit]),
                app_data=dict(relation.data[app]) if unit.is_leader() else {},
            )
            for relation in self.relations(endpoint)
        )
