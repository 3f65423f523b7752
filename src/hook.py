# Copyright 2026 Canonical Ltd.
# See LICENSE file for licensing details.

"""What one hook works with."""

from __future__ import annotations

import logging
import os
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Protocol, TypeVar, cast

import ops
from ops import hookcmds

import constants as c
from peers import Hosts, Peers, UnitPlan, planned_units
from workload import Workload

if TYPE_CHECKING:
    from state import ClusterState, Image, ServiceView

logger = logging.getLogger(__name__)
N = TypeVar("N")


class Memory(Protocol):
    """What a unit stores because it cannot be asked for. It is lost with the pod."""

    removed: str
    """The secret revision that was removed last."""
    service: dict[str, int]
    """Whether the primary Service ``selects`` the label; ``failures`` to mend it, in a row."""
    given: dict[str, str]
    """``ClusterState.given``."""
    grants: str
    """See ``app_secrets``."""


@dataclass
class Hook:
    """Nothing of it outlives the hook but ``memory``."""

    model: ops.Model
    config: Mapping[str, bool | int | float | str]
    memory: Memory
    hosts: Hosts
    meta: ops.CharmMeta
    charm_dir: Path
    is_removed: bool = False
    """Its event says that Juju removes this unit."""
    begun: ClusterState | None = None
    """Its first state. Juju drops what the hook records since then if it fails."""
    volume: str = ""
    """Where the storage is mounted."""
    images: dict[str, Image] = field(default_factory=dict)
    """By container."""
    service: dict[str, ServiceView] = field(default_factory=dict)
    """By the primary for which it was mended last."""
    handover_problem: str | None = None
    refused: str | None = None
    retired: bool = False
    """This unit has shut down."""
    state: ClusterState | None = None
    """The last state, from which the statuses follow; None: the event did not need one."""
    _notes: dict[type, object] = field(default_factory=dict)

    def __post_init__(self) -> None:
        unit = self.model.unit
        self.host = self.hosts.of(unit.name)
        self.redis = Workload(unit.get_container(c.REDIS))
        self.sentinel = Workload(unit.get_container(c.SENTINEL))

    @property
    def version(self) -> str:
        """The digest of the charm's source, as charmcraft.yaml writes it; empty: not packed."""
        file = self.charm_dir / "version"
        return file.read_text().strip() if file.exists() else ""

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

    def agent(self, state: ClusterState) -> Workload:
        """Return a container for what the pod agent does in either."""
        return self.sentinel if state.sentinel_container.current else self.redis

    def peers(self) -> Peers:
        return Peers(self.model, self.hosts)

    def relations(self, endpoint: str) -> Sequence[ops.Relation]:
        """Return the relations of an endpoint. goal-state says whether there are any."""
        related = self.units.related if self.units else None
        # goal-state need not list a relation in the first and the last hook of it.
        is_own = os.environ.get("JUJU_RELATION") == endpoint
        known = related is None or is_own or endpoint in related
        return self.model.relations[endpoint] if known else ()

    def note(self, kind: type[N], make: Callable[[], N] | None = None) -> N:
        """Return the value of a type that lasts as long as this hook."""
        if kind not in self._notes:
            self._notes[kind] = (make or kind)()
        return cast("N", self._notes[kind])
