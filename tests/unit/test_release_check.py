# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""`make release-check`, in a repository whose parts take a moment."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from scripts import release_check
from scripts.release_check import PARTS, SEEDS, check, latest_runs, summarise, tree_digest
from trials.chaos.faults import SIZES

pytestmark = pytest.mark.hooks

ROOT = Path(__file__).parents[2]
MAKEFILE = f"""
.PHONY: tests
soak:
\techo "soak $(SEED)$(OFF)" >>build/calls; test ! -e build/broken
plain:
\techo plain >>build/calls
edit:
\techo edited >>product.py
tests:
\tPYTHONPATH={ROOT} PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 {sys.executable} -m pytest $(ARGS)
"""
FAKE_PARTS = {
    "soak": ("soak", "SEED={seed}"),
    "plain": ("plain",),
    "simulation": ("soak", "SEED={seed}"),
    "edit": ("edit",),
    "tests": ("tests", "ARGS={pytest}"),
}
SKIPPED = "import pytest\ndef test_skipped(): pytest.skip()\n"


def git(root: Path, *args: str) -> None:
    author = ("-c", "user.name=Test", "-c", "user.email=test@example.com")
    subprocess.run(["git", *author, *args], cwd=root, check=True, capture_output=True)


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(release_check, "PARTS", FAKE_PARTS)
    (tmp_path / "docs").mkdir()
    files = {"Makefile": MAKEFILE, ".gitignore": "/build/\n__pycache__/\n", "product.py": "1\n"}
    for name, text in (files | {"docs/picture.svg": "", "README.md": ""}).items():
        (tmp_path / name).write_text(text)
    for command in (["init"], ["add", "."], ["commit", "-m", "First"]):
        git(tmp_path, *command)
    return tmp_path


def calls(root: Path) -> list[str]:
    return (root / "build/calls").read_text().splitlines()


def latest(root: Path, part: str) -> release_check.Run:
    return latest_runs(root)[part]


def test_check_resumes_with_the_parts_that_have_not_passed(root: Path):
    check(root, ["plain"])
    assert summarise(root, ["plain"]) and not summarise(root, ["plain", "soak"])
    check(root, ["plain", "soak"])
    assert [each.split()[0] for each in calls(root)] == ["plain", "soak"]
    assert summarise(root, ["plain", "soak"])


def test_check_resumes_in_a_clone(root: Path, tmp_path_factory: pytest.TempPathFactory):
    write_test(root, "good")
    check(root, ["tests", "plain"])
    git(root, "add", ".")
    git(root, "commit", "-m", "Second")
    clone = tmp_path_factory.mktemp("clone")
    git(root, "clone", ".", str(clone))
    check(clone, ["tests", "plain", "soak"])
    assert [each.split()[0] for each in calls(clone)] == ["soak"]
    assert summarise(clone, ["tests", "plain", "soak"])


def test_failed_part_stops_no_other_and_is_repeated_with_its_seed(root: Path):
    (root / "build").mkdir()
    (root / "build/broken").touch()
    check(root, ["soak", "plain"])
    assert latest(root, "soak").problem == "failed" and summarise(root, ["plain"])

    (root / "build/broken").unlink()
    check(root, ["soak", "plain"])
    seed = latest(root, "soak").seed
    assert seed in SEEDS and calls(root) == [f"soak {seed}", "plain", f"soak {seed}"]


def test_change_of_code_runs_a_part_again_with_a_fresh_seed(root: Path):
    check(root, ["soak"])
    (root / "product.py").write_text("2\n")
    assert not summarise(root, ["soak"])
    check(root, ["soak"])
    git(root, "checkout", "product.py")
    check(root, ["soak"])
    first, second, third = calls(root)
    assert first == third != second


def test_change_of_the_simulation_runs_only_its_part_again_with_a_fresh_seed(root: Path):
    check(root, ["plain", "simulation"])
    (root / release_check.SIMULATION).mkdir(parents=True)
    (root / release_check.SIMULATION / "losses_test.go").touch()
    check(root, ["plain", "simulation"])
    assert len(set(calls(root))) == len(calls(root)) == 3


def test_documents_and_commits_keep_the_tree(root: Path):
    (root / "new.py").touch()
    before = tree_digest(root)
    (root / "lab").mkdir()
    (root / ".github").mkdir()
    for name in ("docs/picture.svg", "README.md", "lab/README.md", ".github/ci.yaml"):
        (root / name).write_text("changed")
    git(root, "add", ".")
    git(root, "commit", "-m", "Second")
    assert tree_digest(root) == before


def test_each_uncommitted_change_of_code_is_another_tree(root: Path):
    code, trees = root / "product.py", {tree_digest(root)}
    changes = (
        lambda: code.write_text("2\n"),
        lambda: code.chmod(0o755),
        lambda: code.rename(root / "untracked.py"),
        lambda: (root / "untracked.py").unlink(),
    )
    for change in changes:
        change()
        trees.add(tree_digest(root))
    assert len(trees) == 1 + len(changes)


def test_part_passes_on_neither_tree_if_the_code_changes_meanwhile(root: Path):
    check(root, ["edit"])
    assert not summarise(root, ["edit"])
    git(root, "checkout", "product.py")
    assert latest(root, "edit").problem == "was changed while it ran"


@pytest.mark.parametrize(
    ("tests", "problem", "skipped"),
    [("", "failed", 0), (SKIPPED, "ran no test", 1), (SKIPPED + "def test_it(): pass\n", "", 1)],
    ids=["none collected", "all skipped", "one ran"],
)
def test_part_passes_only_if_a_test_ran(root: Path, tests: str, problem: str, skipped: int):
    (root / "tests").mkdir(exist_ok=True)
    (root / "tests/test_it.py").write_text(tests)
    check(root, ["tests"])
    run = latest(root, "tests")
    assert (run.problem, len(run.skipped)) == (problem, skipped)


def write_test(root: Path, name: str, check: str = "True") -> None:
    (root / "tests").mkdir(exist_ok=True)
    note = f"print({name!r}, file=open('build/calls', 'a'))"
    text = f"class TestIt:\n  def test_it(self): {note}; assert {check}\n{SKIPPED}"
    (root / f"tests/test_{name}.py").write_text(text)


def test_part_resumes_with_the_test_files_that_failed_or_have_changed(root: Path):
    write_test(root, "good")
    write_test(root, "bad", "False")
    check(root, ["tests"])
    assert not summarise(root, ["tests"])
    write_test(root, "bad")
    check(root, ["tests"])
    assert summarise(root, ["tests"]) and calls(root) == ["bad", "good", "bad"]
    assert len(latest(root, "tests").skipped) == 2

    write_test(root, "good", "1")
    assert latest(root, "tests").problem == "has changed tests"
    check(root, ["tests"])
    assert summarise(root, ["tests"]) and calls(root)[3:] == ["good"]


def test_part_notices_a_new_test_file_and_runs_only_that(root: Path):
    write_test(root, "old")
    check(root, ["tests", "plain"])
    write_test(root, "new")
    assert summarise(root, ["plain"]) and not summarise(root, ["tests"])
    check(root, ["tests"])
    (root / "tests/test_without_tests.py").touch()
    check(root, ["tests"])
    assert summarise(root, ["tests"]) and calls(root) == ["old", "plain", "new"]


def test_no_file_of_an_interrupted_pytest_counts_as_passed(root: Path):
    write_test(root, "first")
    (root / "tests/test_second.py").write_text("def test_it(): raise KeyboardInterrupt\n")
    check(root, ["tests"])
    run = latest(root, "tests")
    assert (run.problem, run.passed_files) == ("failed", {})


def test_resumed_part_fails_if_pytest_is_interrupted_before_any_test(root: Path):
    write_test(root, "first")
    check(root, ["tests"])
    (root / "tests/test_second.py").write_text("raise KeyboardInterrupt\n")
    check(root, ["tests"])
    assert latest(root, "tests").problem == "failed"


def test_change_of_a_test_helper_runs_all_test_files_again(root: Path):
    write_test(root, "good")
    check(root, ["tests"])
    (root / "tests/conftest.py").touch()
    check(root, ["tests"])
    assert calls(root) == ["good", "good"]


def test_part_that_passed_on_one_image_runs_again_on_another(
    root: Path, monkeypatch: pytest.MonkeyPatch
):
    for image in ("redis-7.2", "redis-7.2", "valkey-9"):
        monkeypatch.setenv("IMAGE", image)
        check(root, ["soak"])
    assert len(calls(root)) == 2


def test_variables_of_the_outer_make_do_not_reach_a_part(
    root: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setenv("OFF", "off")
    monkeypatch.setenv("MAKEFLAGS", " -- OFF=off")
    check(root, ["soak"])
    assert "off" not in calls(root)[0]


@pytest.mark.parametrize("part", PARTS)
def test_real_target_passes_on_the_arguments_of_its_part(part: str):
    target, *variables = (
        each.format(seed=12345, pytest="--junitxml=report.xml") for each in PARTS[part]
    )
    command = ["make", "--dry-run", "BIN=bin", target, *variables]
    env = {**os.environ, "MAKEFLAGS": ""}
    recipe = subprocess.check_output(command, cwd=ROOT, env=env, text=True)
    assert recipe.strip()
    assert [each for each in variables if each.partition("=")[2] not in recipe] == []


def test_parts_cover_every_size_of_the_fault_matrix():
    assert {part for part in PARTS if "faults" in part} == {f"faults-{size}" for size in SIZES}


def test_workflow_runs_every_part():
    job = yaml.safe_load((ROOT / ".github/workflows/release.yaml").read_text())["jobs"]["check"]
    assert job["strategy"]["matrix"]["part"] == list(PARTS)
