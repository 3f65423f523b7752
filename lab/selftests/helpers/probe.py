"""Helpers for driving the probe charm."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from lab import Model, sandbox

PROBE = Path(__file__).parents[1] / "probe-charm"
PEBBLE = "/charm/bin/pebble"
IDLE_S = 60.0
"""The time limit of one step of a test, which takes a few seconds on an idle machine."""
RESOURCES = {"one-image": "/", "text": str(PROBE / "config.yaml")}


@contextmanager
def temporary_model(name: str) -> Iterator[Model]:
    """Yield an empty model, then destroy it and check that it leaked nothing."""
    model = Model(name)
    try:
        yield model
    finally:
        model.destroy()
    assert sandbox.leftovers(model.dir) == []


class Recorder:
    """Tracks the hooks that finish after its creation."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.start = len(model.hooks())

    def names(self, unit: str) -> list[str]:
        return [h.name for h in self.model.hooks(self.start) if h.unit == unit]

    def wait(self, unit: str, name: str, times: int = 1) -> None:
        """Wait until a hook has run the given number of times."""
        self.model.wait(lambda _: self.names(unit).count(name) >= times, IDLE_S, f"{unit} {name}")

    def settled(self, unit: str) -> list[str]:
        self.model.wait_idle(IDLE_S, hold_s=0.5)
        return self.names(unit)

    def started(self, unit: str) -> list[str]:
        """Wait for both pebble-ready hooks and an idle model; return the unit's hook names."""
        for container in ("one", "two"):
            self.wait(unit, f"{container}-pebble-ready")
        return self.settled(unit)


def on_hooks(model: Model, **commands: str) -> None:
    """Configure a shell command per hook. Underscores in hook names become hyphens."""
    hooks = {name.replace("_", "-"): command for name, command in commands.items()}
    model.config("probe", {"hooks": json.dumps(hooks)})
    model.wait_idle(IDLE_S, hold_s=0.3)


def block_at(gate: str) -> str:
    """Return a shell command that blocks until ``open_gate`` is called for this gate."""
    return f"touch /tmp/before-{gate}; {_wait_for(gate)}"


def _wait_for(file: str) -> str:
    return f"until test -e /tmp/{file}; do sleep 0.1; done"


def wait_at_gate(model: Model, unit: str, gate: str) -> None:
    """Wait until a hook blocks at the gate. The "executing" status appears too early for this."""
    assert model.exec(unit, "charm", ["sh", "-c", _wait_for(f"before-{gate}")]).returncode == 0


def open_gate(model: Model, unit: str, gate: str) -> None:
    """Unblock the unit's current and future hooks at the gate."""
    assert model.exec(unit, "charm", ["touch", f"/tmp/{gate}"]).returncode == 0


def sh(model: Model, unit: str, command: str) -> str:
    """Run a shell command in an action, with hook tools available, and return its output."""
    results = model.run(unit, "sh", {"command": command}).results
    assert results["code"] == "0", results
    return results.get("out", "")


def python(model: Model, unit: str, code: str) -> object:
    """Run Python code in an action, with ops available, and return its ``result`` variable."""
    result = model.run(unit, "python", {"code": code})
    assert result.status == "completed", (result, model.log()[-20:])
    return json.loads(result.results["result"])


def agent_of(status: dict, unit: str) -> str:
    return status["applications"]["probe"]["units"][unit]["agent"]["current"]


def leader_of(status: dict) -> str:
    units = status["applications"]["probe"]["units"]
    return next(name for name, unit in units.items() if unit["leader"])


def file_of(model: Model, unit: str, path: str) -> str:
    return model.exec(unit, "charm", ["cat", path]).stdout
