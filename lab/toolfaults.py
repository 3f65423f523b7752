"""Injects hook tool failures according to the ``tool_faults`` setting.

In production any hook tool can fail: the controller is unreachable, a lease expires, a unit is
removed during goal-state, or the secret backend is down.
"""

from collections import Counter
from dataclasses import dataclass, field

_TEXTS = {
    "goal-state": 'unit "{app}/9" not found',
    "is-leader": "leadership failure: lease operation timed out",
    "secret-get": "permission denied",
    "secret-remove": "secret revision not found",
}
"""Juju's error message by tool. Other tools report a lost controller connection."""
_OTHER = "connection is shut down"
_ALWAYS, _EVERY = "always", "every"


@dataclass(frozen=True)
class _Rule:
    tool: str
    app: str
    """An empty name matches every application."""
    when: str
    number: int = 0


def parse(text: str) -> tuple[_Rule, ...]:
    """Parse rules such as ``goal-state:1,secret-get@app:every=3``.

    Raises:
        ValueError: a rule is malformed.
    """
    rules = []
    for each in filter(None, text.replace(" ", "").split(",")):
        what, _, when = each.partition(":")
        tool, _, app = what.partition("@")
        name, _, number = when.partition("=")
        if when.isdigit() and int(when):
            rules.append(_Rule(tool, app, "next", int(when)))
        elif name == _EVERY and number.isdigit() and int(number):
            rules.append(_Rule(tool, app, _EVERY, int(number)))
        elif when == _ALWAYS:
            rules.append(_Rule(tool, app, when))
        else:
            raise ValueError(f"{each!r}: expected TOOL:N, TOOL:every=N or TOOL:{_ALWAYS}")
    return tuple(rules)


@dataclass
class ToolFaults:
    """Decides which hook tool calls fail.

    A rule is ``TOOL:WHEN``, or ``TOOL@APP:WHEN`` for one application. The tool ``*`` matches all
    tools, with a separate counter for each. WHEN is one of:

    - ``N``: the next N calls in the model;
    - ``every=N``: each Nth call in the model;
    - ``always``.
    """

    text: str = ""
    _rules: tuple[_Rule, ...] = ()
    _calls: Counter[tuple[str, _Rule]] = field(default_factory=Counter)

    def use(self, text: str) -> None:
        """Load the rules and reset the call counters, unless the text is unchanged."""
        if text != self.text:
            self.text, self._rules = text, parse(text)
            self._calls.clear()

    def error(self, tool: str, app: str) -> str | None:
        """Count a call and return its injected error message, or None if it should succeed."""
        fails = False
        for rule in self._rules:
            if rule.tool in (tool, "*") and rule.app in ("", app):
                # No short circuit: every matching rule must count the call.
                fails = self._triggers(rule, tool) or fails
        return _TEXTS.get(tool, _OTHER).format(app=app) if fails else None

    def _triggers(self, rule: _Rule, tool: str) -> bool:
        if rule.when == _ALWAYS:
            return True
        self._calls[tool, rule] += 1
        count = self._calls[tool, rule]
        return count <= rule.number if rule.when == "next" else count % rule.number == 0
