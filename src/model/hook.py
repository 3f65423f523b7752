# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What one hook works with: the model, both containers, and what it has done so far."""

import logging
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Protocol

import ops
from ops import hookcmds

import constants as c
from core.acl import Credentials
from core.options import Options
from core.pod import Image
from core.state import ClusterState
from core.steps import RelationView
from model.peers import Hosts, Peers, UnitPlan, planned_units
from workload.agent import PodAgent
from workload.container import Workload

logger = logging.getLogger(__name__)


class Memory(Protocol):
    """What a unit stores because it cannot be asked for. It is lost with the pod."""

    removed: str
    """The secret revision that was removed last."""
    given: dict[str, str]
    """``ClusterState.applied_settings``."""
    granted: dict[str, float]
    """When ``app_secrets`` granted a secret, by label, in monotonic time."""


class StoreLibrary(Protocol):
    """What the charm uses of the library for a relation with an object store."""

    def fetch_relation_data(self) -> Mapping[int, Mapping[str, str]]: ...


@dataclass(frozen=True)
class FailedHandover:
    primary: str | None
    """The host that was to be replaced."""
    cause: str


class Hook:
    """Nothing of it outlives the hook but ``memory``."""

    is_removed = False
    """Its event says that Juju removes this unit."""
    has_shut_down = False
    first_state: ClusterState | None = None
    """If the hook fails, Juju drops what it has recorded since this state."""
    state: ClusterState | None = None
    """The last state, from which the statuses follow; None: the event did not need one."""
    credentials: Credentials | None = None
    """As they were when the hook began: what it writes counts only if it succeeds."""
    credentials_written: Credentials | None = None
    failed_handover: FailedHandover | None = None
    refused: str | None = None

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
        """By container."""
        self.stores: dict[str, StoreLibrary] = {}
        """By kind: the libraries of the relations with object stores."""

    @property
    def version(self) -> str:
        """The digest of the charm's source, as charmcraft.yaml writes it; empty: not packed."""
        file = self.charm.charm_dir / "version"
        return file.read_text().strip() if file.exists() else ""

    @property
    def volume(self) -> Path | None:
        """None: Kubernetes has mounted it, but Juju does not list it yet."""
        return next((each.location for each in self.model.storages[c.STORAGE]), None)

    @cached_property
    def units(self) -> UnitPlan | None:
        """None: goal-state fails."""
        try:
            return planned_units()
        except hookcmds.Error as e:
            logger.warning("Juju does not list the units: %s", e)
            return None

    def container(self, name: str) -> Workload:
        return self.redis if name == self.redis.name else self.sentinel

    def agent(self, container: str) -> PodAgent:
        return self.redis_agent if container == c.REDIS else self.sentinel_agent

    def any_agent(self, state: ClusterState) -> PodAgent:
        """Return a pod agent with the current settings, for what it can do in either container."""
        return self.sentinel_agent if state.pod.sentinel.current else self.redis_agent

    @cached_property
    def certificate(self):
        # It brings packages for cryptography, which an application without TLS does not need.
        from model.certificates import UnitCertificate

        return UnitCertificate(self.model)

    @cached_property
    def peers(self) -> Peers:
        return Peers(self.model, self.hosts)

    @cached_property
    def options(self) -> Options:
        defaults = {name: option.default for name, option in self.charm.meta.config.items()}
        return Options(self.charm.config, self.peers.options, defaults)

    def relations(self, endpoint: str) -> Sequence[ops.Relation]:
        """Return the relations of an endpoint. goal-state says whether there are any."""
        related = self.units.related if self.units else None
        # goal-state need not list a relation in the first and the last hook of it.
        is_own = self.context.relation_name == endpoint
        known = related is None or is_own or endpoint in related
        return self.model.relations[endpoint] if known else ()

    def published(self, endpoint: str) -> tuple[RelationView, ...]:
        """Return the same with our side of their databags."""
        unit, app = self.model.unit, self.model.app
        return tuple(
            RelationView(
                relation.id,
                unit_data=dict(relation.data[unit]),
                app_data=dict(relation.data[app]) if unit.is_leader() else {},
            )
            for relation in self.relations(endpoint)
        )
