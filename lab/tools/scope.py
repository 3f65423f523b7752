"""Shared state and base class of the hook tools."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import ClassVar

from lab.model import Action, Application, DeliveredRelation, Hook, Model, Relation, Unit
from lab.tools.args import Flags, ToolError

type Cache = dict[tuple[int, str], dict[str, str]]
"""Cached databags, keyed by relation ID and unit or application name."""
type Tool = Callable[[list[str], str], str]
"""A hook tool: takes arguments and stdin, and returns stdout."""


class CommitError(Exception):
    """A hook's changes were rejected at commit, which fails the hook."""


@dataclass
class Scope:
    """State shared by all tools during one hook.

    Attributes:
        members: the agent's cache of remote unit databags, shared across hooks.
        path: translates a path in the charm container to a controller path.
        resource: fetches a resource and returns its path in the charm container.
        action: the running action, or ``None`` in a hook.
    """

    model: Model
    unit: Unit
    hook: Hook
    members: Cache
    path: Callable[[str], Path]
    resource: Callable[[str], str]
    action: Action | None

    @property
    def app(self) -> Application:
        return self.model.apps[self.unit.app]

    def refuses(self, owner: str) -> bool:
        """Return whether Juju refuses new state for this unit or its application, as it is dying.

        Only Juju 3.6 does. In 4.0 the hook tools work until the unit is dead.
        """
        is_dying = self.unit.life != "alive" if owner == self.unit.name else self.app.removed
        return is_dying and self.model.settings.is_juju_3

    def require_leader(self) -> None:
        """Raise ``ToolError`` unless this unit is the leader."""
        if not self.model.leases.is_leader(self.unit):
            raise ToolError("this unit is not the leader")

    def view_of(self, relation: Relation) -> DeliveredRelation | None:
        """Return the unit's view of a relation, or ``None`` if this hook cannot see it."""
        delivered = self.unit.delivered.relations.get(relation.id)
        current = self.hook.relation_id == relation.id
        if self.app.name not in relation.ends:
            return None
        if delivered is None:
            # During its relation-created hook, the relation is visible but has no members.
            return DeliveredRelation() if current else None
        return delivered if current or (delivered.created and not delivered.broken) else None

    def relation(self, flags: Flags) -> tuple[Relation, DeliveredRelation]:
        """Return the relation selected by ``-r``, defaulting to the hook's relation.

        Raises:
            ToolError: the relation is not visible to the charm.
        """
        text = flags.get("relation")
        if text is None:
            if self.hook.relation_id is None:
                raise ToolError("no relation id specified", rc=2)
            text = str(self.hook.relation_id)
        name, _, number = text.rpartition(":")
        relation = self.model.relations.get(int(number)) if number.isdigit() else None
        delivered = self.view_of(relation) if relation else None
        named = relation and relation.ends.get(self.app.name)
        # In NAME:ID, the name is validated only if it is one of this charm's endpoints.
        mismatch = named and name in self.app.meta.endpoints and named.name != name
        if relation is None or delivered is None or mismatch:
            raise ToolError(f'invalid value "{text}" for option -r: relation not found', rc=2)
        return relation, delivered


class ToolGroup:
    """A group of related hook tools and their uncommitted changes."""

    NAMES: ClassVar[tuple[str, ...]] = ()
    """Tool names. Each is implemented by the method of that name, with underscores."""

    def __init__(self, scope: Scope) -> None:
        self.scope = scope
        self.model = scope.model
        self.unit = scope.unit
        self.hook = scope.hook

    @property
    def app(self) -> Application:
        return self.scope.app

    def tools(self) -> Mapping[str, Tool]:
        """Return the tools by name."""
        return {name: getattr(self, name.replace("-", "_")) for name in self.NAMES}

    def needs_leader(self) -> bool:
        """Return whether any buffered change requires leadership."""
        return False

    def check(self) -> None:
        """Validate the buffered changes, raising ``CommitError`` if they cannot be applied."""

    def commit_partial(self) -> None:
        """Apply the changes that Juju persists even when the commit fails."""

    def commit(self) -> None:
        """Apply the buffered changes to the model."""
