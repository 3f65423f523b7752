# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Run the parts of the release check that have not passed on this tree, and record each run."""

import argparse
import dataclasses
import hashlib
import json
import os
import random
import re
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from xml.etree import ElementTree

from pytest import ExitCode, Session

ROOT = Path(__file__).parents[1]
RECORD = "tests/release-check"
"""The latest run of each part. It is committed, so that another machine can resume the check."""
GROUPS = ("failover", "backups", "upgrades", "security", "standby", "clients", "monitoring")
"""The groups of long tests that a release must pass."""
PARTS: Mapping[str, tuple[str, ...]] = {
    "race": ("race", "ARGS={pytest}"),
    "simulation": ("soak-simulation", "HISTORIES=100000", "SEED={seed}"),
    "workloads": ("bench-workloads",),
    # Tests of volumes at every level, which the groups therefore leave out.
    "volumes": ("long", "ARGS=-m '' -k volume {pytest}"),
    **{group: ("long", f"GROUP={group}", "ARGS=-k 'not volume' {pytest}") for group in GROUPS},
    **{f"faults-{n}": ("chaos-matrix", f"ARGS=--units {n} --runs 1") for n in (1, 2, 3, 5)},
    "soak-mixed": ("soak-mixed", "SEED={seed}", "ARGS=--seconds 1800"),
    "soak-quorum": ("soak-quorum", "SEED={seed}", "ARGS=--seconds 1800"),
}
"""The arguments of ``make`` for each part."""
SEEDS = range(2**24, 2**30)
"""Above the seeds that the trials draw by themselves, and those that the tests name."""
TEST_FILES = "*/test_*.py"
"""Nothing imports these, so a change of one says nothing about the others."""
NOT_PRODUCT = (".github", "docs", "*.md", "tests/durations.json", RECORD, TEST_FILES)
SIMULATION = "agent/internal/simulation"
"""Only tests, so it belongs to the tree of its own part alone."""
NOT_INHERITED = ("MAKEFLAGS", "PYTEST_ADDOPTS", "ARGS", "GROUP", "OFF")
"""Variables with which a part would test less, or something else."""


@dataclass(frozen=True)
class Run:
    part: str
    tree: str
    commit: str
    """Only for the reader: the tree may have had uncommitted changes."""
    time: str
    seed: int | None
    problem: str = "did not finish"
    """Empty if the part has passed."""
    skipped: Sequence[str] = ()
    """The file of each test that was skipped."""
    passed_files: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The hash of each test file that need not run again on this tree."""

    def __str__(self) -> str:
        seed = "" if self.seed is None else f", seed {self.seed}"
        skipped = f", {len(self.skipped)} tests skipped" if self.skipped else ""
        return f"{self.problem or 'passed'} ({self.time}, at {self.commit}{seed}{skipped})"


def _git(root: Path, *args: str) -> str:
    return subprocess.check_output(["git", *args], cwd=root, text=True)


def _list_files(root: Path, *patterns: str) -> list[str]:
    names = _git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard", *patterns)
    return sorted(set(names.split("\0")) - {""})


def _file_digest(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()[:12]


def _test_digests(root: Path) -> dict[str, str]:
    names = (name for name in _list_files(root, TEST_FILES) if (root / name).exists())
    return {name: _file_digest(root / name) for name in names}


def tree_digest(root: Path, part: str = "") -> str:
    """Hash ``$IMAGE``, and the files that git does not ignore, except ``NOT_PRODUCT``."""
    digest = hashlib.sha256(os.environb.get(b"IMAGE", b""))
    excluded = NOT_PRODUCT if part == "simulation" else (*NOT_PRODUCT, SIMULATION)
    for name in _list_files(root, *(f":(exclude){pattern}" for pattern in excluded)):
        path = root / name
        if path.is_symlink():
            digest.update(f"{name} -> {path.readlink()}\0".encode())
        elif path.is_file():
            digest.update(f"{name} {path.stat().st_mode & 0o100} {_file_digest(path)}\0".encode())
    return digest.hexdigest()[:12]


def _without_changed_files(run: Run, tests: Mapping[str, str]) -> Run:
    """Return what still holds of a run, given the present hash of each test file."""
    kept = dict(sorted(run.passed_files.items() & tests.items()))
    problem = run.problem or ("has changed tests" if run.passed_files and kept != tests else "")
    return dataclasses.replace(run, problem=problem, passed_files=kept)


def latest_runs(root: Path) -> dict[str, Run]:
    """Return the latest run of each part, if it was on the present tree."""
    runs = (Run(**json.loads(path.read_text())) for path in (root / RECORD).glob("*.json"))
    tests, trees = _test_digests(root), {part: tree_digest(root, part) for part in PARTS}
    current = (run for run in runs if run.tree == trees.get(run.part))
    return {run.part: _without_changed_files(run, tests) for run in current}


def _record(root: Path, run: Run) -> None:
    (root / RECORD).mkdir(parents=True, exist_ok=True)
    # Another part may read the record meanwhile.
    draft = root / RECORD / f"{run.part}.new"
    draft.write_text(json.dumps(dataclasses.asdict(run)) + "\n")
    draft.replace(draft.with_suffix(".json"))


def _read_report(report: Path) -> dict[str, list[str]]:
    """Return the file of each test in a JUnit report, by outcome."""
    files: dict[str, list[str]] = {"passed": [], "failed": [], "skipped": []}
    for case in ElementTree.parse(report).iter("testcase") if report.exists() else ():
        module = re.sub(r"\.Test\w+$", "", case.get("classname", ""))
        is_skipped = case.find("skipped[@type='pytest.skip']") is not None
        # A test without a name was interrupted.
        has_failed = not module or any(each.tag in ("failure", "error") for each in case)
        outcome = "failed" if has_failed else "skipped" if is_skipped else "passed"
        files[outcome].append(module.replace(".", "/") + ".py")
    return files


def pytest_sessionfinish(session: Session) -> None:
    """Let a resumed part pass if none of the changed files has a test for it."""
    if session.exitstatus == ExitCode.NO_TESTS_COLLECTED:
        session.exitstatus = ExitCode.OK


def run_part(root: Path, part: str, tree: str, earlier: Run | None) -> None:
    """Run a part, except the test files that have passed in an ``earlier`` run.

    The seed follows from the tree, so that a failure is not drawn away.
    """
    template = " ".join(PARTS[part])
    seed = random.Random(f"{part} {tree}").choice(SEEDS) if "{seed}" in template else None
    passed = earlier.passed_files if earlier else {}
    skipped = [name for name in earlier.skipped if name in passed] if earlier else []
    commit = _git(root, "rev-parse", "--short", "HEAD").strip()
    now = f"{datetime.now(UTC):%Y-%m-%d %H:%M} UTC"
    run = Run(part, tree, commit, now, seed, skipped=skipped, passed_files=passed)
    report = Path(f"build/release-check-{part}.xml")
    (root / report).parent.mkdir(exist_ok=True)
    (root / report).unlink(missing_ok=True)
    _record(root, run)

    pytest = f"--junitxml={report}"
    if passed:
        pytest += " -p scripts.release_check" + "".join(f" --ignore={name}" for name in passed)
    arguments = [each.format(seed=seed, pytest=pytest) for each in PARTS[part]]
    print(f"==== {part}: make {' '.join(arguments)}", flush=True)
    env = {name: text for name, text in os.environ.items() if name not in NOT_INHERITED}
    command = ["make", "--no-print-directory", *arguments]
    tests = _test_digests(root)
    status = subprocess.run(command, cwd=root, env=env, check=False).returncode

    files = _read_report(root / report)
    failed, reported = set(files["failed"]), set().union(*files.values())
    problems = {
        "was changed while it ran": tree_digest(root, part) != tree,
        "failed": status != 0,
        "ran no test": "{pytest}" in template and not files["passed"] and not passed,
    }
    problem = next((text for text, applies in problems.items() if applies), "")
    if not problem and "{pytest}" in template:
        passed = tests
    elif problem == "failed" and failed <= tests.keys():  # Otherwise pytest itself was cut short.
        passed = {name: tests[name] for name in sorted({*passed, *files["passed"]} - failed)}
    skipped = [name for name in skipped if name not in reported] + files["skipped"]
    _record(root, dataclasses.replace(run, problem=problem, skipped=skipped, passed_files=passed))


def _has_passed(run: Run | None) -> bool:
    return run is not None and not run.problem


def check(root: Path, parts: Sequence[str]) -> None:
    """Run each of ``parts`` that has not passed on the present tree, also after a failure."""
    for part in parts:
        earlier = latest_runs(root).get(part)
        if not _has_passed(earlier):
            run_part(root, part, tree_digest(root, part), earlier)


def summarise(root: Path, parts: Sequence[str]) -> bool:
    """Print the state of all parts on the present tree; return whether ``parts`` have passed."""
    runs = latest_runs(root)
    for part in PARTS:
        print(f"{part:12} {runs.get(part, 'not run')}")
    passed = sum(_has_passed(runs.get(part)) for part in PARTS)
    print(f"{passed} of {len(PARTS)} parts have passed on the tree {tree_digest(root)}")
    return all(_has_passed(runs.get(part)) for part in parts)


def main() -> None:
    parser = argparse.ArgumentParser(prog="make release-check", description=__doc__)
    parser.add_argument("parts", nargs="*", help=f"by default all: {', '.join(PARTS)}")
    parser.add_argument("--list", action="store_true", help="only show what has passed")
    args = parser.parse_args()
    parts = args.parts or list(PARTS)
    if unknown := [part for part in parts if part not in PARTS]:
        parser.error(f"there is no part {unknown[0]}: choose from {', '.join(PARTS)}")
    if not args.list:
        check(ROOT, parts)
    sys.exit(0 if summarise(ROOT, parts) else 1)


if __name__ == "__main__":
    main()
