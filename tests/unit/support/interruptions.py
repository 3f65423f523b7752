# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Checks that a scenario converges wherever a hook is interrupted.

The scenario runs once undisturbed to list its steps, then once per step with an interruption
after that step.
"""

import itertools
import pickle
import random
from collections.abc import Callable

import pytest

from tests.unit.support.simulation import ClusterSimulation, Interruption

SAMPLE_SIZE = 2
type Sweep = Callable[..., ClusterSimulation]
"""The ``sweep`` fixture: ``interrupt_each_step`` for the sample, or for the rest."""
_stable_apps: dict[int, bytes] = {}
"""Snapshots of stable applications, by number of units."""


def settled(monkeypatch: pytest.MonkeyPatch, size: int) -> ClusterSimulation:
    """Return a stable application with a client writing to it."""
    if size not in _stable_apps:
        app = ClusterSimulation(monkeypatch, size)
        app.settle()
        app.start_writer()
        app.executed.clear()
        _stable_apps[size] = pickle.dumps(app)
    return load_snapshot(monkeypatch, _stable_apps[size])


def load_snapshot(monkeypatch: pytest.MonkeyPatch, snapshot: bytes) -> ClusterSimulation:
    """Unpickle an application, and point redis-py at its cluster."""
    app = pickle.loads(snapshot)
    app.cluster.install(monkeypatch)
    return app


def check_writes(app: ClusterSimulation) -> None:
    """Assert that writes are accepted and no acknowledged write was lost."""
    if app.writer:
        app.writer.wait_for_writes()
        assert app.writer.lost() == set()


def _no_op(_: ClusterSimulation) -> None:
    pass


def interrupt_each_step(
    monkeypatch: pytest.MonkeyPatch,
    prepare: Callable[[], ClusterSimulation],
    play: Callable[[ClusterSimulation], None] = _no_op,
    check: Callable[[ClusterSimulation], None] = _no_op,
    exhaustive: bool = True,
    part: str = "all",
) -> ClusterSimulation:
    """Run a scenario undisturbed, then interrupted after each step; return the first run.

    Args:
        prepare: creates the application; its steps are not interrupted.
        play: runs the scenario's own hooks before the application settles.
        check: asserts the final state.
        exhaustive: whether each step gets every kind of interruption, or one kind in rotation.
        part: ``sample`` for a few of the interruptions, ``rest`` for the others, or ``all``.
    """
    baseline = prepare()
    play(baseline)
    snapshots: list[tuple[int, bytes]] = []
    baseline.settle(lambda: snapshots.append((len(baseline.executed), pickle.dumps(baseline))))
    check(baseline)
    check_writes(baseline)
    steps = list(baseline.executed)
    assert steps, "the scenario tests nothing"
    numbers = range(1, len(steps) + 1)
    every_pair = itertools.product(numbers, Interruption)
    cases = list(every_pair if exhaustive else zip(numbers, itertools.cycle(Interruption)))
    sample = random.Random(len(cases)).sample(cases, SAMPLE_SIZE)
    rest = [case for case in cases if case not in sample]
    for number, interruption in {"sample": sample, "rest": rest, "all": cases}[part]:
        # Resume from the last snapshot before the interrupted step.
        before = [snapshot for step_count, snapshot in snapshots if step_count < number]
        app = load_snapshot(monkeypatch, before[-1]) if before else prepare()
        app.interrupt_after, app.interruption = number, interruption
        try:
            if not before:
                play(app)
            app.settle()
            assert app.was_interrupted, "the replay produced fewer steps"
            check(app)
            check_writes(app)
        except AssertionError as e:
            trace = "\n  ".join(map(str, app.executed))
            raise AssertionError(
                f"after step {number}, {steps[number - 1]}, {interruption.value}: {e}\n  {trace}"
            ) from e
    return baseline


def step_types(app: ClusterSimulation) -> list[str]:
    """Return the distinct types of the executed steps, in order of first use."""
    return list(dict.fromkeys(type(step).__name__ for step in app.executed))
