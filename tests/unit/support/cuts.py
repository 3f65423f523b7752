# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Cuts what an application does after each of its steps: what comes next finishes it.

It goes on uncut once, which counts the steps; then once for each step after which the hook may
end. The end is always the same.
"""

from __future__ import annotations

import copy
from collections.abc import Callable

import pytest

from tests.unit.support.simulation import Application, Cut

_at_rest: dict[int, Application] = {}
"""By size: an application that has settled, from which each test begins with a copy."""


def settled(monkeypatch: pytest.MonkeyPatch, size: int) -> Application:
    """Return an application at rest, under a writer."""
    if size not in _at_rest:
        app = Application(monkeypatch, size)
        app.settle()
        app.write()
        app.taken.clear()
        _at_rest[size] = app
    return again(monkeypatch, _at_rest[size])


def _copy(app: Application) -> Application:
    # The record of commands is long, and its entries never change.
    return copy.deepcopy(app, {id(app.cluster.asked): list(app.cluster.asked)})


def again(monkeypatch: pytest.MonkeyPatch, app: Application) -> Application:
    """Return a copy of an application, which goes on from where that one was."""
    app = _copy(app)
    app.cluster.install(monkeypatch)
    return app


def check_end(app: Application) -> None:
    """Raise AssertionError when acknowledged writes are lost, or no more are taken."""
    if app.writer:
        app.writer.go_on()
        assert app.writer.lost() == set()


def _nothing(_: Application) -> None:
    pass


def cut_everywhere(
    monkeypatch: pytest.MonkeyPatch,
    cut: Cut,
    prepare: Callable[[], Application],
    play: Callable[[Application], None] = _nothing,
    check: Callable[[Application], None] = _nothing,
    numbers: slice = slice(None),
) -> Application:
    """Let an application settle, uncut and then cut after each step.

    Args:
        monkeypatch: of the test.
        cut: how the hook ends.
        prepare: makes the application; a step that it takes is not cut.
        play: runs hooks in an order of their own, before all settle.
        check: raises AssertionError when the end is not as it should be.
        numbers: after which of the steps; all by default.

    Returns:
        The uncut one at its end.
    """
    whole = prepare()
    play(whole)
    rounds: list[Application] = []
    whole.settle(lambda: rounds.append(_copy(whole)))
    check(whole)
    check_end(whole)
    steps = list(whole.taken)
    assert steps, "the scenario tests nothing"
    for number, step in list(enumerate(steps, start=1))[numbers]:
        # Up to the round in which it is cut all is as it was.
        before = [app for app in rounds if len(app.taken) < number]
        app = again(monkeypatch, before[-1]) if before else prepare()
        app.cut_after, app.cut = number, cut
        try:
            if not before:
                play(app)
            app.settle()
            assert app.was_cut, "the same world led to other steps"
            check(app)
            check_end(app)
        except AssertionError as e:
            trace = "\n  ".join(map(str, app.taken))
            raise AssertionError(
                f"cut after step {number} of {len(steps)}, {step} ({cut.value}): {e}\n  {trace}"
            ) from e
    return whole


every_cut = pytest.mark.parametrize("cut", Cut, ids=lambda cut: cut.name.lower())


def some(cut: Cut) -> slice:
    """Return after which steps a hook ends in this way; the others end in the other ways."""
    ways = list(Cut)
    return slice(ways.index(cut), None, len(ways))


def kinds(app: Application) -> list[str]:
    """Return the kinds of steps that were taken, each once, in the order of the first."""
    return list(dict.fromkeys(type(step).__name__ for step in app.taken))
