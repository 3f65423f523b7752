# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Checks that a scenario converges wherever a hook is interrupted.

The scenario runs once undisturbed to list its steps, then once per step with an interruption
after that step.
"""

from __future__ import annotations

import copy
from collections.abc import Callable

import pytest

from tests.unit.support.simulation import Application, Cut

_stable_apps: dict[int, Application] = {}
"""Cache of stable applications by size; tests get copies."""


def settled(monkeypatch: pytest.MonkeyPatch, size: int) -> Application:
    """Return a stable application with a client writing to it."""
    if size not in _stable_apps:
        app = Application(monkeypatch, size)
        app.settle()
        app.write()
        app.taken.clear()
        _stable_apps[size] = app
    return again(monkeypatch, _stable_apps[size])


def _copy(app: Application) -> Application:
    # The record of commands is long, and its entries never change.
    return copy.deepcopy(app, {id(app.cluster.asked): list(app.cluster.asked)})


def again(monkeypatch: pytest.MonkeyPatch, app: Application) -> Application:
    """Return a copy of an application, and point redis-py at it."""
    app = _copy(app)
    app.cluster.install(monkeypatch)
    return app


def check_writes(app: Application) -> None:
    """Assert that writes are accepted and no acknowledged write was lost."""
    if app.writer:
        app.writer.go_on()
        assert app.writer.lost() == set()


def _no_op(_: Application) -> None:
    pass


def cut_everywhere(
    monkeypatch: pytest.MonkeyPatch,
    cut: Cut,
    prepare: Callable[[], Application],
    play: Callable[[Application], None] = _no_op,
    check: Callable[[Application], None] = _no_op,
    numbers: slice = slice(None),
) -> Application:
    """Run a scenario undisturbed, then interrupted after each step; return the first run.

    Args:
        prepare: creates the application; its steps are not interrupted.
        play: runs the scenario's own hooks before the application settles.
        check: asserts the final state.
        numbers: selects the steps to interrupt.
    """
    baseline = prepare()
    play(baseline)
    snapshots: list[Application] = []
    baseline.settle(lambda: snapshots.append(_copy(baseline)))
    check(baseline)
    check_writes(baseline)
    steps = list(baseline.taken)
    assert steps, "the scenario tests nothing"
    for number, step in list(enumerate(steps, start=1))[numbers]:
        # Resume from the last snapshot before the interrupted step.
        before = [app for app in snapshots if len(app.taken) < number]
        app = again(monkeypatch, before[-1]) if before else prepare()
        app.cut_after, app.cut = number, cut
        try:
            if not before:
                play(app)
            app.settle()
            assert app.was_cut, "the same world led to other steps"
            check(app)
            check_writes(app)
        except AssertionError as e:
            trace = "\n  ".join(map(str, app.taken))
            raise AssertionError(
                f"cut after step {number} of {len(steps)}, {step} ({cut.value}): {e}\n  {trace}"
            ) from e
    return baseline


every_cut = pytest.mark.parametrize("cut", Cut, ids=lambda cut: cut.name.lower())


def some(cut: Cut) -> slice:
    """Select every n-th step, so that the n kinds of interruption together cover all steps."""
    ways = list(Cut)
    return slice(ways.index(cut), None, len(ways))


def kinds(app: Application) -> list[str]:
    """Return the distinct types of the executed steps, in order of first use."""
    return list(dict.fromkeys(type(step).__name__ for step in app.taken))
