"""The hook context, which routes hook tool calls and commits their changes."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from lab.model import Action, Hook, Model, ModelError, Unit
from lab.tools.actions import ActionTools
from lab.tools.args import ToolError
from lab.tools.pod import PodTools
from lab.tools.relations import RelationTools
from lab.tools.scope import Cache, CommitError, Scope, Tool, ToolGroup
from lab.tools.secrets import SecretTools
from lab.tools.unit import UnitTools

GROUPS: tuple[type[ToolGroup], ...] = (
    RelationTools,
    SecretTools,
    PodTools,
    UnitTools,
    ActionTools,
)
"""Tool groups, in commit order."""

TOOLS = tuple(sorted(name for group in GROUPS for name in group.NAMES))
"""The names of all hook tools."""


@dataclass(frozen=True)
class Reply:
    """Output and exit code of a hook tool."""

    stdout: str
    stderr: str
    rc: int


class HookContext:
    """The context of one hook or action run.

    Args:
        id: value of ``JUJU_CONTEXT_ID``.
        members: the agent's cache of remote unit databags, shared across hooks.
        path: translates a path in the charm container to a controller path.
        resource: fetches a resource and returns its path in the charm container.
        action: the running action, or ``None`` in a hook.

    Attributes:
        calls: how often each tool was called.
        cut_off: a tool has failed because the agent had lost the controller.
    """

    def __init__(
        self,
        id: str,
        model: Model,
        unit: Unit,
        hook: Hook,
        members: Cache,
        path: Callable[[str], Path],
        resource: Callable[[str], str],
        action: Action | None = None,
    ) -> None:
        self.id = id
        self.model = model
        self.unit = unit
        self.hook = hook
        self.action = action
        self.calls: Counter[str] = Counter()
        self.cut_off = False
        scope = Scope(model, unit, hook, members, path, resource, action)
        self._actions = ActionTools(scope)
        self._groups = [
            self._actions if group is ActionTools else group(scope) for group in GROUPS
        ]
        self._tools: dict[str, Tool] = {}
        for group in self._groups:
            self._tools.update(group.tools())

    @property
    def action_failed(self) -> bool:
        """Whether the charm has marked the action as failed."""
        return self._actions.failed

    def run(self, argv: Sequence[str], stdin: str | None) -> Reply:
        """Run one tool; ``argv[0]`` is its bare name."""
        name = argv[0]
        self.calls[name] += 1
        tool = self._tools.get(name)
        if tool is None:
            return Reply("", f"ERROR unknown command {name}\n", 1)
        try:
            with self.model.lock:
                return Reply(tool(list(argv[1:]), stdin or ""), "", 0)
        except ToolError as e:
            return Reply("", f"ERROR {e}\n", e.rc)
        except ModelError as e:
            return Reply("", f"ERROR {e}\n", 1)

    def commit(self) -> None:
        """Apply the hook's buffered changes to the model.

        Raises:
            CommitError: a change was rejected, for example because the unit lost leadership. Only
                new secret content may still be saved, because Juju writes it first.
        """
        with self.model.lock:
            for_leader = any(group.needs_leader() for group in self._groups)
            if for_leader and not self.model.leases.is_leader(self.unit):
                raise CommitError("this unit is no longer the leader")
            try:
                for group in self._groups:
                    group.check()
            except CommitError:
                for group in self._groups:
                    group.commit_partial()
                raise
            for group in self._groups:
                group.commit()
