# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Parameters of tests that repeat one scenario many times."""

from collections.abc import Container, Iterable

import pytest


def sampled(values: Iterable[object], sample: Container[object]) -> list[object]:
    """Return the values as test parameters; those outside ``sample`` are marked ``extended``."""
    return [v if v in sample else pytest.param(v, marks=pytest.mark.extended) for v in values]


def seeds(count: int, first: int = 0) -> pytest.MarkDecorator:
    """Run a test with each ``seed``; all but the first two are marked ``extended``."""
    values = range(first, first + count)
    return pytest.mark.parametrize("seed", sampled(values, values[:2]))
