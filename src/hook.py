# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""What one hook works with."""

import logging
from collections.abc import Sequence
from functools import cached_property
from pathlib import Path
from typing import Any, Protocol

import ops
from ops import hookcmds

import constants as c
from acl import Credentials
from peers import Hosts, Peers, UnitPlan, planned_units
from state import ClusterState, Image
from steps import RelationView
from workload import Workload

logger = logging.getLogger(__name__)


class Memory(Protocol):
    """What a unit stores because it cannot be asked for. It is lost with the pod."""

    removed: str
    """The secret revision that was removed last."""
    given: dict[str, str]
    """``ClusterState.given``."""
    granted: dict[str, float]
    """When ``app_secrets`` granted a secret, by label, in monotonic time."""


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
    handover_problem: str | None = None
    refused: str | None = None

    def __init__(self, charm: ops.CharmBase, memory: Memory):
        self.charm, self.model, self.config = charm, charm.model, charm.config
        self.memory = memory
        self.context = ops.JujuContext.from_environ()
        self.hosts = Hosts(charm.app.name, charm.model.name)
        self.host = self.hosts.of(charm.unit.name)
        self.redis = Workload(charm.unit.get_container(c.REDIS))
        self.sentinel = Workload(charm.unit.get_container(c.SENTINEL))
        self.images: dict[str, Image] = {}
        """By container."""
        self.stores: dict[str, Any] = {}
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

    def pod_agent(self, state: ClusterState) -> Workload:
        """Return a container for what the pod agent does in either."""
        return self.sentinel if state.sentinel_container.current else self.redis

    @cached_property
    def certificate(self):
        # It brings packages for cryptography, which an application without TLS does not need.
        from relations.certificates import UnitCertificate

        return UnitCertificate(self.model)

    @cached_property
    def peers(self) -> Peers:
        return Peers(self.model, self.hosts)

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
