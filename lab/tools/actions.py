"""Hook tools for actions."""

import re
from collections.abc import Mapping
from typing import Any

from lab.model import Action
from lab.tools.args import ToolError, pairs, parse, show
from lab.tools.scope import Scope, ToolGroup

ACTION_KEY = re.compile(r"[a-z0-9]([a-z0-9.-]*[a-z0-9])?")
ACTION_RESERVED = ("stdout", "stdout-encoding", "stderr", "stderr-encoding")


class ActionTools(ToolGroup):
    """The action-* tools. Their changes take effect immediately."""

    NAMES = (
        "action-fail",
        "action-get",
        "action-log",
        "action-set",
    )

    def __init__(self, scope: Scope) -> None:
        super().__init__(scope)
        self.failed = False

    def _action(self) -> Action:
        if self.scope.action is None:
            raise ToolError("not running an action")
        return self.scope.action

    def action_get(self, argv: list[str], _: str) -> str:
        """Return the parameters, or one by its dotted name."""
        flags = parse(argv)
        found: Any = self._action().params
        for part in flags.arg(0).split(".") if flags.args else ():
            found = found.get(part) if isinstance(found, Mapping) else None
        return show(found, flags)

    def action_set(self, argv: list[str], _: str) -> str:
        """Set results. Dotted keys create nested mappings."""
        action = self._action()
        for key, value in pairs(parse(argv).args).items():
            if not ACTION_KEY.fullmatch(key):
                raise ToolError(
                    f'key "{key}" must start and end with lowercase alphanumeric, '
                    "and contain only lowercase alphanumeric, hyphens and periods"
                )
            *parents, last = key.split(".")
            if key in ACTION_RESERVED:
                raise ToolError(f'cannot set reserved action key "{key}"')
            place = action.results
            for parent in parents:
                inner = place.get(parent)
                if not isinstance(inner, dict):
                    inner = place[parent] = {}
                place = inner
            place[last] = value
        return ""

    def action_log(self, argv: list[str], _: str) -> str:
        """Record a progress message."""
        action = self._action()
        action.log.append(" ".join(parse(argv).args))
        self.model.notify_watchers()
        return ""

    def action_fail(self, argv: list[str], _: str) -> str:
        """Mark the action as failed, without stopping it."""
        action = self._action()
        action.message = (
            parse(argv).arg(0) or "action failed without reason given, check action for errors"
        )
        self.failed = True
        return ""
