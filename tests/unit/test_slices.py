# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

import re
from pathlib import Path

from tests.groups import GROUPS, group_of
from tests.slices import split


def test_each_test_is_in_exactly_one_slice():
    tests = [f"tests/{folder}/t.py::{n}" for folder in ("lab", "functional") for n in range(70)]

    slices = split(tests)

    assert sum(slices, []) == tests
    assert 1 < len(slices[0]) < len(slices[-1])


def test_every_group_has_files_and_is_documented():
    tests = Path(__file__).parents[1]
    found = {group_of(str(file.relative_to(tests))) for file in tests.glob("lab/**/test_*.py")}
    assert found == set(GROUPS) <= set(re.findall(r"`(\w+)`", (tests / "README.md").read_text()))
