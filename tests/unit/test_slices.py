# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

import json
import re
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from tests.durations import Recorder, recorded
from tests.groups import GROUPS, group_of
from tests.slices import split


def test_slices_follow_the_durations_and_hold_each_test_once():
    durations_s = {"a": 400, "b": 300, "c": 1300, "d": 10, "e": 10}

    assert split(durations_s) == [["a", "b"], ["c"], ["d", "e"]]


def test_recording_updates_only_entries_whose_tests_all_passed(tmp_path: Path):
    path = tmp_path / "durations.json"
    path.write_text(json.dumps({"a.py::broken": 50, "b.py": 7, "c.py": 3}))
    recorder = Recorder(path)
    for test_id, mark, outcome, duration_s in (
        ("a.py::slow[1]@4", "long", "passed", 10),
        ("a.py::slow[1]@4", "long", "passed", 20),
        ("a.py::slow[2]@4", "long", "passed", 50),
        ("a.py::broken", "long", "failed", 1),
        ("a.py::other", "extended", "passed", 2),
        ("c.py::quick", "", "passed", 0.01),
    ):
        report = Mock(nodeid=test_id, keywords={mark}, duration=duration_s)
        report.passed = outcome == "passed"
        recorder.pytest_runtest_logreport(report)

    recorder.pytest_sessionfinish()

    expected = {"a.py::slow": 40, "a.py::broken": 50, "a.py extended": 2, "b.py": 7}
    assert json.loads(path.read_text()) == expected


def test_recorded_durations_belong_to_existing_tests():
    for name in recorded():
        file, _, function = name.removesuffix(" extended").partition("::")
        source = (Path(__file__).parents[2] / file).read_text()
        assert f"def {function.rpartition('::')[2]}" in source, name


def test_every_group_has_files_and_is_documented():
    tests = Path(__file__).parents[1]
    found = {group_of(str(file.relative_to(tests))) for file in tests.glob("lab/**/test_*.py")}
    assert found == set(GROUPS) <= set(re.findall(r"`(\w+)`", (tests / "README.md").read_text()))


@pytest.mark.hooks
def test_group_applies_also_to_files_outside_of_tests():
    own = "tests/unit/backups/test_retention.py"
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", "--group=backups"]
    listed = subprocess.check_output(
        [*command, own, "trials/selftests"], cwd=Path(__file__).parents[2], text=True
    )
    assert set(re.findall(r"^(\S+)::", listed, re.MULTILINE)) == {own}
