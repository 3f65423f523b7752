# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

from tests.slices import split


def test_each_test_is_in_exactly_one_slice():
    tests = [f"tests/{folder}/t.py::{n}" for folder in ("lab", "functional") for n in range(70)]

    slices = split(tests)

    assert sum(slices, []) == tests
    assert 1 < len(slices[0]) < len(slices[-1])
