"""Hook tool fault injection with the ``tool_faults`` setting."""

import pytest

from lab.model import Model, ModelError
from lab.toolfaults import ToolFaults


def failing(rules: str, calls: list[tuple[str, str]]) -> list[bool]:
    """Return whether each (tool, application) call fails under the rules."""
    faults = ToolFaults()
    faults.use(rules)
    return [faults.error(tool, app) is not None for tool, app in calls]


CALLS = [
    ("goal-state", "a"),
    ("goal-state", "a"),
    ("is-leader", "a"),
    ("goal-state", "a"),
    ("goal-state", "a"),
    ("goal-state", "b"),
]


@pytest.mark.parametrize(
    ("rules", "fails"),
    [
        ("", [False] * 6),
        ("goal-state:1", [True, False, False, False, False, False]),
        ("goal-state:3", [True, True, False, True, False, False]),
        ("goal-state:every=2", [False, True, False, False, True, False]),
        ("goal-state:always", [True, True, False, True, True, True]),
        ("*:1", [True, False, True, False, False, False]),
        ("is-leader:1, goal-state:1", [True, False, True, False, False, False]),
        ("goal-state@a:always", [True, True, False, True, True, False]),
        ("goal-state@b:1", [False, False, False, False, False, True]),
        ("*@a:always", [True, True, True, True, True, False]),
    ],
)
def test_rule_selects_failing_calls(rules, fails):
    assert failing(rules, CALLS) == fails


@pytest.mark.parametrize("text", ["goal-state", "goal-state:often", "goal-state:0", "x:every="])
def test_invalid_rule_is_refused(text):
    with pytest.raises(ModelError, match="expected TOOL:N"):
        Model("m").settings.update({"tool_faults": text})


def test_injected_faults_use_juju_error_messages():
    faults = ToolFaults()
    faults.use("goal-state:always,config-get:always")
    assert faults.error("goal-state", "a") == 'unit "a/9" not found'
    assert faults.error("config-get", "a") == "connection is shut down"
