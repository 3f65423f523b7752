# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Turns a list of rules into Juju statuses. ``loop.status`` has the rules."""

from collections.abc import Callable, Iterator

import ops

from core import status_text
from core.state import ClusterState
from core.values.base import Value

type Text = Callable[[ClusterState], str | tuple[str, ...] | None]
"""Returns a message, or its parts with the most important first; nothing if it does not apply."""
type _Found = tuple[type[ops.StatusBase], tuple[str, ...]]


def parts_of(text: Text, state: ClusterState) -> tuple[str, ...]:
    found = text(state) or ()
    return (found,) if isinstance(found, str) else found


class Rule(Value):
    """A status type and the function that produces its message."""

    severity: type[ops.StatusBase]
    text: Text


class Rules(Value):
    """The status rules of a unit or application.

    If several rules apply, ops shows the most severe status. Among equals, the first rule wins.
    """

    problems: tuple[Rule, ...]
    """Faults, with causes listed before their effects."""
    otherwise: tuple[Rule, ...] = ()
    """Progress and lesser problems, shown only if no rule in ``problems`` applies."""
    notes: tuple[Text, ...] = ()
    """Messages that are joined into the active status, as many as fit."""
    risk: Text = lambda _: None
    """Wordings of a risk, the longest first. One that fits begins any status other than active."""

    def statuses(self, state: ClusterState) -> Iterator[ops.StatusBase]:
        """Yield the statuses that apply, or active if none does."""
        for severity, parts in self._found(state):
            risks = () if severity is ops.ActiveStatus else parts_of(self.risk, state)
            yield severity(status_text.compose(parts, state.app, risks))

    def in_full(self, shown: ops.StatusBase, state: ClusterState) -> str:
        """Return a status that a hook has set, with the messages for which it had no room."""
        found = (parts for severity, parts in self._found(state) if isinstance(shown, severity))
        message = status_text.in_full(shown.message, next(found, ()), state.app)
        return ": ".join(filter(None, (shown.name, message)))

    def _found(self, state: ClusterState) -> list[_Found]:
        for rules in (self.problems, self.otherwise):
            found = [(rule.severity, parts_of(rule.text, state)) for rule in rules]
            if found := [(severity, parts) for severity, parts in found if parts]:
                return found
        notes = dict.fromkeys(part for note in self.notes for part in parts_of(note, state))
        return [(ops.ActiveStatus, tuple(notes))]
